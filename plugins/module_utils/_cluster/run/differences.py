# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lists what a plan would change, and who has changed it last. Pure."""

from __future__ import annotations

import json
import typing as t

from ..._common.types import Object
from ..._kube import masking
from ..plan.plan import Plan
from ..spec import diff
from ..spec.names import MANAGER
from ..spec.pod_template import is_script_of_other_release
from ..state.managed_fields import extract_template_fields, look_up_field
from ..state.observed import Observed

# Controllers of Kubernetes itself. They write the status of objects, but no settings, except for the size, which an
# autoscaler may change.
_CONTROLLERS = ("kube-controller-manager", "cloud-controller-manager", "kube-scheduler", "kubelet")

# The annotation of `kubectl rollout restart`. It changes no setting, and would be shown as a difference for ever.
_RESTART_ANNOTATION = "kubectl.kubernetes.io/restartedAt"


def list_planned_changes_and_manual_edits(
    plan: Plan, observed: Observed, build_statefulset: t.Callable[[], Object]
) -> list[dict[str, t.Any]]:
    """Return a row for each change that the plan would make, and for each field of the pod template that others edited.

    A row has the keys "what" (an object, or something inside the database), "field", "live" and "wanted". If somebody
    else changed it last, it also has "by" and "at". `build_statefulset` returns the wanted StatefulSet.
    """
    changes, last_editors = dict(plan.changes), {}
    if observed.statefulset is not None and _list_other_template_owners(observed.statefulset):
        template = build_statefulset()["spec"]["template"]
        for field, (editor, *values) in _find_fields_edited_by_others(template, observed.statefulset).items():
            path = f"StatefulSet/{observed.names.name} {field}"
            changes[path], last_editors[path] = tuple(values), editor
    rows = []
    for path, (live, desired) in sorted(changes.items()):
        object_name, _space, field = path.partition(" ")
        kind, _slash, name = object_name.partition("/")
        # The name of an environment variable comes before the last part of the path: …env.DB_PASSWORD.value
        live, desired = masking.mask_diff(live, desired, field.removesuffix(".value").rpartition(".")[2])
        live_object = observed.objects.get(kind, {}).get(name)
        editor = last_editors.get(path) or _find_last_other_editor(live_object, field.rpartition(".")[2])
        rows.append({"what": object_name, "field": field, "live": live, "wanted": desired, **editor})
        if path in plan.updates:
            rows[-1]["update"] = True
    return rows


def _find_fields_edited_by_others(
    template: Object, statefulset: Object
) -> dict[str, tuple[dict[str, str], t.Any, t.Any]]:
    """Return editor, live value and wanted value of each field of the pod template that others have changed, by path.

    Runs only correct such a field when they write the whole template, as for a restart. The image is left out, because
    the plan handles it. Fields that somebody has removed cannot be found.
    """
    return {
        path: ({"by": str(entry["manager"]), "at": str(entry.get("time") or "")}, *values)
        for entry in _list_other_template_owners(statefulset)
        for path, values in _compare_owned_fields(
            extract_template_fields(entry), template, statefulset["spec"]["template"], "template"
        ).items()
        if not path.endswith(".image") and not is_script_of_other_release(path, *values)
    }


def _compare_owned_fields(fields: Object, desired: t.Any, live: t.Any, path: str) -> dict[str, tuple[t.Any, t.Any]]:
    """Return the live and wanted value of each field that differs, by path.

    `fields` are the fields that somebody owns below this path, in the format of `fieldsV1`.
    """
    changes: dict[str, tuple[t.Any, t.Any]] = {}
    for key, nested_fields in fields.items():
        name, desired_value, live_value = look_up_field(key, desired, live)
        if live_value is None or name == _RESTART_ANNOTATION:
            continue
        if set(nested_fields) - {"."} and (desired_value is not None or key.startswith("f:")):
            changes |= _compare_owned_fields(nested_fields, desired_value or {}, live_value, f"{path}.{name}")
        elif desired_value is None:
            changes[f"{path}.{name}"] = (_mask_secrets_in_value(live_value), None)
        else:
            changes |= diff.find_differences({name: desired_value}, {name: live_value}, path)
    return changes


def _mask_secrets_in_value(added: t.Any) -> t.Any:
    """Return the value with its secrets masked. Of an environment variable, return only its value, without its name."""
    value = masking.mask_secrets(added)
    return value["value"] if isinstance(value, dict) and set(value) == {"name", "value"} else value


def _list_other_template_owners(statefulset: Object) -> list[Object]:
    """Return the `managedFields` entries of the pod template that are not from the collection or from Kubernetes."""
    entries = statefulset["metadata"].get("managedFields") or ()
    others = (entry for entry in entries if entry.get("manager") not in (MANAGER, *_CONTROLLERS))
    return [entry for entry in others if extract_template_fields(entry)]


def _find_last_other_editor(obj: Object | None, field: str) -> dict[str, str]:
    """Return who changed the object last ("by") and when ("at"); {} if it was the collection or is unknown.

    If somebody owns a field with the name `field`, only its owners count.
    """
    entries = [
        entry
        for entry in ((obj or {}).get("metadata") or {}).get("managedFields") or ()
        if entry.get("manager")
        and entry.get("subresource") != "status"
        and (entry["manager"] not in _CONTROLLERS or entry.get("subresource") == "scale")
    ]
    owners = [entry for entry in entries if f'"f:{field}"' in json.dumps(entry.get("fieldsV1"))]
    changes = [(str(entry.get("time") or ""), str(entry["manager"])) for entry in owners or entries]
    # Of two changes in the same second, the other's was the last: the collection would have left no difference.
    last = max(changes, key=lambda change: (change[0], change[1] != MANAGER), default=("", MANAGER))
    return {} if last[1] == MANAGER else {"by": last[1], "at": last[0]}
