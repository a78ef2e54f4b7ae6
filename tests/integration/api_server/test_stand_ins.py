# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The stand-ins for the API server in unit tests answer requests as a real API server does."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster import fakes
from tests.support.cluster.world import World

pytestmark = pytest.mark.subjects("kubernetes")

MAP = "ConfigMap"


def collect_answers(client, namespace):
    """Return the answer to each of these requests: the data of the object, or the status of the error."""

    def build_config_map(name, **data):
        meta = {"name": name, "namespace": namespace, "labels": {"team": name}}
        return {"apiVersion": "v1", "kind": MAP, "metadata": meta, "data": data}

    def data_or_status(what, *details, **how):
        try:
            found = what(*details, **how)
        except KubeError as error:
            return error.status
        return found.get("data") if isinstance(found, dict) else found

    def try_patch(body, name="a", **how):
        return data_or_status(client.patch, MAP, name, namespace, body, **how)

    def build_conditional_patch(value):
        return [{"op": "test", "path": "/data/x", "value": value}, {"op": "replace", "path": "/data/x", "value": "3"}]

    return {
        "get a missing object": data_or_status(client.get, MAP, "a", namespace),
        "dry run": data_or_status(client.create, build_config_map("a", x="0"), dry_run=True)
        and data_or_status(client.get, MAP, "a", namespace),
        "create": data_or_status(client.create, build_config_map("a", x="1", y="1")),
        "create it again": data_or_status(client.create, build_config_map("a", x="2")),
        "merge": try_patch({"data": {"x": "2", "y": None}}),
        "patch a missing object": try_patch({"data": {"x": "2"}}, "nobody"),
        "patch another object of this name": try_patch({"metadata": {"uid": "another"}, "data": {"x": "9"}}),
        "patch an older version": try_patch({"metadata": {"resourceVersion": "1"}, "data": {"x": "9"}}),
        "a test that fails": try_patch(build_conditional_patch("9"), type="json"),
        "a test that holds": try_patch(build_conditional_patch("2"), type="json"),
        "apply a new object": data_or_status(client.apply, build_config_map("b", x="1")),
        "apply it again": data_or_status(client.apply, build_config_map("b", x="2")),
        "list by label": [item["data"] for item in client.list(MAP, namespace, labels={"team": "b"})[0]],
        "delete another object of this name": data_or_status(client.delete, MAP, "a", namespace, uid="another"),
        "it is still there": data_or_status(client.get, MAP, "a", namespace),
        "delete": data_or_status(client.delete, MAP, "a", namespace),
        "delete it again": data_or_status(client.delete, MAP, "a", namespace),
    }


@pytest.mark.parametrize("stand_in", [fakes.Client, World])
def test_simulated_api_server_answers_like_a_real_one(stand_in, plain_api, api_namespace):
    real = collect_answers(Client({"kubeconfig": str(plain_api.kubeconfig)}), api_namespace)
    assert collect_answers(stand_in(fakes.Clock()), api_namespace) == real
