# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Quantities of Kubernetes, and sizes in bytes."""

from decimal import Decimal

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import quantities


@pytest.mark.parametrize(
    ("text", "number"),
    [
        ("0", "0"), ("1", "1"), ("+1", "1"), ("-1", "-1"), ("1.", "1"), (".5", "0.5"), ("1.5", "1.5"), (3, "3"), (0.5, "0.5"),
        ("7n", "7e-9"), ("7u", "7e-6"), ("500m", "0.5"), ("2k", "2000"), ("2M", "2000000"), ("2G", "2e9"), ("2T", "2e12"),
        ("2P", "2e15"), ("2E", "2e18"), ("1Ki", "1024"), ("1Mi", "1048576"), ("1Gi", "1073741824"), ("1Ti", "1099511627776"),
        ("1Pi", "1125899906842624"), ("1Ei", "1152921504606846976"), ("1e3", "1000"), ("1E3", "1000"), ("12e-1", "1.2"),
    ],
)  # fmt: skip
def test_quantity_is_parsed_into_a_number(text, number):
    assert quantities.parse_quantity(text) == Decimal(number)


@pytest.mark.parametrize(
    "text", ["", " ", "1 Gi", "Gi", "1gi", "1K", "1KI", "1GiB", "0x1", "1e", "1e3Gi", "--1", "1,5", "1\n", None, "1mi"]
)
def test_invalid_quantity_is_refused(text):
    with pytest.raises(ValueError, match="quantity"):
        quantities.parse_quantity(text)


@pytest.mark.parametrize(
    ("one", "other", "same"),
    [
        ("0.5", "500m", True), ("1024Mi", "1Gi", True), ("1000m", 1, True), ("1e3", "1k", True), ("1Gi", "1G", False),
        ("1", "1m", False), ("x", "x", False), ("1", "x", False), ("x", "1", False),
    ],
)  # fmt: skip
def test_quantities_in_different_notations_are_the_same_if_their_values_are_equal(one, other, same):
    assert quantities.is_same_quantity(one, other) is same


@pytest.mark.parametrize(
    ("count", "text"),
    [
        (0, "0 B"), (1023, "1023 B"), (1024, "1.0 KiB"), (1536, "1.5 KiB"), (1024**2, "1.0 MiB"), (5 * 1024**3, "5.0 GiB"),
        (1024**4, "1.0 TiB"), (3000 * 1024**4, "3000.0 TiB"),
    ],
)  # fmt: skip
def test_bytes_are_formatted_with_binary_units(count, text):
    assert quantities.format_bytes(count) == text
