# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Compares the requests that kubectl and the collection send with the same generated kubeconfigs, environments and options.

    unshare --map-root-user --net --mount python3 compare.py --count 1000 --seed 1 [--kubectl PATH]

It prints JSON: the numbers of all cases and of equal ones, and the cases that differ. In its own network namespace (`unshare`), only the servers of this
process can be reached, also by addresses other than the loopback's. NO_PROXY needs those, because it does not apply to the loopback.
"""

from __future__ import annotations

import argparse
import contextlib
import importlib.util
import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca, issue_certificate

from tests.integration.api_server.kubectl.cases import (
    ADDRESS,
    ADDRESS6,
    NAME,
    PROGRAM,
    TLS_NAME,
    Case,
    World,
    generate_case,
)
from tests.integration.api_server.kubectl.mocks import Api, Log, Proxy, Server, Socks, build_tls_context


def set_up_private_network(folder: Path) -> bool:
    """Return whether this process has a network namespace of its own.

    If so, add the test's addresses and names to it.
    """
    links = subprocess.run(["ip", "-o", "link"], capture_output=True, text=True, check=False).stdout.splitlines()
    if len(links) != 1:
        return False
    hosts = folder / "hosts"
    hosts.write_text(f"127.0.0.1 localhost\n{ADDRESS} {NAME}\n")
    for command in (
        "ip link set lo up",
        f"ip address add {ADDRESS}/32 dev lo",
        f"ip address add {ADDRESS6}/128 dev lo nodad",
        f"mount --bind {hosts} /etc/hosts",
    ):
        subprocess.run(command.split(), check=True)
    return True


def write_credentials(folder: Path) -> None:
    """Write CAs, certificates, a token that ends with a newline, and a login program that returns one."""
    now = datetime.now(timezone.utc)
    ca, strange = (create_ca(name, days=2, now=now) for name in ("ca", "strange"))
    (folder / "ca.crt").write_text(f"# Gütiges Amt\n{ca.certificate}")
    (folder / "strange.crt").write_text(strange.certificate)
    names = ("localhost", NAME, TLS_NAME)
    addresses = ("127.0.0.1", ADDRESS, ADDRESS6)
    made = issue_certificate(ca, "server", dns=names, ips=addresses, server=True, client=False, days=1, now=now)
    (folder / "server.pem").write_text(made.certificate + made.key)
    for who in ("carl", "dora"):
        made = issue_certificate(ca, who, server=False, client=True, days=1, now=now)
        (folder / f"{who}.crt").write_text(made.certificate)
        (folder / f"{who}.key").write_text(made.key)
    (folder / "token").write_text("file.token\n")
    for name in ("login", "bin/login-on-path"):
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(PROGRAM)
        (folder / name).chmod(0o755)


def request_with_kubectl(kubectl: str, made: Case, environment: dict[str, str], pod: str) -> str:
    """Send a request by kubectl, and return its error message. The server records the request.

    `kubectl create token` sends a single request and keeps the path of the server's URL, which `get --raw` does not.
    """
    argv = [kubectl, "create", "token", pod, "--namespace=db", "--request-timeout=10s", *made.flags]
    done = subprocess.run(argv, env=environment, capture_output=True, text=True, input="", timeout=60, check=False)
    return done.stderr.strip()[-300:]


def request_with_collection(made: Case, environment: dict[str, str], pod: str) -> str:
    """Send a request by the collection and open a stream, and return the error message."""
    os.environ.clear()
    os.environ.update(environment)
    try:
        client = Client(made.options, first_retry_seconds=0)
        client.get("Pod", pod, "db")
        with contextlib.suppress(KubeError):
            client.exec("db", pod, "c", ["true"], timeout=5)
        client.close()
    except KubeError as error:
        return str(error)
    return ""


def _has_credentials(seen: dict[str, Any] | None) -> bool:
    """Return whether a request contained a certificate or a token."""
    return bool(seen) and bool(seen["certificate"] or "authorization" in dict(seen["headers"]))


def compare(numbers: Sequence[int], seed: int, kubectl: str) -> dict[str, Any]:
    """Compare the cases with these numbers, and return the results with all cases that were not equal.

    Each case depends only on the seed and its number.
    """
    before = dict(os.environ)
    with tempfile.TemporaryDirectory() as place:
        folder = Path(place)
        write_credentials(folder)
        log, secure = Log(), build_tls_context(folder / "server.pem", folder / "ca.crt")
        kinds = {"https": secure, "other": secure, "http": None}
        servers = {name: Server(name, Api, log, context) for name, context in kinds.items()}
        Proxy.ports = {server.port for server in servers.values()}
        kinds = {"proxy": None, "gate": None, "safe": secure}
        servers |= {name: Server(name, Proxy, log, context) for name, context in kinds.items()}
        servers["socks"] = Server("socks", Socks, log, None)
        named, socks = set_up_private_network(folder), importlib.util.find_spec("socks") is not None
        world = World(folder, {name: server.port for name, server in servers.items()}, socks, named)
        figures, unequal = Counter[str](), []
        # Without a server in the kubeconfig, kubectl uses this address, where nothing listens.
        base = {"PATH": f"{folder}/bin:/usr/bin:/bin", "KUBERNETES_MASTER": "http://127.0.0.1:1"}

        def run_kubectl_case(number: int) -> tuple[int, Case, dict[str, str], str]:
            home = folder / str(number)
            made = generate_case(random.Random(f"{seed}/{number}"), world, home)
            for name, text in made.files.items():
                Path(name).parent.mkdir(parents=True, exist_ok=True)
                Path(name).write_text(text)
            environment = {**base, "HOME": str(home), **made.environment}
            return number, made, environment, request_with_kubectl(kubectl, made, environment, f"theirs-{number}")

        with ThreadPoolExecutor(2) as workers:
            for number, made, environment, said in workers.map(run_kubectl_case, numbers):
                answer = request_with_collection(made, environment, f"ours-{number}")
                paths = f"serviceaccounts/theirs-{number}/token", f"pods/ours-{number}", f"pods/ours-{number}/exec"
                theirs, ours, stream = (log.requests.get(f"v1/namespaces/db/{path}") for path in paths)
                if said == "error: EOF" and ours == stream and not _has_credentials(ours):
                    figures["asked for a login"] += 1  # kubectl asked at the terminal
                elif theirs == ours == stream:
                    figures["equal" if theirs else "both refuse"] += 1
                    figures["through a proxy"] += bool(theirs and theirs["proxy"])
                else:
                    sides = {"kubectl": theirs, "collection": ours, "its exec": stream}
                    words = {"kubectl says": said, "collection says": answer}
                    unequal.append({"case": number, **sides, **words, **asdict(made), "environment": environment})
                shutil.rmtree(folder / str(number), ignore_errors=True)
    os.environ.update(before)
    return {"tried": len(numbers), **figures, "unequal": unequal, "own network": named}


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--count", type=int, default=100)
    parser.add_argument("--cases", type=int, nargs="+", help="only these")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--kubectl", default=shutil.which("kubectl"))
    wanted = parser.parse_args()
    json.dump(compare(wanted.cases or range(wanted.count), wanted.seed, wanted.kubectl), sys.stdout, indent=1)
