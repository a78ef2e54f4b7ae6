# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Looks at the disks from inside the database pods. Pods that cannot tell are left out of each result."""

from __future__ import annotations

import re
import typing as t

from ..._engine.durability import Mode
from ..state.power_failure import Mount, resolve_mode, warn_of_mounts
from .context import Context
from .pod_scripts import run_in_each_pod

# In each script, $1 is the directory of the store.
# This prints the mount, the kernel's release, and the options of ext4. The mount omits those that the file system itself
# has as defaults (tune2fs -o). /proc/fs has all, under the kernel's name of the device, such as dm-0.
READ_MOUNT = """
mount=$(grep -F " $1 " /proc/self/mounts | tail -n 1); [ -n "$mount" ] || exit
echo "$mount"; echo "$(cat /proc/sys/kernel/osrelease)"
number=$(grep -F " $1 " /proc/self/mountinfo | tail -n 1 | cut -d " " -f 3)
device=$(readlink "/sys/dev/block/$number") || device=${mount%% *}
cat "/proc/fs/ext4/${device##*/}/options"
"""
# Four files at once, like the four logs of a node. Each is unlinked first, so that a killed script leaves none.
_SYNC_COUNT = 50
MEASURE_SYNC = (
    'for log in 1 2 3 4; do f="$1/kaiwudb-sync-test.$log"; '
    f'{{ rm "$f"; LC_ALL=C dd if=/dev/zero bs=4k count={_SYNC_COUNT} oflag=dsync of=/dev/fd/3; }} 3>"$f" 2>&1 & done; wait'
)
# A thread in the state D waits for the disk.
_COUNT_WAITING_THREADS = "for i in $(seq 20); do cat /proc/1/task/*/stat | grep -c ') D '; sleep 0.05; done"
_COUNT_MEMORY_MAPS = "cat /proc/sys/vm/max_map_count; wc -l < /proc/1/maps"


def read_mounts(ctx: Context, pods: t.Iterable[str]) -> dict[str, Mount]:
    """Return how the store of each pod is mounted."""
    outputs = run_in_each_pod(ctx, pods, READ_MOUNT)
    return {pod: mount for pod, output in outputs.items() if (mount := parse_mount(output))}


def parse_mount(output: str) -> Mount | None:
    first_line, *lines = output.split("\n")
    fields = first_line.split()
    if len(fields) < 4:
        return None
    return Mount(fields[2], (*fields[3].split(","), *lines[1:]), kernel=lines[0] if lines else "")


def read_mount_warnings(ctx: Context) -> list[str]:
    """Read the mounts of the ready pods, and return a warning for each kind that endangers the stores."""
    return warn_of_mounts(ctx.spec.name, read_mounts(ctx, ctx.observed.ready_pods))


def read_mounts_for_journal(ctx: Context) -> dict[str, Mount]:
    """Return the mounts of the ready pods if the durability depends on them; otherwise {}."""
    is_journal = resolve_mode(ctx.spec.durability, ctx.observed.journal) is Mode.JOURNAL
    return read_mounts(ctx, ctx.observed.ready_pods) if is_journal else {}


def measure_sync_seconds(ctx: Context) -> float | None:
    """Return how long a sync takes on the slowest volume."""
    return parse_sync_seconds("\n".join(run_in_each_pod(ctx, ctx.observed.ready_pods, MEASURE_SYNC).values()))


def parse_sync_seconds(output: str) -> float | None:
    times = re.findall(rf"(?m)^{_SYNC_COUNT * 4096} bytes .*copied, ([\d.e-]+) s", output)
    return max(map(float, times)) / _SYNC_COUNT if times else None


def measure_waiting_shares(ctx: Context) -> dict[str, float]:
    """Return for each pod the share of one second in which its database waits for the disk."""
    outputs = run_in_each_pod(ctx, ctx.observed.ready_pods, _COUNT_WAITING_THREADS)
    samples = {pod: output.split() for pod, output in outputs.items()}
    return {pod: 1 - counts.count("0") / len(counts) for pod, counts in samples.items()}


def count_memory_maps(ctx: Context, pod: str) -> tuple[int, int] | None:
    """Return how many files the database may map into its memory, and how many it has mapped."""
    found = re.fullmatch(r"(\d+)\s+(\d+)", run_in_each_pod(ctx, [pod], _COUNT_MEMORY_MAPS).get(pod, ""))
    return (int(found[1]), int(found[2])) if found else None
