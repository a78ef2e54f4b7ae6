# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""docs/en/awx.md in a real AWX: its commands, then every job template and workflow, on a cluster with time series.

AWX must run on this machine, and its jobs must reach 127.0.0.1. KAIWUDB_AWX_URL is its address, and KAIWUDB_AWX_TOKEN
an administrator's token. KAIWUDB_AWX_IMAGE is the result of step 4, built from this commit. The tests follow each
other, in an organisation of their own.
"""

from __future__ import annotations

import json
import os
import re
import secrets
import subprocess
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler
from pathlib import Path

import pytest
import yaml

from tests.support.awx.collection import download_awx_collection
from tests.support.awx.real_awx import Api
from tests.support.background import output_of, serving
from tests.support.backup.bucket import served
from tests.support.kind.kindlab import ACCOUNT, IMAGE, KWBASE, REPO, UPGRADE_IMAGE, admin_kubeconfig, kubectl, until
from tests.support.local_cluster import reserve_port

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("awx"),
    pytest.mark.part("real-awx"),
    pytest.mark.needs("real_awx", "real", "versitygw"),
]

MANUAL = (REPO / "docs/en/awx.md").read_text()
CLUSTER = "orders-staging"
ONE = {"kaiwudb_hosts": CLUSTER}
PASSWORD, BACKUP_KEY = secrets.token_hex(12), secrets.token_hex(20)
MIGRATIONS = {
    "V1__shop.sql": "CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY); INSERT INTO shop.orders VALUES (1)",
    "V2__plant.sql": """CREATE TS DATABASE plant;
        CREATE TABLE plant.meters (ts TIMESTAMPTZ NOT NULL, v FLOAT8) TAGS (device INT NOT NULL) PRIMARY TAGS (device);
        INSERT INTO plant.meters VALUES (now(), 1.5, 7)""",
}


class Administrator:
    """Somebody who follows the manual."""

    def __init__(self, place, git_url, bucket):
        self.place, self.git_url, self.bucket = place, git_url, bucket
        self.api = Api(os.environ["KAIWUDB_AWX_URL"], f"Bearer {os.environ['KAIWUDB_AWX_TOKEN']}")
        self.organization = self.api.call("POST", "organizations", {"name": place.namespace})["id"]
        self.organizations = [self.organization]
        self.home = place.home / "kaiwudb-awx"
        self.launched, self.notifications = set(), []
        self.more_words = ""
        kubeconfig = admin_kubeconfig()
        kubeconfig["contexts"][0]["name"] = "staging"
        (place.home / "admin").write_text(json.dumps(kubeconfig))
        self.environment = place.environment(
            f"{place.collections}:{download_awx_collection()}", K8S_AUTH_KUBECONFIG=str(place.home / "admin")
        ) | {f"GIT_{who}_{what}": "lab@example.com" for who in ("AUTHOR", "COMMITTER") for what in ("NAME", "EMAIL")}

    def type(self, script, cwd=None):
        """Run commands of the manual, with the lab's addresses and keys for its placeholders."""
        for placeholder, value in {
            "~/.ansible/collections": self.place.collections,
            "https://git.example.com/databases/kaiwudb.git": self.git_url,
            "registry.example.com/kaiwudb-ee:1.6.0": os.environ["KAIWUDB_AWX_IMAGE"],
            "https://awx.example.com": "$KAIWUDB_AWX_URL",
            "TOKEN=...": "TOKEN=$KAIWUDB_AWX_TOKEN",
            "KEY_ID=...": f"KEY_ID={self.bucket['s3_access_key']}",
            "ACCESS_KEY=...": f"ACCESS_KEY={self.bucket['s3_secret_key']}",
            "ansible-galaxy collection install awx.awx\n": "",  # it is there, and Galaxy may be out of reach
            "configure.yml": f"configure.yml -e kaiwudb_awx_organization={self.place.namespace} {self.more_words}",
        }.items():
            script = script.replace(placeholder, str(value))
        return output_of("bash", "-ec", script, cwd=cwd or self.home, env=self.environment, seconds=1800)

    def follow(self, heading, cwd=None):
        return self.type(read_commands(heading), cwd)

    def list_clusters(self):
        """Do step 1. The other clusters of the example are too large for the lab."""
        path = self.home / "project/inventory.yml"
        inventory = yaml.safe_load(path.read_text().replace("s3://backups/", "s3://lab/"))
        del inventory["kaiwudb"]["children"]["production"]
        inventory["kaiwudb"]["children"]["staging"]["hosts"][CLUSTER]["kaiwudb_namespace"] = self.place.namespace
        lab = {name: value for name, value in self.place.defaults.items() if name not in ("namespace", "security")}
        lab |= {"s3_endpoint": self.bucket["s3_endpoint"], "deletion_protection": False, "waive": ["ranges_steady"]}
        inventory["kaiwudb"]["vars"] |= {f"kaiwudb_{name}": value for name, value in lab.items()}
        path.write_text(yaml.safe_dump(inventory))

    def note(self, **options):
        """Write options into the inventory, and push all changes."""
        path = self.home / "project/inventory.yml"
        inventory = yaml.safe_load(path.read_text())
        inventory["kaiwudb"]["vars"] |= {f"kaiwudb_{name}": value for name, value in options.items()}
        path.write_text(yaml.safe_dump(inventory))
        self.type(f"cd project; git add .; git commit -m change; git push {self.git_url} main")
        self.read_project()

    def read_project(self):
        """Let AWX read the project now, and not before each job, which would double the time of the tests."""
        project = self.api.find("projects", organization=self.organization)
        source = self.api.find("inventory_sources", source_project=project["id"])
        for item, field in ((project, "scm_update_cache_timeout"), (source, "update_cache_timeout")):
            self.api.call("PATCH", item["url"], {field: 7200})
            assert self.api.wait(self.api.call("POST", item["related"]["update"]))["status"] == "successful"

    def create(self, path, **fields):
        return self.api.call("POST", path, {"organization": self.organization, **fields})

    def create_credential(self, name, kind, **inputs):
        kind = self.api.find("credential_types", name=kind)["id"]
        return self.create("credentials", name=name, credential_type=kind, inputs=inputs)

    def find(self, name):
        return self.api.find("unified_job_templates", name=f"KaiwuDB {name}", organization=self.organization)

    def start(self, name, answers, api=None, **prompts):
        self.launched.add(f"KaiwuDB {name}")
        return (api or self.api).call("POST", self.find(name)["related"]["launch"], {"extra_vars": answers, **prompts})

    def launch(self, name, says, answers=None, *, is_green=True, **prompts):
        """Launch a template for the cluster, and check its colour and output."""
        answers = ONE | {f"kaiwudb_{key}": value for key, value in (answers or {}).items()}
        job = self.api.read(self.start(name, answers if self.find(name)["survey_enabled"] else {}, **prompts))
        assert job.is_green == is_green, job.output[-4000:]
        assert re.search(says, job.output, re.DOTALL), job.output[-4000:]
        assert "Ansible looks beside" not in job.output
        assert not any(secret in job.output for secret in (PASSWORD, BACKUP_KEY, self.bucket["s3_secret_key"]))
        return job

    def log_in(self, team):
        name = f"{self.place.namespace}-{team}"
        if not self.api.list("users", username=name):
            user = self.api.call("POST", "users", {"username": name, "password": PASSWORD})
            users = self.api.find("teams", name=team, organization=self.organization)["related"]["users"]
            self.api.call("POST", users, {"id": user["id"]})
        return self.api.as_user(name, PASSWORD)

    def count_values(self):
        query = "--execute=SELECT count(*) FROM plant.meters"
        return self.place.exec(f"{CLUSTER}-0", *KWBASE, "sql", "--certs-dir=/kaiwudb/certs", query).split()[1]

    def clean(self):
        for kind in ("workflow_job_templates", "job_templates", "inventories", "projects", "credentials"):
            for item in self.api.list(kind, organization__in=",".join(map(str, self.organizations))):
                self.api.send("DELETE", item["url"])
        for kind, field in (("users", "username"), ("execution_environments", "name"), ("organizations", "name")):
            for item in self.api.list(kind, **{f"{field}__contains": self.place.namespace}):
                self.api.send("DELETE", item["url"])
        kubectl("delete", "clusterrole,clusterrolebinding", f"{self.place.namespace}.{ACCOUNT}", check=False)


def read_commands(heading):
    return re.search(rf"^#+ {re.escape(heading)}.*?```bash\n(.*?)```", MANUAL, re.DOTALL | re.MULTILINE)[1]


@contextmanager
def serve_git(root: Path):
    output_of("git", "init", "--bare", "--initial-branch=main", root / "kaiwudb.git")
    with reserve_port() as held:
        port = held.getsockname()[1]
    options = ["--listen=127.0.0.1", f"--port={port}", f"--base-path={root}", "--export-all", "--enable=receive-pack"]
    program = Path(output_of("git", "--exec-path").strip(), "git-daemon")
    with subprocess.Popen([program, "--reuseaddr", *options]) as daemon:
        try:
            yield f"git://127.0.0.1:{port}/kaiwudb.git"
        finally:
            daemon.terminate()


@pytest.fixture(scope="module")
def admin(place, tmp_path_factory):
    with ExitStack() as stack:
        git_url = stack.enter_context(serve_git(tmp_path_factory.mktemp("git")))
        person = Administrator(place, git_url, stack.enter_context(served(tmp_path_factory.mktemp("s3"))))
        stack.callback(person.clean)

        class Webhook(BaseHTTPRequestHandler):
            def do_POST(self):
                person.notifications.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
                self.send_response(200)
                self.end_headers()

        person.webhook = stack.enter_context(serving(Webhook))
        yield person


def test_steps_of_the_manual_work_the_first_time(admin):
    admin.follow("AWX and Automation Platform", cwd=admin.place.home)
    admin.list_clusters()
    for heading in ("2.", "3.", "5."):
        admin.follow(heading)
    (admin.home / "awx.kubeconfig").unlink()
    assert admin.api.find("hosts", inventory__organization=admin.organization)["name"] == CLUSTER
    admin.read_project()
    admin.launch("deploy", r"create/StatefulSet.*initialize.*would: ", job_type="check")
    admin.launch("deploy", r"deploy +create.* 3/3 ")
    admin.launch("status", r"orders-staging-2 .*zones")


def test_setup_of_another_organisation_leaves_the_first_one_alone(admin):
    """The next test shows that the first organisation can still be set up."""
    other = admin.api.call("POST", "organizations", {"name": f"{admin.place.namespace}-2"})
    admin.organizations.append(other["id"])
    words = f"-e kaiwudb_awx_organization={other['name']} -e kaiwudb_awx_image=registry.example.com/other:1"
    admin.type(f"echo 'kind: Config' > awx.kubeconfig\n{read_commands('5.').strip()} {words}")
    (admin.home / "awx.kubeconfig").unlink()
    templates = [admin.api.find("job_templates", name="KaiwuDB stop", organization=key) for key in admin.organizations]
    images = [item["summary_fields"]["execution_environment"]["image"] for item in templates]
    assert images == [os.environ["KAIWUDB_AWX_IMAGE"], "registry.example.com/other:1"]
    assert [item["summary_fields"]["inventory"]["organization_id"] for item in templates] == admin.organizations


def test_second_setup_adds_what_an_administrator_needs_and_keeps_what_was_set_by_hand(admin):
    by_hand = admin.create_credential("by hand", "Machine", username="ann")
    admin.api.call("POST", admin.find("backup")["related"]["credentials"], {"id": by_hand["id"]})
    admin.api.call("PATCH", admin.find("deploy")["url"], {"extra_vars": "kaiwudb_serial: 2"})
    schedule = admin.api.find(admin.find("health")["related"]["schedules"])
    admin.api.call("PATCH", schedule["url"], {"enabled": False})
    admin.create_credential("vault", "Vault", vault_password=PASSWORD)
    admin.create_credential("registry", "Container Registry", host="registry.example.com", username="a", password="b")
    token = os.environ["KAIWUDB_AWX_TOKEN"]
    admin.create_credential("renewal", "Red Hat Ansible Automation Platform", host=admin.api.url, oauth_token=token)
    hook = {"url": admin.webhook, "headers": {}, "http_method": "POST"}
    admin.create("notification_templates", name="hook", notification_type="webhook", notification_configuration=hook)
    names = {f"{name}_credential": name for name in ("vault", "registry", "renewal")}
    names |= {"operators": "operators", "approvers": "approvers", "notification": "hook", "instance_group": "default"}
    admin.more_words = " ".join(f"-e kaiwudb_awx_{variable}={name}" for variable, name in names.items())
    without_keys = re.sub(r"export AWS.*\n", "", read_commands("5."))
    admin.type(without_keys)
    assert " changed=0 " in admin.type(without_keys)
    credentials = {item["name"] for item in admin.api.list(admin.find("backup")["related"]["credentials"])}
    assert credentials == {"KaiwuDB kubeconfig", "KaiwuDB bucket", "vault", "by hand"}
    assert json.loads(admin.find("deploy")["extra_vars"]) == {"kaiwudb_serial": 2, "kaiwudb_max_fail_percentage": 0}
    assert not admin.api.call("GET", schedule["url"])["enabled"]


def test_empty_or_mistyped_clusters_and_missing_rights_start_nothing(admin):
    for name in ("stop", "upgrade with snapshot"):
        answers = {"extra_vars": {"kaiwudb_hosts": "", "kaiwudb_image": IMAGE}}
        assert admin.api.send("POST", admin.find(name)["related"]["launch"], answers).status_code == 400
    admin.launch("stop", "Did you mean orders-staging", {"hosts": "orders-stagin"}, is_green=False)
    until("the failure is told", lambda: any("KaiwuDB stop" in text for text in admin.notifications), 60)
    answers = {"extra_vars": ONE | {"kaiwudb_image": IMAGE}}
    assert (
        admin.log_in("operators").send("POST", admin.find("upgrade")["related"]["launch"], answers).status_code == 403
    )


def test_workflow_with_a_canary_fails_if_the_upgrade_is_unfinished(admin):
    admin.note(max_runtime=5)
    workflow = admin.start("upgrade with approval", ONE | {"kaiwudb_image": UPGRADE_IMAGE})
    status, jobs = admin.api.approve_until_end(workflow)
    admin.note(max_runtime=0)
    admin.launch("upgrade", r"upgrade .* 3/3 ", {"image": IMAGE})
    assert (status, jobs["the rest"].artifact["unfinished"]) == ("failed", [CLUSTER])
    assert "The job before has not finished orders-staging" in jobs["health"].output


def test_migrations_and_backups_with_a_key_from_the_vault(admin):
    for folder in ("migrations", "group_vars"):
        (admin.home / "project" / folder).mkdir()
    for name, text in MIGRATIONS.items():
        (admin.home / "project/migrations" / name).write_text(text)
    (admin.home / "password").write_text(PASSWORD)
    encrypt = f"ansible-vault encrypt_string --vault-password-file password --name kaiwudb_backup_key {BACKUP_KEY}"
    admin.type(f"{encrypt} > project/group_vars/kaiwudb.yml")
    admin.note(backup_location="/tmp/backups")
    admin.launch("migrate", r"migrate +applied 2 files +2")
    admin.launch("backup", "is in the job's container", is_green=False)
    admin.note(backup_location="s3://lab/kaiwudb")
    address = admin.launch("backup", r"backup +4 rows").artifact["files"][CLUSTER]  # two record migrations
    assert address.endswith(admin.launch("verify the backup", "verified backup .* 3 tables").artifact["files"][CLUSTER])
    assert address.endswith(admin.launch("backups", "newest verified: ").artifact["files"][CLUSTER])


def test_workflow_upgrades_time_series_after_an_approval_that_operators_cannot_give(admin):
    admin.launch("upgrade", "kaiwudb_upgrade_snapshot", {"image": UPGRADE_IMAGE}, is_green=False)
    operator = admin.log_in("operators")
    workflow = admin.start("upgrade with snapshot", ONE | {"kaiwudb_image": UPGRADE_IMAGE}, operator)
    query = {"status": "pending", "unified_job_node__workflow_job": workflow["id"]}
    (approval,) = until("an approval waits", lambda: admin.api.list("workflow_approvals", **query), 600, 3)
    assert operator.send("POST", f"workflow_approvals/{approval['id']}/approve").status_code == 403
    until("the approval is told", lambda: any(approval["name"] in text for text in admin.notifications), 60)
    status, jobs = admin.log_in("approvers").approve_until_end(workflow)
    assert (status, list(jobs)) == ("successful", ["plan", "backup", "upgrade", "health"])
    assert "THE WHOLE CLUSTER STOPS" in jobs["plan"].output
    assert (admin.place.images(CLUSTER), admin.count_values()) == ([UPGRADE_IMAGE] * 3, "1")
    admin.note(image=UPGRADE_IMAGE)
    admin.launch("finalize", r"finalize +\w*.*discard")


@pytest.mark.parametrize(("name", "says", "answers"), [
    ("drift", "1 of 1 clusters? (is|are) as the inventory says", {}),
    ("renew certificates", "nothing to do", {}),
    ("rollout", "nothing to do", {"waves": "1, 50%", "image": ""}),
    ("scale", "nothing to do", {"replicas": 3, "confirm": "0"}),
    ("replace a lost node", "nothing to do", {"node": "1", "lost": "false"}),
    ("restore", "restore +1 table, 1 row", {"restore_databases": "shop=shop_before"}),
    ("recover a table", "orders_recovered", {"table": "shop.orders", "as_of": "-5s"}),
    ("renew the account", "no token was old enough", {}),
    ("pause", "pause +pause", {"pause": "true"}),
    ("pause", "resume", {"pause": "false"}),
    ("stop", "stop +stop", {}),
    ("start", "start +start", {}),
    ("health", "3 of 3 nodes live", {}),
])  # fmt: skip
def test_template_does_its_work(admin, name, says, answers):
    admin.launch(name, says, answers)


def test_plans_of_a_restart_and_a_maintenance(admin):
    admin.launch("restart", "would: reconfigure ×3", job_type="check")
    answers = {"kubernetes_node": admin.place.kube_node_of_volume(CLUSTER, 1), "maintenance_state": "drained"}
    admin.launch("maintain a Kubernetes node", "cordon", answers, job_type="check")


@pytest.mark.parametrize(("name", "folder"), [("report", "reports"), ("support bundle", "support")])
def test_artifact_names_the_file(admin, name, folder):
    assert admin.launch(name, "wrote ").artifact["files"][CLUSTER].startswith(f"s3://lab/{folder}/")


def test_removed_cluster_is_unhealthy_until_it_is_rebuilt(admin):
    admin.launch("remove", "remove +remove", {"confirm": CLUSTER, "volumes": "wipe"})
    admin.launch("health", "There is no such cluster", is_green=False)
    admin.launch("rebuild", r"rebuild +\d+ tables")
    assert admin.count_values() == "1"


def test_every_template_and_workflow_was_launched(admin):
    assert admin.launched == {
        item["name"] for item in admin.api.list("unified_job_templates", organization=admin.organization)
    } - {"KaiwuDB", "KaiwuDB project"}
