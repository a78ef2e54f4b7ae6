# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A copy of a cluster's objects in another namespace does not start, and never touches the original."""

import pytest

from tests.support.kind.kindlab import INFO, temporary_place, until

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("volumes", "core")]
NAME = "kw"


def copy_objects(original, copy):
    """Copy the cluster's objects. The pods get empty stores, with which they would join the original as new nodes."""
    for item in original.get("sa,secret,cm,sts", selector=f"app.kubernetes.io/instance={NAME}"):
        item.pop("status", None)
        item["metadata"] = {key: item["metadata"].get(key, {}) for key in ("name", "labels", "annotations")}
        if item["kind"] == "StatefulSet":
            del item["spec"]["volumeClaimTemplates"]
            item["spec"]["template"]["spec"].setdefault("volumes", []).append({"name": "datadir", "emptyDir": {}})
        copy.create(item)


def test_copy_does_not_start_and_runs_say_why(place, tmp_path):
    place.good(NAME)
    uids = place.uids(NAME)
    with temporary_place(tmp_path) as copy:
        copy_objects(place, copy)
        cause = f"a copy from namespace {place.namespace}"
        for pod in uids:
            until(f"{pod} says why it ends", lambda pod=pod: cause in copy.kubectl("logs", pod, check=False), 120, 1)
        assert copy.ready_count(NAME) == 0
        status = copy.good(NAME, module=INFO)
        assert f"a copy of the cluster in namespace {place.namespace}" in " ".join(status.data["status"])
        assert status.writes == []
        for how in ({}, {"check": True}, {"state": "absent", "confirm": NAME, "volumes": "wipe"}):
            assert copy.refused(NAME, "namespace_copied", **how).writes == []
    assert len(place.node_rows(NAME)) == 3
    assert place.uids(NAME) == uids
    place.assert_settled(NAME)
