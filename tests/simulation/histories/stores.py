# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Snapshots of the simulated stores."""

from copy import deepcopy

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import ordinal_in_name
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.snapshots.file_copies import SCRIPTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import READ_ONLY_SETTING
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult

from tests.simulation.histories.database import Database
from tests.support.cluster.fakes import finished_status
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.snapshot_world import ACTIONS, GIB


class WorldWithStores(LivingWorld):
    """A Kubernetes without a cluster. `copies` has the database as of the snapshot, by ordinal."""

    def __init__(self, clock):
        super().__init__(clock, empty=True)
        self.settings[READ_ONLY_SETTING] = "false"
        self.database = Database(self.settings)
        self.copies = {}

    def exec(self, namespace, pod, container, argv, *, timeout):
        if SCRIPTS["measure"] in argv:
            return ExecResult(0, f"1 1024 {GIB} {GIB} {GIB} 1 2049", "")
        return super().exec(namespace, pod, container, argv, timeout=timeout)

    def _answer_sql(self, statement, number):
        if statement == f"SET CLUSTER SETTING {READ_ONLY_SETTING} = false":
            self.settings[READ_ONLY_SETTING] = "false"
            return "SET CLUSTER SETTING\n"
        return super()._answer_sql(statement, number)

    def _run_helper_pod(self, pod):
        action = ACTIONS.get(pod["spec"]["containers"][0]["command"][2])
        if action is None:
            return super()._run_helper_pod(pod)
        ordinal = ordinal_in_name(pod["metadata"]["name"])
        if action == "take":
            self.copies[ordinal] = deepcopy(self.database)
        elif action == "return" and ordinal in self.copies:
            self.database = self.copies.pop(ordinal)
            self.settings = self.database.settings
        elif action == "delete":
            self.copies.pop(ordinal, None)
        return finished_status(message="whole" if ordinal in self.copies else "missing")
