# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An empty extra variable never hides the inventory in silence."""

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.empty_variables import (
    explain_hidden_values,
    list_empty_variables,
    select_fallbacks,
)
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.known_variables import FALLS_BACK, KNOWN

from tests import REPO


@pytest.mark.parametrize("blank", ["", " ", None])
def test_empty_variable_either_takes_the_inventorys_value_or_gets_a_warning(blank):
    for name in KNOWN:
        empty = list_empty_variables({name: blank})
        is_taken = select_fallbacks(empty, {name: False}) == {name: False}
        is_named = name in " ".join(explain_hidden_values(empty, {name: False}, is_complete=True))
        assert is_taken != is_named, name


@pytest.mark.parametrize("value", [0, False, [], {}])
def test_zero_and_empty_collections_are_answers(value):
    assert list_empty_variables({"kaiwudb_image": value}) == []


@pytest.mark.parametrize(("is_complete", "warnings"), [(True, 0), (False, 1)])
def test_value_that_was_not_found_gets_a_warning_only_if_a_source_was_not_read(is_complete, warnings):
    assert len(explain_hidden_values(["kaiwudb_image"], {}, is_complete=is_complete)) == warnings


def test_surveys_keep_their_promise_of_the_inventorys_value_unless_it_may_delete_data():
    awx = yaml.safe_load((REPO / "examples/awx/job-templates.yml").read_text(encoding="utf-8"))
    questions = [question for job in awx["kaiwudb_awx_job_templates"] for question in job["survey"]]
    promised = {each["variable"] for each in questions if "the inventory says" in each.get("question_description", "")}
    assert promised - FALLS_BACK == {"kaiwudb_volumes"}
