# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""examples/awx/configure.yml works with the real modules of awx.awx and a simulated AWX."""

import json
import os
import re
import shlex
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
import yaml

sys.path.insert(0, str(Path(__file__).parent))
import controller as awx
import surveys

from background import output_of

REPO = Path(__file__).resolve().parents[3]
LAB = REPO / ".lab"
EXAMPLES = REPO / "examples" / "awx"
BIN = Path(sys.executable).parent
PACKAGE = "ansible==12.3.0"  # contains awx.awx 24.6.1, which has no Python package of its own
SECRET = "the-token-in-the-kubeconfig"
DATA = yaml.safe_load((EXAMPLES / "job-templates.yml").read_text())


@pytest.fixture(scope="module")
def collections():
    """Download the package that contains awx.awx, and return a collections path with only that.

    It is kept for the next run.
    """
    place = LAB / "awx" / PACKAGE
    if not place.is_dir():
        parts = place.with_name(f"{PACKAGE}.{os.getpid()}")
        parts.mkdir(parents=True)
        output_of(sys.executable, "-m", "pip", "download", "--no-deps", "--dest", parts, PACKAGE, seconds=900)
        wheel = next(parts.glob("*.whl"))
        with zipfile.ZipFile(wheel) as content:
            names = [name for name in content.namelist() if name.startswith("ansible_collections/awx/")]
            content.extractall(parts, names)
        wheel.unlink()
        parts.rename(place)
    return place


def test_awx_accepts_every_job_template():
    playbooks = awx.find_playbooks({"scm_url": (EXAMPLES / "project").as_uri()})
    assert DATA["kaiwudb_awx_renewal"]["playbook"] in playbooks
    for template in (*DATA["kaiwudb_awx_job_templates"], DATA["kaiwudb_awx_workflow"]):
        survey = {"name": template["name"], "description": template["description"], "spec": template["survey"]}
        assert surveys.explain_invalid_survey(survey) == ""
        assert "playbook" not in template or template["playbook"] in playbooks


@pytest.mark.thorough  # takes 90 s, because each module of awx.awx needs 2 s
def test_configure_playbook_creates_all_awx_objects_for_a_new_organization(collections, tmp_path):
    kubeconfig = tmp_path / "kubeconfig"
    kubeconfig.write_text(f"users: [{{name: ansible, user: {{token: {SECRET}}}}}]\n")
    said = {
        "kaiwudb_awx_organization": "Databases", "kaiwudb_awx_create_organization": True, "kaiwudb_awx_image": "kaiwudb-ee:1.4.0",
        "kaiwudb_awx_project_url": (EXAMPLES / "project").as_uri(), "kaiwudb_awx_kubeconfig_file": str(kubeconfig),
        # Each object takes two seconds, so use only one template and the beginning of the workflow.
        "kaiwudb_awx_job_templates": [each for each in DATA["kaiwudb_awx_job_templates"] if each["playbook"] in ("upgrade.yml", "backup.yml")],
        "kaiwudb_awx_schedules": DATA["kaiwudb_awx_schedules"][:1],
        "kaiwudb_awx_renewal_credential": "AWX itself", "kaiwudb_awx_time_zone": "Asia/Shanghai",
        "kaiwudb_awx_workflow": {**DATA["kaiwudb_awx_workflow"], "nodes": DATA["kaiwudb_awx_workflow"]["nodes"][:3]},
    }  # fmt: skip
    argv = [BIN / "ansible-playbook", "-vvv", EXAMPLES / "configure.yml", "--extra-vars", json.dumps(said)]
    there = awx.Controller()
    with awx.serve_api(there) as url:
        environment = {
            **os.environ, "PATH": f"{BIN}:{os.environ['PATH']}", "ANSIBLE_COLLECTIONS_PATH": str(collections), "ANSIBLE_HOME": str(tmp_path),
            "ANSIBLE_PIPELINING": "true", "ANSIBLE_NOCOLOR": "1", "CONTROLLER_HOST": url, "CONTROLLER_OAUTH_TOKEN": awx.TOKEN,
            "AWS_ACCESS_KEY_ID": "lab", "AWS_SECRET_ACCESS_KEY": SECRET,
        }  # fmt: skip

        def configure():
            done = subprocess.run(argv, env=environment, capture_output=True, text=True, timeout=600, check=False)
            assert done.returncode == 0, (done.stdout + done.stderr)[-3000:]
            assert SECRET not in done.stdout + done.stderr
            return done.stdout

        configure()
        written = len(there.writes)
        assert " changed=0 " in configure()
        assert there.writes[written:] == []

        many = (REPO / "docs" / "en" / "many-clusters.md").read_text()
        command = re.findall(r"^ansible localhost .*awx.*$", many, re.MULTILINE)[0]
        words = shlex.split(command.replace("deploy", "upgrade"))
        output_of(BIN / words[0], *words[1:], env=environment)
        assert there.named("job_templates", "KaiwuDB upgrade")["job_slice_count"] == 4

    organization = there.named("organizations", "Databases")
    assert there.associated[organization["id"], "galaxy_credentials"], "AWX would install no collections"
    credential = there.named("credentials", "KaiwuDB kubeconfig")
    assert credential["inputs"]["kubeconfig"].strip() == kubeconfig.read_text().strip()
    template = there.named("job_templates", "KaiwuDB upgrade")
    assert template["organization"] == organization["id"]
    bucket = there.named("credentials", "KaiwuDB bucket")
    assert bucket["inputs"] == {"username": "lab", "password": SECRET}
    assert there.associated[template["id"], "credentials"] == [credential["id"], bucket["id"]]
    renewal = there.named("job_templates", "KaiwuDB renew the account")
    assert there.objects[int(json.loads(renewal["extra_vars"])["awx_credential"].split("/")[-2])] is credential
    assert [each["rrule"].split()[0] for each in there.all("schedules")] == [
        "DTSTART;TZID=Asia/Shanghai:20260101T023000",
        "DTSTART;TZID=Asia/Shanghai:20260101T053000",
    ]
    assert [step.get("identifier") for step in list_workflow_nodes(there)] == ["plan", "approve the plan", "canary"]


def list_workflow_nodes(there):
    """Return the nodes of the workflow in their order."""
    steps = [there.named("workflow_job_template_nodes", "plan")]
    while following := there.associated.get((steps[-1]["id"], "success_nodes")):
        (after,) = following
        steps.append(there.objects[after])
    return steps
