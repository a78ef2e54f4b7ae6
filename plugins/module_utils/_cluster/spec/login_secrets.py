# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Renders the Secrets with which programs log in as declared users. Pure."""

from __future__ import annotations

from dataclasses import replace

from ..._sql.objects.declared import parse_declared_objects
from ..._sql.objects.users import User
from . import manifests
from .names import MANAGED_BY, MANAGER, OPENS, Manifest
from .spec import Spec


def split_address(address: str) -> tuple[str, str]:
    """Return the namespace and the name in the address of a Secret."""
    namespace, _slash, name = address.partition("/")
    return namespace, name


def list_declared_secrets(spec: Spec) -> list[str]:
    """Return the addresses of the Secrets in the option `users`, also those of users that are declared absent."""
    users = parse_declared_objects({"users": spec.users}).users
    return [user.secret_address(spec.namespace) for user in users if user.secret]


def build_login_secret(spec: Spec, address: str, user: User, ca: str) -> Manifest:
    """Return the Secret with the user's connection data. Only a secure cluster uses the password and `ca`."""
    namespace, name = split_address(address)
    password = (user.password or "") if spec.is_secure else ""
    connection = replace(manifests.build_app_connection(spec), user=user.name, password=password, dbname=user.database)
    entries = connection.secret_entries() | ({"ca.crt": ca} if spec.is_secure else {})
    secret = manifests.build_secret(spec, name, entries)
    secret["metadata"]["annotations"][OPENS] = f"{spec.namespace}/{spec.name}"
    if namespace != spec.namespace:
        # With the cluster's labels, a cluster of the same name in that namespace would take the Secret for its own.
        secret["metadata"].update(namespace=namespace, labels={MANAGED_BY: MANAGER})
    return secret
