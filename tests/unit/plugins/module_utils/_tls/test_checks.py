# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Each mistake in a certificate has its own reason, and valid certificates have none."""

from datetime import timedelta
from ipaddress import ip_network

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import (
    CertificateAndKey,
    _build_key_usage,
    join_certificates,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.checks import find_certificate_faults
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.expiry import find_expiry_time_by_file
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.serialization import PrivateFormat, load_pem_private_key

from tests.support.certificate_files import (
    CA,
    DAY,
    DNS,
    IPS,
    NAMES,
    NOW,
    OTHER_CA,
    SANS,
    VALID,
    create_ca_with,
    encode_key,
    issue_files,
    issue_node,
    issue_root,
    pair_to_files,
    sign_unchecked,
)

OPENSSL_ROOT = """\
-----BEGIN CERTIFICATE-----
MIIBFTCBvAIUVDxEu/26BiTZh8joMZpOcLkcY8wwCQYHKoZIzj0EATANMQswCQYD
VQQDDAJ2MTAgFw0yNjEyMTcyMDI0NDRaGA8yMTI2MTEyMzIwMjQ0NFowDTELMAkG
A1UEAwwCdjEwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAATMClDWQZZY6ABznh3Q
PQzmnz1hQDnIGjWTHg9U4mJHnsteFRjb3pcRZaSsK1EfwCHyyq0WsT51Tzqsaa8z
oDtGMAkGByqGSM49BAEDSQAwRgIhAO6VvOZIXKLg9C++AMl4pF9g2gtJHbV1mlbF
swgxI68PAiEAztswEoa+Sinh9pqc9kAKz2L6+rJ/BFPvsVTpuFXOhLQ=
-----END CERTIFICATE-----
"""
OPENSSL_LEAF = """\
-----BEGIN CERTIFICATE-----
MIIBAjCBqwIBBTAJBgcqhkjOPQQBMA0xCzAJBgNVBAMMAnYxMCAXDTI2MTIxNzIw
MjQ1NFoYDzIxMjYxMTIzMjAyNDU0WjAPMQ0wCwYDVQQDDARub2RlMFkwEwYHKoZI
zj0CAQYIKoZIzj0DAQcDQgAExpMSs5Lh+rClDkk97bkuq+abI0WklaOFiTRIYmuq
FSvXuXiVb3OKiejyskSd0Qw/cTKG7Yai5ylo2kQ/O65NkDAJBgcqhkjOPQQBA0cA
MEQCIAYI3JHTlsSndcfGxbw/iD5JAjun5Cc/RUtN9B9IJFbnAiA4a2IK1WbsUi7K
tR5DnkELMHxMDvd++wsbH4/TsVhCcA==
-----END CERTIFICATE-----
"""
SHORT_KEY, ED25519_KEY = rsa.generate_private_key(65537, 1024), ed25519.Ed25519PrivateKey.generate()


def list_faults(files, now=NOW):
    return [(fault.key, fault.reason) for fault in find_certificate_faults(files, NAMES, now)]


def encrypt_node_key(form):
    return encode_key(load_pem_private_key(VALID["node.key"].encode(), None), form, b"secret")


@pytest.mark.parametrize(
    ("key", "reason", "text"),
    [
        ("node.crt", "missing", ""),
        ("node.key", "missing", " \n"),
        ("ca.crt", "missing", ""),
        ("client.root.crt", "missing", ""),
        ("node.crt", "not_pem", "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t"),
        ("node.crt", "damaged_pem", VALID["node.crt"][:-30]),
        ("ca.crt", "damaged_pem", CA.certificate.strip() + OTHER_CA.certificate),
        ("ca.crt", "damaged_pem", CA.certificate + "  " + CA.certificate.replace("\n", "\n  ")),
        ("node.crt", "unreadable", VALID["node.crt"].replace("MII", "AAA")),
        ("node.key", "unreadable", VALID["node.key"].replace("MIG", "AAA")),
        ("node.crt", "wrong_kind", VALID["node.crt"] + VALID["node.key"]),
        ("node.key", "wrong_kind", VALID["node.crt"]),
        ("node.key", "encrypted_key", encrypt_node_key(PrivateFormat.PKCS8)),
        ("node.key", "encrypted_key", encrypt_node_key(PrivateFormat.TraditionalOpenSSL)),
        ("node.key", "several_keys", VALID["node.key"] + VALID["client.root.key"]),
        ("node.key", "key_mismatch", VALID["client.root.key"]),
        ("client.root.key", "key_mismatch", VALID["node.key"]),
        ("ca.crt", "not_a_ca", VALID["client.root.crt"]),
        ("ca.crt", "not_a_ca", sign_unchecked().certificate),  # self-signed, but without the extension of a CA
    ],
    ids=lambda value: value[:15],
)
def test_missing_or_damaged_certificate_file_is_reported_with_its_reason(key, reason, text):
    assert list_faults(VALID | {key: text}) == [(key, reason)]


@pytest.mark.parametrize(
    ("key", "reason", "certificate"),
    [
        ("node.crt", "wrong_user", lambda: issue_node(CA, "kw-0")),
        ("client.root.crt", "wrong_user", lambda: issue_root(CA, "app")),
        ("node.crt", "expired", lambda: issue_node(CA, now=NOW - 400 * DAY)),
        ("node.crt", "not_yet_valid", lambda: issue_node(CA, now=NOW + 2 * DAY)),
        ("node.crt", "no_names", lambda: issue_node(CA, dns=(), ips=())),
        ("node.crt", "name_missing", lambda: issue_node(CA, dns=(*DNS[:1], "*.db.svc.cluster.local", *DNS[2:]))),
        ("node.crt", "name_missing", lambda: issue_node(CA, dns=(*DNS, *IPS), ips=())),
        ("node.crt", "not_for_server", lambda: issue_node(CA, server=False)),
        ("node.crt", "not_for_client", lambda: issue_node(CA, client=False)),
        ("client.root.crt", "not_for_client", lambda: issue_root(CA, server=True, client=False)),
        ("node.crt", "key_usage", lambda: sign_unchecked(CA, extensions=(SANS, _build_key_usage("key_agreement")))),
        ("node.crt", "unknown_ca", lambda: issue_node(OTHER_CA)),
        ("client.root.crt", "unknown_ca", lambda: issue_root(OTHER_CA)),
        ("node.crt", "unknown_ca", sign_unchecked),
        ("node.crt", "short_key", lambda: sign_unchecked(CA, key=SHORT_KEY)),
        ("node.crt", "key_type", lambda: sign_unchecked(CA, key=ED25519_KEY)),
        ("node.crt", "key_type", lambda: sign_unchecked(CA, key=ec.generate_private_key(ec.SECP256K1()))),
    ],
)
def test_unsuitable_leaf_certificate_is_reported_with_its_reason(key, reason, certificate):
    assert list_faults(VALID | pair_to_files(key.removesuffix(".crt"), certificate())) == [(key, reason)]


@pytest.mark.parametrize(
    ("reason", "extensions", "options"),
    [
        ("expired", [], {"end": NOW - timedelta(seconds=1)}),
        ("not_a_ca", [_build_key_usage("digital_signature")], {}),
        ("ca_limits", [x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.CLIENT_AUTH])], {}),
        ("ca_limits", [x509.NameConstraints([x509.DNSName("corp.example")], None)], {}),
        ("ca_limits", [x509.NameConstraints(None, [x509.IPAddress(ip_network("127.0.0.0/8"))])], {}),
        ("short_key", [], {"key": SHORT_KEY}),
        ("key_type", [], {"key": ED25519_KEY}),
    ],
)
def test_unsuitable_ca_is_reported_with_its_reason(reason, extensions, options):
    ca = create_ca_with(None, "ca", *extensions, **options)
    assert list_faults(issue_files(ca, ca.certificate)) == [("ca.crt", reason)]


def test_certificate_chain_must_end_at_a_root():
    top = create_ca_with(None, "corporation", length=2)
    middle = create_ca_with(top, "databases", length=0)
    low = create_ca_with(middle, "too deep")
    both = top.certificate + middle.certificate

    assert list_faults(issue_files(middle, top.certificate)) == []
    assert list_faults(issue_files(middle, both)) == []
    assert list_faults(issue_files(middle, middle.certificate)) == [("ca.crt", "root_missing")]
    without = issue_files(middle, both) | {"ca.crt": top.certificate}
    assert list_faults(without) == [("node.crt", "unknown_ca"), ("client.root.crt", "unknown_ca")]
    assert list_faults(issue_files(low, both)) == [("ca.crt", "ca_limits")]


def test_ca_with_name_constraints_may_sign_for_names_within_any_of_them():
    permitted = [*map(x509.DNSName, ("localhost", "svc", ".cluster.local"))]
    networks = [x509.IPAddress(ip_network(network)) for network in ("127.0.0.0/8", "::1/128")]
    constraints = x509.NameConstraints([*permitted, *networks], [x509.IPAddress(ip_network("10.0.0.0/8"))])
    ca = create_ca_with(None, "ca", constraints, length=0)
    assert list_faults(issue_files(ca, ca.certificate)) == []


def test_search_for_a_chain_ends_at_a_root_that_is_not_trusted():
    node = issue_node(OTHER_CA)
    files = VALID | {"node.crt": node.certificate + OTHER_CA.certificate, "node.key": node.key}
    assert list_faults(files) == [("node.crt", "unknown_ca")]


@pytest.mark.parametrize(("files", "cause"), [
    ({"node.crt": "LS0tLS1CRUdJTiBD"}, "base64"),
    ({"node.crt": CA.certificate + VALID["node.crt"]}, "must come first"),
    (pair_to_files("node", issue_node(CA, "kw-0")), "issued to kw-0"),
    (pair_to_files("node", sign_unchecked(CA, key=ED25519_KEY)), "Ed25519"),
], ids=["base64", "order", "user", "key"])  # fmt: skip
def test_fault_message_names_the_cause(files, cause):
    assert any(cause in fault.text for fault in find_certificate_faults(VALID | files, NAMES, NOW))


def test_signing_ca_may_come_before_or_after_its_root_in_the_file():
    top = create_ca_with(None, "top")
    below = create_ca_with(top, "below")
    for text in (top.certificate + below.certificate, below.certificate + top.certificate):
        ca = CertificateAndKey(text, below.key)
        files = {"ca.crt": top.certificate, **pair_to_files("node", issue_node(ca))}
        assert list_faults(files | pair_to_files("client.root", issue_root(ca))) == []


def test_certificates_of_old_and_new_ca_are_valid_during_a_rotation():
    """This also holds if the old CA has expired."""
    old = create_ca_with(None, "kw", end=NOW - DAY)
    trusted = join_certificates(old.certificate, CA.certificate, OTHER_CA.certificate, VALID["node.crt"])
    files = VALID | {"ca.crt": trusted}
    assert list_faults(files) == list_faults(files | pair_to_files("node", issue_node(OTHER_CA))) == []


@pytest.mark.parametrize(
    "pair",
    [
        lambda: issue_node(CA, "databases", dns=("node", *DNS)),  # as cert-manager makes it
        lambda: sign_unchecked(CA),  # no extended key usage: anything
        lambda: sign_unchecked(CA, key=rsa.generate_private_key(65537, 2048)),
        lambda: sign_unchecked(CA, key=ec.generate_private_key(ec.SECP384R1())),
    ],
)
def test_valid_certificates_have_no_faults(pair):
    made = pair()
    assert list_faults(VALID | pair_to_files("node", made)) == []
    old_form = encode_key(load_pem_private_key(made.key.encode(), None), PrivateFormat.TraditionalOpenSSL)
    files = VALID | pair_to_files("node", CertificateAndKey(made.certificate, old_form))
    assert list_faults({key: f"said by openssl\n{text}".replace("\n", "\r\n") for key, text in files.items()}) == []


def test_faults_of_openssl_version_1_certificates_are_reported():
    """`openssl x509 -req -sha1` makes certificates of version 1 without names. This is allowed for a root only."""
    files = VALID | {"ca.crt": OPENSSL_ROOT, "node.crt": OPENSSL_LEAF}
    faults = [fault for fault in list_faults(files, NOW + DAY) if fault[0] != "client.root.crt"]
    assert faults == [("node.crt", "weak_signature"), ("node.key", "key_mismatch"), ("node.crt", "no_names")]


@pytest.mark.parametrize(
    "text",
    [
        "-----BEGIN CERTIFICATE-----\n" * 2_000,
        "-----BEGIN CERTIFICATE-----\n-----END CERTIFICATE-----\n" * 3,
        "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----",
        "\x00\udcff\N{SNOWMAN}",
        VALID["node.crt"].replace("M", "\N{SNOWMAN}"),
        VALID["node.key"].replace("M", "\N{SNOWMAN}"),
    ],
)
def test_malformed_certificate_is_reported_without_a_crash(text):
    for key in VALID:
        assert key in {fault.key for fault in find_certificate_faults(VALID | {key: text}, NAMES, NOW)}
    assert find_expiry_time_by_file({"node.crt": text}) == {}


def test_fault_messages_name_the_file_and_contain_no_private_key():
    encrypted_key = encrypt_node_key(PrivateFormat.PKCS8)
    swapped = {"ca.crt": VALID["node.key"], "node.crt": VALID["client.root.key"], "node.key": encrypted_key}
    for fault in find_certificate_faults(VALID | swapped, NAMES, NOW):
        assert fault.text.startswith(fault.key)
        assert fault.text.endswith(".")
        assert "MI" not in fault.text
