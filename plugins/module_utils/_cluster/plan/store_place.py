# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Keeps options from taking the store away from the database. Pure."""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import InputError, Reason, Refusal
from ..._common.wording import user_option_name
from ..spec.names import CLAIM_TEMPLATE_NAME
from ..spec.pod_template import build_database_pod_template
from ..spec.spec import Spec
from ..spec.store_place import find_store_problem, list_data_places
from ..state.observed import Observed
from .rollout import changed_template_options


def refuse_template_without_store(spec: Spec, observed: Observed) -> None:
    """Raise TaskError if the run would write a pod template that loses the store, moves it or opens it twice."""
    if observed.statefulset is not None and not changed_template_options(spec, observed):
        return
    template = build_database_pod_template(spec)
    problem = find_store_problem(template)
    if problem and problem != _find_present_problem(observed):
        without_overrides = replace(spec, values={**spec.values, "pod_overrides": None})
        if find_store_problem(build_database_pod_template(without_overrides)):
            raise InputError("extra_args", f"with these arguments, {problem}. Leave out --store, -s and --ts-store")
        remedy = f"Keep --store and the mount of {CLAIM_TEMPLATE_NAME} as they are, and use other paths for more mounts"
        raise InputError("pod_overrides", f"with these overrides, {problem}. {remedy}")
    present = (
        observed.statefulset["spec"]["template"] if observed.statefulset else next(iter(observed.pods.values()), {})
    )
    places = list_data_places(template)
    former_places = list_data_places(present)
    confirmation = observed.cluster_id or spec.name  # inventories contain the name
    if not observed.initialized or not places or not former_places or spec.confirm == confirmation:
        return
    if places != former_places:
        option = "extra_args" if "extra_args" in changed_template_options(spec, observed) else "pod_overrides"
        raise Refusal(
            f"{user_option_name(option)}: the data is in {' and '.join(map(str, former_places))}, but the "
            f"database would look for it in {' and '.join(map(str, places))}",
            Reason.INVALID_OPTION,
            "Keep --ts-store and the mounts as they are, with their subPath. If the data is in the new place, confirm "
            f"with {user_option_name('confirm')}={confirmation}.",
            option=option,
            resumable=False,
        )


def warn_of_misplaced_store(observed: Observed) -> list[str]:
    if not (problem := _find_present_problem(observed)):
        return []
    options = " and ".join(map(user_option_name, ("pod_overrides", "extra_args")))
    return [f"{observed.names.name}: {problem}. Take a backup before a pod restarts, then correct {options}."]


def _find_present_problem(observed: Observed) -> str:
    return find_store_problem(observed.statefulset["spec"]["template"]) if observed.statefulset else ""
