# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The table at the end of every run, with a line for each cluster and hints for what to do next."""

from __future__ import annotations

import typing as t

from ..module_utils._cluster.plan.step_kinds import Kind, parse_step_id
from ..module_utils._common.tables import MAX_CELL_WIDTH, format_table
from ..module_utils._common.wording import join_first_few, pluralize
from . import awx, unsaved_extra_vars

Result = t.Mapping[str, t.Any]

_MAX_CAUSES = 5  # clusters whose error message is repeated below the table
HEAD = ("cluster", "asked", "did", "nodes", "ranges", "took", "note")
_MIGRATION_HEAD = ("cluster", "asked", "did", "version", "note")


def format_run_summary(
    results: t.Mapping[str, Result], asked: str, by_host: t.Mapping[str, str] | None = None
) -> list[str]:
    """Return the table at the end of a run, with the hints below it.

    Args:
        results: by host. An empty result means that the host was not reached.
        asked: name of the playbook.
        by_host: texts that replace it for some hosts.
    """
    asked_of = {**dict.fromkeys(results, asked), **(by_host or {})}
    reached = {host: result for host, result in results.items() if result}
    head, format_cells = (
        (_MIGRATION_HEAD, _format_migration_cells) if asked == "migrate" else (HEAD, format_result_cells)
    )
    return [
        *format_table(head, [[host, asked_of[host], *format_cells(result)] for host, result in reached.items()]),
        *name_clusters_not_begun(results),
        *_repeat_error_messages(reached),
        *_name_new_backups(reached),
        *_explain_how_to_connect(reached),
        *_explain_how_to_continue_rollout(reached),
        *_name_unfinished_clusters(reached),
        *format_inventory_advice(reached),
    ]


def name_clusters_not_begun(results: t.Mapping[str, Result]) -> list[str]:
    """Return lines that name the hosts without a result, so that the user can run the playbook for them."""
    hosts = [host for host, result in results.items() if not result]
    if not hosts:
        return []
    choice = awx.describe_cluster_choice(",".join(hosts))
    return ["", f"The run ended before {pluralize(len(hosts), 'cluster')}. Go on with {choice}"]


def _name_new_backups(results: t.Mapping[str, Result]) -> list[str]:
    """Return the location of each backup that the run has written."""
    lines = [f"{host}: {result['location']}" for host, result in results.items() if has_written_backup(result)]
    return ["", "The backups are in:", *lines] if lines else []


def has_written_backup(result: Result) -> bool:
    return "continued" in result and bool(result["backup"]["finished"])


def _repeat_error_messages(results: t.Mapping[str, Result]) -> list[str]:
    """Return the failed clusters' error messages, to print below the table, unless the only one was printed briefly."""
    failed = {
        host: str(result["msg"]) for host, result in results.items() if result.get("failed") and result.get("msg")
    }
    was_brief = len(results) == 1 and all("plan" not in result for result in results.values())
    if was_brief or not failed:
        return []
    more = [f"and {len(failed) - _MAX_CAUSES} more"] if len(failed) > _MAX_CAUSES else []
    return ["", *(f"{host}: {why}" for host, why in [*failed.items()][:_MAX_CAUSES]), *more]


def _explain_how_to_continue_rollout(results: t.Mapping[str, Result]) -> list[str]:
    """Return how to continue or undo a change that waits after its first nodes (`kaiwudb_pause_after`)."""
    if not any(result.get("held") for result in results.values()):
        return []
    return [
        "",
        "Held: the other nodes still run as before. To continue, run the same command without kaiwudb_pause_after. "
        "To undo it, run it with the old value.",
    ]


def _name_unfinished_clusters(results: t.Mapping[str, Result]) -> list[str]:
    hosts = ", ".join(host for host, result in results.items() if result.get("in_progress"))
    return ["", f"Not finished within kaiwudb_max_runtime: {hosts}. Run the same again to continue."] if hosts else []


def _explain_how_to_connect(results: t.Mapping[str, Result]) -> list[str]:
    """Return how to connect to clusters that were created in this run."""
    new = {
        host: result
        for host, result in results.items()
        if Kind.INITIALIZE in (parse_step_id(step).kind for step in result.get("steps") or ())
    }
    shells = [f"    {result['sql_shell']}" for result in new.values() if result.get("sql_shell")]
    if not shells:
        return []
    has_backups = all(any(step.startswith("schedule/") for step in result["steps"]) for result in new.values())
    backups = "" if has_backups else " To make backups: kaiwudb_backup_schedule."
    if new.keys() != results.keys() or shells[1:]:
        where = f"To see how to connect to one: playbook status with {awx.describe_cluster_choice('NAME')}."
        return ["", f"New: {', '.join(new)}. {where}{backups}"]
    following = f"Next: playbook status shows how applications connect.{backups}"
    return ["", "A SQL shell:", *shells, following]


def format_inventory_advice(results: t.Mapping[str, Result]) -> list[str]:
    """Return lines that ask the user to save values of `-e` in the inventory. Equal advice is given once."""
    hosts: dict[tuple[str, ...], list[str]] = {}
    for host, result in results.items():
        if result.get("inventory") and not (result.get("held") or result.get("in_progress")):  # it may be undone
            hosts.setdefault(tuple(unsaved_extra_vars.format_inventory_lines(result["inventory"])), []).append(host)
    advice = []
    for lines, names in hosts.items():
        whose = "" if len(names) == len(results) else f" of {', '.join(names)}"
        heading = f"Now write this into the inventory{whose}. Otherwise the next run uses the old value again:"
        advice += ["", heading, *lines]
    return advice


def format_result_cells(result: Result) -> list[str]:
    """Return the cells of a cluster's row: what was done, nodes, ranges, time and note."""
    failed, cluster = result.get("failed"), result.get("cluster") or {}
    live, ready = cluster.get("nodes_live"), cluster.get("ready")
    total = cluster.get("replicas") or ready  # without a StatefulSet, count the pods
    # For some seconds after a pod has ended, the database still counts its node as live.
    is_outdated = live is not None and ready is not None and ready < live
    return [
        _shorten_list(result.get("did") or "") or ("failed" if failed else "nothing to do"),
        "" if live is None or not total else f"{ready if is_outdated else live}/{total}",
        "" if is_outdated else cluster.get("ranges") or "",
        result.get("took") or "",
        _format_note(result),
    ]


def _shorten_list(text: str) -> str:
    """Leave out the last items of a list with commas until it fits a cell, so that no word is cut."""
    items = text.split(", ")
    candidates = (join_first_few(items, count) for count in range(len(items), 0, -1))
    return next((candidate for candidate in candidates if len(candidate) <= MAX_CELL_WIDTH), text)


def _format_migration_cells(result: Result) -> list[str]:
    did = result.get("did") or ("failed" if result.get("failed") else "nothing to do")
    return [did, result.get("schema_version", "?") or "none", _format_note(result)]


def _format_note(result: Result) -> str:
    """Return why the cluster has failed, or that work is left."""
    if result.get("failed"):
        return str(result.get("reason") or "failed")
    if result.get("in_progress"):
        return "continues"
    if result.get("held"):
        return "held"
    return f"{pluralize(len(result['remaining']), 'step')} left" if result.get("remaining") else ""
