# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Streams, which write the result of a query on a time series into another table. Pure.

Seen on KWDB 3.2.1: only with `process_history` on does a stream catch up after a restart, and only with `ignore_expired` off do late values count.
The first can only be given to a new stream if its table is empty, but to a stopped one at any time. The windows that it computes again replace the old
ones. A running stream cannot be changed, and takes minutes to stop, but can be dropped at once. A stopped stream can be created in a transaction
that is rolled back; so the engine itself checks a query and its options, before anything is dropped.
"""

from __future__ import annotations

import json
import re
import typing as t
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace

from ..._common.errors import InputError, Reason, Refusal
from ..statements import Statement
from ..table_names import TableName, list_table_names
from .change import Change, Diff, Row, RunQuery, parse_in_engine, quote_identifier, quote_literal
from .entry import OptionReader, add_default_schema
from .trial import format_rolled_back, refuse_if_trial_fails

OPTIONS = ("name", "state", "table", "query", "options")
_HISTORY = "process_history"
_DEFAULTS = {_HISTORY: "on", "ignore_expired": "off"}
_RELATIONAL_DEFAULTS = {_HISTORY: "off", "ignore_expired": "on"}  # the only values that such a target table allows
_TRIAL_NAME = "kaiwudb_kubernetes_trial"
_STREAMS_QUERY = "SELECT name, target_table_name, options, query, status FROM kwdb_internal.kwdb_streams"
_TABLES_QUERY = "SELECT database_name, schema_name, name FROM kwdb_internal.tables WHERE state = 'PUBLIC' LIMIT ALL"


@dataclass(frozen=True)
class Stream:
    """A stream as it is declared."""

    name: str
    present: bool = True
    table: TableName = ()  # into which it writes: database, schema and name
    query: str = ""
    options: Mapping[str, str] = field(default_factory=dict, hash=False)  # by the engine's words

    @property
    def enable_option(self) -> str:
        return self.options.get("enable", "on")

    @property
    def quoted_name(self) -> str:
        return quote_identifier(self.name)

    def find_missing_tables(self, existing: Collection[TableName]) -> list[str]:
        """Return the missing tables that the stream reads or writes, as `DATABASE.TABLE`."""
        needed = [self.table, *map(add_default_schema, list_table_names(self.query))] if self.present else []
        return [f"{name[0]}.{name[2]}" for name in dict.fromkeys(needed) if name not in existing]


def parse_stream(given: t.Any, location: str = "", name_option: str = "name") -> Stream:
    """Parse the declaration of a stream. Raise InputError if a value is not valid."""
    entry = OptionReader(given, location, OPTIONS, name_option)
    stream = entry.get_required_name(name_option)
    if not entry.is_declared_present():
        return Stream(stream, False)
    query = (entry.get_text("query") or "").strip().rstrip(";").strip()
    if not query.lower().startswith("select"):
        raise entry.build_input_error("query", f"{query[:60]!r} must be a SELECT from a time-series table")
    sources = list_table_names(query)
    if len(sources) != 1 or len(sources[0]) < 2:
        raise entry.build_input_error("query", "must read from exactly one table; write FROM DATABASE.TABLE")
    if not Statement(0, query).is_read_only:
        raise entry.build_input_error(
            "query", "must be one SELECT that only reads; run other statements with kaiwudb_sql"
        )
    return Stream(stream, True, entry.get_table_name(), query, _parse_stream_options(entry))


def _parse_stream_options(entry: OptionReader) -> dict[str, str]:
    given = entry.get_value("options") or {}
    if not isinstance(given, Mapping):
        raise entry.build_input_error("options", "must be a dictionary such as {sync_time: 5m}")
    for name in given:  # which names exist depends on the release, so a trial statement checks that
        if not re.fullmatch(r"[a-z][a-z0-9_]*", str(name)):
            raise entry.build_input_error("options", f"{name!r} is not the name of an option, such as sync_time")
    words = {True: "on", False: "off"}  # as YAML reads them
    return {name: str(words[value] if isinstance(value, bool) else value).lower() for name, value in given.items()}


def find_missing_tables_by_stream(desired: Sequence[Stream], run_query: RunQuery) -> dict[str, str]:
    """Return the names of the missing tables, joined by commas, for each stream that lacks some."""
    if not any(stream.present for stream in desired):
        return {}
    existing = {(row["database_name"], row["schema_name"], row["name"]) for row in run_query(_TABLES_QUERY)}
    missing = {stream.name: stream.find_missing_tables(existing) for stream in desired}
    return {name: ", ".join(names) for name, names in missing.items() if names}


def plan_stream_changes(desired: Sequence[Stream], run_query: RunQuery) -> list[Change]:
    """Return the changes that these streams need. The rows that a dropped stream has written stay.

    Raise Refusal if a table does not exist, InputError if the engine refuses a query or an option.
    """
    if not desired:
        return []
    for name, missing_tables in find_missing_tables_by_stream(desired, run_query).items():
        why = f"stream {name} needs tables that do not exist: {missing_tables}"
        raise Refusal(why, Reason.NOT_FOUND, "Create them first.", resumable=False)
    existing = {row["name"]: row for row in run_query(_STREAMS_QUERY)}
    changes: list[Change] = []
    for stream in desired:
        row = existing.get(stream.name)
        if stream.present:
            changes += _plan_present_stream(_add_default_options(stream, run_query), row, run_query)
        elif row:
            changes.append(_build_drop(stream, "", {"": ("present", None)}))
    return changes


def _add_default_options(stream: Stream, run_query: RunQuery) -> Stream:
    engines = {row["database_name"]: row.get("engine_type") for row in run_query("SHOW DATABASES")}
    if engines.get(stream.table[0]) != "RELATIONAL":
        return replace(stream, options={**_DEFAULTS, **stream.options})
    if stream.options.get(_HISTORY) == "on":
        problem = f"stream {stream.name} writes into a relational table, which does not allow {_HISTORY}"
        raise InputError("options", f"{problem}. Leave it out, or write into a time-series table")
    return replace(stream, options={**_RELATIONAL_DEFAULTS, **stream.options})


def _plan_present_stream(stream: Stream, row: Row | None, run_query: RunQuery) -> list[Change]:
    query = _normalize_stream_query(stream, run_query)
    changes = _plan_alteration(stream, query, row) if row else _plan_creation(stream, {"": (None, query)})
    if any(not change.id.endswith("/enable") for change in changes):
        trial = format_rolled_back([_format_creation(replace(stream, name=_TRIAL_NAME, query=query))])
        refuse_if_trial_fails(f"stream {stream.name}", trial, "Correct its query or options.", run_query)
    return changes


def _plan_alteration(stream: Stream, query: str, row: Row) -> list[Change]:
    """Return the changes that an existing stream needs. If it cannot be altered, they drop and recreate it."""
    stored: dict[str, str] = json.loads(row["options"] or "{}")
    before = {
        **{name: stored.get(name, "") for name in stream.options},
        "table": str(row["target_table_name"]),
        "query": _remove_clauses_added_by_engine(str(row["query"])),
        # A stream that failed has stopped, whatever its options say.
        "enable": "on" if row["status"] == "Enable" else "off",
    }
    after = {**stream.options, "table": ".".join(stream.table), "query": query, "enable": stream.enable_option}
    differences = {name: (before[name], value) for name, value in after.items() if before[name] != value}
    if differences.keys() - {"enable"} and (before["enable"] == "on" or {"table", "query"} & differences.keys()):
        why = f" to change its {', '.join(differences)}; it then recomputes what its source still has"
        return [_build_drop(stream, why, differences), *_plan_creation(stream, {})]
    enable_last = sorted(differences, key=lambda name: name == "enable")  # a stopped stream takes all options
    return [_build_option_change(stream, name, after[name], {name: differences[name]}) for name in enable_last]


def _plan_creation(stream: Stream, differences: Diff) -> list[Change]:
    """Return the changes that create a stopped stream, set it to process existing rows, and start it."""
    title = f"create stream {stream.name} into {'.'.join(stream.table)}"
    later_options = {_HISTORY: stream.options[_HISTORY], "enable": stream.enable_option}
    return [
        _build_stream_change(stream, "", title, _format_creation(stream), differences),
        *(_build_option_change(stream, name, value, {}) for name, value in later_options.items() if value == "on"),
    ]


def _format_creation(stream: Stream) -> str:
    initial_options = {**stream.options, "enable": "off", _HISTORY: "off"}
    options = ", ".join(f"{name} = {quote_literal(value)}" for name, value in initial_options.items())
    table = quote_identifier(*stream.table)
    return f"CREATE STREAM {stream.quoted_name} INTO {table} WITH OPTIONS ({options}) AS {stream.query}"


def _build_drop(stream: Stream, explanation: str, differences: Diff) -> Change:
    title = f"drop stream {stream.name}{explanation}"
    return _build_stream_change(stream, "drop", title, f"DROP STREAM {stream.quoted_name}", differences)


def _build_option_change(stream: Stream, name: str, value: str, differences: Diff) -> Change:
    sql = f"ALTER STREAM {stream.quoted_name} SET OPTIONS ({name} = {quote_literal(value)})"
    return _build_stream_change(stream, name, f"stream {stream.name}: {name} = {value}", sql, differences)


def _build_stream_change(stream: Stream, part: str, title: str, sql: str, differences: Diff) -> Change:
    change_id = f"stream/{stream.name}"
    diff = {f"{change_id} {name}".strip(): sides for name, sides in differences.items()}
    return Change(f"{change_id}/{part}".rstrip("/"), title, sql, diff=diff)


def _normalize_stream_query(stream: Stream, run_query: RunQuery) -> str:
    """Ask the engine to parse the declared query, and return it in the engine's notation. Raise InputError if it has an error."""
    rows = parse_in_engine(stream.query, run_query)
    if "error" in rows:
        raise InputError("query", f"the query of stream {stream.name} has an error: {rows['error']}")
    return _remove_clauses_added_by_engine(rows["sql"])


def _remove_clauses_added_by_engine(query: str) -> str:
    """Remove what the engine adds when it stores a query: the schema `public`, and the condition 1 = 1."""
    return re.sub(r" WHERE 1 = 1(?= GROUP BY |$)", "", re.sub(r"( FROM [^ .]+)\.public\.", r"\1.", query, count=1))
