# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Writes and deletes the Secrets with which programs log in as declared users."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.types import Object
from ..._kube.errors import suppress_http_status
from ..._kube.secrets import decode_secret, encode_secret
from ..context.context import Context
from ..context.deletion import delete_object
from ..plan.login_secrets import plan_login_secrets
from ..plan.step import Step
from ..plan.step_kinds import Kind
from ..spec import diff
from ..spec.certificates import CA
from ..spec.login_secrets import split_address
from ..state.login_secrets import LoginSecrets, read_login_secrets
from . import sql_objects
from .part import Part


def _read(ctx: Context) -> LoginSecrets:
    return read_login_secrets(ctx.client, ctx.spec, ctx.observed)


def update_login_secrets(ctx: Context, _steps: t.Sequence[Step]) -> None:
    """Bring all Secrets up to date. Plan again first, because earlier steps have chosen passwords and certificates."""
    found = _read(ctx)
    for step in plan_login_secrets(ctx.spec, ctx.observed, found, sql_objects.read_users_with_passwords(ctx, found)):
        ctx.raise_if_lock_lost()
        if step.desired and step.live:
            namespace, name = split_address(step.subject)
            ctx.client.patch(
                "Secret", name, namespace, diff.build_merge_patch({"data": step.desired["data"]}, step.live)
            )
        elif step.desired:
            # The journal comes first, so that no Secret exists of which it does not know.
            logins = {**ctx.observed.journal.logins, step.subject: decode_secret(step.desired)["user"]}
            ctx.write_journal(replace(ctx.observed.journal, logins=logins))
            ctx.client.apply(dict(step.desired))
        if step.desired:
            ctx.report_progress(f"wrote {step.title} to Secret {step.subject}")
        elif step.live:
            _delete_if_allowed(ctx, step.subject, step.live)


def give_ca_to_login_secrets(ctx: Context, ca: str) -> None:
    """Put these CA certificates into every login Secret that has others."""
    for address in _read(ctx).list_with_other_ca(ca):
        namespace, name = split_address(address)
        ctx.client.patch("Secret", name, namespace, {"data": encode_secret({CA: ca})})


def delete_login_secrets(ctx: Context, _step: Step) -> None:
    for address, secret in _read(ctx).own.items():
        _delete_if_allowed(ctx, address, secret)


def _delete_if_allowed(ctx: Context, address: str, secret: Object) -> None:
    with suppress_http_status(403):  # the plan has warned of it
        delete_object(ctx, secret)
        ctx.report_progress(f"deleted Secret {address}")


PARTS = {
    Kind.LOGIN: [Part(update_login_secrets)],
}
