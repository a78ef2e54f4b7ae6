# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Lists the differences between an inventory and its clusters, from results of kaiwudb_cluster in check mode. Pure."""

from __future__ import annotations

import typing as t

from ..module_utils._cluster.plan.step_kinds import STEP_KINDS, Kind, parse_step_id
from ..module_utils._common.errors import Reason
from ..module_utils._common.tables import format_table

Result = t.Mapping[str, t.Any]
Difference = t.Mapping[str, t.Any]  # a row of the table

# Kinds of differences by what differs: a Kubernetes object, or something in the database.
KINDS_BY_OBJECT = {
    "ConfigMap": "topology",
    "CronJob": "backups",
    "Certificate": "certificates",
    "Issuer": "certificates",
    "Namespace": "namespace",
    "NetworkPolicy": "network",
    "PersistentVolume": "volumes",
    "PersistentVolumeClaim": "volumes",
    "Pod": "pods",
    "PodDisruptionBudget": "budget",
    "PodMonitor": "monitoring",
    "PrometheusRule": "monitoring",
    "Secret": "account",
    "Service": "service",
    "ServiceAccount": "service",
    "database": "databases",
    "grant": "grants",
    "role": "users",
    "setting": "settings",
    "user": "users",
    "zone": "zones",
}
# Kinds of differences of the StatefulSet by field. All other fields belong to the kind "template".
_KINDS_BY_FIELD = {
    "image": "image",
    "spec.replicas": "nodes",
    "storage_size": "volumes",
    "security": "security",
}
# Exceptions to `KINDS_BY_OBJECT`, for names with these endings.
_KINDS_BY_ENDING = {
    ("ConfigMap", "-dashboard"): "monitoring",
    ("Secret", "-backups"): "backups",
    ("ServiceAccount", "-backups"): "backups",
} | {("Secret", end): "certificates" for end in ("-certificates", "-ca")}


def build_drift_report(results: t.Mapping[str, Result]) -> dict[str, t.Any]:
    """Return how the clusters differ from their inventory, as data and as a table.

    Return `clusters` with `kinds`, `differences` and `unknown` for each host, where `unknown` is the reason why it
    could not be compared, and `updates` with the objects that only another release of the collection changes.
    `differ` and `unknown` are lists of hosts. `lines` is a table of all clusters, after all differences in detail
    if `--diff` is given.

    Args:
        results: by host, from check mode with all operations allowed. An empty result means that the host was not
            reached.
    """
    clusters = {host: _summarize_cluster_drift(result) for host, result in results.items()}
    differ = [host for host, host_drift in clusters.items() if host_drift["differences"]]
    unknown = [host for host, host_drift in clusters.items() if host_drift["unknown"]]
    rows = [
        [
            "" if number else host,
            row["kind"],
            _describe_object_and_field(row),
            *("-" if row[side] is None else str(row[side]) for side in ("live", "wanted")),
            _describe_who_changed(row),
        ]
        for host in differ
        for number, row in enumerate(clusters[host]["differences"])
    ]
    lines = [line for host, result in results.items() for line in _format_diff(host, result)]
    lines += format_table(["cluster", "drift", "what", "live", "inventory", "changed by"], rows)
    lines += [f"{host}: could not be compared: {clusters[host]['unknown']}" for host in unknown]
    lines += [
        f"{host}: playbook deploy will bring these up to date with this release of the collection (not drift): "
        + ", ".join(host_drift["updates"])
        for host, host_drift in clusters.items()
        if host_drift["updates"]
    ]
    stopped = [host for host, result in results.items() if result.get("reason") == Reason.STOPPED]
    lines += [f"{host}: not compared: {results[host].get('msg')}" for host in stopped]
    same = len(clusters) - len(differ) - len(unknown) - len(stopped)
    if compared := len(clusters) - len(stopped):
        lines.append(f"{same} of {compared} clusters are as the inventory says")
    return {"clusters": clusters, "differ": differ, "unknown": unknown, "lines": lines}


def _format_diff(host: str, result: Result) -> list[str]:
    """Return the differences in the format of `diff`, if `--diff` is given.

    Ansible itself would show none, because the task changes nothing.
    """
    lines = [
        f"{sign}{_describe_object_and_field(row)}: {row[side]}"
        for row in (_list_drift(result) if "diff" in result else ())
        for sign, side in (("-", "live"), ("+", "wanted"))
        if row[side] is not None
    ]
    return [f"--- {host}, live", f"+++ {host}, inventory", *lines, ""] if lines else []


def _summarize_cluster_drift(result: Result) -> dict[str, t.Any]:
    """Return a cluster's `differences` and their `kinds`, or in `unknown` why it could not be compared."""
    rows: list[Difference] = []
    unknown = ""
    reason = result.get("reason")  # of a failure, even if the playbook ignores it
    if reason == Reason.PAUSED:  # the failure contains the first step that a run would do
        rows = [_convert_step_to_difference(str(result.get("step") or ""), "paused")]
    elif reason == Reason.STOPPED:  # on purpose; it is compared again when it runs
        pass
    elif "plan" not in result or reason or result.get("failed"):
        unknown = str(result.get("msg") or "it was not reached")
    elif any(parse_step_id(step["id"]) == (Kind.SQL, "declared") for step in result["plan"]["steps"]):
        unknown = "its database does not answer, so users and other SQL objects are not known"
    else:
        rows = [{"kind": _find_drift_kind_of_difference(row), **row} for row in _list_drift(result)]
        subjects = {row["kind"] for row in rows} | {row["what"] for row in rows}
        plan = result["plan"]
        for step in (*plan["steps"], *plan["remaining"]):
            kind, subject = _find_drift_kind_of_step(step["id"]), parse_step_id(step["id"]).subject
            if kind and not step.get("update") and subjects.isdisjoint((kind, subject)):
                rows.append(_convert_step_to_difference(step["id"], step["title"]))
        for row in plan.get("kept") or ():
            by = {"by": row["who"], "at": row["since"]} if row.get("since") else {}
            rows.append(
                {"kind": "kept", "what": "", "field": row["option"], "live": row["value"], "wanted": None, **by}
            )
        if any(row["field"] == "spec.replicas" and row["kind"] == "nodes" and row["live"] is None for row in rows):
            # There is no StatefulSet yet.
            rows = [{"kind": "missing", "what": "the cluster", "field": "", "live": None, "wanted": "created"}]
    kinds = list(dict.fromkeys(row["kind"] for row in rows))
    return {"kinds": kinds, "differences": rows, "unknown": unknown, "updates": _list_updated_objects(result)}


def _list_drift(result: Result) -> list[Difference]:
    return [row for row in result.get("differences") or () if not row.get("update")]


def _list_updated_objects(result: Result) -> list[str]:
    """Return the objects that a run would change because another release of the collection has written them."""
    objects = {row["what"] for row in result.get("differences") or () if row.get("update")}
    for step in (result.get("plan") or {}).get("steps", ()):
        kind, subject = parse_step_id(step["id"])
        if kind is Kind.SCHEDULE and step.get("update"):
            objects.add(f"CronJob/{subject}")
    return sorted(objects)


def _find_drift_kind_of_difference(row: Difference) -> str:
    """Return the category under which the drift table lists a difference, such as nodes or certificates."""
    thing, _slash, name = str(row["what"]).partition("/")
    if thing == "StatefulSet":
        return _KINDS_BY_FIELD.get(row["field"], "template")
    kinds = (kind for (other, ending), kind in _KINDS_BY_ENDING.items() if thing == other and name.endswith(ending))
    return next(kinds, KINDS_BY_OBJECT.get(thing, thing))


def _find_drift_kind_of_step(step: str) -> str:
    """Return the category of drift that a planned step corrects; "" if the step corrects no drift."""
    kind, subject = parse_step_id(step)
    if kind is Kind.REPAIR and subject.startswith("StatefulSet/"):  # it only stores the options in the StatefulSet
        return ""
    if kind in (Kind.CREATE, Kind.REPAIR, Kind.DELETE, Kind.SQL):
        return _find_drift_kind_of_difference({"what": subject, "field": ""})
    return STEP_KINDS[kind].corrected_drift if kind else ""


def _convert_step_to_difference(step: str, title: str) -> Difference:
    """Return a row of the drift table that names only a planned step, without live and wanted values."""
    return {
        "kind": _find_drift_kind_of_step(step) or "other",
        "what": step,
        "field": title,
        "live": None,
        "wanted": None,
    }


def _describe_object_and_field(row: Difference) -> str:
    return f"{row['what']} {row['field']}".strip()


def _describe_who_changed(row: Difference) -> str:
    """Return who changed the value in the cluster, and when, if that is known."""
    return f"{row['by']} {row['at']}".strip() if row.get("by") else ""
