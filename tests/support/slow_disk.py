# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Disks that take 2 ms for each flush, like many real ones. They need root, FUSE and loop devices."""

import os
import subprocess
import tempfile
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tests import REPO
from tests.lab.runner import programs
from tests.support.local_cluster import until

FLUSH_DELAY = "2ms"
PROGRAM = REPO / ".lab" / "bin" / "slow-disk"


def _run(*argv, **options):
    return subprocess.check_output(list(map(str, argv)), text=True, **options).strip()


@contextmanager
def slow_disk():
    """Yield the path of a block device with an empty ext4."""
    programs.install(["go"])
    source = REPO / "tests" / "lab" / "slow_disk"
    _run("go", "build", "-trimpath", "-o", PROGRAM, ".", cwd=source, env={**os.environ, "CGO_ENABLED": "0"})
    with ExitStack() as stack:
        fast, slow = (Path(stack.enter_context(tempfile.TemporaryDirectory())) for _disk in range(2))
        _run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0", fast / "disk", "16G")
        server = stack.enter_context(subprocess.Popen([PROGRAM, fast, slow, FLUSH_DELAY]))
        stack.callback(server.terminate)
        until("the slow disk is mounted", slow.is_mount, 20, 0.05)
        stack.callback(_run, "umount", "--lazy", slow)
        device = _run("losetup", "--find", "--show", slow / "disk")
        stack.callback(_run, "losetup", "--detach", device)
        yield device


@contextmanager
def slow_directory(path, mount_options):
    """Mount a slow disk at this path."""
    path.mkdir(parents=True, exist_ok=True)
    with slow_disk() as device:
        _run("mount", "-o", mount_options, device, path)
        try:
            yield path
        finally:
            _run("umount", path)
