# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Errors in the output of the engine's commands, and in the logs of its containers."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import errors

from tests.support.recordings import read_recorded_result


@pytest.mark.parametrize(
    ("name", "reason", "text"),
    [
        ("node_status_hung", "timeout", "limit"),
        ("init_not_ready", "timeout", "node not ready"),
        ("node_status_unknown", "unknown_node", "node 9 doesn't exist"),
        ("dial_sql", "unreachable", "connection refused"),
        ("dial_grpc", "unreachable", "Failed to connect to the node"),
        ("decommission_unknown", "unknown_node", "node not in the liveness table"),
        ("decommission_before_init", "waiting_for_init", "node waiting for init"),
        ("drain_before_init", "waiting_for_init", "before it has been initialized"),
        ("sql_syntax", "sql", 'at or near "selec"'),
        ("sql_read_only", "sql", "cannot execute INSERT in a read-only transaction"),
        ("sql_in_transaction", "sql", "cannot be used inside a transaction"),
        ("sql_certs", "certificates", "cannot load certificates"),
        ("sql_login", "login", "password authentication failed for user root"),
        ("init_already", "refused", "cluster has already been initialized"),
    ],
)
def test_error_output_is_converted_to_a_reason_code(name, reason, text):
    error = errors.find_command_error(read_recorded_result(name))
    assert error.reason == reason and text in error.text


def test_sqlstate_detail_and_hint_are_parsed_from_the_error_output_of_an_engine_command():
    error = errors.find_command_error(read_recorded_result("sql_syntax"))
    assert (error.sqlstate, error.detail) == ("42601", "source SQL:")
    error = errors.find_command_error(read_recorded_result("init_already"))
    assert error.hint == "Please ensure all your start commands are using --join."


def test_output_of_a_successful_engine_command_has_no_error():
    assert errors.find_command_error(read_recorded_result("node_status")) is None
    assert errors.find_command_error(read_recorded_result("decommission_again")) is None


# What `start` wrote to its end: recorded, and a fatal entry of the log as the engine's source writes it.
CERTIFICATES = """*
* ERROR: ERROR: cannot load certificates.
* Check your certificate settings, set --certs-dir, or use --insecure for insecure clusters.
*
ERROR: cannot load certificates.
Check your certificate settings, set --certs-dir, or use --insecure for insecure clusters.

failed to start server: problem with CA certificate: not found
Failed running "start"
"""
FATAL = (
    """I261123 03:20:53.100000 1 cli/start.go:742  starting
F261123 03:20:53.518425 99 storage/store.go:436  [n2,s2] while ingesting 5.ingested: Corruption: bad checksum
goroutine 99 [running]:
"""
    + "somewhere(0x1)\n" * 50
)


@pytest.mark.parametrize(
    ("log", "why", "lines"),
    [
        (CERTIFICATES, "cannot load certificates. Check your certificate settings, set --certs-dir, or use --insecure for insecure clusters. "
                       "failed to start server: problem with CA certificate: not found", 5),
        ("E261123 03:20:53.518425 1 cli/error.go:391  ERROR: open /data: not a directory\nERROR: open /data: not a directory\nFailed running \"start\"\n",
         "open /data: not a directory", 2),
        (FATAL, "[n2,s2] while ingesting 5.ingested: Corruption: bad checksum", 20),
        ("starting\npanic: runtime error: index out of range\n\ngoroutine 1 [running]:\nmain.main()\n", "runtime error: index out of range", 4),
        ("starting\nkwbase: /src/ts_mem_segment.cpp:286: GetColAddr(): Assertion `col_len == value_slice.len' failed.\n#20 kwbase [0x523564]\n",
         "ts_mem_segment.cpp:286: GetColAddr(): Assertion `col_len == value_slice.len' failed", 2),
        ("one\ntwo\n\nFailed running\n", "two", 4),
        ("", "no output", 0),
    ],
)  # fmt: skip
def test_crash_cause_is_found_in_the_log_of_a_container(log, why, lines):
    cause, kept = errors.find_crash_cause(log)
    assert (cause, len(kept)) == (why, lines)


def test_engine_error_message_has_pod_and_sqlstate_if_they_are_known():
    assert str(errors.EngineError("sql", "no", "kw-0", "sql", "42601")) == "sql at kw-0: no (SQLSTATE 42601) [sql]"
    assert str(errors.EngineError("no_pod", "no")) == "engine: no [no_pod]"


@pytest.mark.parametrize(
    ("pattern", "log"),
    [
        (
            errors.NO_SPACE,
            "ERROR: kwbase server exited with error: failed to create engines: could not open rocksdb instance: IO error: "
            "No space left on deviceWhile appending to file: /store/000004.sst: No space left on device\n"
            'Failed running "start"',
        ),
        (errors.NO_SPACE, "log: exiting because of error: write /store/logs/kwbase.log: no space left on device"),
        (
            errors.STORE_IN_USE,
            "ERROR: could not cleanup temporary directories from record file: could not lock temporary directory "
            "/store/kwbase-temp23, may still be in use: IO error: While lock file: /store/kwbase-temp23/TEMP_DIR.LOCK: "
            'Resource temporarily unavailable\nFailed running "start"',
        ),
    ],
)
def test_causes_of_a_failed_start_are_recognised_in_the_words_of_a_build_with_rocksdb(pattern, log):
    assert pattern.search(errors.find_crash_cause(log)[0])
