# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The state of one pod: whether it runs, is ready, is being deleted, or can never start. Pure.

Service meshes, admission policies and users add containers to pods. So every function judges a certain container: that
of the database, or the one that does the work of a helper pod.
"""

from __future__ import annotations

import re
import typing as t
from dataclasses import replace
from functools import reduce
from operator import or_

from ..._common.errors import Reason
from ..._common.times import to_unix_time
from ..._common.types import Object
from ..._engine.start_command import (  # pylint: disable=useless-import-alias
    find_database_container as find_database_container,  # other modules import it from here
)
from ..spec.names import CLAIM_TEMPLATE_NAME
from .verdict import DONE, Cause, Verdict


def data_mount_path(pod: Object | None) -> str:
    """Return the path at which the database container mounts its claim; "" if it does not."""
    mounts = find_database_container(pod).get("volumeMounts") or () if pod else ()
    return next((str(mount["mountPath"]) for mount in mounts if mount["name"] == CLAIM_TEMPLATE_NAME), "")


def find_condition(obj: Object, kind: str) -> Object:
    """Return a condition from the status of a pod or of a Kubernetes node; {} if it is missing."""
    return next((item for item in obj.get("status", {}).get("conditions") or () if item["type"] == kind), {})


def is_pod_ready(pod: Object) -> bool:
    """Return whether the pod is ready and not being deleted. This says nothing about the database's health."""
    return not is_being_deleted(pod) and find_condition(pod, "Ready").get("status") == "True"


def is_being_deleted(obj: Object | None) -> bool:
    """Return whether the object is being deleted, which cannot be undone."""
    return obj is not None and bool(obj["metadata"].get("deletionTimestamp"))


def may_database_be_running(pod: Object) -> bool:
    """Return whether the database may be running in the pod, whatever its probes say."""
    status = pod.get("status", {})
    if not pod["spec"].get("nodeName") or status.get("phase") in ("Succeeded", "Failed"):
        return False
    return not (_container_state(pod, "waiting") or _container_state(pod, "terminated"))


# Reasons for which a container waits and that do not go away by themselves, with the seconds they must last. A failed
# pull is repeated after 10 s and then ever later. A single failure may be a short one of the registry, but the second
# one counts.
_HOPELESS = {
    "ErrImagePull": (Reason.IMAGE_PULL, 8.0),
    "ImagePullBackOff": (Reason.IMAGE_PULL, 3.0),
    "InvalidImageName": (Reason.IMAGE_PULL, 0.0),
    "ImageInspectError": (Reason.IMAGE_PULL, 0.0),  # CRI-O's answer to an ambiguous short name
    "SignatureValidationFailed": (Reason.IMAGE_PULL, 0.0),
    "RegistryUnavailable": (Reason.IMAGE_PULL, 8.0),
    "ErrImageNeverPull": (Reason.IMAGE_PULL, 0.0),
    "CreateContainerConfigError": (Reason.CONTAINER_CONFIG, 8.0),
    "CreateContainerError": (Reason.CONTAINER_CONFIG, 8.0),
    "RunContainerError": (Reason.CONTAINER_CRASH, 8.0),
    "CrashLoopBackOff": (Reason.CONTAINER_CRASH, 0.0),
}
_SHORT_LIFE_SECONDS = 120  # KWDB 3.2.1 beside 3.2.2 crashes about 20 s after each start
_MANY_RESTARTS = 3  # after a hard kill, a pod fails twice while the old process holds the store
_LATELY_SECONDS = 3600


def _container_status(pod: Object, container_name: str = "") -> Object:
    """Return the status of this container, by default the database container; {} if there is none yet."""
    name = container_name or find_database_container(pod)["name"]
    statuses = pod.get("status", {}).get("containerStatuses") or ()
    return next((item for item in statuses if item["name"] == name), {})


def _container_state(pod: Object, kind: str, container_name: str = "") -> Object:
    """Return the details of a container's state if it is `kind` (waiting, running or terminated); else {}."""
    return (_container_status(pod, container_name).get("state") or {}).get(kind) or {}


def was_database_ever_started(pod: Object) -> bool:
    """Return whether the database was ever started in the pod, however it ended."""
    has_run_before = restart_count_of(pod) or _container_status(pod).get("lastState")
    return bool(has_run_before or _container_state(pod, "running") or _container_state(pod, "terminated"))


def restart_count_of(pod: Object) -> int:
    """Return how often the database container was restarted."""
    return int(_container_status(pod).get("restartCount", 0))


def is_crashing(pod: Object) -> bool:
    """Return whether the database has ended in this pod, and has not become ready since."""
    has_ended = restart_count_of(pod) or _container_state(pod, "terminated")
    return bool(has_ended) and not is_pod_ready(pod) and not is_being_deleted(pod)


def is_in_crash_loop(pod: Object, now: float) -> bool:
    """Return whether the database is crashing, or has just started again after it crashed soon after its last start.

    Between two crashes a pod can be ready for some seconds.
    """
    last = _last_termination_state(pod)
    current = _container_state(pod, "running")
    began = to_unix_time(last.get("startedAt"))
    ended = to_unix_time(last.get("finishedAt"))
    began_again = to_unix_time(current.get("startedAt"))
    has_crashed_early = last.get("exitCode") and began and ended and ended - began < _SHORT_LIFE_SECONDS
    is_young = began_again and abs(now - began_again) < _SHORT_LIFE_SECONDS
    return is_crashing(pod) or bool(has_crashed_early and is_young and not is_being_deleted(pod))


def has_crashed_again_lately(pod: Object, now: float) -> bool:
    """Return whether the database was restarted several times, and has lately crashed soon after a start."""
    last = _last_termination_state(pod)
    began = to_unix_time(last.get("startedAt"))
    ended = to_unix_time(last.get("finishedAt"))
    if restart_count_of(pod) < _MANY_RESTARTS or not (last.get("exitCode") and began and ended):
        return False
    return max(ended - began, now - ended) < _LATELY_SECONDS


def image_digest_of(pod: Object) -> str:
    """Return the name with digest of the image that the database container runs; "" if it came from no registry."""
    image_id = str(_container_status(pod).get("imageID") or "").removeprefix("docker-pullable://")
    return image_id if "@" in image_id else ""


def _last_termination_state(pod: Object) -> Object:
    """Return the details of the database container's last termination; {} if it never ended."""
    last_state = _container_status(pod).get("lastState") or {}
    return _container_state(pod, "terminated") or last_state.get("terminated") or {}


def describe_last_termination(pod: Object) -> str:
    """Return how the database container last ended, such as `OOMKilled, exit code 137`; "" if it never did."""
    ended = _last_termination_state(pod)
    reason = ended.get("reason") if ended.get("reason") != "Error" else ""
    code = f"exit code {ended['exitCode']}" if "exitCode" in ended else ""
    return ", ".join(filter(None, (reason, code)))


def container_start_time(pod: Object) -> float | None:
    """Return when the database's container started, as a Unix time; None if it does not run."""
    return to_unix_time(_container_state(pod, "running").get("startedAt"))


def last_container_end_time(pod: Object) -> str | None:
    """Return when the database container last ended; None if it never did."""
    return _last_termination_state(pod).get("finishedAt")


def termination_message(pod: Object, container_name: str) -> str:
    """Return the message that a container left when it ended; "" for none."""
    return str(_container_state(pod, "terminated", container_name).get("message") or "").strip()


def claim_names_of(pod: Object) -> list[str]:
    """Return the names of the claims that the pod mounts."""
    mounted = (volume.get("persistentVolumeClaim") for volume in pod["spec"].get("volumes") or ())
    return [claim["claimName"] for claim in mounted if claim]


def find_start_failure(pod: Object, container_name: str = "") -> Verdict | None:
    """Return a verdict that says why the database container cannot start; None if waiting may help.

    `container_name` is the name of another container to judge. An init container may prevent its start, but the pod's
    other containers cannot.
    """
    name = pod["metadata"]["name"]
    scheduled = find_condition(pod, "PodScheduled")
    if scheduled.get("reason") == "Unschedulable":
        text = scheduled.get("message", "")
        cause = _parse_scheduler_message(text)
        # The scheduler may need up to ten seconds to retry a pod whose claim was bound.
        patience = 14.0 if Cause.CLAIM in cause else 8.0
        failure = _build_start_failure(name, f"cannot be scheduled: {text}", Reason.UNSCHEDULABLE, patience)
        return replace(failure, cause=cause, reported=text)
    if _container_state(pod, "running", container_name):
        return None
    init_statuses = pod.get("status", {}).get("initContainerStatuses") or ()
    return _find_container_that_cannot_start(pod, [*init_statuses, _container_status(pod, container_name)])


def _parse_scheduler_message(text: str) -> Cause:
    causes = {"PersistentVolumeClaim": Cause.CLAIM, "unbound": Cause.UNBOUND_CLAIM, "Insufficient": Cause.FEW_RESOURCES}
    return reduce(or_, (cause for word, cause in causes.items() if word in text), Cause.OTHER)


def _build_start_failure(pod: str, predicate: str, reason: str, patience: float, container: str = "") -> Verdict:
    failure = Verdict.stuck(f"pod {pod} {predicate}", reason=reason, patience=patience, pod=pod, container=container)
    return replace(failure, predicate=predicate)


def _build_delay(pod: str, phase: str, waiting_reason: str | None = None) -> Verdict:
    """Return the verdict on a pod that does not run yet, without any sign of a failure."""
    if waiting_reason:
        return Verdict.not_yet(f"pod {pod} is {phase} ({waiting_reason})", pod=pod)
    cause = Cause.PENDING if phase == "Pending" else Cause.OTHER
    return replace(Verdict.not_yet(f"pod {pod} is {phase}", pod=pod), cause=cause)


# Parts of a kubelet's message that only name its internal calls, or repeat the image or the pod.
_INTERNAL_CALLS = re.compile(
    r'MountVolume\.\w+ .*|[Bb]ack-off .*|ErrImagePull|rpc error|code = .*|[Ff]ailed to [\w ]+ "[^"]*"'
    r'|failed to do request|(Head|Get) "[^"]*"|dial tcp|\S+/\S+:\S+'
)


def extract_cause_from_kubelet_message(message: str) -> str:
    """Return the part of a kubelet's message that tells the cause, such as `not found`; "" for none."""
    return ": ".join(part for part in message.split(": ") if not _INTERNAL_CALLS.fullmatch(part))


def _image_in_pod_spec(pod: Object, status: Object) -> str:
    """Return the image that a container should run. Its status may still contain the previous one."""
    containers = [*(pod["spec"].get("initContainers") or ()), *pod["spec"]["containers"]]
    return str(next((item["image"] for item in containers if item["name"] == status["name"]), status["image"]))


def _find_container_that_cannot_start(pod: Object, statuses: t.Iterable[Object]) -> Verdict | None:
    """Return a verdict that says why one of these containers cannot start; None if waiting may help."""
    name = pod["metadata"]["name"]
    for status in statuses:
        state = status.get("state") or {}
        waiting = state.get("waiting") or {}
        ended = state.get("terminated") or {}
        reason = waiting.get("reason", "")
        if reason in _HOPELESS:
            code, patience = _HOPELESS[reason]
            detail = f"image {_image_in_pod_spec(pod, status)}: " if code == "image_pull" else ""
            explanation = extract_cause_from_kubelet_message(waiting.get("message", ""))
            reported = f"{reason}: {explanation}".rstrip(": ")
            failure = _build_start_failure(name, f"cannot start: {detail}{reported}", code, patience, status["name"])
            cause = Cause.PULL_BACK_OFF if reason == "ImagePullBackOff" and not explanation else Cause.OTHER
            return replace(failure, cause=cause, reported=reported)
        if ended.get("exitCode") and status.get("restartCount"):
            predicate = f"crashes: exit code {ended['exitCode']}"
            return _build_start_failure(name, predicate, Reason.CONTAINER_CRASH, 3.0, status["name"])
    return None


def check_database_container_running(pod: Object | None, name: str) -> Verdict:
    """Check whether the database container runs. It need not be ready."""
    if pod is None:
        return Verdict.not_yet(f"pod {name} does not exist yet", pod=name)
    if start_failure := find_start_failure(pod):
        return start_failure
    if is_being_deleted(pod):
        return Verdict.not_yet(f"pod {name} is stopping", pod=name)
    if _container_state(pod, "running"):
        return DONE
    waiting = _container_state(pod, "waiting").get("reason")
    phase = pod.get("status", {}).get("phase", "Pending")
    return _build_delay(name, phase, waiting)


def check_pod_ready(pod: Object | None, name: str, revision: str | None = None) -> Verdict:
    """Check whether the pod is ready and, if `revision` is given, was created from this revision of the template."""
    verdict = check_database_container_running(pod, name)
    if not verdict.done or pod is None:
        return verdict
    if revision and pod["metadata"]["labels"].get("controller-revision-hash") != revision:
        return Verdict.not_yet(f"pod {name} still runs the old template", pod=name)
    if not is_pod_ready(pod):
        statuses = [*(pod["status"].get("initContainerStatuses") or ()), *pod["status"]["containerStatuses"]]
        stuck_sidecar = _find_container_that_cannot_start(pod, statuses)
        return stuck_sidecar or Verdict.not_yet(f"pod {name} runs but is not ready", pod=name)
    return DONE


# Seconds after its grace period from which a deleted pod is overdue. The API server's clock may differ from this one,
# and the kubelet needs a moment.
OVERDUE_AFTER = 30.0


def _is_stuck_terminating(pod: Object, now: float) -> bool | None:
    """Return whether a deleted pod still exists after its grace period; None if it is not being deleted.

    `now` is a Unix time. `deletionTimestamp` is the time by which the pod should be gone
    (https://kubernetes.io/docs/reference/kubernetes-api/common-definitions/object-meta/).
    """
    due = to_unix_time(pod["metadata"].get("deletionTimestamp"))
    return None if due is None else now - due > OVERDUE_AFTER


def is_within_grace_period(pod: Object, now: float) -> bool:
    """Return whether a pod is being deleted and still within its grace period."""
    return _is_stuck_terminating(pod, now) is False


def describe_pod_stuck_terminating(pods: t.Iterable[Object], now: float) -> str:
    """Return a message with a remedy for the first pod that is still terminating after its grace period; else "".

    Only its kubelet can report that a pod has ended. If the machine is off, nobody does.
    """
    for pod in pods:
        if _is_stuck_terminating(pod, now):
            meta = pod["metadata"]
            node = pod["spec"].get("nodeName")
            return (
                f"pod {meta['name']} should have ended by {meta['deletionTimestamp']}, but Kubernetes node "
                f"{node} does not report it. Start {node} again. If the machine is certainly off, delete the pod: "
                f"kubectl -n {meta.get('namespace')} delete pod --force {meta['name']}"
            )
    return ""


VOLUME_CONTAINER, PULL_CONTAINER = "volume", "pull"  # names of the working containers in helper pods


def _check_helper_pod_result(
    pod: Object | None, name: str, container_name: str
) -> tuple[Verdict | None, int | None, str]:
    """Return a verdict for a helper pod that is pending or has succeeded; else None, its exit code and its message.

    Only the container `container_name` counts. The pod's phase follows a second later, and never if a sidecar runs.
    """
    if pod is None:
        return Verdict.not_yet(f"pod {name} does not exist yet", pod=name), None, ""
    status = pod.get("status", {})
    ended = _container_state(pod, "terminated", container_name)
    if ended.get("exitCode") == 0:
        return DONE, None, ""
    phase = status.get("phase", "Pending")
    if not ended and phase not in ("Succeeded", "Failed"):
        return find_start_failure(pod, container_name) or _build_delay(name, phase), None, ""
    message = termination_message(pod, container_name) or str(status.get("message") or "").strip()
    return None, ended.get("exitCode"), message or ("" if ended else _explain_why_container_never_ran(pod))


def _explain_why_container_never_ran(pod: Object) -> str:
    """Return why the pod's working container never ran, usually because an init container failed."""
    for item in pod["status"].get("initContainerStatuses") or ():
        ended = (item.get("state") or {}).get("terminated") or {}
        if ended.get("exitCode"):
            last = f": {ended['message'].strip()}" if ended.get("message") else ""
            return f"its init container {item['name']} failed before it, with exit code {ended['exitCode']}{last}"
    return "it ended before its work began"


def check_volume_pod_succeeded(pod: Object | None, name: str) -> Verdict:
    """Check whether the helper pod that prepares a volume has succeeded. If it failed, the verdict has its message."""
    verdict, code, text = _check_helper_pod_result(pod, name, VOLUME_CONTAINER)
    reason = Reason.VOLUME_NOT_EMPTY if code == 3 else Reason.VOLUME_PREPARE
    return verdict or Verdict.stuck(text, reason=reason, pod=name, container=VOLUME_CONTAINER)


def check_pre_pull_pod_succeeded(pod: Object | None, name: str) -> Verdict:
    """Check whether the helper pod that tries a new image with the command `version` has succeeded."""
    verdict, code, text = _check_helper_pod_result(pod, name, PULL_CONTAINER)
    why = f"the image does not run: {text or f'exit code {code}'}"
    return verdict or Verdict.stuck(why, reason=Reason.CONTAINER_CRASH, pod=name, container=PULL_CONTAINER)
