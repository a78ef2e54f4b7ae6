# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Checks whether this machine can run the lab, and says what will be installed and started, before anything is."""

from __future__ import annotations

import os
import platform
import re
import shutil
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from tests.lab.runner import programs
from tests.lab.runner import workspace as ws
from tests.lab.runner.programs import CONDA, GO, Source

GIB = 2**30
MEMORY, DISK = 6 * GIB, 15 * GIB  # with less the lab may fail
CAPABILITIES = 1 << 12 | 1 << 21  # CAP_NET_ADMIN and CAP_SYS_ADMIN, which an unprivileged container lacks
FORBID_ENGINE = ("KAIWUDB_LAB_NO_DOCKER", "DOCKER_HOST")


@dataclass(frozen=True)
class Machine:
    """What the lab needs to know of this machine. Sizes are in bytes."""

    system: str
    processor: str
    memory: int
    free_disk: int
    is_root: bool
    is_privileged: bool
    is_debian: bool
    docker_answers: bool
    engine_forbidden_by: str  # a variable of FORBID_ENGINE, if one is set
    adopts_cluster: bool
    has_registry: bool  # whether kind's own node image can be had; False while no Docker engine answers
    has_kubernetes: bool  # whether an earlier run has installed its programs
    installed: frozenset[str]
    sources: frozenset[Source]

    @property
    def starts_engine(self) -> bool:
        return not (self.docker_answers or self.adopts_cluster)

    @property
    def builds_node(self) -> bool:
        return not (self.has_registry or self.adopts_cluster)


def list_missing(machine: Machine, wanted: Sequence[str]) -> list[str]:
    """Return the missing programs, of those that are ``wanted`` and those that the cluster needs."""
    names = [programs.PYTHON, "git", *wanted]
    if machine.starts_engine:
        names += ["dockerd", "docker"]
    if not machine.adopts_cluster:
        names.append("kind")
    if machine.builds_node:
        names += ["mmdebstrap", "coredns", "go"]
    if "go" in names and not machine.is_debian:
        names.append("busybox")  # for the stand-in's image; on Debian it is unpacked from its package
    return [name for name in dict.fromkeys(names) if name not in machine.installed]


def find_problems(machine: Machine, wanted: Sequence[str]) -> list[str]:
    """Return everything that keeps the lab from running, each with its remedy."""
    if machine.system != "Linux":
        return [f"This is {machine.system}, and the lab needs Linux. Run it in a virtual machine with Debian."]
    problems = []
    if machine.processor not in ("x86_64", "aarch64"):
        problems.append(f"kind has no nodes for the processor {machine.processor}. Use x86_64 or aarch64.")
    if machine.starts_engine:
        if machine.engine_forbidden_by:
            problems.append(f"No Docker engine answers. Start one, or unset {machine.engine_forbidden_by}.")
        elif not machine.is_root:
            problems.append("No Docker engine answers this user. Start one and join the group docker, or run as root.")
        elif not machine.is_privileged:
            problems.append(
                "Docker cannot start in an unprivileged container. Use a privileged one, or a virtual machine."
            )
    if machine.builds_node and machine.docker_answers and not machine.is_debian:
        problems.append(
            "No registry serves kind's node image. Name a copy in KAIWUDB_LAB_NODE_IMAGE, or run on Debian."
        )
    impossible = [name for name in list_missing(machine, wanted) if not programs.choose_source(name, machine.sources)]
    return problems + [programs.explain_missing(name) for name in impossible]


def describe_changes(machine: Machine, wanted: Sequence[str]) -> list[str]:
    """Return lines that say what the lab will install and start, and where the machine may fall short."""
    lines = ["install   Ansible and the tools of the tests (with pip, into .lab), unless they are there"]
    missing = list_missing(machine, wanted)
    for source in Source:
        if names := [name for name in missing if programs.choose_source(name, machine.sources) is source]:
            lines.append(f"install   {', '.join(names)} ({source.value})")
    if machine.builds_node and not machine.has_kubernetes:
        how = CONDA.value if CONDA in machine.sources else f"{GO.value}: 10 to 30 minutes, which micromamba would save"
        lines.append(f"install   Kubernetes and etcd ({how}), unless a registry serves kind's image")
    if machine.starts_engine:
        lines.append(
            "start     dockerd, with files in /var/lib/docker and /var/lib/kaiwudb-lab, and a higher cpu.shares"
        )
    if machine.adopts_cluster:
        lines.append("use       the Kubernetes of KUBECONFIG")
    else:
        lines.append("start     Kubernetes in five privileged containers (kind), unless it runs; it stays afterwards")
    if machine.processor != "x86_64":
        lines.append(f"warning   the lab was tested on x86_64 only, not on {machine.processor}")
    for what, size, enough in (("memory", machine.memory, MEMORY), ("free disk", machine.free_disk, DISK)):
        if size < enough:
            lines.append(f"warning   {size / GIB:.1f} GiB of {what} may be too little; {enough // GIB} GiB are advised")
    return lines


def _succeeds(*argv: str | Path) -> bool:
    try:
        return subprocess.run(argv, capture_output=True, timeout=15, check=False).returncode == 0
    except (OSError, subprocess.TimeoutExpired):
        return False


def _is_privileged() -> bool:
    [mask] = re.findall(r"CapEff:\s*(\w+)", Path("/proc/self/status").read_text(encoding="utf-8"))
    return int(mask, 16) & CAPABILITIES == CAPABILITIES


def inspect_machine() -> Machine:
    is_linux = platform.system() == "Linux"
    docker_answers = is_linux and _succeeds("docker", "info")
    return Machine(
        system=platform.system(),
        processor=platform.machine(),
        memory=os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES"),
        free_disk=shutil.disk_usage(ws.REPO).free,
        is_root=os.geteuid() == 0,
        is_privileged=is_linux and _is_privileged(),
        is_debian=bool(shutil.which("apt-get")),
        docker_answers=docker_answers,
        engine_forbidden_by=next(filter(os.environ.get, FORBID_ENGINE), ""),
        adopts_cluster=bool(os.environ.get("KAIWUDB_LAB_ADOPT")),
        has_registry=docker_answers and _succeeds(ws.KIND / "node-image", "served"),
        has_kubernetes=any(ws.LAB.glob("kubernetes-*/bin/kubelet")),
        installed=frozenset(filter(programs.is_installed, programs.PACKAGES)),
        sources=programs.find_sources(),
    )


def prepare_machine(wanted: Sequence[str] = ()) -> None:
    """Say what will change, install the programs and start Docker. Raise StageError with all problems before that."""
    machine = inspect_machine()
    if problems := find_problems(machine, wanted):
        raise ws.StageError("\n  - ".join(["this machine cannot run the lab yet. Nothing was installed.", *problems]))
    print(f"On this machine ({machine.system}, {machine.processor}, {os.cpu_count()} cores) the lab will:")
    print(*(f"  {line}" for line in describe_changes(machine, wanted)), sep="\n")
    print(
        "`make clean` removes it again, except Debian's packages and the caches of pip, micromamba and Go.\n",
        flush=True,
    )
    programs.install(list_missing(machine, wanted))
    if machine.starts_engine and subprocess.call([ws.KIND / "docker-engine"]):
        raise ws.StageError("Docker could not be started (see above)")
