# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Restores everything except tables and rows: users, privileges, zones, settings, functions, triggers and the like."""

from __future__ import annotations

import re
import typing as t
from dataclasses import replace
from graphlib import TopologicalSorter

from ..._common.errors import Reason, TaskError
from ..._common.log import log_ignored_error
from ..._engine.durability import COMBINED_LOGS, SYNC_FILES, WAL_LEVEL, Mode, find_mode_of_level, voids_durability
from ..._sql.objects import grants, settings, users
from ..._sql.objects.change import quote_identifier, quote_literal
from ..._sql.objects.declared import answer_query_as_new_cluster
from ..._sql.objects.grants import PRIVILEGES, Grant
from ..._sql.objects.password_hashes import decode_password_hash
from ..._sql.objects.settings import Setting
from ..._sql.objects.users import User
from ..._sql.psycopg_session import WireSession
from ..._sql.table_names import list_table_names
from ..format.backup_files import Backup
from ..reconnecting_session import RetryingSession, execute_sql
from ..refusals import catch_and_record_refusal, ignore_failures
from ..schema import functions_and_triggers
from ..schema.functions_and_triggers import PASSIVE_KINDS, StoredProgram
from ..schema.items import Item, Rows
from .restore_plan import RestorePlan, parse_first_identifier, replace_database_names

_UNQUOTED_TIME = re.compile(r"(?<=^ts_merge\.days = )(\w.*)$")
_PLACEMENT = re.compile(r"(constraints|lease_preferences) = (e?')(.*)")
_ONE_REPLICA = "\tnum_replicas = 1,\n"
INCLUDE = ("users", "grants", "zones", "settings")
_DEDUP_RULE = "ts.dedup.rule"  # decides what becomes of rows with the same time and device
# The engine allows the first only while there is no time series table (set_cluster_setting.go of KWDB 3.2.1).
_BEFORE_TABLES = (COMBINED_LOGS, _DEDUP_RULE)


def restore_settings_needed_before_tables(session: RetryingSession, plan: RestorePlan) -> None:
    """Restore the cluster settings on which tables and rows depend.

    If the database refuses one, `restore_users_and_settings` reports that later.
    """
    chosen, _unsafe = _choose_settings(session, plan)
    _apply_cluster_settings(session, [setting for setting in chosen if setting.name in _BEFORE_TABLES])


def restore_rule_for_duplicates(session: RetryingSession, backup: Backup) -> None:
    """Give a cluster that gets no other settings the one without which it would drop rows."""
    saved = [Setting(row["name"], row["value"]) for row in backup.catalogue.settings if row["name"] == _DEDUP_RULE]
    _apply_cluster_settings(session, saved)


def restore_users_and_settings(session: RetryingSession, plan: RestorePlan) -> dict[str, str]:
    """Restore users, privileges, settings, zones, procedures, triggers and the like. Return what failed, and why.

    Call it after the rows are compared, so that no trigger fires for them. It does not change existing users.
    """
    catalogue = plan.backup.catalogue
    hashes = users.read_password_hashes(session.query_as_text)
    existing = {name for name in hashes if name}
    saved_users = catalogue.users if "users" in plan.include else []
    left_out: dict[str, str] = {}
    for row in _sort_roles_before_members([user for user in saved_users if user["name"] not in existing]):
        with catch_and_record_refusal(left_out, f"user {row['name']}"):
            _create_user(session, row)
            existing.add(row["name"])
    # Before the grants, because a new procedure inherits those of its database.
    left_out |= create_stored_programs(session, plan, PASSIVE_KINDS)
    left_out |= {
        f"password of {user['name']}": "the user already existed, with another password or none"
        for user in saved_users
        if user["name"] in hashes and decode_password_hash(user.get("hash")) not in ("", hashes[user["name"]])
    }
    if "grants" in plan.include:
        left_out |= grant_privileges(session, plan, existing | {"public"})
    chosen, unsafe = _choose_settings(session, plan)
    left_out |= unsafe | _apply_cluster_settings(session, chosen)
    if "zones" in plan.include:
        for row in _list_zones_to_restore(catalogue.zones):
            if sql := correct_zone_statement(_build_zone_statement(row, plan.databases)):
                with catch_and_record_refusal(left_out, f"zone of {row['target']}"):
                    session.run_sql(sql)
    return left_out


def _choose_settings(session: RetryingSession, plan: RestorePlan) -> tuple[list[Setting], dict[str, str]]:
    """Return the cluster settings to restore, and those that are left out for safety, with the reasons."""
    rows = plan.backup.catalogue.settings if "settings" in plan.include else []
    # The durability of the target decides these two.
    saved = [Setting(row["name"], row["value"]) for row in rows if row["name"] not in (SYNC_FILES, WAL_LEVEL)]
    unsafe = [setting for setting in saved if voids_durability(setting.name, setting.value)]
    if not unsafe or (mode := _read_durability(session)) is Mode.FAST:
        return saved, {}
    why = f"a crash could lose acknowledged rows, although the durability is {mode}"
    left_out = {f"cluster setting {setting.name}": f"with {setting.value}, {why}" for setting in unsafe}
    return [setting for setting in saved if setting not in unsafe], left_out


def _read_durability(session: RetryingSession) -> Mode:
    rows = session.query_as_text(f"SELECT value FROM system.settings WHERE name = '{WAL_LEVEL}'")
    return find_mode_of_level(rows[0]["value"] if rows else None)


def _apply_cluster_settings(session: RetryingSession, desired: t.Sequence[Setting]) -> dict[str, str]:
    """Set cluster settings. Return the refused ones with their errors.

    The database may refuse a setting until another one is set, for example one of two limits. So try refused ones again
    as long as others succeed.
    """
    refused: dict[str, str] = {}
    for change in settings.plan_setting_changes(desired, session.query_as_text):
        with catch_and_record_refusal(refused, change.setting):
            session.apply_change(change)
    if refused and len(refused) < len(desired):
        return _apply_cluster_settings(session, [setting for setting in desired if setting.name in refused])
    return {f"cluster setting {name}": error_message for name, error_message in refused.items()}


def _list_zones_to_restore(zones: Rows) -> Rows:
    """Omit the single replica that a single node has set for itself, so that a larger cluster keeps its own default."""
    if not any(zone["target"] == "DATABASE system" and _ONE_REPLICA in zone["sql"] for zone in zones):
        return zones
    return [
        {**zone, "sql": zone["sql"].replace(_ONE_REPLICA, "")} if zone["target"] == "RANGE default" else zone
        for zone in zones
    ]


def _build_zone_statement(zone: t.Mapping[str, str], databases: t.Mapping[str, str]) -> str:
    """Return the SQL that restores a zone configuration; an empty text if its database is not restored."""
    kind, _space, name = zone["target"].partition(" ")
    sql = zone["sql"]
    if zone["target"] == "RANGE default":
        return sql
    if kind == "DATABASE":
        renamed = databases.get(parse_first_identifier(name))
        return sql.replace(zone["target"], f"DATABASE {quote_identifier(renamed)}", 1) if renamed else ""
    is_restored = any(table[0] in databases for table in list_table_names(zone["target"]))
    return replace_database_names(sql, databases) if is_restored else ""


def _sort_roles_before_members(saved_users: t.Sequence[dict[str, t.Any]]) -> list[dict[str, t.Any]]:
    rows = {row["name"]: row for row in saved_users}
    names = TopologicalSorter({name: row["member_of"] for name, row in rows.items()}).static_order()
    return [rows[name] for name in names if name in rows]


def _create_user(retrying_session: RetryingSession, saved_user: dict[str, t.Any]) -> None:
    """Create a user with its password and roles in one transaction.

    Otherwise an interrupted run could leave a user without them, and the next run does not change existing users. Each
    user has a separate transaction: one for a thousand users did not end within ten minutes (KWDB 3.2.1).
    """
    name = saved_user["name"]
    statements: list[tuple[str, tuple[str, ...]]] = [
        (change.statement, change.arguments)
        for change in users.plan_user_changes((_convert_saved_user(saved_user),), answer_query_as_new_cluster)
    ]
    if decode_password_hash(saved_user.get("hash")):
        statements.append((format_password_update(name, saved_user["hash"]), ()))
    for role in saved_user.get("admin_of", ()):
        statements.append((f"GRANT {quote_identifier(role)} TO {quote_identifier(name)} WITH ADMIN OPTION", ()))

    def run_in_transaction(session: WireSession) -> None:
        session.begin()
        for text, arguments in statements:
            execute_sql(session, text, arguments)
        session.commit()

    with ignore_failures(Reason.EXISTS):  # the response to COMMIT was lost, or somebody has created the user meanwhile
        retrying_session.run_with_retries(run_in_transaction)


def format_password_update(user: str, saved_hash: str) -> str:
    hashed = f'"hashedPassword" = {quote_literal(saved_hash)}::BYTES'
    return f"UPDATE system.users SET {hashed} WHERE username = {quote_literal(user)}"


def correct_zone_statement(statement: str) -> str:
    """Correct the engine's statement for a zone configuration, so that the engine accepts it.

    The engine writes times without quotes, and empty lists, but refuses both. It takes constraints and lease
    preferences only as YAML, except for partitions, so they get statements of their own. Return "" if the zone sets nothing.
    """
    head, using, rest = statement.partition(" USING\n")
    values = [
        _UNQUOTED_TIME.sub(r"'\1'", value) for value in rest.lstrip().split(",\n\t") if not value.endswith(" = '[]'")
    ]
    if not using:
        return statement
    plain_values = []
    statements = []
    for value in filter(None, values):
        if (match := _PLACEMENT.fullmatch(value)) and head.split()[1] != "PARTITION":
            name, quote, text = match.groups()
            statements.append(f"{head} = {quote}{name}: {text}")
        else:
            plain_values.append(value)
    if plain_values:  # first, because constraints for some of the replicas need num_replicas
        statements.insert(0, f"{head}{using}\t" + ",\n\t".join(plain_values))
    return "; ".join(statements)


def grant_privileges(session: RetryingSession, plan: RestorePlan, existing_users: t.Collection[str]) -> dict[str, str]:
    """Grant the backup's privileges to those users who exist. Return the refused grants with their errors."""
    left_out: dict[str, str] = {}
    catalogue = plan.backup.catalogue
    rows = [row for row in catalogue.grants if row["database"] in plan.databases and row["grantee"] in existing_users]
    in_schemas = [row for row in rows if row["schema"] not in ("", "public")]  # the planner has no grants on schemas
    wanted = [_convert_saved_grant(row, plan.databases[row["database"]]) for row in rows if row not in in_schemas]
    for change in grants.plan_grant_changes(wanted, session.query_as_text):
        with catch_and_record_refusal(left_out, change.title):
            session.apply_change(change)

    def run_grant(database: str, schema: str, statement: str) -> None:
        with catch_and_record_refusal(left_out, statement):
            session.run_in_database(plan.databases[database], (schema,), statement)

    for row in in_schemas:
        schema, user = quote_identifier(row["schema"]), quote_identifier(row["grantee"])
        target = f"TABLE {schema}.{quote_identifier(row['table'])}" if row["table"] else f"SCHEMA {schema}"
        run_grant(row["database"], "public", f"GRANT {', '.join(row['privileges'])} ON {target} TO {user}")
    for program in catalogue.programs:
        for user, privilege in program.grants:
            if program.databases[0] in plan.databases and user in existing_users:
                grant = f"GRANT {privilege} ON PROCEDURE {quote_identifier(program.name)} TO {quote_identifier(user)}"
                run_grant(program.databases[0], program.schema, grant)
    return left_out


def create_stored_programs(session: RetryingSession, plan: RestorePlan, kinds: t.Sequence[str]) -> dict[str, str]:
    """Create the backup's functions, triggers or other programs of these kinds. Return what failed, and why.

    Existing programs are not changed. Programs that belong to no database, except functions, are restored only together
    with the cluster settings.
    """
    left_out = {}
    for program in [saved for kind in kinds for saved in plan.backup.catalogue.programs if saved.kind == kind]:
        restored_databases = [name for name in program.databases if name in plan.databases]
        if not restored_databases and (
            program.databases or (program.kind != "function" and "settings" not in plan.include)
        ):
            continue
        if missing := set(program.databases) - set(restored_databases):
            left_out[program.display_name] = f"it uses a database that is not restored: {', '.join(sorted(missing))}"
            continue
        databases = tuple(plan.databases[name] for name in program.databases)
        renamed = replace(program, databases=databases, create=replace_database_names(program.create, plan.databases))
        database = renamed.databases[0] if renamed.databases else "system"
        create = renamed.create
        if program.kind == "schedule":
            create = f"CREATE SCHEDULE {quote_identifier(program.name)} FOR SQL {quote_literal(create)} {program.rest}"
        try:
            is_created = _create_if_absent(session, database, renamed.schema, create) or program.kind in (
                "procedure",
                "trigger",
            )
            existing = None if is_created or program.kind == "function" else _read_existing_program(session, renamed)
            # An equal one in a restored database was created by an interrupted run, or its response was lost.
            if is_created or (
                existing and databases and (existing.create, existing.rest) == (renamed.create, renamed.rest)
            ):
                for statement in program.statements_after_creation:
                    session.run_in_database(database, (renamed.schema,), statement)
            elif program.kind != "function" and existing != renamed:
                left_out[renamed.display_name] = "the cluster already has one with this name, which was not changed"
        except TaskError as error:
            left_out[renamed.display_name] = error.msg
    return left_out


def _create_if_absent(session: RetryingSession, database: str, schema: str, create_statement: str) -> bool:
    """Run a CREATE statement. Return False if the object exists already."""
    try:
        session.run_in_database(database, (schema,), create_statement)
    except TaskError as error:
        if "already exists" not in error.msg:  # the engine has several SQLSTATEs for this
            raise
        log_ignored_error()
        return False
    return True


def _read_existing_program(session: RetryingSession, wanted: StoredProgram) -> StoredProgram | None:
    """Return the cluster's function, trigger or other program of this kind and name; None if there is none."""
    rows = session.run_sql(
        "SELECT table_id, name, database_name, schema_name FROM kwdb_internal.tables WHERE database_name IS NOT NULL"
    )
    tables = [Item(row["database_name"], row["schema_name"], row["name"], "table", row["table_id"], "") for row in rows]
    programs = functions_and_triggers.read_stored_programs(session.run_sql, wanted.databases, tables, {})
    return next((program for program in programs if (program.kind, program.name) == (wanted.kind, wanted.name)), None)


def _convert_saved_user(saved_user: t.Mapping[str, t.Any]) -> User:
    """Convert a user in a backup to the User from which CREATE USER is planned."""
    options = saved_user["options"]
    flags = tuple(flag for flag in ("NOLOGIN", "CREATEROLE") if flag in options)
    if saved_user["role"] and "NOLOGIN" not in options:  # CREATE ROLE would add it
        flags += ("LOGIN",)
    return User(
        saved_user["name"],
        role=saved_user["role"],
        flags=flags,
        expires=options.get("VALID UNTIL"),
        member_of=tuple(saved_user["member_of"]),
    )


def _convert_saved_grant(saved_grant: t.Mapping[str, t.Any], database: str) -> Grant:
    """Convert privileges in a backup to the Grant from which GRANT statements are planned."""
    privileges = frozenset(PRIVILEGES if "ALL" in saved_grant["privileges"] else saved_grant["privileges"])
    tables = ((saved_grant["schema"], saved_grant["table"]),) if saved_grant["table"] else ()
    return Grant((saved_grant["grantee"],), database, privileges, on_database=not saved_grant["table"], tables=tables)
