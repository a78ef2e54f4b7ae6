# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_node_decommission` decommissions a database node, or cancels that.

The node may be down, or its pod gone.
"""

from __future__ import annotations

from ansible.module_utils.basic import AnsibleModule

from .._cluster.context.context import Context
from .._cluster.plan import node_numbers, single_replica
from .._cluster.plan.plan import Plan
from .._cluster.plan.step import CloseOperationStep, NodeStep, Step
from .._cluster.plan.step_kinds import Kind, parse_step_id
from .._cluster.run import planning, reading
from .._cluster.run.preflight import Draft
from .._cluster.run.task import Task
from .._cluster.spec.allowed_values import parse_requested_options
from .._cluster.spec.operation_names import OperationName
from .._cluster.spec.options import Options, argument_spec
from .._cluster.state.engine_health import may_hold_replicas
from .._cluster.state.journal import NODE_OPERATIONS
from .._cluster.state.lost_majority import list_remedies_for_lost_majority
from .._cluster.state.way_back import list_remedies_for_down_pod
from .._common import values
from .._common.errors import InputError, Reason, Refusal
from .._common.wording import user_option_name
from .._engine.parse import NodeRow
from .module import Result
from .task_module import build_task_module


class DecommissionTask(Task):
    """Decommissions a database node, or makes it active again.

    Args:
        node: a pod's name, an ordinal, or `id=N`.
        state: `decommissioned` or `active`.
    """

    def __init__(self, requested: Options, *, node: str, state: str) -> None:
        super().__init__(requested)
        self.node, self.state = node, state
        self._by_id = node.startswith("id=")
        # Remove the prefix instead of searching for the last number: kw-9-3 is not ordinal 3 of kw, but a pod of
        # another cluster, kw-9.
        number = values.parse_integer(node[3:] if self._by_id else node.removeprefix(f"{requested['name']}-"))
        if number is None or number < 0:
            allowed = f"a pod's name ({requested['name']}-3), an ordinal (3) or a node id (id=4)"
            raise InputError("node", f"{node!r} is not a node; allowed are {allowed}")
        self._number = number

    def plan(self, ctx: Context) -> Draft:
        reading.refuse_missing_cluster(ctx)
        self._row = self._find_node(ctx)
        plan = self._plan_decommission_or_recommission(ctx, self._row)
        if self.state == "active":  # streams may have waited for this node to stay
            plan = planning.plan_follow_up(ctx, plan)
        return Draft(plan).with_preflight(self._warn_of_ambiguous_number)

    def _warn_of_ambiguous_number(self, ctx: Context, plan: Plan) -> Plan:
        pod = ctx.names.pod_name(self._number)
        warnings = node_numbers.warn_of_ambiguous_number(ctx.observed, self.node, pod, accepts_id=True)
        return plan.with_early_warnings(warnings)

    def _find_node(self, ctx: Context) -> NodeRow:
        """Return the node's row of the database's node table. Raise Refusal if there is none, or no node answers."""
        observed = ctx.observed
        if observed.nodes is None:
            explanation = f"no database node answers: {observed.engine_silence}"
            raise Refusal(
                explanation,
                Reason.ENGINE_ANSWERS,
                "Look at the pods' logs first.",
                remedies=list_remedies_for_lost_majority(observed),
            )
        if self._by_id:
            row = next((node for node in observed.nodes if node.id == self._number), None)
        else:
            row = observed.database_node_of(observed.names.pod_name(self._number))
        if row is None:
            wanted = f"with id {self._number}" if self._by_id else f"in a pod {observed.names.pod_name(self._number)}"
            nodes = ", ".join(f"id={node.id} ({_find_pod_of_node(ctx, node) or 'no pod'})" for node in observed.nodes)
            remedy = node_numbers.advise_on_node_id(observed, self.node, accepts_id=True) or f"Choose one of {nodes}."
            raise Refusal(f"there is no node {wanted}", Reason.UNKNOWN_NODE, remedy, resumable=False)
        return row

    def _plan_decommission_or_recommission(self, ctx: Context, row: NodeRow) -> Plan:
        name, pod = ctx.spec.name, _find_pod_of_node(ctx, row) or ""
        if self.state == "active":
            if row.is_decommissioning and not row.is_live:
                explanation = f"node {row.id} has left and no longer runs; only a running node can become active again"
                raise Refusal(
                    explanation,
                    Reason.NODE_GONE,
                    remedies=list_remedies_for_down_pod(ctx.observed, pod) if pod else (),
                    resumable=False,
                )
            if not row.is_decommissioning:
                return Plan(f"{name}: node {row.id} stays", self._plan_closing_earlier_operation(ctx, row, pod))
            title, changes = "accepts replicas again", {f"node/{row.id}": ("decommissioning", "active")}
            recommission = NodeStep(
                Kind.RECOMMISSION,
                str(row.id),
                title=title,
                operation=OperationName.RECOMMISSION,
                requested=True,
                pod=pod,
                node_id=row.id,
            )
            return Plan(f"{name}: node {row.id} stays", (recommission,), changes=changes)
        if ctx.observed.keeps_single_copy:
            raise single_replica.build_node_removal_refusal(ctx.observed, f"decommissioning node {row.id}")
        # Confirm with the tables of ranges, because the number that nodes report by gossip may be outdated.
        if row.is_decommissioning and not row.gossiped_replicas and not may_hold_replicas(ctx.read_health(), row.id):
            return Plan(f"{name}: node {row.id} has no replicas", self._plan_closing_earlier_operation(ctx, row, pod))
        title = f"its replicas move to other nodes; pod {pod or 'none'}"
        decommission = NodeStep(
            Kind.DECOMMISSION,
            str(row.id),
            title=title,
            operation=OperationName.DECOMMISSION,
            requested=True,
            pod=pod,
            node_id=row.id,
        )
        changes = {f"node/{row.id}": ("active", "decommissioned")}
        return Plan(f"{name}: decommission node {row.id} ({row.address})", (decommission,), changes=changes)

    def _plan_closing_earlier_operation(self, ctx: Context, row: NodeRow, pod: str) -> tuple[Step, ...]:
        """Return the step that ends an earlier run's operation on this node in the journal, if one is still open.

        That run was killed after its work was complete, or its removal of the node is now cancelled.
        """
        operation, stays = ctx.observed.journal.operation, self.state == "active"
        if operation.name in NODE_OPERATIONS and parse_step_id(operation.step).subject == str(row.id):
            title = f"{operation.name} of an earlier run is complete"
        elif stays and pod in ctx.observed.journal.leaving_pods:
            title = f"{pod} was leaving and now stays"
        else:
            return ()
        return (CloseOperationStep(Kind.CLOSE, title=title, pod=pod, pod_stays=stays),)

    def add_own_return_values(self, ctx: Context, result: Result) -> Result:
        # Use the row from the planning: the run is complete, and must not fail if no node answers now.
        row = self._row
        pod = _find_pod_of_node(ctx, row)
        if self.state == "active":
            next_step = ""
        elif pod is None:
            next_step = "It has no pod, so there is nothing else to do."
        elif pod in ctx.observed.expected_pods()[-1:]:
            next_step = f"Its pod {pod} has the highest ordinal. To remove it, scale in by one node."
        else:
            next_step = (
                f"Its pod {pod} does not have the highest ordinal, so scaling in would remove another one. To give it "
                f"an empty volume, run playbook replace_node. To keep it, set {user_option_name('state')} to active."
            )
        return {
            **result,
            "node": {"id": row.id, "address": row.address, "pod": pod},
            "follows": next_step,
            "msg": f"{result['msg']}. {next_step}".strip(),
        }


def _find_pod_of_node(ctx: Context, row: NodeRow) -> str | None:
    """Return the name of the pod in which a database node runs; None if it has no pod."""
    nodes = ((pod, ctx.observed.database_node_of(pod)) for pod in ctx.observed.pods)
    return next((pod for pod, node in nodes if node and node.id == row.id), None)


def create_task(module: AnsibleModule) -> Task:
    params = module.params
    return DecommissionTask(parse_requested_options(params), node=params["node"].strip(), state=params["state"])


MODULE = build_task_module(
    {
        **argument_spec("name", "namespace", "waive", "max_runtime", "wait_timeout", "stall_timeout", "on_failure"),
        "node": {"type": "str", "required": True},
        "state": {"type": "str", "default": "decommissioned", "choices": ["decommissioned", "active"]},
    },
    create_task,
)
