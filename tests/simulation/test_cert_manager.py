# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Certificates of cert-manager: their objects, the wait for them, and runs that switch a cluster to them.

Tests with a real API server: tests/integration/api_server/test_cert_manager.py.
"""

import copy
import re
from datetime import datetime, timedelta, timezone
from functools import partial

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.cert_manager import (
    _explain_unready_certificate,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.remove import plan_removal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import cert_manager, manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.certificates import (
    CA,
    issue_leaf_certificates,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import certificates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.cert_manager import (
    wait_for_certificates,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca, parse_certificates

from tests.support.cluster.factories import NAMES, ids, live, spec, spec_for, statefulset
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import context, refused, run_once
from tests.support.cluster.single_steps import existing_objects
from tests.support.cluster.world import World

GENERATED, ISSUED = {"security": "generated"}, {"security": "cert_manager"}
FINALIZE = {"operations": ["finalize"]}  # every application trusts the new CA


class WorldWithCertManager(World):
    """A secure cluster with cert-manager, in which each issuer has its own CA.

    `installed` says whether its kinds exist. `issuer_error` is the message of an issuer that does not issue.
    """

    issuer_error = ""

    def __init__(self, *how):
        super().__init__(*how)
        self.now = datetime.now(timezone.utc)
        self.authorities = {}
        self.issued = {}
        secure = spec(**GENERATED)
        ca = create_ca("db/kw", days=3650, now=self.now)
        own = {CA: ca.certificate, **issue_leaf_certificates(secure, ca, self.now)}
        policies = manifests.build_cluster_objects(secure, PROFILES["kwdb"])
        for item in (
            *(item for item in policies if item["kind"] == "NetworkPolicy"),
            statefulset(secure),
            manifests.build_connection_secret(secure, "word", ca.certificate),
            manifests.build_secret(secure, NAMES.certificates, own),
            manifests.build_secret(secure, NAMES.ca, {CA: ca.certificate, "ca.key": ca.key}),
        ):
            self.put(item)

    def settle(self):
        super().settle()
        for kind, name in [key for key in self.objects if key[0] == "Certificate"]:
            item = self.objects[kind, name]
            wanted = item["spec"]
            status = item.get("status") or {}
            by_hand = any(condition.get("reason") == "ManuallyTriggered" for condition in status.get("conditions", ()))
            if status.get("lastFailureTime") or (status and self.issued.get(name) == wanted and not by_hand):
                continue  # after a failure, cert-manager waits for an hour
            if self.issuer_error:
                message = "Issuing certificate as Secret does not exist"
                item["status"] = {"conditions": [{"type": "Ready", "status": "False", "message": message}]}
                request = {"metadata": {"name": f"{name}-1", "ownerReferences": [{"name": name}]}}
                reason = {"type": "Ready", "status": "False", "reason": "Pending", "message": self.issuer_error}
                self.put({"kind": "CertificateRequest", **request, "status": {"conditions": [reason]}})
                continue
            self._issue(name, wanted)
            item["status"] = {"conditions": [{"type": "Ready", "status": "True"}]}

    def _issue(self, name, wanted):
        self.issued[name] = copy.deepcopy(wanted)
        ca = self.authorities.setdefault(str(wanted["issuerRef"]), create_ca("issuer", days=3650, now=self.now))
        leaves = issue_leaf_certificates(spec(**GENERATED), ca, self.now)
        entry = "client.root" if name == NAMES.root else "node"
        pair = {"tls.crt": leaves[f"{entry}.crt"], "tls.key": leaves[f"{entry}.key"], CA: ca.certificate}
        self.put(manifests.build_secret(spec(), wanted["secretName"], pair))

    def cert_manager_objects(self):
        return {f"{kind}/{name}" for kind, name in self.objects if kind in cert_manager.KINDS or name.endswith("-tls")}

    def files_in_use(self):
        return decode_secret(self[f"Secret/{NAMES.certificates}"])


@pytest.fixture
def world(clock, monkeypatch):
    """Create a cluster with generated certificates, whose pods load new certificates at once."""
    monkeypatch.setattr(certificates, "_reload_and_check_certificates", lambda *_what: verdict.DONE)
    world = WorldWithCertManager(clock)
    run_once(world, options=GENERATED)
    return world


@pytest.fixture
def issued_world(world):
    """Return a cluster that uses the certificates of cert-manager only."""
    run_once(world, options=ISSUED)
    run_once(world, options=FINALIZE)
    return world


def phases(world, options=None):
    """Run a deployment, and return the phases of the certificates that it went through."""
    steps = run_once(world, options=options)["steps"]
    return [step.removeprefix("certificates/") for step in steps if step.startswith("certificates/")]


def assert_next_run_writes_nothing(world):
    before = list(world.writes)
    assert run_once(world)["steps"] == [] and world.writes == before


def test_cert_manager_is_asked_for_an_own_ca_and_for_certificates_of_nodes_and_root():
    requested = cert_manager.build_cert_manager_objects(spec(**ISSUED, namespace="n" * 63, certificate_days=2))
    _self_signed, ca, _issuer, node, root = (body for _kind, _name, body in requested)
    assert ca["isCA"] is True and len(ca["commonName"]) == 64, "the limit of X.509"
    assert (node["commonName"], node["usages"][1:]) == ("node", ["server auth", "client auth"])
    assert root == {
        "secretName": "kw-root-tls", "secretTemplate": {"labels": NAMES.labels}, "commonName": "root", "duration": "48h0m0s",
        "privateKey": {"algorithm": "ECDSA", "size": 256, "encoding": "PKCS8", "rotationPolicy": "Always"},
        "issuerRef": {"group": "cert-manager.io", "kind": "Issuer", "name": "kw-ca"}, "usages": ["digital signature", "client auth"],
    }  # fmt: skip


def test_plan_shows_that_the_certificates_change_after_cert_manager_has_issued_them(world):
    result = run_once(world, options=ISSUED, check=True)
    assert {step["operation"] for step in result["plan"]["steps"] if step["id"] == "issuance/kw"} == {"reconfigure"}
    assert "Secret/kw-certificates: (not shown)" in result["diff"]["before"]


def test_certificate_of_cert_manager_with_a_wrong_key_is_refused(issued_world):
    issued_world["Secret/kw-node-tls"]["data"]["tls.key"] = issued_world["Secret/kw-root-tls"]["data"]["tls.key"]
    with refused("certificates_invalid", "Secrets of cert-manager"):
        run_once(issued_world, check=True)


def test_deploy_waits_for_a_certificate_of_cert_manager_that_is_not_valid_yet(issued_world):
    """The clock of cert-manager may be ahead."""
    issued_world.now += timedelta(days=2)
    issued_world.issued.pop(NAMES.node)
    issued_world.settle()
    assert run_once(issued_world, check=True)["steps"][0] == "issuance/kw"


def certificate_request(created, owner="kw-node", **ready):
    metadata = {"name": created, "creationTimestamp": created, "ownerReferences": [{"name": owner}]}
    condition = {"type": "Ready", "status": "False", "message": f"request of {created}", **ready}
    return {"kind": "CertificateRequest", "metadata": metadata, "status": {"conditions": [condition]}}


@pytest.mark.parametrize(
    ("newest", "status", "reason", "quoted"),
    [
        (certificate_request("10:00", reason="Denied"), {}, "not_issued", "10:00"),
        (certificate_request("10:00", reason="Pending"), {}, "timeout", "10:00"),
        (certificate_request("10:00", reason="Pending"), {"lastFailureTime": "10:00"}, "not_issued", "10:00"),
        (certificate_request("10:00", "other", reason="Denied"), {}, "timeout", "09:00"),
        (certificate_request("10:00", status="True"), {}, "timeout", "09:00"),
    ],
)
def test_wait_for_certificates_ends_early_only_if_the_newest_request_has_failed(clock, newest, status, reason, quoted):
    options = spec(**ISSUED, wait_timeout=30)
    cluster = live(options=options)
    cluster.objects["Certificate"]["kw-node"]["status"] = status
    client = Client(clock, *existing_objects(cluster), certificate_request("09:00", reason="Pending"), newest)
    with refused(reason, f"request of {quoted}"):
        wait_for_certificates(context(client, cluster, options), Step(Kind.ISSUANCE, "kw", title=""))


def test_cluster_switches_to_cert_manager_and_back(world):
    assert phases(world, ISSUED) == ["trust"], "applications trust the new CA before the pods use it"
    assert_next_run_writes_nothing(world)
    assert phases(world, FINALIZE) == ["replace", "distrust"]
    assert decode_secret(world["Secret/kw-node-tls"])["tls.key"] == world.files_in_use()["node.key"]
    world.issued.pop(NAMES.node)  # cert-manager renews it
    world.settle()
    assert phases(world) == ["replace"]
    assert_next_run_writes_nothing(world)
    assert phases(world, {"issuer": "ClusterIssuer/company"}) == ["trust"]
    run_once(world, options=FINALIZE)
    leaves = {"Certificate/kw-node", "Certificate/kw-root", "Secret/kw-node-tls", "Secret/kw-root-tls"}
    assert world.cert_manager_objects() == leaves
    assert_next_run_writes_nothing(world)
    del world.objects["Secret", NAMES.ca]  # as in a cluster that was created with cert-manager
    assert phases(world, GENERATED) == [], "certificates of cert-manager are still valid"
    assert world.cert_manager_objects() == set()
    assert phases(world, {"ca_since": f"{world.now:%Y-%m-%d}"}) == ["authority", "trust"]
    assert_next_run_writes_nothing(world)


def test_switch_to_cert_manager_killed_at_any_write_is_completed_by_the_next_run(world, kill_at_each_write):
    def copy_world():
        return copy.deepcopy(world, {id(world.clock): world.clock})

    for _at, killed_world in kill_at_each_write(copy_world, partial(run_once, options=ISSUED)):
        world.clock.now += 3600  # the lock of the killed run expires
        run_once(killed_world, options=ISSUED)
        assert len(parse_certificates(killed_world.files_in_use()[CA])) == 2, "the old CA is trusted until finalize"
        assert_next_run_writes_nothing(killed_world)


def test_switch_to_cert_manager_is_refused_if_it_is_not_installed(world):
    missing = {("list", kind): KubeError(404, "NotFound", "404 page not found") for kind in cert_manager.KINDS}
    world.fail, before = missing, list(world.writes)
    with refused("cert_manager_missing"):
        run_once(world, options=ISSUED)
    assert world.writes == before
    world.fail = {}
    run_once(world, options=ISSUED)
    world.fail = missing
    assert_next_run_writes_nothing(world)  # cert-manager was uninstalled, and its certificates stay in use
    with refused("cert_manager_missing"):
        run_once(world, options=ISSUED)


def test_error_quotes_cert_manager_if_the_issuer_is_not_found(world):
    given, before = {**ISSUED, "issuer": "Issuer/company"}, world.files_in_use()
    world.issuer_error = 'Referenced "Issuer" not found: issuer.cert-manager.io "company" not found'
    with refused("not_issued", '"company" not found'):
        run_once(world, options=given)
    assert world.files_in_use() == before
    world.issuer_error = ""
    assert phases(world, given) == ["trust"]


@pytest.mark.parametrize(
    ("reason", "steps"),
    [
        ("ManuallyTriggered", ["replace"]),
        ("Renewing", []),  # months before the certificate expires; its issuer may be down
    ],
)
def test_deploy_waits_only_for_a_manually_triggered_renewal(issued_world, reason, steps):
    condition = {"type": "Issuing", "status": "True", "reason": reason}
    issued_world["Certificate/kw-node"]["status"]["conditions"].append(condition)
    assert phases(issued_world) == steps
    assert decode_secret(issued_world["Secret/kw-node-tls"])["tls.key"] == issued_world.files_in_use()["node.key"]


def test_deploy_continues_with_a_warning_after_cert_manager_failed_to_renew_a_certificate(issued_world):
    assert run_once(issued_world)["warnings"] == []
    status = issued_world["Certificate/kw-node"]["status"]
    status["conditions"].append({"type": "Issuing", "status": "False", "reason": "Failed", "message": "no such key"})
    status |= {"notAfter": "2027-12-19T23:04:13Z", "lastFailureTime": "2027-08-20T07:04:13Z"}
    assert_next_run_writes_nothing(issued_world)
    (warning,) = run_once(issued_world)["warnings"]
    assert re.search("kw-node, .* 2027-12-19T23:04:13Z: no such key", warning)


@pytest.mark.parametrize(
    ("conditions", "explanation"),
    [
        ([], "cert-manager has not processed it yet"),
        ([{"type": "Ready", "status": "True", "message": "up to date"}], ""),
        ([{"type": "Ready", "status": "False", "message": "issuer not found"}], "issuer not found"),
        ([{"type": "Ready", "status": "False"}], "cert-manager gives no reason"),
    ],
)
def test_unready_certificate_is_explained_in_the_words_of_cert_manager(conditions, explanation):
    certificate = {"metadata": {}, "status": {"conditions": conditions}}
    assert _explain_unready_certificate(certificate) == explanation


def test_failed_certificate_is_deleted_and_requested_again(world):
    run_once(world, options=ISSUED)
    old = world["Certificate/kw-node"]["metadata"]["uid"]
    condition = {"type": "Ready", "status": "False", "message": "expired"}
    world["Certificate/kw-node"]["status"] = {"lastFailureTime": "2026-12-17T09:00:00Z", "conditions": [condition]}
    world.issued.pop(NAMES.node)
    del world.objects["Secret", "kw-node-tls"]
    run_once(world)
    assert world["Certificate/kw-node"]["metadata"]["uid"] != old
    assert_next_run_writes_nothing(world)


def test_certificate_objects_of_cert_manager_are_deleted_before_their_issuer_and_secrets():
    """While a Certificate exists, cert-manager recreates its Secret."""
    state = live(options=spec(**ISSUED))
    steps = ids(plan_removal(spec_for(state, operations=["remove"]), state))
    in_order = ["delete/Certificate/kw-node", "delete/Issuer/kw-ca", "remove/objects"]
    assert [step for step in steps if step in in_order] == in_order
