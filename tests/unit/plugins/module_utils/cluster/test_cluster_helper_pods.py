# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Short-lived pods that do one thing on one node: their permissions, and what their scripts do to a directory."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import store_identity, verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import helper_pods
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import pre_pull
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes import directories
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.store_files import (
    ARCHIVE_DIRECTORY,
    IDENTITY_FILE,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import find_crash_cause
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import (
    LABELS,
    OLD,
    POD_LABELS,
    live,
    spec,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Clock
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.runs import context, refused
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.single_steps import (
    context_and_server,
    helper_pod,
    run_script,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.world import World


def container_of(made: Any, name: str, node: str) -> Any:
    """Check what all short-lived pods for kw-2 have in common, and return the only container."""
    meta, body = made["metadata"], made["spec"]
    assert (made["kind"], made["apiVersion"]) == ("Pod", "v1")
    labels = {**LABELS, "app.kubernetes.io/component": name}
    assert meta == {"name": f"kw.{name}-2", "namespace": "db", "labels": labels}
    assert not POD_LABELS.items() <= labels.items(), "a Service would send traffic to this pod"
    assert (body["nodeName"], body["restartPolicy"], body["tolerations"]) == (node, "Never", [{"operator": "Exists"}])
    assert body["imagePullSecrets"] == [{"name": "s"}] and body["terminationGracePeriodSeconds"] == 1
    assert body["automountServiceAccountToken"] is body["enableServiceLinks"] is False
    (container,) = body["containers"]
    return container


@pytest.mark.parametrize("action", ["make", "look", "archive", "gone"])
def test_directory_pod_mounts_only_what_its_action_needs(action: str) -> None:
    made = directories.build_directory_pod(
        spec(image_pull_secrets=["s"]), 2, "w3", "/data/db.kw-2", action, "20261123-100000"
    )
    container = container_of(made, "volume", "w3")
    mounted = "/data/db.kw-2" if action == "make" else "/data"
    read_only = {"readOnly": True} if action == "look" else {}
    assert container["image"] == OLD
    assert container["volumeMounts"] == [{"name": "host", "mountPath": mounted, **read_only}]
    script = ["/bin/sh", "-c", directories.SCRIPTS[action], "sh"]
    assert container["command"] == [*script, "/data/db.kw-2", "20261123-100000"]
    assert made["spec"]["volumes"] == [{"name": "host", "hostPath": {"path": mounted, "type": "DirectoryOrCreate"}}]


@pytest.mark.parametrize(
    ("asked", "binary"),
    [
        ({"engine": "kwdb"}, "/kaiwudb/bin/kwbase"),
        ({"engine": "kwdb2"}, "/kaiwudb/bin/kwbase"),
        ({"engine": "bini"}, "/bini/bini"),
        ({"engine": "kwdb", "binary": "/opt/kw"}, "/opt/kw"),
    ],
)
def test_pull_pod_runs_the_new_image_and_mounts_nothing(asked: dict[str, str], binary: str) -> None:
    of = spec(image="x:2", image_pull_policy="Always", image_pull_secrets=["s"], **asked)
    made = pre_pull.build_pre_pull_pod(of, PROFILES[asked["engine"]], 2, "w7")
    container = container_of(made, "pull", "w7")
    assert (container["image"], container["imagePullPolicy"]) == ("x:2", "Always")
    assert container["command"] == [binary, "version"]
    library = [] if asked["engine"] == "bini" else [{"name": "LD_LIBRARY_PATH", "value": "/kaiwudb/lib"}]
    assert container.get("env", []) == library
    touches = {"volumes", "volumeMounts", "securityContext"} & (made["spec"].keys() | container.keys())
    assert not touches


MANY_POD_OPTIONS = {
    "resources": {"requests": {"cpu": "4", "memory": "32Mi"}, "limits": {"cpu": "4", "memory": "8Gi"}},
    "pod_labels": {"team": "orders", "app.kubernetes.io/component": "mine"},
    "pod_annotations": {"sidecar.istio.io/inject": "false"},
    "restart_id": "7",
    "run_as": "restricted",
    "pod_overrides": {"spec": {"securityContext": {"seLinuxOptions": {"level": "s0:c1"}}}},
}


def test_helper_pods_inherit_metadata_and_security_context_of_database_pods() -> None:
    of = spec(**MANY_POD_OPTIONS)
    for made in (
        pre_pull.build_pre_pull_pod(of, PROFILES["kwdb"], 2, "w7"),
        directories.build_wipe_pod(of, 2, None),
    ):
        work = made["spec"]["containers"][0]
        assert made["metadata"]["annotations"] == {"sidecar.istio.io/inject": "false"}
        assert made["metadata"]["labels"] == {**LABELS, "team": "orders", "app.kubernetes.io/component": work["name"]}
        share = {"requests": {"cpu": "10m", "memory": "32Mi"}, "limits": {"cpu": "500m", "memory": "512Mi"}}
        assert work["resources"] == share
        assert work["securityContext"]["runAsNonRoot"] and work["securityContext"]["runAsUser"] == 1000
        files = {"fsGroup": 1000, "fsGroupChangePolicy": "OnRootMismatch"}
        assert made["spec"]["securityContext"] == {**files, "seLinuxOptions": {"level": "s0:c1"}}
        assert made["spec"]["readinessGates"]


def test_directory_pod_runs_as_root_without_privilege_escalation() -> None:
    made = directories.build_directory_pod(spec(**MANY_POD_OPTIONS), 2, "w7", "/data/db.kw-2", "erase")
    own = made["spec"]["containers"][0]["securityContext"]
    assert own == {"runAsUser": 0, "allowPrivilegeEscalation": False, "seccompProfile": {"type": "RuntimeDefault"}}
    assert made["spec"]["securityContext"] == {"seLinuxOptions": {"level": "s0:c1"}}


@pytest.mark.parametrize("quota", [1, 2, 3])
def test_helper_pods_run_one_after_another_if_a_quota_has_no_room_for_all(clock: Clock, quota: int) -> None:
    world = World(clock)
    world.quota, world.work, world.mesh = quota, 7.0, True
    ctx = context(world, live())
    place = directories.DataDirectory
    places = [place(number, f"w{number + 1}", f"/var/lib/kaiwudb/db.kw-{number}") for number in range(3)]
    assert directories.run_script_in_directories(ctx, places, "look", "x") == dict.fromkeys(places, store_identity.UNKNOWN)
    assert not [name for kind, name in world.objects if kind == "Pod" and "volume" in name]
    world.quota = 0
    with pytest.raises(KubeError, match="exceeded quota"):
        directories.run_script_in_directories(ctx, places, "look", "x")


@pytest.mark.parametrize("kind", ["Container", "Pod"])
def test_helper_pod_gets_other_resources_if_a_limit_range_refuses_its_own(clock: Clock, kind: str) -> None:
    """A LimitRange has defaults for containers. For pods it has none, so the pod requests as much as a database pod."""
    world = World(clock)
    ctx = context(world, live(), spec(cpu="2"))
    create, made = world.create, []
    allowed: dict[str, Any] = {"Container": {}, "Pod": {"requests": {"cpu": "2"}, "limits": {"cpu": "2"}}}[kind]

    def limited(pod: Any, **how: Any) -> Any:
        if pod["spec"]["containers"][0]["resources"] != allowed:
            why = f'pods "x" is forbidden: minimum cpu usage per {kind} is 100m, but request is 10m'
            raise KubeError(403, "Forbidden", why)
        made.append(pod)
        return create(pod, **how)

    world.create = limited  # type: ignore[method-assign]
    directories.run_script_in_directories(ctx, [directories.DataDirectory(0, "w1", "/var/lib/kaiwudb/db.kw-0")], "look", "x")
    assert [pod["metadata"]["name"] for pod in made] == ["kw.volume-0"]


def exit_code(*what: Any, **how: Any) -> int:
    """Return the exit code of the script of a helper pod."""
    return run_script(*what, **how)[0]


def test_scripts_create_archive_and_remove_directories_without_losing_data(tmp_path: Path) -> None:
    directory = tmp_path / "-odd name; touch x"
    assert exit_code("archive", directory) == 0 and exit_code("gone", directory) == 0
    assert exit_code("make", directory) not in (0, 3) and not directory.exists()
    directory.mkdir()
    for _again in range(2):
        assert exit_code("make", directory) == 0
    for name in ("-n", "\\c"):  # echo would not print these names
        (directory / name).write_text("data")
        assert exit_code("make", directory) == 3
        (directory / name).unlink()
    (directory / ".store").write_text("data")
    assert run_script("make", directory) == (3, "not empty:\n.store")
    assert (directory / ".store").read_text() == "data"
    assert exit_code("archive", directory) == 0
    assert not directory.exists() and (tmp_path / f"{directory.name}.s" / ".store").read_text() == "data"
    assert exit_code("gone", tmp_path / f"{directory.name}.s") != 0
    shutil.rmtree(tmp_path / f"{directory.name}.s")
    directory.mkdir()
    assert exit_code("gone", directory) == 0 and list(tmp_path.iterdir()) == []


def test_owner_of_a_store_with_many_files_is_recognized(tmp_path: Path) -> None:
    for number in range(40):
        (tmp_path / f"{number:06}.sst").write_text("data")
    _reason, lines = find_crash_cause(run_script("make", tmp_path)[1])
    assert lines[:2] == ["not empty:", "000000.sst"] and store_identity.find_identity_in_output(lines) is None
    (tmp_path / IDENTITY_FILE).write_text('{"cluster_id": "7c1f", "node_id": 4}\n')
    _reason, lines = find_crash_cause(run_script("make", tmp_path)[1])
    assert str(store_identity.find_identity_in_output(lines)).startswith("the data of node 4 of cluster 7c1f")


def test_wipe_script_fails_if_a_file_is_left(tmp_path: Path) -> None:
    """It also removes the directory on the Kubernetes node, if one is given and empty."""
    mount, host = tmp_path / "claim", tmp_path / "host dir"
    mount.mkdir()
    for name in ("plain", ".hidden", "..odd", "-rf", "with space"):
        (mount / name).write_text("data")
    (mount / "deep" / ".er").mkdir(parents=True)
    for _again in range(2):
        assert exit_code("wipe", mount, "") == 0 and list(mount.iterdir()) == []
    host.mkdir()
    assert exit_code("wipe", mount, str(host)) == 0 and not host.exists() and mount.exists()
    host.mkdir()
    (host / "other").write_text("data")
    assert exit_code("wipe", mount, str(host)) == 0
    assert (host / "other").exists()
    assert exit_code("wipe", tmp_path / "missing", "") == 4
    (mount / "stays").write_text("data")
    assert run_script("wipe", mount, "", "rm() { :; }; ") == (4, "not erased: stays")


def test_erase_script_fails_if_a_file_is_left(tmp_path: Path) -> None:
    """It erases a directory that no claim uses any more.

    The directory itself is removed only if a helper pod created it.
    """
    for prepare, stays in (("pod", False), ("ssh", True), ("none", True)):
        directory, beside = tmp_path / "db.kw-1", tmp_path / "db.kw-2"
        for place in (directory, beside):
            place.mkdir(exist_ok=True)
            (place / ".store").write_text("data")
        made = directories.build_directory_pod(
            spec(local_pv_prepare=prepare), 1, "w1", str(directory), "erase", "20261123-100000"
        )
        words = made["spec"]["containers"][0]["command"]
        for _again in range(2):
            assert subprocess.run(words, check=False, timeout=10).returncode == 0
            assert directory.exists() is stays and list(tmp_path.glob("db.kw-1/*")) == []
        assert (beside / ".store").read_text() == "data"
        directory.mkdir(exist_ok=True)
        (directory / ".store").write_text("data")
        words[2] = f"rm() {{ :; }}; {words[2]}"
        left = subprocess.run(words, capture_output=True, text=True, check=False)
        assert (left.returncode, left.stdout) == (4, "not erased: .store\n")


def test_wipe_pod_mounts_the_host_only_to_remove_a_directory_that_a_helper_pod_made() -> None:
    directory = directories.DataDirectory(2, "w3", "/data/db.kw-2")
    made = directories.build_wipe_pod(spec(local_pv_prepare="ssh"), 2, directory)["spec"]
    claim = {"name": "claim", "persistentVolumeClaim": {"claimName": "datadir-kw-2"}}
    assert made["nodeName"] == "w3" and made["volumes"] == [claim]
    assert made["containers"][0]["command"][-2:] == ["/claim", ""]
    own = directories.build_wipe_pod(spec(), 2, directory)["spec"]
    assert own["volumes"][1] == {"name": "host", "hostPath": {"path": "/data", "type": "Directory"}}
    assert own["containers"][0]["command"][-1] == "/data/db.kw-2"
    assert "nodeName" not in directories.build_wipe_pod(spec(storage="dynamic"), 2, None)["spec"]


def test_directory_with_only_lost_and_found_counts_as_empty(tmp_path: Path) -> None:
    (tmp_path / "lost+found").mkdir()
    assert exit_code("make", tmp_path) == 0
    (tmp_path / ".store").write_text("data")
    assert exit_code("make", tmp_path) == 3


def test_wipe_empties_a_mount_point_but_keeps_it(tmp_path: Path) -> None:
    (tmp_path / "lost+found").mkdir()
    (tmp_path / ".store").write_text("data")
    busy = "rmdir() { return 1; }; "  # as for a directory on which something is mounted
    assert exit_code("wipe", tmp_path, str(tmp_path), busy) == 0 and list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("prepare", ["ssh", "none"])
def test_directory_of_an_administrator_is_emptied_but_never_removed(tmp_path: Path, prepare: str) -> None:
    for action, script in (("archive", "archive_content"), ("make", "make"), ("look", "look")):
        made = directories.build_directory_pod(spec(local_pv_prepare=prepare), 0, "w1", "/data/x", action)
        assert made["spec"]["containers"][0]["command"][2] == directories.SCRIPTS[script]
    directory = tmp_path / "-odd name; touch x"
    directory.mkdir(mode=0o710)
    directory.chmod(0o2710)
    for name in (".store", "..odd", "-x", "a"):
        (directory / name).mkdir()
        (directory / name / "data").write_text("row")
    assert exit_code("archive_content", directory) == 0
    aside = tmp_path / f"{directory.name}.s"
    assert directory.stat().st_mode == aside.stat().st_mode
    assert list(directory.iterdir()) == [] and len(list(aside.iterdir())) == 4
    assert exit_code("archive_content", directory) == 0 and len(list(tmp_path.iterdir())) == 2
    assert exit_code("archive_content", directory, suffix="t") == 0
    assert sorted(tmp_path.iterdir()) == [directory, aside]
    directory.rmdir()
    assert exit_code("archive_content", directory) == 0 and directory.is_dir()
    for _again in range(2):
        assert exit_code("wipe", aside, suffix="") == 0
        assert aside.stat().st_mode == directory.stat().st_mode and list(aside.iterdir()) == []
    assert sorted(tmp_path.iterdir()) == [directory, aside]


@pytest.mark.parametrize("action", ["archive", "archive_content"])
def test_archive_script_refuses_an_existing_archive(tmp_path: Path, action: str) -> None:
    directory, aside = tmp_path / "x", tmp_path / "x.s"
    for place in (directory, aside):
        place.mkdir()
        (place / "data").write_text(place.name)
    code, output = run_script(action, directory)
    assert code and "is there already" in output
    assert [(place / "data").read_text() for place in (directory, aside)] == ["x", "x.s"]


@pytest.mark.parametrize("action", ["archive", "archive_content"])
def test_archive_script_fails_and_keeps_the_data_if_it_cannot_be_moved(tmp_path: Path, action: str) -> None:
    """For example, a mount point cannot be moved."""
    directory = tmp_path / "x"
    directory.mkdir()
    (directory / "data").write_text("row")
    assert exit_code(action, directory, before="mv() { return 1; }; ")
    assert (directory / "data").read_text() == "row"


@pytest.mark.parametrize("action", ["archive", "archive_content"])
def test_data_in_a_mount_point_is_archived_into_a_subdirectory(tmp_path: Path, action: str) -> None:
    """A mount point cannot be renamed (EBUSY). Later stores do not use the archive, and it is not erased with them."""
    directory = tmp_path / "db.kw-1"
    for name in ("lost+found", ".store", "..odd", "-x", "a b"):
        (directory / name).mkdir(parents=True)
        (directory / name / "data").write_text("row")
    (directory / "dangling").symlink_to("nowhere")
    inside = {".store", "..odd", "-x", "a b", "dangling"}
    for _again in range(2):
        assert exit_code(action, directory, "1", mounted=True) == 0
        assert {item.name for item in directory.iterdir()} == {"lost+found", ARCHIVE_DIRECTORY}
        assert [item.name for item in (directory / ARCHIVE_DIRECTORY).iterdir()] == ["1"]
        assert {item.name for item in (directory / ARCHIVE_DIRECTORY / "1").iterdir()} == inside
    assert exit_code("make", directory) == 0
    assert exit_code(action, directory, "2", mounted=True) == 0
    (directory / "next").write_text("data")
    code, output = run_script(action, directory, "1", mounted=True)
    assert code == 1 and "is there already" in output and (directory / "next").exists()
    assert exit_code(action, directory, "3", mounted=True) == 0
    assert sorted(item.name for item in (directory / ARCHIVE_DIRECTORY).iterdir()) == ["1", "3"]
    (directory / "next").write_text("data")
    for erase, more in (("wipe", ""), ("erase", str(directory))):
        assert exit_code(erase, directory, more) == 0
        assert [item.name for item in directory.iterdir()] == [ARCHIVE_DIRECTORY]
        assert (directory / ARCHIVE_DIRECTORY / "1" / ".store" / "data").exists()
    assert sorted(item.name for item in tmp_path.iterdir()) == ["db.kw-1", "mountinfo"]


def test_incomplete_archive_in_a_mount_point_is_completed_by_the_next_run(tmp_path: Path) -> None:
    """The archive gets its final name only when all files have been moved."""
    directory = tmp_path / "x"
    for name in ("a", "b", "c"):
        (directory / name).mkdir(parents=True)
    once = 'mv() { case "$2" in */b) return 1 ;; esac; command mv "$@"; }; '
    assert exit_code("archive", directory, "1", before=once, mounted=True) == 1
    archive = directory / ARCHIVE_DIRECTORY
    assert not (archive / "1").exists() and (directory / "b").exists() and (directory / "c").exists()
    assert exit_code("make", directory) == 3
    assert exit_code("archive", directory, "1", mounted=True) == 0
    assert sorted(item.name for item in (archive / "1").iterdir()) == ["a", "b", "c"]
    (archive / "1").rename(archive / ".2")  # all moved, but not named yet
    assert exit_code("archive", directory, "2", mounted=True) == 0 and (archive / "2" / "a").exists()


def prepare(ctx: Context, done: Callable[[str], None] = lambda _name: None) -> None:
    wanted = {"kw.volume-0": directories.build_directory_pod(ctx.spec, 0, "w1", "/var/lib/kaiwudb/db.kw-0", "make")}
    helper_pods.run_helper_pods(ctx, wanted, lambda *_pod: verdict.DONE, "volume/kw-0", done)


OTHERS: Sequence[dict[str, str]] = [
    {"app.kubernetes.io/instance": "kw-volume", "app.kubernetes.io/component": "database"},
    {"app.kubernetes.io/instance": "kw-volume"},
    {"app.kubernetes.io/component": "database"},
    {"app.kubernetes.io/managed-by": "Helm"},
]


@pytest.mark.parametrize("labels", OTHERS)
def test_foreign_pod_with_the_name_of_a_helper_pod_is_not_deleted(clock: Clock, labels: dict[str, str]) -> None:
    """This also holds if the foreign pod appears while the helper pod runs."""
    ctx, client = context_and_server(live(), clock, helper_pod("kw.volume-0", **labels))
    with refused("foreign_object"):
        prepare(ctx)
    del client.objects["Pod", "kw.volume-0"]
    prepare(ctx, lambda _name: client.put(helper_pod("kw.volume-0", **labels)) and None)
    assert client.writes == ["create Pod/kw.volume-0"]


def test_helper_pod_of_a_run_that_took_over_the_lock_is_not_deleted(clock: Clock) -> None:
    """It has the same name as the helper pod of the run that lost the lock, and may be erasing a volume."""
    ctx, client = context_and_server(live(), clock)
    theirs = helper_pod("kw.volume-0")
    theirs["metadata"]["annotations"] = {"kaiwudb.kubernetes/run": "another"}
    prepare(ctx, lambda _name: client.put(theirs) and None)
    assert client.writes == ["create Pod/kw.volume-0"]


def test_helper_pod_of_a_killed_run_is_deleted_and_created_again(clock: Clock) -> None:
    ctx, client = context_and_server(live(), clock, helper_pod("kw.volume-0"))
    prepare(ctx)
    assert client.writes == [f"{verb} Pod/kw.volume-0" for verb in ("delete", "create", "delete")]
