# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_sql` runs SQL statements, over the wire protocol or the engine's command line."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import replace
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from .._cluster.context.guard import Guard, warn_of_change_during_pause, warn_of_other_database
from .._cluster.spec.names import Names
from .._cluster.state.no_cluster import refuse_missing_or_stopped_cluster
from .._common.call import ModuleCall
from .._common.errors import Reason
from .._common.log import suppress
from .._common.paths import parse_local_path, refuse_unwritable_path
from .._common.private_file import open_private_file
from .._common.times import format_utc
from .._common.wording import pluralize, user_option_name
from .._engine.engine import Engine, build_pod_command_runner
from .._engine.profiles import PROFILES
from .._kube.client import Client
from .._kube.connection_options import AUTH_ARGS, read_connection_options
from .._sql.command_line_session import CommandLineSession
from .._sql.errors import SqlError
from .._sql.login import open_admin_session, open_logged_in_session
from .._sql.migrations.files import Migration, read_folder
from .._sql.migrations.first_run import parse_baseline
from .._sql.migrations.history import TABLE, History
from .._sql.migrations.placeholders import Placeholders
from .._sql.migrations.run import MigrationRun
from .._sql.pods import DatabasePod, list_database_pods
from .._sql.psycopg_session import import_psycopg
from .._sql.result_rows import RowCollector
from .._sql.run import StatementReport, StatementRequest, run_statements
from .._sql.script import Statements, parse_script, read_statements
from .._sql.session import Login, Outcome, Session
from .discreet_module import iterate_nested_texts
from .module import CLUSTER_ARGUMENTS, ArgumentSpec, Module, Result

ARGUMENTS: ArgumentSpec = {
    **CLUSTER_ARGUMENTS,
    "pod": {"type": "str"},
    "query": {"type": "raw"},
    "src": {"type": "path", "aliases": ["file"]},
    "migrations": {"type": "path"},
    "baseline": {"type": "raw"},
    "placeholders": {"type": "dict", "no_log": True},
    "positional_args": {"type": "list", "elements": "raw", "no_log": True},
    "named_args": {"type": "dict", "no_log": True},
    "unless": {"type": "str"},
    "database": {"type": "str"},
    "login_user": {"type": "str", "aliases": ["user"]},
    "login_password": {"type": "str", "no_log": True, "aliases": ["password"]},
    "tls": {
        "type": "dict",
        "options": {
            "mode": {"type": "str", "choices": ["require", "verify-ca", "verify-full"]},
            "ca_cert": {"type": "path"},
            "client_cert": {"type": "path"},
            "client_key": {"type": "path", "no_log": False},
        },
    },
    "transport": {"type": "str", "choices": ["wire", "exec"], "default": "wire"},
    "single_transaction": {"type": "bool", "default": False},
    "statement_timeout": {"type": "int", "default": 300},
    "connect_timeout": {"type": "int", "default": 10},
    "max_rows": {"type": "int", "default": 1000},
    "result_file": {"type": "path"},
    "result_format": {"type": "str", "choices": ["jsonl", "csv"], "default": "jsonl"},
}


def build_statement_request(params: dict[str, Any], check_mode: bool) -> StatementRequest:
    """Return the statements that the module's options ask for. Raise SqlError (input) if an option is not valid."""
    if params["query"] is None and params["src"] is None:
        others = f"a file in {user_option_name('src')}, or a folder in {user_option_name('migrations')}"
        raise _build_input_error("query", f"must be given, or {others}")
    statements = read_statements(params["query"], params["src"])
    arguments = params["positional_args"] if params["positional_args"] is not None else params["named_args"]
    if arguments is not None and len(statements) != 1:
        raise SqlError(Reason.INPUT, f"arguments need exactly one statement, but there are {len(statements)}")
    _refuse_invalid_options(params)
    _refuse_impossible_transactions(params, statements)
    unless = [replace(query, number=0) for query in parse_script([params["unless"] or ""], user_option_name("unless"))]
    if len(unless) > 1:
        raise _build_input_error("unless", "must be one query")
    return StatementRequest(statements, arguments, next(iter(unless), None), params["single_transaction"], check_mode)


def _refuse_invalid_options(params: dict[str, Any]) -> None:
    for option in ("positional_args", "named_args", "login_password", "tls", "single_transaction", "migrations"):
        if params[option] and params["transport"] == "exec":
            raise _build_input_error(option, "needs transport: wire; the database's command line does not support it")
    for option, minimum in (("statement_timeout", 0), ("connect_timeout", 1), ("max_rows", 0)):
        if params[option] < minimum:
            raise _build_input_error(option, f"{params[option]} is too small; use {minimum} or more")


def _refuse_impossible_transactions(params: dict[str, Any], statements: Statements, file: str = "") -> None:
    if params["transport"] == "wire" and not params["single_transaction"]:
        return
    for statement in statements:
        name = f"statement {statement.number} ({statement.keyword}){file and f' of {file}'}"
        if params["single_transaction"] and (statement.is_transaction_control or statement.sets_cluster_setting):
            raise _build_input_error("single_transaction", f"{name} cannot run in a transaction; run it on its own")
        if params["transport"] == "exec" and statement.ends_transaction:
            raise _build_input_error("transport", f"with exec each statement has its own session, so {name} needs wire")


def _build_input_error(option: str, problem: str) -> SqlError:
    return SqlError(Reason.INPUT, f"{user_option_name(option)}: {problem}")


def build_login(params: dict[str, Any]) -> Login:
    tls = params["tls"] or {}
    return Login(
        database=params["database"] or "defaultdb",
        user=params["login_user"] or "root",
        password=params["login_password"] or None,
        connect_timeout=params["connect_timeout"],
        tls_mode=tls.get("mode") or ("verify-ca" if tls.get("ca_cert") else "require"),
        tls_ca=tls.get("ca_cert"),
        tls_cert=tls.get("client_cert"),
        tls_key=tls.get("client_key"),
    )


def list_running_pods_or_fail(
    client: Client, names: Names, pod: str | None = None, password: str | None = None
) -> list[DatabasePod]:
    """Return the cluster's running pods, ready ones first; only one if `pod` is its name or ordinal.

    Raise SqlError if none runs, or if a password is given for an insecure cluster, and TaskError without a cluster.
    """
    pods, _version = client.list("Pod", names.namespace, labels=names.pod_selector)
    pods_to_ask = list_database_pods(pods, pod)
    if not pods_to_ask:
        if not pods:
            refuse_missing_or_stopped_cluster(client, names)
        problem = f"no running pod {pod}" if pod else "no running pod"
        location = f"cluster {names.name} in namespace {names.namespace}"
        raise SqlError(Reason.NO_POD, f"{problem} of {location} ({len(pods)} pods in all)")
    if password and any(target.insecure for target in pods_to_ask):
        explanation = f"cluster {names.name} is insecure and has no passwords; leave this option out"
        raise SqlError(Reason.SECURITY, f"{user_option_name('login_password')}: {explanation}")
    return pods_to_ask


def run_statements_in_cluster(client: Client, params: dict[str, Any], request: StatementRequest) -> StatementReport:
    """Run the statements in a pod of the cluster, over a SQL connection or with the database's command line."""
    login, names = build_login(params), Names(params["name"], params["namespace"])
    pods, timeout = list_running_pods_or_fail(client, names, params["pod"], login.password), params["statement_timeout"]

    @contextmanager
    def open_wire_session(target: DatabasePod) -> Iterator[Session]:
        with open_logged_in_session(client, names, target, login, statement_timeout=timeout) as session:
            session.run_internal_sql("SET extra_float_digits = 3")  # by default, the database rounds floats
            yield session

    def open_session(target: DatabasePod) -> AbstractContextManager[Session]:
        if params["transport"] == "wire":
            return open_wire_session(target)
        engine = Engine(
            PROFILES["kwdb"],  # the pod's own command names binary, port and certificates
            build_pod_command_runner(client, names.namespace, target.container),
            [target.pod],
            certs_dir=target.certs_dir,
            binary=target.binary,
            sql_port=target.port,
        )
        return nullcontext(CommandLineSession(engine, login, statement_timeout=timeout))

    return run_statements(open_session, pods, request)


def outcome_to_dict(outcome: Outcome) -> Result:
    return {
        "statement": outcome.number,
        "tag": outcome.tag,
        "rowcount": outcome.count,
        "columns": [{"name": name, "type": kind} for name, kind in outcome.columns],
    }


def build_module_result(report: StatementReport, check_mode: bool) -> Result:
    last = report.last_result_with_rows
    rows = (last and last.rows) or []
    several = sum(outcome.rows is not None for outcome in report.outcomes) > 1
    results = [
        outcome_to_dict(outcome) | ({"rows": outcome.rows} if several and outcome.rows is not None else {})
        for outcome in report.outcomes
    ]
    shown = last or (report.outcomes[-1] if report.outcomes else None)
    return {
        "msg": f"{report.pod}: {summarize_outcomes(report, check_mode)}",
        "changed": report.changed,
        "pod": report.pod,
        "rows": rows,
        "rowcount": shown.count if shown else 0,
        "columns": outcome_to_dict(last)["columns"] if last else [],
        "truncated": bool(last and last.count > len(rows)),
        "results": results,
        **({"omitted_results": report.omitted_outcomes} if report.omitted_outcomes else {}),
        "skipped_by_unless": report.skipped,
        **({"unjudged": report.unjudged} if check_mode else {}),
    }


def summarize_outcomes(report: StatementReport, check_mode: bool) -> str:
    """Summarize what the statements did for the module's message, such as `CREATE TABLE, 3 rows`."""
    if report.skipped:
        return "nothing was run, because unless returned a row"
    first_five = report.outcomes[:5]
    parts = [(item.tag or "done") if item.rows is None else pluralize(item.count, "row") for item in first_five]
    if len(report.outcomes) > 5:
        parts.append(f"and {len(report.outcomes) + report.omitted_outcomes - 5} more")
    if check_mode:
        parts.append("would change something" if report.changed else "would change nothing")
    if report.unjudged:
        parts.append(
            f"{pluralize(report.unjudged_count, 'statement')} only parsed, from number {report.unjudged[0]} on"
        )
    return ", ".join(parts) or "done"


def _explain_missing_shell_quotes(error: SqlError, params: Mapping[str, Any]) -> str:
    """Return a hint if a syntax error is in a query of one word, because the shell has cut off the rest; else ""."""
    query = str(params["query"] or "").strip()
    is_cut_off = error.reason == Reason.SYNTAX and len(query.split()) == 1
    return f". The query is only {query!r}: are the inner quotes missing on the command line?" if is_cut_off else ""


def _mask_statement_arguments(error: SqlError, params: Mapping[str, Any]) -> SqlError:
    """Mask the arguments, which may be passwords, where the database's message repeats them.

    Short ones stay, because they would also mask parts of other words.
    """
    texts = [text for text in iterate_nested_texts([params["positional_args"], params["named_args"]]) if len(text) > 5]

    def mask(message: str) -> str:
        for text in sorted(texts, key=len, reverse=True):
            message = message.replace(text, "********")
        return message

    detail, hint = error.detail and mask(error.detail), error.hint and mask(error.hint)
    return replace(error, message=mask(error.message), detail=detail, hint=hint)


class _NoRows(Exception):
    """Ends the block of a result file without writing the file."""


@contextmanager
def _open_collector(params: dict[str, Any], check_mode: bool) -> Iterator[RowCollector]:
    if check_mode or not params["result_file"]:
        yield RowCollector(params["max_rows"])
        return
    with suppress(_NoRows), open_private_file(params["result_file"], "result_file") as file:
        yield RowCollector(params["max_rows"], file, is_csv=params["result_format"] == "csv")


def _run_statements(module: AnsibleModule, params: dict[str, Any]) -> Result:
    request = build_statement_request(params, module.check_mode)
    if params["transport"] == "wire":
        import_psycopg()
    client = Client(read_connection_options(module))
    with _open_collector(params, module.check_mode) as collector:
        report = run_statements_in_cluster(client, params, replace(request, collector=collector))
        result = build_module_result(report, module.check_mode) | {"server": client.server}
        for notice in report.notices:
            module.warn(notice)
        if collector.file and not report.last_result_with_rows:
            module.warn(f"no statement has returned rows, so {params['result_file']} was not written")
            raise _NoRows
        if collector.file:
            result["result_file"] = params["result_file"]
        elif result["truncated"]:
            advice = f"set {user_option_name('result_file')} to get all"
            module.warn(f"only {params['max_rows']} of {result['rowcount']} rows are returned; {advice}")
    if result["changed"]:
        warn_of_change_during_pause(client, Names(params["name"], params["namespace"]), module.warn)
    return result


def _migrate(module: AnsibleModule, params: dict[str, Any], call: ModuleCall) -> Result:
    _refuse_invalid_options(params)
    login = build_login(params)
    baseline = parse_baseline(params["baseline"])
    placeholders = Placeholders.parse(params["placeholders"] or {}).add_built_in(
        database=login.database,
        defaultschema="public",
        table=TABLE,
        user=login.user,
        timestamp=format_utc(time_format="%F %T"),
    )
    folder = read_folder(params["migrations"], placeholders)
    import_psycopg()
    client = Client(read_connection_options(module))
    names = Names(params["name"], params["namespace"])
    pods = list_running_pods_or_fail(client, names, params["pod"], login.password)

    def build_request(migration: Migration) -> StatementRequest:
        statements = migration.read_statements()
        _refuse_impossible_transactions(params, statements, migration.name)
        return StatementRequest(statements, None, None, params["single_transaction"], collector=RowCollector(0))

    open_session = partial(open_admin_session, client, names, pods, login, params["statement_timeout"])
    with open_session() as session:
        warn_of_other_database(client, names, session.read_text_rows, module.warn)
    run = MigrationRun(History(login.database), open_session, build_request, Guard(client, names, call), call, baseline)
    return run.migrate(folder) | {"server": client.server}


def run_module(module: AnsibleModule, call: ModuleCall) -> Result:
    params = dict(module.params)
    if params["result_file"]:
        params["result_file"] = parse_local_path("result_file", params["result_file"])
        refuse_unwritable_path("result_file", params["result_file"])  # before any statement runs
    try:
        return _run_statements(module, params) if params["migrations"] is None else _migrate(module, params, call)
    except SqlError as error:
        error.file = params["src"]
        hint = _explain_missing_shell_quotes(error, params)
        raise _mask_statement_arguments(error, params).to_task_error(hint) from None


_NOT_WITH_MIGRATIONS = ("query", "src", "positional_args", "named_args", "unless", "result_file")
_EXCLUSIVE = [
    ("query", "src"),
    ("positional_args", "named_args"),
    *(("migrations", name) for name in _NOT_WITH_MIGRATIONS),
    *((name, other) for name in ("baseline", "placeholders") for other in ("query", "src")),
]
MODULE = Module(
    {**AUTH_ARGS, **ARGUMENTS},
    run_module,
    rules={"mutually_exclusive": _EXCLUSIVE},
    result_without_cluster={"rows": [], "rowcount": 0, "columns": [], "results": []},
)
