# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Helper pods that create, inspect, archive (rename) or erase the directory of a local volume on its Kubernetes node."""

from __future__ import annotations

import re
import typing as t
from dataclasses import dataclass

from ...._common.errors import InputError, Reason, Refusal, TaskError
from ...._common.remedy import Remedy
from ...._common.store_files import ARCHIVE_DIRECTORY, IDENTITY_FILE
from ...._common.times import format_utc
from ...._common.types import Object
from ...._common.wording import user_option_name
from ...context.context import Context
from ...spec.names import RETIRED, Manifest, annotations_of
from ...spec.spec import Spec
from ...state import store_identity
from ...state.pods import VOLUME_CONTAINER, check_volume_pod_succeeded, termination_message
from ...state.store_identity import EMPTY, MISSING, UNKNOWN
from ...state.volumes import kube_node_of
from .. import helper_pods
from ..helper_pods import build_helper_pod

UNTOUCHED = "Nothing in it was touched."


@dataclass(frozen=True)
class DataDirectory:
    """A directory on a Kubernetes node that holds the data of one ordinal."""

    ordinal: int
    node: str
    path: str
    retired_at: str = ""  # when its node left the cluster; "" if that is not noted
    cluster_id: str = ""  # of the data that should be in it; "" if that is not known

    @classmethod
    def from_volume(cls, ordinal: int, volume: Object) -> DataDirectory:
        """Return the directory of a PersistentVolume. It may differ from the one that the current options give."""
        retired_at = annotations_of(volume).get(RETIRED, "")
        identity = store_identity.identity_from_annotations(volume)
        cluster_id = identity.cluster_id if identity else ""
        return cls(ordinal, kube_node_of(volume) or "", volume["spec"]["local"]["path"], retired_at, cluster_id)


def run_script_in_directories(
    ctx: Context, directories: t.Iterable[DataDirectory], action: str, step_id: str
) -> dict[DataDirectory, str]:
    """Run the script `SCRIPTS[action]` on each directory in a helper pod. Return each pod's termination message.

    For the action `look`, that message says what the directory contains.
    """
    pods = {ctx.names.volume_preparer_pod_name(directory.ordinal): directory for directory in directories}
    try:
        messages = _run_directory_pods(ctx, pods, action, step_id)
    except TaskError as error:
        if error.reason != Reason.VOLUME_NOT_EMPTY:
            raise
        directory, lines = pods[error.facts["node"]], error.facts["evidence"]["log"]
        file_names = ", ".join(lines[1:])  # empty if this account may not read logs
        identity = store_identity.find_identity_in_output(lines)
        cause = f"directory {directory.path} on {directory.node} is not empty"
        if identity or file_names:
            cause += f": it has {identity}" if identity else f": it has for example {file_names}"
        remedy = f"Move the data away, or choose another {user_option_name('local_path')}."
        remedies = [Remedy(first=f"Move the data out of {directory.path} on {directory.node}.")]
        raise Refusal(
            cause, Reason.VOLUME_NOT_EMPTY, remedy, remedies=remedies, untouched=UNTOUCHED, **error.facts
        ) from error
    for directory, message in messages.items():
        if action == "look" and not message:
            place = f"directory {directory.path} on {directory.node}"
            cause = f"{place} could not be checked: the helper pod was deleted before its result was read"
            pod = ctx.names.pod_name(directory.ordinal)
            raise Refusal(cause, Reason.LOOK_LOST, "Run again.", untouched=UNTOUCHED, node=pod)
    return messages


def read_directory_contents(
    ctx: Context, directories: t.Iterable[DataDirectory], step_id: str
) -> dict[DataDirectory, str]:
    """Return what helper pods find in each directory. Several directories may belong to the same ordinal."""
    pods = {
        f"{ctx.names.volume_preparer_pod_name(directory.ordinal)}-{number}": directory
        for number, directory in enumerate(directories)
    }
    return _run_directory_pods(ctx, pods, "look", step_id)


def _run_directory_pods(
    ctx: Context, pods: t.Mapping[str, DataDirectory], action: str, step_id: str
) -> dict[DataDirectory, str]:
    """Run the helper pods, which are given as pod name and directory. Return their messages by directory."""
    refuse_missing_helper_image(ctx, action)
    manifests = {}
    for name, directory in pods.items():
        suffix = _archive_suffix(ctx, directory)
        manifests[name] = build_directory_pod(
            ctx.spec, directory.ordinal, directory.node, directory.path, action, suffix, cluster_id=directory.cluster_id
        )
        manifests[name]["metadata"]["name"] = name

    def read_termination_message(name: str) -> str:
        live_pod = ctx.client.get("Pod", name, ctx.names.namespace)
        return termination_message(live_pod, VOLUME_CONTAINER) if live_pod else ""

    messages = helper_pods.run_helper_pods(
        ctx, manifests, check_volume_pod_succeeded, step_id, read_termination_message
    )
    return {pods[name]: message for name, message in messages.items()}


def describe_archive(ctx: Context, directory: DataDirectory) -> str:
    """Return where the data of an archived directory is. Only the helper pod knows whether it is a mount point."""
    suffix = _archive_suffix(ctx, directory)
    inside = f"{directory.path}/{ARCHIVE_DIRECTORY}/{suffix}"
    return f"archived on {directory.node} as {directory.path}.{suffix} (of a mount point: {inside})"


def _archive_suffix(ctx: Context, directory: DataDirectory) -> str:
    """Return the timestamp for an archive's name: when its node left the cluster, or else when the operation began.

    It stays the same if a later run repeats an interrupted step.
    """
    since = directory.retired_at or ctx.observed.journal.operation.since or format_utc()
    return re.sub("[-:Z]", "", since).replace("T", "-")


def refuse_missing_helper_image(ctx: Context, action: str) -> None:
    if ctx.spec.image is None:
        remedy = f"Set it to any image with /bin/sh: helper pods need it to {action} the directories"
        raise InputError("image", f"is not set. {remedy}")


# Shell scripts of the helper pods. Paths are passed as arguments and never inserted into a script: $1 is the directory,
# $2 the suffix of its archive or, for wipe and erase, the directory to remove at the end. $3 is the owner of the data
# that may be erased: another disk may have been mounted since the volume was made.
_FOR_EACH_ITEM = 'for item in "$1"/* "$1"/.[!.]* "$1"/..?*; do '
_WIPE = (
    f'file="$1/{IDENTITY_FILE}"; '
    'if [ -n "$3" ] && grep -qs cluster_id "$file" && ! grep -qF -- "\\"$3\\"" "$file"; then '
    'echo "not erased, because it has data of another cluster. Move it away, or archive it: $(cat "$file")"; exit 4; fi; '
    f'{_FOR_EACH_ITEM}[ "${{item##*/}}" = {ARCHIVE_DIRECTORY} ] || rm -rf -- "$item"; done; '
    f'rest=$(ls -A -- "$1") || exit 4; rest=$(printf "%s\\n" "$rest" | grep -vxF {ARCHIVE_DIRECTORY}); '
    'if [ -n "$rest" ]; then echo "not erased: $rest"; exit 4; fi; '
    'if [ -n "$2" ]; then rmdir -- "$2" 2>/dev/null || :; fi'
)


# Names that do not count as data: lost+found belongs to the file system, and the other directory holds archived stores.
_FILTER_DATA_NAMES = f"grep -vxF -e lost+found -e {ARCHIVE_DIRECTORY}"


# The names in $there that count as data. Scripts set $there first, so that an unreadable directory is not taken for an
# empty one.
_DATA_NAMES = f'$(printf "%s\\n" "$there" | {_FILTER_DATA_NAMES})'
_HAS_DATA = f'[ -n "$(ls -A -- "$1" 2>/dev/null | {_FILTER_DATA_NAMES})" ]'


# This can be repeated: if the archive exists, nothing is renamed. If the directory has new content by then, the script
# fails, so that the content is neither lost nor mixed with the archive.
_RENAME_TO_ARCHIVE = (
    'if [ ! -e "$1.$2" ]; then if {what}; then mv -- "$1" "$1.$2" || exit 1; fi; '
    f'elif {_HAS_DATA}; then echo "$1 is not empty, and $1.$2 is there already"; exit 1; fi'
)


# A mount point cannot be renamed (EBUSY), so its content moves into an archive directory inside it. That directory has
# a temporary name until everything is there, so that a run that was killed half-way can be repeated.
_MOVE_INTO_ARCHIVE = (
    f'to="$1/{ARCHIVE_DIRECTORY}/$2"; part="$1/{ARCHIVE_DIRECTORY}/.$2"; '
    f'if {_HAS_DATA}; then if [ -e "$to" ]; then echo "$1 is not empty, and $to is there already"; exit 1; fi; '
    f'mkdir -p -- "$part" || exit 1; {_FOR_EACH_ITEM}case "${{item##*/}}" in lost+found|{ARCHIVE_DIRECTORY}) ;; '
    '*) if [ -e "$item" ] || [ -L "$item" ]; then mv -- "$item" "$part" || exit 1; fi ;; esac; done; fi; '
    'if [ -e "$part" ]; then mv -- "$part" "$to" || exit 1; fi'
)


MOUNTS = "/proc/self/mountinfo"  # the fifth field is the mount point (man 5 proc_pid_mountinfo)
_ARCHIVE = (
    f'mounted=; while read -r a b c d at more; do [ "$at" != "$1" ] || mounted=1; done < {MOUNTS}; '
    f'if [ -n "$mounted" ]; then {_MOVE_INTO_ARCHIVE}; else {{rename}}; fi'
)


SCRIPTS = {
    # Creates nothing itself: the kubelet has made the directory, because the pod mounts it. If there is data in it,
    # show some names and fail. A few names are enough, because only the end of a long log is read.
    "make": (
        f'there=$(ls -A -- "$1") || exit 1; if [ -n "{_DATA_NAMES}" ]; then '
        f'echo "not empty:"; printf "%s\\n" "$there" | head -n 8; cat -- "$1/{IDENTITY_FILE}" 2>/dev/null; exit 3; fi'
    ),
    # Writes what is in the directory into the pod's status, which can be read without the right to read logs.
    "look": (
        '{ if [ -L "$1" ] && [ ! -e "$1" ]; then echo "$1 is a symbolic link to a target outside its parent directory, so its content cannot be checked. '
        'Nothing in it was touched. Put the directory itself there, or set local_pv_prepare to none."; exit 1; '
        f'elif [ ! -e "$1" ]; then echo {MISSING}; elif ! there=$(ls -A -- "$1"); then exit 1; elif [ -z "{_DATA_NAMES}" ]; then echo {EMPTY}; '
        f'elif [ -s "$1/{IDENTITY_FILE}" ]; then cat -- "$1/{IDENTITY_FILE}"; else echo {UNKNOWN}; fi; }} > /dev/termination-log'
    ),
    "archive": _ARCHIVE.replace("{rename}", _RENAME_TO_ARCHIVE.replace("{what}", '[ -e "$1" ]')),
    # Erases the data of the claim, which is mounted at $1, and checks that nothing is left. Then it removes the empty
    # directory $2, if such a pod has made it. The mount point of a disk stays.
    "wipe": _WIPE,
    # Does the same on the Kubernetes node, for a directory that no claim reaches any more. When repeated, it may be
    # gone.
    "erase": f'if [ -e "$1" ]; then {_WIPE}; fi',
    # For a directory that an administrator has made: an empty one with the same owner and mode takes its place. This
    # can be repeated if a run was killed half-way.
    "archive_content": _ARCHIVE.replace(
        "{rename}",
        _RENAME_TO_ARCHIVE.replace("{what}", _HAS_DATA) + '; mkdir -p -- "$1"; '
        'if [ -d "$1.$2" ]; then chown "$(stat -c %u:%g -- "$1.$2")" "$1" && chmod "$(stat -c %a -- "$1.$2")" "$1"; fi',
    ),
    "gone": 'if [ -e "$1" ]; then rmdir -- "$1"; fi',
}


def build_directory_pod(
    spec: Spec, ordinal: int, node: str, path: str, action: str, suffix: str = "", *, cluster_id: str = ""
) -> Manifest:
    """Return the pod that creates, inspects, archives or erases the directory of one volume on one Kubernetes node.

    To create the directory, the pod mounts it. Otherwise it mounts the parent directory, where other volumes may be,
    too: read-only to inspect, writable to rename or remove the directory. The pod uses the cluster's image.
    """
    mounted = path if action == "make" else path.rsplit("/", 1)[0]
    is_made_by_pod = spec.local_pv_prepare == "pod"  # otherwise an administrator made it, and it stays
    script = "archive_content" if action == "archive" and not is_made_by_pod else action
    directory_to_remove = path if is_made_by_pod else ""
    arguments = [directory_to_remove, _name_owner(spec, cluster_id)] if action == "erase" else [suffix]
    container = {
        "name": VOLUME_CONTAINER,
        "command": ["/bin/sh", "-c", SCRIPTS[script], "sh", path, *arguments],
        "volumeMounts": [{"name": "host", "mountPath": mounted, **({"readOnly": True} if action == "look" else {})}],
    }
    host = {"name": "host", "hostPath": {"path": mounted, "type": "DirectoryOrCreate"}}
    return build_helper_pod(
        spec, spec.names.volume_preparer_pod_name(ordinal), node, container, volumes=[host], as_root=True
    )


def _name_owner(spec: Spec, cluster_id: str) -> str:
    """Return a value that the identity file of the cluster's own store has."""
    return cluster_id or f"{spec.namespace}/{spec.name}"


def build_wipe_pod(spec: Spec, ordinal: int, directory: DataDirectory | None) -> Manifest:
    """Return the pod that erases the data of one claim.

    `directory` is given for a local volume. If the collection has created that directory, the pod also removes it.
    """
    path = directory.path if directory and spec.local_pv_prepare == "pod" else ""
    mounts = [{"name": "claim", "mountPath": "/claim"}]
    volumes: list[Manifest] = [
        {"name": "claim", "persistentVolumeClaim": {"claimName": spec.names.claim_name(ordinal)}}
    ]
    if path:
        parent = path.rsplit("/", 1)[0]
        mounts.append({"name": "host", "mountPath": parent})
        volumes.append({"name": "host", "hostPath": {"path": parent, "type": "Directory"}})
    command = ["/bin/sh", "-c", SCRIPTS["wipe"], "sh", "/claim", path]
    if directory:
        command.append(_name_owner(spec, directory.cluster_id))
    container = {"name": VOLUME_CONTAINER, "command": command, "volumeMounts": mounts}
    name, node = spec.names.volume_preparer_pod_name(ordinal), directory.node if directory else None
    pod = build_helper_pod(spec, name, node, container, volumes=volumes, as_root=bool(path))
    pod["spec"]["tolerations"] = [{"operator": "Exists"}]  # the volume may be tied to a node that the database has left
    return pod
