# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Creation of certificates that openssl and the engine accept."""

import importlib.util
import sys
from functools import partial
from itertools import product
from types import ModuleType

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls import certificates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import (
    CertificateAndKey,
    create_ca,
    issue_certificate,
    join_certificates,
    parse_certificates,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.checks import find_certificate_faults
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import fails_with

from .certificate_files import DAY, NOW, create_ca_with, pair_to_files

CA = create_ca("kw", days=100, now=NOW)


def issue_node(ca=CA, *, days=10, now=NOW):
    return issue_certificate(ca, "node", dns=["localhost"], ips=["::1"], server=True, client=True, days=days, now=now)


@pytest.mark.parametrize(
    ("dns", "ips", "days", "later"),
    list(product([[], ["localhost", "*.kw.db.svc"]], [[], ["::1", "10.0.0.1"]], [1, 5000], [0, 99])),
)
def test_newly_created_certificates_are_valid_and_have_the_requested_names(dns, ips, days, later):
    now = NOW + later * DAY
    node = issue_certificate(CA, "node", dns=dns, ips=ips, server=True, client=True, days=days, now=now)
    client = issue_certificate(CA, "root", server=False, client=True, days=days, now=now)
    files = {"ca.crt": CA.certificate, **pair_to_files("node", node), **pair_to_files("client.root", client)}
    for moment in (now - DAY, now, min(now + days * DAY, NOW + 100 * DAY)):
        assert find_certificate_faults(files, [*dns, *ips], moment) == []
    [facts] = parse_certificates(node.certificate)
    assert facts.users == ("node", *dns)  # each DNS name is a user's
    assert facts.names == (*dns, *ips)


def test_ca_may_only_sign_leaves_and_constraints_are_critical():
    ca, node = parse_certificates(create_ca("kw", days=1, now=NOW).certificate + issue_node().certificate)
    assert (ca.is_ca, ca.path_length, node.is_ca) == (True, 0, False)
    for facts in (ca, node):
        critical = [type(extension.value).__name__ for extension in facts.x509.extensions if extension.critical]
        assert critical == ["BasicConstraints", "KeyUsage"]


def test_certificate_does_not_outlive_its_ca():
    [facts] = parse_certificates(issue_node(days=5000).certificate)
    assert facts.not_after == NOW + 100 * DAY
    assert facts.not_before == NOW - DAY
    with fails_with("certificates_invalid", "2027-03-27T12:00:00Z", fault="expired"):
        issue_node(now=NOW + 100 * DAY)


def test_creation_of_a_certificate_refuses_a_ca_with_a_foreign_key_or_without_the_right_to_sign():
    other = issue_node()
    with fails_with("certificates_invalid", fault="key_mismatch"):
        issue_node(CertificateAndKey(CA.certificate, other.key))
    with fails_with("certificates_invalid", "CN=node", fault="not_a_ca"):
        issue_node(other)
    with fails_with("certificates_invalid", fault="not_a_ca"):
        issue_node(create_ca_with(None, "ca", certificates._build_key_usage("digital_signature")))


def test_joined_certificates_have_no_duplicates():
    other = create_ca("kw", days=1, now=NOW)
    joined = join_certificates(
        CA.certificate.strip(), f"a comment\n{other.certificate}", CA.certificate + other.certificate
    )
    assert joined == CA.certificate + other.certificate
    with fails_with("certificates_invalid", fault="missing"):
        join_certificates(CA.certificate, "")


def test_long_name_of_a_ca_is_shortened():
    [facts] = parse_certificates(create_ca("n" * 63 + "/orders", days=1, now=NOW).certificate)
    assert facts.subject == f"CN={'n' * 63}/"


def test_private_key_is_not_in_the_repr_of_a_created_ca():
    assert "PRIVATE" not in repr(CA)


def test_missing_cryptography_library_is_reported_with_the_command_to_install_it(monkeypatch):
    monkeypatch.setattr(certificates, "_IMPORT_ERROR", ImportError("No module named 'cryptography'"))
    for use_library in (
        partial(create_ca, "kw", days=1, now=NOW),
        partial(parse_certificates, CA.certificate),
        partial(certificates.parse_private_key, CA.key, "key"),
    ):
        with fails_with("library_missing", certificates.INSTALL_HINT):
            use_library()


class PanicException(BaseException):
    """The exception of the library's Rust part if it is broken."""


class BrokenModule(ModuleType):
    def __getattr__(self, name):
        raise PanicException("Python API call failed")


def test_broken_cryptography_library_is_reported_on_use_and_not_on_import(monkeypatch):
    monkeypatch.setitem(sys.modules, "cryptography", BrokenModule("cryptography"))
    spec = importlib.util.spec_from_file_location(certificates.__name__, certificates.__file__)
    assert spec is not None and spec.loader is not None
    again = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(again)  # as every run does
    with fails_with("library_missing", "Python API call failed"):
        again.require_cryptography()
