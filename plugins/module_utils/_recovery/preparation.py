# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Prepares a rebuild: chooses its backup and logins, and checks all that can be checked before the first change."""

from __future__ import annotations

import time
import typing as t
from dataclasses import replace
from functools import partial

from .._backup.format import backup_files, identity
from .._backup.format.backup_files import Backup
from .._backup.format.identity import Identity
from .._backup.format.summary import backup_to_dict
from .._backup.options import LATEST, RebuildOptions
from .._backup.restoring import choice, restore, restore_plan, users_and_settings
from .._backup.storage.destination import Destination
from .._cluster.context.guard import Guard
from .._cluster.context.objects import refuse_foreign_object
from .._cluster.spec import manifests
from .._cluster.spec.options import Options
from .._cluster.state import look
from .._cluster.state.observed import Observed
from .._cluster.state.ownership import is_own
from .._cluster.state.rebuild import Phase, Rebuild
from .._common.errors import InputError, Reason, Refusal, TaskError
from .._common.log import suppress
from .._common.times import format_duration
from .._common.wording import pluralize, user_option_name
from .._engine.durability import AUTO, WAL_LEVEL, Mode, find_mode_of_level
from .._kube.deletion import delete_if_own
from .._sql.objects.declared import parse_declared_objects
from . import migration, old_cluster, workers
from .crash_watch import CrashWatch
from .logins import plan_logins
from .run import RebuildRun
from .task import BackupTask, ChangeCluster, Result


def rebuild(task: BackupTask[RebuildOptions], requested: Options, deploy: ChangeCluster) -> Result:
    """Rebuild a cluster with these options, or continue its rebuild. Return the result of kaiwudb_rebuild."""
    options, names, client, call, location = task.options, task.names, task.client, task.call, task.location
    observed = look.read_cluster_objects(client, names, requested, needs_volumes=None)
    state = _find_rebuild_to_continue(observed, location)
    if state:
        _refuse_other_backup(state, options)
    if state and state.phase is Phase.DONE:
        if options.source:
            call.show(migration.check_no_later_writes(options.source, location, _choose_backup(task, state)))
        else:
            with suppress(TaskError):  # the backup may have been deleted since
                migration.warn_of_missing_source(task, _choose_backup(task, state))
        return {"changed": False, "msg": f"{names.name}: was rebuilt from backup {state.backup}; nothing to do"}
    guard = Guard(client, names, call)
    ends_pause = bool(observed.paused_by) and requested.get("paused") is False
    if state and not ends_pause:
        guard.check()
    task = task.guarded_by(guard.check_cheaply)
    backup = _choose_backup(task, state)
    migration.warn_of_missing_source(task, backup)
    source = migration.choose_source(task, backup)
    if state is None and source:  # it still answers, perhaps at the address that is to move
        migration.refuse_later_writes(source, location, backup)
    elif state is None:
        old_cluster.refuse_answering_old_cluster(client, backup, requested)
    if observed.statefulset is None and "address" not in backup.cluster:  # outside Kubernetes, nobody has chosen one
        requested = keep_former_durability(requested, backup.catalogue.settings)
    saved_identity = _open_identity(location, backup, options)
    if saved_identity:
        backup = saved_identity.add_to(backup)
    kept_passwords = {} if state else observed.decoded_secret_data(names.users)
    plan = replace(restore_plan.plan_restore(backup, None, None, users_and_settings.INCLUDE), history_later=True)
    watch = CrashWatch(task, plan)  # the cluster is new, and may have crashed between two runs
    run = RebuildRun(
        client=client,
        names=names,
        call=call,
        guard=guard,
        state=state or Rebuild(backup.folder),
        location=location,
        plan=plan,
        run_workers=workers.prepare_loading(task, plan, future_claim=options.backup_claim),
        logins=plan_logins(names, requested, backup, saved_identity or Identity(), kept_passwords),
        root_hash=saved_identity.hashes.get("root") if saved_identity else None,
        deploy=partial(deploy, requested, call),
        connect=partial(task.connect, names),
        session_count=options.parallel,
        accept_differences=options.accept_differences,
        secure_rows=watch.secure_rows,
        check_replicas=partial(watch.end_rebuild, requested.get("waive", ())),
    )
    checked = deploy(requested if state else _adapt_to_empty_cluster(requested, backup), replace(call, check=True))
    _refuse_foreign_objects(run, observed)
    configmaps = observed.objects["ConfigMap"]
    leftovers = [name for name in (names.workers, names.rebuild) if state is None and name in configmaps]
    if call.check:
        _check_files(run)
        deletes = [*(f"ConfigMap/{name}" for name in leftovers), *checked["plan"]["deletes"]]
        result = _describe(run, "would continue the rebuild" if state else "would rebuild")
        warnings = [*restore.format_not_restored_warnings(run.left_out), *run.damage_warnings]
        return result | {
            "did": f"would: {result['did']}",
            "diff": checked["diff"],
            "plan_lines": [result["msg"], *(f"  may delete  {name}" for name in deletes)],
            "warnings": warnings,
        }
    with task.protect(backup):
        _check_files(run)
        if observed.namespace is None:
            client.create(manifests.build_namespace(names))
        for name in leftovers:
            delete_if_own(client, configmaps[name], partial(is_own, names))
        if ends_pause:
            run.deploy()
        result = _run_phases(run, task.warn)
    try:
        if source:
            call.show(migration.check_no_later_writes(source, location, backup))
    except TaskError as error:
        error.facts.update(changed=True, warnings=result["warnings"])
        raise
    return result


def keep_former_durability(requested: Options, saved_settings: t.Sequence[t.Mapping[str, t.Any]]) -> Options:
    """Return the options with the durability that a backup's cluster had, unless the user chooses one."""
    if "durability" in requested or not saved_settings:
        return requested
    former = find_mode_of_level(next((row["value"] for row in saved_settings if row["name"] == WAL_LEVEL), None))
    if former is Mode.FAST and requested.get("profile") == "trial":  # its default
        return requested
    return {**requested, "durability": AUTO if former is Mode.JOURNAL else former.value}  # the new volumes may differ


def _refuse_foreign_objects(run: RebuildRun, observed: Observed) -> None:
    if observed.namespace is not None:
        for obj in (*run.logins.secrets, run.state.to_configmap(run.names)):
            refuse_foreign_object(run.client, run.names, obj)


def _check_files(run: RebuildRun) -> None:
    run.check_files()
    for change in run.logins.changes:
        run.call.show(change)


def _describe_content(run: RebuildRun) -> str:
    return f"{pluralize(len(run.plan.tables), 'table')}, {pluralize(run.plan.backup.row_count, 'row')}"


def _summarize(run: RebuildRun, verb: str) -> str:
    backup = run.plan.backup
    unchanged = "clients keep their logins" if "address" in backup.cluster else "clients need no change"
    clients = "some logins change" if run.logins.changes else unchanged
    return f"{verb} from backup {backup.folder}, as of {backup.formatted_time}: {_describe_content(run)}; {clients}"


def _describe(run: RebuildRun, verb: str) -> Result:
    """Return the fields of the result that check mode and the real run share."""
    return {
        "backup": backup_to_dict(run.plan.backup.summary),
        "changed": True,
        "did": _describe_content(run),
        "left_out": run.left_out,
        "logins": run.logins.changes,
        "msg": f"{run.names.name}: {_summarize(run, verb)}",
    }


def _adapt_to_empty_cluster(requested: Options, backup: Backup) -> Options:
    """Return the options that can be checked before the restore. The others may name what only the backup has."""
    options = {name: value for name, value in requested.items() if name not in ("grants", "zones", "streams")}
    declared = parse_declared_objects(requested).users
    undeclared_roles = {role for user in declared for role in user.member_of or ()} - {user.name for user in declared}
    restored_roles = [{"name": user["name"]} for user in backup.catalogue.users if user["name"] in undeclared_roles]
    return options | {"users": (*restored_roles, *requested.get("users", ()))}


def _run_phases(run: RebuildRun, warn: t.Callable[[str], None]) -> Result:
    try:
        deployed = run.run()
    except TaskError as error:
        error.facts["changed"] = True
        raise
    finally:
        for warning in restore.format_not_restored_warnings(run.left_out):
            warn(warning)
    result = _describe(run, "rebuilt")
    run.call.show(_summarize(run, "rebuilt"))
    return result | {
        "cluster": deployed["cluster"],
        "took": format_duration(time.time() - run.call.handover.began),
        "warnings": [*deployed["warnings"], *(f"{run.names.name}: {change}" for change in run.logins.changes)],
    }


def _find_rebuild_to_continue(observed: Observed, location: Destination) -> Rebuild | None:
    """Return the record of this cluster's rebuild; None if there is no cluster. Raise Refusal for any other cluster."""
    state = Rebuild.from_configmap(observed.objects["ConfigMap"].get(observed.names.rebuild))
    if state and state.cluster_id in ("", observed.cluster_id):
        is_lost_again = state.phase is Phase.DONE and not observed.ready_pods
        if not is_lost_again:
            return state
    old_cluster.refuse_existing_cluster(observed, location)
    return None


def _refuse_other_backup(state: Rebuild, options: RebuildOptions) -> None:
    _cluster, name = choice.choose_cluster_and_backup(options)
    used = state.backup.partition("/")[2]
    if name != LATEST and not used.startswith(name.rstrip("/").rpartition("/")[2]):
        subject = "the cluster was rebuilt from" if state.phase is Phase.DONE else "the unfinished rebuild uses"
        remedy = "Leave it out to continue, or remove the cluster to begin again."
        raise InputError("backup", f"{subject} backup {used}, not {name}. {remedy}")


def _choose_backup(task: BackupTask[RebuildOptions], state: Rebuild | None) -> Backup:
    """Return the backup that the user has chosen. An interrupted rebuild keeps its own."""
    cluster, name = choice.choose_cluster_and_backup(task.options)
    if state:
        cluster, _slash, name = state.backup.partition("/")
    elif task.options.source and cluster == task.names.name:  # a rehearsal may have left backups of this name
        cluster = f"{cluster}-{task.options.source.read_cluster_id()[:8]}"
    return choice.read_chosen_backup(
        task.location, cluster, name, task.warn_at_once, "", task.read_suspect_periods, is_for_rebuild=True
    )


def _open_identity(location: Destination, backup: Backup, options: RebuildOptions) -> Identity | None:
    """Return the cluster's newest saved identity. That is what clients have, whichever backup is restored."""
    folders = (other.folder for other in backup_files.list_backups(location, backup.cluster_folder).backups)
    folder = next((folder for folder in folders if identity.has_identity(location, folder)), None)
    if folder and options.key:
        return identity.read_identity(location, folder, options.key)
    if folder and options.confirm != options.name:
        problem = f"backup {folder} has the CA and the passwords, but {user_option_name('key')} is not set"
        remedy = f"Set it. If it is lost, accept new logins with {user_option_name('confirm')}={options.name}."
        raise Refusal(problem, Reason.WRONG_KEY, remedy, resumable=False)
    return None
