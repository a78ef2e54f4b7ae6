# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What an unfinished rollout changes in the pods, and the run that undoes it. Pure."""

from __future__ import annotations

import typing as t

from ..._common.remedy import Remedy
from ..._common.wording import user_option_name
from ..._kube.masking import mask_env_secrets, mask_secrets, restore_env_secrets
from ..spec.operation_names import OperationName
from ..spec.options import FORGETTABLE, OPTIONS, default_options
from .observed import Observed
from .records import EarlierCluster

_ROLLOUTS = (OperationName.UPGRADE, OperationName.RECONFIGURE)
PLACEMENT_OPTIONS = frozenset({"anti_affinity", "node_selector", "tolerations", "pod_labels", "pod_overrides"})
POD_OPTIONS = tuple(
    option.name
    for option in OPTIONS
    if option.scope == "template" and option.name in FORGETTABLE and option.name not in ("image", "restart_id")
)


def _find_origin(observed: Observed) -> EarlierCluster:
    """Return the image and options from before the first of the unfinished rollouts; {} if there is none."""
    journal = observed.journal
    current = journal.operation
    while current.name not in _ROLLOUTS and current.within:
        current = current.within
    operations = [*journal.history, current]
    last_of_each_kind = {item.name: index for index, item in enumerate(operations) if item.name in _ROLLOUTS}
    origins = (operations[index].origin for index in sorted(last_of_each_kind.values()))
    return next(filter(None, origins), EarlierCluster())


def find_earlier_values(observed: Observed) -> dict[str, t.Any]:
    """Return the earlier value of the image and of each option, if an unfinished rollout changes it. None is unset."""
    origin = _find_origin(observed)
    current = observed.stored_options
    earlier = restore_env_secrets(origin.get("options") or {}, current.get("env") or {})
    values = {name: earlier.get(name) for name in POD_OPTIONS if earlier and earlier.get(name) != current.get(name)}
    if origin.get("image") not in (None, observed.image):
        values["image"] = origin["image"]
    return values


def build_undoing_remedy(earlier_values: t.Mapping[str, t.Any], *, may_be_in_inventory: bool = True) -> Remedy:
    """Return the run that gives the pods these values again. Values with secrets are not printed."""
    defaults = default_options()
    forgotten = [name for name, value in earlier_values.items() if value in (None, defaults[name])]
    variables = {name: value for name, value in earlier_values.items() if name not in forgotten}
    secret = [name for name, value in variables.items() if _has_secrets(name, value)]
    variables = {name: value for name, value in variables.items() if name not in secret}
    sentences = [f"Set {user_option_name(name)} back to its earlier value in the inventory." for name in secret]
    if forgotten:
        variables["forget"] = ",".join(forgotten)
    if forgotten and may_be_in_inventory:
        sentences.append(f"Remove {', '.join(map(user_option_name, forgotten))} from the inventory, if it is there.")
    playbook = "upgrade" if "image" in earlier_values else "deploy"
    return Remedy(playbook, variables, first=" ".join(sentences), is_decision=True, changes_inventory=True)


def _has_secrets(name: str, value: t.Any) -> bool:
    return mask_secrets(value, name) != value or mask_env_secrets({name: value}) != {name: value}
