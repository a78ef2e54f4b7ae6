# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The number and the age of backups to keep, as people type them."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.backup_limits import parse_backup_limits

from tests.support.failures import refuses_option


@pytest.mark.parametrize(
    ("age", "hours"),
    [("1M", 720), ("2 M", 1440), ("1M12h", 732), ("1MON", 720), ("90MIN", 1.5), ("1h30m", 1.5), ("30m0s", 0.5)],
)
def test_age_with_one_meaning_is_a_limit(age, hours):
    assert parse_backup_limits(keep_for=age) == (None, hours * 3600, ())


@pytest.mark.parametrize(
    ("options", "advice"),
    [
        ({"keep_for": "6m"}, "6min or 6mon"),
        ({"keep_for": "1y6m"}, "1y6min or 1y6mon"),
        ({"keep_for": "1month 2m"}, "1month 2mon"),
        ({"keep_for": "5m7d3h30m"}, "5mon7d3h30min"),
        ({"keep_for": "0d"}, "for ever"),
        ({"keep_for": "6ms"}, "30d"),
        ({"keep": True}, "not a number"),
    ],
)
def test_value_with_two_meanings_is_no_limit_but_a_warning(options, advice):
    number, seconds, [warning] = parse_backup_limits(**options)
    assert (number, seconds) == (None, None)
    assert advice in warning


@pytest.mark.parametrize(("option", "value"), [("keep_for", "7 moons"), ("keep_for", "30"), ("keep", 0)])
def test_value_without_a_meaning_is_refused(option, value):
    with refuses_option(option, str(value)):
        parse_backup_limits(**{option: value})
