# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Exceptions for failures that the user sees. They build the message and the result fields. PRIVATE to the collection."""

from __future__ import annotations

import typing as t

from .wording import NOTHING_CHANGED, user_option_name


class TaskError(Exception):
    """A failure that tells the user what failed, why, and what to do.

    Args:
        explanation: what failed and why, as one sentence.
        reason: a stable code for programs, such as C(nodes_needed) or C(image_pull).
        remedy: what the user can do, as full sentences.
        facts: further fields of the module's result, such as C(step), C(node), C(waited), C(evidence), C(resumable).
    """

    def __init__(self, explanation: str, reason: str, remedy: str = "", **facts: t.Any) -> None:
        super().__init__(explanation)
        self.why = explanation
        self.reason = reason
        self.remedy = remedy
        self.facts = facts

    @property
    def resulting_state(self) -> str:
        """A sentence about the state in which the failure left the cluster; may be empty."""
        return ""

    @property
    def msg(self) -> str:
        more = " ".join(filter(None, (self.resulting_state, self.remedy)))
        end = "" if self.why.endswith("?") else "."
        return f"{self.why.rstrip('.')}{end} {more}" if more else self.why

    def __str__(self) -> str:
        return self.msg

    def add_remedy(self, sentence: str) -> None:
        self.remedy = " ".join(filter(None, (self.remedy, sentence)))

    def result(self) -> dict[str, t.Any]:
        """Return the module's result for this failure. All failures have the same fields, for playbooks to use."""
        return {"msg": self.msg, "reason": self.reason, "step": None, "node": None, "resumable": True, **self.facts}


class Refusal(TaskError):
    """A refusal to start a run or a step. The refused run or step has not changed anything.

    C(untouched) replaces the sentence "Nothing was changed." by a more exact one. If earlier steps of the run have
    changed something, the run adds the fact C(changed), and the message says so.
    """

    def __init__(self, explanation: str, reason: str, remedy: str = "", *, untouched: str = "", **facts: t.Any) -> None:
        super().__init__(explanation, reason, remedy, **facts)
        self.untouched = untouched

    @property
    def resulting_state(self) -> str:
        if self.untouched or not self.facts.get("changed"):
            return self.untouched or NOTHING_CHANGED
        again = " Run it again to continue." if self.facts.get("resumable", True) else ""
        return f"Earlier changes of this run remain.{again}"


class InputError(TaskError):
    """An option has a value that is not allowed. This is raised before any request is sent."""

    def __init__(self, name: str, problem: str) -> None:
        super().__init__(f"{user_option_name(name)}: {problem}", "invalid_option", option=name, resumable=False)
