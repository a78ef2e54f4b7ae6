# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The programs that tests on a cluster need, and where they come from. As a program, it installs those that it is given."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Collection, Iterable
from enum import Enum
from pathlib import Path

from tests.lab.runner import workspace as ws


class Source(Enum):
    """Where a program can come from, the preferred one first."""

    CONDA = "from conda-forge, into .lab"
    UNPACKED = "from Debian's package, into .lab"  # for a package that would start a server
    DEBIAN = "with apt-get, on this machine"
    GO = "compiled with Go, into .lab"


CONDA, UNPACKED, DEBIAN, GO = Source
PYTHON = f"python{ws.PYTHON}"
TELEGRAF_PLUGINS = "custom,outputs.exec,inputs.mqtt_consumer,parsers.json,serializers.json"
# For each program, the arguments of micromamba, apt-get or `go install`. `?exact-name` is a package of newer Debians only.
PACKAGES: dict[str, dict[Source, str]] = {
    "actionlint": {CONDA: "actionlint=1.7", GO: "github.com/rhysd/actionlint/cmd/actionlint@v1.7.7"},
    "busybox": {DEBIAN: "busybox-static"},
    "chromium": {DEBIAN: "chromium"},
    "coredns": {CONDA: "coredns", GO: "github.com/coredns/coredns@v1.12.4"},
    "docker": {DEBIAN: "docker.io ?exact-name(docker-cli)"},
    "dockerd": {DEBIAN: "docker.io containerd runc iptables"},
    "faketime": {DEBIAN: "faketime"},
    "git": {DEBIAN: "git"},
    "go": {CONDA: "go-nocgo=1.27"},
    "helm": {CONDA: "kubernetes-helm=3.19", GO: "helm.sh/helm/v3/cmd/helm@v3.19.0"},
    "java": {CONDA: "openjdk=25", DEBIAN: "default-jre-headless"},
    "javac": {CONDA: "openjdk=25"},
    "jlink": {CONDA: "openjdk=25"},
    "jq": {CONDA: "jq", DEBIAN: "jq"},
    "kind": {CONDA: "kubernetes-kind=0.31", GO: "sigs.k8s.io/kind@v0.31.0"},
    "local-path-provisioner": {GO: "github.com/rancher/local-path-provisioner@v0.0.37"},
    "mkfs.xfs": {DEBIAN: "xfsprogs"},
    "mmdebstrap": {DEBIAN: "mmdebstrap debian-archive-keyring"},
    "mosquitto": {DEBIAN: "mosquitto"},
    "mvn": {DEBIAN: "maven"},
    "openssl": {DEBIAN: "openssl"},
    "postgres": {CONDA: "postgresql"},
    "prometheus": {UNPACKED: "prometheus"},
    "prometheus-alertmanager": {DEBIAN: "prometheus-alertmanager"},
    "promtool": {UNPACKED: "prometheus ?exact-name(promtool)"},
    "psql": {DEBIAN: "postgresql-client"},
    PYTHON: {CONDA: f"python={ws.PYTHON}"},
    "shellcheck": {CONDA: "shellcheck", DEBIAN: "shellcheck"},
    "strace": {DEBIAN: "strace"},
    "telegraf": {GO: f"-tags={TELEGRAF_PLUGINS} github.com/influxdata/telegraf/cmd/telegraf@v1.37.2"},
    "versitygw": {GO: "github.com/versity/versitygw/cmd/versitygw@v1.8.0"},
}
LOG = ws.LOGS / "programs.log"
OLDEST_GO = "go1.21"  # from this release on, Go downloads the newer one that a module asks for


def is_installed(name: str) -> bool:
    if name == PYTHON:
        return ws.PYTHON in ws.find_pythons()
    if GO in PACKAGES.get(name, {}):  # the tests depend on its release, so the machine's own does not count
        return (ws.BIN / name).exists()
    if name == "go" and shutil.which("go"):
        return subprocess.check_output(["go", "env", "GOVERSION"], cwd="/", text=True) >= OLDEST_GO
    return bool(shutil.which(name) or shutil.which(name, path="/usr/sbin"))


def find_sources() -> frozenset[Source]:
    """Return the sources that this user can install from."""
    has_conda = bool(shutil.which("micromamba"))
    usable = {
        CONDA: has_conda,
        UNPACKED: bool(shutil.which("apt-get")),
        DEBIAN: os.geteuid() == 0 and bool(shutil.which("apt-get")),
        GO: has_conda or is_installed("go"),
    }
    return frozenset(source for source in Source if usable[source])


def choose_source(name: str, sources: Collection[Source]) -> Source | None:
    return next((source for source in Source if source in sources and source in PACKAGES[name]), None)


def explain_missing(name: str) -> str:
    """Return the message for a program that cannot be installed."""
    if name == PYTHON:
        return ws.NO_PYTHON
    if packages := PACKAGES[name].get(DEBIAN) or PACKAGES[name].get(UNPACKED):
        return f"{name} is missing. Install it (Debian's package: {packages.split()[0]})."
    return f"{name} is missing. Install micromamba, or Go {OLDEST_GO.removeprefix('go')} or later."


def install(names: Iterable[str]) -> None:
    """Install those programs that are missing. Raise StageError if one cannot be had."""
    sources = find_sources()
    chosen = {name: choose_source(name, sources) for name in names if not is_installed(name)}
    if impossible := [name for name, source in chosen.items() if source is None]:
        raise ws.StageError(" ".join(map(explain_missing, impossible)))
    if GO in chosen.values():
        install(["go"])
    installers = {CONDA: _install_from_conda, UNPACKED: _unpack, DEBIAN: _install_from_debian, GO: _compile}
    for source, install_from in installers.items():
        if wanted := [name for name in chosen if chosen[name] is source]:
            print(f"lab: installing {', '.join(wanted)} ({source.value})", file=sys.stderr, flush=True)
            with ws.locked(source.name.lower()):
                install_from(wanted)


def _list_packages(names: list[str], source: Source) -> list[str]:
    return sorted({package for name in names for package in PACKAGES[name][source].split()})


def link_programs(names: list[str], folder: Path) -> None:
    ws.BIN.mkdir(exist_ok=True)
    for name in names:
        (ws.BIN / name).unlink(missing_ok=True)
        (ws.BIN / name).symlink_to((folder / name).resolve(strict=True))


def _run_apt(*arguments: str, cwd: Path = ws.LAB) -> None:
    argv = ["apt-get", "-o", "DPkg::Lock::Timeout=300", "-qy", *arguments]
    env = {"DEBIAN_FRONTEND": "noninteractive"}
    if ws.run(argv, LOG, cwd=cwd, env=env):  # the list of packages is missing or old
        ws.require(["apt-get", "update", "-q"], LOG)
        ws.require(argv, LOG, cwd=cwd, env=env)


def _install_from_conda(names: list[str]) -> None:
    prefix = ws.LAB / "conda"
    command = "install" if (prefix / "conda-meta").exists() else "create"
    options = ["--yes", "--override-channels", "--channel=conda-forge", f"--prefix={prefix}"]
    ws.require(["micromamba", command, *options, *_list_packages(names, CONDA)], LOG)
    link_programs(names, prefix / "bin")


def _unpack(names: list[str]) -> None:
    root = ws.LAB / "debian"
    root.mkdir(exist_ok=True)
    _run_apt("download", *_list_packages(names, UNPACKED), cwd=root)
    for package in root.glob("*.deb"):
        ws.require(["dpkg-deb", "--extract", package, root], LOG)
    link_programs(names, root / "usr" / "bin")


def _install_from_debian(names: list[str]) -> None:
    _run_apt("install", "--no-install-recommends", *_list_packages(names, DEBIAN))


def _compile(names: list[str]) -> None:
    for name in names:  # with the flags of the stand-in database, so that both share Go's cache
        argv = ["go", "install", "-trimpath", *PACKAGES[name][GO].split()]
        ws.require(argv, LOG, env={"GOBIN": ws.BIN, "CGO_ENABLED": 0})


if __name__ == "__main__":
    try:
        install(sys.argv[1:])
    except ws.StageError as error:
        sys.exit(f"lab: {error}")
