# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The argument spec of the connection options that all modules have. Their documentation is the doc fragment ``connection``.

Names and K8S_AUTH_* variables are those of kubernetes.core, so that existing inventories and AWX credentials work.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule, env_fallback

from .kubeconfig import is_content_instead_of_path
from .masking import mask_secrets


def _build_env_option(kind: str, variable: str, *aliases: str, **more: Any) -> dict[str, Any]:
    """Return the argument spec of an option whose default is the environment variable K8S_AUTH_C(variable)."""
    fallback = {"fallback": (env_fallback, [f"K8S_AUTH_{variable}"])}
    return {"type": kind, **({"aliases": list(aliases)} if aliases else {}), **more, **fallback}


AUTH_ARGS: dict[str, dict[str, Any]] = {
    "kubeconfig": _build_env_option("raw", "KUBECONFIG", no_log=True),
    "context": _build_env_option("str", "CONTEXT"),
    "host": _build_env_option("str", "HOST"),
    "api_key": _build_env_option("str", "API_KEY", no_log=True),
    "ca_cert": _build_env_option("path", "SSL_CA_CERT", "ssl_ca_cert"),
    "client_cert": _build_env_option("path", "CERT_FILE", "cert_file"),
    "client_key": _build_env_option("path", "KEY_FILE", "key_file", no_log=False),
    "validate_certs": _build_env_option("bool", "VERIFY_SSL", "verify_ssl"),
    "proxy": _build_env_option("str", "PROXY"),
    "in_cluster": {"type": "bool", "default": False},
    "expect_server": {"type": "str"},
}

# The key "value" is in users[].user.exec.env[].
_SECRET_KEYS = frozenset(
    ["token", "password", "client-key-data", "id-token", "access-token", "refresh-token", "client-secret", "value"]
)


def _find_credentials_in_url(url: Any) -> set[str]:
    """Return the `user:password` part of a URL as a set of one text, or an empty set if the URL has none.

    Results hide it as a whole, because the password alone may be a common word.
    """
    return set(re.findall(r"://([^/@]*:[^/@]*)@", str(url or "")))


def _find_kubeconfig_secrets(kubeconfig: Any) -> set[str]:
    """Return the secret values in a kubeconfig that was given as a dictionary; none for a path."""
    if isinstance(kubeconfig, list):
        return set().union(*map(_find_kubeconfig_secrets, kubeconfig))
    if not isinstance(kubeconfig, dict):
        return set()
    secrets: set[str] = set()
    for key, item in kubeconfig.items():
        if key in _SECRET_KEYS and isinstance(item, (str, int)) and item != "":
            secrets.add(str(item))
        elif key == "args" and isinstance(item, list):  # arguments of a credential plugin (exec)
            secrets |= {str(word) for word, shown in zip(item, mask_secrets(item), strict=True) if word != shown}
        elif isinstance(item, str):
            secrets |= _find_credentials_in_url(item)
        else:
            secrets |= _find_kubeconfig_secrets(item)
    return secrets


def find_connection_secrets(options: Mapping[str, Any]) -> set[str]:
    """Return the secrets in connection options. A kubeconfig that is given as text is secret as a whole."""
    kubeconfig = options.get("kubeconfig")
    is_text = isinstance(kubeconfig, str) and is_content_instead_of_path(kubeconfig)
    secrets = {str(kubeconfig)} if is_text else _find_kubeconfig_secrets(kubeconfig)
    if options.get("api_key"):
        secrets.add(str(options["api_key"]))
    return secrets | _find_credentials_in_url(options.get("host")) | _find_credentials_in_url(options.get("proxy"))


def read_connection_options(module: AnsibleModule) -> dict[str, Any]:
    """Return a module's connection options for ``Client``."""
    return {key: module.params.get(key) for key in AUTH_ARGS}
