# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The stages of ``make test`` and of the longer test runs."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

import database
import workspace as ws
from summary import FAILED, PASSED, SKIPPED, Check, from_go, from_junit

LAB = ws.REPO / "tests" / "lab"
INTEGRATION = ws.REPO / "tests" / "integration"
ENGINE = LAB / "engine"
IMAGES = (
    "kwdb-standin:3.2.1",
    "kwdb-standin:3.2.2",
    "kwdb-standin:3.2.3-crash",
    "kwdb-standin:3.3.0",
    "bini-standin:release2.0",
)


@dataclass(frozen=True)
class Stage:
    """A stage of the tests.

    Args:
        work: runs the stage. It gets the log file, and whether to show the output.
        after_lab: whether to wait until the cluster has been created, which uses all processors.
        nodes: whether the stage needs the cluster's nodes.
        newer: whether it uses the newer Python.
        beside: name of a later stage. Until that has ended, this stage runs in the background.
        nice: how far its priority is lowered in the background; 0 if its tests measure times.
    """

    name: str
    work: Callable[[Path, bool], list[Check]]
    after_lab: bool = False
    nodes: bool = False
    newer: bool = False
    beside: str = ""
    nice: int = 5


def first() -> ws.Python:
    environment = ws.python("first")
    assert environment is not None  # if the first environment is missing, python() raises an error
    return environment


def _checked(name: str, argv: Sequence[object], log: Path, echo: bool, **options: object) -> Check:
    """Run a command as one check, which passes if the exit code is 0."""
    code = ws.run(argv, log, echo=echo, **options)
    return Check(name, PASSED) if code == 0 else Check(name, FAILED, f"exit code {code}: {ws.tail_of(log, 6)}")


def _pytest(
    log: Path, echo: bool, targets: Sequence[Path], *options: str, environment: ws.Python | None = None, cwd: Path = ws.REPO,
    collections: Path = ws.COLLECTIONS, env: Mapping[str, str] | None = None, seconds: float = 1200,
) -> list[Check]:  # fmt: skip
    """Run pytest and return a check for each test. By default it uses the first Python."""
    environment = environment or first()
    junit = log.with_suffix(".xml")
    junit.unlink(missing_ok=True)
    variables = {
        **ws.ansible_env(environment),
        "PYTHONPATH": os.pathsep.join(map(str, (collections, ws.REPO, LAB, LAB / "apiserver", ws.HERE))),
        "KAIWUDB_COLLECTIONS": str(collections),
        "KAIWUDB_LAB_BIN": str(ws.BIN),
        **(env or {}),
    }
    # With -v the log shows the finished tests, even if the stage is ended early.
    argv = [environment.venv / "bin" / "python", "-m", "pytest", "-v", "-p", "no:cacheprovider", "--color=no"]
    argv += ["--import-mode=importlib", f"--junitxml={junit}", *options, *targets]
    code = ws.run(argv, log, cwd=cwd, env=variables, echo=echo, seconds=seconds)
    checks = from_junit([junit]) if junit.exists() else []
    if code not in (0, 1, 5) or (code == 1 and not any(check.outcome == FAILED for check in checks)):
        checks.append(Check("pytest", FAILED, f"exit code {code}: {ws.tail_of(log, 6)}"))
    return checks or [Check("pytest", SKIPPED, "no tests were collected")]


def lint(log: Path, echo: bool) -> list[Check]:
    """Check the files of the collection, without running its code."""
    environment, tree = first(), ws.sync_tree()
    tool = environment.venv / "bin"
    options = {"env": ws.ansible_env(environment, ws.TREE)}
    plugins = [tool / "antsibull-docs", "lint-collection-docs", "--plugin-docs", "--skip-rstcheck", "."]
    lint_all = [tool / "ansible-lint", "--offline", "--profile=production"]
    generator = ws.REPO / "tests" / "tools" / "generate.py"
    return [
        _checked("ruff", [tool / "ruff", "check", "--no-cache", "--output-format=concise", ws.REPO], log, echo),
        _checked("ansible-lint (production)", lint_all, log, echo, cwd=tree, **options),
        _checked("antsibull-changelog lint", [tool / "antsibull-changelog", "lint"], log, echo, cwd=tree, **options),
        _checked("antsibull-docs lint", plugins, log, echo, cwd=tree, **options),
        _importer(environment, log, echo),
        _checked("reuse lint", [tool / "reuse", "lint"], log, echo),
        *docs(log, echo),
        _checked("generated files are current", [tool / "python", generator, "--check"], log, echo, **options),
    ]


def docs(log: Path, echo: bool) -> list[Check]:
    """Build the documentation in .lab/site. Broken links are errors."""
    argv = [
        first().venv / "bin" / "mkdocs",
        "build",
        f"--config-file={ws.sync_tree() / 'docs' / 'mkdocs.yml'}",
        f"--site-dir={ws.LAB / 'site'}",
    ]
    return [_checked("mkdocs", argv, log, echo, env={"NO_MKDOCS_2_WARNING": "1"})]


def _importer(environment: ws.Python, log: Path, echo: bool) -> Check:
    """Check the tarball with galaxy-importer, like Galaxy and Automation Hub. ansible-lint is skipped, because C(lint)
    runs it.
    """
    name, work = "galaxy-importer", ws.LAB / "importer"
    try:
        tarball = ws.build(environment, log, work / "dist")  # its own directory, because other stages use the default
    except ws.StageError as error:
        return Check(name, FAILED, str(error))
    config = ws.LAB / "galaxy-importer.cfg"
    config.write_text(
        "[galaxy-importer]\nCHECK_REQUIRED_TAGS = True\nCHECK_CHANGELOG = True\nRUN_ANSIBLE_LINT = False\n"
        "RUN_ANSIBLE_TEST = False\nANSIBLE_LOCAL_TMP = ~/.ansible/tmp\n",
        encoding="utf-8",
    )
    env = {**ws.ansible_env(environment), "GALAXY_IMPORTER_CONFIG": str(config)}
    before = len(log.read_text(encoding="utf-8", errors="replace"))
    check = _checked(
        name, [environment.venv / "bin" / "python", "-m", "galaxy_importer.main", tarball], log, echo, cwd=work, env=env
    )
    said = log.read_text(encoding="utf-8", errors="replace")[before:]
    if check.outcome == PASSED and "ERROR: " in said:
        return Check(name, FAILED, said[said.index("ERROR: ") :][:300])
    return check


def typing(log: Path, echo: bool) -> list[Check]:
    environment = first()
    ws.sync_tree()
    argv = [
        environment.venv / "bin" / "mypy", "--strict", "--config-file", ws.REPO / "pyproject.toml",
        f"--cache-dir={ws.LAB / 'mypy'}", "ansible_collections/kaiwudb/kubernetes/plugins/module_utils",
    ]  # fmt: skip
    env = ws.ansible_env(environment)
    return [_checked("mypy --strict plugins/module_utils", argv, log, echo, cwd=ws.TREE, env=env)]


def snapshot(log: Path, echo: bool) -> list[Check]:
    """Record the public interface of this release and the objects that it leaves in clusters, for the tests of later
    releases.
    """
    environment, tree = first(), ws.sync_tree()
    said = (ws.REPO / "galaxy.yml").read_text(encoding="utf-8").splitlines()
    version = next(line.partition(":")[2].strip() for line in said if line.startswith("version:"))
    return [
        _checked(
            f"{tool} of {version}",
            [environment.venv / "bin" / "python", ws.REPO / "tests" / "tools" / f"{tool}.py", *arguments],
            log, echo, cwd=ws.REPO, env={**ws.ansible_env(environment), "PYTHONPATH": ws.TREE},
        )
        for tool, arguments in (("interface", (tree, version)), ("record_states", (version,)))
    ]  # fmt: skip


def units(log: Path, echo: bool, thorough: bool = False) -> list[Check]:
    """Run the unit tests, on the newer Python if there is one.

    C(thorough) runs only those that take too long for `make test`.
    """
    tree = ws.sync_tree()
    return _pytest(
        log, echo, [tree / "tests" / "unit"], "-n", "2", "-m", "thorough" if thorough else "not thorough",
        environment=ws.python("newer"), cwd=tree, collections=ws.TREE, env={"PYTHONDONTWRITEBYTECODE": ""},
    )  # fmt: skip


def units_official(log: Path, echo: bool) -> list[Check]:
    """Run the unit tests with ansible-test on the first Python. It starts a process for each test."""
    environment = first()
    ws.sync_tree()
    shutil.rmtree(ws.COLLECTION / "tests" / "output", ignore_errors=True)
    version = environment.venv.name.removeprefix("venv-")
    argv = [environment.venv / "bin" / "ansible-test", "units", "--local", f"--python={version}"]
    return [_checked("ansible-test units", argv, log, echo, cwd=ws.COLLECTION, env=ws.ansible_test_env(environment))]


def sanity(log: Path, echo: bool, *chosen: str, which: str = "first") -> list[Check]:
    """Run ansible-test sanity. C(chosen) are options that select some of its tests."""
    environment = ws.python(which)
    if environment is None:
        return [Check("sanity", SKIPPED, "no second, newer Python was found")]
    tree = ws.sync_tree()
    output = tree / "tests" / "output"
    shutil.rmtree(output, ignore_errors=True)
    version = environment.venv.name.removeprefix("venv-")
    argv = [
        environment.venv / "bin" / "ansible-test",
        "sanity",
        "--local",
        f"--python={version}",
        "--junit",
        "--color=no",
        *chosen,
    ]
    code = ws.run(argv, log, cwd=tree, env=ws.ansible_test_env(environment), echo=echo, seconds=1500)
    checks = from_junit((output / "junit").glob("*.xml"))
    shutil.rmtree(output, ignore_errors=True)  # old files would make the next run fail
    if code and not any(check.outcome == FAILED for check in checks):
        checks.append(Check("ansible-test sanity", FAILED, f"exit code {code}: {ws.tail_of(log, 6)}"))
    return checks


def engine(log: Path, echo: bool) -> list[Check]:
    """Run go vet and the Go tests of the stand-in database."""
    if not shutil.which("go"):
        return [Check("engine", FAILED, "Go is needed (https://go.dev)")]
    # Use the same flags as for the image. Go compiles all packages again if they differ.
    how: dict[str, object] = {"cwd": ENGINE, "env": {"CGO_ENABLED": "0"}}
    vet = _checked("go vet", ["go", "vet", "-trimpath", "./..."], log, echo, **how)
    events = log.with_suffix(".json")
    events.unlink(missing_ok=True)
    code = ws.run(["go", "test", "-trimpath", "-vet=off", "-json", "./..."], events, seconds=900, **how)
    checks = from_go(events.read_text(encoding="utf-8", errors="replace").splitlines())
    if code and not any(check.outcome == FAILED for check in checks):
        checks.append(Check("go test", FAILED, f"exit code {code}: {ws.tail_of(events, 6)}"))
    return [vet, *checks]


def _package(program: str, package: str, log: Path) -> None:
    """Install a Debian package if its program is missing."""
    if not shutil.which(program):
        # Another process may be installing packages, so wait for the lock.
        install = f"apt-get -o DPkg::Lock::Timeout=300 install -qy --no-install-recommends {package}"
        ws.run(["sh", "-c", f"{install} || {{ apt-get update -q && {install}; }}"], log, seconds=300)


def harness(log: Path, echo: bool, thorough: bool = False) -> list[Check]:
    """Run the tests of the test tools: API server, result counter, workload, local clusters, stand-in database, AWX
    configuration, alerts.

    C(thorough) runs only those that take too long for `make test`.
    """
    _package("promtool", "prometheus", log)
    parts = ("local", "honesty", "apiserver", "awx", "env", "workload", "monitoring")  # first those that mostly wait
    return _pytest(
        log, echo, [LAB / name for name in parts], "-n", "4", "--dist", "worksteal", "-p", "plain_api",
        "-m", "thorough" if thorough else "not thorough",
    )  # fmt: skip


def _go_program(package: str, log: Path, echo: bool, *options: str) -> Check:
    """Build a Go program. This takes minutes for the first time."""
    return _checked(
        f"build {package}", ["go", "install", *options, package], log, echo, env={"GOBIN": ws.BIN}, seconds=900
    )


def _s3_server(log: Path, echo: bool) -> Check:
    return _go_program("github.com/versity/versitygw/cmd/versitygw@v1.8.0", log, echo)


def backup(log: Path, echo: bool, thorough: bool = False) -> list[Check]:
    """Back up one cluster of local processes and restore it into another one.

    C(thorough) also kills twenty restores, and uses a real S3 server, which takes minutes to build.
    """
    tree = ws.sync_tree()
    checks = [_s3_server(log, echo)] if thorough else []
    options = [] if thorough else ["-m", "not thorough"]
    return checks + _pytest(log, echo, [LAB / "backup"], *options, cwd=tree, collections=ws.TREE)


def rulebook(log: Path, echo: bool) -> list[Check]:
    """Test examples/eda with the real ansible-rulebook, in an environment of its own, and the real Alertmanager."""
    _package("java", "default-jre-headless", log)
    _package("prometheus-alertmanager", "prometheus-alertmanager", log)
    environment, own = first(), ws.LAB / "venv-rulebook"
    ws.install(environment, log)
    packages = ["ansible-rulebook~=1.3", f"ansible-core=={environment.core}", "-r", ws.REPO / "requirements.txt"]
    made = [
        _checked("make an environment", [environment.venv / "bin" / "python", "-m", "venv", own], log, echo),
        _checked("install ansible-rulebook", [own / "bin" / "pip", "install", "-q", *packages], log, echo),
    ]
    env = {**ws.cluster_env(), "KAIWUDB_RULEBOOK": str(own / "bin" / "ansible-rulebook")}
    return made + _pytest(log, echo, [LAB / "eda"], env=env)


def slices(log: Path, echo: bool) -> list[Check]:
    """Run one job over 200 clusters in four slices on nodes of receptor.

    The stage C(modules) does it with eight, without nodes.
    """
    receptor = "github.com/ansible/receptor/cmd/receptor-cl"
    # receptorctl compares the versions.
    flags = "-ldflags=-X github.com/ansible/receptor/internal/version.Version=1.4.4"
    argv = ["go", "build", "-trimpath", flags, "-o", ws.BIN / "receptor", receptor]
    env = {"CGO_ENABLED": "0"}
    built = _checked("build receptor", argv, log, echo, cwd=LAB / "awx" / "receptor", env=env, seconds=900)
    if built.outcome == FAILED:
        return [built]
    ws.install(first(), log)
    env = {"KAIWUDB_SLICES": "200/4", "KAIWUDB_RECEPTOR": str(ws.BIN / "receptor")}
    tests = [INTEGRATION / "test_fleet.py"]
    return [built, *_pytest(log, echo, tests, "-p", "plain_api", "-s", env=env, seconds=3600)]


def cert_manager(log: Path, echo: bool) -> list[Check]:
    """Test certificates from cert-manager's own controllers, first with only an API server, then with pods.

    Building the controllers takes minutes.
    """
    source, build = (
        LAB / "cert_manager" / "controller",
        ["go", "build", "-trimpath", "-o", ws.BIN / "cert-manager", "."],
    )
    built = _checked("build cert-manager", build, log, echo, cwd=source, env={"CGO_ENABLED": "0"}, seconds=1800)
    if built.outcome == FAILED:
        return [built]
    ws.install(first(), log)
    options = ["-n", "2", "--dist", "loadfile", "-p", "plain_api"]
    return [built, *_pytest(log, echo, [INTEGRATION / "cert_manager"], *options, env=ws.cluster_env())]


def flux(log: Path, echo: bool) -> list[Check]:
    """Test the example for Flux with its own controllers. Building them takes 20 minutes for the first time."""
    definitions, checks = ws.LAB / "flux", []
    definitions.mkdir(exist_ok=True)
    for name in ("source-controller", "kustomize-controller"):
        module = f"github.com/fluxcd/{name}"
        argv = ["go", "mod", "download", "-json", f"{module}@v1.9.0"]
        told = subprocess.run(argv, capture_output=True, text=True, check=False).stdout
        if '"Dir"' not in told:
            return [*checks, Check(f"download {module}", FAILED, told)]
        # The module refers to its API in a subdirectory that only the repository has. Take the released API instead.
        source = definitions / name
        shutil.rmtree(source, ignore_errors=True)
        shutil.copytree(json.loads(told)["Dir"], source, copy_function=shutil.copyfile)
        subprocess.run(["go", "mod", "edit", f"-dropreplace={module}/api"], cwd=source, check=True)
        build = ["go", "build", "-mod=mod", "-trimpath", "-o", ws.BIN / name, "."]
        checks.append(
            _checked(f"build {module}", build, log, echo, cwd=source, env={"CGO_ENABLED": "0"}, seconds=2400)
        )
        for file in (source / "config" / "crd" / "bases").glob("*.yaml"):
            shutil.copyfile(file, definitions / file.name)
    _package("busybox", "busybox-static", log)  # for the image of the Job
    ws.install(first(), log)
    return [*checks, *_pytest(log, echo, [INTEGRATION / "flux"], env=ws.cluster_env(), seconds=2400)]


def conformance(log: Path, echo: bool) -> list[Check]:
    """Compare the stand-in database with recorded answers of the real one."""
    return _pytest(log, echo, [LAB / "conformance"], seconds=1500)


# The oldest version that the README names, and the newest available one.
OLDEST, NEWEST = "1.28.15", "1.37.3"


def modules_on(version: str) -> Callable[[Path, bool], list[Check]]:
    """Run C(modules) against another version of the Kubernetes API server. Building it takes up to half an hour."""

    def work(log: Path, echo: bool) -> list[Check]:
        argv, env = [ws.KIND / "node-image", "kube"], {"KAIWUDB_LAB_KUBERNETES": version}
        built = _checked(f"build Kubernetes {version}", argv, log, echo, env=env, seconds=3600)
        return [built] if built.outcome == FAILED else [built, *modules(log, echo, env=env)]

    return work


def modules(log: Path, echo: bool, which: str = "first", env: Mapping[str, str] | None = None) -> list[Check]:
    """Test the modules, installed from the tarball, against an API server without nodes.

    Tests marked as thorough run only on the newer Python.
    """
    environment = ws.python(which)
    if environment is None:
        return [Check("modules", SKIPPED, "no second, newer Python was found")]
    ws.install(first(), log)
    _package("jq", "jq", log)
    options = ["-n", "2", "--dist", "loadfile", "--no-loadscope-reorder", "-p", "plain_api"]
    options += ["-m", "not thorough"] if which == "first" else []
    return _pytest(log, echo, _long_first(INTEGRATION, LONG_MODULES), *options, environment=environment, env=env)


def _long_first(tests: Path, long: Sequence[str]) -> list[Path]:
    """Return the test files of a directory. Long ones come first, so that none of them runs alone at the end."""
    names = sorted(path.name for path in tests.glob("test_*.py"))
    return [tests / name for name in (*long, *(name for name in names if name not in long))]


LONG_MODULES = ("test_both_ways.py", "test_cluster_modules.py", "test_inventory.py", "test_fleet.py", "test_rollout.py")
# These tests label Kubernetes nodes or remove them, which would disturb others.
ALONE = ("test_zones.py", "test_maintain_node.py", "test_lost_worker.py")
LONG = (
    "test_docs.py",
    "test_rollout.py",
    "test_secure.py",
    "test_replace_node.py",
    "test_check_mode.py",
    "test_upgrades.py",
    "test_no_secret.py",
    "test_backup.py",
    "test_awx.py",
    "test_volumes.py",
    "test_highest_pod.py",
    "test_two_runs.py",
)


def behaviour(log: Path, echo: bool, alone: bool = False, thorough: bool = False) -> list[Check]:
    """Test the modules on the real cluster: check mode, idempotence, refusals, hopeless waits, two simultaneous runs.

    Args:
        alone: whether to run only the tests that change the cluster's nodes, one after the other. All others run in
            parallel.
        thorough: whether to add the tests that take too long for `make test`.
    """
    tests = INTEGRATION / "kind"
    ws.install(first(), log)
    checks: list[Check] = []
    if thorough:
        _package("busybox", "busybox-static", log)  # for the image of a CronJob
        _package("chromium", "chromium", log)
        checks += [_go_program("helm.sh/helm/v3/cmd/helm@v3.19.0", log, echo), _s3_server(log, echo)]
    together = [path for path in _long_first(tests, LONG) if path.name not in ALONE]
    options = [] if alone else ["-n", "4", "--dist", "loadfile", "--no-loadscope-reorder"]
    options += [] if thorough else ["-m", "not thorough"]
    targets = [tests / name for name in ALONE] if alone else together
    return checks + _pytest(log, echo, targets, *options, env=ws.cluster_env(), seconds=2400)


def faults(log: Path, echo: bool, part: str = "quick") -> list[Check]:
    """Run operations under a workload while they are killed or disturbed, and write tables and figures.

    C(part) is ``quick`` for a selection, or ``all`` for every row of the tables.
    """
    ws.install(first(), log)
    record = ws.RESULTS / f"faults-{part}.jsonl"
    record.unlink(missing_ok=True)
    if part == "all":  # only this part has faults of the clock
        _package("faketime", "faketime", log)
    # Long tests begin first. Faults of the whole Kubernetes cluster run alone.
    parts = (
        (["-n", "4", "--dist", "loadgroup", "-m", "quick", "--every", "60"],)
        if part == "quick"
        else (["-n", "4", "--dist", "loadgroup", "--no-loadscope-reorder", "-k", "not whole-"], ["-k", "whole-"])
    )
    checks = []
    env = {**ws.cluster_env(), "KAIWUDB_FAULTS_RECORD": str(record)}
    seconds = 1500 if part == "quick" else 5 * 3600
    for options in parts:
        checks += _pytest(log, echo, [LAB / "faults"], *options, env=env, seconds=seconds)
    report = [first().venv / "bin" / "python", LAB / "faults" / "report.py", log.with_suffix(".md"), record]
    report += ["--retries"] if part == "all" else []
    return [*checks, _checked("tables and figures", report, log, echo)]


def lab_up(log: Path, echo: bool) -> list[Check]:
    """Create the cluster and load the images into it."""
    return [_checked("cluster", [ws.KIND / "up"], log, echo, seconds=2400), *images(log, echo)]


def images(log: Path, echo: bool, *wanted: str) -> list[Check]:
    """Build the stand-in database's images, pull all others, and load them into the nodes.

    By default these are all images that the tests may need.
    """
    named = [os.environ[name] for name in database.VARIABLES if os.environ.get(name)]
    wanted = tuple(dict.fromkeys(wanted or (*named, *IMAGES)))
    ours = [image for image in wanted if image in IMAGES]
    if ours:
        built = _checked("build the stand-in's images", [ENGINE / "image" / "build.sh", *ours], log, echo)
        if built.outcome == FAILED:
            return [built]
    missing = next((image for image in wanted if image not in IMAGES and not database.have(image)), None)
    if missing:
        return [Check(f"pull {missing}", FAILED, "no registry serves it")]
    return [_checked("load the images", [ws.KIND / "load", *wanted], log, echo)]


def demo(log: Path, echo: bool, env: dict[str, str] | None = None) -> list[Check]:
    """Run the demo, which is the first command of the README, with the images of the other stages."""
    return [_checked("demo", [LAB / "demo" / "run"], log, echo, env={**ws.cluster_env(), **(env or {})})]


def lab_on(version: str) -> Callable[[Path, bool], list[Check]]:
    """Create the cluster with another Kubernetes version, and test the demo and an upgrade while a pod is down.

    Then create the usual cluster again.
    """

    def work(log: Path, echo: bool) -> list[Check]:
        env = {"KAIWUDB_LAB_KUBERNETES": version}
        checks = [_checked("cluster", [ws.KIND / "up"], log, echo, env=env, seconds=4800)]
        if checks[0].outcome == PASSED:
            found = ws.kubernetes_version()
            checks.append(Check("its version", PASSED if found == f"Kubernetes v{version}" else FAILED, found))
            checks += demo(log, echo, env)
            checks += _pytest(log, echo, [INTEGRATION / "kind" / "test_lower_pod.py"], env=ws.cluster_env())
        return [*checks, *lab_up(log, echo)]

    return work


def crowd(log: Path, echo: bool) -> list[Check]:
    """Run the demo in a namespace with a mutating webhook, a quota, limits and an image policy, through a proxy."""
    environment = first()
    ws.install(environment, log)
    env = {**ws.ansible_env(environment), **ws.cluster_env(), "PYTHONPATH": ws.COLLECTIONS}
    argv = [environment.venv / "bin" / "python", LAB / "crowd" / "run"]
    return [_checked("the demo's walk among others", argv, log, echo, env=env, seconds=3600)]


def devices(log: Path, echo: bool) -> list[Check]:
    """Run 3,000 simulated devices that write through the real Telegraf, during an upgrade and the loss of a node."""
    environment = first()
    ws.install(environment, log)
    _package("mosquitto", "mosquitto", log)
    _package("psql", "postgresql-client", log)
    print(database.choose(), flush=True)
    plugins = "custom,outputs.exec,inputs.mqtt_consumer,parsers.json,serializers.json"
    built = _go_program("github.com/influxdata/telegraf/cmd/telegraf@v1.37.2", log, echo, f"-tags={plugins}")
    env = {**ws.ansible_env(environment), "KUBECONFIG": ws.LAB / "kubeconfig"}
    argv = [environment.venv / "bin" / "python", LAB / "devices" / "run"]
    loaded = images(log, echo, *(os.environ[name] for name in database.VARIABLES))
    return [built, *loaded, _checked("3,000 devices", argv, log, echo, env=env, seconds=3600)]


def bench(log: Path, echo: bool) -> list[Check]:
    """Run the shortest part of the benchmark, to see that it still works."""
    return [_checked("bench", [ws.REPO / "tests" / "bench" / "run", "requests"], log, echo)]


def molecule(scenario: str) -> Callable[[Path, bool], list[Check]]:
    """Return the work of a stage that runs a Molecule scenario with the installed collection."""

    def work(log: Path, echo: bool) -> list[Check]:
        environment = first()
        # Molecule keeps its state here. Scenarios that run at the same time must not share it.
        home = {"ANSIBLE_HOME": ws.LAB / "ansible" / scenario}
        # Otherwise Molecule would take the state of an interrupted run for a prepared one.
        shutil.rmtree(home["ANSIBLE_HOME"] / "tmp", ignore_errors=True)
        env = {**ws.ansible_env(environment), **ws.cluster_env(), **home}
        argv = [environment.venv / "bin" / "molecule", "test", "-s", scenario]
        return [_checked(scenario, argv, log, echo, env=env, seconds=900)]

    return work


def _scenario(name: str, beside: str = "") -> Stage:
    return Stage(f"molecule-{name}", molecule(name), after_lab=True, nodes=True, beside=beside)


# First the quick stages, then those that need the cluster or an idle machine. Stages that measure times on the cluster
# (behaviour, faults) run alone. While a stage mostly waits, others can run in the background.
STAGES = (
    Stage("lint", lint, beside="harness", nice=10),
    Stage("typing", typing),
    Stage("units", units, newer=True),
    Stage("engine", engine),
    Stage("lab", lab_up, after_lab=True),
    Stage("conformance", conformance, after_lab=True, beside="harness", nice=0),
    Stage("modules", modules, after_lab=True, beside="behaviour-nodes"),
    Stage("behaviour-nodes", lambda log, echo: behaviour(log, echo, alone=True), after_lab=True, nodes=True),
    Stage("harness", harness, after_lab=True),
    Stage("behaviour", behaviour, after_lab=True, nodes=True),
    Stage("faults", faults, after_lab=True, nodes=True),
    Stage("backup", backup, after_lab=True, beside="demo"),
    # The two skipped tests take as long as all others, and ruff, mypy and the unit tests find most of the same errors.
    Stage(
        "sanity",
        lambda log, echo: sanity(log, echo, "--skip-test=import", "--skip-test=pylint"),
        beside="demo",
    ),
    Stage("bench", bench, after_lab=True, beside="demo"),
    _scenario("article_bini", beside="demo"),
    Stage("demo", demo, after_lab=True, nodes=True),
)
ON_DEMAND = (
    *map(_scenario, ("deploy", "prepare_ssh")),
    Stage("harness-thorough", lambda log, echo: harness(log, echo, thorough=True), after_lab=True),
    Stage("units-thorough", lambda log, echo: units(log, echo, thorough=True)),
    Stage("units-official", units_official),
    Stage("sanity-slow", lambda log, echo: sanity(log, echo, "--test=import", "--test=pylint")),
    # The result of the other tests does not depend on the version of Python.
    Stage(
        "sanity-newer",
        lambda log, echo: sanity(log, echo, "--test=compile", "--test=import", which="newer"),
        newer=True,
    ),
    Stage("modules-oldest", modules_on(OLDEST), after_lab=True),
    Stage("modules-newest", modules_on(NEWEST), after_lab=True),
    Stage("lab-oldest", lab_on(OLDEST)),
    Stage("lab-newest", lab_on(NEWEST)),
    Stage("modules-newer", lambda log, echo: modules(log, echo, "newer"), after_lab=True, newer=True),
    Stage("backup-thorough", lambda log, echo: backup(log, echo, thorough=True)),
    Stage("rulebook", rulebook, after_lab=True, nodes=True),
    Stage("slices", slices),
    Stage("cert-manager", cert_manager, after_lab=True, nodes=True),
    Stage("flux", flux, after_lab=True, nodes=True),
    Stage("crowd", crowd, after_lab=True, nodes=True),
    Stage("devices", devices, after_lab=True, nodes=True),
    Stage("docs", docs),
    Stage("snapshot", snapshot),
    Stage("lab-images", images),
    Stage("thorough", lambda log, echo: behaviour(log, echo, thorough=True), after_lab=True, nodes=True),
    Stage(
        "thorough-nodes", lambda log, echo: behaviour(log, echo, alone=True, thorough=True), after_lab=True, nodes=True
    ),
    Stage("faults-all", lambda log, echo: faults(log, echo, "all"), after_lab=True, nodes=True),
)
