# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the services of the cloud beside its tests."""

import json
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from tests.e2e.cloud.balancer import assign_load_balancers
from tests.e2e.cloud.machines import Machines
from tests.e2e.cloud.restricted_v2 import enforce_restricted_v2
from tests.e2e.cloud.zonal_disks import CLASS, provide_zonal_disks
from tests.support.kind.kindlab import kubectl, temporary_place


@contextmanager
def every_ten_seconds(work):
    ended = threading.Event()

    def repeat():
        while not ended.wait(10):
            work()

    with ThreadPoolExecutor() as threads:
        loop = threads.submit(repeat)
        try:
            yield
        finally:
            ended.set()
            loop.result()


@pytest.fixture(scope="session")
def machines():
    dns = {"spec": {"template": {"spec": {"nodeSelector": {"node-role.kubernetes.io/control-plane": ""}}}}}
    kubectl("-n", "kube-system", "patch", "deployment", "coredns", f"--patch={json.dumps(dns)}")
    kubectl("-n", "kube-system", "rollout", "status", "deployment/coredns", seconds=300)
    workers = Machines()
    with (
        provide_zonal_disks(),
        enforce_restricted_v2(),
        every_ten_seconds(workers.scale_up),
        every_ten_seconds(assign_load_balancers),
    ):
        yield workers
    workers.keep_only(6)


@pytest.fixture
def place(machines, tmp_path):
    with temporary_place(tmp_path, options={"local_path": None, "storage_class": CLASS}) as mine:
        yield mine
