# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Which releases of the database the pods run, and whether an upgrade is stuck between two. Pure."""

from __future__ import annotations

from ..._common.wording import format_playbook_command
from ..._engine.profiles import Version
from ..._engine.release_pairs import parse_build, parse_release_in_tag
from .observed import Observed, are_all_pods_serving
from .pods import is_in_crash_loop, was_database_ever_started
from .revisions import requested_image_of


def format_version(version: Version | None) -> str:
    return ".".join(map(str, version or ()))


def running_releases(observed: Observed) -> set[Version]:
    """Return the releases that live nodes report."""
    return {release for node in observed.live_nodes() if (release := parse_build(node.build))}


def reported_release_of(observed: Observed, pod: str) -> Version | None:
    """Return the release that a pod reports; None if it does not serve, because its node then has an outdated entry."""
    node = observed.database_node_of(pod)
    return parse_build(node.build) if node and observed.is_serving(pod) else None


def images_by_pod(observed: Observed) -> dict[str, str]:
    return {name: requested_image_of(observed, pod) for name, pod in sorted(observed.pods.items())}


def find_release_of_image(observed: Observed, image: str) -> Version | None:
    """Return the release in an image: as it reported when it was pulled, or in a pod, or else as its tag says."""
    pulled = observed.journal.pulled
    reported = [parse_build(pulled.get("build"))] if pulled.get("image") == image else []
    reported += [reported_release_of(observed, pod) for pod, used in images_by_pod(observed).items() if used == image]
    return next(filter(None, reported), None) or parse_release_in_tag(image)


def find_other_releases(observed: Observed, image: str) -> dict[str, Version | None]:
    """Return the pods that have started with another release than that in `image`, each with its release if it is known."""
    target, others = find_release_of_image(observed, image), {}
    for pod, used in images_by_pod(observed).items():
        release = reported_release_of(observed, pod) or find_release_of_image(observed, used)
        is_same = release == target if release and target else used == image
        if not is_same and was_database_ever_started(observed.pods[pod]):
            others[pod] = release
    return others


def list_pods_crashing_beside_new_release(observed: Observed) -> list[str]:
    """Return the pods that crash with their old release, while another pod runs the StatefulSet's new one."""
    image = str(observed.image)
    target, others = find_release_of_image(observed, image), find_other_releases(observed, image)
    new_pods = [pod for name, pod in observed.pods.items() if name not in others and was_database_ever_started(pod)]
    if not new_pods:
        return []
    is_older = {pod: not (release and target) or release < target for pod, release in others.items()}
    return [pod for pod in others if is_older[pod] and is_in_crash_loop(observed.pods[pod], observed.at.timestamp())]


def is_upgrade_stuck(observed: Observed) -> bool:
    """Return whether old pods crash in the middle of an upgrade, so that the database is down."""
    crashing = list_pods_crashing_beside_new_release(observed)
    steady = [pod for pod in observed.ready_pods if pod not in crashing]
    has_majority = observed.nodes is not None and len(steady) * 2 > observed.replicas
    return bool(crashing) and not has_majority


def should_database_answer(observed: Observed) -> bool:
    """Return whether all pods serve, and not only for the moment between two crashes."""
    return are_all_pods_serving(observed) and not is_upgrade_stuck(observed)


def explain_stuck_upgrade(observed: Observed) -> str:
    """Return why the database is down in the middle of an upgrade, and what to do; "" if that is not the case."""
    if not is_upgrade_stuck(observed):
        return ""
    crashing = list_pods_crashing_beside_new_release(observed)
    return (
        f"{', '.join(crashing)} crash with {images_by_pod(observed)[crashing[0]]} in the middle of the upgrade to "
        f"{observed.image}: the two releases do not work together. Complete the upgrade, which keeps all stores: "
        f"{format_playbook_command('upgrade', image=observed.image)}"
    )
