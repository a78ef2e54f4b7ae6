# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The example for Flux with its real controllers: each commit of the inventory runs `deploy`, and a failed run makes the Kustomization not ready."""

import os
import shutil
import subprocess
import time
import urllib.request
from contextlib import ExitStack, contextmanager, suppress
from http.server import BaseHTTPRequestHandler

import pytest
import yaml

from tests.lab.runner.workspace import LAB
from tests.support.background import output_of, running, serving
from tests.support.kind.controller_image import build_ansible_image
from tests.support.kind.kindlab import IMAGE, KUBECONFIG, REPO, kubectl, until
from tests.support.local_cluster import reserve_port

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("fleets"),
    pytest.mark.part("flux"),
    pytest.mark.needs("busybox", "source-controller", "kustomize-controller"),
]

ANSIBLE_IMAGE = "kaiwudb-ansible:flux"
GIT = ["git", "-c", "user.name=test", "-c", "user.email=test@example.com"]


class GitHandler(BaseHTTPRequestHandler):
    """Serves the repositories below `root` over HTTP, through `git http-backend`."""

    root = ""

    def do_GET(self):
        path, _separator, query = self.path.partition("?")
        variables = {
            "GIT_PROJECT_ROOT": self.root,
            "GIT_HTTP_EXPORT_ALL": "1", "PATH_INFO": path, "QUERY_STRING": query, "REQUEST_METHOD": self.command,
            "CONTENT_TYPE": self.headers.get("Content-Type", ""), "GIT_PROTOCOL": self.headers.get("Git-Protocol", ""),
            "HTTP_CONTENT_ENCODING": self.headers.get("Content-Encoding", ""),
        }  # fmt: skip
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        answer = subprocess.check_output(["git", "http-backend"], input=body, env=os.environ | variables)
        head, _separator, content = answer.partition(b"\r\n\r\n")
        fields = dict(line.split(": ", 1) for line in head.decode().splitlines())
        self.send_response(int(fields.pop("Status", "200").split()[0]))
        for name, value in fields.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    do_POST = do_GET


class Repository:
    """A Git repository with the example, whose clusters are on the stand-in database."""

    def __init__(self, path, namespace):
        self.path = path
        shutil.copytree(REPO / "examples" / "argocd-flux", path)
        self.edit("kustomization.yml", "namespace: orders", f"namespace: {namespace}")
        self.edit("job.yml", "registry.example.com/kaiwudb-ee:1.6.0", ANSIBLE_IMAGE)
        self.edit("inventory.yml", "kaiwudb_namespace: orders", f"kaiwudb_namespace: {namespace}")
        image = yaml.safe_load((path / "inventory.yml").read_text())["kaiwudb"]["vars"]["kaiwudb_image"]
        self.edit("inventory.yml", image, f"{IMAGE}\n    kaiwudb_resources: {{}}")
        self.edit("inventory.yml", "100Gi", "1Gi\n    kaiwudb_run_as: image")  # only root can write into kind's volumes
        output_of(*GIT, "init", "--initial-branch=main", path)

    def edit(self, file, old, new):
        text = (self.path / file).read_text()
        assert old in text, f"{file} does not contain {old!r}"
        (self.path / file).write_text(text.replace(old, new))

    def commit(self, message):
        """Commit all files, and return the revision as Flux prints it."""
        output_of(*GIT, "add", "--all", cwd=self.path)
        output_of(*GIT, "commit", "-m", message, cwd=self.path)
        return f"main@sha1:{output_of(*GIT, 'rev-parse', 'HEAD', cwd=self.path).strip()}"


def address_of(held):
    return f"127.0.0.1:{held.getsockname()[1]}"


@contextmanager
def run_controller(name, namespace, logs, *options):
    """Run one of Flux's controllers on this machine, for the objects of one namespace."""
    log = logs / f"{name}.log"
    with reserve_port() as metrics, reserve_port() as health:
        argv = [
            LAB / "bin" / name, "--enable-leader-election=false", "--watch-all-namespaces=false",
            f"--metrics-addr={address_of(metrics)}", f"--health-addr={address_of(health)}", *options,
        ]  # fmt: skip
        env = os.environ | {"KUBECONFIG": str(KUBECONFIG), "RUNTIME_NAMESPACE": namespace}

        def is_ready():
            assert process.poll() is None, log.read_text()[-3000:]
            with suppress(OSError), urllib.request.urlopen(f"http://{address_of(health)}/readyz", timeout=5):
                return True
            return False

        with running(argv, log, env=env) as process:
            until(f"{name} is ready", is_ready)
            yield


@pytest.fixture(scope="module")
def flux(place, tmp_path_factory):
    """Yield a repository that Flux applies to the namespace of `place`."""
    home = tmp_path_factory.mktemp("flux")
    build_ansible_image(ANSIBLE_IMAGE, home / "image", place.collections)
    kubectl("apply", "--server-side", "--force-conflicts", f"--filename={LAB / 'flux'}")
    repository = Repository(home / "git" / "clusters", place.namespace)
    (home / "store").mkdir()
    GitHandler.root = str(home / "git")
    with ExitStack() as stack:
        store = address_of(stack.enter_context(reserve_port()))
        address = stack.enter_context(serving(GitHandler))
        addresses = (f"--storage-addr={store}", f"--storage-adv-addr={store}", f"--storage-path={home / 'store'}")
        stack.enter_context(run_controller("source-controller", place.namespace, home, *addresses))
        stack.enter_context(run_controller("kustomize-controller", place.namespace, home))
        repository.edit("flux.yml", "https://git.example.com/clusters.git", f"{address}/clusters/.git")
        repository.edit("flux.yml", "namespace: flux-system", f"namespace: {place.namespace}")
        yield repository
        kubectl("delete", f"--filename={repository.path / 'flux.yml'}", "--timeout=60s", check=False, seconds=90)


def reconcile(place, revision):
    """Let Flux apply the commit, as `flux reconcile` does, and return the condition Ready after the Job has ended."""
    for kind in ("gitrepository", "kustomization"):
        words = ("annotate", kind, "kaiwudb-clusters", f"reconcile.fluxcd.io/requestedAt={time.time()}", "--overwrite")
        place.kubectl(*words)

    def read_final_condition():
        status = place.get("kustomization", "kaiwudb-clusters").get("status", {})
        ready = next((item for item in status.get("conditions", ()) if item["type"] == "Ready"), {})
        tried = status.get("lastAttemptedRevision") == revision
        return ready if tried and ready["status"] != "Unknown" else None

    return until(f"Flux has applied {revision}", read_final_condition, 600, 1)


def test_flux_deploys_each_commit_and_reports_a_refused_inventory_as_not_ready(place, flux):
    first = flux.commit("A cluster")
    place.kubectl("apply", f"--filename={flux.path / 'flux.yml'}")
    ready = reconcile(place, first)
    log = place.kubectl("logs", "job/kaiwudb-deploy")
    assert ready["status"] == "True", f"{ready}\n{log}"
    assert place.ready("orders", 3)
    assert log.index(": create 3 nodes of") < log.index(": 3 nodes live"), "the log begins with the plan"
    pods = place.uids("orders")

    flux.edit("inventory.yml", "kaiwudb_storage_size: 1Gi", "kaiwudb_storage_size: 1Gi\n    kaiwudb_replicas: 2")
    ready = reconcile(place, flux.commit("Two nodes, which are not allowed"))
    assert ready["status"] == "False" and "Job/" in ready["message"], ready
    assert "kaiwudb_replicas: 2 " in place.kubectl("logs", "job/kaiwudb-deploy")
    assert place.uids("orders") == pods

    flux.edit("inventory.yml", "kaiwudb_replicas: 2", "kaiwudb_replicas: 4")
    ready = reconcile(place, flux.commit("One more node"))
    assert ready["status"] == "True", f"{ready}\n{place.kubectl('logs', 'job/kaiwudb-deploy')}"
    assert place.ready("orders", 4) and place.uids("orders").items() >= pods.items()
