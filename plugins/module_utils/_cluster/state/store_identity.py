# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The identity of the store on a volume. It is recorded on claim and volume, and in a small file beside the store. Pure."""

from __future__ import annotations

import json
import re
import typing as t
from dataclasses import asdict, dataclass, replace

from ..._common import stored_format
from ..._common.types import Object
from ..spec.names import CLUSTER_ID, STORE, STORE_IDENTITY, annotations_of

FORMAT = 1
# What the pod that checks a directory prints if there is no identity file.
MISSING, EMPTY, UNKNOWN = "missing", "empty", "unknown"


@dataclass(frozen=True)
class StoreIdentity:
    """The cluster and the database node to which a store belongs."""

    cluster_id: str  # the database's cluster id
    node_id: int | None = None  # the database's node id; None if only the cluster is known
    store_id: int | None = None  # the database's store id; None if it is not known
    ordinal: int | None = None  # the pod's ordinal
    cluster: str = ""  # NAMESPACE/NAME
    since: str = ""  # when this store was first seen on the volume (UTC)

    def to_json(self) -> str:
        """Return the identity as JSON for the annotation and the file."""
        fields = {key: value for key, value in asdict(self).items() if value not in (None, "")}
        return json.dumps({stored_format.FORMAT_KEY: FORMAT, **fields}, sort_keys=True)

    def is_same_store(self, other: StoreIdentity | None) -> bool:
        """Return whether both identify the same store. Only the ids of cluster and node are compared."""
        return other is not None and (self.cluster_id, self.node_id) == (other.cluster_id, other.node_id)

    def merge_with_recorded(self, recorded: StoreIdentity | None, now: str) -> StoreIdentity:
        """Return this identity with `since` and a missing store id taken from the identity that was recorded before.

        If nothing is recorded for the same store, `since` is `now`.
        """
        if recorded is None or not self.is_same_store(recorded):
            return replace(self, since=now)
        return replace(self, since=recorded.since or now, store_id=self.store_id or recorded.store_id)

    def __str__(self) -> str:
        """Return a text for messages, such as `the data of node 4 of cluster 0d8b… (db/kw-3, since 2026-11-23…)`."""
        what = f"the data of node {self.node_id} of" if self.node_id is not None else "a volume of"
        place = f"{self.cluster}-{self.ordinal}" if self.cluster and self.ordinal is not None else self.cluster
        more = ", ".join(filter(None, (place, f"since {self.since}" if self.since else "")))
        return f"{what} cluster {self.cluster_id}" + (f" ({more})" if more else "")


def parse_identity(text: str | None) -> StoreIdentity | None:
    """Parse the identity of a store from the text of an annotation or file; return None if it is invalid.

    Raise TaskError (reason `format`) if a newer release wrote it.
    """
    stored = stored_format.parse_json_dict(text)
    if not isinstance(stored.get("cluster_id"), str):
        return None
    stored_format.get_supported_format_number(
        stored, FORMAT, f"the identity of a store of cluster {stored['cluster_id']}"
    )
    return StoreIdentity(**stored_format.select_fields_of_right_type(StoreIdentity, stored))


def identity_from_annotations(obj: Object | None) -> StoreIdentity | None:
    """Return the store identity from the annotations of a claim or volume; None if it has none."""
    annotations = annotations_of(obj)
    identity = parse_identity(annotations.get(STORE_IDENTITY))
    if identity or not annotations.get(CLUSTER_ID):
        return identity
    # Earlier releases recorded the cluster id and `node N` in annotations of their own.
    node = re.fullmatch(r"node (\d+)", annotations.get(STORE) or "")
    return StoreIdentity(annotations[CLUSTER_ID], int(node[1]) if node else None)


def find_identity_in_output(lines: t.Iterable[str]) -> StoreIdentity | None:
    """Return the identity that a pod has printed as JSON among other lines; None if there is none."""
    return next(filter(None, (parse_identity(line) for line in lines if line.startswith("{"))), None)


def find_reuse_obstacle(
    identity_file: str, recorded: StoreIdentity | None, cluster_id: str | None, decommissioned_ids: t.Collection[int]
) -> tuple[str, str]:
    """Return reason code and text if the store in a directory must not be used again; ("", "") if it may be.

    Args:
        identity_file: the content of the directory's identity file, or MISSING, EMPTY or UNKNOWN.
        recorded: the identity in the annotations of the volume.
        cluster_id: the id of the cluster that wants to use the store, if it is known.
    """
    if identity_file in (MISSING, EMPTY):
        if recorded is None or recorded.node_id is None:
            return "", ""
        return "store_missing", f"is {identity_file}. It should contain {recorded}"
    in_directory = parse_identity(identity_file)
    # The store is older than such files. The annotation of the volume, and the database's own check, must suffice.
    if in_directory is None:
        return "", ""
    own_cluster_id = cluster_id or (recorded.cluster_id if recorded else None)
    if in_directory.cluster_id != own_cluster_id:
        hint = f". This cluster is {own_cluster_id}" if own_cluster_id else ""
        return "store_foreign", f"has data of another cluster: {in_directory}{hint}"
    if in_directory.node_id in decommissioned_ids:
        consequence = "That node was decommissioned, so with this data it would never accept replicas"
        return "store_retired", f"has {in_directory}. {consequence}"
    return "", ""
