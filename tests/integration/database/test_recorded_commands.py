# SPDX-License-Identifier: GPL-3.0-or-later
"""The simulated database answers commands as the real one did. See recordings/README.md."""

import re
import shlex
import subprocess
import time

import pytest

from tests.integration.database.sql_recordings import IS_RECORDING
from tests.support.local_cluster import Cluster, until
from tests.support.recordings import COMMANDS

pytestmark = [pytest.mark.subjects("simulator"), pytest.mark.part("conformance")]

NOBODY = 9  # number of a node that is never started


@pytest.fixture(scope="module")
def cluster(kwbase, tmp_path_factory):
    with Cluster(kwbase, tmp_path_factory.mktemp("cluster"), env={"KWDB_LAB_MOVE_INTERVAL": "300ms"}) as cluster:
        yield cluster


def run_recorded_command(cluster, command, seconds):
    """Run a recorded command at this cluster. Return its exit code, 124 if it hangs, and its output."""
    words, _option, statement = command.removeprefix("$ kwbase ").partition(" -e ")
    port = re.search(r"127\.0\.0\.1:263(\d\d)", words)
    number = min(int(port[1]), NOBODY) if port else 1
    arguments = [word for word in shlex.split(words) if not word.startswith(("--host", "--certs-dir"))]
    argv = [str(cluster.binary), *arguments, f"--host={cluster.declare(number).sql}"]
    argv += [f"--certs-dir={cluster.root}"] if "--certs-dir" in words else []
    argv += ["-e", statement[1:-1]] if statement else []  # as it is, because no shell ran the recorded command
    command_line = argv if arguments[0] != "version" else argv[:2]
    try:
        done = subprocess.run(
            command_line, capture_output=True, text=True, timeout=seconds, env=cluster.environment, check=False
        )
    except subprocess.TimeoutExpired as cut:
        return 124, (cut.stdout or b"").decode(), (cut.stderr or b"").decode()
    return done.returncode, done.stdout, done.stderr


def normalize_output(text, command):
    """Return the different lines of an output, without progress, times, builds and addresses.

    All numbers except 0 are replaced by 1.
    """
    for variable, fixed in (
        (r"\d{4}[-/]\d\d[-/]\d\d \d\d:\d\d:\d\d(\.\d+)?", "<time>"),
        (r"E\d{6} [\d:.]+ \d+", "<time>"),
        (r"V\d[\w.-]*", "<build>"),
        (r"(?m)^(Go Version|C Compiler|Build SHA-1): .*", r"\1"),
        (r"127\.0\.0\.1:\d+", "<address>"),
        (r"\d+" if "--all" in command else r"\d*[1-9]\d*", "1"),
    ):
        text = re.sub(variable, fixed, text)
    return list(dict.fromkeys(line.strip() for line in text.splitlines() if line.strip(". ")))


def normalize(command, code, stdout, stderr):
    return int(code), normalize_output(stdout, command), normalize_output(stderr, command)


def assert_recorded_outputs(cluster, *names):
    """Repeat recorded commands until their output equals the recorded one, for at most 25 seconds each."""
    for name in names:
        path = COMMANDS / f"{name}.txt"
        command, *recorded = re.split(r"\n# exit code |\n# stdout\n|# stderr\n", path.read_text(encoding="utf-8"))
        command = command.strip()
        expected = recorded and normalize(command, *recorded)
        seconds = 4 if recorded[:1] == ["124"] else 600
        first = latest = run_recorded_command(cluster, command, seconds)
        end = time.monotonic() + 25
        while expected and normalize(command, *latest) != expected and time.monotonic() < end:
            time.sleep(1)
            latest = run_recorded_command(cluster, command, seconds)
        if IS_RECORDING and normalize(command, *latest) != expected:
            path.write_text("{}\n# exit code {}\n# stdout\n{}# stderr\n{}".format(command, *first), encoding="utf-8")
        else:
            assert normalize(command, *latest) == expected, name


def test_simulated_database_prints_the_same_as_the_real_one_before_init(cluster):
    cluster.start(1, 2, 3)
    cluster.await_http(1, "/health", seconds=300)
    assert_recorded_outputs(
        cluster, "decommission_before_init", "drain_before_init", "node_status_hung", "init_not_ready", "version"
    )


def test_simulated_database_prints_the_same_as_the_real_one_with_three_nodes(cluster):
    assert_recorded_outputs(cluster, "init_done")
    cluster.await_ready(1, 2, 3, seconds=300)
    until("SQL works", lambda: not cluster.cli("sql", "-e", "select 1").returncode, 300)
    cluster.renumber()
    assert_recorded_outputs(
        cluster, "init_already", "init_joined", "node_status", "node_status_all", "node_status_unknown"
    )
    assert_recorded_outputs(cluster, "decommission_unknown", "dial_grpc", "dial_sql")
    cluster.sql("create database bank; create table bank.accounts (name varchar(255), balance decimal)")
    assert_recorded_outputs(cluster, "sql_certs", "sql_in_transaction", "sql_read_only", "sql_syntax", "sql_types")
    assert_recorded_outputs(cluster, "sql_several")


def test_simulated_database_prints_the_same_as_the_real_one_during_a_decommission(cluster):
    cluster.start(4)
    cluster.await_ready(4, seconds=300)

    def has_node_4_replicas():
        return cluster.sql("select ranges from kwdb_internal.gossip_nodes where node_id = 4") != [["0"]]

    until("node 4 has replicas", has_node_4_replicas, 300)
    assert_recorded_outputs(
        cluster, "decommission_wait", "decommission_again", "node_status_decommission", "recommission"
    )
    assert_recorded_outputs(cluster, "decommission_begun")


def test_simulated_database_prints_the_same_as_the_real_one_for_a_drain(cluster):
    assert_recorded_outputs(cluster, "drain")
