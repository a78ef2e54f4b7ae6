# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Recognises OpenShift, which assigns the users of pods itself. Pure."""

from __future__ import annotations

from ..._common.errors import InputError
from ..._common.types import Object
from ..spec.names import annotations_of
from ..spec.spec import Spec

UID_RANGE = "openshift.io/sa.scc.uid-range"  # on every namespace of OpenShift


def choose_run_as(spec: Spec, namespace: Object | None) -> Spec:
    """Return the spec with run_as=openshift on OpenShift, unless the user has said how pods run."""
    is_given = spec.run_as or spec.pod_security_context or spec.container_security_context
    if is_given or UID_RANGE not in annotations_of(namespace):
        return spec
    return spec.with_derived_option("run_as", "openshift", "OpenShift assigns the users of pods")


def refuse_other_kubernetes(namespace: Object | None) -> None:
    """Raise InputError if the namespace shows that nobody would assign a user, so that pods could not start."""
    if namespace and UID_RANGE not in annotations_of(namespace):
        problem = f"'openshift' needs OpenShift, but namespace {namespace['metadata']['name']} lacks {UID_RANGE}"
        raise InputError("run_as", f"{problem}. Use restricted")
