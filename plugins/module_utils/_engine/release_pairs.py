# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What is known about pairs of KWDB releases in a cluster with time series. Pure: imports neither kubernetes nor Ansible.

The vendor promises only offline upgrades, and no downgrade. A pair can do more only if `make pair` has shown it on
real builds of both releases. Time series change their formats without any cluster version, and even in a patch release.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from enum import Enum, auto

from .profiles import Version, parse_image_version, parse_version


class Ability(Enum):
    """Something that two releases may be able to do, beyond an offline upgrade."""

    RUN_TOGETHER = auto()  # their nodes work in one cluster, as in a rolling upgrade
    GO_BACK = auto()  # the older one reads all that the newer one has written


@dataclass(frozen=True)
class Failure:
    """An ability that two releases lack. Releases that are further apart lack it, too."""

    ability: Ability
    older: Version | None  # None: every release before `newer`
    newer: Version
    what_happens: str


# The collection has run on real builds of these, and `make pair` on each two of them.
TESTED_RELEASES = ((3, 1, 0), (3, 2, 1), (3, 2, 2))

# Each entry is the older release, the newer one, and what `make pair` has shown.
PROVEN: frozenset[tuple[Version, Version, Ability]] = frozenset()

FAILURES = (
    # KWDB/KWDB kwdbts2/ts_engine: CURRENT_BLOCK_VERSION in ts_compatibility.h is 1 since 3.1.0 and 2 since 3.2.1. The
    # record kNewAggFile in ts_version.h exists since 3.2.0.
    Failure(Ability.GO_BACK, None, (3, 1, 0), "it reads wrong values"),
    Failure(Ability.GO_BACK, None, (3, 2, 0), "it does not start (Unknown version update type: 11)"),
    Failure(Ability.GO_BACK, None, (3, 2, 1), "it cannot read new values (unexpected block version 2)"),
    Failure(Ability.RUN_TOGETHER, (3, 1, 0), (3, 2, 1), "queries with aggregates fail"),
    # Sparse tables (commit b307e4413) have changed the format of rows between nodes and in the write-ahead log.
    Failure(Ability.RUN_TOGETHER, None, (3, 2, 2), "the older nodes crash as soon as a device writes"),
    Failure(Ability.GO_BACK, None, (3, 2, 2), "it loses the rows of up to a minute"),
)


def is_proven(ability: Ability, one: Version | None, other: Version | None) -> bool:
    """Return whether exactly these two releases were seen to have the ability. None is a release that is not known."""
    return one is not None and other is not None and (min(one, other), max(one, other), ability) in PROVEN


def describe_known_failures(ability: Ability, one: Version | None, other: Version | None) -> str:
    """Return what is known to happen because these two releases lack the ability; "" if nothing is known."""
    if one is None or other is None or is_proven(ability, one, other):
        return ""
    older, newer = sorted((one, other))
    return ", and ".join(
        failure.what_happens
        for failure in FAILURES
        if failure.ability is ability and older < failure.newer <= newer and older <= (failure.older or older)
    )


def parse_build(build: str | None) -> Version | None:
    """Parse the release that a database reports. Commits after a tag count: `V3.2.1-28-ga5c90efc1` is (3, 2, 1, 28)."""
    version, commits = parse_version(build), re.search(r"-(\d+)-g[0-9a-f]+", build or "")
    return (*version, int(commits[1])) if version and commits else version


def parse_release_in_tag(image: str) -> Version | None:
    """Parse the release that an image's tag names; None for a tag such as `3.2` or `latest`."""
    version = parse_image_version(image)
    return version if version and len(version) >= 3 else None


def has_moving_tag(image: str) -> bool:
    """Return whether an image's name stands for another release from time to time, as `latest` and `3.2` do."""
    tag = image.rpartition("/")[2].partition(":")[2]
    return "@" not in image and re.fullmatch(r"|latest|[vV]?\d+(\.\d+)?", tag) is not None
