# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The message and the result fields of failures."""

from unittest.mock import ANY

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError, Refusal, TaskError


def test_error_message_has_cause_resulting_state_and_remedy():
    assert TaskError("the pod is gone.", "x").msg == "the pod is gone."
    assert TaskError("the pod is gone", "x", "Run again.").msg == "the pod is gone. Run again."
    refusal = Refusal("the pod is gone.", "x", "Run again.")
    assert str(refusal) == refusal.result()["msg"] == "the pod is gone. Nothing was changed. Run again."
    refusal = Refusal("it is full", "x", untouched="It was not touched.", changed=True)
    assert refusal.msg == "it is full. It was not touched."


def test_advice_is_appended_to_the_remedy():
    refusal = Refusal("it is full", "x")
    for sentence in ("Make room.", "Or wait."):
        refusal.add_remedy(sentence)
    assert refusal.msg == "it is full. Nothing was changed. Make room. Or wait."


def test_every_error_result_has_the_same_fields():
    usual = {"step": None, "node": None, "resumable": True, "remedies": ANY}
    assert TaskError("no", "because").result() == {"msg": "no", "reason": "because", **usual}
    facts = {"step": "upgrade/kw-2", "node": "kw-2", "waited": 3, "resumable": False}
    assert TaskError("no", "because", **facts).result() == {"msg": "no", "reason": "because", **usual, **facts}
    invalid = {"msg": "replicas: too few", "reason": "invalid_option", "option": "replicas", "resumable": False}
    assert InputError("replicas", "too few").result() == usual | invalid


@pytest.mark.parametrize("remedy", ["", "Add a disk, and run again."])
def test_refusal_after_changes_says_once_to_run_again(remedy):
    assert Refusal("the disk is full", "space", remedy, changed=True).msg.count("again") == 1
