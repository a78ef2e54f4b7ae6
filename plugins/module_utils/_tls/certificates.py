# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Creates and reads certificates as PEM text, without files and Kubernetes.

Only secure clusters need the library `cryptography`. If it is missing or too old, the functions raise TaskError with
reason library_missing.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from hashlib import sha256
from ipaddress import ip_address
from typing import TYPE_CHECKING, TypeVar

from .._common.errors import Reason, TaskError
from .._common.log import log_ignored_error
from .._common.times import UTC_FORMAT

_IMPORT_ERROR: BaseException | None = None
try:
    import cryptography
    from cryptography import x509
    from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
    from cryptography.hazmat.primitives import hashes
    from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
    from cryptography.hazmat.primitives.serialization import (
        Encoding,
        NoEncryption,
        PrivateFormat,
        PublicFormat,
        load_pem_private_key,
    )
    from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID
except BaseException as error:
    # A broken installation may raise Rust's PanicException, which is not an Exception. `require_cryptography` reports it.
    if not isinstance(error, Exception) and type(error).__name__ != "PanicException":
        raise
    _IMPORT_ERROR = error

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.types import CertificateIssuerPrivateKeyTypes

E = TypeVar("E", bound="x509.ExtensionType")
INSTALL_HINT = "pip install 'cryptography>=41'"
# Certificates begin to be valid this long before they are made, because a node's clock may be slow. The engine's own
# tool does the same.
BACKDATED_BY = timedelta(hours=24)
WEAK_HASHES = ("md5", "sha1")
UNKNOWN = "unknown"  # a key that the library cannot read


@dataclass(frozen=True)
class CertificateAndKey:
    """A certificate and its private key, both in PEM."""

    certificate: str  # the certificate itself, followed by its intermediate certificates
    key: str = field(repr=False)  # PKCS #8, not encrypted


@dataclass(frozen=True)
class CertificateFacts:
    """The content of a certificate."""

    fingerprint: str  # SHA-256, hexadecimal
    subject: str
    issuer: str
    not_before: datetime
    not_after: datetime
    common_name: str
    dns: tuple[str, ...]
    ips: tuple[str, ...]
    key: str  # "RSA 2048", "EC secp256r1", "Ed25519", or UNKNOWN
    signature_hash: str  # such as "sha256"; "" if the algorithm has none
    is_ca: bool
    path_length: int | None  # how many intermediate CAs may follow this CA; None for no limit
    usages: frozenset[str]  # allowed ones of server, client, signature, certificates
    permitted: tuple[str, ...]  # domains and networks for which the CA may sign; empty for all
    excluded: tuple[str, ...]  # domains and networks for which the CA may not sign
    x509: x509.Certificate = field(repr=False)

    @property
    def names(self) -> tuple[str, ...]:
        """The host names and IP addresses for which a server's certificate is valid."""
        return self.dns + self.ips

    @property
    def users(self) -> tuple[str, ...]:
        """The database users who may log in with the certificate. The engine also takes DNS names as users' names."""
        return (self.common_name, *self.dns)

    @property
    def is_self_issued(self) -> bool:
        """Whether the certificate names itself as its issuer. The signature is not verified."""
        return self.subject == self.issuer


class CertificateError(TaskError):
    """A text does not contain the expected certificate or key. `fault` is the reason code for `CertificateFault`."""

    def __init__(self, fault: str, msg: str) -> None:
        super().__init__(msg, "certificates_invalid", fault=fault, resumable=False)
        self.fault = fault


def require_cryptography() -> None:
    """Raise TaskError (library_missing) if the Python library cryptography is missing, broken or too old."""
    if _IMPORT_ERROR is not None:
        import_error = str(_IMPORT_ERROR).strip().partition("\n")[0]
        problem = f"cannot import it ({import_error})"
    elif not hasattr(x509.Certificate, "verify_directly_issued_by"):
        installed_version = cryptography.__version__
        problem = f"has only the old version {installed_version}"
    else:
        return
    cause = f"A secure cluster needs the library cryptography, but {sys.executable} {problem}"
    raise TaskError(f"{cause}; run {INSTALL_HINT}", Reason.LIBRARY_MISSING)


# ---- creating


def create_ca(common_name: str, *, days: int, now: datetime) -> CertificateAndKey:
    """Create a self-signed CA. The common name is cut to 64 characters, the limit of X.509."""
    require_cryptography()
    key = ec.generate_private_key(ec.SECP256R1())
    name = _build_x509_name(common_name[:64])
    certificate = (
        _prepare_certificate_builder(name, name, key.public_key(), now, now + timedelta(days=days))
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .add_extension(_build_key_usage("key_cert_sign", "crl_sign"), critical=True)
        .sign(key, hashes.SHA256())
    )
    return CertificateAndKey(_certificate_to_pem(certificate), _key_to_pem(key))


def issue_certificate(
    ca: CertificateAndKey,
    common_name: str,
    *,
    dns: Sequence[str] = (),
    ips: Sequence[str] = (),
    server: bool,
    client: bool,
    days: int,
    now: datetime,
) -> CertificateAndKey:
    """Create a new key and its certificate, signed by the CA. The certificate does not outlive the CA's.

    The certificate gets exactly the given names, because the engine also takes each of them as a database user's name.
    Raise CertificateError if the CA cannot sign.
    """
    authorities = parse_certificates(ca.certificate, "The CA's certificate")
    ca_key = parse_private_key(ca.key, "The CA's key")
    # The file may have the root or the signing CA first.
    authorities.sort(key=lambda authority: not is_key_of_certificate(ca_key, authority))
    signer = authorities[0]
    end = min(now + timedelta(days=days), signer.not_after)
    if not is_key_of_certificate(ca_key, signer):
        problem = "does not belong to the CA's certificate; give the two that were made together"
        raise CertificateError("key_mismatch", f"The CA's key {problem}.")
    if not signer.is_ca or "certificates" not in signer.usages:
        raise CertificateError("not_a_ca", f"{signer.subject} may not sign certificates; give the certificate of a CA.")
    if end <= now:
        raise CertificateError("expired", f"The CA {signer.subject} expired on {end:{UTC_FORMAT}}; give a renewed one.")
    if key_problem := find_key_problem(signer):
        raise CertificateError(key_problem[0], f"The CA's certificate {key_problem[1]}.")
    key = ec.generate_private_key(ec.SECP256R1())
    purposes = [ExtendedKeyUsageOID.SERVER_AUTH] * server + [ExtendedKeyUsageOID.CLIENT_AUTH] * client
    names = [*map(x509.DNSName, dns), *(x509.IPAddress(ip_address(ip)) for ip in ips)]
    builder = (
        _prepare_certificate_builder(_build_x509_name(common_name), signer.x509.subject, key.public_key(), now, end)
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .add_extension(_build_key_usage("digital_signature"), critical=True)
        .add_extension(x509.ExtendedKeyUsage(purposes), critical=False)
        .add_extension(_build_authority_key_identifier(signer.x509), critical=False)
    )
    if names:
        builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=False)
    certificate = builder.sign(ca_key, hashes.SHA256())
    intermediates = (authority.x509 for authority in authorities if not authority.is_self_issued)
    return CertificateAndKey("".join(map(_certificate_to_pem, (certificate, *intermediates))), _key_to_pem(key))


def join_certificates(*pems: str) -> str:
    """Join several PEM texts into one bundle without duplicates. Raise CertificateError if a text is not valid."""
    certificates = dict.fromkeys(facts for pem in pems for facts in parse_certificates(pem))
    return "".join(_certificate_to_pem(facts.x509) for facts in certificates)


def _build_x509_name(common_name: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)])


def _prepare_certificate_builder(
    subject: x509.Name, issuer: x509.Name, key: ec.EllipticCurvePublicKey, now: datetime, end: datetime
) -> x509.CertificateBuilder:
    """Return a builder with the fields that all certificates share. Validity begins a day before `now`."""
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(issuer)
        .public_key(key)
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - BACKDATED_BY)
        .not_valid_after(end)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
    )


def _build_key_usage(*allowed: str) -> x509.KeyUsage:
    every = ["digital_signature", "content_commitment", "key_encipherment", "data_encipherment", "key_agreement"]
    every += ["key_cert_sign", "crl_sign", "encipher_only", "decipher_only"]
    return x509.KeyUsage(**{usage: usage in allowed for usage in every})


def _build_authority_key_identifier(issuer: x509.Certificate) -> x509.AuthorityKeyIdentifier:
    """Return the extension that identifies the issuer by its key. During a rotation, two CAs have the same name."""
    if identifier := _find_extension(issuer, x509.SubjectKeyIdentifier):
        return x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(identifier)
    return x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer.public_key())  # type: ignore[arg-type]


def _certificate_to_pem(certificate: x509.Certificate) -> str:
    return certificate.public_bytes(Encoding.PEM).decode()


def _key_to_pem(key: ec.EllipticCurvePrivateKey) -> str:
    return key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()


# ---- reading


def parse_certificates(pem: str, name: str = "The text") -> list[CertificateFacts]:
    """Parse all certificates in a text. Raise CertificateError if it has none, or contains something else, such as a key.

    `name` is the beginning of the error messages.
    """
    require_cryptography()
    certificates = []
    for kind, block in _split_pem_blocks(pem, name):
        if kind != "CERTIFICATE":
            raise CertificateError("wrong_kind", f"{name} has a {kind}, but may only hold certificates; remove it.")
        try:
            certificates.append(_build_certificate_facts(x509.load_pem_x509_certificate(block.encode())))
        except Exception as error:  # the library raises many types
            problem = f"that cannot be read ({' '.join(str(error).split())}); copy or issue it again"
            raise CertificateError("unreadable", f"{name} holds a certificate {problem}.") from error
    return certificates


def parse_private_key(pem: str, name: str) -> CertificateIssuerPrivateKeyTypes:
    """Parse the only private key in a text. Like the engine, ignore everything else in it.

    Raise CertificateError if there is no key, more than one, or one that cannot be read without a password. `name` is
    the beginning of the error messages.
    """
    require_cryptography()
    blocks = _split_pem_blocks(pem, name)
    keys = [(kind, block) for kind, block in blocks if kind.endswith("PRIVATE KEY")]
    if not keys:
        raise CertificateError("wrong_kind", f"{name} has a {blocks[0][0]}, but no private key; give the key.")
    if len(keys) > 1:
        raise CertificateError("several_keys", f"{name} has {len(keys)} private keys; keep only the certificate's.")
    kind, block = keys[0]
    if kind.startswith("ENCRYPTED") or "\nProc-Type: 4,ENCRYPTED" in block:
        problem = "is encrypted, and the database has no way to ask for its password; decrypt it with openssl pkey"
        raise CertificateError("encrypted_key", f"{name} {problem}.")
    try:
        return load_pem_private_key(block.encode(), None)  # type: ignore[return-value]
    except Exception:
        problem = "holds a private key that cannot be read; copy or make it again"
        raise CertificateError("unreadable", f"{name} {problem}.") from None


def is_key_of_certificate(key: CertificateIssuerPrivateKeyTypes, certificate: CertificateFacts) -> bool:
    """Return whether the private key is that of the certificate.

    The answer is also true if the certificate has a key of an unknown type. `find_key_problem` refuses those.
    """
    if certificate.key == UNKNOWN:
        return True
    public_key, certified_key = (
        public.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
        for public in (key.public_key(), certificate.x509.public_key())
    )
    return public_key == certified_key


def is_issued_by(certificate: CertificateFacts, issuer: CertificateFacts) -> bool:
    """Return whether the issuer has signed the certificate. This does not check whether it was allowed to.

    If the signature has a weak hash, compare only the names.
    """
    if certificate.signature_hash in WEAK_HASHES:  # the library does not verify these, and checks.py refuses them
        return certificate.issuer == issuer.subject
    try:
        certificate.x509.verify_directly_issued_by(issuer.x509)
    except (ValueError, TypeError, InvalidSignature, UnsupportedAlgorithm):
        log_ignored_error()
        return False
    return True


def find_key_problem(certificate: CertificateFacts) -> tuple[str, str] | None:
    """Return what is wrong with the type or length of the certificate's key, as (reason code, message), or None.

    Ed25519 keys are refused although the engine accepts them, because applications with Java 8 and 11 could no longer
    connect.
    """
    kind, _space, size = certificate.key.partition(" ")
    if kind == "RSA" and int(size) < 2048:
        problem = f"has an RSA key of {size} bits, which clients refuse"
        return "short_key", f"{problem}; issue it with at least 2048 bits, or with EC P-256"
    if kind != "RSA" and certificate.key not in ("EC secp256r1", "EC secp384r1", "EC secp521r1"):
        problem = f"has a key of type {certificate.key}, which not every node and client can use"
        return "key_type", f"{problem}; issue it with EC P-256 or RSA"
    return None


def _split_pem_blocks(text: str, name: str) -> list[tuple[str, str]]:
    """Split a text into its PEM blocks, as (type, block). Raise CertificateError if there is none, or a damaged one.

    The engine ignores a block if its BEGIN or END is not alone on its line, so that counts as damaged.
    """
    blocks: list[tuple[str, str]] = []
    kind = ""
    lines = [""]
    for line in text.split("\n"):
        line = line.rstrip("\r\t ")
        begin = re.fullmatch(r"-----BEGIN ([A-Z0-9 ]+)-----", line)
        if begin and not kind:
            kind = begin[1]
            lines = []
        lines.append(line)
        if kind and line == f"-----END {kind}-----":
            blocks.append((kind, "\n".join((*lines, ""))))
            kind = ""
    if len(blocks) != text.count("-----BEGIN "):
        advice = "put each -----BEGIN … and -----END … on a line of its own, without spaces before it"
        raise CertificateError("damaged_pem", f"{name} is incomplete or wrongly joined; {advice}.")
    if not text.strip():
        raise CertificateError("missing", f"{name} is missing or empty; give it.")
    if not blocks:
        is_encoded_twice = text.lstrip().startswith("LS0tLS1CRUdJTi")
        hint = "it is still in base64, so decode it" if is_encoded_twice else "convert other formats with openssl"
        raise CertificateError("not_pem", f"{name} is not in PEM format, which begins with -----BEGIN …; {hint}.")
    return blocks


def _build_certificate_facts(certificate: x509.Certificate) -> CertificateFacts:
    """Extract the facts of a certificate. If it is malformed, the library's exception is passed on."""
    names = _find_extension(certificate, x509.SubjectAlternativeName)
    basic = _find_extension(certificate, x509.BasicConstraints)
    purposes = _find_extension(certificate, x509.ExtendedKeyUsage)
    key_usage = _find_extension(certificate, x509.KeyUsage)
    constraints = _find_extension(certificate, x509.NameConstraints)

    # Without the extension everything is allowed.
    def allows_purpose(purpose: x509.ObjectIdentifier) -> bool:
        return purposes is None or ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE in purposes or purpose in purposes

    usages = {
        "server": allows_purpose(ExtendedKeyUsageOID.SERVER_AUTH),
        "client": allows_purpose(ExtendedKeyUsageOID.CLIENT_AUTH),
        "signature": key_usage is None or key_usage.digital_signature,
        "certificates": key_usage is None or key_usage.key_cert_sign,
    }
    common_names = certificate.subject.get_attributes_for_oid(NameOID.COMMON_NAME)
    hash_algorithm = certificate.signature_hash_algorithm
    # Certificates of version 1, the default of `openssl x509 -req`, have no extensions. Accept them as roots.
    is_version_1_root = certificate.version is x509.Version.v1 and certificate.subject == certificate.issuer
    return CertificateFacts(
        fingerprint=sha256(certificate.public_bytes(Encoding.DER)).hexdigest(),
        subject=certificate.subject.rfc4514_string(),
        issuer=certificate.issuer.rfc4514_string(),
        not_before=_get_utc_time(certificate, "not_valid_before"),
        not_after=_get_utc_time(certificate, "not_valid_after"),
        common_name=str(common_names[-1].value) if common_names else "",
        dns=tuple(names.get_values_for_type(x509.DNSName)) if names else (),
        ips=tuple(map(str, names.get_values_for_type(x509.IPAddress))) if names else (),
        key=_describe_public_key(certificate),
        signature_hash=hash_algorithm.name if hash_algorithm else "",
        is_ca=basic.ca if basic else is_version_1_root,
        path_length=basic.path_length if basic else None,
        usages=frozenset(usage for usage, allowed in usages.items() if allowed),
        permitted=_list_domains_and_networks(constraints.permitted_subtrees) if constraints else (),
        excluded=_list_domains_and_networks(constraints.excluded_subtrees) if constraints else (),
        x509=certificate,
    )


def _find_extension(certificate: x509.Certificate, kind: type[E]) -> E | None:
    try:
        return certificate.extensions.get_extension_for_class(kind).value
    except x509.ExtensionNotFound:
        return None


def _get_utc_time(certificate: x509.Certificate, attribute: str) -> datetime:
    """Return the certificate's start or end of validity in UTC. Before release 42 the library gives no time zone."""
    aware: datetime | None = getattr(certificate, f"{attribute}_utc", None)
    return aware or getattr(certificate, attribute).replace(tzinfo=timezone.utc)


def _describe_public_key(certificate: x509.Certificate) -> str:
    """Return the type and size of the certificate's public key, such as `RSA 2048` or `EC secp256r1`."""
    try:
        key = certificate.public_key()
    except (UnsupportedAlgorithm, ValueError):  # such as SM2
        log_ignored_error()
        return UNKNOWN
    if isinstance(key, rsa.RSAPublicKey):
        return f"RSA {key.key_size}"
    if isinstance(key, ec.EllipticCurvePublicKey):
        return f"EC {key.curve.name}"
    return "Ed25519" if isinstance(key, ed25519.Ed25519PublicKey) else UNKNOWN


def _list_domains_and_networks(subtrees: Iterable[x509.GeneralName] | None) -> tuple[str, ...]:
    """Return the domains and IP networks in a CA's name constraints. Other kinds of names are left out."""
    return tuple(str(name.value) for name in subtrees or () if isinstance(name, (x509.DNSName, x509.IPAddress)))
