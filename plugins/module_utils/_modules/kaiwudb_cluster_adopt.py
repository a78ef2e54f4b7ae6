# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_cluster_adopt` takes over a cluster that the collection has not created."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ansible.module_utils.basic import AnsibleModule

from .._cluster.context.context import Context
from .._cluster.plan.adopt import (
    OPERATION,
    describe_found_cluster,
    plan_adoption,
    predict_state_after_adoption,
    refuse_unadoptable_cluster,
    refuse_unready_cluster,
    warn_of_shared_budgets,
)
from .._cluster.plan.adopted_options import Adoption, build_inventory_variables, derive_options_from_cluster
from .._cluster.plan.plan import Plan
from .._cluster.plan.step import Changes
from .._cluster.run import dry_run, planning, preflight
from .._cluster.run.growth import increase_storage_size_if_nearly_full
from .._cluster.run.preflight import Draft
from .._cluster.run.run import run_task
from .._cluster.run.task import Task
from .._cluster.spec.allowed_values import parse_requested_options
from .._cluster.spec.names import PAUSED, Names
from .._cluster.spec.options import Options, argument_spec
from .._cluster.spec.spec import Spec
from .._cluster.state import adopt, look
from .._cluster.state.adopt import ForeignCluster
from .._cluster.state.observed import Observed
from .._cluster.state.pause import build_pause_refusal, find_who_paused
from .._common.call import ModuleCall
from .._kube.client import Client
from .._kube.connection_options import AUTH_ARGS, read_connection_options
from .._kube.masking import mask_secrets
from .module import Module, Result

# Options that the user gives if the module cannot read them from the cluster.
HINTS = ("engine", "binary", "cluster_domain", "certificates_secret")


class AdoptTask(Task):
    """Adopts a cluster.

    Once the StatefulSet has the collection's labels, the run is the same as for `kaiwudb_cluster`.
    """

    def __init__(self, requested: Options, client: Client) -> None:
        super().__init__(requested)
        self.client = client

    def _read_cluster_and_options(self) -> tuple[ForeignCluster, Adoption]:
        hints = {name: self.requested[name] for name in HINTS if name in self.requested}
        names = Names(self.requested["name"], self.requested["namespace"], hints.get("cluster_domain", "cluster.local"))
        found_cluster = adopt.read_foreign_cluster(self.client, names, hints.get("certificates_secret", ""))
        return found_cluster, derive_options_from_cluster(found_cluster, hints)

    def needs_existing_cluster(self) -> bool:
        return False  # before the adoption, no object has the collection's labels

    def options_in_force(self, observed: Observed) -> dict[str, t.Any] | None:
        return observed.options_in_force if observed.statefulset else self._read_cluster_and_options()[1].options

    def read_database(self, ctx: Context) -> Context:
        return ctx.with_spec(increase_storage_size_if_nearly_full(super().read_database(ctx)))

    def plan(self, ctx: Context) -> Draft:
        found_cluster = self._observe_as_if_adopted(ctx) if ctx.observed.statefulset is None else None
        draft = planning.plan_deployment(ctx)
        draft = replace(draft, plan=replace(draft.plan, kept=()))
        if found_cluster is not None:
            draft = _put_adoption_first(ctx.spec, found_cluster, draft)
        return draft.with_preflight(preflight.refuse_missing_rights)

    def _observe_as_if_adopted(self, ctx: Context) -> ForeignCluster:
        """Read and return the foreign cluster. Set `ctx.observed` to the state after its adoption."""
        found_cluster, adoption = self._read_cluster_and_options()
        if paused_by := find_who_paused(found_cluster.statefulset):  # playbook pause does not know this cluster yet
            refusal = build_pause_refusal(ctx.spec.name, paused_by)
            refusal.remedy = f"To end the pause, remove the annotation {PAUSED} from its StatefulSet."
            raise refusal
        refuse_unadoptable_cluster(found_cluster, adoption)
        provided = found_cluster.secrets.get(ctx.spec.certificates_secret or "", {})
        ctx.observed = replace(predict_state_after_adoption(ctx.observed, ctx.spec, found_cluster), provided=provided)
        ctx.observed = look.read_database_nodes(ctx.engine, ctx.observed)  # now also through the adopted pods
        refuse_unready_cluster(ctx.observed)
        remarks = [*describe_found_cluster(found_cluster), *(f"not kept: {text}" for text in adoption.unsupported)]
        ctx.handover.notes.setdefault("found", remarks)
        return found_cluster

    def add_own_return_values(self, ctx: Context, result: Result) -> Result:
        headline, *lines = result["plan_lines"]
        inventory, remarks = build_inventory_variables(ctx.spec), list(ctx.handover.notes.get("found", []))
        # Leave out variables with passwords. The cluster keeps the values of variables that are not given.
        secrets = [
            name for name, value in inventory.items() if mask_secrets(value, name.removeprefix("kaiwudb_")) != value
        ]
        remarks += (f"not shown: {name} has what looks like a password; the cluster keeps it" for name in secrets)
        return {
            **result,
            "plan_lines": [headline, *(f"  {line}" for line in remarks), *lines],
            "found": remarks,
            "variables": {name: value for name, value in inventory.items() if name not in secrets},
        }


def _put_adoption_first(spec: Spec, found_cluster: ForeignCluster, deployment: Draft) -> Draft:
    """Add the steps of the adoption after the checks of the deployment, which assume that these are done."""
    changes: Changes = {}
    steps = tuple(plan_adoption(spec, found_cluster, changes))

    def try_steps(ctx: Context, _plan: Plan) -> None:
        # Before the old StatefulSet is deleted, make sure that the API server accepts the new one.
        dry_run.refuse_plan_if_dry_run_fails(ctx, Plan("", steps))

    def add_steps(ctx: Context, plan: Plan) -> Plan:
        headline = f"{spec.name}: adopt {ctx.observed.replicas} pods of {spec.image} as they run"
        other_steps = [replace(step, operation=OPERATION) if step.operation else step for step in plan.steps]
        plan = replace(plan, headline=headline, steps=(*steps, *other_steps), changes={**changes, **plan.changes})
        return plan.with_early_warnings(warn_of_shared_budgets(found_cluster))

    checks = (try_steps, *deployment.preflight, add_steps)
    return Draft(deployment.plan, preflight=checks, recheck=(*deployment.recheck, add_steps))


def run_module(module: AnsibleModule, call: ModuleCall) -> Result:
    client = Client(read_connection_options(module))
    params = dict(module.params)
    if not params["name"]:
        namespace = parse_requested_options({"namespace": params["namespace"]})["namespace"]
        params["name"] = adopt.read_name_of_only_cluster(client, namespace)
    return run_task(AdoptTask(parse_requested_options(params), client), client, call)


ARGUMENTS = argument_spec("name", "namespace", *HINTS, "max_runtime", "wait_timeout")
MODULE = Module({**AUTH_ARGS, **ARGUMENTS, "name": {"type": "str"}}, run_module, long=True)
