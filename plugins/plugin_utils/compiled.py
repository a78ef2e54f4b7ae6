# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Imports the modules' code for the action plugins with Python's own loader, which caches compiled files.

Ansible's loader compiles every file of a collection again in each process. For a hundred files, that takes a tenth of
the time of a play with one ping.
"""

from __future__ import annotations

import gc
import os
import sys
import typing as t
from importlib import import_module
from importlib.abc import MetaPathFinder
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_file_location

if t.TYPE_CHECKING:
    from ..module_utils._modules.module import Module

PACKAGE = "ansible_collections.kaiwudb.kubernetes.plugins.module_utils."


def import_module_code(name: str) -> Module:
    """Import C(module_utils/_modules/NAME.py) with Python's caching loader, and return its C(MODULE)."""
    finder = ModuleUtilsFinder()
    sys.meta_path.insert(0, finder)
    try:
        imported: Module = import_module(f"{PACKAGE}_modules.{name}").MODULE
    finally:
        sys.meta_path.remove(finder)
    # Exclude the imported code from garbage collection. Otherwise each forked worker would visit it, and so copy the
    # memory that it shares.
    gc.freeze()
    return imported


class ModuleUtilsFinder(MetaPathFinder):
    """Finds the files of module_utils. Ansible's loader imports packages and everything else."""

    def find_spec(self, fullname: str, path: t.Sequence[str] | None, target: t.Any = None) -> ModuleSpec | None:
        if fullname.startswith(PACKAGE):
            for directory in path or ():
                file = os.path.join(directory, f"{fullname.rpartition('.')[2]}.py")
                if os.path.isfile(file):
                    return spec_from_file_location(fullname, file)
        return None
