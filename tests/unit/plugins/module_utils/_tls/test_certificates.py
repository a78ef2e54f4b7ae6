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
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca, parse_certificates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.checks import find_certificate_faults

from tests.support.certificate_files import DAY, NOW, create_ca_with, issue_node, issue_root, pair_to_files
from tests.support.failures import fails_with

CA = create_ca("kw", days=100, now=NOW)


@pytest.mark.parametrize(
    ("dns", "ips", "days", "later"),
    list(product([[], ["localhost", "*.kw.db.svc"]], [[], ["::1", "10.0.0.1"]], [1, 5000], [0, 99])),
)
def test_newly_created_certificates_are_valid_and_have_the_requested_names(dns, ips, days, later):
    now = NOW + later * DAY
    node, client = issue_node(CA, dns=dns, ips=ips, days=days, now=now), issue_root(CA, days=days, now=now)
    files = {"ca.crt": CA.certificate, **pair_to_files("node", node), **pair_to_files("client.root", client)}
    for moment in (now - DAY, now, min(now + days * DAY, NOW + 100 * DAY)):
        assert find_certificate_faults(files, [*dns, *ips], moment) == []
    [facts] = parse_certificates(node.certificate)
    assert facts.users == ("node", *dns)  # each DNS name is a user's
    assert facts.names == (*dns, *ips)


def test_ca_may_only_sign_leaves_and_constraints_are_critical():
    ca, node = parse_certificates(create_ca("kw", days=1, now=NOW).certificate + issue_node(CA).certificate)
    assert (ca.is_ca, ca.path_length, node.is_ca) == (True, 0, False)
    for facts in (ca, node):
        critical = [type(extension.value).__name__ for extension in facts.x509.extensions if extension.critical]
        assert critical == ["BasicConstraints", "KeyUsage"]


def test_certificate_does_not_outlive_its_ca():
    [facts] = parse_certificates(issue_node(CA, days=5000).certificate)
    assert (facts.not_before, facts.not_after) == (NOW - DAY, NOW + 100 * DAY)
    with fails_with("certificates_invalid", "2027-03-27T12:00:00Z", fault="expired"):
        issue_node(CA, now=NOW + 100 * DAY)


def test_creation_of_a_certificate_refuses_a_ca_with_a_foreign_key_or_without_the_right_to_sign():
    other = issue_node(CA)
    with fails_with("certificates_invalid", fault="key_mismatch"):
        issue_node(certificates.CertificateAndKey(CA.certificate, other.key))
    with fails_with("certificates_invalid", "CN=node", fault="not_a_ca"):
        issue_node(other)
    with fails_with("certificates_invalid", fault="not_a_ca"):
        issue_node(create_ca_with(None, "ca", certificates._build_key_usage("digital_signature")))


def test_joined_certificates_have_no_duplicates():
    other = create_ca("kw", days=1, now=NOW)
    both = CA.certificate + other.certificate
    assert certificates.join_certificates(CA.certificate.strip(), f"a comment\n{other.certificate}", both) == both
    with fails_with("certificates_invalid", fault="missing"):
        certificates.join_certificates(CA.certificate, "")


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
    again = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(again)  # as every run does
    with fails_with("library_missing", "Python API call failed"):
        again.require_cryptography()
