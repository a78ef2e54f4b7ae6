# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A site whose objects are stored, merged and completed by a real API server. Pods and the database are simulated."""

from tests.simulation.histories.simulation import Sandbox, SimulatedSite

STORED_KINDS = ("Service", "ServiceAccount", "Secret", "NetworkPolicy", "PodDisruptionBudget", "CronJob")
SIMULATED_METADATA = ("resourceVersion", "uid", "generation")


def _without_simulated_fields(obj):
    metadata = {key: value for key, value in obj.get("metadata", {}).items() if key not in SIMULATED_METADATA}
    return {key: value for key, value in obj.items() if key != "status"} | {"metadata": metadata}


class SandboxWithApiServer(Sandbox):
    """Both have the StatefulSet: the simulation runs it as the API server has stored it."""

    def __init__(self, clock, api):
        super().__init__(clock)
        self.api = api

    def _choose(self, kind):
        return self.api if kind in STORED_KINDS else super()

    def get(self, kind, *arguments):
        return self._choose(kind).get(kind, *arguments)

    def list(self, kind, *arguments, **options):
        return self._choose(kind).list(kind, *arguments, **options)

    def create(self, obj, **options):
        if obj["kind"] == "StatefulSet":
            obj = _without_simulated_fields(self.api.create(obj, **options))
        return self._choose(obj["kind"]).create(obj, **options)

    def patch(self, kind, name, namespace, body, **options):
        patched = self._choose(kind).patch(kind, name, namespace, body, **options)
        if kind == "StatefulSet":  # the simulation has checked the preconditions
            if isinstance(body, list):
                body = [operation for operation in body if operation["op"] != "test"]
            else:
                body = _without_simulated_fields(body)
            stored = self.api.patch(kind, name, namespace, body, **options)
            if not options.get("dry_run"):
                self.objects[kind, name]["metadata"]["managedFields"] = stored["metadata"]["managedFields"]
        return patched

    def delete(self, kind, *arguments, **options):
        if kind == "StatefulSet":
            self.api.delete(kind, *arguments)
        return self._choose(kind).delete(kind, *arguments, **options)

    def apply(self, obj, *, dry_run=False):
        if obj["kind"] == "StatefulSet":
            obj = _without_simulated_fields(self.api.apply(_without_simulated_fields(obj), dry_run=dry_run))
        if obj["kind"] == "Pod":
            self.api.apply(_without_simulated_fields(obj), dry_run=True)
        return self._choose(obj["kind"]).apply(obj, dry_run=dry_run)


class ApiServerSite(SimulatedSite):
    """`api` is the client of an API server that has the empty namespaces db and apps."""

    def __init__(self, api):
        self.api = api
        super().__init__()

    def create_client(self):
        return SandboxWithApiServer(self.clock, self.api)

    def snapshot_of_new_cluster(self, _arguments):
        return None

    def close(self):
        super().close()
        for namespace in (self.namespace, self.apps):
            for kind in ("StatefulSet", *STORED_KINDS):
                for item in self.api.list(kind, namespace)[0]:
                    self.api.delete(kind, item["metadata"]["name"], namespace)
