# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Inventory files that Ansible ignores or cannot read."""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import inventory_files


def explain_ignored_files(sources, groups=(), hosts=()):
    return inventory_files.explain_ignored_variable_files(list(map(str, sources)), "/playbooks", groups, hosts)


@pytest.mark.parametrize(
    ("file", "hint"),
    [
        ("group_vars/kaiwudb.yml", "inventories/group_vars"),
        ("host_vars/orders/disks.yml", "host_vars/orders"),
        ("inventories/group_vars/kaiwdub.yml", "kaiwudb.yml?"),
        ("inventories/host_vars/order.yaml", "orders.yaml?"),
        ("inventories/group_vars/kaiwudb.yml.txt", "end with .yml"),
        ("inventories/group_vars/kaiwudb.yml", ""),
        ("inventories/group_vars/all.yml", ""),
        ("inventories/group_vars/staging.yml", ""),
        ("inventories/host_vars/orders2.yml", ""),  # of another inventory beside this one
        ("inventories/group_vars/kaiwudb.yml.bak", ""),
        ("group_vars/web.yml", ""),
    ],
)
def test_misplaced_or_misnamed_file_of_variables_is_reported(tmp_path, monkeypatch, file, hint):
    monkeypatch.chdir(tmp_path)
    (tmp_path / file).parent.mkdir(parents=True)
    (tmp_path / file).write_text("kaiwudb_cache: .1\n")
    (tmp_path / file).with_name("README").touch()
    (tmp_path / "inventories").mkdir(exist_ok=True)
    (tmp_path / "inventories/prod.yml").touch()
    (tmp_path / "inventories/test.yml").write_text("kaiwudb: {hosts: {orders2: }}")
    inventory = ([tmp_path / "inventories/prod.yml"], ["all", "kaiwudb"], ["orders"])
    lines = explain_ignored_files(*inventory)
    assert bool(lines) is bool(hint) and all(hint in line for line in lines)
    (tmp_path / file).write_text("http_port: 80\n")
    assert not explain_ignored_files(*inventory)


def test_unreadable_inventory_files_do_not_fail_the_run(tmp_path):
    """The lock file of an editor is a broken link, and a list of hosts may be longer than a path can be."""
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "prod.yml").touch()
    (tmp_path / "group_vars/.#kaiwudb.yml").symlink_to("somebody@machine.1234:1")
    hosts = ",".join(f"orders-{number}.example.com" for number in range(50))
    assert not explain_ignored_files([tmp_path / "prod.yml", hosts], ["kaiwudb"])
    assert not inventory_files.explain_unreadable_inventories([hosts])


def test_host_vars_files_are_not_reported_as_typos_if_many_match_no_host(tmp_path):
    """They belong to another inventory. Comparing a thousand files with a thousand hosts would take minutes."""
    (tmp_path / "host_vars").mkdir()
    (tmp_path / "prod.yml").touch()

    def count_hints(files):
        for number in range(files):
            (tmp_path / f"host_vars/orders-{number}-test.yml").write_text("kaiwudb_cache: .1\n")
        hosts = [f"orders-{number}-prod" for number in range(files)] + ["orders-0-tests"]
        return len(explain_ignored_files([tmp_path / "prod.yml"], hosts=hosts))

    assert (count_hints(5), count_hints(6)) == (5, 0)


@pytest.mark.parametrize(
    ("name", "text", "hint"),
    [
        ("a.yml", "kaiwudb:\n  hosts:\n\torders:\n", "a.yml, line 3, character 1: .*tab"),
        ("a.yml", "kaiwudb：\n  hosts:\n", "a.yml, line 1, character 8: '：'"),
        ("a.yml", "all: {a: b，c: d:e, f: g}\n", "a.yml, line 1, character 11: '，'"),
        ("a.yml", "all:\n  vars:\n    note: a: b\n", "a.yml, line 3, character 12: .*quotes"),
        ("a.yml", "a: 订，单\nb: 1\nc: d: e\nf: 订，单\n", "a.yml, line 3, character 5: .*quotes"),  # not their commas
        ("a.yml", "a: b: c", "a.yml, line 1, character 5: "),
        ("a.yml", "\ufeffall: {}\n", "a.yml must be saved as UTF-8"),
        ("a.yml", "a\0l\0l\0", "a.yml must be saved as UTF-8"),
        ("a.ini", "[kaiwudb]\norders kaiwudb_namespace = orders\n", "a.ini, line 2: "),
        ("a.ini", "[kaiwudb]\norders more\n", "a.ini: .*key=value"),
        ("a.ini", "[kaiwudb:wrong]\n", "a.ini: .*wrong"),
        ("a.ini", "[kaiwudb]\norders kaiwudb_namespace=orders\n", ""),
        ("a.yml", "all:\n  vars:\n    word: !vault |\n      $ANSIBLE_VAULT;1.1;AES256\n", ""),
    ],
)
def test_unreadable_inventory_is_reported_with_line_and_character(tmp_path, monkeypatch, name, text, hint):
    monkeypatch.chdir(tmp_path)
    (tmp_path / name).write_text(text)
    found = inventory_files.explain_unreadable_inventories([str(tmp_path / name)])
    assert bool(found) is bool(hint) and all(re.match(hint, line) for line in found), found
