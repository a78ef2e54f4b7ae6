# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A secure cluster under load, from its first run to a new CA. Each test continues where the last one ended."""

import time
from datetime import UTC, datetime, timedelta

import psycopg
import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import encode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls import certificates

from tests.support.background import repeating
from tests.support.kind.kindlab import IMAGE, SQL, until

pytestmark = [pytest.mark.subjects("security", "connections", "sql"), pytest.mark.part("security")]

NAME = "safe"
SECURE = {"security": "generated", "service_type": "NodePort"}


@pytest.fixture(scope="module")
def login(place, tmp_path_factory):
    """Return a function that reads the connection settings from the Secret for applications.

    Named arguments override them.
    """
    place.good(NAME, **SECURE)
    ca = tmp_path_factory.mktemp("app") / "ca.crt"
    # The certificate is valid for the Service's name. The node port is only used to reach it.
    address, _colon, port = place.addresses(f"{NAME}-public")[0].partition(":")

    def read_connection_settings(**more):
        app = place.secret(f"{NAME}-app")
        ca.write_text(app["ca.crt"])
        known = {name: app[name] for name in ("host", "user", "password", "dbname")}
        known |= {"hostaddr": address, "port": port, "sslmode": "verify-full", "sslrootcert": str(ca)}
        return {**known, "connect_timeout": 5, "autocommit": True, **more}

    return read_connection_settings


def test_secure_cluster_accepts_a_verified_tls_login_and_a_second_run_changes_nothing(place, login):
    place.assert_settled(NAME, **SECURE)
    with psycopg.connect(**login()) as application:
        application.execute("CREATE TABLE orders (id INT PRIMARY KEY)")
        application.execute("INSERT INTO orders VALUES (1)")
    as_root = place.good(NAME, module=SQL, query="SELECT id FROM defaultdb.orders")
    assert as_root.data["rows"] == [{"id": 1}]


@pytest.mark.parametrize(
    ("how", "says"),
    [
        ({"sslmode": "disable"}, "authentication rejected by configuration"),
        ({"password": "another"}, "password authentication failed"),
        ({"user": "root", "password": "x"}, "password authentication failed"),
        ({"host": "elsewhere"}, 'does not match host name "elsewhere"'),
    ],
)
def test_login_without_valid_credentials_is_refused(login, how, says):
    with pytest.raises(psycopg.OperationalError, match=says):
        psycopg.connect(**login(**how))


def test_pods_run_unprivileged_and_only_their_user_can_read_the_keys(place, login):
    pod = f"{NAME}-0"
    assert place.exec(pod, "id", "-u").strip() == "1000"
    modes = place.exec(pod, "ls", "-ln", "/kaiwudb/certs").splitlines()[1:]
    assert [(line[:2], line[4:10]) for line in modes] == [("-r", "------")] * 5, modes


@pytest.fixture
def application(login):
    """Run statements over one permanent connection and over new ones. None may fail until the end of the test."""
    answers = []

    def run_statements():
        with psycopg.connect(**login()) as fresh:
            answers.extend(each.execute("SELECT id FROM orders").fetchall() for each in (kept, fresh))

    with psycopg.connect(**login()) as kept, repeating(run_statements, 0.05):
        until("the application works", lambda: len(answers) > 5)
        yield
    assert len(answers) > 10


def test_certificates_and_ca_are_replaced_without_failed_statements(place, application):
    """No pod restarts and no statement fails.

    The new CA issues no server certificates before the change is finalised.
    """
    pods, before = place.uids(NAME), place.secret(f"{NAME}-certificates")
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    assert place.good(NAME, **SECURE, certificates_since=now).steps == ["certificates/renew"]
    renewed = place.secret(f"{NAME}-certificates")
    assert renewed["node.crt"] != before["node.crt"] and renewed["ca.crt"] == before["ca.crt"]
    time.sleep(1)  # the timestamps have whole seconds
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    wanted = ["certificates/authority", "certificates/trust"]
    found = place.good(NAME, **SECURE, ca_since=now)
    assert [step for step in found.steps if step.startswith("certificates")] == wanted
    assert found.data["remaining"] == ["certificates/replace", "certificates/distrust"]
    assert place.secret(f"{NAME}-certificates")["ca.crt"].count("BEGIN") == 2
    place.good(NAME, **SECURE, ca_since=now, operations=["finalize", "reconfigure"])
    after = place.secret(f"{NAME}-certificates")["ca.crt"]
    assert after.count("BEGIN") == 1 and after != before["ca.crt"]
    assert place.uids(NAME) == pods
    assert place.good(NAME, **SECURE, ca_since=now).writes == []


def let_certificates_expire(place):
    secret, ca = place.secret(f"{NAME}-certificates"), place.secret(f"{NAME}-ca")
    authority = certificates.CertificateAndKey(ca["ca.crt"], ca["ca.key"])
    for name, user in (("node", "node"), ("client.root", "root")):
        ended = certificates.issue_certificate(
            authority, user, server=name == "node", client=True, days=30, now=datetime.now(UTC) - timedelta(days=90)
        )
        secret |= {f"{name}.crt": ended.certificate, f"{name}.key": ended.key}
    place.patch("secret", f"{NAME}-certificates", {"stringData": secret})


def test_deploy_restarts_pods_that_have_started_with_expired_certificates(place):
    let_certificates_expire(place)
    place.kubectl("delete", "pods", "--all", "--grace-period=1")
    until("the pods run", lambda: [pod["status"]["phase"] for pod in place.pods(NAME).values()] == ["Running"] * 3)
    assert "which had started with expired certificates" in " ".join(place.good(NAME, **SECURE).data["progress"])
    assert place.ready(NAME, 3)
    place.assert_settled(NAME, **SECURE)


def test_cluster_starts_with_new_certificates_after_they_expired_while_it_was_stopped(place, login):
    place.good(NAME, state="stopped")
    let_certificates_expire(place)
    assert place.good(NAME, state="started").steps[0] == "certificates/renew"
    assert place.ready(NAME, 3)
    with psycopg.connect(**login()) as application:
        assert application.execute("SELECT id FROM orders").fetchall() == [(1,)]


def test_invalid_provided_certificates_are_refused_before_pods_get_them(place, login):
    """First the key does not belong to the certificate, so it is refused.

    Then valid certificates are used without a restart.
    """
    known, pods = place.secret(f"{NAME}-certificates"), place.uids(NAME)
    own = {"security": "provided", "certificates_secret": "own", "service_type": "NodePort"}

    def store_certificates(texts):
        made = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "own"}, "data": encode_secret(texts)}
        place.kubectl("apply", "--filename=-", stdin=made)

    store_certificates({**known, "node.key": known["client.root.key"]})
    refused = place.refused(NAME, "certificates_invalid", **own)
    assert "node.key does not belong" in refused.msg and refused.writes == []
    others = {key: text for key, text in known.items() if not key.startswith("node")}
    store_certificates({"tls.crt": known["node.crt"], "tls.key": known["node.key"], **others})
    place.good(NAME, **own)
    assert place.good(NAME, **own).writes == [] and place.uids(NAME) == pods


@pytest.mark.needs("simulated")
def test_network_policy_protects_the_unencrypted_port(place, login):
    """Another pod of the namespace tries to connect.

    The test is skipped if the cluster's network does not enforce policies.
    """
    place.kubectl("run", "other", f"--image={IMAGE}", "--restart=Never", "--command", "--", "sleep", "600")
    place.kubectl("wait", "pod/other", "--for=condition=Ready", "--timeout=60s", seconds=70)
    host = f"{NAME}-0.{NAME}.{place.namespace}.svc.cluster.local"

    def can_connect(port):
        script = f"nc -w 2 {host} {port} </dev/null >/dev/null 2>&1 && echo yes || echo no"
        return place.kubectl("exec", "other", "--", "sh", "-c", script, check=False).strip() == "yes"

    assert can_connect(26257)
    if can_connect(27257):
        silent = {"podSelector": {"matchLabels": {"run": "other"}}, "policyTypes": ["Egress"]}
        deny = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "deny"}}
        place.create({**deny, "spec": silent})
        time.sleep(3)
        enforced = not can_connect(26257)
        place.kubectl("delete", "networkpolicy", "deny")
        assert not enforced, "the network enforces policies, and 27257 is open"
        pytest.skip("this cluster's network enforces no policies")


def test_removal_deletes_the_secrets_of_a_secure_cluster(place, login):
    """Scaling of a secure cluster is tested in test_awx.py."""
    place.remove(NAME, security=None, volumes="wipe")
    left = [item["metadata"]["name"] for item in place.get("secrets")]
    assert [name for name in left if name.startswith(NAME)] == []
