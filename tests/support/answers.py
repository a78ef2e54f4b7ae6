# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Answers that a test gives a fake in advance."""


def take_next_answer(answers):
    """Return the first answer, or raise it if it is an error. It is removed from the list unless it is the last."""
    answer = answers.pop(0) if len(answers) > 1 else answers[0]
    if isinstance(answer, Exception):
        raise answer
    return answer
