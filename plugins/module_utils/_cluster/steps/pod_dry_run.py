# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Pods for dry runs: the API server checks them, but stores nothing."""

from __future__ import annotations

import re
import typing as t
from functools import partial
from itertools import count

from ..._common.log import log_ignored_error
from ..._common.types import Object
from ..._kube.errors import KubeError
from ..context.context import Context
from ..spec.names import CLAIM_TEMPLATE_NAME, Manifest, Names
from ..state import quota

NAME_SUFFIX = "-dry-run"  # for names that no real object has
# Of a quota, a LimitRange and Pod Security. Running pods may be older than such a rule.
_BROKEN_RULES = ("failed quota", " per Pod is ", " per Container is ", "violates PodSecurity")
# Policies and webhooks choose their own words, so this is a guess.
_DENIED_ACCOUNT = re.compile(r"(?is)(?=.*\bdenied\b).*(account|\bdefault\b|\bsa\b)")
WITHOUT_OWN_ACCOUNT = "(the pod has the account default, because the cluster's own does not exist)"


def build_dry_run_pod(names: Names, template: Object) -> Manifest:
    """Return a pod from the StatefulSet's template, for a dry run.

    It has an empty volume instead of a claim.
    """
    volumes = [*(template["spec"].get("volumes") or ()), {"name": CLAIM_TEMPLATE_NAME, "emptyDir": {}}]
    return _build_pod_from_template(names, names.name, template, volumes=volumes)


def build_dry_run_cronjob_pod(names: Names, job: Object) -> Manifest:
    """Return a pod from a CronJob's template, for a dry run."""
    return _build_pod_from_template(names, job["metadata"]["name"], job["spec"]["jobTemplate"]["spec"]["template"])


def _build_pod_from_template(names: Names, name: str, template: Object, **changed_fields: t.Any) -> Manifest:
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {**template["metadata"], "name": name + NAME_SUFFIX, "namespace": names.namespace},
        "spec": {**template["spec"], **changed_fields},
    }


def try_pod(ctx: Context, pod: Manifest) -> None:
    """Create a pod in a dry run. Raise KubeError if the API server refuses it."""
    send_with_existing_account(ctx, partial(ctx.client.create, dry_run=True), pod)


def send_with_existing_account(ctx: Context, send: t.Callable[[Manifest], Object], pod: Manifest) -> Object:
    """Call `send` with the pod. If its account is one that runs create, and is missing, retry with the default account.

    Dry runs come before the account is created, and volumes can be created and erased without a cluster.
    """
    account = pod["spec"].get("serviceAccountName")
    try:
        return send(pod)
    except KubeError as error:
        is_own = account in (ctx.names.name, ctx.names.scheduled_backups)
        is_in_other_namespace = pod["metadata"]["namespace"] != ctx.names.namespace
        if f'serviceaccount "{account}" not found' not in error.message or not (is_own or is_in_other_namespace):
            raise
        log_ignored_error()
    try:
        return send({**pod, "spec": {**pod["spec"], "serviceAccountName": "default"}})
    except KubeError as error:
        if _DENIED_ACCOUNT.search(error.message):
            error.message = f"{error.message.rstrip('.')} {WITHOUT_OWN_ACCOUNT}"
        raise


def find_quota_error_by_dry_run(ctx: Context, pods: t.Collection[str], template: Object) -> str:
    """Test by a dry run whether the namespace admits these pods. Return the API server's message if not, else "".

    Pods that exist already will be replaced, so what they use counts as free.
    """
    replaced_pods = [live for name in pods if (live := ctx.observed.pods.get(name))]
    for pods_at_once in dict.fromkeys((len(pods), 1)):
        try:
            try_pod(ctx, build_dry_run_pod(ctx.names, _multiply_containers(pods_at_once, template)))
        except KubeError as error:
            if error.is_outcome_unknown or error.unsent:
                raise
            if pods_at_once == 1 and any(words in error.message for words in _BROKEN_RULES):
                return error.message.split("is forbidden: ")[-1].rstrip(".")
            if "exceeded quota" not in error.message:
                continue  # such as a LimitRange's largest amount for a pod
            if not quota.has_quota_for_pods(error.message, len(pods), replaced_pods, pods_at_once):
                return error.message[error.message.index("exceeded quota") :].replace(NAME_SUFFIX, "").rstrip(".")
        return ""
    return ""


def _multiply_containers(pod_count: int, template: Object) -> Object:
    """Return the template with `pod_count` copies of each container, to test the quota for all pods in one request.

    Multiplied amounts would not do, because a LimitRange sets defaults and maximums for each container.
    """
    spec, number = template["spec"], count(1)
    copied = {
        key: [
            *spec[key],
            # Without ports: in the network of the Kubernetes node, two containers of one pod must not use the same
            # port.
            *(
                {**container, "name": f"other-{next(number)}", "ports": []}
                for _pod in range(1, pod_count)
                for container in spec[key]
            ),
        ]
        for key in ("containers", "initContainers")
        if spec.get(key)
    }
    return {**template, "spec": {**spec, **copied}}
