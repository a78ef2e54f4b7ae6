# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The walk of `make demo` on zonal volumes and under restricted-v2, with a night without machines."""

import json

import pytest

from tests.e2e.cloud.restricted_v2 import IDS, make_project
from tests.e2e.cloud.zonal_disks import CLASS
from tests.lab.demo.lab import Place, check
from tests.lab.demo.walk import Walk
from tests.support.kind.kindlab import IMAGE

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("providers"),
    pytest.mark.part("cloud-walk"),
    pytest.mark.needs("cloud", "local-path-provisioner"),
]


class CloudWalk(Walk):
    machines = None

    def list_steps(self):
        steps = super().list_steps()
        steps.remove(self.volumes)
        steps.insert(steps.index(self.no_row_lost), self.night)
        return steps

    def night(self):
        """Stop the cluster, take all machines away, and start it"""
        self.begin_phase("night")
        self.play("kaiwudb.kubernetes.stop")
        self.machines.keep_only(0)
        lines = []
        self.play("kaiwudb.kubernetes.start", each_line=lines.append)
        check("pod triggered scale-up" in "".join(lines), "the autoscaler's event was not shown")
        self.ready(4)

    def check_three_volumes(self):
        claims = self.kubernetes.items("persistentvolumeclaims")
        found = [(claim["spec"]["storageClassName"], claim["status"]["phase"]) for claim in claims]
        check(found == [(CLASS, "Bound")] * 3, found)

    def ready(self, count):
        super().ready(count)
        nodes = self.engine.live()
        for pod in self.kubernetes.items("pods", self.pods_of):
            name, zone = pod["metadata"]["name"], self.machines.zones[pod["spec"]["nodeName"]]
            check(nodes[name]["locality"] == f"region=lab,zone={zone},region={name}", nodes[name])
            check(pod["spec"]["containers"][0]["securityContext"]["runAsUser"] in IDS, pod["spec"])


def test_every_step_of_the_demo_holds_in_a_cloud(machines, tmp_path):
    host = {
        "ansible_connection": "local", "ansible_python_interpreter": "{{ ansible_playbook_python }}",
        "kaiwudb_namespace": "kaiwudb-cloud", "kaiwudb_image": IMAGE, "kaiwudb_security": "insecure",
        "kaiwudb_storage_class": CLASS, "kaiwudb_storage_size": "1Gi", "kaiwudb_resources": {},
        "kaiwudb_service_type": "NodePort",
    }  # fmt: skip
    inventory = tmp_path / "inventory.yml"
    inventory.write_text(json.dumps({"all": {"hosts": {"orders": host}}}))
    walk = CloudWalk(Place("orders", "kaiwudb-cloud", "/var/lib/kaiwudb", str(inventory)))
    walk.machines = machines
    walk.clear()
    make_project(walk.place.namespace)
    machines.keep_only(3)
    is_whole = walk.whole()
    walk.tell()
    assert is_whole, walk.rows[-1]
