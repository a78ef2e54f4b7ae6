# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the objects that run scheduled backups. Pure."""

from __future__ import annotations

import json
import typing as t

from ..._common.backup_limits import parse_backup_limits
from ..._common.errors import InputError
from ..._common.stored_format import parse_json_dict
from ..._common.times import parse_duration
from ..._common.wording import user_option_name
from ..._kube.secrets import encode_secret
from ..spec import backup_schedule
from ..spec.names import IDENTITY, PROGRAM, STOPPED, annotations_of
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.observed import Observed
from .step import Changes, ObjectStep, ScheduleStep, Step, plan_deletions
from .step_kinds import Kind

_KINDS = ("CronJob", "Secret", "ServiceAccount")  # in the order of their deletion


def is_backup_location_known(observed: Observed) -> bool:
    """Return whether the cluster already stores a location for scheduled backups.

    The location is in a Secret. If the account may not read it, an existing CronJob or a recorded schedule is proof.
    """
    if observed.schedule_denied:
        return bool(_find_recorded_schedule(observed))
    return observed.names.scheduled_backups in observed.objects["CronJob" if observed.secret_denied else "Secret"]


def _find_recorded_schedule(observed: Observed) -> str | None:
    return (observed.options_in_force or {}).get("backup_schedule")


def is_cronjob_unreadable_and_unchanged(spec: Spec, observed: Observed) -> bool:
    """Return whether the account may not read the CronJob, and this run does not change the schedule."""
    is_unchanged = spec.backup_options is None and spec.backup_schedule == _find_recorded_schedule(observed)
    return observed.schedule_denied and ("backup_schedule" not in spec.requested or is_unchanged)


def refuse_schedule_without_location(spec: Spec, observed: Observed) -> None:
    needs_location = "backup_schedule" in spec.requested and spec.backup_schedule and spec.backup_options is None
    if needs_location and not is_backup_location_known(observed):
        raise InputError("backup_options", "a new schedule needs a location for its backups. Set location in it")


def _read_stored_settings(observed: Observed) -> dict[str, t.Any]:
    texts = observed.decoded_secret_data(observed.names.scheduled_backups)
    return parse_json_dict(texts.get(backup_schedule.SETTINGS))


def _find_options_in_force(spec: Spec, observed: Observed) -> t.Mapping[str, t.Any]:
    """Return the options that scheduled backups have after this run."""
    if spec.backup_options is not None:
        return spec.backup_options
    return _read_stored_settings(observed).get("options") or {}


def saves_identity(spec: Spec, observed: Observed) -> bool:
    """Return whether scheduled backups get the Secrets with the CA and the passwords."""
    if spec.backup_options is None and observed.secret_denied:
        return bool(_find_recorded_fingerprint(observed))
    return spec.is_secure and bool(_find_options_in_force(spec, observed).get("key"))


def fingerprint_identity_to_save(spec: Spec, observed: Observed) -> str:
    """Return the fingerprint of the identity that a scheduled backup would save now; "" if it saves none."""
    if not saves_identity(spec, observed):
        return ""
    return observed.identity_fingerprint or _find_recorded_fingerprint(observed)


def _find_recorded_fingerprint(observed: Observed) -> str:
    return annotations_of(observed.objects["CronJob"].get(observed.names.scheduled_backups)).get(IDENTITY, "")


def warn_of_expiring_token(spec: Spec, observed: Observed) -> list[str]:
    """Return a warning if scheduled backups log in with a session token, which AWS ends after 36 hours at the latest."""
    options = _find_options_in_force(spec, observed)
    has_token = options.get("s3_session_token") or (options.get("env") or {}).get("AWS_SESSION_TOKEN")
    if not spec.backup_schedule or not has_token:
        return []
    return [
        f"{spec.name}: scheduled backups use a session token ({user_option_name('s3_session_token')}), and fail when it "
        f"expires, at AWS within 36 hours. Give them a role with {user_option_name('backup_account_annotations')}, "
        "or keys that do not expire."
    ]


def warn_of_doubtful_age(spec: Spec, observed: Observed, hash_program: t.Callable[[], str]) -> list[str]:
    """Return warnings if the schedule's `keep_for` deletes nothing, or if its pods may still misread it."""
    age = _find_options_in_force(spec, observed).get("keep_for")
    if not spec.backup_schedule or parse_duration(age) is None:
        return []
    limits = parse_backup_limits(keep_for=age, prefix="backup_")
    warnings = [f"{spec.name}: {warning}" for warning in limits.warnings]
    installed = annotations_of(observed.objects["CronJob"].get(observed.names.scheduled_backups)).get(PROGRAM)
    if limits.seconds != parse_duration(age) and installed and installed != hash_program():
        warnings.append(
            f"{spec.name}: scheduled backups run another release of the collection. Before 1.5.0, "
            f"{user_option_name('backup_keep_for')}={age} deletes backups too early. Playbook deploy updates them."
        )
    return warnings


def plan_backup_program_update(
    spec: Spec, observed: Observed, program_version: str, earlier_steps: t.Sequence[Step]
) -> list[Step]:
    """Return the step that installs the current backup program for the CronJob; [] if it is up to date.

    If one of `earlier_steps` changes the settings of backups, or the identity in them, the step also starts a backup.
    """
    name = observed.names.scheduled_backups
    cronjob = observed.objects["CronJob"].get(name) or {}
    if not spec.backup_schedule or is_cronjob_unreadable_and_unchanged(spec, observed):
        return []
    is_changed = any(_changes_backup_pods(step, name) for step in earlier_steps if isinstance(step, ObjectStep))
    identity = fingerprint_identity_to_save(spec, observed)
    annotations = backup_schedule.build_cronjob_annotations(spec, program_version, identity)
    is_outdated = any(annotations_of(cronjob).get(key) != value for key, value in annotations.items())
    identity_steps = [
        step for step in earlier_steps if _changes_identity(step, observed) and step.operation in spec.operations
    ]
    has_limits = any(map(_find_options_in_force(spec, observed).get, ("keep", "keep_for")))
    deletions = "; it deletes the old ones that playbook backup names with --check" if has_limits else ""
    if identity and not is_changed and (identity_steps or identity != _find_recorded_fingerprint(observed)):
        title = f"a backup begins, to save the new certificates and passwords{deletions}"
        # Playbook finalize may do nothing but its own operation, which replaces certificates.
        operation = (
            OperationName.FINALIZE if spec.operations == (OperationName.FINALIZE,) else OperationName.RECONFIGURE
        )
        return [ScheduleStep(Kind.SCHEDULE, name, title=title, operation=operation, starts_backup=True)]
    if not (is_changed or is_outdated):
        return []
    starts_backup = is_changed or not (cronjob.get("status") or {}).get("lastSuccessfulTime")
    title = (
        f"a backup begins, to test the new settings{deletions}"
        if starts_backup
        else "its pods get the programs of this release"
    )
    operation = OperationName.CREATE if observed.statefulset is None else OperationName.RECONFIGURE
    return [ScheduleStep(Kind.SCHEDULE, name, title=title, operation=operation, starts_backup=starts_backup)]


def _changes_identity(step: Step, observed: Observed) -> bool:
    removes_password = step.subject == f"{observed.names.namespace}/{observed.names.users}"
    changes_user = step.kind is Kind.SQL and step.subject.startswith("user/")
    return removes_password or changes_user or step.kind in (Kind.CERTIFICATES, Kind.ISSUANCE, Kind.ACCOUNT)


def _changes_backup_pods(step: ObjectStep, schedule_name: str) -> bool:
    """Return whether the step changes the pods or the settings of backups, and not only their times."""
    if step.kind_properties.object_verb == "delete":
        return False
    if step.subject == f"CronJob/{schedule_name}":
        job = (step.patch or {}).get("spec", {}).get("jobTemplate", {}).get("spec", {})
        return step.patch is None or "template" in job
    return step.subject == f"Secret/{schedule_name}"


def list_schedule_objects_to_delete(observed: Observed) -> list[str]:
    """Return the objects of the backup schedule as KIND/NAME. The CronJob is first, so that it starts no more pods.

    If any of them exists, also return those that the account may not read. The run is then refused for the missing
    right, instead of leaving a CronJob or the keys of a bucket behind.
    """
    name = observed.names.scheduled_backups
    existing = {kind for kind in _KINDS if name in observed.objects[kind]}
    is_unreadable = {"CronJob": observed.schedule_denied, "Secret": observed.schedule_denied or observed.secret_denied}
    return [f"{kind}/{name}" for kind in _KINDS if kind in existing or (existing and is_unreadable.get(kind))]


def plan_schedule_cleanup(spec: Spec, observed: Observed, operation: OperationName, changes: Changes) -> list[Step]:
    """Return the steps that delete the CronJob, Secret and ServiceAccount if the backup schedule is switched off."""
    if spec.backup_schedule:
        return []
    objects, requested = list_schedule_objects_to_delete(observed), "backup_schedule" in spec.requested
    return plan_deletions(objects, "there is no schedule any more", operation, requested=requested, changes=changes)


def plan_repair_of_kept_settings(spec: Spec, observed: Observed, operation: OperationName) -> list[Step]:
    """Return the step that tells backups of another `security`, if this run does not write their settings anyway."""
    name = observed.names.scheduled_backups
    settings = _read_stored_settings(observed)
    if not spec.backup_schedule or spec.backup_options is not None or settings.get("secure") in (None, spec.is_secure):
        return []
    text = json.dumps({**settings, "secure": spec.is_secure}, sort_keys=True)
    patch = {"data": encode_secret({backup_schedule.SETTINGS: text})}
    return [
        ObjectStep(
            Kind.REPAIR,
            f"Secret/{name}",
            title="backups connect as the cluster now requires",
            operation=operation,
            patch=patch,
        )
    ]


def plan_schedule_suspension(observed: Observed) -> list[Step]:
    """Return the step that suspends the backup CronJob for a stop of the cluster; [] if no CronJob is active."""
    name = observed.names.scheduled_backups
    job = observed.objects["CronJob"].get(name)
    if job is None or job["spec"].get("suspend"):
        return []
    patch = {"metadata": {"annotations": {STOPPED: "true"}}, "spec": {"suspend": True}}
    title = "scheduled backups wait until the cluster is started"
    return [ObjectStep(Kind.REPAIR, f"CronJob/{name}", title=title, operation=OperationName.STOP, patch=patch)]


def plan_schedule_resumption(spec: Spec, observed: Observed, operation: OperationName) -> list[Step]:
    """Return the step that resumes the backup CronJob, if playbook stop has suspended it."""
    name = observed.names.scheduled_backups
    if not spec.backup_schedule or STOPPED not in annotations_of(observed.objects["CronJob"].get(name)):
        return []
    patch = {"metadata": {"annotations": {STOPPED: None}}, "spec": {"suspend": False}}
    return [
        ObjectStep(Kind.REPAIR, f"CronJob/{name}", title="scheduled backups go on", operation=operation, patch=patch)
    ]
