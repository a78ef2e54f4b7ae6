# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads the Secrets with which programs log in as declared users.

They may be in any namespace, and are read by name. The journal lists them, so that runs without the option `users`
find them, too.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field, replace

from ..._common.log import log_ignored_error
from ..._common.types import Object
from ..._kube.client import Client
from ..._kube.errors import KubeError
from ..._kube.secrets import decode_secret
from ..spec.login_secrets import list_declared_secrets, split_address
from ..spec.names import OPENS, annotations_of
from ..spec.spec import Spec
from .journal import Journal
from .observed import Observed


@dataclass(frozen=True)
class LoginSecrets:
    """The login Secrets that the options or the journal name, each by its address NAMESPACE/NAME."""

    own: t.Mapping[str, Object] = field(default_factory=dict, repr=False)
    foreign: tuple[str, ...] = ()  # they exist, but were not made for this cluster
    denied: tuple[str, ...] = ()  # this account may not read them, or may not delete them although their time has come

    def texts_of(self, address: str) -> dict[str, str]:
        return decode_secret(self.own[address])

    def list_with_other_ca(self, ca: str) -> list[str]:
        return [address for address in self.own if self.texts_of(address).get("ca.crt", ca) != ca]

    def record_in(self, journal: Journal) -> Journal:
        """Return the journal with the Secrets that exist, and with those of its own list that cannot be read."""
        unread = {address: user for address, user in journal.logins.items() if address in self.denied}
        return replace(journal, logins=unread | {name: self.texts_of(name).get("user", "") for name in self.own})


def read_login_secrets(client: Client, spec: Spec, observed: Observed) -> LoginSecrets:
    """Read the Secrets that the options or the journal name, also in other namespaces."""
    own, foreign, denied = {}, [], []
    for address in sorted({*observed.journal.logins, *list_declared_secrets(spec)}):
        namespace, name = split_address(address)
        if namespace == spec.namespace and observed.namespace is None:
            continue
        try:
            secret = client.get("Secret", name, namespace)
        except KubeError as error:
            if error.status != 403:
                raise
            log_ignored_error()
            denied.append(address)
            continue
        if secret and annotations_of(secret).get(OPENS) == f"{spec.namespace}/{spec.name}":
            own[address] = secret
        elif secret:
            foreign.append(address)
    return LoginSecrets(own, tuple(foreign), tuple(denied))
