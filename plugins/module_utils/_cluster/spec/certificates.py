# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Defines the certificates of a secure cluster: their names, and the phases in which they are replaced. Pure.

A secure cluster has one Secret with all certificate files of the database, whoever has
issued them. The pods copy these files, and the collection connects with them.
"""

from __future__ import annotations

import re
import typing as t
from dataclasses import dataclass, replace
from datetime import datetime
from hashlib import sha256

from ..._common.times import UTC_FORMAT
from ..._common.values import is_ip_address
from ..._tls import checks
from ..._tls.certificates import (
    BACKDATED_BY,
    CertificateAndKey,
    is_issued_by,
    issue_certificate,
    join_certificates,
    parse_certificates,
)
from .spec import Spec

Files = t.Mapping[str, str]  # the database's certificate files: name and PEM text

CA, NODE, ROOT = "ca.crt", "node", "client.root"
FILES = (CA, f"{NODE}.crt", f"{NODE}.key", f"{ROOT}.crt", f"{ROOT}.key")
APP_USER = "app"
CA_DAYS = 3650

# The names that cert-manager and `kubectl create secret tls` use for the files of a node.
_OTHER_NAMES = {f"{NODE}.crt": "tls.crt", f"{NODE}.key": "tls.key"}


def list_required_host_names(spec: Spec) -> list[str]:
    """Return the host names and addresses to which nodes and clients connect. A node's certificate must have them."""
    names = spec.names
    pods = [names.pod_dns_name(ordinal) for ordinal in range(spec.replicas)]
    return [*pods, names.service_dns_name(names.public), "localhost", "127.0.0.1", *spec.outside_hosts]


def list_certificate_names_and_ips(spec: Spec) -> tuple[list[str], list[str]]:
    """Return the DNS names and the IP addresses to put into the nodes' certificate.

    The list is as short as possible, because the database also accepts each of these names as the name of a user.
    """
    names, public = spec.names, f"{spec.names.public}.{spec.namespace}"
    public_names = [names.public, public, f"{public}.svc", names.service_dns_name(names.public)]
    outside_ips = [host for host in spec.outside_hosts if is_ip_address(host)]
    outside_dns = [host for host in spec.outside_hosts if host not in outside_ips]
    host_names = [f"*.{names.service_dns_name(names.name)}", "localhost", *public_names, *outside_dns]
    return host_names, ["127.0.0.1", "::1", *outside_ips]


def list_surplus_outside_hosts(spec: Spec, certificate: str) -> list[str]:
    """Return the names and addresses from outside Kubernetes that a nodes' certificate has, but should not have."""
    dns, ips = list_certificate_names_and_ips(spec)
    surplus = [name for name in parse_certificates(certificate)[0].names if name not in (*dns, *ips)]
    # Certificates of earlier releases and of adopted clusters have more names inside Kubernetes.
    inside = rf"[^.:]+|.*\.({spec.name}|{spec.namespace})|.*\.{spec.namespace}\.svc(\..*)?"
    return [name for name in surplus if not re.fullmatch(inside, name)]


def issue_leaf_certificates(spec: Spec, ca: CertificateAndKey, now: datetime) -> dict[str, str]:
    """Issue new certificates for the nodes and for root, and return their files.

    Raise CertificateError if the CA cannot sign.
    """
    (dns, ips), days = list_certificate_names_and_ips(spec), spec.certificate_days
    node = issue_certificate(ca, "node", dns=dns, ips=ips, server=True, client=True, days=days, now=now)
    root = issue_certificate(ca, "root", server=False, client=True, days=days, now=now)
    return {
        f"{NODE}.crt": node.certificate,
        f"{NODE}.key": node.key,
        f"{ROOT}.crt": root.certificate,
        f"{ROOT}.key": root.key,
    }


def extract_certificate_files(texts: Files) -> dict[str, str]:
    """Return the certificate files from the user's own Secret, under the names that the database expects."""
    return {name: text for name in FILES if (text := texts.get(name) or texts.get(_OTHER_NAMES.get(name, "")))}


@dataclass(frozen=True)
class Phase:
    """A phase in the replacement of certificates. All pods must have completed it before the next one begins."""

    name: str
    title: str
    # Whether it waits for the operation `finalize`, because all applications must trust the new CA by then.
    needs_finalize: bool = False


TRUST = Phase("trust", "pods trust the new CA and the old one")
REPLACE = Phase(
    "replace", "pods get certificates of the new CA, which every application must trust by then", needs_finalize=True
)
DISTRUST = Phase("distrust", "pods no longer trust the old CA; this cannot be undone", needs_finalize=True)


def plan_ca_replacement(files: Files, ca: str, now: datetime) -> list[Phase]:
    """Return the phases that move the pods from their present certificates to certificates of `ca`.

    Return [] if this CA has issued the present certificates, and pods trust no other CA.
    """
    trusted, desired = set(parse_certificates(files[CA], CA)), set(parse_certificates(ca, "The CA"))
    is_issued_by_ca = all(
        fault.reason != "unknown_ca" for fault in checks.find_certificate_faults({**files, CA: ca}, (), now)
    )
    phases = [] if desired <= trusted else [TRUST]
    phases += [] if is_issued_by_ca else [REPLACE]
    if phases:
        return [*phases, DISTRUST]
    others = trusted - desired
    if others and all(other.not_after <= now for other in others):
        return [replace(DISTRUST, title="the old CA has expired, so pods no longer trust it", needs_finalize=False)]
    return [DISTRUST] if others else []


def add_trusted_ca(files: Files, ca: str) -> dict[str, str]:
    """Return the files with one more trusted CA.

    The new CA comes last until it signs certificates, because the database only reports when the first one expires.
    """
    return {**files, CA: join_certificates(files[CA], ca)}


def hash_certificate_files(files: Files) -> str:
    return sha256("".join(files.get(name, "") for name in sorted(FILES)).encode()).hexdigest()


def is_signed_by(certificate: str, ca: str) -> bool:
    """Return whether one of the certificates in `ca` has signed the certificate or its chain."""
    issuers = parse_certificates(ca, "The CA")
    return any(is_issued_by(item, issuer) for item in parse_certificates(certificate) for issuer in issuers)


def is_issued_before(certificate: str, since: str) -> bool:
    """Return whether the collection issued a certificate before the time `since`; False if `since` is ""."""
    return (parse_certificates(certificate)[0].not_before + BACKDATED_BY).strftime(UTC_FORMAT) < since
