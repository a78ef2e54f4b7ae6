# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Imports third-party libraries only when they are needed, because some are slow to import."""

from __future__ import annotations

import importlib
import sys
from typing import Any

from . import errors
from .errors import KubeError

INSTALL_HINT = "install it for the Python that runs this module: pip install 'kubernetes>=28.1,!=36.0.0'"


def import_library(name: str, hint: str = INSTALL_HINT) -> Any:
    """Import a library. If it is missing, raise KubeError with reason LibraryMissing and `hint`.

    The default hint is to install kubernetes, which depends on all other libraries that are needed here.
    """
    try:
        return importlib.import_module(name)
    except ImportError as error:
        missing = (error.name or name).partition(".")[0]
        text = f"the Python library {missing} is missing in {sys.executable}; {hint}"
        raise KubeError(0, errors.LIBRARY, text) from None
