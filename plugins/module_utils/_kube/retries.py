# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Sends requests to the API server and retries them if that is safe."""

from __future__ import annotations

import contextlib
import json
import time
from collections import Counter
from collections.abc import Callable
from typing import Any, Literal, TypeVar

from .._common import interruption
from .._common.log import LoggedRequest, log_retry
from . import answers, errors
from .connection import Connection
from .errors import KubeError
from .transport import Transport

T = TypeVar("T")
USER_AGENT = "kaiwudb.kubernetes"
CONNECT_TIMEOUT = 5.0  # seconds
READ_TIMEOUT = 30.0  # seconds without receiving data
RETRY_STATUS = frozenset({429, 500, 502, 503, 504})
# Whether a request may be retried. "always": it is idempotent. "unsent": only if the server has certainly not done it
# (no connection, or status 429), because a second create or patch could change something twice.
Retry = Literal["always", "unsent"]
_METHODS = {"create": "POST", "update": "PUT", "patch": "PATCH", "delete": "DELETE"}  # by verb; all others GET


class RequestSender:
    """Sends requests over one connection. For its parameters see `Client`."""

    def __init__(
        self, connection: Connection, retry_seconds: float, first_retry_seconds: float, answer_seconds: float | None
    ) -> None:
        self.transport = Transport(connection)
        if not connection.tls.verify:  # the user has chosen this, so do not warn at every request
            import urllib3

            urllib3.disable_warnings(urllib3.exceptions.InsecureRequestWarning)
        self.counts: Counter[str] = Counter(reads=0, writes=0, execs=0, dry_runs=0)
        self._answered = False  # whether the server has ever answered
        self._retry_seconds = retry_seconds
        self._first_retry_seconds = first_retry_seconds
        self._connect_seconds = answer_seconds or CONNECT_TIMEOUT
        self._answer_seconds = answer_seconds or READ_TIMEOUT

    def call_with_retries(self, action: Callable[[], T], retry: Retry) -> T:
        """Call `action`, which sends one request, and return its result. Retry temporary failures, with backoff."""
        seconds = self._retry_seconds if self._answered else self._first_retry_seconds
        # A run that a signal has ended must not wait long for a server that cannot be reached.
        deadline = min(time.monotonic() + seconds, interruption.get_cleanup_deadline())
        pause, renewed = 0.2, False
        while True:
            try:
                result = action()
            except KubeError as error:
                self._answered = self._answered or bool(error.status)
                if error.status == 401 and not renewed and self.transport.renew_credentials():
                    renewed = True  # the server has refused the request, so any request may be retried
                    log_retry()
                    continue
                seconds = max(pause, error.pause)
                if not _is_retryable(error, retry) or time.monotonic() + seconds > deadline:
                    raise
                log_retry()
            else:
                self._answered = True
                return result
            time.sleep(seconds)
            pause = min(pause * 2, 3.0)

    def send(
        self,
        url: str,
        request: answers.Request,
        *,
        body: Any = None,
        content_type: str = "application/json",
        retry: Retry = "always",
        count: str = "reads",
        stream_for: float | None = None,
    ) -> Any:
        """Send a request, retry it if necessary, and return urllib3's response. Raise KubeError if it fails.

        Args:
            url: path and query.
            request: names the request in error messages.
            count: the entry of `counts` to increase. Signals do not interrupt a request that counts as `writes`.
            stream_for: seconds for which the caller wants to read the response as a stream.
        """
        import urllib3

        signal_guard = interruption.delay_signals if count == "writes" else contextlib.nullcontext
        headers = {"Accept": "application/json", "User-Agent": USER_AGENT}
        if body is not None:
            headers["Content-Type"] = content_type
        how = {
            "body": None if body is None else json.dumps(body).encode(),
            "preload_content": stream_for is None,
            "timeout": urllib3.Timeout(connect=self._connect_seconds, read=(stream_for or 0) + self._answer_seconds),
        }

        def send_once() -> Any:
            self.counts[count] += 1
            try:
                with signal_guard():
                    response = self.transport.request(_METHODS.get(request[0], "GET"), url, headers, **how)
            except (urllib3.exceptions.HTTPError, OSError, ValueError) as error:
                server = self.transport.connection.server_and_proxy_text
                reason, text, unsent = answers.classify_connection_error(error, server, self._answer_seconds)
                raise KubeError(0, reason, text, *request, unsent=unsent) from None
            if response.status >= 300:
                raise answers.build_error_from_response(response, request)
            return response

        def send_and_log() -> Any:
            with LoggedRequest(_describe_request(url, request)) as logged:
                response = send_once()
                logged.outcome = str(response.status)
            return response

        return self.call_with_retries(send_and_log, retry)


def _describe_request(url: str, request: answers.Request) -> str:
    """Return the verb and path of a request. Its query may have values."""
    verb, _kind, name, _namespace = request
    path, _mark, query = url.partition("?")
    new_name = f" {name}" if verb == "create" and name else ""
    return f"{verb} {path}{new_name}{' as a dry run' if 'dryRun=' in query else ''}"


def _is_retryable(failure: KubeError, retry: Retry) -> bool:
    """Return whether a retry is safe and may succeed."""
    if failure.status:
        may_succeed = failure.status in RETRY_STATUS and answers.may_retry_succeed(failure)
        return may_succeed and (retry == "always" or failure.status == 429)
    return failure.reason in (errors.CONNECTION, errors.TIMEOUT) and (retry == "always" or failure.unsent)
