# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Which pods get SQL connections, and what is read from them."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.pods import list_database_pods

from tests.support.sql.pods import pod


def test_ready_pods_get_sql_connections_first():
    leaving = pod("kw-3")
    leaving["metadata"]["deletionTimestamp"] = "now"
    new = {"metadata": {"name": "kw-4"}, "spec": {"containers": []}}
    found = list_database_pods([pod("kw-0", ready=False), pod("kw-1"), pod("kw-2", phase="Pending"), leaving, new])
    assert [(item.pod, item.ready) for item in found] == [("kw-1", True), ("kw-0", False)]
    assert found[0].insecure and found[0].binary == "/kaiwudb/bin/kwbase" and found[0].container == "kaiwudb"
    assert (found[0].tls_name, found[0].port) == ("kw-1.kw.db.svc", 26257)


@pytest.mark.parametrize(("chosen", "found"), [("1", ["kw-1"]), ("kw-0", ["kw-0"]), ("7", [])])
def test_only_the_chosen_pod_gets_sql_statements(chosen, found):
    assert [item.pod for item in list_database_pods([pod("kw-0"), pod("kw-1")], chosen)] == found


def test_binary_port_and_certificates_for_sql_connections_are_read_from_the_pod():
    command = ["/x/kwbase", "start", "--certs-dir=/certs"]
    found = list_database_pods([pod("kw-0", command=command, ports=[{"name": "sql", "containerPort": 5}])])[0]
    assert (found.binary, found.insecure, found.certs_dir, found.port) == ("/x/kwbase", False, "/certs", 5)
