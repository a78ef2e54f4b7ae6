# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What is known about pairs of releases, and which release the name of an image or a build stands for."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import release_pairs
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.release_pairs import Ability

TOGETHER, BACK = Ability.RUN_TOGETHER, Ability.GO_BACK


@pytest.mark.parametrize(
    ("ability", "one", "other", "words"),
    [
        (TOGETHER, (3, 2, 1), (3, 2, 2), "crash"), (TOGETHER, (3, 2, 2), (3, 2, 1), "crash"), (TOGETHER, (3, 2, 0), (3, 3, 0), "crash"),
        (TOGETHER, (3, 1, 0), (3, 2, 1), "aggregates"), (BACK, (3, 2, 1), (3, 2, 2), "loses"), (BACK, (3, 1, 0), (3, 2, 1), "does not start"),
        (TOGETHER, (3, 2, 0), (3, 2, 1), ""), (TOGETHER, (3, 2, 2), (3, 3, 0), ""), (BACK, (3, 2, 2), (3, 2, 3), ""),
        (TOGETHER, (3, 2, 2), (3, 2, 2), ""), (BACK, None, (3, 2, 2), ""),
    ],
)  # fmt: skip
def test_failure_counts_for_all_pairs_that_enclose_it_and_no_failure_is_no_proof(ability, one, other, words):
    found = release_pairs.describe_known_failures(ability, one, other)
    assert words in found and bool(found) is bool(words)
    assert not release_pairs.is_proven(ability, one, other)


def test_proof_counts_only_for_exactly_its_pair_and_ability(monkeypatch):
    monkeypatch.setattr(release_pairs, "PROVEN", {((3, 3, 0), (3, 3, 2), TOGETHER)})
    assert release_pairs.is_proven(TOGETHER, (3, 3, 2), (3, 3, 0))
    assert not release_pairs.is_proven(BACK, (3, 3, 2), (3, 3, 0))
    assert not release_pairs.is_proven(TOGETHER, (3, 3, 1), (3, 3, 0))


@pytest.mark.parametrize(
    ("build", "release"),
    [("V3.2.1", (3, 2, 1)), ("3.2.2", (3, 2, 2)), ("V3.2.1-28-ga5c90efc1", (3, 2, 1, 28)), ("", None), (None, None)],
)
def test_build_after_a_tag_is_another_release(build, release):
    assert release_pairs.parse_build(build) == release


@pytest.mark.parametrize(
    ("image", "release", "moves"),
    [
        ("kwdb/kwdb:3.2.2", (3, 2, 2), False), ("registry.example:5000/kwdb:v3.2.2", (3, 2, 2), False),
        ("kwdb/kwdb:3.2", None, True), ("kwdb/kwdb:latest", None, True), ("registry.example:5000/kwdb", None, True),
        ("kwdb/kwdb@sha256:" + "3" * 64, None, False), ("kwdb/kwdb:approved", None, False),
    ],
)  # fmt: skip
def test_only_a_whole_version_in_a_tag_names_a_release(image, release, moves):
    assert (release_pairs.parse_release_in_tag(image), release_pairs.has_moving_tag(image)) == (release, moves)
