# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The stages of ``make test``, ``make checks`` and ``make e2e``."""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Callable, Mapping, Sequence
from functools import partial

from tests.lab.runner import database, needs, programs
from tests.lab.runner import workspace as ws
from tests.lab.runner.job import FAILED, PASSED, SKIPPED, Check, Job

SCENARIOS = sorted({path.parent.name for path in ws.REPO.glob("extensions/molecule/*/molecule.yml")} - {"default"})
ROLE_SCENARIOS = ("local_pv", "statefulset", "init", "scale", "upgrade")  # `make e2e` runs these
LONG_FOLDERS = ("tests/integration", "tests/e2e", "tests/simulation/histories")  # the cheaper tests first
PART_SECONDS = 1800  # parts.py gives more to the parts that are known to take long
FILE_BY_FILE = ("--dist", "loadfile", "--no-loadscope-reorder")
# Long test files begin first, so that none of them runs alone at the end.
LONG_FILES = re.compile(
    r"/test_(both_ways|cluster_modules|failing_pair|no_harm|no_secret|rollout|secure|snapshots)\.py"
)


def install(job: Job) -> None:
    """Install the collection from its tarball."""
    ws.install(ws.first(), job.log)


def run_marked(
    job: Job,
    selection: Sequence[object],
    options: Sequence[object] = (),
    *,
    which: str = "first",
    env: Mapping[str, str] | None = None,
    seconds: int = PART_SECONDS,
) -> None:
    """Bring what the selected tests need, and run them. ``selection`` and ``options`` are arguments of pytest."""
    tests = sorted(job.collect(*selection), key=lambda test: not LONG_FILES.search(test.file))
    variables = {**needs.provide(job, {need for test in tests for need in test.needs}), **(env or {})}
    chosen = job.log.with_suffix(".tests")
    chosen.write_text("".join(f"{test.id}\n" for test in tests), encoding="utf-8")
    job.pytest(f"@{chosen}", *options, python=ws.python(which), env=variables, seconds=seconds)


# ---- without a cluster


def style(job: Job) -> None:
    """Run the linters that take only seconds."""
    tool = ws.first().bin
    job.check("ruff", tool / "ruff", "check")
    job.check("ruff format", tool / "ruff", "format", "--check")
    job.check("generated files are current", tool / "python", "tests/tools/generate.py", "--check")


def lint(job: Job) -> None:
    """Check the files of the collection, without running its code."""
    tool, env = ws.first().bin, ws.ansible_env(ws.first(), ws.TREE)
    style(job)
    job.check("ansible-lint", tool / "ansible-lint", "--offline", cwd=ws.sync_tree(), env=env)
    job.check("antsibull-changelog", tool / "antsibull-changelog", "lint")
    # In a copy of its own: `reuse lint` takes the caches that other stages write meanwhile for source files.
    options = ["-R", "--stop-on-first-error", f"--envdir={ws.LAB / 'nox'}"]
    copy = ws.sync_tree(ws.LAB / "nox" / "sources")
    job.check("nox", tool / "nox", *options, cwd=copy, env=ws.own_home_env(ws.first(), "nox"))
    if "non-fatal error" in ws.tail_of(job.log, 200):  # nox only warns of them
        job.checks.append(Check("galaxy-importer", FAILED, "it reports errors"))
    docs(job)


def workflows(job: Job) -> None:
    """Lint GitHub's workflows. This is the one linter that Python cannot install."""
    programs.install(["actionlint"])
    job.check("actionlint", "actionlint", *ws.REPO.glob(".github/*/*.yml"), *ws.REPO.glob("examples/*/.github/*/*"))


def docs(job: Job) -> None:
    """Build the documentation in .lab/site. Broken links are errors."""
    paths = [f"--config-file={ws.sync_tree() / 'docs' / 'mkdocs.yml'}", f"--site-dir={ws.LAB / 'site'}"]
    job.check("mkdocs", ws.first().bin / "mkdocs", "build", *paths, env={"NO_MKDOCS_2_WARNING": "1"})


def typing(job: Job) -> None:
    job.check("mypy", ws.first().bin / "mypy")


def snapshot(job: Job) -> None:
    """Record the public interface of this release, its plays, and the objects that it leaves in clusters."""
    [version] = re.findall(r"(?m)^version: *(\S+)", (ws.REPO / "galaxy.yml").read_text(encoding="utf-8"))
    env = {**ws.ansible_env(ws.first()), "PYTHONPATH": ws.TREE}
    tree = ws.sync_tree()
    for tool, *arguments in (("interface", tree, version), ("record_states", version), ("record_plays", tree, version)):
        job.check(f"{tool} of {version}", ws.first().bin / "python", "-m", f"tests.tools.{tool}", *arguments, env=env)


def units(job: Job, markers: str = "not (exhaustive or thorough)", which: str = "first") -> None:
    """Run the unit tests and the simulations."""
    options = ["--part=local", "-n", "auto", "--maxprocesses=8", "--dist=worksteal", "-m", markers]
    env = {"ANSIBLE_REMOTE_TMP": str(ws.LAB / "ansible" / "tmp")}
    job.pytest(*options, python=ws.python(which), from_source=True, env=env, seconds=PART_SECONDS)


def histories(job: Job) -> None:
    """Let Hypothesis invent histories of a cluster, and check the laws after each move."""
    job.pytest("tests/simulation/histories", "--part=local", "-rP", from_source=True, seconds=PART_SECONDS)


def ansible_test(job: Job, arguments: str, which: str = "first") -> None:
    """Run ansible-test in the environment ``which``, or on the ansible-core that the variable CORE names."""
    core = os.environ.get("CORE")
    python = ws.python_with_core(core) if core else ws.python(which)
    output = ws.sync_tree() / "tests" / "output"
    if python is None:
        job.checks.append(Check("ansible-test", SKIPPED, "no older Python was found"))
        return
    shutil.rmtree(output, ignore_errors=True)
    options = ["--local", f"--python={python.python.rpartition('.')[0]}", "--color=no"]
    env = ws.own_home_env(python, "ansible-test")
    code = job.run(python.bin / "ansible-test", *arguments.split(), *options, cwd=ws.COLLECTION, env=env, seconds=3600)
    job.add_junit_results("ansible-test", code, output.glob("junit/*.xml"))
    shutil.rmtree(output, ignore_errors=True)  # old files would make the next run fail


# `make checks` leaves these out: they take as long as all other sanity tests, and ruff and mypy find much the same.
SLOW_SANITY_TESTS = (
    partial(ansible_test, arguments="sanity --junit --test=import"),
    # On Python 3.15, ansible-test's pylint needs a library from GitHub, which a package index does not have.
    partial(ansible_test, arguments="sanity --junit --test=compile --test=import --test=pylint", which="older"),
)


def engine(job: Job) -> None:
    """Test the stand-in database. The flags are those of its image; with others Go would compile all packages again."""
    programs.install(["go"])
    for command in (["vet"], ["test", "-vet=off"]):
        job.check(
            f"go {command[0]}", "go", *command, "-trimpath", "./...", cwd=needs.LAB / "engine", env={"CGO_ENABLED": 0}
        )


def harness(job: Job, markers: str = "not thorough") -> None:
    """Test the simulated database, the alerts, the configuration of AWX, and the tools of other tests."""
    folders = [f"tests/integration/{name}" for name in ("database", "awx", "monitoring", "faults")]
    run_marked(job, [*folders, "tests/lab", "--part=local", "-m", markers], ["-n", "4", "--dist", "worksteal"])


def backup(job: Job, markers: str = "not thorough") -> None:
    """Back up one cluster of local processes and restore it into another one."""
    run_marked(job, ["tests/integration/backup", "-m", markers])


# ---- with the cluster


def modules(
    job: Job, which: str = "first", markers: str = "not thorough", env: Mapping[str, str] | None = None
) -> None:
    """Test the modules against an API server without nodes, and their connections to pods."""
    run_marked(job, [*LONG_FOLDERS, "--part=modules", "-m", markers], ["-n", "2", *FILE_BY_FILE], which=which, env=env)


def behaviour(job: Job) -> None:
    """Test the modules on the cluster."""
    selection = ["tests/e2e", "--ignore=tests/e2e/test_sql.py", "-m", "not (thorough or alone)"]  # `modules` has that
    run_marked(job, selection, ["-n", "4", *FILE_BY_FILE], seconds=2400)


def faults(job: Job, selection: Sequence[object], options: Sequence[object]) -> None:
    """Run operations under a workload while they are killed or disturbed, and write tables and figures."""
    record = ws.RESULTS / f"{job.name}.jsonl"
    record.unlink(missing_ok=True)
    run_marked(job, ["tests/e2e/faults", *selection], options, env={"KAIWUDB_FAULTS_RECORD": str(record)})
    report_faults(job, record)


def report_faults(job: Job, *arguments: object) -> None:
    program = [ws.first().bin / "python", "-m", "tests.e2e.faults.report"]
    job.check("tables and figures", *program, job.log.with_suffix(".md"), *arguments)


def demo(job: Job, env: Mapping[str, str] | None = None) -> None:
    job.check("demo", "make", "demo", env={**ws.cluster_env(database.STAND_IN), **(env or {})})


def pair(job: Job) -> None:
    """Try every way between the two images while devices write."""
    install(job)
    needs.load_images(job, *database.list_images())
    env = {**ws.ansible_env(ws.first()), **ws.cluster_env()}
    checks = {
        "known_faults": "the collection reports the known faults",
        "pair": "the collection allows no way that fails",
    }
    for program, title in checks.items():
        argv = [ws.first().bin / "python", "-m", f"tests.lab.demo.{program}", *database.list_images()]
        job.check(title, *argv, env=env, seconds=7200)


STAGES: dict[str, Callable[[Job], None]] = {
    **{stage.__name__: stage for stage in (style, lint, workflows, docs, typing, snapshot, units, histories, engine)},
    **{stage.__name__: stage for stage in (harness, backup, modules, behaviour, demo, pair)},
    **{
        f"molecule-{name}": partial(run_marked, selection=["tests/e2e/test_molecule.py", f"-k[{name}]"], options=["-s"])
        for name in SCENARIOS
    },
    "behaviour-nodes": partial(run_marked, selection=["tests/e2e", "-m", "alone and not thorough"]),
    "bench": lambda job: job.check("bench", "make", "bench", "ROWS=requests"),  # its shortest row
    "conformance": partial(run_marked, selection=["tests/integration/database", "--part=conformance"]),
    "exhaustive": partial(units, markers="exhaustive and not thorough"),
    "faults": partial(
        faults, selection=["-m", "quick"], options=["-n4", "--dist=loadgroup", "--every=60", "--start=31"]
    ),
    "faults-report": lambda job: report_faults(job, *sorted(ws.RESULTS.glob("part-faults-*.jsonl")), "--retries"),
    "install": lambda job: job.checks.append(Check(str(ws.install(ws.first(), job.log)), PASSED)),
    "lab": needs.create_cluster,
    "lab-images": needs.load_images,
    "older-units": partial(units, which="older"),
    "core-sanity": partial(ansible_test, arguments="sanity --junit"),
    "core-units": partial(ansible_test, arguments="units"),
    "sanity": partial(ansible_test, arguments="sanity --junit --skip-test=import --skip-test=pylint"),
}
