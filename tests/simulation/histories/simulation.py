# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The simulated Kubernetes of the unit tests, with what histories need besides: quotas, TLS and SQL objects."""

import json
import threading
from collections import defaultdict
from contextlib import nullcontext
from datetime import datetime, timezone
from decimal import Decimal
from functools import cache
from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import packing
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import observed
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import sql_objects
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.quantities import parse_quantity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.store_files import SNAPSHOT_DIRECTORY
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.engine import Engine
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import NoSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_cluster, schedule_options
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.engine_queries import QueryRunner
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects import password_hashes
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls import certificates, served_certificate
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import parse_certificates

from tests.simulation.histories.database import SETTING_TYPES, Database
from tests.simulation.histories.site import ADDED, Site, is_foreign
from tests.simulation.histories.stores import WorldWithStores
from tests.support.cluster.factories import storage_class
from tests.support.cluster.fakes import Clock, copied, use_clock
from tests.support.cluster.living_world import BROKEN
from tests.support.cluster.world import NAMES, csv_of

NODE_PORTS = range(30000, 32768)
NEW_CLUSTERS = {}  # their snapshots by storage and inventory; many histories begin alike


class Sandbox(WorldWithStores):
    """A Kubernetes without a cluster. Pods and claims follow their templates, and the API server admits them."""

    def __init__(self, clock):
        super().__init__(clock)
        self.mutex = threading.Lock()  # the simulation answers one request at a time
        self.put({"kind": "Namespace", "metadata": {"name": "apps"}})
        self.put(storage_class("standard", default=True, allowVolumeExpansion=True))
        for (kind, name), item in self.objects.items():
            if kind == "Node":
                item["metadata"]["labels"]["kubernetes.io/os"] = "linux"
                item["metadata"]["labels"]["topology.kubernetes.io/zone"] = "abc"[int(name[1:]) % 3]
        self.validate = self._admit

    # ---- admission

    def _admit(self, item):
        namespace = item["metadata"].get("namespace")
        if namespace and ("Namespace", namespace) not in self.objects:
            raise KubeError(404, "NotFound", f'namespaces "{namespace}" not found')
        if item["kind"] == "Service" and item["spec"].get("type") == "ClusterIP" and _node_ports(item):
            raise KubeError(422, "Invalid", "nodePort: Forbidden: may not be used when `type` is 'ClusterIP'")
        old = _usage([self.objects.get((item["kind"], item["metadata"]["name"]))])
        used, new = _usage(self.objects.values()), _usage([item])
        for name, limit in self.objects.get(("ResourceQuota", "team"), {}).get("spec", {}).get("hard", {}).items():
            if item["kind"] == "Pod" and name == "requests.memory" and not new[name]:
                raise KubeError(403, "Forbidden", f"is forbidden: failed quota: team: must specify {name} for: kaiwudb")
            more = new[name] - old[name]
            if more > 0 and used[name] + more > parse_quantity(limit):
                amounts = f"requested: {name}={more}, used: {name}={used[name]}, limited: {name}={limit}"
                raise KubeError(403, "Forbidden", f"exceeded quota: team, {amounts}")

    def _allocate_node_ports(self, service):
        """Check and choose node ports. Like the real API server, this is not part of a dry run."""
        others = [item for key, item in self.objects.items() if key != ("Service", service["metadata"]["name"])]
        taken = {port for item in others if item["kind"] == "Service" for port in _node_ports(item)}
        for port in service["spec"]["ports"] if service["spec"].get("type") in ("NodePort", "LoadBalancer") else ():
            port.setdefault("nodePort", next(number for number in NODE_PORTS if number not in taken))
            if port["nodePort"] not in NODE_PORTS:
                raise KubeError(422, "Invalid", "provided port is not in the valid range")
            taken.add(port["nodePort"])

    def _dry_run(self, obj):
        if obj["kind"] == "Service":
            self._refuse_taken_node_port(obj)
        return super()._dry_run(obj)

    def _refuse_taken_node_port(self, service):
        for (kind, name), item in self.objects.items():
            is_other = kind == "Service" and name != service["metadata"]["name"]
            if is_other and set(_node_ports(item)) & set(_node_ports(service)):
                raise KubeError(422, "Invalid", "provided port is already allocated")

    def _admit_write(self, item):
        self._admit(item)
        if item["kind"] == "Service":
            self._refuse_taken_node_port(item)
            self._allocate_node_ports(item)
        return item

    def apply(self, obj, *, dry_run=False):
        obj = copied(obj)
        live = self.objects.get((obj["kind"], obj["metadata"]["name"]), obj)
        for field in ("labels", "annotations"):  # server-side apply keeps the keys of other managers
            if ADDED in live["metadata"].get(field, ()):
                obj["metadata"].setdefault(field, {})[ADDED] = live["metadata"][field][ADDED]
        if ADDED in live.get("data", ()):
            obj["data"][ADDED] = live["data"][ADDED]
        return super().apply(obj if dry_run else self._admit_write(obj), dry_run=dry_run)

    def create(self, obj, *, dry_run=False):
        if is_foreign(obj):  # no controller reacts
            return copied(self.put(obj))
        return super().create(obj if dry_run else self._admit_write(copied(obj)), dry_run=dry_run)

    def patch(self, kind, name, namespace, body, *, dry_run=False, **options):
        if kind == "Service" and body.get("spec", {}).get("type") == "ClusterIP" and "ports" not in body["spec"]:
            ports = [_without(port, "nodePort") for port in self.objects[kind, name]["spec"]["ports"]]
            body = {**body, "spec": {**body["spec"], "ports": ports}}  # the API server drops unchanged node ports
        if not dry_run and kind in ("Service", "PersistentVolumeClaim") and "spec" in body:
            patched = self._admit_write(super().patch(kind, name, namespace, body, dry_run=True))
            body = {**body, "spec": body["spec"] | ({"ports": patched["spec"]["ports"]} if kind == "Service" else {})}
        return super().patch(kind, name, namespace, body, dry_run=dry_run, **options)

    def delete(self, kind, name, namespace=None, **options):
        if is_foreign(self.objects.get((kind, name))):
            self._remove(kind, name)
            return True
        return super().delete(kind, name, namespace, **options)

    # ---- reading

    def _with_status(self, item):
        if item and item["kind"] == "PersistentVolumeClaim" and "status" in item:
            item["status"]["capacity"] = item["spec"]["resources"]["requests"]  # volumes grow at once
        if item and item["kind"] == "ResourceQuota":
            used = {name: str(amount) for name, amount in _usage(self.objects.values()).items()}
            item["status"] = {"hard": item["spec"]["hard"], "used": used}
        return item

    def get(self, kind, name, namespace=None):
        item = self._with_status(super().get(kind, name, namespace))
        return item if item and item["metadata"].get("namespace", namespace) == namespace else None

    def list(self, kind, namespace=None, labels=None, **options):
        if kind in ("Certificate", "Issuer"):
            raise KubeError(404, "NotFound", "cert-manager is not installed")
        found, version = super().list(kind, namespace, labels, **options)
        return [self._with_status(item) for item in found], version

    def port_forward(self, *_target, **_options):
        return nullcontext(self)

    # ---- controllers

    def put(self, item):
        """Store an object. The controller's pods and claims get their templates, and may lack quota."""
        if not self.templates or not self.has("StatefulSet/kw"):
            return super().put(item)
        if item is self.blueprints["PersistentVolumeClaim"].get(item["metadata"]["name"]):
            template = self["StatefulSet/kw"]["spec"]["volumeClaimTemplates"][0]
            item = {**item, "spec": {"storageClassName": "standard", **template["spec"]}}
        if item["kind"] == "Pod" and (revision := item["metadata"]["labels"].get("controller-revision-hash")):
            item["spec"]["containers"] = self.templates[int(revision[1:]) - 1]["spec"]["containers"]
            try:
                self._admit(item)
            except KubeError:
                return item
        return super().put(item)

    def _schedule_pods(self):
        for ordinal in range(self.replicas):
            claim, volume = (
                self.objects.get(("PersistentVolumeClaim", NAMES.claim_name(ordinal))),
                self._volume(ordinal),
            )
            if claim and volume and volume["spec"]["claimRef"].get("uid") == claim["metadata"]["uid"]:
                claim["spec"]["volumeName"] = f"pvc-{ordinal}" if self.provisions else volume["metadata"]["name"]
                claim["status"] = {"phase": "Bound"}
        super()._schedule_pods()

    def _run_helper_pod(self, pod):
        command = pod["spec"]["containers"][0]["command"]
        if command[4:6] == ["/claim", ""] and "nodeName" in pod["spec"]:  # the directory stays, but is emptied
            ordinal = int(pod["metadata"]["name"].rpartition("-")[2])
            command[5] = self._volume(ordinal)["spec"]["local"]["path"]
        return super()._run_helper_pod(pod)

    def _run_finalizers(self):
        super()._run_finalizers()
        for ordinal in range(5) if self.provisions else ():
            if self._volume(ordinal) and ("PersistentVolumeClaim", NAMES.claim_name(ordinal)) not in self.objects:
                self.stores.pop(self._directory(self._volume(ordinal)), None)
                self._remove("PersistentVolume", NAMES.volume_name(ordinal))
        if self.has("StatefulSet/kw"):
            return
        self.spec = {}
        if self.initialized and not self.stores:  # all data is erased
            self.initialized, self.next_id, self.engine, self.ranges = False, 1, {}, {}
            self.settings = {name: value for name, value in self.settings.items() if name not in SETTING_TYPES}
            self.database = Database(self.settings)
            self.copies = {}

    def _answer_sql(self, statement, number):
        answer = self.database.answer(statement.removesuffix(" LIMIT ALL"))
        if answer is None:
            return super()._answer_sql(statement, number)
        return csv_of(answer[0], [["NULL" if cell is None else cell for cell in row] for row in answer[1]])


def _without(mapping, key):
    return {name: value for name, value in mapping.items() if name != key}


def _node_ports(service):
    return [port["nodePort"] for port in service["spec"]["ports"] if "nodePort" in port]


def _usage(objects):
    """Return what these objects count for in a quota."""
    used = defaultdict(Decimal)
    for item in filter(None, objects):
        if item["kind"] == "PersistentVolumeClaim":
            used["requests.storage"] += parse_quantity(item["spec"]["resources"]["requests"]["storage"])
        for container in item["spec"]["containers"] if item["kind"] == "Pod" else ():
            used["requests.memory"] += parse_quantity(
                container.get("resources", {}).get("requests", {}).get("memory", 0)
            )
    return used


def simulate_clock_and_connections(patch):
    """Replace everything that does not go through the client, and what is slow. Return the clock."""
    clock = Clock()
    use_clock(patch, clock)

    class SimulatedTime(datetime):
        @classmethod
        def now(cls, tz=None):
            return datetime.fromtimestamp(clock.time(), tz)

    def run_statement(session, statement, arguments=None):
        if statement.startswith("ALTER USER app"):
            session._client.database.hashes["app"] = f"${arguments[0]}"
        elif statement.startswith(("EXPLAIN", "BEGIN")):
            return session._client.database.read_text_rows(statement)
        elif not statement.startswith(("CREATE USER IF", "GRANT ALL", "SET CLUSTER SETTING server.host")):
            raise NoSession("the command line answers queries")
        return []

    def read_served_fingerprint(world):
        return parse_certificates(decode_secret(world.get("Secret", "kw-certificates", "db"))["node.crt"])[
            0
        ].fingerprint

    patch.setattr(observed, "datetime", SimulatedTime)
    patch.setattr(QueryRunner, "__call__", run_statement)
    patch.setattr(sql_objects, "open_admin_session", lambda client, *_where: nullcontext(client.database))
    patch.setattr(password_hashes, "is_hash_of_password", lambda password, stored: stored == f"${password}")
    patch.setattr(Engine, "reload_certificates", lambda *_arguments: True)
    patch.setattr(served_certificate, "read_served_fingerprint", read_served_fingerprint)
    patch.setattr(certificates, "_build_certificate_facts", cache(certificates._build_certificate_facts))
    patch.setattr(schedule_options, "open_destination", lambda _options: None)
    patch.setattr(kaiwudb_cluster, "open_newer_rows", lambda *_arguments: SimpleNamespace(location=None))
    patch.setattr(packing, "build_archive", lambda name, max_pieces: [name.encode()])
    patch.setattr(packing, "hash_collection_code", lambda: "version")
    return clock


class SimulatedSite(Site):
    """A site in which Kubernetes and the database are simulated, and time passes only while a run waits."""

    def __init__(self, clock=None):
        self._patch = pytest.MonkeyPatch()
        self.clock = clock or simulate_clock_and_connections(self._patch)
        super().__init__(self.create_client(), "db", "apps", ["kwdb/kwdb:3.2.1", "kwdb/kwdb:3.2.2", BROKEN])

    def create_client(self):
        return Sandbox(self.clock)

    def defaults(self, storage):
        self.client.provisions = storage != "local"
        self.client.objects["StorageClass", "standard"]["allowVolumeExpansion"] = storage != "fixed"
        return super().defaults(storage)

    def next_second(self):
        self.clock.sleep(1)
        return datetime.fromtimestamp(int(self.clock.time()), timezone.utc).isoformat()

    def create_tables(self):
        self.client.database.tables = ["orders", "salaries"]

    def set_time_series(self, *, exists):
        self.client.series = ["meters"] if exists else []

    def read_data(self):
        world = self.client
        return copied([vars(world.database), world.stores, world.beside, sorted(world.copies)])

    def list_stores(self):
        world, stores = self.client, {}
        for directory, node in world.stores.items():
            ordinal = world.engine[node]["ordinal"]
            claim = NAMES.claim_name(ordinal)
            local_names = [f"directory {directory}", f"directory {claim}:/"]
            stores[node] = [f"PersistentVolumeClaim/{claim}"] if world.provisions else local_names
            if ordinal in world.copies:
                stores[node, "snapshot"] = [f"directory {claim}:/{SNAPSHOT_DIRECTORY}", *stores[node]]
        return stores

    def read_sql_objects(self):
        database = self.client.database
        settings = {name: value for name, value in database.settings.items() if name in SETTING_TYPES}
        return {"settings": settings, "zone": database.zones.get("defaultdb")}

    def accepts_login(self, user, password):
        return self.client.database.hashes.get(user) == f"${password}"

    def snapshot_of_new_cluster(self, arguments):
        key = json.dumps([self.client.provisions, arguments], sort_keys=True)
        if key not in NEW_CLUSTERS:
            began = self.clock.now
            other = SimulatedSite(self.clock)
            other.client.provisions = self.client.provisions
            other.deploy_anew(arguments, other.run)
            NEW_CLUSTERS[key] = other.snapshot()
            self.clock.now = began  # a history must not depend on those before it
        return NEW_CLUSTERS[key]

    def close(self):
        self._patch.undo()
