# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The commands of both CI files in examples/gitops, unchanged, in a checkout, against a real kube-apiserver without nodes.

Only the installation of packages is left out, because the tests' environment has them.
"""

import json
import os
import re
import shutil
import subprocess
from http.server import BaseHTTPRequestHandler
from pathlib import Path

import pytest
import yaml

from tests import REPO
from tests.support.background import output_of, serving

pytestmark = [pytest.mark.subjects("fleets"), pytest.mark.needs("jq")]

EXAMPLE = REPO / "examples" / "gitops"
PASSWORD, TOKEN = "a-password-of-the-store", "a-token-of-the-store"


def run_shell(lines, here, env):
    """Run a script with the same shell options as GitHub and GitLab, and return its exit code."""
    argv = ["bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", lines]
    return subprocess.run(argv, cwd=here, env=env, stdin=subprocess.DEVNULL, timeout=400, check=False).returncode


def run_gitlab_job(here, env, event):
    """Run the job for this event, and return its exit code."""
    jobs = yaml.safe_load((here / ".gitlab-ci.yml").read_text())
    job = jobs[{"pull_request": "plan", "push": "rollout"}[event]]
    env = {
        **env, **jobs["variables"], "K8S_AUTH_KUBECONFIG": env["KUBECONFIG_FILE"], "GITLAB_TOKEN": TOKEN, "CI_API_V4_URL": env["SERVER"], "CI_PROJECT_ID": "7",
        "CI_MERGE_REQUEST_IID": "3",
    }  # fmt: skip
    lines = [line for part in job["script"] for line in (part if isinstance(part, list) else [part])]
    code = run_shell("\n".join(lines), here, env)
    assert run_shell("\n".join(job.get("after_script", ())), here, env) == 0
    return code


def run_github_workflow(here, env, event):
    """Run the workflow's steps for this event, and return the exit code of the last step that failed, or 0.

    After a failure only steps with `!cancelled()` run.
    """
    workflow = yaml.safe_load((here / ".github/workflows/clusters.yml").read_text())
    kubeconfig = Path(env["KUBECONFIG_FILE"]).read_text()
    known = {"secrets.KUBECONFIG": kubeconfig, "github.token": TOKEN, "github.event.number": "3"}
    handed = here.parent / "handed-on"
    handed.touch()
    env = {
        **env, **workflow["env"], "GITHUB_ENV": str(handed), "RUNNER_TEMP": str(here.parent), "GITHUB_API_URL": env["SERVER"],
        "GITHUB_REPOSITORY": "us/clusters",
    }  # fmt: skip
    failed = 0
    for step in workflow["jobs"]["clusters"]["steps"]:
        when = step.get("if", "")
        if "run" not in step or step["name"] == "Install" or (when and f"github.event_name == '{event}'" not in when):
            continue
        if failed and "!cancelled()" not in when:
            continue
        own = {
            name: re.sub(r"\$\{\{ (\S+) \}\}", lambda found: known[found[1]], value)
            for name, value in step.get("env", {}).items()
        }
        env |= dict(line.split("=", 1) for line in handed.read_text().splitlines())
        failed = run_shell(step["run"], here, {**env, **own}) or failed
    return failed


@pytest.fixture
def comments():
    """Yield the URL of a server and the comments that it received with the right token, as path and text."""
    posted = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            text = self.rfile.read(int(self.headers["Content-Length"]))
            known = self.headers["PRIVATE-TOKEN"] == TOKEN or self.headers["Authorization"] == f"Bearer {TOKEN}"
            if known:
                posted.append((self.path, json.loads(text)["body"]))
            self.send_response(201 if known else 401)
            self.end_headers()

    with serving(Handler) as url:
        yield url, posted


@pytest.mark.parametrize(
    ("job", "path"),
    [
        pytest.param(run_gitlab_job, "/projects/7/merge_requests/3/notes", marks=pytest.mark.thorough),
        (run_github_workflow, "/repos/us/clusters/issues/3/comments"),
    ],
)
def test_merge_request_gets_a_plan_and_a_merge_starts_the_rollout(
    job, path, tmp_path, comments, plain_api, api_namespace, admin, workers
):
    here, (server, posted) = tmp_path / "checkout", comments
    env = {**os.environ, "ANSIBLE_NOCOLOR": "1", "SERVER": server, "REPORTS_PASSWORD": PASSWORD}
    env["KUBECONFIG_FILE"] = str(plain_api.kubeconfig)
    git = ["git", "-c", "user.name=test", "-c", "user.email=test@example.com", "-C", str(here)]
    shutil.copytree(EXAMPLE, here)
    variables = {
        "kaiwudb_namespace": api_namespace, "kaiwudb_image": "kwdb/kwdb:3.2.1", "kaiwudb_security": "generated", "kaiwudb_local_pv_prepare": "none",
        "kaiwudb_waves": [1, "100%"], "kaiwudb_max_runtime": 10,
        "kaiwudb_users": [{"name": "reports", "password": "{{ lookup('ansible.builtin.env', 'REPORTS_PASSWORD') }}"}],
    }  # fmt: skip
    inventory = {"kaiwudb": {"vars": variables, "hosts": {"canary": {}, "orders": {}}}}
    (here / "clusters.yml").write_text(json.dumps(inventory))
    for words in (["init", "-b", "main"], ["add", "."], ["commit", "-m", "Two clusters"]):
        output_of(*git, *words)

    assert job(here, env, "pull_request") == 0
    ((where, comment),) = posted
    assert where == path
    assert re.findall(r"(?m)^(\d) +(\w+) +would: create", comment) == [("1", "canary"), ("2", "orders")]
    assert "+user/reports password: (set)" in comment, comment
    assert not [secret for secret in (PASSWORD, TOKEN, plain_api.token) if secret in comment]
    assert admin.list("StatefulSet", api_namespace)[0] == []

    # Pods never run here, so the first wave does not end, and the second one never starts.
    assert job(here, env, "push") != 0
    services = admin.list("Service", api_namespace)[0]
    assert {item["metadata"]["labels"]["app.kubernetes.io/instance"] for item in services} == {"canary"}
    assert len(posted) == 1
    assert subprocess.call([*git, "grep", "-lE", f"{PASSWORD}|{plain_api.token}"]) == 1


@pytest.mark.skipif(not shutil.which("kubectl"), reason="kubectl builds the manifests, as Argo CD and Flux do")
def test_job_manifest_for_argocd_and_flux_changes_only_when_the_inventory_changes(tmp_path):
    """Both run the Job again if its manifest has changed."""
    here = tmp_path / "clusters"
    shutil.copytree(EXAMPLE.parent / "argocd-flux", here)

    def kustomize():
        return {item["kind"]: item for item in yaml.safe_load_all(output_of("kubectl", "kustomize", here))}

    first = kustomize()
    mounted = first["Job"]["spec"]["template"]["spec"]["volumes"][0]["configMap"]["name"]
    assert mounted == first["ConfigMap"]["metadata"]["name"] and kustomize() == first
    daily = json.dumps(first["CronJob"]["spec"]["jobTemplate"]["spec"])
    before, after = daily.split("-e kaiwudb_operations=reconfigure,scale_out")
    assert json.loads(before + after) == first["Job"]["spec"], "the same run every day, but it creates no cluster"
    inventory = here / "inventory.yml"
    assert first["ConfigMap"]["data"]["inventory.yml"] == inventory.read_text()
    inventory.write_text(inventory.read_text() + "    kaiwudb_restart_id: another\n")
    assert kustomize()["Job"] != first["Job"]
