# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A Kubernetes in which a history takes place. Everything here works through a client of the API server."""

import json
import threading
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from types import SimpleNamespace
from unittest import mock

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.run import run_task
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_option,
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import (
    IDENTITY,
    OPTIONS,
    PAUSED,
    Names,
    annotations_of,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import (
    BY_NAME,
    DESCRIBING,
    argument_spec,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import client as kube_client
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import create_task
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.report import build_report
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import parse_certificates

from tests.simulation.histories.changes import ALL_NODES, APPS, NOW
from tests.support.failures import Killed

COMPARED_KINDS = ("StatefulSet", "Service", "ServiceAccount", "PodDisruptionBudget", "NetworkPolicy", "CronJob")
OWN_SECRETS = ("app", "users", "certificates", "ca", "backups")  # after the cluster's name
LOGIN_SECRETS = ("report", "writer", "shared")
SECRETS_OF_APPS = ("reader", "other")
# Kubernetes chooses these, or they tell how the object was last changed.
INCIDENTAL_FIELDS = ("clusterIP", "clusterIPs", "updateStrategy", "persistentVolumeClaimRetentionPolicy", "suspend")
# The first gate takes 15 s before each restart, and the stand-in's releases are proven nowhere.
WAIVED = ["ranges_steady", "rolling_proven", "series_readable"]
BY_HAND = "example.com/by-hand"
ADDED = "added.example.com"  # a label, annotation or key of a Secret that others add to the cluster's objects
FOREIGN = "example.com/foreign"  # an annotation on the objects of others
COPIED_METADATA = ("name", "namespace", "labels", "annotations")
FOREIGN_PORT = {"name": "mesh", "port": 15020, "targetPort": 15020, "protocol": "TCP"}


def as_somebody_else():
    """Return a decorator or context in which the API server takes writes for those of another program."""
    return mock.patch.object(kube_client, "FIELD_MANAGER", "somebody-else")


def is_foreign(item):
    return FOREIGN in annotations_of(item)


@dataclass(frozen=True)
class Outcome:
    """The end of a run, which is true if it succeeded."""

    result: dict
    writes: list
    deleted: list  # the objects, as they were before

    def __bool__(self):
        return "reason" not in self.result

    def __str__(self):
        return f"{self.result['msg']} ({len(self.writes)} writes)"

    @property
    def is_killed(self):
        return self.result.get("reason") == "killed"

    @property
    def is_doubtful(self):
        """Whether the run failed, or warned of a node port, whose range the API server does not tell."""
        return not self or any("node port" in warning for warning in self.result["warnings"])


class MortalClient:
    """A client that lists its writes. From the write with the number `kill_at` on, every request raises Killed."""

    def __init__(self, client, kill_at):
        self._client, self._kill_at, self.writes = client, kill_at, []
        self.deleted = []

    @contextmanager
    def _take_turn(self):
        with getattr(self._client, "mutex", nullcontext()):
            yield

    def __getattr__(self, name):
        request = getattr(self._client, name)
        if not callable(request):
            return request
        request = self._take_turn()(request)
        if threading.current_thread() is not threading.main_thread():  # it renews the lock
            return request

        def send(*arguments, **options):
            if name in ("apply", "create", "replace", "patch", "delete", "evict") and not options.get("dry_run"):
                self.writes.append(name)
            if 0 < self._kill_at <= len(self.writes):
                raise Killed
            target = self.get(*arguments) if name == "delete" else None
            answer = request(*arguments, **options)
            if target:
                self.deleted.append(target)
            return answer

        return send


class Site:
    """A cluster in `namespace`, with programs that log in from the namespace `apps`.

    `images` are a release, its successor, and one that crashes.
    """

    name = "kw"

    def __init__(self, client, namespace, apps, images):
        self.client, self.namespace, self.apps, self.images = client, namespace, apps, images
        self.names = Names(self.name, namespace)
        self.passwords_seen = set()

    # ---- what differs between sites

    def defaults(self, storage):
        """Return the first inventory of a history. Storage "fixed" is a class that cannot expand its volumes."""
        volumes = {"storage": "dynamic", "replicas": 4} if storage == "fixed" else {"storage": storage}
        small = {"storage_size": "1Gi", "resources": {"requests": {"memory": "64Mi"}}, "wait_timeout": 120}
        return {"image": self.images[0], **volumes, **small}

    def next_second(self):
        """Let a second pass, and return the time."""
        raise NotImplementedError

    def create_tables(self):
        """Create the tables orders and salaries, if they are missing."""
        raise NotImplementedError

    def set_time_series(self, *, exists):
        """Create or drop a table of time series."""
        raise NotImplementedError

    def read_data(self):
        """Return what the site can tell of the database and its stores, even if the cluster does not run."""
        raise NotImplementedError

    def list_stores(self):
        """Return for each store and snapshot the texts by which a plan can name it; {} if the site cannot see them."""
        return {}

    def delete_and_wait(self, kind, name):
        """Delete an object, but not its dependents."""
        self.client.delete(kind, name, self.namespace)

    def read_sql_objects(self):
        """Return the stored values of the settings, and of the zone of defaultdb."""
        raise NotImplementedError

    def accepts_login(self, user, password):
        raise NotImplementedError

    def snapshot_of_new_cluster(self, _arguments):
        """Return None if a second cluster costs too much. Then only the move `remove_and_deploy` compares."""

    def close(self):
        """Remove what the history has left."""

    # ---- moves

    def complete_change(self, name, value):
        """Return the options that give an option a value of `changes.py`."""
        if name == "image":
            return {name: self.images[value]}
        if value == ALL_NODES:
            return {name: [node["metadata"]["name"] for node in self.client.list("Node")[0]]}
        if name == "backup_schedule":
            bucket = {"location": "s3://backups/kw", "s3_endpoint": "http://127.0.0.1:1"}
            key = {"key": "a key for the identity"} if value.startswith("daily") else {}
            return {name: value, "backup_options": bucket | key}
        return {name: self.next_second() if value == NOW else value}

    def run(self, arguments, *, check=False, kill_at=0, create_task=create_task):
        """Run a module, by default kaiwudb_cluster."""
        module = SimpleNamespace(
            params={"state": "present", "waive": WAIVED, **self._build_params(arguments)}, warn=print
        )
        client = MortalClient(self.client, kill_at)
        try:
            result = run_task(create_task(module), client, ModuleCall(who="ann", run_id=f"r{id(client)}", check=check))
        except TaskError as error:
            result = error.result()
        except Killed:
            result = {"msg": "killed", "reason": "killed"}
            if not is_foreign(self.client.get("Lease", self.names.lock, self.namespace)):
                self.client.delete("Lease", self.names.lock, self.namespace)  # instead of waiting until it expires
        return Outcome(result, client.writes, client.deleted)

    def _build_params(self, arguments):
        arguments = json.loads(json.dumps(arguments).replace(f'"{APPS}/', f'"{self.apps}/'))
        return {"name": self.name, "namespace": self.namespace, **arguments}

    def deploy_anew(self, arguments, run):
        """Create the cluster with the function `run`. Its tables have to exist before grants can name them."""
        outcome = run({**arguments, "grants": None})
        assert outcome, f"law 4: the inventory works only after this history: {outcome}"
        self.create_tables()
        assert not arguments.get("grants") or run(arguments)

    def set_quota(self, hard):
        metadata = {"name": "team", "namespace": self.namespace}
        self.client.apply({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": {"hard": hard}})

    @as_somebody_else()
    def edit(self, verb, kind, name):
        if verb == "delete":
            self.client.delete(kind, name, self.namespace)
        elif verb == "recreate":  # as a tool for backups of Kubernetes does
            item = self.client.get(kind, name, self.namespace)
            self.delete_and_wait(kind, name)
            metadata = {key: value for key, value in item["metadata"].items() if key in COPIED_METADATA}
            self.client.create({**_without_addresses(item), "metadata": metadata})
        elif verb == "pause":
            self.client.patch(kind, name, self.namespace, {"metadata": {"annotations": {PAUSED: "by hand"}}})
        elif verb == "scale":
            replicas = self.client.get(kind, name, self.namespace)["spec"]["replicas"]
            self.client.patch(kind, name, self.namespace, {"spec": {"replicas": replicas + 1}})
        else:
            self.client.patch(kind, name, self.namespace, {"metadata": {"annotations": {BY_HAND: "yes"}}})

    def import_objects(self):
        """Create the cluster's objects again from their export. All their fields then belong to somebody else."""
        for kind in (*COMPARED_KINDS, "Secret"):
            for item in self.client.list(kind, self.namespace, labels=self.names.labels)[0]:
                if item["metadata"]["namespace"] == self.namespace:
                    self.edit("recreate", kind, item["metadata"]["name"])

    @contextmanager
    def with_foreign_ports(self):
        """Put another port before the first of each Service, until the end of the block."""
        services = self.client.list("Service", self.namespace, labels={"app.kubernetes.io/instance": self.name})[0]
        ports = {item["metadata"]["name"]: item["spec"]["ports"] for item in services if not is_foreign(item)}
        for name, own in ports.items():
            self.client.patch("Service", name, self.namespace, {"spec": {"ports": [dict(FOREIGN_PORT), *own]}})
        yield
        for name, own in ports.items():
            self.client.patch("Service", name, self.namespace, {"spec": {"ports": own}})

    # ---- observations

    def read_status(self, inventory):
        """Return what playbooks status and report see, and the writes that they have made."""
        client = MortalClient(self.client, 0)
        known = argument_spec(*DESCRIBING)
        requested = parse_requested_options(
            {name: value for name, value in self._build_params(inventory).items() if name in known}
        )
        info = read_cluster_info(client, requested, ModuleCall(who="ann", run_id="status"))
        return info, build_report(info, {}, {}, created_at=format_utc(), names=self.names, server=""), client.writes

    def options_in_force(self):
        statefulset = self.client.get("StatefulSet", self.name, self.namespace)
        body = statefulset["spec"]
        facts = {"image": body["template"]["spec"]["containers"][0]["image"], "replicas": body["replicas"]}
        return json.loads(statefulset["metadata"]["annotations"][OPTIONS]) | facts

    @staticmethod
    def is_same(name, value, in_force):
        """Return whether an option has this value. All empty values mean the same."""
        parsed = None if value is None else json.loads(json.dumps(parse_option(BY_NAME[name], value)))
        return (parsed or None) == (in_force.get(name) or None)

    def read_secrets(self):
        own = [f"{self.name}-{suffix}" for suffix in OWN_SECRETS]
        places = [(self.namespace, name, name) for name in (*own, *LOGIN_SECRETS)]
        places += [(self.apps, name, f"{APPS}/{name}") for name in SECRETS_OF_APPS]
        found = {shown: self.client.get("Secret", name, namespace) for namespace, name, shown in places}
        return {
            name: _without_addition(decode_secret(secret))
            for name, secret in found.items()
            if secret and not is_foreign(secret)
        }

    def read_passwords(self):
        secrets = self.read_secrets()
        logins = {(texts["user"], texts["password"]) for texts in secrets.values() if "password" in texts}
        logins |= secrets.get(f"{self.name}-users", {}).items()
        self.passwords_seen |= logins
        return {password for _user, password in logins}

    def list_stale_logins(self):
        """Return the Secrets with which a program could not verify the server, or could not log in."""
        secrets = self.read_secrets()
        ca = secrets.get(f"{self.name}-certificates", {}).get("ca.crt")
        return [
            name
            for name, texts in secrets.items()
            if "uri" in texts
            and (texts.get("ca.crt") != ca or (ca and not self.accepts_login(texts["user"], texts.get("password"))))
        ]

    def snapshot(self):
        """Return the cluster's objects, without what is random or incidental."""
        found = {f"Secret/{name}": _describe_secret(name, texts) for name, texts in self.read_secrets().items()}
        for kind in COMPARED_KINDS:
            for item in self.client.list(kind, self.namespace, labels={"app.kubernetes.io/instance": self.name})[0]:
                if not is_foreign(item):
                    found[f"{kind}/{item['metadata']['name']}"] = _describe_object(item)
        if found.get(f"Secret/{self.name}-app", {}).get("user") == "root":
            found.pop(
                f"Secret/{self.name}-users", None
            )  # passwords stay in an insecure cluster, because its database keeps them
        if f"StatefulSet/{self.name}" in found:
            found["SQL"] = self.read_sql_objects()
        return found


def _without_addition(mapping):
    return {key: value for key, value in mapping.items() if key != ADDED}


def _without_addresses(item):
    is_headless = item.get("spec", {}).get("clusterIP") == "None"
    spec = {key: value for key, value in item.get("spec", {}).items() if is_headless or not key.startswith("clusterIP")}
    return {**{key: value for key, value in item.items() if key != "status"}, **({"spec": spec} if spec else {})}


def _describe_secret(name, texts):
    if name.endswith("-certificates"):
        return {"names": sorted(parse_certificates(texts["node.crt"])[0].names)}
    shown = ("user", "host", "port", "dbname", "settings.json")
    return {key: text if key in shown else "…" for key, text in texts.items()}


def _describe_object(item):
    annotations = _without_addition(annotations_of(item))
    annotations.pop(BY_HAND, None)
    annotations[IDENTITY] = IDENTITY in annotations  # each cluster has its own certificates
    annotations.pop(OPTIONS, None)  # law 1 checks them
    spec = {key: value for key, value in item.get("spec", {}).items() if key not in INCIDENTAL_FIELDS}
    if item["kind"] == "Service":
        spec["ports"] = [{**port, "nodePort": "nodePort" in port} for port in spec["ports"]]
    if item["kind"] == "StatefulSet":
        spec["volumeClaimTemplates"] = [claim["spec"] for claim in spec["volumeClaimTemplates"]]
    return {"labels": _without_addition(item["metadata"]["labels"]), "annotations": annotations, "spec": spec}
