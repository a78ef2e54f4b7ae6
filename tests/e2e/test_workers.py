# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Workers save and load time series inside Kubernetes. The tests share one cluster, which the last one deletes."""

import ipaddress
import re
import threading
from contextlib import ExitStack, contextmanager
from unittest.mock import patch

import pytest

from tests.support.backup.company_bucket import CompanyBucket
from tests.support.kind.controller_image import build_python_image
from tests.support.kind.kindlab import find_own_address, kubectl, until
from tests.support.kind.lostnodes import stopped_worker
from tests.support.kind.plant import JOB, NAME, Plant, has_job_succeeded, list_workers

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.independent,
    pytest.mark.subjects("workers", "restores", "backups"),
    pytest.mark.part("workers"),
    pytest.mark.needs("busybox", "psql", "versitygw"),
]
IMAGE = "python:3.13"
HOURS = 4


@pytest.fixture(scope="module")
def bucket():
    return CompanyBucket()


@pytest.fixture(scope="module")
def plant(place, bucket):
    build_python_image(IMAGE, place.home / "root")
    address = find_own_address()
    with bucket.served(address) as options:
        location = options.pop("location")
        clients = [{"ipBlock": {"cidr": str(ipaddress.ip_network(f"{address}/16", strict=False))}}]  # no pods
        plant = Plant(
            place,
            single_node=True,
            backup_location=location,
            sql_clients=clients,
            tolerations=[{"operator": "Exists", "effect": "NoExecute"}],  # workers must leave a dead machine anyway
            **options,
        )
        plant.play("deploy")
        plant.create_table()
        plant.hand_out_logins()
        for hour in reversed(range(HOURS)):  # each backup adds parts
            plant.write_history([hour])
            plant.play("backup")
        plant.rows = read_rows(plant, NAME)
        yield plant


def read_rows(plant, database):
    return plant.sql(f"SELECT count(*), sum(temperature::DECIMAL) FROM {database}.measurements")


def choose_needed_file(bucket):
    return min(name for name in bucket.files if name.endswith(".csv.gz") and "more/" not in name)


def test_backup_goes_on_without_its_playbook_and_after_the_loss_of_a_worker(plant, place):
    asked = {"backup_workers": 2, "backup_reread": True, "backup_location": f"{plant.options['backup_location']}/more"}
    with plant.playing("backup", "-vvv", **asked):
        first, *_others = until("a worker exists", lambda: list_workers(place), 180, 0.2)
    place.kubectl("delete", "pod", first["metadata"]["name"], "--now", "--wait=false")
    until("the Job has ended", lambda: has_job_succeeded(place), 300, 1)
    assert " s3 GetObject " in place.kubectl("logs", "--selector=app.kubernetes.io/component=worker", "--tail=-1")
    assert "is saved; playbook backup has to do the rest" in plant.play("status")
    said = plant.play("backup", **asked)
    assert "the workers of an earlier run" in said
    assert "moves the rows with 2 workers" in said
    assert "moves rows itself" not in said
    assert place.get("job", JOB) is None
    plant.play("restore", restore_databases={NAME: "saved"}, backup_location=asked["backup_location"])
    assert read_rows(plant, "saved") == plant.rows


def test_drill_proves_a_sample_within_its_time(plant, place):
    said = plant.play("verify_backup", verify_namespace=place.namespace, verify_time_limit="1s")
    assert re.search(r"and a sample of [1-9]\d* of 24000 rows", said)
    assert "a sample" in plant.play("backups")
    assert place.get("statefulset", f"{NAME}-verify") is None


def test_drill_continues_what_the_workers_of_a_killed_run_have_loaded(plant, place):
    asked = {"verify_namespace": place.namespace, "restore_workers": 2}
    with plant.playing("verify_backup", **asked):
        until("a worker exists", lambda: list_workers(place), 300, 0.2)
    place.release_lock(f"{NAME}-verify")
    plant.play("backup")
    said = plant.play("verify_backup", **asked)
    assert "continuing the interrupted verification" in said
    assert "the workers of an earlier run" in said
    assert "24000 rows, same as in the backup" in said
    assert place.get("statefulset", f"{NAME}-verify") is None


def test_restore_goes_on_without_its_playbook_and_after_the_loss_of_a_worker(plant, place):
    asked = {"restore_databases": {NAME: "copy"}, "restore_workers": 2}
    with plant.playing("restore", **asked):
        first, *_others = until("a worker exists", lambda: list_workers(place), 180, 0.2)
    assert place.get("networkpolicy", JOB)
    place.kubectl("delete", "pod", first["metadata"]["name"], "--now", "--wait=false")
    until("the Job has ended", lambda: has_job_succeeded(place), 300, 1)
    assert "2 of 2 shares" in plant.play("status")
    said = plant.play("restore", **asked)
    assert "the workers of an earlier run" in said
    assert "moves rows itself" not in said
    assert read_rows(plant, "copy") == plant.rows
    assert [place.get(kind, JOB) for kind in ("job", "secret", "configmap", "networkpolicy")] == [None] * 4


def test_lost_file_is_refused_before_anything_is_created(plant, bucket):
    name = choose_needed_file(bucket)
    content = bucket.files.pop(name)
    assert "Nothing was changed" in plant.play(
        "restore", fails=True, restore_databases={NAME: "never"}, restore_workers=2
    )
    bucket.files[name] = content


def test_changed_file_fails_its_share_and_the_run_names_it(plant, bucket):
    name = choose_needed_file(bucket)
    content = bucket.files[name]
    bucket.files[name] = content[::-1]
    asked = {"restore_databases": {NAME: "mended"}, "restore_workers": 2}
    assert name.rpartition("/")[2] in plant.play("restore", fails=True, **asked)
    bucket.files[name] = content
    assert "moves rows itself" not in plant.play("restore", **asked)
    assert read_rows(plant, "mended") == plant.rows


def test_run_loads_the_rows_itself_if_a_quota_forbids_the_job(plant, place):
    place.kubectl("create", "quota", "no-jobs", "--hard=count/jobs.batch=0")
    said = plant.play("restore", restore_databases={NAME: "alone"}, restore_workers=2)
    place.kubectl("delete", "quota", "no-jobs")
    assert "moves rows itself" in said
    assert read_rows(plant, "alone") == plant.rows


@contextmanager
def hold_back_rows(bucket):
    """Let pods that read files with rows wait until the end of the block."""
    released = threading.Event()

    def wait(name):
        if re.search(r"/\d{14}\.\w+\.csv\.gz", name):
            released.wait(600)

    try:
        with patch.object(bucket, "before_request_of_pod", wait):
            yield
    finally:
        released.set()


def wait_for_two_workers(place):
    def list_phases():  # a readiness gate keeps workers from ever being ready
        return [pod["status"]["phase"] for pod in list_workers(place)]

    until("two workers run", lambda: list_phases().count("Running") == 2, 300, 1)
    return list_workers(place)


@pytest.mark.needs("alone", "docker")
def test_share_of_a_worker_on_a_dead_machine_is_taken_over(plant, place, bucket):
    with ExitStack() as stack:
        with hold_back_rows(bucket):
            run = stack.enter_context(plant.playing("restore", restore_databases={NAME: "taken"}, restore_workers=2))
            machines = {pod["spec"]["nodeName"] for pod in wait_for_two_workers(place)}
            stack.enter_context(stopped_worker(max(machines - {place.kube_node_of_volume(NAME, 0)})))
        until("the restore has ended", lambda: not run.running, 800, 1)  # Kubernetes evicts after five minutes
        assert "failed=0" in run.output
        assert "moves rows itself" not in run.output
        assert read_rows(plant, "taken") == plant.rows
        assert not list_workers(place)


def test_workers_without_their_image_are_given_up_within_a_minute(plant, place):
    plant.play("deploy", backup_image="localhost:1/python:3.13")  # no server listens there
    with plant.playing("restore", restore_databases={NAME: "no_image"}, restore_workers=2) as run:
        until("a worker exists", lambda: list_workers(place), 180, 1)
        until("the workers are given up", lambda: not list_workers(place), 60, 1)
        until("the restore has ended", lambda: not run.running, 400, 1)
        assert "Set kaiwudb_backup_image" in run.output
    plant.play("deploy", backup_image=IMAGE)
    assert read_rows(plant, "no_image") == plant.rows


def test_history_of_a_rebuild_loads_without_the_lock(plant, place):
    plant.lose_everything()
    with plant.playing("rebuild", restore_workers=2):
        until("a worker exists", lambda: list_workers(place), 400, 0.2)
        assert not ((place.get("lease", "plant-lock") or {}).get("spec") or {}).get("holderIdentity")
    assert plant.try_to_write("'2126-01-01 00:00:00', 0, 'pump'")
    until("the Job has ended", lambda: has_job_succeeded(place), 300, 1)
    assert "playbook rebuild has to do the rest" in plant.play("status")
    assert "moves rows itself" not in plant.play("rebuild", restore_workers=2)
    plant.sql(f"DELETE FROM {NAME}.measurements WHERE device = 'pump'")
    assert read_rows(plant, NAME) == plant.rows
    assert plant.read_record()["percent"] == 100


def test_namespace_can_be_deleted_while_workers_run(plant, place, bucket):
    with hold_back_rows(bucket):
        with plant.playing("restore", restore_databases={NAME: "deleted"}, restore_workers=2):
            wait_for_two_workers(place)
        place.kubectl("delete", "pod", f"{NAME}-0", "--grace-period=1", "--wait=false")
        kubectl("delete", "namespace", place.namespace, "--timeout=180s", seconds=200)
