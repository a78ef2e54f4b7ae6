# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_node_replace` replaces a database node that has lost its Kubernetes node or its disk."""

from __future__ import annotations

from dataclasses import replace

from ansible.module_utils.basic import AnsibleModule

from .._cluster.context.context import Context
from .._cluster.plan import node_numbers, single_replica
from .._cluster.plan.plan import Plan
from .._cluster.plan.replace import plan_replacement
from .._cluster.plan.step import Step
from .._cluster.run import planning, preflight, reading, repair, storage_class
from .._cluster.run.preflight import Draft
from .._cluster.run.task import Task
from .._cluster.spec.allowed_values import parse_optional_boolean, parse_requested_options
from .._cluster.spec.names import ordinal_in_name
from .._cluster.spec.options import Options, argument_spec
from .._cluster.state import lost_node
from .._cluster.state.replica_check import describe_repair
from .._common import values
from .._common.errors import InputError, Reason, Refusal, TaskError
from .._common.remedy import Remedy
from .._common.wording import user_option_name
from .._kube.errors import fallback_if_forbidden
from .module import Result
from .task_module import build_task_module


def parse_pod_name(cluster: str, node: str) -> str:
    """Return the name of a pod, given its name or ordinal. Raise InputError if it cannot be a pod of this cluster."""
    # Remove the prefix instead of searching for the last number: kw-9-3 is not ordinal 3 of kw, but a pod of another
    # cluster, kw-9.
    ordinal = values.parse_integer(node.removeprefix(f"{cluster}-"))
    if ordinal is None or ordinal < 0:
        raise InputError("node", f"{node!r} is not a pod; allowed are a pod's name ({cluster}-3) and an ordinal (3)")
    return f"{cluster}-{ordinal}"


class ReplaceTask(Task):
    """Replaces one database node.

    Args:
        node: a pod's name or ordinal.
        kubernetes_node: where the new volume is created. Empty to have it chosen.
        lost: whether the user confirms that the old Kubernetes node will never run the pod again.
    """

    def __init__(self, requested: Options, *, node: str, kubernetes_node: str = "", lost: bool = False) -> None:
        super().__init__(requested)
        self.node = node
        self.pod, self.target, self.lost = parse_pod_name(requested["name"], node), kubernetes_node, lost

    def read_database(self, ctx: Context) -> Context:
        return repair.keep_old_store(super().read_database(ctx), self.pod)

    def plan(self, ctx: Context) -> Draft:
        reading.refuse_missing_cluster(ctx)
        self._refuse_irreplaceable_pod(ctx)
        ordinal, nodes = ordinal_in_name(self.pod) or 0, fallback_if_forbidden(lambda: ctx.client.list("Node")[0], None)
        health = ctx.read_health() if ctx.observed.nodes is not None else None
        loss = repair.add_damage_to_diagnosis(ctx, self.pod, lost_node.diagnose_pod(ctx.observed, ordinal, nodes))
        loss = replace(loss, is_confirmed_lost=self._is_confirmed_lost(ctx, loss))
        keeps_volume = self._does_volume_outlive_claim(ctx, ordinal)
        plan = plan_replacement(
            ctx.spec,
            ctx.observed,
            health,
            ordinal,
            nodes,
            loss=loss,
            target_kube_node=self.target,
            keeps_volume=keeps_volume,
            drained_pods=repair.list_pods_to_drain(ctx, self.pod),
        )
        self._save_loss_for_result(ctx, plan, loss)
        obstacles = (
            preflight.refuse_foreign_objects,
            storage_class.refuse_missing_storage_class,
            storage_class.refuse_free_volumes_of_others,
        )
        checks = (
            *preflight.PAUSE_AND_GATES,
            *obstacles,
            preflight.refuse_missing_rights,
            preflight.check_replicas_before_moves,
        )
        return Draft(planning.plan_follow_up(ctx, plan), preflight=(*checks, self._warn_of_ambiguous_number))

    def _warn_of_ambiguous_number(self, ctx: Context, plan: Plan) -> Plan:
        warnings = node_numbers.warn_of_ambiguous_number(ctx.observed, self.node, self.pod, accepts_id=False)
        return plan.with_early_warnings(warnings)

    def _does_volume_outlive_claim(self, ctx: Context, ordinal: int) -> bool:
        """Return whether the pod's volume will still exist after its claim is deleted. A local volume always does."""
        claim = ctx.names.claim_name(ordinal)
        if ctx.spec.storage == "local" or claim not in ctx.observed.claims:
            return True
        can_retain = ctx.spec.volumes == "archive" or (
            ctx.spec.volumes == "retain" and ctx.client.can_i("patch", "persistentvolumes", "", None)
        )
        return can_retain or not reading.find_claims_whose_deletion_erases_data(ctx, [claim])

    def _is_confirmed_lost(self, ctx: Context, loss: lost_node.PodDiagnosis) -> bool:
        """Return whether option `lost` confirms the loss of the Kubernetes node on which the pod is now.

        The option only counts for the node on which the run first found the pod, not for the one to which it moves.
        """
        notes = ctx.handover.notes
        if self.lost and "lost_on" not in notes:
            earlier = lost_node.find_replacement_in_journal(ctx.observed, self.pod)
            is_elsewhere = earlier is not None and loss.kube_node not in earlier.away
            has_moved = earlier and is_elsewhere and lost_node.is_old_storage_deleted(ctx.observed, earlier)
            notes["lost_on"] = "" if has_moved and not self.target else loss.kube_node
        return self.lost and loss.kube_node == notes["lost_on"]

    def _save_loss_for_result(self, ctx: Context, plan: Plan, loss: lost_node.PodDiagnosis) -> None:
        """Save the first diagnosis of this replacement for the module's result, even if an earlier run made it."""
        kind, text, kube_node = str(loss.kind), loss.explanation, loss.kube_node
        if plan.lost_node and plan.lost_node.kind:
            kind, text, kube_node = plan.lost_node.kind, plan.lost_node.why, plan.lost_node.on
        ctx.handover.notes.setdefault("loss", {"kind": kind, "text": text, "kubernetes_node": kube_node or None})

    def _refuse_irreplaceable_pod(self, ctx: Context) -> None:
        if ctx.spec.single_node:
            explanation = f"{ctx.spec.name} is a single node, so no other node has its data"
            remedy = "Bring its volume back, or restore a backup."
            remedies = []
            if (check := repair.check_replicas_before_replacement(ctx, self.pod)).findings:
                sentence, repair_run = describe_repair(check, ctx.observed)
                remedy = f"{sentence} {repair_run.format_command()}"
                remedies = [repair_run]
            raise Refusal(explanation, Reason.SINGLE_NODE, remedy, remedies=remedies, resumable=False)
        if ctx.observed.keeps_single_copy:
            raise single_replica.build_replacement_refusal(ctx.observed, self.pod)
        if self.pod not in ctx.observed.expected_pods():
            pods = ", ".join(ctx.observed.expected_pods())
            explanation = f"{ctx.spec.name} has no pod {self.pod}; it has {pods}"
            remedy = node_numbers.advise_on_node_id(ctx.observed, self.node, accepts_id=False)
            raise Refusal(explanation, Reason.UNKNOWN_NODE, remedy, resumable=False)
        if self.target and ctx.spec.storage != "local":
            problem = f"only works with local volumes; with {user_option_name('storage')}=dynamic leave it out"
            raise InputError("kubernetes_node", problem)

    def on_failure(self, ctx: Context, step: Step, error: TaskError) -> None:
        if error.reason == Reason.VOLUME_NOT_EMPTY:
            advice = "to archive, which keeps the old data under another name"
            error.add_remedy(f"Or set {user_option_name('volumes')} {advice}.")
            error.remedies += (Remedy("", {"volumes": "archive"}, is_decision=True),)

    def add_own_return_values(self, ctx: Context, result: Result) -> Result:
        loss = ctx.handover.notes["loss"]
        text = "" if result["steps"] else f": {self.pod}: {loss['text']}"
        return {**result, "pod": self.pod, "loss": loss, "msg": result["msg"] + text}


def create_task(module: AnsibleModule) -> Task:
    params = module.params
    return ReplaceTask(
        parse_requested_options(params),
        node=params["node"].strip(),
        kubernetes_node=(params["kubernetes_node"] or "").strip(),
        lost=parse_optional_boolean("lost", params["lost"]),
    )


MODULE = build_task_module(
    {
        **argument_spec("name", "namespace", "volumes", "waive", "max_runtime", "wait_timeout", "stall_timeout"),
        "node": {"type": "str", "required": True},
        "kubernetes_node": {"type": "str"},
        "lost": {"type": "str"},
    },
    create_task,
)
