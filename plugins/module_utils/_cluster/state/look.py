# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads the cluster's objects, with one request for each kind, and asks the database for its state."""

from __future__ import annotations

import re
import typing as t
from dataclasses import replace
from datetime import datetime, timezone
from types import MappingProxyType

from ..._common.log import log_ignored_error, suppress
from ..._common.types import Object
from ..._engine.engine import Engine
from ..._engine.errors import EngineError
from ..._engine.parse import Row
from ..._kube.client import Client
from ..._kube.errors import KubeError, fallback_if_forbidden
from ..._kube.secrets import decode_secret, explain_undecodable_values
from ..spec import cert_manager
from ..spec.monitoring import MONITORS
from ..spec.names import Names, ordinal_in_name
from ..spec.operation_names import OperationName
from . import ranges, stuck_ranges, transfers, zones
from .engine_health import EngineHealth, Job, Store
from .journal import Journal
from .observed import Observed
from .ownership import is_own
from .ranges import Constraint, Range

# Kinds that are listed by the cluster's labels in its namespace. PersistentVolumes are cluster-scoped and listed
# separately. Secrets are read by name, because an account that may list Secrets may read all of them. Only secure
# clusters have a NetworkPolicy, so others do not request it.
NAMESPACED_KINDS = (
    "StatefulSet",
    "Service",
    "PodDisruptionBudget",
    "ServiceAccount",
    "ConfigMap",
    "Pod",
    "PersistentVolumeClaim",
)

ALL_KINDS = (
    *NAMESPACED_KINDS,
    *MONITORS,
    *cert_manager.KINDS,
    "Secret",
    "NetworkPolicy",
    "CronJob",
    "PersistentVolume",
)

_STORES_QUERY = (
    "SELECT node_id, store_id, capacity, available, used, logical_bytes, "
    "metrics->>'capacity.tsdb_used' AS series, bytes_per_replica->>'PMax' AS largest, "
    "metrics->>'raftlog.behind' AS behind, metrics->>'queue.raftsnapshot.pending' AS waiting, "
    "metrics->>'replicas.reserved' AS incoming FROM {}.kv_store_status"
)
MOST_MEASURED_RANGES = 2000  # the database asks for the size of each range separately


def read_cluster_objects(
    client: Client,
    names: Names,
    requested: t.Mapping[str, t.Any] = MappingProxyType({}),
    *,
    needs_volumes: bool | None = True,
    needs_schedule: bool = False,
) -> Observed:
    """Read the cluster's objects from the API server. Raise KubeError if a request fails.

    Args:
        requested: the requested options. Objects that only these need are read, too.
        needs_volumes: False skips PersistentVolumes. Otherwise a missing right to list them is an error if the cluster
            has local storage; with True also if there is no cluster yet.
        needs_schedule: whether the user asks for a backup schedule, or for its end.
    """
    namespace = fallback_if_forbidden(lambda: client.get("Namespace", names.namespace), {})
    objects: dict[str, dict[str, Object]] = {kind: {} for kind in ALL_KINDS}
    if namespace is not None:
        for kind in NAMESPACED_KINDS:
            labels = names.pod_selector if kind == "Pod" else names.selector
            objects[kind] = _index_own_objects_by_name(client.list(kind, names.namespace, labels=labels)[0], names)
    journal = Journal.from_configmap(objects["ConfigMap"].get(names.journal))
    if journal.recreate and names.name not in objects["StatefulSet"]:
        # A run was killed while it recreated the StatefulSet. It counts as existing, and the step template creates it.
        objects["StatefulSet"][names.name] = {**journal.recreate, "status": {"observedGeneration": -1}}
    observed = Observed(names, namespace, objects, journal, requested.get("sql_port") or 26257)
    if namespace is not None:
        # An insecure cluster may have kept passwords. They only matter if users change, or for its removal.
        needs_passwords = requested.get("users") or OperationName.REMOVE in requested.get("operations", ())
        observed = _read_and_add_secrets(client, observed, names.app, *([names.users] if needs_passwords else ()))
    options = observed.options_in_force or observed.options_of_unfinished_removal
    if needs_volumes is not False:
        try:
            items = client.list("PersistentVolume", labels=names.volume_selector)[0]
            volumes = index_volumes_by_generated_name([item for item in items if is_own(names, item)], names)
            observed = observed.with_replaced_objects(PersistentVolume=volumes)
        except KubeError as error:
            storage = "local" if needs_volumes else ""
            if options:
                storage = options.get("storage", "local")
            if error.status != 403 or storage == "local":
                raise
            observed = replace(observed, volumes_denied=error)
    # A pod whose labels were edited is in no list, but its name is taken, so the controller cannot create it again.
    labels = {**names.labels, **names.pod_selector}
    strays = {
        name: pod
        for name in observed.expected_pods()
        if name not in observed.pods
        and (pod := client.get("Pod", name, names.namespace))
        and not labels.items() <= (pod["metadata"].get("labels") or {}).items()
    }
    observed = replace(observed, strays=strays)
    # A removal that keeps the data also keeps the Secret with the users' passwords.
    if not options and (observed.volumes or observed.claims):
        # In a namespace that does not exist yet, a refusal says nothing about later rights. `missing_rights` checks
        # these.
        observed = replace(_read_and_add_secrets(client, observed, names.users), secret_denied=observed.secret_denied)
    # If the requested options name no Secret, the one in the options in force is read.
    option_sets = (requested, options)
    securities = {each.get("security") or "insecure" for each in option_sets} - {"insecure"}
    # On the way to insecure, the options change before the certificates are deleted.
    if securities or (journal.switching and journal.switching.get("kind") != "full_stop"):
        provided = [each.get("certificates_secret") for each in option_sets if each.get("security") == "provided"]
        observed = _read_and_add_security_objects(client, observed, next(filter(None, provided), ""))
    if "cert_manager" in securities:
        observed = read_and_add_cert_manager_objects(client, observed)
    if needs_schedule or options.get("backup_schedule"):
        observed = _read_and_add_backup_schedule(client, observed)
    # These kinds are read only for a cluster with monitoring, to save requests.
    if "pod_monitor" in [each.get("monitoring") for each in option_sets] or names.dashboard in objects["ConfigMap"]:
        monitors = _list_custom_resources_if_installed(client, names, MONITORS)
        observed = replace(observed.with_replaced_objects(**monitors or {}), operator_missing=monitors is None)
    if not observed.initialized:  # no pod serves yet, so the reason is not looked for on their Kubernetes nodes
        return observed
    return replace(observed, kube_nodes=_read_kube_nodes_of_unready_pods(client, observed))


def list_objects_if_allowed(
    client: Client, kind: str, namespace: str | None = None, **selectors: t.Mapping[str, str]
) -> t.Sequence[Object] | None:
    """Return the objects of a kind; None if this account may not list them.

    `selectors` can be `labels` and `fields`.
    """
    return fallback_if_forbidden(lambda: client.list(kind, namespace, **selectors)[0], None)


def _read_and_add_secrets(client: Client, observed: Observed, *secret_names: str) -> Observed:
    """Return the observed state with these Secrets of the cluster, or with `secret_denied` if they may not be read."""
    names = observed.names
    secrets = fallback_if_forbidden(
        lambda: [client.get("Secret", name, names.namespace) for name in secret_names], None
    )
    if secrets is None:
        return replace(observed, secret_denied=True)
    return observed.with_replaced_objects(
        Secret={**observed.objects["Secret"], **_index_own_objects_by_name(secrets, names)}
    )


def _read_and_add_security_objects(client: Client, observed: Observed, provided: str) -> Observed:
    """Return the observed state with the Secrets and the NetworkPolicy of a secure cluster.

    `provided` is the name of the Secret with the user's own certificates; "" for none.
    """
    names = observed.names
    observed = _read_and_add_secrets(client, observed, names.certificates, names.ca, names.users)
    users_secret = client.get("Secret", provided, names.namespace) if provided and not observed.secret_denied else None
    policy = client.get("NetworkPolicy", names.name, names.namespace)
    observed = observed.with_replaced_objects(NetworkPolicy=_index_own_objects_by_name([policy], names))
    return replace(observed, provided=decode_secret(users_secret), unreadable=explain_undecodable_values(users_secret))


def _read_and_add_backup_schedule(client: Client, observed: Observed) -> Observed:
    """Return the observed state with the CronJob that makes backups, and the Secret that its pods read.

    If CronJobs may not be read, only `schedule_denied` is set.
    """
    names = observed.names
    jobs = fallback_if_forbidden(lambda: [client.get("CronJob", names.scheduled_backups, names.namespace)], None)
    if jobs is None:
        return replace(observed, schedule_denied=True)
    observed = observed.with_replaced_objects(CronJob=_index_own_objects_by_name(jobs, names))
    return _read_and_add_secrets(client, observed, names.scheduled_backups)


def read_and_add_cert_manager_objects(client: Client, observed: Observed) -> Observed:
    """Return the observed state with cert-manager's objects and certificates, or with `cert_manager_missing`."""
    objects = _list_custom_resources_if_installed(client, observed.names, cert_manager.KINDS)
    if objects is None:
        return replace(observed, cert_manager_missing=True)
    secret_names = cert_manager.cert_manager_secret_names(observed.names)
    observed = _read_and_add_secrets(client, observed.with_replaced_objects(**objects), *secret_names)
    return replace(observed, at=datetime.now(timezone.utc))


def _list_custom_resources_if_installed(
    client: Client, names: Names, kinds: t.Iterable[str]
) -> dict[str, dict[str, Object]] | None:
    """Return the cluster's custom resources of these kinds; None if their definitions (CRDs) are not installed."""
    try:
        return {
            kind: _index_own_objects_by_name(client.list(kind, names.namespace, labels=names.selector)[0], names)
            for kind in kinds
        }
    except KubeError as error:
        if error.status != 404:
            raise
        log_ignored_error()
        return None


def _read_kube_nodes_of_unready_pods(client: Client, observed: Observed) -> dict[str, Object | None]:
    """Return the Kubernetes nodes of pods that are not ready, by name; None for a node that does not exist.

    If nodes may not be read, the result is empty.
    """
    kube_nodes = filter(None, map(observed.kube_node_of, observed.unready_pods))
    return fallback_if_forbidden(lambda: {name: client.get("Node", name) for name in kube_nodes}, {})


def _index_own_objects_by_name(items: t.Iterable[Object | None], names: Names) -> dict[str, Object]:
    """Return the existing objects that belong to the cluster, by name."""
    return {obj["metadata"]["name"]: obj for obj in items if obj and is_own(names, obj)}


def index_volumes_by_generated_name(volumes: t.Iterable[Object], names: Names) -> dict[str, Object]:
    """Return the volumes, each by the name that the collection would give the volume of its pod.

    Volumes that were created by hand have other names, whose numbers may differ from the ordinals of their pods.
    """
    by_name = {}
    for volume in volumes:
        claim = str((volume["spec"].get("claimRef") or {}).get("name"))
        ordinal = ordinal_in_name(claim) or 0
        is_for_pod = claim == names.claim_name(ordinal)
        by_name[names.volume_name(ordinal) if is_for_pod else volume["metadata"]["name"]] = volume
    return by_name


def read_database_nodes(engine: Engine, observed: Observed) -> Observed:
    """Read the list of database nodes, and return the observed state with it.

    If no node answers, `nodes` is None in it, and `engine_silence` says why. Only ready pods are queried, because
    before `init` the database accepts SQL connections but never answers.
    """
    if not observed.ready_pods:
        return replace(observed, nodes=None, engine_silence="no pod is ready")
    try:
        answered = replace(observed, nodes=tuple(engine.read_node_status(pods=observed.ready_pods)), engine_silence="")
    except EngineError as error:
        return replace(observed, nodes=None, engine_silence=str(error))
    ids = {}
    for pod in observed.ready_pods:
        if len(answered.all_database_nodes_of(pod)) > 1:
            # If the pod does not answer, `Observed.database_node_of` chooses one of the rows.
            with suppress(EngineError):
                ids[pod] = engine.read_node_id(pod)
    return replace(answered, ids=ids)


def read_store_capacities(engine: Engine) -> tuple[Store, ...]:
    """Read the size and free space that each store last reported. Raise EngineError if SQL does not answer."""
    return tuple(map(_parse_store, engine.run_queries(_STORES_QUERY.format(engine.profile.virtual_schema))[0]))


def _parse_store(row: Row) -> Store:
    sizes = ("node_id", "capacity", "available", "used", "logical_bytes", "series", "largest")
    return Store(*(_parse_integer(row.get(column)) for column in (*sizes, "behind", "waiting", "incoming")))


def _parse_integer(cell: str | None) -> int:
    return int(float(cell or 0))


def read_engine_health(engine: Engine, observed: Observed) -> EngineHealth | None:
    """Read the state of ranges, jobs and stores; return None if SQL does not answer."""
    schema = engine.profile.virtual_schema
    names = ", ".join(f"'{name}'" for name in (*stuck_ranges.SETTINGS, *transfers.RATE_SETTINGS))
    try:
        zone_rows, range_rows, jobs, stores, setting_rows = engine.run_queries(
            "SELECT target, range_name, database_name, table_name, index_name, partition_name, raw_config_sql "  # noqa: S608 - our own words
            f"FROM {schema}.zones",
            f"SELECT range_id, start_pretty, database_name, table_name, index_name, replicas FROM {schema}.ranges_no_leases",  # noqa: S608
            f"SELECT job_id, job_type, user_name FROM {schema}.jobs WHERE status IN ('running', 'pending', 'reverting')",  # noqa: S608
            _STORES_QUERY.format(schema),
            f"SELECT variable, value FROM {schema}.cluster_settings WHERE variable IN ({names})",  # noqa: S608
        )
    except EngineError:
        log_ignored_error()
        return None
    settings = {row["variable"] or "": row["value"] or "" for row in setting_rows}
    rates = {name: settings.pop(name) for name in transfers.RATE_SETTINGS if name in settings}
    series = _read_time_series_ranges(engine) if stuck_ranges.find_settings_that_block_copying(settings) else {}
    partitions = _read_table_partitions(engine) if zones.has_partition_replica_counts(zone_rows) else []
    replicas_for = zones.build_desired_replicas_lookup(zone_rows, partitions)
    # Ranges list the ids of stores, which may differ from those of nodes.
    node_of_store = {_parse_integer(row["store_id"]): _parse_integer(row["node_id"]) for row in stores}

    def parse_range(row: Row) -> Range:
        store_ids = map(int, re.findall(r"\d+", row["replicas"] or ""))
        name = ".".join(filter(None, (row["database_name"], row["table_name"])))
        nodes = frozenset(node_of_store.get(store, store) for store in store_ids)
        range_id = _parse_integer(row["range_id"])
        return Range(range_id, name, nodes, replicas_for(row), range_id in series, series.get(range_id, ()))

    def parse_zone_constraints(zone: Row) -> list[Constraint]:
        count = zones.parse_zone_field(zone, "num_replicas") or replicas_for({**zone, "start_pretty": "/Table"})
        return ranges.parse_constraints(zone["target"] or "a zone", zone["raw_config_sql"] or "", count)

    return EngineHealth(
        tuple(map(parse_range, range_rows)),
        tuple(Job(row["job_id"] or "", row["job_type"] or "", row.get("user_name") or "") for row in jobs),
        tuple(map(_parse_store, stores)),
        tuple(item for zone in zone_rows for item in parse_zone_constraints(zone)),
        settings,
        snapshot_rates=rates,
        new_replicas=_count_new_replicas(engine) if any(_parse_store(row).incoming_snapshots for row in stores) else 0,
    )


def _count_new_replicas(engine: Engine) -> int:
    """Return how many ranges are getting a new replica; 0 if this release does not list that."""
    table = f"{engine.profile.virtual_schema}.ranges_no_leases"
    with suppress(EngineError):
        return len(engine.run_query(f"SELECT range_id FROM {table} WHERE array_length(learner_replicas, 1) > 0"))  # noqa: S608
    return 0


def read_range_sizes(engine: Engine, health: EngineHealth) -> dict[int, int]:
    """Return the bytes of each range by its id; {} if all are small. If asking would take long, each has the mean size."""
    if transfers.find_largest_range_bytes(health.stores) < transfers.LARGE_BYTES:
        return {}
    if len(health.ranges) <= MOST_MEASURED_RANGES:
        with suppress(EngineError):
            rows = engine.run_query(f"SELECT range_id, range_size FROM {engine.profile.virtual_schema}.ranges")  # noqa: S608
            return {_parse_integer(row["range_id"]): _parse_integer(row["range_size"]) for row in rows}
    replicas = sum(len(item.replicas) for item in health.ranges)
    mean = sum(store.logical for store in health.stores) // max(1, replicas)
    return {item.id: mean for item in health.ranges}


def _read_time_series_ranges(engine: Engine) -> dict[int, tuple[str, ...]]:
    """Return the ids of the time series ranges, each with the tables in it if there is more than one.

    The result is empty for a release without time series.
    """
    schema = engine.profile.virtual_schema
    try:
        rows, tables = engine.run_queries(
            f"SELECT range_id, start_pretty, end_pretty FROM {schema}.ranges_no_leases WHERE range_type = 'TS_RANGE'",  # noqa: S608
            f"SELECT table_id, database_name, name FROM {schema}.tables WHERE database_name IS NOT NULL",  # noqa: S608
        )
    except EngineError:  # a release without time series may lack these columns
        log_ignored_error()
        return {}
    names = {_parse_integer(row["table_id"]): f"{row['database_name']}.{row['name']}" for row in tables}
    bounds = {_parse_integer(row["range_id"]): (row["start_pretty"] or "", row["end_pretty"] or "") for row in rows}
    return {range_id: stuck_ranges.list_tables_sharing_range(*keys, names) for range_id, keys in bounds.items()}


def _read_table_partitions(engine: Engine) -> list[Row]:
    """Return the partitions of all databases; none if this release does not list them."""
    with suppress(EngineError):
        query = f'SELECT table_id, name, hash_value FROM "".{engine.profile.virtual_schema}.partitions'  # noqa: S608
        return engine.run_queries(query)[0]
    return []
