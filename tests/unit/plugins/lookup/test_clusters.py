# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The lookup of the hosts on which playbooks run, and how a playbook prints the failure of a host."""

import json
import re

import pytest

from tests.support.ansible_playbook import run_playbook

PLAY = """
- hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  tasks:
    - run_once: true
      ansible.builtin.debug: {msg: "hosts={{ ansible_play_hosts | join(',') }}"}
"""
SITE = """
- import_playbook: play.yml
- hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - ansible.builtin.add_host: {name: added, kaiwudb_namespace: db}
- import_playbook: play.yml
- import_playbook: play.yml
  vars: {kaiwudb_namespace: db}
"""


def run(folder, inventory, playbook, *more, fails=False):
    """Return the hosts of each play, and the output."""
    for name, text in {"play.yml": PLAY, "site.yml": SITE, "hosts.json": json.dumps(inventory)}.items():
        (folder / name).write_text(text, encoding="utf-8")
    done = run_playbook(folder, "-i", "hosts.json", playbook, *more)
    assert bool(done.returncode) is fails, done.stdout + done.stderr
    found = [line.partition("hosts=")[2].rstrip('"') for line in done.stdout.splitlines() if "hosts=" in line]
    return found, done.stderr


@pytest.mark.exhaustive
def test_playbooks_include_hosts_from_add_host_and_all_hosts_if_the_play_sets_a_namespace(tmp_path):
    nodes = {"kaiwudb_kubernetes_nodes": {"hosts": {"node": {"kaiwudb_namespace": "db"}}}}
    inventory = {"all": {"hosts": {"named": {"kaiwudb_namespace": "db"}, "plain": {}}, "children": nodes}}
    hosts, _said = run(tmp_path, inventory, "site.yml")
    assert hosts == ["named", "named,added", "named,plain,added"]


def test_clusters_outside_of_the_group_are_left_out_with_a_warning(tmp_path):
    others = {"b": {"kaiwudb_namespace": "db"}, "plain": {}}
    hosts, message = run(tmp_path, {"kaiwudb": {"hosts": {"a": {}}}, "more": {"hosts": others}}, "play.yml")
    assert hosts == ["a"]
    assert "b has a kaiwudb_namespace" in message


@pytest.mark.parametrize(
    ("pattern", "hosts", "message"),
    [
        ("orders", "orders", ""),
        ("eu:&ord*", "orders", ""),
        ("all:!empty", "orders,billing", ""),
        ("ordres", "", "Did you mean orders?"),
        ("orders,biling", "", "biling"),
        ("all:!ordres", "", "ordres"),  # it would reach orders
        ("empty", "", "empty matches no host"),
    ],
)
@pytest.mark.exhaustive
def test_mistyped_pattern_of_hosts_for_a_playbook_is_refused(tmp_path, pattern, hosts, message):
    inventory = {"kaiwudb": {"hosts": {"orders": {}, "billing": {}}}, "eu": {"hosts": {"orders": {}}}, "empty": {}}
    found, printed = run(tmp_path, inventory, "play.yml", "-e", f"kaiwudb_hosts={pattern}", fails=bool(message))
    assert found == ([hosts] if hosts else []) and message in " ".join(printed.split())


@pytest.mark.parametrize(("encoding", "message"), [("utf-16", "UTF-8"), ("", "exist")])
@pytest.mark.exhaustive
def test_lookup_of_hosts_fails_with_the_name_of_an_unreadable_inventory(tmp_path, encoding, message):
    """Windows saves files like this. Ansible's own warnings do not name the cause."""
    if encoding:
        (tmp_path / "mine.yml").write_text("kaiwudb: {hosts: {orders: }}\n", encoding)
    _hosts, printed = run(tmp_path, {"all": {}}, "play.yml", "-i", "mine.yml", fails=True)
    assert re.search(f": mine.yml .*{message}", printed)
