# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_local_volume` creates, changes or removes only the volumes of a cluster."""

from __future__ import annotations

from functools import partial

from ansible.module_utils.basic import AnsibleModule

from .._cluster.context.context import Context
from .._cluster.plan.deferred import RoleCall, defer_image_and_replicas
from .._cluster.plan.images import keep_spelling_of_image
from .._cluster.plan.remove import refuse_unconfirmed_removal
from .._cluster.run import planning, reading
from .._cluster.run.preflight import Draft
from .._cluster.run.task import Effect, Task
from .._cluster.spec.allowed_values import parse_requested_options
from .._cluster.spec.operation_names import OperationName
from .._cluster.spec.options import VOLUME_OPTIONS, Options, argument_spec
from .._cluster.spec.spec import Spec
from .._cluster.state.observed import Observed
from .._common.call import ModuleCall
from .._kube.client import Client
from .kaiwudb_cluster import RemovalTask, check_role_call, read_role_call
from .task_module import build_task_module

STATE = {"type": "str", "default": "present", "choices": ["present", "absent"]}  # volumes cannot be stopped


class VolumesTask(Task):
    """Creates the volumes that the cluster lacks."""

    effect = Effect.CREATES_VOLUMES

    def __init__(self, requested: Options, *, role_call: RoleCall | None = None) -> None:
        super().__init__(requested)
        self.role_call = role_call
        # Only the pods that create the volumes' directories need an image.
        self.required_options = ("image",) if requested.get("local_pv_prepare", "pod") == "pod" else ()

    def build_context(self, client: Client, spec: Spec, observed: Observed, call: ModuleCall) -> Context:
        spec = defer_image_and_replicas(keep_spelling_of_image(spec, observed), observed, (OperationName.SCALE_OUT,))
        spec = reading.fill_in_options_for_volumes(client, spec, observed)
        return super().build_context(client, spec, observed, call)

    def plan(self, ctx: Context) -> Draft:
        return planning.plan_volumes(ctx).with_preflight(partial(check_role_call, self.role_call))


class VolumeRemovalTask(RemovalTask):
    """Removes the volumes of a cluster that no longer exists."""

    effect = Effect.REMOVES_VOLUMES

    def plan(self, ctx: Context) -> Draft:
        return planning.plan_volume_removal(ctx)


def create_task(module: AnsibleModule) -> Task:
    requested = parse_requested_options(module.params)
    if module.params["state"] == "absent":
        refuse_unconfirmed_removal(requested)
        return VolumeRemovalTask(requested)
    return VolumesTask(requested, role_call=read_role_call())


MODULE = build_task_module({**argument_spec(*VOLUME_OPTIONS), "state": STATE}, create_task)
