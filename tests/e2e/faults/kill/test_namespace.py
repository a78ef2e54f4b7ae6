# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Kills runs at the requests that create or delete the cluster's namespace."""

import copy
from contextlib import suppress

import pytest
import yaml

from tests.e2e.faults.kill.chain import NOTHING, REMOVE, Broken, Chain
from tests.e2e.faults.kill.state import Wanted
from tests.e2e.faults.runner import Kill
from tests.support.kind.kindlab import ACCOUNT, IMAGE, REPO, kubectl

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("removal")]

FIRST = 4  # number of first requests to test: namespace, journal, lock, and the next one
LAST = 5  # number of last requests to test: the end of the journal, namespace, lock, and two before


def prepare_missing_namespace(home):
    """Return a namespace that does not exist yet, and allow the account to create it."""
    rules = [
        rule
        for file in ("role.yml", "clusterrole.yml")
        for rule in yaml.safe_load((REPO / "examples" / "rbac" / file).read_text(encoding="utf-8"))["rules"]
    ]
    rules.append({"apiGroups": ["*"], "resources": ["*"], "verbs": ["list"]})  # to see that it is empty
    name, api = f"{home.namespace}-{ACCOUNT}", "rbac.authorization.k8s.io"
    role = {"apiVersion": f"{api}/v1", "kind": "ClusterRole", "metadata": {"name": name}, "rules": rules}
    kubectl("apply", "--filename=-", stdin=yaml.safe_dump(role))  # gives the existing account these permissions
    there = copy.copy(home)
    there.namespace = f"{home.namespace}-made"
    there.defaults = {**home.defaults, "namespace": there.namespace, "create_namespace": "true"}
    return there


def test_namespace_created_with_the_cluster_is_removed_with_it_despite_killed_runs(tmp_path):
    chain = Chain("namespace", 1, tmp_path)
    with chain.living():
        home = chain.place
        chain.place = prepare_missing_namespace(home)
        try:
            chain.plain()
            whole = len(chain.plain(**REMOVE).counted)
            points = [("deploy", number) for number in range(1, FIRST + 1)]
            points += [("remove", number) for number in range(whole - LAST + 1, whole + 1)]
            for operation, number in points:
                row, kill = f"{operation}: killed at request {number}", Kill(number)
                chain.cluster_id = ""
                with suppress(Broken):  # the failure is in chain.failures
                    if operation == "deploy":
                        chain.kill_and_repeat(row, kill, Wanted(3, IMAGE))
                        chain.plain(**REMOVE)
                    else:
                        chain.plain()
                        chain.kill_and_repeat(row, kill, NOTHING, **REMOVE)
                if kubectl("get", "namespace", chain.place.namespace, "--ignore-not-found"):
                    chain.failures.append(f"{row}: namespace {chain.place.namespace}, made with the cluster, is left")
                    chain.place.clean()
        finally:
            chain.place.clean()
            chain.place = home
    assert not chain.failures, "\n".join(chain.failures)
