# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""An empty SnapshotWorld with a storage driver that has VolumeSnapshots, and the faults of real drivers."""

from __future__ import annotations

import re
from copy import deepcopy
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.volumes import DRIVER
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import storage_class, volume
from tests.support.cluster.fakes import Clock, finished_status
from tests.support.cluster.snapshot_world import Copy, SnapshotWorld
from tests.support.cluster.world import NAMES, Object

NAME = "disks.test"


class CsiWorld(SnapshotWorld):
    """Restores a snapshot only at its own size. Fails if pods run on volumes of different moments."""

    def __init__(self, clock: Clock) -> None:
        self.has_controller = self.can_restore = self.can_expand = self.has_quota_for_probes = True
        self.upload_seconds = self.volume_seconds = 0.0
        self.upload_error = ""
        self.born: dict[str, float] = {}  # by uid
        self.contents: dict[str, Copy] = {}  # of VolumeSnapshots, and of first volumes that no pod uses
        self.first_volume = ""  # of ordinal 0 when pods last ran
        super().__init__(clock, empty=True)
        self.provisions = True
        self.put(
            {**storage_class("standard", NAME, default=True), "kind": "StorageClass", "allowVolumeExpansion": True}
        )
        self.add_snapshot_class("usual")

    def add_snapshot_class(self, name: str, policy: str = "Delete") -> None:
        self.put({"kind": "VolumeSnapshotClass", "metadata": {"name": name}, "driver": NAME, "deletionPolicy": policy})

    def all_of(self, kind: str) -> dict[str, Object]:
        return {name: item for (each, name), item in self.objects.items() if each == kind}

    def _age(self, item: Object) -> float:
        return self.clock.now - self.born.setdefault(item["metadata"]["uid"], self.clock.now)

    def _volume(self, ordinal: int) -> Object | None:
        claim = self.objects.get(("PersistentVolumeClaim", NAMES.claim_name(ordinal)))
        return self.objects.get(("PersistentVolume", claim["spec"].get("volumeName"))) if claim else None

    def _present_content(self) -> Copy:
        return Copy(self.releases.get(0, ""), set(self.rows), dict(self.settings))

    def _provision_volumes(self, _replicas: int) -> None:
        for pod in self._database_pods():
            pod["spec"]["volumes"] = [{"persistentVolumeClaim": {"claimName": f"datadir-{pod['metadata']['name']}"}}]
        claims = self.all_of("PersistentVolumeClaim")
        for name, claim in claims.items():
            if not claim["spec"].get("volumeName", "").startswith("pvc-"):
                self._provision(name, claim)
        uids = {claim["metadata"]["uid"] for claim in claims.values()}
        for name, item in self.all_of("PersistentVolume").items():
            if (
                item["spec"]["claimRef"]["uid"] not in uids
                and item["spec"]["persistentVolumeReclaimPolicy"] == "Delete"
            ):
                self._remove("PersistentVolume", name)
        for name, item in self.all_of("VolumeSnapshot").items():
            if self.has_controller:
                self.contents.setdefault(name, self._present_content())
                is_ready = self._age(item) >= self.upload_seconds
                item["status"] = {
                    "creationTime": "now",
                    "readyToUse": is_ready,
                    "error": {"message": self.upload_error},
                }

    def _provision(self, name: str, claim: Object) -> None:
        body, uid = claim["spec"], claim["metadata"]["uid"]
        body.pop("volumeName", None)
        body.setdefault("storageClassName", "standard")
        claim["metadata"].setdefault("annotations", {})[DRIVER] = NAME
        claim["status"] = {"phase": "Pending"}
        size = body["resources"]["requests"]["storage"]
        if self._age(claim) < self.volume_seconds or body["storageClassName"] == "broken":
            return
        if source := body.get("dataSource", {}).get("name", ""):
            if not self.can_restore or f'"{size}"' not in str(self["VolumeSnapshot/" + source]["metadata"]):
                return
            self.contents[f"pvc-{uid}"] = deepcopy(self.contents[source])
        ordinal = int(re.findall(r"\d+", name)[0])
        made = volume(ordinal, f"w{ordinal + 1}", uid=uid)
        annotations = {"pv.kubernetes.io/provisioned-by": NAME, "moment": source[len("datadir-kw-0") :]}
        made["metadata"] = {"name": f"pvc-{uid}", "annotations": annotations, "creationTimestamp": f"{self.version:09}"}
        made["spec"].update(persistentVolumeReclaimPolicy="Delete", storageClassName=body["storageClassName"])
        body["volumeName"] = self.put(made)["metadata"]["name"]

    def _bind_volumes(self) -> None:
        for name, claim in self.all_of("PersistentVolumeClaim").items():
            item = self.objects.get(("PersistentVolume", claim["spec"].get("volumeName")))
            if item and item["spec"]["claimRef"]["uid"] == claim["metadata"]["uid"]:
                item["spec"]["claimRef"]["name"] = name
                if self.can_expand or name.endswith(".probe"):
                    item["spec"]["capacity"] = dict(claim["spec"]["resources"]["requests"])
                claim["status"] = {"phase": "Bound", "capacity": item["spec"]["capacity"]}

    def _update_engine(self) -> None:
        used = [self._volume(int(pod["metadata"]["name"][-1])) for pod in self._running_pods()]
        assert len({item["metadata"]["annotations"]["moment"] for item in used}) <= 1, "a pod runs on a mixture"
        if used and (first := self._volume(0)["metadata"]["name"]) != self.first_volume:
            self.contents[self.first_volume] = self._present_content()
            content = self.contents.pop(first) if self.first_volume else self._present_content()
            self.first_volume, self.rows, self.settings = first, content.rows, content.settings
            self.releases = dict.fromkeys(range(3), content.release)
        super()._update_engine()

    def on_create(self, obj: Object) -> Object:
        is_probe = obj["kind"] == "PersistentVolumeClaim" and obj["metadata"]["name"].endswith(".probe")
        if is_probe and not self.has_quota_for_probes:
            raise KubeError(403, "Forbidden", "exceeded quota: storage")
        return super().on_create(obj)

    def _run_helper_pod(self, pod: Object) -> Object:
        claim = pod["spec"]["volumes"][0]["persistentVolumeClaim"]["claimName"]
        if self["PersistentVolumeClaim/" + claim]["status"]["phase"] != "Bound":
            return {"phase": "Pending"}
        return finished_status() if claim.endswith(".probe") else super()._run_helper_pod(pod)

    def _find_object(self, kind: str, name: str) -> Object | None:
        item = super()._find_object(kind, name)
        if item and kind == "Pod" and ".volume-" in name and item["status"]["phase"] == "Pending":
            item["status"] = self._run_helper_pod(item)
        return item

    def events(self, _namespace: str, name: str) -> Any:
        failure = {"type": "Warning", "reason": "ProvisioningFailed", "message": "the pool is busy"}
        return [failure] if name.startswith("datadir-") else []
