# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Lets Python sleep under libfaketime 0.9.10, which fails its way of sleeping with EINVAL."""

import threading
import time

time.sleep = threading.Event().wait
