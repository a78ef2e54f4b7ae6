# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The objects that the collection creates for cert-manager, on a real API server, without and with cert-manager's kinds.

The test issues the certificates instead of cert-manager's controller.
"""

from datetime import datetime, timezone
from functools import partial

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret, encode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import (
    CertificateAndKey,
    create_ca,
    issue_certificate,
)

from tests.lab.apiserver.custom_kinds import CERT_MANAGER, custom_kinds

pytestmark = pytest.mark.subjects("security")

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
        metadata = {"name": wanted["secretName"], "namespace": namespace, **wanted["secretTemplate"]}
        pair = {"tls.crt": made.certificate, "tls.key": made.key, "ca.crt": authority}
        secret = {"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/tls", "metadata": metadata}
        client.apply({**secret, "data": encode_secret(pair)})
        ready = {"type": "Ready", "status": "True", "observedGeneration": asked["metadata"]["generation"]}
        client.patch("Certificate", name, namespace, {"status": {"conditions": [ready]}}, subresource="status")


def test_cert_manager_objects_are_created_updated_and_deleted(
    bring, deploy_with_example_role, admin, api_namespace, secret
):
    deploy = partial(deploy_with_example_role, security="cert_manager")
    refused = deploy()
    assert (refused.get("reason"), refused["changed"]) == ("cert_manager_missing", False), refused
    bring(custom_kinds(*CERT_MANAGER))
    waits = deploy("issuance/kw")
    assert {f"create/Certificate/{name}" for name in CERTIFICATES} <= set(waits["steps"]), waits
    issue_certificates(admin, api_namespace)
    assert deploy()["steps"] == ["certificates/issue"]
    assert secret("kw-certificates")["node.key"] == secret("kw-node-tls")["tls.key"]
    assert deploy()["steps"] == []
    issue_certificates(admin, api_namespace)  # this renews all certificates, with a new CA
    assert "certificates/replace" in deploy(operations=["create", "initialize", "reconfigure", "finalize"])["steps"]
    assert secret("kw-certificates")["node.key"] == secret("kw-node-tls")["tls.key"]
    off = deploy(security="generated")
    assert {f"delete/Certificate/{name}" for name in CERTIFICATES} <= set(off["steps"]), off
    assert [secret(f"{name}-tls") for name in CERTIFICATES] == [{}] * 3
