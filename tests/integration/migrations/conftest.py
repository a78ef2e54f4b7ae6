# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""One node for the tests of migrations."""

import pytest

from tests.integration.backup.conftest import start_cluster


@pytest.fixture(scope="module")
def node(kwbase, tmp_path_factory):
    yield from start_cluster(kwbase, tmp_path_factory.mktemp("node"), 1)
