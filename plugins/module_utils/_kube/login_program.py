# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Runs a kubeconfig's credential plugin (`exec`), such as the login program of a cloud.

https://kubernetes.io/docs/reference/access-authn-authz/authentication/#client-go-credential-plugins
"""

from __future__ import annotations

import base64
import json
import os
import subprocess
from collections.abc import Mapping
from typing import Any
from urllib.parse import urlsplit, urlunsplit

from .._common.log import LoggedRequest, log_ignored_error
from .kubeconfig import KubeconfigEntry, build_config_error
from .masking import mask_text

_TIMEOUT = 300  # long enough for a login in the browser
_EXTENSION = "client.authentication.k8s.io/exec"
# Fields of the kubeconfig's cluster that a plugin gets if it asks for them (provideClusterInfo).
_CLUSTER_FIELDS = ("server", "tls-server-name", "insecure-skip-tls-verify", "certificate-authority-data", "proxy-url")


def run_credential_plugin(plugin: Mapping[str, Any], cluster: KubeconfigEntry) -> dict[str, Any]:
    """Run a kubeconfig's login program, and return the credentials that it prints: the `status` of an ExecCredential.

    The status has a token, or clientCertificateData and clientKeyData. `plugin` is the user's entry `exec`. If the
    plugin fails, raise KubeError with reason ConfigInvalid; its message contains no credential.
    """
    command, version = str(plugin.get("command") or ""), str(plugin.get("apiVersion") or "")
    if not command or not version:
        raise build_config_error("the kubeconfig's user has a program (exec) without command or apiVersion")
    program = f"{command} (exec in the kubeconfig)"
    if plugin.get("interactiveMode") == "Always":
        raise build_config_error(
            f"{program} needs a terminal (interactiveMode: Always), which Ansible does not have; use another login"
        )
    spec: dict[str, Any] = {"interactive": False}
    if plugin.get("provideClusterInfo"):
        spec["cluster"] = _build_plugin_cluster_info(cluster)
    info = {"apiVersion": version, "kind": "ExecCredential", "spec": spec}
    variables = {str(item["name"]): str(item.get("value") or "") for item in plugin.get("env") or ()}
    try:
        with LoggedRequest("login program of the kubeconfig") as logged:
            done = subprocess.run(  # pylint: disable=ansible-bad-function  # run_command has no timeout
                [command, *map(str, plugin.get("args") or ())],
                env={**os.environ, **variables, "KUBERNETES_EXEC_INFO": json.dumps(info)},
                stdin=subprocess.DEVNULL,
                capture_output=True,
                timeout=_TIMEOUT,
                check=False,
            )
            logged.outcome = f"exit code {done.returncode}"
    except subprocess.TimeoutExpired:
        raise build_config_error(f"{program} gave no credentials within {_TIMEOUT} s") from None
    except (OSError, ValueError) as error:
        hint = str(plugin.get("installHint") or "").strip()
        why = getattr(error, "strerror", None) or type(error).__name__
        raise build_config_error(f"{program} cannot be started: {why}" + (f". {hint}" if hint else "")) from None
    if done.returncode:
        output = mask_text(done.stderr.decode("utf-8", "replace").strip()[-500:])
        raise build_config_error(
            f"{program} failed with exit code {done.returncode}" + (f": {output}" if output else "")
        )
    return _parse_exec_credential(done.stdout, program, version)


def _parse_exec_credential(output: bytes, program: str, version: str) -> dict[str, Any]:
    try:
        answer = json.loads(output)
        status = answer.get("status")
        usable = isinstance(status, dict) and (status.get("token") or status.get("clientCertificateData"))
    except (ValueError, AttributeError):  # do not show its message, which would quote the credentials
        log_ignored_error()
        usable = False
    if not usable:
        raise build_config_error(f"{program} printed neither a token nor a certificate")
    if answer.get("apiVersion") != version:
        raise build_config_error(
            f"{program} uses apiVersion {answer.get('apiVersion')}, but the kubeconfig has {version}"
        )
    return dict(status)


def _build_plugin_cluster_info(cluster: KubeconfigEntry) -> dict[str, Any]:
    """Return the information about the cluster that a plugin may ask for, in the form that kubectl gives it."""
    info = {key: cluster[key] for key in _CLUSTER_FIELDS if cluster.get(key)}
    parts = urlsplit(str(info.get("server", "")))
    # Like kubectl, drop the query only if the URL has a path (client-go, tools/clientcmd/client_config.go).
    if len(parts.path) > 1 and parts.netloc:
        info["server"] = urlunsplit((parts.scheme, parts.netloc, parts.path, "", ""))
    if cluster.get("certificate-authority") and "certificate-authority-data" not in info:
        with open(cluster["certificate-authority"], "rb") as file:
            info["certificate-authority-data"] = base64.b64encode(file.read()).decode()
    for item in cluster.get("extensions") or ():
        if item.get("name") == _EXTENSION:
            info["config"] = item.get("extension")
    return info
