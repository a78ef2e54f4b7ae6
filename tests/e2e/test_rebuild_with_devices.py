# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Everything is lost while devices write through Telegraf, which nobody touches. It needs the real database.

The backups are scheduled ones, in a real S3 server. Each test continues where the last one ended.
"""

import os
import re
import shutil
import subprocess
from contextlib import ExitStack
from urllib.request import urlopen

import psycopg
import pytest

from tests.support.background import output_of
from tests.support.backup.bucket import served
from tests.support.gateway import Gateway
from tests.support.kind.controller_image import build_python_image
from tests.support.kind.kindlab import INFO, until, workers
from tests.support.kind.plant import EXAMPLES, NAME, Plant

BROKER = ("127.0.0.1", 28184)
HOURS = 120
STREAM = {
    "name": "hourly",
    "table": "plant.hourly",
    "query": "SELECT first(ts) AS ts, last(ts) AS until, count(*) AS n, device AS device FROM plant.measurements"
    " GROUP BY device, time_bucket(ts, '1h')",
}
MADE_BY_HAND = """
CREATE TABLE plant.hourly (ts TIMESTAMPTZ NOT NULL, until TIMESTAMPTZ, n INT8)
  TAGS (device VARCHAR(64) NOT NULL) PRIMARY TAGS (device);
CREATE DATABASE shop;
CREATE TABLE shop.pumps (id INT PRIMARY KEY);
INSERT INTO shop.pumps VALUES (1), (2);
CREATE USER ann WITH PASSWORD 'typed-by-hand-1';
GRANT SELECT ON shop.pumps TO ann;
ALTER DATABASE shop CONFIGURE ZONE USING gc.ttlseconds = 123456
"""

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("rebuilds", "series"),
    pytest.mark.part("rebuild-devices"),
    pytest.mark.needs("real", "busybox", "psql", "mosquitto", "telegraf", "versitygw"),
]


@pytest.fixture(scope="module")
def plant(place, tmp_path_factory):
    build_python_image("python:3.13", tmp_path_factory.mktemp("image") / "root")
    template = "--format={{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}"
    this_machine = output_of("docker", "inspect", template, min(workers())).strip()
    with served(tmp_path_factory.mktemp("bucket"), host=this_machine) as bucket:
        plant = Plant(place, backup_location=bucket.pop("location"), **bucket)
        plant.play("deploy")
        plant.create_table()
        plant.sql(MADE_BY_HAND)
        plant.hand_out_logins()
        plant.passwords["ann"] = "typed-by-hand-1"
        yield plant


@pytest.fixture(scope="module")
def history(plant):
    return sorted(plant.write_history(range(HOURS)))


@pytest.fixture(scope="module")
def gateway(plant, tmp_path_factory):
    """Run Mosquitto and Telegraf with the example's settings, and yield ten devices that do not send yet."""
    folder = tmp_path_factory.mktemp("telegraf")
    broker = f"listener {BROKER[1]} {BROKER[0]}\nallow_anonymous true\nmax_inflight_messages 65000\n"
    (folder / "mosquitto.conf").write_text(broker)
    (folder / "telegraf.conf").write_text((EXAMPLES / "telegraf.conf").read_text().partition("# HTTP, at ")[0])
    shutil.copy(EXAMPLES / "store.sql", folder)
    environment = os.environ | {
        "PGHOST": plant.host, "PGPORT": str(plant.port), "PGDATABASE": NAME, "PGUSER": "writer",
        "PGPASSWORD": plant.passwords["writer"], "PGSSLMODE": "verify-full", "PGSSLROOTCERT": str(plant.ca_file),
        "MQTT_SERVER": f"tcp://{BROKER[0]}:{BROKER[1]}",
    }  # fmt: skip
    with ExitStack() as stack:

        def start(program, option, ready):
            log = folder / f"{program}.log"
            output = stack.enter_context(log.open("w"))
            process = subprocess.Popen([program, option, f"{program}.conf"], cwd=folder, env=environment, stderr=output)
            stack.enter_context(process)
            stack.callback(process.kill)
            until(f"{program} is ready", lambda: ready in log.read_text(), 60)

        start("mosquitto", "-c", "running")
        start("telegraf", "--config", "Connected")
        devices = Gateway(BROKER, "gateway", range(10))
        stack.callback(devices.stopped.set)
        yield devices


def await_backup(place):
    until("the backup has ended", lambda: place.get("job", "plant-backups-now")["status"].get("conditions"), 400, 2)
    return place.good(NAME, module=INFO).data["backup"]["last"]


def test_scheduled_backups_follow_a_new_password_at_once(plant, history, gateway, place):
    plant.options |= {"backup_schedule": "0 3 1 1 *", "streams": [STREAM]}
    plant.play("deploy")
    first = await_backup(place)
    plant.passwords["app"] = "changed-after-the-first-backup"
    place.patch("secret", "plant-app", {"stringData": {"password": plant.passwords["app"]}})
    plant.play("deploy")
    assert await_backup(place)["identity"] != first["identity"]
    assert "clients need no change" in plant.play("status")


def test_devices_write_before_the_history_is_back(plant, gateway, place):
    plant.lose_everything()
    gateway.start()
    with plant.playing("rebuild", backup_parallel=1) as run:
        until("some of the history is back", lambda: plant.read_record().get("reaches") or not run.running, 400, 0.5)
        assert run.running, run.wait(1).output
    place.release_lock(NAME)
    assert "of the history is loaded, all values back to" in plant.play("status")
    until("Telegraf writes", lambda: plant.query("SELECT ts FROM measurements WHERE device = 'device-1'"), 180, 1)


def test_live_page_says_how_far_back_the_data_reaches(plant):
    expected = f"all values back to {plant.read_record()['reaches']}"
    with plant.playing("ui", ui_seconds=120) as run:
        url = until("the page is served", lambda: re.search(r"http://127\.0\.0\.1\S+", run.output))[0]
        until(expected, lambda: expected in urlopen(url + NAME, timeout=10).read().decode(), 60, 1)


def test_recorded_time_is_true_and_nothing_takes_the_half_for_the_whole(plant, history, place):
    reaches = plant.read_record()["reaches"]
    [(count,)] = plant.query(f"SELECT count(*) FROM measurements WHERE hall = 'north' AND ts >= '{reaches}'")
    assert count == sum(f"{row[0]:%FT%TZ}" >= reaches for row in history) < len(history)
    assert "is being rebuilt" in plant.play("backup", fails=True)
    assert "wait for playbook rebuild" in plant.play("deploy")
    assert place.get("cronjob") == []
    assert plant.sql("SHOW STREAMS") == []


def test_next_run_brings_back_every_value_but_keeps_a_correction(plant, history):
    time, _temperature, _pressure, device, hall = history[0]
    assert plant.query(f"SELECT ts FROM measurements WHERE ts = '{time}'") == []
    assert plant.try_to_write(f"'{time}', -1, '{device}'")
    assert "not restored" not in plant.play("rebuild")
    with plant.connect() as connection:
        connection.execute("SET extra_float_digits = 3")
        found = connection.execute("SELECT * FROM measurements WHERE hall = 'north'").fetchall()
    assert len(found) == len(history)
    assert not set(found) ^ {(time, -1, None, device, hall), *history[1:]}


def test_telegraf_has_stored_every_value_since_the_loss(plant, gateway):
    gateway.stopped.set()
    gateway.join(60)
    sent = {(f"device-{device}", reading + 1) for device in gateway.devices for reading in range(gateway.readings)}
    query = "SELECT device, temperature FROM measurements WHERE hall != 'north'"
    until(f"all {len(sent)} values are stored", lambda: set(plant.query(query)) == sent, 120, 2)


def test_users_grants_settings_zones_streams_and_schedule_are_back(plant, history, place):
    assert plant.query("SELECT id FROM shop.pumps ORDER BY id", "ann") == [(1,), (2,)]
    assert plant.query("SELECT 1", "app") == [(1,)]
    with pytest.raises(psycopg.OperationalError):
        psycopg.connect(
            host=plant.host, port=plant.port, user="app", password=plant.passwords["app"], sslmode="disable"
        )
    assert "123456" in str(plant.sql("SHOW ZONE CONFIGURATION FOR DATABASE shop"))
    assert [stream["status"] for stream in plant.sql("SHOW STREAMS")] == ["Enable"]
    assert await_backup(place)["rows"] > len(history)
    assert "changed=0" in plant.play("deploy")
