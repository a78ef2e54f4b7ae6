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
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from .factories import JOURNAL, observed, spec, statefulset

UNFINALIZED = {"version": "20.1-3", "image": "kwdb/kwdb:3.2.1", "since": "09:00", "who": "ann"}


def parse_journal(**fields):
    """Read a journal from a ConfigMap with these fields."""
    return Journal.from_configmap({"data": {"journal": json.dumps(fields)}})


def journal_with_operation(name="upgrade", since="10:00", **details):
    """Return the journal after this operation has begun."""
    return Journal().begin_operation(name, "ann", since, **details)


def test_written_journal_is_read_back_unchanged():
    journal = Journal(
        "id",
        {"who": "a"},
        {"at": "t"},
        Operation("upgrade", step="upgrade/kw-2", within=Operation("scale_in", steps=({"step": "a", "seconds": 1},))),
        (Operation("create", outcome="done", took=4.0),),
        {"cache": "1GiB", "image_pull_secrets": ["a"]},
        {"image": "x:2", "nodes": ["w1"], "build": "V3.2.2"},
        {"pods": ["kw-3"], "replicas": 3},
        UNFINALIZED,
    )
    assert Journal.from_configmap({"data": journal.to_configmap_data()}) == journal
    assert list(journal.to_configmap_data()) == ["journal"]
    reordered = replace(journal, options=dict(reversed(list(journal.options.items()))))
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
    """A release that could not read C(from) wrote this origin when it continued a failed upgrade."""
    wrong = {**FORMER, "image": "kwdb/kwdb:9.9.9"}
    assert parse_journal(operation={**FAILED, "origin": wrong}).operation.origin == FORMER
    assert parse_journal(format=2, operation={**FAILED, "origin": wrong}).operation.origin == wrong


def test_journal_with_a_later_format_is_refused():
    assert json.loads(Journal().to_configmap_data()["journal"])["format"] == FORMAT
    with pytest.raises(TaskError, match=r"journal has format 3, .* up to 2.* Update the collection") as error:
        parse_journal(format=FORMAT + 1)
    assert (error.value.reason, error.value.facts) == ("format", {"resumable": False})


def test_continued_operation_keeps_its_start_time_and_gets_new_details():
    again = journal_with_operation("scale_in", step="a", replicas=3).begin_operation(
        "scale_in", "bob", "11:00", step="b"
    )
    assert again.operation == Operation("scale_in", "bob", "10:00", step="b", replicas=3)
    other = again.begin_operation("upgrade", "bob", "12:00", step="c")
    assert other.operation == Operation("upgrade", "bob", "12:00", step="c")


@pytest.mark.parametrize("name", INTERRUPTING_OPERATIONS)
def test_operation_continues_after_a_nested_operation_ends(name):
    """For example, the machine of kw-1 fails during an upgrade: its node is replaced, then the upgrade continues."""
    half = {"origin": {"image": "x:1"}, "down": ("kw-1",), "steps": ({"step": "a", "seconds": 1},)}
    upgrade = Journal(pulled={"image": "x:2"}).begin_operation("upgrade", "ann", "2026-11-23T10:00:00Z", **half)
    inner = upgrade.begin_operation(name, "bob", "2026-11-23T11:00:00Z", pod="kw-1")
    again = inner.begin_operation(name, "bob", "2026-11-23T11:05:00Z", pod="kw-1")
    assert again == inner == Journal.from_configmap({"data": inner.to_configmap_data()})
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


def test_duration_in_the_journals_history_includes_all_runs_of_an_operation_and_is_never_negative():
    journal = journal_with_operation(since="2026-11-23T23:30:00Z").begin_operation(
        "upgrade", "bob", "2026-11-23T23:45:00Z"
    )
    assert journal.end_operation("2026-11-24T00:30:00Z", "done").history[-1].took == 3600.0
    assert journal.end_operation("2026-11-23T22:00:00Z", "done").history[-1].took == 0.0
    for nonsense in ("10:00", 5, None, [1]):
        ended = parse_journal(operation={"name": "upgrade", "since": nonsense}).end_operation(
            "2026-11-23T22:00:00Z", "done"
        )
        assert ended.history[-1].took is None


@pytest.mark.parametrize("nonsense", ["x", 5, 1.5, True, [], [1], None, [["image", "x"]]])
@pytest.mark.parametrize("name", ["options", "unfinalized", "leaving", "pulled"])
def test_invalid_journal_field_is_ignored_and_the_others_are_kept(name, nonsense):
    found = parse_journal(cluster_id="id", history=[{"name": "create"}, 7], **{name: nonsense})
    assert found == Journal(cluster_id="id", history=(Operation("create"),))


@pytest.mark.parametrize("nonsense", ["x", 5, True, [], [1], None])
@pytest.mark.parametrize("name", ["moving", "origin", "was", "undoing", "options", "within"])
def test_invalid_field_of_an_operation_is_ignored(name, nonsense):
    found = parse_journal(operation={"name": "upgrade", "step": "upgrade/kw-2", name: nonsense})
    assert found.operation == Operation("upgrade", step="upgrade/kw-2")


STEP = {"step": "upgrade/kw-2", "seconds": 3.5, "at": "t"}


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


def test_journal_records_who_changed_an_option_after_creation_and_when():
    made = JOURNAL.record_current_options({"cache": ".25"}, "ann", "monday")
    changed = made.record_current_options({"cache": ".3", "memory": "8Gi"}, "ben", "friday")
    again = changed.record_current_options({"cache": ".3"}, "cem", "sunday")
    assert dict(made.given) == {} and set(changed.given) == {"cache", "memory"}
    assert dict(again.given) == {"cache": {"since": "friday", "who": "ben"}}


def test_invalid_statefulset_in_the_journal_is_ignored():
    for recreate in ({"spec": {}}, {"metadata": {}}, {"spec": 1, "metadata": {}}, "x"):
        assert Journal.from_configmap({"data": {"journal": json.dumps({"recreate": recreate})}}).recreate == {}
    kept = replace(JOURNAL, recreate={"metadata": {"name": "kw"}, "spec": {}})
    assert Journal.from_configmap({"data": kept.to_configmap_data()}) == kept


# ---- leaving pods


def test_journal_remembers_leaving_pods_across_operations_until_each_is_removed():
    journal = Journal(leaving={"pods": ["kw-3", "kw-4"], "replicas": 3}, unfinalized=UNFINALIZED)
    assert journal.leaving_pods == ["kw-3", "kw-4"]
    one = journal.remove_from_leaving_pods("kw-4")
    assert (
        one.leaving == {"pods": ["kw-3"], "replicas": 3} and one.remove_from_leaving_pods("kw-9").leaving == one.leaving
    )
    under_way = replace(journal, operation=Operation("scale_in", step="scale_in/kw-4"))
    assert under_way.remove_from_leaving_pods("kw-4").operation.step == ""
    assert (
        one.remove_from_leaving_pods("kw-3").leaving == {} and Journal().remove_from_leaving_pods("kw-3").leaving == {}
    )
    other = journal.begin_operation("upgrade", "ann", "10:00").end_operation("11:00", "done")
    assert (other.leaving, other.unfinalized) == (journal.leaving, UNFINALIZED)


@pytest.mark.parametrize(
    ("pod", "leaving"),
    [
        ("kw-4", {}),
        ("kw-3", {"pods": ["kw-4"], "replicas": 4}),
        ("kw-9", {"pods": ["kw-3", "kw-4"], "replicas": 3}),
        ("", {"pods": ["kw-3", "kw-4"], "replicas": 3}),
    ],
)
def test_journal_cancels_the_removal_of_a_pod_together_with_those_of_lower_ordinals(pod, leaving):
    assert Journal(leaving={"pods": ["kw-3", "kw-4"], "replicas": 3}).cancel_pod_removal(pod).leaving == leaving


@pytest.mark.parametrize(
    "nonsense", [{}, {"pods": None}, {"pods": "kw-3"}, {"pods": {"kw-3": 1}}, {"pods": 3}, {"replicas": 3}]
)
def test_invalid_list_of_leaving_pods_is_read_as_empty(nonsense):
    assert parse_journal(leaving=nonsense).leaving_pods == []


# ---- the steps of an operation and their times


def test_journal_adds_completed_steps_to_the_same_operation_when_it_is_begun_again():
    one, two, three = ({"step": f"upgrade/kw-{number}", "at": "t", "seconds": 4.0} for number in (2, 1, 0))
    journal = journal_with_operation().add_completed_steps([one]).add_completed_steps([two, three])
    assert journal.operation.steps == (one, two, three)
    assert journal.begin_operation("upgrade", "bob", "11:00").operation.steps == (one, two, three)
    assert journal.end_operation("12:00", "done").history[-1].steps == (one, two, three)
    assert journal.begin_operation("scale_in", "ann", "12:00").operation.steps == ()


def test_adding_no_steps_or_adding_steps_without_an_operation_returns_the_same_journal():
    idle, busy = Journal(), journal_with_operation()
    assert idle.add_completed_steps([{"step": "a", "seconds": 1}]) is idle and busy.add_completed_steps([]) is busy


def test_operation_keeps_only_its_last_60_steps():
    many = [{"step": str(number), "seconds": 1} for number in range(61)]
    journal = journal_with_operation().add_completed_steps(many[:-1]).add_completed_steps(many[-1:])
    assert list(journal.operation.steps) == many[1:]


# ---- the end of an operation


@pytest.mark.parametrize("outcome", ["done", "undone", "rolled back"])
def test_history_omits_fields_that_only_a_running_operation_needs(outcome):
    passing = {
        "moving": {"node": 4},
        "step": "upgrade/kw-0",
        "origin": {"image": "x"},
        "down": ("kw-1",),
        "undoing": {"run": "r"},
    }
    journal = journal_with_operation(image="x:2", replicas=3, **passing)
    assert journal.end_operation("11:00", outcome).history == (
        Operation("upgrade", "ann", "10:00", image="x:2", replicas=3, until="11:00", outcome=outcome),
    )


def test_history_keeps_the_former_options_of_a_paused_upgrade():
    """The run that continues finds the new template in place. Only the history contains the previous options."""
    origin = {"image": "kwdb/kwdb:3.2.1", "options": {"cache": "1GiB"}}
    held = journal_with_operation(origin=origin, moving={"node": 4}).end_operation("11:00", "held")
    assert held.history[-1].origin == origin and not held.history[-1].moving


@pytest.mark.parametrize("outcome", ["done", "held", "rolled back"])
def test_journal_keeps_the_pulled_images_until_the_upgrade_ends(outcome):
    """Other operations in between do not pull again.

    The next upgrade does, because Kubernetes nodes delete unused images.
    """
    pulled = {"image": "x:2", "nodes": ["w1"]}
    scaled = replace(journal_with_operation("scale_out"), pulled=pulled).end_operation("10:30", "done")
    upgrade = scaled.begin_operation("upgrade", "ann", "11:00")
    assert scaled.pulled == upgrade.pulled == pulled and upgrade.end_operation("12:00", outcome).pulled == {}


def test_only_the_newest_operation_keeps_its_gate_results():
    """Otherwise twenty upgrades of sixty pods would fill the ConfigMap."""
    step = {"step": "upgrade/kw-2", "at": "t", "seconds": 4.0, "gates": {"nodes_live": "2 of 2"}}
    journal = Journal()
    for _time in range(2):
        journal = journal.begin_operation("upgrade", "ann", "09:00").add_completed_steps([step])
        journal = journal.end_operation("09:01", "done")
    older, newest = Journal.from_configmap({"data": journal.to_configmap_data()}).history
    assert newest.steps == (step,) and older.steps == ({"step": "upgrade/kw-2", "at": "t", "seconds": 4.0},)


def test_journal_records_an_upgrade_that_returns_to_its_first_image_as_undone():
    upgrade = journal_with_operation(image="kwdb:2", was={"image": "kwdb:1"})
    back = upgrade.begin_operation("upgrade", "ann", "10:04", image="kwdb:1")
    for journal, outcome, noted in (
        (upgrade, "done", "done"),
        (back, "done", "undone"),
        (back, "interrupted", "interrupted"),
    ):
        assert journal.end_operation("10:05", outcome).history[-1].outcome == noted


LEAVING, REPLACING = {"pods": ["kw-2"], "replicas": 2}, {"kw-1": {"who": "ann"}, "kw-2": {"who": "ben"}}


def test_journal_records_who_changed_an_option_and_the_time_of_the_operation():
    earlier = {name: {"since": "08:00", "who": "ben"} for name in ("cache", "gone")}
    journal = Journal(options={"cache": "1GiB", "gone": 1, "memory": "4Gi"}, given=earlier)
    options = {"cache": "1GiB", "memory": "8Gi"}
    for noted, since in ((journal, "11:00"), (journal.begin_operation("reconfigure", "ann", "10:00"), "10:00")):
        found = noted.record_current_options(options, "ann", "11:00")
        assert (found.options, found.given) == (
            options,
            {"cache": earlier["cache"], "memory": {"since": since, "who": "ann"}},
        )


def test_ending_one_pod_replacement_keeps_the_others_in_the_journal():
    assert Journal(replacing=REPLACING).end_pod_replacement("kw-2").replacing == {"kw-1": {"who": "ann"}}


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
