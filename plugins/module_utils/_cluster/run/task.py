# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The base class for what a module does with one cluster."""

from __future__ import annotations

import typing as t

from ..._common.errors import TaskError
from ..._kube.client import Client
from ..context.context import Context
from ..plan.plan import Plan
from ..plan.step import Step
from ..spec.names import Names
from ..spec.spec import Spec
from ..state.observed import Observed

Result = dict[str, t.Any]
Options = t.Mapping[str, t.Any]  # options that were given, in the form of the options table


class Task:
    """What one module does with a cluster. Subclasses define the plan; most of them keep the other defaults."""

    requested: Options  # the options that the user has given
    # Options that must be given if there is no cluster; None: as for a new cluster.
    required_options: t.Collection[str] | None = ()
    may_create = False  # whether the cluster may be missing
    is_removal = False  # whether the cluster is removed, with its journal and lock
    keeps_lock = False  # whether the lock stays when the cluster is removed
    writes_journal = True  # whether the operation is written into the journal
    accepts_stopped = False  # whether it can work on a stopped cluster
    continues_rollback = False  # whether it continues a rollback for which an earlier run had no time
    grows_volumes = False  # whether it enlarges volumes that are nearly full
    returns_differences = False  # whether check mode returns `differences`

    def __init__(self, requested: Options) -> None:
        self.requested = requested

    @property
    def names(self) -> Names:
        """The names of the cluster's objects."""
        return Names(
            self.requested["name"], self.requested["namespace"], self.requested.get("cluster_domain", "cluster.local")
        )

    def options_in_force(self, observed: Observed) -> dict[str, t.Any] | None:
        """Return the cluster's current options, which the requested ones override; None if there is no cluster."""
        return observed.options_in_force

    def fill_in_automatic_options(self, _client: Client, spec: Spec, _observed: Observed) -> Spec:
        """Return the spec, with automatically chosen values for options that the user has not set."""
        return spec

    def plan(self, ctx: Context, *, is_first: bool) -> Plan:
        """Return the plan for the cluster as it was last read.

        Raise TaskError if the change is not allowed. `is_first` says that this is the first plan of the run. Only then
        check for missing rights, and for objects of the same name that belong to somebody else.
        """
        raise NotImplementedError

    def on_failure(self, ctx: Context, step: Step, error: TaskError) -> None:
        """Handle the failure of a step: reset temporary changes, and add advice to the error."""

    def add_own_return_values(self, ctx: Context, result: Result) -> Result:
        """Return the run's result, with this task's own return values added."""
        return result
