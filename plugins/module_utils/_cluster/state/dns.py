# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The DNS domain of the Kubernetes cluster, which is part of the database nodes' addresses. Pure."""

from __future__ import annotations

import re

# The configuration of CoreDNS. Its plugin kubernetes lists the cluster's domain, which can be read there before any pod
# exists.
COREDNS_CONFIGMAP = ("ConfigMap", "coredns", "kube-system")


def parse_corefile_domains(text: str) -> list[str]:
    """Return the cluster domains that a configuration of CoreDNS serves, without zones for reverse lookups."""
    lines = re.findall(r"^\s*kubernetes[ \t]+([^{\n]*)", text, re.MULTILINE)
    zones = [zone.rstrip(".") for line in lines for zone in line.split()]
    return [zone for zone in zones if zone and not zone.endswith(".arpa")]


def parse_domain_from_resolv_conf(text: str, namespace: str) -> str:
    """Return the Kubernetes cluster's domain from a pod's /etc/resolv.conf; "" if it is not there.

    The kubelet adds NAMESPACE.svc.DOMAIN to the search domains.
    """
    match = re.search(rf"^search\s(?:.*\s)?{re.escape(namespace)}\.svc\.(\S+)", text, re.MULTILINE)
    return match[1].rstrip(".") if match else ""
