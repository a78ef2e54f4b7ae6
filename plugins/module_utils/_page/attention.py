# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What needs attention in a cluster, and the playbook that solves it. Pure."""

from __future__ import annotations

import typing as t
from shlex import quote

from .._cluster.spec.operation_names import OperationName
from .._cluster.state.engine_health import MAX_FILL_PERCENT
from .._cluster.state.journal import Operation
from .._cluster.state.replica_check import format_restore_names
from .._cluster.status.condition import ClusterInfo, State
from .._tls import expiry
from .model import Concern, Sentence

Data = t.Mapping[str, t.Any]
_MAX_NAMED_TABLES = 5  # tables that are listed by name
_DISK_WARNING_DAYS = 30  # days before the disks are full: time enough to buy one
_PLAYBOOKS = {
    "create": "deploy",
    "initialize": "deploy",
    "adopt": "adopt",
    "upgrade": "upgrade",
    "reconfigure": "deploy",
    "scale_out": "scale",
    "scale_in": "scale",
    "finalize": "finalize",
    "decommission": "decommission",
    "recommission": "decommission",
    "replace_node": "replace_node",
    "stop": "stop",
    "start": "start",
}


def build_sentence(code: str, **figures: object) -> Sentence:
    """Return a sentence for later translation: its code in words.py and the values to fill in."""
    return {"code": code, "figures": figures}


def find_problems_and_hints(cluster_info: ClusterInfo, nodes: t.Sequence[Data]) -> list[Concern]:
    """Return what needs attention, the worst first.

    `cluster_info` is the result of kaiwudb_cluster_info and may be empty. `nodes` are the nodes of the report.
    """
    cluster, ranges = (cluster_info.get(name) or {} for name in ("cluster", "ranges"))
    if cluster.get("stopped"):
        return [build_concern(State.HINT, "asleep", "start")]
    rebuild = cluster_info.get("rebuild")
    concerns = [
        *_find_accident_concerns(cluster),
        *_find_stuck_upgrade_concerns(cluster),
        *_find_replica_concerns(cluster_info.get("replica_check") or {}),
        *_find_stuck_range_concerns(ranges),
        *_find_node_concerns(nodes, is_majority_lost=bool(ranges.get("unavailable") or cluster.get("upgrade_stuck"))),
        *_find_restart_concerns(nodes),
        *_find_unfinished_changes(cluster_info),
        *_find_silent_table_concerns(cluster_info.get("time_series") or ()),
        *_find_stream_concerns(cluster_info),
        *_find_disk_forecast_concerns(cluster_info.get("disks") or {}, nodes),
        *(_find_rebuild_concerns(rebuild) if rebuild else _find_backup_concerns(cluster_info.get("backup") or {})),
        *_find_certificate_concerns(cluster),
    ]
    # During an operation the difference is only what it has still to do.
    if cluster_info.get("drift") and not (cluster_info.get("journal") or {}).get("operation"):
        concerns.append(
            build_concern(State.HINT, "drift", "deploy --check --diff", steps=", ".join(cluster_info["drift"]))
        )
        if "durability" in cluster_info["drift"]:
            concerns.append(build_concern(State.WARNING, "durability_drift", "deploy"))
    return sorted(concerns, key=lambda item: (State.BAD, State.WARNING, State.HINT).index(item["state"]))


def build_concern(state: State, code: str, remedy: str = "", about: str = "", **figures: object) -> Concern:
    """Return a problem or hint. `remedy` is the playbook that solves it, and `about` the pod or table that has it.

    `code` selects its text in words.py, and `figures` are the values to fill in.
    """
    return t.cast("Concern", {"state": state, "about": about, "remedy": remedy, **build_sentence(code, **figures)})


def _find_accident_concerns(cluster: Data) -> t.Iterator[Concern]:
    if cluster.get("other_database"):
        yield build_concern(State.BAD, "other_id", "status", id=cluster["other_database"])
    for pod in cluster.get("deleted_claims") or ():
        yield build_concern(State.BAD, "claim_deleted", "deploy", pod)


def _find_stuck_upgrade_concerns(cluster: Data) -> t.Iterator[Concern]:
    if cluster.get("upgrade_stuck"):
        remedy = f"upgrade -e kaiwudb_image={quote(cluster['image'])}"
        yield build_concern(State.BAD, "upgrade_stuck", remedy, image=cluster["image"])


def _find_stream_concerns(cluster_info: ClusterInfo) -> t.Iterator[Concern]:
    """Yield a warning for each stream that misses rows, unless a run is at work, which starts it at its end."""
    journal = cluster_info.get("journal") or {}
    if journal.get("operation") and not journal.get("interrupted"):
        return
    for stream in cluster_info.get("streams") or ():
        if stream["trouble"]:
            yield build_concern(State.WARNING, "stream_stopped", "start", name=stream["name"], why=stream["trouble"])


def _find_replica_concerns(check: Data) -> t.Iterator[Concern]:
    """Yield the nodes with damaged or suspect replicas. Only the one that comes first has a remedy."""
    for node in check.get("nodes") or ():
        is_next = node["pod"] and node["pod"] == check["replace"]
        remedy = f"replace_node -e kaiwudb_node={quote(node['pod'])}" if is_next else ""
        figures = {"tables": _join_tables(node["tables"]), "why": node["evidence"]}
        yield build_concern(
            State.BAD, f"replicas_{node['answer']}", remedy, node["pod"] or f"node {node['id']}", **figures
        )
    if tables := check.get("restore"):
        remedy = f"restore -e kaiwudb_restore_tables={quote(format_restore_names(tables))}"
        yield build_concern(State.BAD, "no_sound_replica", remedy, tables=_join_tables(tables))
    if check.get("gaps"):
        figures = {"compared": check["compared"], "ranges": check["ranges"], "why": "; ".join(check["gaps"])}
        yield build_concern(State.HINT, "replicas_unknown", **figures)


def _join_tables(tables: t.Sequence[str]) -> str:
    return ", ".join(tables[:_MAX_NAMED_TABLES]) + (" …" if tables[_MAX_NAMED_TABLES:] else "")


def _find_stuck_range_concerns(ranges: Data) -> t.Iterator[Concern]:
    """Yield a warning for each cause that keeps the database from replicating ranges."""
    for item in ranges.get("stuck") or ():
        figures = {"tables": _join_tables(item["tables"]), "setting": item["setting"], "value": item["value"]}
        yield build_concern(State.WARNING, f"stuck_{item['cause']}", item["remedy"], **figures)


def _find_node_concerns(nodes: t.Sequence[Data], *, is_majority_lost: bool) -> t.Iterator[Concern]:
    """Yield the problems of nodes and their disks.

    If the majority is lost, no remedy is offered for a node, because no playbook can replace it in that state.
    """
    by_address = {node["address"]: node for node in nodes if node["pod"] and node["address"]}
    for node in nodes:
        pod, condition = node["pod"], node["condition"]
        successor, name = by_address.get(node["address"]) if not pod else None, pod or f"node {node['id']}"
        if successor:
            remedy = f"replace_node -e kaiwudb_node={quote(successor['pod'])}"
            yield build_concern(State.WARNING, "store_lost", remedy, successor["pod"], id=node["id"])
        elif condition:
            remedy = "" if is_majority_lost else _suggest_playbook_for_lost_node(node)
            yield build_concern(State.WARNING, condition["code"], remedy, name, **condition["figures"])
        if (percent := node["disk_percent"]) and percent >= MAX_FILL_PERCENT:
            yield build_concern(State.WARNING, "disk_full", _suggest_scale_out_playbook(nodes), name, percent=percent)


def _suggest_scale_out_playbook(nodes: t.Sequence[Data]) -> str:
    """Return playbook and options that show the plan for adding one node."""
    return f"scale -e kaiwudb_replicas={sum(bool(node['pod']) for node in nodes) + 1} --check"


def _find_restart_concerns(nodes: t.Sequence[Data]) -> t.Iterator[Concern]:
    """Yield one hint for all restarted containers, because one support bundle has the logs of all."""
    restarts = {node["pod"]: node["restarts"] for node in nodes if node["restarts"]}
    if restarts:
        yield build_concern(
            State.HINT, "restarted", "support_bundle", ", ".join(restarts), count=sum(restarts.values())
        )


def _suggest_playbook_for_lost_node(node: Data) -> str:
    """Return playbook and options that show the plan for replacing or removing a lost node; "" for any other node.

    They include --check, because the node may still come back.
    """
    if node["state"] == State.BAD and node["id"]:
        return f"replace_node -e kaiwudb_node={quote(node['pod'])} --check"
    if node["condition"]["code"] == "podless":
        return f"decommission -e kaiwudb_node=id={node['id']} --check"
    return ""


def _find_unfinished_changes(cluster_info: ClusterInfo) -> t.Iterator[Concern]:
    """Yield a concern for each change that was begun and not finished, such as a pause or a maintenance."""
    journal = cluster_info.get("journal") or {}
    if why := (cluster_info.get("cluster") or {}).get("paused"):
        yield build_concern(State.HINT, "paused", "pause -e kaiwudb_pause=false", why=why)
    held = journal.get("unfinalized") or {}
    if held and held.get("set", True):
        yield build_concern(State.HINT, "version_held", "finalize", version=held.get("version"))
    if window := journal.get("window"):
        node = str(window.get("node"))
        remedy = f"maintain_node -e kaiwudb_kubernetes_node={quote(node)} -e kaiwudb_maintenance_state=ready"
        yield build_concern(
            State.WARNING, "window", remedy, node=node, since=window.get("since"), who=window.get("who")
        )
    for pod, lost in sorted((journal.get("replacing") or {}).items()):
        remedy = f"replace_node -e kaiwudb_node={quote(pod)}"
        yield build_concern(State.WARNING, "replacing", remedy, pod, since=lost.get("since"), who=lost.get("who"))
    for line in cluster_info.get("status", ()):  # the result has these two facts only in its text
        if line.startswith("  CA "):
            yield build_concern(State.HINT, "ca_before", "finalize")
        elif line.startswith("  volume "):
            yield build_concern(State.HINT, "volume", text=line.removeprefix("  volume ").lstrip())


def _find_silent_table_concerns(tables: t.Sequence[Data]) -> t.Iterator[Concern]:
    """Yield a warning for each of the first tables that receive no rows, and one with the number of the others."""
    silent = [item for item in tables if item["silent"]]
    for item in silent[:_MAX_NAMED_TABLES]:
        code = "table_silent" if item["newest"] else "table_empty"
        yield build_concern(State.WARNING, code, about=f"{item['database']}.{item['table']}", since=item["newest"])
    if silent[_MAX_NAMED_TABLES:]:
        yield build_concern(State.WARNING, "tables_silent", tables=len(silent) - _MAX_NAMED_TABLES)


def _find_disk_forecast_concerns(disks: Data, nodes: t.Sequence[Data]) -> t.Iterator[Concern]:
    days = disks.get("days_left")
    if days is not None and days < _DISK_WARNING_DAYS:
        remedy = _suggest_scale_out_playbook(nodes)
        yield build_concern(State.WARNING, "disks_fill", remedy, days=days, day=disks["full_at"][:10])


def _find_rebuild_concerns(rebuild: Data) -> t.Iterator[Concern]:
    if not rebuild["loading"]:
        yield build_concern(State.WARNING, "rebuild_unfinished", "rebuild", percent=rebuild["percent"])
    elif rebuild["seconds_left"]:
        yield build_concern(State.WARNING, "history_loads", percent=rebuild["percent"], left=rebuild["seconds_left"])
    else:
        yield build_concern(State.WARNING, "history_begins")
    if rebuild["reaches"]:
        yield build_concern(State.WARNING, "history_reaches", reaches=rebuild["reaches"])


def _find_backup_concerns(backup: Data) -> t.Iterator[Concern]:
    if backup.get("hides"):
        yield build_concern(State.WARNING, "hides_backups", "rebuild --check", earlier=backup["hides"])
    if backup.get("failed"):
        yield build_concern(State.WARNING, "backup_failed", "backup", since=backup["failed"], why=backup["why"])
    if backup and not any(backup.get(what) for what in ("last", "schedule", "running", "failed", "hides")):
        yield build_concern(State.HINT, "no_backup", "backup")
    if backup.get("overdue"):
        yield build_concern(State.WARNING, "backup_overdue", "backup", late=backup["overdue"])


def _find_certificate_concerns(cluster: Data) -> t.Iterator[Concern]:
    days = cluster.get("certificate_days")
    if cluster.get("security") == "insecure":
        yield build_concern(State.HINT, "insecure")
    elif days is not None and days < 0:
        yield build_concern(State.BAD, "certificates_ended", "deploy", days=-days)
    elif days is not None and days < expiry.WARNING_DAYS:
        yield build_concern(State.WARNING, "certificates_end", "deploy", days=days)


def suggest_playbook_to_continue(operation: Operation, current_replicas: int | None) -> str:
    """Return playbook and options that continue an interrupted operation; "" if the journal does not tell enough."""
    playbook = _PLAYBOOKS.get(operation.name, "")
    if operation.name == OperationName.UPGRADE and operation.image:
        return f"{playbook} -e kaiwudb_image={quote(operation.image)}"
    if operation.name in (OperationName.SCALE_OUT, OperationName.SCALE_IN) and operation.replicas is not None:
        leaving = (current_replicas or 0) - operation.replicas
        confirm = f" -e kaiwudb_confirm={leaving}" if leaving > 0 else ""
        return f"{playbook} -e kaiwudb_replicas={operation.replicas}{confirm}"
    if operation.name in (OperationName.DECOMMISSION, OperationName.RECOMMISSION, OperationName.REPLACE_NODE):
        state = " -e kaiwudb_node_state=active" if operation.name == OperationName.RECOMMISSION else ""
        return f"{playbook} -e kaiwudb_node={quote(operation.pod)}{state}" if operation.pod else ""
    return playbook
