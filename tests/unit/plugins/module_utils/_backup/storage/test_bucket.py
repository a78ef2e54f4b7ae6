# SPDX-License-Identifier: GPL-3.0-or-later
"""S3 buckets: endpoints and regions of providers, credentials, uploads, downloads and their errors."""

from __future__ import annotations

import base64
import errno
import hashlib
import io
import os
import socket
import ssl
import tempfile
import threading
from datetime import datetime, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from unittest.mock import Mock
from urllib.parse import parse_qs, unquote, urlsplit

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.bucket import (
    Bucket,
    parse_endpoint_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.log import send_log_to
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls import certificates

from tests.support.failures import fails_with, refuses_option

pytest.importorskip("boto3")

HOST = "s3.oss-cn-hangzhou.aliyuncs.com"
ERROR_CODES = {  # by bucket
    "unknown-key": "InvalidAccessKeyId",
    "expired": "ExpiredToken",
    "denied": "AccessDenied",
    "public": "PublicEndpointForbidden",
}
KEYS = {"s3_access_key": "LTAI-lab", "s3_secret_key": "lab-secret"}
NO_KEYS = dict.fromkeys(KEYS, "")
ROLE = "arn:aws:iam::1:role/backups"


@pytest.mark.parametrize(
    ("host", "region", "style"),
    [
        ("minio:9000", "us-east-1", "path"),
        ("lab.example.com", "us-east-1", "path"),
        (HOST, "cn-hangzhou", "virtual"),
        ("cos.ap-beijing.myqcloud.com", "ap-beijing", "virtual"),
        ("obs.cn-north-4.myhuaweicloud.com", "cn-north-4", "virtual"),
        ("tos-s3-cn-beijing.volces.com", "cn-beijing", "virtual"),
        ("oss-cn-beijing.aliyuncs.com", "cn-beijing", "virtual"),
        ("s3.us-west-004.backblazeb2.com", "us-west-004", "path"),
        ("s3.eu-west-1.amazonaws.com", "eu-west-1", "path"),
        ("s3.cn-north-1.amazonaws.com.cn", "cn-north-1", "path"),
    ],
)
def test_s3_endpoint_determines_region_and_addressing_style_unless_they_are_given(host, region, style):
    url = f"https://{host}"
    assert parse_endpoint_options("lab", {"s3_endpoint": f" {url} "}) == (url, region, style)
    for given_style in ("path", "virtual"):
        options = {"s3_endpoint": url, "s3_region": "x", "s3_addressing_style": given_style}
        assert parse_endpoint_options("lab", options) == (url, "x", given_style)


@pytest.mark.parametrize("host", ["oss-cn-beijing-internal.aliyuncs.com", "s3.cn-beijing-1.amazonaws.com"])
def test_bucket_name_is_removed_from_the_endpoint_of_a_known_store(host):
    endpoint, region, _style = parse_endpoint_options("lab", {"s3_endpoint": f"https://lab.{host}"})
    assert endpoint == f"https://{host}" and region in ("cn-beijing", "cn-beijing-1")


@pytest.mark.parametrize(
    ("options", "refused"),
    [
        ({"s3_endpoint": "minio:9000"}, "s3_endpoint"),
        ({"s3_endpoint": "https://key:hidden@minio"}, "s3_endpoint"),
        ({"s3_secret_key": ""}, "s3_secret_key"),
        ({"s3_secret_key": "hid\nden"}, "s3_secret_key"),
        ({"s3_access_key": "", "s3_secret_key": "", "s3_session_token": "hid"}, "s3_access_key"),
        ({"s3_encryption": "rot13"}, "s3_encryption"),
        ({"s3_encryption": "AES256", "s3_kms_key": "a"}, "s3_kms_key"),
        ({"s3_ca_cert": "/nowhere/ca.crt"}, "s3_ca_cert"),
    ],
)
def test_invalid_s3_option_is_refused_before_any_request(options, refused):
    with refuses_option(refused) as error:
        Bucket("lab", "", KEYS | options)
    assert "hid" not in str(error.value)


class Oss(BaseHTTPRequestHandler):
    """The parts of Aliyun OSS that backups use.

    Attributes: `files` has the content by bucket and name, `cuts` the numbers of bytes after which the next downloads
    break off, and `upload_headers` the headers of the last upload.
    """

    protocol_version = "HTTP/1.1"
    files: dict[str, bytes]
    upload_headers: dict[str, str]
    cuts: list[int]
    supports_ranges = True

    def log_message(self, *_more):
        pass

    def answer(self, status, content=b"", cut=None):
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.send_header("ETag", '"0"')
        self.end_headers()
        self.wfile.write(content[:cut])
        self.close_connection |= cut is not None

    def refuse(self, status, code, message):
        self.answer(status, f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode())

    def handle_expect_100(self):
        """Refuse the request. If this answer is cut off, botocore waits forever for its end."""
        self.refuse(417, "ExpectationFailed", "Send the file at once.")
        return False

    def requested_file(self):
        """Return the requested file as bucket and name. Return None if the request was refused."""
        bucket, _dot, host = self.headers["Host"].partition(":")[0].partition(".")
        if host != HOST:
            return self.refuse(403, "SecondLevelDomainForbidden", "Please use virtual hosted style to access.")
        if bucket != "lab":
            return self.refuse(403, ERROR_CODES[bucket], "Refused.")
        if "/cn-hangzhou/s3/aws4_request" not in self.headers["Authorization"]:
            return self.refuse(403, "InvalidArgument", "wrong region")
        return f"{bucket}{unquote(urlsplit(self.path).path)}"

    def do_PUT(self):
        content, headers = self.rfile.read(int(self.headers["Content-Length"] or 0)), self.headers
        if "aws-chunked" in headers.get("Content-Encoding", "") or "STREAMING" in headers["x-amz-content-sha256"]:
            self.refuse(400, "InvalidArgument", "aws-chunked encoding is not supported")
        elif headers["Content-MD5"] != base64.b64encode(hashlib.md5(content).digest()).decode():
            self.refuse(400, "InvalidRequest", "Content-MD5 is required for a bucket with object lock")
        elif name := self.requested_file():
            self.files[name] = content
            Oss.upload_headers = {key.lower(): value for key, value in headers.items()}
            self.answer(200)

    def do_POST(self):
        """Give keys of a role for the token of a ServiceAccount, as AWS does."""
        requested = parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
        assert (requested["WebIdentityToken"], requested["RoleArn"]) == (["of-the-pod"], [ROLE])
        keys = "<AccessKeyId>ASIA1</AccessKeyId><SecretAccessKey>x</SecretAccessKey><SessionToken>of-the-role</SessionToken>"
        credentials = f"<Credentials>{keys}<Expiration>2100-01-01T00:00:00Z</Expiration></Credentials>"
        result = f"<AssumeRoleWithWebIdentityResult>{credentials}</AssumeRoleWithWebIdentityResult>"
        self.answer(200, f"<AssumeRoleWithWebIdentityResponse>{result}</AssumeRoleWithWebIdentityResponse>".encode())

    def do_GET(self):
        name = self.requested_file()
        if name and "list-type" in self.path:
            prefix = parse_qs(urlsplit(self.path).query).get("prefix", [""])[0]
            keys = [file.removeprefix("lab/") for file in self.files if file.startswith(f"lab/{prefix}")]
            found = "".join(f"<Contents><Key>{key}</Key><Size>1</Size></Contents>" for key in keys)
            self.answer(200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{found}</ListBucketResult>".encode())
        elif name and name not in self.files:
            self.refuse(404, "NoSuchKey", "The specified key does not exist.")
        elif name:
            requested = self.headers.get("Range", "") if self.supports_ranges else ""
            content = self.files[name][int(requested.removeprefix("bytes=").rstrip("-") or 0) :]
            self.answer(206 if requested else 200, content, self.cuts.pop(0) if self.cuts else None)

    def do_DELETE(self):
        if name := self.requested_file():
            self.files.pop(name, None)
            self.answer(204)


@pytest.fixture
def oss(tmp_path, monkeypatch):
    """Start the store, and return its options. All host names resolve to this machine, so no test contacts another one."""
    for name in [name for name in os.environ if name.startswith("AWS_") or name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    monkeypatch.setenv("AWS_CONFIG_FILE", str(tmp_path / "none"))
    monkeypatch.setenv("AWS_SHARED_CREDENTIALS_FILE", str(tmp_path / "none"))
    resolve = socket.getaddrinfo
    monkeypatch.setattr(socket, "getaddrinfo", lambda _host, *more, **others: resolve("127.0.0.1", *more, **others))
    Oss.files, Oss.cuts = {}, []
    now, own, trusted = datetime.now(timezone.utc), tmp_path / "store.pem", tmp_path / "ca.pem"
    ca = certificates.create_ca("lab", days=1, now=now)
    pair = certificates.issue_certificate(ca, HOST, dns=[HOST, f"*.{HOST}"], server=True, client=False, days=1, now=now)
    own.write_text(pair.key + pair.certificate)
    trusted.write_text(ca.certificate)
    with ThreadingHTTPServer(("127.0.0.1", 0), Oss) as server:
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        context.load_cert_chain(own)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.005,)).start()
        yield {"s3_endpoint": f"https://{HOST}:{server.server_port}", "s3_ca_cert": str(trusted), **KEYS}
        server.shutdown()


def test_bucket_in_aliyun_oss_can_be_written_read_listed_and_emptied(oss):
    bucket = Bucket("lab", "kaiwudb", oss | {"s3_secret_key": "lab-secret\n"})
    content = os.urandom(100_000)
    bucket.write_file("a/one", io.BytesIO(content))
    assert Oss.files == {"lab/kaiwudb/a/one": content}
    assert bucket.open_file("a/one").read() == content
    assert bucket.open_file("a/two") is None
    assert bucket.list_files("a/") == ["a/one"]
    bucket.delete_files(["a/one"])
    assert bucket.list_files() == []


def test_log_has_each_attempt_of_a_request_without_its_query(oss):
    lines = []
    Oss.files, Oss.cuts = {"lab/one": b"content"}, [2]
    with send_log_to(lines.append):
        Bucket("lab", "", oss).open_file("one")
        Bucket("lab", "", oss).list_files("o")
    assert "s3 GetObject /one: 200 (" in lines[0]
    assert "retry after" in lines[1]
    assert "s3 ListObjectsV2 /: 200 (" in lines[3]


def test_upload_has_headers_for_content_type_token_encryption_and_storage_class(oss):
    options = {"s3_session_token": "short", "s3_kms_key": "alias/backups", "s3_storage_class": "standard_ia"}
    Bucket("lab", "", oss | options).write_file("report.html", io.BytesIO(b"1"))
    assert Oss.upload_headers["content-type"] == "text/html; charset=utf-8"
    assert {name: value for name, value in Oss.upload_headers.items() if name.startswith("x-amz-s")} == {
        "x-amz-security-token": "short",
        "x-amz-server-side-encryption": "aws:kms",
        "x-amz-server-side-encryption-aws-kms-key-id": "alias/backups",
        "x-amz-storage-class": "STANDARD_IA",
    }


def test_session_token_of_the_environment_is_used_only_with_its_access_key(oss, monkeypatch):
    monkeypatch.setenv("AWS_SESSION_TOKEN", "of-now")
    for key, token in (("LTAI-lab", "of-now"), ("another", None)):
        monkeypatch.setenv("AWS_ACCESS_KEY_ID", key)
        Bucket("lab", "", oss).write_file("one", io.BytesIO(b"1"))
        assert Oss.upload_headers.get("x-amz-security-token") == token


def test_bucket_without_keys_uses_the_role_of_the_service_account(oss, tmp_path, monkeypatch):
    """Amazon EKS sets these variables in a pod whose ServiceAccount has the annotation."""
    token = tmp_path / "token"
    token.write_text("of-the-pod")
    monkeypatch.setenv("AWS_ROLE_ARN", ROLE)
    monkeypatch.setenv("AWS_WEB_IDENTITY_TOKEN_FILE", str(token))
    monkeypatch.setenv("AWS_ENDPOINT_URL_STS", oss["s3_endpoint"])
    monkeypatch.setenv("AWS_CA_BUNDLE", oss["s3_ca_cert"])
    Bucket("lab", "", oss | NO_KEYS).write_file("one", io.BytesIO(b"1"))
    assert Oss.upload_headers["x-amz-security-token"] == "of-the-role"


@pytest.mark.parametrize(
    ("bucket", "options", "remedy"),
    [
        ("unknown-key", {"s3_access_key": "ASIA1"}, "s3_session_token"),
        ("unknown-key", {"s3_access_key": "ASIA1", "s3_session_token": "short"}, "s3_region"),
        ("unknown-key", {}, "s3_region"),
        ("expired", {}, " new "),
        ("denied", {}, "s3_encryption"),
        ("public", {}, "s3_endpoint"),
        ("lab", {"s3_addressing_style": "path"}, "s3_addressing_style"),
        ("lab", NO_KEYS, "s3_access_key and s3_secret_key"),
    ],
)
def test_request_that_the_s3_store_refuses_is_reported_with_the_option_to_change(oss, bucket, options, remedy):
    with fails_with("destination", remedy):
        Bucket(bucket, "", oss | options).write_file("one", io.BytesIO(b"1"))


def test_denied_read_from_a_bucket_is_not_blamed_on_encryption(oss):
    with fails_with("destination", "AccessDenied") as error:
        Bucket("denied", "", oss).open_file("one")
    assert "s3_encryption" not in str(error.value)


@pytest.mark.parametrize(("host", "attempts"), [(HOST, 0), ("s3.eu-central-1.amazonaws.com", 1)])
def test_metadata_service_is_asked_for_keys_only_if_the_store_is_aws(monkeypatch, host, attempts):
    monkeypatch.delenv("AWS_METADATA_SERVICE_NUM_ATTEMPTS", raising=False)
    monkeypatch.setattr("boto3.Session", create_session := Mock())
    Bucket("lab", "", KEYS | {"s3_endpoint": f"https://{host}"})
    session = create_session.call_args.kwargs["botocore_session"]
    assert session.get_config_variable("metadata_service_num_attempts") == attempts


@pytest.mark.parametrize(
    ("supports_ranges", "cuts"),
    [(True, [*[0] * 4, 200_000, *[0] * 4, 70_000]), (True, [70_000] * 6), (False, [200_000, 70_000])],
)
def test_interrupted_download_from_a_bucket_is_continued(oss, monkeypatch, supports_ranges, cuts):
    monkeypatch.setattr(Oss, "supports_ranges", supports_ranges)
    content = Oss.files["lab/one"] = os.urandom(500_000)
    Oss.cuts = list(cuts)
    assert Bucket("lab", "", oss).open_file("one").read() == content and not Oss.cuts


def test_download_from_a_bucket_fails_after_several_interruptions_without_progress(oss):
    Oss.files["lab/one"] = os.urandom(300_000)
    Oss.cuts = [200_000, *[0] * 5]
    with fails_with("destination", "several times"):
        Bucket("lab", "", oss).open_file("one")


@pytest.mark.parametrize(
    ("failure", "shown"),
    [
        (ValueError("Invalid header value b'AWS4 LTAI-lab lab-secret'"), "AWS4 LTAI-lab …"),
        (OSError(errno.ENOSPC, "lab-secret"), tempfile.gettempdir()),
        (OSError(errno.EIO, "I/O error"), "I/O error"),
    ],
)
def test_error_of_the_s3_library_is_reported_without_the_secret_key(oss, monkeypatch, failure, shown):
    bucket = Bucket("lab", "", oss)
    monkeypatch.setattr(bucket._client, "get_object", Mock(side_effect=failure))
    with fails_with("destination", shown) as error:
        bucket.open_file("one")
    assert "lab-secret" not in str(error.value) and error.value.__cause__ is None


def test_aws_endpoint_is_chosen_by_the_region_in_options_or_environment_if_none_is_given(oss, monkeypatch):
    monkeypatch.setenv("AWS_DEFAULT_REGION", "cn-north-1")
    for region, host in ((None, "cn-north-1.amazonaws.com.cn"), ("eu-central-1", "eu-central-1.amazonaws.com")):
        bucket = Bucket("lab", "", oss | {"s3_endpoint": "", "s3_region": region})
        assert bucket._client.meta.endpoint_url == f"https://s3.{host}"


class PagedClient:
    """A client whose listings have three names, and which may ignore where version 2 is to begin."""

    def __init__(self, names, knows_start_after):
        self.names, self.knows_start_after, self.requests = sorted(names), knows_start_after, 0

    def list_objects(self, **request):
        self.requests += 1
        assert (request.get("Marker") or request["Prefix"]).startswith(request["Prefix"]), "old MinIO refuses that"
        names = [name for name in self.names if name.startswith(request["Prefix"]) and name > request.get("Marker", "")]
        return {"Contents": [{"Key": name, "Size": 1} for name in names[:3]], "IsTruncated": len(names) > 3}

    def list_objects_v2(self, **request):
        return self.list_objects(**request, Marker=request.get("StartAfter", "") * self.knows_start_after)


def test_listing_follows_tokens_in_a_store_that_sorts_by_folders(oss):
    names = ["a/1", "a/2", "a-copy/1", "a-copy/2"]

    def list_one_name(**request):
        number = int(request.get("ContinuationToken", 0))
        more = {"IsTruncated": True, "NextContinuationToken": str(number + 1)} if names[number + 1 :] else {}
        return {"Contents": [{"Key": names[number], "Size": 1}], **more}

    bucket = Bucket("lab", "", oss)
    bucket._client.list_objects_v2 = list_one_name
    assert bucket.list_files() == sorted(names)


@pytest.mark.parametrize("knows_start_after", [True, False])
def test_listing_jumps_over_files_that_nobody_has_asked_for(oss, knows_start_after):
    rows = [f"{cluster}/files/1/{number:02}" for cluster in "ab" for number in range(99)]
    manifests = ["a/1/manifest", "a/2/manifest", "b/1/manifest", "b/later/manifest"]
    bucket = Bucket("lab", "", oss)
    bucket._client = client = PagedClient(rows + manifests, knows_start_after)
    assert list(bucket.list_file_sizes("", "files")) == manifests
    assert list(bucket.read_file_sizes([*rows[5:9], rows[150], "a/missing", "c"])) == [*rows[5:9], rows[150]]
    assert client.requests <= 16
    assert bucket.list_files() == sorted(rows + manifests)
