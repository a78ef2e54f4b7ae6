# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster on the real database, whose disks can be filled, and somebody who follows what its playbooks print."""

import re
import shlex
from contextlib import contextmanager
from datetime import datetime, timezone

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client

from tests.e2e.replicas.readings import COLUMNS, TABLE, Readings
from tests.support.kind.kindlab import Process, is_ready, on_node, until, workers

NAME = "plant"
DISK_SIZE = "3G"
LOST_WRITE = "may lack the last rows"  # on KWDB 3.2.1, in all replicas of a range
WRITE_START_MODE = 'printf start >"$1"'
_LONGEST_RUN = 2400  # seconds


class Site:
    """The cluster, and the readings in it."""

    def __init__(self, place, image, seed, **options):
        self.place = place
        self.options = place.defaults | {
            "image": image,
            "anti_affinity": "preferred",
            "service_type": "NodePort",
            "cache": "128MiB",
            "durability": "sync",
            "confirm": NAME,
            "databases": [{"name": NAME, "engine": "time_series"}],
            **options,
        }
        self.excused_claims = set()  # by uid
        self.client = Client({"kubeconfig": str(place.kubeconfig)})
        self.must_play("deploy")
        self.readings = Readings(place.addresses(f"{NAME}-public"), seed)
        self.readings.execute(f"CREATE TABLE {TABLE} {COLUMNS}")
        self.await_calm()

    def build_command(self, playbook, **options):
        """Return the words of a command. A number of replicas stays in the inventory."""
        self.options |= {"replicas": options.pop("replicas")} if "replicas" in options else {}
        inventory = self.place.inventory({NAME: {f"kaiwudb_{name}": value for name, value in self.options.items()}})
        settings = [word for name, value in options.items() for word in ("-e", f"kaiwudb_{name}={value}")]
        return ["ansible-playbook", "-i", inventory, f"kaiwudb.kubernetes.{playbook}", *settings]

    def run(self, command):
        """Run a playbook. Return whether it has succeeded, and its output."""
        process = Process(command, self.place.environment(), self.place.home)
        try:
            until(f"the end of {playbook_of(command)}", lambda: not process.running, _LONGEST_RUN)
        finally:
            print(f"$ {shlex.join(command[3:])}\n{process.output}", flush=True)
            if process.running:
                process.kill()
        for pod in re.findall(r"(\S+) is damaged too: it sends no copies", process.output):
            self.excuse(pod)
        return bool(re.search(r"failed=0\b", process.output)), process.output

    def must_play(self, playbook, **options):
        has_succeeded, output = self.run(self.build_command(playbook, **options))
        assert has_succeeded, output[-3000:]
        return output

    def accept_values(self):
        accepted = {"wrong-values-accepted-until": f"{datetime.now(timezone.utc):%FT%TZ}"}
        self.place.patch("configmap", f"{NAME}-journal", {"data": accepted})

    def change_start_mode_file(self, ordinal, script):
        """Run a shell script on the pod's Kubernetes node, with the file as $1."""
        file = f"{self.place.directory(NAME, ordinal)}/kwbase.start_mode"
        on_node(self.place.kube_node_of_volume(NAME, ordinal), "sh", "-c", script, "sh", file)

    def check_replicas(self):
        """Make the check of `status` in this process, because starting Ansible would take longer than the check."""
        cluster = {"name": NAME, "namespace": self.place.namespace}
        return read_cluster_info(self.client, cluster, ModuleCall(), checks_replicas=True)["replica_check"] or {}

    def excuse(self, pod):
        """Do not wait for a pod that is drained or has lost its disk, until it is replaced."""
        self.excused_claims.add(self._read_claim_uid(pod))

    def _read_claim_uid(self, pod):
        claim = self.place.get("persistentvolumeclaim", f"datadir-{pod}")
        return claim and claim["metadata"]["uid"]

    def await_calm(self):
        """Wait until all pods are ready or excused, and each range of a time series has its replicas."""
        copies = min(3, self.options.get("replicas", 3))

        def is_calm():
            ranges = self.readings.read_placement().values()
            is_whole = all(len(nodes) >= copies and not learners for nodes, learners in ranges)
            unready = (name for name, pod in self.place.pods(NAME).items() if not is_ready(pod))
            return is_whole and all(self._read_claim_uid(pod) in self.excused_claims for pod in unready)

        until("all pods are ready and all ranges whole", is_calm, 900, 2)

    def list_pods_by_node(self):
        rows = self.readings.execute("SELECT node_id, address FROM kwdb_internal.gossip_nodes WHERE is_live")
        return {node: address.partition(".")[0] for node, address in rows}


def playbook_of(command):
    return next(word.rpartition(".")[2] for word in command if word.startswith("kaiwudb.kubernetes."))


def find_printed_repair(output):
    """Return the words of the last command that the output proposes for damaged replicas; None if there is none."""
    commands = re.findall(r"(?:To repair this|No sound replica).*?:\s+(ansible-playbook [^\n\"]*)", output, re.DOTALL)
    return shlex.split(commands[-1]) if commands else None


@contextmanager
def small_disks(place):
    """Give each worker a file system of its own for the volumes."""
    mount = f'mkdir -p "$1" && mount -t tmpfs -o size={DISK_SIZE} disk "$1"'
    for worker in workers():
        on_node(worker, "sh", "-c", mount, "sh", place.local_path)
    try:
        yield
    finally:
        for worker in workers():
            on_node(worker, "umount", "--lazy", place.local_path, check=False)
