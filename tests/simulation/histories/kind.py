# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A site in the kind cluster, where nothing is simulated but, by default, the database."""

import os
import secrets
import subprocess
import time
from contextlib import suppress
from datetime import datetime, timezone

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import BY_NAME
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.pods import is_pod_ready
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.login import open_admin_session
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.pods import list_database_pods
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Login

from tests.lab.runner.database import ROLLING_STAND_IN, STAND_IN
from tests.simulation.histories.changes import FREE_NODE_PORTS, VALUES
from tests.simulation.histories.database import SETTING_TYPES
from tests.simulation.histories.site import Site
from tests.support.local_cluster import until

TIME_SERIES = (
    "CREATE TS DATABASE plant",
    "CREATE TABLE plant.meters (ts TIMESTAMPTZ NOT NULL, reading FLOAT8) TAGS (device INT NOT NULL) PRIMARY TAGS (device)",
)
CATALOGUE = (
    "SELECT name, value FROM system.settings ORDER BY name",
    "SELECT target, raw_config_yaml FROM kwdb_internal.zones",
    "SELECT * FROM system.users ORDER BY username",
    "SHOW DATABASES",
)


class KindSite(Site):
    """The cluster and its applications' namespace have the longest allowed names."""

    name = "kw-".ljust(40, "x")

    def __init__(self, client):
        namespace = f"history-{secrets.token_hex(3)}-".ljust(63 - len("-apps"), "x")
        images = (os.environ["KAIWUDB_IMAGE"], os.environ["KAIWUDB_UPGRADE_IMAGE"])
        if images == ROLLING_STAND_IN:  # these would need no snapshot to go back
            images = STAND_IN
        super().__init__(client, namespace, f"{namespace}-apps", [*images, "kwdb-standin:3.2.92-crash"])
        self._port_offset = os.getpid() % 800 * 2  # so that several processes can run at once
        self._has_promised_directories = False
        for name in (self.namespace, self.apps):
            client.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})

    def defaults(self, _storage):
        """Use local volumes, because no storage class of the lab expands its own."""
        return {**super().defaults("local"), "pre_stop_seconds": 0, "env": {"KWDB_LAB_MOVE_INTERVAL": "100ms"}}

    def complete_change(self, name, value):
        """Leave out what the lab cannot pull: the image of backups, and other registries' credentials."""
        if value in FREE_NODE_PORTS:
            value += self._port_offset
        return {} if name in ("backup_schedule", "image_pull_policy") else super().complete_change(name, value)

    def run(self, arguments, **how):
        """Unless local_pv_prepare is pod, the user creates the directories of the volumes before a run."""
        self._has_promised_directories |= arguments.get("local_pv_prepare") in ("none", "ssh")
        if self._has_promised_directories:
            self._run_on_directories("mkdir", "-p", "-m", "777")
        return super().run(arguments, **how)

    def _run_on_directories(self, *command):
        """Run a command on every machine, with all directories that a volume of this history could have."""
        volumes = list(map(self.names.volume_name, range(max(VALUES["replicas"]))))
        parents = [BY_NAME["local_path"].default, *VALUES["local_path"]]
        paths = [f"{parent}/{volume}" for parent in parents for volume in volumes]
        for node in self.client.list("Node")[0]:
            subprocess.run(["docker", "exec", node["metadata"]["name"], *command, *paths], check=True)

    def next_second(self):
        second = int(time.time()) + 1
        until("the next second", lambda: time.time() >= second, 5, 0.1)
        return datetime.fromtimestamp(second, timezone.utc).isoformat()

    def set_quota(self, hard):
        super().set_quota(hard)

        def is_in_force():
            status = self.client.get("ResourceQuota", "team", self.namespace)["status"]
            return status.get("used", {}).keys() == hard.keys()

        until("the quota is in force", is_in_force, 60, 0.2)

    def _open_session(self, **login):
        pods = list_database_pods(self.client.list("Pod", self.namespace, labels=self.names.pod_selector)[0])
        return open_admin_session(self.client, self.names, pods, Login(**login))

    def create_tables(self):
        with self._open_session() as session:
            for table in ("orders", "salaries"):
                session.run_internal_sql(f"CREATE TABLE IF NOT EXISTS {table} (id INT PRIMARY KEY)")

    def set_time_series(self, *, exists):
        with self._open_session() as session:
            for statement in TIME_SERIES if exists else ["DROP DATABASE plant CASCADE"]:
                session.run_internal_sql(statement)

    def read_data(self):
        pods = self.client.list("Pod", self.namespace, labels=self.names.pod_selector)[0]
        if not pods or not all(map(is_pod_ready, pods)):
            return None
        with suppress(TaskError), self._open_session() as session:  # a killed run may have left no way to log in
            return [session.read_text_rows(query) for query in CATALOGUE]
        return None

    def delete_and_wait(self, kind, name):
        self.client.delete(kind, name, self.namespace, propagation="Orphan")
        until(f"{kind} {name} is gone", lambda: not self.client.get(kind, name, self.namespace), 60, 0.2)

    def read_sql_objects(self):
        with self._open_session() as session:
            settings = session.read_text_rows("SELECT name, value FROM system.settings")
            zones = session.read_text_rows("SELECT target, raw_config_yaml FROM kwdb_internal.zones")
        return {
            "settings": {row["name"]: row["value"] for row in settings if row["name"] in SETTING_TYPES},
            "zone": [row for row in zones if row["target"] == "DATABASE defaultdb"],
        }

    def accepts_login(self, user, password):
        try:
            with self._open_session(user=user, password=password):
                return True
        except SqlError:
            return False

    def close(self):
        self.set_quota({})
        self.run({"state": "absent", "confirm": self.name, "volumes": "wipe", "deletion_protection": False})
        if self._has_promised_directories:
            self._run_on_directories("rm", "-rf")
        for name in (self.namespace, self.apps):
            self.client.delete("Namespace", name)
