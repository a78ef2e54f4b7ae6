# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Secrets with the login data of declared users. Programs read them in the cluster's namespace or in their own. PRIVATE to the collection."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.errors import InputError, Refusal
from ..._sql.objects.change import Change
from ..spec import diff, manifests
from ..spec.certificates import CA
from ..spec.names import MANAGED_BY, MANAGER, OPENS, annotations_of

if t.TYPE_CHECKING:
    from ..._sql.objects.declared import DeclaredObjects
    from ..._sql.objects.users import User
    from ..context.context import Context
    from ..spec.names import Manifest


def list_login_secret_changes(ctx: Context, declared: DeclaredObjects) -> list[Change]:
    """Return an entry for the plan for each user's login Secret that is missing or outdated."""
    changes = []
    for user, name, before_and_after in _list_outdated_secrets(ctx, declared):
        title = f"Secret {name} with the login data of user {user.name}"
        changes.append(Change(f"user/{user.name}/secret", title, "", diff={f"Secret/{name}": before_and_after}))
    return changes


def update_login_secrets(ctx: Context, declared: DeclaredObjects) -> None:
    """Create or update the users' login Secrets that are missing or outdated."""
    for user, secret_name, _before_and_after in _list_outdated_secrets(ctx, declared):
        ctx.client.apply(_build_login_secret(ctx, user))
        ctx.report_progress(f"wrote the login data of user {user.name} to Secret {secret_name}")


def _list_outdated_secrets(
    ctx: Context, declared: DeclaredObjects
) -> t.Iterator[tuple[User, str, tuple[str | None, str]]]:
    """Yield (user, NAMESPACE/NAME of the Secret, texts for the diff) for each login Secret that is missing or outdated.

    Raise Refusal if a Secret of that name exists, but was not made for this cluster.
    """
    for user in declared.users:
        if not (user.present and user.secret):
            continue
        secret = _build_login_secret(ctx, user)
        namespace, name = secret["metadata"]["namespace"], secret["metadata"]["name"]
        live = ctx.client.get("Secret", name, namespace) if ctx.observed.namespace is not None else None
        if live is None:
            yield user, f"{namespace}/{name}", (None, "created")
        elif annotations_of(live).get(OPENS) != secret["metadata"]["annotations"][OPENS]:
            cause = f"Secret {namespace}/{name} for user {user.name} exists, but does not belong to {ctx.names.name}"
            raise Refusal(cause, "foreign_object", "Choose another name, or delete that Secret.", resumable=False)
        elif diff.find_differences({"data": secret["data"]}, live):
            yield user, f"{namespace}/{name}", ("(not shown)", "(hidden, changed)")


def _build_login_secret(ctx: Context, user: User) -> Manifest:
    """Return the Secret with the user's connection data. Raise InputError if the password is not known."""
    namespace, name = user.secret or ("", "")
    if ctx.spec.is_secure and not user.password:
        cause = f"user {user.name} exists, and its login Secret needs its password; give password or password_secret"
        raise InputError("users", cause)
    app_connection = manifests.build_app_connection(ctx.spec)
    connection = replace(app_connection, user=user.name, password=user.password or "", dbname=user.database)
    ca = ctx.get_certificate_files().get(CA) if ctx.spec.is_secure else None
    secret = manifests.build_secret(ctx.spec, name, connection.secret_entries() | ({"ca.crt": ca} if ca else {}))
    secret["metadata"].setdefault("annotations", {})[OPENS] = f"{ctx.names.namespace}/{ctx.names.name}"
    if namespace and namespace != ctx.names.namespace:
        # With the cluster's labels, a cluster of the same name in that namespace would take the Secret for its own.
        secret["metadata"].update(namespace=namespace, labels={MANAGED_BY: MANAGER})
    return secret
