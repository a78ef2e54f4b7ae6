# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads and writes the format 1.1 of Ansible Vault, which the command ansible-vault opens.

Modules cannot import Ansible's own implementation, and backup pods have no Ansible.
"""

from __future__ import annotations

import ctypes.util
import hashlib
import hmac
import os

from ..._common.errors import Reason, TaskError

_HEADER = "$ANSIBLE_VAULT;1.1;AES256"
_BLOCK_BYTES = 16
_LINE_LENGTH = 80


def encrypt(content: bytes, password: str) -> bytes:
    salt = os.urandom(32)
    cipher_key, signing_key, counter = _derive_keys(password, salt)
    padding = _BLOCK_BYTES - len(content) % _BLOCK_BYTES
    encrypted = _apply_aes_ctr(cipher_key, counter, content + bytes([padding]) * padding)
    signature = hmac.digest(signing_key, encrypted, "sha256")
    body = "\n".join(field.hex() for field in (salt, signature, encrypted)).encode().hex()
    lines = [body[start : start + _LINE_LENGTH] for start in range(0, len(body), _LINE_LENGTH)]
    return "\n".join([_HEADER, *lines, ""]).encode()


def decrypt(vault: bytes, password: str) -> bytes:
    """Return the content of a vault. Raise ValueError if the password is wrong or the vault is damaged."""
    _header, _newline, body = vault.decode().partition("\n")
    salt, signature, encrypted = map(bytes.fromhex, bytes.fromhex(body).decode().split())
    cipher_key, signing_key, counter = _derive_keys(password, salt)
    if not hmac.compare_digest(signature, hmac.digest(signing_key, encrypted, "sha256")):
        raise ValueError("the signature is wrong")
    padded = _apply_aes_ctr(cipher_key, counter, encrypted)
    return padded[: -padded[-1]]


def _derive_keys(password: str, salt: bytes) -> tuple[bytes, bytes, bytes]:
    """Return the keys for AES and HMAC, and the first counter. As in ansible-vault, outer whitespace does not count."""
    derived = hashlib.pbkdf2_hmac("sha256", password.strip().encode(), salt, 10_000, 80)
    return derived[:32], derived[32:64], derived[64:]


def _apply_aes_ctr(key: bytes, counter: bytes, data: bytes) -> bytes:
    """Encrypt or decrypt data. In counter mode both are the same operation."""
    try:
        from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
    except ImportError:
        return _apply_aes_ctr_with_openssl(key, counter, data)
    cipher = Cipher(algorithms.AES(key), modes.CTR(counter)).encryptor()
    return cipher.update(data) + cipher.finalize()


def _apply_aes_ctr_with_openssl(key: bytes, counter: bytes, data: bytes) -> bytes:
    """Call OpenSSL's library. Backup pods get no compiled Python package, but their libpq needs this library, too."""
    path = ctypes.util.find_library("crypto")
    if path is None:
        raise TaskError("encryption needs OpenSSL", Reason.LIBRARY_MISSING, "Install the Python library cryptography.")
    openssl = ctypes.CDLL(path)
    openssl.EVP_CIPHER_CTX_new.restype = openssl.EVP_aes_256_ctr.restype = ctypes.c_void_p
    context = ctypes.c_void_p(openssl.EVP_CIPHER_CTX_new())
    result = ctypes.create_string_buffer(len(data))
    length = ctypes.c_int()
    if openssl.EVP_EncryptInit_ex(context, ctypes.c_void_p(openssl.EVP_aes_256_ctr()), None, key, counter):
        openssl.EVP_EncryptUpdate(context, result, ctypes.byref(length), data, len(data))
    openssl.EVP_CIPHER_CTX_free(context)
    if length.value != len(data):
        raise TaskError(
            "OpenSSL refuses AES-256-CTR", Reason.LIBRARY_MISSING, "Install the Python library cryptography."
        )
    return result.raw
