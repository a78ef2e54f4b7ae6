# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Serves the page on this machine, to those who know its secret address.

Other users of the machine can reach the port, and so can any web page in the same browser. Therefore the path begins
with a secret, and the header Host is checked, which stops web pages whose domain name resolves to 127.0.0.1 (DNS
rebinding). The server accepts no data and answers only GET and HEAD.
"""

from __future__ import annotations

import hashlib
import secrets
import threading
import typing as t
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from socketserver import TCPServer
from urllib.parse import parse_qs, unquote, urlsplit

from .._common.log import log_ignored_error, suppress
from .._page.document import format_live_policy

ADDRESS = "127.0.0.1"
DEFAULT_PORT = 8080  # only a default: if another program uses it, a free port is taken

_HEADERS = {
    "X-Frame-Options": "DENY",
    "X-Content-Type-Options": "nosniff",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",  # the address contains the secret
    "Cache-Control": "no-store",
}


class PageRequest(t.NamedTuple):
    """The page that a browser requests."""

    cluster: str  # inventory host of one cluster; empty for the overview
    language: str
    is_refresh: bool  # whether only the content of the element `main` is requested


class PageServer(ThreadingHTTPServer):
    """The page's HTTP server. `render_page` returns the requested HTML, or None if there is no such cluster."""

    daemon_threads, allow_reuse_port = True, False
    request_queue_size = 64

    def __init__(self, render_page: t.Callable[[PageRequest], str | None], port: int) -> None:
        self.render = render_page
        self.secret = secrets.token_urlsafe(18)
        super().__init__((ADDRESS, port), _Handler)

    @property
    def url(self) -> str:
        return f"http://{ADDRESS}:{self.server_port}/{self.secret}/"

    def server_bind(self) -> None:
        TCPServer.server_bind(self)  # the method of HTTPServer would also query DNS for the name
        self.server_name, self.server_port = ADDRESS, self.server_address[1]

    def serve_in_background(self) -> None:
        threading.Thread(target=self.serve_forever, daemon=True, name="kaiwudb-page").start()

    def handle_error(self, request: t.Any, client_address: t.Any) -> None:
        """Ignore errors of a connection, such as a browser that was closed. The standard method would print them."""


def create_page_server(render_page: t.Callable[[PageRequest], str | None], port: int | None) -> PageServer:
    """Create the page's server and bind its port. The default is DEFAULT_PORT, or any free port if that is taken."""
    if port is not None:
        return PageServer(render_page, port)
    with suppress(OSError):
        return PageServer(render_page, DEFAULT_PORT)
    return PageServer(render_page, 0)


class _Handler(BaseHTTPRequestHandler):
    server: PageServer
    protocol_version = "HTTP/1.1"  # keeps connections open, because the page sends a request every second
    disable_nagle_algorithm = True  # otherwise the body waits until the browser has acknowledged the headers
    timeout = 60  # seconds after which an idle connection is closed
    sys_version, server_version = "", "kaiwudb.kubernetes"

    def do_GET(self) -> None:
        page_request = self._parse_page_request()
        if isinstance(page_request, HTTPStatus):
            self._send_answer(page_request)
            return
        html = self.server.render(page_request)
        if html is None:
            self._send_answer(HTTPStatus.NOT_FOUND)
            return
        body = html.encode("utf-8", "replace")
        etag = f'"{hashlib.sha256(body).hexdigest()[:24]}"'
        if self.headers.get("If-None-Match") == etag:
            self._send_answer(HTTPStatus.NOT_MODIFIED, etag=etag)
        else:
            self._send_answer(HTTPStatus.OK, body, etag)

    do_HEAD = do_GET

    def _answer_method_not_allowed(self) -> None:
        self.close_connection = True  # the body of the request is not read
        self._send_answer(HTTPStatus.METHOD_NOT_ALLOWED)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_OPTIONS = do_TRACE = do_CONNECT = _answer_method_not_allowed

    def _parse_page_request(self) -> PageRequest | HTTPStatus:
        """Return the requested page, or the HTTP error status for a request that is refused.

        Without the secret, all paths get the same status, so that the answer does not reveal which clusters exist.
        """
        hosts = [f"{name}:{self.server.server_port}" for name in (ADDRESS, "localhost")]
        if self.headers.get_all("Host") not in [[host] for host in hosts]:
            return HTTPStatus.FORBIDDEN
        try:
            parts = urlsplit(self.path)
            query = parse_qs(parts.query)
        except ValueError:
            log_ignored_error()
            return HTTPStatus.BAD_REQUEST
        secret, slash, cluster = parts.path.removeprefix("/").partition("/")
        if not slash or not secrets.compare_digest(secret.encode("utf-8", "replace"), self.server.secret.encode()):
            return HTTPStatus.NOT_FOUND
        preferred = query.get("lang", [self.headers.get("Accept-Language", "")])[0]
        language = "zh" if preferred.lower().startswith("zh") else "en"
        return PageRequest(unquote(cluster), language, query.get("part") == ["main"])

    def _send_answer(self, status: HTTPStatus, body: bytes = b"", etag: str = "") -> None:
        has_body = status != HTTPStatus.NOT_MODIFIED
        body = body if status == HTTPStatus.OK else f"{status.phrase}\n".encode()
        headers = {
            **_HEADERS,
            "Content-Security-Policy": f"{format_live_policy()}; frame-ancestors 'none'",
            "ETag": etag,
            "Allow": "GET, HEAD" if status == HTTPStatus.METHOD_NOT_ALLOWED else "",
            "Content-Type": f"text/{'html' if status == HTTPStatus.OK else 'plain'}; charset=utf-8",
            "Content-Length": str(len(body)) if has_body else "",
        }
        self.send_response(status)
        for name, value in headers.items():
            if value:
                self.send_header(name, value)
        self.end_headers()
        if has_body and self.command != "HEAD":
            self.wfile.write(body)

    def log_message(self, format: str, *args: t.Any) -> None:
        """Log nothing, because other users could read the secret address in a log."""
