# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""From 3.2.1 to 3.2.2 with a snapshot, and back, while devices write."""

import json
import re
from contextlib import ExitStack
from pathlib import Path

import psycopg
import pytest

from tests.support.background import output_of
from tests.support.collection import find_collections
from tests.support.devices import Devices
from tests.support.kind.kindlab import IMAGE, KWBASE, REPO, STANDIN, is_ready, kubectl, on_node, temporary_place, until
from tests.support.kind.plant import NAME, Plant
from tests.support.kind.releases import unpack_release
from tests.support.kind.rollbacks import (
    NEW,
    OLD,
    ROLL_BACK,
    SINGLE_NODE,
    SNAPSHOT,
    TABLE,
    UPGRADE,
    assert_no_snapshot_is_left,
    assert_only_volumes_of_pods_are_left,
    assert_serves_with_all_values,
    list_capacities,
    plant_with_devices,
    run_printed_command,
)
from tests.support.kind.snapshot_storage import disks_with_snapshots, plain_disks, xfs_disks

# It overwrites the files in place, which would also ruin a copy of hard links.
DAMAGE = """#!/bin/sh
[ "$1" = start ] || exec "$0.real" "$@"
find /kaiwudb/deploy/kaiwudb-container -name 'kaiwudb.kubernetes.*' -prune -o -type f -exec sh -c 'echo damaged 1<>"$0"' {} ';'
echo "F261230 panic: the new format is broken" >&2; exit 2
"""
CRASH_MARK = "/kaiwudb/deploy/kaiwudb-container/crash"
CRASH_OF_LAST_NODE = f"""#!/bin/sh
[ "$1 $HOSTNAME" = "start {NAME}-2" ] || exec "$0.real" "$@"
until [ -e {CRASH_MARK} ]; do sleep 1; done
echo "F261230 panic: this store is not understood" >&2; exit 2
"""
STORAGE = {"plain copy": plain_disks, "reflinks": xfs_disks, "VolumeSnapshots": disks_with_snapshots}
REFLINKS = pytest.param("reflinks", marks=[pytest.mark.thorough, pytest.mark.needs("mkfs.xfs")])
VOLUME_SNAPSHOTS = pytest.param("VolumeSnapshots", marks=[pytest.mark.thorough, pytest.mark.needs("csi")])

pytestmark = [
    pytest.mark.independent,
    pytest.mark.subjects("snapshots", "upgrades"),
    pytest.mark.part("snapshots-product"),
    pytest.mark.needs("pair"),
]


def build_broken_image(folder, name, script):
    image, binary = f"{IMAGE.rpartition(':')[0]}:3.2.3-{name}", KWBASE[-1]
    (folder / "kwbase").write_text(script)
    (folder / "kwbase").chmod(0o755)
    (folder / "Dockerfile").write_text(f"FROM {NEW}\nCOPY --from={NEW} {binary} {binary}.real\nCOPY kwbase {binary}\n")
    output_of("docker", "build", "--quiet", f"--tag={image}", folder)
    output_of(REPO / "tests" / "lab" / "kind" / "load", image, seconds=600)
    return image


@pytest.fixture(scope="module")
def damaging_image(tmp_path_factory):
    return build_broken_image(tmp_path_factory.mktemp("image"), "damaging", DAMAGE)


def read_pumps(plant, database="shop"):
    return [row["state"] for row in plant.sql(f"SELECT state FROM {database}.pumps")]


@pytest.mark.parametrize("method", ["plain copy", REFLINKS, VOLUME_SNAPSHOTS])
def test_failed_upgrade_returns_and_a_later_rollback_keeps_every_value(method, damaging_image, tmp_path):
    with plant_with_devices(tmp_path, STORAGE[method]) as (plant, devices):
        assert "No row is lost" in plant.play("upgrade", image=damaging_image, upgrade_snapshot=True, fails=True)
        assert_serves_with_all_values(plant, devices, OLD)
        assert_no_snapshot_is_left(plant.place)

        assert re.search(
            rf"{method}: .*iB.* of downtime", plant.play("upgrade", "--check", image=NEW, upgrade_snapshot=True)
        )
        plant.play("upgrade", image=NEW, upgrade_snapshot=True)
        assert_serves_with_all_values(plant, devices, NEW)
        assert f"snapshot of {OLD}" in plant.play("status", image=NEW)
        plant.sql(
            "UPDATE shop.pumps SET state = 'new';"
            "INSERT INTO plant.history VALUES ('2026-01-02', -2, 1), ('2026-01-03', 3, 2)"  # a correction, and a late row
        )

        unconfirmed = plant.play("upgrade", image=OLD, fails=True)
        assert "(changed or new: shop.pumps)" in unconfirmed or STANDIN
        assert "ALL THAT WAS WRITTEN" in plant.play("upgrade", **ROLL_BACK, backup_location=None, fails=True)
        folder = re.search(r"newer state is in\s+backup\s+\S+/([\w-]+)", plant.play("upgrade", **ROLL_BACK))[1]
        assert_serves_with_all_values(plant, devices, OLD)
        assert [row["reading"] for row in plant.sql("SELECT reading FROM plant.history ORDER BY ts")] == [1, -2, 3]
        assert read_pumps(plant) == ["old"]
        assert_no_snapshot_is_left(plant.place)
        assert "changed=0" in plant.play("deploy")

        plant.play("backup")
        plant.play("restore", restore_databases="shop=next")
        plant.play("restore", restore_databases="shop=newer", restore_backup=folder)
        assert (read_pumps(plant, "next"), read_pumps(plant, "newer")) == (["old"], ["new"])
        if method == "VolumeSnapshots":
            assert_only_volumes_of_pods_are_left(plant.place)


@pytest.mark.thorough
@pytest.mark.needs("csi")
@pytest.mark.part("snapshots-driver")
def test_upgrade_expansion_and_rollback_on_a_real_driver_keep_every_value(tmp_path):
    with plant_with_devices(tmp_path, disks_with_snapshots) as (plant, devices):
        place = plant.place
        plant.play("upgrade", **UPGRADE)
        assert_serves_with_all_values(plant, devices, NEW)
        assert place.get("volumesnapshots")

        plant.options["storage_size"] = "2Gi"
        plant.play("deploy", image=NEW)
        until("the kubelets have expanded the volumes", lambda: list_capacities(place) == ["2Gi"] * 3, 180, 1)
        plant.sql("UPDATE shop.pumps SET state = 'new'")

        plant.play("upgrade", **ROLL_BACK)
        until("the kubelets have expanded the volumes", lambda: list_capacities(place) == ["2Gi"] * 3, 180, 1)
        assert_serves_with_all_values(plant, devices, OLD)
        assert read_pumps(plant) == ["old"]
        assert_only_volumes_of_pods_are_left(place)
        assert "changed=0" in plant.play("deploy")


@pytest.mark.thorough
@pytest.mark.parametrize("method", ["plain copy", VOLUME_SNAPSHOTS])
@pytest.mark.part("snapshots-driver")
def test_snapshot_of_release_1_4_0_rolls_back_with_the_rights_of_that_release(method, tmp_path):
    release = unpack_release("fba328b8", tmp_path / "released")
    with plant_with_devices(tmp_path, STORAGE[method], release, **SINGLE_NODE) as (plant, devices):
        assert f"taking the snapshot ({method})" in plant.play("upgrade", **UPGRADE)
        assert_serves_with_all_values(plant, devices, NEW)
        plant.sql("UPDATE shop.pumps SET state = 'new'")

        plant.place.collections = Path(find_collections())
        plant.play("upgrade", **ROLL_BACK)
        assert_serves_with_all_values(plant, devices, OLD)
        assert read_pumps(plant) == ["old"]
        assert_no_snapshot_is_left(plant.place)


def kill_at(plant, stage, **options):
    place = plant.place
    with plant.playing("upgrade", **options) as run:
        until(stage, lambda: place.journal(NAME)["snapshot"].get("stage") == stage or not run.running, 400, 0.05)
        assert run.running, run.wait(1).output
    place.release_lock(NAME)


def assert_no_pod_starts_if_scaled(place):
    until("the pods are held", lambda: "schedulingGates" in place.get("statefulset", NAME)["spec"]["template"]["spec"])
    place.kubectl("scale", "statefulset", NAME, "--replicas=3")
    until("the pods wait", lambda: [pod["spec"].get("schedulingGates") is not None for pod in place.pods(NAME).values()] == [True] * 3)  # fmt: skip
    assert not any(map(is_ready, place.pods(NAME).values()))


@pytest.mark.thorough
@pytest.mark.parametrize("method", ["plain copy", VOLUME_SNAPSHOTS])
@pytest.mark.part("snapshots-kills")
def test_run_that_is_killed_in_each_stage_continues_or_is_given_up(method, tmp_path):
    with plant_with_devices(tmp_path, STORAGE[method]) as (plant, devices):
        for stage in ("taking", "trying", "kept"):
            kill_at(plant, stage, **UPGRADE)
        plant.play("upgrade", **UPGRADE)
        assert_serves_with_all_values(plant, devices, NEW)

        plant.sql("UPDATE shop.pumps SET state = 'new'")
        kill_at(plant, "returned", **ROLL_BACK)
        run_printed_command(plant.place, plant.play("deploy", image=NEW, fails=True), "give it up without a loss")
        assert_serves_with_all_values(plant, devices, NEW)
        assert read_pumps(plant) == ["new"]

        for stage in ("checking", "returning", "returned", "loading"):
            kill_at(plant, stage, **ROLL_BACK)
            if stage == "returning":
                assert_no_pod_starts_if_scaled(plant.place)
                assert "is unfinished" in plant.play("deploy", image=NEW, fails=True)
        assert "is being rolled back" in plant.play("backup", fails=True)
        plant.play("upgrade", **ROLL_BACK)
        assert_serves_with_all_values(plant, devices, OLD)
        assert_no_snapshot_is_left(plant.place)


@pytest.mark.thorough
@pytest.mark.needs("csi")
@pytest.mark.part("snapshots-driver")
def test_rollback_completes_after_somebody_has_deleted_the_restored_snapshot(tmp_path):
    with plant_with_devices(tmp_path, STORAGE["VolumeSnapshots"], **SINGLE_NODE) as (plant, devices):
        plant.play("upgrade", **UPGRADE)
        kill_at(plant, "returning", **ROLL_BACK)
        plant.place.kubectl("delete", "volumesnapshots", "--all")
        plant.play("upgrade", **ROLL_BACK)
        assert_serves_with_all_values(plant, devices, OLD)


@pytest.mark.thorough
@pytest.mark.needs("csi")
@pytest.mark.part("snapshots-driver")
def test_rollback_completes_after_somebody_has_deleted_the_replaced_volume(tmp_path):
    with plant_with_devices(tmp_path, STORAGE["VolumeSnapshots"], **SINGLE_NODE) as (plant, devices):
        place = plant.place
        plant.play("upgrade", **UPGRADE)
        volume = place.get("pvc", f"datadir-{NAME}-0")["spec"]["volumeName"]
        kill_at(plant, "returned", **ROLL_BACK)
        place.kubectl("delete", "pv", volume)
        run_printed_command(place, plant.play("upgrade", image=NEW, fails=True), "Complete the rollback")
        assert_serves_with_all_values(plant, devices, OLD)


@pytest.mark.thorough
@pytest.mark.part("snapshots-kills")
def test_damaged_snapshot_is_refused_and_a_new_node_ends_it(tmp_path):
    with plant_with_devices(tmp_path) as (plant, devices):
        place = plant.place
        plant.play("rollout", image=NEW, upgrade_snapshot=True)
        before = place.uids(NAME)
        damage = f'rm "$(find {place.directory(NAME, 1)}/{SNAPSHOT}/*/files -type f | head -n 1)"'
        on_node(place.kube_node_of_volume(NAME, 1), "sh", "-ec", damage)
        assert "the copy of plant-1 is changed" in plant.play("upgrade", **ROLL_BACK, fails=True)
        assert place.uids(NAME) == before
        assert_serves_with_all_values(plant, devices, NEW)

        assert "no rollback to the snapshot" in plant.play("scale", image=NEW, replicas=4)
        assert "cannot be used: scale_out/plant-3" in plant.play("upgrade", **ROLL_BACK, fails=True)
        plant.play("finalize", image=NEW)
        assert_no_snapshot_is_left(place)


class WritersPastReadOnly(Devices):
    def format_write(self, rows):
        return f"WITH new AS ({super().format_write(rows)} RETURNING ts) SELECT count(*) FROM new"


@pytest.mark.thorough
@pytest.mark.needs("real")
def test_root_loses_no_write_that_passes_the_read_only_mode(tmp_path):
    with plant_with_devices(tmp_path, **SINGLE_NODE) as (plant, _devices), ExitStack() as cleanup:
        place = plant.place
        plant.sql("CREATE TABLE shop.log (ts TIMESTAMPTZ, reading FLOAT8, device INT, PRIMARY KEY (ts, device))")
        writers = WritersPastReadOnly(place.addresses(f"{NAME}-public")[0], "shop.log", "UPSERT")
        writers.start()
        cleanup.callback(writers.finish)

        with plant.playing("upgrade", **UPGRADE):
            until("the new release starts", lambda: place.images(NAME) == [NEW], 600)
        place.release_lock(NAME)
        until("it serves", lambda: is_ready(place.get("pod", f"{NAME}-0")), 300)
        refusal = plant.play("deploy", image=NEW, outside="nodeport", confirm=NAME, fails=True)
        run_printed_command(place, refusal, "return to the old release")
        assert_serves_with_all_values(plant, writers, OLD)

        plant.play("upgrade", **UPGRADE)
        assert_serves_with_all_values(plant, writers, NEW)
        plant.play("upgrade", **ROLL_BACK)
        plant.play("restore", restore_databases="shop=newer")
        plant.sql("UPSERT INTO shop.log SELECT * FROM newer.log")
        assert_serves_with_all_values(plant, writers, OLD)


@pytest.mark.thorough
@pytest.mark.needs("real")
@pytest.mark.parametrize("is_mended", [False, True])
def test_upgrade_that_fails_on_one_node_returns_only_if_no_direct_client_has_written(
    is_mended, tmp_path, tmp_path_factory
):
    image = build_broken_image(tmp_path_factory.mktemp("image"), "crashing", CRASH_OF_LAST_NODE)
    with plant_with_devices(tmp_path) as (plant, devices):
        place = plant.place

        def fail_after(statement):
            with plant.playing("upgrade", image=image, upgrade_snapshot=True) as run:
                until("the new release starts", lambda: set(place.images(NAME)) == {image}, 600)
                until("two nodes serve", lambda: sum(map(is_ready, place.pods(NAME).values())) == 2, 300)
                command = (*KWBASE, "sql", "--insecure", "--format=csv", f"--execute={statement}")
                until("they answer", lambda: place.exec(f"{NAME}-0", *command, check=False).split() == ["id", "1"], 120)
                place.exec(f"{NAME}-2", "touch", CRASH_MARK)
                until("the upgrade has ended", lambda: not run.running, 900, 1)
                return " ".join(run.output.split())

        assert "No row is lost" in fail_after("SELECT id FROM shop.pumps")
        assert_serves_with_all_values(plant, devices, OLD)

        said = fail_after("WITH new AS (UPDATE shop.pumps SET state = 'new' RETURNING id) SELECT * FROM new")
        assert "may have written to shop.pumps," in said
        if is_mended:
            plant.play("upgrade", **UPGRADE)
            assert read_pumps(plant) == ["new"]
        run_printed_command(place, said, "decide on the rollback")
        assert_serves_with_all_values(plant, devices, OLD)
        plant.play("restore", restore_databases="shop=newer")
        assert read_pumps(plant, "newer") == ["new"]


@pytest.mark.thorough
@pytest.mark.needs("real")
def test_no_client_logs_in_to_a_release_that_may_be_given_up(tmp_path):
    with temporary_place(tmp_path) as place:
        plant = Plant(place, image=OLD, waive=["ranges_steady"], **SINGLE_NODE)
        plant.play("deploy")
        plant.create_table()
        plant.hand_out_logins()
        own_service = ("--name=own", "--labels=own=yes", "--type=NodePort")
        kubectl("expose", "--namespace", place.namespace, "service", f"{NAME}-outside", *own_service)
        plant.port = place.get("service", "own")["spec"]["ports"][0]["nodePort"]

        def is_login_rejected():
            with pytest.raises(psycopg.OperationalError) as refusal:
                plant.connect()
            return "rejected" in str(refusal.value)

        for options in (UPGRADE, ROLL_BACK):
            with plant.playing("upgrade", **options):
                until("the other release starts", lambda image=options["image"]: place.images(NAME) == [image], 600)
            place.release_lock(NAME)
            until("the node rejects a login", is_login_rejected, 300, 1)
            plant.play("upgrade", **options)
            until("the client can write", plant.try_to_write)


@pytest.mark.thorough
@pytest.mark.needs("real")
def test_rollback_is_not_given_up_after_root_has_passed_the_read_only_mode(tmp_path):
    with temporary_place(tmp_path) as place:
        plant = Plant(place, image=OLD, waive=["ranges_steady"], **SINGLE_NODE)
        plant.play("deploy")
        plant.create_table()

        def as_root(statement):
            return place.exec(
                f"{NAME}-0", *KWBASE, "sql", "--certs-dir=/kaiwudb/certs", "--format=csv", "-e", statement
            )

        as_root("CREATE TABLE defaultdb.notes (id INT PRIMARY KEY); INSERT INTO defaultdb.notes VALUES (1)")
        plant.play("upgrade", **UPGRADE)
        with plant.playing("upgrade", **ROLL_BACK):
            until("the old release starts", lambda: place.images(NAME) == [OLD], 600)
        place.release_lock(NAME)
        until("it serves", lambda: is_ready(place.get("pod", f"{NAME}-0")), 300)
        assert as_root("SELECT count(*) FROM defaultdb.notes").split()[-1] == "1"
        assert "give up the rollback" in plant.play("upgrade", "--check", image=NEW)

        as_root("WITH new AS (INSERT INTO defaultdb.notes VALUES (2) RETURNING id) SELECT id FROM new")
        run_printed_command(place, plant.play("upgrade", image=NEW, fails=True), "complete the rollback")
        assert as_root("SELECT count(*) FROM defaultdb.notes").split()[-1] == "2"


@pytest.mark.thorough
@pytest.mark.needs("real")
def test_logins_streams_and_changed_time_series_come_back(tmp_path):
    with temporary_place(tmp_path) as place:
        plant = Plant(place, image=OLD, waive=["ranges_steady"])
        plant.play("deploy")
        plant.create_table()
        plant.hand_out_logins()
        history = plant.write_history(range(3))
        plant.sql(
            f"CREATE TABLE plant.replaced {TABLE}; CREATE TABLE plant.renamed {TABLE}; CREATE TABLE plant.forecast {TABLE};"
            "INSERT INTO plant.replaced VALUES (now(), 1, 1); INSERT INTO plant.renamed VALUES (now(), 2, 1);"
            "INSERT INTO plant.forecast VALUES ('2100-01-01', 3, 1);"
            "CREATE TABLE plant.hourly (ts TIMESTAMPTZ NOT NULL, until TIMESTAMPTZ, n INT8) TAGS (device INT NOT NULL) PRIMARY TAGS (device)"
        )
        query = "SELECT first(ts) AS ts, last(ts) AS until, count(*) AS n, device AS device FROM plant.forecast GROUP BY device, time_bucket(ts, '1h')"
        plant.options["streams"] = [{"name": "hourly", "table": "plant.hourly", "query": query}]
        plant.play("deploy")
        plant.play("backup")
        plant.play("upgrade", image=NEW, upgrade_snapshot=True)

        plant.passwords |= {"app": "changed-after-the-upgrade", "ann": "declared-after-the-upgrade"}
        place.patch("secret", "plant-app", {"stringData": {"password": plant.passwords["app"]}})
        plant.options["users"].append({"name": "ann", "password": plant.passwords["ann"]})
        plant.play("deploy", image=NEW)
        plant.sql(
            "ALTER TABLE plant.measurements ADD COLUMN humidity FLOAT8; ALTER TABLE plant.measurements ADD TAG floor INT;"
            "INSERT INTO plant.measurements (ts, temperature, humidity, device, hall, floor) VALUES (now(), 1, 55, 'new', 'south', 2);"
            "UPDATE plant.measurements SET hall = 'west' WHERE device = 'old-1';"
            f"DROP TABLE plant.replaced; CREATE TABLE plant.replaced {TABLE}; INSERT INTO plant.replaced VALUES (now(), 10, 1);"
            "ALTER TABLE plant.renamed RENAME TO plant.other; INSERT INTO plant.other VALUES (now(), 20, 2);"
            "INSERT INTO plant.forecast VALUES ('2100-01-01', 30, 1);"
            f"CREATE TS DATABASE yard; CREATE TABLE yard.meters {TABLE}; INSERT INTO yard.meters VALUES (now(), 40, 1)"
        )
        tables = ("plant.measurements", "plant.replaced", "plant.other", "plant.forecast", "yard.meters")

        def read_all_rows():
            rows = {table: plant.sql(f"SELECT * FROM {table}") for table in tables[1:]}
            measurements = sorted(
                map(str, plant.query("SELECT ts, temperature, humidity, device, hall, floor FROM measurements"))
            )
            return measurements, {table: sorted(map(json.dumps, each)) for table, each in rows.items()}

        newer = read_all_rows()
        assert len(newer[0]) == len(history) + 1
        output = plant.play("upgrade", **ROLL_BACK)
        assert place.images(NAME) == [OLD] * 3
        assert "not restored" not in output
        assert read_all_rows() == newer
        for user in ("app", "ann", "writer"):
            assert plant.query("SELECT 1", user) == [(1,)]
        assert [stream["status"] for stream in plant.sql("SHOW STREAMS")] == ["Enable"]
        assert "changed=0" in plant.play("deploy")
