# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Zone configurations: number and places of replicas, and how long deleted rows are kept. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ..._common import values
from .change import Change, RunQuery, quote_identifier, quote_literal
from .entry import OptionReader
from .trial import format_rolled_back, refuse_if_trial_fails

TARGETS = ("database", "table", "range")
RANGES = ("default", "meta", "liveness", "system", "timeseries")
# For each option with a number: its smallest value, and the function that parses it.
NUMBERS = {
    "num_replicas": (1, values.parse_integer),
    "gc_ttlseconds": (1, values.parse_number_or_duration),
    "range_min_bytes": (1 << 20, values.parse_byte_size),
    "range_max_bytes": (64 << 20, values.parse_byte_size),
}
OPTIONS = (*TARGETS, *NUMBERS, "constraints", "state")
_CONSTRAINT = re.compile(r"[+-][^\s,=+\-:'\"][^\s,:'\"]*")


@dataclass(frozen=True)
class Zone:
    """A declared zone configuration."""

    target: tuple[str, ...]  # `DATABASE`, `TABLE` or `RANGE`, and the parts of its name
    present: bool = True
    numbers: Mapping[str, int] = field(default_factory=dict, hash=False)  # by the engine's names
    # A list, or numbers of replicas by constraint. None keeps the current ones.
    constraints: Any = field(default=None, hash=False)

    @property
    def target_name(self) -> str:
        """The name of the database, table or range, with dots between its parts."""
        return ".".join(self.target[1:])

    @property
    def database(self) -> str | None:
        """The database that is or contains the target; None for a range."""
        return None if self.target[0] == "RANGE" else self.target[1]

    @property
    def sql_target(self) -> str:
        return f"{self.target[0]} {quote_identifier(*self.target[1:])}"

    @property
    def engine_name(self) -> str:
        """The zone's name as the engine lists it in `kwdb_internal.zones`, without quotes: `DATABASE shop`."""
        return f"{self.target[0]} {self.target_name}".replace('"', "")

    def without_constraints(self, prefixes: tuple[str, ...]) -> Zone:
        """Return a copy with only the constraints that begin with none of the prefixes.

        Constraints for single replicas, given as a dictionary, are all dropped if one of them has such a prefix.
        """
        words = [word for key in self.constraints or () for word in key.split(",")]
        others = [word for word in words if not word.startswith(prefixes)]
        if others == words:
            return self
        # Constraints of different replicas can contradict each other in a list.
        return replace(self, constraints=others if isinstance(self.constraints, list) else None)


def parse_zone(given: Any, location: str = "") -> Zone:
    """Parse the declaration of a zone configuration. Raise InputError if a value is not valid."""
    entry = OptionReader(given, location, OPTIONS)
    targets = [name for name in TARGETS if entry.get_value(name) is not None]
    if len(targets) != 1:
        raise entry.build_input_error("database", "give exactly one of database, table and range")
    kind, name = targets[0], entry.get_required_name(targets[0])
    if kind == "range":
        entry.get_choice("range", RANGES)
    parts = entry.get_table_name() if kind == "table" else (name,)
    numbers = {option: entry.get_number(option, least, read) for option, (least, read) in NUMBERS.items()}
    present = entry.is_declared_present()
    if numbers["num_replicas"] == 2:
        raise entry.build_input_error("num_replicas", "2 replicas survive no failure; use 1, or 3 or more")
    least, most = numbers["range_min_bytes"], numbers["range_max_bytes"]
    if least and most and least >= most:
        raise entry.build_input_error("range_min_bytes", f"{least} must be less than range_max_bytes ({most})")
    constraints = _parse_constraints(entry)
    if present and constraints is None and not any(numbers.values()):
        advice = f"give one of {', '.join(NUMBERS)} and constraints, or state=absent"
        raise entry.build_input_error("num_replicas", f"there is nothing to set; {advice}")
    if not present and (kind, name) == ("range", "default"):
        raise entry.build_input_error("state", "the zone of the range default cannot be removed; use present")
    words = {option.replace("gc_", "gc."): number for option, number in numbers.items() if number is not None}
    return Zone((kind.upper(), *parts), present, words, constraints)


def _parse_constraints(entry: OptionReader) -> Any:
    """Parse the option `constraints` as a list, or as numbers of replicas by constraint; None if it is not given."""
    value = entry.get_value("constraints")
    if value is None:
        return None
    if isinstance(value, str):  # `-e` and surveys pass JSON as text
        option, is_dict = entry.format_option_path("constraints"), value.lstrip().startswith("{")
        value = values.parse_list_or_dict(option, value, dict) if is_dict else values.parse_text_list(option, value)
    counts = {key: values.parse_integer(count) for key, count in value.items()} if isinstance(value, Mapping) else None
    keys = value if isinstance(value, (Mapping, list, tuple)) else [""]
    words = [word.strip() for key in keys for word in str(key).split(",")]
    if not all(map(_CONSTRAINT.fullmatch, words)) or any(
        count is None or count < 1 for count in (counts or {}).values()
    ):
        advice = 'write a list such as ["+region=east"], or numbers of replicas such as {"+region=east": 2}'
        raise entry.build_input_error("constraints", f"{value!r} is not allowed; {advice}")
    return words if counts is None else {"".join(str(key).split()): count for key, count in counts.items()}


def plan_zone_changes(desired: Sequence[Zone], run_query: RunQuery) -> list[Change]:
    """Return the changes that these zone configurations need.

    Only an object's own zone configuration counts. `SHOW ZONE CONFIGURATION` would show the inherited one if it has none.
    """
    if not desired:
        return []
    import yaml

    rows = run_query("SELECT target, raw_config_yaml FROM kwdb_internal.zones")
    existing = {str(row["target"]).replace('"', ""): yaml.safe_load(row["raw_config_yaml"] or "") or {} for row in rows}
    changes: list[Change] = []
    for zone in desired:
        change_id, label = f"zone/{zone.target_name}", f"{zone.target[0].lower()} {zone.target_name}"
        own = existing.get(zone.engine_name)
        if zone.present:
            changes += _plan_zone_configuration(zone, own or {}, change_id, label)
        elif own is not None:
            title, statement = f"{label} inherits its zone again", f"ALTER {zone.sql_target} CONFIGURE ZONE DISCARD"
            changes.append(Change(change_id, title, statement, diff={change_id: ("present", None)}))
    return changes


def refuse_invalid_zones(desired: Sequence[Zone], run_query: RunQuery) -> None:
    """Raise Refusal if the engine rejects the changes of these zones, for example a constraint that no node meets.

    Zones of databases that do not exist yet cannot be tried.
    """
    existing = {None, *(row["database_name"] for row in run_query("SHOW DATABASES"))} if desired else set()
    if changes := plan_zone_changes([zone for zone in desired if zone.database in existing], run_query):
        trial = format_rolled_back(change.statement for change in changes)
        refuse_if_trial_fails("a zone", trial, "Correct its target or options.", run_query)


def _plan_zone_configuration(zone: Zone, existing: Mapping[str, Any], change_id: str, label: str) -> list[Change]:
    changes = []
    before = {**existing, "gc.ttlseconds": (existing.get("gc") or {}).get("ttlseconds")}
    numbers = {word: number for word, number in zone.numbers.items() if before.get(word) != number}
    if numbers:
        words = ", ".join(f"{word} = {number}" for word, number in numbers.items())
        diff = {
            f"{change_id} {word}": (_to_json_or_none(before.get(word)), str(number)) for word, number in numbers.items()
        }
        statement = f"ALTER {zone.sql_target} CONFIGURE ZONE USING {words}"
        changes.append(Change(change_id, f"{label}: {words}", statement, diff=diff))
    if zone.constraints is not None and zone.constraints != (existing.get("constraints") or type(zone.constraints)()):
        # The engine accepts constraints only as YAML, to which JSON belongs. The rest of the zone does not change.
        wanted = json.dumps(zone.constraints, ensure_ascii=False)
        statement = f"ALTER {zone.sql_target} CONFIGURE ZONE = " + quote_literal(f'{{"constraints": {wanted}}}')
        diff = {f"{change_id} constraints": (_to_json_or_none(existing.get("constraints")), wanted)}
        changes.append(Change(f"{change_id}/constraints", f"{label}: change the constraints", statement, diff=diff))
    return changes


def _to_json_or_none(value: Any) -> str | None:
    return None if value in (None, [], {}) else json.dumps(value, ensure_ascii=False)
