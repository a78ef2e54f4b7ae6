# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Calls of the engine's command line: time limits, retries and the choice of pods."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import engine as engine_module
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import parse
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.engine import Engine
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError, NoSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.timeouts import AdaptiveTimeout
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult, KubeError

from tests.support.answers import take_next_answer
from tests.support.failures import fails_with

CUT = KubeError(0, "ExecCut", "the stream was cut")
KILLED = ExecResult(137, "", "")
STATUS = "id,address,is_available,is_live\n1,kw-0:26257,true,true\n"
TABLE = "id,is_live,replicas,is_decommissioning,is_draining\n4,true,7,true,false\n"
UNREACHABLE = ExecResult(
    1, "", "ERROR: cannot dial server.\nIs the server running?\n\ndial tcp: connection refused\nFailed running\n"
)


class FakePods:
    """Pods with one or more answers each; the last one repeats. A text is the output of a successful command."""

    def __init__(self, *answers):
        self.answers = {f"kw-{n}": answer if isinstance(answer, list) else [answer] for n, answer in enumerate(answers)}
        self.called_pods, self.commands = [], []

    def __call__(self, pod, argv, timeout):
        assert timeout > int(argv[3])  # the stream must outlast the command's time limit
        self.called_pods.append(pod)
        self.commands.append(list(argv))
        answer = take_next_answer(self.answers[pod])
        return ExecResult(0, answer, "") if isinstance(answer, str) else answer


def build_engine(pods, **options):
    return Engine(PROFILES["kwdb"], pods, list(pods.answers), **options)


@pytest.mark.parametrize(
    ("options", "binary", "connection"),
    [
        ({}, "/kaiwudb/bin/kwbase", "--insecure --host=localhost:26257"),
        ({"certs_dir": "/certs", "binary": "/bini", "sql_port": 1}, "/bini", "--certs-dir=/certs --host=localhost:1"),
    ],
)
def test_engine_command_has_a_time_limit_and_the_binary_certificates_and_port_of_the_pod(options, binary, connection):
    pods = FakePods(STATUS)
    build_engine(pods, timeout=7, **options).read_node_status()
    assert pods.commands == [f"timeout -s KILL 7 {binary} node status --decommission --format=csv {connection}".split()]


@pytest.mark.parametrize(
    "failure",
    [
        UNREACHABLE,
        KILLED,
        ExecResult(1, "", "ERROR: server is shutting down\nSQLSTATE: 57P01\n"),
        *(KubeError(status, "Failure", "the pod does not run") for status in (400, 404, 409, 500)),
        CUT,
        KubeError(0, "ConnectionFailed", "connection reset by peer"),  # the handshake of this call
    ],
)
def test_call_of_the_engine_tries_the_next_pod_if_the_first_fails(failure):
    pods = FakePods(failure, STATUS)
    run = build_engine(pods)
    assert run.read_node_status()[0].id == 1
    assert pods.called_pods == ["kw-0", "kw-1"]
    run.read_node_status()
    assert pods.called_pods[2:] == ["kw-1"]  # the one that served is asked first


@pytest.mark.parametrize(
    "failure", [KubeError(403, "Forbidden", "no"), KubeError(0, "ConnectionFailed", "refused", unsent=True)]
)
def test_engine_command_is_not_retried_after_an_api_error_that_affects_every_pod(failure):
    pods = FakePods(failure, STATUS)
    with pytest.raises(KubeError):
        build_engine(pods).read_node_status()
    assert pods.called_pods == ["kw-0"]


def test_refused_engine_command_is_not_retried():
    pods = FakePods(ExecResult(1, "", "ERROR: node 9 doesn't exist\nFailed running\n"), STATUS)
    with fails_with("unknown_node", pod="kw-0", command="node decommission"):
        build_engine(pods).decommission([9])
    assert pods.called_pods == ["kw-0"]


def test_time_limit_of_engine_commands_doubles_while_the_database_is_slow():
    pods = FakePods([KILLED, KILLED, KILLED, STATUS])
    busy = build_engine(pods, timeout=8.0)
    for seconds in (8, 16, 30):
        with fails_with("timeout", f"({seconds} s)"):
            busy.read_node_status()
    busy.read_node_status()
    busy.read_node_status()
    assert [argv[3] for argv in pods.commands] == ["8", "16", "30", "30", "8"]


def test_engine_timeout_does_not_grow_after_other_failures_or_an_explicit_limit():
    pods = FakePods([KILLED, UNREACHABLE, STATUS])
    engine = build_engine(pods, timeout=8.0)
    with fails_with("timeout"):
        engine.run_sql_in_pod("SELECT 1", timeout=0.1)
    with fails_with("unreachable", pod="kw-0", command="sql"):
        engine.run_sql_in_pod("SELECT 1")
    engine.read_node_status()
    assert [argv[3] for argv in pods.commands] == ["1", "8", "8"]


@pytest.mark.parametrize(("seconds", "timeout"), [(3.9, 8), (4.0, 16)])
def test_engine_timeout_is_reset_only_by_an_answer_within_half_of_its_first_value(seconds, timeout):
    adaptive = AdaptiveTimeout(8)
    adaptive.double_after_timeout()
    adaptive.reset_if_answer_was_quick(seconds)
    assert adaptive.seconds == timeout


def test_no_further_pod_is_tried_after_the_total_timeout(monkeypatch):
    pods = FakePods(KILLED, KILLED, KILLED)
    monkeypatch.setattr(engine_module, "time", SimpleNamespace(monotonic=lambda: 8.0 * len(pods.commands)))
    with fails_with("timeout", pod="kw-1"):
        build_engine(pods, timeout=8.0, total_timeout=16.0).read_node_status()


@pytest.mark.parametrize(("failure", "reason"), [(KILLED, "timeout"), (CUT, "cut")])
def test_engine_command_with_a_write_that_may_have_run_is_not_repeated(failure, reason):
    pods = FakePods(failure, "INSERT 1\n")
    with fails_with(reason):
        build_engine(pods).run_sql_in_pod("INSERT INTO t VALUES (1)")
    assert pods.called_pods == ["kw-0"]
    assert build_engine(pods).run_sql_in_pod("SET CLUSTER SETTING a = 1", repeatable=True).stdout == "INSERT 1\n"


@pytest.mark.parametrize(("failure", "rounds"), [(CUT, 2), (UNREACHABLE, 1), (KILLED, 1)])
def test_engine_command_that_fails_in_every_pod_ends_with_an_engine_error(failure, rounds):
    pods = FakePods(failure, failure)
    with pytest.raises(EngineError):
        build_engine(pods).read_node_status()
    assert pods.called_pods == ["kw-0", "kw-1"] * rounds


@pytest.mark.parametrize(
    "failure",
    [
        CUT,
        ExecResult(137, "", "warning: node not ready to perform cluster initialization: x"),
        # The kubelet was not reached: nothing ran, or it did and the next call answers that it had.
        *(KubeError(status, "InternalError", "dial tcp: i/o timeout") for status in (500, 502, 503, 504)),
        KubeError(0, "ExecFailed", 'unable to upgrade connection: container not found ("kaiwudb")'),
    ],
)
def test_engine_command_init_with_unknown_outcome_is_not_sent_to_another_pod(failure):
    pods = FakePods(failure, "")
    assert build_engine(pods).initialize_cluster("kw-0")[0] == "not_ready" and pods.called_pods == ["kw-0"]


@pytest.mark.parametrize(
    ("failure", "reason"),
    [
        (KubeError(403, "Forbidden", "no"), "Forbidden"),
        (ExecResult(127, "", "timeout: failed to run command '/x': No such file or directory\n"), "binary_missing"),
    ],
)
def test_engine_command_init_fails_if_exec_is_forbidden_or_the_binary_is_missing(failure, reason):
    with fails_with(reason):
        build_engine(FakePods(failure)).initialize_cluster("kw-0")


def test_engine_command_that_writes_goes_to_the_next_pod_if_the_first_refused_the_connection():
    pods = FakePods(UNREACHABLE, "INSERT 1\n")
    assert build_engine(pods).run_sql_in_pod("INSERT INTO t VALUES (1)").stdout == "INSERT 1\n"
    assert pods.commands[1][-1] == "--execute=INSERT INTO t VALUES (1)"


def test_engine_command_without_a_running_pod_fails():
    with fails_with("no_pod"):
        Engine(PROFILES["kwdb"], FakePods(), list).read_node_status()


def test_decommission_does_not_wait_and_reports_remaining_replicas():
    pods = FakePods(TABLE)
    assert build_engine(pods).decommission([4]) == parse.DecommissionReport(replicas=7, done=False)
    assert pods.commands[0][5:9] == ["node", "decommission", "4", "--wait=none"]


def test_engine_command_decommission_is_refused_without_a_node_id():
    with pytest.raises(ValueError, match="decommission"):
        build_engine(FakePods(TABLE)).decommission([])


@pytest.mark.parametrize(
    ("query", "stdout", "answer"),
    [
        (lambda e: e.read_cluster_id(), "value\n5ab2-x\n", "5ab2-x"),
        (lambda e: e.run_query("SELECT 1"), "a,b\n1,NULL\n", [{"a": "1", "b": None}]),
        (lambda e: e.read_setting("version"), "version\n20.2\n", "20.2"),
        (lambda e: e.read_setting("version"), "version\n", ""),
    ],
)
def test_engine_calls_return_cluster_id_setting_and_rows(query, stdout, answer):
    assert query(build_engine(FakePods(stdout))) == answer


@pytest.mark.parametrize(
    "query", [lambda e: e.read_node_id("kw-0"), lambda e: e.read_cluster_id("kw-0"), lambda e: e.read_node_status()]
)
def test_call_of_the_engine_with_unreadable_output_fails_and_names_the_pod(query):
    with fails_with("output", pod="kw-0"):
        query(build_engine(FakePods("x\ny\n")))


def test_engine_command_that_reads_is_repeated_once_if_its_output_or_connection_was_lost():
    """A busy machine can lose the output of a command in a pod, although the command succeeds."""
    assert build_engine(FakePods(["", "node_id\n3\n"])).read_node_id("kw-0") == 3
    assert build_engine(FakePods(["", "a\n1\n"])).run_queries("SELECT a") == [[{"a": "1"}]]
    assert build_engine(FakePods(["id,address\n1", STATUS])).read_node_status()[0].id == 1
    assert build_engine(FakePods([CUT, STATUS])).read_node_status()[0].id == 1


# ---- several queries at once, and over a SQL session


def test_several_queries_are_sent_in_one_call():
    pods = FakePods("a\n1\n2\nkaiwudb_kubernetes_next\n1\nb\n")
    assert build_engine(pods).run_queries("SELECT a", "SELECT b") == [[{"a": "1"}, {"a": "2"}], []]
    [command] = pods.commands
    whole = ["--execute=SELECT a LIMIT ALL", f"--execute={parse.NEXT}", "--execute=SELECT b LIMIT ALL"]
    assert command[-3:] == whole


def test_engine_calls_no_command_line_in_a_pod_if_it_has_an_sql_session():
    tables = {
        "gossip_liveness": [{"node_id": "4", "expiration": "9.5,0", "now": "9.1", "decommissioning": "true"}],
        "gossip_nodes": [{"node_id": "4", "is_live": "true", "ranges": "7"}],
        "ranges_no_leases": [{"range_id": "1"}, {"range_id": "2"}],
    }
    run = build_engine(FakePods(), query_session=lambda query: next(tables[name] for name in tables if name in query))
    (node,) = run.read_node_status()
    assert (node.id, node.is_available, node.gossiped_replicas, node.is_decommissioning) == (4, True, 7, True)
    assert run.read_decommission_state(4) == (True, [1, 2])
    assert run.run_query("SELECT range_id FROM ranges_no_leases") == tables["ranges_no_leases"]


def test_engine_is_called_by_its_command_line_if_no_sql_session_is_possible():
    session = Mock(side_effect=NoSession)
    run = build_engine(FakePods(STATUS), query_session=session)
    assert [run.read_node_status()[0].id, run.read_node_status()[0].id] == [1, 1] and session.call_count == 1


def test_engine_reads_the_node_id_of_a_pod_by_its_command_line_and_not_over_the_session():
    assert build_engine(FakePods("node_id\n3\n"), query_session=pytest.fail).read_node_id("kw-0") == 3


@pytest.mark.parametrize(
    ("stdout", "state"),
    [
        ("decommissioning\ntrue\nkaiwudb_kubernetes_next\n1\nrange_id\n7\n8\n", (True, [7, 8])),
        ("decommissioning\nfalse\nkaiwudb_kubernetes_next\n1\nrange_id\n", (False, [])),
        ("decommissioning\nkaiwudb_kubernetes_next\n1\nrange_id\n", (False, [])),
    ],
)
def test_engine_call_for_the_decommission_state_lists_the_ranges_of_the_node(stdout, state):
    assert build_engine(FakePods(stdout)).read_decommission_state(4) == state
