# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Directories, Python environments and commands for the stages of the tests."""

from __future__ import annotations

import atexit
import contextlib
import fcntl
import functools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests import REPO
from tests.lab.runner import database

LAB = REPO / ".lab"
BIN = LAB / "bin"
LOGS = LAB / "log"
RESULTS = LAB / "results"
HERE = REPO / "tests" / "lab" / "runner"
KIND = REPO / "tests" / "lab" / "kind"
# KUBECONFIG alone may name a cluster that a developer uses for other things.
_OTHER_CLUSTER = os.environ if os.environ.get("KAIWUDB_AUDIT_LOG") else {}
KUBECONFIG = Path(_OTHER_CLUSTER.get("KUBECONFIG") or LAB / "kubeconfig")
AUDIT_LOG = Path(_OTHER_CLUSTER.get("KAIWUDB_AUDIT_LOG") or LAB / "audit" / "audit.log")
COLLECTIONS = LAB / "collections"  # the collection as a user installs it, from its tarball
TREE = LAB / "tree"  # a copy of the files that git does not ignore, at a path that Ansible's tools accept
COLLECTION = TREE / "ansible_collections" / "kaiwudb" / "kubernetes"
# Kept in the copy, because ansible-test may be writing it in another stage.
_TEST_OUTPUT = COLLECTION / "tests" / "output"
_BYTECODE = "__pycache__"  # kept, so that the next run of the unit tests is faster

PYTHON = "3.15"  # for the tests and their tools
PYTHONS = ("3.11", "3.12", "3.13", "3.14", PYTHON)  # the others test older releases of ansible-core
NO_PYTHON = f"Python {PYTHON} with its module venv is missing. Install it, or let `make test` get it with micromamba."
REQUIREMENTS = {"first": "tests/requirements.txt", "older": "tests/requirements-older.txt"}
# Each supported ansible-core, with the Pythons on which it and the tests run.
CORES = {
    "2.16": ("3.11", "3.12"),
    "2.17": ("3.11", "3.12"),
    "2.18": ("3.11", "3.12", "3.13"),
    "2.19": ("3.11", "3.12", "3.13"),
    "2.20": ("3.12", "3.13", "3.14"),
    "2.21": ("3.12", "3.13", "3.14"),
    "2.22": ("3.13", "3.14", "3.15"),
}
TIMED_OUT = 124  # exit code, as that of timeout(1)
GRACE = 60  # seconds that a command gets to clean up after its time
_INSTALLED = "KAIWUDB_LAB_INSTALLED"  # environment variable that tells child processes that it is installed
_running: set[subprocess.Popen[bytes]] = set()
_tree_lock = threading.Lock()
deadline = float("inf")  # end of the whole run, as a time.monotonic() value
os.environ["PATH"] = f"{BIN}:{os.environ['PATH']}"  # the programs that the lab installs


class StageError(RuntimeError):
    """A stage cannot run."""


@dataclass(frozen=True)
class Python:
    """A virtual environment with its versions."""

    venv: Path
    python: str
    core: str

    @property
    def bin(self) -> Path:
        return self.venv / "bin"

    def __str__(self) -> str:
        return f"Python {self.python}, ansible-core {self.core}"


@contextlib.contextmanager
def locked(name: str) -> Iterator[None]:
    """Keep other threads and processes of this clone out of the block."""
    LAB.mkdir(exist_ok=True)
    with (LAB / f"{name}.lock").open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


def find_pythons() -> dict[str, str]:
    """Return the interpreters that can make a virtual environment, by version, the oldest first."""
    pyenv = Path(os.environ.get("PYENV_ROOT", "~/.pyenv")).expanduser()
    found = {}
    for version in PYTHONS:
        name = f"python{version}"
        # The system's own comes first: it is a fifth faster than what pyenv compiles.
        places = [
            f"/usr/bin/{name}",
            *pyenv.glob(f"versions/*/bin/{name}"),
            name,
            *Path("/opt").glob(f"python*/bin/{name}"),
        ]
        for program in filter(None, map(shutil.which, places)):
            if subprocess.call([program, "-c", "import ensurepip"], stderr=subprocess.DEVNULL) == 0:
                found[version] = str(program)
                break
    return found


def _make_venv(venv: Path, interpreter: str, requirements: str, *packages: str) -> None:
    """Create a virtual environment, unless it was made from the same Python and requirements."""
    stamp = venv / "inputs"
    inputs = subprocess.check_output([interpreter, "-VV"]) + (REPO / requirements).read_bytes()
    if stamp.exists() and stamp.read_bytes() == inputs:
        return
    print(f"lab: installing {requirements} (with pip, into .lab/{venv.name})", file=sys.stderr, flush=True)
    log = LOGS / f"{venv.name}.log"
    require([interpreter, "-m", "venv", "--clear", venv], log)
    require([venv / "bin" / "pip", "install", "--no-compile", "-r", requirements, *packages], log)
    stamp.write_bytes(inputs)


@functools.cache
def python(which: str = "first") -> Python | None:
    """Return the environment ``first`` or ``older``, and create it if it is missing; None if there is no older Python."""
    interpreters = find_pythons()
    if PYTHON not in interpreters:
        raise StageError(NO_PYTHON)
    older = (version for version in interpreters if version in CORES["2.19"])
    version = PYTHON if which == "first" else next(older, None)
    if version is None:
        return None
    venv = LAB / f"venv-{version}"
    with locked(venv.name):
        _make_venv(venv, interpreters[version], REQUIREMENTS[which])
    return _describe_venv(venv)


def python_with_core(core: str) -> Python:
    """Return an environment for ansible-test with this release of ansible-core, and create it if it is missing."""
    if core not in CORES:
        raise StageError(f"CORE={core} is no supported ansible-core; write one of {', '.join(CORES)}")
    interpreters = [program for version, program in find_pythons().items() if version in CORES[core]]
    if not interpreters:
        raise StageError(f"ansible-core {core} needs Python {' or '.join(CORES[core])}. Install one of them.")
    venv = LAB / f"core-{core}"
    with locked(venv.name):
        _make_venv(venv, interpreters[0], "tests/unit/requirements.txt", f"ansible-core~={core}.0")
    return _describe_venv(venv)


def _describe_venv(venv: Path) -> Python:
    ask = "import platform, importlib.metadata as m; print(platform.python_version(), m.version('ansible-core'))"
    return Python(venv, *subprocess.check_output([venv / "bin" / "python", "-c", ask], text=True).split())


def first() -> Python:
    environment = python("first")
    assert environment  # if it is missing, python() raises an error
    return environment


def run(
    argv: Sequence[object],
    log: Path,
    *,
    cwd: Path = REPO,
    env: Mapping[str, object] | None = None,
    echo: bool = False,
    seconds: float = 1800,
) -> int:
    """Run a command and return its exit code; TIMED_OUT if it took longer than ``seconds`` or the deadline has passed.

    Its output goes to ``log``, and also to the terminal with ``echo``. Processes that it leaves behind are ended.
    """
    if time.monotonic() > deadline:
        return TIMED_OUT
    log.parent.mkdir(parents=True, exist_ok=True)
    words, variables = list(map(str, argv)), {name: str(value) for name, value in {**os.environ, **(env or {})}.items()}
    with log.open("ab", buffering=0) as file:
        file.write(f"\n$ {' '.join(words)}\n".encode())
        follow = ["tail", "--sleep-interval=0.2", "-c", f"+{file.tell() + 1}", "-f", log]
        process = subprocess.Popen(
            words, cwd=cwd, env=variables, stdin=subprocess.DEVNULL, stdout=file, stderr=file, start_new_session=True
        )
        _running.add(process)
        with subprocess.Popen([*follow, f"--pid={process.pid}"]) if echo else contextlib.nullcontext():
            try:
                return process.wait(min(seconds, deadline - time.monotonic()))
            except subprocess.TimeoutExpired:
                file.write(b"\nended: it took too long\n")
                process.send_signal(signal.SIGINT)
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(GRACE)
                return TIMED_OUT
            finally:
                _end_process_group(process)


def require(argv: Sequence[object], log: Path, **options: Any) -> None:
    """Run a command. Raise StageError with the end of its output if it fails."""
    if run(argv, log, **options):
        raise StageError(f"{' '.join(map(str, argv))} failed:\n{tail_of(log, 10)}")


def _end_process_group(process: subprocess.Popen[bytes]) -> None:
    for number in (signal.SIGTERM, signal.SIGKILL):
        with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(process.pid, number)
            process.wait(20)
    _running.discard(process)


@atexit.register
def end_all_commands() -> None:
    """End the commands of all threads, and let them start no others."""
    global deadline
    deadline = 0
    for process in list(_running):
        _end_process_group(process)


def tail_of(log: Path, lines: int = 40) -> str:
    """Return the last lines of a log."""
    return "\n".join(log.read_text(encoding="utf-8", errors="replace").splitlines()[-lines:]) if log.exists() else ""


def ansible_env(environment: Python, collections: Path = COLLECTIONS) -> dict[str, str]:
    """Return environment variables for Ansible's tools: this virtual environment, only this collection, no files in the
    user's home.
    """
    return {
        "PATH": f"{environment.bin}:{os.environ['PATH']}",
        "ANSIBLE_COLLECTIONS_PATH": str(collections),
        "ANSIBLE_HOME": str(LAB / "ansible"),
        "ANSIBLE_NOCOLOR": "1",
        "NO_COLOR": "1",
        "PYTHONDONTWRITEBYTECODE": "",  # pip compiles nothing, so the first import must keep its result
        "VIRTUAL_ENV": str(environment.venv),
    }


def cluster_env(stand_in: Sequence[str] = database.ROLLING_STAND_IN) -> dict[str, str]:
    """Return environment variables for programs that use the test cluster, including the images to test."""
    return {
        "KUBECONFIG": str(KUBECONFIG),
        "K8S_AUTH_KUBECONFIG": str(KUBECONFIG),
        "KAIWUDB_AUDIT_LOG": str(AUDIT_LOG),
        **dict(zip(database.VARIABLES, database.list_images(stand_in), strict=True)),
    }


@functools.cache
def explain_unusable_cluster() -> str:
    """Return why tests cannot use the cluster, or an empty text if they can."""
    if not KUBECONFIG.exists():
        return f"{KUBECONFIG} does not exist"
    if not AUDIT_LOG.exists():
        return f"there is no audit log at {AUDIT_LOG} (KAIWUDB_AUDIT_LOG names another)"
    argv = ["kubectl", f"--kubeconfig={KUBECONFIG}", "--request-timeout=60s", "get", "nodes", "--output=name"]
    try:
        nodes = subprocess.check_output(argv, stderr=subprocess.DEVNULL).split()
    except (OSError, subprocess.SubprocessError):
        return f"the Kubernetes cluster of {KUBECONFIG} does not answer"
    return "" if len(nodes) >= 4 else f"the cluster has {len(nodes)} nodes, and not a control plane and four workers"


def kubernetes_version() -> str:
    """Return the version of the test cluster, such as v1.34.4; "" if there is no cluster."""
    argv = ["kubectl", f"--kubeconfig={KUBECONFIG}", "--request-timeout=10s", "get", "--raw=/version"]
    try:
        return json.loads(subprocess.check_output(argv, stderr=subprocess.DEVNULL, timeout=20))["gitVersion"]
    except (OSError, subprocess.SubprocessError):
        return ""


def sync_tree(copy: Path = COLLECTION) -> Path:
    """Update a copy of the collection, by default that in .lab/tree, and return it. Only changed files are written."""
    listed = subprocess.check_output(["git", "ls-files", "-coz", "--exclude-standard"], cwd=REPO, text=True).split("\0")
    wanted = {name for name in listed if name and (REPO / name).is_file()}
    with _tree_lock:
        if not (copy / ".git").exists():  # ansible-test lists the files with git
            subprocess.run(["git", "init", "-q", copy], check=True)
        for name in wanted:
            source, target = REPO / name, copy / name
            if not target.is_file() or _stamp(source) != _stamp(target):
                target.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(source, target)
        _delete_other_files(copy, {copy / name for name in wanted})
    return copy


def _delete_other_files(folder: Path, wanted: set[Path]) -> None:
    for path in list(folder.iterdir()):
        if path == _TEST_OUTPUT or path.name in (".git", _BYTECODE):
            continue
        if path.is_dir() and not path.is_symlink():  # a link may lead out of the copy
            _delete_other_files(path, wanted)
        elif path not in wanted:
            path.unlink()
    if set(os.listdir(folder)) <= {_BYTECODE}:
        shutil.rmtree(folder)


def _stamp(path: Path) -> tuple[int, int, int]:
    status = path.stat()
    return status.st_size, status.st_mtime_ns, status.st_mode


def build(environment: Python, log: Path, dist: Path = LAB / "dist") -> Path:
    """Build the collection's tarball in an empty directory and return its path. Raise StageError if that fails."""
    shutil.rmtree(dist, ignore_errors=True)
    argv = [environment.bin / "ansible-galaxy", "collection", "build", sync_tree(), "--output-path", dist, "--force"]
    require(argv, log, env=ansible_env(environment, TREE), seconds=120)
    return next(dist.glob("*.tar.gz"))


def install(environment: Python, log: Path) -> Path:
    """Install the collection from its tarball into .lab/collections and return its directory.

    This happens only once in a run, so that all stages test the same state. Raise StageError if it fails.
    """
    place = COLLECTIONS / "ansible_collections" / "kaiwudb" / "kubernetes"
    with locked("install"):
        if os.environ.get(_INSTALLED) != str(COLLECTIONS) or not place.is_dir():
            argv = [
                "collection",
                "install",
                build(environment, log),
                "-p",
                COLLECTIONS,
                "--force",
                "--no-deps",
                "--offline",
            ]
            require([environment.bin / "ansible-galaxy", *argv], log, env=ansible_env(environment), seconds=120)
            os.environ[_INSTALLED] = str(COLLECTIONS)
    return place


def own_home_env(environment: Python, name: str) -> dict[str, str]:
    """Return environment variables for a tool that writes into the home directory. It gets one of its own in .lab.

    That has pip's settings and a get-pip.py, because ansible-test ignores PIP_* variables and would download get-pip.py
    from its own server. Both fail if only a package index can be reached.
    """
    home = LAB / "home" / name
    cache = home / ".ansible" / "test" / "cache"
    cache.mkdir(parents=True, exist_ok=True)
    source = next(environment.venv.glob("lib/python3.*/site-packages/ansible_test/_internal/python_requirements.py"))
    for version in re.findall(r"pip='([\d.]+)'", source.read_text(encoding="utf-8")):
        shutil.copy2(HERE / "get-pip.py", cache / f"get_pip_{version.replace('.', '_')}.py")
    pip = environment.bin / "pip"
    listed = subprocess.check_output([pip, "config", "list"], text=True)
    # Most files are never imported. But from Python 3.12 on, importing docutils uncompiled warns, which fails a test.
    settings = {"compile": "no"} if environment.python.startswith("3.11.") else {}
    for line in listed.splitlines():  # such as global.index-url='https://…' or :env:.cert='…'; the last one counts
        key, _equals, value = line.partition("=")
        settings[key.rpartition(".")[2]] = value.strip("'\"")
    settings.setdefault("cache-dir", subprocess.check_output([pip, "cache", "dir"], text=True).strip())
    config = home / ".config" / "pip" / "pip.conf"
    config.parent.mkdir(parents=True, exist_ok=True)
    config.write_text("[global]\n" + "".join(f"{key} = {value}\n" for key, value in settings.items()), encoding="utf-8")
    environ = ansible_env(environment, TREE)
    environ.pop("ANSIBLE_HOME")
    return {**environ, "HOME": str(home)}
