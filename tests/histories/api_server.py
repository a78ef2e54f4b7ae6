# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A site whose objects are stored, merged and completed by a real API server. Pods and the database are simulated."""

from .simulation import Sandbox, SimulatedSite

STORED_KINDS = ("Service", "ServiceAccount", "Secret", "NetworkPolicy", "PodDisruptionBudget", "CronJob")
CHECKED_KINDS = ("StatefulSet", "Pod")  # the simulation runs them, after the API server has accepted them


class SandboxWithApiServer(Sandbox):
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
        return self._choose(obj["kind"]).create(obj, **options)

    def patch(self, kind, *arguments, **options):
        return self._choose(kind).patch(kind, *arguments, **options)

    def delete(self, kind, *arguments, **options):
        return self._choose(kind).delete(kind, *arguments, **options)

    def apply(self, obj, *, dry_run=False):
        if obj["kind"] in CHECKED_KINDS:
            metadata = {key: value for key, value in obj["metadata"].items() if key not in ("resourceVersion", "uid")}
            self.api.apply({**obj, "metadata": metadata}, dry_run=True)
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
            for kind in STORED_KINDS:
                for item in self.api.list(kind, namespace)[0]:
                    self.api.delete(kind, item["metadata"]["name"], namespace)
