# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""When certificates expire, and when they and their CA are renewed."""

from datetime import timedelta

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls import expiry
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.checks import find_certificate_faults
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from tests.support.certificate_files import CA, DAY, NAMES, NOW, VALID, create_ca_with, issue_node, pair_to_files


def test_each_file_expires_with_its_earliest_certificate():
    files = VALID | {"ca.crt": CA.certificate + create_ca_with(None, "kw", end=NOW - DAY).certificate}
    assert expiry.find_expiry_time_by_file(files) == {
        "ca.crt": NOW - DAY,
        "node.crt": NOW + 365 * DAY,
        "client.root.crt": NOW + 365 * DAY,
    }
    assert [expiry.count_days_until_expiry(each, NOW) for each in (files, VALID, {})] == [-1, 365, None]


@pytest.mark.parametrize("is_late", [False, True])
def test_renewal_is_due_after_two_thirds_of_a_certificates_lifetime_and_four_fifths_of_a_cas(is_late):
    """Both lifetimes include the day by which they are backdated."""
    start = NOW + timedelta(seconds=1 if is_late else 0)
    assert bool(expiry.explain_why_renewal_is_due(VALID, start + 243 * DAY)) is is_late
    assert expiry.needs_new_ca(create_ca("kw", days=99, now=NOW).certificate, start + 79 * DAY) is is_late


def test_switch_to_a_new_ca_is_due_with_the_first_certificate_that_must_be_renewed():
    """An earlier certificate of the same CA does not count."""
    earlier_ca = create_ca_with(None, "kw", key=load_pem_private_key(CA.key.encode(), None), end=NOW - DAY / 2)
    files = VALID | pair_to_files("node", issue_node(CA, days=89)) | {"ca.crt": earlier_ca.certificate + CA.certificate}
    assert find_certificate_faults(files, NAMES, NOW) == []
    assert expiry.calculate_switch_time_to_new_ca(files, NOW, NOW) == NOW + 59 * DAY


@pytest.mark.parametrize(("trusted_on_day", "switch_on_day"), [(300, 307), (334, 335)])
def test_switch_to_a_new_ca_waits_a_week_but_not_into_the_last_30_days(trusted_on_day, switch_on_day):
    trusted_since = NOW + trusted_on_day * DAY
    assert expiry.calculate_switch_time_to_new_ca(VALID, trusted_since, trusted_since) == NOW + switch_on_day * DAY
