# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What users install: the README's commands in an empty environment, with the newest libraries that pip serves."""

import os
import random
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.lab.runner.workspace import find_pythons
from tests.support.background import output_of
from tests.support.backup.bucket import served
from tests.support.kind.controller_image import build_python_image
from tests.support.kind.kindlab import REPO, temporary_place, until
from tests.support.kind.manual import BLOCK, adapt_to_lab

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.independent,
    pytest.mark.subjects("manual", "buckets"),
    pytest.mark.part("installation"),
    pytest.mark.needs("docker", "busybox", "psql", "versitygw"),
]
BLOCKS = BLOCK.findall((REPO / "README.md").read_text(encoding="utf-8"))
INSTALLATION, QUICK_START = (block for language, _title, block in BLOCKS if language == "bash")
(INVENTORY,) = (block for _language, title, block in BLOCKS if title == "inventory.yml")
PLAYBOOK = "ansible-playbook -i inventory.yml kaiwudb.kubernetes."
OWN_PLAY = """
- hosts: orders
  connection: local
  gather_facts: false
  vars: {ansible_python_interpreter: "{{ ansible_playbook_python }}"}
  tasks:
    - kaiwudb.kubernetes.kaiwudb_sql:
        name: orders
        namespace: "{{ kaiwudb_namespace }}"
        query: SELECT %(word)s::STRING AS word
        named_args: {word: al}
      register: answer
    - debug: {msg: "localhost says {{ answer.rows[0].word }}"}
"""


@dataclass
class Reader:
    """Somebody with a shell, who has followed the README."""

    desk: Path
    env: dict[str, str]

    def types(self, commands, cwd=None):
        """Run commands, which must succeed without a warning about deprecations, and return their output."""
        done = subprocess.run(
            ["bash", "-ec", commands], cwd=cwd or self.desk, env=self.env, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=900, check=False,
        )  # fmt: skip
        print(f"$ {commands}\n{done.stdout}")
        assert done.returncode == 0 and "DEPRECATION WARNING" not in done.stdout, done.stdout[-3000:]
        return done.stdout


@pytest.fixture(scope="module", params=["oldest", "newest"])
def age(request):
    return request.param


@pytest.fixture(scope="module")
def place(age, tmp_path_factory):
    with temporary_place(tmp_path_factory.mktemp(age)) as mine:
        yield mine


@pytest.fixture(scope="module")
def reader(age, place):
    """Install the oldest ansible-core with this machine's oldest Python, or the newest one with its newest."""
    pythons, home = list(find_pythons().values()), place.home
    output_of(pythons[0 if age == "oldest" else -1], "-m", "venv", home / "venv")
    (home / "constraints.txt").write_text("ansible-core<2.17" if age == "oldest" else "")
    (home / "inventory.yml").write_text(
        adapt_to_lab(INVENTORY, place) + f"      kaiwudb_local_path: {place.local_path}\n"
    )
    own = {name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE", "K8S", "PYTHON"))}
    mine = Reader(home, own | {
        "PATH": f"{home / 'venv' / 'bin'}:{os.environ['PATH']}", "PIP_CONSTRAINT": str(home / "constraints.txt"),
        "ANSIBLE_HOME": str(home / "ansible"), "KUBECONFIG": str(place.kubeconfig),
    })  # fmt: skip
    mine.types(INSTALLATION, cwd=REPO)
    assert ("[core 2.16." in mine.types("ansible --version")) == (age == "oldest")
    return mine


@pytest.fixture(scope="module")
def quick_start(reader):
    return reader.types(QUICK_START)


@pytest.fixture(scope="module")
def python_image(tmp_path_factory):
    build_python_image("python:3.13", tmp_path_factory.mktemp("image") / "root")


def test_quick_start_leads_to_a_cluster_that_a_second_run_does_not_change(quick_start, reader, place):
    assert place.ready_count("orders") == 3 and "kwbase sql" in quick_start
    assert "changed=0" in reader.types(f"{PLAYBOOK}deploy")


def test_arguments_of_a_statement_are_not_blanked_out_in_later_output(quick_start, reader):
    (reader.desk / "own.yml").write_text(OWN_PLAY)
    assert "localhost says al" in reader.types("ansible-playbook -i inventory.yml own.yml")


def enlarge_boto3(venv):
    """Add more to the library than one ConfigMap holds, as its future releases may."""
    (library,) = venv.glob("lib/*/site-packages/boto3")
    for number in range(3):
        (library / f"ballast-{number}.json").write_bytes(random.Random(number).randbytes(400_000))


def test_scheduled_backup_reaches_a_bucket(age, quick_start, reader, python_image, place, tmp_path):
    if age == "oldest":  # the other installation stays as pip made it
        enlarge_boto3(reader.desk / "venv")
    gateway = "{{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}"  # this machine's address in kind's network
    node = place.pods("orders")["orders-0"]["spec"]["nodeName"]
    with served(tmp_path, host=output_of("docker", "inspect", f"--format={gateway}", node).strip()) as bucket:
        variables = {"backup_location": bucket.pop("location"), "backup_schedule": "hourly", **bucket}
        options = " ".join(f"-e kaiwudb_{name}={value}" for name, value in variables.items())
        reader.types(f"{PLAYBOOK}deploy {options}")

        def find_ended_pods():
            pods = place.get("pod", selector="app.kubernetes.io/component=backup")
            return [pod for pod in pods if pod["status"]["phase"] in ("Succeeded", "Failed")]

        pod = until("the first backup has ended", find_ended_pods, 240, 1)[0]
        assert pod["status"]["phase"] == "Succeeded", place.kubectl("logs", pod["metadata"]["name"])
        assert "1 backup in s3://lab/backups" in reader.types(f"{PLAYBOOK}backups {options}")
    if age == "oldest":
        assert place.get("configmap", "orders-backups-s3-2")
