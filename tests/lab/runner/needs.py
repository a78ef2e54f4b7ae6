# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Brings what the markers of tests ask for: a cluster, images and programs."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from pathlib import Path

from tests.lab.runner import csi, database, programs
from tests.lab.runner import workspace as ws
from tests.lab.runner.job import PASSED, Check, Job

LAB = ws.REPO / "tests" / "lab"
IMAGES = (
    *database.STAND_IN, *database.ROLLING_STAND_IN, "kwdb-standin:3.2.92-crash", "kwdb-standin:3.90.0", "bini-standin:release2.0",
)  # fmt: skip


def create_cluster(job: Job) -> None:
    """Create the cluster and load the images into it."""
    if job.run(ws.KIND / "up", seconds=2400):  # a busy machine may need a second attempt
        job.require("create the cluster", ws.KIND / "up", seconds=2400)
    load_images(job)


def make_images(job: Job, wanted: Sequence[str]) -> None:
    """Build the stand-in's images, and pull the others."""
    if ours := [image for image in wanted if image in IMAGES]:
        programs.install(["go"])
        job.require("build the stand-in's images", LAB / "engine" / "image" / "build.sh", *ours)
    for image in wanted:
        if image.startswith(database.SECOND_NAME):
            job.require("give the image a second name", "docker", "tag", database.list_images()[0], image)
        elif image not in IMAGES and not database.have(image):
            raise ws.StageError(f"no registry serves {image}; name an image of the database with KAIWUDB_IMAGE")


def load_images(job: Job, *wanted: str) -> None:
    """Load images into the nodes; by default all that tests need."""
    wanted = tuple(dict.fromkeys(wanted or (*database.list_images(), *IMAGES)))
    make_images(job, wanted)
    job.require("load the images", ws.KIND / "load", *wanted)
    job.checks.append(Check("the nodes have the images", PASSED))


def _build_go_program(source: Path, arguments: Sequence[str], job: Job, name: str) -> None:
    programs.install(["go"])
    argv = ["go", "build", "-trimpath", "-o", ws.BIN / name, *arguments]
    job.require(f"build {name}", *argv, cwd=source, env={"CGO_ENABLED": "0"}, seconds=2400)


def _build_flux_controller(job: Job, name: str) -> None:
    module, source = f"github.com/fluxcd/{name}", ws.LAB / "flux" / name
    download = json.loads(subprocess.check_output(["go", "mod", "download", "-json", f"{module}@v1.9.0"]))
    shutil.rmtree(source, ignore_errors=True)
    shutil.copytree(download["Dir"], source, copy_function=shutil.copyfile)
    # The module refers to its API in a subdirectory that only the repository has. Take the released API instead.
    job.require("use the released API", "go", "mod", "edit", f"-dropreplace={module}/api", cwd=source)
    _build_go_program(source, ["-mod=mod", "."], job, name)
    for file in source.glob("config/crd/bases/*.yaml"):
        shutil.copyfile(file, source.parent / file.name)


def _install_rulebook(job: Job, name: str) -> None:
    tool = ws.LAB / "venv-rulebook" / "bin"
    packages = ["ansible-rulebook~=1.3", f"ansible-core=={ws.first().core}", "-r", ws.REPO / "requirements.txt"]
    job.require("create an environment", ws.first().bin / "python", "-m", "venv", tool.parent)
    job.require(f"install {name}", tool / "pip", "install", "-q", *packages)
    programs.link_programs([name], tool)


_RECEPTOR = (  # receptorctl compares the versions
    "-ldflags=-X github.com/ansible/receptor/internal/version.Version=1.4.4",
    "github.com/ansible/receptor/cmd/receptor-cl",
)
# Programs that no package has. The first build of each takes up to ten minutes.
BUILDS: dict[str, Callable[[Job, str], None]] = {
    "ansible-rulebook": _install_rulebook,
    "cert-manager": partial(_build_go_program, LAB / "cert_manager" / "controller", ["."]),
    "kustomize-controller": _build_flux_controller,
    "receptor": partial(_build_go_program, LAB / "receptor", _RECEPTOR),
    "source-controller": _build_flux_controller,
}


def provide(job: Job, needs: Iterable[str]) -> dict[str, str]:
    """Bring what tests need, and return their environment. An unusual cluster stays until tests need the usual one."""
    needs = set(needs)
    programs.install(needs & programs.PACKAGES.keys())
    for name in sorted(needs & BUILDS.keys()):
        BUILDS[name](job, name)
    if "cloud" in needs:
        env = {**ws.cluster_env(database.STAND_IN), "KAIWUDB_LAB_CLOUD": "1"}
        job.require("create the cloud", ws.KIND / "up", env=env, seconds=2400)
        load_images(job, *database.list_images(database.STAND_IN))
        return env
    if "laptop" in needs:
        name = os.environ.get("KAIWUDB_LAB_CLUSTER", "kaiwudb")
        job.require("delete the cluster", "kind", "delete", "cluster", "--name", name, env=ws.cluster_env())
        return {**ws.cluster_env(), "KAIWUDB_LAB_LAPTOP": "1"}
    if "cluster" not in needs:
        return {}
    if not job.has_cluster:
        create_cluster(job)
    if "csi" in needs and not all(map(database.have, csi.list_images().values())):
        print(f"no registry serves {csi.describe_missing_image()}; the tests that need it are skipped", flush=True)
    if "pair" in needs and database.is_real():
        load_images(job, *database.list_pair())
    return ws.cluster_env()
