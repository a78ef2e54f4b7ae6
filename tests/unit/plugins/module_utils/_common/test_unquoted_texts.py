# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Texts that YAML has read as another type."""

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.unquoted_texts import refuse_unquoted_number

from tests.support.failures import refuses_option


@pytest.mark.parametrize("typed", ["on", "false", "[a]", "{a: 1}", '"a\\0b"', "00123456", "010", "1.10", "12:34:56"])
def test_value_that_yaml_does_not_read_as_a_plain_text_is_refused(typed):
    with refuses_option("x"):
        refuse_unquoted_number("x", yaml.safe_load(typed))


@pytest.mark.parametrize(("typed", "text"), [("'00123456'", "00123456"), ("0", "0"), ("7", "7"), ("", "")])
def test_quoted_number_and_single_octal_digit_are_accepted_as_text(typed, text):
    assert refuse_unquoted_number("x", yaml.safe_load(typed)) == text


def test_list_is_refused_without_the_advice_to_quote_a_number():
    with refuses_option("x", "list"):
        refuse_unquoted_number("x", ["a"])
