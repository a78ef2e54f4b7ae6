# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Backups in a bucket of any S3-compatible store: AWS, MinIO, Ceph, Aliyun OSS and others."""

from __future__ import annotations

import base64
import errno
import hashlib
import os
import re
import tempfile
import typing as t
from bisect import bisect_right
from contextlib import contextmanager
from urllib.parse import urlsplit

from ..._common.errors import InputError, Reason, TaskError
from ..._common.log import LoggedRequest, log_ignored_error, log_retry, suppress
from ..._common.wording import user_option_name

S3_ARGS: dict[str, dict[str, t.Any]] = {
    "s3_endpoint": {"type": "str"},
    "s3_region": {"type": "str"},
    "s3_access_key": {"type": "str", "no_log": False},  # an identifier like a user name, not a secret
    "s3_secret_key": {"type": "str", "no_log": True},
    "s3_session_token": {"type": "str", "no_log": True},
    "s3_ca_cert": {"type": "path"},
    "s3_addressing_style": {"type": "str", "choices": ["path", "virtual"]},
    "s3_encryption": {"type": "str", "choices": ["AES256", "aws:kms", "aws:kms:dsse"]},
    "s3_kms_key": {"type": "str", "no_log": False},  # an identifier, too
    "s3_storage_class": {"type": "str"},
}
# Patterns of host names that contain the region, and whether the store requires the bucket's name in the host name.
_KNOWN_STORES = (
    (r"(?:.+\.)?s3[.-](?:dualstack\.)?([a-z]+(?:-[a-z]+)+-\d+)(?:\.vpce)?\.amazonaws\.com(?:\.cn)?", False),
    (r"(?:s3\.)?oss-([a-z0-9-]+?)(?:-internal)?\.aliyuncs\.com", True),
    (r"cos\.([a-z0-9-]+)\.myqcloud\.com", True),
    (r"obs\.([a-z0-9-]+)\.myhuaweicloud\.com", True),
    (r"tos-s3-([a-z0-9-]+)\.i?volces\.com", True),
    (r"s3\.([a-z0-9-]+)\.backblazeb2\.com", False),
)
_DEFAULT_REGION = "us-east-1"  # default region of self-hosted stores
# Error codes of stores that require the bucket's name in the host name.
_VIRTUAL_STYLE_REQUIRED = (
    "SecondLevelDomainForbidden",
    "PathStyleDomainForbidden",
    "VirtualHostDomainRequired",
    "InvalidPathAccess",
)
ARCHIVED = -2  # in a listing, instead of the size of a file that cannot be read until it is thawed
ARCHIVE_REMEDY = "Exempt the backups from rules and storage classes that archive files."
_ARCHIVE_CLASSES = ("GLACIER", "DEEP_ARCHIVE")  # whether other classes can be read depends on the store
_ROLE_KEY_PREFIXES = ("ASIA", "STS.")  # prefixes of a role's temporary access keys, at AWS and at Aliyun
_BYTES_PER_READ = 1 << 20
_BYTES_PER_DOWNLOAD_READ = 1 << 16  # few, because an interrupted read is lost
_MAX_BYTES_IN_MEMORY = 32 << 20  # a larger download is written to a temporary file
_MAX_ATTEMPTS = 5  # attempts without progress before an operation fails
_CONNECT_TIMEOUT = 10  # seconds
IMPATIENT = "impatient"  # among the options: give up soon, because the run can do without the bucket


class ObjectStore(t.NamedTuple):
    """Connection settings of an S3 store for boto3."""

    endpoint: str | None  # None for AWS itself
    region: str | None  # None: boto3 takes it from the AWS configuration
    style: str | None  # addressing style, `path` or `virtual`; None: boto3 chooses


def parse_endpoint_options(bucket: str, options: t.Mapping[str, t.Any]) -> ObjectStore:
    """Return endpoint, region and addressing style. Unless they are given, the last two follow from the endpoint."""
    endpoint, region, style = _get_stripped_options(options, "s3_endpoint", "s3_region", "s3_addressing_style")
    if endpoint is None:
        return ObjectStore(None, region, style)
    url = urlsplit(endpoint)
    if url.scheme not in ("http", "https") or not url.hostname or url.username:
        typed_url = re.sub(r"//.*@", "//…@", endpoint)  # hide a password
        raise InputError("s3_endpoint", f"{typed_url!r} is not allowed. Write a URL such as https://example.com:9000.")
    host = url.hostname.removeprefix(f"{bucket}.")  # consoles of some stores show the endpoint with the bucket's name
    for host_pattern, is_virtual in _KNOWN_STORES:
        if match := re.fullmatch(host_pattern, host):
            endpoint = endpoint.replace(url.hostname, host, 1)
            return ObjectStore(endpoint, region or match[1], style or ("virtual" if is_virtual else "path"))
    return ObjectStore(endpoint, region or _DEFAULT_REGION, style or "path")


def _get_stripped_options(options: t.Mapping[str, t.Any], *names: str) -> t.Iterator[str | None]:
    """Yield the values of these options without surrounding whitespace; None for an option that is not set."""
    return (str(options.get(name) or "").strip() or None for name in names)


class Bucket:
    """A destination for backups in an S3 bucket.

    Args:
        options: The options in `S3_ARGS`. Without access keys, boto3 looks for them in the same places as the AWS
            command line.
    """

    def __init__(self, bucket: str, prefix: str, options: t.Mapping[str, t.Any]) -> None:
        self._bucket, self._prefix = bucket, f"{prefix.strip('/')}/" if prefix.strip("/") else ""
        self.url = f"s3://{bucket}/{self._prefix}".rstrip("/")
        self._is_archive_class = {"STANDARD": False} | dict.fromkeys(_ARCHIVE_CLASSES, True)
        try:
            import boto3
            from boto3.exceptions import Boto3Error
            from botocore.exceptions import (
                BotoCoreError,
                ClientError,
                IncompleteReadError,
                ReadTimeoutError,
                ResponseStreamingError,
            )
            from botocore.session import get_session
        except ImportError as error:
            raise TaskError(
                f"S3 buckets need the Python library boto3, which is missing on the machine that runs the module "
                f"({error}). Nothing was written. Run pip install boto3.",
                Reason.LIBRARY_MISSING,
                resumable=False,
            ) from error
        # The last two come from libraries that boto3 uses, for example for a full disk or an invalid header.
        self._errors = (BotoCoreError, ClientError, Boto3Error, OSError, ValueError)
        self._interruptions = (IncompleteReadError, ReadTimeoutError, ResponseStreamingError)
        access_key, secret_key, token = _parse_access_keys(options)
        self._secrets = [text for text in (secret_key, token) if text]
        self._upload_arguments = _parse_upload_options(options)
        self._lacks_token = bool(access_key and access_key.startswith(_ROLE_KEY_PREFIXES) and not token)
        ca_file = options.get("s3_ca_cert") or None
        if ca_file and not os.path.exists(ca_file):
            raise InputError("s3_ca_cert", f"there is no file {options['s3_ca_cert']}. Give the path of a PEM file.")
        store = parse_endpoint_options(bucket, options)
        with self._raise_failures_as_task_error("reached"):
            core_session = get_session()
            if store.endpoint and "amazonaws.com" not in store.endpoint:
                # Other stores do not accept the roles of AWS machines, and the metadata service would not answer.
                core_session.set_config_variable("metadata_service_num_attempts", 0)
            session = boto3.Session(
                access_key, secret_key, token, region_name=store.region, botocore_session=core_session
            )
            self._client = session.client(
                "s3",
                endpoint_url=store.endpoint,
                region_name=session.region_name or _DEFAULT_REGION,
                verify=ca_file,
                config=_build_boto_config(store.style, is_impatient=IMPATIENT in options),
            )
        self._client.meta.events.register("request-created.s3", _begin_logged_request)
        self._client.meta.events.register("response-received.s3", _end_logged_request)
        for operation in ("PutObject", "UploadPart"):
            self._client.meta.events.register(f"before-call.s3.{operation}", _add_md5_header)
            self._client.meta.events.register(f"before-sign.s3.{operation}", _remove_expect_header)

    def write_file(self, name: str, content: t.BinaryIO) -> None:
        # A browser displays an HTML report only if the store sends this content type.
        arguments = self._upload_arguments | (
            {"ContentType": "text/html; charset=utf-8"} if name.endswith(".html") else {}
        )
        with self._raise_failures_as_task_error("written"):
            self._client.upload_fileobj(content, self._bucket, self._prefix + name, ExtraArgs=arguments)

    def open_file(self, name: str) -> t.BinaryIO | None:
        with self._raise_failures_as_task_error("read"):
            file = t.cast(t.BinaryIO, tempfile.SpooledTemporaryFile(_MAX_BYTES_IN_MEMORY))  # noqa: SIM115
            try:
                self._download_with_retries(name, file)
            except BaseException as error:
                file.close()
                status, code = _parse_status_and_error_code(error)
                if status == 404:
                    return None
                if code == "InvalidObjectState":
                    problem = f"{name} is archived, and cannot be read until it is thawed."
                    raise TaskError(f"{problem} {ARCHIVE_REMEDY}", Reason.DAMAGED, resumable=False) from None
                raise
            file.seek(0)
            return file

    def _download_with_retries(self, name: str, file: t.BinaryIO) -> None:
        """Download a file, and resume after interruptions. Give up after `_MAX_ATTEMPTS` attempts without progress."""
        most_bytes = failed_attempts = 0
        while True:
            size = file.tell()
            byte_range = {"Range": f"bytes={size}-"} if size else {}
            try:
                response = self._client.get_object(Bucket=self._bucket, Key=self._prefix + name, **byte_range)
                if size and response["ResponseMetadata"]["HTTPStatusCode"] != 206:
                    file.seek(0)  # the store sends the whole file again
                while chunk := response["Body"].read(_BYTES_PER_DOWNLOAD_READ):
                    file.write(chunk)
                return
            except self._interruptions:
                failed_attempts = 0 if file.tell() > most_bytes else failed_attempts + 1
                most_bytes = max(most_bytes, file.tell())
                if failed_attempts == _MAX_ATTEMPTS:
                    raise
                log_retry()

    def list_files(self, prefix: str = "") -> list[str]:
        return sorted(self.list_file_sizes(prefix))

    def list_file_sizes(self, prefix: str = "", skipped_folder: str = "") -> dict[str, int]:
        sizes: dict[str, int] = {}
        skipped = f"/{skipped_folder}/"
        after: str | None = ""
        token = ""
        with self._raise_failures_as_task_error("read"):
            while after is not None:
                page, after, token = self._list_page(prefix, after, token)
                wanted = (name for name in page if not (skipped_folder and skipped in name))
                sizes |= {name: self._find_size(page[name]) for name in wanted}
                if after and skipped_folder and skipped in after:
                    after = f"{after.partition(skipped)[0]}/{skipped_folder}0"  # 0 is the character after the slash
                    token = ""
        return sizes

    def read_file_sizes(self, names: t.Collection[str]) -> dict[str, int]:
        """List one page from the first name that is not known yet, because neighbours are often asked together."""
        sizes: dict[str, int] = {}
        pending = sorted(names)
        after: str | None = ""
        with self._raise_failures_as_task_error("read"):
            while pending and after is not None:
                prefix = os.path.commonprefix([pending[0], pending[-1]])  # noqa: RUF071 - it need not be a folder
                page, after, _token = self._list_page(prefix, max(after, pending[0][:-1]))
                known = len(pending) if after is None else bisect_right(pending, after)
                sizes |= {name: self._find_size(page[name]) for name in pending[:known] if name in page}
                pending = pending[known:]
        return sizes

    def _list_page(self, prefix: str, after: str, token: str = "") -> tuple[dict[str, t.Any], str | None, str]:
        """Return the first objects after a name, by name. If more follow, also return the last name and the next token.

        A token is preferred, because MinIO can skip files after a name. But some stores omit it. If a store ignores
        where to begin, ask again with version 1.
        """
        request = {"Bucket": self._bucket, "Prefix": self._prefix + prefix}
        for operation, start in ((self._client.list_objects_v2, "StartAfter"), (self._client.list_objects, "Marker")):
            # MinIO before 2023-09-27 refuses a start before the prefix.
            position = {start: self._prefix + after} if after and after >= prefix else {}
            if token and start == "StartAfter":
                position = {"ContinuationToken": token}
            answer = operation(**request, **position)
            while not answer.get("Contents") and (following := answer.get("NextContinuationToken")):
                answer = operation(**request, ContinuationToken=following)  # the page had only deleted versions
            page = {item["Key"][len(self._prefix) :]: item for item in answer.get("Contents") or ()}
            if not answer.get("IsTruncated"):
                return page, None, ""
            following = answer.get("NextContinuationToken") or ""
            if page and (min(page) > after or (token and following not in ("", token))):
                return page, max(page), following
        raise TaskError(
            f"{self.url} cannot be read: the S3 server returns an incomplete list of files.", Reason.DESTINATION
        )

    def _find_size(self, listed: t.Mapping[str, t.Any]) -> int:
        return ARCHIVED if self._is_archived(listed) else int(listed["Size"])

    def _is_archived(self, listed: t.Mapping[str, t.Any]) -> bool:
        """Return whether an object is in an archive class. Try to read the first object of each unknown class."""
        storage_class = str(listed.get("StorageClass") or "STANDARD").upper()
        if storage_class not in self._is_archive_class:
            try:
                self._client.get_object(Bucket=self._bucket, Key=listed["Key"], Range="bytes=0-0")["Body"].close()
                self._is_archive_class[storage_class] = False
            except self._errors as error:
                log_ignored_error()
                if _parse_status_and_error_code(error)[1] != "InvalidObjectState":
                    return False  # for example, the object is empty or was just deleted
                self._is_archive_class[storage_class] = True
        return self._is_archive_class[storage_class]

    def delete_files(self, names: t.Sequence[str]) -> None:
        with self._raise_failures_as_task_error("pruned"):
            for name in names:
                self._client.delete_object(Bucket=self._bucket, Key=self._prefix + name)

    @contextmanager
    def _raise_failures_as_task_error(self, operation: str) -> t.Iterator[None]:
        """Convert errors of boto3 in the block into a TaskError. `operation` is reached, read, written or pruned."""
        try:
            yield
        except self._errors as error:
            cause = self._describe_failure(error)
            advice = _suggest_remedy(_parse_status_and_error_code(error)[1], operation, self._lacks_token)
            # Omit the original error, because its message may contain the secret key.
            raise TaskError(f"{self.url} cannot be {operation}: {cause}.", Reason.DESTINATION, advice) from None

    def _describe_failure(self, error: BaseException) -> str:
        """Return the cause of a failure for a message, without the secret key and the session token."""
        from botocore.exceptions import NoCredentialsError

        cause = str(error) or type(error).__name__
        if isinstance(error, self._interruptions):
            cause = f"the download was interrupted several times ({cause})"
        elif isinstance(error, NoCredentialsError):
            options = f"{user_option_name('s3_access_key')} and {user_option_name('s3_secret_key')}"
            cause = f"there are no access keys. Set {options}, or configure them as for the AWS command line"
        elif isinstance(error, OSError) and error.errno in (errno.ENOSPC, errno.EDQUOT):
            cause = f"{tempfile.gettempdir()} on this machine does not have enough space"
        for secret in self._secrets:
            cause = cause.replace(secret, "…")
        return cause.rstrip(".")


def _parse_upload_options(options: t.Mapping[str, t.Any]) -> dict[str, str]:
    """Return the boto3 arguments of each upload: encryption and storage class.

    Raise InputError if the encryption is unknown or does not fit the key.
    """
    encryption, key, storage_class = _get_stripped_options(options, "s3_encryption", "s3_kms_key", "s3_storage_class")
    allowed = S3_ARGS["s3_encryption"]["choices"]
    if encryption and encryption not in allowed:
        raise InputError("s3_encryption", f"{encryption!r} is not allowed. Use one of: {', '.join(allowed)}.")
    if key and encryption == "AES256":
        remedy = f"Set {user_option_name('s3_encryption')} to aws:kms, or leave the key out."
        raise InputError("s3_kms_key", f"a KMS key cannot be used with the encryption AES256. {remedy}")
    given = {
        "ServerSideEncryption": encryption or (key and "aws:kms"),
        "SSEKMSKeyId": key,
        "StorageClass": storage_class and storage_class.upper(),
    }
    return {name: value for name, value in given.items() if value}


def _suggest_remedy(error_code: str, operation: str, lacks_token: bool) -> str:
    """Return advice for an error code of the store; an empty text if there is none."""
    if error_code in _VIRTUAL_STYLE_REQUIRED:
        return f"Set {user_option_name('s3_addressing_style')} to virtual."
    if error_code == "PublicEndpointForbidden":
        return f"This account cannot use public endpoints. Set {user_option_name('s3_endpoint')} to the internal one."
    if error_code in ("ExpiredToken", "TokenRefreshRequired"):
        return "Get new keys with a new session token."
    if error_code in ("InvalidToken", "InvalidAccessKeyId") and lacks_token:
        return f"This temporary access key needs its session token: set {user_option_name('s3_session_token')}."
    if error_code == "InvalidAccessKeyId":
        return f"Check the access key. For AWS in China, set {user_option_name('s3_region')}, such as cn-north-1."
    if error_code == "AccessDenied" and operation == "written":
        encryption = f"{user_option_name('s3_encryption')} or {user_option_name('s3_kms_key')}"
        return f"Check the rights of this key. If the bucket accepts only encrypted files, set {encryption}."
    return ""


def _parse_access_keys(options: t.Mapping[str, t.Any]) -> tuple[str | None, str | None, str | None]:
    """Return access key, secret key and session token; all None if no keys are given.

    The session token may also come from the environment. Raise InputError if a key is missing or invalid.
    """
    names = ("s3_access_key", "s3_secret_key", "s3_session_token")
    access, secret, token = _get_stripped_options(options, *names)
    for name, key in zip(names, (access, secret, token), strict=True):
        if not key and name != "s3_session_token" and (access or secret or token):
            raise InputError(name, "is missing. Give both the access key and the secret key.")
        if key and not re.fullmatch(r"[!-~]+", key):
            raise InputError(name, "contains spaces, line breaks or non-ASCII characters. Copy the key again.")
    if access and os.environ.get("AWS_ACCESS_KEY_ID", access) == access:
        token = token or os.environ.get("AWS_SESSION_TOKEN") or None
    return access, secret, token


def _build_boto_config(addressing_style: str | None, *, is_impatient: bool = False) -> t.Any:
    from botocore.config import Config

    common = {
        "connect_timeout": _CONNECT_TIMEOUT,
        "retries": {"max_attempts": _MAX_ATTEMPTS, "mode": "standard"},
        "s3": {"addressing_style": addressing_style} if addressing_style else None,
    }
    if is_impatient:
        common |= {"connect_timeout": 3, "read_timeout": 10, "retries": {"max_attempts": 0, "mode": "standard"}}
    with suppress(TypeError):  # botocore before 1.36, which does not send such chunks
        # Otherwise botocore uploads in the format aws-chunked, which many stores refuse or save as content.
        return Config(
            request_checksum_calculation="when_required", response_checksum_validation="when_required", **common
        )
    return Config(**common)


def _begin_logged_request(request: t.Any, operation_name: str, **_more: t.Any) -> None:
    """Begin to time a request. botocore calls this for each attempt, with the same context."""
    retry = "retry of " if "logged" in request.context else ""
    request.context["logged"] = LoggedRequest(f"{retry}s3 {operation_name} {urlsplit(request.url).path}")


def _end_logged_request(context: t.Any, response_dict: t.Any, exception: Exception | None, **_more: t.Any) -> None:
    if response_dict:
        context["logged"].outcome = str(response_dict["status_code"])
    context["logged"].end(exception)


def _add_md5_header(params: dict[str, t.Any], **_more: t.Any) -> None:
    """Add a Content-MD5 header to an upload. Every store supports it, and buckets with object lock require it."""
    body = params["body"]
    digest = hashlib.md5(usedforsecurity=False)
    if isinstance(body, (bytes, bytearray)):
        digest.update(body)
    else:
        start = body.tell()
        while chunk := body.read(_BYTES_PER_READ):
            digest.update(chunk)
        body.seek(start)
    params["headers"]["Content-MD5"] = base64.b64encode(digest.digest()).decode()


def _remove_expect_header(request: t.Any, **_more: t.Any) -> None:
    """Remove the header `Expect: 100-continue` from an upload.

    With it, botocore waits forever for the rest of the store's short answer if that is cut off (awsrequest.py,
    _consume_headers).
    """
    del request.headers["Expect"]  # no error if it is missing


def _parse_status_and_error_code(error: BaseException) -> tuple[int, str]:
    """Return the HTTP status and the store's error code from a boto3 exception; 0 and an empty text if it has none."""
    response = getattr(error, "response", None) or {}
    status = response.get("ResponseMetadata", {}).get("HTTPStatusCode", 0)
    return int(status), str(response.get("Error", {}).get("Code", ""))
