# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Engine and version of an image, allowed changes of release, and the cluster version and formats of time series of
each release.
"""

import itertools

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import profiles
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES


@pytest.mark.parametrize(("image", "version", "profile"), [
    ("kwdb/kwdb:3.2.1", (3, 2, 1), "kwdb"), ("registry:5000/kwdb/kwdb:v3.2.1-ubuntu", (3, 2, 1), "kwdb"),
    ("registry:5000/kwdb/kwdb", None, "kwdb"), ("kwdb/kwdb:2.2.2", (2, 2, 2), "kwdb2"), ("kwdb/kwdb:latest", None, "kwdb"),
    ("kwdb/kwdb@sha256:0123", None, "kwdb"), ("kwdb/kwdb:3.1.0@sha256:0123", (3, 1, 0), "kwdb"), ("bini:release2.0", (2, 0), "bini"),
])  # fmt: skip
def test_version_and_profile_follow_from_the_image(image, version, profile):
    assert profiles.parse_image_version(image) == version
    assert profiles.choose_profile(image).name == profile


def test_version_is_parsed_from_a_build_tag():
    assert profiles.parse_version("V3.2.1-28-ga5c90efc1") == (3, 2, 1)
    assert profiles.parse_version("20.1-3") == (20, 1)
    assert profiles.parse_version("unknown") is None and profiles.parse_version(None) is None


# ---- from one version to another

SYNC = (("ts.raft_log.sync_period", "0s", 300),)


@pytest.mark.parametrize("profile", ["kwdb", "kwdb2"])
@pytest.mark.parametrize(
    ("source", "target", "allowed", "downgrade", "needs"),
    [
        ((3, 2, 1), (3, 2, 2), True, False, ()), ((3, 2, 1), (3, 2, 1), True, False, ()), ((3, 0, 0), (3, 1, 0), True, False, ()),
        ((3, 0, 0), (3, 2, 1), True, False, SYNC), ((3, 1, 0), (3, 2, 0), True, False, SYNC), ((3, 1, 9), (3, 3, 0), True, False, SYNC),
        ((3, 2, 0), (3, 3, 0), True, False, ()),
        ((2, 2, 2), (3, 2, 1), False, False, ()), ((3, 2, 1), (2, 2, 2), False, False, ()), ((2, 2, 2), (3, 0), False, False, ()),
        ((2, 2, 0), (2, 2, 2), True, False, ()), ((2, 0, 4), (2, 2, 2), False, False, ()), ((2, 0, 4), (2, 1), False, False, ()),
        ((2, 0, 0), (2, 0, 4), True, False, ()),
        ((3, 2, 2), (3, 2, 1), True, True, ()), ((3, 3, 0), (3, 2, 2), True, True, ()), ((2, 2, 2), (2, 1, 0), True, True, ()),
        ((3, 2), (3, 2, 1), True, False, ()), ((3, 2, 1), (3, 2), True, False, ()),  # a tag of two parts says no more
        ((3, 0), (3, 1), True, False, ()), ((2, 1), (2, 2, 2), True, False, ()), ((3, 0), (3, 2), True, False, SYNC),  # each bound itself
        ((3, 0), (2, 2, 2), False, False, ()), ((3, 1), (3, 0), True, True, ()),  # 3.x returns no further than to 3.0
        (None, (3, 2, 1), True, False, ()), ((3, 2, 1), None, True, False, ()), (None, None, True, False, ()),
    ],
)  # fmt: skip
def test_version_change_is_allowed_refused_or_needs_a_setting(profile, source, target, allowed, downgrade, needs):
    verdict = profiles.check_version_change(PROFILES[profile], source, target)
    assert (verdict.allowed, verdict.downgrade, verdict.needs) == (allowed, downgrade, needs)
    assert verdict.why


def test_upgrade_rules_apply_only_to_their_own_product():
    """The older product has its own version numbers: its 2.0 is not KWDB's 2.0."""
    for source, target in (((2, 0), (3, 2, 1)), ((2, 0), (2, 1)), ((3, 1), (3, 2)), ((2, 1), (2, 0))):
        verdict = profiles.check_version_change(PROFILES["bini"], source, target)
        assert (verdict.allowed, verdict.needs, verdict.downgrade) == (True, (), target < source)


@pytest.mark.parametrize(
    ("one", "other", "same"),
    [
        ((3, 3), (3, 3, 0), True), ((3, 3, 0), (3, 3), True), ((3, 3, 1), (3, 3, 0), False), ((3, 3, 0, 7), (3, 3, 0, 8), True),
        ((3, 2), (3, 3, 0), False), ((2,), (2, 0, 4), True), ((2, 0), (2, 0), True),
    ],
)  # fmt: skip
def test_versions_are_the_same_release_if_the_numbers_that_both_have_are_equal(one, other, same):
    assert profiles.is_same_release(one, other) is same


@pytest.mark.parametrize(
    ("profile", "version", "known"),
    [
        ("kwdb", (3, 0, 0), "20.1-3"), ("kwdb", (3, 2, 1), "20.1-3"), ("kwdb", (3, 2, 99), "20.1-3"),
        ("kwdb", (3, 3), ""), ("kwdb", (3, 3, 0), ""), ("kwdb", (4, 0), ""),
        ("kwdb2", (2, 0, 4), "20.1"), ("kwdb2", (2, 1, 0), "20.1-1"), ("kwdb2", (2, 2, 2), "20.1-1"),
        ("kwdb", (1, 9), ""), ("kwdb", None, ""), ("bini", (2, 0), ""), ("bini", (3, 2, 1), ""), ("bini", None, ""),
    ],
)  # fmt: skip
def test_newest_cluster_version_of_a_release_is_taken_from_its_engine_profile(profile, version, known):
    assert profiles.find_newest_cluster_version(PROFILES[profile], version) == known


def test_cluster_versions_increase_with_releases():
    for profile in PROFILES.values():
        least = [version for version, _name in profile.cluster_versions]
        names = [name for _version, name in profile.cluster_versions if name]
        assert least == sorted(least)
        assert all(profiles.is_older_cluster_version(*pair) for pair in itertools.pairwise(names))


@pytest.mark.parametrize(
    ("one", "other", "older"),
    [
        ("20.1", "20.1-1", True), ("20.1-1", "20.1", False), ("20.1-1", "20.1-3", True), ("20.1-3", "20.1-3", False), ("20.1-3", "20.2", True),
        ("20.1-9", "20.1-10", True), ("20.1-10", "20.1-9", False), ("19.2-14", "20.1", True), ("20.2", "20.1-3", False), ("20.1-3", "", False),
        ("20.1-3", "3.2-2", True), ("3.2-2", "20.1-3", False), ("3.2-2", "3.3", True), ("3.2-2", "", False),
    ],
)  # fmt: skip
def test_engine_profiles_compare_cluster_versions_in_the_order_in_which_they_came(one, other, older):
    assert profiles.is_older_cluster_version(one, other) is older
