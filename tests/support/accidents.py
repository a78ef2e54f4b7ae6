# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What must hold after somebody has deleted objects of a cluster. The simulation and kind share this judgement.

The cluster runs a new release and has rows of time series. After the accident come `status`, `deploy`, the deletion
of all pods, `deploy` with the current inventory, and `status`.
"""

from dataclasses import dataclass
from typing import Protocol

NAMESPACE = "Namespace"
ORPHANING = "StatefulSet without its pods"


@dataclass(frozen=True)
class Run:
    """The end of a playbook. `failure` is empty if it has succeeded."""

    playbook: str
    failure: str
    had_rows: bool  # whether the database has served the rows afterwards

    @property
    def outcome(self) -> str:
        return (
            f"{self.playbook} {'fails' if self.failure else 'succeeds'} {'with' if self.had_rows else 'without'} rows;"
        )


class Scene(Protocol):
    def delete(self, name: str) -> None:
        """Delete one object of the cluster."""

    def delete_pods(self) -> None:
        """Delete all pods of the cluster."""

    def run_status(self) -> str:
        """Return why the alert fails; "" if it does not."""

    def run_deploy(self, *, is_outdated: bool) -> str:
        """Return why the run fails; "" if it does not. An outdated inventory has the old release and lacks an option."""

    def serves_rows(self) -> bool:
        """Tell whether the database has the rows that were written."""

    def has_kept_option(self) -> bool:
        """Tell whether the option that the outdated inventory lacks still applies."""


def play_accident(scene: Scene, deleted: tuple[str, ...], *, is_outdated: bool) -> list[Run]:
    runs = []

    def note(playbook, failure):
        runs.append(Run(playbook, failure, scene.serves_rows()))

    for name in deleted:
        scene.delete(name)
    note("status", scene.run_status())
    note("deploy", scene.run_deploy(is_outdated=is_outdated))
    if is_outdated:
        note("deploy", scene.run_deploy(is_outdated=False))
    scene.delete_pods()
    note("deploy", scene.run_deploy(is_outdated=False))
    note("status", scene.run_status())
    return runs


def judge_accident(scene: Scene, deleted: tuple[str, ...], runs: list[Run], *, class_deletes: bool) -> list[str]:
    """Return what went wrong."""
    is_lost = not runs[-1].had_rows
    is_single = len(deleted) == 1
    faults = {"status was green, and the rows are lost": is_lost and not runs[0].failure}
    # If nothing is left, deploy cannot know that this cluster is not the first of its name.
    if not (class_deletes and deleted == (NAMESPACE,)):
        faults["a run was green without the rows"] = any(not (run.failure or run.had_rows) for run in runs)
        faults["the rows could have been saved"] = is_single and is_lost
        faults["an option was forgotten"] = is_single and deleted != (NAMESPACE,) and not scene.has_kept_option()
    return [f"{' and '.join(deleted)} deleted: {fault}: {runs}" for fault, happened in faults.items() if happened]
