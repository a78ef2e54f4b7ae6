# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Waits until cert-manager has issued the certificates of a cluster."""

from __future__ import annotations

from ..._common.errors import Reason
from ..context.context import Context
from ..context.waiting import wait_until_done
from ..plan import cert_manager
from ..plan.step import Step
from ..plan.step_kinds import Kind
from ..state import look, verdict
from ..state.pods import find_condition
from .part import Part

# Seconds for which a failure must last. The issuer may be created at the same time as the cluster.
_FAILURE_GRACE_SECONDS = 20.0


def wait_for_certificates(ctx: Context, step: Step) -> None:
    wait_until_done(ctx, lambda: _check_certificates_issued(ctx), step.id, poll_seconds=1.0)


def _check_certificates_issued(ctx: Context) -> verdict.Verdict:
    ctx.observed = look.read_and_add_cert_manager_objects(ctx.client, ctx.observed)
    cause = cert_manager.describe_pending_certificate(ctx.spec, ctx.observed)
    if not cause:
        return verdict.DONE
    request_message, has_request_failed = _read_problem_of_newest_request(ctx)
    failed = any(map(cert_manager.has_issuance_failed, ctx.observed.objects["Certificate"].values()))
    details = f" ({request_message})" if request_message else ""
    if has_request_failed or failed:
        return verdict.Verdict.stuck(cause + details, reason=Reason.NOT_ISSUED, patience=_FAILURE_GRACE_SECONDS)
    return verdict.Verdict.not_yet(cause + details)


def _read_problem_of_newest_request(ctx: Context) -> tuple[str, bool]:
    """Return the message of the newest CertificateRequest that is not ready, and whether it has failed for good."""
    requests = look.list_objects_if_allowed(ctx.client, "CertificateRequest", ctx.names.namespace) or ()
    for request in sorted(requests, key=lambda item: str(item["metadata"].get("creationTimestamp")), reverse=True):
        owners = {owner["name"] for owner in request["metadata"].get("ownerReferences") or ()}
        condition = find_condition(request, "Ready")
        if owners & ctx.observed.objects["Certificate"].keys() and condition.get("status", "True") != "True":
            text = str(condition.get("message", ""))
            return text, condition.get("reason") in ("Failed", "Denied") or "not found" in text
    return "", False


PARTS = {
    Kind.ISSUANCE: [Part(wait_for_certificates, changes_cluster=False)],
}
