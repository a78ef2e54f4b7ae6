# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decides with which Secrets a rebuilt cluster begins, and which logins change. Pure."""

from __future__ import annotations

import secrets
import typing as t

from .._backup.format.backup_files import Backup
from .._backup.format.identity import Identity
from .._cluster.spec import cert_manager
from .._cluster.spec.certificates import APP_USER
from .._cluster.spec.names import Manifest, Names
from .._cluster.spec.options import Options
from .._common.identity_secrets import CERT_MANAGER_CA
from .._common.wording import join_first_few
from .._kube.secrets import encode_secret
from .._sql.objects.declared import parse_declared_objects
from .._sql.objects.password_hashes import decode_password_hash

_MOST_NAMED_USERS = 20


class Logins(t.NamedTuple):
    """The logins of a rebuilt cluster."""

    secrets: list[Manifest]  # to create before the cluster
    changes: list[str]  # a sentence for each thing that clients have to change


def plan_logins(
    names: Names, requested: Options, backup: Backup, identity: Identity, kept_passwords: t.Mapping[str, str]
) -> Logins:
    """Return the Secrets and changes for a backup, to which its identity has been added.

    The kept passwords are those of a Secret that has outlived its cluster. The backup's have precedence, because that
    cluster may have been an empty one, deployed after the loss.
    """
    if requested.get("security") == "insecure":
        return Logins([], [])
    texts = dict(identity.secrets)
    if kept_passwords:
        texts["users"] = {**kept_passwords, **texts.get("users", {})}
    users = [user for user in backup.catalogue.users if not user["role"] and "NOLOGIN" not in user["options"]]
    with_password = {user["name"] for user in users if decode_password_hash(user.get("hash"))}
    changes = []
    if "certificates" not in texts and not _has_ca_outside_the_cluster(requested):
        changes.append(f"the CA is new: clients need ca.crt of Secret {names.app}.")
    if APP_USER not in with_password or "password" not in texts.get("app", {}):
        texts.pop("app", None)
        if "address" not in backup.cluster or any(user["name"] == APP_USER for user in users):
            changes.append(f"user {APP_USER} has a new password, in Secret {names.app}.")
    declared = parse_declared_objects(requested).users
    known = {APP_USER, *texts.get("users", {})}
    # A login Secret needs the password itself, which a hash does not give.
    renewed = [
        user.name
        for user in declared
        if user.needs_generated_password and user.name not in known and (user.secret or user.name not in with_password)
    ]
    if renewed:
        texts["users"] = {**texts.get("users", {}), **{name: secrets.token_urlsafe(24) for name in renewed}}
        changes.append(f"these users have new passwords, in Secret {names.users}: {_join(renewed)}.")
    unsaved = {user["name"] for user in users if "hash" not in user} - known - {user.name for user in declared}
    if unsaved:
        changes.append(f"these users have no password until you set one: {_join(unsaved)}.")
    if requested.get("security") != "cert_manager":
        texts.pop(CERT_MANAGER_CA, None)
    return Logins([_build_secret(names, ending, content) for ending, content in texts.items()], changes)


def _has_ca_outside_the_cluster(requested: Options) -> bool:
    return any(map(requested.get, ("ca_certificate", "certificates_secret", "issuer")))


def _join(users: t.Iterable[str]) -> str:
    return join_first_few(sorted(users), _MOST_NAMED_USERS)


def _build_secret(names: Names, ending: str, texts: t.Mapping[str, str]) -> Manifest:
    secret = names.build_manifest("Secret", f"{names.name}-{ending}", data=encode_secret(texts))
    if ending == CERT_MANAGER_CA:
        secret["type"] = "kubernetes.io/tls"
        secret["metadata"]["annotations"] |= cert_manager.build_own_ca_annotations(names)
    return secret
