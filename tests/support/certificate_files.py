# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Valid certificate files of a cluster, and functions that create unsuitable ones."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta, timezone
from ipaddress import ip_address
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import (
    CertificateAndKey,
    create_ca,
    issue_certificate,
)
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519
from cryptography.hazmat.primitives.serialization import (
    BestAvailableEncryption,
    Encoding,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
)
from cryptography.x509.oid import NameOID

NOW = datetime(2026, 12, 17, 12, tzinfo=timezone.utc)
DAY = timedelta(days=1)
DNS = ("localhost", "*.kw.db.svc.cluster.local", "kw-public.db.svc")
IPS = ("127.0.0.1", "::1")
NAMES = (*DNS, *IPS, "kw-0.kw.db.svc.cluster.local")
SANS = x509.SubjectAlternativeName([*map(x509.DNSName, DNS), *(x509.IPAddress(ip_address(ip)) for ip in IPS)])
Files = dict[str, str]


def issue_node(ca: CertificateAndKey, common_name: str = "node", **changes: Any) -> CertificateAndKey:
    how = {"dns": DNS, "ips": IPS, "server": True, "client": True, "days": 365, "now": NOW, **changes}
    return issue_certificate(ca, common_name, **how)


def issue_root(ca: CertificateAndKey, common_name: str = "root", **changes: Any) -> CertificateAndKey:
    return issue_certificate(ca, common_name, **{"server": False, "client": True, "days": 365, "now": NOW, **changes})


def pair_to_files(name: str, pair: CertificateAndKey) -> Files:
    return {f"{name}.crt": pair.certificate, f"{name}.key": pair.key}


CA = create_ca("kw", days=3650, now=NOW)
OTHER_CA = create_ca("kw", days=3650, now=NOW)  # of the same name, as after its replacement
VALID = {
    "ca.crt": CA.certificate,
    **pair_to_files("node", issue_node(CA)),
    **pair_to_files("client.root", issue_root(CA)),
}


def sign_unchecked(
    by: CertificateAndKey | None = None,
    common_name: str = "node",
    *,
    key: Any = None,
    end: datetime = NOW + 365 * DAY,
    extensions: Sequence[x509.ExtensionType] = (SANS,),
) -> CertificateAndKey:
    """Sign a certificate that `issue_certificate` would not create. Without `by` it signs itself."""
    key = key or ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)])
    issuer = x509.load_pem_x509_certificate(by.certificate.encode()).subject if by else name
    builder = x509.CertificateBuilder(issuer, name, key.public_key(), x509.random_serial_number(), NOW - DAY, end)
    for extension in extensions:
        builder = builder.add_extension(extension, critical=False)
    signer = load_pem_private_key(by.key.encode(), None) if by else key
    certificate = builder.sign(signer, None if isinstance(signer, ed25519.Ed25519PrivateKey) else hashes.SHA256())
    return CertificateAndKey(certificate.public_bytes(Encoding.PEM).decode(), encode_key(key))


def encode_key(key: Any, form: PrivateFormat = PrivateFormat.PKCS8, password: bytes = b"") -> str:
    how = BestAvailableEncryption(password) if password else NoEncryption()
    return key.private_bytes(Encoding.PEM, form, how).decode()


def create_ca_with(
    by: CertificateAndKey | None, common_name: str, *more: x509.ExtensionType, length: int | None = None, **how: Any
) -> CertificateAndKey:
    return sign_unchecked(by, common_name, extensions=(x509.BasicConstraints(True, length), *more), **how)


def issue_files(ca: CertificateAndKey, trusted: str) -> Files:
    """Return files with certificates of any CA, even of one that `issue_certificate` refuses."""
    intermediate = "" if ca.certificate in trusted else ca.certificate
    files = pair_to_files("node", sign_unchecked(ca))
    files |= pair_to_files("client.root", sign_unchecked(ca, "root", extensions=()))
    return files | {"ca.crt": trusted} | {name: files[name] + intermediate for name in ("node.crt", "client.root.crt")}
