# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The Secrets by which clients know a cluster, and the cluster knows them. Pure."""

from __future__ import annotations

import json
from collections.abc import Mapping
from hashlib import sha256

from .errors import InputError

# The texts of each Secret, by what follows the cluster's name and a hyphen in the Secret's name.
Secrets = Mapping[str, Mapping[str, str]]

CERT_MANAGER_CA = "ca-tls"
ENDINGS = ("certificates", "ca", CERT_MANAGER_CA, "app", "users")
_MIN_KEY_LENGTH = 20  # the format of Ansible Vault does little to slow down guessing
MOUNT_PATH = "/identity"  # in backup pods, with a directory for each ending


def fingerprint(secrets: Secrets) -> str:
    """Return a text that changes with every certificate or password; "" for a cluster without certificates.

    It includes private keys, so it is of no use for guessing a password.
    """
    if not secrets.get("certificates"):
        return ""
    content = [secrets["certificates"], secrets.get("users", {}), secrets.get("app", {}).get("password")]
    return sha256(json.dumps(content, sort_keys=True).encode()).hexdigest()[:16]


def refuse_short_key(option: str, key: str | None) -> None:
    if key and len(key.strip()) < _MIN_KEY_LENGTH:
        problem = f"has fewer than {_MIN_KEY_LENGTH} characters, so it could be guessed"
        raise InputError(option, f"{problem}. Use a random text, such as that of: openssl rand -base64 30")
