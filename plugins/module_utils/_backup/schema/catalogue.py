# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The definitions of everything in a cluster as of one moment: databases, tables, users and privileges."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from typing import Any, TypeVar

from ..._common.errors import InputError, Reason, TaskError
from ..._common.wording import join_first_few
from ..._engine.profiles import READ_ONLY_SETTING
from ..._sql import login_rules
from ..._sql.objects import settings
from ..._sql.objects.change import quote_identifier, quote_identifiers, quote_literal
from ..._sql.table_names import list_table_names
from . import descriptors, functions_and_triggers
from .functions_and_triggers import StoredProgram
from .items import IDENTIFIER, Column, Item, Rows, RunQuery, group_rows_by_columns
from .table_statements import add_missing_quotes, complete_series_create_statement, has_all_series_clauses

T = TypeVar("T")

SYSTEM_NAMES = ("system", "information_schema", "pg_catalog", "kwdb_internal", "pg_extension")
# The definition of a column whose default is a text, with all clauses that may follow the default.
_DEFAULT = re.compile(
    r"^(\t.*? NULL DEFAULT )('.*')((?: ENCODE \w+)?(?: COMPRESS \w+(?: LEVEL \w+)?)?,?)$", re.MULTILINE
)
_MATERIALIZED = re.compile(rf"^(CREATE MATERIALIZED VIEW {IDENTIFIER} )\({IDENTIFIER}(?:, {IDENTIFIER})*\) AS ")
# Increase this when the result of `read_tables_views_and_sequences` changes, so that no backup reuses older results.
_DEFINITIONS_FORMAT = "4"
# Settings that belong to a single cluster or release, and are not saved.
_SETTINGS_OF_ONE_CLUSTER = (
    "version",
    "cluster.secret",
    "cluster.preserve_downgrade_option",
    "diagnostics.reporting.enabled",
    READ_ONLY_SETTING,
)
NO_PAST = "time series can only be read as they are now"  # stored in `left_out`, and compared


@dataclass(frozen=True)
class SavedDatabase:
    """A database in a backup."""

    name: str
    comment: str = ""
    series: str = ""  # options of a time series database, such as `retentions 0s partition interval 10d`
    schemas: tuple[str, ...] = ()  # except public; earlier releases did not save them


@dataclass(frozen=True)
class Catalogue:
    """The content of a cluster without its rows."""

    databases: tuple[SavedDatabase, ...] = ()
    items: tuple[Item, ...] = ()
    left_out: dict[str, str] = field(default_factory=dict)  # what the backup does not contain, and why
    users: Rows = field(default_factory=list)  # as `_read_users` returns them
    grants: Rows = field(default_factory=list)  # as `_read_grants` returns them
    zones: Rows = field(default_factory=list)  # as `_read_zone_configurations` returns them
    settings: Rows = field(default_factory=list)  # as `read_cluster_settings` returns them
    programs: tuple[StoredProgram, ...] = ()
    mark: str = ""  # the result of `_query_checksum_of_definitions`; empty if the definitions cannot be reused

    @property
    def tables(self) -> list[Item]:
        return [item for item in self.items if item.kind == "table"]

    @property
    def has_current_format(self) -> bool:
        return self.mark.partition(" ")[0] == _DEFINITIONS_FORMAT

    @property
    def left_out_warnings(self) -> list[str]:
        return [f"not in the backup: {name} ({explanation})" for name, explanation in self.left_out.items()]

    def leave_out(self, tables: Mapping[Item, str]) -> Catalogue:
        """Return the catalogue without these tables, their privileges and their zones. The values are the reasons."""
        names = {(table.database, table.schema, table.name) for table in tables}
        return replace(
            self,
            items=tuple(item for item in self.items if item not in tables),
            left_out=self.left_out | {f"table {table.display_name}": why for table, why in tables.items()},
            grants=[row for row in self.grants if (row["database"], row["schema"], row["table"]) not in names],
            zones=[row for row in self.zones if names.isdisjoint(list_table_names(row["target"]))],
            mark="" if tables else self.mark,  # the next backup must not take these definitions for complete
        )


def parse_catalogue(data: dict[str, Any]) -> Catalogue:
    """Create a Catalogue from its JSON form in a backup, and ignore unknown fields.

    Add to its field `left_out` what the release that made the backup did not save.
    """
    items = [
        _build_dataclass_from_dict(
            Item,
            item
            | {"create": add_missing_quotes(_correct_text_defaults(item["create"], {})), "key": tuple(item["key"])}
            | {key: tuple(map(add_missing_quotes, item[key])) for key in ("alter", "validate")}
            | {"columns": tuple(_build_dataclass_from_dict(Column, column) for column in item["columns"])},
        )
        for item in data["items"]
    ]
    unsaved = []
    if "programs" not in data:
        unsaved.append("functions, procedures, triggers, audits, streams and schedules")
    if any(item.series and item.kind == "table" and not has_all_series_clauses(item.create) for item in items):
        unsaved.append("tag indexes, hash points and partitions of time series")
    explanation = "an earlier release made this backup, and did not save them"
    fields_read = {
        "databases": tuple(
            _build_dataclass_from_dict(SavedDatabase, database | {"schemas": tuple(database.get("schemas", ()))})
            for database in data["databases"]
        ),
        "items": tuple(items),
        "left_out": data["left_out"] | dict.fromkeys(unsaved, explanation),
        "programs": functions_and_triggers.parse_stored_programs(data.get("programs", ())),
    }
    return _build_dataclass_from_dict(Catalogue, data | fields_read)


def _build_dataclass_from_dict(dataclass_type: Callable[..., T], values: dict[str, Any]) -> T:
    """Create a dataclass from a dictionary, and ignore keys that it has no field for."""
    names = {declared.name for declared in fields(dataclass_type)}  # type: ignore[arg-type]
    return dataclass_type(**{name: value for name, value in values.items() if name in names})


def read_catalogue(
    run_query: RunQuery,
    database_names: Sequence[str] | None,
    tables: Sequence[str] | None,
    include_passwords: bool,
    is_past_moment: bool = False,
    previous_catalogue: Catalogue = Catalogue(),
) -> Catalogue:
    """Read the definitions of databases, tables, users, privileges, zones and settings from the cluster.

    Raise TaskError if a database or table does not exist (not_found), or if a table is being changed (schema_change).

    Args:
        database_names: None for all databases.
        tables: Read only these tables, written as `DATABASE.TABLE`, and no functions, triggers or other programs.
        is_past_moment: Whether the user has chosen a past moment. Time series cannot be read as of the past. So they
            are left out, or refused with an InputError if `database_names` or `tables` names them.
        previous_catalogue: That of an earlier backup of the same release. It is reused if no definition has changed.
    """
    rows = run_query("SHOW DATABASES WITH COMMENT")
    existing = {row["database_name"]: row for row in rows if row["database_name"] not in SYSTEM_NAMES}
    selected_names = list(dict.fromkeys(table.partition(".")[0] for table in tables)) if tables else database_names
    for name in selected_names or ():
        if name not in existing:
            raise _build_not_found_error("database", name, existing)
    left_out: dict[str, str] = {}
    databases: list[SavedDatabase] = []
    items: list[Item] = []
    checksum = _query_checksum_of_definitions(run_query)
    unchanged_databases = (
        {database.name for database in previous_catalogue.databases} if previous_catalogue.mark == checksum else set()
    )
    for name, row in existing.items():
        if selected_names is not None and name not in selected_names:
            continue
        is_series = row["engine_type"] == "TIME SERIES"
        if is_series and is_past_moment:
            if selected_names is not None:
                problem = f"database {name} has time series, which cannot be read as of the past"
                raise InputError("as_of", f"{problem}. Leave this option out, or choose other databases.")
            left_out[name] = NO_PAST
            continue
        if name in unchanged_databases:
            database_items = [
                _add_current_value_if_sequence(run_query, item)
                for item in previous_catalogue.items
                if item.database == name
            ]
        else:
            database_items = read_tables_views_and_sequences(run_query, name, is_series)
        if tables:
            database_items = _select_tables_or_raise(
                database_items, [table for table in tables if table.partition(".")[0] == name]
            )
        if is_series:
            databases.append(SavedDatabase(name, row["comment"] or "", read_time_series_options(run_query, name)))
        else:
            databases.append(SavedDatabase(name, row["comment"] or "", schemas=_read_schemas(run_query, name)))
        items += database_items
    for view in (item for item in items if item.is_materialized_view):
        left_out[f"rows of materialized view {view.display_name}"] = "a restore computes them anew"
    saved_names = sorted(database.name for database in databases)
    programs = () if tables else functions_and_triggers.read_stored_programs(run_query, saved_names, items, left_out)
    return Catalogue(
        tuple(databases),
        tuple(items),
        left_out,
        _read_users(run_query, include_passwords),
        _read_grants(run_query, databases),
        _read_zone_configurations(run_query),
        read_cluster_settings(run_query),
        programs,
        checksum,
    )


def _build_not_found_error(object_kind: str, name: str, existing: Iterable[str]) -> TaskError:
    existing_names = join_first_few(sorted(existing), 10) or "none"
    explanation = f"there is no {object_kind} {name}. Nothing was written. These exist: {existing_names}."
    return TaskError(explanation, Reason.NOT_FOUND, resumable=False)


def _query_checksum_of_definitions(run_query: RunQuery) -> str:
    """Return a checksum of the definitions and comments of all tables, views and sequences.

    This is cheaper than reading the definitions. That takes about a second for each database, because the engine also
    generates the definitions of 300 tables of its own (KWDB 3.2.1).
    """
    comment = "concat(type::STRING, ' ', object_id::STRING, ' ', sub_id::STRING, ' ', \"comment\")"
    sources = {"system.descriptor": "descriptor::STRING", "system.comments": comment}
    checksums = [
        run_query(f"SELECT xor_agg(md5({expression})::BYTES)::STRING AS mark FROM {table}")[0]["mark"] or ""
        for table, expression in sources.items()
    ]
    return " ".join((_DEFINITIONS_FORMAT, *checksums))


def read_time_series_options(run_query: RunQuery, database: str) -> str:
    """Return the retention time and the partition interval of a time series database, as SQL."""
    text = run_query(f"SHOW CREATE DATABASE {quote_identifier(database)}")[0]["create_statement"]
    return " ".join(re.findall(r"(?:retentions|partition interval) \w+", text, re.IGNORECASE))


def _read_schemas(run_query: RunQuery, database: str) -> tuple[str, ...]:
    rows = run_query(f"SELECT schema_name FROM {quote_identifier(database)}.information_schema.schemata")
    names = {row["schema_name"] for row in rows} - {"public", *SYSTEM_NAMES}
    return tuple(sorted(name for name in names if not name.startswith("pg_temp")))


def read_tables_views_and_sequences(run_query: RunQuery, database: str, is_series: bool) -> list[Item]:
    """Read the definitions of all tables, views and sequences in a database.

    Raise TaskError (schema_change) if one is being changed.
    """
    quoted_database = quote_identifier(database)
    rows = run_query(
        f"SELECT table_schema, table_name, column_name, kwdb_sql_type, is_hidden, is_generated, column_default "
        f"FROM {quoted_database}.information_schema.columns"
        f" WHERE table_catalog = {quote_literal(database)} AND table_schema NOT LIKE 'pg_temp%'"
        f" AND table_schema NOT IN ({', '.join(map(quote_literal, SYSTEM_NAMES))}) ORDER BY ordinal_position"
    )
    column_rows = group_rows_by_columns(rows, "table_schema", "table_name")
    primary_keys = _read_primary_keys(run_query, quoted_database)
    items = []
    rows = run_query(
        "SELECT schema_name, descriptor_id, descriptor_type, descriptor_name, state, create_nofks, alter_statements, validate_statements "
        f"FROM {quoted_database}.kwdb_internal.create_statements "
        f"WHERE database_name = {quote_literal(database)} AND schema_name NOT LIKE 'pg_temp%' ORDER BY descriptor_id"
    )
    series = descriptors.read_descriptors(run_query, [row["descriptor_id"] for row in rows if is_series])
    for row in rows:
        item_columns = column_rows.get((row["schema_name"], row["descriptor_name"]), [])
        columns = tuple(map(_build_column, item_columns))
        defaults = {column["column_name"]: column["column_default"] or "" for column in item_columns}
        text_defaults = {name: default for name, default in defaults.items() if default.startswith("e'")}
        create = correct_create_statement(row, columns, text_defaults)
        if is_series and row["descriptor_type"] == "table":
            create = complete_series_create_statement(create, series[row["descriptor_id"]])
            ids = {column["name"]: column.get("id", 0) for column in series[row["descriptor_id"]].get("columns", ())}
            columns = tuple(replace(column, id=ids.get(column.name, 0)) for column in columns)
        item = Item(
            database,
            row["schema_name"],
            row["descriptor_name"],
            row["descriptor_type"],
            row["descriptor_id"],
            create,
            tuple(row["alter_statements"] or ()),
            tuple(row["validate_statements"] or ()),
            columns,
            primary_keys.get(row["descriptor_id"], ()),
            is_series,
            database_id=series.get(row["descriptor_id"], {}).get("parentId", 0),
        )
        if row["state"] != "PUBLIC":
            raise TaskError(
                f"a schema change of {item.display_name} is running ({row['state'].lower()}). Nothing was written. "
                "Run again when SHOW JOBS shows that it has ended.",
                Reason.SCHEMA_CHANGE,
            )
        items.append(_add_current_value_if_sequence(run_query, item))
    return descriptors.complete_statements(run_query, items)


def _build_column(row: Mapping[str, Any]) -> Column:
    return Column(row["column_name"], row["kwdb_sql_type"], row["is_hidden"] == "YES", row["is_generated"] == "YES")


def _add_current_value_if_sequence(run_query: RunQuery, item: Item) -> Item:
    """Return a sequence together with its current value, which the backup saves. Return tables and views unchanged."""
    if item.kind != "sequence":
        return item
    state = run_query(f"SELECT last_value, is_called FROM {item.sql_name}")[0]
    return replace(item, value=state["last_value"], called=state["is_called"])


def correct_create_statement(definition: dict[str, Any], columns: Sequence[Column], defaults: Mapping[str, str]) -> str:
    """Return the statement that creates an item, with mistakes of the engine corrected.

    The engine writes text defaults with escape sequences in lower case and without their prefix `e`
    (pkg/sql/sqlbase/structured.go, SQLString, of KWDB 3.2.1). For a materialized view it also lists a hidden column,
    and then refuses its own statement.

    Args:
        definition: A row of `kwdb_internal.create_statements`.
        defaults: The correct text defaults with escape sequences, by column.
    """
    text = _correct_text_defaults(definition["create_nofks"], defaults)
    visible_columns = quote_identifiers(column.name for column in columns if not column.hidden)
    return _MATERIALIZED.sub(lambda match: f"{match[1]}({visible_columns}) AS ", text, count=1)


def _correct_text_defaults(create_statement: str, defaults: Mapping[str, str]) -> str:
    """Correct the text defaults with escape sequences in a CREATE TABLE, see `correct_create_statement`.

    Backups of earlier releases do not have the correct defaults. Then only add the missing prefix `e`.
    """
    defaults_by_line_start = {
        f"\t{spelling} ": default for name, default in defaults.items() for spelling in (name, quote_identifier(name))
    }

    def correct_default(match: re.Match[str]) -> str:
        before, printed_default, rest = match.groups()
        default = next((default for start, default in defaults_by_line_start.items() if before.startswith(start)), "")
        return before + (default or ("e" if "\\" in printed_default else "") + printed_default) + rest

    return _DEFAULT.sub(correct_default, create_statement)


def _read_primary_keys(run_query: RunQuery, quoted_database: str) -> dict[int, tuple[str, ...]]:
    """Return the columns of each primary key, by table id.

    Omit keys with a descending column, because they cannot be compared as a whole.
    """
    primary = {
        (row["descriptor_id"], row["index_id"])
        for row in run_query(
            f"SELECT descriptor_id, index_id, index_type FROM {quoted_database}.kwdb_internal.table_indexes"
        )
        if row["index_type"] == "primary"
    }
    key_columns = [
        row
        for row in run_query(
            f"SELECT descriptor_id, index_id, column_type, column_name, column_direction FROM {quoted_database}.kwdb_internal.index_columns"
        )
        if row["column_type"] == "key" and (row["descriptor_id"], row["index_id"]) in primary
    ]
    return {
        table: tuple(column["column_name"] for column in columns)
        for table, columns in group_rows_by_columns(key_columns, "descriptor_id").items()
        if all(column["column_direction"] == "ASC" for column in columns)
    }


def _select_tables_or_raise(items: list[Item], tables: Sequence[str]) -> list[Item]:
    existing = {item.display_name: item for item in items if item.kind == "table"}
    for table in tables:
        if table not in existing:
            raise _build_not_found_error("table", table, existing)
    return [existing[table] for table in tables]


def _read_users(run_query: RunQuery, include_passwords: bool) -> Rows:
    """Read all users and roles except root and admin, with their options and memberships."""
    options = group_rows_by_columns(run_query("SELECT username, option, value FROM system.role_options"), "username")
    roles = group_rows_by_columns(run_query("SHOW GRANTS ON ROLE"), "member")
    return [
        {
            "name": row["username"],
            "role": row["isRole"],
            "options": {option["option"]: option["value"] for option in options.get(row["username"], ())},
            "member_of": sorted(role["role_name"] for role in roles.get(row["username"], ())),
            "admin_of": sorted(role["role_name"] for role in roles.get(row["username"], ()) if role["is_admin"]),
            **({"hash": row["hash"]} if include_passwords else {}),
        }
        for row in run_query(
            'SELECT username, "isRole", "hashedPassword"::STRING AS hash FROM system.users ORDER BY username'
        )
        if row["username"] not in ("root", "admin")
    ]


def _read_grants(run_query: RunQuery, databases: Sequence[SavedDatabase]) -> Rows:
    """Read all privileges on these databases, their schemas and tables, except those of root and admin."""
    grants: dict[tuple[str, str, str, str], list[str]] = {}
    for database, schemas in sorted((saved.name, saved.schemas) for saved in databases):
        prefixes = [quote_identifier(database), *(quote_identifier(database, schema) for schema in schemas)]
        for target in (f"DATABASE {prefixes[0]}", *(f"TABLE {prefix}.*" for prefix in prefixes)):
            for row in run_query(f"SHOW GRANTS ON {target}"):
                table = row.get("table_name") or ""
                if row["grantee"] not in ("root", "admin") and row["schema_name"] not in SYSTEM_NAMES:
                    is_on_database = not table and row["schema_name"] == "public"  # it is listed for each schema
                    key = (row["grantee"], database, "" if is_on_database else row["schema_name"], table)
                    grants.setdefault(key, []).append(row["privilege_type"])
    return [
        {"grantee": user, "database": database, "schema": schema, "table": table, "privileges": sorted(set(privileges))}
        for (user, database, schema, table), privileges in grants.items()
    ]


def _read_zone_configurations(run_query: RunQuery) -> Rows:
    """Read the zone configurations, as the SQL statements that set them."""
    return [
        {"target": row["target"], "sql": row["raw_config_sql"]}
        for row in run_query("SELECT target, raw_config_sql FROM kwdb_internal.zones")
        if row["raw_config_sql"]
    ]


def read_cluster_settings(run_query: RunQuery, *, secret: bool = False) -> Rows:
    """Read either the public or the secret cluster settings, except those that cannot be copied to another cluster."""
    return [
        {"name": row["name"], "value": login_rules.remove_block(row["value"])}
        for row in run_query("SELECT name, value FROM system.settings ORDER BY name")
        if row["name"] not in _SETTINGS_OF_ONE_CLUSTER and settings.is_secret_setting(row["name"]) == secret
    ]
