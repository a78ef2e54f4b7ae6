# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The pytest plugin for the markers of tests. It selects by them, and skips a test whose needs are not met."""

from __future__ import annotations

import json
import os
import shutil
from pathlib import Path

import pytest

from tests.lab.runner import csi, database, programs
from tests.lab.runner import workspace as ws
from tests.lab.runner.subjects import SUBJECTS

NEEDS = {
    "cluster": "the kind cluster; all tests in tests/e2e need it",
    "alone": "the cluster for itself, because it changes or stops Kubernetes nodes",
    "cloud": "a kind cluster that is like a cloud's, instead of the usual one",
    "laptop": "a kind cluster of one node, instead of the usual one",
    "real": "the real database",
    "simulated": "releases or faults that only the simulated database has",
    "pair": "the tags 3.2.1 and 3.2.2 of the database's image",
    "csi": "the images of a real CSI driver (tests/lab/runner/csi.py)",
    "real_awx": "a running AWX",
}
MARKERS = {
    "subjects(*names)": "what a test is about, the main subject first; -m selects by each name",
    "needs(*names)": "what a test needs: programs, or markers that are listed here with the word 'needs'",
    "part(*names)": "the parts of `make thorough` that run a test, if not that of its folder",
    "exhaustive": "too long for `make test`, which runs a sample; `make checks` runs it",
    "thorough": "too long for every commit; `make thorough` runs it",
    "quick": "a thorough test that `make e2e` runs too, or a sample of it",
    "independent": "a file of tests/e2e whose tests do not build on each other",
    **{name: f"needs {what}" for name, what in NEEDS.items()},
    **dict.fromkeys(SUBJECTS, "a subject (tests/lab/runner/subjects.py)"),
}
PARTS_OF_FOLDERS = {
    "tests/e2e/faults/": "faults-control",
    "tests/e2e/": "connections",
    "tests/integration/api_server/": "modules",
    "tests/integration/backup/": "backups-others",
    "": "local",
}


def list_arguments(item: pytest.Item, marker: str) -> list[str]:
    """Return the arguments of a test's markers of one name: its own, then those of its file."""
    return list(dict.fromkeys(name for mark in item.iter_markers(marker) for name in mark.args))


def list_parts(item: pytest.Item) -> list[str]:
    if mark := item.get_closest_marker("part"):
        return list(mark.args)
    return [next(part for folder, part in PARTS_OF_FOLDERS.items() if item.nodeid.startswith(folder))]


def list_needs(item: pytest.Item) -> list[str]:
    needs = list_arguments(item, "needs")
    if item.nodeid.startswith("tests/e2e/") and not {"cloud", "laptop"}.intersection(needs):
        needs.append("cluster")
    return needs


def explain_unmet_need(need: str, command: str) -> str:
    """Return what is missing and how to get it; an empty text if the need is met."""
    if need == "cluster" and (why := ws.explain_unusable_cluster()):
        return f"{why}: `make lab-up lab-images` creates the cluster"
    if need in ("cloud", "laptop") and not os.environ.get(f"KAIWUDB_LAB_{need.upper()}"):
        return f"needs {NEEDS[need]}: run `{command}`"
    if need == "alone" and "PYTEST_XDIST_WORKER" in os.environ:
        return f"needs {NEEDS[need]}: run it without -n"
    if need == "real" and not database.is_real():
        return f"needs the real database: run `KAIWUDB_IMAGE={database.PRODUCT[0]} {command}`"
    if need == "simulated" and database.is_real():
        return f"needs {NEEDS[need]}: unset KAIWUDB_IMAGE"
    if need == "csi" and (image := csi.describe_missing_image()):
        return f"needs the image {image}: `{command}` pulls it, or name one of your own in that variable"
    if need == "real_awx" and "KAIWUDB_AWX_URL" not in os.environ:
        return "needs a running AWX: the head of this file names the variables"
    if need not in NEEDS and not (shutil.which(need) or programs.is_installed(need)):
        return f"needs the program {need}: `{command}` installs it"
    return ""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--part", help="run only the tests of this part of `make thorough`")
    parser.addoption("--catalogue", type=Path, help="file that gets the markers of the selected tests, as JSON")
    parser.addoption("--every", type=int, default=1, metavar="K", help="kill runs only at each K-th request")
    parser.addoption("--start", type=int, default=1, metavar="N", help="begin to kill runs at the N-th request")


def pytest_configure(config: pytest.Config) -> None:
    for marker, meaning in MARKERS.items():  # not in pyproject.toml, which ansible-test does not read
        config.addinivalue_line("markers", f"{marker}: {meaning}")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    for item in items:
        for name in (*list_arguments(item, "subjects"), *NEEDS.keys() & list_needs(item)):
            item.add_marker(name)
    if part := config.getoption("part"):
        items[:] = [item for item in items if part in list_parts(item)]


def pytest_collection_finish(session: pytest.Session) -> None:
    if path := session.config.getoption("catalogue"):
        tests = [
            {"id": item.nodeid, "subjects": list_arguments(item, "subjects"), "needs": list_needs(item), "parts": list_parts(item)}
            for item in session.items
        ]  # fmt: skip
        path.write_text(json.dumps(tests), encoding="utf-8")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    for need in list_needs(item):
        if why := explain_unmet_need(need, f"make thorough PART={list_parts(item)[-1]}"):
            item.add_marker(pytest.mark.skip(why))  # unlike pytest.skip(), this reports the place of the test
            return
    if "cluster" in list_needs(item):  # programs that the test starts must reach no other cluster
        os.environ.update(ws.cluster_env())
