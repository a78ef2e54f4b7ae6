# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_port_forward` forwards a local port to the cluster for a limited time."""

from __future__ import annotations

import errno
import socket
import time

from ansible.module_utils.basic import AnsibleModule

from .._cluster.spec.names import Names
from .._cluster.state.no_cluster import refuse_missing_or_stopped_cluster
from .._common.call import ModuleCall
from .._common.errors import Reason, TaskError
from .._common.log import log_ignored_error
from .._common.types import Object
from .._kube.client import Client
from .._kube.connection_options import AUTH_ARGS, read_connection_options
from .._kube.stream import choose_address_family
from .._sql.pods import list_database_pods
from .module import CLUSTER_ARGUMENTS, ArgumentSpec, Module, Result

DEFAULT_PORT = 8080  # if it is in use, any free port is taken

ARGUMENTS: ArgumentSpec = {
    **CLUSTER_ARGUMENTS,
    "port": {"type": "str", "choices": ["http", "sql"], "default": "http"},
    "address": {"type": "str", "default": "127.0.0.1"},
    "local_port": {"type": "int", "default": DEFAULT_PORT},
    "seconds": {"type": "int", "default": 60},
}


def find_pod_and_port_number(pods: list[Object], port_name: str) -> tuple[str, int] | None:
    """Return name and port number of a running pod, preferably one that is ready. Return None if none has this port."""
    ports = [(pod.pod, pod.port if port_name == "sql" else pod.http_port) for pod in list_database_pods(pods)]
    return next(((pod, number) for pod, number in ports if number), None)


def choose_local_port(address: str, port: int) -> int:
    """Return the port to listen on. If it is the default port and in use, return 0, which means any free port."""
    if port != DEFAULT_PORT:
        return port
    with socket.socket(choose_address_family(address)) as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((address, port))
        except OSError as error:
            log_ignored_error()
            return 0 if error.errno == errno.EADDRINUSE else port
    return port


def run_module(module: AnsibleModule, call: ModuleCall) -> Result:
    params, client = module.params, Client(read_connection_options(module))
    names = Names(params["name"], params["namespace"])
    pods, _version = client.list("Pod", names.namespace, labels=names.pod_selector)
    chosen = find_pod_and_port_number(pods, params["port"])
    if chosen is None:
        refuse_missing_or_stopped_cluster(client, names)
        problem = f"no running pod of {names.name} in namespace {names.namespace} has a port called {params['port']}"
        raise TaskError(problem, Reason.NO_POD, "Playbook status shows the state of the pods.")
    pod, number = chosen
    result: Result = {"changed": False, "pod": pod, "server": client.server}
    if module.check_mode:
        return {**result, "msg": f"would forward to {pod}:{number}"}
    address, seconds = params["address"], params["seconds"]
    bind = (address, choose_local_port(address, params["local_port"]))
    scheme = ""
    if params["port"] == "http":
        scheme = "http://" if list_database_pods(pods, pod)[0].insecure else "https://"
    try:
        with client.port_forward(names.namespace, pod, number, bind=bind) as (host, port):
            shown = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
            call.show(f"{scheme}{shown} leads to {pod} for {seconds} s")
            time.sleep(seconds)
    except OSError as error:
        cause = error.strerror or error
        problem = f"cannot listen on {address}:{params['local_port']}: {cause}"
        raise TaskError(problem, Reason.ADDRESS, "Set local_port to a free port, or to 0 for any.") from error
    return {**result, "address": shown, "msg": f"{scheme}{shown} led to {pod} for {seconds} s"}


MODULE = Module({**AUTH_ARGS, **ARGUMENTS}, run_module)
