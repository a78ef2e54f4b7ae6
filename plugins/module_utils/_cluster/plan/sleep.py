# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans how to stop a cluster that keeps its data, and how to start it again. Pure. PRIVATE to the collection."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.errors import Refusal
from ..._common.wording import pluralize
from ..state.observed import are_all_pods_serving
from . import backup_schedule, certificates, objects
from .plan import Plan
from .step import RestartStep, Step
from .volumes import lost_volumes, make

if t.TYPE_CHECKING:
    from ..._engine.profiles import Profile
    from ..spec.spec import Spec
    from ..state.observed import Observed
    from .plan import Changes


def plan_cluster_stop(spec: Spec, observed: Observed) -> Plan:
    """Return the plan that ends all pods. Scheduled backups wait until the cluster is started again."""
    _refuse_if_full_restart_was_interrupted(observed)
    if observed.stopped_since and not observed.pods and not observed.journal.operation:
        return Plan(f"{spec.name}: stopped since {observed.stopped_since}", ())
    title = f"all {pluralize(observed.replicas, 'node')} end together; volumes, certificates and addresses stay"
    steps = (*backup_schedule.plan_schedule_suspension(observed), RestartStep(f"stop/{spec.name}", title, "stop"))
    changes = {f"StatefulSet/{spec.name} spec.replicas": (observed.replicas, 0)}
    return Plan(f"{spec.name}: stop", steps, changes=changes)


def plan_cluster_start(spec: Spec, observed: Observed, profile: Profile) -> Plan:
    """Return the plan that brings back all pods, or completes an interrupted start.

    Before the pods start, it repairs the headless Service, renews certificates that expire, and recreates deleted
    claims and local volumes.
    """
    _refuse_if_full_restart_was_interrupted(observed)
    changes: Changes = {}
    repair_steps: list[Step] = []
    if observed.stopped_since:
        object_steps = objects.plan_objects(spec, observed, profile, {})
        repair_steps = [step for step in object_steps if step.subject == f"Service/{spec.names.name}"]
        certificate_steps = certificates.plan_certificates(spec, observed, changes)
        # A CA that is still trusted is only removed by playbook finalize.
        repair_steps += [step for step in certificate_steps if step.operation != "finalize"]
        repair_steps += lost_volumes.plan_recreation_of_deleted_volumes(spec, observed)
        repair_steps += [
            make.plan_volume_reuse(spec, observed, ordinal, volume, can_check_directory=True)
            for ordinal in range(observed.replicas)
            if observed.claim(ordinal) is None and (volume := observed.volume(ordinal)) is not None
        ]
        changes[f"StatefulSet/{spec.name} spec.replicas"] = (0, observed.replicas)
    was_interrupted = observed.journal.operation.name in ("start", "stop")
    needs_start = observed.stopped_since or was_interrupted or not are_all_pods_serving(observed)
    title = f"{pluralize(observed.replicas, 'node')} with the same data; then wait until all ranges are whole"
    steps = [
        *(replace(step, operation="start") for step in repair_steps),
        *([Step(f"start/{spec.name}", title, "start")] if needs_start else ()),
        *backup_schedule.plan_schedule_resumption(spec, observed, "start"),
    ]
    return Plan(f"{spec.name}: {'start' if steps else 'runs already'}", tuple(steps), changes=changes)


def _refuse_if_full_restart_was_interrupted(observed: Observed) -> None:
    """Raise Refusal if an operation that restarts all nodes at once was interrupted. It must be completed first."""
    if observed.journal.switching:
        operation = observed.journal.switching.get("operation") or observed.journal.operation.name
        raise Refusal(
            f"{operation} of {observed.names.name} was interrupted while it restarted all nodes",
            "interrupted",
            f"Complete it first: run playbook {'upgrade' if operation == 'upgrade' else 'deploy'} again.",
        )
