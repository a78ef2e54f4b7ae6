# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the switch of a live cluster from insecure to secure, or back. Pure.

Secure and insecure nodes cannot talk to each other, so all of them stop and start together.
"""

from __future__ import annotations

import typing as t

from ..._common.errors import Reason, Refusal
from ..._common.remedy import build_confirmation
from ..._common.wording import user_option_name
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.observed import Observed
from . import rollout, single_replica
from .step import Changes, RestartStep, Step
from .step_kinds import Kind, Trait
from .volumes import resize

# Objects that other programs use to connect. They change after the database nodes.
_KINDS_AFTER_SWITCH = ("Secret", "NetworkPolicy", "PodMonitor")


def plan_security_switch(spec: Spec, observed: Observed, changes: Changes) -> list[Step]:
    """Return the step that switches the cluster between insecure and secure, or completes such a switch; else []."""
    if observed.statefulset is None or not observed.initialized:
        return []
    former_security = observed.stored_options.get("security", spec.security)
    is_interrupted = bool(observed.journal.switching) and not single_replica.is_full_restart_interrupted(observed)
    if spec.is_secure is (former_security != "insecure") and not is_interrupted:
        return []
    changes[f"StatefulSet/{spec.name} security"] = (former_security, spec.security)
    title = f"{former_security} → {spec.security}: {single_replica.OUTAGE_NOTICE}"
    if is_interrupted:
        title = "was interrupted: all pods start with it"
    requested = "security" in spec.requested
    return [
        RestartStep(
            Kind.SECURITY,
            spec.name,
            title=title,
            operation=OperationName.RECONFIGURE,
            requested=requested,
            options=("security",),
        )
    ]


def split_steps_before_and_after_switch(
    switch_steps: t.Sequence[Step], steps: t.Sequence[Step]
) -> tuple[list[Step], list[Step]]:
    """Divide steps into those that come before the switch between insecure and secure, and those that come after it."""
    if not switch_steps:
        return list(steps), []
    later_steps = [step for step in steps if any(map(step.writes_object, _KINDS_AFTER_SWITCH))]
    # Steps for the StatefulSet itself are left out, because the switch writes its annotations together with the template.
    earlier_steps = [step for step in steps if step not in later_steps and not step.writes_object("StatefulSet")]
    return earlier_steps, later_steps


def refuse_unsafe_security_switch(
    spec: Spec, observed: Observed, switch_steps: t.Sequence[Step], steps: t.Sequence[Step]
) -> None:
    """Raise Refusal if the same run would change pods in other ways too, or if the user has not confirmed the outage."""
    if not any(step in switch_steps for step in steps):
        return
    has_changed = {
        "image": spec.image != observed.image,
        "replicas": spec.replicas != observed.replicas,
        "storage_size": resize.ordinals_with_too_small_claims(spec, observed)
        or resize.plan_claim_template(spec, observed, {}),
    }
    other_changes = [
        *rollout.changed_template_options(spec, observed),
        *(option for option, changed in has_changed.items() if changed),
        *(
            step.id
            for step in steps
            if step not in switch_steps and (step.has(Trait.DISRUPTIVE) or step.has(Trait.WAITS))
        ),
    ]
    if other_changes:
        raise Refusal(
            f"the change to {user_option_name('security')}={spec.security} stops the whole cluster, so no other "
            f"change of pods is allowed in the same run, such as {', '.join(other_changes)}",
            Reason.SECURITY_ALONE,
            "Make one change after the other.",
            resumable=False,
        )
    if spec.confirm != spec.name and not observed.journal.switching:
        summary = f"would stop all {observed.replicas} nodes of {spec.name} together, for about half a minute"
        explanation = f"{user_option_name('confirm')}: the change to {spec.security} {summary}"
        remedy = f"Applications then need other connection settings. To confirm this, give {spec.name!r}"
        raise Refusal(
            explanation,
            Reason.INVALID_OPTION,
            remedy,
            remedies=[build_confirmation(spec.name)],
            option="confirm",
            resumable=False,
        )
