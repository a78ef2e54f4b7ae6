# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that no value of 3,000 simulated devices is lost while the cluster is upgraded and loses a node (``make devices``, about 15 minutes).

The devices write once a second from outside Kubernetes, through MQTT and Telegraf. KAIWUDB_LOST_NODE chooses the Kubernetes node that is lost: its kubelet and
its database pod are stopped, while its other pods keep running. This needs the real database, because the simulated one stores no time series.
"""

from __future__ import annotations

import base64
import contextlib
import json
import os
import subprocess
import time

import psycopg
import pytest

from tests import REPO
from tests.lab.demo.lab import LAB, Failed, Kubernetes, Place, check, database_container_status, wait_for
from tests.lab.demo.walk import Walk
from tests.support.gateway import Gateway

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("series", "replacement"),
    pytest.mark.part("devices"),
    pytest.mark.needs("real", "alone", "mosquitto", "psql", "telegraf"),
]

DEVICES, GATEWAYS = int(os.environ.get("DEVICES", "3000")), 10
BROKER = ("127.0.0.1", 28183)
PLACE = Place("plant", "kaiwudb-devices", "/var/lib/kaiwudb/devices", "tests/e2e/devices.yml")
FILES = LAB / "devices"
EXAMPLES = REPO / "examples" / "devices"
MOSQUITTO = f"""\
listener {BROKER[1]} {BROKER[0]}
allow_anonymous true
max_inflight_messages 65000
max_queued_messages 0
"""
COUNT = "SELECT device, count(*), sum(temperature) FROM measurements GROUP BY device"
KUBERNETES = Kubernetes(PLACE.namespace)


def test_no_value_is_lost_during_an_upgrade_and_the_loss_of_a_node():
    os.environ["KAIWUDB_LAB_ADDRESS"] = KUBERNETES.address()
    FILES.mkdir(exist_ok=True)
    cluster = Walk(PLACE)
    cluster.clear()
    cluster.play("kaiwudb.kubernetes.deploy")
    cluster.play("kaiwudb.kubernetes.sql", f"kaiwudb_sql_file={EXAMPLES}/table.sql")
    with run_broker_and_telegraf():
        gateways = [
            Gateway(BROKER, f"gateway-{number}", range(number, DEVICES, GATEWAYS)) for number in range(GATEWAYS)
        ]
        phases = Phases(gateways)
        for gateway in gateways:
            gateway.start()
        time.sleep(60)
        phases.end("nothing happens")
        cluster.play("kaiwudb.kubernetes.upgrade", f"kaiwudb_image={cluster.new}", "kaiwudb_upgrade_offline=true")
        phases.end("upgrade")
        with lost_node(os.environ.get("KAIWUDB_LOST_NODE", "")) as pod:
            cluster.play("kaiwudb.kubernetes.replace_node", f"kaiwudb_node={pod}", "kaiwudb_lost=true")
        phases.end("a node is lost and replaced")
        for gateway in gateways:
            gateway.stopped.set()
        for gateway in gateways:
            gateway.join(60)
        check_stored_values(gateways)
    cluster.play_remove()
    KUBERNETES("delete", "namespace", PLACE.namespace)


def read_login_variables(secret: str) -> dict[str, str]:
    """Return libpq's variables for a user, from outside Kubernetes, with a checked certificate."""
    entries = json.loads(KUBERNETES("get", "secret", secret, "--output=json"))["data"]
    password, authority = (base64.b64decode(entries[key]).decode() for key in ("password", "ca.crt"))
    certificate = FILES / "ca.crt"
    certificate.write_text(authority)
    return {
        "PGHOST": os.environ["KAIWUDB_LAB_ADDRESS"],
        "PGPORT": str(KUBERNETES.node_port("plant-outside", "sql")),
        "PGDATABASE": "plant",
        "PGUSER": secret.removeprefix("plant-"),
        "PGPASSWORD": password,
        "PGSSLMODE": "verify-full",
        "PGSSLROOTCERT": str(certificate),
    }


@contextlib.contextmanager
def run_broker_and_telegraf():
    """Run Mosquitto and Telegraf, the second with the settings of examples/devices for MQTT."""
    (FILES / "mosquitto.conf").write_text(MOSQUITTO)
    settings, _others = (EXAMPLES / "telegraf.conf").read_text().split("# HTTP, at ")
    (FILES / "telegraf.conf").write_text(settings)
    (FILES / "store.sql").write_text((EXAMPLES / "store.sql").read_text())
    environment = {
        **os.environ,
        **read_login_variables("plant-writer"),
        "MQTT_SERVER": f"tcp://{BROKER[0]}:{BROKER[1]}",
    }
    with contextlib.ExitStack() as running:
        for command in (["mosquitto", "-c", "mosquitto.conf"], ["telegraf", "--config", "telegraf.conf", "--debug"]):
            log = running.enter_context((FILES / f"{command[0]}.log").open("w"))
            program = subprocess.Popen(command, cwd=FILES, env=environment, stdout=log, stderr=log)
            running.callback(program.wait)
            running.callback(program.terminate)
            time.sleep(3)
            check(program.poll() is None, f"{command[0]} has ended; see {log.name}")
        yield


@contextlib.contextmanager
def lost_node(name: str):
    """Stop a Kubernetes node's kubelet and database pod, and yield the pod. Afterwards start the node without the pod's data."""
    pods = {pod["spec"]["nodeName"]: pod for pod in KUBERNETES.items("pods", PLACE.pods)}
    node = name or list(pods)[-1]
    check(node in pods, f"no pod of this cluster runs on {node}, but on {', '.join(pods)}")
    pod = pods[node]["metadata"]["name"]
    container = database_container_status(pods[node])["containerID"].removeprefix("containerd://")
    print(f"\nKubernetes node {node} is lost with pod {pod}", flush=True)
    on_node = ["docker", "exec", node]
    subprocess.run([*on_node, "systemctl", "stop", "kubelet"], check=True)
    try:
        kill = ["ctr", "--namespace=k8s.io", "tasks", "kill", "--signal=SIGKILL", container]
        subprocess.run([*on_node, *kill], check=True)
        time.sleep(60)  # until the database considers the node dead
        yield pod
    finally:
        subprocess.run([*on_node, "systemctl", "start", "kubelet"], check=True)
    subprocess.run([*on_node, "rm", "-r", f"{PLACE.directory}/{PLACE.namespace}.{pod}"], check=True)


class Phases:
    """Prints after each phase how many values the devices have sent."""

    def __init__(self, gateways: list[Gateway]) -> None:
        self.gateways, self.began, self.sent = gateways, time.monotonic(), 0

    def end(self, name: str) -> None:
        check(all(gateway.is_alive() for gateway in self.gateways), "a gateway has ended")
        now, sent = time.monotonic(), count_sent_values(self.gateways)
        rows, seconds = sent - self.sent, now - self.began
        print(f"\n{name}: {rows:,} rows in {seconds:.0f} s, {rows / seconds:,.0f} a second")
        self.began, self.sent = now, sent


def count_sent_values(gateways: list[Gateway]) -> int:
    return sum(gateway.readings * len(gateway.devices) for gateway in gateways)


def check_stored_values(gateways: list[Gateway]) -> None:
    """Check that the database has all values that each device has sent."""
    expected = {
        f"device-{device}": (gateway.readings, gateway.readings * (gateway.readings + 1) / 2)
        for gateway in gateways
        for device in gateway.devices
    }
    sent = count_sent_values(gateways)
    os.environ.update(read_login_variables("plant-grafana"))

    def read_stored_totals() -> dict[str, tuple[int, float]]:
        try:
            with psycopg.connect("", connect_timeout=60) as connection:
                return {device: (count, total) for device, count, total in connection.execute(COUNT).fetchall()}
        except psycopg.Error as error:
            raise Failed(f"the values cannot be counted: {error}") from error

    began = time.monotonic()
    with contextlib.suppress(Failed):
        wait_for(lambda: read_stored_totals() == expected, "every value in the database")
    found = read_stored_totals()
    there, waited = sum(count for count, _total in found.values()), time.monotonic() - began
    print(f"\n{len(expected):,} devices sent {sent:,} rows; the database has {there:,}, {waited:.0f} s after the last")
    different = [(device, found.get(device)) for device in expected if found.get(device) != expected[device]]
    check(not different, f"{len(different)} devices differ, such as {different[:3]}")
