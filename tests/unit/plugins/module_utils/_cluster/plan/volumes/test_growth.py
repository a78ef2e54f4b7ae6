# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Volumes that grow by themselves up to option storage_limit: how their use is measured, their new size, and the
advice for a full volume.
"""

import re
from functools import partial

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Trait
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.volumes.growth import (
    LOCAL_VOLUME_ADVICE,
    VolumeGrowth,
    VolumeUsage,
    calculate_volume_growth,
    explain_full_volume,
    find_nearly_full_volume,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import growth, reading
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import series
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import Store
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import (
    OLD,
    Engine,
    claim,
    ids,
    live,
    plan_of,
    pod,
    row,
    spec,
    spec_for,
    without_engine,
)
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import context, failure, refused, run_once
from tests.support.cluster.volume_factories import PVC, sized_claim, with_metadata
from tests.support.cluster.world import NAMES, use_fake_clock

GIB = 1024**3
GROWS = {"storage": "dynamic", "storage_limit": "50Gi"}
FAST = {"kind": "StorageClass", "metadata": {"name": "fast"}, "allowVolumeExpansion": True}


# ---- the decision


def usage(percent, disk=0):
    """Return the use of a volume of 100 GiB."""
    return VolumeUsage("kw-0", 100 * GIB, percent * GIB, disk)


@pytest.mark.parametrize(
    ("percent", "a_day", "limit", "size"),
    [
        (76, None, "1Ti", "150Gi"),  # at least half as large again
        (76, 0, "1Ti", "150Gi"),
        (100, 0, "1Ti", "150Gi"),
        (80, 2 * GIB, "1Ti", "182Gi"),  # (80 + 28 * 2) / 75 %
        (80, 2 * GIB, "160Gi", "160Gi"),  # never beyond the limit
        (76, 0, "153600Mi", "153600Mi"),  # the limit is written as the user typed it
        (80, 2 * GIB, "182000Mi", "182000Mi"),  # not even by rounding up
    ],
)
def test_new_volume_size_has_room_for_four_weeks_of_data(percent, a_day, limit, size):
    assert calculate_volume_growth(usage(percent), limit, a_day) == VolumeGrowth(size)


def test_full_volume_that_has_reached_storage_limit_is_reported_with_remedies():
    for limit in ("100Gi", "50Gi"):
        found = calculate_volume_growth(usage(90), limit, None)
        assert not found.size and limit in found.obstacle and "storage_limit" in found.obstacle


def test_volume_that_is_a_directory_on_a_larger_disk_cannot_grow():
    found = calculate_volume_growth(usage(90, disk=120 * GIB), "1Ti", None)
    assert not found.size and "120.0 GiB" in found.obstacle


def test_volumes_grow_if_the_fullest_one_is_more_than_75_percent_full():
    assert find_nearly_full_volume([usage(75), usage(10)]) is None and find_nearly_full_volume([]) is None
    assert find_nearly_full_volume([usage(76), usage(90), usage(10)]) == usage(90)


def test_volume_counts_as_full_enough_to_grow_if_its_file_system_is_full():
    """`df` shows the same share. A much smaller file system is that of the volume before it grew."""
    assert find_nearly_full_volume([usage(95, disk=95 * GIB)]).used_percent == 100
    assert find_nearly_full_volume([usage(60, disk=66 * GIB)]) is None


# ---- from the state of a cluster


def claims_of_size(size):
    return [sized_claim(number, size, f"pvc-{number}") for number in range(3)]


def engine_with_disks(free):
    """Return an engine whose nodes have this many GiB free on disks of 10 GiB. Without any, its query fails."""
    engine, columns = Engine(), ("node_id", "store_id", "capacity", "available", "used")
    disks = [(node, node, 10 * GIB, gib * GIB, 1) for node, gib in enumerate(free, 1)]
    rows = [dict(zip(columns, map(str, disk), strict=True)) for disk in disks]
    engine.tables = {"kv_store_status": rows} if rows else {}
    return engine


@pytest.fixture
def grow(monkeypatch):
    """Return a function that lets a run decide. It returns the new size, the warnings, and the run's context."""
    meters = series.SeriesTable("plant", "meters", 0, 1.0, rate=1000.0, rows=1000, size=10_000)  # 0.8 GiB a day
    monkeypatch.setattr(series, "query_series_tables", lambda *_how: series.SeriesReport(1.0, (meters,)))

    def decide(*objects, free=(), size="10Gi", log="", answers=True, options=None, changed=None, **snapshot):
        of = spec(**{**GROWS, "storage_size": size, **(options or {})})
        managers = [{"manager": "csi-resizer", "time": changed}, {"manager": "kubelet"}]
        claims = [with_metadata(item, managedFields=managers) for item in claims_of_size(size)]
        found = live(options=of, extra=claims, **snapshot)
        client = Client(Clock(), *(objects or (FAST,)))
        client.log_text[True] = log
        ctx = context(client, found if answers else without_engine(found), of)
        ctx.engine = engine_with_disks(free)
        ctx = ctx.with_spec(growth.increase_storage_size_if_nearly_full(ctx))
        return ctx.spec.storage_size, ctx.spec.warnings, ctx

    return decide


FULL = (2, 5, 5)


def test_all_volumes_grow_when_one_is_nearly_full(grow):
    size, warnings, ctx = grow(FAST, quota("63Gi"), free=FULL)  # the quota is just enough
    assert size == "21Gi" and not warnings
    (line,) = ctx.handover.lines
    assert re.match("kw-0: .* 80 % .* 10Gi .* 21Gi$", line)
    planned = plan_of(ctx.spec, ctx.observed, None)
    assert ids(planned) == ["template/kw", "expand/kw"]
    assert not any(step.requested or step.has(Trait.DISRUPTIVE) for step in planned.steps), (
        "other playbooks leave it to deploy"
    )


def test_volumes_with_enough_room_do_not_grow(grow):
    size, warnings, ctx = grow(free=[3])
    assert size == "10Gi" and not warnings
    assert [call for call in ctx.client.sent if call[0] != "list"] == [], "nothing more is asked"


def crashed_pod():
    made = pod(0, ready=False, waiting=("CrashLoopBackOff", "back-off"), restarts=3)
    ended = {"exitCode": 2, "finishedAt": "2026-12-23T02:00:00Z"}
    made["status"]["containerStatuses"][0]["lastState"] = {"terminated": ended}
    return made


NO_SPACE = "log: exiting because of error: write /kaiwudb/deploy/kwbase.log: no space left on device"  # KWDB 3.2.1


@pytest.mark.parametrize("answers", [True, False])
def test_node_that_stopped_because_its_volume_was_full_gets_a_larger_one(answers, grow):
    pods = [crashed_pod(), pod(1), pod(2)]
    rows = [row(1, 0, is_live=False), row(2, 1), row(3, 2)]
    size, warnings, ctx = grow(pods=pods, nodes=rows, log=NO_SPACE, answers=answers)
    assert size == "15Gi" and not warnings
    assert re.match("kw-0: .* 100 % ", ctx.handover.lines[0])
    assert grow(pods=pods, nodes=rows, log="panic: another reason", answers=answers)[:2] == ("10Gi", ())


def test_volume_does_not_grow_again_for_a_no_space_message_from_before_its_last_growth(grow):
    for changed, size in (("2026-12-23T01:00:00Z", "15Gi"), ("2026-12-23T02:00:00Z", "10Gi")):
        assert grow(pods=[crashed_pod(), pod(1), pod(2)], log=NO_SPACE, changed=changed)[0] == size


def quota(hard):
    amounts = {"hard": {"requests.storage": hard}, "used": {"requests.storage": "30Gi"}}
    return {"kind": "ResourceQuota", "metadata": {"name": "team"}, "spec": {}, "status": amounts}


@pytest.mark.parametrize(
    ("objects", "why"),
    [
        ([{**FAST, "allowVolumeExpansion": False}], "fast .*allowVolumeExpansion"),
        ([FAST, quota("40Gi")], "team .*requests.storage=40Gi.* 30Gi.* 33.0 GiB"),
    ],
)
def test_warning_says_why_a_full_volume_cannot_grow(objects, why, grow):
    size, (warning,), _ctx = grow(*objects, free=FULL)
    assert size == "10Gi" and re.match(f"kw-0: .* 80 % .*{why}", warning)


def test_warning_says_that_local_volumes_do_not_grow(grow):
    assert grow(options={"storage": "local"}, free=FULL)[:2] == (
        "10Gi",
        (f"kw: storage_limit has no effect: {LOCAL_VOLUME_ADVICE}",),
    )


def test_advice_to_grow_a_full_volume_names_its_actual_size():
    snapshot = live(options=spec(storage="dynamic", storage_size="20Gi"))
    assert "more than 20Gi" in explain_full_volume(spec(storage="dynamic"), snapshot)


@pytest.mark.parametrize("options", [{"storage_limit": None}, {"operations": ["upgrade"]}])
def test_growth_sends_no_request_and_keeps_the_size_if_volumes_may_not_grow(options, grow):
    """An upgrade could not write the larger size: the claim template of a StatefulSet cannot change."""
    size, warnings, ctx = grow(options=options, free=FULL)
    assert size == "10Gi" and not warnings and not ctx.client.sent


def test_measured_volume_use_takes_the_larger_one_of_requested_and_actual_size(clock):
    """A storage class may round the size up. While a volume is expanded, it is smaller than requested."""
    claims = [{**claim(0), "status": {"capacity": {"storage": "16Gi"}}}]
    claims += [{**claim(1), "status": {"capacity": {"storage": "5Gi"}}}]
    stores = [Store(node, 10 * GIB, GIB, 9 * GIB) for node in (1, 2, 3)]
    sizes = {"kw-0": 16, "kw-1": 10, "kw-2": 10}
    usages = growth._measure_volume_use(context(Client(clock), live(extra=claims)), "10Gi", stores)
    assert list(usages) == [VolumeUsage(name, size * GIB, 9 * GIB, 10 * GIB) for name, size in sizes.items()]


# ---- the inventory keeps the first size


def test_grown_volumes_keep_their_size_if_storage_size_is_still_the_smaller_one():
    snapshot = live(options=spec(**GROWS, storage_size="20Gi"), extra=claims_of_size("20Gi"))
    requested = spec_for(snapshot, storage_size="10Gi", storage_limit="50Gi")
    wanted = reading.fill_in_automatic_options(Client(Clock()), requested, snapshot)
    planned = plan_of(wanted, snapshot, None)
    assert wanted.storage_size == "20Gi" and ids(planned) == [] and planned.kept == ()


def test_new_storage_limit_restarts_no_pod():
    snapshot = live(options=spec(storage="dynamic"), extra=claims_of_size("10Gi"))
    assert ids(plan_of(spec_for(snapshot, storage_limit="50Gi"), snapshot, None)) == ["repair/StatefulSet/kw"]


# ---- whole runs


def with_expanded_capacity(item):
    """Return the object. If it is a bound claim, its volume has the size that it requests."""
    if item and item["kind"] == "PersistentVolumeClaim" and item.get("status"):
        item["status"]["capacity"] = dict(item["spec"]["resources"]["requests"])
    return item


class FullDisks(LivingWorld):
    """A cluster with a storage class that expands volumes. `data` is how much each pod stores, in GiB by ordinal."""

    def __init__(self, clock):
        self.data = {}
        super().__init__(clock, empty=True)
        self.provisions = True
        self.put(FAST)
        for ordinal in range(3):
            self.blueprints[PVC][NAMES.claim_name(ordinal)] = {**claim(ordinal), "spec": sized_claim(ordinal)["spec"]}

    def _size(self, ordinal):
        claim = self["PersistentVolumeClaim/" + NAMES.claim_name(ordinal)]
        return int(claim["spec"]["resources"]["requests"]["storage"].removesuffix("Gi"))

    def get(self, kind, name, namespace=None):
        return with_expanded_capacity(super().get(kind, name, namespace))

    def list(self, kind, *where, **how):
        found, version = super().list(kind, *where, **how)
        return list(map(with_expanded_capacity, found)), version

    def patch(self, kind, name, *what, **how):
        found = super().patch(kind, name, *what, **how)
        if kind == "PersistentVolumeClaim" and not how.get("dry_run"):
            self[f"{kind}/{name}"]["metadata"]["managedFields"] = [{"time": format_utc(self.clock.time())}]
        return found

    def _cannot_serve(self, pod, directory):
        ordinal = int(pod["metadata"]["name"][-1])
        if self.data.get(ordinal, 0) < self._size(ordinal):
            return super()._cannot_serve(pod, directory)
        ended = {"terminated": {"exitCode": 2, "finishedAt": format_utc(self.clock.time())}}
        state = {"waiting": {"reason": "CrashLoopBackOff", "message": "back-off"}}
        status = {"name": "kaiwudb", "image": "kwdb", "restartCount": 5, "state": state, "lastState": ended}
        pod["status"]["containerStatuses"] = [status]
        pod["metadata"].setdefault("creationTimestamp", format_utc(self.clock.time()))
        self.pod_logs[pod["metadata"]["name"]] = NO_SPACE
        return True


ASKED = {"image": OLD, "security": "insecure", "storage": "dynamic", "storage_class": "fast", "storage_size": "10Gi"}


def deploy_and_fill_volumes(clock, full, **requested):
    """Create a cluster, and fill the volumes of these pods."""
    made = FullDisks(clock)
    run_once(made, options={**ASKED, **requested})
    made.clock.sleep(600)
    made.data = dict.fromkeys(full, 10)
    made.settle()
    made.clock.sleep(600)
    return made


def test_crash_on_a_full_volume_without_storage_limit_names_the_option_to_set(clock):
    world = deploy_and_fill_volumes(clock, [1])
    with refused("container_crash", "full.* storage_size .*10Gi .*deploy"):
        run_once(world, options=ASKED)
    run_once(world, options={**ASKED, "storage_size": "20Gi"})
    assert all(world.node_id_on(ordinal) for ordinal in range(3))


def test_failed_run_says_why_a_full_volume_cannot_grow(clock):
    requested = {**ASKED, "storage_limit": "50Gi"}
    world = deploy_and_fill_volumes(clock, [1], **requested)
    world.put(quota("31Gi"))
    error = failure(run_once, world, options=requested)
    assert len([line for line in error.facts["progress"] if re.search("kw-1: .* 100 % .*quota team", line)]) == 1


@pytest.mark.parametrize("full", [[1], [0, 1, 2]])
def test_full_volumes_grow_by_themselves_and_the_cluster_serves_again_after_one_run(full, monkeypatch):
    """The inventory stays as it is."""
    requested = {**ASKED, "storage_limit": "50Gi"}
    world = deploy_and_fill_volumes(use_fake_clock(monkeypatch), full, **requested)
    result = run_once(world, options=requested)
    assert result["changed"] and [world.node_id_on(ordinal) for ordinal in range(3)] == [1, 2, 3]
    assert {world._size(ordinal) for ordinal in range(3)} == {15}
    assert not run_once(world, options=requested)["changed"]


def test_growth_of_a_full_volume_can_be_killed_at_any_write(clock, kill_at_each_write):
    requested = {**ASKED, "storage_limit": "50Gi"}
    fill = partial(deploy_and_fill_volumes, clock, [1], **requested)
    for at, world in kill_at_each_write(fill, partial(run_once, options=requested)):
        run_once(world, options=requested)
        assert all(world.node_id_on(ordinal) for ordinal in range(3)), at
        assert {world._size(ordinal) for ordinal in range(3)} == {15}, at


def test_size_that_the_api_server_refuses_for_a_claim_changes_nothing(clock):
    """An account that may not read the storage class takes it for one that expands volumes."""
    world = deploy_and_fill_volumes(clock, [])
    world.writes.clear()

    def refuse_claims(item):
        if item["kind"] == PVC:
            raise KubeError(403, "Forbidden", "only dynamically provisioned pvc can be resized")

    world.validate = refuse_claims
    with refused("api_refused", "can be resized.* storage_size to 10Gi", untouched=world):
        run_once(world, options={**ASKED, "storage_size": "20Gi"})


@pytest.mark.parametrize("check", [True, False])
@pytest.mark.parametrize(("size", "disk", "warns"), [("999999Ti", 252, True), ("256Gi", 252, False), ("1Ti", 0, False)])
def test_local_volumes_grow_beyond_their_disk_with_a_warning(clock, monkeypatch, size, disk, warns, check):
    stores = (Store(2, disk * GIB, 0, 0), Store(9, GIB, 0, 0))  # node 9 has left
    monkeypatch.setattr(growth.look, "read_store_capacities", lambda _engine: stores)
    world = LivingWorld(clock)
    for ordinal in range(3):
        world[f"{PVC}/{NAMES.claim_name(ordinal)}"]["spec"]["resources"] = {"requests": {"storage": "10Gi"}}
    result = run_once(world, options={"storage_size": size}, check=check)
    assert "rebind/kw-1" in result["steps"]
    assert re.findall(r"(\S+) has only (\S+)", str(result["warnings"])) == ([("kw-1", "252.0")] if warns else [])
