# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""A cluster's identity in its backups: CA, certificates, passwords and secret settings, in one encrypted file."""

from __future__ import annotations

import io
import json
from dataclasses import asdict, dataclass, field, replace

from ..._common import stored_format
from ..._common.errors import Reason, Refusal
from ..._common.identity_secrets import Secrets
from ..._common.wording import user_option_name
from ..._sql.objects.password_hashes import decode_password_hash
from ..schema import catalogue
from ..schema.items import Rows, RunQuery
from ..storage.destination import Destination, write_file_once
from . import vault
from .backup_files import Backup

FILE = "identity.vault"
_FORMAT = 1


@dataclass(frozen=True, repr=False)
class Identity:
    """Everything secret that a cluster needs to take the place of another one."""

    secrets: Secrets = field(default_factory=dict)
    hashes: dict[str, str] = field(default_factory=dict)  # of passwords, by user
    settings: Rows = field(default_factory=list)

    def add_to(self, backup: Backup) -> Backup:
        """Return the backup with these passwords and settings, for a restore. Never write it to a destination."""
        saved = backup.catalogue
        users = [{**user, "hash": self.hashes.get(user["name"], user.get("hash"))} for user in saved.users]
        return replace(backup, catalogue=replace(saved, users=users, settings=[*saved.settings, *self.settings]))


def query_identity(run_query: RunQuery, secrets: Secrets) -> Identity:
    """Return the identity of a running cluster that has these Secrets."""
    users = run_query('SELECT username, "isRole", "hashedPassword"::STRING AS hash FROM system.users ORDER BY username')
    return Identity(
        secrets={ending: texts for ending, texts in secrets.items() if texts},
        hashes={user["username"]: user["hash"] for user in users if decode_password_hash(user["hash"])},
        settings=catalogue.read_cluster_settings(run_query, secret=True),
    )


def write_identity(destination: Destination, folder: str, identity: Identity, key: str) -> None:
    content = json.dumps({stored_format.FORMAT_KEY: _FORMAT, **asdict(identity)}, indent=1)
    write_file_once(destination, f"{folder}/{FILE}", io.BytesIO(vault.encrypt(content.encode(), key)))


def has_identity(destination: Destination, folder: str) -> bool:
    return bool(destination.list_files(f"{folder}/{FILE}"))


def read_identity(destination: Destination, folder: str, key: str) -> Identity | None:
    """Return the identity in a backup's folder; None if it has none. Raise Refusal if the key does not open it."""
    file = destination.open_file(f"{folder}/{FILE}")
    if file is None:
        return None
    with file:
        try:
            stored = json.loads(vault.decrypt(file.read(), key))
        except ValueError:
            problem = f"{user_option_name('key')} does not open {folder}/{FILE}, or that file is damaged"
            remedy = "Give the key with which this backup was made, or none to go on without its CA and passwords."
            raise Refusal(problem, Reason.WRONG_KEY, remedy, resumable=False) from None
    stored_format.get_supported_format_number(stored, _FORMAT, f"{folder}/{FILE}")
    return Identity(secrets=stored["secrets"], hashes=stored["hashes"], settings=stored["settings"])
