# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The machines of the cloud, and an autoscaler that starts them for pods that wait."""

import threading
import time
from collections import Counter

from tests.e2e.cloud.zonal_disks import ZONE
from tests.support.background import output_of
from tests.support.kind.kindlab import REPO, kubectl, node_of, read

BOOT_SECONDS = 35  # longer than a run waits for a pod without a word of the autoscaler
BOOTING = "cloud.test/booting"


def power_on(*names):
    output_of(REPO / "tests" / "lab" / "kind" / "start-worker", *names, seconds=600)


class Machines:
    """The workers. One that is off has no Node object and no running container."""

    def __init__(self):
        self.nodes = {node["metadata"]["name"]: node for node in read("/api/v1/nodes", ZONE)["items"]}
        self.zones = {name: node["metadata"]["labels"][ZONE] for name, node in self.nodes.items()}
        self.off = set()
        self._ordered = {}  # machine: the time at which it starts
        self._answered = set()  # uids of pods
        self._lock = threading.Lock()

    def keep_only(self, count):
        """Let this number of machines run, evenly spread over the zones."""
        with self._lock:
            wanted = set(sorted(self.nodes)[:count])
            self._ordered.clear()
            self._start(wanted & self.off)
            if surplus := self.nodes.keys() - wanted - self.off:
                output_of("docker", "stop", *surplus)
                kubectl("delete", "nodes", *surplus)
                self.off |= surplus

    def _start(self, names):
        """Start machines. They keep their ranges of addresses, and get no pods until these are routed."""
        if not names:
            return
        for name in names:
            node = self.nodes[name]
            metadata = {"name": name, "labels": node["metadata"]["labels"]}
            spec = {**node["spec"], "taints": [{"key": BOOTING, "effect": "NoSchedule"}]}
            kubectl(
                "create", "--filename=-", stdin={"apiVersion": "v1", "kind": "Node", "metadata": metadata, "spec": spec}
            )
        power_on(*names)
        kubectl("taint", "nodes", *names, f"{BOOTING}-")
        self.off -= names

    def scale_up(self):
        """Order a machine for each pod that the scheduler cannot place, and start those that are due."""
        with self._lock:
            for pod in read("/api/v1/pods")["items"]:
                reasons = [condition.get("reason") for condition in pod["status"].get("conditions", ())]
                if "Unschedulable" in reasons and pod["metadata"]["uid"] not in self._answered:
                    self._answered.add(pod["metadata"]["uid"])
                    self._order_machine(pod)
            due = {name for name, start in self._ordered.items() if start <= time.monotonic()}
            self._start(due)
            self._ordered = {name: start for name, start in self._ordered.items() if name not in due}

    def _order_machine(self, pod):
        labels = pod["spec"].get("nodeSelector", {}) | read_zone_of_volume(pod)
        spare = self.off - self._ordered.keys()
        fitting = [name for name in sorted(spare) if labels.items() <= self.nodes[name]["metadata"]["labels"].items()]
        if not fitting:
            write_event(pod, "NotTriggerScaleUp", "pod didn't trigger scale-up: no node group has a machine for it")
            return
        sizes = Counter(zone for name, zone in self.zones.items() if name not in spare)
        machine = min(fitting, key=lambda name: sizes[self.zones[name]])
        self._ordered[machine] = time.monotonic() + BOOT_SECONDS
        zone = self.zones[machine]
        write_event(
            pod, "TriggeredScaleUp", f"pod triggered scale-up: [{{{zone} {sizes[zone]}->{sizes[zone] + 1} (max: 2)}}]"
        )


def read_zone_of_volume(pod):
    """Return the label that a machine needs for the pod's volume; nothing if it has none yet."""
    claims = [volume.get("persistentVolumeClaim", {}).get("claimName") for volume in pod["spec"].get("volumes", ())]
    for volume in read("/api/v1/persistentvolumes")["items"]:
        claim = volume["spec"]["claimRef"]
        is_own = claim["namespace"] == pod["metadata"]["namespace"] and claim["name"] in claims
        if is_own and volume["status"]["phase"] == "Bound":
            return {ZONE: node_of(volume)}
    return {}


def write_event(pod, reason, message):
    subject = {key: pod["metadata"][key] for key in ("name", "namespace", "uid")}
    event = {
        "apiVersion": "v1", "kind": "Event", "metadata": {"generateName": "scale-up-", "namespace": subject["namespace"]},
        "involvedObject": {"kind": "Pod", **subject}, "reason": reason, "message": message, "type": "Normal",
        "source": {"component": "cluster-autoscaler"},
    }  # fmt: skip
    kubectl("create", "--filename=-", stdin=event, check=False)  # its namespace may be ending
