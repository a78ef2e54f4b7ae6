# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Replaces the get-pip.py that ansible-test would download. It installs pip with the pip of the tests."""

import subprocess
import sys

wanted = [word for word in sys.argv[1:] if word not in ("--no-setuptools", "--no-wheel")]
subprocess.check_call(["pip", "--python", sys.executable, "install", *wanted])
