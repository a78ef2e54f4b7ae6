# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds options that are in force although this run does not set them. Pure.

An option that is not given keeps its value. So a value that was once given on the command line stays as well, and the user has to
know how to get rid of it.
"""

from __future__ import annotations

import json
import typing as t

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.remedy import Remedy
from ..._common.wording import user_option_name
from ..._kube import masking
from ..spec import caches
from ..spec.operation_names import OperationName
from ..spec.options import FORGETTABLE, default_options
from ..spec.spec import Spec
from ..state.observed import Observed
from ..state.unfinished_change import POD_OPTIONS, build_undoing_remedy, find_earlier_values
from .step import Step
from .step_kinds import Trait

_KeptOptions = t.Sequence[t.Mapping[str, t.Any]]

# Options that playbooks change without the inventory, or that were derived from the Kubernetes cluster.
_SET_WITHOUT_INVENTORY = ("image", "restart_id", "locality")
# Playbooks ui and pause pass only these options, whatever else the inventory has.
_SET_ALONE = frozenset({"ui", "ui_node_port", "paused"})


def find_options_kept_from_earlier_runs(spec: Spec, observed: Observed) -> tuple[dict[str, t.Any], ...]:
    """Return the options that an earlier run set to a non-default value, and that this run does not set.

    Each entry has `option` and `value`. If the value was given after the cluster was created, it also has `since`
    and `who`.
    """
    if observed.statefulset is None or _sets_only_ui_or_pause(spec):
        return ()
    default_values = default_options(spec.profile)
    rows = []
    for name in FORGETTABLE:
        value, since = spec.values[name], observed.journal.given.get(name, {})
        is_derived = (
            name in _SET_WITHOUT_INVENTORY
            or (name == "resources" and not since)  # from the size of the Kubernetes nodes
            or (name in caches.FLAGS and value == caches.AUTO)
            or (name == "durability" and value != "fast")
            or (name == "run_as" and value == "openshift" and not since)
            or (name == "storage_size" and spec.storage_limit)  # volumes grow by themselves
        )
        if name not in spec.requested and not is_derived and value not in (default_values[name], None, (), {}, []):
            rows.append({"option": name, "value": masking.mask_secrets(value, name), **since})
    return tuple(rows)


def _sets_only_ui_or_pause(spec: Spec) -> bool:
    if spec.strict or set(spec.operations) != {OperationName.RECONFIGURE} or _SET_ALONE.isdisjoint(spec.requested):
        return False
    return all(name in _SET_ALONE for name in FORGETTABLE if name in spec.requested)


def format_options_kept_from_earlier_runs(options: _KeptOptions) -> list[str]:
    """Return lines for a plan or status that list the options kept from earlier runs, and say how to reset them."""
    if not options:
        return []
    lines = (*_format_option_values(options), _format_advice_to_reset(options))
    return ["options of earlier runs that are still in force:", *(f"  {line}" for line in lines)]


def _explain_kept_options(options: _KeptOptions) -> str:
    kept_option, advice = "; ".join(_format_option_values(options)), _format_advice_to_reset(options)
    return f"{kept_option} was set by an earlier run and is still in force, but this run does not set it. {advice}."


def _format_option_values(options: _KeptOptions) -> t.Iterator[str]:
    for row in options:
        value = row["value"] if isinstance(row["value"], str) else json.dumps(row["value"], ensure_ascii=False)
        shown = value if len(value) <= 80 else f"{value[:79]}…"
        since = f" (since {row['since']}, {row['who']})" if row.get("since") else ""
        yield f"{user_option_name(row['option'])}={shown}{since}"


def _format_advice_to_reset(options: _KeptOptions) -> str:
    names = ",".join(row["option"] for row in options)
    return f"Write it into the inventory, or go back to the default: {user_option_name('forget')}={names}"


def refuse_options_kept_from_earlier_runs(options: _KeptOptions) -> None:
    """Raise Refusal if there are options kept from earlier runs. This is for runs with `strict=true`."""
    if options:
        explanation = _explain_kept_options(options)
        remedy = f"{user_option_name('strict')}=true only allows values of the inventory."
        raise Refusal(explanation, Reason.NOT_IN_INVENTORY, remedy, kept=[*options], resumable=False)


def add_kept_options_to_crash_error(error: TaskError, options: _KeptOptions) -> None:
    """If the error is about a pod that cannot start, add the options kept from earlier runs, as a possible cause."""
    if not options or error.reason not in (Reason.CONTAINER_CRASH, Reason.CONTAINER_CONFIG, Reason.UNSCHEDULABLE):
        return
    error.add_remedy(_explain_kept_options(options))
    error.facts["kept"] = [*options]
    names = [row["option"] for row in options if row["option"] in POD_OPTIONS]
    if names and not any("forget" in remedy.variables for remedy in error.remedies):
        error.remedies += (Remedy("deploy", {"forget": ",".join(names)}, is_decision=True),)


def warn_of_abandoned_change(spec: Spec, observed: Observed, steps: t.Sequence[Step]) -> list[str]:
    """Return a warning if the steps continue an unfinished change of options that this run does not set."""
    if not any(step.has(Trait.RESTARTS_PODS) for step in steps):
        return []
    earlier_values = find_earlier_values(observed)
    abandoned = {name: value for name, value in earlier_values.items() if name not in spec.requested}
    if not abandoned:
        return []
    way_back = build_undoing_remedy(abandoned, may_be_in_inventory=False)
    return [
        f"{spec.name}: this run continues the unfinished change of {', '.join(map(user_option_name, abandoned))}, "
        "which the inventory does not have. An option that is left out keeps its value. To undo the change: "
        + " ".join(filter(None, (way_back.first, way_back.format_command())))
    ]
