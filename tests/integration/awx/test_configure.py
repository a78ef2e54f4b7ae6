# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The job templates of examples/awx follow AWX's rules. tests/e2e/test_real_awx.py runs configure.yml."""

import re

import pytest
import yaml

from tests import REPO
from tests.support.awx import surveys

pytestmark = pytest.mark.subjects("awx")

EXAMPLES = REPO / "examples" / "awx"
DATA = yaml.safe_load((EXAMPLES / "job-templates.yml").read_text())
PLAYBOOK = re.compile(r"^\s*?-?\s*?(?:hosts|(ansible\.builtin\.)?import_playbook):", re.MULTILINE)  # as AWX finds them


def test_awx_accepts_every_job_template():
    playbooks = [path.name for path in (EXAMPLES / "project").glob("*.yml") if PLAYBOOK.search(path.read_text())]
    assert DATA["kaiwudb_awx_renewal"]["playbook"] in playbooks
    for template in (*DATA["kaiwudb_awx_job_templates"], *DATA["kaiwudb_awx_workflows"]):
        survey = {"name": template["name"], "description": template["description"], "spec": template["survey"]}
        assert surveys.explain_invalid_survey(survey) == ""
        assert "playbook" not in template or template["playbook"] in playbooks


def test_awx_accepts_the_answers_of_every_schedule():
    questions = {template["name"]: template["survey"] for template in DATA["kaiwudb_awx_job_templates"]}
    for schedule in DATA["kaiwudb_awx_schedules"]:
        for question in questions[schedule["template"]]:
            assert not surveys.explain_invalid_answer(question, schedule.get("extra_data", {}))


def test_no_required_text_may_be_empty():
    templates = (*DATA["kaiwudb_awx_job_templates"], *DATA["kaiwudb_awx_workflows"])
    questions = [item for template in templates for item in template["survey"] if item["type"] == "text"]
    assert {item.get("min") for item in questions if item["required"]} == {1}
