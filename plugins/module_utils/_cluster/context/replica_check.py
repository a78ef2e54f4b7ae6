# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks the replicas of time series, for gates, backups, the status and the live page.

1. Read where the ranges are, and what earlier checks have found.
2. Read each node's log for failed writes and risky starts. If there are findings, follow the copies made since.
3. Count the replicas for as long as the time allows: first those with findings, then the newest, then any.
4. Store the findings in the journal's ConfigMap, and for scheduled backups which starts of nodes have been checked.

It reads only, as far as the database is concerned, and applications do not notice it.
"""

from __future__ import annotations

import random
import time
import typing as t
from dataclasses import replace

from ..._common.errors import TaskError
from ..._common.log import log_ignored_error, suppress
from ..._common.times import format_utc
from ..._common.types import Object
from ..._common.wording import join_first_few, pluralize
from ..._engine import series_log
from ..._engine.errors import EngineError
from ..._engine.findings import Fault, Finding, join_numerous_findings, merge_findings
from ..._engine.release_pairs import parse_build
from ..._engine.replica_counts import Comparison, Layout, SeriesRange, compare_replicas, read_layout
from ..._engine.series_log import NodeLog
from ..._kube.errors import KubeError
from ..state import lost_node, replica_damage, replica_findings
from ..state.doubtful_crashes import find_lossy_crashes, list_doubtful_crashes
from ..state.engine_health import EngineHealth
from ..state.observed import Observed
from ..state.pods import container_start_time, is_pod_ready, may_database_be_running, restart_count_of
from ..state.replica_check import Answer, Coverage, NodeRisk, ReplicaCheck, add_stored_findings
from .context import Context
from .pod_scripts import run_in_each_pod

STATUS_SECONDS = 10.0  # for counting, in the status and on the live page
_NEWEST_LOG_FILES = 2
_REUSE_SECONDS = 60.0
_RECOVERY_SECONDS = 60.0  # after the start of a container
_LONGEST_TRANSFER = 6 * 3600  # seconds by which a copy may have begun before the first finding


def check_replicas(
    ctx: Context,
    seconds: float,
    *,
    stores_findings: bool = True,
    is_repeated: bool = False,
    is_for_backups: bool = False,
) -> ReplicaCheck:
    """Check the replicas, and count them for up to `seconds`. A repeated check reads only what the logs have lately.

    A check for backups also reads the logs if all time series have been dropped.
    """
    observed = ctx.observed
    if not ctx.profile.has_time_series or not observed.initialized:
        return ReplicaCheck()
    stored = replica_findings.read_stored_findings(observed)
    layout = _read_layout(ctx)
    if layout is None:
        unknown = ReplicaCheck(gaps=("the database does not tell where its time series are",))
        return add_stored_findings(unknown, observed)
    if not (layout.ranges or stored or is_for_backups):
        return ReplicaCheck()
    files = _NEWEST_LOG_FILES if is_repeated else series_log.MOST_FILES
    logs = read_logs(ctx, files)
    while not is_repeated and _is_recovery_still_to_come(observed, logs):
        time.sleep(1)
        logs = read_logs(ctx, files)
    logged = _find_faults_in_logs(observed, logs, layout)
    # Accepted findings go before the merge, in which they would hide newer ones.
    unaccepted = replica_findings.omit_accepted_findings(observed, logged)
    findings = _add_bad_copies(ctx, merge_findings(stored, unaccepted), logs, layout, files)
    comparison = _count(ctx, layout, findings, logs, seconds)
    untrusted = replica_findings.list_nodes_that_may_have_extra_rows(observed)
    findings = replica_damage.add_short_replicas(
        findings, comparison, time.time(), live_nodes=layout.live_nodes, untrusted_nodes=untrusted, logs=logs
    )
    accepted = sorted(set(logged) - set(unaccepted), key=lambda finding: (finding.since, finding.node))
    of_dropped_tables = [finding for finding in findings if not replica_damage.has_table(layout, finding)]
    findings = join_numerous_findings(replica_damage.select_findings_in_force(findings, observed, layout))
    check = _build_check(observed, layout, findings, comparison, logs)
    crashes = list_doubtful_crashes(observed, layout, logs)
    check = replace(check, crashes=tuple(crashes), ended_findings=(*accepted, *of_dropped_tables))
    if stores_findings:
        _store_findings(ctx, check, logs, notes_starts=bool(ctx.spec.backup_schedule) and not is_repeated)
    return check


def check_replicas_briefly(ctx: Context, health: EngineHealth | None, *, stores_findings: bool) -> ReplicaCheck:
    """Check the replicas for somebody who waits. If the answer might never come, return only what is stored."""
    if health and not health.assess_replication(ctx.observed).unavailable:
        with suppress(KubeError):
            return check_replicas(ctx, STATUS_SECONDS, stores_findings=stores_findings)
    return add_stored_findings(ReplicaCheck(), ctx.observed)


def check_logs_briefly(ctx: Context, *, stores_findings: bool) -> ReplicaCheck | None:
    """Read the logs before all nodes stop or go. Return None if the answer might never come."""
    with suppress(KubeError, EngineError, TaskError):
        does_answer = ctx.observed.ready_pods and ctx.refresh_database_nodes().nodes
        health = ctx.read_health() if does_answer else None
        if health and not health.assess_replication(ctx.observed).unavailable:
            return check_replicas(ctx, 0, stores_findings=stores_findings, is_for_backups=True)
    return None


def check_replicas_once(ctx: Context, seconds: float | None = None) -> ReplicaCheck:
    """Check the replicas, unless the run has just done so, and no pod has started or stopped serving since.

    By default, count for as long as the option `wait_timeout` allows.
    """
    pods = {name: _describe_process(pod) for name, pod in ctx.observed.pods.items()}
    last = ctx.handover.notes.get("replica_check")
    if last and time.time() - last["at"] < _REUSE_SECONDS and pods.items() <= last["pods"].items():
        return ReplicaCheck.from_dict(last["result"])
    check = check_replicas(ctx, seconds or ctx.spec.wait_timeout)
    ctx.handover.notes["replica_check"] = {"at": time.time(), "pods": pods, "result": check.to_dict()}
    return check


def forget_last_check(ctx: Context) -> None:
    """Let the next gate check the replicas again. Call this when ranges move."""
    ctx.handover.notes.pop("replica_check", None)


def begin_unchecked_wait(ctx: Context) -> None:
    """Let later runs check the replicas if this one fails or is killed while it waits for pods."""
    if ctx.profile.has_time_series and not replica_findings.has_unchecked_wait(ctx.observed):
        _store_entries(ctx, {replica_findings.UNCHECKED_WAIT: format_utc()})


def end_unchecked_wait(ctx: Context) -> None:
    if replica_findings.has_unchecked_wait(ctx.observed):
        _store_entries(ctx, {replica_findings.UNCHECKED_WAIT: None})


def _describe_process(pod: Object) -> str:
    return f"{pod['metadata'].get('uid')} {restart_count_of(pod)} {is_pod_ready(pod)}"


def _read_layout(ctx: Context) -> Layout | None:
    if ctx.observed.nodes is None:
        return None
    try:
        return read_layout(ctx.engine.run_query)
    except EngineError:
        log_ignored_error()
        return None


def _list_running_nodes(observed: Observed) -> dict[str, int]:
    """Return the node ids by pod, also of pods that are not ready."""
    pods = (name for name, pod in observed.pods.items() if may_database_be_running(pod))
    nodes = {pod: observed.database_node_of(pod) for pod in pods}
    # Until a replaced pod has joined, the database knows only its former node.
    return {pod: node.id for pod, node in nodes.items() if node and not _has_lost_its_store(observed, pod, node.id)}


def _has_lost_its_store(observed: Observed, pod: str, node: int) -> bool:
    replacement = lost_node.find_replacement_in_journal(observed, pod)
    return bool(replacement and node in replacement.before and lost_node.is_old_storage_deleted(observed, replacement))


def read_logs(ctx: Context, files: int = _NEWEST_LOG_FILES) -> dict[int, NodeLog]:
    """Return the events in the newest log files by node id, without the nodes whose logs cannot be read."""
    nodes = _list_running_nodes(ctx.observed)
    outputs = run_in_each_pod(ctx, nodes, series_log.build_events_script(files))
    return {nodes[pod]: log for pod, output in outputs.items() if (log := series_log.parse_events(output))}


def _is_recovery_still_to_come(observed: Observed, logs: t.Mapping[int, NodeLog]) -> bool:
    """Return whether a node has just started. It is ready some seconds before its log tells how it has recovered."""
    running = _list_running_nodes(observed)
    starts = ((logs[node], container_start_time(observed.pods[pod])) for pod, node in running.items() if node in logs)
    return any(start and log.recovered_at < start <= time.time() < start + _RECOVERY_SECONDS for log, start in starts)


def _find_faults_in_logs(observed: Observed, logs: t.Mapping[int, NodeLog], layout: Layout) -> list[Finding]:
    may_mix = {node.id: series_log.may_mix_devices(parse_build(node.build)) for node in observed.nodes or ()}
    return [
        finding
        for node, log in logs.items()
        for finding in replica_damage.find_faults_in_log(node, log, layout, may_mix_devices=may_mix[node])
    ]


def _add_bad_copies(
    ctx: Context, findings: list[Finding], logs: t.Mapping[int, NodeLog], layout: Layout, files: int
) -> list[Finding]:
    spreading = [
        item for item in findings if item.fault is Fault.FAILED_WRITE or replica_damage.has_table(layout, item)
    ]
    if not spreading:
        return findings
    nodes = _list_running_nodes(ctx.observed)
    script = series_log.build_transfers_script(files, spreading[0].since - _LONGEST_TRANSFER)
    parsed = {nodes[pod]: series_log.parse_transfers(text) for pod, text in run_in_each_pod(ctx, nodes, script).items()}
    transfers = {node: own for node, own in parsed.items() if own is not None and node in logs}
    return replica_damage.follow_copies(findings, transfers, layout)


def _count(
    ctx: Context, layout: Layout, findings: t.Sequence[Finding], logs: t.Mapping[int, NodeLog], seconds: float
) -> Comparison:
    # A range and the log name the end of a table's last span differently.
    found = {(finding.span.table_id, finding.span.first) for finding in findings}
    received = {(event.span.table_id, event.span.first) for log in logs.values() for event in log.received}
    short = {(finding.span, finding.node) for finding in findings if finding.fault is Fault.SHORT}
    mixed_up = [finding for finding in findings if finding.may_have_wrong_values]
    # Others come in random order, so that no range is left out by every check.
    shuffled = random.sample(layout.ranges, len(layout.ranges))

    def rank(item: SeriesRange) -> tuple[bool, bool]:
        start = item.span.table_id, item.span.first
        return start not in found, start not in received

    def may_have_extra_rows(node: int, item: SeriesRange) -> bool:
        return replica_damage.is_affected(mixed_up, node, item.span)

    def is_known_short(item: SeriesRange) -> bool:
        """Return whether a live node of the range has that finding. One of a replaced node explains no difference."""
        return any((item.span, node) in short for node in item.nodes & layout.live_nodes)

    try:
        return compare_replicas(
            ctx.engine.run_query,
            sorted(shuffled, key=rank),
            layout.live_nodes,
            seconds,
            may_have_extra_rows=may_have_extra_rows,
            is_known_short=is_known_short,
        )
    except EngineError as error:
        log_ignored_error()
        return Comparison(error=error.text)


def _store_findings(ctx: Context, check: ReplicaCheck, logs: t.Mapping[int, NodeLog], *, notes_starts: bool) -> None:
    """Store the findings if they have changed."""
    lasting = replica_damage.omit_disputed(check.findings)
    entries = replica_findings.build_changed_entries(ctx.observed, lasting, check.ended_findings)
    disproved = find_lossy_crashes(ctx.observed, logs).values() if check.answer is Answer.EQUAL else ()
    harmless = [crash for own in disproved for crash in own]
    entries.update(replica_findings.build_entries_of_crashes(ctx.observed, check.crashes, harmless))
    if notes_starts:
        entries.update(replica_findings.build_entry_of_checked_starts(ctx.observed, check.logged_nodes))
    _store_entries(ctx, entries)


def _store_entries(ctx: Context, entries: t.Mapping[str, str | None]) -> None:
    """Change these entries beside the journal. This needs no lock. An account that may only read goes without."""
    names = ctx.names
    configmaps = ctx.observed.objects["ConfigMap"]
    if not entries or ctx.call.check or names.journal not in configmaps:
        return
    with suppress(KubeError):
        written = ctx.client.patch("ConfigMap", names.journal, names.namespace, {"data": entries})
        ctx.observed = ctx.observed.with_replaced_objects(ConfigMap={**configmaps, names.journal: written})


def _build_check(
    observed: Observed, layout: Layout, findings: t.Sequence[Finding], comparison: Comparison, logs: t.Collection[int]
) -> ReplicaCheck:
    compared = {*comparison.equal, *(replica.range for replica in comparison.short)}
    rows = sum(max(counts.values()) for counts in comparison.equal.values())
    coverage = Coverage(len(layout.ranges), len(compared), len({item.table for item in compared}), rows, len(logs))
    gaps = tuple(_list_gaps(observed, layout, comparison, len(compared), logs))
    check = ReplicaCheck(coverage, gaps=gaps, logged_nodes=tuple(logs))
    if not findings:
        return check
    # A user who replaces a disputed node has decided that the others are right, so none of them is drained.
    sound_nodes = replica_damage.find_sound_nodes(replica_damage.omit_disputed(findings), observed, layout)
    draining = {node.id for node in observed.live_nodes() if node.is_draining}
    drained = {
        node.id: replica_damage.choose_nodes_to_drain(sound_nodes, node.id, draining) for node in observed.nodes or ()
    }
    # Any new node can attract a copy that takes the place of the only right replica of a disputed range.
    disputed = {finding.table for finding in findings if finding.fault is Fault.DISPUTED}
    risks = {}
    for node, others in drained.items():
        needed_for = disputed.union(replica_damage.list_tables_that_need_node(sound_nodes, node, others))
        risks[node] = NodeRisk(tuple(sorted(needed_for)), tuple(others))
    tables = sorted({item.table for item, nodes in sound_nodes.items() if not nodes})
    return replace(check, findings=tuple(findings), risks=risks, tables_without_sound_replica=tuple(tables))


def _list_gaps(
    observed: Observed, layout: Layout, comparison: Comparison, compared: int, logs: t.Collection[int]
) -> t.Iterator[str]:
    """Yield what the check could not look at, and why."""
    holders = {node for item in layout.ranges for node in item.nodes}
    members = [node.id for node in observed.member_nodes() if node.id in holders]

    def name_pods(nodes: t.Iterable[int]) -> str:
        return join_first_few(
            [replica_findings.find_pod_of_node(observed, node) or f"node {node}" for node in nodes], 5
        )

    if down := [node for node in members if node not in layout.live_nodes]:
        yield f"{name_pods(down)} is down"
    if unread := [node for node in members if node not in logs and node not in down]:
        yield f"the log of {name_pods(unread)} cannot be read (logs/TsEngine.*.log in its store)"
    if comparison.undecided:
        yield f"the counts of {pluralize(len(comparison.undecided), 'range')} differ, but may still catch up"
    countable = sum(len(item.nodes & layout.live_nodes) > 1 for item in layout.ranges)
    if left := countable - compared - len(comparison.undecided):
        yield f"{pluralize(left, 'range')} could not be counted: {comparison.error or 'the time was over'}"
