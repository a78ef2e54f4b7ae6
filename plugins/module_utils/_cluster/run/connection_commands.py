# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Commands and addresses with which a user reaches a cluster. Each can be copied and used as it is. Pure."""

from __future__ import annotations

from dataclasses import replace
from shlex import quote

from ..._common.wording import user_option_name
from ..._engine.start_command import CERTS_DIR
from ..context.context import Context
from ..spec import manifests
from ..spec.spec import Spec
from ..state.observed import Observed

_WHILE_FORWARDING = "while the command above forwards the ports"


def format_sql_shell_command(ctx: Context) -> str:
    """Return the command that opens an SQL shell in a pod, if possible in one that is ready."""
    spec, pod = ctx.spec, next(iter(ctx.observed.ready_pods), ctx.observed.names.pod_name(0))
    port = "" if spec.sql_port == ctx.profile.sql_port else f" --host=localhost:{spec.sql_port}"
    login = f"--certs-dir={CERTS_DIR}" if spec.is_secure else "--insecure"
    return f"{_format_kubectl_prefix(ctx)} exec -it {pod} -- {spec.binary or ctx.profile.binary} sql {login}{port}"


def format_connection_commands(ctx: Context) -> list[str]:
    """Return the status lines with commands and addresses for connecting to the cluster, each below its purpose."""
    spec, names, kubectl = ctx.spec, ctx.observed.names, _format_kubectl_prefix(ctx)
    local = replace(manifests.build_app_connection(spec), host="localhost")
    get_uri = f"{kubectl} get secret {names.app} -o jsonpath='{{.data.uri}}' | base64 --decode"
    get_password = f"{kubectl} get secret {names.app} -o jsonpath='{{.data.password}}' | base64 --decode"
    # Without double quotes, because output as JSON would put a backslash before each.
    login = f"PGPASSWORD=$({get_password}) PGSSLMODE={local.sslmode} " if spec.is_secure else ""
    forward = f"{kubectl} port-forward service/{names.public} {spec.sql_port} {spec.http_port}"
    commands = {
        "SQL shell": format_sql_shell_command(ctx),
        "address for applications": get_uri if names.app in ctx.observed.objects["Secret"] else "",
        "forward the ports to this machine": forward,
        f"psql, {_WHILE_FORWARDING}": f"{login}psql -h {local.host} -p {local.port} -U {local.user} {local.dbname}",
        f"JDBC, {_WHILE_FORWARDING}": local.jdbc_uri(),
        "from outside Kubernetes": _format_outside_address(ctx),
    }
    if "sslrootcert" in commands["from outside Kubernetes"]:
        get_ca = f"{kubectl} get secret {names.app} -o jsonpath='{{.data.ca\\.crt}}' | base64 --decode"
        commands["the file ca.crt for this address"] = f"{get_ca} > ca.crt"
    # Each command has a line of its own, so that a triple click selects it.
    lines = [line for purpose, command in commands.items() if command for line in (f"  {purpose}", f"    {command}")]
    return [*lines, _format_http_address(ctx)]


def _format_kubectl_prefix(ctx: Context) -> str:
    context = f"--context {quote(ctx.client.context)} " if ctx.client.context else ""
    return f"kubectl {context}-n {ctx.spec.namespace}"


def _format_outside_address(ctx: Context) -> str:
    """Return the address for clients outside Kubernetes, without the password; empty if there is none."""
    address = find_outside_address(ctx.spec, ctx.observed)
    if address is None:
        return ""
    host, port = address
    url_host = f"[{host}]" if ":" in host else host
    connection = replace(manifests.build_app_connection(ctx.spec), host=url_host, port=port)
    if not ctx.spec.is_secure:
        return connection.uri
    if host in ctx.spec.outside_hosts or f"*.{host.partition('.')[2]}" in ctx.spec.outside_hosts:
        return f"{replace(connection, sslmode='verify-full').uri}&sslrootcert=ca.crt"
    return f"{connection.uri} (so that clients can check the server, add {host} to {user_option_name('outside_hosts')})"


def find_outside_address(spec: Spec, observed: Observed) -> tuple[str, int] | None:
    """Return host and port for clients outside Kubernetes; None if no such Service exists or it has no address."""
    service = observed.objects["Service"].get(observed.names.outside)
    if service is None:
        return None
    is_balanced = service["spec"]["type"] == "LoadBalancer"
    ingress = service.get("status", {}).get("loadBalancer", {}).get("ingress") or ()
    balancers = [host for item in ingress if (host := item.get("hostname") or item.get("ip"))]
    given = [host for host in spec.outside_hosts if not host.startswith("*.")]
    hosts = [*given, *(balancers if is_balanced else observed.kube_node_addresses())]
    port = manifests.find_service_port(service, "sql").get("port" if is_balanced else "nodePort")
    return (hosts[0], port) if hosts and port else None


def _format_http_address(ctx: Context) -> str:
    """Return the line with the address of the Admin UI, or of the health check if this build has no Admin UI."""
    service = ctx.observed.objects["Service"].get(ctx.observed.names.ui)
    scheme = "https" if ctx.spec.is_secure else "http"
    path, note = ("", "") if ctx.profile.has_admin_ui else ("/health", "this build has no Admin UI")
    address, condition = f"localhost:{ctx.spec.http_port}", _WHILE_FORWARDING
    if service:
        node = next(iter(ctx.observed.kube_node_addresses()), "NODE")
        address = (
            f"{f'[{node}]' if ':' in node else node}:{manifests.find_service_port(service, 'http').get('nodePort')}"
        )
        condition = "every Kubernetes node has this port"
    return f"  HTTP     {scheme}://{address}{path} ({'; '.join(filter(None, (condition, note)))})"
