# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Exceptions for failures that the user sees. They build the message and the result fields."""

from __future__ import annotations

import typing as t

from .remedy import Remedy
from .types import StrEnum
from .wording import NOTHING_CHANGED, user_option_name


class Reason(StrEnum):
    """Why a task fails, as docs/en/troubleshooting.md explains.

    A failure may also have the name of a gate as its reason, or a client's own after the prefix `api_` or `engine_`.
    """

    ADDRESS = "address"
    ADDRESS_FAMILY = "address_family"
    API_FORBIDDEN = "api_forbidden"
    API_REFUSED = "api_refused"
    BACKUP_RUNNING = "backup_running"
    BACKUP_TOO_OLD = "backup_too_old"
    BASELINE_NEEDED = "baseline_needed"
    BUILD = "build"
    CA_KEY_MISSING = "ca_key_missing"
    CA_NOT_SPREAD = "ca_not_spread"
    CERT_MANAGER_MISSING = "cert_manager_missing"
    CERTIFICATES_INVALID = "certificates_invalid"
    CERTIFICATES_MISSING = "certificates_missing"
    CERTIFICATES_MOUNTED = "certificates_mounted"
    CLAIM_MISMATCH = "claim_mismatch"
    CLOCK = "clock"
    CLUSTER_ID = "cluster_id"
    COMMAND_FAILED = "command_failed"
    CONNECTION = "connection"
    CONSTRAINT = "constraint"
    CONTAINER_CONFIG = "container_config"
    CONTAINER_CRASH = "container_crash"
    CORDONED_BY_OTHERS = "cordoned_by_others"
    DAMAGED = "damaged"
    DATABASE_FIXED = "database_fixed"
    DATABASE_NOT_EMPTY = "database_not_empty"
    DESTINATION = "destination"
    DEVICE_CHANGED = "device_changed"
    DEVICE_IN_USE = "device_in_use"
    DEVICE_KIND = "device_kind"
    DEVICE_MISSING = "device_missing"
    DEVICE_MOUNTED = "device_mounted"
    DEVICE_READ_ONLY = "device_read_only"
    DEVICE_SIGNATURE = "device_signature"
    DEVICE_TOO_SMALL = "device_too_small"
    DEVICE_UNREADABLE = "device_unreadable"
    DIFFERS = "differs"
    DIRECTORY_NOT_EMPTY = "directory_not_empty"
    DISK_FULL = "disk_full"
    DURABILITY = "durability"
    DRAINING = "draining"
    ENGINE_ANSWERS = "engine_answers"
    EXISTS = "exists"
    FORBIDDEN = "forbidden"
    FOREIGN_OBJECT = "foreign_object"
    UNPLANNED_DELETION = "unplanned_deletion"
    FORMAT = "format"
    FSTAB = "fstab"
    HUGE_PAGES = "huge_pages"
    IMAGE_PULL = "image_pull"
    INIT_REFUSED = "init_refused"
    INPUT = "input"
    INTERRUPTED = "interrupted"
    INVALID_OPTION = "invalid_option"
    LATER_WRITES = "later_writes"
    LIBRARY_MISSING = "library_missing"
    LOCK_LOST = "lock_lost"
    LOCKED = "locked"
    LOGIN = "login"
    LOOK_LOST = "look_lost"
    MAINTENANCE = "maintenance"
    MAJORITY_LOST = "majority_lost"
    MIGRATION_CHANGED = "migration_changed"
    MIGRATION_INCOMPLETE = "migration_incomplete"
    MONITORING_MISSING = "monitoring_missing"
    NAMESPACE_COPIED = "namespace_copied"
    NAMESPACE_MISSING = "namespace_missing"
    NO_CLUSTER = "no_cluster"
    NO_NODE = "no_node"
    NO_POD = "no_pod"
    NO_SESSION = "no_session"
    NO_TOOL = "no_tool"
    NODE_GONE = "node_gone"
    NODE_UNKNOWN = "node_unknown"
    NOT_ADOPTABLE = "not_adoptable"
    NOT_FOUND = "not_found"
    NOT_IN_INVENTORY = "not_in_inventory"
    NOT_IN_TRANSACTION = "not_in_transaction"
    NOT_ISSUED = "not_issued"
    NOT_KAIWUDB = "not_kaiwudb"
    NOT_MOUNTED = "not_mounted"
    NOT_SETTLED = "not_settled"
    OPERATION_NOT_ALLOWED = "operation_not_allowed"
    ORPHANED_PODS = "orphaned_pods"
    ORPHANED_VOLUMES = "orphaned_volumes"
    OTHER_FILESYSTEM = "other_filesystem"
    OTHER_MOUNT = "other_mount"
    OUTCOME_UNKNOWN = "outcome_unknown"
    OUTPUT = "output"
    PATH_KIND = "path_kind"
    PATH_NOT_EMPTY = "path_not_empty"
    PAUSED = "paused"
    POD_DOWN = "pod_down"
    POD_DRAINED = "pod_drained"
    POD_STAYS = "pod_stays"
    READ_ONLY = "read_only"
    REBUILDING = "rebuilding"
    REPLACE_INTERRUPTED = "replace_interrupted"
    RESIZE_FAILED = "resize_failed"
    RESOURCES = "resources"
    SCALED_MEANWHILE = "scaled_meanwhile"
    SCHEMA_CHANGE = "schema_change"
    SECRET_MISSING = "secret_missing"  # noqa: S105
    SECURITY = "security"
    SECURITY_ALONE = "security_alone"
    SERIALIZATION = "serialization"
    SETTING_UNKNOWN = "setting_unknown"
    SEVERAL_CLUSTERS = "several_clusters"
    SEVERAL_PODS = "several_pods"
    SINGLE_NODE = "single_node"
    SINGLE_REPLICA = "single_replica"
    SNAPSHOT = "snapshot"
    SQL = "sql"
    STALLED = "stalled"
    START_MODE = "start_mode"
    STATEFULSET_MISSING = "statefulset_missing"
    STATEMENT_TIMEOUT = "statement_timeout"
    STOPPED = "stopped"
    STORAGE_CLASS_MISSING = "storage_class_missing"
    STORE_FOREIGN = "store_foreign"
    STORE_MISSING = "store_missing"
    STORE_RETIRED = "store_retired"
    STORE_RETURNED = "store_returned"
    SYNTAX = "syntax"
    SYSTEM = "system"
    TIMEOUT = "timeout"
    TOLERATES_CORDON = "tolerates_cordon"
    TOO_OLD = "too_old"
    TOO_SMALL = "too_small"
    TRANSACTION_ABORTED = "transaction_aborted"
    TWO_CLUSTERS = "two_clusters"
    UNDEFINED_VARIABLE = "undefined_variable"
    UNFINISHED = "unfinished"
    UNHEALTHY = "unhealthy"
    UNKNOWN_NODE = "unknown_node"
    UNKNOWN_VARIABLE = "unknown_variable"
    UNLESS = "unless"
    UNSCHEDULABLE = "unschedulable"
    UNSUPPORTED = "unsupported"
    VALUE = "value"
    VOLATILE = "volatile"
    VOLUME_GOING = "volume_going"
    VOLUME_IN_USE = "volume_in_use"
    VOLUME_LOST = "volume_lost"
    VOLUME_MOUNT = "volume_mount"
    VOLUME_NOT_EMPTY = "volume_not_empty"
    VOLUME_PREPARE = "volume_prepare"
    VOLUMES_IN_USE = "volumes_in_use"
    WRONG_KEY = "wrong_key"


class TaskError(Exception):
    """A failure that tells the user what failed, why, and what to do.

    Args:
        explanation: what failed and why, as one sentence.
        reason: a stable code for programs, such as `nodes_needed` or `image_pull`.
        remedy: what the user can do, as full sentences.
        remedies: the same for programs, and for the command to paste. By default: do what `remedy` says, and run again.
        facts: further fields of the module's result, such as `step`, `node`, `waited`, `evidence`, `resumable`.
    """

    def __init__(
        self, explanation: str, reason: str, remedy: str = "", *, remedies: t.Iterable[Remedy] = (), **facts: t.Any
    ) -> None:
        super().__init__(explanation)
        self.why = explanation
        self.reason = reason
        self.remedy = remedy
        self.remedies = tuple(remedies) or (Remedy(first=remedy or f"Correct the cause: {explanation}"),)
        self.facts = facts

    @property
    def resulting_state(self) -> str:
        """A sentence about the state in which the failure left the cluster; may be empty."""
        return ""

    @property
    def msg(self) -> str:
        more = " ".join(filter(None, (self.resulting_state, self.remedy)))
        end = "" if self.why.endswith("?") else "."
        return f"{self.why.rstrip('.')}{end} {more}" if more else self.why

    def __str__(self) -> str:
        return self.msg

    def add_remedy(self, sentence: str) -> None:
        ends_with_command = self.remedy.split()[-2:-1] == ["-e"]
        self.remedy = ("   " if ends_with_command else " ").join(filter(None, (self.remedy, sentence)))

    def result(self) -> dict[str, t.Any]:
        """Return the module's result for this failure. All failures have the same fields, for playbooks to use."""
        return {
            "msg": self.msg,
            "reason": str(self.reason),
            "step": None,
            "node": None,
            "resumable": True,
            "remedies": [remedy.to_result() for remedy in self.remedies],
            **self.facts,
        }


class Refusal(TaskError):
    """A refusal to start a run or a step. The refused run or step has not changed anything.

    `untouched` replaces the sentence "Nothing was changed." by a more exact one. If earlier steps of the run have
    changed something, the run adds the fact `changed`, and the message says so.
    """

    def __init__(self, explanation: str, reason: str, remedy: str = "", *, untouched: str = "", **facts: t.Any) -> None:
        super().__init__(explanation, reason, remedy, **facts)
        self.untouched = untouched

    @property
    def resulting_state(self) -> str:
        if self.untouched or not self.facts.get("changed"):
            return self.untouched or NOTHING_CHANGED
        needs_advice = self.facts.get("resumable", True) and "run again" not in self.remedy.lower()
        again = " Run it again to continue." if needs_advice else ""
        return f"Earlier changes of this run remain.{again}"


class InputError(TaskError):
    """An option has a value that is not allowed. This is raised before any request is sent."""

    def __init__(self, name: str, problem: str, *, right_value: str | None = None) -> None:
        super().__init__(f"{user_option_name(name)}: {problem}", Reason.INVALID_OPTION, option=name, resumable=False)
        self.remedies = (Remedy(first=f"Correct {user_option_name(name)}."),)
        if right_value:
            self.remedies = (Remedy("", {name: right_value}, changes_inventory=True),)
