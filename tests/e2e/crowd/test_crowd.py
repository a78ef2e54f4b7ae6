# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the demo in a namespace with restrictions.

The namespace has a quota, limits, an image policy, and a webhook that adds an init container, two sidecars, a volume
and a toleration to each pod and changes its images. All requests of the playbooks go through a proxy, which is
configured in three ways in turn. Only the proxy knows the API server's name, so a request that bypasses it fails.

Everything is removed at the end, but if a step fails, the namespace is kept for inspection.
"""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from itertools import cycle
from pathlib import Path
from typing import Any
from unittest import mock
from urllib.parse import urlsplit

import pytest

from tests.e2e.crowd import rules
from tests.e2e.crowd.proxy import Proxy
from tests.e2e.crowd.webhook import VOLUME, mutate_spec
from tests.lab.demo.lab import LAB, Kubernetes, Place, check
from tests.lab.demo.walk import Walk
from tests.support.admission import Webhook

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("providers", "kubernetes"), pytest.mark.part("crowd")]

HOST = "kubernetes.crowd.test"  # no DNS server knows it
NAMESPACE = "kaiwudb-crowd"

Ways = Iterator[tuple[str, dict[str, str], dict[str, str]]]  # name, variables, environment


class Crowded(Walk):
    """The demo. Each playbook reaches the API server in the next of C(ways)."""

    ways: Ways

    def play(self, playbook: str, *variables: str, each_line: Callable[[str], None] | None = None) -> None:
        called, options, environment = next(self.ways)
        print(f"API server: {called}", flush=True)
        variables += tuple(f"{name}={value}" for name, value in options.items())
        with mock.patch.dict(os.environ, environment):
            super().play(playbook, *variables, each_line=each_line)

    def ready(self, count: int) -> None:
        super().ready(count)
        alone = [
            pod["metadata"]["name"]
            for pod in self.kubernetes.items("pods", self.pods_of)
            if not {"logs", VOLUME} <= {item["name"] for item in (*pod["spec"]["containers"], *pod["spec"]["volumes"])}
        ]
        check(not alone, f"the webhook has not changed {', '.join(alone)}")


def write_inventory(place: Place, home: Path) -> None:
    """Write the inventory. It has resource limits, because of the quota."""
    host = {
        "kaiwudb_namespace": place.namespace, "kaiwudb_image": os.environ["KAIWUDB_IMAGE"], "kaiwudb_security": "insecure",
        "kaiwudb_storage_size": "1Gi", "kaiwudb_local_path": place.directory, "kaiwudb_service_type": "NodePort",
        "kaiwudb_resources": {"requests": {"cpu": "50m", "memory": "256Mi"}, "limits": {"cpu": "2", "memory": "1Gi"}},
    }  # fmt: skip
    own = {"ansible_connection": "local", "ansible_python_interpreter": "{{ ansible_playbook_python }}"}
    (home / "inventory.yml").write_text(json.dumps({"all": {"vars": own, "hosts": {place.name: host}}}, indent=1))


def start_proxy(kubernetes: Kubernetes, home: Path) -> tuple[Proxy, Ways]:
    """Start a proxy to the API server. Return it, and the ways to configure it."""
    found = json.loads(kubernetes("config", "view", "--raw", "--minify", "--flatten", "--output=json"))
    server = found["clusters"][0]["cluster"]
    address = urlsplit(server["server"])
    port = address.port or 443
    proxy = Proxy(f"{HOST}:{port}", (address.hostname or "", port))
    server |= {"server": f"https://{HOST}:{port}", "tls-server-name": server.get("tls-server-name", "kubernetes")}
    plain, with_url = home / "kubeconfig", home / "kubeconfig-with-proxy-url"
    for path, more in ((plain, {}), (with_url, {"proxy-url": proxy.url})):
        path.touch(mode=0o600)
        path.write_text(json.dumps(found | {"clusters": [{**found["clusters"][0], "cluster": server | more}]}))
    environment = {"HTTPS_PROXY": proxy.url, "NO_PROXY": "localhost, 127.0.0.1"}
    ways = (
        ("proxy-url of the kubeconfig", {"kaiwudb_kubeconfig": str(with_url)}, {}),
        ("kaiwudb_proxy", {"kaiwudb_kubeconfig": str(plain), "kaiwudb_proxy": proxy.url}, {}),
        ("HTTPS_PROXY", {"kaiwudb_kubeconfig": str(plain)}, environment),
    )
    return proxy, cycle(ways)


def apply_objects(kubernetes: Kubernetes, objects: list[dict[str, Any]], home: Path) -> Callable[[], None]:
    """Create objects and return a function that deletes them."""
    path = home / f"{objects[0]['kind']}.json"
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    kubernetes("apply", f"--filename={path}")
    return lambda: print(kubernetes("delete", f"--filename={path}", "--ignore-not-found"), end="", flush=True)


def test_demo_passes_among_others():
    home = LAB / NAMESPACE
    home.mkdir(parents=True, exist_ok=True)
    place = Place("orders", NAMESPACE, f"/var/lib/{NAMESPACE}", str(home / "inventory.yml"))
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    write_inventory(place, home)
    walk = Crowded(place)
    kubernetes = walk.kubernetes
    proxy, walk.ways = start_proxy(kubernetes, home)
    with ExitStack() as stack:
        webhook = Webhook(mutate_spec)
        walk.clear()
        kinds = kubernetes("api-resources", "--api-group=admissionregistration.k8s.io", "--output=name")
        around = rules.build_cluster_restrictions(
            place.namespace, webhook.configuration, policies="validatingadmissionpolicies" in kinds
        )
        stack.callback(apply_objects(kubernetes, around, home))
        apply_objects(kubernetes, rules.build_namespace_restrictions(place.namespace), home)
        walk.others = kubernetes.left_over(place.name)
        whole = walk.whole()
    walk.tell()
    print(f"\nthe webhook changed {', '.join(f'{count} × {kind}' for kind, count in webhook.changed.items())}")
    assert whole, f"step {len(walk.rows)} failed; namespace {place.namespace} is left for a look"
    assert proxy.connections
    assert not proxy.refused
    kubernetes("delete", "namespace", place.namespace)
    kubernetes.on_nodes("rmdir", place.directory)
