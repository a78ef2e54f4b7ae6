# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Fixtures that run modules and playbooks against an API server without nodes."""

from __future__ import annotations

import functools
import json
import os
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret

from tests import REPO
from tests.lab.apiserver import plain_api as lab

Call = Callable[..., dict[str, Any]]


@pytest.fixture(scope="session")
def play() -> Callable[..., subprocess.CompletedProcess[str]]:
    """Return `play(*words, NAME="value")`, which runs ansible-playbook as a user does.

    Named arguments are added to the environment. The result's stdout also contains stderr.
    """

    def run(*words: str | Path, **environment: str) -> subprocess.CompletedProcess[str]:
        argv = ["ansible-playbook", *words]
        env = os.environ | {"ANSIBLE_NOCOLOR": "1", **environment}
        return subprocess.run(
            argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=400, check=False, env=env
        )

    return run


@pytest.fixture
def fleet(tmp_path: Path, plain_api: Any, api_namespace: str, workers: list[str]) -> Callable[..., Path]:
    """Return `fleet(*names, option=value)`, which writes an inventory of clusters that do not exist yet."""

    def write_inventory(*names: str, **options: Any) -> Path:
        known = {
            "kubeconfig": str(plain_api.kubeconfig), "namespace": api_namespace, "image": "kwdb/kwdb:3.2.1", "security": "insecure",
            "local_pv_prepare": "none", **options,
        }  # fmt: skip
        variables = {f"kaiwudb_{name}": value for name, value in known.items()}
        path = tmp_path / "fleet.yml"
        path.write_text(json.dumps({"kaiwudb": {"vars": variables, "hosts": {name: {} for name in names}}}))
        return path

    return write_inventory


@pytest.fixture(scope="session")
def as_far(call: Call) -> Call:
    """Return `as_far(step, **arguments)`, which runs kaiwudb_cluster until it waits at this step or fails.

    The API server runs no pods, so short calls are repeated. If a call ends right after it has created the StatefulSet,
    the next one waits for pods at `initialize`. A call that ends right before a step also names that step, so two calls in a row must end there.
    On a busy machine even both may end before it, so the StatefulSet must also exist.
    """

    def is_begun(step: str, arguments: dict[str, Any]) -> bool:
        cluster = {name: arguments[name] for name in ("kubeconfig", "name", "namespace")}
        return not step.startswith("create/StatefulSet/") or call("kaiwudb_cluster_info", cluster)["exists"]

    def run(step: str, **arguments: Any) -> dict[str, Any]:
        done, before = list[str](), ""
        for seconds in (1, 1, 2, 2, 4, 4, 8, 8, 16, 16, 32, 32):  # one second is too short on a busy machine
            result = call("kaiwudb_cluster", {**arguments, "max_runtime": seconds})
            done += result.get("steps", [])
            has_ended = result.get("failed") or result["at"] == "initialize"
            if has_ended or (result["at"] == before == step and is_begun(step, arguments)):
                return {**result, "steps": done, "changed": bool(done) or bool(result.get("changed"))}
            before = result["at"]
        raise AssertionError(f"it never comes to {step}: {result}")

    return run


@pytest.fixture
def deploy_with_example_role(as_far: Call, api_user: Any, api_namespace: str) -> Call:
    """Return a function like `as_far` for the cluster kw. It has exactly the rights of the example's Role."""
    user = api_user(yaml.safe_load((REPO / "examples/rbac/role.yml").read_text(encoding="utf-8"))["rules"])
    known = {"name": "kw", "namespace": api_namespace, "image": "kwdb/kwdb:3.2.1", "storage": "dynamic"}
    return lambda step="create/StatefulSet/kw", **options: as_far(step, kubeconfig=str(user), **known, **options)


@pytest.fixture(scope="module")
def admin(plain_api: Any) -> Any:
    return Client({"kubeconfig": str(plain_api.kubeconfig)})


@pytest.fixture
def secret(admin: Any, api_namespace: str) -> Call:
    """Return `secret(name)`, which returns the texts of a Secret in the test's namespace; {} if it does not exist."""
    return lambda name: decode_secret(admin.get("Secret", name, api_namespace))


@pytest.fixture(scope="module")
def workers(admin: Any) -> Iterator[list[str]]:
    """Create three Kubernetes nodes that the API server considers ready."""
    names, ready = ["w1", "w2", "w3"], {"conditions": [{"type": "Ready", "status": "True"}]}
    for name in names:
        metadata = {"name": name, "labels": {"kubernetes.io/hostname": name}}
        admin.create({"apiVersion": "v1", "kind": "Node", "metadata": metadata})
        admin.patch("Node", name, None, {"spec": {"taints": None}})  # the API server taints a node without a kubelet
        admin.patch("Node", name, None, {"status": ready}, subresource="status")
    yield names
    for name in names:
        admin.delete("Node", name)


@pytest.fixture
def bring(plain_api: Any) -> Iterator[Callable[[dict[str, Any]], None]]:
    """Return `bring(kinds)`, which installs CustomResourceDefinitions. They are deleted after the test."""
    kubectl = functools.partial(lab.kubectl, plain_api.kubeconfig)
    brought = []

    def install(kinds: dict[str, Any]) -> None:
        brought.append(kinds)
        kubectl("apply", "--server-side", "-f", "-", stdin=kinds)
        kubectl("wait", "--for=condition=Established", *(f"crd/{item['metadata']['name']}" for item in kinds["items"]))

    yield install
    for kinds in brought:
        kubectl("delete", "--ignore-not-found", "-f", "-", stdin=kinds)
