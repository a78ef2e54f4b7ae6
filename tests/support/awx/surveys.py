# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Checks surveys and schedules like AWX 24.6.1, and returns the extra variables that a job gets.

The rules are in AWX's source: ``awx/api/views/__init__.py`` (JobTemplateSurveySpec), ``awx/main/models/mixins.py``
(SurveyJobTemplateMixin) and ``awx/main/utils/safe_yaml.py``.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

import yaml

Question = Mapping[str, Any]

# AWX has more types. Add them when they are needed.
TYPES = {"text": str, "textarea": str, "multiplechoice": str, "integer": int}


def explain_invalid_survey(spec: Mapping[str, Any]) -> str:
    """Return why AWX refuses a survey, or ""."""
    for name, kind in (("name", str), ("description", str), ("spec", list)):
        if not isinstance(spec.get(name), kind):
            return f"{name} is missing from the survey, or no {kind.__name__}"
    if not spec["spec"]:
        return "the survey has no questions"
    variables = [question.get("variable") for question in spec["spec"]]
    if len(set(variables)) < len(variables):
        return f"a variable is asked twice: {variables}"
    return next((why for question in spec["spec"] if (why := _explain_invalid_question(question))), "")


def _explain_invalid_question(question: Question) -> str:
    asked = question.get("variable")
    for name, kind in (("type", str), ("question_name", str), ("variable", str), ("required", bool)):
        if not isinstance(question.get(name), kind):
            return f"{asked}: {name} is missing, or no {kind.__name__}"
    if question["type"] not in TYPES:
        return f"{asked}: type {question['type']} is not known here"
    default = question.get("default", "")
    if default != "" and not isinstance(default, TYPES[question["type"]]):
        return f"{asked}: the default is no {TYPES[question['type']].__name__}"
    if any(not isinstance(question[name], int) for name in ("min", "max") if question.get(name) is not None):
        return f"{asked}: min and max are integers"
    if question["type"] == "multiplechoice":
        if "choices" not in question:
            return f"{asked}: there are no choices"
        # Without this field AWX's own page for editing a question fails.
        if "default" not in question:
            return f"{asked}: a choice needs a default, which may be blank"
        if any(choice not in question["choices"] for choice in default.splitlines()):
            return f"{asked}: the default is none of the choices"
    return ""


def explain_invalid_answer(question: Question, answers: Mapping[str, Any]) -> str:
    """Return why AWX refuses an answer to a question, or ""."""
    name, kind = question["variable"], question["type"]
    if name not in answers:
        return f"'{name}' value missing" if question["required"] else ""
    value = answers[name]
    if kind == "multiplechoice":
        return "" if value in question["choices"] else f"{name}: {value!r} is none of {question['choices']}"
    if isinstance(value, bool) or not isinstance(value, TYPES[kind]):
        return f"{name}: {value!r} is no {TYPES[kind].__name__}"
    size = value if kind == "integer" else len(value)
    if question.get("min") is not None and size < question["min"]:
        return f"{name}: {value!r} is too small"
    if question.get("max") is not None and size > question["max"]:
        return f"{name}: {value!r} is too large"
    return ""


def extra_vars(
    template: Mapping[str, Any], questions: Sequence[Question], answers: Mapping[str, Any]
) -> dict[str, Any]:
    """Return the extra variables of a job that a user launches. Raise ValueError if AWX would refuse the answers.

    Answers have precedence over the questions' defaults, and those over the template's variables.
    """
    wrong = [why for question in questions if (why := explain_invalid_answer(question, answers))]
    strange = set(answers) - {question["variable"] for question in questions}
    if wrong or strange:
        raise ValueError("; ".join([*wrong, *(f"{name} is not asked" for name in sorted(strange))]))
    defaults = {item["variable"]: item["default"] for item in questions if item.get("default") is not None}
    taken = {question["variable"] for question in questions if not explain_invalid_answer(question, defaults)}
    return {**template, **{name: value for name, value in defaults.items() if name in taken}, **answers}


class _Unsafe(yaml.SafeDumper):
    """Mark all strings as unsafe, like AWX, so that Ansible does not take them for templates."""

    def represent_data(self, data: Any) -> yaml.Node:
        return self.represent_scalar("!unsafe", data) if isinstance(data, str) else super().represent_data(data)


def format_extra_vars_file(variables: Mapping[str, Any], template: Mapping[str, Any]) -> str:
    """Return the file of extra variables that a job gets. Only values from the job template may be Jinja templates."""
    return "".join(
        yaml.dump({name: value}, Dumper=yaml.SafeDumper if template.get(name) == value else _Unsafe)
        for name, value in variables.items()
    )
