# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Divides the cases of a long test between `make test` and the exhaustive tests."""

import random

import pytest


def sample_cases(cases, count):
    """Return the `pytest.param`s. All but a seeded sample of this size are marked as exhaustive."""
    cases = list(cases)
    sample = random.Random(1).sample(range(len(cases)), count)
    return [
        case if number in sample else pytest.param(*case.values, id=case.id, marks=pytest.mark.exhaustive)
        for number, case in enumerate(cases)
    ]
