# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Credentials for the API server: tokens, passwords, credential plugins, and impersonation."""

from __future__ import annotations

import base64
import re
import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote

from .._common.log import log_ignored_error
from .._common.text_files import decode_text
from .._common.times import to_unix_time
from . import login_program
from .kubeconfig import KubeconfigEntry, build_config_error, report_as_invalid_kubeconfig
from .libraries import import_library

Headers = tuple[tuple[str, str], ...]
# Read a token file again after this time, like kubectl. The kubelet writes a new token long before the old one expires.
_TOKEN_CACHE_SECONDS = 50.0
_CHARACTER_NAMES = {"\n": "a line end", "\r": "a line end", " ": "a blank", "\t": "a tab"}
_HEADER_NAME_PUNCTUATION = "!#$&'*+-.^_`|~"  # allowed in the name of a header beside letters and digits


@dataclass(frozen=True)
class Credentials:
    """Credentials that are sent to the API server."""

    # The header Authorization; "" for none.
    authorization: str = field(default="", repr=False)
    # Client certificate and private key in PEM; "" for none.
    certificate: str = field(default="", repr=False)
    # Unix time after which they have to be fetched again; None for never.
    expires_at: float | None = field(default=None, compare=False)


class Identity:
    """The user as whom requests are sent.

    Credentials are fetched for the first request, and again after they have expired or were refused.
    """

    def __init__(self, fetch: Callable[[], Credentials], impersonation: Headers = ()) -> None:
        self._fetch = fetch
        self._impersonation = impersonation
        self._lock = threading.Lock()  # a plugin that asks the user to log in must not run twice at the same time
        self._current: Credentials | None = None

    def get_or_fetch_credentials(self) -> Credentials:
        with self._lock:
            current = self._current
            if current is None or (current.expires_at is not None and time.time() >= current.expires_at):
                current = self._current = self._fetch()
            return current

    def build_auth_headers(self, credentials: Credentials) -> Headers:
        """Return the HTTP header Authorization for these credentials, and the Impersonate-* headers."""
        authorization = (("Authorization", credentials.authorization),) if credentials.authorization else ()
        return (*authorization, *self._impersonation)

    def renew_credentials(self, refused: Credentials) -> bool:
        """Fetch new credentials, unless another thread has done so. Return whether they differ from `refused`."""
        with self._lock:
            if self._current is refused:
                self._current = self._fetch()
            return self._current != refused


def build_token_file_reader(path: str, fallback_token: str = "") -> Callable[[], Credentials]:
    """Return a function that reads a token from its file. If the file cannot be read, it returns `fallback_token`."""

    def read_token_file() -> Credentials:
        try:
            with open(path, "rb") as file:
                token = decode_text(file.read())
        except OSError as error:
            if not fallback_token:
                raise build_config_error(f"tokenFile: {path} cannot be read: {error.strerror or error}") from None
            log_ignored_error()
            token = fallback_token
        except ValueError as error:
            raise build_config_error(f"tokenFile: {path} {error}") from None
        return Credentials(format_bearer_header(token, path), expires_at=time.time() + _TOKEN_CACHE_SECONDS)

    return read_token_file


def format_bearer_header(token: str, source: str) -> str:
    """Return the value of the header Authorization for a token.

    Remove what files, vaults and YAML blocks add to the token: line ends and a byte order mark.
    Raise KubeError if the rest is empty or has characters that a header does not allow.
    """
    text = token.strip("\ufeff \t\r\n")
    text = re.sub(r"^bearer\s+", "", text, flags=re.IGNORECASE)
    if not text:
        raise build_config_error(f"{source}: the token is empty")
    # Headers allow only printable ASCII. The message names only the wrong character, because the token is secret.
    wrong = re.search(r"[^!-~]", text)
    if wrong:
        place = f"character {wrong.start() + 1} of {len(text)} of the token"
        character = _CHARACTER_NAMES.get(wrong[0], f"U+{ord(wrong[0]):04X}")
        raise build_config_error(f"{source}: {place} is not allowed: {character}")
    return f"Bearer {text}"


def build_identity(user: KubeconfigEntry, cluster: KubeconfigEntry, source: str) -> Identity:
    """Return the identity of a kubeconfig's user.

    A credential plugin may ask for information about `cluster`. `source` names the kubeconfig in messages.
    """
    return Identity(_build_credentials_fetcher(user, cluster, source), _build_impersonation_headers(user))


def refuse_both_token_and_password(user: KubeconfigEntry, source: str, *token_fields: str) -> None:
    """Raise KubeError (ConfigInvalid) if a user has both a password and one of the given token fields, like kubectl."""
    if any(user.get(key) for key in token_fields) and (user.get("username") or user.get("password")):
        raise build_config_error(f"{source}: the user has both a token and a password; remove one of them")


def _build_credentials_fetcher(
    user: KubeconfigEntry, cluster: KubeconfigEntry, source: str
) -> Callable[[], Credentials]:
    """Return the function that fetches a user's credentials. If there are several kinds, choose like kubectl."""
    token, file = _require_text_field(user, "token", source), str(user.get("tokenFile") or "")
    name, password = _require_text_field(user, "username", source), _require_text_field(user, "password", source)
    refuse_both_token_and_password(user, source, "token", "tokenFile")
    if file:
        return build_token_file_reader(file, token)
    if token or name or password:
        encoded = base64.b64encode(f"{name}:{password}".encode()).decode()
        credentials = Credentials(format_bearer_header(token, source) if token else f"Basic {encoded}")
        return lambda: credentials
    if user.get("exec") and not any(user.get(key) for key in ("client-certificate", "client-certificate-data")):
        return lambda: _fetch_credentials_from_plugin(user["exec"], cluster)
    if user.get("auth-provider"):
        return lambda: _fetch_auth_provider_token(user, source)
    return Credentials


def _fetch_credentials_from_plugin(plugin: Mapping[str, Any], cluster: KubeconfigEntry) -> Credentials:
    with report_as_invalid_kubeconfig("exec in the kubeconfig"):
        answer = login_program.run_credential_plugin(plugin, cluster)
    token = str(answer.get("token") or "")
    certificate, key = (str(answer.get(part) or "") for part in ("clientCertificateData", "clientKeyData"))
    return Credentials(
        format_bearer_header(token, f"the output of {plugin['command']}") if token else "",
        f"{certificate}\n{key}" if certificate and key else "",
        to_unix_time(str(answer.get("expirationTimestamp"))),
    )


def _fetch_auth_provider_token(user: KubeconfigEntry, source: str) -> Credentials:
    """Fetch a token from a kubeconfig's `auth-provider`, the older form of OpenID Connect, with the Python library."""
    import_library("kubernetes")
    try:
        from kubernetes.client import Configuration
        from kubernetes.config.kube_config import KubeConfigLoader

        configuration = Configuration()
        names = {"cluster": "this", "user": "this"}
        kubeconfig = {
            "current-context": "this",
            "contexts": [{"name": "this", "context": names}],
            "clusters": [{"name": "this", "cluster": {"server": "https://this"}}],
            "users": [{"name": "this", "user": {"auth-provider": user["auth-provider"]}}],
        }
        KubeConfigLoader(config_dict=kubeconfig, config_base_path="").load_and_set(configuration)
        value = configuration.auth_settings().get("BearerToken", {}).get("value")
    except Exception as error:  # do not show its message, which may quote a token
        raise build_config_error(f"{source}: auth-provider gives no token ({type(error).__name__})") from None
    if not value:
        raise build_config_error(f"{source}: auth-provider gives no token")
    return Credentials(format_bearer_header(str(value), source), expires_at=time.time() + _TOKEN_CACHE_SECONDS)


def _require_text_field(user: KubeconfigEntry, key: str, source: str) -> str:
    """Return a field of a kubeconfig's user, or "". Refuse a number, because YAML may have dropped its zeros."""
    value = user.get(key)
    if value is not None and not isinstance(value, str):
        raise build_config_error(f"{source}: {key} of the user is not a text; write it in quotes")
    return value or ""


def _build_impersonation_headers(user: KubeconfigEntry) -> Headers:
    """Return the Impersonate-* headers for the fields as, as-uid, as-groups and as-user-extra of a kubeconfig's user.

    https://kubernetes.io/docs/reference/access-authn-authz/authentication/#user-impersonation
    """
    name = user.get("as")
    groups = user.get("as-groups") or []
    if not isinstance(groups, list):
        raise build_config_error("as-groups in the kubeconfig is not a list")
    details = [("Impersonate-Uid", user.get("as-uid")), *(("Impersonate-Group", group) for group in groups)]
    for key, values in (user.get("as-user-extra") or {}).items():
        header = f"Impersonate-Extra-{quote(str(key), safe=_HEADER_NAME_PUNCTUATION)}"
        details += [(header, value) for value in values or ()]
    headers = tuple((header, str(value)) for header, value in [("Impersonate-User", name), *details] if value)
    if headers and not name:
        problem = "has as-uid, as-groups or as-user-extra, but lacks the field 'as'; set it to the user to impersonate"
        raise build_config_error(f"the kubeconfig's user {problem}")
    for header, value in headers:
        if re.search(r"[\x00-\x1f\x7f]", value):
            problem = "the value in the kubeconfig has a line end or another control character; remove it"
            raise build_config_error(f"{header}: {problem}")
    return headers
