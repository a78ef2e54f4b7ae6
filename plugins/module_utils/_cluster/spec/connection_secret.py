# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Builds the content of the Secret with which applications connect to the database. Pure."""

from __future__ import annotations

import re
from dataclasses import dataclass
from urllib.parse import quote, unquote, urlencode

from .names import drop_empty_fields


def parse_password_from_uri(uri: str) -> str:
    """Return the password in a connection URI; "" if it has none."""
    match = re.match(r"\w+://[^:@/]*:([^@/]*)@", uri)
    return unquote(match[1]) if match else ""


@dataclass(frozen=True)
class AppConnection:
    """The address and the login with which an application connects to the database."""

    host: str  # as the application reaches it
    port: int
    dbname: str = "defaultdb"
    user: str = "root"
    password: str = ""  # "" if the user has none
    sslmode: str = "disable"  # a value of libpq's parameter

    @property
    def uri(self) -> str:
        password_part = f":{quote(self.password, safe='')}" if self.password else ""
        login = f"{quote(self.user, safe='')}{password_part}"
        return f"postgresql://{login}@{self.host}:{self.port}/{self.dbname}?sslmode={self.sslmode}"

    def jdbc_uri(self, driver: str = "postgresql") -> str:
        """Return the URI for a Java driver: `postgresql`, or `kaiwudb` for KaiwuDB's own."""
        login = {"user": self.user, **drop_empty_fields(password=self.password)}
        query = urlencode({**login, "sslmode": self.sslmode}, quote_via=quote)
        return f"jdbc:{driver}://{self.host}:{self.port}/{self.dbname}?{query}"

    def secret_entries(self) -> dict[str, str]:
        """Return the keys and values of the Secret. The keys are those of CloudNativePG, which many charts expect."""
        fields = {name: str(getattr(self, name)) for name in ("host", "port", "dbname", "user", "password")}
        return {
            **drop_empty_fields(**fields),
            "username": self.user,
            "uri": self.uri,
            "jdbc-uri": self.jdbc_uri(),
            "fqdn-uri": self.uri,
            "fqdn-jdbc-uri": self.jdbc_uri(),
            "kaiwudb-jdbc-uri": self.jdbc_uri("kaiwudb"),
            "pgpass": ":".join(field.replace("\\", r"\\").replace(":", r"\:") for field in fields.values()) + "\n",
        }
