# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The database's start command: writing it, and reading it from a pod."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.start_command import (
    StartSettings,
    build_start_command,
    parse_start_command,
    parse_start_settings,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.start_script import (
    Preparation,
    wrap_in_start_script,
)

JOIN = [f"kw-{i}.kw.db.svc.cluster.local:26257" for i in range(3)]


def build_command(profile="kwdb", advertise="$(POD_NAME).kw.db.svc.cluster.local:26257", **options):
    return build_start_command(PROFILES[profile], advertise=advertise, join=JOIN, **options)


def test_start_command_of_kwdb_has_all_flags():
    assert build_command(cache="256MiB") == [
        "/kaiwudb/bin/kwbase",
        "start",
        "--logtostderr",
        "--insecure",
        "--listen-addr=0.0.0.0:26257",
        "--advertise-addr=$(POD_NAME).kw.db.svc.cluster.local:26257",
        "--http-addr=0.0.0.0:8080",
        "--brpc-addr=0.0.0.0:27257",
        "--store=/kaiwudb/deploy/kaiwudb-container",
        "--cache=256MiB",
        "--max-sql-memory=.25",
        f"--join={JOIN[0]},{JOIN[1]},{JOIN[2]}",
    ]


@pytest.mark.parametrize("profile", ["kwdb2", "bini"])
def test_start_command_of_older_engines_has_no_brpc(profile):
    assert "brpc" not in " ".join(build_command(profile))


def test_start_command_of_a_single_node_has_no_join_and_no_brpc():
    command = " ".join(build_command(single_node=True))
    assert " start-single-node " in command and "--join" not in command and "brpc" not in command


def test_start_command_has_chosen_ports_certificates_and_extra_arguments():
    words = build_command(advertise="kw-0", certs_dir="/certs", extra=["--x=y"], sql_port=1, http_port=2, brpc_port=3)
    chosen = {"--certs-dir=/certs", "--advertise-addr=kw-0:1", "--http-addr=0.0.0.0:2", "--brpc-addr=0.0.0.0:3"}
    assert chosen < set(words)
    assert "--insecure" not in words and words[-1] == "--x=y"


# ---- read back


@pytest.mark.parametrize("binary", [None, "/opt/own/database"])
@pytest.mark.parametrize("zoned", [False, True])
@pytest.mark.parametrize("single_node", [False, True])
@pytest.mark.parametrize("profile", PROFILES)
def test_binary_and_tls_settings_are_parsed_from_a_generated_start_command(profile, single_node, zoned, binary):
    """If a pod must know its zone, the command begins with a shell."""
    for certs_dir in (None, "/certs"):
        command = build_command(profile, single_node=single_node, certs_dir=certs_dir, binary=binary)
        preparation = Preparation(store="/store", sql_port=5, adds_locality=zoned, is_secure=bool(certs_dir))
        wrapped = wrap_in_start_script(command, preparation)
        expected = StartSettings(binary or PROFILES[profile].binary, certs_dir is None, certs_dir)
        assert parse_start_settings({"command": wrapped}) == expected


@pytest.mark.parametrize(
    "container",
    [
        {"args": ["start", "--certs-dir=/certs"]},
        {"command": ["sh", "-c", "exec start --certs-dir=/certs"]},
        {"command": ["/entrypoint", "--certs-dir=/certs"]},
    ],
)
def test_binary_is_unknown_if_the_command_does_not_name_it(container):
    assert parse_start_settings(container) == StartSettings(None, False, "/certs")
    assert parse_start_settings({}) == StartSettings(None, False, None)


@pytest.mark.parametrize(
    ("text", "started"),
    [
        ("/x/kwbase start --insecure=true --join=a", StartSettings("/x/kwbase", True, None)),
        ("/x/kwbase start --join=a --insecure; echo over", StartSettings("/x/kwbase", True, None)),
        ("/x/kwbase start --insecure=false --certs-dir='/x'", StartSettings("/x/kwbase", False, "/x")),
        ('exec "/x/kwbase" start --certs-dir "/x"', StartSettings("/x/kwbase", False, "/x")),
        ("exec /x/kwbase start --certs-dir /x --join a", StartSettings("/x/kwbase", False, "/x")),
        ("ulimit -n 65536 && exec /x/bini start --insecure", StartSettings("/x/bini", True, None)),
    ],
)
def test_flags_and_quotes_of_a_start_command_are_read_as_by_a_shell(text, started):
    for container in ({"command": ["/bin/bash", "-c", text]}, {"command": ["sh"], "args": ["-ec", text]}):
        assert parse_start_settings(container) == started


SCRIPT = "exec /x/kwbase start --insecure --advertise-host $(hostname -f) \\\n --cache=25% --join 'a,b' && echo --not"
ARGUMENTS = ["--insecure", "--advertise-host=$(hostname -f)", "--cache", "25%", "--join=a,b"]


@pytest.mark.parametrize(
    "container",
    [
        {"command": ["/bin/bash", "-ecx", SCRIPT]},
        {"command": ["/x/kwbase", "start"], "args": ARGUMENTS},
        {"args": ["start", "--insecure", '--advertise-host="$(hostname -f)"', "--cache=25%", "--join=a,b"]},
    ],
)
def test_flags_are_parsed_from_a_start_command_that_another_tool_wrote(container):
    flags = (("insecure", ""), ("advertise-host", "$(hostname -f)"), ("cache", "25%"), ("join", "a,b"))
    assert parse_start_command(container) == ("start", flags)


def test_unknown_start_script_is_not_parsed():
    assert parse_start_command({"command": ["/opt/entrypoint.sh"]}) is None and parse_start_command({}) is None
