# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts database clusters as local processes on 127.0.0.1, without Kubernetes.

They can run the stand-in database, or any other program with kwbase's command line.
"""

from __future__ import annotations

import ctypes
import fcntl
import os
import random
import shutil
import signal
import socket
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tests import REPO
from tests.lab.runner import database, programs

ENGINE_DIR = REPO / "tests" / "lab" / "engine"
PR_SET_PDEATHSIG = 1
# These ports are below 32768, because Linux uses higher ones for outgoing connections. All have five digits, because
# recorded tables would have other widths otherwise. 25006 is also a SQLSTATE in the records.
PORT_RANGE = [port for port in range(20000, 32000) if port != 25006]


class ClusterError(AssertionError):
    """A node did not do what the test needs. The message describes its last state."""


def reserve_port() -> socket.socket:
    """Return a socket that reserves a free TCP port of 127.0.0.1 as long as it is open.

    A server that uses SO_REUSEADDR, like every Go program, can still listen on this port. Other calls of this function
    do not get it. If it only chose a port without keeping a socket, two tests could get the same one.
    """
    for port in random.sample(PORT_RANGE, len(PORT_RANGE)):
        held = socket.socket()
        try:
            held.bind(("127.0.0.1", port))
        except OSError:
            held.close()
            continue
        held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        return held
    raise ClusterError(f"no free port from {PORT_RANGE[0]} to {PORT_RANGE[-1]}")


def build_binary(target: Path) -> Path:
    """Build the stand-in database, copy it to `target` and return that path.

    It is always built at the same place and with the flags of its image, so that Go can use its cache.
    """
    programs.install(["go"])
    built = ENGINE_DIR.parents[2] / ".lab" / "bin" / "kwbase"
    built.parent.mkdir(parents=True, exist_ok=True)
    command = ["go", "build", "-trimpath", "-o", str(built), "."]
    env = {**os.environ, "CGO_ENABLED": "0"}
    with built.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        done = subprocess.run(
            command, cwd=ENGINE_DIR, env=env, capture_output=True, text=True, timeout=900, check=False
        )
        if done.returncode:
            raise ClusterError(f"go build: {done.stderr.strip()}")
        shutil.copy(built, target)
    return target


def extract_binary(image: str, target: Path) -> Path:
    """Copy the database and its libraries out of an image. `target` becomes a script that runs it on this machine."""
    if not database.have(image):
        raise ClusterError(f"Docker cannot get {image}; KAIWUDB_KWBASE=PATH names a program instead")
    folder = target.with_name("image")
    folder.mkdir()
    # The database loads GEOS only when it meets a geometry, so ldd does not list it.
    geos = '$(ldconfig -p | grep -o "/.*/libgeos_c.*")'
    pack = f'tar -ch $({{ echo "$0" {geos}; ldd "$0" {geos}; }} | grep -o "/[^ :]*" | sort -u)'
    container = ["docker", "run", "--rm", "--network=none", "--entrypoint=sh", image, "-c", pack, "/kaiwudb/bin/kwbase"]
    subprocess.run(
        ["tar", "-x", "--transform=s,.*/,,"], input=subprocess.check_output(container), cwd=folder, check=True
    )
    loader = next(folder.glob("ld-*"))  # this machine's own may not fit the image's C library
    target.write_text(f'#!/bin/sh\nexec "{loader}" --library-path "{folder}" "{folder}/kwbase" "$@"\n')
    target.chmod(0o755)
    return target


def find_binary(target: Path) -> Path:
    """Make `target` the program that KAIWUDB_KWBASE names, or that of KAIWUDB_IMAGE, or else the stand-in."""
    if given := os.environ.get("KAIWUDB_KWBASE"):
        target.symlink_to(Path(given).resolve())
        return target
    return extract_binary(database.list_images()[0], target) if database.is_real() else build_binary(target)


def die_with_parent() -> None:
    """Let the kernel kill this process when the thread that started it ends. Runs in the child before exec."""
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def until(what: str, predicate: Callable[[], Any], seconds: float = 60, pause: float = 0.2) -> Any:
    """Call ``predicate`` until its result is true, and return that. Raise ClusterError after ``seconds``."""
    end = time.monotonic() + seconds
    while not (answer := predicate()):
        if time.monotonic() > end:
            raise ClusterError(f"not within {seconds:g} s: {what}")
        time.sleep(pause)
    return answer


@dataclass
class Node:
    """A database node. It keeps its addresses and its store when its process is restarted."""

    number: int
    sql: str
    http: str
    brpc: str
    store: Path
    process: subprocess.Popen[bytes] | None = None
    starts: int = 0

    def log(self, stream: str) -> Path:
        """Return the file with stdout or stderr of the newest process."""
        return self.store.with_name(f"{self.store.name}.{self.starts}.{stream}")

    @property
    def running(self) -> bool:
        return self.process is not None and self.process.poll() is None


@dataclass
class Cluster:
    """A cluster whose nodes have the numbers 1, 2, …. As a context manager it ends all processes."""

    binary: Path
    root: Path
    join: tuple[int, ...] = (1, 2, 3)
    env: dict[str, str] = field(default_factory=dict)
    nodes: dict[int, Node] = field(default_factory=dict)
    held: list[socket.socket] = field(default_factory=list)

    def __enter__(self) -> Cluster:
        self.root.mkdir(parents=True, exist_ok=True)
        return self

    def __exit__(self, *exc: object) -> None:
        self.kill(*self.nodes)
        for held in self.held:
            held.close()

    @property
    def environment(self) -> dict[str, str]:
        """The variables of every process. Without the last one, the real database reports to its vendor."""
        return {**os.environ, **self.env, "KWBASE_SKIP_ENABLING_DIAGNOSTIC_REPORTING": "true"}

    def _reserve_address(self) -> str:
        """Reserve a port until the end of this cluster."""
        self.held.append(reserve_port())
        return f"127.0.0.1:{self.held[-1].getsockname()[1]}"

    def declare(self, number: int) -> Node:
        """Return the node with this number. Create it with its own ports if it does not exist."""
        if number not in self.nodes:
            sql, http, brpc = (self._reserve_address() for _port in range(3))
            self.nodes[number] = Node(number, sql, http, brpc, self.root / f"node{number}")
        return self.nodes[number]

    def start(self, *numbers: int, flags: tuple[str, ...] = ()) -> None:
        """Start the processes of nodes, without waiting until they are ready."""
        join = ",".join(self.declare(number).sql for number in self.join)
        for number in numbers:
            node = self.declare(number)
            if node.running:
                raise ClusterError(f"node {number} is running already")
            node.starts += 1
            # Use the same cache size as the collection does for pods. The database's default is small.
            arguments = [
                str(self.binary), "start", "--insecure", f"--listen-addr={node.sql}", f"--http-addr={node.http}",
                f"--brpc-addr={node.brpc}", f"--store={node.store}", f"--join={join}", "--cache=.25", *flags,
            ]  # fmt: skip
            with node.log("stdout").open("wb") as out, node.log("stderr").open("wb") as err:
                node.process = subprocess.Popen(
                    arguments, stdin=subprocess.DEVNULL, stdout=out, stderr=err, env=self.environment,
                    preexec_fn=die_with_parent,
                )  # fmt: skip

    def kill(self, *numbers: int) -> None:
        """Kill several nodes at the same time and wait for their ends."""
        processes = [process for number in numbers if (process := self.nodes[number].process)]
        for process in processes:
            process.kill()
        for process in processes:
            process.wait()

    def wipe(self, number: int) -> None:
        """Delete the store of a stopped node."""
        node = self.nodes[number]
        if node.running:
            raise ClusterError(f"node {number} runs: its store cannot be wiped")
        shutil.rmtree(node.store, ignore_errors=True)

    def get(self, number: int, path: str, seconds: float = 3) -> tuple[int, str]:
        """Send an HTTP GET request to a node. Return status and body; the status is 0 if there is no answer."""
        try:
            with urllib.request.urlopen(f"http://{self.declare(number).http}{path}", timeout=seconds) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()
        except OSError:
            return 0, ""

    def await_http(self, number: int, path: str, seconds: float = 30) -> None:
        """Wait until a GET request to `path` succeeds. If that does not happen, the error shows the node's state."""
        node = self.declare(number)

        def answers() -> bool:
            if node.process and not node.running:
                raise ClusterError(f"node {number} has ended before {path} answered")
            return self.get(number, path)[0] == 200

        try:
            until(f"node {number} {path} answers 200", answers, seconds)
        except ClusterError as error:
            raise ClusterError(f"{error}; {self.told(number)}") from None

    def told(self, number: int) -> str:
        """Describe a node's state and the end of its logs for an error message."""
        node = self.declare(number)
        state = (
            "runs" if node.running else f"ended with {node.process.returncode}" if node.process else "was never started"
        )
        answered, body = self.get(number, "/health?ready=1")
        logs = (node.store / "logs").glob("*.log")
        ends = [path.read_text(errors="replace")[-500:] for path in (node.log("stderr"), *logs) if path.exists()]
        return f"it {state}, readiness {answered} {body.strip()}, logs: {' / '.join(ends)}"

    def await_ready(self, *numbers: int, seconds: float = 30) -> None:
        """Wait until all these nodes are ready."""
        for number in numbers:
            self.await_http(number, "/health?ready=1", seconds)

    def cli(self, *arguments: str, at: int = 1, seconds: float = 30) -> subprocess.CompletedProcess[str]:
        """Run the database's command line against the node `at`. The exit code is 124 after a timeout."""
        command = [str(self.binary), *arguments, "--insecure", f"--host={self.declare(at).sql}"]
        try:
            return subprocess.run(
                command, capture_output=True, text=True, timeout=seconds, check=False, env=self.environment
            )
        except subprocess.TimeoutExpired as cut:
            return subprocess.CompletedProcess(command, 124, (cut.stdout or b"").decode(), (cut.stderr or b"").decode())

    def sql(self, statement: str, at: int = 1, seconds: float = 30) -> list[list[str]]:
        """Run a query by the command line and return its rows as texts. Raise ClusterError if it fails."""
        done = self.cli("sql", "--format=tsv", "-e", statement, at=at, seconds=seconds)
        if done.returncode:
            raise ClusterError(f"{statement}: exit {done.returncode}: {done.stderr.strip()}")
        return [line.split("\t") for line in done.stdout.splitlines()[1:]]

    def form(self, *numbers: int) -> None:
        """Start nodes, initialise the cluster, and wait until all nodes are ready."""
        self.start(*numbers)
        # On a busy machine the real database needs a minute, and its nodes join one after the other.
        self.await_http(numbers[0], "/health", seconds=300)
        done = self.cli("init", at=numbers[0], seconds=120)
        if done.returncode:
            raise ClusterError(f"init: {done.stderr.strip()}")
        self.await_ready(*numbers, seconds=300)
        until("the first query is answered", lambda: not self.cli("sql", "-e", "select 1").returncode, 300)
        self.renumber()

    def renumber(self) -> None:
        """Give each node its node id as its number, because the order in which nodes join is random."""
        ids = {row[1]: int(row[0]) for row in self.sql("select node_id, address from kwdb_internal.gossip_nodes")}
        nodes = {ids.get(node.sql, node.number): node for node in self.nodes.values()}
        if len(nodes) != len(self.nodes):
            raise ClusterError(f"two nodes of one number: {ids}")
        for number, node in nodes.items():
            node.number = number
        self.nodes = nodes

    def whole(self, at: int = 1) -> bool:
        """Return whether every range has at least three replicas on live nodes."""
        live = {row[0] for row in self.sql("select node_id from kwdb_internal.gossip_nodes where is_live", at=at)}
        rows = self.sql("select range_id, replicas from kwdb_internal.ranges_no_leases", at=at)
        return bool(rows) and all(len(live & set(row[1].strip('"{}').split(","))) >= 3 for row in rows)
