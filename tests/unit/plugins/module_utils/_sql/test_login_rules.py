# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The block of logins during a rollback."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.login_rules import add_block, remove_block


@pytest.mark.parametrize("rules", ["", "host all all all reject", "# ours\nhostssl all all all cert-password\n"])
def test_rules_of_the_user_outlive_a_repeated_block(rules):
    assert remove_block(add_block(add_block(rules))) == remove_block(rules) == rules
