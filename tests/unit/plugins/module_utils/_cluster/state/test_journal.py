# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The class Journal: its stored format, invalid content, how operations begin, continue and end, its history,
leaving pods, and who changed an option.
"""

import json
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import (
    FORMAT,
    INTERRUPTING_OPERATIONS,
    Journal,
    Operation,
)

from tests.support.cluster.factories import JOURNAL, observed, spec, statefulset
from tests.support.cluster.runs import failure

UNFINALIZED = {"version": "20.1-3", "image": "kwdb/kwdb:3.2.1", "since": "09:00", "who": "ann"}
LEAVING = {"pods": ["kw-3", "kw-4"], "replicas": 3}
STEP = {"step": "upgrade/kw-2", "seconds": 3.5, "at": "t"}


def parse_journal(**fields):
    return Journal.from_configmap({"data": {"journal": json.dumps(fields)}})


def read_back(journal):
    return Journal.from_configmap({"data": journal.to_configmap_data()})


def journal_with_operation(name="upgrade", since="10:00", **details):
    return Journal().begin_operation(name, "ann", since, **details)


def test_written_journal_is_read_back_unchanged():
    journal = replace(
        JOURNAL,
        initializing={"who": "ann"},
        operation=Operation("upgrade", step="upgrade/kw-2", within=Operation("scale_in", steps=(STEP,))),
        history=(Operation("create", outcome="done", took=4.0),),
        options={"cache": "1GiB", "image_pull_secrets": ["a"]},
        given={"cache": {"since": "friday", "who": "ben"}},
        pulled={"image": "x:2", "nodes": ["w1"], "build": "V3.2.2"},
        leaving=LEAVING,
        unfinalized=UNFINALIZED,
        recreate={"metadata": {"name": "kw"}, "spec": {}},
    )
    assert read_back(journal) == journal
    assert list(journal.to_configmap_data()) == ["journal"]
    reordered = replace(journal, options=dict(reversed(journal.options.items())))
    assert reordered.to_configmap_data() == journal.to_configmap_data()


@pytest.mark.parametrize(
    "configmap",
    [
        None, {}, {"data": {}}, {"data": None}, {"data": {"other": "x"}}, {"data": {"journal": ""}}, {"data": {"journal": "{not json"}},
        {"data": {"journal": "null"}}, {"data": {"journal": "[]"}}, {"data": {"journal": "3"}}, {"data": {"journal": '"text"'}},
        {"data": {"journal": '{"unknown": 1}'}}, {"data": {"journal": '{"operation": [], "history": null, "initialized": 7}'}},
        {"data": {"journal": '{"operation": "scale_in", "history": {"a": 1}, "cluster_id": 7, "made_namespace": "yes"}'}},
        {"data": {"journal": '{"rewritten": {"a": 1}, "replacing": {"kw-1": 3}, "recreate": {"spec": {}}}'}},
        {"data": {"journal": '{"history": [1, "x", null, {"step": "x"}], "operation": {"step": "scale_in/kw-2"}}'}},
    ],
)  # fmt: skip
def test_invalid_configmap_is_read_as_an_empty_journal(configmap):
    assert Journal.from_configmap(configmap) == Journal()


FORMER = {"image": "kwdb/kwdb:3.2.1", "options": {"cache": ".25"}}
BEFORE = {"image": "kwdb/kwdb:3.2.1", "replicas": 3}
FAILED = {"name": "upgrade", "image": "kwdb/kwdb:9.9.9", "step": "upgrade/kw-2", "was": BEFORE}


def test_former_field_name_from_is_converted_to_origin():
    around = parse_journal(
        operation={"name": "decommission", "within": {**FAILED, "from": FORMER}},
        history=[{**FAILED, "from": FORMER, "outcome": "interrupted"}],
    )
    assert parse_journal(operation={**FAILED, "from": FORMER}).operation.origin == FORMER
    assert around.operation.within and around.operation.within.origin == around.history[0].origin == FORMER


def test_old_journal_that_would_roll_back_to_the_failed_image_is_corrected():
    """A release that could not read `from` wrote this origin when it continued a failed upgrade."""
    wrong = {**FORMER, "image": "kwdb/kwdb:9.9.9"}
    assert parse_journal(operation={**FAILED, "origin": wrong}).operation.origin == FORMER
    assert parse_journal(format=2, operation={**FAILED, "origin": wrong}).operation.origin == wrong


def test_journal_with_a_later_format_is_refused():
    assert json.loads(Journal().to_configmap_data()["journal"])["format"] == FORMAT
    error = failure(parse_journal, format=FORMAT + 1)
    assert (error.reason, error.facts) == ("format", {"resumable": False})
    assert "format 3" in error.msg and "up to 2" in error.msg


def test_continued_operation_keeps_its_start_time_and_gets_new_details():
    begun = journal_with_operation("scale_in", step="a", replicas=3, steps=(STEP,))
    again = begun.begin_operation("scale_in", "bob", "11:00", step="b")
    assert again.operation == Operation("scale_in", "bob", "10:00", step="b", replicas=3, steps=(STEP,))
    other = again.begin_operation("upgrade", "bob", "12:00", step="c")
    assert other.operation == Operation("upgrade", "bob", "12:00", step="c")


@pytest.mark.parametrize("name", INTERRUPTING_OPERATIONS)
def test_operation_continues_after_a_nested_operation_ends(name):
    """For example, the machine of kw-1 fails during an upgrade: its node is replaced, then the upgrade continues."""
    half = {"origin": {"image": "x:1"}, "down": ("kw-1",), "steps": ({"step": "a", "seconds": 1},)}
    upgrade = Journal(pulled={"image": "x:2"}).begin_operation("upgrade", "ann", "2026-11-23T10:00:00Z", **half)
    inner = upgrade.begin_operation(name, "bob", "2026-11-23T11:00:00Z", pod="kw-1")
    again = inner.begin_operation(name, "bob", "2026-11-23T11:05:00Z", pod="kw-1")
    assert again == inner == read_back(inner)
    assert inner.operation.since == "2026-11-23T11:00:00Z"
    ended = inner.end_operation("2026-11-23T11:10:00Z", "done")
    assert ended.operation == upgrade.operation and ended.pulled == upgrade.pulled
    assert [(item.name, item.within) for item in ended.history] == [(name, None)]
    assert Journal().begin_operation(name, "bob", "x").end_operation("y", "done").operation == Operation()


def test_history_keeps_only_the_last_20_operations():
    journal = Journal(cluster_id="id")
    assert journal.end_operation("10:00", "done") is journal
    for number in range(23):
        journal = journal.begin_operation(f"op{number}", "ann", "10:00").end_operation("10:30", "done")
    assert not journal.operation and journal.cluster_id == "id"
    assert [item.name for item in journal.history] == [f"op{number}" for number in range(3, 23)]


@pytest.mark.parametrize(
    ("since", "took"),
    [("2026-11-23T23:30:00Z", 3600), ("2026-11-24T02:00:00Z", 0), *((bad, None) for bad in ("10:00", 5, None, [1]))],
)
def test_duration_in_the_history_includes_all_runs_of_an_operation_and_is_never_negative(since, took):
    begun = parse_journal(operation={"name": "upgrade", "since": since})
    continued = begun.begin_operation("upgrade", "bob", "2026-11-23T23:45:00Z")
    assert continued.end_operation("2026-11-24T00:30:00Z", "done").history[-1].took == took


@pytest.mark.parametrize("nonsense", ["x", 5, None, [["image", "x"]]])
@pytest.mark.parametrize("name", ["options", "unfinalized", "leaving", "pulled"])
def test_invalid_journal_field_is_ignored_and_the_others_are_kept(name, nonsense):
    found = parse_journal(cluster_id="id", history=[{"name": "create"}, 7], **{name: nonsense})
    assert found == Journal(cluster_id="id", history=(Operation("create"),))


@pytest.mark.parametrize("nonsense", ["x", 5, None, [1]])
@pytest.mark.parametrize("name", ["moving", "origin", "was", "undoing", "options", "within"])
def test_invalid_field_of_an_operation_is_ignored(name, nonsense):
    found = parse_journal(operation={"name": "upgrade", "step": "upgrade/kw-2", name: nonsense})
    assert found.operation == Operation("upgrade", step="upgrade/kw-2")


@pytest.mark.parametrize(
    ("stored", "steps"),
    [*((nonsense, ()) for nonsense in ("x", 5, True, {"a": 1}, None)), ([STEP, 5, "x", {}, {"step": "upgrade/kw-1"}, {"seconds": 4}, None], (STEP,))],
)  # fmt: skip
def test_steps_without_name_or_duration_in_a_stored_journal_are_ignored(stored, steps):
    assert parse_journal(operation={"name": "upgrade", "steps": stored}).operation == Operation("upgrade", steps=steps)


def test_valid_fields_of_an_operation_are_kept():
    sound = {"name": "upgrade", "who": "ann", "since": "10:00", "step": "upgrade/kw-2", "image": "x:1", "replicas": 3, "pod": "kw-3",
             "moving": {"node": 4, "left": 7}, "origin": {"image": "x:0", "options": {}}, "down": ["kw-1"],
             "undoing": {"run": "r"}, "within": {"name": "scale_in", "step": "scale_in/kw-3"}, "steps": [{"step": "a", "seconds": 1}]}  # fmt: skip
    assert parse_journal(operation=sound).operation.to_dict() == sound


def test_options_of_a_new_cluster_do_not_count_as_changed():
    assert JOURNAL.record_current_options({"cache": ".25"}, "ann", "monday").given == {}


@pytest.mark.parametrize(("operation", "since"), [(Operation(), "11:00"), (Operation("upgrade", "", "9:00"), "9:00")])
def test_journal_records_who_changed_an_option_and_the_time_of_the_operation(operation, since):
    earlier, changed = {"since": "08:00", "who": "ben"}, {"since": since, "who": "ann"}
    before, after = {"cache": "1GiB", "gone": 1, "memory": "4Gi"}, {"cache": "1GiB", "memory": "8Gi", "cpu": "2"}
    journal = Journal(operation=operation, options=before, given={"cache": earlier, "gone": earlier})
    found = journal.record_current_options(after, "ann", "11:00")
    assert (found.options, found.given) == (after, {"cache": earlier, "memory": changed, "cpu": changed})


@pytest.mark.parametrize("nonsense", [{"spec": {}}, {"metadata": {}}, {"spec": 1, "metadata": {}}, "x"])
def test_invalid_statefulset_in_the_journal_is_ignored(nonsense):
    assert parse_journal(recreate=nonsense) == Journal()


# ---- leaving pods


def test_journal_remembers_leaving_pods_across_operations():
    journal = Journal(leaving=LEAVING, unfinalized=UNFINALIZED)
    later = journal.begin_operation("upgrade", "ann", "10:00").end_operation("11:00", "done")
    assert (later.leaving, later.leaving_pods, later.unfinalized) == (LEAVING, ["kw-3", "kw-4"], UNFINALIZED)


def test_journal_forgets_a_pod_that_has_left_and_its_step():
    journal = Journal(leaving=LEAVING, operation=Operation("scale_in", step="scale_in/kw-4"))
    one = journal.remove_from_leaving_pods("kw-4")
    assert one == Journal(leaving={"pods": ["kw-3"], "replicas": 3}, operation=Operation("scale_in"))
    assert one.remove_from_leaving_pods("kw-9") == one
    assert one.remove_from_leaving_pods("kw-3").leaving == Journal().remove_from_leaving_pods("kw-3").leaving == {}


@pytest.mark.parametrize(
    ("pod", "leaving"), [("kw-4", {}), ("kw-3", {"pods": ["kw-4"], "replicas": 4}), ("kw-9", LEAVING), ("", LEAVING)]
)
def test_journal_cancels_the_removal_of_a_pod_together_with_those_of_lower_ordinals(pod, leaving):
    assert Journal(leaving=LEAVING).cancel_pod_removal(pod).leaving == leaving


@pytest.mark.parametrize("nonsense", [{"pods": "kw-3"}, {"pods": {"kw-3": 1}}, {"pods": 3}, {"replicas": 3}])
def test_invalid_list_of_leaving_pods_is_read_as_empty(nonsense):
    assert parse_journal(leaving=nonsense).leaving_pods == []


# ---- the steps of an operation and their times


def test_adding_no_steps_or_adding_steps_without_an_operation_returns_the_same_journal():
    idle, busy = Journal(), journal_with_operation()
    assert idle.add_completed_steps([{"step": "a", "seconds": 1}]) is idle and busy.add_completed_steps([]) is busy


def test_operation_keeps_only_its_last_60_steps():
    many = [{"step": str(number), "seconds": 1} for number in range(61)]
    journal = journal_with_operation().add_completed_steps(many[:-1]).add_completed_steps(many[-1:])
    assert list(journal.operation.steps) == many[1:]


# ---- the end of an operation


@pytest.mark.parametrize(("outcome", "origin"), [("done", {}), ("undone", {}), ("rolled back", {}), ("held", FORMER)])
def test_history_omits_fields_that_only_an_unfinished_operation_needs(outcome, origin):
    """The run that continues a held upgrade finds the previous options only in the history."""
    lasting = Operation("upgrade", "ann", "10:00", image="x:2", replicas=3)
    running = replace(lasting, step="a", moving={"node": 4}, origin=FORMER, down=("kw-1",), undoing={"run": "r"})
    ended = Journal(operation=running).end_operation("11:00", outcome)
    assert ended.history == (replace(lasting, until="11:00", outcome=outcome, origin=origin),)


@pytest.mark.parametrize("outcome", ["done", "held", "rolled back"])
def test_journal_keeps_the_pulled_images_until_the_upgrade_ends(outcome):
    """The next upgrade pulls again, because Kubernetes nodes delete unused images."""
    pulled = {"image": "x:2", "nodes": ["w1"]}
    scaled = replace(journal_with_operation("scale_out"), pulled=pulled).end_operation("10:30", "done")
    upgrade = scaled.begin_operation("upgrade", "ann", "11:00")
    assert scaled.pulled == upgrade.pulled == pulled and upgrade.end_operation("12:00", outcome).pulled == {}


def test_only_the_newest_operation_keeps_its_gate_results():
    """Otherwise twenty upgrades of sixty pods would fill the ConfigMap."""
    step = {**STEP, "gates": {"nodes_live": "2 of 2"}}
    journal = Journal()
    for _time in range(2):
        journal = journal.begin_operation("upgrade", "ann", "09:00").add_completed_steps([step])
        journal = journal.end_operation("09:01", "done")
    assert [operation.steps for operation in read_back(journal).history] == [(STEP,), (step,)]


def test_journal_records_an_upgrade_that_returns_to_its_first_image_as_undone():
    upgrade = journal_with_operation(image="kwdb:2", was={"image": "kwdb:1"})
    back = upgrade.begin_operation("upgrade", "ann", "10:04", image="kwdb:1")
    assert upgrade.end_operation("10:05", "done").history[-1].outcome == "done"
    assert back.end_operation("10:05", "done").history[-1].outcome == "undone"
    assert back.end_operation("10:05", "interrupted").history[-1].outcome == "interrupted"


def test_journal_omits_secrets_of_environment_variables():
    variables = {"TZ": "UTC", "DB_PASSWORD": "s3cret", "EMPTY": None}
    made = statefulset(spec(env=variables))
    note = json.loads(made["metadata"]["annotations"].pop("kaiwudb.kubernetes/options"))
    journal = JOURNAL.record_current_options(note, "ann", "monday")
    assert "s3cret" not in journal.to_configmap_data()["journal"] and journal.options["env"]["TZ"] == "UTC"
    assert journal.record_current_options(note, "ben", "friday") is journal
    earlier = replace(journal, options=note)  # as an earlier release wrote it
    assert earlier.record_current_options(note, "ben", "friday").given == {}
    assert observed(made, journal=journal).stored_options == note


def test_journal_keeps_the_first_time_and_user_of_a_replacement_that_is_begun_again():
    first = Journal().begin_pod_replacement({"pod": "kw-1"}, "ann", "10:00")
    assert first.begin_pod_replacement({"pod": "kw-1"}, "ben", "11:00") == first
