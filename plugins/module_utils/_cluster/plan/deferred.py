# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets roles follow each other: each leaves to the others what it may not do itself. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..spec.spec import Spec
from ..state.observed import Observed
from .step import Step


def defer_image_and_replicas(spec: Spec, observed: Observed, operations: t.Collection[str]) -> Spec:
    """Return the spec with the image and the number of nodes in force, unless these operations can change them.

    It is not enough to leave out their steps, because other steps would use the requested values.
    """
    in_force = observed.options_in_force
    if observed.statefulset is None or not in_force or not observed.initialized:
        return spec
    scaling = "scale_out" if spec.replicas > in_force["replicas"] else "scale_in"
    deferred = {
        name: operation
        for name, operation in (("replicas", scaling), ("image", "upgrade"))
        if operation not in operations and spec.values[name] != in_force[name]
    }
    changes = {operation: f"{name} {in_force[name]} → {spec.values[name]}" for name, operation in deferred.items()}
    return replace(spec.with_options_in_force(deferred, in_force), deferred=changes)


def list_deferred_steps(spec: Spec) -> list[Step]:
    """Return a step for each deferred operation, to list it as remaining."""
    return [Step(operation, change, operation) for operation, change in spec.deferred.items()]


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
