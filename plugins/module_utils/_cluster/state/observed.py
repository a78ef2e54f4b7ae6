# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The observed state of the cluster: its Kubernetes objects, and its database nodes, which belong to pods by their addresses.

Pure.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field, replace
from datetime import datetime, timezone

from ..._common import stored_format
from ..._common.errors import Reason, TaskError
from ..._common.identity_secrets import ENDINGS, fingerprint
from ..._common.types import Object
from ..._engine.parse import NodeRow
from ..._engine.profiles import START_SINGLE_REPLICA
from ..._kube.errors import KubeError
from ..._kube.masking import restore_env_secrets
from ..._kube.secrets import decode_secret
from ..spec.names import MADE_FOR, OPTIONS, STOPPED, Names, annotations_of, ordinal_in_name
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from . import store_identity
from .journal import Journal
from .pause import find_who_paused
from .pods import find_database_container, is_pod_ready, may_database_be_running
from .rebuild import Phase, Rebuild
from .snapshot import Snapshot
from .volumes import kube_node_of, ordinals_of


@dataclass(frozen=True)
class Observed:
    """The state of the cluster at one time, from the API server and from the database."""

    names: Names
    namespace: Object | None
    # Kind -> name -> object, only with the cluster's labels. Local volumes have the names that the collection gives
    # them.
    objects: t.Mapping[str, t.Mapping[str, Object]]
    journal: Journal
    sql_port: int = 26257
    nodes: tuple[NodeRow, ...] | None = None  # the rows of `node status --decommission`; None if no node answered
    engine_silence: str = ""  # why no node answered
    served_id: str = ""  # the cluster id of the database that has answered; "" if it is not known
    emptied: frozenset[str] = frozenset()  # pods that run without their data; only looked for while no node answers
    # Pod -> node id that it reports itself, if several rows have its address.
    ids: t.Mapping[str, int] = field(default_factory=dict)
    strays: t.Mapping[str, Object] = field(default_factory=dict)  # pods with our names but without the cluster's labels
    # Why PersistentVolumes could not be read, although the cluster may not need any.
    volumes_denied: KubeError | None = None
    secret_denied: bool = False  # whether the applications' Secret may not be read; it then counts as missing
    schedule_denied: bool = False  # whether CronJobs may not be read
    operator_missing: bool = False  # whether this Kubernetes cluster lacks the Prometheus Operator
    cert_manager_missing: bool = False  # whether it lacks cert-manager
    # Kubernetes nodes of pods that do not serve; None for a node that does not exist.
    kube_nodes: t.Mapping[str, Object | None] = field(default_factory=dict)
    # Texts in the Secret with the user's own certificates.
    provided: t.Mapping[str, str] = field(default_factory=dict, repr=False)
    unreadable: t.Mapping[str, str] = field(default_factory=dict)  # entries of that Secret that are no texts, and why
    at: datetime = field(default_factory=lambda: datetime.now(timezone.utc), compare=False)  # time of the observation

    def with_names_of(self, spec: Spec) -> Observed:
        """Return a copy with the domain and port of the spec, which were not known at the first look."""
        return replace(self, names=spec.names, sql_port=spec.sql_port)

    def with_replaced_objects(self, **by_kind: t.Mapping[str, Object]) -> Observed:
        """Return the observed state with the objects of these kinds replaced."""
        return replace(self, objects={**self.objects, **by_kind})

    @property
    def statefulset(self) -> Object | None:
        return self.objects["StatefulSet"].get(self.names.name)

    @property
    def has_no_cluster(self) -> bool:
        """Whether there is no cluster: no StatefulSet, no pods, and no journal of an initialised cluster."""
        return not (self.statefulset or self.pods or self.journal.initialized)

    @property
    def statefulset_or_raise(self) -> Object:
        """The StatefulSet. Raises TaskError if somebody has deleted it since the plan was made."""
        if self.statefulset is None:
            cause = f"StatefulSet {self.names.name} was deleted during this run"
            raise TaskError(cause, Reason.STATEFULSET_MISSING, "To recreate it, run the playbook again.")
        return self.statefulset

    def decoded_secret_data(self, name: str) -> dict[str, str]:
        """Return the decoded entries of one of the cluster's Secrets; an empty dictionary if it does not exist."""
        return decode_secret(self.objects["Secret"].get(name))

    @property
    def identity_fingerprint(self) -> str:
        """The fingerprint of the cluster's certificates and passwords; "" if it has none, or they may not be read."""
        return fingerprint({ending: self.decoded_secret_data(f"{self.names.name}-{ending}") for ending in ENDINGS})

    @property
    def rebuild(self) -> Rebuild | None:
        """The state of an unfinished rebuild."""
        rebuild = Rebuild.from_configmap(self.objects["ConfigMap"].get(self.names.rebuild))
        return rebuild if rebuild and rebuild.phase is not Phase.DONE else None

    @property
    def snapshot(self) -> Snapshot | None:
        """The snapshot of all stores from before an upgrade."""
        return Snapshot.from_journal(self.journal.snapshot)

    @property
    def pods(self) -> t.Mapping[str, Object]:
        return self.objects["Pod"]

    @property
    def ready_pods(self) -> list[str]:
        """The names of the ready pods, in the order of their ordinals."""
        names = [name for name, pod in self.pods.items() if is_pod_ready(pod)]
        return sorted(names, key=lambda name: ordinal_in_name(name) or 0)

    @property
    def unready_pods(self) -> list[str]:
        """The names of the expected pods that are missing or not ready."""
        return [name for name in self.expected_pods() if name not in self.pods or not is_pod_ready(self.pods[name])]

    @property
    def claims(self) -> t.Mapping[str, Object]:
        return self.objects["PersistentVolumeClaim"]

    @property
    def volumes(self) -> t.Mapping[str, Object]:
        """The cluster's local volumes, by the names that the collection gives them. Those of a storage class are left out."""
        return self.objects["PersistentVolume"]

    def claim(self, ordinal: int) -> Object | None:
        """Return the claim of the pod with this ordinal; None if it does not exist."""
        return self.claims.get(self.names.claim_name(ordinal))

    def volume(self, ordinal: int) -> Object | None:
        """Return the local volume of the pod with this ordinal; None if it has none, or one from a storage class."""
        return self.volumes.get(self.names.volume_name(ordinal))

    def volume_name(self, ordinal: int) -> str:
        """Return the real name of this ordinal's local volume. A volume that was created by hand keeps its name.

        If there is no such volume, return the name that it would get.
        """
        volume = self.volume(ordinal)
        return str(volume["metadata"]["name"]) if volume else self.names.volume_name(ordinal)

    @property
    def replicas(self) -> int:
        """The number of replicas in the StatefulSet, or before the cluster was stopped; 0 if there is no StatefulSet."""
        count = int(self.statefulset["spec"]["replicas"]) if self.statefulset else 0
        return count or int(self._stop_annotation.get("replicas") or 0)

    @property
    def _stop_annotation(self) -> dict[str, t.Any]:
        """The time and user of the stop, and the replicas before it; empty while the StatefulSet has replicas."""
        if self.statefulset is None or self.statefulset["spec"]["replicas"]:
            return {}
        return stored_format.parse_json_dict(annotations_of(self.statefulset).get(STOPPED))

    @property
    def stopped_since(self) -> str:
        """The time and user of the stop; "" if the cluster runs, or if another operation stops it for a moment."""
        note = {} if self.journal.switching else self._stop_annotation
        return f"{note.get('since')} by {note.get('who')}" if note else ""

    @property
    def image(self) -> str | None:
        """The image that the pods should run, as it was requested; None without a StatefulSet."""
        return self.image_before_policy_rewrite(self.statefulset["spec"]["template"]) if self.statefulset else None

    def image_before_policy_rewrite(self, pod: Object) -> str:
        """Return the database's image in a pod or template, as it was requested before an admission policy changed it."""
        image = str(find_database_container(pod)["image"])
        return str(self.journal.rewritten.get(image, image))

    @property
    def options_in_force(self) -> dict[str, t.Any] | None:
        """The cluster's current options; None if unknown. During a scale in, `replicas` is its target."""
        if self.statefulset is None:
            return self._options_from_pods_and_journal
        return {**self.stored_options, "image": self.image, "replicas": self._replicas_after_scale_in or self.replicas}

    @property
    def _replicas_after_scale_in(self) -> int | None:
        """The target of an unfinished scale in; None if there is none, or if its entry in the journal is invalid."""
        leaving = [ordinal_in_name(pod) or 0 for pod in self.journal.leaving_pods if pod in self.expected_pods()]
        target = self.journal.leaving.get("replicas")
        return target if leaving and isinstance(target, int) and 0 < target <= min(leaving) else None

    @property
    def _options_from_pods_and_journal(self) -> dict[str, t.Any] | None:
        """The options of a cluster whose StatefulSet was deleted; None if they are not known."""
        pods = [pod for name, pod in sorted(self.pods.items()) if ordinal_in_name(name) is not None]
        if "security" not in self.journal.options:
            return None
        if not pods:
            return self._options_from_journal
        count = 1 if self.journal.options.get("single_node") else max(3, max(ordinals_of(self.pods)) + 1)
        return {
            **self._journal_options_with_secrets(pods[0]),
            "image": self.image_before_policy_rewrite(pods[0]),
            "replicas": count,
        }

    @property
    def _options_from_journal(self) -> dict[str, t.Any] | None:
        """The options of the last operation, without secrets; None for a cluster that is new or being removed."""
        last = self.journal.last_operation
        if not (self.journal.initialized and last.image and last.replicas) or last.name == OperationName.REMOVE:
            return None
        return {**restore_env_secrets(self.journal.options, {}), "image": last.image, "replicas": last.replicas}

    def _journal_options_with_secrets(self, pod: Object) -> dict[str, t.Any]:
        """Return the options in the journal, with its masked secrets restored from this pod's environment variables."""
        env = find_database_container(pod).get("env") or ()
        variables = {item["name"]: item["value"] for item in env if "value" in item}
        return restore_env_secrets(self.journal.options, variables)

    @property
    def stored_options(self) -> dict[str, t.Any]:
        """The options in the StatefulSet's annotation, else those in the journal; empty without a StatefulSet."""
        if self.statefulset is None:
            return {}
        options = stored_format.parse_json_dict(annotations_of(self.statefulset).get(OPTIONS))
        return options or self._journal_options_with_secrets(self.statefulset["spec"]["template"])

    @property
    def keeps_single_copy(self) -> bool:
        """Whether several nodes keep only one copy of all data, according to the nodes or to the options."""
        start_modes = {node.start_mode for node in self.nodes or ()}
        return START_SINGLE_REPLICA in start_modes or bool(self.stored_options.get("single_replica"))

    @property
    def owns_namespace(self) -> bool:
        """Whether the namespace was created for this cluster, and is deleted with it."""
        return annotations_of(self.namespace).get(MADE_FOR) == self.names.name

    @property
    def paused_by(self) -> str:
        """Who paused the cluster, and when; "" if it is not paused."""
        return find_who_paused(self.statefulset)

    @property
    def options_of_unfinished_removal(self) -> dict[str, t.Any]:
        """The options of a cluster whose removal has begun; empty for other clusters."""
        operation = self.journal.operation
        return dict(operation.options) if operation.name == OperationName.REMOVE else {}

    @property
    def options_from_claims(self) -> dict[str, t.Any]:
        """The option `storage=dynamic` if the claims of a removed cluster have volumes of a storage class; else {}."""
        bound_volumes = {claim["spec"].get("volumeName") for claim in self.claims.values()} - {None, ""}
        local_volumes = set(map(self.volume_name, ordinals_of(self.claims)))
        return {"storage": "dynamic"} if bound_volumes - local_volumes else {}

    @property
    def cluster_id(self) -> str | None:
        """The database's cluster id, from the journal or from a claim or volume."""
        identities = map(store_identity.identity_from_annotations, (*self.claims.values(), *self.volumes.values()))
        return self.journal.cluster_id or next((identity.cluster_id for identity in identities if identity), None)

    @property
    def initialized(self) -> bool:
        """Whether the cluster was ever initialised. A ready pod proves it, but a pod that is not ready proves nothing."""
        return bool(self.journal.initialized or self.cluster_id or self.nodes or self.ready_pods)

    @property
    def is_silent(self) -> bool:
        """Whether the cluster has a database, but none of its nodes has answered."""
        return self.initialized and self.nodes is None

    def expected_pods(self) -> list[str]:
        """Return the names of the pods that the cluster should have, or had before it was stopped."""
        return [self.names.pod_name(ordinal) for ordinal in range(self.replicas)]

    def all_database_nodes_of(self, pod: str) -> list[NodeRow]:
        """Return the database nodes with exactly the pod's address, also those that ran there earlier."""
        if (ordinal := ordinal_in_name(pod)) is None:
            return []
        address = self.names.pod_address(ordinal, self.sql_port)
        return [node for node in self.nodes or () if node.address == address]

    def database_node_of(self, pod: str) -> NodeRow | None:
        """Return the database node of a pod; None if it has none.

        If several nodes have the pod's address, this is the one that the pod itself reports, else the live one, else
        the newest.
        """
        rows = self.all_database_nodes_of(pod)
        own_rows = [row for row in rows if row.id == self.ids.get(pod)]
        return max(own_rows or rows, key=lambda row: (bool(row.is_live), row.id), default=None)

    def pod_of_database_node(self, node: NodeRow) -> str:
        """Return the pod of a database node; "" if it has none."""
        return next((pod for pod in self.expected_pods() if self.database_node_of(pod) == node), "")

    def kube_node_of(self, pod: str) -> str | None:
        """Return the Kubernetes node on which a pod runs, else that of its local volume; None if neither is known."""
        live_pod = self.pods.get(pod)
        ordinal = ordinal_in_name(pod)
        volume = self.volume(ordinal) if ordinal is not None else None
        return (live_pod or {}).get("spec", {}).get("nodeName") or kube_node_of(volume)

    def kube_node_addresses(self) -> list[str]:
        """Return the addresses of the Kubernetes nodes that run the pods. NodePorts can be reached there."""
        return sorted({address for pod in self.pods.values() if (address := pod.get("status", {}).get("hostIP"))})

    def member_nodes(self) -> list[NodeRow]:
        """Return the database nodes that belong to the cluster now.

        The database also lists nodes that left long ago. So a decommissioning node counts only if it has a pod, and if
        this pod is ready or the node is live:

        1. On a dead Kubernetes node, a pod stays in the state Terminating for ever, so the pod alone proves nothing.
        2. A node that has left still counts as live for some seconds, so without a pod this proves nothing, either.

        If such a node still has replicas, the ranges show it, because the node is not among the live ones.
        """
        nodes_and_readiness = [(self.database_node_of(name), is_pod_ready(pod)) for name, pod in self.pods.items()]
        running = [row for row, is_ready in nodes_and_readiness if row and (is_ready or row.is_live)]
        return [row for row in self.nodes or () if not row.is_decommissioning or row in running]

    def live_nodes(self) -> list[NodeRow]:
        """Return the members that are live and not leaving."""
        return [row for row in self.member_nodes() if row.is_up and not row.is_decommissioning]

    def is_serving(self, pod: str) -> bool:
        """Return whether the pod is ready and its database node is live. Each can be true without the other."""
        live_pod = self.pods.get(pod)
        node = self.database_node_of(pod)
        return live_pod is not None and is_pod_ready(live_pod) and node is not None and node.is_up

    def is_certainly_down(self, pod: str) -> bool:
        """Return whether the pod can be stopped without a loss, because its database does not serve.

        A ready pod serves. For one that is not ready, the database must also count the node as dead, or not know it:
        its kubelet may be silent, or a probe may fail, while the database serves. If no database node answers, only a
        stopped container is proof. Before the first `init`, not being ready is enough.
        """
        live_pod = self.pods.get(pod)
        if live_pod is None or is_pod_ready(live_pod):
            return live_pod is None
        if self.nodes is None:
            return not self.initialized or not may_database_be_running(live_pod)
        row = self.database_node_of(pod)
        return row is None or not row.is_live


def are_all_pods_serving(observed: Observed) -> bool:
    """Return whether all expected pods serve. Before the initialisation, return whether they are ready."""
    if not observed.initialized:
        return not observed.unready_pods
    return all(map(observed.is_serving, observed.expected_pods()))


def ordinals_to_add(spec: Spec, observed: Observed) -> range:
    """Return the ordinals of the pods that are requested but do not exist yet."""
    return range(observed.replicas, spec.replicas)
