# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The progress of a run, which it writes into the cluster's Lease so that others can see it. Pure."""

from __future__ import annotations

import json
import typing as t
from dataclasses import asdict, dataclass, field

from ..._common import stored_format
from ..._common.log import log_ignored_error
from ..._common.types import Object
from ..spec.names import AT_WORK, annotations_of

# A Lease is written every few seconds, and the API server refuses annotations of more than 256 KiB.
_MAX_LATER_STEPS = 40  # maximum number of later steps
_MAX_TEXT_LENGTH = 500  # maximum characters of one text


@dataclass(frozen=True)
class RunProgress:
    """The current step of a run, and the steps after it."""

    step: str = ""  # its id, as the journal has it
    since: str = ""  # its start time, in the journal's format
    waits: str = ""  # what it waits for; empty where it waits for nothing
    # The step's gates as last evaluated, each with its name, whether it holds, and its text.
    gates: tuple[t.Mapping[str, t.Any], ...] = field(default=(), hash=False)
    later: tuple[str, ...] = ()  # ids of the steps that come after it
    pods: str = ""  # the pods that restart together, joined by commas; empty for a single one

    def to_json(self) -> str:
        """Return the progress as JSON for the Lease's annotation, with long texts cut off; "" before the first step."""
        if not self.step:
            return ""
        gates = [{**gate, "text": str(gate["text"])[:_MAX_TEXT_LENGTH]} for gate in self.gates]
        shortened = {"waits": self.waits[:_MAX_TEXT_LENGTH], "gates": gates, "later": self.later[:_MAX_LATER_STEPS]}
        return json.dumps({**asdict(self), **shortened}, ensure_ascii=False)

    @classmethod
    def from_lease(cls, lease: Object | None) -> RunProgress:
        """Read the progress of the newest run from the Lease; empty if there is none. Invalid entries are ignored."""
        stored = stored_format.parse_json_dict(annotations_of(lease).get(AT_WORK))
        try:
            later = tuple(map(str, stored.get("later") or ()))
            gates = tuple(
                {"name": str(item["name"]), "holds": bool(item["holds"]), "text": str(item["text"])}
                for item in stored.get("gates") or ()
            )
        except (TypeError, KeyError):
            log_ignored_error()
            return cls()
        return cls(**stored_format.select_fields_of_right_type(cls, stored), gates=gates, later=later)
