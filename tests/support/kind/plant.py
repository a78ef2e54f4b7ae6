# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A secure cluster for measurements that can be lost, for the tests and the benchmark of playbook rebuild."""

import json
import os
import random
from contextlib import contextmanager, suppress
from datetime import datetime, timedelta, timezone

import psycopg

from tests.support.kind.kindlab import ACCOUNT, REPO, SQL, Process, kubectl, workers

NAME = "plant"
KEY = "the key of the tests, 密钥"
DEVICES = 100
JOB = "plant-workers"
EXAMPLES = REPO / "examples" / "devices"


class Plant:
    """The cluster of docs/en/devices.md, and its clients. They keep the logins that they once got."""

    def __init__(self, place, **options):
        self.place = place
        self.host = min(workers().values())
        # Kubernetes chooses the node ports up to 30085 last. Each process of pytest has some of them for itself.
        worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
        self.port = random.randrange(30000 + worker % 4, 30086, 4)
        self.ca_file = place.home / "ca.crt"
        self.passwords = {}
        self.options = place.defaults | {
            "security": "generated",
            "cache": "256MiB",
            "max_sql_memory": "512MiB",
            "outside": "nodeport",
            "outside_port": self.port,
            "outside_hosts": [self.host],
            "databases": [{"name": NAME, "engine": "time_series", "retentions": "1y"}],
            "users": [{"name": "writer", "secret": "plant-writer", "database": NAME}],
            "grants": [{"roles": "writer", "database": NAME, "privs": "INSERT,SELECT"}],
            "backup_location": str(place.home / "backups"),
            "backup_key": KEY,
            **options,
        }

    def list_arguments(self, playbook, options):
        variables = {f"kaiwudb_{name}": value for name, value in (self.options | options).items() if value is not None}
        return ["-i", self.place.inventory({NAME: variables}), f"kaiwudb.kubernetes.{playbook}"]

    def play(self, playbook, *words, fails=False, **options):
        output = self.place.playbook(*self.list_arguments(playbook, options), *words, fails=fails, seconds=900)
        print(output)
        for secret in (KEY, "PRIVATE KEY", *self.passwords.values()):
            assert secret not in output
        return output

    @contextmanager
    def playing(self, playbook, *words, **options):
        """Run a playbook in the background, and kill it at the end of the block."""
        process = Process(
            ["ansible-playbook", *self.list_arguments(playbook, options), *words],
            self.place.environment(),
            self.place.home,
        )
        try:
            yield process
        finally:
            process.kill()

    def sql(self, query):
        return self.place.good(NAME, module=SQL, query=query).data["rows"]

    def create_table(self):
        self.sql((EXAMPLES / "table.sql").read_text())

    def hand_out_logins(self):
        self.ca_file.write_text(self.place.secret("plant-writer")["ca.crt"])
        self.passwords |= {user: self.place.secret(f"plant-{user}")["password"] for user in ("writer", "app")}

    def connect(self, user="writer"):
        return psycopg.connect(
            host=self.host, port=self.port, dbname=NAME, user=user, password=self.passwords[user],
            sslmode="verify-full", sslrootcert=str(self.ca_file), autocommit=True, connect_timeout=10,
        )  # fmt: skip

    def query(self, statement, user="writer"):
        with self.connect(user) as connection:
            return connection.execute(statement).fetchall()

    def try_to_write(self, values="now(), 1, 'probe'"):
        with suppress(psycopg.Error), self.connect() as connection:
            connection.execute(f"INSERT INTO measurements (ts, temperature, device) VALUES ({values})")
            return True
        return False

    def write_history(self, hours):
        """Write a row of each device for every minute of these hours before today, and return the rows."""
        today = datetime.now(timezone.utc).replace(hour=0, minute=0, second=0, microsecond=0)
        written = []
        with self.connect() as connection:
            for hour in hours:
                rows = [
                    (
                        today - timedelta(hours=hour, minutes=minute),
                        hour + minute / 7,
                        device / 3,
                        f"old-{device}",
                        "north",
                    )
                    for minute in range(1, 61)
                    for device in range(DEVICES)
                ]
                values = ", ".join(str((str(row[0]), *row[1:])) for row in rows)
                connection.execute(f"INSERT INTO measurements VALUES {values}")
                written += rows
        return written

    def read_record(self):
        configmap = self.place.get("configmap", "plant-rebuild")
        return json.loads(configmap["data"]["rebuild"]) if configmap else {}

    def lose_everything(self):
        """Delete namespace, volumes and their directories. Then prepare the namespace as for a first deployment."""
        self.place.clean()
        kubectl("create", "namespace", self.place.namespace)
        self.place.account(ACCOUNT)


def list_workers(place):
    return place.get("pod", selector="app.kubernetes.io/component=worker")


def has_job_succeeded(place):
    job = place.get("job", JOB)
    return job and job["status"].get("succeeded") == job["spec"]["completions"]
