# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The support bundle is always created, as complete as possible, and without any secret."""

import base64
import io
import json
import re
import sys
import tarfile
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import AT_WORK, Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal, Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.look import NAMESPACED_KINDS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.run_progress import RunProgress
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import encode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_support_bundle
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.document import load_templates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.words import WORDS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._support.collect import collect_support_bundle
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._support.reading import TolerantClient

from tests.support.cluster.factories import NAMES, index_by_name, kube_node, volume
from tests.support.cluster.world import World
from tests.support.failures import fails_with, refuses_option

NOW = "2026-11-23T10:00:00Z"
KEY = "".join(f"{line * 64}\n" for line in "QRST")
PEM = f"-----BEGIN EC PRIVATE KEY-----\n{KEY}-----END EC PRIVATE KEY-----\n"
PLANTED = "Pl4nted-"
FORBIDDEN = KubeError(403, "Forbidden", "ann cannot\nlist it")


class WorldWithSecrets(World):
    """A cluster with a secret in everything that contains text."""

    def __init__(self, clock):
        super().__init__(clock)
        self.count = 0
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
        data = encode_secret({"password": self.known, "tls.key": PEM})
        self._plant("Secret", "kw-app", labels, type="Opaque", data=data)
        message = f"cannot log in with {self.known} at https://ann:{self.secret()}@registry"
        self._plant("Event", "e1", involvedObject={"kind": "Pod", "name": "kw-1"}, type="Warning", message=message)
        self._plant("Event", "e2", involvedObject={"name": "other-0"}, type="Warning", message="not ours")
        self._plant("Lease", "kw-lock", spec={"holderIdentity": f"ann password={self.secret()}"})

    def _plant(self, kind, name, labels=None, **fields):
        self.put({"kind": kind, "metadata": {"name": name, "labels": labels or {}}, **fields})

    def secret(self):
        self.count += 1
        return f"{PLANTED}{self.count}"

    def env(self):
        values = {"DB_PASSWORD": self.secret(), "URL": f"http://a:{self.secret()}@b/"}
        return [{"name": name, "value": value} for name, value in values.items()]

    def _plant_in(self, container):
        container["env"] = self.env()
        container["command"] = ["kwbase", "start", "--token", self.secret(), f"--license-key={self.secret()}"]
        container["args"] = [f"export PGPASSWORD={self.secret()}; run"]

    def logs(self, _namespace, pod, _container, *, tail, previous):
        self._authorize("get", "log")
        self._receive("get", "log")
        return f"{self.known}\nI start\nopen postgres://root:{self.secret()}@{pod}\n{PEM}token={self.secret()}\n"


@pytest.fixture
def world(clock):
    return WorldWithSecrets(clock)


def create_bundle(world, names=NAMES, time_limit=300):
    return collect_support_bundle(world, names, ModuleCall(), created_at=NOW, time_limit=time_limit, log_lines=100)


def test_support_archive_contains_no_secret(world):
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
    assert bundle.missing == {}


def objects_in(bundle, kind):
    return index_by_name(*json.loads(bundle.files[f"kubernetes/{kind}.json"]))


def test_bundle_has_only_the_events_volumes_and_kubernetes_nodes_of_the_cluster(world):
    """Pod kw-7 no longer exists. Kubernetes node w4 has no pod of the cluster, but a volume."""
    for about in ("kw-public", "kw-7", "datadir-kw-7", "kw-public-7"):
        world._plant("Event", about, involvedObject={"name": about}, message="磁盘")
    world.put(volume(3))
    world._plant("PersistentVolume", "pvc-1", spec={"capacity": {"storage": "10Gi"}})
    world["PersistentVolumeClaim/datadir-kw-0"]["spec"]["volumeName"] = "pvc-1"
    world.put(kube_node("w5"))
    world["Node/w1"]["status"]["images"] = [{"names": ["kwdb"]}]
    bundle = create_bundle(world)
    assert set(objects_in(bundle, "Event")) == {"e1", "kw-public", "kw-7", "datadir-kw-7"}
    assert "pvc-1" in objects_in(bundle, "PersistentVolume") and "磁盘" in bundle.files["kubernetes/Event.json"]
    nodes = {name: list(node["status"]) for name, node in objects_in(bundle, "Node").items()}
    assert nodes == {name: ["conditions"] for name in ("w1", "w2", "w3", "w4")}


@pytest.mark.parametrize(("is_forbidden", "facts"), [(False, {"exists": False}), (True, {"keys": None})])
def test_bundle_lists_each_secret_that_pods_need_even_if_it_is_missing_or_forbidden(world, is_forbidden, facts):
    pod_spec = world["StatefulSet/kw"]["spec"]["template"]["spec"]
    pod_spec["imagePullSecrets"] = [{"name": "a"}]
    projected = {"name": "w", "projected": {"sources": [{"secret": {"name": "c"}}]}}
    pod_spec["volumes"] = [{"name": "v", "secret": {"secretName": "b"}}, projected]
    variable = {"name": "X", "valueFrom": {"secretKeyRef": {"name": "e"}}}
    pod_spec["containers"][0] |= {"envFrom": [{"secretRef": {"name": "d"}}], "env": [variable]}
    world.fail = {"Secret": FORBIDDEN} if is_forbidden else {}
    secrets = json.loads(create_bundle(world).files["kubernetes/Secret.json"])
    assert [item for item in secrets if "type" not in item] == [{"name": name, **facts} for name in "abcde"]


@pytest.mark.parametrize(
    ("restarts", "state", "logs"),
    [(0, "running", ["kaiwudb.log"]), (0, "waiting", []), (1, "waiting", ["kaiwudb.log", "kaiwudb.previous.log"])],
)
def test_bundle_has_the_logs_of_containers_that_have_run(world, restarts, state, logs):
    world["Pod/kw-2"]["status"]["containerStatuses"][0] |= {"restartCount": restarts, "state": {state: {"reason": ""}}}
    assert [path.removeprefix("logs/kw-2/") for path in create_bundle(world).files if "/kw-2/" in path] == logs


@pytest.mark.parametrize(("status", "requests"), [(403, 6), (504, 3)])
def test_no_further_log_of_a_pod_is_requested_if_its_kubelet_does_not_answer(world, status, requests):
    world.fail = {"log": KubeError(status, "", "no")}
    assert sum(what.startswith("log of ") for what in create_bundle(world).missing) == requests


def test_html_report_in_the_support_bundle_shows_running_and_completed_steps_without_secrets(world):
    configmap = world[f"ConfigMap/{NAMES.journal}"]
    operation = Operation("upgrade", "ann", "2026-11-23T09:59:18Z", "upgrade/kw-1")
    configmap["data"] = replace(Journal.from_configmap(configmap), operation=operation).to_configmap_data()
    progress = RunProgress("upgrade/kw-1", operation.since, f"3 ranges left, says {world.known}", (), ("upgrade/kw-0",))
    world["Lease/kw-lock"]["metadata"]["annotations"] = {AT_WORK: progress.to_json()}
    html = create_bundle(world).files["report.html"]
    assert "upgrade kw-1 (node 2)" in html and "upgrade kw-0 (node 1)" in html and "3 ranges left, says " in html
    assert world.known not in html and ">42 s<" in html


def test_support_bundle_lacks_only_its_page_on_a_host_without_jinja2(world, monkeypatch):
    whole = create_bundle(world)
    load_templates.cache_clear()
    monkeypatch.setitem(sys.modules, "jinja2", None)
    bundle = create_bundle(world)
    assert whole.files.keys() - bundle.files.keys() == {"report.html"}
    assert "pip install jinja2" in bundle.missing["report.html"]


def test_support_bundle_lists_objects_that_cannot_be_read(world):
    kinds = ("Node", "Secret", "Event", "log", "PersistentVolume")
    world.fail = dict.fromkeys(kinds, FORBIDDEN)
    bundle = create_bundle(world)
    assert {"Node", "Secret", "Event", "PersistentVolume", "log of kw-0/kaiwudb"} <= set(bundle.missing)
    assert "status.json" in bundle.files and not any("\n" in why for why in bundle.missing.values())
    for what, why in bundle.missing.items():
        assert f"  {what}: {why}" in bundle.files["README.txt"]


def test_support_bundle_does_not_report_an_unreadable_cluster_as_missing(world):
    world.fail = {"StatefulSet": KubeError(500, "InternalError", "etcd is slow")}
    bundle = create_bundle(world)
    assert bundle.headline == WORDS["unread"][0] and "logs/kw-0/kaiwudb.log" in bundle.files


def test_support_bundle_is_created_if_nodes_are_down(world):
    world.node_dies("w1")
    world.node_dies("w2", gone=True)
    bundle = create_bundle(world)
    data = json.loads(bundle.files["report.json"])
    assert data["state"] == "bad" and "kw-0" in str(data["warnings"])
    for name in ("w3", "w4"):
        world.node_dies(name)
    bundle = create_bundle(world)
    assert bundle.headline == WORDS["silent"][0] and "state of the database itself" in bundle.missing


def test_support_bundle_stops_reading_at_max_runtime(world):
    world.latency = 2.0
    assert "max_runtime" in str(create_bundle(world, time_limit=10).missing)
    assert world.counts["reads"] < 10


@pytest.mark.parametrize(
    "error", [KubeError(0, "ConnectionFailed", "no", unsent=True), KubeError(401, "Unauthorized", "")]
)
def test_support_bundle_fails_at_once_if_the_api_server_is_unreachable_or_rejects_the_login(world, error):
    world.fail = dict.fromkeys(("Namespace", "StatefulSet"), error)
    with fails_with(error.reason):
        create_bundle(world)
    assert world.counts["reads"] == 0


def test_support_bundle_is_created_even_if_every_request_is_forbidden(world):
    world._authorize = Mock(side_effect=FORBIDDEN)
    assert {"Namespace", "StatefulSet", "Lease"} <= set(create_bundle(world).missing)


def test_client_of_the_support_bundle_returns_nothing_on_errors_except_for_leases_and_unknown_kinds(world):
    client = TolerantClient(world, 60)
    world.fail = dict.fromkeys(("Namespace", "Service", "Lease"), KubeError(500, "InternalError", "etcd is slow"))
    world.fail["Certificate"] = KubeError(404, "NotFound", "no such kind")
    assert (client.get("Namespace", "db"), client.get("Service", "kw"), client.list("Service")[0]) == ({}, None, [])
    with fails_with("InternalError", status=403):
        client.get("Lease", "kw-lock")
    with fails_with("NotFound"):
        client.list("Certificate")
    assert client.get("Pod", "kw-0") and not client.get("Secret", "none") and client.secrets == []


@pytest.mark.parametrize("option", ["log_lines", "max_runtime"])
def test_support_bundle_module_applies_its_limits_and_refuses_negative_ones(world, monkeypatch, tmp_path, option):
    def run(value):
        options = {"name": "kw", "namespace": "db", "dest": f"{tmp_path}/x.tar.gz", option: value}
        params = ArgumentSpecValidator(kaiwudb_support_bundle.MODULE.arguments).validate(options).validated_parameters
        module = SimpleNamespace(params=params, check_mode=False)
        return kaiwudb_support_bundle.run_module(module, ModuleCall())

    monkeypatch.setattr(kaiwudb_support_bundle, "Client", lambda *_connection, **_limits: world)
    with refuses_option(option, "-1"):
        run(-1)
    result = run(0)
    assert (result["changed"], result["missing"]) == (True, {}) and result["msg"].endswith(" files)")
    assert ("logs/kw-0/kaiwudb.log" in result["files"]) is (option == "max_runtime")
    with tarfile.open(result["dest"]) as archive:
        assert sorted(archive.getnames()) == [f"x/{name}" for name in result["files"]]
    world.latency = 0.5
    assert bool(run(1)["missing"]) is (option == "max_runtime")


def test_support_bundle_has_a_report_even_if_the_cluster_is_missing(world):
    bundle = create_bundle(world, Names("other", "db"))
    assert bundle.headline == WORDS["absent"][0] and "report.html" in bundle.files


def test_support_bundle_goes_to_a_file_or_an_existing_directory(tmp_path):
    def destination(dest):
        return kaiwudb_support_bundle.choose_path_and_writer({"dest": dest, "content": "bundle"}, NAMES, NOW)[0]

    assert destination(str(tmp_path)) == f"{tmp_path}/db.kw-support-20261123T100000Z.tar.gz"
    assert destination(f"{tmp_path}/x.tar.gz") == f"{tmp_path}/x.tar.gz"
    with refuses_option("dest", "no directory"):
        destination(f"{tmp_path}/gone/")


@pytest.mark.parametrize(
    ("dest", "url"),
    [
        ("s3://backups/support/", "s3://backups/support/db.kw-report-20261123T100000Z.html"),
        (" s3://backups", "s3://backups/db.kw-report-20261123T100000Z.html"),
        ("s3://backups/today/kw.json", "s3://backups/today/kw.json"),
    ],
)
def test_report_of_the_support_bundle_can_be_written_to_an_s3_bucket(monkeypatch, dest, url):
    stored = {}

    def open_bucket(options, _option):
        folder = options["dest"].rstrip("/")
        return Mock(url=folder, write_file=lambda name, content: stored.update({f"{folder}/{name}": content.read()}))

    monkeypatch.setattr(kaiwudb_support_bundle, "open_destination", open_bucket)
    chosen, write = kaiwudb_support_bundle.choose_path_and_writer({"dest": dest, "content": "report"}, NAMES, NOW)
    write(b"all well")
    assert (chosen, stored) == (url, {url: b"all well"})
