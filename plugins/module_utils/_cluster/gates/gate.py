# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""A gate: a condition that must hold before a step. Pure."""

from __future__ import annotations

import textwrap
import typing as t
from dataclasses import dataclass, replace

from ..._common.remedy import Remedy
from ..spec.gate_catalog import BY_NAME, WAIVABLE

UNKNOWN = "unknown"  # the value of a gate that cannot be measured at present
_LINE_WIDTH = 76  # with the indentation of a plan, a line fits a terminal of 80 columns


@dataclass(frozen=True)
class Gate:
    """A condition that must hold before a step, and whether it does.

    `value` is what was measured and `limit` what is allowed, both as text. `sentence` says what is wrong and what to
    do if the gate does not hold.
    """

    name: str
    value: str
    limit: str
    holds: bool
    sentence: str = ""
    waived: bool = False
    hopeless: bool = False  # whether waiting cannot help this time, although it may help with such gates
    may_last: float = 0.0  # seconds for which its value may stay the same, if that is longer than `wait_timeout`
    remedy: str = ""  # advice that ends with a command, and so comes last in a refusal
    remedies: tuple[Remedy, ...] = ()

    @property
    def makes_run_wait(self) -> bool:
        """Whether the run waits for this gate before it refuses the step."""
        return not self.holds and not self.waived and self.may_pass_later

    @property
    def may_pass_later(self) -> bool:
        """Whether the gate may pass if the run only waits: it usually recovers by itself, or is not measured yet."""
        rule = BY_NAME[self.name]
        return not self.hopeless and (rule.mends or (rule.figures and self.value == UNKNOWN))

    @property
    def progress_detection_key(self) -> str:
        """The gate's name and value, by which a wait detects progress. A duration is left out: it always changes."""
        return self.name if self.value.endswith(" s") else f"{self.name} {self.value}"

    def to_module_result(self) -> dict[str, t.Any]:
        # The sentence describes a failure, so it is left out if the gate holds.
        fields = {name: getattr(self, name) for name in ("name", "value", "limit", "holds", "waived")}
        sentence = "" if self.holds else f"{self.sentence} {self.remedy}".strip()
        return {**fields, "sentence": sentence, "waits": self.makes_run_wait}

    def to_progress_entry(self) -> dict[str, t.Any]:
        """Return the gate for the web page and the Lease. `holds` is also true for a waived gate."""
        holds = self.holds or self.waived
        return {"name": self.name, "holds": holds, "text": f"{self.value} ({self.limit})" if holds else self.sentence}

    @property
    def outcome(self) -> str:
        """The word with which a plan shows what the gate means for the run."""
        if self.holds:
            return "ok"
        if self.waived:
            return "waived"
        return "waits" if self.makes_run_wait else "REFUSES"


def format_gate_lines(gates: t.Sequence[Gate]) -> list[str]:
    """Return the gates as a table for the plan. A limit is shown only beside a value that misses it."""
    outcome_width = max((len(gate.outcome) for gate in gates), default=0)
    name_width = max((len(gate.name) for gate in gates), default=0)
    rows = []
    for gate in gates:
        label = f"{gate.outcome:<{outcome_width}}  {gate.name:<{name_width}}  "
        value = gate.value if gate.holds or gate.value == UNKNOWN else f"{gate.value} (required: {gate.limit})"
        rows.append(textwrap.fill(label + value, _LINE_WIDTH, subsequent_indent=" " * len(label)))
    return [line for row in dict.fromkeys(rows) for line in row.splitlines()]


def build_gate_that_fails_if_any(
    name: str, affected: t.Sequence[object], explanation: str, remedies: t.Iterable[Remedy] = ()
) -> Gate:
    """Return a gate that passes only if the list `affected` is empty. Its value is the length of the list."""
    return Gate(name, str(len(affected)), "≤ 0", not affected, explanation, remedies=tuple(remedies))


def build_minimum_duration_gate(name: str, seconds: float, needed_seconds: float, explanation: str) -> Gate:
    """Return a gate that holds once a condition has been true for `needed_seconds`."""
    return Gate(name, f"{seconds:.0f} s", f"≥ {needed_seconds:.0f} s", seconds >= needed_seconds, explanation)


def mark_waived_gates(gates: t.Iterable[Gate], waived_names: t.Collection[str]) -> list[Gate]:
    """Return the gates, with the failed ones marked as waived if they are in `waived_names` and can be waived."""
    waived = set(waived_names).intersection(WAIVABLE)
    return [replace(gate, waived=not gate.holds and gate.name in waived) for gate in gates]


def select_failed_gates(gates: t.Iterable[Gate]) -> list[Gate]:
    """Return the gates that fail and are not waived, including those that may pass later."""
    return [gate for gate in gates if not gate.holds and not gate.waived]
