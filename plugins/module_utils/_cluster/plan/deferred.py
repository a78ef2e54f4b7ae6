# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets roles follow each other: each leaves to the others what it may not do itself. Pure."""

from __future__ import annotations

import json
import typing as t
from dataclasses import asdict, dataclass, replace

from ..._common.errors import Reason, Refusal
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.observed import Observed
from .plan import Plan, playbook_for_operation
from .step import Step
from .step_kinds import Kind
from .volumes.resize import ordinals_with_too_small_claims

ROLE_CALL = "KAIWUDB_ROLE_CALL"  # the environment variable in which the action plugin passes a RoleCall
_ROLE_BY_OPERATION = {
    OperationName.CREATE: "statefulset",
    OperationName.RECONFIGURE: "statefulset",
    OperationName.INITIALIZE: "init",
    OperationName.SCALE_OUT: "scale",
    OperationName.SCALE_IN: "scale",
    OperationName.UPGRADE: "upgrade",
}
ROLES = frozenset({"local_pv", *_ROLE_BY_OPERATION.values()})
# Steps for what the inventory declares, in contrast to upkeep such as the renewal of certificates.
_DECLARED = (Kind.CREATE, Kind.REPAIR, Kind.DELETE, Kind.SQL, Kind.LOGIN)
_MAX_NAMED_STEPS = 3


@dataclass(frozen=True)
class RoleCall:
    """One of `ROLES` in its play."""

    role: str
    play_roles: t.Sequence[str] = ()  # all roles of the collection that the play is known to have
    has_tags: bool = False  # whether tags may leave some of them out
    strict: bool = False

    def to_json(self) -> str:
        return json.dumps(asdict(self))

    def has_role_for(self, step: Step) -> bool:
        return "cluster" in self.play_roles or _ROLE_BY_OPERATION[step.operation] in self.play_roles


def defer_image_and_replicas(spec: Spec, observed: Observed, operations: t.Collection[str]) -> Spec:
    """Return the spec with the image and the number of nodes in force, unless these operations can change them.

    It is not enough to leave out their steps, because other steps would use the requested values.
    """
    in_force = observed.options_in_force
    if observed.statefulset is None or not in_force or not observed.initialized:
        return spec
    scaling = OperationName.SCALE_OUT if spec.replicas > in_force["replicas"] else OperationName.SCALE_IN
    deferred = {
        name: operation
        for name, operation in (("replicas", scaling), ("image", OperationName.UPGRADE))
        if operation not in operations and spec.values[name] != in_force[name]
    }
    changes = {operation: f"{name} {in_force[name]} → {spec.values[name]}" for name, operation in deferred.items()}
    return replace(spec.with_options_in_force(deferred, in_force), deferred=changes)


def assume_namespace_of_earlier_role(spec: Spec, observed: Observed) -> Spec:
    """Return the spec for check mode, which plans the namespace that an earlier role would have created."""
    if not spec.defer or observed.namespace is not None or spec.create_namespace:
        return spec
    warning = f"there is no namespace {spec.namespace}. A real run needs an earlier role that creates it."
    return replace(spec, values={**spec.values, "create_namespace": True}, warnings=(warning,))


def list_deferred_steps(spec: Spec) -> list[Step]:
    """Return a step for each deferred operation, to list it as remaining."""
    return [
        Step(Kind(operation), title=change, operation=operation, requested=True)
        for operation, change in spec.deferred.items()
    ]


def refuse_or_warn_of_undone_changes(call: RoleCall, spec: Spec, observed: Observed, plan: Plan) -> list[str]:
    """Return warnings of the changes that no role of the play makes. If the call is strict, raise Refusal instead.

    Upkeep and the initialisation of a new cluster are never refused.
    """
    if call.role == "local_pv":
        steps = _list_undone_volume_changes(spec, observed)
    else:
        others = _ROLE_BY_OPERATION.keys() - spec.operations
        steps = [step for step in plan.remaining if step.operation in others and not step.is_update]
    undone = [step for step in steps if not call.has_role_for(step)]
    wanted = [
        step
        for step in undone
        if step.operation != OperationName.INITIALIZE and (step.requested or step.kind in _DECLARED)
    ]
    if call.strict and wanted:
        problem = "; ".join(_explain_undone_steps(call, wanted))
        remedy = (
            "kaiwudb_strict=true allows no change to be left undone. Make it first, correct the variables, or add "
            "that role to this play, under roles or with import_role."
        )
        raise Refusal(problem, Reason.OPERATION_NOT_ALLOWED, remedy, step=wanted[0].id, resumable=False)
    return [f"{spec.name}: {text}." for text in _explain_undone_steps(call, steps if call.has_tags else undone)]


def _list_undone_volume_changes(spec: Spec, observed: Observed) -> list[Step]:
    """Return steps for fewer or larger volumes. Role local_pv needs the image only for its own pods."""
    steps = [step for step in list_deferred_steps(spec) if step.operation == OperationName.SCALE_IN]
    if "storage_size" in spec.requested and ordinals_with_too_small_claims(spec, observed):
        steps.append(
            Step(
                Kind.REBIND,
                title=f"storage_size {spec.storage_size}",
                operation=OperationName.RECONFIGURE,
                requested=True,
            )
        )
    return steps


def _explain_undone_steps(call: RoleCall, steps: t.Sequence[Step]) -> t.Iterator[str]:
    """Yield a sentence for each operation of these steps."""
    for operation in dict.fromkeys(step.operation for step in steps):
        changes = [f"{step.id} ({step.title})" for step in steps if step.operation == operation]
        named = ", ".join(changes[:_MAX_NAMED_STEPS])
        if more := changes[_MAX_NAMED_STEPS:]:
            named += f" and {len(more)} more"
        ways = f"role {_ROLE_BY_OPERATION[operation]} or playbook {playbook_for_operation(operation)}"
        yield f"role {call.role} leaves undone: {named}. That needs {ways}"


def build_result_without_cluster(name: str, namespace: str) -> dict[str, t.Any]:
    """Return the result of check mode for a cluster that an earlier role of the play would have created."""
    warning = f"there is no cluster {name} in namespace {namespace}. A real run needs an earlier role that creates it."
    summary = "would run when the cluster exists"
    return {
        "changed": True,
        "did": summary,
        "msg": f"{name}: {summary}",
        "steps": [],
        "remaining": [],
        "in_progress": False,
        "warnings": [warning],
    }
