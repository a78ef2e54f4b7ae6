# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Chooses server, credentials and proxy from a module's connection options and the kubeconfig. Sends no request.

An option, or else its environment variable K8S_AUTH_*, has precedence over the kubeconfig that kubectl would use.
The pod's service account is used only with ``in_cluster``. As a fallback it would let an AWX job change the wrong
cluster: the one in which AWX itself runs.
"""

from __future__ import annotations

import base64
import os
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlsplit

from .._common.log import log_ignored_error
from .._common.text_files import decode_text
from .._common.wording import user_option_name
from . import errors, proxies
from .credentials import Identity, build_identity, refuse_both_token_and_password
from .kubeconfig import (
    KubeconfigEntry,
    build_config_error,
    read_kubeconfig,
    report_as_invalid_kubeconfig,
    require_existing_file,
)
from .masking import mask_text

_SERVICE_ACCOUNT_DIRECTORY = "/var/run/secrets/kubernetes.io/serviceaccount"
_LOGIN_FIELDS = ("token", "tokenFile", "username", "password", "exec", "auth-provider")


@dataclass(frozen=True)
class TlsSettings:
    """TLS settings of a connection."""

    # Whether the server's certificate is verified.
    verify: bool = True
    # CA certificates in PEM; "" for those of the operating system.
    authorities: str = field(default="", repr=False)
    # The name that the server's certificate must have; "" for the host name of the URL.
    name: str = ""
    # Client certificate and private key in PEM; "" for none.
    certificate: str = field(default="", repr=False)


@dataclass(frozen=True)
class Connection:
    """Everything that is needed to connect to an API server."""

    # URL without a slash at the end.
    server: str
    # The user's credentials.
    identity: Identity = field(repr=False)
    tls: TlsSettings
    # URL of the proxy that is used; "" for none.
    proxy: str = field(default="", repr=False)
    # proxy-url of the kubeconfig; needed to write another kubeconfig for this server.
    proxy_url: str = field(default="", repr=False)
    # The chosen context; None without a kubeconfig.
    context: str | None = None
    # All contexts of the kubeconfig.
    contexts: tuple[str, ...] = ()

    @property
    def server_and_proxy_text(self) -> str:
        """The server's URL and the proxy's address as messages show them, without the proxy's password."""
        proxy = self.proxy.rpartition("@")[2].rpartition("://")[2]
        return self.server + (f" (through the proxy {proxy})" if proxy else "")


def build_connection_from_options(options: Mapping[str, Any]) -> Connection:
    """Create the Connection for the options of ``connection_options.AUTH_ARGS``.

    Raise KubeError with reason ConfigInvalid, LibraryMissing or WrongServer.
    """
    host, source = options.get("host"), "host"
    context: str | None = None
    contexts: tuple[str, ...] = ()
    cluster: KubeconfigEntry = {}
    user: KubeconfigEntry = {}
    if options.get("in_cluster"):
        source = "the pod's service account (in_cluster)"
        if options.get("kubeconfig") or host or options.get("context"):
            problem = "true does not work together with kubeconfig, context or host; remove one of them"
            raise build_config_error(f"{user_option_name('in_cluster')}: {problem}")
        cluster, user = _read_in_cluster_config(source)
    elif options.get("kubeconfig") or options.get("context") or not host:
        kubeconfig = read_kubeconfig(options.get("kubeconfig"))
        context, cluster, user = kubeconfig.resolve_context(options.get("context"))
        contexts, source = tuple(kubeconfig.contexts), kubeconfig.source
    with report_as_invalid_kubeconfig(source):
        cluster, user = _apply_options_to_cluster(cluster, options), _apply_options_to_user(user, options)
        if not cluster.get("server"):
            raise build_config_error(f"{source} cannot be used: the cluster of context {context} has no server")
        server = _parse_server_url(str(cluster["server"]), source)
        if not server.startswith("https") and not options.get("api_key"):
            # Like kubectl, send a kubeconfig's credentials only over TLS, but check them anyway. Impersonation is kept.
            refuse_both_token_and_password(user, source, "token")
            user = {key: value for key, value in user.items() if key not in _LOGIN_FIELDS}
        identity = build_identity(user, cluster, "api_key" if options.get("api_key") else source)
        tls, proxy = _read_kubeconfig_tls_settings(cluster, user, source), _choose_proxy(server, cluster, options)
    expected = options.get("expect_server")
    if expected and normalize_url(expected) != normalize_url(server):
        place = f"{server} (context {context})" if context else server
        problem = f"the connection leads to {place}, but {user_option_name('expect_server')} allows only {expected}"
        raise build_config_error(problem, errors.WRONG_SERVER)
    return Connection(server, identity, tls, proxy, str(cluster.get("proxy-url") or ""), context, contexts)


def normalize_url(url: str) -> str:
    """Normalize a server's URL for comparison: lower case, without default port and trailing slash."""
    text = url.strip().rstrip("/").lower()
    if "://" not in text:
        text = f"https://{text}"
    return re.sub(r"^(https://[^/]*):443(?=/|$)", r"\1", re.sub(r"^(http://[^/]*):80(?=/|$)", r"\1", text))


def _read_in_cluster_config(source: str) -> tuple[KubeconfigEntry, KubeconfigEntry]:
    """Return the pod's own API server and service account in the form of a kubeconfig's cluster and user."""
    host, port = (os.environ.get(f"KUBERNETES_SERVICE_{part}") for part in ("HOST", "PORT"))
    if not host or not port or not os.path.isfile(f"{_SERVICE_ACCOUNT_DIRECTORY}/token"):
        raise build_config_error(f"{source} cannot be used: Ansible does not run in a pod with a service account")
    address = f"[{host}]" if ":" in host else host
    server = {"server": f"https://{address}:{port}", "certificate-authority": f"{_SERVICE_ACCOUNT_DIRECTORY}/ca.crt"}
    return server, {"tokenFile": f"{_SERVICE_ACCOUNT_DIRECTORY}/token"}


def _apply_options_to_cluster(cluster: KubeconfigEntry, options: Mapping[str, Any]) -> KubeconfigEntry:
    """Return a copy of a kubeconfig's cluster entry, overridden by the options host, ca_cert and validate_certs."""
    entry = dict(cluster)
    if options.get("host"):
        entry |= {"server": proxies.add_default_scheme(str(options["host"]), "https"), "tls-server-name": None}
    if options.get("ca_cert"):
        path = require_existing_file("ca_cert", str(options["ca_cert"]))
        entry |= {"certificate-authority": path, "certificate-authority-data": None, "insecure-skip-tls-verify": False}
    if options.get("validate_certs") is not None:
        entry["insecure-skip-tls-verify"] = not options["validate_certs"]
    return entry


def _apply_options_to_user(user: KubeconfigEntry, options: Mapping[str, Any]) -> KubeconfigEntry:
    """Return a copy of a kubeconfig's user entry, overridden by the options api_key, client_cert and client_key."""
    entry = dict(user)
    if options.get("api_key"):
        entry |= {**dict.fromkeys(_LOGIN_FIELDS), "token": str(options["api_key"])}
    for option, key in (("client_cert", "client-certificate"), ("client_key", "client-key")):
        if options.get(option):
            entry |= {key: require_existing_file(option, str(options[option])), f"{key}-data": None}
    return entry


def _parse_server_url(text: str, source: str) -> str:
    """Return the server's URL without a query; its default scheme is http. Raise KubeError if it is not valid."""
    url = proxies.add_default_scheme(text, "http").rstrip("/")
    try:
        parts = urlsplit(url)
        usable = parts.scheme in ("http", "https") and parts.hostname and (parts.port is None or parts.port > 0)
    except ValueError:
        log_ignored_error()
        usable = False
    if re.match(r"\w+://[^/]*@", url):
        why = f"give {user_option_name('api_key')}, or a user in the kubeconfig"
        raise build_config_error(f"{source}: the server's URL must not have a user or password; {why}")
    if not usable or not url.isprintable() or " " in url:
        problem = f"{mask_text(url)!r} is not the URL of a server; write it like https://kubernetes.example:6443"
        raise build_config_error(f"{source}: {problem}")
    return url.partition("?")[0]


def _choose_proxy(server: str, cluster: KubeconfigEntry, options: Mapping[str, Any]) -> str:
    """Return the proxy for this server from the option, the kubeconfig or the environment, in this order; "" for none.

    NO_PROXY applies to the environment, and to the option because it may come from K8S_AUTH_PROXY.
    """
    if options.get("proxy"):
        url = proxies.parse_proxy_url("proxy", str(options["proxy"]))
        return "" if proxies.is_exempt_from_proxy(server) else url
    if cluster.get("proxy-url"):
        return proxies.parse_proxy_url("proxy-url in the kubeconfig", str(cluster["proxy-url"]))
    return proxies.find_environment_proxy(server)


def _read_kubeconfig_tls_settings(cluster: KubeconfigEntry, user: KubeconfigEntry, source: str) -> TlsSettings:
    skipped = str(cluster.get("insecure-skip-tls-verify") or "").lower() == "true"
    certificate = _read_pem(user, "client-certificate", source)
    if certificate and "PRIVATE KEY" not in certificate:  # one file may contain certificate and key
        key = _read_pem(user, "client-key", source)
        if not key:
            raise build_config_error(f"{source}: there is a client certificate, but no key for it; give its key, too")
        certificate = f"{certificate}\n{key}"
    return TlsSettings(
        verify=not skipped,
        authorities="" if skipped else _read_pem(cluster, "certificate-authority", source),
        name=str(cluster.get("tls-server-name") or ""),
        certificate=certificate,
    )


def _read_pem(entry: KubeconfigEntry, key: str, source: str) -> str:
    """Return PEM data from a kubeconfig's entry: from `KEY-data` or the file in `KEY`; "" if it has neither."""
    data, path = entry.get(f"{key}-data"), entry.get(key)
    try:
        content = base64.b64decode(str(data)) if data else b""
        if path and not data:
            with open(str(path), "rb") as file:
                content = file.read()
    except OSError as error:
        raise build_config_error(f"{key}: {path} cannot be read: {error.strerror or error}") from None
    except ValueError:  # do not show its message, which may quote the key
        raise build_config_error(f"{source}: {key}-data is not in base64") from None
    try:
        return decode_text(content)
    except ValueError as error:
        raise build_config_error(f"{source}: {key}-data {error}" if data else f"{key}: {path} {error}") from None
