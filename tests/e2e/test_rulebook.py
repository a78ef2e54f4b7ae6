# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""examples/eda works with the real Alertmanager and ansible-rulebook: alerts start their playbooks at most once a day.

The Ansible beside ansible-rulebook runs the playbooks.
"""

import json
import os
import re
import secrets
import shutil
import socket
import subprocess
import urllib.request
from collections import Counter
from contextlib import ExitStack
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import certificates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import CertificateAndKey

from tests import REPO
from tests.support.background import running
from tests.support.kind.disks import growing_disks
from tests.support.kind.kindlab import IMAGE, INFO, temporary_place, until
from tests.support.local_cluster import reserve_port

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("awx", "monitoring"),
    pytest.mark.part("automation"),
    pytest.mark.needs("ansible-rulebook", "java", "prometheus-alertmanager"),
]

EXAMPLE = REPO / "examples" / "eda"
RULES = yaml.safe_load((REPO / "examples" / "monitoring" / "rules.yml").read_text())["groups"][0]["rules"]
RULEBOOK = os.path.realpath(shutil.which("ansible-rulebook") or "")
ALERTMANAGER = "prometheus-alertmanager"
NAME, GROWING, TOKEN = "orders", "meters", secrets.token_hex(8)


class Lab(ExitStack):
    """A secure cluster, a running rulebook, and an Alertmanager that repeats its alerts every few seconds."""

    def __init__(self, place, home):
        super().__init__()
        self.place, self.home, self.log = place, home, home / "rulebook.log"
        self.alerts, self.hook = (self.enter_context(reserve_port()).getsockname()[1] for _port in range(2))
        self.env = place.environment(ALERTS_TOKEN=TOKEN)
        self.env["PATH"] = f"{Path(RULEBOOK).parent}:{self.env['PATH']}"
        del self.env["ANSIBLE_PYTHON_INTERPRETER"]

    def begin(self):
        self.place.good(NAME, security="generated")
        here = self.home / "eda"
        shutil.copytree(EXAMPLE, here)
        text = (here / "rulebook.yml").read_text()
        (here / "rulebook.yml").write_text(text.replace("port: 5000", f"port: {self.hook}"))
        options = {f"kaiwudb_{name}": value for name, value in self.place.defaults.items()}
        options["kaiwudb_security"] = "generated"
        hosts = {NAME: options, GROWING: {"kaiwudb_namespace": self.place.namespace}}
        (here / "inventory.yml").write_text(json.dumps({"kaiwudb": {"hosts": hosts}}))
        argv = [RULEBOOK, "--rulebook", "rulebook.yml", "--inventory", "inventory.yml", "--env-vars", "ALERTS_TOKEN"]
        self.enter_context(running(argv, self.log, cwd=here, env=self.env))

        told = "\n".join(line.removeprefix("#   ") for line in text.splitlines() if line.startswith("#   "))
        config = yaml.safe_load(told[told.index("receivers:") :])
        hook = config["receivers"][0]["webhook_configs"][0]
        hook["url"] = hook["url"].replace("rulebook.example.com:5000", f"127.0.0.1:{self.hook}")
        hook["http_config"]["authorization"]["credentials"] = TOKEN
        often = {"group_wait": "0s", "group_interval": "5s", "repeat_interval": "5s"}
        config["route"] = {"receiver": "kaiwudb", "group_by": ["alertname"], **often}
        (self.home / "alertmanager.yml").write_text(yaml.safe_dump(config))
        files = (f"--config.file={self.home}/alertmanager.yml", f"--storage.path={self.home}/alertmanager")
        argv = [ALERTMANAGER, *files, "--cluster.listen-address=", f"--web.listen-address=127.0.0.1:{self.alerts}"]
        self.enter_context(running(argv, self.home / "alertmanager.log"))
        for port in (self.hook, self.alerts):
            until(f"port {port} answers", lambda port=port: socket.socket().connect_ex(("127.0.0.1", port)) == 0, 120)

    def fire(self, alert, *pods, cluster=NAME):
        """Send an alert to Alertmanager like Prometheus, once for each of the pods."""
        rule = next(rule for rule in RULES if rule["alert"] == alert)
        about = {"namespace": self.place.namespace, "app_kubernetes_io_instance": cluster}
        labels = {"alertname": alert, **rule["labels"], **about}
        fired = [
            {"labels": {**labels, **({"instance": pod} if pod else {})}, "annotations": rule["annotations"]}
            for pod in pods or ("",)
        ]
        address, kind = f"http://127.0.0.1:{self.alerts}/api/v2/alerts", {"Content-Type": "application/json"}
        urllib.request.urlopen(urllib.request.Request(address, json.dumps(fired).encode(), kind), timeout=10).close()

    def sent(self):
        """Return how many messages the rulebook has accepted from Alertmanager."""
        counted = r'^alertmanager_notifications(_failed)?_total{integration="webhook"} (\d+)'
        with urllib.request.urlopen(f"http://127.0.0.1:{self.alerts}/metrics", timeout=10) as answer:
            told = dict(re.findall(counted, answer.read().decode(), re.MULTILINE))
        return int(told[""]) - int(told["_failed"])

    def said(self, pattern, seconds):
        """Wait until the rulebook's output matches a pattern."""
        try:
            until(pattern, lambda: re.search(pattern, self.log.read_text(errors="replace")), seconds, 1)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.log.read_text(errors='replace')[-4000:]}") from error


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    with temporary_place(tmp_path_factory.mktemp("place")) as place, Lab(place, tmp_path_factory.mktemp("eda")) as mine:
        mine.begin()
        yield mine


def test_alert_about_an_expiring_certificate_renews_it(lab):
    ca = lab.place.secret(f"{NAME}-ca")
    asked = {"name": NAME, "namespace": lab.place.namespace, "image": IMAGE, "security": "generated"}
    made = datetime.now(timezone.utc) - timedelta(days=350)
    authority = CertificateAndKey(ca["ca.crt"], ca["ca.key"])
    old = certificates.issue_leaf_certificates(resolve_spec(parse_requested_options(asked), None), authority, made)
    lab.place.patch("secret", f"{NAME}-certificates", {"stringData": old})
    lab.fire("KaiwuDBCertificateExpires", "orders-0", "orders-1", "orders-2")
    lab.said(r"PLAY RECAP", 240)
    assert lab.place.secret(f"{NAME}-certificates")["node.crt"] != old["node.crt"]


def test_node_down_alert_replaces_no_node_whose_machine_works(lab):
    """The pod's image does not exist, but its Kubernetes node works."""
    pod, uid = f"{NAME}-1", lab.place.uids(NAME)[f"{NAME}-1"]

    def set_pod_image(image, ready):
        lab.place.kubectl("set", "image", f"pod/{pod}", f"kaiwudb={image}")
        until(f"{ready} pods are ready", lambda: lab.place.ready(NAME, ready), 180)

    def read_cluster_info():
        return lab.place.run(NAME, module=INFO).data["cluster"]

    until("no range lies on one node alone", lambda: read_cluster_info()["ranges_whole"], 120, 1)
    set_pod_image("kwdb-standin:none", 2)
    until("the engine has noticed, as the alert waits for", lambda: read_cluster_info()["nodes_live"] == 2, 60, 1)
    lab.fire("KaiwuDBNodeDown")
    lab.said(r"It may come back: a person decides|gate process_ended", 240)
    lab.said(r"PLAY RECAP[\s\S]*PLAY RECAP", 60)
    assert lab.place.uids(NAME)[pod] == uid
    set_pod_image(IMAGE, 3)


def test_several_alerts_about_filling_disks_add_only_one_node(lab):
    lab.fire("KaiwuDBDiskFillsUp", "orders-0", "orders-1", "orders-2")
    lab.said(rf"{NAME} +scale 4 .* 4/4 ", 400)


def test_alert_about_a_nearly_full_disk_enlarges_the_volume(lab):
    place, pod = lab.place, f"{GROWING}-0"
    with growing_disks(place.namespace):
        storage = {"storage": "dynamic", "storage_class": place.namespace, "local_path": None, "storage_size": "640Mi"}
        place.good(GROWING, single_node=True, storage_limit="1Gi", **storage)
        place.assert_settled(GROWING, **storage)
        place.exec(pod, "dd", "if=/dev/zero", "of=/kaiwudb/deploy/kaiwudb-container/other-data", "bs=1M", "count=500")
        until("the database reports its disk", lambda: place.good(GROWING, check=True, **storage).steps, 90, 1)
        lab.fire("KaiwuDBDiskAlmostFull", pod, cluster=GROWING)
        lab.said(r"PLAY \[Enlarge[\s\S]*PLAY RECAP", 240)
        assert place.claim(GROWING, 0)["status"]["capacity"]["storage"] == "1Gi"


def test_repeated_alert_starts_its_playbook_only_once_a_day(lab):
    """The alerts still fire, and Alertmanager sends them every few seconds."""
    sent = lab.sent()
    until("Alertmanager sends them again", lambda: lab.sent() >= sent + 6, 120)
    text = lab.log.read_text(errors="replace")
    begun = Counter(re.findall(r"^PLAY \[(Renew|Find the node|Find how many)", text, re.MULTILINE))
    assert begun == {"Renew": 1, "Find the node": 2, "Find how many": 1}  # ansible-rulebook prints failed plays twice


def test_restarted_rulebook_does_not_add_another_node_on_the_same_day(lab):
    program = str(Path(RULEBOOK).with_name("ansible-playbook"))
    words = [program, "-i", "inventory.yml", "grow.yml", "-e", f"kaiwudb_hosts={NAME}"]
    done = subprocess.run(words, cwd=lab.home / "eda", env=lab.env, capture_output=True, text=True, check=False)
    assert done.returncode and "'until', 'gt', yesterday" in done.stdout, done.stdout[-2000:]
    assert lab.place.ready(NAME, 4)
