# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs the commands of the documentation as they are written, page by page in the order of the site. tests/unit/test_docs.py checks the rest."""

import re
import subprocess
import time

import pytest

from tests.support.kind.kindlab import REPO
from tests.support.kind.manual import BLOCK, adapt_to_lab

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("manual", "playbooks", "status"),
    pytest.mark.part("manual"),
    pytest.mark.needs("psql"),
]
PAGES = re.findall(r"docs/en/(\S+\.md)", (REPO / "docs" / "mkdocs.yml").read_text(encoding="utf-8"))
PAGES.sort(key=lambda page: page == "uninstall.md")  # it removes everything, so it must be the last one

# Commands, by their beginning, and whole pages that cannot run here, each with the reason or the test that covers it.
ELSEWHERE = {
    "ansible-galaxy collection install": "test_installation.py",
    "pip install": "test_installation.py",
    "rm -r ~/.ansible": "nothing to test",
    "ansible-playbook -i inventory.yml kaiwudb.kubernetes.account": "test_account.py, with an administrator's rights",
    "ansible-playbook -i inventory.yml kaiwudb.kubernetes.adopt": "test_adopt.py, which makes a cluster by hand first",
    "ansible-playbook -i inventory.yml kaiwudb.kubernetes.replace_node": "test_replace_node.py, which loses a disk first",
    "ansible-playbook -i inventory.yml -i nodes.yml kaiwudb.kubernetes.prepare_nodes": "the Molecule scenario prepare_ssh",
    "awx.md": "test_real_awx.py",
    "devices.md": "make devices, which has a broker and Telegraf",
    "maintenance.md": "test_maintain_node.py, which has the Kubernetes nodes to itself",
    "move-in.md": "test_move_in.py, which has a database outside Kubernetes",
    "production.md": "test_production.py, which has disks and a bucket",
    "monitoring.md": "test_monitoring.py",
}


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    """Return the directory of the reader's files."""
    return tmp_path_factory.mktemp("desk")


@pytest.mark.parametrize("page", [page for page in PAGES if page not in ELSEWHERE])
def test_every_command_of_a_documentation_page_succeeds(page, place, desk):
    for language, title, block in BLOCK.findall((REPO / "docs" / "en" / page).read_text(encoding="utf-8")):
        if language != "bash":
            if title:
                (desk / title).parent.mkdir(exist_ok=True)
                (desk / title).write_text(adapt_to_lab(block, place, page), encoding="utf-8")
            continue
        for command in block.replace("\\\n", " ").splitlines():
            if command.startswith(tuple(ELSEWHERE)):
                continue
            began = time.monotonic()
            done = subprocess.run(
                adapt_to_lab(command, place, page), shell=True, cwd=desk, env=place.environment(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                text=True, timeout=900, check=False,
            )  # fmt: skip
            print(f"$ {command}   # {time.monotonic() - began:.0f} s\n{done.stdout}", flush=True)
            assert done.returncode == 0, f"{page}: {command}\n{done.stdout[-3000:]}"
