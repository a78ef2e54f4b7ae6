# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The support bundle is always created, as complete as possible, and without any secret."""

from __future__ import annotations

import base64
import io
import json
import re
import tarfile
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.page import report
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import AT_WORK, Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal, Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.look import NAMESPACED_KINDS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.run_progress import RunProgress
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.support.collect import (
    SupportBundle,
    collect_support_bundle,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import encode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_support_bundle
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import refuses_option
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import NAMES
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Clock
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.world import World

Object = dict[str, Any]
MADE = "2026-11-23T10:00:00Z"
KEY = "".join(f"{line * 64}\n" for line in "QRST")
PEM = f"-----BEGIN EC PRIVATE KEY-----\n{KEY}-----END EC PRIVATE KEY-----\n"
PLANTED = "Pl4nted-"


class WorldWithSecrets(World):
    """A cluster with a secret in everything that contains text."""

    def __init__(self, clock: Any) -> None:
        super().__init__(clock)
        self.count = 0
        self.refuses: dict[str, KubeError] = {}  # by kind of object
        self.log_text: Callable[[str], str] = lambda pod: (
            f"I start\nopen postgres://root:{self.secret()}@{pod}\n{PEM}token={self.secret()}\n"
        )
        for (kind, name), item in list(self.objects.items()):
            notes = item["metadata"].setdefault("annotations", {})
            notes["example.com/api-token"] = self.secret()
            notes["kubectl.kubernetes.io/last-applied-configuration"] = json.dumps({"env": self.env()})
            if kind == "Pod":
                self._plant_in(item["spec"]["containers"][0])
                item["status"]["containerStatuses"][0]["restartCount"] = 1
            if (kind, name) == ("StatefulSet", "kw"):
                self._plant_in(item["spec"]["template"]["spec"]["containers"][0])
        labels = dict(self["StatefulSet/kw"]["metadata"]["labels"])
        text = f"[db]\npassword = {self.secret()}\nkey: |\n{PEM}"
        self._plant("ConfigMap", "kw-extra", labels, data={"app.ini": text, "tls.key": PEM})
        self.known = f"{PLANTED}only-the-Secret-tells"
        self._plant(
            "Secret", "kw-app", labels, type="Opaque", data=encode_secret({"password": self.known, "tls.key": PEM})
        )
        message = f"cannot log in with {self.known} at https://ann:{self.secret()}@registry"
        self._plant("Event", "e1", involvedObject={"kind": "Pod", "name": "kw-1"}, type="Warning", message=message)
        self._plant("Event", "e2", involvedObject={"name": "other-0"}, type="Warning", message="not ours")
        self._plant("Lease", "kw-lock", spec={"holderIdentity": f"ann password={self.secret()}"})

    def _plant(self, kind: str, name: str, labels: Object | None = None, **fields: Any) -> None:
        self._put({"kind": kind, "metadata": {"name": name, "labels": labels or {}}, **fields})

    def secret(self) -> str:
        self.count += 1
        return f"{PLANTED}{self.count}"

    def env(self) -> list[Object]:
        values = {"DB_PASSWORD": self.secret(), "URL": f"http://a:{self.secret()}@b/"}
        return [{"name": name, "value": value} for name, value in values.items()]

    def _plant_in(self, container: Object) -> None:
        container["env"] = self.env()
        container["command"] = ["kwbase", "start", "--token", self.secret(), f"--license-key={self.secret()}"]
        container["args"] = [f"export PGPASSWORD={self.secret()}; run"]

    def _asked(self, verb: str, kind: str) -> None:
        if kind in self.refuses:
            raise self.refuses[kind]

    def logs(self, _namespace: str, pod: str, _container: str, *, tail: int, previous: bool) -> str:
        self._asked("get", "log")
        return f"{'before ' if previous else ''}{self.known}\n{self.log_text(pod)}"


@pytest.fixture
def world(clock: Clock) -> WorldWithSecrets:
    return WorldWithSecrets(clock)


def create_bundle(world: Any, names: Names = NAMES, **more: Any) -> SupportBundle:
    return collect_support_bundle(
        world, names, ModuleCall(), **{"created_at": MADE, "time_limit": 300, "log_lines": 100, **more}
    )


def test_support_archive_contains_no_secret(world: WorldWithSecrets) -> None:
    bundle = create_bundle(world)
    packed = kaiwudb_support_bundle.build_archive("kw", bundle.files, 0)
    with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
        texts = {item.name: archive.extractfile(item).read().decode() for item in archive}
        assert {item.mode for item in archive} == {0o600}
    assert world.count > 60
    for path, text in texts.items():
        leak = re.search(rf".{{0,60}}(?:{PLANTED}|[QRST]{{20}}|PRIVATE KEY).{{0,20}}", text)
        assert leak is None, f"{path}: {leak and leak[0]}"
        assert base64.b64encode(world.known.encode()).decode() not in text
    kinds = {path.removeprefix("kw/kubernetes/").removesuffix(".json") for path in texts if "/kubernetes/" in path}
    assert kinds >= {*NAMESPACED_KINDS, "PersistentVolume", "Lease", "Event", "Node", "Secret"}
    files = ("logs/kw-0/kaiwudb.log", "logs/kw-0/kaiwudb.previous.log", "report.html", "journal.json", "engine.json")
    assert {f"kw/{name}" for name in files} <= set(texts)
    (secret,) = json.loads(texts["kw/kubernetes/Secret.json"])
    assert secret == {"name": "kw-app", "type": "Opaque", "keys": ["password", "tls.key"]}
    assert "not ours" not in texts["kw/kubernetes/Event.json"] and bundle.missing == {}


def test_support_report_shows_running_and_completed_steps(world: WorldWithSecrets) -> None:
    noted = world[f"ConfigMap/{NAMES.journal}"]
    operation = Operation("upgrade", "ann", MADE, "upgrade/kw-1")
    noted["data"] = replace(Journal.read(noted), operation=operation).to_configmap_data()
    told = RunProgress("upgrade/kw-1", MADE, f"3 ranges left, says {world.known}", (), ("upgrade/kw-0",))
    world["Lease/kw-lock"]["metadata"]["annotations"] = {AT_WORK: told.to_json()}
    html = create_bundle(world).files["report.html"]
    assert "upgrade kw-1 (node 2)" in html and "upgrade kw-0 (node 1)" in html and "3 ranges left, says " in html
    assert world.known not in html


def test_support_bundle_lists_objects_that_cannot_be_read(world: WorldWithSecrets) -> None:
    kinds = ("Node", "Secret", "Event", "log", "PersistentVolume")
    world.refuses = dict.fromkeys(kinds, KubeError(403, "Forbidden", "ann cannot\nlist it"))
    bundle = create_bundle(world)
    assert {"Node", "Secret", "Event", "PersistentVolume", "log of kw-0/kaiwudb"} <= set(bundle.missing)
    assert "status.json" in bundle.files and not any("\n" in why for why in bundle.missing.values())
    for what, why in bundle.missing.items():
        assert f"  {what}: {why}" in bundle.files["README.txt"]


def test_cluster_that_cannot_be_read_is_not_reported_as_missing(world: WorldWithSecrets) -> None:
    world.refuses = {"StatefulSet": KubeError(500, "InternalError", "etcd is slow")}
    bundle = create_bundle(world)
    assert bundle.headline == "The cluster's state could not be read" and "logs/kw-0/kaiwudb.log" in bundle.files


def test_support_bundle_is_created_if_nodes_are_down(world: WorldWithSecrets) -> None:
    world.node_dies("w1")
    world.node_dies("w2", gone=True)
    bundle = create_bundle(world)
    data = json.loads(bundle.files["report.json"])
    assert data["state"] == report.BAD and "kw-0" in str(data["warnings"])
    for name in ("w3", "w4"):
        world.node_dies(name)
    bundle = create_bundle(world)
    assert bundle.headline == "No database node answers" and "state of the database itself" in bundle.missing


def test_support_bundle_stops_reading_at_max_runtime(world: WorldWithSecrets) -> None:
    world.away = 2.0
    assert "max_runtime" in str(create_bundle(world, time_limit=10).missing)
    assert world.counts["reads"] < 10


def test_support_bundle_fails_if_the_api_server_cannot_be_reached(world: WorldWithSecrets) -> None:
    gone = KubeError(0, "ConnectionFailed", "cannot be reached", unsent=True)
    world.refuses = dict.fromkeys(("Namespace", "StatefulSet"), gone)
    with pytest.raises(KubeError, match="cannot be reached"):
        create_bundle(world)
    assert world.counts["reads"] == 0


def test_support_bundle_has_a_report_even_if_the_cluster_is_missing(world: WorldWithSecrets) -> None:
    bundle = create_bundle(world, Names("other", "db"))
    assert bundle.headline == "There is no such cluster" and "report.html" in bundle.files


def test_support_bundle_goes_to_a_file_or_an_existing_directory(tmp_path: Any) -> None:
    def place(dest: str) -> str:
        return kaiwudb_support_bundle.choose_destination({"dest": dest, "content": "bundle"}, NAMES, MADE)[0]

    assert place(str(tmp_path)) == f"{tmp_path}/db.kw-support-20261123T100000Z.tar.gz"
    assert place(f"{tmp_path}/x.tar.gz") == f"{tmp_path}/x.tar.gz"
    with refuses_option("dest", "there is no directory"):
        place(f"{tmp_path}/gone/")


def test_report_can_be_written_to_an_s3_bucket(monkeypatch: pytest.MonkeyPatch) -> None:
    stored: dict[str, bytes] = {}

    class Store:
        def __init__(self, options: dict[str, Any]) -> None:
            self.url = options["dest"].rstrip("/")

        def write_file(self, name: str, content: Any) -> None:
            stored[f"{self.url}/{name}"] = content.read()

    monkeypatch.setattr(kaiwudb_support_bundle, "open_destination", lambda options, _option: Store(options))
    for dest, place in {
        "s3://backups/support/": "s3://backups/support/db.kw-report-20261123T100000Z.html",
        " s3://backups": "s3://backups/db.kw-report-20261123T100000Z.html",
        "s3://backups/today/kw.json": "s3://backups/today/kw.json",
    }.items():
        told, write = kaiwudb_support_bundle.choose_destination({"dest": dest, "content": "report"}, NAMES, MADE)
        write(b"all well")
        assert told == place and stored.pop(place) == b"all well"
