# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Ansible's own parser reads the printed commands. ansible-test hides it from the tests of module_utils."""

import json
import shlex

import pytest
from ansible.parsing.splitter import parse_kv
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.remedy import Remedy


@pytest.mark.parametrize(
    ("value", "read"),
    [
        ("SET a.b = 0", "SET a.b = 0"),
        ("it's so", "it's so"),
        (False, "false"),
        (4, "4"),
        ("daily 02:30", "daily 02:30"),
        (["--a=b"], ["--a=b"]),
        ({"A": "b"}, {"A": "b"}),
    ],
)
def test_ansible_reads_the_value_from_the_command(value, read):
    argument = shlex.split(Remedy("deploy", {"x": value}).format_command())[-1]
    assert (json.loads if argument.startswith("{") else parse_kv)(argument) == {"kaiwudb_x": read}
