# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decides when a cluster's certificates expire, when users are warned, and when they are renewed."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timedelta

from .._common.log import suppress
from .certificates import CertificateError, is_issued_by, parse_certificates
from .checks import CA, NODE, ROOT

WARNING_DAYS = 21  # warn the user in the last days before the expiry
TRUST_PERIOD = timedelta(days=7)  # time for applications to trust a new CA before the nodes use its certificates
# In the last 30 days do not wait for applications any longer, because the next deploy may run only in a month.
URGENT_PERIOD = timedelta(days=30)


def find_expiry_time_by_file(files: Mapping[str, str]) -> dict[str, datetime]:
    """Return when the earliest certificate in each .crt file expires, by file name. Unreadable files are left out."""
    ends = {}
    for key, text in files.items():
        if key.endswith(".crt"):
            with suppress(CertificateError):
                ends[key] = min(certificate.not_after for certificate in parse_certificates(text, key))
    return ends


def explain_why_renewal_is_due(files: Mapping[str, str], now: datetime) -> str:
    """Return which certificate must be renewed and when it expires; "" if all have a third of their lifetime left."""
    for entry in (NODE, ROOT):
        leaf = parse_certificates(files[f"{entry}.crt"], entry)[0]
        if leaf.not_after - now < (leaf.not_after - leaf.not_before) / 3:
            return f"{entry}.crt {'expired' if leaf.not_after <= now else 'expires'} {leaf.not_after:%Y-%m-%d}"
    return ""


def count_days_until_expiry(files: Mapping[str, str], now: datetime) -> int | None:
    """Return the days until the first certificate expires: negative if it has expired, None if none is readable."""
    ends = find_expiry_time_by_file(files)
    return (min(ends.values()) - now) // timedelta(days=1) if ends else None


def calculate_switch_time_to_new_ca(
    files: Mapping[str, str], trusted_since: datetime | None, now: datetime
) -> datetime:
    """Return the time from which a run replaces these certificates by ones that the new CA has signed.

    That is when they are due for renewal, but not before applications had a week to trust the new CA. The week begins
    at `trusted_since`, when all pods trusted the new CA; that is None if they do not yet.
    """
    dates = []
    for entry in (NODE, ROOT):
        leaf = parse_certificates(files[f"{entry}.crt"], entry)[0]
        issuers = [ca.not_after for ca in parse_certificates(files[CA], CA) if is_issued_by(leaf, ca)]
        end = min(leaf.not_after, max(issuers, default=leaf.not_after))
        third = (leaf.not_after - leaf.not_before) / 3
        dates.append(min(max(end - third, (trusted_since or now) + TRUST_PERIOD), end - min(third, URGENT_PERIOD)))
    return min(dates)


def needs_new_ca(ca_certificate: str, now: datetime) -> bool:
    """Return whether the generated CA must be replaced, because less than a fifth of its lifetime is left."""
    signer = parse_certificates(ca_certificate)[0]
    return signer.not_after - now < (signer.not_after - signer.not_before) / 5
