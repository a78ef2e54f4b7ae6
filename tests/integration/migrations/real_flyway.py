# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The real Flyway in one Java process, with a PostgreSQL of its own."""

import json
import os
import shutil
import socket
import subprocess
from contextlib import ExitStack, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import psycopg

from tests.support.local_cluster import die_with_parent, until

SOURCE = Path(__file__).with_name("flyway")


class Flyway:
    def __init__(self, java, database):
        self.java, self.database = java, database

    def clear(self):
        self.database.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public")

    def run(self, command, folder, placeholders, **settings):
        """Return Flyway's `error`, and for the command info the files that are `pending`."""
        url = f"jdbc:postgresql://127.0.0.1:{self.database.info.port}/postgres"
        settings |= {"url": url, "user": "flyway", "locations": f"filesystem:{folder}"}
        settings |= {f"placeholders.{name}": value for name, value in placeholders.items()}
        request = {"command": command, **{f"flyway.{name}": value for name, value in settings.items()}}
        print(json.dumps(request), file=self.java.stdin, flush=True)
        return json.loads(self.java.stdout.readline())

    def read_table(self, name):
        """Return the rows in the order of their first column; None if there is no such table."""
        try:
            return self.database.execute(f"SELECT * FROM {name} ORDER BY 1").fetchall()
        except psycopg.errors.UndefinedTable:
            return None


@contextmanager
def start_postgres():
    programs = Path(shutil.which("postgres")).resolve().parent
    user = None if os.geteuid() else "nobody"  # it refuses to run as root
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    with TemporaryDirectory() as home, ExitStack() as stack:
        if user:
            shutil.chown(home, user)
        create = [programs / "initdb", "-D", "data", "-U", "flyway", "-A", "trust", "-E", "UTF8", "--no-locale", "-N"]
        subprocess.check_output(create, cwd=home, user=user)
        address = ["-h", "127.0.0.1", "-p", str(port)]
        start = [programs / "postgres", "-D", "data", "-F", "-k", home, "--log_min_messages=panic", *address]
        server = stack.enter_context(subprocess.Popen(start, cwd=home, user=user, preexec_fn=die_with_parent))
        stack.callback(server.terminate)
        until("PostgreSQL answers", lambda: not subprocess.call([programs / "pg_isready", "-q", *address]))
        yield stack.enter_context(psycopg.connect(f"postgresql://flyway@127.0.0.1:{port}/postgres", autocommit=True))


@contextmanager
def start_flyway(home):
    shutil.copytree(SOURCE, home, dirs_exist_ok=True)
    subprocess.run(["mvn", "-q", "-B", "dependency:copy-dependencies", "-DoutputDirectory=lib"], cwd=home, check=True)
    command = ["java", "-XX:TieredStopAtLevel=1", "-cp", "lib/*", "Driver.java"]
    env = {**os.environ, "REDGATE_DISABLE_TELEMETRY": "true", "LC_ALL": "C.UTF-8"}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "encoding": "utf-8"}
    with (
        start_postgres() as database,
        (home / "log").open("w") as log,
        subprocess.Popen(command, cwd=home, env=env, stderr=log, **pipes) as java,
    ):
        yield Flyway(java, database)
