# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives each Service of type LoadBalancer a host name, and the address of a machine with one of its pods."""

import json

from tests.support.kind.kindlab import is_ready, kubectl, read


def assign_load_balancers():
    for service in read("/api/v1/services")["items"]:
        if service["spec"]["type"] != "LoadBalancer":
            continue
        name, namespace = service["metadata"]["name"], service["metadata"]["namespace"]
        selector = ",".join(map("=".join, service["spec"]["selector"].items()))
        pods = [pod for pod in read(f"/api/v1/namespaces/{namespace}/pods", selector)["items"] if is_ready(pod)]
        ingress = [{"hostname": f"{name}.lb.cloud.test", "ip": pod["status"]["hostIP"]} for pod in pods[:1]]
        patch = json.dumps({"status": {"loadBalancer": {"ingress": ingress}}})
        kubectl("-n", namespace, "patch", "service", name, "--subresource=status", f"--patch={patch}", check=False)
