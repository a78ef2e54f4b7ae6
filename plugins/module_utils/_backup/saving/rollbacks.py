# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells whether the stores may have been replaced by older ones, whose ranges look as if nobody had written to them.

Every upgrade with a snapshot and every rollback ends by switching off the read-only mode. The row of that setting has
the time.
"""

from __future__ import annotations

from ..._common.times import to_unix_time
from ..._engine.profiles import READ_ONLY_SETTING
from ..reconnecting_session import RetryingSession

_OPENED = f"""SELECT "lastUpdated"::STRING AS moment FROM system.settings WHERE name = '{READ_ONLY_SETTING}' AND value = 'false'"""


def may_have_rolled_back_since(session: RetryingSession, seconds: float) -> bool:
    return any((to_unix_time(row["moment"]) or seconds) >= seconds for row in session.run_sql(_OPENED))
