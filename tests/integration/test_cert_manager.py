# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The objects that the collection creates for cert-manager, on a real API server, without and with cert-manager's kinds.

The test issues the certificates instead of cert-manager's controller.
"""

from datetime import datetime, timezone
from pathlib import Path

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret, encode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import (
    CertificateAndKey,
    create_ca,
    issue_certificate,
)
from custom_kinds import CERT_MANAGER, custom_kinds

pytest.importorskip("kubernetes")
pytest.importorskip("cryptography")

REPO = Path(__file__).resolve().parents[2]
ROLE = yaml.safe_load((REPO / "examples/rbac/role.yml").read_text(encoding="utf-8"))["rules"]
CERTIFICATES = ["kw-ca", "kw-node", "kw-root"]


def issue_certificates(client, namespace):
    """Issue each Certificate from the CA of its issuer, and mark it as ready, as cert-manager's controller does."""
    for name in CERTIFICATES:
        asked = client.get("Certificate", name, namespace) or {}
        wanted, now = asked["spec"], datetime.now(timezone.utc)
        days = int(wanted["duration"].partition("h")[0]) // 24
        issuer = client.get(wanted["issuerRef"]["kind"], wanted["issuerRef"]["name"], namespace) or {}
        if "selfSigned" in issuer["spec"]:
            assert wanted["isCA"]
            made = create_ca(wanted["commonName"], days=days, now=now)
            authority = made.certificate
        else:
            signer = decode_secret(client.get("Secret", issuer["spec"]["ca"]["secretName"], namespace))
            authority, usages = signer["tls.crt"], wanted["usages"]
            made = issue_certificate(
                CertificateAndKey(authority, signer["tls.key"]), wanted["commonName"], dns=wanted.get("dnsNames", ()), ips=wanted.get("ipAddresses", ()),
                server="server auth" in usages, client="client auth" in usages, days=days, now=now,
            )  # fmt: skip
        secret = {"name": wanted["secretName"], "namespace": namespace, **wanted["secretTemplate"]}
        pair = {"tls.crt": made.certificate, "tls.key": made.key, "ca.crt": authority}
        client.apply(
            {
                "apiVersion": "v1",
                "kind": "Secret",
                "type": "kubernetes.io/tls",
                "metadata": secret,
                "data": encode_secret(pair),
            }
        )
        ready = {"type": "Ready", "status": "True", "observedGeneration": asked["metadata"]["generation"]}
        client.patch("Certificate", name, namespace, {"status": {"conditions": [ready]}}, subresource="status")


def test_cert_manager_objects_are_created_updated_and_deleted(bring, api_user, admin, api_namespace, as_far):
    """The user has exactly the rights of the example's Role."""
    user = api_user(ROLE)

    def run(security, until="create/StatefulSet/kw", **options):
        base = {"kubeconfig": str(user), "name": "kw", "namespace": api_namespace, "image": "kwdb/kwdb:3.2.1"}
        return as_far(until, **base, security=security, storage="dynamic", **options)

    def read_secret(name):
        return decode_secret(admin.get("Secret", name, api_namespace))

    refused = run("cert_manager")
    assert refused.get("reason") == "cert_manager_missing" and "Nothing was changed" in refused["msg"], refused
    bring(custom_kinds(*CERT_MANAGER))
    waits = run("cert_manager", "issuance/kw")
    assert {f"create/Certificate/{name}" for name in CERTIFICATES} <= set(waits["steps"]), waits
    issue_certificates(admin, api_namespace)
    made = run("cert_manager")
    assert made["steps"] == ["certificates/issue"], made
    assert read_secret("kw-certificates")["node.key"] == read_secret("kw-node-tls")["tls.key"]
    assert run("cert_manager")["steps"] == []
    issue_certificates(admin, api_namespace)  # this renews all certificates, with a new CA
    ends = ["create", "initialize", "reconfigure", "finalize"]
    assert "certificates/replace" in run("cert_manager", operations=ends)["steps"]
    assert read_secret("kw-certificates")["node.key"] == read_secret("kw-node-tls")["tls.key"]
    off = run("generated")
    assert {f"delete/Certificate/{name}" for name in CERTIFICATES} <= set(off["steps"]), off
    assert [read_secret(f"{name}-tls") for name in CERTIFICATES] == [{}] * 3
