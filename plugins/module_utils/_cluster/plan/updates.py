# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells the changes that an update of the collection brings from drift. Pure.

Every difference is drift, unless a rule here knows it as the work of another release. A release that renders an object
differently needs such a rule: the tests compare with the recorded clusters of all releases.
"""

from __future__ import annotations

import json
import re
import typing as t
from dataclasses import replace

from ..._common.stored_format import parse_json_dict
from ..._common.types import Object
from ..._engine.durability import SYNC_FILES, WAL_LEVEL
from ..spec import diff
from ..spec.backup_schedule import JOURNAL_VOLUME
from ..spec.images import is_same_image
from ..spec.names import IDENTITY, KEPT_BY_ARGO, MANAGER, PROGRAM, annotations_of
from ..spec.spec import Spec
from ..state.observed import Observed
from .backup_schedule import fingerprint_identity_to_save
from .step import Changes, LoginStep, ObjectStep, Step, name_changed_object, select_changes_of_objects
from .step_kinds import Kind

# For each earlier form of the Secrets with logins, the keys that it lacks.
_MISSING_LOGIN_KEYS = ({"username", "fqdn-uri", "fqdn-jdbc-uri"},)


def mark_updates(
    spec: Spec, observed: Observed, steps: t.Sequence[Step], changes: Changes, program_version: str
) -> tuple[list[Step], frozenset[str]]:
    """Return the steps with `is_update` set, and the keys of `changes` that are no drift."""
    marked: list[Step] = []
    all_updated: set[str] = set()
    for step in steps:
        paths = select_changes_of_objects(changes, {name_changed_object(step, spec.names)})
        updated = {path for path in paths if _is_update(spec, observed, step, path, changes[path])}
        all_updated |= updated
        if step.kind == Kind.SCHEDULE:
            is_update = _only_updates_program(spec, observed, marked, program_version)
        else:
            is_update = bool(paths) and updated == paths
        marked.append(replace(step, is_update=True) if is_update else step)
    return marked, frozenset(all_updated)


def _is_update(spec: Spec, observed: Observed, step: Step, path: str, values: tuple[t.Any, t.Any]) -> bool:
    """Return whether another release explains a field's live and desired values."""
    if isinstance(step, LoginStep) and step.live and step.desired:
        return _only_adds_new_keys(step.live, diff.build_merge_patch({"data": step.desired["data"]}, step.live))
    if step.kind is Kind.CREATE and step.subject == f"Secret/{spec.names.app}":
        return _is_of_first_release(observed)
    if step.kind == Kind.DURABILITY:  # before 1.5.0, `fast` set nothing
        return not spec.has_sync_script and observed.journal.settings.keys().isdisjoint((SYNC_FILES, WAL_LEVEL))
    if not isinstance(step, ObjectStep) or not step.patch:
        return step.kind == Kind.SPREAD
    kind, _slash, name = step.subject.partition("/")
    live = observed.objects.get(kind, {}).get(name, {})
    field = path.partition(" ")[2]
    if kind == "Secret":
        return _only_adds_new_keys(live, step.patch)
    if kind == "CronJob":
        return _is_cronjob_update(spec, observed, live, field, values)
    if field == "spec.unhealthyPodEvictionPolicy":  # since 1.2.0, like the annotations
        return values[0] is None and KEPT_BY_ARGO.keys().isdisjoint(annotations_of(live))
    # No option changes the dashboard or the alert rules.
    if (kind, name) == ("ConfigMap", spec.names.dashboard):
        return field.startswith("data.") and None not in values and not _was_edited(live, "data")
    if kind == "PrometheusRule":
        return field.startswith("spec.groups[") and bool(values[0]) and not _was_edited(live, "groups")
    return False


def _only_adds_new_keys(secret: Object, patch: Object) -> bool:
    keys = set(patch.get("data", ()))
    has_other_labels = "labels" in patch.get("metadata", ())
    return keys in _MISSING_LOGIN_KEYS and keys.isdisjoint(secret.get("data", ())) and not has_other_labels


def _is_of_first_release(observed: Observed) -> bool:
    """Return whether the journal is from the release that had neither certificates nor a Secret for applications."""
    configmap = observed.objects["ConfigMap"].get(observed.names.journal, {})
    stored = parse_json_dict((configmap.get("data") or {}).get("journal"))
    return bool(stored) and "certificates" not in stored


def _is_cronjob_update(
    spec: Spec, observed: Observed, cronjob: Object, field: str, values: tuple[t.Any, t.Any]
) -> bool:
    live, desired = values
    if not field.startswith("spec.jobTemplate."):
        return False
    pod = cronjob["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    parent, _dot, key = field.rpartition(".")
    if key in ("volumes", "volumeMounts") and live and desired:  # before 1.6.0, the journal was not mounted
        earlier = [item for item in desired if item["name"] != JOURNAL_VOLUME]
        others = diff.find_differences({key: earlier}, {key: live})
        return key not in others and all(
            _is_cronjob_update(spec, observed, cronjob, f"{parent}.{path}", pair) for path, pair in others.items()
        )
    if field.endswith(".image"):  # before 1.4.0, the default had no registry
        return not spec.backup_image and is_same_image(live, desired)
    if field.endswith(".command[2]"):  # the script that starts the program
        return not _was_edited(cronjob, "command")
    if volume := re.search(r"\.volumes\[(\d+)\]\.projected$", field):  # before 1.3.0, an archive had one ConfigMap
        name = pod["volumes"][int(volume[1])].get("configMap", {}).get("name")
        return bool(desired) and name == desired["sources"][0]["configMap"]["name"]
    if ".resources" in field and spec.backup_resources != observed.stored_options.get("backup_resources"):
        return False
    # 1.1.0 is known by its script. Its jobs lack a deadline, and most of what they now take from the database's pods.
    return live is None and "runpy.run_module" in str(pod["containers"][0].get("command"))


def _only_updates_program(
    spec: Spec, observed: Observed, earlier_steps: t.Sequence[Step], program_version: str
) -> bool:
    """Return whether the program of scheduled backups is installed again because of another release."""
    name = spec.names.scheduled_backups
    annotations = annotations_of(observed.objects["CronJob"].get(name))
    if PROGRAM not in annotations or annotations.get(IDENTITY, "") != fingerprint_identity_to_save(spec, observed):
        return False
    has_earlier_form = any(step.is_update and step.subject == f"CronJob/{name}" for step in earlier_steps)
    return has_earlier_form or annotations[PROGRAM] != program_version


def _was_edited(obj: Object, field: str) -> bool:
    """Return whether somebody else than the collection has written a field of this name."""
    entries = obj["metadata"].get("managedFields") or ()
    return any(
        entry.get("manager") != MANAGER and f'"f:{field}"' in json.dumps(entry.get("fieldsV1")) for entry in entries
    )
