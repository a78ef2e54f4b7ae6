# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Starts a real S3 server, versitygw, if it is in PATH. `make e2e` builds it."""

from __future__ import annotations

import shutil
import subprocess
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.support.local_cluster import reserve_port, until

KEYS = {"s3_access_key": "lab", "s3_secret_key": "lab-secret"}


@contextmanager
def served(root: Path, *more: str, host: str = "127.0.0.1", **options: str) -> Iterator[dict[str, str]]:
    """Start an S3 server, and yield the options for its bucket `lab`.

    By default the buckets are the directories in `root`. `more` are other arguments for the server.
    `host` is the address of this machine at which it listens.
    """
    program = shutil.which("versitygw")
    if not program:
        pytest.skip("versitygw is not on the PATH")
    pytest.importorskip("boto3")
    if not more:
        (root / "lab").mkdir()
        more = ("posix", str(root))
    with reserve_port() as held:
        address = f"{host}:{held.getsockname()[1]}"
        arguments = [program, "--port", address, "--access", "lab", "--secret", "lab-secret", *more]
        with subprocess.Popen(arguments, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
            try:
                until("the S3 server answers", lambda: _is_answering(address), 30)
                yield {"location": "s3://lab/backups", "s3_endpoint": f"http://{address}", **KEYS, **options}
            finally:
                server.terminate()


def _is_answering(address: str) -> bool:
    try:
        urllib.request.urlopen(f"http://{address}/", timeout=2).close()
    except urllib.error.HTTPError:
        return True  # the server refuses requests without a key
    except OSError:
        return False
    return True
