# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds definitions that the engine keeps, but would not create again.

The engine lets users drop or rename a function, table or column that a default, view, trigger, procedure or schedule
still names, and change the type of a column that an expression or a foreign key uses. EXPLAIN tells whether such a definition works, and changes nothing.
"""

from __future__ import annotations

import re
import typing as t
from dataclasses import replace
from functools import cache, partial

from ..._common.errors import Reason, TaskError
from ..._sql.objects.change import quote_identifier
from ..._sql.table_names import list_table_names
from ..reconnecting_session import REFUSAL_REASONS, RetryingSession
from ..refusals import ignore_failures
from .altered_tables import make_creatable, remove_mismatched_parents
from .catalogue import Catalogue
from .items import FOREIGN_KEY, IDENTIFIER, Item, remove_quotes, split_identifiers

# A default with a function or a cast. A constant fits each type to which its column can be altered.
_DEFAULT = re.compile(rf"^(\t({IDENTIFIER}) (\S+) (?:NOT )?NULL) DEFAULT (.*?(?:\(|::).*?)(?=,?$)", re.MULTILINE)
_EXPRESSION = re.compile(r" CHECK \(|\) STORED")
_TABLE_IS_GONE = re.compile(r"works: (?!column ).*does not exist")
_COMPUTED = re.compile(rf"^\t({IDENTIFIER}) .*? NULL.*? AS (\(.*\)) STORED,?$", re.MULTILINE)
_CHANGING_TYPE = re.compile(r"DECIMAL\(|TIME|BYTES|VARBYTES")  # a default may not fit it, or a column is altered to it
_TYPES_OF_INSERT = {"TIMESTAMP": "TIMESTAMP(6)", "TIMESTAMPTZ": "TIMESTAMPTZ(6)"}
_COMMA_IN_SCHEMA = (
    "a restore cannot create it in a schema whose name has a comma. The rows of a table are saved: "
    "restore it into another schema with the option tables"
)
_PROCEDURE_NAME = re.compile(r'(?<=^CREATE PROCEDURE )(?:"[^"]*"|[^"(])+')


def find_broken_definitions(session: RetryingSession, catalogue: Catalogue) -> dict[str, str]:
    """Return the names of the definitions that no longer work, with the reasons."""
    tables = list(map(make_creatable, catalogue.tables))
    problems = remove_broken_defaults(session, tables, catalogue)[1] | _find_broken_foreign_keys(session, tables)
    problems |= {item.display_name: _COMMA_IN_SCHEMA for item in catalogue.items if "," in item.schema}
    problems |= remove_mismatched_parents(tables)[1]
    for view in (item for item in catalogue.items if item.kind == "view"):
        problems[f"view {view.display_name}"] = _find_problem(session, view.database, view.schema, view.create)
    for program in catalogue.programs:
        if program.kind == "schedule":  # EXPLAIN does not take every statement that a schedule can run
            problems[program.display_name] = _find_problem(
                session, "system", "public", program.create, (Reason.NOT_FOUND,)
            )
        elif program.kind in ("trigger", "procedure"):
            # EXPLAIN refuses the name of an existing procedure before it looks at the statements.
            create = _PROCEDURE_NAME.sub(quote_identifier("kaiwudb.kubernetes trial"), program.create)
            problems[program.display_name] = _find_problem(session, program.databases[0], program.schema, create)
    return {name: problem for name, problem in problems.items() if problem}


def remove_broken_defaults(
    session: RetryingSession, items: t.Iterable[Item], catalogue: Catalogue
) -> tuple[list[Item], dict[str, str]]:
    """Return the items without the defaults that the engine refuses, and the names of these with the reasons."""
    find_problem = cache(partial(_find_problem, session, "system", "public"))
    saved = {(item.database, item.schema, item.name) for item in catalogue.items}
    broken = {}

    def find_missing_sequence(table: Item, default: str) -> str:
        """EXPLAIN does not look for the sequence of nextval, which DROP SCHEMA drops with the column that owns it."""
        for name in list_table_names(default) if "nextval(" in default else ():
            candidates = table.resolve_table_name(name)
            if saved.isdisjoint(candidates):
                problems = [find_problem(f"SELECT 1 FROM {quote_identifier(*each)}") for each in candidates]
                if all(problems):
                    return problems[0]
        return ""

    def remove_if_broken(table: Item, match: re.Match[str]) -> str:
        definition, column, column_type, default = match.groups()
        if problem := find_problem(f"SELECT ({default}):::{column_type}") or find_missing_sequence(table, default):
            broken[f"default of column {remove_quotes(column)} of {table.display_name}"] = problem
        return definition if problem else match[0]

    mended = [
        replace(item, create=_DEFAULT.sub(partial(remove_if_broken, item), item.create))
        if item.kind == "table" and not item.series
        else item
        for item in items
    ]
    return mended, broken


def find_unreadable_tables(session: RetryingSession, catalogue: Catalogue) -> dict[Item, str]:
    """Return the tables that no query can read, because a CHECK or a computed column is broken, with the reasons."""
    problems = {
        table: _find_problem(session, table.database, table.schema, f"SELECT * FROM {table.sql_name}")
        for table in catalogue.tables
        if _EXPRESSION.search(table.create) or any(column.computed for column in table.columns)
    }
    # A table that was dropped or renamed just now can still be read as of the backup's moment.
    return {table: problem for table, problem in problems.items() if problem and not _TABLE_IS_GONE.search(problem)}


def find_stale_computed_columns(session: RetryingSession, catalogue: Catalogue, previous: Catalogue) -> dict[str, str]:
    """Return the computed columns whose values a restore changes, because it computes them anew, with the reason.

    Only ALTER makes values stale. So a table is searched only if its definition is new, or it had such values before.
    """
    known = {table.id: table.create for table in previous.tables}
    stale = {}
    for table in catalogue.tables:
        for column, expression in _COMPUTED.findall(table.create):
            title = f"values of computed column {remove_quotes(column)} of {table.display_name}"
            used = [each for each in table.columns if each.name in expression and _CHANGING_TYPE.match(each.type)]
            if not used or (known.get(table.id) == table.create and title not in previous.left_out):
                continue
            restored = ", ".join(
                f"{name}::STRING::{_TYPES_OF_INSERT.get(each.type, each.type)} AS {name}" if each in used else name
                for each in table.columns
                for name in [quote_identifier(each.name)]
            )
            query = f"SELECT 1 FROM (SELECT {restored} FROM {table.sql_name}) WHERE {column} IS DISTINCT FROM {expression} LIMIT 1"
            with ignore_failures(*REFUSAL_REASONS):
                if session.run_sql(query):
                    stale[title] = "ALTER has changed what they were computed from; a restore computes them anew"
    return stale


def _find_broken_foreign_keys(session: RetryingSession, tables: t.Sequence[Item]) -> dict[str, str]:
    """Return the foreign keys whose columns have other types than those that they reference, with the reasons."""
    find_problem = cache(partial(_find_problem, session, "system", "public"))
    by_name = {(table.database, table.schema, table.name): table for table in tables}
    problems = {}

    def list_types(table: Item, columns: str) -> list[str]:
        types = {column.name: column.type for column in table.columns}
        return [types[name] for name in split_identifiers(columns) if name in types]

    for table in tables:
        for statement in table.alter:
            key = FOREIGN_KEY.search(statement)
            if key and (other := by_name.get(t.cast("tuple[str, str, str]", list_table_names(statement)[-1]))):
                for own, referenced in zip(list_types(table, key[1]), list_types(other, key[2]), strict=False):
                    if own != referenced and find_problem(f"SELECT (NULL::{own}):::{referenced}"):
                        problem = f"its column has the type {own}, and the referenced one {referenced}"
                        problems[f"foreign key of {table.display_name}: {statement}"] = problem
    return problems


def _find_problem(
    session: RetryingSession, database: str, schema: str, statement: str, reasons: t.Container[str] = REFUSAL_REASONS
) -> str:
    """Return why the engine would refuse a statement; an empty text if it would not, or if it cannot tell."""
    try:
        session.run_in_database(database, (schema, "public"), f"EXPLAIN {statement}")
    except TaskError as error:
        if error.reason not in (*REFUSAL_REASONS, Reason.EXISTS):
            raise
        cannot_explain = error.reason == Reason.UNSUPPORTED or "syntax error" in error.msg
        if error.reason in reasons and not cannot_explain:
            return f"it no longer works: {error.msg}"
    return ""
