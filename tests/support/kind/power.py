# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Power failures of the workers: all that the database has not synced is lost, which killing it would leave in the page cache.

The volumes of each worker are on an ext4 file system of their own. A failure stops the processes, shuts the file system
down without a flush (as xfstests do), kills the processes, and mounts what is left.
"""

import itertools
import random
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from datetime import datetime, timedelta, timezone

import psycopg

from tests.support.background import in_background
from tests.support.kind.kindlab import on_node, workers

# $1 is the directory of the volumes.
_MOUNT = (
    'mkdir -p "$1"; [ -e "$1.img" ] || { truncate -s 4G "$1.img"; mkfs.ext4 -q "$1.img"; }; mount -o loop "$1.img" "$1"'
)
_UNMOUNT = """
device=$(findmnt -n -o SOURCE "$1")
pids=$(grep -ls " $device " /proc/[0-9]*/mountinfo | cut -d/ -f3)
pids=$(for pid in $pids; do grep -qs cri-containerd- /proc/$pid/cgroup && echo $pid; done)
kill -STOP $pids
perl -e 'open(D, "<", $ARGV[0]) and ioctl(D, 0x8004587d, $flag = pack("L", 2)) or die $!' "$1" || exit
kill -KILL $pids
for mount in $(findmnt -n -o TARGET -S "$device"); do umount -l "$mount"; done
while [ -n "$(losetup -j "$1.img")" ]; do sleep 0.1; done
"""


def _run_on_all(machines, *argv, check=True):
    with ThreadPoolExecutor(len(machines)) as pool:
        list(pool.map(lambda machine: on_node(machine, *argv, check=check), machines))


@contextmanager
def disks_for_volumes(path):
    """Mount an empty file system at this path of every worker."""
    _run_on_all(workers(), "sh", "-ec", _MOUNT, "sh", path)
    try:
        yield
    finally:
        _run_on_all(workers(), "sh", "-c", 'umount -l "$1"; rm -rf "$1" "$1.img"', "sh", path, check=False)


@contextmanager
def without_power(machines, path):
    """Cut the power of these workers for the block. Afterwards only their kubelets start the pods again."""
    _run_on_all(machines, "systemctl", "stop", "kubelet")
    try:
        _run_on_all(machines, "sh", "-c", _UNMOUNT, "sh", path)
        yield
        _run_on_all(machines, "sh", "-ec", _MOUNT, "sh", path)
    finally:
        _run_on_all(machines, "systemctl", "start", "kubelet")


class Writers:
    """Three gateways, each of which writes a row for 20 random devices five times a second, and never retries."""

    def __init__(self, plant, seed, devices=100):
        self.plant, self.seed, self.devices = plant, seed, devices
        self.acknowledged = set()
        self._numbers = itertools.count()
        self._start = datetime.now(timezone.utc).replace(microsecond=0)

    def write(self, connection, devices):
        number = next(self._numbers)
        rows = [(self._start + timedelta(milliseconds=number), number + 0.5, f"device-{device}") for device in devices]
        values = ", ".join(str((str(row[0]), *row[1:])) for row in rows)
        connection.execute(f"INSERT INTO measurements (ts, temperature, device) VALUES {values}")
        self.acknowledged.update(rows)

    def writing(self):
        def run_gateway(over):
            chance = random.Random(f"{self.seed} {next(self._numbers)}")
            while not over.wait(0.2):
                with suppress(psycopg.Error), self.plant.connect() as connection:
                    while not over.wait(0.2):
                        self.write(connection, chance.sample(range(self.devices), 20))

        return in_background(*[run_gateway] * 3)

    def count_lost_rows(self):
        """Return how many acknowledged rows are missing or have another value."""
        expected = set(self.acknowledged)
        return len(expected - set(self.plant.query("SELECT ts, temperature, device FROM measurements")))
