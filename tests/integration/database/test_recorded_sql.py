# SPDX-License-Identifier: GPL-3.0-or-later
"""The simulated database answers SQL as the real one did, or says that it cannot. See recordings/README.md."""

import re
import subprocess
from contextlib import contextmanager
from dataclasses import replace
from datetime import datetime, timezone

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.start_command import build_start_command
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca, issue_certificate

from tests.integration.database.sql_recordings import (
    IS_REAL,
    IS_RECORDING,
    NOT_SIMULATED,
    RECORDINGS,
    Player,
    read_cases,
)
from tests.support.local_cluster import Cluster, die_with_parent, until

pytestmark = [pytest.mark.subjects("simulator"), pytest.mark.part("conformance")]

USERS = ("root", "app", "guest")


def write_certificates(folder):
    validity = {"days": 2, "now": datetime.now(timezone.utc)}
    ca = create_ca("comparison", **validity)
    (folder / "ca.crt").write_text(ca.certificate)
    for user in ("node", *USERS):
        pair = issue_certificate(ca, user, ips=["127.0.0.1"], server=user == "node", client=True, **validity)
        name = user if user == "node" else f"client.{user}"
        (folder / f"{name}.crt").write_text(pair.certificate)
        (folder / f"{name}.key").touch(0o600)
        (folder / f"{name}.key").write_text(pair.key)


@contextmanager
def start_node(kwbase, folder, kind):
    """Start a node with the command that the collection gives to pods, but only on 127.0.0.1. Yield its Player."""
    subcommand, security = kind.split()
    is_secure = security == "secure"
    write_certificates(folder)
    with Cluster(kwbase, folder) as cluster:
        node = cluster.declare(1)
        ports = {f"{name}_port": int(getattr(node, name).partition(":")[2]) for name in ("sql", "http", "brpc")}
        command = build_start_command(
            replace(PROFILES["kwdb"], store=str(node.store), binary=str(kwbase)),
            advertise=node.sql,
            join=[node.sql],
            single_node=subcommand == "start-single-node",
            certs_dir=str(folder) if is_secure else None,
            **ports,
        )
        command = [word.replace("=0.0.0.0:", "=127.0.0.1:") for word in command]
        with node.log("stderr").open("wb") as log:
            node.process = subprocess.Popen(command, stderr=log, env=cluster.environment, preexec_fn=die_with_parent)
        flags = [f"--certs-dir={folder}" if is_secure else "--insecure", f"--host={node.sql}"]
        if subcommand == "start":
            subprocess.run([kwbase, "init", *flags], timeout=300, check=True)
        client = [kwbase, "sql", "--format=csv", *flags]
        until("SQL works", lambda: not subprocess.call([*client, "--execute=USE defaultdb"], timeout=300), 300)
        login = f"postgresql://USER@{node.sql}/defaultdb?sslmode={'require' if is_secure else 'disable'}"
        login += f"&sslcert={folder}/client.USER.crt&sslkey={folder}/client.USER.key"
        yield Player(client, {user: login.replace("USER", user) for user in USERS})


def remove_messages(answer):
    """Reduce errors to their SQLSTATE. XXUUU stands for none, so only its message tells the class."""
    return re.sub(r"(?m)^(ERROR (?!XXUUU)\w{5}) .*", r"\1", answer)


def is_as_recorded(mode, answer, recorded, *, is_exact):
    if mode.endswith("*") and not IS_REAL:
        return NOT_SIMULATED in answer and "\n+ " not in answer and "\n- " not in answer
    return answer == recorded if is_exact else remove_messages(answer) == remove_messages(recorded)


@pytest.mark.parametrize("path", sorted(RECORDINGS.glob("*.txt")), ids=lambda path: path.stem)
def test_database_answers_sql_as_recorded(kwbase, tmp_path, path):
    cases = read_cases(path)
    with start_node(kwbase, tmp_path, cases[0].prompts["node"]) as player:
        played = [replace(case, answers=player.play(case)) for case in cases]
    if IS_RECORDING:
        path.write_text("\n".join(case.format() for case in played), encoding="utf-8")
    differences = [
        f"{case.statement}\n{mode}: {answer}\nrecorded: {recorded.answers[mode]}"
        for case, recorded in zip(played, read_cases(path), strict=True)
        for mode, answer in case.answers.items()
        if not is_as_recorded(mode, answer, recorded.answers[mode], is_exact="errors" in cases[0].prompts)
    ]
    assert not differences, "\n\n".join(differences)
