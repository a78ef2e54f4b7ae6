# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Names the operations: the changes of a cluster that steps belong to, and that the journal records. Pure."""

from __future__ import annotations

from ..._common.types import StrEnum


class OperationName(StrEnum):
    """The name of an operation. A journal holds it as text, because another release may have written other names."""

    NONE = ""  # of a step that every run may do
    # Those that option `operations` can allow.
    CREATE = "create"
    INITIALIZE = "initialize"
    RECONFIGURE = "reconfigure"
    SCALE_OUT = "scale_out"
    SCALE_IN = "scale_in"
    UPGRADE = "upgrade"
    FINALIZE = "finalize"
    REMOVE = "remove"
    # Those that the user asks for with a state, or with a module of their own.
    START = "start"
    STOP = "stop"
    ADOPT = "adopt"
    DECOMMISSION = "decommission"
    RECOMMISSION = "recommission"
    REPLACE_NODE = "replace_node"
    MAINTAIN_NODE = "maintain_node"


def parse_operation_name(text: str, fallback: OperationName) -> OperationName:
    """Parse the name of an operation from the journal. Return `fallback` if it is empty or unknown."""
    return next((name for name in OperationName if name and name == text), fallback)
