# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The images of the database that tests use. KAIWUDB_IMAGE is enough to choose the real one."""

from __future__ import annotations

import os
import pty
import select
import subprocess
import time
from collections.abc import Sequence

VARIABLES = ("KAIWUDB_IMAGE", "KAIWUDB_UPGRADE_IMAGE")  # the database, and the version to which tests upgrade it
PRODUCT = ("kwdb/kwdb:3.2.1", "kwdb/kwdb:3.2.2")
STAND_IN = ("kwdb-standin:3.2.1", "kwdb-standin:3.2.2")  # like the product's, these two fail to run together
ROLLING_STAND_IN = ("kwdb-standin:3.2.90", "kwdb-standin:3.2.91")  # invented releases that can, and can be undone
SECOND_NAME = "kwdb-again:"  # tests upgrade the newest release to itself, under this name
ANSWER, STANDSTILL, WHOLE = 10, 60, 1800  # timeouts in seconds: first answer, no progress, whole pull


def is_real() -> bool:
    return "-standin:" not in list_images()[0]


def list_images(stand_in: Sequence[str] = ROLLING_STAND_IN) -> tuple[str, str]:
    """Return the image under test, and the one to which tests upgrade it."""
    image = os.environ.get("KAIWUDB_IMAGE") or stand_in[0]
    repository, _colon, tag = image.rpartition(":")
    if tag == "3.2.1":
        successor = f"{repository}:3.2.2"
    elif "-standin:" in image:
        successor = ROLLING_STAND_IN[1]
    else:
        successor = SECOND_NAME + tag
    return image, os.environ.get("KAIWUDB_UPGRADE_IMAGE") or successor


def list_pair() -> list[str]:
    """Return the two releases that fail to run together, from the repository of the image under test."""
    return [f"{list_images()[0].rpartition(':')[0]}:{tag}" for tag in ("3.2.1", "3.2.2")]


def choose() -> str:
    """Set the variables for a demo: to the real images if they can be had. Return a text that says what runs and why."""
    images, why = PRODUCT, ""
    if not os.environ.get("KAIWUDB_IMAGE") and (missing := next((image for image in PRODUCT if not have(image)), None)):
        images, why = STAND_IN, f"\n{missing} is not in the local Docker, and no registry serves it."
    os.environ.update(zip(VARIABLES, list_images(images), strict=True))
    return describe() + why


def describe() -> str:
    """Return a sentence that says whether the chosen images have the real database."""
    images = " → ".join(list_images())
    if is_real():
        return f"The database is REAL ({images})."
    return f"The database is SIMULATED ({images}). Kubernetes and the playbooks are real."


def have(image: str) -> bool:
    """Return whether Docker has the image or can pull it.

    Give up if a registry does not answer quickly or a pull stops.
    """
    try:
        if subprocess.run(["docker", "image", "inspect", image], capture_output=True, check=False).returncode == 0:
            return True
        # Let Docker pull the image, because it knows its mirrors and its proxy. Its first output means that the registry
        # has the image. On a terminal it also shows the progress.
        screen, terminal = pty.openpty()
        pull = subprocess.Popen(["docker", "pull", image], stdin=subprocess.DEVNULL, stdout=terminal, stderr=terminal)
    except FileNotFoundError:
        return False
    os.close(terminal)
    began = told = time.monotonic()
    patience = ANSWER
    try:
        while time.monotonic() < began + WHOLE and select.select([screen], [], [], patience)[0]:
            os.read(screen, 65536)
            patience = STANDSTILL
            if time.monotonic() > told + 20:
                told = time.monotonic()
                print(f"pulling {image}: {told - began:.0f} s", flush=True)
    except OSError:  # the terminal is closed: the pull has ended
        return pull.wait() == 0
    finally:
        pull.kill()
        pull.wait()
        os.close(screen)
    return False
