# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files are imported with Python's caching loader."""

import sys
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import SimpleNamespace

from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import compiled

COMMON = Path(compiled.__file__).parents[1] / "module_utils" / "_common"


def test_module_utils_are_imported_with_the_caching_loader():
    spec = compiled.ModuleUtilsFinder().find_spec(f"{compiled.PACKAGE}_common.errors", [str(COMMON)])
    assert spec is not None and isinstance(spec.loader, SourceFileLoader) and spec.origin == str(COMMON / "errors.py")


def test_other_files_are_left_to_ansibles_loader():
    find = compiled.ModuleUtilsFinder().find_spec
    assert find(f"{compiled.PACKAGE}_common", [str(COMMON.parent)]) is None
    assert find(f"{compiled.PACKAGE}_common.nothing", [str(COMMON)]) is None
    assert find("ansible_collections.kaiwudb.kubernetes.plugins.action.errors", [str(COMMON)]) is None
    assert find("errors", None) is None


def test_caching_finder_comes_first_but_only_during_the_import(monkeypatch):
    before = list(sys.meta_path)
    monkeypatch.setattr(compiled, "import_module", lambda _name: SimpleNamespace(MODULE=sys.meta_path[0]))
    assert isinstance(compiled.import_module_code("kaiwudb_sql"), compiled.ModuleUtilsFinder)
    assert sys.meta_path == before
