# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A secure single node of the real database on this machine, set up as KWDB's guides do it."""

import subprocess
from contextlib import contextmanager

import psycopg

from tests.support.local_cluster import Cluster, die_with_parent, until


@contextmanager
def run_outside_node(binary, folder):
    """Yield the option `source` for a new node. Its certificates and the CA's key are in `folder/certs`."""
    certs = folder / "certs"
    with Cluster(binary, folder / "outside") as cluster:
        for words in (["create-ca"], ["create-node", "127.0.0.1"], ["create-client", "root"]):
            command = [binary, "cert", *words, f"--certs-dir={certs}", f"--ca-key={certs}/ca.key"]
            subprocess.run(command, env=cluster.environment, check=True)
        node = cluster.declare(1)
        command = [
            binary, "start-single-node", f"--certs-dir={certs}", f"--listen-addr={node.sql}", f"--http-addr={node.http}",
            f"--brpc-addr={node.brpc}", f"--store={node.store}", "--cache=512MiB",
        ]  # fmt: skip
        with node.log("stdout").open("wb") as log:
            node.process = subprocess.Popen(
                command, stdout=log, stderr=log, env=cluster.environment, preexec_fn=die_with_parent
            )
        until("the node has started", lambda: "nodeID" in node.log("stdout").read_text(), 300)
        yield {
            "login_host": "127.0.0.1",
            "login_port": int(node.sql.partition(":")[2]),
            "ca_cert": f"{certs}/ca.crt",
            "ssl_cert": f"{certs}/client.root.crt",
            "ssl_key": f"{certs}/client.root.key",
        }


def connect(source, user="root", password=None):
    login = {"password": password} if password else {"sslcert": source["ssl_cert"], "sslkey": source["ssl_key"]}
    return psycopg.connect(
        host=source["login_host"], port=source["login_port"], dbname="defaultdb", user=user, sslmode="verify-full",
        sslrootcert=source["ca_cert"], autocommit=True, connect_timeout=10, prepare_threshold=None, **login,
    )  # fmt: skip


def run_sql(source, *statements):
    with connect(source) as connection:
        for statement in statements:
            connection.execute(statement)
