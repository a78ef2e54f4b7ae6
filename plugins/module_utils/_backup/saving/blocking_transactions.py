# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells the user when a backup waits for somebody's transaction."""

from __future__ import annotations

import threading
import typing as t
from contextlib import contextmanager

from ..._common.errors import TaskError
from ..._common.log import suppress
from ..._sql.objects.change import quote_literal
from ..._sql.open_transactions import read_open_transactions
from ..reconnecting_session import APPLICATION_NAME, OpenSession, RetryingSession

PATIENCE = 20  # seconds


@contextmanager
def report_blocking_transactions(open_session: OpenSession, say: t.Callable[[str], None]) -> t.Iterator[None]:
    """During the block, name the transactions that hold locks while a statement of the backup does not end."""
    ended = threading.Event()
    slow_statements = (
        f"SELECT 1 FROM kwdb_internal.cluster_queries WHERE application_name = {quote_literal(APPLICATION_NAME)}"
        f" AND start < now()::TIMESTAMP - INTERVAL '{PATIENCE / 2}s'"
    )

    def watch() -> None:
        while not ended.wait(PATIENCE):
            with suppress(TaskError), RetryingSession(open_session, stop=ended) as session:
                if session.run_sql(slow_statements):
                    for transaction in read_open_transactions(session.run_sql, PATIENCE):
                        say(f"the backup seems to wait: {transaction.describe()}")

    threading.Thread(target=watch, daemon=True).start()
    try:
        yield
    finally:
        ended.set()
