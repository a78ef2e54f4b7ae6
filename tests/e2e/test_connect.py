# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A single node, and connections of applications: by the commands that the status prints, and by the Secret, with the programs in examples/apps."""

import json
import os
import pty
import re
import socket
import subprocess
import sys
import threading
import urllib.request
from contextlib import closing, contextmanager, suppress
from itertools import pairwise

import pytest
import yaml

from tests.lab.runner.workspace import LAB
from tests.support.background import output_of
from tests.support.kind.kindlab import INFO, KWBASE, REPO, UPGRADE_IMAGE, until
from tests.support.local_cluster import reserve_port

pytestmark = [pytest.mark.subjects("connections", "status"), pytest.mark.needs("psql")]

ALONE, NAME = "alone", "orders"
SINGLE = {"single_node": "true", "replicas": "1"}
APPS = REPO / "examples" / "apps"


class Commands:
    """The commands that the status prints, by the first word of their line or of the line above.

    They run unchanged in a shell that has only a kubeconfig.
    """

    def __init__(self, place, name):
        lines = place.good(name, module=INFO).data["status"]
        self.printed = {line.split()[0]: line.strip().partition(" ")[2].strip() for line in lines}
        self.printed |= {
            above.split()[0].rstrip(","): line.strip()
            for above, line in pairwise(lines)
            if line.startswith("    ") and not above.startswith("    ")
        }
        path = f"{LAB / 'bin'}:{os.environ['PATH']}"
        self.environment = {**os.environ, "KUBECONFIG": str(place.kubeconfig), "PATH": path}

    def start(self, word, **how):
        return subprocess.Popen(["bash", "-c", f"exec {self.printed[word]}"], env=self.environment, text=True, **how)

    def run(self, word, stdin=""):
        return output_of("bash", "-c", self.printed[word], input=stdin, env=self.environment)


class Losing:
    """A proxy for a local port that cuts one connection: after it has passed the first UPSERT to the server, before the answer."""

    def __init__(self, port):
        self.lost, self._to = False, ("127.0.0.1", int(port))
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = str(self._listener.getsockname()[1])
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        with suppress(OSError):  # the listener was closed at the end of the test
            while True:
                ours, _address = self._listener.accept()
                theirs = socket.create_connection(self._to)
                for ends in ((ours, theirs), (theirs, ours)):
                    threading.Thread(target=self._pass_on, args=ends, daemon=True).start()

    def _pass_on(self, source, target):
        with suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)
                if b"UPSERT" in data and not self.lost:
                    self.lost = True
                    break
        for end in (source, target):
            with suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def close(self):
        self._listener.close()


def place_two_orders(program, uri, port):
    """Run a program until it has placed two orders, and return them. The connection is cut once meanwhile."""
    with closing(Losing(port)) as way:
        here = {**os.environ, "DATABASE_URI": uri.replace(port, way.port)}
        app = subprocess.Popen(program, env=here, stdout=subprocess.PIPE, text=True)
        try:
            lines = [app.stdout.readline().split() for _order in range(2)]
        finally:
            app.terminate()
            app.wait(20)
        assert way.lost and [line[:1] for line in lines] == [["placed"]] * 2, lines
        return {line[1] for line in lines}


def run_sql(place, statement):
    """Run a statement on the single node, and return the words of its output."""
    host = f"--host=localhost:{place.secret(f'{ALONE}-app')['port']}"
    words = ("sql", "--insecure", host, "--format=csv", f"--execute={statement}")
    return set(place.exec(f"{ALONE}-0", *KWBASE, *words).split())


@pytest.fixture(scope="module")
def alone(place):
    """Create a single node, and yield the result.

    Its ports are free on this machine, because the printed port-forward opens the same ones here.
    """
    with reserve_port() as one, reserve_port() as other:
        yield place.good(ALONE, **SINGLE, sql_port=one.getsockname()[1], http_port=other.getsockname()[1])


@pytest.fixture(scope="module")
def commands(alone, place):
    return Commands(place, ALONE)


@contextmanager
def forwarding(commands):
    """Keep the printed port-forward command running."""
    forward = commands.start("forward", stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    try:
        said = ""
        while len(set(re.findall(r"Forwarding from 127.0.0.1:(\d+)", said))) < 2:
            line = forward.stdout.readline()
            assert line, f"{commands.printed['forward']}: {said}"
            said += line
        yield
    finally:
        forward.terminate()
        forward.wait(20)


@pytest.fixture(scope="module")
def running_port_forward(commands):
    with forwarding(commands):
        yield


def test_single_node_needs_no_initialization_and_cannot_scale_out(alone, place):
    assert alone.steps[-1] == "remember" and "initialize" not in alone.steps
    cluster = alone.data["cluster"]
    assert (cluster["nodes_live"], cluster["ready"]) == (1, 1)
    assert cluster["cluster_id"] and cluster["cluster_id"] == place.journal(ALONE)["cluster_id"]
    place.assert_settled(ALONE, **SINGLE)
    assert place.refused(ALONE, "invalid_option", replicas="3").msg.startswith("replicas: 3 ")


def test_sql_shell_command_printed_by_status_works(commands):
    ours, theirs = pty.openpty()
    shell = commands.start("SQL", stdin=theirs, stdout=theirs, stderr=theirs)
    os.close(theirs)
    said = b""
    try:
        os.write(ours, b"SELECT 40 + 2;\n")
        while b"42" not in said:
            said += os.read(ours, 4096)  # OSError if the shell ends before that
        os.write(ours, b"\\q\n")
        with suppress(OSError):  # the shell has ended
            while os.read(ours, 4096):
                pass
        assert shell.wait(20) == 0
    finally:
        shell.kill()
        os.close(ours)


def test_client_commands_printed_by_status_work_through_the_port_forward(commands, running_port_forward):
    assert "42" in commands.run("psql", "SELECT 40 + 2;\n")
    address = commands.printed["HTTP"].split()[0]
    with urllib.request.urlopen(address, timeout=20) as answer:
        assert answer.status == 200


@pytest.mark.thorough
@pytest.mark.independent
def test_psql_command_printed_by_status_logs_in_to_a_secure_cluster(place):
    with reserve_port() as one, reserve_port() as other:
        ports = {"sql_port": one.getsockname()[1], "http_port": other.getsockname()[1]}
        place.good("safe", **SINGLE, **ports, security="generated")
        commands = Commands(place, "safe")
        with forwarding(commands):
            assert "42" in commands.run("psql", "SELECT 40 + 2;\n")


def test_python_example_connects_with_the_values_of_the_secret(commands, running_port_forward, place):
    data = place.secret(f"{ALONE}-app")
    assert commands.run("address") == data["uri"]
    here = data["uri"].replace(data["host"], "localhost")
    orders = place_two_orders([sys.executable, APPS / "python" / "app.py"], here, data["port"])
    assert orders <= run_sql(place, "SELECT id FROM orders")


@pytest.fixture(scope="module")
def images():
    """Build images of the programs in all languages, and return them by language."""
    built = output_of(REPO / "tests" / "lab" / "apps" / "build", seconds=2400)
    return {image.partition("orders-")[2].partition(":")[0]: image for image in built.split()}


@pytest.mark.thorough
@pytest.mark.parametrize(("language", "driver"), [("java", "postgresql"), ("java", "kaiwudb"), ("go", "")])
def test_go_and_java_examples_connect_with_the_printed_addresses(
    commands, running_port_forward, images, language, driver
):
    """The Java program uses the JDBC address that the status prints."""
    port = commands.printed["forward"].split()[-2]
    uri = commands.printed["JDBC"].replace("postgresql", driver)
    if not driver:
        uri = f"postgresql://root@localhost:{port}/defaultdb?sslmode=disable"
    program = ["docker", "run", "--rm", "--init", "--network=host", "--env=DATABASE_URI", images[language]]
    place_two_orders(program, uri, port)


def test_single_node_keeps_its_data_after_a_restart(alone, place):
    """This test must follow the others, because the port-forward ends when the pod restarts."""
    run_sql(place, "CREATE DATABASE kept")
    assert place.good(ALONE, **SINGLE, restart_id="1").steps == [f"reconfigure/{ALONE}-0"]
    assert "kept" in str(run_sql(place, "SHOW DATABASES"))


# ---- in pods, while the cluster is upgraded


def deploy_example_program(place, name, image, key):
    """Create the Deployment of examples/apps with another name, another image, and the URI from this key of the Secret."""
    made = yaml.safe_load((APPS / "deployment.yml").read_text())
    text = json.dumps(made | {"spec": made["spec"] | {"replicas": 1}}).replace("shop", name)
    made = json.loads(text.replace(f"registry.example/{name}:1", image).replace('"uri"', f'"{key}"'))
    place.kubectl("apply", "--filename=-", stdin=made)


def read_placed_orders(place, name):
    """Return the orders that a program has placed, according to its log."""
    logs = place.kubectl("logs", f"deployment/{name}", check=False)
    return re.findall(r"^placed (\S+)$", logs, re.MULTILINE)


@pytest.mark.thorough
def test_example_programs_continue_to_write_during_an_upgrade(place, images):
    subprocess.run([REPO / "tests" / "lab" / "kind" / "load", *images.values()], check=True)
    place.good(NAME, pre_stop_seconds=None)
    apps = {"python": "uri", "go": "uri", "java": "jdbc-uri", "java-kaiwudb": "kaiwudb-jdbc-uri"}
    for name, key in apps.items():
        deploy_example_program(place, name, images[name.partition("-")[0]], key)
    for name in apps:
        until(f"{name} places orders", lambda name=name: len(read_placed_orders(place, name)) > 2, 120, 1)
    place.await_gates(NAME, image=UPGRADE_IMAGE)
    place.good(NAME, image=UPGRADE_IMAGE)
    during = {name: len(read_placed_orders(place, name)) for name in apps}
    for name, count in during.items():
        until(f"{name} goes on", lambda name=name, count=count: len(read_placed_orders(place, name)) > count + 2, 60, 1)
    told = {order for name in apps for order in read_placed_orders(place, name)}
    assert told <= set(place.sql(NAME, "SELECT id FROM orders").split()), "an acknowledged order is lost"
    ends = {name: place.get("pods", selector=f"app={name}")[0]["status"]["containerStatuses"] for name in apps}
    assert {name: end[0]["restartCount"] for name, end in ends.items()} == dict.fromkeys(apps, 0), "a program gave up"
