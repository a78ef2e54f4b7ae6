# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks before the first write that the account has all rights for a plan, so that no run stops half-way."""

from __future__ import annotations

import typing as t

from ..._common.errors import Reason, Refusal
from ..._kube.answers import list_rbac_verbs_for_exec
from ..._kube.client import Client
from ..._kube.resources import KINDS
from ..plan.plan import Plan
from ..plan.step import VolumeStep
from ..plan.step_kinds import STEP_KINDS, VOLUME_PERMISSIONS, Permission

_RIGHTS_OF_EVERY_RUN: tuple[Permission, ...] = (
    ("create", "leases", "coordination.k8s.io", True),
    ("patch", "leases", "coordination.k8s.io", True),
    ("patch", "configmaps", "", True),
)
_ERASE_RIGHTS: tuple[Permission, ...] = (
    ("create", "pods", "", True),
    ("delete", "pods", "", True),
    ("create", "persistentvolumeclaims", "", True),
    ("patch", "persistentvolumeclaims", "", True),
)
# Needed to remove a cluster that has Secrets, or may have some that this account cannot see.
SECRET_REMOVAL_RIGHTS: tuple[Permission, ...] = (("get", "secrets", "", True), ("delete", "secrets", "", True))
# By the value of option `volumes`, and whether the volume is local.
_RIGHTS_BY_POLICY: dict[tuple[t.Any, bool], tuple[Permission, ...]] = {
    ("wipe", True): _ERASE_RIGHTS,
    ("wipe", False): _ERASE_RIGHTS,
    ("archive", False): (("get", "persistentvolumes", "", False), ("patch", "persistentvolumes", "", False)),
    ("retain", False): (("patch", "persistentvolumeclaims", "", True),),
}


def list_rights_of_all_steps() -> set[Permission]:
    """Return the rights that steps of any kind may need, except those to create and delete a cluster's objects."""
    step_rights = (kind.permissions for kind in STEP_KINDS.values())
    return set(_RIGHTS_OF_EVERY_RUN).union(VOLUME_PERMISSIONS, *_RIGHTS_BY_POLICY.values(), *step_rights)


def list_rights_for_plan(plan: Plan) -> list[Permission]:
    """Return the rights that every run needs, and those for the steps of the plan, each once and in order."""
    needed = [*_RIGHTS_OF_EVERY_RUN]
    for step in plan.steps:
        if step.kind_properties.object_verb:
            kind = step.subject.split("/")[0]
            resource, group = KINDS[kind].plural, KINDS[kind].group
            verb = "create" if kind == "Namespace" else step.kind_properties.object_verb
            needed.append((verb, resource, group, kind != "Namespace"))
            # Reading the cluster does not prove this right: a Secret that may not be read is just left out.
            if kind == "Secret":
                needed.append(("get", resource, group, True))
        needs_pods = not isinstance(step, VolumeStep) or step.created_by_pod
        needed += [right for right in step.kind_properties.permissions if needs_pods or right[1] != "pods"]
        needed += VOLUME_PERMISSIONS if step.local else ()
        needed += _RIGHTS_BY_POLICY.get((step.policy, step.local), ())
    return list(dict.fromkeys(needed))


def _adapt_exec_verbs_to_server_version(client: Client, rights: t.Iterable[Permission]) -> t.Iterator[Permission]:
    """Yield these rights. For exec and port-forward, use the verbs that this version of the API server requires."""
    stream_verbs: tuple[str, ...] = ()
    for right in rights:
        if right[1] not in ("pods/exec", "pods/portforward"):
            yield right
            continue
        stream_verbs = stream_verbs or list_rbac_verbs_for_exec(client.server_version())
        yield from ((verb, *right[1:]) for verb in stream_verbs)


def refuse_missing_rights(
    client: Client, plan: Plan, namespace: str, additional_rights: t.Sequence[Permission] = ()
) -> None:
    """Raise Refusal, with a list of all missing rights, if the account lacks any that the run needs."""
    missing: dict[str, str] = {}
    needed = _adapt_exec_verbs_to_server_version(client, (*list_rights_for_plan(plan), *additional_rights))
    for verb, resource, group, namespaced in needed:
        if not client.can_i(verb, resource, group, namespace if namespaced else None):
            missing[f"{verb} {resource}"] = f"in namespace {namespace}" if namespaced else "cluster-wide"
    if missing:
        rights = "; ".join(f"{right} {where}" for right, where in missing.items())
        remedy = "An administrator can grant them with playbook kaiwudb.kubernetes.account, or with examples/rbac."
        raise Refusal(
            f"these rights are missing: {rights}", Reason.FORBIDDEN, remedy, missing=[*missing], resumable=False
        )
