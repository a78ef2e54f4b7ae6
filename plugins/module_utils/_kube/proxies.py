# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Chooses the proxy for a server from the environment, like kubectl. Pure.

The rules are those of Go, in which kubectl is written: https://pkg.go.dev/golang.org/x/net/http/httpproxy#Config
"""

from __future__ import annotations

import ipaddress
import os
from urllib.parse import urlsplit

from .kubeconfig import build_config_error

_SCHEMES = ("http", "https", "socks5", "socks5h", "socks4", "socks4a")
_PORTS = {"http": "80", "https": "443"}


def find_environment_proxy(server: str) -> str:
    """Return the URL of the proxy that environment variables name for a server; "" if there is none."""
    scheme, host, _port = _split_scheme_host_port(server)
    variable = f"{scheme}_proxy"
    proxy = os.environ.get(variable.upper()) or os.environ.get(variable)
    address = _parse_ip(host)
    if not proxy or host == "localhost" or (address and address.is_loopback) or is_exempt_from_proxy(server):
        return ""
    return parse_proxy_url(variable.upper(), proxy)


def is_exempt_from_proxy(server: str) -> bool:
    """Return whether the environment variable NO_PROXY exempts the server.

    Its entries are IP addresses, networks, host names and domains, with or without a port; `*` exempts all servers.
    """
    _scheme, host, port = _split_scheme_host_port(server)
    no_proxy = os.environ.get("NO_PROXY") or os.environ.get("no_proxy") or ""
    entries = [entry.strip().lower() for entry in no_proxy.split(",")]
    return "*" in entries or any(_matches_no_proxy_entry(entry, host, port) for entry in entries if entry)


def parse_proxy_url(source: str, text: str) -> str:
    """Return a proxy's URL; its default scheme is http. Raise KubeError if it is not valid.

    The error message names only the `source` of the URL, because the URL may contain a password.
    """
    url = add_default_scheme(text, "http")
    if url.partition("://")[0] not in _SCHEMES:
        url = f"http://{url}"
    try:
        parts = urlsplit(url)
        usable = parts.hostname and (parts.port is None or parts.port > 0) and not any(x <= " " for x in url)
    except ValueError:  # do not show its message, which quotes the URL
        usable = False
    if not usable:
        problem = "this is not the address of a proxy; write it like http://proxy.example:3128"
        raise build_config_error(f"{source}: {problem}")
    return url


def add_default_scheme(text: str, default_scheme: str) -> str:
    """Convert a URL's scheme to lower case. If it has none, add the default scheme."""
    scheme, separator, address = text.strip().partition("://")
    return f"{scheme.lower()}://{address}" if separator else f"{default_scheme}://{scheme}"


def _split_scheme_host_port(server: str) -> tuple[str, str, str]:
    parts = urlsplit(server)
    return parts.scheme, (parts.hostname or "").lower(), str(parts.port or _PORTS.get(parts.scheme, ""))


def _parse_ip(text: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Parse an IP address; None if the text is something else. An IPv4-mapped IPv6 address becomes IPv4."""
    try:
        address = ipaddress.ip_address(text)
    except ValueError:
        return None
    return getattr(address, "ipv4_mapped", None) or address


def _matches_no_proxy_entry(entry: str, host: str, port: str) -> bool:
    address = _parse_ip(host)
    if "/" in entry:
        try:
            return address is not None and address in ipaddress.ip_network(entry, strict=False)
        except ValueError:
            return False
    name, entry_port = _split_name_and_port(entry)
    if not name or entry_port not in ("", port):
        return False
    if _parse_ip(name):
        return address == _parse_ip(name)
    domain = name[1:] if name.startswith("*.") else name
    return host.endswith(domain if domain.startswith(".") else f".{domain}") or host == domain


def _split_name_and_port(entry: str) -> tuple[str, str]:
    """Split an entry of NO_PROXY into host name and port ("" for none). IPv6 has brackets only if a port follows."""
    if entry.startswith("[") and "]:" in entry:
        name, _end, port = entry[1:].partition("]:")
        return name, port
    if entry.count(":") == 1:
        name, _colon, port = entry.partition(":")
        return name, port
    return entry, ""
