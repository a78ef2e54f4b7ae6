# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""All of examples/awx, as AWX uses it: the shipped project and inventory, and every job template with answers to its survey.

ansible-runner runs the jobs in an environment like that of an execution image, with a new home directory and only the
credentials that AWX passes on: a kubeconfig from the playbook `account` and the keys of a bucket. Empty answers are
sent as "" wherever AWX allows them. The jobs follow the life of a cluster.
"""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
from contextlib import ExitStack
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.support.awx import surveys
from tests.support.background import output_of, serving
from tests.support.backup.bucket import served
from tests.support.kind.kindlab import ACCOUNT, IMAGE, KWBASE, REPO, UPGRADE_IMAGE, admin_kubeconfig, kubectl

pytestmark = [
    pytest.mark.subjects("awx", "playbooks", "fleets"),
    pytest.mark.part("fleets"),
    pytest.mark.needs("versitygw"),
]

EXAMPLES = REPO / "examples" / "awx"
DATA = yaml.safe_load((EXAMPLES / "job-templates.yml").read_text())
RENEWAL = DATA["kaiwudb_awx_renewal"]
TEMPLATES = {
    template["name"].removeprefix("KaiwuDB "): {"survey": [], **template}
    for template in (*DATA["kaiwudb_awx_job_templates"], RENEWAL)
}
ALL = {"kaiwudb_hosts": "kaiwudb"}
OPTIONS = yaml.safe_load((REPO / "roles/cluster/meta/argument_specs.yml").read_text())["argument_specs"]["main"]
VARIABLES = {*OPTIONS["options"], "kaiwudb_serial", "kaiwudb_max_fail_percentage", "kaiwudb_python"}
BLANK = dict.fromkeys(VARIABLES - {"kaiwudb_namespace", "kaiwudb_context"}, "")
CLUSTER = "orders-staging"  # from the shipped inventory, whose other clusters are too large for the lab
CREDENTIAL, TOKEN = "/api/v2/credentials/7/", "a-token"
TEMPLATES["renew the account"]["extra_vars"] = {"awx_credential": CREDENTIAL}  # as configure.yml sets it
SHOP = (
    "CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY); INSERT INTO shop.orders VALUES (1), (2), (3)"
)


@dataclass(frozen=True)
class Job:
    """A job and its expected result.

    `template` is the name of its template. `answers` are those that are not empty. `says` is a pattern that the output
    must match. `good`: whether the job must succeed. `check`: whether it runs in check mode. `more` are extra variables
    that the survey does not ask for. `noted` are variables that are written into the inventory after the job, as the
    documentation recommends. `sql` is run before the job.
    """

    template: str
    answers: dict[str, Any]
    says: str
    good: bool = True
    check: bool = False
    more: dict[str, Any] = field(default_factory=dict)
    noted: dict[str, Any] = field(default_factory=dict)
    sql: str = ""


def thorough_only(job):
    return pytest.param(job, marks=pytest.mark.thorough)


LIFE = [
    Job("deploy", {"kaiwudb_hosts": "order"}, "order", good=False),  # a mistyped name must fail the job
    # Values of the inventory win over the survey's defaults.
    Job("deploy", ALL, r"orders-staging +deploy +create.* 4/4 "),
    thorough_only(Job("status", {}, r"orders-staging-3 .* 2Gi ")),
    Job("deploy", ALL, r"orders-staging +deploy +nothing to do", more=BLANK),
    thorough_only(Job("health", {}, "4 of 4 nodes live")),
    thorough_only(Job("renew certificates", ALL, "nothing to do")),
    thorough_only(Job("migrate", ALL, "migrations cannot be read as a folder", good=False)),
    thorough_only(Job("drift", {}, "1 of 1 clusters? (is|are) as the inventory says")),
    thorough_only(Job("scale", {**ALL, "kaiwudb_replicas": 3, "kaiwudb_confirm": "0"}, r"orders-staging +scale 3 +failed .*invalid_option", good=False)),
    Job(
        "scale", {**ALL, "kaiwudb_replicas": 3, "kaiwudb_confirm": "1", "kaiwudb_volumes": "wipe"}, r"orders-staging +scale 3 +scale_in.* 3/3 ",
        noted={"replicas": 3},
    ),
    thorough_only(Job("scale", {**ALL, "kaiwudb_replicas": 4, "kaiwudb_confirm": "0"}, r"orders-staging +scale 4 .* 4/4 ", noted={"replicas": 4})),
    Job("upgrade", {**ALL, "kaiwudb_image": UPGRADE_IMAGE}, r"orders-staging: upgrade", check=True, more=BLANK),
    thorough_only(Job("upgrade", {**ALL, "kaiwudb_image": UPGRADE_IMAGE, "kaiwudb_pause_after": 1}, r"orders-staging +upgrade .* held")),
    thorough_only(Job("drift", {}, r"orders-staging +image ", good=False)),
    thorough_only(Job("upgrade", {**ALL, "kaiwudb_image": UPGRADE_IMAGE}, r"orders-staging +upgrade .*upgrade ×3 .* 4/4 ", noted={"image": UPGRADE_IMAGE})),
    thorough_only(Job("rollout", {**ALL, "kaiwudb_waves": "1, 50%"}, r"orders-staging .*nothing to do")),
    thorough_only(Job("finalize", ALL, r"orders-staging +finalize +nothing to do")),
    thorough_only(Job("restart", {**ALL, "kaiwudb_restart": "2026-12-17"}, r"orders-staging +restart +reconfigure ×4")),
    thorough_only(Job("replace a lost node", {**ALL, "kaiwudb_node": "orders-staging-1", "kaiwudb_lost": "false"}, r"replace orders-staging-1 +nothing to do")),
    thorough_only(Job("maintain a Kubernetes node", {**ALL, "kaiwudb_kubernetes_node": "that of the second pod", "kaiwudb_maintenance_state": "drained"},
                      r"cordon", check=True)),
    thorough_only(Job("pause", {**ALL, "kaiwudb_pause": "true"}, r"orders-staging +pause +pause")),
    thorough_only(Job("pause", {**ALL, "kaiwudb_pause": "false"}, r"orders-staging +resume +")),
    thorough_only(Job("recover a table", {**ALL, "kaiwudb_table": "shop.orders", "kaiwudb_as_of": "-10s"}, "shop.orders did not exist", good=False)),
    thorough_only(Job("backups", {}, "are too old", good=False)),
    thorough_only(Job("backup", ALL, r"orders-staging +backup +3 rows", sql=SHOP)),
    thorough_only(Job("verify the backup", ALL, r"verified backup .* \d+ tables?")),
    thorough_only(Job("backups", {}, r"1 backup in .*newest verified: ")),
    thorough_only(Job("restore", {**ALL, "kaiwudb_restore_databases": "shop=shop_before"}, "restore +1 table, 3 rows")),
    thorough_only(Job("restore", {**ALL, "kaiwudb_restore_tables": "shop.orders=shop.orders_before", "kaiwudb_restore_backup": "20"},
                      "restore +1 table, 3 rows")),
    thorough_only(Job("rebuild", ALL, "still exists", good=False)),
    thorough_only(Job("report", {}, r"wrote \S+/reports/\S+\.html")),
    thorough_only(Job("support bundle", ALL, r"wrote \S+/support/\S+\.tar\.gz")),
    thorough_only(Job("stop", ALL, r"orders-staging +stop +")),
    thorough_only(Job("start", ALL, r"orders-staging +start +")),
    thorough_only(Job("renew the account", {}, "no token was old enough", noted={"deletion_protection": "false"})),
    thorough_only(Job("remove", {**ALL, "kaiwudb_confirm": "order"}, r"orders-staging +remove +failed ", good=False)),
    Job("remove", {**ALL, "kaiwudb_confirm": CLUSTER, "kaiwudb_volumes": "wipe"}, r"orders-staging +remove +remove"),
    thorough_only(Job("rebuild", ALL, r"orders-staging +rebuild +1 table, 3 rows")),
    thorough_only(Job("remove", {**ALL, "kaiwudb_confirm": CLUSTER, "kaiwudb_volumes": "wipe"}, r"orders-staging +remove +remove")),
]  # fmt: skip


class Awx:
    """A directory with everything that AWX gives its jobs.

    `clusters` are the hosts of the inventory with their own variables. `bucket` has the options of a bucket; if it is
    empty, backups go to a directory that the jobs share.
    """

    def __init__(self, place, bucket, url):
        self.place, self.home = place, place.home / "awx"
        shutil.copytree(EXAMPLES / "project", self.home / "project")
        (self.home / "inventory").mkdir()
        (self.home / "env").mkdir()
        self.programs = Path(sys.executable).parent
        export = ("-i", self.home / "project" / "inventory.yml", "--list", "--export")  # as AWX imports an inventory
        shipped = json.loads(output_of(self.programs / "ansible-inventory", *export, env=place.environment()))
        self.clusters = {CLUSTER: {**shipped["_meta"]["hostvars"][CLUSTER], "kaiwudb_namespace": place.namespace}}
        lasting = bucket.get("location", str(self.home / "outlives")).removesuffix("/backups")
        for name in ("reports", "support"):
            (self.home / "outlives" / name).mkdir(parents=True)
        lab = {name: value for name, value in place.defaults.items() if name not in ("namespace", "security")}
        self.options = {
            **{name.removeprefix("kaiwudb_"): value for name, value in shipped["kaiwudb"]["vars"].items()}, **lab,
            "storage_size": "2Gi", "replicas": 4, "image": IMAGE, "s3_endpoint": bucket.get("s3_endpoint", ""), "backup_location": f"{lasting}/kaiwudb",
            "report_dest": f"{lasting}/reports/", "support_bundle_dest": f"{lasting}/support/",
        }  # fmt: skip
        self.environment = {
            "PATH": f"{self.programs}:/usr/bin:/bin", "HOME": str(self.home), "LANG": "C.UTF-8", "AWX_JOB_ID": "1", "JOB_ID": "1",
            "ANSIBLE_COLLECTIONS_PATH": str(place.collections), "ANSIBLE_INVENTORY_UNPARSED_FAILED": "True", "INVENTORY_HOSTVARS": "True",
            "K8S_AUTH_KUBECONFIG": str(self.home / "env" / "kubeconfig"), "AWS_ACCESS_KEY_ID": "lab", "AWS_SECRET_ACCESS_KEY": "lab-secret",
            "CONTROLLER_HOST": url, "CONTROLLER_OAUTH_TOKEN": TOKEN, "CONTROLLER_VERIFY_SSL": "True",
        }  # fmt: skip

    def create_account(self):
        """Create the jobs' kubeconfig as an administrator, with the context of the inventory."""
        admins = admin_kubeconfig()
        admins["contexts"][0]["name"] = self.clusters[CLUSTER]["kaiwudb_context"]
        self._write("admin.kubeconfig", json.dumps({**admins, "current-context": ""}))
        self._write_inventory()
        argv = [
            self.programs / "ansible-playbook", "-i", self.home / "inventory" / "hosts", "kaiwudb.kubernetes.account",
            "-e", f"kaiwudb_account_kubeconfig={self.environment['K8S_AUTH_KUBECONFIG']}", "-e", "kaiwudb_account_lasting=true",
            "-e", "kaiwudb_account_cluster_wide=true",
        ]  # fmt: skip
        output_of(*argv, env={**self.environment, "K8S_AUTH_KUBECONFIG": str(self.home / "admin.kubeconfig")})

    def run(self, job):
        template = TEMPLATES[job.template]
        questions, own = template["survey"], template.get("extra_vars", {})
        optional = [item["variable"] for item in questions if item["type"] == "text" and not item["required"]]
        answers = dict.fromkeys(optional, "") | job.answers
        if answers.get("kaiwudb_kubernetes_node"):  # known only after the cluster was created
            answers["kaiwudb_kubernetes_node"] = self.place.kube_node_of_volume(CLUSTER, 1)
        sent = {**job.more, **surveys.extra_vars(own, questions, answers)}
        self._write("env/extravars", surveys.format_extra_vars_file(sent, own))
        self._write("env/cmdline", "--check --diff" if job.check else "")
        self._write_inventory()
        if job.sql:
            self.place.exec(f"{CLUSTER}-0", *KWBASE, "sql", "--certs-dir=/kaiwudb/certs", f"--execute={job.sql}")
        argv = [self.programs / "ansible-runner", "run", self.home, "--playbook", template["playbook"]]
        done = subprocess.run(argv, env=self.environment, capture_output=True, text=True, timeout=600, check=False)
        self.options.update(job.noted)
        return done

    def read_last_artifact(self):
        job = max((self.home / "artifacts").iterdir(), key=lambda path: path.stat().st_mtime)
        events = (json.loads(path.read_text()) for path in job.glob("job_events/*.json"))
        (stats,) = (event for event in events if event.get("event") == "playbook_on_stats")
        return stats["event_data"]["artifact_data"]["kaiwudb_job"]

    def _write_inventory(self):
        """Write the inventory as AWX passes it to a job: as a program that prints it."""
        variables = {f"kaiwudb_{name}": value for name, value in self.options.items()}
        group = {"hosts": list(self.clusters), "vars": variables}
        inventory = json.dumps({"kaiwudb": group, "_meta": {"hostvars": self.clusters}})
        self._write("inventory/hosts", f"#!/usr/bin/env python3\nprint({inventory!r})\n")

    def _write(self, name, text):
        path = self.home / name
        path.write_text(text)
        path.chmod(0o700)


@pytest.fixture(scope="module")
def credential():
    """Return the inputs of the credential with the kubeconfig, as jobs have updated them."""
    return {}


@pytest.fixture(scope="module")
def awx(place, credential, tmp_path_factory):
    class CredentialApi(BaseHTTPRequestHandler):
        def do_PATCH(self):
            credential.update(json.loads(self.rfile.read(int(self.headers["Content-Length"]))).get("inputs", {}))
            is_right = (self.path, self.headers["Authorization"]) == (CREDENTIAL, f"Bearer {TOKEN}")
            self.send_response(200 if is_right else 403)
            self.end_headers()

    with ExitStack() as stack:
        bucket = {}
        if shutil.which("versitygw"):
            bucket = stack.enter_context(served(tmp_path_factory.mktemp("s3")))
        made = Awx(place, bucket, stack.enter_context(serving(CredentialApi)))
        made.create_account()
        yield made
        kubectl("delete", "clusterrole,clusterrolebinding", f"{place.namespace}.{ACCOUNT}", check=False)


def test_every_awx_job_template_has_a_test_case():
    jobs = [getattr(each, "values", (each,))[0] for each in LIFE]
    assert {job.template for job in jobs} == set(TEMPLATES)


@pytest.mark.parametrize("job", LIFE, ids=lambda job: job.template.replace(" ", "-") + "-(check)" * job.check)
def test_awx_job_ends_with_the_expected_exit_code_and_output(awx, job):
    done = awx.run(job)
    assert (done.returncode == 0) == job.good, done.stdout[-4000:]
    assert re.search(job.says, done.stdout), done.stdout[-4000:]
    if job.template in ("scale", "rollout", "rebuild"):
        assert awx.read_last_artifact()["failed"] == ([] if job.good else [CLUSTER])


@pytest.mark.thorough
def test_token_from_an_interrupted_renewal_is_stored_in_the_awx_credential(awx, credential):
    """An earlier run was killed after it had created a newer token. The next run passes that token on to AWX."""
    before = (awx.home / "env" / "kubeconfig").read_text()
    newer = {
        "apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
        "metadata": {"name": f"{ACCOUNT}-token-2", "namespace": awx.place.namespace, "annotations": {"kubernetes.io/service-account.name": ACCOUNT}},
    }  # fmt: skip
    kubectl("apply", "--filename=-", stdin=newer)
    done = awx.run(Job("renew the account", {}, ""))
    assert done.returncode == 0 and "all jobs have the new tokens from now on" in done.stdout, done.stdout[-4000:]
    stored = credential["kubeconfig"]
    assert stored == (awx.home / "env" / "kubeconfig").read_text() != before
    tokens = [user["user"]["token"] for text in (stored, before) for user in json.loads(text)["users"]]
    assert not any(token in done.stdout + done.stderr for token in tokens)


def test_awx_job_starts_no_further_batch_after_a_cluster_has_failed(awx):
    """The extra variables have the types that the job templates give them: numbers, one of which is 0."""
    there = awx.clusters[CLUSTER]
    awx.clusters = {"broken": {**there, "kaiwudb_context": "nowhere"}, CLUSTER: there, "spared": there}
    # Two hosts at a time, because Ansible itself stops if all hosts of a batch have failed.
    careful = {**TEMPLATES["upgrade"]["extra_vars"], "kaiwudb_serial": 2}
    done = awx.run(Job("support bundle", ALL, "", more=careful))
    assert done.returncode != 0
    assert f"changed: [{CLUSTER}]" in done.stdout
    assert "spared" not in done.stdout
