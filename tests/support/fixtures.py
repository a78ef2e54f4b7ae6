# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Fixtures that tests/integration and tests/e2e share."""

import contextlib
import importlib
import io
import json

import pytest

from tests.support.kind.kindlab import temporary_place
from tests.support.local_cluster import find_binary


@pytest.fixture(scope="session")
def kwbase(tmp_path_factory):
    """Return the path of the database program under test. It ends in /kwbase."""
    return find_binary(tmp_path_factory.mktemp("bin") / "kwbase")


@pytest.fixture(scope="module")
def place(tmp_path_factory):
    """Yield a namespace of the kind cluster with an account. Everything in it is deleted afterwards."""
    with temporary_place(tmp_path_factory.mktemp("place")) as mine:
        yield mine


@pytest.fixture(scope="session")
def call():
    """Return `call(module, arguments, check=False)`, which runs a module in this process and returns its result.

    Arguments that are None are left out.
    """
    from ansible.module_utils import testing  # not at the top: the unit tests also run on ansible-core before 2.19

    def run(module, arguments, *, check=False):
        given = {key: value for key, value in arguments.items() if value is not None}
        given |= {"_ansible_check_mode": check, "_ansible_diff": True}
        main = importlib.import_module(f"ansible_collections.kaiwudb.kubernetes.plugins.modules.{module}").main
        with (
            testing.patch_module_args(given),
            contextlib.redirect_stdout(io.StringIO()) as printed,
            pytest.raises(SystemExit),
        ):
            main()
        result = json.loads(printed.getvalue())
        result.pop("_ansible_new_secrets", None)  # as Ansible does with the output of a process
        return result

    return run
