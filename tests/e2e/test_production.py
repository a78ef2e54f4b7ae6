# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Deploys the inventory of the production checklist, and runs the commands of that page."""

import re
import shlex

import pytest

from tests.lab.apiserver.custom_kinds import PROMETHEUS_OPERATOR, custom_kinds
from tests.lab.runner import database
from tests.support.background import output_of
from tests.support.backup.company_bucket import CompanyBucket
from tests.support.kind.controller_image import build_python_image
from tests.support.kind.kindlab import REPO, find_own_address, kubectl, until, workers
from tests.support.kind.manual import BLOCK, adapt_to_lab
from tests.support.kind.power import disks_for_volumes

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("manual"),
    pytest.mark.part("manual"),
    pytest.mark.needs("busybox", "docker", "go", "pair", "psql"),
]
KEY = "the backup key of the checklist"


@pytest.fixture
def bucket(place):
    """Provide the disks, the kinds of the Prometheus Operator and the bucket. Yield the bucket's options."""
    build_python_image("python:3.13", place.home / "root")
    kinds = custom_kinds(*PROMETHEUS_OPERATOR)
    kubectl("apply", "--server-side", "--filename=-", stdin=kinds)
    with disks_for_volumes(place.local_path, "data=journal"), CompanyBucket().served(find_own_address()) as options:
        yield options
        place.kubectl("delete", "statefulset,cronjob,pod", "--all", "--grace-period=1", seconds=180)
    kubectl("delete", "--ignore-not-found", "--filename=-", stdin=kinds)


def read_blocks(place, bucket):
    """Return the blocks of the page, with the names and the sizes of the lab."""
    text = (REPO / "docs/en/production.md").read_text(encoding="utf-8")
    for theirs, ours in {
        "docker.io/kwdb/kwdb:3.2.2": database.list_pair()[1],
        "cpu: 4": "cpu: 1",
        "8Gi": "3Gi",
        "500Gi": "1Gi",
        "/data/kaiwudb": place.local_path,
        "w1, w2, w3": ", ".join(list(workers())[:3]),
        "s3://backups/kaiwudb": bucket["location"],
        "https://minio.example.com": bucket["s3_endpoint"],
        "YOUR-ACCESS-KEY": bucket["s3_access_key"],
        "YOUR-SECRET-KEY": bucket["s3_secret_key"],
        "openssl rand -base64 30": f"echo {KEY}",
    }.items():
        text = text.replace(theirs, ours)
    return BLOCK.findall(adapt_to_lab(text, place))


def test_checklist_gives_a_durable_monitored_cluster_with_a_verified_backup(place, bucket):
    blocks = read_blocks(place, bucket)
    for _language, title, block in blocks:
        if title:
            (place.home / title).write_text(block, encoding="utf-8")
    (place.home / ".vault-password").write_text("of the vault")
    password = "--vault-password-file=.vault-password"
    commands = [block for language, _title, block in blocks if language == "bash"]
    bucket_keys, backup_key, deployment, verification, _daily_job = commands  # test_daily_job.py runs the last
    output_of("bash", "-ec", bucket_keys + backup_key, cwd=place.home, env=place.environment(HOME=str(place.home)))
    status = deployment.splitlines()[-1]

    def run(block):
        output = "".join(place.playbook(*shlex.split(line)[1:], password, seconds=900) for line in block.splitlines())
        print(output)
        assert KEY not in output
        return output

    output = run(deployment)
    assert "durability is journal" in output
    assert "3 of 3 nodes live" in output
    assert "To make backups" not in output
    assert place.get("podmonitor", selector="release=kube-prometheus-stack")
    until("a backup has succeeded", lambda: any(job["status"].get("succeeded") for job in place.get("job")), 300, 2)
    assert "it has the CA and the passwords" in run(status)
    output = run(verification)
    assert "using backup orders-" in output
    assert "kaiwudb_backup_key opens it" in output
    until("every range has its replicas", lambda: " 0 under-replicated" in run(status), 300, 2)
    daily_job = re.findall(r'ansible-playbook "\$@" .*', (place.home / "kustomization.yml").read_text())
    assert run("\n".join(daily_job).replace('"$@"', "-i inventory.yml")).count("changed=0") == 2
