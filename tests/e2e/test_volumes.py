# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What happens to claim, volume and directory when a node leaves, for each policy. An old store is never used again.

Each test continues where the last one ended, on a cluster that repeatedly shrinks from four nodes to three and grows
again. The directories are checked on the Kubernetes node.
"""

import json
from contextlib import contextmanager

import pytest

from tests.support.kind.kindlab import on_node, store_identity_of, until

NAME = "kw"
LAST = 3
RETIRED = "kaiwudb.kubernetes/retired"
FILE = "kaiwudb.kubernetes.json"
ASIDE = "kaiwudb.kubernetes.archive"

# Not in `make e2e`: test_fingerprints.py and `make demo` cover retain and wipe, too.
pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("volumes", "removal", "scaling"),
    pytest.mark.part("volumes"),
    pytest.mark.needs("docker"),
]


@pytest.fixture(scope="module")
def four_nodes(place):
    place.good(NAME, replicas="4")


def last_directory(place):
    return place.directory(NAME, LAST)


def list_directory(node, path):
    """Return the names in a directory of a Kubernetes node. The list is empty if the directory does not exist."""
    return on_node(node, "ls", "-A", path, check=False).split()


def list_archives(place, node):
    """Return the paths of the last ordinal's archived directories on that Kubernetes node."""
    paths = [f"{place.local_path}/{name}" for name in list_directory(node, place.local_path)]
    return sorted(path for path in paths if path.startswith(f"{last_directory(place)}."))


def scale_in(place, **how):
    """Remove one of four nodes, and check what all policies have in common."""
    place.await_gates(NAME, replicas="3", operations=["scale_in"], **how)
    result = place.good(NAME, replicas="3", operations=["scale_in"], **how)
    assert result.steps == [f"scale_in/{NAME}-{LAST}"]
    assert any("no replicas left" in line for line in result.data["progress"])
    assert place.get("statefulset", NAME)["spec"]["replicas"] == 3
    assert f"{NAME}-{LAST}" not in place.pods(NAME)
    assert place.claim(NAME, LAST) is None
    row = place.row_of(NAME, LAST)
    assert row["is_decommissioning"] == "true" and row["gossiped_replicas"] == "0"


def scale_out(place, before, **how):
    """Add the fourth node, and check that it has an empty store and therefore a new ID."""
    result = place.good(NAME, replicas="4", operations=["scale_out"], **how)
    assert result.steps[-1] == f"scale_out/{NAME}-{LAST}"
    assert result.data["cluster"]["nodes_live"] == 4
    row = place.row_of(NAME, LAST)
    assert int(row["id"]) > before, "it came back as the node that had left"
    assert row["is_decommissioning"] == "false"
    return result


def test_scale_in_with_policy_retain_keeps_the_data_and_blocks_the_next_scale_out(four_nodes, place):
    node, old = place.kube_node_of_volume(NAME, LAST), place.node_id(NAME, LAST)
    scale_in(place, volumes="retain")
    volume = place.volume(NAME, LAST)
    assert volume["metadata"]["annotations"][RETIRED]
    mark = store_identity_of(volume)
    assert (mark["cluster_id"], mark["node_id"], mark["ordinal"]) == (place.journal(NAME)["cluster_id"], old, LAST)
    assert (mark["store_id"], mark["cluster"]) == (old, f"{place.namespace}/{NAME}")
    assert json.loads(on_node(node, "cat", f"{last_directory(place)}/{FILE}")) == mark, "the same beside the store"
    assert list_directory(node, last_directory(place)), "the data is gone"
    refused = place.refused(NAME, "store_retired", replicas="4", operations=["scale_out"])
    assert refused.writes == []
    assert f"node {old} of cluster {mark['cluster_id']}" in refused.msg, "with its origin"
    assert "archive" in refused.msg and "wipe" in refused.msg and refused.data["node"] == f"{NAME}-{LAST}"


def test_scale_out_with_policy_archive_archives_retained_data(four_nodes, place):
    node, old = place.kube_node_of_volume(NAME, LAST), place.node_id(NAME, LAST)
    inside = list_directory(node, last_directory(place))
    result = scale_out(place, old, volumes="archive")
    assert result.steps == [f"reuse/{NAME}-{LAST}", f"volume/{NAME}-{LAST}", f"scale_out/{NAME}-{LAST}"]
    (archive,) = list_archives(place, node)
    assert list_directory(node, archive) == inside
    assert RETIRED not in place.volume(NAME, LAST)["metadata"]["annotations"]


def test_scale_out_with_policy_wipe_erases_retained_data(four_nodes, place):
    old = place.node_id(NAME, LAST)
    scale_in(place, volumes="retain")
    scale_out(place, old, volumes="wipe")


def test_policy_delete_leaves_the_files_and_scale_out_refuses_their_directory(four_nodes, place):
    node, old = place.kube_node_of_volume(NAME, LAST), place.node_id(NAME, LAST)
    scale_in(place, volumes="delete")
    assert not place.volume(NAME, LAST)
    inside = list_directory(node, last_directory(place))
    assert inside, "the data is gone"
    refused = place.refused(NAME, "volume_not_empty", replicas="4", operations=["scale_out"], local_nodes=[node])
    assert last_directory(place) in refused.msg and node in refused.msg
    assert f"node {old} " in refused.msg, "whose it is, by the file beside the store"
    assert list_directory(node, last_directory(place)) == inside
    assert not place.volume(NAME, LAST) and place.get("statefulset", NAME)["spec"]["replicas"] == 3
    on_node(node, "mv", last_directory(place), f"{place.local_path}/moved-by-hand")
    scale_out(place, old)


def test_scale_in_with_policy_archive_keeps_the_data_under_another_name(four_nodes, place):
    node, old = place.kube_node_of_volume(NAME, LAST), place.node_id(NAME, LAST)
    before, inside = list_archives(place, node), list_directory(node, last_directory(place))
    scale_in(place, volumes="archive")
    assert not place.volume(NAME, LAST)
    assert list_directory(node, last_directory(place)) == []
    (archive,) = set(list_archives(place, node)) - set(before)
    assert set(list_directory(node, archive)) & set(inside)
    scale_out(place, old)


def test_scale_in_with_policy_wipe_deletes_volume_and_data(four_nodes, place):
    node = place.kube_node_of_volume(NAME, LAST)
    before = list_archives(place, node)
    assert list_directory(node, last_directory(place))
    scale_in(place, volumes="wipe")
    assert not place.volume(NAME, LAST)
    assert not on_node(node, "ls", "-d", last_directory(place), check=False)
    assert list_archives(place, node) == before
    assert place.good(NAME, replicas="3").writes == []


def test_policy_wipe_empties_but_keeps_a_directory_that_an_administrator_created(four_nodes, place):
    """The directory was created by the administrator and may be a mount point, so only its content is deleted."""
    scale_out(place, place.node_id(NAME, LAST))
    node = place.kube_node_of_volume(NAME, LAST)
    scale_in(place, volumes="wipe", local_pv_prepare="none")
    assert not place.volume(NAME, LAST)
    assert on_node(node, "stat", "--format=%F", last_directory(place)).strip() == "directory"
    assert list_directory(node, last_directory(place)) == []


@contextmanager
def mounted_disk(place, path, **how):
    """Mount a disk at this path on the Kubernetes node where the last ordinal will start next, and yield that node."""
    if f"{NAME}-{LAST}" in place.pods(NAME):
        scale_in(place, volumes="wipe")
    planned = place.good(NAME, check=True, replicas="4", operations=["scale_out"], **how).data["plan"]["new_volumes"]
    assert [volume["directory"] for volume in planned] == [last_directory(place)]
    node = planned[0]["node"]

    def try_unmount():
        on_node(node, "umount", "--lazy", path, check=False)  # even if it is still in use
        return f" {path} " not in on_node(node, "cat", "/proc/mounts")

    on_node(node, "mkdir", "-p", path)
    on_node(node, "mount", "-t", "tmpfs", "-o", "mode=0711", "kaiwudb-test", path)
    try:
        yield node
    finally:
        until(f"{path} is unmounted", try_unmount, 30, 1)


@pytest.mark.parametrize("prepare", ["pod", "none"])
def test_data_in_a_mount_point_is_archived_into_a_subdirectory(four_nodes, place, prepare):
    """A volume with a disk of its own cannot be renamed, so its data is moved into a subdirectory.

    Neither the next store nor `wipe` deletes that archive.
    """
    path, aside = last_directory(place), f"{last_directory(place)}/{ASIDE}"
    with mounted_disk(place, path, local_pv_prepare=prepare) as node:
        scale_out(place, max(int(row["id"]) for row in place.node_rows(NAME)), local_pv_prepare=prepare)
        assert place.kube_node_of_volume(NAME, LAST) == node
        mark, old = json.loads(on_node(node, "cat", f"{path}/{FILE}")), place.node_id(NAME, LAST)
        inside, before = set(list_directory(node, path)), list_archives(place, node)
        mode = on_node(node, "stat", "--format=%a", path)  # Kubernetes has given the pod's group its rights
        scale_in(place, volumes="archive", local_pv_prepare=prepare)
        assert not place.volume(NAME, LAST)
        assert list_directory(node, path) == [ASIDE] and list_archives(place, node) == before
        (archive,) = list_directory(node, aside)
        assert set(list_directory(node, f"{aside}/{archive}")) & inside
        scale_out(place, old, local_pv_prepare=prepare)
        assert place.kube_node_of_volume(NAME, LAST) == node
        assert set(list_directory(node, path)) >= {ASIDE, FILE}
        scale_in(place, volumes="wipe", local_pv_prepare=prepare)
        assert list_directory(node, path) == [ASIDE] and list_directory(node, aside) == [archive]
        assert json.loads(on_node(node, "cat", f"{aside}/{archive}/{FILE}")) == mark, "whose store it was"
        assert on_node(node, "stat", "--format=%a", path) == mode == "2771\n", "711, and the rights of the group"


def test_volume_directory_below_a_mount_point_is_archived_by_renaming_it(four_nodes, place):
    """`prepare_nodes` mounts the disk at `local_path`. A volume is then a normal directory, which can be renamed."""
    with mounted_disk(place, place.local_path) as node:
        scale_out(place, max(int(row["id"]) for row in place.node_rows(NAME)))
        assert place.kube_node_of_volume(NAME, LAST) == node
        scale_in(place, volumes="archive")
        (archive,) = list_archives(place, node)
        assert FILE in list_directory(node, archive)
        assert not on_node(node, "ls", "-d", last_directory(place), check=False)
