# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The result of a check of replicas, in words, and the repair that it calls for. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import asdict, dataclass, field, replace

from ..._common.remedy import Remedy
from ..._common.times import format_utc
from ..._common.types import StrEnum
from ..._common.wording import join_first_few, pluralize
from ..._engine.findings import ALL_SERIES, Fault, Finding, merge_findings
from .observed import Observed
from .replica_findings import find_pod_of_node, read_stored_crashes, read_stored_findings

_MOST_NAMED = 3
_MOST_RESTORED_SINGLY = 20


class LoadedBackup(t.NamedTuple):
    """The backup that a run has just restored. A later one may have the damage, and a rebuilt cluster has no earlier one."""

    folder: str
    saved_names: t.Mapping[str, str]  # each DATABASE.TABLE in the backup, by its present name

    def to_options(self) -> dict[str, str]:
        cluster, _slash, backup = self.folder.partition("/")
        return {"restore_cluster": cluster, "restore_backup": backup}


class Answer(StrEnum):
    """What a check says about the replicas."""

    EQUAL = "equal"  # in their numbers of rows; values are not compared
    UNKNOWN = "unknown"
    SUSPECT = "suspect"
    DAMAGED = "damaged"


@dataclass(frozen=True)
class Coverage:
    """How much a check has looked at."""

    ranges: int = 0  # of time series
    compared: int = 0  # ranges whose replicas were found equal or short
    tables: int = 0  # with such a range
    rows: int = 0  # in the equal ranges
    logs: int = 0  # nodes whose log was read


@dataclass(frozen=True)
class NodeRisk:
    """What the replacement of a node has to consider."""

    needed_for: tuple[str, ...] = ()  # tables that could get a bad copy, or would have no sound replica
    drained: tuple[int, ...] = ()  # other nodes that must give up their leases, or they would send bad copies


@dataclass(frozen=True)
class ReplicaCheck:
    """The result of one check. A cluster without time series has an empty one."""

    coverage: Coverage = field(default_factory=Coverage)
    findings: tuple[Finding, ...] = ()  # the oldest first
    gaps: tuple[str, ...] = ()  # what could not be checked, and why
    risks: t.Mapping[int, NodeRisk] = field(default_factory=dict)  # by node id, if there are findings
    tables_without_sound_replica: tuple[str, ...] = ()
    logged_nodes: tuple[int, ...] = ()  # those whose log was read
    ended_findings: tuple[Finding, ...] = ()  # accepted, or of dropped tables; they matter only for backups
    crashes: tuple[float, ...] = ()  # Unix times before which all replicas may lack the last write

    def __bool__(self) -> bool:
        return bool(self.coverage.ranges or self.findings or self.gaps or self.crashes)

    @property
    def answer(self) -> Answer:
        if any(finding.fault is Fault.SHORT for finding in self.findings):
            return Answer.DAMAGED
        if self.findings:
            return Answer.SUSPECT
        return Answer.UNKNOWN if self.gaps or self.crashes else Answer.EQUAL

    @property
    def nodes(self) -> list[int]:
        """The nodes with findings. The one with the oldest comes first, because its damage may have spread."""
        return list(dict.fromkeys(finding.node for finding in self.findings))

    @property
    def is_disputed(self) -> bool:
        """Whether only the user can decide which replicas of a range are right."""
        return any(finding.fault is Fault.DISPUTED for finding in self.findings)

    def risk_of(self, node: int) -> NodeRisk:
        return self.risks.get(node, NodeRisk())

    def to_dict(self) -> dict[str, t.Any]:
        """Return the check as JSON, for the next call of a run."""
        risks = {str(node): asdict(risk) for node, risk in self.risks.items()}
        findings = {name: [item.to_dict() for item in getattr(self, name)] for name in ("findings", "ended_findings")}
        return {**asdict(self), **findings, "risks": risks}

    @classmethod
    def from_dict(cls, stored: t.Mapping[str, t.Any]) -> ReplicaCheck:
        return cls(
            Coverage(**stored["coverage"]),
            tuple(map(Finding.from_dict, stored["findings"])),
            tuple(stored["gaps"]),
            {
                int(node): NodeRisk(tuple(risk["needed_for"]), tuple(risk["drained"]))
                for node, risk in stored["risks"].items()
            },
            tuple(stored["tables_without_sound_replica"]),
            tuple(stored["logged_nodes"]),
            tuple(map(Finding.from_dict, stored["ended_findings"])),
            tuple(stored["crashes"]),
        )


def add_stored_findings(check: ReplicaCheck, observed: Observed) -> ReplicaCheck:
    """Return an earlier or empty check with what other checks have found, and without the nodes that have left."""
    gone = {node.id for node in observed.nodes or () if node.is_decommissioning and not node.is_live}
    findings = merge_findings(check.findings, read_stored_findings(observed))
    remaining = tuple(finding for finding in findings if finding.node not in gone)
    return replace(check, findings=remaining, crashes=tuple(sorted({*check.crashes, *read_stored_crashes(observed)})))


def describe_coverage(check: ReplicaCheck) -> str:
    """Return what was compared, such as `equal row counts in all 10 ranges of 2 time series (9,000 rows), …`."""
    coverage = check.coverage
    logs = f"the log{'s' * (coverage.logs != 1)} of {pluralize(coverage.logs, 'node')}"
    share = "all" if coverage.compared == coverage.ranges else f"{coverage.compared:,} of"
    ranges = f"{share} {coverage.ranges:,} range{'s' * (coverage.ranges != 1)}"
    if (check.findings or check.crashes) and not coverage.ranges:
        return "found by an earlier check"
    if check.findings:
        return f"compared the row counts of {ranges}, and read {logs}"
    counts = f"equal row counts in {ranges} of {coverage.tables:,} time series ({coverage.rows:,} rows)"
    parts = [counts] if coverage.compared else ["no row counts compared"]
    return ", and ".join([*parts, f"no fault in {logs}"] if coverage.logs else parts)


def select_worst_finding(check: ReplicaCheck, node: int) -> Finding:
    own = [finding for finding in check.findings if finding.node == node]
    return next((finding for finding in own if finding.fault is Fault.SHORT), own[0])


def list_tables_of_node(check: ReplicaCheck, node: int) -> list[str]:
    return list(dict.fromkeys(finding.table for finding in check.findings if finding.node == node))


def describe_node(check: ReplicaCheck, observed: Observed, node: int) -> str:
    """Return what is wrong with a node's replicas, as a sentence without its full stop."""
    worst = select_worst_finding(check, node)
    alike = (finding for finding in check.findings if (finding.node, finding.verdict) == (node, worst.verdict))
    tables = join_first_few(list(dict.fromkeys(finding.table for finding in alike)), _MOST_NAMED)
    name = f"{find_pod_of_node(observed, node) or 'no pod'} (node {node})"
    return f"{name} is {worst.verdict} for {tables}: {worst.evidence}"


def describe_findings(check: ReplicaCheck, observed: Observed) -> str:
    return join_first_few([describe_node(check, observed, node) for node in check.nodes], _MOST_NAMED, "; ")


def find_pod_to_repair(check: ReplicaCheck, observed: Observed) -> str:
    """Return the pod that `replace_node` should repair next; "" if none can go without the last sound replica."""
    pods = (find_pod_of_node(observed, node) for node in check.nodes if not check.risk_of(node).needed_for)
    return next(filter(None, pods), "") if observed.replicas > 1 and not observed.keeps_single_copy else ""


def list_tables_to_restore(check: ReplicaCheck, observed: Observed) -> list[str]:
    """Return the tables that no replacement of a node can repair."""
    if check.is_disputed or find_pod_to_repair(check, observed):
        return list(check.tables_without_sound_replica)
    return sorted({table for node in check.nodes for table in check.risk_of(node).needed_for})


def build_options_of_restore(tables: t.Sequence[str], loaded: LoadedBackup | None = None) -> dict[str, str]:
    """Return the options that restore these tables beside the damaged ones; for many tables, their whole databases."""
    saved = {table: loaded.saved_names[table] if loaded else table for table in tables}
    source = loaded.to_options() if loaded else {}
    if len(tables) <= _MOST_RESTORED_SINGLY:
        return {"restore_tables": _format_restore_names(saved), **source}
    databases = {table.partition(".")[0]: name.partition(".")[0] for table, name in sorted(saved.items())}
    return {"restore_databases": _format_restore_names(databases), **source}


def _format_restore_names(saved_names: t.Mapping[str, str]) -> str:
    return ",".join(f"{saved}={name}_restored" for name, saved in saved_names.items())


def _explain_why_no_node_is_replaced(check: ReplicaCheck, tables: t.Sequence[str]) -> str:
    if len(check.nodes) > 1 and not set(tables) <= set(check.tables_without_sound_replica):
        return "During a repair, other nodes with findings could copy their replicas over the sound ones. "
    return ""


def describe_way_through_backup(
    check: ReplicaCheck, tables: t.Sequence[str], loaded: LoadedBackup | None = None
) -> tuple[str, Remedy]:
    """Return a sentence and the remedy for tables that have no sound replica.

    If `loaded` has some of them, the remedy restores only these.
    """
    since = min(finding.since for finding in check.findings)
    outlasts_tables = any(finding.table == ALL_SERIES for finding in check.findings)
    acceptance = " At the end, accept the values, as that page shows." if outlasts_tables else ""
    if loaded and (own_tables := [table for table in tables if table in loaded.saved_names]):
        what = "the tables of this run again under other names"
        if len(own_tables) < len(tables):
            what += f", and the other tables from a complete backup from before {format_utc(since)}"
        options = build_options_of_restore(own_tables, loaded)
    else:
        what = (
            f"a complete backup from before {format_utc(since)} under other names (kaiwudb_restore_backup chooses it)"
        )
        options = build_options_of_restore(tables)
    sentence = (
        f"{_explain_why_no_node_is_replaced(check, tables)}"
        f"No sound replica is certain to remain of {join_first_few(tables, _MOST_NAMED)}. Unless the devices can "
        f"send their rows again (docs/en/damaged-replicas.md), restore {what}, copy the newer rows that are "
        f"right, then drop the damaged tables and rename the restored ones.{acceptance} Begin with:"
    )
    return sentence, Remedy("restore", options, is_decision=True)


def describe_repair(check: ReplicaCheck, observed: Observed, loaded: LoadedBackup | None = None) -> tuple[str, Remedy]:
    """Return a sentence and the remedy with which the repair begins."""
    if pod := find_pod_to_repair(check, observed):
        sentence = f"To repair this, stop {pod}, keep its store aside, and copy its data from the other nodes:"
        return sentence, Remedy("replace_node", {"node": pod})
    if check.is_disputed:
        # No command that replaces a node, because the wrong choice would give up the only right replica.
        sentence = (
            "Either a crash has added wrong rows to one replica, or the others have lost rows. Replace no node before "
            "you have decided that (docs/en/damaged-replicas.md, One node has more rows). Then check again:"
        )
        return sentence, Remedy("status", first="Decide which replicas are right.", is_decision=True)
    return describe_way_through_backup(check, list_tables_to_restore(check, observed), loaded)


def build_module_result(check: ReplicaCheck, observed: Observed) -> dict[str, t.Any]:
    """Return the key `replica_check` of a module's result."""
    nodes = [(node, select_worst_finding(check, node)) for node in check.nodes]
    return {
        "answer": str(check.answer),
        **asdict(check.coverage),
        "gaps": list(check.gaps),
        "crashes": list(map(format_utc, check.crashes)),
        "nodes": [
            {
                "id": node,
                "pod": find_pod_of_node(observed, node) or None,
                "answer": worst.verdict,
                "tables": list_tables_of_node(check, node),
                "evidence": worst.evidence,
            }
            for node, worst in nodes
        ],
        "replace": find_pod_to_repair(check, observed) or None,
        "restore": list_tables_to_restore(check, observed),
    }
