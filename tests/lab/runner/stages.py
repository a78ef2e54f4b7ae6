# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The stages of ``make test`` and ``make e2e``, and the steps of the long tests (parts.py)."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path

from tests.lab.runner import database, programs
from tests.lab.runner import workspace as ws
from tests.lab.runner.job import FAILED, PASSED, SKIPPED, Check, Job

LAB, INTEGRATION, TOOLS = (ws.REPO / "tests" / name for name in ("lab", "integration", "tools"))
IMAGES = (
    *database.STAND_IN, *database.ROLLING_STAND_IN, "kwdb-standin:3.2.92-crash", "kwdb-standin:3.90.0", "bini-standin:release2.0",
)  # fmt: skip
GATEWAY = ("mosquitto", "psql", "telegraf")  # the programs between devices and the database
KIND_TESTS, FAULTS = INTEGRATION / "kind", LAB / "faults"
SCENARIOS = sorted({path.parent.name for path in ws.REPO.glob("extensions/molecule/*/molecule.yml")} - {"default"})
ROLE_SCENARIOS = ("local_pv", "statefulset", "init", "scale", "upgrade")  # `make e2e` runs these, a part all others
LONG_SCENARIOS = [name for name in SCENARIOS if name not in ROLE_SCENARIOS]
PART_SECONDS = 1800  # a part takes 20 minutes at most, unless the machine is busy
QUICK = ("-m", "not thorough")
FILE_BY_FILE = ("--dist", "loadfile", "--no-loadscope-reorder")
# Long test files begin first, so that none of them runs alone at the end.
LONG_MODULES = ("both_ways", "cluster_modules", "inventory", "fleet", "rollout")
LONG_BEHAVIOUR = (
    "no_harm", "docs", "rollout", "secure", "replace_node", "check_mode", "upgrades", "no_secret", "backup", "awx", "volumes",
    "highest_pod", "two_runs", "failing_pair", "snapshots",
)  # fmt: skip
ALONE = ("zones", "maintain_node", "lost_worker")  # they label Kubernetes nodes or remove them, which disturbs others


def install(job: Job) -> None:
    """Install the collection from its tarball."""
    ws.install(ws.first(), job.log)


# ---- without a cluster


def lint(job: Job) -> None:
    """Check the files of the collection, without running its code."""
    tool, env = ws.first().bin, ws.ansible_env(ws.first(), ws.TREE)
    job.check("ruff", tool / "ruff", "check")
    job.check("ansible-lint", tool / "ansible-lint", "--offline", cwd=ws.sync_tree(), env=env)
    job.check("antsibull-changelog", tool / "antsibull-changelog", "lint")
    # In a copy of its own: `reuse lint` takes the caches that other stages write meanwhile for source files.
    options = ["-R", "--stop-on-first-error", f"--envdir={ws.LAB / 'nox'}"]
    copy = ws.sync_tree(ws.LAB / "nox" / "sources")
    job.check("nox", tool / "nox", *options, cwd=copy, env=ws.own_home_env(ws.first(), "nox"))
    if "non-fatal error" in ws.tail_of(job.log, 200):  # nox only warns of them
        job.checks.append(Check("galaxy-importer", FAILED, "it reports errors"))
    docs(job)
    job.check("generated files are current", tool / "python", TOOLS / "generate.py", "--check", env=env)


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
        job.check(f"{tool} of {version}", ws.first().bin / "python", TOOLS / f"{tool}.py", *arguments, env=env)


def units(job: Job, marker: str = "not thorough") -> None:
    """Run the unit tests, on the newer Python if there is one."""
    options = ["-n", "auto", "--maxprocesses=8", "--dist=worksteal", "-m", marker]
    env = {"ANSIBLE_REMOTE_TMP": str(ws.LAB / "ansible" / "tmp")}
    job.pytest("tests/unit", *options, python=ws.python("newer"), from_source=True, env=env, seconds=PART_SECONDS)


def histories(job: Job, site: str = "not (api_server or kind)") -> None:
    """Let Hypothesis invent histories of a cluster, and check the seven laws after each move."""
    env = ws.cluster_env() if site == "kind" else {}
    options = ["-k", site, "-p", "plain_api", "-rP"]
    job.pytest("tests/simulation/histories", *options, from_source=True, env=env, seconds=PART_SECONDS)


def ansible_test(job: Job, arguments: str, which: str = "first") -> None:
    python, output = ws.python(which), ws.sync_tree() / "tests" / "output"
    if python is None:
        job.checks.append(Check("ansible-test", SKIPPED, "no second, newer Python was found"))
        return
    shutil.rmtree(output, ignore_errors=True)
    options = ["--local", f"--python={python.venv.name.removeprefix('venv-')}", "--color=no"]
    env = ws.own_home_env(python, "ansible-test")
    code = job.run(python.bin / "ansible-test", *arguments.split(), *options, cwd=ws.COLLECTION, env=env)
    job.add_junit_results("ansible-test", code, output.glob("junit/*.xml"))
    shutil.rmtree(output, ignore_errors=True)  # old files would make the next run fail


# `make test` leaves these out: they take as long as all other sanity tests, and ruff and mypy find much the same.
SLOW_SANITY_TESTS = (
    partial(ansible_test, arguments="sanity --junit --test=import --test=pylint"),
    partial(ansible_test, arguments="sanity --junit --test=compile --test=import", which="newer"),
)


def engine(job: Job) -> None:
    """Test the stand-in database. The flags are those of its image; with others Go would compile all packages again."""
    programs.install(["go"])
    for command in (["vet"], ["test", "-vet=off"]):
        job.check(f"go {command[0]}", "go", *command, "-trimpath", "./...", cwd=LAB / "engine", env={"CGO_ENABLED": 0})


def harness(job: Job, marker: str = "not thorough") -> None:
    """Test the alerts, the configuration of AWX, and that the stand-ins behave like the real database and API server."""
    programs.install(["go", "prometheus", "promtool"])
    parts = ("local", "honesty", "apiserver", "awx", "env", "workload", "monitoring")  # first those that mostly wait
    job.pytest(*(LAB / name for name in parts), "-n", "4", "--dist", "worksteal", "-p", "plain_api", "-m", marker)


def backup(job: Job, marker: str = "not thorough") -> None:
    """Back up one cluster of local processes and restore it into another one."""
    programs.install(["versitygw"])
    job.pytest(LAB / "backup", "-m", marker, from_source=True, seconds=PART_SECONDS)


def backup_on_product(job: Job, words: str) -> None:
    """Run the tests of backups that match ``words`` on the product, also those that the stand-in has to skip."""
    if not (binary := os.environ.get("KAIWUDB_KWBASE")):
        raise ws.StageError("name the product's binary with KAIWUDB_KWBASE=PATH")
    programs.install(["versitygw"])
    options = [f"--kwbase={binary}", "-k", words, "-o", "tmp_path_retention_policy=failed"]  # the stores take 9 GB
    job.pytest(LAB / "backup", *options, from_source=True, seconds=PART_SECONDS)


# ---- with an API server


def _list_test_files(folder: Path, first: Sequence[str], without: Sequence[str] = ()) -> list[Path]:
    names = sorted(path.stem.removeprefix("test_") for path in folder.glob("test_*.py"))
    return [folder / f"test_{name}.py" for name in dict.fromkeys((*first, *names)) if name not in without]


def modules(job: Job, which: str = "first", env: dict[str, str] | None = None) -> None:
    """Test the modules against an API server without nodes. Tests marked as thorough run only on the newer Python."""
    programs.install(["jq"])
    options = ["-n", "2", *FILE_BY_FILE, "-p", "plain_api", *(QUICK if which == "first" else ())]
    without = () if which == "first" else ("fleet",)  # only the first has ansible-runner; `slices` runs the whole file
    job.pytest(*_list_test_files(INTEGRATION, LONG_MODULES, without), *options, python=ws.python(which), env=env)


def slices(job: Job) -> None:
    """Run one job over 200 clusters in four slices on nodes of receptor."""
    module = "github.com/ansible/receptor"
    version = f"-ldflags=-X {module}/internal/version.Version=1.4.4"  # receptorctl compares the versions
    job.build_go_program("receptor", LAB / "awx" / "receptor", version, f"{module}/cmd/receptor-cl")
    env = {"KAIWUDB_SLICES": "200/4", "KAIWUDB_RECEPTOR": str(ws.BIN / "receptor")}
    job.pytest(INTEGRATION / "test_fleet.py", "-p", "plain_api", "-s", env=env, seconds=3600)


# ---- with the cluster


def lab(job: Job) -> None:
    """Create the cluster and load the images into it."""
    if job.run(ws.KIND / "up", seconds=2400):  # a busy machine may need a second attempt
        job.require("create the cluster", ws.KIND / "up", seconds=2400)
    images(job)


def make_images(job: Job, wanted: Sequence[str]) -> None:
    """Build the stand-in's images, and pull the others."""
    if ours := [image for image in wanted if image in IMAGES]:
        programs.install(["go"])
        job.require("build the stand-in's images", LAB / "engine" / "image" / "build.sh", *ours)
    if missing := next((image for image in wanted if image not in IMAGES and not database.have(image)), None):
        raise ws.StageError(f"no registry serves {missing}")


def images(job: Job, *wanted: str) -> None:
    """Load images into the nodes; by default all that tests need."""
    named = [os.environ[name] for name in database.VARIABLES if os.environ.get(name)]
    wanted = tuple(dict.fromkeys(wanted or (*named, *IMAGES)))
    make_images(job, wanted)
    job.require("load the images", ws.KIND / "load", *wanted)
    job.checks.append(Check("the nodes have the images", PASSED))


def behaviour(job: Job) -> None:
    """Test the modules on the cluster."""
    programs.install(["psql", "versitygw"])
    files = _list_test_files(KIND_TESTS, LONG_BEHAVIOUR, without=ALONE)
    job.pytest(*files, "-n", "4", *FILE_BY_FILE, *QUICK, env=ws.cluster_env(), seconds=2400)


def long_behaviour(job: Job, names: Sequence[str]) -> None:
    """Run all tests of these files on the cluster."""
    programs.install(["busybox", "psql"])  # for images of Python
    programs.install(["versitygw"])
    if "live_page" in names:
        programs.install(["chromium"])
    if "monitoring" in names:
        programs.install(["prometheus", "promtool"])
    if "adopt" in names:
        programs.install(["helm"])
    files = [KIND_TESTS / f"test_{name}.py" for name in names]
    job.pytest(*files, "-n", min(4, len(files)), *FILE_BY_FILE, env=ws.cluster_env(), seconds=PART_SECONDS)


def behaviour_nodes(job: Job, thorough: bool = False) -> None:
    """Run the tests that change the cluster's nodes, one at a time."""
    files = [KIND_TESTS / f"test_{name}.py" for name in ALONE]
    job.pytest(*files, *(() if thorough else QUICK), env=ws.cluster_env(), seconds=PART_SECONDS)


def laptop(job: Job) -> None:
    """Test the quick start on a Kubernetes of one node, which takes the place of the usual one meanwhile."""
    try:
        name, kubeconfig = os.environ.get("KAIWUDB_LAB_CLUSTER", "kaiwudb"), ws.LAB / "kubeconfig"
        job.require(
            "delete the cluster", ws.BIN / "kind", "delete", "cluster", "--name", name, "--kubeconfig", kubeconfig
        )
        job.pytest(KIND_TESTS / "test_small_cluster.py", env=ws.cluster_env())
    finally:
        lab(job)


def faults(job: Job) -> None:
    """Run a few rows of the fault matrices."""
    fault_matrix(job, (FAULTS, "-n", "4", "--dist", "loadgroup", "-m", "quick", "--every", "60", "--start", "31"))


def fault_matrix(job: Job, arguments: Sequence[object]) -> None:
    """Run operations under a workload while they are killed or disturbed, and write tables and figures."""
    programs.install(["faketime"])
    record = ws.RESULTS / f"{job.name}.jsonl"
    record.unlink(missing_ok=True)
    job.pytest(*arguments, env={**ws.cluster_env(), "KAIWUDB_FAULTS_RECORD": str(record)}, seconds=PART_SECONDS)
    job.check("tables and figures", ws.first().bin / "python", FAULTS / "report.py", job.log.with_suffix(".md"), record)


def faults_report(job: Job) -> None:
    """Write the tables and figures of all parts of the fault matrices."""
    arguments = [job.log.with_suffix(".md"), *sorted(ws.RESULTS.glob("part-faults-*.jsonl")), "--retries"]
    job.check("tables and figures", ws.first().bin / "python", FAULTS / "report.py", *arguments)


def demo(job: Job, env: Mapping[str, str] | None = None) -> None:
    job.check("demo", LAB / "demo" / "run", env={**ws.cluster_env(database.STAND_IN), **(env or {})})


def lab_on(job: Job, version: str) -> None:
    """Test the modules, the demo and an upgrade on another Kubernetes. It stays until a stage needs the usual one."""
    env = {"KAIWUDB_LAB_KUBERNETES": version}
    job.require("install the usual kubectl", ws.KIND / "kubernetes", seconds=3600)
    job.require(f"create Kubernetes {version}", ws.KIND / "up", env=env, seconds=5400)
    if (found := ws.kubernetes_version()) != f"v{version}":
        raise ws.StageError(f"the cluster has Kubernetes {found}")
    images(job)
    modules(job, env=env)
    demo(job, env)
    job.pytest(KIND_TESTS / "test_lower_pod.py", env=ws.cluster_env())


def molecule(job: Job, scenarios: Sequence[str]) -> None:
    install(job)
    for scenario in scenarios:
        home = ws.LAB / "ansible" / scenario  # Molecule's state, which simultaneous scenarios must not share
        shutil.rmtree(home / "tmp", ignore_errors=True)  # Molecule would take an interrupted run for a prepared one
        env = {**ws.ansible_env(ws.first()), **ws.cluster_env(database.STAND_IN), "ANSIBLE_HOME": home}
        job.check(scenario, ws.first().bin / "molecule", "test", "-s", scenario, env=env, seconds=900)


# ---- with other products


def rulebook(job: Job) -> None:
    """Test examples/eda with the real ansible-rulebook, in an environment of its own, and the real Alertmanager."""
    programs.install(["java", "prometheus-alertmanager"])
    tool = ws.LAB / "venv-rulebook" / "bin"
    packages = ["ansible-rulebook~=1.3", f"ansible-core=={ws.first().core}", "-r", ws.REPO / "requirements.txt"]
    job.require("create an environment", ws.first().bin / "python", "-m", "venv", tool.parent)
    job.require("install ansible-rulebook", tool / "pip", "install", "-q", *packages)
    job.pytest(LAB / "eda", env={**ws.cluster_env(), "KAIWUDB_RULEBOOK": str(tool / "ansible-rulebook")})


def cert_manager(job: Job) -> None:
    """Test certificates from cert-manager's own controllers, with only an API server and with pods."""
    job.build_go_program("cert-manager", LAB / "cert_manager" / "controller", ".")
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
    programs.install(["busybox"])  # for the image of the Job
    job.pytest(INTEGRATION / "flux", env=ws.cluster_env(), seconds=2400)


def crowd(job: Job) -> None:
    """Run the demo in a namespace with a mutating webhook, a quota, limits and an image policy, through a proxy."""
    install(job)
    env = {**ws.ansible_env(ws.first()), **ws.cluster_env(), "PYTHONPATH": ws.COLLECTIONS}
    job.check("the demo among others", ws.first().bin / "python", LAB / "crowd" / "run", env=env, seconds=3600)


def cloud(job: Job, name: str) -> None:
    """Run a test file on a Kubernetes like that of a cloud. It stays until another stage needs the usual one."""
    env = ws.cluster_env(database.STAND_IN)
    programs.install(["local-path-provisioner"])
    programs.install(["busybox", "psql"])  # for images of Python
    job.require("create the cloud", ws.KIND / "up", env={"KAIWUDB_LAB_CLOUD": 1}, seconds=2400)
    images(job, *(env[variable] for variable in database.VARIABLES))
    job.pytest(LAB / "cloud" / f"test_{name}.py", "-x", "-s", env=env, seconds=PART_SECONDS)


def _load_product(job: Job) -> dict[str, str]:
    """Load the product's images, and return the variables for tests with them. Raise StageError if there are none."""
    env = ws.cluster_env(database.PRODUCT)
    os.environ.update({name: env[name] for name in database.VARIABLES})  # for the report; such parts come last
    images(job, *(env[name] for name in database.VARIABLES))
    install(job)
    return env


def on_product(job: Job, name: str, words: str = "") -> None:
    """Run the tests of a file that match ``words`` on the product instead of the stand-in."""
    job.pytest(KIND_TESTS / f"test_{name}.py", "-k", words, env=_load_product(job), seconds=PART_SECONDS)


def rebuild_with_devices(job: Job) -> None:
    programs.install([*GATEWAY, "versitygw"])
    on_product(job, "rebuild_with_devices")


def snapshots(job: Job, words: str, *, needs_product: bool = False) -> None:
    """Test upgrades with snapshots, on XFS and with the real snapshot controller too. That needs root."""
    programs.install(["mkfs.xfs"])
    job.build_go_program("snapshot-driver", LAB / "snapshots", ".")
    controller = "github.com/kubernetes-csi/external-snapshotter/v8/cmd/snapshot-controller"
    job.build_go_program("snapshot-controller", LAB / "snapshots", controller)
    env = _load_product(job) if needs_product else ws.cluster_env()
    job.pytest(KIND_TESTS / "test_snapshots.py", "-rP", "-k", words, env=env, seconds=3600)


def real_awx(job: Job) -> None:
    """Follow the manual in the AWX that KAIWUDB_AWX_URL names. Without it, the tests are skipped."""
    programs.install(["versitygw"])
    job.pytest(KIND_TESTS / "test_real_awx.py", "-rP", "--exitfirst", env=_load_product(job), seconds=7200)


def large_backups(job: Job) -> None:
    programs.install(["versitygw"])
    job.pytest(KIND_TESTS / "test_large_backups.py", "-rP", env=_load_product(job), seconds=3600)


def devices(job: Job) -> None:
    """Run 3,000 simulated devices that write through the real Telegraf, during an upgrade and the loss of a node."""
    env = {**ws.ansible_env(ws.first()), **_load_product(job)}
    programs.install(GATEWAY)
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
    **{
        stage.__name__.replace("_", "-"): stage
        for stage in (
            *(lint, workflows, docs, typing, snapshot, units, histories, engine, harness, backup, modules),
            *(lab, behaviour, behaviour_nodes, faults, faults_report, demo, pair),
        )
    },
    **{f"molecule-{name}": partial(molecule, scenarios=[name]) for name in SCENARIOS},
    "install": lambda job: job.checks.append(Check(str(ws.install(ws.first(), job.log)), PASSED)),
    "sanity": partial(ansible_test, arguments="sanity --junit --skip-test=import --skip-test=pylint"),
    "conformance": lambda job: job.pytest(LAB / "conformance", seconds=1500),
    "lab-images": images,
    "bench": lambda job: job.check("bench", ws.REPO / "tests" / "bench" / "run", "requests"),  # its shortest row
}
