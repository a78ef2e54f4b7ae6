# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Functions, procedures, triggers, audits, streams and schedules in a backup. The code calls all of them programs.

The engine stores the statements of procedures and triggers. For the others it stores only properties, from which this
module creates the statements.
"""

from __future__ import annotations

import json
import re
import typing as t
from dataclasses import dataclass

from ..._common.log import log_ignored_error
from ..._engine import lua_functions
from ..._sql.errors import SqlError
from ..._sql.objects.change import quote_identifier, quote_literal
from ..._sql.table_names import list_table_names
from ..._sql.tokens import SplitError
from ..reconnecting_session import REFUSAL_REASONS
from .items import Item, RunQuery, format_object_name, group_rows_by_columns

# A restore creates functions first, and then the other kinds in this order.
PASSIVE_KINDS = ("procedure", "trigger", "audit")
ACTIVE_KINDS = ("stream", "schedule")  # they read and write rows by themselves

_ORDER = re.compile(r'( FOR EACH ROW )(?:FOLLOWS|PRECEDES) (?:"(?:[^"]|"")+"|\S+)')
_QUOTED_NAME = re.compile(r'"(?:[^"]|"")+"')
# Types of function arguments, by the engine's number. Text types also have a length.
_TYPES = (
    "TIMESTAMP", "INT2", "INT4", "INT8", "FLOAT4", "FLOAT8", "BOOL", "CHAR", "BYTES", "NCHAR", "VARCHAR", "NVARCHAR",
)  # fmt: skip
_PROCEDURE_PRIVILEGES = {1: "ALL", 3: "DROP", 4: "GRANT", 10: "EXECUTE"}  # by their bits in a descriptor
_AFTER_FAILURE = {"RETRY_SCHED": "reschedule", "RETRY_SOON": "retry", "PAUSE_SCHED": "pause"}
_WHILE_RUNNING = {"WAIT": "wait", "NO_WAIT": "start", "SKIP": "skip"}


@dataclass(frozen=True)
class StoredProgram:
    """A function, procedure, trigger, audit, stream or schedule."""

    kind: str  # function, or one of PASSIVE_KINDS and ACTIVE_KINDS
    name: str
    databases: tuple[str, ...]  # that it uses, its own first; empty: it belongs to the whole cluster
    create: str  # the CREATE statement; of a schedule: the statement that it runs
    rest: str = ""  # of a schedule: the end of its CREATE statement
    then: tuple[str, ...] = ()  # statements to run after it is created
    schema: str = "public"
    grants: tuple[tuple[str, str], ...] = ()  # of a procedure: user and privilege

    @property
    def display_name(self) -> str:
        """The program's name in messages, such as `procedure shop.pay`."""
        return f"{self.kind} {format_object_name(self.databases[0] if self.databases else '', self.schema, self.name)}"

    @property
    def statements_after_creation(self) -> tuple[str, ...]:
        """`then`, after an audit has its saved name: CREATE stores the quotes that a name needs, and RENAME does not."""
        if self.kind != "audit" or _QUOTED_NAME.fullmatch(self.name):
            return self.then
        name = quote_identifier(self.name)
        return (f"ALTER AUDIT IF EXISTS {quote_identifier(name)} RENAME TO {name}", *self.then)

    def is_trigger_of(self, table: Item) -> bool:
        is_same_schema = self.databases == (table.database,) and self.schema == table.schema
        return self.kind == "trigger" and is_same_schema and self.name.startswith(f"{table.name}.")


def parse_stored_programs(rows: t.Iterable[dict[str, t.Any]]) -> tuple[StoredProgram, ...]:
    """Create functions, triggers and other programs from the dictionaries in a backup."""
    programs = []
    for row in rows:
        lists: dict[str, t.Any] = {name: tuple(row[name]) for name in ("databases", "then")}
        lists["grants"] = tuple(map(tuple, row["grants"]))
        programs.append(StoredProgram(**row | lists))
    return tuple(programs)


def read_stored_programs(
    run_query: RunQuery, databases: t.Sequence[str], items: t.Iterable[Item], left_out: dict[str, str]
) -> tuple[StoredProgram, ...]:
    """Read the functions, procedures, triggers, audits, streams and schedules that belong in a backup.

    `databases` and `items` are the content of the backup. Programs that cannot be read are added to `left_out`.
    """
    rows = run_query("SELECT table_name FROM information_schema.tables WHERE table_schema = 'kwdb_internal'")
    views = {row["table_name"] for row in rows}
    tables = {item.id: item for item in items}
    programs: list[StoredProgram] = []
    if "kwdb_procedures" in views:  # since release 3.0
        programs += _read_functions(run_query, left_out)
        for row in run_query("SELECT name FROM system.user_defined_routine WHERE routine_type NOT IN (1, 2)"):
            left_out[f"routine {row['name']}"] = "this release of the collection does not know its kind"
        comments = {
            row["object_id"]: row["comment"]
            for row in run_query('SELECT object_id, "comment" FROM system.comments WHERE type = 4')
        }
        orphans = _list_procedures_of_dropped_schemas(run_query)
        left_out |= {f"procedure {name}": "its schema was dropped" for name in orphans}
        read_procedures = _read_procedures_from_descriptors if orphans else _read_procedures
        for database in databases:
            programs += read_procedures(run_query, database, comments)
            programs += _read_triggers(run_query, database)
        programs += _read_streams(run_query, tables)
    elif "kwdb_functions" in views:
        for row in run_query("SELECT function_name FROM kwdb_internal.kwdb_functions"):
            left_out[f"function {row['function_name']}"] = (
                "database releases before 3.0 do not show the source code of functions"
            )
    return (*programs, *_read_audits(run_query, tables), *_read_schedules(run_query, databases, left_out))


def read_unsaved_pipes_and_publications(run_query: RunQuery) -> dict[str, str]:
    """Return the names of the cluster's pipes and publications, each with a note that backups do not contain it.

    Commercial releases have them, and KWDB from 3.3 on (KWDB/docs, pipe-sql.md). Other releases answer with an error,
    which ends the transaction and counts among the failed statements. So ask only those that know the keyword.
    """
    left_out: dict[str, str] = {}
    keywords = {row["word"] for row in _read_unless_refused(run_query, "SELECT word FROM pg_get_keywords()")}
    for kind in ("pipe", "publication"):
        is_unknown = keywords and f"{kind}s" not in keywords
        rows = [] if is_unknown else _read_unless_refused(run_query, f"SHOW {kind.upper()}S")
        for row in rows:
            left_out[f"{kind} {row['name']}"] = "backups do not contain it; create it again after a restore"
    return left_out


def _read_unless_refused(run_query: RunQuery, query: str) -> t.Sequence[t.Mapping[str, t.Any]]:
    try:
        return run_query(query)
    except SqlError as error:
        if error.reason not in REFUSAL_REASONS:
            raise
        log_ignored_error()
        return []


def _read_functions(run_query: RunQuery, left_out: dict[str, str]) -> t.Iterator[StoredProgram]:
    """Read the functions, which belong to no database.

    The engine does not store the names of their arguments. Any names will do, because the Lua code declares its own.
    """
    for row in run_query(lua_functions.QUERY):
        function = json.loads(row["about"])
        type_numbers = function["argumentTypes"] + function["returnType"]
        if max(type_numbers) >= len(_TYPES):
            left_out[f"function {row['name']}"] = "it has a type that this release of the collection does not know"
            continue
        lengths = zip(type_numbers, function["typesLength"], strict=True)
        *argument_types, return_type = (
            f"{_TYPES[kind]}({length})" if length else _TYPES[kind] for kind, length in lengths
        )
        arguments = ", ".join(f"a{number} {kind}" for number, kind in enumerate(argument_types, 1))
        create = (
            f"CREATE FUNCTION {quote_identifier(row['name'])} ({arguments}) RETURNS {return_type} LANGUAGE LUA "
            f"BEGIN {quote_literal(function['functionBody'])} END"
        )
        yield StoredProgram("function", row["name"], (), create)


def _read_procedures(run_query: RunQuery, database: str, comments: t.Mapping[int, str]) -> t.Iterator[StoredProgram]:
    """Read the procedures of a database with their privileges. `comments` are by procedure id."""
    quoted_database = quote_identifier(database)
    rows = run_query(
        f"SELECT procedure_schema, procedure_name, grantee, privilege_type FROM {quoted_database}.information_schema.procedure_privileges"
        f" WHERE procedure_catalog = {quote_literal(database)}"  # the view contains all databases
    )
    grants = group_rows_by_columns(rows, "procedure_schema", "procedure_name")
    for row in run_query(
        f"SELECT procedure_id, schema_name, procedure_name, procedure_body FROM {quoted_database}.kwdb_internal.kwdb_procedures ORDER BY procedure_id"
    ):
        schema, name = row["schema_name"], row["procedure_name"]
        then = _format_comment(name, comments.get(row["procedure_id"]))
        privileges = tuple(
            (grant["grantee"], grant["privilege_type"])
            for grant in grants.get((schema, name), ())
            if grant["grantee"] not in ("root", "admin")
        )
        yield StoredProgram(
            "procedure", name, (database,), row["procedure_body"], then=then, schema=schema, grants=privileges
        )


def _format_comment(procedure: str, comment: str | None) -> tuple[str, ...]:
    return (f"COMMENT ON PROCEDURE {quote_identifier(procedure)} IS {quote_literal(comment)}",) if comment else ()


def _list_procedures_of_dropped_schemas(run_query: RunQuery) -> list[str]:
    """Return the procedures that DROP SCHEMA has left. They make the engine's lists of procedures fail (KWDB 3.2.2)."""
    procedures = run_query("SELECT * FROM system.user_defined_routine WHERE routine_type = 1")
    schemas = {row["id"] for row in run_query("SELECT id FROM system.namespace")} if procedures else ()
    return [row["name"] for row in procedures if row["schema_id"] not in schemas]


def _read_procedures_from_descriptors(
    run_query: RunQuery, database: str, comments: t.Mapping[int, str]
) -> t.Iterator[StoredProgram]:
    descriptor = "kwdbdb_internal.pb_to_json('kwbase.sql.sqlbase.ProcedureDescriptor', p.descriptor)::STRING"
    for row in run_query(
        f"SELECT s.name AS schema_name, {descriptor} AS about FROM system.user_defined_routine AS p"
        ' JOIN system.namespace AS d ON d.id = p.db_id JOIN system.namespace AS s ON s.id = p.schema_id AND s."parentID" = d.id'
        f" WHERE p.routine_type = 1 AND d.name = {quote_literal(database)} ORDER BY p.id"
    ):
        procedure = json.loads(row["about"])
        grants = tuple(
            (user["user"], privilege)
            for user in procedure["privileges"]["users"]
            for bit, privilege in _PROCEDURE_PRIVILEGES.items()
            if user["privileges"] >> bit & 1 and user["user"] not in ("root", "admin")
        )
        then = _format_comment(procedure["name"], comments.get(procedure["id"]))
        yield StoredProgram(
            "procedure",
            procedure["name"],
            (database,),
            procedure["procBody"],
            then=then,
            schema=row["schema_name"],
            grants=grants,
        )


def _read_triggers(run_query: RunQuery, database: str) -> list[StoredProgram]:
    """Read the triggers of a database in the order in which they fire.

    Each new trigger fires last. So remove FOLLOWS and PRECEDES, which would name another trigger.
    """
    return [
        StoredProgram(
            "trigger",
            f"{row['table_name']}.{row['trigger_name']}",
            (database,),
            _ORDER.sub(r"\1", row["create_statement"], count=1),
            schema=row["schema_name"],
        )
        for row in run_query(
            f"SELECT schema_name, table_name, trigger_name, create_statement FROM {quote_identifier(database)}.kwdb_internal.kwdb_triggers"
        )
    ]


def _read_streams(run_query: RunQuery, tables: t.Mapping[int, Item]) -> t.Iterator[StoredProgram]:
    """Read the streams that write into one of the tables."""
    for row in run_query(
        "SELECT s.name, s.target_table_id AS target, v.options, v.query FROM system.kwdb_streams AS s"
        " JOIN kwdb_internal.kwdb_streams AS v ON v.name = s.name ORDER BY s.name"
    ):
        if target := tables.get(row["target"]):
            name, saved_options = quote_identifier(row["name"]), json.loads(row["options"])
            # The engine refuses process_history in CREATE STREAM if the table has rows, but accepts it for a stopped stream.
            set_afterwards = [option for option in ("process_history", "enable") if saved_options.get(option) == "on"]
            initial_options = {**saved_options, **dict.fromkeys(set_afterwards, "off")}
            options = ", ".join(f"{option} = {quote_literal(value)}" for option, value in initial_options.items())
            create = f"CREATE STREAM {name} INTO {target.sql_name} WITH OPTIONS ({options}) AS {row['query']}"
            then = tuple(f"ALTER STREAM {name} SET OPTIONS ({option} = 'on')" for option in set_afterwards)
            yield StoredProgram("stream", row["name"], _list_databases_in_statement(create), create, then=then)


def _read_audits(run_query: RunQuery, tables: t.Mapping[int, Item]) -> t.Iterator[StoredProgram]:
    """Read the audits of these tables, and those of the whole cluster."""
    for row in run_query(
        "SELECT audit_name, target_type, target_id, operations, operators, enable FROM kwdb_internal.audit_policies ORDER BY audit_name"
    ):
        target = tables.get(row["target_id"])
        if target or not row["target_id"]:
            name = quote_identifier(row["audit_name"])
            audited_object = row["target_type"] + (f" {target.sql_name}" if target else "")
            users = ", ".join(
                user if user == "ALL" else quote_identifier(user) for user in row["operators"].split(", ")
            )
            then = (f"ALTER AUDIT {name} ENABLE",) if row["enable"] else ()
            # CREATE AUDIT stores a name with its quotes, but ALTER AUDIT takes it as it is stored.
            written = row["audit_name"] if _QUOTED_NAME.fullmatch(row["audit_name"]) else name
            create = f"CREATE AUDIT {written} ON {audited_object} FOR {row['operations']} TO {users}"
            yield StoredProgram("audit", row["audit_name"], (target.database,) if target else (), create, then=then)


def _read_schedules(
    run_query: RunQuery, databases: t.Sequence[str], left_out: dict[str, str]
) -> t.Iterator[StoredProgram]:
    """Read the users' schedules whose statement names one of these databases, or no database at all."""
    as_json = "kwdbdb_internal.pb_to_json('kwbase.jobs.jobspb.{}', {})::STRING"
    for row in run_query(
        f"SELECT schedule_name AS name, schedule_expr AS times, next_run IS NULL AS paused, {as_json.format('ExecutionArguments', 'execution_args')} AS runs,"
        f" {as_json.format('ScheduleDetails', 'schedule_details')} AS rules"
        " FROM system.scheduled_jobs WHERE executor_type = 'scheduled-sql-executor' ORDER BY name"
    ):
        statement, rules = json.loads(row["runs"])["args"]["statement"], json.loads(row["rules"])
        try:
            used_databases = _list_databases_in_statement(statement)
        except SplitError as error:  # the engine accepts a statement that this parser cannot split
            left_out[f"schedule {row['name']}"] = f"its statement cannot be read: {error}"
            continue
        if not used_databases or set(used_databases) & set(databases):
            rest = (
                f"RECURRING {quote_literal(row['times'])} WITH SCHEDULE OPTIONS on_execution_failure = {quote_literal(_AFTER_FAILURE[rules['onError']])},"
                f" on_previous_running = {quote_literal(_WHILE_RUNNING[rules['wait']])}"
            )
            then = (f"PAUSE SCHEDULE {quote_identifier(row['name'])}",) if row["paused"] else ()
            yield StoredProgram("schedule", row["name"], used_databases, statement, rest, then)
        else:
            existing = {database["database_name"] for database in run_query("SHOW DATABASES")} - {"system"}
            if existing.isdisjoint(used_databases):
                left_out[f"schedule {row['name']}"] = f"it uses {used_databases[0]}, which is no database of users"


def _list_databases_in_statement(statement: str) -> tuple[str, ...]:
    return tuple(dict.fromkeys(name[0] for name in list_table_names(statement) if len(name) > 1))
