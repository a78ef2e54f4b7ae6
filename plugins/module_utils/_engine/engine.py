# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Runs queries and commands of the database engine. All queries about the cluster's state go through it.

If there is a SQL session, queries use that. Everything else runs the engine's command-line program in one of the pods.

A command runs under ``timeout -s KILL N``, because closing an exec stream does not end it, and a forgotten ``init``
could initialise a cluster later. ``node status`` and ``sql`` hang if the cluster has no quorum or is not initialised. Such
a command is killed and, if that is safe, retried in another pod.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field, replace
from typing import TypeVar

from .._common.log import log_ignored_error, log_retry, suppress
from .._kube.client import Client
from .._kube.errors import CONNECTION, EXEC_CUT, EXEC_FAILED, EXEC_TIMEOUT, ExecResult, KubeError
from . import parse, start_script
from .errors import RETRY_IN_OTHER_POD, EngineError, NoSession, find_command_error, was_killed_by_timeout
from .parse import DecommissionReport, InitOutcome, NodeRow, Row
from .profiles import Profile
from .timeouts import AdaptiveTimeout

RunInPod = Callable[[str, Sequence[str], float], ExecResult]  # (pod, argv, seconds) -> result; may raise KubeError
T = TypeVar("T")
_STREAM_MARGIN = 5.0  # seconds by which the exec stream's timeout is longer than the command's


def build_pod_command_runner(client: Client, namespace: str, container: str | Callable[[str], str]) -> RunInPod:
    """Return a function that runs a command in a pod. `container` is a name, or a function that gives it for a pod."""

    def run_in_pod(pod: str, argv: Sequence[str], timeout: float) -> ExecResult:
        name = container if isinstance(container, str) else container(pod)
        return client.exec(namespace, pod, name, argv, timeout=timeout)

    return run_in_pod


@dataclass(eq=False)
class Engine:
    """Queries and commands of one database cluster.

    All methods raise EngineError. They raise KubeError only for failures that concern all pods, such as a missing
    permission or an API server that cannot be reached.
    """

    profile: Profile
    run: RunInPod  # runs a command in a pod; see `build_pod_command_runner`
    pods: Sequence[str] | Callable[[], Sequence[str]] = ()  # names of pods to try, the best first
    _: KW_ONLY  # pylint: disable=disallowed-name
    # Directory in the pods with root's client certificate. None means ``--insecure``.
    certs_dir: str | Callable[[], str | None] | None = None
    binary: str | None = None  # by default the profile's
    sql_port: int | None = None  # by default the profile's
    timeout: float = 10.0  # seconds for one command; after a timeout, the next command gets more
    total_timeout: float = 30.0  # seconds for all attempts of a command in several pods
    # Runs a query over a SQL session. If it raises NoSession, the command line is used from then on.
    query_session: Callable[[str], list[Row]] | None = None
    _last_answering_pod: str | None = field(default=None, init=False)  # it is tried first

    def __post_init__(self) -> None:
        self._adaptive_timeout = AdaptiveTimeout(self.timeout)

    @property
    def uses_sql_session(self) -> bool:
        """Whether queries use a SQL session instead of commands in pods."""
        return self.query_session is not None

    # ---- queries that any pod can answer

    def read_node_status(self, *, pods: Sequence[str] | None = None) -> list[NodeRow]:
        """Read all nodes that the cluster has ever had, including decommissioned ones."""
        schema = self.profile.virtual_schema
        liveness = f"{schema}.gossip_liveness"
        nodes = f"{schema}.gossip_nodes"
        # The engine's command `node status` joins these tables (cli/node.go). Their columns depend on the release.
        rows = self._run_queries_over_session(
            f"SELECT *, extract(epoch FROM now()) AS now FROM {liveness}",  # noqa: S608 - our own words
            f"SELECT * FROM {nodes}",  # noqa: S608
        )
        if rows is not None:
            with self._convert_output_errors("node status"):
                return parse.build_node_rows(*rows)
        arguments = ["node", "status", "--decommission", "--format=csv"]
        return self._run_and_parse_output(arguments, pods, parse.parse_node_status, "node status")

    def run_queries(self, *statements: str, pod: str | None = None) -> list[list[Row]]:
        """Run several queries and return the rows of each, with all values as text. If `pod` is given, ask only that.

        Without a SQL session, one command in a pod runs them all.
        """
        answers = self._run_queries_over_session(*statements) if pod is None else None
        if answers is not None:
            return answers
        separated = [text for statement in statements for text in (_add_limit_all(statement), parse.NEXT)][:-1]
        arguments = ["sql", "--format=csv", *(f"--execute={text}" for text in separated)]
        pods = None if pod is None else [pod]
        return self._run_and_parse_output(
            arguments, pods, lambda text: parse.parse_csv_results(text, len(statements)), "sql"
        )

    def _run_queries_over_session(self, *statements: str) -> list[list[Row]] | None:
        """Run queries over the SQL session; return None if there is no session."""
        if self.query_session is None:
            return None
        try:
            return [self.query_session(statement) for statement in statements]
        except NoSession:
            log_ignored_error()
            self.query_session = None
            return None

    def run_query(self, statement: str, pod: str | None = None) -> list[Row]:
        """Run one query and return its rows; all values are texts. If `pod` is given, only this pod is asked."""
        return self.run_queries(statement, pod=pod)[0]

    def read_setting(self, name: str) -> str:
        """Return the value of a cluster setting as the engine prints it; "" if it has none."""
        rows = self.run_query(f"SHOW CLUSTER SETTING {name}")
        return str(next(iter(rows[0].values()), "") or "") if rows else ""

    def read_settings(self, names: Iterable[str], pod: str | None = None) -> dict[str, str]:
        """Return the values of those cluster settings that this release has. If `pod` is given, ask only that."""
        table = f"{self.profile.virtual_schema}.cluster_settings"
        listed = ", ".join(f"'{name}'" for name in names)
        rows = self.run_query(f"SELECT variable, value FROM {table} WHERE variable IN ({listed})", pod)  # noqa: S608 - our own words
        return {str(row["variable"]): str(row["value"]) for row in rows}

    def run_sql_in_pod(
        self,
        *statements: str,
        database: str | None = None,
        user: str | None = None,
        timeout: float | None = None,
        repeatable: bool = False,
    ) -> ExecResult:
        """Run statements in one session of the command line. Each prints CSV with a header, or its command tag.

        They must not contain secrets, because other processes in the pod can read the arguments. If the outcome is
        unknown, they are retried only if they are ``repeatable``.
        """
        arguments = ["sql", "--format=csv"]
        arguments += [f"--database={database}"] if database else []
        arguments += [f"--user={user}"] if user else []
        arguments += [f"--execute={statement}" for statement in statements]
        return self._run_in_any_pod(arguments, None, timeout=timeout, repeatable=repeatable)

    def read_cluster_id(self, pod: str | None = None) -> str:
        """Return the cluster's UUID. If `pod` is given, only this pod is asked."""
        table = f"{self.profile.virtual_schema}.node_build_info"
        rows = self.run_query(f"SELECT value FROM {table} WHERE field = 'ClusterID'", pod=pod)  # noqa: S608 - our own words
        value = rows[0].get("value") if rows else None
        if not value:
            raise EngineError(
                "output", "the database did not return its cluster id (table node_build_info)", pod or "", "sql"
            )
        return value

    # ---- queries and commands for one certain pod

    def read_node_id(self, pod: str) -> int:
        """Return the id of the database node that runs in this pod."""
        rows = self.run_query("SHOW node_id", pod=pod)
        try:
            return int(str(rows[0]["node_id"]))
        except (LookupError, ValueError):
            raise EngineError("output", f"the answer to SHOW node_id has no node id: {rows!r}", pod, "sql") from None

    def initialize_cluster(self, pod: str) -> tuple[InitOutcome, str]:
        """Initialise the cluster, and return the outcome and the engine's message.

        The command is never retried in another pod, because two of them can make two clusters. If the connection is
        lost or the container has just ended, the outcome is ``not_ready``. Then check whether the cluster is initialised.
        """
        try:
            result = self._exec_with_time_limit(pod, self._build_command_line(["init"]), self._adaptive_timeout.seconds)
        except KubeError as error:
            if error.is_outcome_unknown or _classify_pod_failure(error) == "pod_gone":
                return "not_ready", str(error)
            raise
        outcome = parse.parse_init_outcome(result)
        failure = find_command_error(result)
        if failure and failure.reason in ("binary_missing", "usage", "certificates", "security", "forbidden"):
            raise replace(failure, pod=pod, command="init")
        return outcome, failure.text if failure else parse.INITIALIZED

    def reload_certificates(self, pod: str, files: Mapping[str, str]) -> bool:
        """Make a node load these certificates without a restart. Return False if its pod does not have them yet."""
        argv = start_script.build_reload_command(files)
        result = self._run_in_pod_unchecked(pod, argv, "reload", self._adaptive_timeout.seconds)
        if result.rc not in (0, start_script.CERTIFICATES_LATE):
            cause = result.stderr.strip() or f"reloading the certificates failed with exit code {result.rc}"
            raise EngineError("certificates", cause, pod, "reload")
        return result.rc == 0

    # ---- decommissioning; these commands may be repeated

    def read_decommission_state(self, node_id: int) -> tuple[bool, list[int]]:
        """Return whether a node is being decommissioned, and the ids of the ranges that list it as holding a replica.

        Replicas that are still being copied to the node are not listed, so it may not be empty without any.
        `decommission` counts those, too.
        """
        schema = self.profile.virtual_schema
        number = int(node_id)
        liveness, ranges = self.run_queries(
            f"SELECT decommissioning FROM {schema}.gossip_liveness WHERE node_id = {number}",  # noqa: S608 - our own words
            f"SELECT range_id FROM {schema}.ranges_no_leases AS r JOIN {schema}.kv_store_status AS s "  # noqa: S608
            f"ON s.store_id = ANY (r.replicas) WHERE s.node_id = {number}",
        )
        return any(row["decommissioning"] == "true" for row in liveness), [int(row["range_id"] or 0) for row in ranges]

    def decommission(self, node_ids: Sequence[int], *, pods: Sequence[str] | None = None) -> DecommissionReport:
        """Begin to decommission nodes, without waiting for the end. Repeat the call to see how many replicas are left."""
        result = self._run_node_subcommand("decommission", node_ids, pods, "--wait=none")
        with self._convert_output_errors("node decommission"):
            return parse.parse_decommission_report(result.stdout)

    def recommission(self, node_ids: Sequence[int]) -> None:
        """Undo the decommissioning of nodes, so that they get replicas again."""
        self._run_node_subcommand("recommission", node_ids)

    def drain(self, pod: str, timeout: float) -> None:
        """Let a node give up its leases and its clients until it restarts. It keeps its replicas up to date."""
        self._run_in_any_pod(["node", "drain"], [pod], timeout=timeout)

    def _run_node_subcommand(
        self, verb: str, node_ids: Sequence[int], pods: Sequence[str] | None = None, *flags: str
    ) -> ExecResult:
        if not node_ids:
            raise ValueError(f"node {verb} was called with no node id")
        return self._run_in_any_pod(["node", verb, *map(str, node_ids), *flags, "--format=csv"], pods)

    # ---- running commands

    def _build_command_line(self, arguments: Sequence[str]) -> list[str]:
        # Always name the host, because the container's variables KWBASE_HOST and KWBASE_PORT could change it. Connection
        # flags go before --execute, so that the statement is the last argument.
        at = next((index for index, word in enumerate(arguments) if word.startswith("--execute=")), len(arguments))
        certs_dir = self.certs_dir() if callable(self.certs_dir) else self.certs_dir
        security = f"--certs-dir={certs_dir}" if certs_dir else "--insecure"
        host = f"--host=localhost:{self.sql_port or self.profile.sql_port}"
        return [self.binary or self.profile.binary, *arguments[:at], security, host, *arguments[at:]]

    def _run_in_any_pod(
        self,
        arguments: Sequence[str],
        pods: Sequence[str] | None,
        *,
        timeout: float | None = None,
        repeatable: bool = True,
    ) -> ExecResult:
        """Run a command in the first pod that answers. If a pod fails, and not the command itself, try the next one.

        A command that is not `repeatable` goes to the next pod only if it has certainly not run.
        """
        deadline = time.monotonic() + max(self.total_timeout, self._adaptive_timeout.seconds)
        command = " ".join(word for word in arguments[:2] if not word.startswith("-"))
        last_error: EngineError | None = None
        pods_to_try = self._list_pods_to_try(pods)
        for attempt, pod in enumerate(pods_to_try * 2):
            # Try the pods again only after a lost connection, which only a repeatable command survives.
            is_second_round = attempt >= len(pods_to_try)
            if last_error and (time.monotonic() >= deadline or (is_second_round and last_error.reason != "cut")):
                break
            try:
                began = time.monotonic()
                seconds = timeout or self._adaptive_timeout.seconds
                result = self._run_in_pod_or_raise(pod, self._build_command_line(arguments), command, seconds)
            except EngineError as error:
                last_error = error
                if error.reason == "timeout" and not timeout:
                    self._adaptive_timeout.double_after_timeout()
                may_have_run = error.reason not in ("unreachable", "draining")
                if error.reason not in RETRY_IN_OTHER_POD or (may_have_run and not repeatable):
                    raise
                log_retry()
                continue
            self._last_answering_pod = pod
            self._adaptive_timeout.reset_if_answer_was_quick(time.monotonic() - began)
            return result
        raise last_error or EngineError("no_pod", "no database pod is running", "", command)

    def _list_pods_to_try(self, pods: Sequence[str] | None) -> list[str]:
        """Return the pods to try, first the one that answered last."""
        if pods is None:
            pods = self.pods() if callable(self.pods) else self.pods
        return sorted(pods, key=lambda pod: pod != self._last_answering_pod)

    def _run_in_pod_or_raise(self, pod: str, argv: Sequence[str], command: str, timeout: float) -> ExecResult:
        """Run a command in this pod. Raise EngineError unless it succeeds."""
        result = self._run_in_pod_unchecked(pod, argv, command, timeout)
        failure = find_command_error(result)
        if failure is None:
            return result
        text = f"{failure.text} ({timeout:.0f} s)" if was_killed_by_timeout(result.rc) else failure.text
        raise replace(failure, text=text, pod=pod, command=command)

    def _run_in_pod_unchecked(self, pod: str, argv: Sequence[str], command: str, timeout: float) -> ExecResult:
        """Run a command in this pod, without checking its exit code. Raise EngineError if the pod cannot be reached."""
        try:
            return self._exec_with_time_limit(pod, argv, timeout)
        except KubeError as error:
            reason = _classify_pod_failure(error)
            if reason is None:
                raise
            raise EngineError(reason, error.message, pod, command) from error

    def _exec_with_time_limit(self, pod: str, argv: Sequence[str], timeout: float) -> ExecResult:
        seconds = max(1, round(timeout))
        return self.run(pod, ["timeout", "-s", "KILL", str(seconds), *argv], seconds + _STREAM_MARGIN)

    def _run_and_parse_output(
        self, arguments: list[str], pods: Sequence[str] | None, parse_output: Callable[[str], T], command: str
    ) -> T:
        """Run a command and parse its output. Retry once, because on a busy machine the output can be lost or cut."""
        with suppress(parse.OutputError):
            return parse_output(self._run_in_any_pod(arguments, pods).stdout)
        with self._convert_output_errors(command):
            return parse_output(self._run_in_any_pod(arguments, pods).stdout)

    @contextlib.contextmanager
    def _convert_output_errors(self, command: str) -> Iterator[None]:
        """Convert an OutputError in the block into an EngineError."""
        try:
            yield
        except parse.OutputError as error:
            raise EngineError("output", str(error), self._last_answering_pod or "", command) from error


def _add_limit_all(statement: str) -> str:
    """Add `LIMIT ALL` to a query, so that the cluster setting `sql.auto_limit.quantity` does not cut off its result.

    Up to KWDB 3.0 the setting also applies to system views. Unlike `_sql/statements.add_limit_all`, this needs no
    parser, because these queries contain no texts of users.
    """
    return statement if " LIMIT " in statement or not statement.startswith("SELECT") else f"{statement} LIMIT ALL"


def _classify_pod_failure(error: KubeError) -> str | None:
    """Return a reason for EngineError if the API error concerns only one pod; None if it concerns all pods."""
    if error.reason == EXEC_FAILED:
        return "binary_missing" if "executable file not found" in error.message else "pod_gone"
    if error.reason in (EXEC_CUT, EXEC_TIMEOUT):
        return "cut"
    if error.status in (400, 404, 409, 500, 502, 503, 504):
        return "pod_gone"  # the pod does not exist, its container does not run, or its kubelet does not answer
    # A lost connection may work at the next attempt. If no connection is possible at all, that concerns all pods.
    return "cut" if error.reason == CONNECTION and error.status == 0 and not error.unsent else None
