# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Options and fixtures for the fault tests."""

from __future__ import annotations

import pytest

from tests.support.kind import kindlab


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the options --every K and --start N."""
    parser.addoption("--every", type=int, default=1, metavar="K", help="take each K-th point of the kill matrix only")
    parser.addoption(
        "--start", type=int, default=1, metavar="N", help="begin to kill at the N-th request of each operation"
    )


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "quick: the part of the fault matrices for continuous integration")


@pytest.fixture(scope="session")
def kind_cluster() -> None:
    """Skip the test if there is no cluster for it."""
    why = kindlab.explain_unusable_cluster()
    if why:
        pytest.skip(why)
