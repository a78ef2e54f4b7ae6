# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The state of a cluster as one word and as one sentence, and its problems. Pure."""

from __future__ import annotations

import time
import typing as t

from .._cluster.plan.step_kinds import Kind, StepId, parse_step_id
from .._cluster.spec.names import Names
from .._cluster.status.condition import ClusterInfo, State
from .._cluster.status.finding import FindingKind
from .._common.times import format_utc
from . import report
from .attention import build_concern, build_sentence
from .language import Translator
from .model import ClusterData, Concern, CurrentOperation, Report, Sentence, StepProgress
from .operation_data import build_current_operation

SIGNS = {State.GOOD: "✓", State.WARNING: "!", State.BAD: "✕", State.UNKNOWN: "?", State.WORK: "↻", State.STOPPED: "–"}
STATES_BY_URGENCY = (State.BAD, State.UNKNOWN, State.WARNING, State.WORK, State.GOOD, State.STOPPED)  # problems first
CALM_STATES = (State.WORK, State.GOOD, State.STOPPED)  # states in which nobody has to do anything
# Sentences that the overview leaves out, because live nodes and data have columns of their own.
_CODES_WITH_COLUMNS = ("live", "data_whole", "data_one_copy", "all_whole", "one_whole")
# Conditions that are normal for the pod of the current step.
_TEMPORARY_CODES = (
    FindingKind.NOT_READY,
    FindingKind.NOT_READY_WHY,
    FindingKind.NOT_LIVE,
    FindingKind.DRAINING,
    FindingKind.LEAVING,
)
_ALL_PODS_STEPS = (Kind.START, Kind.FULL_STOP, Kind.SNAPSHOT, Kind.TRIAL, Kind.ROLLBACK, Kind.GIVE_UP)


def find_current_step(work: CurrentOperation | None) -> StepProgress | None:
    return next((step for step in work["steps"] if step["state"] == "now"), None) if work else None


def _find_active_step(cluster: ClusterData) -> StepId | None:
    """Return the current step; None if no run is active."""
    work = cluster["work"]
    step = find_current_step(work)
    return parse_step_id(step["id"]) if step and work and not work["stopped"] else None


def _is_stopping_all_pods(cluster: ClusterData) -> bool:
    step = _find_active_step(cluster)
    return step is not None and step.kind in _ALL_PODS_STEPS


def find_unexpected_concerns(cluster: ClusterData) -> list[Concern]:
    """Return the cluster's problems and hints, the worst first, except pods that the current step stops on purpose."""
    report = cluster["report"] or {}
    work = cluster["work"]
    concerns: list[Concern] = []
    if cluster["trouble"]:
        code = "unreachable_since" if cluster["seen"] else "unreachable"
        sentence = build_sentence(code, since=cluster["seen"], why=cluster["trouble"])
        concerns.append(build_concern(State.BAD, sentence, "status"))
    if work and work["stopped"]:
        remedy = next((item["remedy"] for item in report.get("operations", ()) if not item["until"]), "")
        sentence = build_sentence("interrupted", work=work["name"], change=f" {work['change']}".rstrip())
        concerns.append(build_concern(State.WARNING, sentence, remedy))
    return concerns + [
        item for item in report.get("attention", ()) if not _is_caused_by_current_step(item, item["about"], cluster)
    ]


def _translate_problems(cluster: ClusterData, translator: Translator) -> list[str]:
    """Return the cluster's problems as sentences, the worst first, without hints."""
    return [
        f"{item['about']} {translator.translate_sentence(item)}".strip()
        for item in find_unexpected_concerns(cluster)
        if item["state"] != State.HINT
    ]


def describe_cluster_problems(cluster_info: ClusterInfo) -> list[str]:
    """Return a cluster's problems as sentences, the worst first, from the result of kaiwudb_cluster_info."""
    names = Names(cluster_info["cluster"]["name"], cluster_info["cluster"]["namespace"])
    now = format_utc()
    report_data = report.build_report(cluster_info, {}, {}, created_at=now, names=names, server="")
    work = build_current_operation(cluster_info["journal"], cluster_info["nodes"], now=time.time())
    cluster: ClusterData = {"host": "", "seen": "", "trouble": "", "report": report_data, "work": work, "insight": None}
    translator = Translator("en", now)
    problems = []
    if judge_displayed_state(cluster) not in CALM_STATES and report_data["state"] != State.GOOD:
        problems.append(translator.translate_and_join(report_data["verdict"]))
    return problems + _translate_problems(cluster, translator)


def _is_caused_by_current_step(condition: Sentence | None, pod: str, cluster: ClusterData) -> bool:
    """Return whether the pod is in this condition only because the current step works on it."""
    step = _find_active_step(cluster)
    if step is None or condition is None or condition["code"] not in _TEMPORARY_CODES:
        return False
    batch = cluster["work"]["pods"].split(", ") if cluster["work"] else ()
    return step.kind in _ALL_PODS_STEPS or pod in (step.subject, *batch)


def format_state_line(cluster: ClusterData, translator: Translator) -> str:
    """Return the cluster's state in one line for a table of clusters: its worst problem and the number of others.

    Live nodes and the state of the data are left out, because they have columns of their own.
    """
    report = cluster["report"]
    problems = _translate_problems(cluster, translator)
    if cluster["trouble"]:
        return problems[0]
    if report is None:
        return translator("not_yet")
    verdict = [part for part in report["verdict"] if part["code"] not in _CODES_WITH_COLUMNS]
    more = translator("and_more", count=len(problems) - 1) if problems[1:] else ""
    if sentence := " · ".join(filter(None, (translator.translate_and_join(verdict), *problems[:1], more))):
        return sentence
    if judge_displayed_state(cluster) is State.GOOD:
        return translator("sign_good")
    return translator.translate_and_join(report["verdict"])


def classify_data_availability(report: Report) -> str:
    """Return whether applications can use all data, as a code in words.py; "" if that is not known."""
    ranges = report.get("cluster", {}).get("ranges")
    replicas = report.get("replica_check") or {}
    if replicas.get("nodes") and ranges != "unavailable":
        return f"data_{replicas['answer']}"
    return {None: "", "whole": "data_all", "unavailable": "data_lacking"}.get(ranges, "data_served")


def format_last_backup_age(backups: t.Mapping[str, t.Any] | None, translator: Translator) -> str | None:
    """Return the age of the newest backup, and whether it is partial. Return None if there is none."""
    last = (backups or {}).get("last")
    if not last:
        return None
    is_partial = last.get("databases") or last.get("tables")
    return translator("in_part", at=last["at"]) if is_partial else translator.format_age(last["at"])


def strip_version_prefix(build: object) -> str:
    return str(build).removeprefix("V")


def format_running_versions(report: Report) -> str:
    """Return the version that the nodes run, or several during an upgrade: `3.2.1, 3.2.2`."""
    builds = sorted({strip_version_prefix(node["build"]) for node in report["nodes"] if node["build"]})
    return ", ".join(builds) or str(report["cluster"]["version"] or report["cluster"]["image"] or "")


def mark_nodes_stopped_by_step(cluster: ClusterData) -> Report | None:
    """Return the cluster's report with the state `work` for each node that the current step has stopped on purpose."""
    report = cluster["report"]
    if report is None:
        return None
    nodes = [
        {**node, "state": State.WORK}
        if node["pod"] and _is_caused_by_current_step(node["condition"], node["pod"], cluster)
        else node
        for node in report["nodes"]
    ]
    if _is_stopping_all_pods(cluster):
        return {**report, "nodes": nodes, "verdict": [build_sentence("planned_stop")]}
    return {**report, "nodes": nodes}


def judge_displayed_state(cluster: ClusterData) -> State:
    """Return a cluster's state, such as `good` or `bad`, from its health, its concerns and the operation on it."""
    if cluster["trouble"] or cluster["report"] is None:
        return State.UNKNOWN
    state = State(cluster["report"]["state"])
    if state in (State.UNKNOWN, State.STOPPED):
        return state
    if _is_stopping_all_pods(cluster):
        return State.WORK
    problem_states = {concern["state"] for concern in find_unexpected_concerns(cluster)} - {State.HINT}
    if State.BAD in (state, *problem_states):
        return State.BAD
    if problem_states:
        return State.WARNING
    return State.WORK if _find_active_step(cluster) else state
