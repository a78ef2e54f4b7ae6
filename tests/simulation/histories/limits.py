# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A site that cannot fulfil every wish, and whose machines and disks fail."""

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context import unready_pods
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import ordinal_in_name
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.lost_node import SELECTED_NODE
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.volumes import kube_node_of

from tests.simulation.histories.simulation import Sandbox, SimulatedSite
from tests.support.cluster.factories import kube_node, volume
from tests.support.cluster.living_world import BROKEN
from tests.support.cluster.world import NAMES, UNSCHEDULABLE

MACHINES = 5
MISSING_IMAGE = "registry.example.com/kwdb:3.2.2"
# Values with which no pod serves.
IMPOSSIBLE = {
    "replicas": [MACHINES + 1],
    "image": [BROKEN, MISSING_IMAGE],
    "env": [{"CRASH": "yes"}],
    "memory": ["1Ti"],
    "node_selector": [{"planet": "mars"}],
}
DAMAGE_LOG = "F270104 10:00:00.000000 1 server.go:1  Corruption: block checksum mismatch"
CRASH_LOG = "F270104 10:00:00.000000 1 start.go:1  cannot start with this configuration"


def _build_waiting_status(container, reason):
    state = {"waiting": {"reason": reason, "message": "back-off"}}
    return [{"name": container["name"], "image": container["image"], "restartCount": 5, "state": state}]


class LimitedSandbox(Sandbox):
    """Its scheduler, registry and database refuse the values in IMPOSSIBLE. `lost` has machines that never return."""

    def __init__(self, clock):
        self.lost = set()
        self.spare_machines = ["w6", "w7", "w8"]
        super().__init__(clock)

    def list_machines(self):
        return sorted(name for kind, name in self.objects if kind == "Node")

    def list_dead_machines(self):
        return [name for name in self.list_machines() if not self._is_node_ready(name)]

    def is_cordoned(self, machine):
        return self["Node/" + machine]["spec"].get("unschedulable")

    def list_usable_machines(self):
        return [name for name in self.list_machines() if self._is_node_ready(name) and not self.is_cordoned(name)]

    def machine_of(self, ordinal):
        return kube_node_of(self._volume(ordinal) or {"spec": {}})

    def revive_machine(self, name):
        self["Node/" + name]["status"]["conditions"][0]["status"] = "True"
        self.settle()

    def uncordon(self, name):
        self["Node/" + name]["spec"].pop("unschedulable", None)
        self.settle()

    def empty_directory(self, directory):
        self.stores.pop(directory, None)
        self.beside.pop(directory, None)
        self.crashing.discard(directory)

    def add_machine(self):
        name = self.spare_machines.pop(0)
        labels = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux"}
        self.put(kube_node(name, zone="a", **labels))
        self.settle()

    def do_all_pods_serve(self):
        return self.replicas and all(map(self.node_id_on, range(self.replicas)))

    def _run_kubelets(self):
        """Also collect the deleted pods of deleted Nodes, as Kubernetes does."""
        super()._run_kubelets()
        for pod in self._database_pods():
            if "deletionTimestamp" in pod["metadata"] and not self.has(f"Node/{pod['spec'].get('nodeName')}"):
                self._remove("Pod", pod["metadata"]["name"])

    def list_lost_ranges(self):
        """Return the ranges of which intact stores have no majority, and so may lack acknowledged rows."""
        intact = {
            node
            for directory, node in self.stores.items()
            if directory not in self.crashing and directory.partition(":")[0] not in self.lost
        }
        return [number for number, nodes in self.ranges.items() if len(nodes & intact) * 2 <= len(nodes)]

    def _resolve(self, kind, name):
        """Return the name under which the simulation keeps the volume of a storage class."""
        is_provisioned = kind == "PersistentVolume" and name.startswith("pvc-")
        return NAMES.volume_name(ordinal_in_name(name)) if is_provisioned else name

    def get(self, kind, name, namespace=None):
        return super().get(kind, self._resolve(kind, name), namespace)

    def patch(self, kind, name, namespace, body, **options):
        return super().patch(kind, self._resolve(kind, name), namespace, body, **options)

    def _explain_why_no_machine_fits(self, pod):
        machine = self.machine_of(ordinal_in_name(pod["metadata"]["name"]))
        if machine and machine not in self.list_usable_machines():
            return "node(s) had volume node affinity conflict"
        template = self.templates[int(pod["metadata"]["labels"]["controller-revision-hash"][1:]) - 1]["spec"]
        if "planet" in template.get("nodeSelector", ()):
            return "node(s) didn't match Pod's node affinity/selector"
        requests = template["containers"][0].get("resources", {}).get("requests", {})
        return "Insufficient memory" if requests.get("memory") in IMPOSSIBLE["memory"] else ""

    def _schedule_pods(self):
        unfit = {}
        for pod in self._database_pods():
            if not pod["spec"].get("nodeName") and (why := self._explain_why_no_machine_fits(pod)):
                pod["status"]["conditions"] = [{**UNSCHEDULABLE, "message": f"0/{MACHINES} nodes are available: {why}"}]
                key = "Pod", pod["metadata"]["name"]
                unfit[key] = self.objects.pop(key)
        super()._schedule_pods()
        self.objects.update(unfit)

    def _provision_volumes(self, replicas):
        for ordinal in range(replicas):
            uid = self["PersistentVolumeClaim/" + NAMES.claim_name(ordinal)]["metadata"]["uid"]
            if old := self._volume(ordinal):
                if old["spec"]["claimRef"].get("uid") == uid:
                    continue
                self.stores.pop(self._directory(old), None)
                self._remove("PersistentVolume", old["metadata"]["name"])
            taken = set(map(self.machine_of, range(replicas)))
            if free := [name for name in self.list_usable_machines() if name not in taken]:
                new = volume(ordinal, free[-1], uid=uid)
                new["metadata"]["labels"] = {}
                self.crashing.discard(self._directory(new))
                self.put(new)
                metadata = self["PersistentVolumeClaim/" + NAMES.claim_name(ordinal)]["metadata"]
                metadata.setdefault("annotations", {})[SELECTED_NODE] = free[-1]
            elif pod := self._pod(ordinal):
                why = f"0/{MACHINES} nodes are available: node(s) didn't match pod anti-affinity rules"
                pod["status"]["conditions"] = [{**UNSCHEDULABLE, "message": why}]

    def _cannot_serve(self, pod, directory):
        container = pod["spec"]["containers"][0]
        if container["image"] == MISSING_IMAGE:
            pod["status"].update(phase="Pending", containerStatuses=_build_waiting_status(container, "ErrImagePull"))
            return True
        if directory in self.crashing or any(item["name"] == "CRASH" for item in container.get("env", ())):
            pod["status"]["containerStatuses"] = _build_waiting_status(container, "CrashLoopBackOff")
            return True
        return super()._cannot_serve(pod, directory)

    def on_create(self, obj):
        container = (obj.get("spec", {}).get("containers") or [{}])[0]
        if container.get("image") != MISSING_IMAGE:
            return super().on_create(obj)
        status = {"phase": "Pending", "containerStatuses": _build_waiting_status(container, "ErrImagePull")}
        return {**obj, "status": status}

    def events(self, namespace, name):
        """Also tell of the missing pods, which only a quota can prevent."""
        missing = [NAMES.pod_name(ordinal) for ordinal in range(self.replicas) if not self._pod(ordinal)]
        texts = [f"create Pod {pod} in StatefulSet {name} failed error: exceeded quota: team" for pod in missing]
        failures = [{"reason": "FailedCreate", "message": text} for text in texts if name == NAMES.name]
        return [*super().events(namespace, name), *failures]

    def watch(self, *arguments, timeout, **options):
        """Let waits take few polls."""
        return super().watch(*arguments, timeout=max(timeout, 6), **options)

    def logs(self, namespace, pod, *container, **options):
        live = self.objects.get(("Pod", pod))
        if (
            live not in self._database_pods()
            or not live["spec"].get("nodeName")
            or self.node_id_on(ordinal_in_name(pod))
        ):
            return super().logs(namespace, pod, *container, **options)
        return DAMAGE_LOG if self.mounted.get(live["metadata"]["uid"]) in self.crashing else CRASH_LOG


class LimitedSite(SimulatedSite):
    def __init__(self):
        super().__init__()
        self._patch.setattr(unready_pods, "_ask_why_not_ready", lambda *_arguments: b"")

    def create_client(self):
        return LimitedSandbox(self.clock)
