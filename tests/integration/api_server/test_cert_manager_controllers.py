# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The Certificates that the collection requests from a real cert-manager, with all kinds of issuers.

There is only an API server, without pods.
"""

from datetime import datetime, timezone
from functools import partial

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import encode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca, parse_certificates

from tests.lab.apiserver.plain_api import PlainApi
from tests.support.cert_manager import run_cert_manager

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("security"),
    pytest.mark.part("cert-manager"),
    pytest.mark.needs("cert-manager"),
]


@pytest.fixture(scope="module")
def plain_api():
    """Yield an API server with the garbage collector.

    The CertificateRequests of a deleted Certificate must be deleted, because its successor uses the same names.
    """
    with PlainApi(controllers=("garbage-collector-controller",)) as api:
        yield api


@pytest.fixture(scope="module")
def running_cert_manager(plain_api, tmp_path_factory):
    with run_cert_manager(plain_api.kubeconfig, tmp_path_factory.mktemp("cert-manager") / "log") as found:
        yield found


@pytest.fixture
def deploy(running_cert_manager, deploy_with_example_role):
    return partial(deploy_with_example_role, security="cert_manager")


@pytest.fixture
def renew(running_cert_manager, deploy, api_namespace):
    """Return a function that requests a renewal, begins a run before it is done, and returns the next run's result."""

    def run(**options):
        running_cert_manager.stop()
        running_cert_manager.renew(api_namespace, "kw-node", "kw-root")
        deploy("issuance/kw", **options)
        running_cert_manager.start()
        return deploy(**options)

    return run


def assert_issued_keys_are_used(secret):
    assert secret("kw-certificates")["node.key"] == secret("kw-node-tls")["tls.key"]
    assert secret("kw-certificates")["client.root.key"] == secret("kw-root-tls")["tls.key"]


def test_default_issuer_issues_certificates_and_renews_them_with_the_same_ca(deploy, renew, secret):
    assert "certificates/issue" in deploy()["steps"]
    assert_issued_keys_are_used(secret)
    assert deploy()["steps"] == []
    before = secret("kw-certificates")
    assert "certificates/replace" in renew()["steps"]
    after = secret("kw-certificates")
    assert_issued_keys_are_used(secret)
    assert {name for name in after if after[name] == before[name]} == {"ca.crt"}
    assert deploy()["steps"] == []


def test_certificates_of_an_intermediate_ca_include_their_chain(running_cert_manager, deploy, secret):
    """Each node sends the intermediate certificate, because applications trust only the root."""
    running_cert_manager.make("ClusterIssuer", "itself", "", {"selfSigned": {}})
    for name, by in (("root", "itself"), ("company", "root")):
        ca = {"secretName": name, "commonName": name, "isCA": True, "issuerRef": {"kind": "ClusterIssuer", "name": by}}
        running_cert_manager.make("Certificate", name, "kube-system", ca)
        running_cert_manager.make("ClusterIssuer", name, "", {"ca": {"secretName": name}})
    deploy(issuer="ClusterIssuer/company")
    used = secret("kw-certificates")
    assert [facts.subject for facts in parse_certificates(used["node.crt"])] == ["CN=node", "CN=company"]
    assert [facts.subject for facts in parse_certificates(used["ca.crt"])] == ["CN=root"]
    assert not secret("kw-ca-tls"), "no CA of its own"


def test_failed_certificate_request_is_reported_and_retried_by_the_next_run(
    running_cert_manager, deploy, renew, secret, admin, api_namespace
):
    """cert-manager itself would retry only after an hour."""
    now = datetime.now(timezone.utc)
    good, other = create_ca("company", days=9, now=now), create_ca("company", days=9, now=now)

    def store_ca_with_key(key):
        metadata = {"name": "company", "namespace": api_namespace}
        data = encode_secret({"tls.crt": good.certificate, "tls.key": key})
        admin.apply({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data})

    store_ca_with_key(other.key)
    running_cert_manager.make("Issuer", "company", api_namespace, {"ca": {"secretName": "company"}})
    refused = deploy(issuer="Issuer/company")
    assert refused.get("reason") == "not_issued" and "PrivateKey doesn't match" in refused["msg"], refused
    store_ca_with_key(good.key)
    assert "delete/Certificate/kw-node" in deploy(issuer="Issuer/company")["steps"]
    assert_issued_keys_are_used(secret)
    before = secret("kw-certificates")
    store_ca_with_key(other.key)
    assert "Certificate kw-node" in str(renew(issuer="Issuer/company").get("warnings"))
    assert secret("kw-certificates") == before
