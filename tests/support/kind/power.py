# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Power failures of the workers: all that the database has not synced is lost, which killing it would leave in the page cache.

The volumes of each worker are on a slow disk of their own. A failure stops the processes, shuts the file system
down without a flush (as xfstests do), kills the processes, and mounts what is left.
"""

import itertools
import random
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from datetime import datetime, timedelta, timezone

import psycopg

from tests.support.background import in_background
from tests.support.kind.kindlab import on_node, workers
from tests.support.slow_disk import slow_disk

# $1 is the directory of the volumes, and $2 their device.
_UNMOUNT = """
device=$2
pids=$(grep -ls " $device " /proc/[0-9]*/mountinfo | cut -d/ -f3)
pids=$(for pid in $pids; do grep -qs cri-containerd- /proc/$pid/cgroup && echo $pid; done)
kill -STOP $pids
perl -e 'open(D, "<", $ARGV[0]) and ioctl(D, 0x8004587d, $flag = pack("L", 2)) or die $!' "$1" || exit
kill -KILL $pids
for mount in $(findmnt -n -o TARGET -S "$device"); do umount -l "$mount"; done
while [ -e "/proc/fs/ext4/${device#/dev/}" ]; do sleep 0.1; done
"""


class Disks:
    """The disks for the volumes of all workers."""

    def __init__(self, path, mount_options, devices):
        self.path, self.mount_options, self.devices = path, mount_options, devices

    def run(self, machines, script, check=True):
        def run_on(machine):
            return on_node(machine, "sh", "-c", script, "sh", self.path, self.devices[machine], check=check)

        with ThreadPoolExecutor(len(machines)) as pool:
            return list(pool.map(run_on, machines))

    def mount(self, machines):
        make_device = '[ -b "$2" ] || mknod "$2" b 7 "${2#/dev/loop}"'
        self.run(machines, f'{make_device}; mkdir -p "$1" && mount -o {self.mount_options} "$2" "$1"')

    @contextmanager
    def without_power(self, machines):
        """Cut the power of these workers for the block. Afterwards only their kubelets start the pods again."""
        self.run(machines, "systemctl stop kubelet")
        try:
            self.run(machines, _UNMOUNT)
            yield
            self.mount(machines)
        finally:
            self.run(machines, "systemctl start kubelet")


@contextmanager
def disks_for_volumes(path, mount_options):
    """Mount an empty file system at this path of every worker, and yield the disks."""
    with ExitStack() as stack:
        disks = Disks(path, mount_options, {machine: stack.enter_context(slow_disk()) for machine in workers()})
        stack.callback(disks.run, workers(), 'umount -l "$1"; rmdir "$1"', check=False)
        disks.mount(workers())
        yield disks


class Writers:
    """Three gateways, each of which writes a row for 20 random devices five times a second, and never retries."""

    def __init__(self, plant, seed, devices=100):
        self.plant, self.seed, self.devices = plant, seed, devices
        self.share_with_new_device = 0.0  # of the statements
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
                        devices = chance.sample(range(self.devices), 20)
                        if chance.random() < self.share_with_new_device:
                            devices.append(f"new-{next(self._numbers)}")
                        self.write(connection, devices)

        return in_background(*[run_gateway] * 3)

    def count_lost_rows(self):
        """Return how many acknowledged rows are missing or have another value."""
        expected = set(self.acknowledged)
        return len(expected - set(self.plant.query("SELECT ts, temperature, device FROM measurements")))
