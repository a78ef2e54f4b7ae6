# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Defines the objects for cert-manager, and reads the certificates that it issues. Pure.

cert-manager writes each certificate into a Secret of its own. The collection checks these certificates and copies them,
like those that the user provides.
"""

from __future__ import annotations

import typing as t

from ..._tls.certificates import join_certificates
from . import certificates
from .certificates import Files
from .names import Names
from .spec import Spec

GROUP = "cert-manager.io"
KINDS = ("Issuer", "Certificate")
RequestedObject = tuple[str, str, dict[str, t.Any]]  # kind, name and spec of an object


def cert_manager_secret_names(names: Names) -> tuple[str, str, str]:
    """Return the names of the Secrets for the certificates of the nodes, of root, and of the cluster's own CA."""
    return _tls_secret_name(names.node), _tls_secret_name(names.root), _tls_secret_name(names.ca)


def _tls_secret_name(certificate_name: str) -> str:
    return f"{certificate_name}-tls"


def _self_signed_issuer_name(names: Names) -> str:
    return f"{names.ca}-itself"


def build_own_ca_annotations(names: Names) -> dict[str, str]:
    """Return the annotations with which cert-manager takes a restored Secret for its own, and keeps the CA in it."""
    return {
        f"{GROUP}/issuer-name": _self_signed_issuer_name(names),
        f"{GROUP}/issuer-kind": "Issuer",
        f"{GROUP}/issuer-group": GROUP,
    }


def build_cert_manager_objects(spec: Spec) -> list[RequestedObject]:
    """Return the objects for cert-manager in the order of their creation; [] if the cluster does not use it."""
    if spec.security != "cert_manager":
        return []
    names = spec.names

    def build_certificate(
        name: str, common_name: str, issuer: str, days: int, **other_fields: t.Any
    ) -> RequestedObject:
        kind, _slash, issuer_name = issuer.partition("/")
        return "Certificate", name, {
            "secretName": _tls_secret_name(name),
            "secretTemplate": {"labels": names.labels},  # makes the Secret a part of the cluster
            "commonName": common_name,
            "duration": f"{days * 24}h0m0s",
            "privateKey": {"algorithm": "ECDSA", "size": 256, "encoding": "PKCS8", "rotationPolicy": "Always"},
            "issuerRef": {"group": GROUP, "kind": kind, "name": issuer_name},
            **other_fields,
        }  # fmt: skip

    issuer, own_ca = spec.issuer or f"Issuer/{names.ca}", []
    if not spec.issuer:
        self_signed_issuer, common_name = _self_signed_issuer_name(names), f"{names.namespace}/{names.name}"[:64]
        own_ca = [
            ("Issuer", self_signed_issuer, {"selfSigned": {}}),
            build_certificate(
                names.ca, common_name, f"Issuer/{self_signed_issuer}", certificates.CA_DAYS, isCA=True, usages=["cert sign", "crl sign"]
            ),
            ("Issuer", names.ca, {"ca": {"secretName": _tls_secret_name(names.ca)}}),
        ]  # fmt: skip
    days, signing = spec.certificate_days, "digital signature"
    dns, ips = certificates.list_certificate_names_and_ips(spec)
    return [
        *own_ca,
        build_certificate(
            names.node, "node", issuer, days, dnsNames=dns, ipAddresses=ips, usages=[signing, "server auth", "client auth"]
        ),
        build_certificate(names.root, "root", issuer, days, usages=[signing, "client auth"]),
    ]  # fmt: skip


def convert_secrets_to_certificate_files(node_secret: Files, root_secret: Files) -> dict[str, str]:
    """Convert cert-manager's Secrets for the nodes and for root into the database's certificate files.

    While one CA replaces another, the two certificates may have different CAs, so both are trusted. Raise
    CertificateError if a Secret has no valid certificate.
    """
    files_by_name = {
        f"{entry}.{end}": secret[f"tls.{end}"]
        for entry, secret in ((certificates.NODE, node_secret), (certificates.ROOT, root_secret))
        for end in ("crt", "key")
        if secret.get(f"tls.{end}")
    }
    trusted = [secret[certificates.CA] for secret in (node_secret, root_secret) if secret.get(certificates.CA)]
    return {**files_by_name, **({certificates.CA: join_certificates(*trusted)} if trusted else {})}
