# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A simulated Kubernetes with controllers and a database engine, for whole runs that can be killed at any write.

It behaves like a real one in everything that operations on nodes rely on:

- A claim is deleted when no scheduled pod mounts it any more, and a volume when its claim is deleted.
- A StatefulSet creates no pod while its claim is being deleted.
- A deleted pod disappears only if its Kubernetes node is ready.
- A store knows which node it belongs to.
- Replicas move only to live nodes that are not leaving. A range without a live majority does not move at all.
"""

from __future__ import annotations

import csv
import io
import json
import random
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.lock import Lock
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import ordinal_in_name
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.store_identity import MISSING, UNKNOWN
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.volumes import kube_node_of
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes import directories
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import parse
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult, KubeError

from tests.support.cluster.factories import ID, JOURNAL, NAMES, kube_node, live, store_annotation
from tests.support.cluster.fakes import Client, Clock, copied, finished_status, use_clock

Object = dict[str, Any]
STORE_DEAD = "server.time_until_store_dead"
SERIES_DEFAULTS = {"ts.force_sync_file.enabled": "false", "ts.wal.wal_level": "2"}
DELETED_AT = "2026-11-23T10:00:00Z"
UNSCHEDULABLE = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}
ALL_MOVED = "\nNo more data reported on target nodes. Please verify cluster health before removing the nodes.\n"


def use_fake_clock(monkeypatch: pytest.MonkeyPatch) -> Clock:
    """Create a clock that all parts of the collection use."""
    clock = Clock()
    use_clock(monkeypatch, clock)
    random.seed(0)  # ranges and tables are looked at in random order
    # This thread follows the real time. On a slow machine its writes would be counted, and killed in place of the run's.
    monkeypatch.setattr(Lock, "_renew_repeatedly", lambda _lock: None)
    return clock


@dataclass
class Stream:
    """A stream. Like a real one, it fails if one of its nodes goes, and misses the rows of nodes that come later."""

    nodes: set[int]  # empty while it does not run
    enable: str = "on"
    process_history: str = "on"
    refusal: str = ""  # the error with which it does not start
    missed: set[int] = field(default_factory=set)  # nodes that have served while it ran without them


class World(Client):
    """The cluster kw in the namespace db, with one pod on each of the Kubernetes nodes w1, w2 and so on.

    A directory is written as `NODE:PATH`, and engine nodes are identified by their ids.

    Args:
        workers: The number of Kubernetes nodes. Those without a pod are free.
    """

    server = "https://world"

    def __init__(self, clock: Clock, replicas: int = 3, workers: int = 4, ranges: int = 6) -> None:
        super().__init__(clock)
        self.replicas = replicas
        self.cluster_id = ID
        self.version, self.next_id = 100, replicas + 1
        self.beside: dict[str, str] = {}  # directory -> content of the identity file beside its store
        self.settings = {STORE_DEAD: "00:30:00"}
        self.series: list[str] = []  # tables of time series in the database plant
        self.streams: dict[str, Stream] = {}
        self.zones = 0  # number of availability zones; 0 if the engine's nodes have no locality
        self.stores: dict[str, int] = {}  # directory -> engine node whose store it holds
        self.engine: dict[int, dict[str, Any]] = {}  # engine node -> its ordinal, and whether it is live or leaving
        # Directory whose store lacks the start mode file -> uid of the pod that created it. No other pod starts on it.
        self.modeless: dict[str, str] = {}
        self.budget = 1  # maxUnavailable of the PodDisruptionBudget
        self.zone = 3  # num_replicas of the default zone configuration
        self.helper_seconds = 0.0  # seconds that a helper pod takes
        self.mounts: dict[str, str] = {}  # Kubernetes node -> type and options of its file system
        self.kernel = "6.1.0"
        self.disk_measurements = 0
        self.maps = 611  # memory maps of each database
        self.quota = 99  # helper pods that may exist at the same time
        self.mesh = False  # whether a webhook puts an init container and a proxy into every helper pod
        self.archived: set[tuple[str, str]] = set()  # directory, and the suffix of its archive
        self.gossip_lag = 0.0  # seconds until gossip reports that a node is leaving
        self.stuck: set[str] = set()  # names of pods that stay Terminating
        # Engine nodes that were down during a full restart. They have no address until they are back.
        self.forgotten: set[int] = set()
        self.drained: set[int] = set()
        self.pod_logs: dict[str, str] = {}  # name of a helper pod -> its log
        self.mounted: dict[str, str] = {}  # uid of a pod -> its directory, even after the volume is deleted
        self.crashing: set[str] = set()  # directories on which the database does not start
        self.blueprints = live(replicas, journal=Journal()).objects  # what the controllers create objects from
        for by_name in self.blueprints.values():
            for item in by_name.values():
                self.put(item)
        for number in range(1, workers + 1):
            node = kube_node(f"w{number}", **{"kubernetes.io/hostname": f"w{number}"})
            self.put(node)
        self.put({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "db"}})
        self.put(manifests.build_journal_configmap(NAMES, JOURNAL.to_configmap_data()))
        for ordinal in range(replicas):
            claim = self.objects["PersistentVolumeClaim", NAMES.claim_name(ordinal)]
            volume = self.objects["PersistentVolume", NAMES.volume_name(ordinal)]
            volume["spec"]["claimRef"]["uid"] = claim["metadata"]["uid"]
            for item in (claim, volume):
                item["metadata"].setdefault("annotations", {}).update(store_annotation(ordinal))
            self.stores[self._directory(volume)] = ordinal + 1
            self.engine[ordinal + 1] = {"ordinal": ordinal, "leaving": False, "live": True}
        spread = [[(start + step) % replicas + 1 for step in range(3)] for start in range(ranges)]
        self.ranges: dict[int, set[int]] = {number: set(ids) for number, ids in enumerate(spread, 1)}

    # ---- faults and questions for tests

    def _pod(self, ordinal: int) -> Object | None:
        return self.objects.get(("Pod", NAMES.pod_name(ordinal)))

    def _volume(self, ordinal: int) -> Object | None:
        return self.objects.get(("PersistentVolume", NAMES.volume_name(ordinal)))

    def node_dies(self, name: str, *, gone: bool = False) -> None:
        """Let a Kubernetes node fail.

        Args:
            gone: Whether its object is deleted, too.
        """
        self["Node/" + name]["status"]["conditions"][0]["status"] = "Unknown"
        if gone:
            del self.objects["Node", name]
        self.settle()

    def disk_dies(self, ordinal: int) -> None:
        """Damage the disk with that ordinal, so that the database no longer starts on it."""
        self.crashing.add(self._directory(self._volume(ordinal)))
        self.settle()

    def delete_volume(self, ordinal: int) -> None:
        """Delete a PersistentVolume and its finalizer, as a user could."""
        self.settle()
        del self.objects["PersistentVolume", NAMES.volume_name(ordinal)]
        claim = self["PersistentVolumeClaim/" + NAMES.claim_name(ordinal)]
        claim["spec"]["volumeName"], claim["status"] = NAMES.volume_name(ordinal), {"phase": "Lost"}
        self.settle()

    def erase_store(self, ordinal: int) -> None:
        """Erase the directory of a pod, and restart the pod."""
        directory = self._directory(self._volume(ordinal))
        self.engine[self.stores.pop(directory)]["live"] = False
        self.settle()

    def node_id_on(self, ordinal: int) -> int | None:
        """Return the id of the engine node that serves on that pod; None if there is none."""
        serving = (node_id for node_id, row in self.engine.items() if row["ordinal"] == ordinal and row["live"])
        return next(serving, None)

    def forget_settings(self) -> None:
        """Write the journal like a release that did not change any settings of the database."""
        self.put(manifests.build_journal_configmap(NAMES, replace(self.journal, settings={}).to_configmap_data()))

    def ranges_whole(self) -> bool:
        """Return whether every range has three replicas, all on live nodes that are not leaving."""
        return all(len(ids & self._healthy_nodes()) == len(ids) == 3 for ids in self.ranges.values())

    def _healthy_nodes(self) -> set[int]:
        return {node_id for node_id, row in self.engine.items() if row["live"] and not row["leaving"]}

    @property
    def container(self) -> Object:
        """The database's container in the template of the StatefulSet."""
        return self["StatefulSet/kw"]["spec"]["template"]["spec"]["containers"][0]

    @property
    def journal(self) -> Journal:
        return Journal.from_configmap(self.objects.get(("ConfigMap", NAMES.journal)))

    # ---- controllers

    def put(self, item: Object) -> Object:
        old = self.objects.get((item["kind"], item["metadata"]["name"]))
        stored = super().put(item)
        stored["metadata"]["uid"] = old["metadata"]["uid"] if old else f"uid-{self.version}"
        return stored

    @staticmethod
    def _directory(volume: Any) -> str:
        return f"{kube_node_of(volume)}:{volume['spec']['local']['path']}"

    def _is_node_ready(self, name: str | None) -> bool:
        """Return whether a Kubernetes node exists and is ready."""
        node = self.objects.get(("Node", name))
        return node is not None and node["status"]["conditions"][0]["status"] == "True"

    def settle(self) -> None:
        """Run all controllers until no object changes, then move at most one replica of each range."""
        before = 0
        while self.version != before:
            before = self.version
            self._run_kubelets()
            self._run_finalizers()
            self._bind_volumes()
            self._reconcile_statefulset()
            self._schedule_pods()
        self._update_engine()
        for number in self.ranges:
            self._move_replica(number)
        serving = {node_id for node_id, row in self.engine.items() if row["live"]}
        for stream in self.streams.values():
            stream.nodes = stream.nodes if stream.nodes <= serving else set()
            stream.missed |= serving - stream.nodes if stream.nodes else set()

    def _remove(self, kind: str, name: str) -> None:
        self.version += 1
        del self.objects[kind, name]

    def _database_pods(self) -> list[Object]:
        pods = [item for (kind, _name), item in list(self.objects.items()) if kind == "Pod"]
        component = "app.kubernetes.io/component"
        return [pod for pod in pods if pod["metadata"].get("labels", {}).get(component) == "database"]

    def _run_kubelets(self) -> None:
        for pod in self._database_pods():
            node_name = pod["spec"].get("nodeName")
            is_stuck = not self._is_node_ready(node_name) or pod["metadata"]["name"] in self.stuck
            if pod["metadata"].get("deletionTimestamp") and not (node_name and is_stuck):
                self._remove("Pod", pod["metadata"]["name"])
            elif node_name and not self._is_node_ready(node_name):
                pod["status"]["conditions"] = [{"type": "Ready", "status": "False"}]

    def _run_finalizers(self) -> None:
        scheduled = [pod["metadata"]["name"] for pod in self._database_pods() if pod["spec"].get("nodeName")]
        used = {NAMES.claim_name(ordinal_in_name(name) or 0) for name in scheduled}
        for kind, name in list(self.objects):
            item = self.objects[kind, name]
            is_deleted = item["metadata"].get("deletionTimestamp")
            if kind == "PersistentVolumeClaim" and is_deleted and name not in used:
                self._remove(kind, name)
            if kind == "PersistentVolume" and is_deleted:
                claim = self.objects.get(("PersistentVolumeClaim", item["spec"]["claimRef"]["name"]))
                if claim is None or claim["metadata"]["uid"] != item["spec"]["claimRef"].get("uid"):
                    self._remove(kind, name)

    def _bind_volumes(self) -> None:
        for (kind, name), claim in self.objects.items():
            if kind != "PersistentVolumeClaim":
                continue
            volume = self.objects.get(("PersistentVolume", claim["spec"].get("volumeName")))
            uid = claim["metadata"]["uid"]
            if volume and volume["spec"]["claimRef"].get("uid", uid) == uid:
                self.version += claim.get("status") != {"phase": "Bound"}
                volume["spec"]["claimRef"].update(name=name, uid=uid)
                claim["status"] = {"phase": "Bound"}

    def _reconcile_statefulset(self) -> None:
        blueprints, statefulset = self.blueprints, self.objects.get(("StatefulSet", "kw"))
        if statefulset is None:
            return
        statefulset["metadata"].setdefault("generation", 4)  # a recreated StatefulSet keeps its previous template
        if "status" not in statefulset:
            statefulset["status"] = copied(blueprints["StatefulSet"]["kw"]["status"])
        for ordinal in range(statefulset["spec"]["replicas"], self.replicas):
            pod = self._pod(ordinal)
            if pod and "deletionTimestamp" not in pod["metadata"]:
                self.version += 1
                pod["metadata"]["deletionTimestamp"] = DELETED_AT
        self.replicas = statefulset["spec"]["replicas"]
        for ordinal in range(self.replicas):
            name, claim_name = NAMES.pod_name(ordinal), NAMES.claim_name(ordinal)
            existing = self.objects.get(("PersistentVolumeClaim", claim_name))
            if existing is not None and existing["metadata"].get("deletionTimestamp"):
                continue
            if existing is None:
                self.put(blueprints["PersistentVolumeClaim"][claim_name])
            if ("Pod", name) not in self.objects:
                pod = copied(blueprints["Pod"][name])
                del pod["spec"]["nodeName"]
                condition = {**UNSCHEDULABLE, "message": "its PersistentVolumeClaim"}
                pod["status"] = {"phase": "Pending", "conditions": [condition]}
                self.put(pod)

    def _schedule_pods(self) -> None:
        for ordinal in range(self.replicas):
            pod, volume = self._pod(ordinal), self._volume(ordinal)
            claim = self.objects.get(("PersistentVolumeClaim", NAMES.claim_name(ordinal)))
            if volume is None or claim is None or volume["metadata"].get("deletionTimestamp"):
                continue
            owner = volume["spec"]["claimRef"].setdefault("uid", claim["metadata"]["uid"])
            if pod is None or owner != claim["metadata"]["uid"] or pod["spec"].get("nodeName"):
                continue
            node_name = kube_node_of(volume) or ""
            if self._is_node_ready(node_name) and not self["Node/" + node_name]["spec"].get("unschedulable"):
                self.version += 1
                pod["spec"]["nodeName"] = node_name
                pod["status"] = copied(self.blueprints["Pod"][pod["metadata"]["name"]]["status"])

    def _update_engine(self) -> None:
        for row in self.engine.values():
            row["live"] = False
        for ordinal in range(self.replicas):
            pod, volume = self._pod(ordinal), self._volume(ordinal)
            node_name = (pod or {}).get("spec", {}).get("nodeName")
            uid = pod["metadata"]["uid"] if pod else ""
            if volume is not None:
                self.mounted[uid] = self._directory(volume)
            if pod is None or uid not in self.mounted or pod["metadata"].get("deletionTimestamp"):
                continue
            if not self._is_node_ready(node_name):
                continue
            directory = self.mounted[uid]
            is_down = self._cannot_serve(pod, directory)
            pod["status"]["conditions"] = [{"type": "Ready", "status": "False" if is_down else "True"}]
            if is_down:
                continue
            if directory not in self.stores:
                self.stores[directory] = self.next_id
                if any(row["ordinal"] == ordinal for row in self.engine.values()):
                    self.modeless[directory] = uid
                self.engine[self.next_id] = {"ordinal": ordinal, "leaving": False, "live": True}
                self.next_id += 1
            self.engine[self.stores[directory]]["live"] = True

    def _cannot_serve(self, pod: Object, directory: str) -> bool:
        """Return whether the database in that pod cannot serve with the store in that directory."""
        uid = pod["metadata"]["uid"]
        return directory in self.crashing or self.modeless.get(directory, uid) != uid

    def _build_version(self, _ordinal: int) -> str:
        """Return the build that an engine node reports."""
        return "V3.2.1"

    def _move_replica(self, range_id: int) -> None:
        ids = self.ranges[range_id]
        alive = {node for node in ids if self.engine[node]["live"]}
        if len(alive) * 2 <= len(ids):
            return
        leaving = sorted(node for node in ids if self.engine[node]["leaving"])
        free = sorted(self._healthy_nodes() - ids)
        if leaving and free:
            ids.remove(leaving[0])
            ids.add(free[range_id % len(free)])

    # ---- the API server

    def _find_object(self, kind: str, name: str) -> Object | None:
        item = self.objects.get((kind, name))
        if item is not None and "ends" in item and self.clock.now >= item["ends"]:
            del item["ends"]
            item["status"] = self._run_helper_pod(item)
        return item

    def on_create(self, obj: Object) -> Object:
        if obj["kind"] != "Pod":
            return obj
        helper_pods = [name for kind, name in self.objects if kind == "Pod" and ".volume-" in name]
        if len(helper_pods) >= self.quota:
            raise KubeError(403, "Forbidden", "pods is forbidden: exceeded quota: team, requested: pods=1")
        if self.mesh:
            return {**obj, "status": _status_in_mesh({"running": {}}), "ends": self.clock.now + self.helper_seconds}
        if self.helper_seconds:
            return {**obj, "status": {"phase": "Pending"}, "ends": self.clock.now + self.helper_seconds}
        return {**obj, "status": self._run_helper_pod(obj)}

    def _run_helper_pod(self, pod: Object) -> Object:
        """Do the work of a helper pod, and return its final status."""
        if not (node_name := pod["spec"].get("nodeName")):  # it only mounts a claim
            return finished_status()
        command = pod["spec"]["containers"][0]["command"]
        directory = f"{node_name}:{command[4]}"
        if command[2] == directories.SCRIPTS["make"] and directory in self.stores:
            self.pod_logs[pod["metadata"]["name"]] = f"not empty:\nranges.db\n{self.beside.get(directory, '')}"
            return finished_status(3)
        message = self._run_directory_script(node_name, command)
        if not self._is_node_ready(node_name):
            return {"phase": "Pending"}
        status = finished_status(message=message)
        return _status_in_mesh(status["containerStatuses"][0]["state"]) if self.mesh else status

    def _run_directory_script(self, node_name: str, command: Sequence[str]) -> str:
        directory = f"{node_name}:{command[5 if command[2] == directories.SCRIPTS['wipe'] else 4]}"
        if command[2] == directories.SCRIPTS["look"]:
            has_data = directory in self.stores or directory in self.crashing
            return self.beside.get(directory, UNKNOWN) if has_data else MISSING
        if command[2] != directories.SCRIPTS["make"] and self._is_node_ready(node_name):
            erases = command[2] in (directories.SCRIPTS["erase"], directories.SCRIPTS["wipe"])
            if not erases and directory in self.stores.keys() | self.crashing:
                self.archived.add((directory, command[5]))
            self.stores.pop(directory, None)
            self.beside.pop(directory, None)
            self.crashing.discard(directory)
        return ""

    def _delete_object(self, kind: str, name: str, grace: int | None) -> None:
        if kind in ("PersistentVolume", "PersistentVolumeClaim") or (kind == "Pod" and grace != 0):
            self.objects[kind, name]["metadata"].setdefault("deletionTimestamp", DELETED_AT)
        else:
            del self.objects[kind, name]

    def evict(self, name: str, namespace: str, *, uid: str) -> None:
        self._authorize("create", "pods/eviction")
        self._begin_request("writes", f"evict Pod/{name}")
        pod = self.objects.get(("Pod", name))
        if pod is None:
            raise KubeError(404, "NotFound", "no such pod")
        down = sum(self.node_id_on(ordinal) is None for ordinal in range(self.replicas))
        if down >= self.budget:
            raise KubeError(429, "TooManyRequests", "Cannot evict pod as it would violate the pod's disruption budget.")
        pod["metadata"].setdefault("deletionTimestamp", DELETED_AT)
        self._finish_request()

    def logs(self, _namespace: str, pod: str, *_container: Any, **_options: Any) -> str:
        return self.pod_logs.get(pod, "")

    # ---- the engine's command line

    def exec(self, namespace: str, pod: str, container: str, argv: Sequence[str], *, timeout: float) -> ExecResult:
        self._authorize("create", "pods/exec")
        self._receive("exec", "Pod", pod)
        if argv[4] == "sh":
            return ExecResult(0, self._answer_about_disk(pod, argv[6]), "")
        words = list(argv[5:])
        statements = [word.removeprefix("--execute=") for word in words if word.startswith("--execute=")]
        changes = [text for text in statements if re.match("(SET|RESET) CLUSTER|ALTER STREAM", text)]
        if words[1].endswith("commission"):
            changes = [" ".join(words[:3])]
        self._begin_request("execs", "; ".join(changes))
        ordinal = ordinal_in_name(pod) or 0
        node_id = self.node_id_on(ordinal)
        if node_id is None:
            raise KubeError(404, "NotFound", f"pod {pod} does not run")
        if words[0] == "-c":  # writes the start mode file and the identity file
            directory = self._directory(self._volume(ordinal))
            self.beside[directory] = words[-2]
            if words[3:5] == ["start", "/kaiwudb/deploy/kaiwudb-container/kwbase.start_mode"]:
                self.modeless.pop(directory, None)
            return ExecResult(0, "", "")
        if words[0] == "node":
            text = self._answer_node_status() if words[1] == "status" else self._set_leaving(words)
        elif switch := re.match(r"ALTER STREAM .(\w+). SET OPTIONS \(enable = '(\w+)'", statements[0]):
            return self._switch_stream(self.streams[switch[1]], switch[2])
        else:
            text = "".join(self._answer_sql(statement, node_id) for statement in statements)
        self._finish_request(changed=bool(changes))
        return ExecResult(0, text, "")

    def _answer_about_disk(self, pod: str, script: str) -> str:
        if "max_map_count" in script:
            return f"65530\n{self.maps}\n"
        if "TsEngine" in script:
            return ""
        if "mounts" in script:
            mount = self.mounts.get(self["Pod/" + pod]["spec"].get("nodeName"), "xfs rw")
            return mount and f"/dev/sdb /store {mount} 0 0\n{self.kernel}\n"
        self.disk_measurements += 1
        return "204800 bytes (205 kB, 200 KiB) copied, 0.1 s, 2.0 MB/s\n" if " dd " in script else "0\n"

    def _answer_node_status(self) -> str:
        rows: list[Sequence[Any]] = []
        for node_id, row in self.engine.items():
            live, build, leaving = row["live"], self._build_version(row["ordinal"]), self._is_reported_leaving(row)
            address = NAMES.pod_address(row["ordinal"], 26257) if live or node_id not in self.forgotten else "NULL"
            replicas = self._count_replicas(node_id)
            rows.append((node_id, address, build, "start", live, live, replicas, leaving, node_id in self.drained))
        columns = "id address build start_mode is_available is_live gossiped_replicas is_decommissioning is_draining"
        if self.zones:
            columns += " locality"
            rows = [(*item, f"region=eu,zone=z{self.engine[item[0]]['ordinal'] % self.zones}") for item in rows]
        return csv_of(columns, rows)

    def _set_leaving(self, words: Sequence[str]) -> str:
        """Do the command `node decommission` or `node recommission`, and return its output."""
        ids, rows = [int(word) for word in words[2:] if word.isdigit()], []
        for node_id in ids:
            row = self.engine[node_id]
            row["leaving"] = words[1] == "decommission"
            row.setdefault("told", self.clock.now)
            rows.append((node_id, row["live"], self._count_replicas(node_id), row["leaving"], False))
        text = csv_of("id is_live replicas is_decommissioning is_draining", rows)
        return text if any(map(self._count_replicas, ids)) else text + ALL_MOVED

    def _switch_stream(self, stream: Stream, enable: str) -> ExecResult:
        if enable == "on" and stream.refusal:
            return ExecResult(1, "", f"ERROR: {stream.refusal}\nSQLSTATE: XXUUU\n")
        stream.enable = enable
        stream.nodes = (stream.nodes or self._healthy_nodes()) if enable == "on" else set()
        self._finish_request()
        return ExecResult(0, "ALTER STREAM\n", "")

    def _answer_about_streams(self, statement: str) -> str:
        if "activeNodeList" in statement:
            jobs = [
                (name, "running" if item.nodes else "failed", sorted(item.nodes)) for name, item in self.streams.items()
            ]
            return csv_of("name status nodes", jobs)
        rows = []
        for name, item in self.streams.items():
            options = json.dumps({"enable": item.enable, "process_history": item.process_history})
            rows.append(
                (
                    name,
                    options,
                    "SELECT count(*) FROM plant.public.meters",
                    *(("Enable", "") if item.nodes else ("Disable", "a node has gone")),
                )
            )
        return csv_of("name options query status error_message", rows)

    def _is_reported_leaving(self, row: Mapping[str, Any]) -> bool:
        """Return whether gossip reports that the node is leaving."""
        return bool(row["leaving"]) and self.clock.now >= row.get("told", 0.0) + self.gossip_lag

    def _count_replicas(self, node_id: int) -> int:
        return sum(node_id in ids for ids in self.ranges.values())

    def _answer_sql(self, statement: str, number: int) -> str:
        setting = re.match(r"(SET|SHOW|RESET) CLUSTER SETTING (\S+)(?: = '(.*)')?$", statement)
        if setting and setting[1] == "SHOW":
            return csv_of(setting[2], [(self.settings.get(setting[2], ""),)])
        if numeric := re.match(r"SET CLUSTER SETTING (\S+) = (\d+|true)$", statement):
            self.settings[numeric[1]] = numeric[2]
            return "SET CLUSTER SETTING\n"
        if setting and ":" in (setting[3] or ""):
            self.settings[setting[2]] = setting[3]
            return "SET CLUSTER SETTING\n"
        if setting:
            seconds = int(re.match(r"(\d+)s$", setting[3] or "1800s")[1])  # type: ignore[index]
            self.settings[setting[2]] = f"{seconds // 3600:02}:{seconds // 60 % 60:02}:{seconds % 60:02}"
            return "SET CLUSTER SETTING\n"
        if ".cluster_settings" in statement:
            known = [name for name in re.findall(r"'([\w.]+)'", statement) if name in self.settings]
            return csv_of("variable value", [(name, self.settings[name]) for name in known])
        if statement == "SHOW node_id":
            return csv_of("node_id", [(number,)])
        if statement == parse.NEXT:
            return csv_of(statement.rpartition(" ")[2], [(1,)])
        node_filter = re.search(r"WHERE (?:s\.)?node_id = (\d+)", statement)
        if node_filter and ".gossip_liveness" in statement:
            return csv_of("decommissioning", [(self._is_reported_leaving(self.engine[int(node_filter[1])]),)])
        if node_filter and ".ranges_no_leases" in statement:
            return csv_of("range_id", [(key,) for key, ids in self.ranges.items() if int(node_filter[1]) in ids])
        if "kwdb_streams" in statement:
            return self._answer_about_streams(statement)
        if "GROUP BY database_name" in statement:
            return csv_of("database_name table_name", [("plant", name) for name in self.series])
        if "learner_replicas" in statement and "'TS_RANGE'" in statement:
            return csv_of("range_id", [])
        if ".zones" in statement:
            config = f"num_replicas = {self.zone}, range_max_bytes = 67108864"
            row = ("RANGE default", "default", "NULL", "NULL", config)
            return csv_of("target range_name database_name table_name raw_config_sql", [row])
        if "ranges_no_leases" in statement:
            rows = [
                (key, "/Table/53", "bank", "accounts", "{" + ",".join(map(str, sorted(ids))) + "}")
                for key, ids in self.ranges.items()
            ]
            return csv_of("range_id start_pretty database_name table_name replicas", rows)
        if ".node_build_info" in statement:
            return csv_of("value", [(self.cluster_id,)])
        if ".kv_store_status" in statement:
            rows = [(number, number, 100, 90, 10) for number, row in self.engine.items() if row["live"]]
            return csv_of("node_id store_id capacity available used", rows)
        return csv_of("job_id job_type" if ".jobs" in statement else "value", [])


def _status_in_mesh(state: Object) -> Object:
    """Return the status of a helper pod in a service mesh.

    Args:
        state: The state of its own container. The sidecar proxy never ends.
    """
    init = {"name": "mesh-init", "state": {"terminated": {"exitCode": 0, "message": "routes are set"}}}
    proxy = {"name": "mesh-proxy", "state": {"running": {}}}
    containers = [proxy, {"name": "volume", "state": state}]
    return {"phase": "Running", "initContainerStatuses": [init], "containerStatuses": containers}


def csv_of(columns: str, rows: Sequence[Sequence[Any]]) -> str:
    """Return a result in the format of the engine's command line.

    Args:
        columns: The names of the columns, separated by spaces.
    """
    out = io.StringIO()
    writer = csv.writer(out, lineterminator="\n")
    writer.writerow(columns.split())
    writer.writerows([str(value).lower() if isinstance(value, bool) else value for value in row] for row in rows)
    return out.getvalue()
