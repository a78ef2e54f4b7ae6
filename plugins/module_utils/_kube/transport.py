# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Opens connections to the API server for requests and WebSockets, with TLS, proxy and credentials."""

from __future__ import annotations

import re
import ssl
import tempfile
from typing import Any
from urllib.parse import unquote, urlsplit

from .._common.wording import user_option_name
from .connection import Connection, TlsSettings
from .credentials import Credentials, Headers
from .kubeconfig import build_config_error
from .libraries import import_library

_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----")
_POOL_SIZE = 10  # idle connections that are kept for the next request


class Transport:
    """Connections to one API server.

    Raises KubeError if the connection options are wrong, and urllib3's exceptions for all other failures.
    """

    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        self._tls = _build_tls_context(connection.tls)
        self._manager = _build_pool_manager(connection, self._tls)
        self._credentials = Credentials()

    def close(self) -> None:
        self._manager.clear()

    def fetch_auth_headers(self) -> Headers:
        """Return the headers that authenticate the next request. If the client certificate has changed, load it."""
        identity = self.connection.identity
        credentials = identity.get_or_fetch_credentials()
        if credentials.certificate != self._credentials.certificate:
            _load_client_certificate(self._tls, credentials.certificate)
            self.close()  # open connections use the old certificate
        self._credentials = credentials
        return identity.build_auth_headers(credentials)

    def renew_credentials(self) -> bool:
        """Fetch new credentials after the API server has refused the current ones. Return whether they differ."""
        return self.connection.identity.renew_credentials(self._credentials)

    def request(self, method: str, path: str, headers: dict[str, str], **more: Any) -> Any:
        """Send a request and return urllib3's response, whatever its status is. `path` follows the server's URL."""
        # This path of the class exists in urllib3 1 and 2.
        all_headers = import_library("urllib3._collections").HTTPHeaderDict(headers)
        for name, value in self.fetch_auth_headers():
            # http.client encodes headers as Latin-1. This way their bytes are UTF-8.
            all_headers.add(name, value.encode().decode("latin-1"))
        server = self.connection.server
        pool = self._manager.connection_from_url(server)
        # An HTTP proxy needs the whole URL, unless the request goes through a tunnel.
        base = server if self._uses_proxy_without_tls(pool) else urlsplit(server).path
        # Not request(): it would join repeated headers, and two groups would become one.
        options = {"retries": False, "redirect": False, "assert_same_host": False}
        return pool.request_encode_url(method, base + path, headers=all_headers, **options, **more)

    def open_socket(self, timeout: float) -> Any:
        """Open a socket to the API server for a WebSocket, with proxy and TLS. `timeout` limits each step of this."""
        pool = self._manager.connection_from_url(self.connection.server)
        connection = pool._new_conn()  # urllib3 has no public method for this
        connection.timeout = timeout
        if self._uses_proxy_without_tls(pool):
            target = import_library("urllib3.util").parse_url(self.connection.server)  # IPv6 stays in brackets
            connection.set_tunnel(target.host, target.port or 80, pool.proxy_headers)
        elif pool.proxy:
            pool._prepare_proxy(connection)
        if connection.sock is None:
            connection.connect()
        connection.sock.settimeout(timeout)
        return connection.sock

    def _uses_proxy_without_tls(self, pool: Any) -> bool:
        return bool(pool.proxy) and not self.connection.server.startswith("https")


def _build_tls_context(tls: TlsSettings, *, for_proxy: bool = False) -> ssl.SSLContext:
    """Create the TLS context for the server, or for an HTTPS proxy, which may also use the system's authorities."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    # urllib3 compares the server's name itself. With version 1, Python's own check fails for IP addresses.
    context.check_hostname = for_proxy and tls.verify
    context.verify_mode = ssl.CERT_REQUIRED if tls.verify else ssl.CERT_NONE
    # Like kubectl, accept a chain that ends at any of the given certificates, and authorities without key identifiers.
    context.verify_flags = (context.verify_flags | ssl.VERIFY_X509_PARTIAL_CHAIN) & ~ssl.VERIFY_X509_STRICT
    if tls.verify and (for_proxy or not tls.authorities):  # loading them takes 50 ms
        context.load_default_certs()
    if tls.authorities:
        try:
            # Pass only the certificates: comments between them may contain non-ASCII characters.
            context.load_verify_locations(cadata="\n".join(_CERTIFICATE.findall(tls.authorities)))
        except (ssl.SSLError, ValueError):
            raise build_config_error(
                f"{user_option_name('ca_cert')}, or the kubeconfig's certificate-authority, has no certificate in PEM"
            ) from None
    if tls.certificate and not for_proxy:
        _load_client_certificate(context, tls.certificate)
    return context


def _load_client_certificate(context: ssl.SSLContext, certificate: str) -> None:
    """Use a client certificate for new connections. It goes through a temporary file, because Python needs one."""
    if not certificate:
        return
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", prefix="kaiwudb-") as file:  # mode 0600
        file.write(certificate)
        file.flush()
        try:
            context.load_cert_chain(file.name, password=lambda: "")  # otherwise OpenSSL asks for it at the terminal
        except (ssl.SSLError, ValueError) as error:
            why = getattr(error, "reason", None) or type(error).__name__
            raise build_config_error(f"the client certificate and its key cannot be used: {why}") from None


def _build_pool_manager(connection: Connection, context: ssl.SSLContext) -> Any:
    """Create urllib3's connection pool, with the proxy if there is one."""
    urllib3 = import_library("urllib3")
    options: dict[str, Any] = {"maxsize": _POOL_SIZE}
    if connection.server.startswith("https"):
        options["ssl_context"] = context
        if connection.tls.name:
            options["server_hostname"] = connection.tls.name
    if not connection.proxy:
        return urllib3.PoolManager(**options)
    parts = urlsplit(connection.proxy)
    name, password = unquote(parts.username or ""), unquote(parts.password or "")
    if parts.scheme.startswith("socks"):
        socks = import_library("urllib3.contrib.socks", "a SOCKS proxy needs it: pip install PySocks")
        # Like kubectl, let the proxy resolve host names.
        url = re.sub(r"^socks5:", "socks5h:", connection.proxy)
        return socks.SOCKSProxyManager(url, name or None, password or None, **options)
    login = urllib3.make_headers(proxy_basic_auth=f"{name}:{password}") if name or password else {}
    if parts.scheme == "https":
        options["proxy_ssl_context"] = _build_tls_context(connection.tls, for_proxy=True)
    address = f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}"
    return urllib3.ProxyManager(address, proxy_headers=login, **options)
