# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What the tests on a real cluster share: kubectl, Ansible as a user runs it, a namespace for each test, and the audit log.

Every run of the collection uses a ServiceAccount that has only the rights of the shipped Role and ClusterRole
(examples/rbac). So each test also proves that these are enough, and its requests can be found in the audit log by their
user.
"""

from __future__ import annotations

import base64
import csv
import functools
import json
import os
import re
import secrets
import shutil
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import yaml
from kubernetes import config

from tests import REPO
from tests.lab.apiserver.audit import AuditLog
from tests.lab.apiserver.plain_api import KUBECTL_ENV
from tests.lab.runner import database
from tests.lab.runner.workspace import AUDIT_LOG, KUBECONFIG
from tests.support.background import output_of
from tests.support.collection import find_collections
from tests.support.kind.processes import Process, Result
from tests.support.local_cluster import until

IMAGE, UPGRADE_IMAGE = database.list_images()
FINGERPRINT = "kaiwudb.kubernetes/fingerprint"  # the annotation that names the cluster and the node of a store
CRASH_IMAGE = "kwdb-standin:3.2.92-crash"
NEXT_IMAGE = "kwdb-standin:3.90.0"  # a stand-in with a higher cluster version, because no such release exists yet
STANDIN = not database.is_real()
# The first gate takes 15 s before each restart, and the stand-in's releases are proven nowhere. test_upgrades.py and
# test_failing_pair.py test these gates.
WAIVED = ["ranges_steady", "rolling_proven", "series_readable"]
KWBASE = ("timeout", "20", "/kaiwudb/bin/kwbase")
ACCOUNT = "kaiwudb-ansible"  # the name in the comment of the shipped Role
MODULE = "kaiwudb.kubernetes.kaiwudb_cluster"
INFO = "kaiwudb.kubernetes.kaiwudb_cluster_info"
SQL = "kaiwudb.kubernetes.kaiwudb_sql"
REPLACE = "kaiwudb.kubernetes.kaiwudb_node_replace"
DECOMMISSION = "kaiwudb.kubernetes.kaiwudb_node_decommission"
VOLUMES = "kaiwudb.kubernetes.kaiwudb_local_volume"

Object = dict[str, Any]


def kubectl(*words: str, stdin: str | Object | None = None, check: bool = True, seconds: float = 60) -> str:
    """Run kubectl as the cluster's administrator, and return its output."""
    done = subprocess.run(
        ["kubectl", "--kubeconfig", str(KUBECONFIG), *words],
        input=json.dumps(stdin) if isinstance(stdin, dict) else stdin,
        capture_output=True, text=True, errors="replace", timeout=seconds, check=False, env=os.environ | KUBECTL_ENV,
    )  # fmt: skip
    assert not check or done.returncode == 0, f"kubectl {' '.join(words)}: {done.stderr}"
    return done.stdout


def admin_kubeconfig() -> Object:
    return dict(json.loads(kubectl("config", "view", "--raw", "--minify", "--flatten", "--output=json")))


# Kinds that tests read often. They are read directly, because starting kubectl takes time.
OFTEN = {
    "configmap": "/api/v1/namespaces/{}/configmaps",
    "lease": "/apis/coordination.k8s.io/v1/namespaces/{}/leases",
    "persistentvolume": "/api/v1/persistentvolumes",
    "persistentvolumeclaim": "/api/v1/namespaces/{}/persistentvolumeclaims",
    "pod": "/api/v1/namespaces/{}/pods",
    "secret": "/api/v1/namespaces/{}/secrets",
    "service": "/api/v1/namespaces/{}/services",
    "statefulset": "/apis/apps/v1/namespaces/{}/statefulsets",
}


@functools.cache
def _connect_to_api_server() -> tuple[str, Any, Object]:
    """Return the API server's address, a connection pool, and the administrator's headers."""
    api = config.new_client_from_config(str(KUBECONFIG))
    token = api.configuration.get_api_key_with_prefix("authorization")
    return api.configuration.host, api.rest_client.pool_manager, {"authorization": token} if token else {}


def read(path: str, selector: str = "") -> Any:
    """Return an object or a list from the API server, or None if it does not exist."""
    host, pool, headers = _connect_to_api_server()
    answer = pool.request("GET", f"{host}{path}", fields={"labelSelector": selector}, headers=headers, timeout=30)
    assert answer.status in (200, 404), f"{path}: {answer.data!r}"
    return json.loads(answer.data) if answer.status == 200 else None


class Place:
    """A namespace with an account of its own. `user` is the name of that account in the audit log.

    `prefix` is the beginning of the namespace's name. `release` is the collection whose example roles the account gets.
    """

    def __init__(self, home: Path, options: Object | None = None, *, prefix: str = "t", release: Path = REPO) -> None:
        self.namespace, self.release = f"{prefix}-{secrets.token_hex(4)}", release
        self.home = home
        self.user = f"system:serviceaccount:{self.namespace}:{ACCOUNT}"
        self.local_path = f"/var/lib/kaiwudb-tests/{self.namespace}"
        self.collections = Path(find_collections())
        self.audit = AuditLog(AUDIT_LOG, KUBECONFIG)
        self.defaults: Object = {
            "namespace": self.namespace, "image": IMAGE, "security": "insecure", "local_path": self.local_path, "storage_size": "1Gi",
            "pre_stop_seconds": "0", "env": {"KWDB_LAB_MOVE_INTERVAL": "100ms"},
            # No requests: all Kubernetes nodes share one machine, and each reports all of its resources.
            "resources": {},
            "waive": WAIVED,
            **(options or {}),
        }  # fmt: skip
        kubectl("create", "namespace", self.namespace)
        self.born = self.audit.mark()
        self.kubeconfig = self.account(ACCOUNT)

    # ---- accounts

    def account(self, name: str, without: tuple[str, ...] = ()) -> Path:
        """Create an account with the shipped rights, and return its kubeconfig.

        `without` is a resource, followed by the verbs that the account lacks for it.
        """
        objects: list[Object] = [{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}}]
        for file, binding in (("role.yml", "RoleBinding"), ("clusterrole.yml", "ClusterRoleBinding")):
            role = yaml.safe_load((self.release / "examples" / "rbac" / file).read_text())
            own = name if binding == "RoleBinding" else f"{self.namespace}-{name}"
            role["metadata"]["name"] = own
            role["rules"] = [
                {**rule, "resources": [resource], "verbs": verbs}
                for rule in role["rules"]
                for resource in rule["resources"]
                if (verbs := [verb for verb in rule["verbs"] if resource not in without[:1] or verb not in without[1:]])
            ]
            objects += [role, {
                "apiVersion": "rbac.authorization.k8s.io/v1", "kind": binding, "metadata": {"name": own},
                "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": role["kind"], "name": own},
                "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": self.namespace}],
            }]  # fmt: skip
        self.kubectl("apply", "--filename=-", stdin={"apiVersion": "v1", "kind": "List", "items": objects})
        return self._write_kubeconfig(name)

    def _write_kubeconfig(self, name: str) -> Path:
        admin = admin_kubeconfig()
        token = kubectl("create", "token", name, "--namespace", self.namespace, "--duration=2h").strip()
        mine = {
            **admin, "users": [{"name": name, "user": {"token": token}}], "current-context": "the-context",
            "contexts": [{"name": "the-context", "context": {"cluster": admin["clusters"][0]["name"], "user": name}}],
        }  # fmt: skip
        path = self.home / f"{self.namespace}-{name}.kubeconfig"
        path.write_text(yaml.safe_dump(mine))
        path.chmod(0o600)
        return path

    # ---- the collection, as a user calls it

    def environment(self, collections: Path | None = None, **more: str) -> dict[str, str]:
        foreign = ("ANSIBLE_", "K8S_AUTH_", "KUBECONFIG", "PYTEST")
        kept = {key: value for key, value in os.environ.items() if not key.startswith(foreign)}
        return kept | {
            "ANSIBLE_COLLECTIONS_PATH": str(collections or self.collections),
            "ANSIBLE_HOME": os.environ.get("ANSIBLE_HOME") or str(self.home / "ansible"), "ANSIBLE_PYTHON_INTERPRETER": sys.executable,
            "ANSIBLE_LOCALHOST_WARNING": "false",
            "ANSIBLE_INVENTORY_UNPARSED_WARNING": "false", "ANSIBLE_NOCOLOR": "1", "ANSIBLE_CALLBACK_RESULT_FORMAT": "json",
            "K8S_AUTH_KUBECONFIG": str(self.kubeconfig), **more,
        }  # fmt: skip

    def start(
        self, name: str, *, check: bool = False, module: str = MODULE, collections: Path | None = None,
        environment: dict[str, str] | None = None, **options: Any,
    ) -> Process:  # fmt: skip
        """Start `ansible localhost -m MODULE` in the background. Options that are None are left out."""
        known = self.defaults if module == MODULE else {}
        if known and options.get("state") != "absent":
            known = {**known, "confirm": name}  # confirms that nodes may be removed
        if module.endswith("kaiwudb_local_volume"):
            other = ("security", "pre_stop_seconds", "env", "waive", "resources")
            known = {key: value for key, value in self.defaults.items() if key not in other}
        given = {"namespace": self.namespace, **known, "name": name, **options}
        arguments = json.dumps({key: value for key, value in given.items() if value is not None})
        argv = [
            str(Path(sys.executable).with_name("ansible")),
            "localhost",
            "-m",
            module,
            "-a",
            arguments,
            *(["--check", "--diff"] if check else []),
        ]
        return Process(argv, self.environment(collections, **(environment or {})), self.home)

    def run(self, name: str, *, seconds: float = 300, **how: Any) -> Result:
        """Run the module to its end. The result contains the requests that the account sent, from the audit log."""
        mark = self.audit.mark()
        result = self.start(name, **how).wait(seconds)
        result.requests = list(self.audit.since(mark, user=self.user))
        return result

    def good(self, name: str, **how: Any) -> Result:
        """Run the module, and check that it succeeds."""
        result = self.run(name, **how)
        assert not result.failed, f"{result.msg}\n{result.output[-3000:]}"
        return result

    def refused(self, name: str, reason: str, **how: Any) -> Result:
        """Run the module, and check that it fails with this reason."""
        result = self.run(name, **how)
        assert result.failed, f"should have been refused as {reason}, but: {result.msg}"
        assert result.data.get("reason") == reason, f"{result.data.get('reason')}: {result.msg}"
        return result

    def assert_settled(self, name: str, **how: Any) -> None:
        """Check that a run has no steps and writes nothing."""
        result = self.good(name, **how)
        assert (result.steps, result.writes) == ([], [])

    def remove(self, name: str, **how: Any) -> Result:
        return self.good(name, state="absent", confirm=name, deletion_protection="false", **how)

    def kill_when(self, name: str, what: str, reached: Callable[[], Any], *, pause: float = 0.1, **how: Any) -> bool:
        """Kill a run as soon as `reached` returns True, and release its lock.

        Return False if the run had ended before.
        """
        process = self.start(name, **how)
        try:
            until(what, lambda: reached() or not process.running, 180, pause)
            met = process.running
        finally:
            process.kill()
        self.release_lock(name)
        return met

    def inventory(self, hosts: Object, **variables: Any) -> str:
        """Write an inventory with these clusters and common variables, and return its path."""
        path = self.home / "inventory.yml"
        path.write_text(json.dumps({"kaiwudb": {"hosts": hosts, "vars": variables}}), encoding="utf-8")
        return str(path)

    def playbook(
        self, *words: str | Path, fails: bool = False, collections: Path | None = None, seconds: float = 400
    ) -> str:
        """Run ansible-playbook without a terminal, as a CI job does, and return its output.

        `fails`: whether it must fail.
        """
        done = subprocess.run(
            ["ansible-playbook", *words],
            env=self.environment(collections, PWD=str(self.home)), cwd=self.home, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=seconds, check=False,
        )  # fmt: skip
        assert bool(done.returncode) == fails, done.stdout[-3000:]
        return done.stdout

    def await_gates(self, name: str, **how: Any) -> Result:
        """Repeat check mode until no gate refuses the change.

        A new node needs tens of seconds until it has its replicas.
        """
        said = ""

        def try_check_mode() -> Result | None:
            nonlocal said
            result = self.run(name, check=True, **how)
            said, reason = result.msg, result.data.get("reason", "")
            assert not result.failed or result.data.get("gates") or reason.startswith("ranges_"), said
            return None if result.failed else result

        try:
            return until(f"{name}: no gate refuses", try_check_mode, 120, 1)
        except AssertionError as error:
            raise AssertionError(f"{error}; last: {said}\n{self.told(name)}") from error

    def await_full_replication(self, name: str) -> None:
        """Wait until every range has three replicas.

        Check mode cannot be used for that, because it does not refuse a change if a gate will soon hold by itself.
        """

        def is_fully_replicated() -> bool:
            lists = self.sql(name, "SELECT replicas FROM kwdb_internal.ranges_no_leases").splitlines()[1:]
            return bool(lists) and all(len(re.findall(r"\d+", line)) >= 3 for line in lists)

        until(f"{name}: every range has three replicas", is_fully_replicated, 120, 1)

    def told(self, name: str) -> str:
        """Return the database's ranges and the ends of its logs, for the error message of a wait that failed."""
        with suppress(AssertionError, subprocess.TimeoutExpired):
            ranges = self.sql(name, "SELECT range_id, replicas FROM kwdb_internal.ranges_no_leases")
            logs = [f"{pod}: {self.kubectl('logs', pod, '--tail=15', check=False)}" for pod in self.pods(name)]
            return "\n".join([ranges, *logs])
        return "the engine does not answer"

    # ---- reading and changing the cluster directly

    def kubectl(self, *words: str, **how: Any) -> str:
        """Run kubectl in this namespace."""
        return kubectl("--namespace", self.namespace, *words, **how)

    def create(self, item: Object) -> None:
        self.kubectl("create", "--filename=-", stdin=item)

    def patch(self, kind: str, name: str, change: Object, *words: str) -> None:
        """Merge a change into an object. Send it on stdin, because a test looks for secrets in all command lines."""
        self.kubectl("patch", kind, name, "--type=merge", "--patch-file=/dev/stdin", *words, stdin=change)

    def get(self, kind: str, name: str = "", *, selector: str = "") -> Any:
        """Return one object, or None if it does not exist. Without a name, return the list of all."""
        path = OFTEN.get(kind.removesuffix("s"))
        if path:
            found = read(path.format(self.namespace) + (f"/{name}" if name else ""), selector)
            return found if name else found["items"]
        words = ("get", kind, *([name] if name else []), f"--selector={selector}", "--ignore-not-found")
        text = self.kubectl(*words, "--output=json")
        found = json.loads(text) if text.strip() else None
        return found if name else (found or {}).get("items", [])

    def pods(self, name: str) -> dict[str, Object]:
        """Return the database pods of a cluster, by name."""
        selector = f"app.kubernetes.io/instance={name},app.kubernetes.io/component=database"
        return {pod["metadata"]["name"]: pod for pod in self.get("pods", selector=selector)}

    def uids(self, name: str) -> dict[str, str]:
        return {pod: found["metadata"]["uid"] for pod, found in self.pods(name).items()}

    def images(self, name: str) -> list[str]:
        """Return the images of the database pods, in the order of their ordinals."""
        return [pod["spec"]["containers"][0]["image"] for _name, pod in sorted(self.pods(name).items())]

    def addresses(self, service: str, without: str = "") -> list[str]:
        """Return the addresses of a Service of type NodePort for its first port, on every worker except `without`."""
        port = self.get("service", service)["spec"]["ports"][0]["nodePort"]
        return [f"{address}:{port}" for worker, address in workers().items() if worker != without]

    def secret(self, name: str) -> dict[str, str]:
        return {key: base64.b64decode(text).decode() for key, text in self.get("secret", name)["data"].items()}

    def journal(self, name: str) -> Object:
        found = self.get("configmap", f"{name}-journal")
        return json.loads(found["data"]["journal"]) if found else {}

    def claim(self, name: str, ordinal: int) -> Any:
        return self.get("persistentvolumeclaim", f"datadir-{name}-{ordinal}")

    def template_size(self, name: str) -> str:
        """Return the size in the StatefulSet's template for claims."""
        template = self.get("statefulset", name)["spec"]["volumeClaimTemplates"][0]
        return template["spec"]["resources"]["requests"]["storage"]

    def volume(self, name: str, ordinal: int) -> Object:
        """Return the volume of this ordinal, or an empty dictionary if there is none."""
        return self.get("persistentvolume", f"{self.namespace}.{name}-{ordinal}") or {}

    def kube_node_of_volume(self, name: str, ordinal: int) -> str:
        """Return the Kubernetes node that the volume of this ordinal is bound to."""
        return node_of(self.volume(name, ordinal))

    def directory(self, name: str, ordinal: int) -> str:
        """Return the directory of this ordinal's volume on its Kubernetes node."""
        return f"{self.local_path}/{self.namespace}.{name}-{ordinal}"

    def lose_disk(self, name: str, ordinal: int) -> int:
        """Move a pod's directory away, so that the pod can never start again, and return the ID of its database node.

        This does not work for pod 0, because other functions run their queries there.
        """
        lost, path = self.node_id(name, ordinal), self.directory(name, ordinal)
        on_node(self.kube_node_of_volume(name, ordinal), "mv", path, f"{path}.lost")
        self.kubectl("delete", "pod", f"{name}-{ordinal}", "--grace-period=1", "--wait=false")
        self.await_dead(name, ordinal)
        return lost

    def await_dead(self, name: str, ordinal: int) -> None:
        until(f"{name}-{ordinal} counts as dead", lambda: self.row_of(name, ordinal).get("is_live") == "false")

    def exec(self, pod: str, *argv: str, check: bool = True) -> str:
        return self.kubectl("exec", pod, "--container=kaiwudb", "--", *argv, check=check)

    def sql(self, name: str, statement: str, ordinal: int = 0) -> str:
        return self.exec(f"{name}-{ordinal}", *KWBASE, "sql", "--insecure", "--format=csv", f"--execute={statement}")

    def first_row(self, name: str, query: str) -> str:
        """Return the first row of a query as CSV."""
        return self.sql(name, query).splitlines()[1]

    def node_rows(self, name: str) -> list[dict[str, str]]:
        """Return the rows of `node status --decommission`, by column."""
        words = ("node", "status", "--decommission", "--insecure", "--format=csv")
        return list(csv.DictReader(self.exec(f"{name}-0", *KWBASE, *words, check=False).splitlines()))

    def row_of(self, name: str, ordinal: int) -> dict[str, str]:
        """Return the newest row with the pod's address, or an empty dictionary if there is none."""
        rows = [row for row in self.node_rows(name) if row["address"].startswith(f"{name}-{ordinal}.")]
        return max(rows, key=lambda row: int(row["id"]), default={})

    def node_id(self, name: str, ordinal: int) -> int:
        return int(until(f"the engine knows {name}-{ordinal}", lambda: self.row_of(name, ordinal))["id"])

    def holder(self, name: str) -> str:
        """Return who holds the cluster's lock. Empty if nobody does."""
        lease = self.get("lease", f"{name}-lock")
        return str((lease or {}).get("spec", {}).get("holderIdentity") or "")

    def release_lock(self, name: str) -> None:
        """Release the lock of a killed run. Otherwise the next run would wait 20 s, which is tested elsewhere."""
        self.patch("lease", f"{name}-lock", {"spec": {"holderIdentity": ""}})

    def ready_count(self, name: str) -> int:
        """Return the number of ready pods."""
        return sum(map(is_ready, self.pods(name).values()))

    def ready(self, name: str, count: int) -> bool:
        """Return whether exactly `count` pods are ready."""
        return self.ready_count(name) == count

    # ---- cleanup

    def clean(self) -> None:
        """Delete everything in this namespace without the collection, so that it also works after a failed test.

        Pods are deleted first and with a short grace period, because nodes that all stop at once have no quorum for
        draining.
        """
        self.kubectl("delete", "statefulsets", "--all", "--cascade=orphan", check=False)
        self.kubectl("delete", "pods", "--all", "--grace-period=1", "--wait=false", check=False)
        kubectl("delete", "namespace", self.namespace, "--timeout=60s", check=False, seconds=90)
        ours = f"--selector=kaiwudb.kubernetes/namespace={self.namespace}"
        kubectl("delete", "persistentvolumes", ours, "--wait=false", check=False)
        for account in self.home.glob(f"{self.namespace}-*.kubeconfig"):
            kubectl("delete", "clusterrole,clusterrolebinding", account.stem, check=False)
        for node in workers():
            on_node(node, "rm", "-rf", self.local_path, check=False)
            # Fails as long as another run has a directory in it.
            on_node(node, "rmdir", str(Path(self.local_path).parent), check=False)


@contextmanager
def temporary_place(home: Path, **how: Any) -> Iterator[Place]:
    """Yield a Place, and delete everything in it afterwards."""
    place = Place(home, **how)
    try:
        yield place
    finally:
        place.clean()


def workers() -> dict[str, str]:
    """Return the addresses of the Kubernetes nodes that run pods, by name.

    The name is also that of kind's container.
    """
    nodes = json.loads(kubectl("get", "nodes", "--selector=!node-role.kubernetes.io/control-plane", "--output=json"))
    return {
        node["metadata"]["name"]: item["address"]
        for node in nodes["items"]
        for item in reversed(node["status"]["addresses"])  # the first one wins
        if item["type"] == "InternalIP"
    }


def find_own_address() -> str:
    """Return the address at which pods reach this machine."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:  # sends nothing
        probe.connect((min(workers().values()), 9))
        return str(probe.getsockname()[0])


def is_ready(item: Object) -> bool:
    """Return whether a pod or a Kubernetes node has the condition Ready."""
    conditions = item.get("status", {}).get("conditions") or ()
    return any(each["type"] == "Ready" and each["status"] == "True" for each in conditions)


def on_node(node: str, *argv: str, check: bool = True) -> str:
    """Run a command on a kind node through Docker, and return its output."""
    if not shutil.which("docker"):
        return ""
    done = subprocess.run(["docker", "exec", node, *argv], capture_output=True, text=True, timeout=30, check=False)
    assert not check or done.returncode == 0, f"{node}: {' '.join(argv)}: {done.stderr}"
    return done.stdout


def start_worker(node: str) -> None:
    """Start a stopped kind node, and wait until it is ready and its pods reach the others."""
    output_of(REPO / "tests" / "lab" / "kind" / "start-worker", node, seconds=240)


def default_class() -> Object | None:
    """Return the default storage class, or None if there is none."""
    default = "storageclass.kubernetes.io/is-default-class"
    classes = json.loads(kubectl("get", "storageclasses", "--output=json"))["items"]
    return next((item for item in classes if (item["metadata"].get("annotations") or {}).get(default) == "true"), None)


def store_identity_of(obj: Object) -> Object:
    """Return the cluster and the node whose store is on a claim or volume, from its annotation. Empty without one."""
    return json.loads(obj["metadata"].get("annotations", {}).get(FINGERPRINT, "{}"))


def bind_to_node(node: str) -> Object:
    """Return the nodeAffinity of a volume on this Kubernetes node."""
    rule = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
    return {"required": {"nodeSelectorTerms": [{"matchExpressions": [rule]}]}}


def node_of(volume: Object) -> str:
    """Return the Kubernetes node that a volume is bound to."""
    return volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"][0]["matchExpressions"][0]["values"][0]
