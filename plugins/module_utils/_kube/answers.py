# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Parses answers of the API server and turns failures into KubeError. Opens no connection."""

from __future__ import annotations

import json
import re
import ssl
import time
from collections.abc import Iterator, Mapping
from typing import Any

from .._common.log import log_ignored_error, suppress
from .._common.types import Object
from . import errors
from .errors import KubeError

# pylint: disable-next=unsupported-binary-operation
Request = tuple[str, str, str | None, str | None]  # verb, kind, name and namespace, for error messages


def get_last_event_time(event: Object) -> str:
    """Return when an Event last happened, as an RFC 3339 time; "" if it has no time."""
    series = (event.get("series") or {}).get("lastObservedTime")
    return str(series or event.get("lastTimestamp") or event.get("eventTime") or event.get("firstTimestamp") or "")


def list_rbac_verbs_for_exec(server_version: Mapping[str, Any]) -> tuple[str, ...]:
    """Return the RBAC verbs that exec and port-forward need on this version of Kubernetes.

    A WebSocket begins as a GET request. Kubernetes 1.35 and later also check the verb create.
    """
    return ("get", "create") if parse_server_version(server_version) >= (1, 35) else ("get",)


def parse_server_version(server_version: Mapping[str, Any]) -> tuple[int, int]:
    """Return the major and minor version as numbers. Some clouds report a minor version such as `34+`."""
    return int(server_version["major"]), int("".join(filter(str.isdigit, server_version["minor"])))


def build_selector_query(labels: Mapping[str, str] | None, fields: Mapping[str, str] | None) -> dict[str, Any]:
    given = {"labelSelector": labels, "fieldSelector": fields}
    return {key: ",".join(f"{k}={v}" for k, v in selector.items()) for key, selector in given.items() if selector}


def read_response_lines(response: Any, deadline: float) -> Iterator[bytes]:
    """Yield the complete lines of a chunked response until it ends, the connection is lost, or the deadline passes."""
    import urllib3

    unfinished = b""
    sock = getattr(getattr(response, "connection", None) or getattr(response, "_connection", None), "sock", None)
    chunks = response.stream(None, decode_content=False)
    while True:
        left = deadline - time.monotonic()
        if left <= 0:
            return
        if sock is not None:
            sock.settimeout(left)
        try:
            chunk = next(chunks)
        except (StopIteration, urllib3.exceptions.HTTPError, OSError):
            log_ignored_error()
            return
        *complete, unfinished = (unfinished + chunk).split(b"\n")
        yield from (line for line in complete if line.strip())


def build_error_from_status(status: Object, code: int, request: Request, pause: float = 0.0) -> KubeError:
    """Convert a Kubernetes Status object into a KubeError. `code` is the HTTP status, used if the object has none."""
    reason, message = str(status.get("reason") or "Unknown"), str(status.get("message") or "no message")
    return KubeError(int(status.get("code") or code), reason, message, *request, pause=pause)


def build_error_from_response(response: Any, request: Request) -> KubeError:
    """Convert a failed HTTP response into a KubeError. Its body may be a Kubernetes Status object or any text."""
    data = bytes(response.data or b"")
    try:
        status = json.loads(data)
    except ValueError:
        log_ignored_error()
        status = {}
    if not isinstance(status, dict) or status.get("kind") != "Status":
        text = data[:200].decode("utf-8", "replace").strip()
        status = {"reason": response.reason, "message": text or f"HTTP {response.status}"}
    return build_error_from_status(status, response.status, request, _parse_retry_after(response))


def may_retry_succeed(failure: KubeError) -> bool:
    """Return whether a retry of the same request may succeed, according to the API server's message.

    Some answers with status 500 are final: a webhook has refused the object, or its schema lacks a field. Status 429
    is final here if a PodDisruptionBudget refuses an eviction, because the caller waits for that itself.
    """
    final_causes = {
        429: ("disruption budget",),
        500: ("webhook", "failed to create typed patch object", "failed to convert new object"),
    }
    return not any(text in failure.message for text in final_causes.get(failure.status, ()))


def _parse_retry_after(response: Any) -> float:
    """Return the seconds that the server asks to wait before a retry: at most 10, by default 0."""
    with suppress(ValueError):
        return min(float(response.headers.get("Retry-After", "0")), 10.0)
    return 0.0


def classify_connection_error(error: Exception, server: str, timeout: float) -> tuple[str, str, bool]:
    """Return reason code and message for an exception of urllib3, and whether the request was certainly not sent.

    `server` and `timeout` are only used in the message.
    """
    import urllib3

    ex = urllib3.exceptions
    cause: BaseException = (error.reason or error) if isinstance(error, ex.MaxRetryError) else error
    unsent = isinstance(cause, (ex.NewConnectionError, ex.ConnectTimeoutError, ex.ProxyError))
    if _is_tls_failure(cause):
        return errors.TLS, f"TLS to {server} failed: {cause}", unsent
    if isinstance(cause, ex.TimeoutError) and not unsent:
        return errors.TIMEOUT, f"{server} did not answer within {timeout:.0f} s", unsent
    if isinstance(cause, ValueError) and not isinstance(cause, ex.HTTPError):
        # Do not show the message of the exception: it may quote a header with a credential.
        return errors.CONNECTION, f"the request cannot be sent to {server} ({type(cause).__name__})", False
    return errors.CONNECTION, f"{server} cannot be reached: {_format_innermost_error(cause)}", unsent


def _is_tls_failure(cause: BaseException) -> bool:
    """Return whether TLS itself failed, for example because of a certificate, and not only the connection below it."""
    import urllib3

    has_wrong_name = "CertificateError" in type(cause).__name__  # a class of urllib3's own
    if not has_wrong_name and not isinstance(cause, (urllib3.exceptions.SSLError, ssl.SSLError)):
        return False
    return not any(isinstance(item, errors.CONNECTION_LOST_ERRORS) for item in (cause, *cause.args))


def _format_innermost_error(cause: BaseException) -> str:
    """Return the innermost message of urllib3's nested errors, without the connection object at its beginning."""
    inner = getattr(cause, "original_error", None)  # exists in a ProxyError
    return re.sub(r"^(<[\w.]+ object at 0x\w+>|\w+\(host=.*?\)): ", "", str(inner or cause))
