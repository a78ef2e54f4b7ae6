# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""100 million values go through Jobs into a real S3 server and back, while devices write. It needs the real database.

Each test continues where the last one ended.
"""

import itertools
import os
from datetime import datetime, timedelta, timezone

import pytest

from tests.support.background import in_background, output_of
from tests.support.backup.bucket import served
from tests.support.kind.controller_image import build_python_image
from tests.support.kind.kindlab import until, workers
from tests.support.kind.plant import JOB, NAME, Plant, has_job_succeeded, list_workers

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("workers", "backups"),
    pytest.mark.part("large-backups"),
    pytest.mark.needs("real", "busybox", "psql", "versitygw"),
]
IMAGE = "python-psycopg:3.13"
DEVICES, COLUMNS, TIMES_PER_INSERT = 500, 40, 2500
TIMES = int(os.environ.get("BENCH_VALUES", "100_000_000")) // DEVICES // COLUMNS
START = datetime.now(timezone.utc).replace(microsecond=0) - timedelta(days=2)
VALUES = [tuple((number * column) % 9973 / 10 for column in range(1, COLUMNS + 1)) for number in range(9973)]


def choose_values(device, second):
    return VALUES[(device * 7 + second) % len(VALUES)]


@pytest.fixture(scope="module")
def plant(place, tmp_path_factory):
    build_python_image(IMAGE, tmp_path_factory.mktemp("image") / "root", "psycopg[binary]")
    template = "--format={{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}"
    this_machine = output_of("docker", "inspect", template, min(workers())).strip()
    with served(tmp_path_factory.mktemp("bucket"), host=this_machine) as bucket:
        options = {"backup_location": bucket.pop("location"), "backup_image": IMAGE, "durability": "fast"}
        plant = Plant(place, single_node=True, **options, **bucket)
        plant.play("deploy")
        plant.create_table()
        columns = ", ".join(f"v{number} FLOAT8" for number in range(COLUMNS))
        plant.sql(
            f"CREATE TABLE {NAME}.wide (ts TIMESTAMPTZ NOT NULL, {columns}) TAGS (device INT4 NOT NULL) PRIMARY TAGS (device)"
        )
        plant.hand_out_logins()
        write_history(plant)
        yield plant


def write_history(plant):
    times = [str(START + timedelta(seconds=second)) for second in range(TIMES)]
    texts = {values: ",".join(map(str, values)) for values in VALUES}
    with plant.connect() as connection:
        for first, device in itertools.product(range(0, TIMES, TIMES_PER_INSERT), range(DEVICES)):
            seconds = range(first, min(TIMES, first + TIMES_PER_INSERT))
            rows = (f"('{times[second]}',{texts[choose_values(device, second)]},{device})" for second in seconds)
            connection.execute(f"INSERT INTO wide VALUES {','.join(rows)}")


@pytest.fixture(scope="module")
def acknowledged(plant):
    """Let a device write a row each second, and yield their values so far."""
    values = []

    def write(over):
        with plant.connect() as connection:
            while not over.wait(1):
                connection.execute(
                    f"INSERT INTO measurements (ts, temperature, device) VALUES (now(), {len(values)}, 'pump')"
                )
                values.append(len(values))

    with in_background(write):
        yield values


def list_running_workers(place):
    return [pod for pod in list_workers(place) if pod["status"]["phase"] == "Running"]


def kill_playbook_and_worker(plant, place, playbook, **options):
    """Begin a run, and kill it while four workers run. Kill one of them, too, and wait until the others are done."""
    with plant.playing(playbook, **options):
        until("four workers run", lambda: len(list_running_workers(place)) == 4, 300, 1)
    print(plant.play("status"))
    place.kubectl("delete", "pod", list_running_workers(place)[-1]["metadata"]["name"], "--grace-period=1")
    until("the Job has ended", lambda: has_job_succeeded(place), 1500, 5)
    print(place.kubectl("logs", "--selector", f"job-name={JOB}", "--prefix", "--tail=3"))


def test_workers_save_everything(plant, place, acknowledged):
    kill_playbook_and_worker(plant, place, "backup")
    plant.before_backup = list(acknowledged)
    assert "moves rows itself" not in plant.play("backup")


def test_workers_restore_every_value(plant, place, acknowledged):
    kill_playbook_and_worker(plant, place, "restore", restore_databases={NAME: "copy"})
    assert "moves rows itself" not in plant.play("restore", restore_databases={NAME: "copy"})
    assert len(acknowledged) > len(plant.before_backup) > 0
    plant.sql("GRANT SELECT ON copy.* TO writer")
    pump = plant.query("SELECT temperature FROM copy.measurements WHERE device = 'pump'")
    assert {value for (value,) in pump} >= {*plant.before_backup}
    times = [START + timedelta(seconds=second) for second in range(TIMES)]
    with plant.connect() as connection:
        assert connection.execute("SELECT count(*) FROM copy.wide").fetchall() == [(DEVICES * TIMES,)]
        for device in range(DEVICES):
            rows = connection.execute(f"SELECT * FROM copy.wide WHERE device = {device}").fetchall()
            assert sorted(rows) == [(time, *choose_values(device, second), device) for second, time in enumerate(times)]
