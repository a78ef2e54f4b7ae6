# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lists the ports of a database node. Pure."""

from __future__ import annotations

from dataclasses import dataclass

from ..._engine.profiles import Profile
from .options import Options


@dataclass(frozen=True)
class Port:
    """A port on which the database listens."""

    name: str  # in containers and Services
    flags: tuple[str, ...]  # of the start command: the one for its address, then those for its number alone
    is_between_nodes: bool

    @property
    def option(self) -> str:
        return f"{self.name}_port"

    def exists_in(self, profile: Profile) -> bool:
        return getattr(profile, self.option) is not None


PORTS = (
    Port("sql", ("listen-addr", "port", "p"), is_between_nodes=True),
    Port("http", ("http-addr", "http-port"), is_between_nodes=False),
    Port("brpc", ("brpc-addr",), is_between_nodes=True),
)


def numbers_by_port_name(options: Options, profile: Profile) -> dict[str, int]:
    """Return the ports that this product has."""
    return {port.name: options[port.option] for port in PORTS if port.exists_in(profile)}


def list_ports_between_nodes(options: Options, profile: Profile) -> list[int]:
    return [options[port.option] for port in PORTS if port.is_between_nodes and port.exists_in(profile)]
