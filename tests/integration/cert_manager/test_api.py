# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The Certificates that the collection requests from a real cert-manager, with all kinds of issuers.

There is only an API server, without pods.
"""

from datetime import datetime, timezone
from pathlib import Path

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret, encode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca, parse_certificates

REPO = Path(__file__).resolve().parents[3]
ROLE = yaml.safe_load((REPO / "examples/rbac/role.yml").read_text(encoding="utf-8"))["rules"]


@pytest.fixture(scope="module")
def running_cert_manager(cert_manager, plain_api, tmp_path_factory):
    with cert_manager(plain_api.kubeconfig, tmp_path_factory.mktemp("cert-manager") / "log") as found:
        yield found


class Cluster:
    """A cluster whose runs have exactly the rights of the example's Role.

    They end when they wait for pods, which never start.
    """

    def __init__(self, admin, as_far, user, namespace):
        self._admin, self._as_far, self.namespace = admin, as_far, namespace
        self._known = {
            "kubeconfig": str(user), "name": "kw", "namespace": namespace, "image": "kwdb/kwdb:3.2.1", "storage": "dynamic",
            "security": "cert_manager",
        }  # fmt: skip

    def run(self, until="create/StatefulSet/kw", **options):
        return self._as_far(until, **self._known, **options)

    def renewed(self, running_cert_manager, **options):
        """Request a renewal, begin a run before cert-manager has done it, and return the result of the next run."""
        running_cert_manager.stop()
        running_cert_manager.renew(self.namespace, "kw-node", "kw-root")
        self.run(until="issuance/kw", **options)
        running_cert_manager.start()
        return self.run(**options)

    def secret(self, name):
        return decode_secret(self._admin.get("Secret", name, self.namespace))

    def uses_issued_certificates(self):
        force = self.secret("kw-certificates")
        return (force["node.key"], force["client.root.key"]) == tuple(
            self.secret(f"{name}-tls")["tls.key"] for name in ("kw-node", "kw-root")
        )


@pytest.fixture
def cluster(running_cert_manager, admin, as_far, api_user, api_namespace):
    return Cluster(admin, as_far, api_user(ROLE), api_namespace)


def test_default_issuer_issues_certificates_and_renews_them_with_the_same_ca(running_cert_manager, cluster):
    made = cluster.run()
    assert "certificates/issue" in made["steps"] and cluster.uses_issued_certificates(), made
    assert cluster.run()["steps"] == [], "what cert-manager made of it is what was asked for"
    before = cluster.secret("kw-certificates")
    assert "certificates/replace" in cluster.renewed(running_cert_manager)["steps"]
    after = cluster.secret("kw-certificates")
    assert cluster.uses_issued_certificates() and after["ca.crt"] == before["ca.crt"]
    assert {name for name in after if after[name] != before[name]} == after.keys() - {"ca.crt"}
    assert cluster.run()["steps"] == []


def test_certificates_of_an_intermediate_ca_include_their_chain(running_cert_manager, cluster):
    """Each node sends the intermediate certificate, because applications trust only the root."""
    running_cert_manager.make("ClusterIssuer", "itself", "", {"selfSigned": {}})
    for name, by in (("root", "itself"), ("company", "root")):
        made = {
            "secretName": name,
            "commonName": name,
            "isCA": True,
            "issuerRef": {"kind": "ClusterIssuer", "name": by},
        }
        running_cert_manager.make("Certificate", name, "kube-system", made)
        running_cert_manager.make("ClusterIssuer", name, "", {"ca": {"secretName": name}})
    cluster.run(issuer="ClusterIssuer/company")
    force = cluster.secret("kw-certificates")
    assert [facts.subject for facts in parse_certificates(force["node.crt"])] == ["CN=node", "CN=company"]
    assert [facts.subject for facts in parse_certificates(force["ca.crt"])] == ["CN=root"]
    assert not cluster.secret("kw-ca-tls"), "no CA of its own"


def test_failed_certificate_request_is_reported_and_retried_by_the_next_run(running_cert_manager, cluster):
    """cert-manager itself would retry only after an hour."""
    now = datetime.now(timezone.utc)
    good, other = create_ca("company", days=9, now=now), create_ca("company", days=9, now=now)

    def store_ca_with_key(key):
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "company", "namespace": cluster.namespace}}
        running_cert_manager.kubectl(
            "apply", "-f", "-", stdin={**secret, "data": encode_secret({"tls.crt": good.certificate, "tls.key": key})}
        )

    store_ca_with_key(other.key)
    running_cert_manager.make("Issuer", "company", cluster.namespace, {"ca": {"secretName": "company"}})
    theirs = {"issuer": "Issuer/company"}
    refused = cluster.run(**theirs)
    assert refused.get("reason") == "not_issued" and "PrivateKey doesn't match" in refused["msg"], refused
    store_ca_with_key(good.key)
    again = cluster.run(**theirs)
    assert "delete/Certificate/kw-node" in again["steps"] and cluster.uses_issued_certificates(), again
    before = cluster.secret("kw-certificates")
    store_ca_with_key(other.key)
    told = cluster.renewed(running_cert_manager, **theirs)
    assert "could not renew Certificate kw-node" in str(told.get("warnings")), told
    assert cluster.secret("kw-certificates") == before, "those serve on, and it holds up no other work"
