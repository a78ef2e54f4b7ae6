# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ansible's usual output, but with each failure as one sentence."""

from __future__ import annotations

DOCUMENTATION = r"""
name: plain
type: stdout
short_description: Ansible's usual output, with each failure printed once
version_added: 1.1.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - The callback P(ansible.builtin.default#callback) prints a failure twice, as a sentence and in the JSON of the whole result. For failures of this collection
    this callback only prints the sentence. With C(-v) it also prints the result.
extends_documentation_fragment:
  - default_callback
  - result_format_callback
requirements:
  - Set it as C(stdout_callback) in C(ansible.cfg), or in the environment variable E(ANSIBLE_STDOUT_CALLBACK).
"""

import typing as t

from ansible.plugins.callback.default import CallbackModule as Default

from ..plugin_utils import short_failures


class CallbackModule(Default):  # type: ignore[misc]  # Ansible ships no types
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = f"{short_failures.COLLECTION}plain"

    def v2_runner_on_failed(self, result: t.Any, ignore_errors: bool = False) -> None:
        short_failures.print_failure(self, result, ignore_errors)
