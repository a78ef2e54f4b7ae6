# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks before the first write that the login Secrets of a plan can be written and deleted."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.errors import Reason, Refusal
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..._kube.errors import KubeError
from ..context.context import Context
from ..plan.login_secrets import GRANT_RIGHTS
from ..plan.plan import Plan
from ..plan.step import CertificateStep, LoginStep
from ..spec.certificates import DISTRUST, TRUST
from ..spec.login_secrets import split_address
from ..state.login_secrets import LoginSecrets

_CA_PHASES = (TRUST.name, DISTRUST.name)  # they change ca.crt


def refuse_unwritable_login_secrets(ctx: Context, plan: Plan, found: LoginSecrets) -> None:
    """Raise Refusal if a namespace or a right is missing, or if the API server refuses a new Secret."""
    steps = [step for step in plan.steps if isinstance(step, LoginStep)]
    changes_ca = any(isinstance(step, CertificateStep) and step.subject in _CA_PHASES for step in plan.steps)
    patched = {*(found.own if changes_ca else ()), *(step.subject for step in steps if step.live and step.desired)}
    if denied := _list_without_right(ctx, "patch", sorted(patched)):
        cause = f"this right is missing: patch Secret {', '.join(denied)}"
        raise Refusal(cause, Reason.FORBIDDEN, GRANT_RIGHTS, missing=["patch secrets"], resumable=False)
    for step in steps:
        if step.desired and not step.live:
            _refuse_if_creation_fails(ctx, step.subject, step.desired)


def mark_undeletable_as_denied(ctx: Context, found: LoginSecrets, addresses: t.Iterable[str]) -> LoginSecrets:
    """Return the Secrets, with those of `addresses` as denied that this account may not delete. They stop no run."""
    denied = _list_without_right(ctx, "delete", addresses)
    own = {address: secret for address, secret in found.own.items() if address not in denied}
    return replace(found, own=own, denied=(*found.denied, *denied))


def _list_without_right(ctx: Context, verb: str, addresses: t.Iterable[str]) -> list[str]:
    """Return the Secrets for which the account lacks a right. It may have it for their names alone."""
    return [address for address in addresses if not ctx.client.can_i(verb, "secrets", "", *split_address(address))]


def _refuse_if_creation_fails(ctx: Context, address: str, secret: Object) -> None:
    namespace, option = secret["metadata"]["namespace"], user_option_name("users")
    if namespace == ctx.spec.namespace and ctx.observed.namespace is None:
        return
    try:
        ctx.client.apply(dict(secret), dry_run=True)
    except KubeError as error:
        if error.status == 404:
            cause = f"{option}: namespace {namespace} of Secret {address} does not exist"
            remedy = f"Create it (kubectl create namespace {namespace}), or correct the name."
            raise Refusal(cause, Reason.NAMESPACE_MISSING, remedy, option="users", resumable=False) from error
        if error.status in (403, 422):
            cause = f"{option}: the API server refuses Secret {address}: {error.message}"
            remedy = "Remove this obstacle, or choose another Secret."
            raise Refusal(cause, Reason.API_REFUSED, remedy, option="users", status=error.status) from error
        raise
