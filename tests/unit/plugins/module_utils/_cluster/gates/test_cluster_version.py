# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The cluster version (holding it back, and finalize with its gates), and the gates for upgrades and downgrades:
version_path, required settings, and column types that are too new.
"""

import contextlib
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.cluster_version import (
    check_before_finalizing_upgrade,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import (
    mark_waived_gates,
    select_failed_gates,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import rollout
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import (
    ReleaseVersionStep,
    RestartStep,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import planning
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import Job
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import (
    cluster_version,
    restart_gates,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import (
    PROFILES,
    list_unreadable_column_types,
)

from tests.support.cluster.factories import (
    JOURNAL,
    NEW,
    NEXT_MINOR,
    cluster_with_builds,
    engine_health,
    gate,
    gate_names,
    ids,
    live,
    mid_upgrade,
    plan,
    pod,
    ranges,
    removed_row,
    row,
    spec,
    without_engine,
)
from tests.support.cluster.runs import refused
from tests.support.cluster.single_steps import THREE_ROWS, context_with_settings

OFFLINE = RestartStep(Kind.FULL_STOP, "kw", title="", operation=OperationName.UPGRADE)


def version_change_gates(state, image=NEW, **how):
    """Return the gates that check whether this cluster can change to the image."""
    return restart_gates.check_version_change_allowed(context_with_settings(state, image=image, **how), OFFLINE)


OLDER, NEWER = ("V3.1.0",) * 3, ("V3.3.0",) * 3
LATEST = "kwdb/kwdb:latest"
PRESERVE = ReleaseVersionStep(Kind.PRESERVE, title="x", operation=OperationName.UPGRADE)
PERIOD = "ts.raft_log.sync_period"
OPTION = "cluster.preserve_downgrade_option"
HELD = {"version": "20.1-3", "image": NEW, "since": "09:00", "who": "bob", "set": True}
NOT_SET = {**HELD, "set": False}


def upgraded_cluster(held=None):
    return cluster_with_builds(*NEWER, image=NEXT_MINOR, journal=replace(JOURNAL, unfinalized=held or {}))


@pytest.mark.parametrize(
    ("noted", "says", "known"),
    [
        ({}, "", {}),
        (HELD, "20.1-3", HELD),
        (HELD, "", NOT_SET),  # RESET by hand
        (NOT_SET, "", NOT_SET),
        (NOT_SET, "20.1-3", HELD),
        ({}, "20.1-3", {"version": "20.1-3", "set": True}),  # the journal was lost
        (HELD, "20.2", {"version": "20.2", "set": True}),
    ],
)
def test_journal_is_corrected_if_the_database_holds_back_another_cluster_version(noted, says, known):
    assert rollout.update_held_version_in_journal(replace(JOURNAL, unfinalized=noted), says).unfinalized == known


@pytest.mark.parametrize(
    ("case", "state", "requested", "asks"),
    [
        ("settled", live(), {}, False),
        ("settled after an upgrade", upgraded_cluster(), {}, False),
        ("other options", live(), {"cache": "1GiB"}, False),
        ("new image with the same cluster version", live(), {"image": NEW}, False),
        ("new image with a higher cluster version", live(), {"image": NEXT_MINOR}, True),
        ("upgrade under way", mid_upgrade(NEXT_MINOR), {}, True),
        ("unknown release, nothing to do", live(options=spec(image=LATEST)), {}, False),
        ("version held in the journal", upgraded_cluster(HELD), {}, True),
        ("finalize requested", upgraded_cluster(), {"operations": ["finalize"]}, True),
        ("engine does not answer", without_engine(upgraded_cluster(HELD)), {"operations": ["finalize"]}, False),
    ],
)
def test_database_is_asked_for_a_held_back_cluster_version_only_if_the_plan_depends_on_it(case, state, requested, asks):
    ctx = context_with_settings(state, **requested)
    planning.plan_deployment(ctx).run_recheck(ctx)
    assert (OPTION in ctx.engine.asked) is asks, case


def planned_step_ids(state, held, **requested):
    ctx = context_with_settings(state, settings={OPTION: held, "version": "20.1-3"}, **requested)
    return ids(planning.plan_deployment(ctx).run_recheck(ctx))


def test_upgrade_holds_back_the_cluster_version_again_if_somebody_reset_the_setting():
    assert "preserve" in planned_step_ids(upgraded_cluster(HELD), "", image="kwdb/kwdb:3.4.0")
    assert "preserve" not in planned_step_ids(upgraded_cluster(HELD), "20.1-3", image="kwdb/kwdb:3.4.0")


def test_finalize_raises_a_held_back_cluster_version_that_is_not_in_the_journal():
    assert planned_step_ids(upgraded_cluster(), "20.1-3", operations=["upgrade", "finalize"]) == ["finalize"]
    assert planned_step_ids(upgraded_cluster(), "", operations=["upgrade", "finalize"]) == []


@pytest.mark.parametrize(
    ("noted", "active", "version", "image"),
    [
        ({}, "20.1-3", "20.1-3", NEXT_MINOR),
        (NOT_SET, "20.1-3", "20.1-3", NEW),  # it has not risen yet, so the same releases can return
        (NOT_SET, "20.2", "20.2", NEXT_MINOR),  # it has risen
    ],
)
def test_upgrade_keeps_the_cluster_version_from_rising_and_records_it(noted, active, version, image):
    ctx = context_with_settings(upgraded_cluster(noted), image="kwdb/kwdb:3.4.0", settings={"version": active})
    cluster_version.hold_back_cluster_version(ctx, PRESERVE)
    assert ctx.engine.asked == ["version", f"SET CLUSTER SETTING {OPTION} = '{active}'"]
    found = ctx.observed.journal.unfinalized
    assert (found["version"], found["image"], found["set"]) == (version, image, True)
    assert [version in line for line in ctx.handover.lines] == [True]


def test_journal_notes_a_hold_of_the_cluster_version_whose_statement_was_interrupted():
    ctx = context_with_settings(live(), image=NEXT_MINOR, settings={"version": "20.1-3"}, setting_age="broken")
    with pytest.raises(EngineError):
        cluster_version.hold_back_cluster_version(ctx, PRESERVE)
    assert ctx.observed.journal.unfinalized.items() >= {"version": "20.1-3", "set": False}.items()


@pytest.mark.parametrize(
    ("departed", "is_undone", "rises_after", "waited", "result"),
    [
        pytest.param([], False, 30, 30, "20.2, was 20.1-3", id="rises"),
        pytest.param([], True, 999, 0, "20.1-3, as before", id="upgrade-was-undone"),
        pytest.param([], False, 100, 61, "timeout", id="rises-too-late"),
        pytest.param([removed_row(4)], False, 400, 400, "20.2, was 20.1-3", id="former-node-still-counts"),
        pytest.param([removed_row(4)], False, 999, 425, "timeout", id="too-late-even-for-a-former-node"),
    ],
)
def test_finalize_waits_until_the_cluster_version_has_risen(clock, departed, is_undone, rises_after, waited, result):
    """A node that has left delays that until the database counts its store as dead, here five minutes."""
    state = live(nodes=[*THREE_ROWS, *departed], journal=replace(JOURNAL, unfinalized=HELD))
    settings = {"version": "20.1-3", "server.time_until_store_dead": "5m0s"}
    ctx = context_with_settings(state, settings=settings, wait_timeout=60)
    ctx.client.clock, ctx.engine.run_query = clock, lambda _statement: [{"v": "20.2"}]
    ctx.client.on_watch = lambda: settings.update(version="20.2") if clock.now - 1000 >= rises_after else None
    with refused("timeout") if result == "timeout" else contextlib.nullcontext():
        cluster_version.let_cluster_version_rise(
            ctx, ReleaseVersionStep(Kind.FINALIZE, title="", is_upgrade_undone=is_undone)
        )
        assert ctx.handover.lines[-1] == f"cluster version {result}" and ctx.observed.journal.unfinalized == {}
    assert clock.now - 1000 == waited


def test_interrupted_finalize_is_completed_by_the_next_run():
    ctx = context_with_settings(upgraded_cluster(HELD), image=NEXT_MINOR, setting_age="broken")
    with pytest.raises(EngineError):
        cluster_version.let_cluster_version_rise(
            ctx, ReleaseVersionStep(Kind.FINALIZE, title="", is_upgrade_undone=True)
        )
    assert ctx.engine.asked == [f"RESET CLUSTER SETTING {OPTION}"]
    assert ctx.observed.journal.unfinalized == NOT_SET
    assert planned_step_ids(ctx.observed, "", operations=["finalize"]) == ["finalize"]


def cluster_that_pulled(image, build):
    return live(journal=replace(JOURNAL, pulled={"image": image, "build": build}))


@pytest.mark.parametrize(
    ("state", "image", "value", "holds"),
    [
        (live(), NEW, "3.2.1→3.2.2", True),
        (cluster_with_builds("V3.2.1-28-gabc", "V3.2.1", "V3.2.1"), NEW, "3.2.1→3.2.2", True),
        # A tag may have been pushed again with another release, so what the nodes report counts before the tag.
        (cluster_with_builds("V2.2.2", "V2.2.2", "V2.2.2"), NEW, "2.2.2→3.2.2", False),
        (cluster_with_builds("V3.2.1", "V3.2.1", "V2.2.2"), NEW, "2.2.2→3.2.2", False),  # one is enough to refuse
        # If they report nothing, the image tag of the pods counts.
        (cluster_with_builds(None, None, None), NEW, "3.2.1→3.2.2", True),
        (without_engine(live()), NEW, "3.2.1→3.2.2", True),
        # The release of an image without a version in its tag is known only from its pre-pull.
        (live(), LATEST, "3.2.1→unknown", True),
        (cluster_that_pulled(NEW, "V2.2.2"), LATEST, "3.2.1→unknown", True),
        (cluster_that_pulled(LATEST, "V2.2.2"), LATEST, "3.2.1→2.2.2", False),
    ],
)
def test_gate_version_path_refuses_a_change_between_2_x_and_3_x(state, image, value, holds):
    (found,) = version_change_gates(state, image)
    assert (found.name, found.value, found.holds) == ("version_path", value, holds)
    assert holds or "Export the data" in found.sentence


@pytest.mark.parametrize(("value", "holds"), [("0s", True), ("00:00:00", True), ("10s", False), ("", False)])
def test_upgrade_is_refused_until_a_required_setting_is_changed(value, holds):
    path, need = version_change_gates(cluster_with_builds(*OLDER), settings={PERIOD: value})
    assert path.holds and need.name == "setting_lasts" and need.may_pass_later and need.holds is holds
    if not holds:  # check mode shows it, and the first step of the run corrects it
        assert (need.value, need.limit) == (f"{PERIOD} = {value}", "= 0s for 300 s") and PERIOD in need.sentence


@pytest.mark.parametrize(
    ("past", "left"),
    [("0.4", 300), ("31", 270), ("299", 30), ("300.1", 0), ("86400", 0), ("-28800", 300), ("default", 300), (None, 300), ("broken", 300)],
)  # fmt: skip
def test_upgrade_waits_until_a_required_setting_has_lasted_five_minutes(past, left):
    """If the engine does not report since when the setting has its value, the run waits for the whole time."""
    found = version_change_gates(cluster_with_builds(*OLDER), settings={PERIOD: "0s"}, setting_age=past)[-1]
    assert gate([found], "setting_lasts") == (f"{left} s left" if left else "long enough", "300 s", not left)
    assert found.makes_run_wait is bool(left)
    if left:
        assert PERIOD in found.sentence and f"{left} s " in found.sentence


def test_age_of_a_required_setting_counts_from_the_first_check_if_the_database_does_not_know_it(clock):
    ctx = context_with_settings(cluster_with_builds(*OLDER), image=NEW, settings={PERIOD: "0s"}, setting_age="default")
    values = []
    for _turn in range(3):
        values.append(restart_gates.check_version_change_allowed(ctx, OFFLINE)[-1].value)
        clock.now += 150
    assert values == ["300 s left", "150 s left", "long enough"]


@pytest.mark.parametrize(
    ("active", "holds"),
    [("20.1-3", True), ("20.1", True), ("20.1-4", False), ("20.2", False), ("20.1-10", False)],
)
def test_downgrade_is_refused_after_the_cluster_version_has_risen(active, holds):
    path, back = version_change_gates(upgraded_cluster(), settings={"version": active})
    assert path.holds and gate([back], "version_path") == (f"cluster version {active}", "≤ 20.1-3", holds)
    assert active in back.sentence and NEW in back.sentence
    assert mark_waived_gates([back], ["version_path"])[0].waived is False


@pytest.mark.parametrize(
    ("found", "sentence"),
    [
        ([{"id": "78", "named": "shop.public.people"}], "shop.public.people"),
        ([{"id": "78", "named": "shop.public.people"}, {"id": "79", "named": ""}], "1 dropped table "),
        (EngineError("sql", "relation does not exist"), "CITEXT"),
        ([], ""),
    ],
)
def test_version_gate_refuses_a_downgrade_if_a_table_uses_a_type_that_is_too_new(found, sentence):
    ctx = context_with_settings(live(), image="kwdb/kwdb:3.1.0", settings={"version": "20.1-3"})

    def rows(statement):
        if "system.descriptor" not in statement:
            return []
        if isinstance(found, EngineError):
            raise found
        return found

    ctx.engine.run_query = rows
    refusing = [gate for gate in restart_gates.check_version_change_allowed(ctx, OFFLINE) if not gate.holds]
    assert [gate.name for gate in refusing] == (["version_path"] if sentence else [])
    assert sentence in "".join(gate.sentence for gate in refusing)


# What KWDB 3.2.1 stored of these tables: SELECT encode(descriptor, 'hex') FROM system.descriptor
_PLAIN = "420a016d10021a0e0807100018003000501960007000200130006a0e"
_COLUMN = "0a016d10021a23080f100018002a11656e5f75735f755f6b735f6c6576656c3230135086c7056000"
_ARRAY = "0a016d10021a4a080f100018002a11656e5f75735f755f6b735f6c6576656c323013380a5087c7055a23"


def test_column_type_that_a_downgrade_cannot_read_is_found_in_stored_table_descriptors():
    (citext,) = list_unreadable_column_types(PROFILES["kwdb"], (3, 2, 1), (3, 1, 0))
    check = b"(s::CITEXT = 'a'::CITEXT)".hex()
    used = [any(mark.hex() in text for mark in citext.traces) for text in (_PLAIN, _COLUMN, _ARRAY, check)]
    assert used == [False, True, True, True]
    assert not list_unreadable_column_types(PROFILES["kwdb"], (3, 2, 2), (3, 2, 1))


def test_upgrade_changes_a_required_setting_in_its_first_step():
    ctx = context_with_settings(cluster_with_builds(*OLDER), image=NEW, settings={PERIOD: "10s"})
    step = plan(ctx.observed, image=NEW).steps[0]
    assert step.id == f"setting/{PERIOD}"
    cluster_version.set_required_setting(ctx, step)
    assert ctx.engine.asked == [PERIOD, f"SET CLUSTER SETTING {PERIOD} = '0s'"]
    assert [f"{PERIOD} is 0s, was 10s" in line for line in ctx.handover.lines] == [True]


@pytest.mark.parametrize("place", range(3))
@pytest.mark.parametrize(("build", "settings"), [("V3.3.0", {"version": "20.2"}), ("V3.1.0", {PERIOD: "10s"})])
def test_version_gates_are_checked_even_if_only_one_node_runs_another_release(place, build, settings):
    """Two nodes already run the requested release. The third one needs a downgrade, or an upgrade that requires a setting."""
    builds = ["V3.2.2"] * 3
    builds[place] = build
    found = version_change_gates(cluster_with_builds(*builds, image=NEXT_MINOR), settings=settings)
    assert [gate.holds for gate in found] == [True, False]


def test_version_gate_allows_a_downgrade_between_releases_that_it_does_not_know():
    state = cluster_with_builds("release2.1", options=spec(engine="bini", image="bini/bini:release2.1"))
    found = version_change_gates(state, "bini/bini:release2.0", settings={"version": "20.1"})
    assert [gate.holds for gate in found] == [True]


@pytest.mark.parametrize(
    ("builds", "version", "value", "holds"),
    [
        (NEWER, (3, 3, 0), "V3.3.0", True),
        (("V3.3.0-28-gabc",) * 3, (3, 3, 0), "V3.3.0-28-gabc", True),
        pytest.param(NEWER, (3, 3), "V3.3.0", True, id="tag-with-two-numbers"),
        pytest.param(NEWER, None, "V3.3.0", True, id="tag-without-version"),
        (("V3.3.0", "V3.3.0", "V3.2.2"), (3, 3, 0), "V3.2.2, V3.3.0", False),
        (("V3.3.0", "V3.3.0", None), (3, 3, 0), "V3.3.0, unknown", False),
        (("V3.2.2",) * 3, (3, 3, 0), "V3.2.2", False),
        (("V3.3.1",) * 3, (3, 3, 0), "V3.3.1", False),
        ((None,) * 3, None, "unknown", False),
        ((None,) * 3, (3, 3, 0), "unknown", False),
    ],
)
def test_finalize_needs_the_requested_build_on_every_node(builds, version, value, holds):
    found = check_before_finalizing_upgrade(cluster_with_builds(*builds, image=NEXT_MINOR), engine_health(), version)
    assert gate(found, "one_build") == (value, "one", holds)
    assert gate_names(found) == ["engine_answers", "nodes_live", "nodes_settled", "ranges_unavailable", "one_build"]


def test_finalize_is_refused_while_any_pod_runs_the_old_image():
    """The new image has no version in its name, so the images of the pods are compared."""
    image = f"kwdb/kwdb@sha256:{'a' * 64}"
    state = live(options=spec(image=image), pods=[pod(0), pod(1), pod(2, image=image)])
    assert gate(check_before_finalizing_upgrade(state, engine_health(), None), "one_build") == ("V3.2.1", "one", False)


def test_finalize_needs_live_nodes_but_ignores_jobs_and_missing_replicas():
    state = cluster_with_builds(*NEWER)
    busy = engine_health(ranges((1, 2)), jobs=[Job("7", "IMPORT")], apart=15.0)
    assert select_failed_gates(check_before_finalizing_upgrade(state, busy, (3, 3, 0))) == []
    rows = [*state.nodes[:2], row(3, 2, build="V3.3.0", is_live=False)]
    dead = check_before_finalizing_upgrade(replace(state, nodes=rows), engine_health(), (3, 3, 0))
    assert gate_names(select_failed_gates(dead)) == ["nodes_live"]
    silent = select_failed_gates(check_before_finalizing_upgrade(without_engine(state), None, (3, 3, 0)))
    assert {item.name: item.value for item in silent} == {"engine_answers": "unknown", "one_build": "unknown"}
