# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Holds the database's cluster version while an upgrade can be undone, and releases it at the end."""

from __future__ import annotations

from dataclasses import replace

from ...._common.times import format_rounded_duration, format_utc, parse_duration
from ...._engine import profiles
from ...context.context import Context
from ...context.waiting import wait_until_done
from ...gates.cluster_version import check_before_finalizing_upgrade
from ...gates.gate import Gate
from ...plan.maintenance import STORE_DEAD_SETTING
from ...plan.step import ReleaseVersionStep, SettingStep
from ...plan.step_kinds import Kind
from ...state import verdict
from ...state.records import VersionHold
from ..part import Part


def set_required_setting(ctx: Context, step: SettingStep) -> None:
    """Set the cluster setting that the new release needs before the upgrade.

    The gate `setting_lasts` then waits until the setting has been in force for long enough.
    """
    need = step.needs
    if not need.is_met_by(old_value := ctx.engine.read_setting(need.setting)):
        ctx.engine.run_sql_in_pod(f"SET CLUSTER SETTING {need.setting} = '{need.value}'", repeatable=True)
        change = f"{need.setting} is {need.value}, was {old_value}"
        ctx.report_progress(f"{change}; the first pod can restart in {need.seconds} s")


def hold_back_cluster_version(ctx: Context, step: ReleaseVersionStep) -> None:
    """Keep the database from raising its cluster version, so that the old release can still open the stores.

    The journal is written before and after, so that a killed run leaves a note.
    """
    version, noted = ctx.engine.read_setting("version"), ctx.observed.journal.unfinalized
    held = VersionHold(version=version, image=ctx.observed.image, since=format_utc(), who=ctx.call.who)
    # A note about another cluster version is obsolete: the version has risen since, and cannot go back.
    if noted.get("version") == version:
        held.update(noted)
    ctx.write_journal(replace(ctx.observed.journal, unfinalized={**held, "set": False}))
    ctx.engine.run_sql_in_pod(f"SET CLUSTER SETTING cluster.preserve_downgrade_option = '{version}'", repeatable=True)
    ctx.write_journal(replace(ctx.observed.journal, unfinalized={**held, "set": True}))
    ctx.report_progress(f"cluster version held at {version}: the upgrade can be undone until it is finalised")


def gates_before_finalize(ctx: Context, step: ReleaseVersionStep) -> list[Gate]:
    return check_before_finalizing_upgrade(
        ctx.observed, ctx.read_health(), profiles.parse_image_version(ctx.spec.image)
    )


def let_cluster_version_rise(ctx: Context, step: ReleaseVersionStep) -> None:
    """Let the database raise its cluster version, and wait until it has done so. Then the upgrade is final.

    After an upgrade that was undone, only reset the setting that holds the version, and its entry in the journal.
    """
    held = ctx.observed.journal.unfinalized
    if held:
        # Write this first: if the run is killed right after the reset, the journal must not say that the version is
        # still held.
        ctx.write_journal(replace(ctx.observed.journal, unfinalized={**held, "set": False}))
    ctx.engine.run_sql_in_pod("RESET CLUSTER SETTING cluster.preserve_downgrade_option", repeatable=True)

    # The version only rises when all nodes run the new release. A node that has left is still asked until the database
    # counts it as decommissioned, which takes as long as to count a silent store as dead.
    cause, patience = "", 0.0
    departed = ", ".join(str(node.id) for node in ctx.observed.nodes or () if node not in ctx.observed.member_nodes())
    if departed:
        patience = (parse_duration(ctx.engine.read_setting(STORE_DEAD_SETTING)) or 0) + 120
        cause = f"; node {departed} has left, but still counts for up to {format_rounded_duration(patience)}"

    def check_version_risen() -> verdict.Verdict:
        rows = ctx.engine.run_query(f"SELECT {ctx.profile.virtual_schema}.node_executable_version() AS v")
        target, active = str(rows[0]["v"]) if rows else "", ctx.engine.read_setting("version")
        if active == target or step.is_upgrade_undone:
            return verdict.DONE
        return verdict.Verdict.not_yet(f"cluster version is still {active}, this release has {target}{cause}")

    limit = max(patience, ctx.spec.wait_timeout)
    wait_until_done(ctx, check_version_risen, step.id, poll_seconds=5.0 if departed else 1.0, stall_limit=limit)
    ctx.write_journal(replace(ctx.observed.journal, unfinalized={}))
    version, old_version = ctx.engine.read_setting("version"), held.get("version", "")
    ctx.report_progress(f"cluster version {version}, {'as before' if version == old_version else f'was {old_version}'}")


PARTS = {
    Kind.SETTING: [Part(set_required_setting)],
    Kind.PRESERVE: [Part(hold_back_cluster_version)],
    Kind.FINALIZE: [Part(let_cluster_version_rise, gates=gates_before_finalize)],
    Kind.RELEASE: [Part(let_cluster_version_rise)],
}
