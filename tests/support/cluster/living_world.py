# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A World with a StatefulSet controller that creates pods from templates, revision by revision.

Its state can be saved as data, and continued later.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult, KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.resources import KINDS

from tests.support.cluster.factories import claim, pod, storage_class, volume
from tests.support.cluster.fakes import Clock, copied, finished_status
from tests.support.cluster.world import NAMES, World

Object = dict[str, Any]
BROKEN = "kwdb/kwdb:3.2.9"  # an image that reports its version, but whose database crashes
# While devices write, nodes of the first release crash beside one of the second.
BEFORE_NEW_ROWS, NEW_ROWS = "kwdb/kwdb:3.2.1", "kwdb/kwdb:3.2.2"
# The attributes that are saved with the objects. The fixtures of releases contain these names: do not rename them.
KEPT = (
    "replicas", "version", "next_id", "beside", "settings", "stores", "modeless", "engine", "zone", "archived", "crashing", "stuck", "forgotten", "ranges",
    "templates", "spec", "initialized", "provisions",
)  # fmt: skip


class LivingWorld(World):
    """A World with a complete StatefulSet controller.

    Attributes: `templates` has all templates of the StatefulSet, of which revision rN is the Nth. `spec` is that of
    the StatefulSet when its controller last saw it. `provisions` says whether a storage class creates the volumes,
    which the collection cannot see then. `rights` has the rights of the account, as `GROUP/RESOURCE VERB`; None means
    all.
    """

    def __init__(self, clock: Clock, replicas: int = 3, workers: int = 5, *, empty: bool = False) -> None:
        self.templates: list[Object] = []
        self.spec: Object = {}
        self.initialized, self.provisions = True, False
        self.rights: set[str] | None = None
        self.domain = "cluster.local"
        self.devices_write = False
        self.failing_pod: tuple[str, str] | None = None  # its name, and the image with which it crashes
        self.poisoned: set[str] = set()  # uids of pods that crash because of rows of a newer release
        self.builds: dict[str, str] = {}  # image -> its build, if its tag does not tell
        super().__init__(clock, replicas, workers)
        if empty:
            self.objects = {key: item for key, item in self.objects.items() if key[0] in ("Node", "Namespace")}
            self.replicas, self.next_id, self.initialized = 0, 1, False
            self.stores, self.engine, self.ranges = {}, {}, {}
        self.settings["version"] = "20.1-3"  # the cluster version
        self.settle()

    # ---- saving and restoring

    def state(self) -> dict[str, Any]:
        """Return everything that remains when a run is killed."""
        kept = {name: getattr(self, name) for name in KEPT}
        objects = {"/".join(key): item for key, item in self.objects.items()}
        return copied({"now": self.clock.now, "objects": objects, **kept})

    @classmethod
    def from_state(cls, clock: Clock, state: Mapping[str, Any]) -> LivingWorld:
        """Create a world from a saved state."""
        world = cls(clock)
        saved = copied(dict(state))
        clock.now = saved.pop("now")
        world.objects = {tuple(name.split("/", 1)): item for name, item in saved.pop("objects").items()}  # type: ignore[misc]
        # JSON does not support sets, or numbers as keys.
        saved["engine"] = {int(number): row for number, row in saved["engine"].items()}
        saved["ranges"] = {int(number): set(ids) for number, ids in saved["ranges"].items()}
        saved["archived"] = set(map(tuple, saved["archived"]))
        saved |= {name: set(saved[name]) for name in ("crashing", "stuck", "forgotten")}
        for name, value in saved.items():
            setattr(world, name, value)
        world.cluster_id = world.journal.cluster_id or world.cluster_id
        return world

    def uids(self) -> dict[str, str]:
        """Return the uids of the pods. A pod with another uid was restarted."""
        return {item["metadata"]["name"]: item["metadata"]["uid"] for item in self._database_pods()}

    def images(self) -> set[str]:
        """Return the images of the pods."""
        return {item["spec"]["containers"][0]["image"] for item in self._database_pods()}

    # ---- the StatefulSet's controller

    def _reconcile_statefulset(self) -> None:
        live = self.objects.get(("StatefulSet", "kw"))
        if live is None:
            return
        self._observe_statefulset(live)
        partition = (live["spec"]["updateStrategy"].get("rollingUpdate") or {}).get("partition") or 0
        for ordinal in range(live["spec"]["replicas"]):
            revision = live["status"]["updateRevision" if ordinal >= partition else "currentRevision"]
            image = self.templates[int(revision[1:]) - 1]["spec"]["containers"][0]["image"]
            self.blueprints["Pod"][NAMES.pod_name(ordinal)] = pod(ordinal, image=image, revision=revision)  # type: ignore[index]
            self.blueprints["PersistentVolumeClaim"].setdefault(NAMES.claim_name(ordinal), claim(ordinal))  # type: ignore[attr-defined]
            if self.provisions:
                requested = copied(live["spec"]["volumeClaimTemplates"][0]["spec"])
                self.blueprints["PersistentVolumeClaim"][NAMES.claim_name(ordinal)]["spec"].update(requested)  # type: ignore[index]
        super()._reconcile_statefulset()
        if self.provisions:
            self._provision_volumes(live["spec"]["replicas"])
        self._roll_next_pod(live, partition)

    def _provision_volumes(self, replicas: int) -> None:
        """Create a volume for each new claim. Delete the volume and the store of a claim that was replaced."""
        taken = {item["spec"].get("nodeName") for item in self._database_pods()}
        free = sorted(name for kind, name in self.objects if kind == "Node" and name not in taken)
        for ordinal in range(replicas):
            uid = self["PersistentVolumeClaim/" + NAMES.claim_name(ordinal)]["metadata"]["uid"]
            old = self._volume(ordinal)
            if old is not None and old["spec"]["claimRef"].get("uid") == uid:
                continue
            if old is not None:
                self.stores.pop(self._directory(old), None)
            new = volume(ordinal, free.pop(), uid=uid)
            new["metadata"]["labels"] = {}
            self.put(new)

    def _observe_statefulset(self, live: Object) -> None:
        """Give a changed StatefulSet a new generation, and the revision of its template."""
        if live["spec"] != self.spec or "generation" not in live["metadata"]:
            self.spec = copied(live["spec"])
            self.version += 1
            live["metadata"]["generation"] = live["metadata"].get("generation", 0) + 1
        if live["spec"]["template"] not in self.templates:
            self.templates.append(copied(live["spec"]["template"]))
        newest = f"r{self.templates.index(live['spec']['template']) + 1}"
        status = live.setdefault("status", {"currentRevision": newest})
        status.update(observedGeneration=live["metadata"]["generation"], updateRevision=newest)
        pods = [self._pod(ordinal) for ordinal in range(live["spec"]["replicas"])]
        if all(item and _revision(item) == newest and _is_ready(item) for item in pods):
            status["currentRevision"] = newest

    def _roll_next_pod(self, live: Object, partition: int) -> None:
        """Delete the next pod of an old revision, from the highest ordinal down. Wait while a higher one is down.

        With the update strategy OnDelete, delete none.
        """
        if live["spec"]["updateStrategy"]["type"] == "OnDelete":
            return
        for ordinal in reversed(range(partition, live["spec"]["replicas"])):
            item = self._pod(ordinal)
            if item is None or "deletionTimestamp" in item["metadata"]:
                return
            if _revision(item) != live["status"]["updateRevision"]:
                self.version += 1
                item["metadata"]["deletionTimestamp"] = "2026-11-23T10:00:00Z"
                return
            if not _is_ready(item):
                return

    # ---- the engine

    def _cannot_serve(self, pod: Object, directory: str) -> bool:
        image, uid = pod["spec"]["containers"][0]["image"], pod["metadata"]["uid"]
        if self.devices_write and image == BEFORE_NEW_ROWS and NEW_ROWS in self.images():
            self.poisoned.add(uid)
        broken = image == BROKEN or uid in self.poisoned or (pod["metadata"]["name"], image) == self.failing_pod
        if broken:
            state = {"waiting": {"reason": "CrashLoopBackOff", "message": "back-off restarting failed container"}}
            crashed = {"name": "kaiwudb", "image": image, "restartCount": 5, "state": state}
            pod["status"]["containerStatuses"] = [crashed]
        lacks_majority = len(self.poisoned.intersection(self.uids().values())) * 2 >= self.replicas
        return broken or lacks_majority or not self.initialized or super()._cannot_serve(pod, directory)

    def _build_version(self, ordinal: int) -> str:
        item = self._pod(ordinal)
        image = item["spec"]["containers"][0]["image"] if item else BEFORE_NEW_ROWS
        return self.builds.get(image) or "V" + image.rpartition(":")[2]

    def _answer_sql(self, statement: str, number: int) -> str:
        if "node_executable_version" in statement:
            return f"v\n{self.settings['version']}\n"
        if "preserve_downgrade_option" not in statement:
            return super()._answer_sql(statement, number)
        if not statement.startswith("SHOW"):
            self.settings["held"] = statement.partition(" = ")[2].strip("'")
            return "SET CLUSTER SETTING\n"
        return f"cluster.preserve_downgrade_option\n{self.settings.get('held') or chr(34) * 2}\n"

    def exec(self, namespace: str, pod: str, container: str, argv: Sequence[str], *, timeout: float) -> ExecResult:
        self._authorize("create", "pods/exec")
        if argv[4:] == ["cat", "/etc/resolv.conf"]:
            domains = f"{namespace}.svc.{self.domain} svc.{self.domain} {self.domain}"
            return ExecResult(0, f"search {domains}\nnameserver 10.96.0.10\n", "")
        if argv[5] != "init":
            return super().exec(namespace, pod, container, argv, timeout=timeout)
        self._begin_request("execs", "init")
        if ("Pod", pod) not in self.objects or not self["Pod/" + pod]["spec"].get("nodeName"):
            raise KubeError(404, "NotFound", f"pod {pod} does not run")
        if self.initialized:
            return ExecResult(1, "", "cluster has already been initialized")
        self.initialized = True
        self.settle()
        self.ranges = {number: {1, 2, 3} for number in range(1, 7)}
        self._finish_request()
        return ExecResult(0, "Cluster successfully initialized\n", "")

    # ---- the API server, with the account's rights

    def _authorize(self, verb: str, kind: str) -> None:
        if self.rights is None:
            return
        resource = f"/{kind}" if "/" in kind else f"{KINDS[kind].group}/{KINDS[kind].plural}"
        if f"{resource} {verb}" not in self.rights:
            raise KubeError(403, "Forbidden", f"{resource} may not be used", verb, resource)

    def can_i(self, verb: str, resource: str, group: str = "", *scope: Any) -> bool:
        is_granted = self.rights is None or f"{group}/{resource} {verb}" in self.rights
        return super().can_i(verb, resource, group, *scope) and is_granted

    def list(self, kind: str, namespace: str | None = None, labels: Any = None, **options: Any) -> tuple[Any, str]:
        found, version = super().list(kind, namespace, labels, **options)
        if kind == "StorageClass" and self.provisions and not found:  # saved states have no StorageClass
            found = [storage_class("standard", "disks.test", default=True)]
        return found, version

    def on_create(self, obj: Object) -> Object:
        containers = obj.get("spec", {}).get("containers") or [{}]
        if containers[0].get("name") != "pull":
            return super().on_create(obj)
        if build := self.builds.get(containers[0]["image"]):
            self.pod_logs[obj["metadata"]["name"]] = f"KaiwuDB Version:  {build}\n"
        return {**obj, "status": finished_status(container="pull")}

    def apply(self, obj: Object, *, dry_run: bool = False) -> Object:
        """Apply an object. A StatefulSet keeps its status, generation and the annotations of other managers."""
        live = self.objects.get((obj["kind"], obj["metadata"]["name"])) if obj["kind"] == "StatefulSet" else None
        if live is not None:
            annotations = {**live["metadata"].get("annotations", {}), **obj["metadata"].get("annotations", {})}
            obj = {**live, **obj, "metadata": {**live["metadata"], **obj["metadata"], "annotations": annotations}}
        return super().apply(obj, dry_run=dry_run)


def as_if_connected(run_query: Callable[..., Any]) -> Callable[..., Any]:
    """Return a replacement for `QueryRunner.__call__` in a world without SQL connections.

    Statements that only change something succeed. Queries go to the engine's command line.
    """

    def answer(self: Any, statement: str, arguments: Any = None) -> Any:
        only_changes = statement.split()[0] in ("CREATE", "ALTER", "GRANT", "SET")
        return [] if only_changes else run_query(self, statement, arguments)

    return answer


def _revision(item: Object) -> Any:
    return item["metadata"]["labels"].get("controller-revision-hash")


def _is_ready(item: Object) -> bool:
    return ("Ready", "True") in [(entry["type"], entry["status"]) for entry in item["status"].get("conditions") or ()]
