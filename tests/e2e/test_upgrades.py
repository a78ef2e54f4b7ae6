# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Upgrades that are held after some pods, undone, rolled back or finalized; also restarts and paused clusters. Each test continues where the last one ended."""

import time

import pytest

from tests.support.kind.kindlab import CRASH_IMAGE, IMAGE, INFO, NEXT_IMAGE, UPGRADE_IMAGE, on_node, until, workers

pytestmark = pytest.mark.subjects("upgrades")

NAME = "ku"
PODS = [f"{NAME}-{ordinal}" for ordinal in range(3)]
UPGRADE = {"operations": ["upgrade"]}
NO_IMAGE = "localhost:1/none:3.2.9"  # no server listens there, so the pull fails at once


def read_cluster_version(place):
    return place.sql(NAME, "SHOW CLUSTER SETTING version").split()[-1]


@pytest.fixture(scope="module")
def cluster(place):
    place.good(NAME)


def test_image_that_cannot_be_pulled_restarts_no_pod(cluster, place):
    before = place.uids(NAME)
    result = place.refused(NAME, "image_pull", image=NO_IMAGE, **UPGRADE)
    assert place.uids(NAME) == before and result.data["step"] == "prepull"
    assert "No pod was restarted" in result.msg and result.data["node"] in PODS and result.data["evidence"]["events"]
    assert place.get("pods", selector="app.kubernetes.io/component=pull") == []
    assert place.get("statefulset", NAME)["spec"]["template"]["spec"]["containers"][0]["image"] == IMAGE


def test_upgrade_held_after_one_pod_can_be_undone(cluster, place):
    canary = {"image": UPGRADE_IMAGE, "pause_after": "1", **UPGRADE}
    held = place.good(NAME, **canary)
    assert held.steps == ["prepull", f"upgrade/{NAME}-2"] and held.data["held"] and not held.data["in_progress"]
    assert held.data["remaining"] == [f"upgrade/{NAME}-1", f"upgrade/{NAME}-0"]
    assert place.images(NAME) == [IMAGE, IMAGE, UPGRADE_IMAGE]
    again = place.good(NAME, **canary)
    assert again.writes == [] and again.data["held"] and not again.data["changed"]
    back = place.good(NAME, image=IMAGE, **UPGRADE)
    assert back.steps == ["prepull", f"upgrade/{NAME}-2"] and place.images(NAME) == [IMAGE] * 3


@pytest.mark.needs("simulated")
def test_crashing_release_is_rolled_back_automatically(cluster, place):
    before = place.uids(NAME)
    result = place.refused(NAME, "container_crash", image=CRASH_IMAGE, on_failure="rollback", **UPGRADE)
    assert result.data["rolled_back"]
    after = place.uids(NAME)
    assert [pod for pod in PODS if after[pod] != before[pod]] == [f"{NAME}-2"], "only the canary was touched"
    assert place.images(NAME) == [IMAGE] * 3 and not place.journal(NAME)["operation"]
    assert place.journal(NAME)["history"][-1]["outcome"] == "rolled back"
    until("every pod is ready", lambda: place.ready(NAME, 3), 60)
    assert place.good(NAME).writes == []


PARTIAL = "kwdb-standin:3.2.91-partial"  # this image exists on all Kubernetes nodes except that of the second pod


@pytest.fixture
def image_missing_on_one_node(cluster, place):
    """Provide an image that no registry has, and that is missing on the Kubernetes node of kw-1."""
    without = place.pods(NAME)[f"{NAME}-1"]["spec"]["nodeName"]
    nodes = [node for node in workers() if node != without]
    names = [f"docker.io/library/{image}" for image in (UPGRADE_IMAGE, PARTIAL)]
    for node in nodes:
        on_node(node, "ctr", "--namespace=k8s.io", "images", "tag", "--force", *names)
    yield
    for node in nodes:
        on_node(node, "ctr", "--namespace=k8s.io", "images", "rm", names[1], check=False)


@pytest.mark.thorough
@pytest.mark.needs("docker", "simulated")
def test_upgrade_that_fails_at_the_second_pod_can_be_reverted(image_missing_on_one_node, place):
    """The gates do not allow a restart of the first pod while the second is down, so the second is reverted first."""
    asked = {"image": PARTIAL, "pre_pull": "false", "image_pull_policy": "IfNotPresent", **UPGRADE}
    stopped = place.refused(NAME, "image_pull", **asked)
    assert stopped.data["step"] == f"upgrade/{NAME}-1" and place.images(NAME) == [IMAGE, PARTIAL, PARTIAL]
    back = place.good(NAME, image=IMAGE, **UPGRADE)
    assert [step for step in back.steps if step != "prepull"][:2] == [f"revert/{NAME}-1", f"upgrade/{NAME}-2"]
    assert place.images(NAME) == [IMAGE] * 3 and place.ready(NAME, 3)

    rolled_back = place.refused(NAME, "image_pull", on_failure="rollback", **asked)
    assert rolled_back.data["rolled_back"] and place.images(NAME) == [IMAGE] * 3
    until("every pod is ready", lambda: place.ready(NAME, 3), 60)
    assert place.good(NAME).writes == []


def test_restart_waits_until_two_checks_find_all_ranges_fully_replicated(cluster, place):
    """This tests the gate ranges_steady, which all other tests waive."""
    plan = place.good(NAME, check=True, restart_id="one", waive=[])
    (gate,) = [gate for gate in plan.data["plan"]["gates"] if gate["name"] == "ranges_steady"]
    assert gate["waits"] and not gate["holds"] and plan.writes == []
    before, started = place.uids(NAME), time.monotonic()
    process = place.start(NAME, restart_id="one", pause_after="1", waive=[])
    until("the first pod is restarted", lambda: place.uids(NAME) != before, 120, 0.2)
    assert time.monotonic() - started >= 15, "restarted after one reading"
    result = process.wait(180)
    assert not result.failed and result.data["held"], result.msg
    assert place.pods(NAME)[f"{NAME}-2"]["metadata"]["annotations"]["kaiwudb.kubernetes/restart-id"] == "one"


@pytest.mark.thorough
def test_paused_cluster_is_not_changed(cluster, place):
    before = place.uids(NAME)
    paused = place.good(NAME, paused="true", restart_id="one")
    assert paused.steps == ["pause"] and paused.data["remaining"] == [f"reconfigure/{NAME}-1", f"reconfigure/{NAME}-0"]
    place.assert_settled(NAME, restart_id="one")  # the held restart waits; only a new wish is refused
    refused = place.refused(NAME, "paused", restart_id="two")
    assert refused.writes == [] and place.uids(NAME) == before and "Nothing was changed" in refused.msg
    place.refused(NAME, "paused", state="absent", confirm=NAME, deletion_protection="false")
    info = place.good(NAME, module=INFO)
    assert info.data["cluster"]["paused"] and any("paused" in line for line in info.data["status"])
    assert place.good(NAME, paused="true", restart_id="one").writes == []
    resumed = place.good(NAME, paused="false", restart_id="one")
    assert resumed.steps == ["resume", f"reconfigure/{NAME}-1", f"reconfigure/{NAME}-0"]


@pytest.mark.thorough
@pytest.mark.needs("simulated")
def test_downgrade_is_possible_before_finalize(cluster, place):
    old = read_cluster_version(place)
    up = place.good(NAME, image=NEXT_IMAGE, **UPGRADE)
    assert up.steps[:2] == ["prepull", "preserve"] and up.data["remaining"] == ["finalize"]
    assert read_cluster_version(place) == old and place.journal(NAME)["unfinalized"]["version"] == old
    back = place.good(NAME, image=IMAGE, **UPGRADE)
    assert back.steps[-1] == "release" and place.images(NAME) == [IMAGE] * 3 and not place.journal(NAME)["unfinalized"]
    assert place.sql(NAME, "SHOW CLUSTER SETTING cluster.preserve_downgrade_option").split("\n")[1] in ("", '""')


@pytest.mark.thorough
@pytest.mark.needs("simulated")
def test_downgrade_is_refused_after_finalize(cluster, place):
    old = read_cluster_version(place)
    both = place.good(NAME, image=NEXT_IMAGE, operations=["upgrade", "finalize"])
    assert both.steps[-1] == "finalize" and read_cluster_version(place) != old
    before = place.uids(NAME)
    refused = place.refused(NAME, "version_path", image=IMAGE, **UPGRADE)
    assert IMAGE in refused.msg and refused.writes == [] and place.uids(NAME) == before


def test_journal_records_time_and_duration_of_every_upgrade_step(cluster, place):
    history = place.good(NAME, module=INFO).data["journal"]["history"]
    steps = [step for entry in history if entry["name"] == "upgrade" for step in entry["steps"]]
    assert all(step["step"] and step["at"].endswith("Z") and step["seconds"] >= 0 for step in steps)
    assert {step["step"] for step in steps} >= {"prepull", f"upgrade/{NAME}-2"}
