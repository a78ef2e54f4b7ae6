# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster whose certificates are issued by cert-manager, from its first run to its removal.

Each test continues where the last one ended.
"""

import re
import socket
import ssl
import struct
import subprocess
from contextlib import contextmanager

import psycopg
import pytest

from tests.support.cert_manager import run_cert_manager
from tests.support.kind.kindlab import KUBECONFIG, until

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("security"),
    pytest.mark.part("cert-manager"),
    pytest.mark.needs("cert-manager"),
]

NAME = "issued"
SECURITY = {"security": "cert_manager"}


@pytest.fixture(scope="module")
def running_cert_manager(place):
    """Yield a cert-manager that works only in the tests' namespace."""
    with run_cert_manager(KUBECONFIG, place.home / "cert-manager.log", place.namespace) as found:
        yield found


@contextmanager
def forward_sql_port(place, pod):
    """Yield a local port that is forwarded to the pod's SQL port."""
    argv = ["kubectl", "--kubeconfig", str(KUBECONFIG), "-n", place.namespace, "port-forward", pod, ":26257"]
    with subprocess.Popen(argv, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout
            told = re.search(r":(\d+) ->", process.stdout.readline())
            assert told, f"no port-forward to {pod}"
            yield int(told[1])
        finally:
            process.terminate()


def read_served_certificate(place, pod):
    """Return the certificate that a pod presents on its SQL port."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with forward_sql_port(place, pod) as port, socket.create_connection(("127.0.0.1", port), 10) as plain:
        plain.sendall(struct.pack("!ii", 8, 80877103))  # PostgreSQL's SSLRequest
        assert plain.recv(1) == b"S"
        with context.wrap_socket(plain) as connection:
            return ssl.DER_cert_to_PEM_cert(connection.getpeercert(binary_form=True) or b"")


def read_rows_as_application(place, home):
    """Return the rows that an application reads with only its Secret. It verifies the server's certificate and name."""
    app, ca = place.secret(f"{NAME}-app"), home / "ca.crt"
    ca.write_text(app["ca.crt"])
    with forward_sql_port(place, f"{NAME}-0") as port, psycopg.connect(
        host=app["host"], hostaddr="127.0.0.1", port=port, user=app["user"], password=app["password"], dbname=app["dbname"],
        sslmode="verify-full", sslrootcert=str(ca), autocommit=True, connect_timeout=10,
    ) as application:  # fmt: skip
        application.execute("CREATE TABLE IF NOT EXISTS orders (id INT PRIMARY KEY)")
        application.execute("UPSERT INTO orders VALUES (1)")
        return application.execute("SELECT id FROM orders").fetchall()


def test_pods_use_the_certificate_that_cert_manager_issued(running_cert_manager, place, tmp_path):
    place.good(NAME, **SECURITY)
    issued = place.secret(f"{NAME}-node-tls")["tls.crt"]
    assert [read_served_certificate(place, pod) for pod in place.pods(NAME)] == [issued] * 3
    assert read_rows_as_application(place, tmp_path) == [(1,)]
    place.assert_settled(NAME, **SECURITY)


def test_renewed_certificate_reaches_every_pod_without_a_restart(running_cert_manager, place, tmp_path):
    pods, before = place.uids(NAME), place.secret(f"{NAME}-node-tls")["tls.crt"]
    running_cert_manager.renew(place.namespace, f"{NAME}-node", f"{NAME}-root")
    assert place.good(NAME, **SECURITY).steps[-1:] == ["certificates/replace"]  # a wait may come before it
    issued = place.secret(f"{NAME}-node-tls")["tls.crt"]
    assert issued != before and [read_served_certificate(place, pod) for pod in pods] == [issued] * 3
    assert place.uids(NAME) == pods and read_rows_as_application(place, tmp_path) == [(1,)]


def test_rebuilt_cluster_keeps_the_ca_that_cert_manager_made(running_cert_manager, place, tmp_path):
    backups = {"location": str(tmp_path / "backups"), "key": "the key of this test's backups"}
    login, ca = place.secret(f"{NAME}-app"), place.secret(f"{NAME}-ca-tls")
    place.good(NAME, module="kaiwudb.kubernetes.kaiwudb_backup", **backups)
    place.remove(NAME, security=None, volumes="wipe")
    place.good(NAME, module="kaiwudb.kubernetes.kaiwudb_rebuild", **place.defaults | SECURITY | backups)
    assert place.secret(f"{NAME}-ca-tls") == ca
    assert place.secret(f"{NAME}-app") == login
    assert read_rows_as_application(place, tmp_path) == [(1,)]
    place.assert_settled(NAME, **SECURITY)


def test_cluster_removal_deletes_its_cert_manager_objects(running_cert_manager, place):
    """No Certificate may remain, because cert-manager would create its Secret again."""
    place.remove(NAME, security=None, volumes="wipe")
    kinds = "secrets,issuers.cert-manager.io,certificates.cert-manager.io"
    assert [item["metadata"]["name"] for item in place.get(kinds) if item["metadata"]["name"].startswith(NAME)] == []
    until("its requests went with their certificates", lambda: not place.get("certificaterequests.cert-manager.io"))
