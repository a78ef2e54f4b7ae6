# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Compares users, databases and other SQL objects with the inventory, and changes them.

Their present state is always read from the database. Only passwords that the collection has generated are stored
elsewhere: by user name, in the Secret `NAME-users`.
"""

from __future__ import annotations

import functools
import secrets
import typing as t
from dataclasses import replace

from ..._common.errors import InputError, Reason, Refusal, TaskError
from ..._kube.secrets import decode_secret, explain_undecodable_values
from ..._sql.errors import SqlError
from ..._sql.login import open_admin_session
from ..._sql.objects import declared, password_hashes, streams, users
from ..._sql.objects.change import Change, RunQuery, refuse_unconfirmed_deletion
from ..._sql.objects.declared import warn_of_unknown_login_databases
from ..._sql.pods import list_database_pods
from ..._sql.psycopg_session import import_psycopg
from ..._sql.table_names import list_table_names
from ..context.context import Context
from ..context.objects import refuse_foreign_name
from ..plan.maintenance import STORE_DEAD_SETTING
from ..plan.rollout import list_outdated_pods
from ..plan.step import Step
from ..plan.step_kinds import Kind, Trait, parse_step_id
from ..spec import manifests
from ..spec.certificates import APP_USER
from ..state.login_secrets import LoginSecrets, read_login_secrets
from .part import Part


def plan_sql_objects(ctx: Context, logins: LoginSecrets) -> tuple[list[Change], t.Sequence[users.User]]:
    """Return the changes that bring the SQL objects to their declared state, and the users with their passwords.

    If the database does not answer, one change stands for all. Raise Refusal if psycopg is needed but missing.
    """
    desired = declared.parse_declared_objects(ctx.spec.values)
    if desired == declared.DeclaredObjects() and not _list_logins_without_password(ctx, logins):
        return [], ()
    if ctx.observed.is_silent:
        changes = [Change("declared", "users, databases and other objects, as soon as the database answers", "")]
    else:
        run_query = _build_cached_query_function(ctx)
        changes, desired, _new_passwords = _plan_changes(ctx, run_query, logins, _list_open_constraints(ctx))
    if changes:
        try:
            import_psycopg()
        except SqlError as error:
            cause = f"psycopg is missing, which is needed for users, databases, grants, settings and zones: {error}"
            raise Refusal(cause, error.reason, resumable=False) from error
    return changes, desired.users


def _list_open_constraints(ctx: Context) -> tuple[str, ...]:
    """Return the beginnings of the zone constraints that a node may meet which this run adds or restarts."""
    spec = ctx.spec
    if spec.replicas <= ctx.observed.replicas and not list_outdated_pods(spec, ctx.observed):
        return ()
    own_arguments = str([spec.extra_args, spec.pod_overrides])
    if "--locality" in own_arguments or "attrs" in own_arguments:
        return ("+",)
    return ("+region=", "+zone=")


def read_users_with_passwords(ctx: Context, logins: LoginSecrets) -> t.Sequence[users.User]:
    """Return the declared users with the passwords that are in force."""
    run_query = _build_cached_query_function(ctx)
    desired = _list_desired_objects(ctx, run_query, logins)
    return desired.with_passwords(_read_or_generate_passwords(ctx, desired.users, run_query, logins)[0]).users


def _list_logins_without_password(ctx: Context, logins: LoginSecrets) -> set[str]:
    """Return the users whose login Secrets were made while the cluster was insecure."""
    all_texts = map(logins.texts_of, logins.own if ctx.spec.is_secure else ())
    return {texts.get("user", "") for texts in all_texts if "password" not in texts}


def _list_desired_objects(ctx: Context, run_query: RunQuery, logins: LoginSecrets) -> declared.DeclaredObjects:
    """Return the declared objects, and the users that are left out now but need a password for their login Secret."""
    desired = declared.parse_declared_objects(ctx.spec.values)
    left_out = _list_logins_without_password(ctx, logins) - {user.name for user in desired.users}
    existing = left_out and left_out.intersection(users.read_password_hashes(run_query))
    return replace(desired, users=(*desired.users, *map(users.User, sorted(existing))))


def warn_of_missing_objects(ctx: Context) -> list[str]:
    """Return a warning for each stream that waits for a table, and for each login whose database is missing."""
    if ctx.observed.is_silent:
        return []
    desired, run_query = declared.parse_declared_objects(ctx.spec.values), _build_cached_query_function(ctx)
    missing_tables = streams.find_missing_tables_by_stream(desired.streams, run_query)
    advice = "create these tables, then run deploy again"
    warnings = [f"stream {name} waits for {tables}: {advice}." for name, tables in missing_tables.items()]
    return warnings + warn_of_unknown_login_databases(desired, run_query)


def _build_cached_query_function(ctx: Context) -> RunQuery:
    """Return a function that runs a query once and returns its rows. Before the cluster exists, it simulates one."""
    if not ctx.observed.initialized:
        return declared.answer_query_as_new_cluster
    return functools.cache(lambda statement: ctx.engine.run_queries(statement)[0])


def apply_sql_changes(ctx: Context, steps: t.Sequence[Step], omitted_options: t.Collection[str] = ()) -> None:
    """Bring SQL objects to their declared state. Plan again first, because the database may have changed."""
    from .streams import wait_until_tables_are_readable

    current_step = steps[0].id
    has_changed_nodes = any(parse_step_id(done).has(Trait.STOPS_STREAMS) for done in ctx.handover.steps)
    if has_changed_nodes and any(step.subject.startswith("stream/") for step in steps):
        queries = [stream.query for stream in declared.parse_declared_objects(ctx.spec.values).streams]
        wait_until_tables_are_readable(
            ctx, {table for query in queries for table in list_table_names(query)}, current_step
        )
    try:
        pods = list_database_pods(list(ctx.refresh_pods().values()))
        with open_admin_session(ctx.client, ctx.names, pods) as session:
            logins = read_login_secrets(ctx.client, ctx.spec, ctx.observed)
            run_query = functools.cache(session.read_text_rows)
            changes, _desired, new_passwords = _plan_changes(ctx, run_query, logins, omitted_options=omitted_options)
            refuse_unconfirmed_deletion(changes, ctx.spec.confirm, ctx.spec.name)
            _store_passwords(ctx, new_passwords)  # first, because with a lost password nobody could log in
            for change in changes:
                ctx.raise_if_lock_lost()
                current_step = f"sql/{change.id}"
                session.apply_change(change)
                ctx.report_progress(change.title)
    except SqlError as error:
        remedy = "Earlier steps were done. Correct the cause, or wait until the database answers, and run again."
        raise TaskError(f"{current_step}: {error}", error.reason, remedy, step=current_step) from error


def store_passwords_for_secure_cluster(ctx: Context) -> None:
    """Generate passwords for the declared users of an insecure cluster. Later, one without may have a certificate."""
    if ctx.spec.is_secure and ctx.spec.values.get("users") and not ctx.observed.is_silent:
        declared_users = declared.parse_declared_objects(ctx.spec.values).users
        logins = read_login_secrets(ctx.client, ctx.spec, ctx.observed)
        _store_passwords(
            ctx, _read_or_generate_passwords(ctx, declared_users, _build_cached_query_function(ctx), logins)[1]
        )


def _store_passwords(ctx: Context, new_passwords: t.Mapping[str, str]) -> None:
    if new_passwords:
        stored_passwords = {**ctx.observed.decoded_secret_data(ctx.names.users), **new_passwords}
        ctx.client.apply(manifests.build_secret(ctx.spec, ctx.names.users, stored_passwords))
        ctx.refresh_objects()
        user_names, secret_name = ", ".join(sorted(new_passwords)), ctx.names.users
        ctx.report_progress(f"generated a password for {user_names} and stored it in Secret {secret_name}")


def _plan_changes(
    ctx: Context,
    run_query: RunQuery,
    logins: LoginSecrets,
    open_constraints: tuple[str, ...] = (),
    omitted_options: t.Collection[str] = (),
) -> tuple[list[Change], declared.DeclaredObjects, dict[str, str]]:
    """Return the SQL changes, the declared objects with their passwords, and the newly generated passwords by user.

    Streams that wait for a table are left out.
    """
    desired = replace(_list_desired_objects(ctx, run_query, logins), **dict.fromkeys(omitted_options, ()))
    desired = desired.without_streams_that_lack_tables(run_query)
    if ctx.observed.journal.window:  # a maintenance has changed this setting, and restores it at its end
        desired = replace(desired, settings=tuple(item for item in desired.settings if item.name != STORE_DEAD_SETTING))
    passwords, new_passwords = _read_or_generate_passwords(ctx, desired.users, run_query, logins)
    desired = desired.with_passwords(passwords | new_passwords)
    users_of_earlier_steps = (APP_USER,) if ctx.spec.is_secure else ()
    changes = desired.plan_changes(run_query, users_of_earlier_steps, open_constraints=open_constraints)
    return changes, desired, new_passwords


def _read_or_generate_passwords(
    ctx: Context, declared_users: t.Sequence[users.User], run_query: RunQuery, logins: LoginSecrets
) -> tuple[dict[str, str], dict[str, str]]:
    """Return the passwords that were read from Secrets, and those that were generated for new users, both by user."""
    passwords, new_passwords = {}, {}
    stored_passwords = ctx.observed.decoded_secret_data(ctx.names.users)
    for user in declared_users:
        has_password = user.password is not None or user.password_secret
        if has_password and not ctx.spec.is_secure:
            raise InputError("users", f"{user.name} has a password, but an insecure cluster checks none; leave it out")
        if has_password and user.name == APP_USER:
            namespace, secret_name = ctx.names.namespace, ctx.names.app
            patch = f"""kubectl -n {namespace} patch secret {secret_name} -p '{{"stringData":{{"password":"NEW"}}}}'"""
            problem = f"the password of the built-in user app comes from Secret {secret_name}; leave it out here"
            raise InputError("users", f"{problem}. To change it, run {patch}, then deploy")
        if user.password_secret:
            stored_hash = users.read_password_hashes(run_query).get(user.name, "")
            passwords[user.name] = _read_password_from_secret(ctx, user, stored_hash)
        elif user.password:
            stored_hash = users.read_password_hashes(run_query).get(user.name, "")
            passwords[user.name] = password_hashes.strip_final_newline(user.password, stored_hash)
        elif user.needs_generated_password and ctx.spec.is_secure and user.name != APP_USER:
            if user.name in stored_passwords:
                passwords[user.name] = stored_passwords[user.name]
                continue
            hashes = users.read_password_hashes(run_query)
            # An existing user may have a password already, or log in with a certificate. A login Secret needs one.
            has_login = user.secret or user.name in _list_logins_without_password(ctx, logins)
            was_insecure = ctx.observed.stored_options.get("security") == "insecure"
            if user.name not in hashes or ((has_login or was_insecure) and not hashes[user.name]):
                new_passwords[user.name] = secrets.token_urlsafe(24)
    if new_passwords and not stored_passwords and not ctx.observed.secret_denied:
        refuse_foreign_name(ctx, "Secret", ctx.names.users)
    return passwords, new_passwords


def _read_password_from_secret(ctx: Context, user: users.User, stored_hash: str) -> str:
    """Return the password in the user's `password_secret`. `stored_hash` is the hash that the database has now."""
    namespace, (secret_name, key) = ctx.names.namespace, user.password_secret or ("", "")
    secret = ctx.client.get("Secret", secret_name, namespace)
    if decoding_problem := explain_undecodable_values(secret).get(key):
        raise InputError("users", f"{user.name}: {key} in Secret {secret_name} {decoding_problem}")
    password = password_hashes.strip_final_newline(decode_secret(secret).get(key, ""), stored_hash)
    max_bytes = password_hashes.MAX_PASSWORD_BYTES
    if len(password.encode()) > max_bytes and not password_hashes.is_hash_of_password(password, stored_hash):
        problem = f"has more than {max_bytes} bytes, and the database would ignore the rest; choose a shorter one"
        raise InputError("users", f"{user.name}: the password in Secret {secret_name} {problem}")
    if not password:
        cause = f"Secret {secret_name} in namespace {namespace} has no key {key} with the password of {user.name}"
        remedy = f"Create it: kubectl -n {namespace} create secret generic {secret_name} --from-literal={key}=…"
        raise Refusal(cause, Reason.SECRET_MISSING, remedy, resumable=False)
    return password


PARTS = {
    Kind.SQL: [Part(apply_sql_changes)],
}
