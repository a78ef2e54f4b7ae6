# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Chooses the database images for demos and scenarios: the real ones if they can be pulled, otherwise the stand-in's."""

from __future__ import annotations

import os
import pty
import select
import subprocess
import time

VARIABLES = ("KAIWUDB_IMAGE", "KAIWUDB_UPGRADE_IMAGE")  # the database, and the version to which tests upgrade it
PRODUCT = ("kwdb/kwdb:3.2.1", "kwdb/kwdb:3.2.2")
STAND_IN = ("kwdb-standin:3.2.1", "kwdb-standin:3.2.2")  # like the product's, these two fail to run together
ROLLING_STAND_IN = ("kwdb-standin:3.2.90", "kwdb-standin:3.2.91")  # invented releases that can, and can be undone
ANSWER, STANDSTILL, WHOLE = 10, 60, 1800  # timeouts in seconds: first answer, no progress, whole pull


def choose() -> str:
    """Set the variables for the images if they are not set. Return a text that says what runs and why."""
    images, why = PRODUCT, ""
    is_named = all(os.environ.get(name) for name in VARIABLES)
    if not is_named and (missing := next((image for image in PRODUCT if not have(image)), None)):
        images, why = STAND_IN, f"\n{missing} is not in the local Docker, and no registry serves it."
    for name, image in zip(VARIABLES, images, strict=True):
        os.environ[name] = os.environ.get(name) or image
    return describe() + why


def describe() -> str:
    """Return a sentence that says whether the chosen images have the real database."""
    images = " → ".join(os.environ[name] for name in VARIABLES)
    if "-standin:" in images:
        return f"The database is SIMULATED ({images}). Kubernetes and the playbooks are real."
    return f"The database is REAL ({images})."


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
