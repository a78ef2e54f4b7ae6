# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Differences between database products and their releases: program, ports, start options, and upgrade rules.

Pure: imports neither kubernetes nor Ansible. The facts come from the public repositories KWDB/KWDB (tags V2.2.2 to
V3.2.1) and KWDB/docs (branch 3.2.1). The source of ``bini`` is not public; its facts come from the similar Yangjxxxxx/ZNBase.
Assumptions are marked as such.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import NamedTuple, TypeVar

Version = tuple[int, ...]

START_SINGLE_REPLICA = "start-single-replica"  # the subcommand for several nodes without replication
# Lets every node refuse all writes and other settings, in all sessions (KWDB/KWDB, conn_executor_exec.go of V3.2.2).
READ_ONLY_SETTING = "default_transaction_read_only.enabled"
START_MODE_FILE = "kwbase.start_mode"  # file in the store with the subcommand that created it; not in all releases


class RequiredSetting(NamedTuple):
    """A cluster setting that must have had a value for some seconds before an upgrade."""

    setting: str
    value: str
    seconds: int

    def is_met_by(self, value: str) -> bool:
        """Return whether `value` is the required value of the setting. Some releases write `0s` as `00:00:00`."""
        return value in (self.value, "00:00:00" if self.value == "0s" else self.value)


class ColumnType(NamedTuple):
    """A column type that older releases cannot read."""

    since: Version
    name: str
    traces: tuple[bytes, ...]  # a stored table description contains one of these if the table uses the type


class ChangedSettingValue(NamedTuple):
    """A value of a cluster setting whose meaning has changed in a release."""

    since: Version
    setting: str
    value: str
    new_value: str  # the value that now has the old meaning


Change = TypeVar("Change", ColumnType, ChangedSettingValue)


@dataclass(frozen=True)
class VersionChangeVerdict:
    """Whether an upgrade or downgrade between two versions is possible."""

    allowed: bool
    why: str
    needs: tuple[RequiredSetting, ...] = ()
    downgrade: bool = False  # whether this is only possible as long as the upgrade is not finalised


@dataclass(frozen=True)
class VersionRule:
    """A rule for upgrades from one range of versions to another. A range is (first version, first version after it)."""

    source: tuple[Version, Version]
    target: tuple[Version, Version]
    allowed: bool
    why: str
    needs: tuple[RequiredSetting, ...] = ()


@dataclass(frozen=True)
class Profile:
    """The properties of a database product."""

    name: str
    binary: str
    start_single: str = "start"  # subcommand for a cluster with a single node
    sql_port: int = 26257  # for SQL and for RPC between nodes
    http_port: int = 8080
    brpc_port: int | None = None  # None if the product has no bRPC
    virtual_schema: str = "kwdb_internal"
    has_time_series: bool = False
    has_streams: bool = False
    reports_to_vendor: bool = False  # unless an environment variable forbids it
    has_admin_ui: bool = False  # whether the HTTP port serves an Admin UI at ``/``
    library_path: str | None = None  # LD_LIBRARY_PATH that the program needs
    store: str = "/kaiwudb/deploy/kaiwudb-container"  # data directory in the container
    liveness_seconds: int = 15  # maximum time for which a dead node still counts as live
    privileged: bool = False
    rules: tuple[VersionRule, ...] = ()  # the first matching rule counts
    # Release -> cluster version that it introduces; "" if unknown. A release cannot open stores of a higher version.
    cluster_versions: tuple[tuple[Version, str], ...] = ()
    column_types: tuple[ColumnType, ...] = ()
    new_meanings: tuple[ChangedSettingValue, ...] = ()

    @property
    def has_brpc(self) -> bool:
        return self.brpc_port is not None


# KWDB/docs 3.2.1, db-operation/db-upgrade.md: in-place upgrades between major versions are not possible. Before 3.2 the
# raft log of time series is synced only every 10 s, and 3.2 cannot recover what is missing.
_SYNC = RequiredSetting("ts.raft_log.sync_period", "0s", 300)
_EXPORT = "Export the data and import it into a new cluster"
_OLDEST, _NEWEST = (0,), (sys.maxsize,)
_RULES = (
    VersionRule(
        (_OLDEST, (3, 0)), ((3, 0), _NEWEST), False, f"an upgrade from 2.x to 3.x in place is not possible. {_EXPORT}"
    ),
    VersionRule(((3, 0), _NEWEST), (_OLDEST, (3, 0)), False, f"a downgrade from 3.x to 2.x is not possible. {_EXPORT}"),
    VersionRule((_OLDEST, (2, 1)), ((2, 1), (3, 0)), False, f"an upgrade from 2.0 in place is not possible. {_EXPORT}"),
    VersionRule(
        ((3, 0), (3, 2)), ((3, 2), _NEWEST), True, "needs ts.raft_log.sync_period = 0s for 5 minutes", (_SYNC,)
    ),
)
# Sources: KWDB/docs, release notes; KWDB/KWDB, clusterversion/cockroach_versions.go. Versions since 3.3 are unknown.
_CLUSTER_VERSIONS = (((2, 0), "20.1"), ((2, 1), "20.1-1"), ((3, 0), "20.1-3"), ((3, 3), ""))

# If 3.2.1 has made a table with a CITEXT column, SHOW TABLES of 3.1.0 fails in every database (internal error: unexpected
# visible type). This was observed also with arrays of the type, and with dropped tables until they are garbage-collected.
# If a check or a view uses the type, the table cannot be written, or the view cannot be read.
# In KWDB/KWDB sql/types/types.go the type's locale ends in "level2", and its visible type (field 6) is 19. Expressions are
# stored as text.
_COLUMN_TYPES = (ColumnType((3, 2), "CITEXT", (b"level2\x30\x13", b"::CITEXT")),)

_KWDB = Profile(
    name="kwdb",
    binary="/kaiwudb/bin/kwbase",
    start_single="start-single-node",
    brpc_port=27257,
    has_time_series=True,
    has_streams=True,
    reports_to_vendor=True,
    library_path="/kaiwudb/lib",
    rules=_RULES,
    cluster_versions=_CLUSTER_VERSIONS,
    column_types=_COLUMN_TYPES,
    # KWDB/docs 3.2.0, db-operation/cluster-settings-config.md
    new_meanings=(ChangedSettingValue((3, 2), "ts.compress.stage", "2", "3"),),
)
_KWDB_2 = replace(
    _KWDB,
    name="kwdb2",
    brpc_port=None,  # the flag --brpc-addr does not exist up to 2.2.2
    has_streams=False,
    liveness_seconds=9,
    privileged=True,  # 2.x mounts squashfs images
)
_BINI = Profile(
    name="bini",
    binary="/bini/bini",  # an assumption; an option can change it
    virtual_schema="crdb_internal",  # an assumption, from similar products
    has_admin_ui=True,
    store="/bini/data",
)
PROFILES = {profile.name: profile for profile in (_KWDB, _KWDB_2, _BINI)}


def parse_version(text: str | None) -> Version | None:
    """Parse the numbers of a version: ``V3.2.1-28-ga5c90efc1`` is (3, 2, 1), ``20.1-3`` is (20, 1). None if there are none."""
    match = re.match(r"\s*(?:[vV]|release)?(\d+(?:\.\d+){1,3})", text or "")
    return tuple(int(x) for x in match[1].split(".")) if match else None


def parse_image_version(image: str) -> Version | None:
    """Parse the version in an image's tag, such as ``kwdb/kwdb:3.2.1`` or ``bini:release2.0``; None if it has none."""
    _repository, _colon, tag = image.partition("@")[0].rpartition("/")[2].partition(":")
    return parse_version(tag)


def choose_profile(image: str) -> Profile:
    """Choose the profile by an image's name and version. The default is kwdb."""
    repository = image.partition("@")[0].rpartition("/")[2].partition(":")[0]
    if repository.startswith("bini"):
        return PROFILES["bini"]
    version = parse_image_version(image)
    return PROFILES["kwdb2"] if version and (2,) <= version < (3,) else PROFILES["kwdb"]


def check_version_change(profile: Profile, source: Version | None, target: Version | None) -> VersionChangeVerdict:
    """Return whether and how a running cluster can be upgraded or downgraded from version `source` to `target`.

    If one of the versions is unknown, the change is allowed.
    """
    if source is None or target is None:
        return VersionChangeVerdict(allowed=True, why="one of the versions is not known")
    if is_same_release(source, target):
        return VersionChangeVerdict(allowed=True, why="same version")
    for rule in profile.rules:
        if rule.source[0] <= source < rule.source[1] and rule.target[0] <= target < rule.target[1]:
            return VersionChangeVerdict(rule.allowed, rule.why, rule.needs)
    if target < source:
        why = "older than the running version, which is only possible to undo an upgrade"
        return VersionChangeVerdict(allowed=True, why=why, downgrade=True)
    return VersionChangeVerdict(allowed=True, why="newer")


def is_same_release(one: Version, other: Version) -> bool:
    """Return whether two versions are equal in the numbers that both have: the tag `3.3` equals the build V3.3.0."""
    parts = min(len(one), len(other), 3)
    return one[:parts] == other[:parts]


def find_newest_cluster_version(profile: Profile, version: Version | None) -> str:
    """Return the highest value of the cluster setting `version` that a release supports, such as `20.1-3`, or ""."""
    supported = [name for since, name in profile.cluster_versions if version is not None and version >= since]
    return supported[-1] if supported else ""


def _list_changes_between_releases(
    changes: Iterable[Change], older: Version | None, newer: Version | None
) -> list[Change]:
    """Return the changes that came after release `older`, up to `newer`; none if one of the two is unknown."""
    if older is None or newer is None or is_same_release(older, newer):
        return []
    return [change for change in changes if older < change.since <= newer]


def list_unreadable_column_types(profile: Profile, source: Version | None, target: Version | None) -> list[ColumnType]:
    """Return the column types that version ``source`` has and version ``target`` cannot read."""
    return _list_changes_between_releases(profile.column_types, target, source)


def list_setting_values_with_new_meaning(
    profile: Profile, source: Version | None, target: Version | None
) -> list[ChangedSettingValue]:
    """Return the values of cluster settings whose meaning changes with an upgrade."""
    return _list_changes_between_releases(profile.new_meanings, source, target)


def is_older_cluster_version(one: str, other: str) -> bool:
    """Return whether the first cluster version came before the other: `20.1`, then `20.1-3`, then `3.2-2`."""
    return _rank_cluster_version(one) < _rank_cluster_version(other)


def _rank_cluster_version(version: str) -> tuple[bool, list[int]]:
    # KWDB inherited the numbers 19 and 20 from CockroachDB, and later went on with those of its own releases
    # (KWDB/KWDB, clusterversion/kwbase_versions.go).
    numbers = [int(number) for number in re.findall(r"\d+", version)]
    return bool(numbers) and numbers[0] not in (19, 20), numbers
