# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks a cluster's certificates before pods use them.

With most wrong certificates the engine starts, but never becomes healthy. The checks follow the rules of Go, which the
engine uses, and of OpenSSL, which libpq uses. The verifier of the library cryptography is not suitable: it has the rules
for public CAs, and refuses certificates that the engine's own tool makes.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from ipaddress import ip_address, ip_network

from .._common.times import UTC_FORMAT
from .._common.values import is_ip_address
from .certificates import (
    WEAK_HASHES,
    CertificateError,
    CertificateFacts,
    find_key_problem,
    is_issued_by,
    is_key_of_certificate,
    parse_certificates,
    parse_private_key,
)

CA = "ca.crt"
NODE = "node"
ROOT = "client.root"
_PURPOSES = {NODE: ("server", "client"), ROOT: ("client",)}


@dataclass(frozen=True)
class CertificateFault:
    """A mistake in one of the certificate files."""

    key: str  # the file, such as `node.crt`
    reason: str  # a stable code for programs
    text: str  # a message that says what is wrong and what to do


def find_certificate_faults(
    files: Mapping[str, str], node_names: Sequence[str], now: datetime
) -> list[CertificateFault]:
    """Return all mistakes in ca.crt, node.crt, node.key, client.root.crt and client.root.key.

    `node_names` are the DNS names and addresses for which the node certificate must be valid. A wildcard stands for one
    label, and may also be one of the names.
    """
    all_faults: list[CertificateFault] = []
    certificates_by_file: dict[str, list[CertificateFacts]] = {}
    for file_name in (CA, f"{NODE}.crt", f"{ROOT}.crt"):
        try:
            certificates_by_file[file_name] = parse_certificates(files.get(file_name, ""), file_name)
        except CertificateError as error:
            all_faults.append(CertificateFault(file_name, error.fault, error.msg))
        else:
            all_faults += _find_weak_crypto_faults(file_name, certificates_by_file[file_name])
    authorities = certificates_by_file.get(CA, [])
    if authorities and not any(authority.is_ca for authority in authorities):
        text = f"{CA} has {authorities[0].subject}, which is not a CA; give the CA that signed the other certificates."
        all_faults.append(CertificateFault(CA, "not_a_ca", text))
        authorities = []
    for entry, user in ((NODE, "node"), (ROOT, "root")):
        file_name, chain = f"{entry}.crt", certificates_by_file.get(f"{entry}.crt")
        all_faults += _find_private_key_faults(f"{entry}.key", files, file_name, chain)
        if not chain:
            continue
        all_faults += _find_leaf_faults(file_name, chain[0], user, _PURPOSES[entry], now)
        if entry == NODE:
            all_faults += _find_missing_name_faults(file_name, chain[0], node_names)
        if authorities:
            all_faults += _find_chain_faults(file_name, chain, authorities, _PURPOSES[entry], now)
    return list(dict.fromkeys(all_faults))


def _find_weak_crypto_faults(file_name: str, certificates: Sequence[CertificateFacts]) -> Iterator[CertificateFault]:
    """Yield a fault for each certificate whose key or signature is too weak or of an unsuitable type."""
    for certificate in certificates:
        if problem := find_key_problem(certificate):
            yield CertificateFault(file_name, problem[0], f"{file_name}: {certificate.subject} {problem[1]}.")
        # The signature of a root certificate is never verified.
        if certificate.signature_hash in WEAK_HASHES and not certificate.is_self_issued:
            weakness = f"is signed with {certificate.signature_hash.upper()}, which nodes refuse; issue it with SHA-256"
            yield CertificateFault(file_name, "weak_signature", f"{file_name}: {certificate.subject} {weakness}.")


def _find_private_key_faults(
    file_name: str, files: Mapping[str, str], certificate_file: str, chain: Sequence[CertificateFacts] | None
) -> Iterator[CertificateFault]:
    """Yield a fault if the key file cannot be read, or does not belong to the first certificate of the chain."""
    try:
        parsed_key = parse_private_key(files.get(file_name, ""), file_name)
    except CertificateError as error:
        yield CertificateFault(file_name, error.fault, error.msg)
        return
    if chain and not is_key_of_certificate(parsed_key, chain[0]):
        is_in_chain = any(is_key_of_certificate(parsed_key, other) for other in chain)
        advice = "its certificate must come first there" if is_in_chain else "give two that belong together"
        text = f"{file_name} does not belong to the first certificate of {certificate_file}; {advice}."
        yield CertificateFault(file_name, "key_mismatch", text)


def _find_leaf_faults(
    file_name: str, leaf: CertificateFacts, user: str, purposes: Sequence[str], now: datetime
) -> Iterator[CertificateFault]:
    """Yield the faults in a node's or user's own certificate: in its validity period, database user and purposes."""
    if problem := _find_validity_problem(leaf, now):
        yield CertificateFault(file_name, problem[0], f"{file_name} {problem[1]}.")
    if user not in leaf.users:
        users = ", ".join(filter(None, leaf.users))
        names = f"is issued to {users}, not to user {user}" if users else "names no user"
        text = f"{file_name} {names}; issue it with the common name or the DNS name {user}."
        yield CertificateFault(file_name, "wrong_user", text)
    for purpose in purposes:
        if purpose not in leaf.usages:
            text = f"{file_name} is not a {purpose} certificate; issue it with the extended key usage {purpose}Auth."
            yield CertificateFault(file_name, f"not_for_{purpose}", text)
    if "server" in purposes and "signature" not in leaf.usages:  # Go does not check this
        text = f"{file_name} lacks the key usage digitalSignature, which psql and Java need; issue it with that usage."
        yield CertificateFault(file_name, "key_usage", text)


def _find_missing_name_faults(
    file_name: str, leaf: CertificateFacts, names: Sequence[str]
) -> Iterator[CertificateFault]:
    """Yield a fault if the certificate is not valid for all of these host names and addresses."""
    missing = [name for name in names if not _is_valid_for_name(leaf, name)]
    if missing and not leaf.names:
        advice = f"issue it with the subject alternative names {', '.join(missing)}"
        yield CertificateFault(file_name, "no_names", f"{file_name} has no names that clients check; {advice}.")
    elif missing:
        text = f"{file_name} is not valid for {', '.join(missing)}; issue it with these names too."
        yield CertificateFault(file_name, "name_missing", text)


def _find_chain_faults(
    file_name: str,
    chain: Sequence[CertificateFacts],
    authorities: Sequence[CertificateFacts],
    purposes: Collection[str],
    now: datetime,
) -> Iterator[CertificateFault]:
    """Yield the reasons why no valid certificate chain leads from the leaf to a root CA; nothing if one does."""
    leaf = chain[0]
    candidates = list(dict.fromkeys((*chain[1:], *authorities)))
    roots = {authority for authority in authorities if authority.is_self_issued}
    find_problem = partial(_find_issuer_problem, leaf=leaf, purposes=purposes, now=now)
    if _find_certificate_chain(leaf, candidates, roots, lambda issuer, cas_below: not find_problem(issuer, cas_below)):
        return
    if path := _find_certificate_chain(leaf, candidates, roots):
        for cas_below, issuer in enumerate(path[1:]):
            if problem := find_problem(issuer, cas_below):
                file = CA if issuer in authorities else file_name
                yield CertificateFault(file, problem[0], f"{file}: the CA {issuer.subject} {problem[1]}.")
    elif path := _find_certificate_chain(leaf, candidates, set(authorities)):
        cause = f"{CA} ends with {path[-1].subject}, which is not a root CA, and psql refuses that"
        yield CertificateFault(CA, "root_missing", f"{cause}; add the certificate of {path[-1].issuer}.")
    else:
        cause = f"{file_name} was signed by {leaf.issuer}, which does not lead to a CA in {CA}"
        advice = f"Add its CA to {CA}, or append the missing intermediate certificates to {file_name}"
        yield CertificateFault(file_name, "unknown_ca", f"{cause}. {advice}.")


def _find_certificate_chain(
    leaf: CertificateFacts,
    candidates: Sequence[CertificateFacts],
    allowed_ends: Collection[CertificateFacts],
    accepts: Callable[[CertificateFacts, int], bool] = lambda _issuer, _cas_below: True,
) -> tuple[CertificateFacts, ...] | None:
    """Return the shortest certificate chain from a leaf to one of the `allowed_ends`, or None.

    `accepts` gets an issuer, and the number of CAs between it and the leaf. It says whether the chain may use the
    issuer.
    """
    paths: deque[tuple[CertificateFacts, ...]] = deque([(leaf,)])
    visited = {leaf}
    while paths:
        path = paths.popleft()
        if path[-1] in allowed_ends:
            return path
        for issuer in candidates:
            if issuer not in visited and accepts(issuer, len(path) - 1) and is_issued_by(path[-1], issuer):
                visited.add(issuer)
                paths.append((*path, issuer))
    return None


def _find_issuer_problem(
    issuer: CertificateFacts, cas_below: int, leaf: CertificateFacts, purposes: Collection[str], now: datetime
) -> tuple[str, str] | None:
    """Return why a CA may not be in the leaf's certificate chain, as (reason code, message); None if it may.

    `cas_below` is the number of CAs between the issuer and the leaf.
    """
    if not issuer.is_ca or "certificates" not in issuer.usages:
        return "not_a_ca", "may not sign certificates; use another CA"
    if out_of_date := _find_validity_problem(issuer, now):
        return out_of_date
    if issuer.path_length is not None and issuer.path_length < cas_below:
        problem = f"allows {issuer.path_length} CAs below it, not {cas_below}"
        return "ca_limits", f"{problem}; use a CA nearer to the root"
    if forbidden := [purpose for purpose in purposes if purpose not in issuer.usages]:
        purposes_named = " and ".join(f"{purpose}Auth" for purpose in forbidden)
        return "ca_limits", f"may not sign for {purposes_named}; use another CA"
    if forbidden := [name for name in leaf.names if not _may_sign_for_name(issuer, name, name in leaf.ips)]:
        return "ca_limits", f"may not sign for the names {', '.join(forbidden)}; use another CA"
    return None


def _find_validity_problem(certificate: CertificateFacts, now: datetime) -> tuple[str, str] | None:
    """Return why a certificate has expired or is not valid yet, as (reason code, message), or None."""
    if now > certificate.not_after:
        return "expired", f"expired on {certificate.not_after.strftime(UTC_FORMAT)}; renew it"
    if now < certificate.not_before:
        problem = f"is valid only from {certificate.not_before.strftime(UTC_FORMAT)}"
        return "not_yet_valid", f"{problem}; wait, or correct the clock of the machine that issued it"
    return None


def _is_valid_for_name(leaf: CertificateFacts, name: str) -> bool:
    """Return whether a certificate is valid for a host name or IP address, by the rules of Go and libpq."""
    if is_ip_address(name):
        return str(ip_address(name)) in leaf.ips
    wanted = name.lower().rstrip(".").split(".")
    for pattern in leaf.dns:
        first, *domain = pattern.lower().split(".")
        if domain == wanted[1:] and first in ("*", wanted[0]):
            return True
    return False


def _may_sign_for_name(issuer: CertificateFacts, name: str, is_address: bool) -> bool:
    """Return whether the CA's name constraints allow a host name or IP address."""

    def is_name_within(limit: str) -> bool:
        if is_address:
            return ip_address(name) in ip_network(limit)
        return f".{name.lower()}".endswith(f".{limit.lower().lstrip('.')}")

    permitted, excluded = (
        [limit for limit in limits if ("/" in limit) == is_address] for limits in (issuer.permitted, issuer.excluded)
    )
    return (not permitted or any(map(is_name_within, permitted))) and not any(map(is_name_within, excluded))
