# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Builds container images from this machine's Python, without a registry.

One contains Ansible with this collection, as ansible-builder would build it. The other one contains only Python and
libpq, like the official Python image.
"""

from __future__ import annotations

import ctypes.util
import re
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path

from tests.support.background import output_of
from tests.support.backup import default_image
from tests.support.kind.kindlab import REPO

PYTHON = Path(sys.executable).resolve()
PROGRAM = f'#!/bin/sh\nexec {PYTHON} -m ansible playbook "$@"\n'
ENVIRONMENT = {
    "PATH": "/bin", "PYTHONPATH": "/packages", "ANSIBLE_COLLECTIONS_PATH": "/collections", "LC_ALL": "C.UTF-8", "HOME": "/tmp",
}  # fmt: skip


def build_python_image(name: str, root: Path, *packages: str) -> None:
    """Build an image with Python and libpq, and load it into every node of the kind cluster.

    `root` is an empty directory for its files, and `packages` come from PyPI.
    """
    _copy_python(root)
    found, known = ctypes.util.find_library("pq"), output_of("/sbin/ldconfig", "-p")
    library = Path(re.findall(rf"{re.escape(str(found))} .* => (\S+)", known)[0])  # Debian: libpq5
    for path in (*_find_libraries([default_image.find_libpq()]), Path("/sbin/ldconfig"), Path("/etc/ld.so.cache")):
        _copy(path, root)
    shutil.copytree(default_image.BUNDLED, root / library.parent.relative_to("/"), dirs_exist_ok=True)
    _copy(default_image.find_libpq(), root, library.relative_to("/"))
    (root / "bin" / "python3").symlink_to(PYTHON)
    if packages:
        _install_packages(root, *packages)
    _import_image(name, root, {"PATH": "/bin", "PYTHONPATH": "/packages", "LC_ALL": "C.UTF-8"})


def _install_packages(root: Path, *wanted: str) -> None:
    output_of(sys.executable, "-m", "pip", "install", "--target", root / "packages", *wanted, seconds=900)
    for path in _find_libraries([*(root / "packages").rglob("*.so")]):
        if not path.is_relative_to(root):  # a package may bring libraries
            _copy(path, root)


def build_ansible_image(name: str, root: Path, collections: Path) -> None:
    """Build an image with Ansible and this collection, and load it into every node of the kind cluster."""
    _copy_python(root)
    _install_packages(root, "ansible-core", "-r", str(REPO / "requirements.txt"))
    shutil.copytree(collections, root / "collections", ignore=shutil.ignore_patterns(".lab", ".git", "tests"))
    (root / "bin" / "ansible-playbook").write_text(PROGRAM)
    (root / "bin" / "ansible-playbook").chmod(0o755)
    _import_image(name, root, ENVIRONMENT)


def _copy_python(root: Path) -> None:
    for folder in ("bin", "tmp", "etc"):
        (root / folder).mkdir(parents=True)
    (root / "tmp").chmod(0o1777)
    (root / "etc" / "passwd").write_text("root:x:0:0:root:/tmp:/bin/sh\n")
    busybox = shutil.which("busybox")
    assert busybox, "needs busybox (Debian: busybox-static)"
    _copy(Path(busybox), root, Path("bin/busybox"))
    for tool in output_of(busybox, "--list").split():
        if tool != "busybox":
            (root / "bin" / tool).symlink_to("busybox")
    library = Path(sysconfig.get_path("stdlib")).resolve()  # the program looks for it beside its real path
    unused = shutil.ignore_patterns("test", "__pycache__", "*-packages")
    shutil.copytree(library, root / library.relative_to("/"), ignore=unused)
    shutil.copytree("/usr/lib/locale", root / "usr" / "lib" / "locale")
    _copy(PYTHON, root)
    for path in _find_libraries([PYTHON, *library.rglob("*.so")]):
        _copy(path, root)


def _import_image(name: str, root: Path, environment: dict[str, str]) -> None:
    changes = [word for key, value in environment.items() for word in ("--change", f"ENV {key}={value}")]
    with subprocess.Popen(["tar", "-C", str(root), "-c", "."], stdout=subprocess.PIPE) as files:
        subprocess.run(["docker", "import", *changes, "-", name], stdin=files.stdout, check=True)
    subprocess.run([REPO / "tests" / "lab" / "kind" / "load", name], check=True)


def _find_libraries(programs: list[Path]) -> set[Path]:
    """Return the libraries that these programs load."""
    told = subprocess.run(["ldd", *map(str, programs)], capture_output=True, text=True, check=False).stdout
    return {Path(path) for path in re.findall(r"(/\S+) \(0x", told)}


def _copy(source: Path, root: Path, to: Path | None = None) -> None:
    target = root / (to or source.relative_to("/"))
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)
