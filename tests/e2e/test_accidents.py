# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Somebody deletes each object of a cluster, one after the other, and its namespace."""

import os
import subprocess

import pytest

from tests.lab.runner.workspace import KUBECONFIG
from tests.support.accidents import NAMESPACE, ORPHANING, judge_accident, play_accident
from tests.support.kind.kindlab import ACCOUNT, KWBASE, SQL, bind_to_node, kubectl, on_node, temporary_place, until
from tests.support.kind.rollbacks import NEW, OLD, TABLE

pytestmark = [
    pytest.mark.independent,
    pytest.mark.thorough,
    pytest.mark.subjects("volumes"),
    pytest.mark.part("accidents"),
    pytest.mark.needs("pair"),
]

NAME = "db"
OWN = f"--selector=app.kubernetes.io/instance={NAME}"
CLAIM = f"persistentvolumeclaim/datadir-{NAME}-0"
KEPT_OPTION = {"max_sql_memory": "300MiB"}
ROWS = 100


class KindScene:
    """A cluster with rows of time series. An earlier run has given it `KEPT_OPTION`."""

    def __init__(self, place, nodes, storage):
        self.place = place
        self.inventory = place.defaults | {"image": NEW, "replicas": nodes, "single_node": nodes == 1}
        self.inventory |= {"storage": storage, "cache": "256MiB", "termination_grace_period": 10}
        self.inventory["waive"] = ["ranges_steady"]
        self.set_kept_option()
        self.bind_volumes_to_their_nodes()
        values = ", ".join(f"(now(), {device}, {device})" for device in range(ROWS))
        place.sql(NAME, "CREATE TS DATABASE plant")
        place.sql(NAME, f"CREATE TABLE plant.ledger {TABLE}")
        place.sql(NAME, f"INSERT INTO plant.ledger VALUES {values}")
        if nodes > 1:
            place.await_full_replication(NAME)

    def set_kept_option(self):
        assert not self.play("deploy", **KEPT_OPTION)

    def bind_volumes_to_their_nodes(self):
        """Keep each pod with its directory. The lab's storage class does not do that."""
        for ordinal, (_name, pod) in enumerate(sorted(self.place.pods(NAME).items())):
            volume = self.place.claim(NAME, ordinal)["spec"]["volumeName"]
            if not self.place.get("persistentvolume", volume)["spec"].get("nodeAffinity"):
                affinity = bind_to_node(pod["spec"]["nodeName"])
                self.place.patch("persistentvolume", volume, {"spec": {"nodeAffinity": affinity}})

    def _list_arguments(self, playbook, options):
        variables = {f"kaiwudb_{name}": value for name, value in (self.inventory | options).items()}
        return ["-i", self.place.inventory({NAME: variables}), f"kaiwudb.kubernetes.{playbook}"]

    def read_output(self, playbook, **options):
        """Return the output of a playbook that has to succeed."""
        return self.place.playbook(*self._list_arguments(playbook, options))

    def play(self, playbook, **options):
        """Return the output of a playbook that fails, and "" if it succeeds."""
        command = ["ansible-playbook", *self._list_arguments(playbook, options)]
        done = subprocess.run(
            command, env=self.place.environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
        )
        print(done.stdout, done.stderr)
        return done.stdout if done.returncode else ""

    def list_objects(self):
        """Return the cluster's objects, except those that Kubernetes derives from others."""
        kinds = set(kubectl("api-resources", "--namespaced", "--verbs=list,delete", "--output=name").split())
        kinds -= {"endpoints", "endpointslices.discovery.k8s.io", "controllerrevisions.apps"}
        objects = self.place.kubectl("get", ",".join(sorted(kinds)), OWN, "--output=name").split()
        volumes = [f"persistentvolume/{claim['spec']['volumeName']}" for claim in self.place.get("pvc")]
        return [*objects, *volumes]

    def delete(self, name):
        if name == NAMESPACE:
            kubectl("delete", "namespace", self.place.namespace, seconds=300)
            kubectl("create", "namespace", self.place.namespace)
            self.place.account(ACCOUNT)
        elif name == ORPHANING:
            self.place.kubectl("delete", "statefulset", NAME, "--cascade=orphan")
        elif name.startswith("statefulset"):
            self.place.kubectl("delete", name, "--cascade=foreground", seconds=120)
        else:
            self.place.kubectl("delete", name, "--wait=false")

    def delete_pods(self):
        old_uids = set(self.place.uids(NAME).values())
        self.place.kubectl("delete", "pods", OWN, "--wait=false")  # their successors have the same names
        until("the old pods are gone", lambda: old_uids.isdisjoint(self.place.uids(NAME).values()), 120)

    def run_status(self):
        return self.play("status", alert=True)

    def run_deploy(self, *, is_outdated):
        return self.play("deploy", image=OLD if is_outdated else NEW)

    def serves_rows(self):
        query = "--execute=SELECT count(reading) FROM plant.ledger"
        answers = (
            self.place.exec(pod, *KWBASE, "sql", "--insecure", "--format=csv", query, check=False)
            for pod in self.place.pods(NAME)
        )
        return OLD not in self.place.images(NAME) and any(answer.split()[-1:] == [str(ROWS)] for answer in answers)

    def has_kept_option(self):
        return KEPT_OPTION["max_sql_memory"] in str(self.place.get("statefulset", NAME)["spec"])


@pytest.mark.parametrize("storage", ["local", "dynamic"])
@pytest.mark.parametrize("nodes", [1, 3])
def test_rows_survive_each_deletion_or_the_first_run_fails(tmp_path, nodes, storage):
    with temporary_place(tmp_path) as place:
        scene = KindScene(place, nodes, storage)
        # A deleted local volume stays Terminating, so the namespace comes before it. A storage class erases the rows.
        others = (ORPHANING, *scene.list_objects())
        for name in (NAMESPACE, *others) if storage == "local" else (*others, NAMESPACE):
            runs = play_accident(scene, (name,), is_outdated=True)
            print(f"ACCIDENT {nodes} {storage} {name}:", *(run.outcome for run in runs))
            assert judge_accident(scene, (name,), runs, class_deletes=storage == "dynamic") == []
            if name == NAMESPACE and storage == "local":
                scene.set_kept_option()


@pytest.mark.parametrize("nodes", [1, 3])
def test_local_directories_survive_the_deletion_of_all_objects(tmp_path, nodes):
    with temporary_place(tmp_path) as place:
        scene = KindScene(place, nodes, "local")
        volumes = [name for name in scene.list_objects() if name.startswith("persistentvolume/")]
        for name in (*volumes, NAMESPACE):
            scene.delete(name)
        kubectl("wait", "--for=delete", *volumes)
        reuse = place.refused(NAME, "volume_not_empty", **scene.inventory).data["remedies"][-1]
        assert not scene.play("deploy", confirm=reuse["variables"]["kaiwudb_confirm"])
        assert scene.serves_rows()
        assert not scene.run_status()


def test_printed_commands_rescue_a_claim_and_an_empty_successor_is_noticed(tmp_path):
    with temporary_place(tmp_path) as place:
        scene = KindScene(place, 1, "dynamic")
        scene.delete(CLAIM)
        tenant = place.account("tenant", without=("persistentvolumes", "get", "patch"))
        refusal = place.refused(NAME, "forbidden", **scene.inventory, kubeconfig=str(tenant))
        administrator = os.environ | {"KUBECONFIG": str(KUBECONFIG)}
        subprocess.run(["sh", "-c", " && ".join(refusal.data["commands"])], env=administrator, check=True)
        scene.delete_pods()
        assert not scene.run_deploy(is_outdated=False)
        assert scene.serves_rows()

        scene.delete(CLAIM)
        scene.delete_pods()
        until("the pod serves on a new volume", lambda: place.ready(NAME, 1), 300)
        assert "ANOTHER DATABASE" in scene.run_status()
        (tmp_path / "migrations").mkdir()
        (tmp_path / "migrations/V1__notes.sql").write_text("CREATE TABLE notes (id INT8 PRIMARY KEY);")
        backups = str(tmp_path / "backups")
        assert "ANOTHER DATABASE" in scene.read_output("migrate", migrations=str(tmp_path / "migrations"))
        assert "ANOTHER DATABASE" in scene.read_output("backup", backup_location=backups)
        assert "ANOTHER DATABASE" in scene.read_output(
            "restore", backup_location=backups, restore_tables={"defaultdb.notes": "defaultdb.copy"}
        )
        new_id = place.refused(NAME, "cluster_id", **scene.inventory).data["remedies"][-1]["variables"]
        assert not scene.play("deploy", confirm=new_id["kaiwudb_confirm"])
        assert not scene.run_status()


def test_accepted_successor_of_a_secure_cluster_has_the_application_user(tmp_path):
    with temporary_place(tmp_path) as place:
        options = {"replicas": 1, "single_node": True, "security": "generated", "cache": "256MiB"}
        place.good(NAME, **options)
        place.kubectl("scale", "statefulset", NAME, "--replicas=0")
        until("the pod has ended", lambda: not place.pods(NAME), 120)
        on_node(place.kube_node_of_volume(NAME, 0), "find", place.directory(NAME, 0), "-mindepth", "1", "-delete")
        place.kubectl("scale", "statefulset", NAME, "--replicas=1")
        until("the pod serves again", lambda: place.ready(NAME, 1), 300)
        accept = place.refused(NAME, "cluster_id", **options).data["remedies"][-1]
        place.good(NAME, **options, confirm=accept["variables"]["kaiwudb_confirm"])
        place.good(
            NAME, module=SQL, query="SELECT 1", login_user="app", login_password=place.secret("db-app")["password"]
        )
        place.assert_settled(NAME, **options)
