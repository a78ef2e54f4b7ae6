# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A LivingWorld in which anybody may delete anything, and whose storage class erases the volumes of deleted claims."""

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import ordinal_in_name

from tests.support.cluster.factories import ID, NAMES, volume
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.world import DELETED_AT

POLICY = "persistentVolumeReclaimPolicy"


class AccidentWorld(LivingWorld):
    """Knows which stores have the rows. A single node on an empty store starts a new database, as the real one does."""

    def __init__(self, clock, *, provisions):
        self.with_rows = set()  # directories
        self.newest_image = {}  # by directory
        self.needed_copies = 0
        self.provisions = False
        super().__init__(clock, empty=True)
        self.provisions = provisions
        self.series = ["meters"]

    def write_rows(self):
        self.with_rows = set(self.stores)
        self.needed_copies = len(self.stores) // 2 + 1

    def serves_rows(self):
        serving = [pod for pod in self._database_pods() if self.node_id_on(ordinal_in_name(pod["metadata"]["name"]))]
        directories = {self.mounted.get(pod["metadata"]["uid"]) for pod in serving}
        return len(directories & self.with_rows) >= self.needed_copies

    def delete_with_dependents(self, kind, name):
        doomed = [(kind, name)]
        if kind == "StatefulSet":
            doomed += [("Pod", pod["metadata"]["name"]) for pod in self._database_pods()]
        if kind == "Namespace":
            doomed += [key for key, item in self.objects.items() if item["metadata"].get("namespace") == name]
        for key in doomed:
            if key in self.objects:
                self._delete_object(*key, None)

    def put(self, item):
        name = item["metadata"]["name"]
        if self.needed_copies and item is self.blueprints["PersistentVolumeClaim"].get(name):
            pod = self._pod(ordinal_in_name(name))
            if pod and pod["spec"].get("nodeName"):  # the controller creates claims only for pods that are to start
                return item
        return super().put(item)

    def _volume(self, ordinal):
        if not self.provisions:
            return super()._volume(ordinal)
        claim = self.objects.get(("PersistentVolumeClaim", NAMES.claim_name(ordinal)), {"spec": {}})
        return self.objects.get(("PersistentVolume", claim["spec"].get("volumeName")))

    def _provision_volumes(self, replicas):
        for ordinal in range(replicas):
            claim = self.objects.get(("PersistentVolumeClaim", NAMES.claim_name(ordinal)))
            if claim and not claim["spec"].get("volumeName"):
                name = f"pvc-{claim['metadata']['uid']}"
                new = volume(ordinal, uid=claim["metadata"]["uid"])
                new["metadata"] = {"name": name}
                new["spec"].update({POLICY: "Delete", "local": {"path": name}})
                claim["spec"]["volumeName"] = name
                self.put(new)

    def _run_finalizers(self):
        for (kind, name), item in list(self.objects.items()):
            if item["metadata"].get("deletionTimestamp") and item["metadata"].get("finalizers") == []:
                self._remove(kind, name)
        claims = {item["metadata"]["uid"] for key, item in self.objects.items() if key[0] == "PersistentVolumeClaim"}
        for item in self.objects.values():
            if item.get("spec", {}).get(POLICY) == "Delete" and item["spec"]["claimRef"]["uid"] not in claims:
                item["metadata"]["deletionTimestamp"] = DELETED_AT
                self.stores.pop(self._directory(item), None)
                self.with_rows.discard(self._directory(item))
        super()._run_finalizers()

    def _schedule_pods(self):
        for ordinal in range(self.replicas):
            claim = self.objects.get(("PersistentVolumeClaim", NAMES.claim_name(ordinal)))
            local = self._volume(ordinal)
            if claim and local and local["spec"]["claimRef"].get("uid") in (None, claim["metadata"]["uid"]):
                claim["spec"]["volumeName"] = local["metadata"]["name"]
            # A volume that is being deleted stays usable as long as its claim exists.
            if claim and local and claim["spec"].get("volumeName") and local["metadata"].pop("deletionTimestamp", ""):
                super()._schedule_pods()
                local["metadata"]["deletionTimestamp"] = DELETED_AT
        super()._schedule_pods()

    def _cannot_serve(self, pod, directory):
        image = pod["spec"]["containers"][0]["image"]
        if image < self.newest_image.get(directory, image):
            self.with_rows.discard(directory)
        self.newest_image[directory] = max(image, self.newest_image.get(directory, image))
        if self.replicas == 1 and directory not in self.stores:
            self._begin_new_database()
            self.initialized = True
            self.ranges = {1: {1}}
            self.zone = 1
        elif self.engine and not self.stores:
            self._begin_new_database()
        elif self.cluster_id == ID and len(self.stores.keys() & self.newest_image) < self.needed_copies:
            return True
        return super()._cannot_serve(pod, directory)

    def _begin_new_database(self):
        if self.engine:
            self.cluster_id = f"successor-{self.version}"
        self.initialized = False
        self.engine = {}
        self.ranges = {}
        self.next_id = 1
