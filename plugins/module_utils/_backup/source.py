# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""A database outside Kubernetes. Its options have the names of those in community.postgresql."""

from __future__ import annotations

import os
import re
import typing as t
from dataclasses import dataclass

from .._common.errors import InputError, Reason, TaskError
from .._common.wording import user_option_name
from .._kube.client import Client
from .._sql.direct import DirectClient
from .._sql.errors import SqlError
from .._sql.pods import DatabasePod
from .._sql.psycopg_session import WireSession, import_psycopg
from .._sql.session import Login
from .reconnecting_session import STATEMENT_TIMEOUT

ARGUMENT: dict[str, t.Any] = {
    "type": "dict",
    "options": {
        "login_host": {"type": "str", "required": True},
        "login_port": {"type": "int", "default": 26257},
        "login_user": {"type": "str", "default": "root"},
        "login_password": {"type": "str", "no_log": True},
        "ssl_mode": {
            "type": "str",
            "default": "verify-full",
            "choices": ["disable", "require", "verify-ca", "verify-full"],
        },
        "ca_cert": {"type": "path"},
        "ssl_cert": {"type": "path"},
        "ssl_key": {"type": "path", "no_log": False},
    },
    "required_together": [("ssl_cert", "ssl_key")],
}
_HOST = re.compile(r"[\w.-]+|[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*")


@dataclass(frozen=True)
class Source:
    """The address of one node or of a load balancer, and the login."""

    host: str
    port: int
    login: Login

    @classmethod
    def from_option(cls, given: t.Mapping[str, t.Any]) -> Source:
        """Raise InputError if no connection can work with these values."""
        host, port = given["login_host"], given["login_port"]
        if not _HOST.fullmatch(host):
            raise InputError(
                "source", f"login_host {host!r} is no host. Write a name or an IP address, without a port."
            )
        if not 0 < port < 65536:
            raise InputError("source", f"login_port {port} is no port. Write a number from 1 to 65535.")
        if given["ssl_mode"].startswith("verify") and not given["ca_cert"]:
            remedy = "Set it to the path of the database's ca.crt. For an insecure database, set ssl_mode to disable."
            raise InputError("source", f"the server's certificate cannot be verified without ca_cert. {remedy}")
        for name in ("ca_cert", "ssl_cert", "ssl_key"):
            if given[name] and not os.path.isfile(given[name]):  # not quoted, because it may be a key itself
                raise InputError("source", f"{name} is no file on this machine. Write an absolute path.")
        login = Login(
            database="system",
            user=given["login_user"],
            password=given["login_password"],
            tls_mode=given["ssl_mode"],
            tls_ca=given["ca_cert"],
            tls_cert=given["ssl_cert"],
            tls_key=given["ssl_key"],
        )
        return cls(host, port, login)

    @property
    def address(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    def open_session(self, _number: int = 0, _node_address: str | None = None) -> WireSession:
        """Use only the given address. Those that the nodes know of each other may mean other machines here."""
        target = DatabasePod(self.host, self.port, False, True, "", None, None, self.host)
        return WireSession(t.cast(Client, DirectClient()), "", target, self.login, statement_timeout=STATEMENT_TIMEOUT)

    def read_cluster_id(self) -> str:
        """Log in once, without retries. Raise TaskError if that fails, or if the user would not see all tables."""
        import_psycopg()
        try:
            with self.open_session() as session:
                [row] = session.read_text_rows(
                    "SELECT kwdb_internal.cluster_id()::STRING AS id, kwdb_internal.is_admin()::STRING AS is_admin"
                )
        except SqlError as error:
            remedy = f"Check the address, the login and the certificates in {user_option_name('source')}."
            raise TaskError(error.message, error.reason, remedy) from error
        if row["is_admin"] != "true":
            problem = f"user {self.login.user} may not read all of the database at {self.address}"
            raise TaskError(problem, Reason.LOGIN, "Set login_user to root, or to another member of the role admin.")
        return str(row["id"])
