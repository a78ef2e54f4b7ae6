# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads the certificate that a running server uses."""

from __future__ import annotations

import socket
from hashlib import sha256

from .._common.log import LoggedRequest
from .._common.unverified_tls import build_unverified_context

_TIMEOUT = 10.0  # seconds


def read_served_fingerprint(address: tuple[str, int]) -> str:
    """Return the SHA-256 fingerprint of the server's certificate, like `CertificateFacts.fingerprint`.

    The certificate is not verified, because nothing is sent over the connection. Raise OSError if there is no TLS
    connection.
    """
    context = build_unverified_context()
    with (
        LoggedRequest("tls handshake"),
        socket.create_connection(address, _TIMEOUT) as plain,
        context.wrap_socket(plain) as connection,
    ):
        return sha256(connection.getpeercert(binary_form=True) or b"").hexdigest()
