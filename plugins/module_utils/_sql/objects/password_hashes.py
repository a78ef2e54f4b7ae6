# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Compares a password with the hash that the engine stores, without a login."""

from __future__ import annotations

import base64
import ctypes
import ctypes.util
import hashlib
import hmac
import sys

from ..._common.errors import Reason, Refusal

MAX_PASSWORD_BYTES = 72  # the engine ignores the rest, so a password with another end would also log in


def decode_password_hash(value: str | None) -> str:
    """Decode the column `hashedPassword` of `system.users` from hexadecimal or Base64; "" if there is no hash."""
    text = value or ""
    if text.startswith("\\x"):
        return bytes.fromhex(text[2:]).decode("ascii", "replace")
    if text and not text.startswith("$"):
        return base64.b64decode(text).decode("ascii", "replace")
    return text


def strip_final_newline(text: str, stored_hash: str) -> str:
    """Remove the newline at the end of a password, which comes from its file or vault block.

    Keep it if the stored hash matches the password with the newline: an earlier release did not remove it.
    """
    plain = text.rstrip("\r\n")
    return text if plain == text or is_hash_of_password(text, stored_hash) else plain


def is_hash_of_password(password: str, stored_hash: str) -> bool:
    """Return whether the password matches the bcrypt hash. Raise Refusal if this machine has no bcrypt library."""
    if not stored_hash:
        return False
    # The engine appends the hash of an empty text, because of an old mistake that it must keep (kwbase/pkg/security/password.go).
    hashed_text = (password.encode() + hashlib.sha256(b"").digest())[:MAX_PASSWORD_BYTES]
    try:
        import bcrypt
    except ImportError:  # installations from before 1.4.0 may lack it
        return hmac.compare_digest(_hash_with_libcrypt(hashed_text, stored_hash), stored_hash)
    return bool(bcrypt.checkpw(hashed_text, stored_hash.encode()))


def _hash_with_libcrypt(hashed_text: bytes, stored_hash: str) -> str:
    """Hash with libcrypt, which supports bcrypt on most Linux systems. Raise Refusal (library_missing) if it does not.

    Python's module `crypt` is not used, because it accepts no bytes.
    """
    name = ctypes.util.find_library("crypt")
    if name:
        crypt = ctypes.CDLL(name).crypt
        crypt.restype, crypt.argtypes = ctypes.c_char_p, [ctypes.c_char_p, ctypes.c_char_p]
        hashed = crypt(hashed_text, stored_hash.encode())
        if hashed and hashed.startswith(b"$2"):
            return str(hashed.decode("ascii"))
    why = f"the library bcrypt is needed to compare passwords, and {sys.executable} does not have it"
    raise Refusal(why, Reason.LIBRARY_MISSING, "Install it: pip install bcrypt", resumable=False)
