# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Copies each store into a directory of its own volume, with reflinks if the file system has them.

Hard links would be wrong, because the engine changes its files in place.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...._common.errors import Reason, Refusal
from ...._common.store_files import SNAPSHOT_DIRECTORY
from ...._common.types import Object
from ...context.context import Context
from ...plan.snapshot import StoreSpace
from ...spec.names import Manifest
from ...state.not_serving import describe_kube_node_problem
from ...state.pods import VOLUME_CONTAINER, check_volume_pod_succeeded, termination_message
from ...state.verdict import Verdict
from .. import helper_pods
from .record import get_snapshot

_MEASURING_SECONDS = 120

# The scripts get the snapshot's id as $1 and the store as $2. Each can be killed and repeated. The one file `whole`,
# `emptied` or `returned` says how far a store has come, and has the checksum of the names and sizes of the copies.
_FUNCTIONS = """cd -- "$2" || exit 1
each() {
  for item in * .[!.]* ..?*; do
    case $item in logs|extern|lost+found|kaiwudb.kubernetes.*) continue;; esac
    if [ -e "$item" ] || [ -L "$item" ]; then "$@" "./$item"; fi
  done
}
has_reflinks() {
  probe=kaiwudb.kubernetes.probe; found=1
  { echo > $probe && cp --reflink=always $probe $probe.clone; } 2>/dev/null && found=0
  rm -f $probe $probe.clone; return $found
}
"""
_MEASURE = f"""{_FUNCTIONS}
has_reflinks && echo 1 || echo 0
each du -sk 2>/dev/null | {{ sum=0; while read -r size name; do sum=$((sum + size)); done; echo $sum; }}
stat -f -c '%a %f %b %S' .; stat -c %d .
"""
# The lock keeps out the helper pod of a killed run, which may not have ended yet.
_PRELUDE = f"""{_FUNCTIONS}set -e
store=$PWD; home=$store/{SNAPSHOT_DIRECTORY}; snapshot=$home/$1
exec 9<.; flock 9 || :
flush() {{ sync -f "$store" || sync; }}
checksum() {{ (cd "$snapshot/files" && find . -type f -exec stat -c '%s %n' {{}} + | LC_ALL=C sort | sha256sum); }}
move() {{ mv -- "$2" "$1/"; }}
"""
SCRIPTS = {
    "measure": _MEASURE,
    "flush": f"{_PRELUDE}flush",
    "take": f"""{_PRELUDE}
for mark in whole emptied returned; do [ ! -e "$snapshot/$mark" ] || exit 0; done
rm -rf "$home"; trap '[ -e "$snapshot/whole" ] || rm -rf "$home"' EXIT
mkdir -p "$snapshot/files" "$snapshot/newer"; flush
clone=; ! has_reflinks || clone=--reflink=always
copy() {{ cp -a $clone -- "$1" "$snapshot/files/"; }}
each copy; checksum > "$snapshot/partial"; flush
mv "$snapshot/partial" "$snapshot/whole"; flush
""",
    "check": f"""{_PRELUDE}
if [ ! -e "$snapshot/whole" ]; then echo missing
elif [ "$(checksum)" != "$(cat "$snapshot/whole")" ]; then echo changed
else echo whole; fi > /dev/termination-log
""",
    # With $3, the newer files are deleted at once: they may have filled the disk.
    "return": f"""{_PRELUDE}
if [ -e "$snapshot/whole" ]; then
  each move "$snapshot/newer"; flush; mv "$snapshot/whole" "$snapshot/emptied"; flush
fi
if [ ! -e "$snapshot/returned" ]; then
  [ -e "$snapshot/emptied" ] || {{ echo "the snapshot is gone"; exit 1; }}
  cd "$snapshot/files"; each move "$store"; flush; mv "$snapshot/emptied" "$snapshot/returned"; flush
fi
[ -z "$3" ] || rm -rf "$snapshot/newer"
""",
    # The old release may have opened the copies, so they get another checksum.
    "undo": f"""{_PRELUDE}
[ ! -e "$snapshot/returned" ] || {{ mv "$snapshot/returned" "$snapshot/emptied"; flush; }}
if [ -e "$snapshot/emptied" ]; then
  each move "$snapshot/files"; checksum > "$snapshot/emptied"; flush; mv "$snapshot/emptied" "$snapshot/whole"; flush
fi
cd "$snapshot/newer"; each move "$store"; flush
""",
    "delete": f'{_PRELUDE}rm -rf "$home"',
}


def measure_stores(ctx: Context) -> list[StoreSpace]:
    """Ask each running pod for the size of its store, and for what its file system offers."""
    return [_measure_store(ctx, pod) for pod in ctx.observed.expected_pods()]


def _measure_store(ctx: Context, pod: str) -> StoreSpace:
    script = ("/bin/sh", "-c", SCRIPTS["measure"], "sh", "", ctx.profile.store)
    command = ("timeout", "-s", "KILL", str(_MEASURING_SECONDS), *script)
    result = ctx.engine.run(pod, command, _MEASURING_SECONDS + 5)
    try:
        has_reflinks, kibibytes, available, free, blocks, block_size, device = map(int, result.stdout.split())
    except ValueError as error:
        cause = f"the store of {pod} cannot be measured: {result.stderr.strip() or 'no answer in time'}"
        raise Refusal(cause, Reason.COMMAND_FAILED, node=pod) from error
    disk = f"{ctx.observed.kube_node_of(pod)} {device}"
    usable = blocks - free + available  # without reserved blocks, as df counts
    return StoreSpace(pod, disk, bool(has_reflinks), kibibytes * 1024, available * block_size, usable * block_size)


def take(ctx: Context, step_id: str) -> None:
    run_script(ctx, "take", step_id)


def check(ctx: Context, step_id: str) -> str:
    """Return why the snapshot is not whole; "" if it is."""
    messages = run_script(ctx, "check", step_id)
    return ", ".join(f"the copy of {pod} is {text or 'unknown'}" for pod, text in messages.items() if text != "whole")


def put_back(ctx: Context, step_id: str) -> None:
    run_script(ctx, "return", step_id)


def undo_put_back(ctx: Context, step_id: str) -> None:
    run_script(ctx, "undo", step_id)


def delete(ctx: Context, step_id: str) -> None:
    """Delete the copies, except on Kubernetes nodes that cannot be reached."""
    ordinals = []
    for ordinal, pod in enumerate(ctx.observed.expected_pods()):
        if problem := describe_kube_node_problem(ctx.observed, pod):
            ctx.warn(f"directory {SNAPSHOT_DIRECTORY} stays on the volume of {pod}: {problem}.")
        elif ctx.observed.claim(ordinal):
            ordinals.append(ordinal)
    run_script(ctx, "delete", step_id, ordinals)


def run_script(ctx: Context, action: str, step_id: str, ordinals: t.Iterable[int] | None = None) -> dict[str, str]:
    """Run a script on the stores in helper pods. Return its messages by the names of the database pods."""
    snapshot = get_snapshot(ctx)
    chosen = range(snapshot.replicas) if ordinals is None else ordinals
    helpers = {ctx.names.volume_preparer_pod_name(ordinal): ordinal for ordinal in chosen}

    def check_pod(pod: Object | None, name: str) -> Verdict:
        is_running = pod is not None and pod.get("status", {}).get("phase") == "Running"
        return replace(check_volume_pod_succeeded(pod, name), may_last=snapshot.longest_copy_seconds * is_running)

    def read_message(name: str) -> str:
        pod = ctx.client.get("Pod", name, ctx.names.namespace)
        return termination_message(pod, VOLUME_CONTAINER) if pod else ""

    manifests = {name: build_pod(ctx, action, ordinal) for name, ordinal in helpers.items()}
    work_id = snapshot.id if action == "take" else ""  # a plain copy may take hours
    messages = helper_pods.run_helper_pods(ctx, manifests, check_pod, step_id, read_message, work_id)
    return {ctx.names.pod_name(helpers[name]): message for name, message in messages.items()}


def build_pod(ctx: Context, action: str, ordinal: int) -> Manifest:
    snapshot = get_snapshot(ctx)
    script = [SCRIPTS[action], "sh", snapshot.id, helper_pods.CLAIM_MOUNT, "erase" if snapshot.failure else ""]
    return helper_pods.build_claim_pod(ctx, ordinal, ctx.names.claim_name(ordinal), choose_image(ctx, action), script)


def choose_image(ctx: Context, action: str) -> str:
    """Return the image that the database needs afterwards anyway. During an upgrade, the new one may be broken."""
    snapshot = get_snapshot(ctx)
    if action == "delete":
        return str(ctx.observed.image)
    return snapshot.image if snapshot.is_upgrading or snapshot.failure else ctx.spec.image
