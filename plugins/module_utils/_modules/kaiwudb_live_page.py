# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_live_page` serves a web page with the state of many clusters, or writes it to a file."""

from __future__ import annotations

import re
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from .._cluster.spec.allowed_values import parse_requested_options
from .._cluster.spec.names import Names
from .._cluster.state.series import parse_silence_limits
from .._common.call import ModuleCall
from .._common.errors import InputError, Reason, TaskError
from .._common.paths import parse_file_path
from .._common.private_file import write_private_file
from .._common.times import format_rounded_duration, format_utc
from .._common.wording import pluralize
from .._kube.connection_options import AUTH_ARGS, read_connection_options
from .._live import server
from .._live.admin_ui import detect_admin_ui
from .._live.fleet import Fleet, StateChanges
from .._live.watcher import WatchedCluster
from .._page.document import load_templates, render_document
from .._page.files import load_page_files
from .discreet_module import without_no_log_for_mixed_options
from .module import CLUSTER_ARGUMENTS, ArgumentSpec, Module, Result

_CLUSTER: ArgumentSpec = {
    "inventory_host": {"type": "str"},
    **CLUSTER_ARGUMENTS,
    "page": {"type": "bool", "default": True},
    "max_silence": {"type": "raw"},
    "connection": {"type": "dict", "default": {}, "no_log": True},
}
ARGUMENTS: ArgumentSpec = {
    "clusters": {"type": "list", "elements": "dict", "required": True, "options": _CLUSTER},
    "serve": {"type": "bool"},
    "port": {"type": "int"},
    "seconds": {"type": "int"},
    "dest": {"type": "path", "default": "."},
    "inventory": {"type": "str", "default": ""},
    "page_files": {"type": "dict"},
}
_MAX_SECONDS = 65535**2  # more than a century; a much larger number would overflow the clock
_NEWS_INTERVAL = 1.0  # seconds between two checks for news
_ANSWER_TIMEOUT = 30.0  # seconds within which clusters must answer to be on a page that is written to a file
_RATE_SECONDS = 5.0  # seconds after the first answers, in which rates are measured


def _merge_connection_options(module: AnsibleModule, given: dict[str, t.Any], host: str) -> dict[str, t.Any]:
    """Return the module's connection options, overridden by those given for one cluster."""
    checked = ArgumentSpecValidator(without_no_log_for_mixed_options(AUTH_ARGS)).validate(given)
    if problems := "; ".join(checked.error_messages):
        raise InputError("clusters", f"the connection options of {host} are not valid: {problems}")
    own_options = {key: checked.validated_parameters[key] for key in given if key in AUTH_ARGS}
    return {**read_connection_options(module), **own_options}


def parse_watched_clusters(module: AnsibleModule) -> list[WatchedCluster]:
    """Return the clusters of the option `clusters`. Raise InputError if one is not valid."""
    clusters: list[WatchedCluster] = []
    for number, item in enumerate(module.params["clusters"]):
        host = str(item.get("inventory_host") or item["name"])
        try:
            requested = parse_requested_options({key: item[key] for key in ("name", "namespace")})
            silence_limits = parse_silence_limits(item["max_silence"])
        except InputError as error:
            raise InputError(f"clusters[{number}] ({host})", error.msg) from None
        names = Names(requested["name"], requested["namespace"])
        connection = _merge_connection_options(module, item["connection"], host)
        clusters.append(WatchedCluster(host, names, connection, silence_limits))
    hosts = [cluster.host for cluster in clusters]
    if duplicates := ", ".join(sorted({host for host in hosts if hosts.count(host) > 1})):
        raise InputError("clusters", f"several clusters are called {duplicates}. Give each its own inventory_host")
    return clusters


def run_module(module: AnsibleModule, call: ModuleCall) -> Result:
    params, port, seconds = module.params, module.params["port"], module.params["seconds"]
    if port is not None and not 0 <= port <= 65535:
        raise InputError("port", f"{port} is not a port. Write 1 to 65535, or 0 for any free port")
    if seconds is not None and not 1 <= seconds <= _MAX_SECONDS:
        advice = f"Write 1 to {_MAX_SECONDS}, or leave it out to serve until Ctrl-C"
        raise InputError("seconds", f"{seconds} is not allowed. {advice}")
    clusters = parse_watched_clusters(module)
    with ThreadPoolExecutor(max_workers=64) as pool:
        have_admin_ui = list(pool.map(detect_admin_ui, clusters))
    shown = [
        cluster
        for cluster, item, has_own_page in zip(clusters, params["clusters"], have_admin_ui, strict=True)
        if item["page"] and not has_own_page
    ]
    others = [cluster.host for cluster in clusters if cluster not in shown]
    result: Result = {"changed": False, "others": others}
    if not shown:
        return {**result, "msg": "each of these clusters has its own Admin UI"}
    load_page_files(params["page_files"])
    load_templates()  # the threads of the server could not report a missing library
    count = pluralize(len(shown), "cluster")
    is_served = seconds is not None if params["serve"] is None else params["serve"]
    result["served"] = is_served
    if module.check_mode:
        return {**result, "msg": f"would {'serve' if is_served else 'write'} the page of {count}"}
    fleet = Fleet(shown, call, live=is_served, inventory=params["inventory"])
    if is_served:
        return {**result, **_serve_page(fleet, call, port, seconds, count)}
    return {**result, **_write_page_to_file(fleet, params["dest"], count)}


def _serve_page(fleet: Fleet, call: ModuleCall, port: int | None, seconds: int | None, cluster_count: str) -> Result:
    """Serve the page until the time is over or the user interrupts it. Print a line when a cluster's state changes."""
    news = StateChanges()
    try:
        page = server.create_page_server(fleet.render_page, port)
    except OSError as error:
        problem = f"cannot listen on {server.ADDRESS}:{port}: {error.strerror or error}"
        raise TaskError(
            problem, Reason.ADDRESS, "Set port (kaiwudb_ui_port) to a free port, or leave it out."
        ) from error
    page.serve_in_background()
    fleet.start()
    duration = f"for {format_rounded_duration(seconds)}" if seconds else "Ctrl-C ends it"
    call.show(f"{page.url}   {cluster_count}, read only; {duration}")
    width = max(map(len, fleet.watchers))
    end = time.monotonic() + seconds if seconds else float("inf")
    try:
        while (remaining := end - time.monotonic()) > 0:
            time.sleep(min(remaining, _NEWS_INTERVAL))
            for host, watcher in fleet.watchers.items():
                if line := news.format_if_state_changed(watcher.build_cluster_data()):
                    call.show(f"{host.ljust(width)}   {line}")
    finally:
        page.shutdown()
        page.server_close()
        fleet.stop()
    return {"msg": f"the page of {cluster_count} was open for {format_rounded_duration(seconds or 0)}"}


def _write_page_to_file(fleet: Fleet, dest: str, cluster_count: str) -> Result:
    """Write the page to a file as soon as all clusters have answered, or after half a minute."""
    now = format_utc()
    path = parse_file_path("dest", dest, f"kaiwudb-clusters-{re.sub('[-:]', '', now)}.html")
    fleet.start()
    deadline = time.monotonic() + _ANSWER_TIMEOUT
    try:
        while not all(watcher.is_ready_to_show for watcher in fleet.watchers.values()) and time.monotonic() < deadline:
            time.sleep(0.1)
        time.sleep(_RATE_SECONDS)  # a rate needs two readings
        write_private_file(path, render_document(fleet.build_page_data()).encode())
    finally:
        fleet.stop()
    return {"changed": True, "dest": path, "msg": f"wrote {path}: {cluster_count} as of {now}. Open it in a browser."}


MODULE = Module({**AUTH_ARGS, **ARGUMENTS}, run_module)
