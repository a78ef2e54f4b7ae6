# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The daily job of the production checklist, with that page's vault and commands, as a CronJob in Kubernetes."""

import re
from datetime import UTC, datetime, timedelta

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import certificates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import CertificateAndKey

from tests.support.background import output_of
from tests.support.kind.controller_image import build_ansible_image
from tests.support.kind.kindlab import IMAGE, KUBECONFIG, REPO, until
from tests.support.kind.manual import BLOCK

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("fleets", "manual"),
    pytest.mark.part("manual"),
    pytest.mark.needs("busybox", "docker"),
]
PAGE = (REPO / "docs/en/production.md").read_text(encoding="utf-8")
ANSIBLE_IMAGE = "kaiwudb-ansible"
SECRET_KEY = "the secret key of the checklist"


def follow_step(number, place):
    """Write the files of one step of the checklist, and run its commands. The place has the job's account already."""
    text = re.search(rf"(?s)\n## {number}\. .*?\n## ", PAGE)[0]
    for theirs, ours in {
        "~/.ansible/collections": str(place.collections),
        "namespace: orders": f"namespace: {place.namespace}",
        "-n orders": f"-n {place.namespace}",
        "newName: YOUR-REGISTRY/kaiwudb-ee": f"newName: {ANSIBLE_IMAGE}, newTag: daily",
        "YOUR-SECRET-KEY": SECRET_KEY,
    }.items():
        text = text.replace(theirs, ours)
    commands = []
    for _language, title, block in BLOCK.findall(text):
        if title:
            (place.home / title).write_text(block, encoding="utf-8")
        else:
            commands += [line for line in block.splitlines() if "kaiwudb.kubernetes.account" not in line]
    environment = place.environment(HOME=str(place.home), KUBECONFIG=str(KUBECONFIG))
    output_of("bash", "-ec", "\n".join(commands), cwd=place.home, env=environment, seconds=300)


def age_certificates(place):
    """Replace the certificates by some that expire in 65 days, and return the node's."""
    ca = place.secret("orders-ca")
    options = {"name": "orders", "namespace": place.namespace, "image": IMAGE, "security": "generated"}
    spec = resolve_spec(parse_requested_options(options), None)
    issued = datetime.now(UTC) - timedelta(days=300)
    files = certificates.issue_leaf_certificates(spec, CertificateAndKey(ca["ca.crt"], ca["ca.key"]), issued)
    place.patch("secret", "orders-certificates", {"stringData": files})
    return files["node.crt"]


def await_scheduled_job(place):
    """Let the CronJob start one Job. Return whether it has succeeded, and its log."""
    place.kubectl("delete", "jobs", "--all")
    place.patch("cronjob", "kaiwudb-daily", {"spec": {"schedule": "* * * * *", "suspend": False}})
    name = until("the CronJob has started a Job", lambda: place.get("job"), 150, 1)[0]["metadata"]["name"]
    place.patch("cronjob", "kaiwudb-daily", {"spec": {"suspend": True}})
    until("the Job has ended", lambda: {"succeeded", "failed"} & set(place.get("job", name)["status"]), 900, 2)
    log = place.kubectl("logs", f"job/{name}")
    print(log)
    return "succeeded" in place.get("job", name)["status"], log


@pytest.fixture(scope="module", autouse=True)
def cluster_with_daily_job(place, tmp_path_factory):
    build_ansible_image(f"{ANSIBLE_IMAGE}:daily", tmp_path_factory.mktemp("image"), place.collections)
    (place.home / ".vault-password").write_text("of the vault\n")
    follow_step(2, place)
    options = place.defaults | {
        "context": "the-context",
        "security": "generated",
        "single_node": True,
        "users": [{"name": "report", "password": "{{ vault_s3_secret_key }}"}],
    }
    host = {f"kaiwudb_{name}": value for name, value in options.items()}
    (place.home / "inventory.yml").write_text(yaml.safe_dump({"kaiwudb": {"hosts": {"orders": host}}}))
    place.playbook(
        "-i", "inventory.yml", "--vault-password-file=.vault-password", "kaiwudb.kubernetes.deploy", seconds=900
    )
    follow_step(6, place)


def test_daily_job_renews_a_certificate_that_is_due_without_a_restart(place):
    assert place.get("job") == []
    pods = place.uids("orders")
    aged = age_certificates(place)
    has_succeeded, log = await_scheduled_job(place)
    assert has_succeeded, log
    renewed = place.secret("orders-certificates")["node.crt"]
    assert renewed != aged
    assert {place.exec(pod, "cat", "/kaiwudb/certs/node.crt") for pod in pods} == {renewed}
    assert re.search(r"certificates for 36[45] days", log)
    assert "WARNING" not in log
    assert SECRET_KEY not in log
    assert place.uids("orders") == pods


def test_daily_job_fails_instead_of_creating_a_removed_cluster(place):
    place.remove("orders", volumes="wipe")
    has_succeeded, log = await_scheduled_job(place)
    assert not has_succeeded
    assert '"reason": "no_cluster"' in log
    assert place.get("statefulset", "orders") is None
