# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""From which revision of the StatefulSet's template a pod was created. Pure."""

from __future__ import annotations

import json

from ..._common.types import Object
from ..spec.names import FORMER, annotations_of
from .journal import Journal
from .observed import Observed
from .pods import find_database_container


def is_processed_by_controller(statefulset: Object) -> bool:
    """Return whether the StatefulSet controller has processed the newest version of the StatefulSet."""
    return bool(statefulset.get("status", {}).get("observedGeneration") == statefulset["metadata"].get("generation"))


def revision_of_adopted_pods(journal: Journal) -> str:
    """Return the template revision of pods that were adopted from another StatefulSet; "" if there are none.

    The template of that StatefulSet differs only in its labels.
    """
    return annotations_of(journal.recreate).get(FORMER, "")


def template_revision_of(observed: Observed, pod: Object) -> str | None:
    """Return the template revision of a pod. An adopted pod counts as having the newest one."""
    revision: str | None = pod["metadata"]["labels"].get("controller-revision-hash")
    newest: str | None = (observed.statefulset or {}).get("status", {}).get("updateRevision")
    return newest if revision and revision == revision_of_adopted_pods(observed.journal) else revision


def has_edited_image(pod: Object) -> bool:
    """Return whether somebody changed the image of an existing pod. If this cannot be known, return True.

    This reads `managedFields`. An image that an admission webhook has set belongs to the entry of the pod's creator,
    which has the key `.`.
    """
    entries = pod["metadata"].get("managedFields")
    name = "k:" + json.dumps({"name": find_database_container(pod)["name"]}, separators=(",", ":"))
    for entry in entries or ():
        fields = ((entry.get("fieldsV1") or {}).get("f:spec") or {}).get("f:containers", {}).get(name, {})
        if "f:image" in fields and ("." not in fields or entry.get("operation") == "Apply"):
            return True
    return not entries


def has_newest_template(observed: Observed, pod: Object) -> bool:
    """Return whether the pod was created from the newest template, even if it was edited since.

    Return False while the StatefulSet controller has not processed that template.
    """
    if observed.statefulset is None or not is_processed_by_controller(observed.statefulset):
        return False
    return bool(template_revision_of(observed, pod) == observed.statefulset.get("status", {}).get("updateRevision"))


def requested_image_of(observed: Observed, pod: Object) -> str:
    """Return the image that a pod should run, as it was requested.

    For a pod from the newest template this is the template's image, even if a webhook changed the name.
    """
    has_template_image = has_newest_template(observed, pod) and not has_edited_image(pod)
    return str(observed.image) if has_template_image else observed.image_before_policy_rewrite(pod)


def differs_from_statefulset_image(observed: Observed, pod: Object) -> bool:
    """Return whether somebody edited the pod so that its image differs from that in the StatefulSet."""
    return has_newest_template(observed, pod) and requested_image_of(observed, pod) != observed.image


def rolling_update_partition(statefulset: Object) -> int:
    """Return the ordinal below which pods keep the previous revision."""
    return int((statefulset["spec"].get("updateStrategy", {}).get("rollingUpdate") or {}).get("partition") or 0)
