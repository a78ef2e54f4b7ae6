# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Defines the requested state of a cluster.

An option has the value that the user gives, or else the one that the cluster remembers, or else its default.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field, replace

from ..._common import quantities
from ..._common.errors import InputError
from ..._common.wording import user_option_name
from . import caches
from .allowed_values import escape_environment_variables, parse_option
from .names import Names
from .operation_names import OperationName
from .option_types import OptionTypes
from .options import BY_NAME, OPTIONS, Options, default_options

# The database refuses a smaller store (MinimumStoreSize in kwbase/pkg/base/store_spec.go), and does not start with less
# memory.
_MINIMUMS = {"storage_size": "640Mi", "memory": "256Mi"}

# Options that the database writes into each store when it creates it (start.go, kwbase.start_mode).
_START_MODES = ("single_node", "single_replica")
NEW_CLUSTER_ADVICE = (
    "To change this, create another cluster and restore a backup there (playbooks backup, deploy and restore)"
)

LOCAL_CLASS = "kaiwudb-local"  # the class of local volumes and their claims; it need not exist as a StorageClass


@dataclass(frozen=True)
class Spec(OptionTypes):
    """The requested state of a cluster: the value of every option, and how it was chosen."""

    requested: frozenset[str]  # names of the options that the user gave in this run
    values: Options = field(hash=False)  # every option's value in force
    # Options of a new cluster that were derived from the Kubernetes cluster, with the reasons.
    decided: t.Mapping[str, str] = field(default_factory=dict, hash=False)
    # Operations that the option `defer` leaves to another run, each with the change that the user has asked for.
    deferred: t.Mapping[OperationName, str] = field(default_factory=dict, hash=False)
    warnings: tuple[str, ...] = ()  # about the choice of these values, such as why full volumes cannot grow
    guards_namespace: bool = False  # whether the pod template refuses to start in another namespace

    if not t.TYPE_CHECKING:

        def __getattr__(self, name: str) -> t.Any:
            try:
                return self.__dict__["values"][name]
            except KeyError:
                raise AttributeError(name) from None

    @property
    def names(self) -> Names:
        return Names(self.name, self.namespace, self.cluster_domain)

    @property
    def is_secure(self) -> bool:
        return self.security != "insecure"

    @property
    def is_replicated(self) -> bool:
        """Whether the database keeps several copies of its data."""
        return not (self.single_node or self.single_replica)

    @property
    def upgrades_offline(self) -> bool:
        return self.upgrade_offline or self.upgrade_snapshot

    @property
    def has_sync_script(self) -> bool:
        """Whether the pods keep the settings of option `durability` in force. All values but `fast` share the script."""
        return self.durability not in (None, "fast") and self.engine == "kwdb"

    @property
    def passes_zone_to_pods(self) -> bool:
        """Whether pods are told the zone of their Kubernetes node."""
        return self.locality in ("zone", "node")

    @property
    def has_own_locality(self) -> bool:
        """Whether the user gives the database its locality as an argument."""
        return any(argument.startswith("--locality") for argument in self.extra_args)

    @property
    def scheduler_chooses_zones(self) -> bool:
        """Whether pods are told their zone, but it is known only when the scheduler has placed them."""
        return self.passes_zone_to_pods and self.storage == "dynamic" and not self.single_node

    def with_derived_option(self, option: str, value: t.Any, explanation: str, **dependent_options: t.Any) -> Spec:
        """Return a copy of the spec with an option that the collection chose itself, and the explanation for it."""
        values = {**self.values, option: value, **dependent_options}
        return replace(self, values=values, decided={**self.decided, option: explanation})

    def with_options_in_force(self, names: t.Collection[str], remembered: Options) -> Spec:
        """Return a copy of the spec in which these options count as not given."""
        in_force = resolve_spec({}, remembered).values
        values = {**self.values, **{name: in_force[name] for name in names}}
        return replace(self, values=values, requested=self.requested.difference(names))

    def options_to_record(self) -> dict[str, t.Any]:
        """Return the options to save in the StatefulSet's annotation, so that later runs remember them.

        Left out are empty values, options of a single run, and what the StatefulSet shows anyway, such as the image.
        """
        return {
            option.name: list(value) if isinstance(value, tuple) else value
            for option in OPTIONS
            if option.scope not in ("run", "identity")
            and option.name not in ("image", "replicas")
            and (value := self.values[option.name]) not in (None, (), {}, [])
        }


def resolve_spec(requested: Options, remembered: Options | None, required: t.Collection[str] | None = None) -> Spec:
    """Combine the requested options, those that the cluster remembers, and the defaults into a Spec.

    `remembered` is None for a new cluster. `required` overrides which options a new cluster needs. Raise InputError
    if a required option is missing, or if an option that cannot change has another value.
    """
    values = default_options(requested.get("profile", "production") if remembered is None else "production")
    if remembered and requested.get("durability") == "auto" and remembered.get("durability") != "auto":
        requested = {name: value for name, value in requested.items() if name != "durability"}  # it keeps its mode
    forgotten = set(requested.get("forget", ())).difference(requested)
    if requested.get("single_node"):
        values["replicas"] = 1
    if remembered is None:
        _refuse_missing_required_options(requested, required)
    else:
        for name, value in remembered.items():
            if name in BY_NAME and name not in forgotten:
                # Do not check these two: somebody else may have changed them on the StatefulSet to values that are not
                # allowed here.
                values[name] = value if name in ("replicas", "image") else parse_option(BY_NAME[name], value)
        if "security" in remembered:  # otherwise the recorded options are lost
            _refuse_change_of_fixed_options(requested, values)
    for name in forgotten.intersection(caches.FLAGS):
        # An inventory may forget an option in every run. That must not restart the pods of an earlier release.
        if values[name] == caches.QUARTER and (remembered or {}).get(name) != caches.QUARTER:
            values[name] = caches.AUTO
    # Another spelling of the same quantity, such as 500m for 0.5, must not restart pods.
    changed = {
        name: value
        for name, value in requested.items()
        if BY_NAME[name].kind != "quantity" or not quantities.is_same_quantity(value, (remembered or {}).get(name))
    }
    _refuse_invalid_sizes(
        {**{name: values[name] for name in forgotten}, **requested},
        changed,
        requested.get("storage_limit") or values["storage_limit"],
    )
    ended = {name for name in _list_options_without_meaning(requested, values) if values[name] is not None}
    values.update(dict.fromkeys(ended))
    values.update(changed)
    if remembered and "durability" not in remembered and values["durability"] == "fast":
        values["durability"] = None  # it means the same, and recording it would restart the pods
    if requested.get("env"):
        values["env"] = escape_environment_variables(requested["env"], (remembered or {}).get("env") or {})
    values["storage"] = values["storage"] or "local"
    if values["storage"] == "local" and values["storage_class"] is None:
        values["storage_class"] = LOCAL_CLASS
    return Spec(frozenset(requested) | forgotten | ended, values)


def _list_options_without_meaning(requested: Options, in_force: Options) -> t.Iterator[str]:
    """Yield the options whose earlier value does not stay, because the requested ones take its meaning away."""
    if "cpu" in requested or "memory" in requested:
        yield "resources"  # it would override them
    if requested.get("service_type", in_force["service_type"]) == "ClusterIP":
        yield "sql_node_port"
    if {requested.get("outside"), in_force["outside"]} == {"nodeport", "loadbalancer"}:
        yield "outside_port"  # a node port is not the port of a load balancer


def _refuse_missing_required_options(requested: Options, required: t.Collection[str] | None) -> None:
    for option in OPTIONS:
        if option.name not in requested and (option.required if required is None else option.name in required):
            allowed = f": {', '.join(option.choices)}" if option.choices else ""
            raise InputError(option.name, f"must be given to create a cluster{allowed}")


def _refuse_change_of_fixed_options(requested: Options, values: Options) -> None:
    """Raise InputError if the user gives a new value for an option that cannot change after creation."""
    for option, value in requested.items():
        is_fixed = BY_NAME[option].fixed or (option == "storage_class" and values["storage"] != "dynamic")
        if is_fixed and option not in ("name", "namespace") and value != values[option]:
            current_value = values[option]
            reason = " The database writes into each store how it was created." if option in _START_MODES else ""
            problem = f"cannot change after the cluster is created: it is {current_value!r}, not {value!r}"
            raise InputError(option, f"{problem}. Keep {current_value!r}.{reason} {NEW_CLUSTER_ADVICE}")


def _refuse_invalid_sizes(requested: Options, changed: Options, limit: str | None) -> None:
    """Raise InputError if a changed volume or memory size is too small, or if the volume size exceeds `limit`.

    An unchanged size may be below the minimum, because earlier releases had none.
    """
    for option, minimum in _MINIMUMS.items():
        if option in changed and quantities.parse_quantity(changed[option]) < quantities.parse_quantity(minimum):
            size = changed[option]
            problem = f"{size!r} is too small for a database node (without a unit it means bytes)"
            raise InputError(option, f"{problem}. Use {minimum} or more, such as 16Gi")
    size = requested.get("storage_size")
    if size and limit and quantities.parse_quantity(size) > quantities.parse_quantity(limit):
        problem = f"{size} is more than {user_option_name('storage_limit')} ({limit})"
        raise InputError("storage_size", f"{problem}. Use {limit} or less, or raise the limit")
