# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records the Kubernetes objects that a release leaves when it is killed at each of its writes, and when it ends.

    record_states.py ROOT NAME    writes tests/unit/fixtures/released/NAME.states.json.gz for the collection in ROOT

The commands are in tests/unit/plugins/module_utils/cluster/stories.py. They run on the simulated API server in
living_world.py beside it.
"""

from __future__ import annotations

import gzip
import importlib
import importlib.util
import json
import sys
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

HERE = Path(__file__).resolve().parents[2]
PACKAGE = "ansible_collections.kaiwudb.kubernetes"
UTILS, TESTS = f"{PACKAGE}.plugins.module_utils", f"{PACKAGE}.tests.unit.plugins.module_utils.cluster"
STAND_INS = ("fakes", "world", "living_world", "stories")  # always the present version of these modules
Result = dict[str, Any]
Run = Callable[[Any, Any], Result]


def first_release_runner() -> Run:
    """Return a function that starts a run of the first release.

    The simulated API server imports modules by their present names, so the old modules are also registered under those.
    """

    def import_old(name: str) -> Any:
        return importlib.import_module(f"{UTILS}._cluster.{name}")

    import_old("spec").manifests = import_old("manifests")
    import_old("short_lived_pods").SCRIPTS.setdefault("wipe", None)
    by_present_name = {
        "spec.names": import_old("names"),
        "state": SimpleNamespace(),
        "state.journal": import_old("journal"),
        "state.store_identity": import_old("fingerprint"),
        "state.volumes": SimpleNamespace(kube_node_of=import_old("placement").node_of),
        "steps": SimpleNamespace(),
        "steps.volumes": SimpleNamespace(directories=import_old("short_lived_pods")),
    }
    sys.modules.update({f"{UTILS}._cluster.{name}": module for name, module in by_present_name.items()})
    importlib.import_module(f"{UTILS}._engine.parse").NEXT = None  # type: ignore[attr-defined]
    kinds = {
        "cluster": import_old("run").Run,
        "remove": import_old("run").Run,
        "replace": import_old("replace_run").ReplaceRun,
        "maintain": import_old("maintain_run").MaintainRun,
        "decommission": import_old("node_run").NodeRun,
    }

    def run(world: Any, command: Any) -> Result:
        options = import_old("spec").parse_asked({"name": "kw", "namespace": "db", "confirm": "kw", **command.options})
        state = {"state": "absent"} if command.kind == "remove" else {}
        return kinds[command.kind](world, options, who="ann", run_id="r1", **state, **command.module_options).go()  # type: ignore[no-any-return]

    return run


def later_release_runner() -> Run:
    """Return a function that starts a run in the same way as the modules do."""
    modules = {
        name: importlib.import_module(f"{UTILS}._modules.kaiwudb_{name}")
        for name in ("cluster", "node_replace", "node_maintenance", "node_decommission")
    }
    run_task = importlib.import_module(f"{UTILS}._cluster.run.run").run_task
    call_class = importlib.import_module(f"{UTILS}._common.call").ModuleCall
    parse_requested_options = importlib.import_module(f"{UTILS}._cluster.spec.allowed_values").parse_requested_options
    kinds = {
        "cluster": modules["cluster"].ClusterTask, "remove": modules["cluster"].RemovalTask, "replace": modules["node_replace"].ReplaceTask,
        "maintain": modules["node_maintenance"].MaintenanceTask, "decommission": modules["node_decommission"].DecommissionTask,
    }  # fmt: skip

    def run(world: Any, command: Any) -> Result:
        options = parse_requested_options({"name": "kw", "namespace": "db", "confirm": "kw", **command.options})
        return run_task(
            kinds[command.kind](options, **command.module_options), world, call_class(who="ann", run_id="r1")
        )  # type: ignore[no-any-return]

    return run


def query_runner_class() -> Any:
    """Return the class that sends SQL queries to the engine. In 1.0.0 it was in another module."""
    try:
        return importlib.import_module(f"{UTILS}._sql.engine_queries").QueryRunner
    except ModuleNotFoundError:
        return importlib.import_module(f"{UTILS}._sql.questions").QueryRunner


def import_stand_in(name: str) -> Any:
    """Import a module of the present tests, even if the release has one with the same name."""
    path = HERE / f"tests/unit/plugins/module_utils/cluster/{name}.py"
    spec = importlib.util.spec_from_file_location(f"{TESTS}.{name}", path)
    assert spec is not None and spec.loader is not None
    module = sys.modules[spec.name] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def result_keys(result: Result) -> list[str]:
    """Return the keys of a result, including those in the descriptions of cluster and plan."""
    nested = (f"{name}.{key}" for name in ("cluster", "plan", "diff") for key in result.get(name) or ())
    return sorted({*result, *nested} - {"carry", "handover"})  # the action plugin removes these two


def record_stories(
    run: Run, stories: Any, clock_class: Any, world_class: Any, killed_error: type[BaseException]
) -> list[Result]:
    """Return the state after each write of each story, and at its end."""
    states = []
    for story in stories:
        for number in range(1, 1000):
            clock = clock_class()
            for name, module in list(sys.modules.items()):
                if ".plugins.module_utils._" in name and hasattr(module, "time"):
                    module.time = clock  # type: ignore[attr-defined]
            world = world_class(clock, **story.world)
            story.before(world)
            world.write_count, world.writes, world.kill_at = 0, [], number
            outcome, returned = "killed", []
            try:
                returned = result_keys(run(world, story.command))
                outcome = "done"
            except killed_error:
                pass
            except Exception as error:  # the release's own failure
                outcome = getattr(error, "reason", None)
                if outcome != story.fails:
                    raise
            last_write = "".join(world.writes[-1:])
            states.append(
                {
                    "story": story.name,
                    "ended": outcome,
                    "after": last_write,
                    "returns": returned,
                    "world": world.state(),
                }
            )
            if outcome != "killed":
                print(f"{story.name}: {number}")
                break
    return states


def write_fixture(name: str, states: list[Result]) -> None:
    """Write the fixture. Objects that several states have in common are stored once."""
    texts: dict[str, int] = {}
    for state in states:
        serialized = {key: json.dumps(item, sort_keys=True) for key, item in state["world"]["objects"].items()}
        state["world"]["objects"] = {key: texts.setdefault(text, len(texts)) for key, text in serialized.items()}
    text = json.dumps({"objects": [json.loads(item) for item in texts], "states": states}, default=sorted)
    path = HERE / f"tests/unit/fixtures/released/{name}.json.gz"
    path.write_bytes(gzip.compress(text.encode(), mtime=0))
    print(f"{path}: {len(states)} states, {path.stat().st_size} bytes")


def main(root: str, name: str) -> None:
    parent = str(Path(root).resolve().parents[2])
    if sys.path[0] != parent:
        sys.path.insert(0, parent)
    is_first_release = (Path(root) / "plugins/module_utils/_cluster/deeds.py").exists()
    run = first_release_runner() if is_first_release else later_release_runner()
    fakes, world, living, stories = map(import_stand_in, STAND_INS)
    if not is_first_release:
        runner_class = query_runner_class()
        runner_class.__call__ = living.as_if_connected(runner_class.__call__)
    chosen = [story for story in stories.STORIES if not (is_first_release and story.needs_later_release)]
    write_fixture(f"{name}.states", record_stories(run, chosen, fakes.Clock, living.LivingWorld, world.Killed))


if __name__ == "__main__":
    main(*sys.argv[1:])
