# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What the status of one database or helper pod means (running, ready, succeeded, failed, terminating, unable to
start), and which container is the database.
"""

from dataclasses import replace
from datetime import datetime, timezone

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.pods import (
    check_database_container_running,
    check_pod_ready,
    check_pre_pull_pod_succeeded,
    check_volume_pod_succeeded,
    data_mount_path,
    describe_pod_stuck_terminating,
    extract_cause_from_kubelet_message,
    find_database_container,
    find_start_failure,
    was_database_ever_started,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import DONE, Cause, Verdict

from tests.support.cluster.factories import OLD, pod

JUDGES = {"volume": check_volume_pod_succeeded, "pull": check_pre_pull_pod_succeeded}  # by a helper pod's container


@pytest.mark.parametrize(
    ("reason", "code", "patience"),
    [
        ("ErrImagePull", "image_pull", 8.0), ("ImagePullBackOff", "image_pull", 3.0), ("InvalidImageName", "image_pull", 0.0),
        ("ImageInspectError", "image_pull", 0.0), ("SignatureValidationFailed", "image_pull", 0.0), ("RegistryUnavailable", "image_pull", 8.0),
        ("ErrImageNeverPull", "image_pull", 0.0), ("CreateContainerConfigError", "container_config", 8.0),
        ("CreateContainerError", "container_config", 8.0), ("RunContainerError", "container_crash", 8.0),
        ("CrashLoopBackOff", "container_crash", 0.0),
    ],
)  # fmt: skip
def test_each_waiting_reason_of_a_container_gives_a_reason_code_and_a_time_limit(reason, code, patience):
    image = f"image {OLD}: " if code == "image_pull" else ""
    expected = Verdict.stuck(
        f"pod kw-1 cannot start: {image}{reason}: said so",
        reason=code,
        patience=patience,
        pod="kw-1",
        container="kaiwudb",
    )
    stuck = pod(1, phase="Pending", waiting=(reason, "said so"), restarts=2)
    assert find_start_failure(stuck) == check_pod_ready(stuck, "kw-1") == expected
    for own, judge in JUDGES.items():
        stuck["status"]["containerStatuses"][0]["name"] = own
        assert judge(stuck, "kw-1") == replace(expected, container=own)


@pytest.mark.parametrize(
    ("message", "seconds"), [("0/5 nodes are available", 8.0), ("unbound PersistentVolumeClaims", 14.0)]
)
def test_pod_status_unschedulable_is_a_start_failure_with_a_few_seconds_of_patience(message, seconds):
    found = find_start_failure(pod(2, phase="Pending", unschedulable=message))
    assert found == Verdict.stuck(
        f"pod kw-2 cannot be scheduled: {message}", reason="unschedulable", patience=seconds, pod="kw-2"
    )


@pytest.mark.parametrize(
    ("ended", "restarts", "crashes"), [(7, 1, True), (7, 0, False), (0, 3, False), (None, 3, False)]
)
def test_container_counts_as_crashing_after_its_second_failure(ended, restarts, crashes):
    crash = Verdict.stuck(
        "pod kw-0 crashes: exit code 7", reason="container_crash", patience=3.0, pod="kw-0", container="kaiwudb"
    )
    assert find_start_failure(pod(0, exit_code=ended, restarts=restarts)) == (crash if crashes else None)


@pytest.mark.parametrize(
    ("message", "says"),
    [  # as containerd and Docker write them
        (
            'failed to pull and unpack image "docker.io/kwdb/kwdb:9": failed to resolve reference "docker.io/kwdb/kwdb:9": failed to do request: Head '
            '"https://registry-1.docker.io/v2/kwdb/kwdb/manifests/9": dial tcp: lookup registry-1.docker.io on 172.18.0.1:53: no such host',
            "lookup registry-1.docker.io on 172.18.0.1:53: no such host",
        ),
        (
            'rpc error: code = NotFound desc = failed to pull and unpack image "docker.io/kwdb/kwdb:9": failed to resolve reference '
            '"docker.io/kwdb/kwdb:9": docker.io/kwdb/kwdb:9: not found',
            "not found",
        ),
        (
            "rpc error: code = Unknown desc = Error response from daemon: pull access denied for kwdb, repository does not exist",
            "pull access denied for kwdb, repository does not exist",
        ),
        ('Back-off pulling image "kwdb/kwdb:9"', ""),
        ('secret "login" not found', 'secret "login" not found'),
        ('OCI runtime create failed: exec: "nope": not found', 'OCI runtime create failed: exec: "nope": not found'),
    ],
)
def test_kubelet_message_in_the_status_of_a_pod_is_reduced_to_its_cause(message, says):
    assert extract_cause_from_kubelet_message(message) == says


def test_pod_that_cannot_pull_its_image_is_reported_with_the_image_of_its_spec_not_of_its_status():
    """The container status still has the image that the pod ran before."""
    changed = pod(1, ready=False, image="kwdb/kwdb:9", waiting=("ErrImagePull", "not found"))
    changed["status"]["containerStatuses"][0]["image"] = "docker.io/kwdb/kwdb:3.2.1"
    assert find_start_failure(changed).why == "pod kw-1 cannot start: image kwdb/kwdb:9: ErrImagePull: not found"


def test_init_container_that_cannot_start_is_reported():
    stuck = pod(0, phase="Pending")
    stuck["status"]["initContainerStatuses"] = [container_status("first", waiting={"reason": "InvalidImageName"})]
    why = "pod kw-0 cannot start: image mesh:1: InvalidImageName"
    assert find_start_failure(stuck) == Verdict.stuck(why, reason="image_pull", pod="kw-0", container="first")


@pytest.mark.parametrize(
    ("found", "why"),
    [
        (None, "pod kw-0 does not exist yet"),
        (pod(0, deleting=True), "pod kw-0 is stopping"),
        (pod(0, phase="Pending"), "pod kw-0 is Pending"),
        (pod(0, phase="Pending", waiting=("ContainerCreating", "")), "pod kw-0 is Pending (ContainerCreating)"),
        (pod(0, waiting=("PodInitializing", "")), "pod kw-0 is Running (PodInitializing)"),
        ({"metadata": {"name": "kw-0"}, "spec": pod(0)["spec"]}, "pod kw-0 is Pending"),
    ],
)
def test_missing_stopping_or_pending_pod_is_not_running(found, why):
    for check in (check_database_container_running, check_pod_ready):
        assert check(found, "kw-0") == Verdict.not_yet(why, pod="kw-0")


def test_running_pod_is_not_necessarily_ready():
    waiting = pod(0, ready=False)
    assert check_database_container_running(waiting, "kw-0") is DONE
    assert check_pod_ready(waiting, "kw-0") == Verdict.not_yet("pod kw-0 runs but is not ready", pod="kw-0")


def test_pod_with_an_old_template_is_not_ready():
    assert check_pod_ready(pod(0, revision="r2"), "kw-0", "r2") is DONE
    old = check_pod_ready(pod(0, revision="r1"), "kw-0", "r2")
    assert old == Verdict.not_yet("pod kw-0 still runs the old template", pod="kw-0")
    assert check_pod_ready(pod(0, revision="r1"), "kw-0") is DONE


def helper_pod(phase, code=None, message="", *, what="volume"):
    found = pod(0, phase=phase)
    state = {"terminated": {"exitCode": code, "message": message}} if code is not None else {}
    found["status"]["containerStatuses"] = [{"name": what, "image": "x:1", "restartCount": 0, "state": state}]
    return found


EVICTED = {"metadata": {"name": "x"}, "status": {"phase": "Failed", "message": "Evicted"}}


@pytest.mark.parametrize(("what", "judge"), JUDGES.items())
def test_status_of_a_pod_counts_as_done_once_its_container_has_succeeded(what, judge):
    assert judge(helper_pod("Succeeded", 0, what=what), "x") is DONE
    assert judge(helper_pod("Running", 0, what=what), "x") is DONE, "the phase comes later"
    assert judge(helper_pod("Running", what=what), "x") == Verdict.not_yet("pod x is Running", pod="x")
    assert judge({"metadata": {"name": "x"}}, "x") == Verdict.not_yet("pod x is Pending", pod="x")
    assert judge(None, "x") == Verdict.not_yet("pod x does not exist yet", pod="x")


@pytest.mark.parametrize(
    ("ended", "never", "of_volume", "of_image"),
    [
        (("Running", 1, "denied"), "volume_prepare", "denied", "denied"),
        (("Failed", 3, "not empty:\nfile\n"), "volume_not_empty", "not empty:\nfile", "not empty:\nfile"),
        (("Failed", 132), "volume_prepare", "", "exit code 132"),
        (None, "volume_prepare", "Evicted", "Evicted"),
    ],
)
def test_status_of_a_failed_volume_or_pull_pod_gives_a_verdict_with_its_message(ended, never, of_volume, of_image):
    """`never` is the reason for a pod that prepares a volume."""
    volume, image = (helper_pod(*ended, what=what) if ended else EVICTED for what in ("volume", "pull"))
    assert check_volume_pod_succeeded(volume, "x") == Verdict.stuck(
        of_volume, reason=never, pod="x", container="volume"
    )
    why = f"the image does not run: {of_image}"
    assert check_pre_pull_pod_succeeded(image, "x") == Verdict.stuck(
        why, reason="container_crash", pod="x", container="pull"
    )


def container_status(name, restarts=0, **state):
    return {"name": name, "image": "mesh:1", "restartCount": restarts, "state": state}


DONE_INIT = container_status("mesh-init", terminated={"exitCode": 0, "message": "routes are set"})
RUNS = container_status("mesh-proxy", running={})  # a native sidecar's status stands among the init containers
CRASHES = container_status("mesh-proxy", 3, waiting={"reason": "CrashLoopBackOff", "message": "back-off"})


def with_mesh_containers(found, *, before=(DONE_INIT, RUNS), beside=(RUNS,)):
    """Return the pod with the containers that a service mesh adds. Its proxy comes first in the list of containers."""
    own = found["status"].get("containerStatuses", ())
    status = {**found["status"], "initContainerStatuses": [*before], "containerStatuses": [*beside, *own]}
    spec = {**found["spec"], "containers": [{"name": "mesh-proxy", "image": "mesh:1"}, *found["spec"]["containers"]]}
    return {**found, "spec": spec, "status": status}


@pytest.mark.parametrize(("what", "judge"), JUDGES.items())
def test_status_of_a_pod_in_a_mesh_means_done_when_its_own_container_has_succeeded(what, judge):
    def verdict(*ended, **others):
        return judge(with_mesh_containers(helper_pod(*ended, what=what), **others), "x")

    assert verdict("Running") == Verdict.not_yet("pod x is Running", pod="x")
    assert verdict("Running", 0) is DONE, "its proxy never ends"
    assert verdict("Failed", 0, beside=[container_status("mesh-proxy", terminated={"exitCode": 2})]) is DONE
    assert not verdict("Failed", 1, "denied", beside=[DONE_INIT]).done


def test_verdict_on_the_status_of_a_failed_pod_names_its_failed_init_container():
    failed = container_status("mesh-init", terminated={"exitCode": 2, "message": "no iptables\n"})
    found = check_volume_pod_succeeded(with_mesh_containers(helper_pod("Failed"), before=[failed], beside=[]), "x")
    assert found.why == "its init container mesh-init failed before it, with exit code 2: no iptables"
    assert found.never == "volume_prepare"


def test_database_pod_in_a_mesh_is_running_and_ready():
    assert check_pod_ready(with_mesh_containers(pod(0)), "kw-0") is DONE
    starting = with_mesh_containers(pod(0, phase="Pending", waiting=("PodInitializing", "")))
    assert check_database_container_running(starting, "kw-0").why == "pod kw-0 is Pending (PodInitializing)"


def test_crashing_sidecar_makes_a_database_pod_unready_but_still_running():
    for sidecar in ({"beside": [CRASHES]}, {"before": [CRASHES]}):
        broken = with_mesh_containers(pod(0, ready=False), **sidecar)
        assert check_database_container_running(broken, "kw-0") is DONE and find_start_failure(broken) is None
        found = check_pod_ready(broken, "kw-0")
        assert (found.never, found.container) == ("container_crash", "mesh-proxy")
    assert check_pod_ready(with_mesh_containers(pod(0), beside=[CRASHES]), "kw-0") is DONE


def test_database_container_of_a_pod_with_sidecars_is_found_by_its_name_or_volume():
    named = with_mesh_containers(pod(0))
    assert find_database_container(named)["name"] == "kaiwudb"
    named["spec"]["containers"][1] = {"name": "db", "volumeMounts": [{"name": "datadir", "mountPath": "/data"}]}
    assert find_database_container(named)["name"] == "db"
    assert (data_mount_path(named), data_mount_path(pod(0)), data_mount_path(None)) == ("/data", "", "")


# When a pod of factories.pod(deleting=True) should have ended.
DUE = datetime(2026, 11, 23, 10, 0, tzinfo=timezone.utc).timestamp()


@pytest.mark.parametrize(("after", "late"), [(-60, False), (0, False), (30, False), (31, True), (86400, True)])
def test_pod_stuck_terminating_is_described_with_its_kubernetes_node_and_a_remedy(after, late):
    text = describe_pod_stuck_terminating([pod(0), pod(3, deleting=True)], DUE + after)
    for value in ("Kubernetes node w4 ", "kubectl -n db delete pod --force kw-3"):
        assert (value in text) is bool(text) is late


@pytest.mark.parametrize(
    ("found", "was_started"),
    [
        (pod(0), True),
        (pod(0, exit_code=1), True),
        (pod(0, waiting=("CrashLoopBackOff", ""), restarts=1), True),
        (pod(0, waiting=("ImagePullBackOff", "")), False),
    ],
)
def test_database_was_started_if_its_container_runs_has_ended_or_was_restarted(found, was_started):
    assert was_database_ever_started(found) is was_started


@pytest.mark.parametrize(
    ("message", "cause"),
    [
        ("0/5 nodes are available: 5 node(s) had untolerated taint", Cause.OTHER),
        ("pod has unbound immediate PersistentVolumeClaims", Cause.CLAIM | Cause.UNBOUND_CLAIM),
        ("0/3 nodes are available: 3 Insufficient memory", Cause.FEW_RESOURCES),
    ],
)
def test_message_of_the_scheduler_becomes_the_cause_of_the_verdict(message, cause):
    assert find_start_failure(pod(2, phase="Pending", unschedulable=message)).cause == cause
