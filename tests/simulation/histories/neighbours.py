# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Other users of the namespace. They take each name that the cluster leaves free, and add to the cluster's objects."""

import re
from itertools import pairwise

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.cert_manager import (
    cert_manager_secret_names,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import (
    INSTANCE,
    Names,
    _ObjectName,
    has_cluster_labels,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import suppress_http_status
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.resources import KINDS

from tests.simulation.histories.changes import VALUES
from tests.simulation.histories.site import ADDED, FOREIGN, as_somebody_else

NOTHING = {"matchLabels": {"app": "nothing"}}
CONTAINER = {"name": "other", "image": "other", "imagePullPolicy": "Never"}
POD = {"containers": [CONTAINER], "restartPolicy": "Never", "schedulerName": "none"}
# Objects that have no effect.
BODIES = {
    "Secret": {"data": {"owner": "b3RoZXJz"}},
    "ConfigMap": {"data": {"owner": "others"}},
    "ServiceAccount": {},
    "Service": {"spec": {"clusterIP": "None", "ports": [{"port": 80}]}},
    "NetworkPolicy": {"spec": {"podSelector": NOTHING}},
    "PodDisruptionBudget": {"spec": {"selector": NOTHING, "maxUnavailable": 1}},
    "Lease": {"spec": {}},
    "Job": {"spec": {"suspend": True, "template": {"spec": POD}}},
    "CronJob": {"spec": {"suspend": True, "schedule": "@daily", "jobTemplate": {"spec": {"template": {"spec": POD}}}}},
}
NUMBERED_BODIES = {
    "Pod": {"spec": POD},
    "PersistentVolumeClaim": {
        "spec": {
            "storageClassName": "none",
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": "1"}},
        }
    },
}
WATCHED_KINDS = ("StatefulSet", *BODIES, *NUMBERED_BODIES)
LABELS = {
    "no labels": lambda _names: {},
    "another cluster": lambda names: {**names.labels, INSTANCE: "other"},
    "an application of the same name": lambda names: {INSTANCE: names.name},
}


def list_fixed_names(names):
    endings = [value.ending for value in vars(Names).values() if isinstance(value, _ObjectName)]
    return [names.name + ending for ending in ("", *endings)]


def list_possible_objects(names):
    """Return kind and name of each object that the collection might take for its own."""
    objects = [(kind, name) for kind in BODIES for name in list_fixed_names(names)]
    objects = [(kind, name) for kind, name in objects if kind != "CronJob" or len(name) <= 52]  # its limit
    objects += [("Secret", name) for name in cert_manager_secret_names(names)]
    objects.append(("Job", f"{names.scheduled_backups}-now"))
    for ordinal in range(max(VALUES["replicas"])):
        objects += [("Pod", getattr(names, method)(ordinal)) for method in vars(Names) if method.endswith("pod_name")]
        objects.append(("PersistentVolumeClaim", names.claim_name(ordinal)))
    return objects


class Neighbours:
    """The objects and additions of others at a site.

    Attributes:
        labels: a key of LABELS; None while the cluster has its namespace to itself.
        are_intrusive: whether they also take the names of pods, and add keys to Secrets. Nearly every run meets these,
            so a fault with them would hide all others.
        objects: the content of their objects, by kind and name.
        marked: the uids of the cluster's objects to which they have added something.
    """

    def __init__(self, site, labels=None, *, are_intrusive=True):
        self.site = site
        self.labels = labels
        self.are_intrusive = are_intrusive
        self.objects = {}
        self.marked = {}
        self._possible = {key for key in list_possible_objects(site.names) if are_intrusive or key[0] != "Pod"}
        self._given_up = set()

    def _read_objects(self):
        return {
            (kind, item["metadata"]["name"]): item
            for kind in WATCHED_KINDS
            for item in self.site.client.list(kind, self.site.namespace)[0]
            if item["metadata"].get("namespace") == self.site.namespace
        }

    @as_somebody_else()
    def spread(self):
        """Take all free names, also those that the cluster has had before, and mark all objects of the cluster."""
        if self.labels is None:
            return
        live = self._read_objects()
        own = {key for key, item in live.items() if has_cluster_labels(item, self.site.names)}
        lasting = {(kind, name) for kind, name in own if kind not in ("Pod", "Job")}
        self._possible |= {(kind, name) for kind, name in lasting if kind in BODIES}
        self._given_up -= own
        for kind, name in sorted(self._possible - live.keys() - self._given_up):
            with suppress_http_status(403):  # a quota
                self._create(kind, name)
        for kind, name in sorted(lasting - self.marked.keys()):
            self.site.client.patch(kind, name, self.site.namespace, self._build_addition(kind))
            self.marked[kind, name] = live[kind, name]["metadata"]["uid"]

    def _build_addition(self, kind):
        data = {"data": {ADDED: "eWVz"}} if kind == "Secret" and self.are_intrusive else {}
        return {"metadata": {"labels": {ADDED: "yes"}, "annotations": {ADDED: "yes"}}, **data}

    def _has_addition(self, item):
        has_key = "data" not in self._build_addition(item["kind"]) or ADDED in item.get("data", ())
        return has_key and all(ADDED in item["metadata"].get(field, ()) for field in ("labels", "annotations"))

    def _create(self, kind, name):
        labels = LABELS[self.labels](self.site.names)
        metadata = {"name": name, "namespace": self.site.namespace, "labels": labels, "annotations": {FOREIGN: "yes"}}
        item = {"apiVersion": KINDS[kind].api_version, "kind": kind, "metadata": metadata}
        self.objects[kind, name] = _describe(self.site.client.create(item | (BODIES | NUMBERED_BODIES)[kind]))

    def give_way(self, check):
        """Delete the objects that check mode refuses, and the claims of which it warns. Return whether there are any."""
        if check.result.get("reason") == "foreign_object":
            named = self._find_named(check.result["msg"])
            assert named, f"law 5: the refusal names no object of others: {check}"
        else:
            named = {
                key for key in self._find_named(str(check.result.get("warnings"))) if key[0] == "PersistentVolumeClaim"
            }
        self.give_up(named)
        return bool(named)

    def _find_named(self, text):
        words = re.findall(r"[\w.-]*\w", text.replace(f" {self.site.namespace}/", " "))
        return self.objects.keys() & pairwise(words)

    def give_up(self, keys):
        for key in sorted(self.objects.keys() & keys):
            self.site.delete_and_wait(*key)
            del self.objects[key]
            self._given_up.add(key)

    def list_harm(self):
        """Return what others have lost since the last call."""
        if self.labels is None:
            return []
        live = self._read_objects()
        harm = []
        for key, content in list(self.objects.items()):
            if key not in live or _describe(live[key]) != content:
                harm.append(f"{'/'.join(key)} of others is {'changed' if key in live else 'deleted'}")
                del self.objects[key]
        for key, uid in list(self.marked.items()):
            # A StatefulSet that is created again for larger volumes is still the same to its users.
            if key not in live or (live[key]["metadata"]["uid"] != uid and key[0] != "StatefulSet"):
                del self.marked[key]
            elif not self._has_addition(live[key]):
                harm.append(f"{'/'.join(key)} has lost what others have added")
                del self.marked[key]
        return harm


def _describe(item):
    metadata = {field: item["metadata"].get(field) for field in ("uid", "labels", "annotations", "deletionTimestamp")}
    return {**metadata, "spec": item.get("spec"), "data": item.get("data")}
