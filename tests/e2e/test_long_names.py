# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The playbooks work with the longest allowed names of cluster and namespace, and find the cluster healthy."""

from http.server import BaseHTTPRequestHandler

import pytest

from tests.support.background import serving
from tests.support.kind.kindlab import KUBECONFIG, KWBASE, UPGRADE_IMAGE, temporary_place

pytestmark = [pytest.mark.subjects("playbooks", "status", "core"), pytest.mark.part("long-names")]

NAME = "a-cluster-".ljust(40, "x")


@pytest.mark.thorough
def test_playbooks_work_with_the_longest_names(tmp_path):
    with temporary_place(tmp_path, prefix="t".ljust(54, "x")) as place:
        options = {
            **place.defaults, "security": "generated", "outside": "nodeport", "users": [{"name": "report", "secret": "report"}],
            "backup_location": str(tmp_path / "backups"), "verify_namespace": place.namespace, "confirm": NAME, "volumes": "wipe",
            "deletion_protection": False, "fail_on_drift": True,
        }  # fmt: skip
        inventory = place.inventory({NAME: {}}, **{f"kaiwudb_{name}": value for name, value in options.items()})

        def play(playbook, *words):
            return place.playbook("-i", inventory, f"kaiwudb.kubernetes.{playbook}", *words)

        play("deploy")
        place.exec(
            f"{NAME}-0", *KWBASE, "sql", "--certs-dir=/kaiwudb/certs", "--execute=CREATE TABLE t (id INT PRIMARY KEY)"
        )
        for playbook in ("backup", "backups", "verify_backup", "drift", "report", "support_bundle"):
            play(playbook)
        assert "3 of 3 nodes live" in play("status")
        assert "[DEPRECATION WARNING]" in (plan := play("ui", "--check"))
        assert f"create/Service/{NAME}-ui" in plan
        play("upgrade", "-e", f"kaiwudb_image={UPGRADE_IMAGE} kaiwudb_upgrade_snapshot=true")
        assert "discard" in play("finalize", "--check", "-e", f"kaiwudb_image={UPGRADE_IMAGE}")
        play("remove")


@pytest.mark.thorough
@pytest.mark.independent
def test_schedule_is_accepted_for_the_longest_name_before_its_namespace_exists(place):
    with serving(BaseHTTPRequestHandler) as broken_store:
        options = place.defaults | {"kubeconfig": str(KUBECONFIG), "namespace": "n" * 63, "create_namespace": True}
        options |= {"backup_schedule": "hourly", "backup_location": "s3://lab", "s3_endpoint": broken_store}
        options |= {"s3_access_key": "lab", "s3_secret_key": "lab-secret"}
        inventory = place.inventory({NAME: {}}, **{f"kaiwudb_{name}": value for name, value in options.items()})
        plan = place.playbook("-i", inventory, "kaiwudb.kubernetes.deploy", "--check")
    assert "create/CronJob" in plan
    assert "not checked for backups" in plan
