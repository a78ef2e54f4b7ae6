# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The stages of ``make test`` and of the longer test runs."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path

import database
import workspace as ws
from job import FAILED, PASSED, SKIPPED, Check, Job

LAB, INTEGRATION, TOOLS = (ws.REPO / "tests" / name for name in ("lab", "integration", "tools"))
IMAGES = (
    *database.STAND_IN, *database.ROLLING_STAND_IN, "kwdb-standin:3.2.92-crash", "kwdb-standin:3.90.0", "bini-standin:release2.0",
)  # fmt: skip
S3_SERVER = "github.com/versity/versitygw/cmd/versitygw@v1.8.0"
OLDEST, NEWEST = "1.28.15", "1.37.3"  # the oldest Kubernetes that the README names, and the newest available one
QUICK = ("-m", "not thorough")
FILE_BY_FILE = ("--dist", "loadfile", "--no-loadscope-reorder")
# Long test files begin first, so that none of them runs alone at the end.
LONG_MODULES = ("both_ways", "cluster_modules", "inventory", "fleet", "rollout")
LONG_BEHAVIOUR = (
    "docs", "rollout", "secure", "replace_node", "check_mode", "upgrades", "no_secret", "backup", "awx", "volumes",
    "highest_pod", "two_runs", "failing_pair",
)  # fmt: skip
ALONE = ("zones", "maintain_node", "lost_worker")  # they label Kubernetes nodes or remove them, which disturbs others


def install(job: Job) -> None:
    """Install the collection from its tarball."""
    ws.install(ws.first(), job.log)


# ---- without a cluster


def lint(job: Job) -> None:
    """Check the files of the collection, without running its code."""
    tool, tree, env = ws.first().bin, ws.sync_tree(), ws.ansible_env(ws.first(), ws.TREE)
    job.check("ruff", tool / "ruff", "check", "--no-cache", "--output-format=concise", ws.REPO)
    for program, *arguments in (
        ("ansible-lint", "--offline", "--profile=production"),
        ("antsibull-changelog", "lint"),
        ("antsibull-docs", "lint-collection-docs", "--plugin-docs", "--skip-rstcheck", "."),
    ):
        job.check(program, tool / program, *arguments, cwd=tree, env=env)
    _check_like_galaxy(job)
    job.check("reuse", tool / "reuse", "lint")
    docs(job)
    job.check("generated files are current", tool / "python", TOOLS / "generate.py", "--check", env=env)


def _check_like_galaxy(job: Job) -> None:
    """Check the tarball with galaxy-importer, like Galaxy and Automation Hub."""
    python, work = ws.first(), ws.LAB / "importer"
    tarball = ws.build(python, job.log, work / "dist")  # its own directory, because other stages use the default
    (work / "config").write_text(
        "[galaxy-importer]\nCHECK_REQUIRED_TAGS = True\nCHECK_CHANGELOG = True\nRUN_ANSIBLE_LINT = False\n"
        "RUN_ANSIBLE_TEST = False\nANSIBLE_LOCAL_TMP = ~/.ansible/tmp\n"
    )
    env = {**ws.ansible_env(python), "GALAXY_IMPORTER_CONFIG": work / "config"}
    start = job.log.stat().st_size
    job.check("galaxy-importer", python.bin / "python", "-m", "galaxy_importer.main", tarball, cwd=work, env=env)
    if error := re.search(rb"ERROR: .*", job.log.read_bytes()[start:]):  # its exit code does not show all errors
        job.checks[-1] = Check("galaxy-importer", FAILED, error[0].decode())


def docs(job: Job) -> None:
    """Build the documentation in .lab/site. Broken links are errors."""
    paths = [f"--config-file={ws.sync_tree() / 'docs' / 'mkdocs.yml'}", f"--site-dir={ws.LAB / 'site'}"]
    job.check("mkdocs", ws.first().bin / "mkdocs", "build", *paths, env={"NO_MKDOCS_2_WARNING": "1"})


def typing(job: Job) -> None:
    source = ws.sync_tree().relative_to(ws.TREE) / "plugins" / "module_utils"
    options = ["--strict", "--config-file", ws.REPO / "pyproject.toml", f"--cache-dir={ws.LAB / 'mypy'}"]
    job.check("mypy", ws.first().bin / "mypy", *options, source, cwd=ws.TREE, env=ws.ansible_env(ws.first()))


def snapshot(job: Job) -> None:
    """Record the public interface of this release and the objects that it leaves in clusters."""
    [version] = re.findall(r"(?m)^version: *(\S+)", (ws.REPO / "galaxy.yml").read_text(encoding="utf-8"))
    env = {**ws.ansible_env(ws.first()), "PYTHONPATH": ws.TREE}
    for tool, *arguments in (("interface", ws.sync_tree(), version), ("record_states", version)):
        job.check(f"{tool} of {version}", ws.first().bin / "python", TOOLS / f"{tool}.py", *arguments, env=env)


def units(job: Job, marker: str = "not thorough") -> None:
    """Run the unit tests, on the newer Python if there is one."""
    env = {"PYTHONDONTWRITEBYTECODE": ""}
    job.pytest("tests/unit", "-n", "2", "-m", marker, python=ws.python("newer"), from_source=True, env=env)


def ansible_test(job: Job, arguments: str, which: str = "first") -> None:
    python, output = ws.python(which), ws.sync_tree() / "tests" / "output"
    if python is None:
        job.checks.append(Check("ansible-test", SKIPPED, "no second, newer Python was found"))
        return
    shutil.rmtree(output, ignore_errors=True)
    options = ["--local", f"--python={python.venv.name.removeprefix('venv-')}", "--color=no"]
    env = ws.ansible_test_env(python)
    code = job.run(python.bin / "ansible-test", *arguments.split(), *options, cwd=ws.COLLECTION, env=env)
    job.add_junit_results("ansible-test", code, output.glob("junit/*.xml"))
    shutil.rmtree(output, ignore_errors=True)  # old files would make the next run fail


def engine(job: Job) -> None:
    """Test the stand-in database. The flags are those of its image; with others Go would compile all packages again."""
    for command in (["vet"], ["test", "-vet=off"]):
        job.check(f"go {command[0]}", "go", *command, "-trimpath", "./...", cwd=LAB / "engine", env={"CGO_ENABLED": 0})


def harness(job: Job, marker: str = "not thorough") -> None:
    """Test the alerts, the configuration of AWX, and that the stand-ins behave like the real database and API server."""
    job.install_package("promtool", "prometheus")
    parts = ("local", "honesty", "apiserver", "awx", "env", "workload", "monitoring")  # first those that mostly wait
    job.pytest(*(LAB / name for name in parts), "-n", "4", "--dist", "worksteal", "-p", "plain_api", "-m", marker)


def backup(job: Job, thorough: bool = False) -> None:
    """Back up one cluster of local processes and restore it into another one."""
    if thorough:
        job.install_go_program(S3_SERVER)
    job.pytest(LAB / "backup", *(() if thorough else QUICK), from_source=True)


# ---- with an API server


def _list_test_files(folder: Path, first: Sequence[str], without: Sequence[str] = ()) -> list[Path]:
    names = sorted(path.stem.removeprefix("test_") for path in folder.glob("test_*.py"))
    return [folder / f"test_{name}.py" for name in dict.fromkeys((*first, *names)) if name not in without]


def modules(job: Job, which: str = "first", kubernetes: str = "") -> None:
    """Test the modules against an API server without nodes. Tests marked as thorough run only on the newer Python."""
    env = {"KAIWUDB_LAB_KUBERNETES": kubernetes} if kubernetes else {}
    if kubernetes:
        job.require(f"build Kubernetes {kubernetes}", ws.KIND / "node-image", "kube", env=env, seconds=3600)
    install(job)
    job.install_package("jq", "jq")
    options = ["-n", "2", *FILE_BY_FILE, "-p", "plain_api", *(QUICK if which == "first" else ())]
    job.pytest(*_list_test_files(INTEGRATION, LONG_MODULES), *options, python=ws.python(which), env=env)


def slices(job: Job) -> None:
    """Run one job over 200 clusters in four slices on nodes of receptor."""
    module = "github.com/ansible/receptor"
    version = f"-ldflags=-X {module}/internal/version.Version=1.4.4"  # receptorctl compares the versions
    job.build_go_program("receptor", LAB / "awx" / "receptor", version, f"{module}/cmd/receptor-cl")
    install(job)
    env = {"KAIWUDB_SLICES": "200/4", "KAIWUDB_RECEPTOR": str(ws.BIN / "receptor")}
    job.pytest(INTEGRATION / "test_fleet.py", "-p", "plain_api", "-s", env=env, seconds=3600)


# ---- with the cluster


def lab(job: Job) -> None:
    """Create the cluster and load the images into it."""
    if job.run(ws.KIND / "up", seconds=2400):  # a busy machine may need a second attempt
        job.require("create the cluster", ws.KIND / "up", seconds=2400)
    images(job)


def images(job: Job, *wanted: str) -> None:
    """Build the stand-in's images, pull the others, and load them into the nodes; by default all that tests need."""
    named = [os.environ[name] for name in database.VARIABLES if os.environ.get(name)]
    wanted = tuple(dict.fromkeys(wanted or (*named, *IMAGES)))
    if ours := [image for image in wanted if image in IMAGES]:
        job.require("build the stand-in's images", LAB / "engine" / "image" / "build.sh", *ours)
    if missing := next((image for image in wanted if image not in IMAGES and not database.have(image)), None):
        raise ws.StageError(f"no registry serves {missing}")
    job.require("load the images", ws.KIND / "load", *wanted)
    job.checks.append(Check("the nodes have the images", PASSED))


def behaviour(job: Job, alone: bool = False, thorough: bool = False) -> None:
    """Test the modules on the cluster. ``alone`` chooses the tests that change its nodes, which run one at a time."""
    install(job)
    if thorough:
        job.install_package("busybox", "busybox-static")  # for the image of a CronJob
        job.install_package("chromium", "chromium")
        job.install_go_program("helm.sh/helm/v3/cmd/helm@v3.19.0")
        job.install_go_program(S3_SERVER)
    parallel = [*_list_test_files(INTEGRATION / "kind", LONG_BEHAVIOUR, without=ALONE), "-n", "4", *FILE_BY_FILE]
    tests = [INTEGRATION / "kind" / f"test_{name}.py" for name in ALONE] if alone else parallel
    job.pytest(*tests, *(() if thorough else QUICK), env=ws.cluster_env(), seconds=3600 if thorough else 2400)


def faults(job: Job, every_row: bool = False) -> None:
    """Run operations under a workload while they are killed or disturbed, and write tables and figures."""
    install(job)
    record = ws.RESULTS / f"faults-{'all' if every_row else 'quick'}.jsonl"
    ws.RESULTS.mkdir(exist_ok=True)
    record.unlink(missing_ok=True)
    test = partial(job.pytest, LAB / "faults", env={**ws.cluster_env(), "KAIWUDB_FAULTS_RECORD": str(record)})
    if every_row:
        job.install_package("faketime", "faketime")
        test("-n", "4", "--dist", "loadgroup", "--no-loadscope-reorder", "-k", "not whole-", seconds=5 * 3600)
        test("-k", "whole-", seconds=5 * 3600)  # faults of the whole Kubernetes cluster run alone
    else:
        test("-n", "4", "--dist", "loadgroup", "-m", "quick", "--every", "60", seconds=1500)
    arguments = [job.log.with_suffix(".md"), record, *(["--retries"] if every_row else [])]
    job.check("tables and figures", ws.first().bin / "python", LAB / "faults" / "report.py", *arguments)


def demo(job: Job, env: Mapping[str, str] | None = None) -> None:
    job.check("demo", LAB / "demo" / "run", env={**ws.cluster_env(database.STAND_IN), **(env or {})})


def lab_on(job: Job, version: str) -> None:
    """Test the demo and an upgrade on another version of Kubernetes. Then create the usual cluster again."""
    env = {"KAIWUDB_LAB_KUBERNETES": version}
    try:
        job.require(f"create Kubernetes {version}", ws.KIND / "up", env=env, seconds=4800)
        if (found := ws.kubernetes_version()) != f"v{version}":
            raise ws.StageError(f"the cluster has Kubernetes {found}")
        demo(job, env)
        job.pytest(INTEGRATION / "kind" / "test_lower_pod.py", env=ws.cluster_env())
    finally:
        lab(job)


def molecule(job: Job, scenario: str) -> None:
    home = ws.LAB / "ansible" / scenario  # Molecule's state, which simultaneous scenarios must not share
    shutil.rmtree(home / "tmp", ignore_errors=True)  # Molecule would take an interrupted run for a prepared one
    env = {**ws.ansible_env(ws.first()), **ws.cluster_env(), "ANSIBLE_HOME": home}
    job.check(scenario, ws.first().bin / "molecule", "test", "-s", scenario, env=env, seconds=900)


# ---- with other products


def rulebook(job: Job) -> None:
    """Test examples/eda with the real ansible-rulebook, in an environment of its own, and the real Alertmanager."""
    job.install_package("java", "default-jre-headless")
    job.install_package("prometheus-alertmanager", "prometheus-alertmanager")
    install(job)
    tool = ws.LAB / "venv-rulebook" / "bin"
    packages = ["ansible-rulebook~=1.3", f"ansible-core=={ws.first().core}", "-r", ws.REPO / "requirements.txt"]
    job.require("create an environment", ws.first().bin / "python", "-m", "venv", tool.parent)
    job.require("install ansible-rulebook", tool / "pip", "install", "-q", *packages)
    job.pytest(LAB / "eda", env={**ws.cluster_env(), "KAIWUDB_RULEBOOK": str(tool / "ansible-rulebook")})


def cert_manager(job: Job) -> None:
    """Test certificates from cert-manager's own controllers, with only an API server and with pods."""
    job.build_go_program("cert-manager", LAB / "cert_manager" / "controller", ".")
    install(job)
    job.pytest(INTEGRATION / "cert_manager", "-n", "2", "--dist", "loadfile", "-p", "plain_api", env=ws.cluster_env())


def flux(job: Job) -> None:
    """Test the example for Flux with its own controllers. Building them takes 20 minutes for the first time."""
    for name in ("source-controller", "kustomize-controller"):
        module, source = f"github.com/fluxcd/{name}", ws.LAB / "flux" / name
        download = json.loads(subprocess.check_output(["go", "mod", "download", "-json", f"{module}@v1.9.0"]))
        shutil.rmtree(source, ignore_errors=True)
        shutil.copytree(download["Dir"], source, copy_function=shutil.copyfile)
        # The module refers to its API in a subdirectory that only the repository has. Take the released API instead.
        job.require("use the released API", "go", "mod", "edit", f"-dropreplace={module}/api", cwd=source)
        job.build_go_program(name, source, "-mod=mod", ".")
        for file in source.glob("config/crd/bases/*.yaml"):
            shutil.copyfile(file, source.parent / file.name)
    job.install_package("busybox", "busybox-static")  # for the image of the Job
    install(job)
    job.pytest(INTEGRATION / "flux", env=ws.cluster_env(), seconds=2400)


def crowd(job: Job) -> None:
    """Run the demo in a namespace with a mutating webhook, a quota, limits and an image policy, through a proxy."""
    install(job)
    env = {**ws.ansible_env(ws.first()), **ws.cluster_env(), "PYTHONPATH": ws.COLLECTIONS}
    job.check("the demo among others", ws.first().bin / "python", LAB / "crowd" / "run", env=env, seconds=3600)


def devices(job: Job) -> None:
    """Run 3,000 simulated devices that write through the real Telegraf, during an upgrade and the loss of a node."""
    install(job)
    job.install_package("mosquitto", "mosquitto")
    job.install_package("psql", "postgresql-client")
    print(database.choose(), flush=True)
    plugins = "custom,outputs.exec,inputs.mqtt_consumer,parsers.json,serializers.json"
    job.install_go_program("github.com/influxdata/telegraf/cmd/telegraf@v1.37.2", f"-tags={plugins}")
    images(job, *(os.environ[name] for name in database.VARIABLES))
    env = {**ws.ansible_env(ws.first()), "KUBECONFIG": ws.LAB / "kubeconfig"}
    job.check("3,000 devices", ws.first().bin / "python", LAB / "devices" / "run", env=env, seconds=3600)


def pair(job: Job) -> None:
    """Try every way between the two images while devices write."""
    both = [os.environ[name] for name in database.VARIABLES]
    install(job)
    images(job, *both)
    env = {**ws.ansible_env(ws.first()), **ws.cluster_env()}
    job.check(
        "the collection allows no way that fails",
        ws.first().bin / "python",
        LAB / "demo" / "pair",
        *both,
        env=env,
        seconds=7200,
    )


STAGES: dict[str, Callable[[Job], None]] = {
    **{stage.__name__: stage for stage in (lint, docs, typing, snapshot, units, engine, harness, backup)},
    **{
        stage.__name__: stage
        for stage in (modules, slices, lab, behaviour, faults, demo, rulebook, flux, crowd, devices, pair)
    },
    **{f"molecule-{name}": partial(molecule, scenario=name) for name in ("deploy", "article_bini", "prepare_ssh")},
    "install": lambda job: job.checks.append(Check(str(ws.install(ws.first(), job.log)), PASSED)),
    "units-thorough": partial(units, marker="thorough"),
    "units-official": partial(ansible_test, arguments="units"),
    # The two skipped tests take as long as all others, and ruff, mypy and the unit tests find most of the same errors.
    "sanity": partial(ansible_test, arguments="sanity --junit --skip-test=import --skip-test=pylint"),
    "sanity-slow": partial(ansible_test, arguments="sanity --junit --test=import --test=pylint"),
    "sanity-newer": partial(ansible_test, arguments="sanity --junit --test=compile --test=import", which="newer"),
    "conformance": lambda job: job.pytest(LAB / "conformance", seconds=1500),
    "harness-thorough": partial(harness, marker="thorough"),
    "backup-thorough": partial(backup, thorough=True),
    "modules-newer": partial(modules, which="newer"),
    "modules-oldest": partial(modules, kubernetes=OLDEST),
    "modules-newest": partial(modules, kubernetes=NEWEST),
    "lab-images": images,
    "lab-oldest": partial(lab_on, version=OLDEST),
    "lab-newest": partial(lab_on, version=NEWEST),
    "behaviour-nodes": partial(behaviour, alone=True),
    "thorough": partial(behaviour, thorough=True),
    "thorough-nodes": partial(behaviour, alone=True, thorough=True),
    "faults-all": partial(faults, every_row=True),
    "bench": lambda job: job.check("bench", ws.REPO / "tests" / "bench" / "run", "requests"),  # its shortest row
    "cert-manager": cert_manager,
}
