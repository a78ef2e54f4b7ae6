# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the adoption of a cluster that somebody else created. Its pods keep running. Pure.

First, all objects get the labels by which the collection finds them. Then the StatefulSet is created again without touching its
pods, because its selector cannot be changed. It keeps the pod template, and its annotations have the options that were read from
it. All further steps are the same as for any other cluster.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.errors import Reason, Refusal
from ..._common.types import Object
from ..._common.wording import pluralize, user_option_name
from ..._engine import start_command
from ..._engine.errors import EngineError
from ..spec import certificates, diff, manifests
from ..spec.names import ADOPTED, FORMER, NAMESPACE, OPTIONS, ordinal_in_name
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.adopt import ForeignCluster
from ..state.look import index_volumes_by_generated_name
from ..state.observed import Observed
from ..state.pods import is_pod_ready
from ..state.volumes import claim_template_size
from .adopted_options import (
    Adoption,
    build_collection_pod_labels,
    find_services_that_would_lose_pods,
    find_user_annotations,
)
from .step import AdoptionPatch, AdoptStep, Changes, LabelStep, ObjectStep, Step
from .step_kinds import Kind
from .volumes import resize

OPERATION = OperationName.ADOPT


def build_adopted_statefulset(spec: Spec, found_cluster: ForeignCluster) -> dict[str, t.Any]:
    """Return the StatefulSet that replaces the existing one. Its rollout is held, so that no pod restarts."""
    existing, names = found_cluster.statefulset, found_cluster.names
    manifest = resize.build_recreated_statefulset(existing, str(claim_template_size(existing)), "")
    annotations = {
        **find_user_annotations(existing),
        OPTIONS: manifests.format_options_annotation(spec),
        FORMER: str(existing["status"].get("updateRevision")),
    }
    manifest["metadata"].update(labels={**manifest["metadata"]["labels"], **names.labels}, annotations=annotations)
    manifest["spec"]["template"]["metadata"]["labels"] = _build_pod_labels(spec, found_cluster)
    claim = manifest["spec"]["volumeClaimTemplates"][0]
    claim_labels = {**(claim["metadata"].get("labels") or {}), **names.labels}
    claim = {"metadata": {"name": claim["metadata"]["name"], "labels": claim_labels}, "spec": claim["spec"]}
    selector = {"matchLabels": names.pod_selector}
    manifest["spec"].update(selector=selector, podManagementPolicy="Parallel", volumeClaimTemplates=[claim])
    manifest["spec"].pop("persistentVolumeClaimRetentionPolicy", None)  # option `volumes` decides that instead
    return manifest


def _build_pod_labels(spec: Spec, found_cluster: ForeignCluster) -> dict[str, str]:
    """Return the pods' present labels, which other selectors may use, together with the labels of the collection."""
    return {**found_cluster.pod_labels, **(spec.pod_labels or {}), **build_collection_pod_labels(found_cluster)}


def _build_adoption_patches(spec: Spec, found_cluster: ForeignCluster) -> list[tuple[Object, Object]]:
    """Return each object that the adoption must change, together with the fields to set on it.

    Pods are included only if a Service needs their new label. Their other labels must stay for now, because the old
    StatefulSet still selects them by these.
    """
    names = found_cluster.names
    label_patch: Object = {"metadata": {"labels": names.labels}}
    patches = [(claim, label_patch) for claim in found_cluster.claims.values()]
    if spec.storage == "local":
        volume_patch = {
            "metadata": {"labels": {**names.labels, NAMESPACE: names.namespace}},
            "spec": {"persistentVolumeReclaimPolicy": "Retain"},
        }
        patches += [(volume, volume_patch) for volume in (found_cluster.volumes or {}).values()]
    services = found_cluster.find_objects_selecting_pods("Service")
    own_objects = [
        *map(services.get, (names.name, names.public, names.ui, names.outside)),
        found_cluster.objects["ServiceAccount"].get(names.name),
    ]
    patches += [(item, label_patch) for item in own_objects if item is not None]
    if budget := found_cluster.objects["PodDisruptionBudget"].get(names.budget):
        # The API server only allows one of these two fields.
        patches.append((budget, {**label_patch, "spec": {"minAvailable": None, "maxUnavailable": 1}}))
    if affected_services := find_services_that_would_lose_pods(found_cluster):
        patches += [(pod, {"metadata": {"labels": {ADOPTED: names.name}}}) for pod in found_cluster.pods.values()]
        patches += [(item, {"spec": {"selector": {ADOPTED: names.name}}}) for item in affected_services.values()]
    return patches


def predict_state_after_adoption(observed: Observed, spec: Spec, found_cluster: ForeignCluster) -> Observed:
    """Return the state that the cluster will have after the adoption, so that later steps can be planned now."""
    objects: dict[str, dict[str, Object]] = {kind: dict(items) for kind, items in observed.objects.items()}
    for item, body in _build_adoption_patches(spec, found_cluster):
        if item["kind"] != "Pod":
            name = item["metadata"]["name"]
            objects[item["kind"]][name] = diff.merge_overrides(objects[item["kind"]].get(name, item), body)
    objects["PersistentVolume"] = index_volumes_by_generated_name(
        objects["PersistentVolume"].values(), found_cluster.names
    )
    labels = {"metadata": {"labels": _build_pod_labels(spec, found_cluster)}}
    objects["Pod"] = {name: diff.merge_overrides(pod, labels) for name, pod in found_cluster.pods.items()}
    manifest = build_adopted_statefulset(spec, found_cluster)
    status = {"updateRevision": found_cluster.statefulset["status"].get("updateRevision")}
    objects["StatefulSet"] = {found_cluster.names.name: {**manifest, "status": status}}
    return replace(observed, names=found_cluster.names, objects=objects, sql_port=spec.sql_port, strays={})


def plan_adoption(spec: Spec, found_cluster: ForeignCluster, changes: Changes) -> list[Step]:
    """Return the steps that label the objects, delete other disruption budgets, and replace the StatefulSet."""
    name, pods = found_cluster.names.name, pluralize(len(found_cluster.pods), "pod")
    patches = [
        AdoptionPatch(item["kind"], item["metadata"]["name"], diff.build_merge_patch(body, item))
        for item, body in _build_adoption_patches(spec, found_cluster)
        if diff.find_differences(body, item)
    ]
    steps: list[Step] = []
    if patches:
        kinds = [patch.kind for patch in patches]
        summary = ", ".join(f"{kind} \u00d7{kinds.count(kind)}" for kind in dict.fromkeys(kinds))
        title = f"the collection finds them by their labels: {summary}"
        steps.append(LabelStep(Kind.LABEL, name, title=title, operation=OPERATION, patches=tuple(patches)))
    for budget, item in found_cluster.find_objects_selecting_pods("PodDisruptionBudget").items():
        if budget != found_cluster.names.budget and not found_cluster.protects_other_pods(item):
            title = f"{found_cluster.names.budget} replaces it, because a pod with two budgets cannot be evicted"
            uid = item["metadata"]["uid"]
            steps.append(
                ObjectStep(Kind.DELETE, f"PodDisruptionBudget/{budget}", title=title, operation=OPERATION, uid=uid)
            )
            changes[f"PodDisruptionBudget/{budget}"] = ("present", None)
    title = f"the StatefulSet is created again for {pods}, which keep running"
    statefulset = build_adopted_statefulset(spec, found_cluster)
    former_selector = found_cluster.statefulset["spec"]["selector"].get("matchLabels")
    changes[f"StatefulSet/{name} selector"] = (former_selector, found_cluster.names.pod_selector)
    return [*steps, AdoptStep(Kind.ADOPT, name, title=title, operation=OPERATION, statefulset=statefulset)]


def warn_of_shared_budgets(found_cluster: ForeignCluster) -> list[str]:
    return [
        f"PodDisruptionBudget {name} stays, because it also protects other pods. Take the database's pods out of its "
        "selector: a pod with two budgets cannot be evicted."
        for name, budget in found_cluster.find_objects_selecting_pods("PodDisruptionBudget").items()
        if found_cluster.protects_other_pods(budget)
    ]


def describe_found_cluster(found_cluster: ForeignCluster) -> list[str]:
    """Describe the cluster for the user, with one line each for its StatefulSet, Services, claims and so on."""
    names, container = found_cluster.names, found_cluster.find_database_container
    services = [
        f"{name} ({_format_service_ports(item)})"
        for name, item in found_cluster.find_objects_selecting_pods("Service").items()
    ]
    volumes = {claim: item["metadata"]["name"] for claim, item in (found_cluster.volumes or {}).items()}
    command = start_command.parse_start_command(container)
    rows = {
        "StatefulSet": [f"{names.name}, {pluralize(len(found_cluster.pods), 'pod')} of {container['image']}"],
        "Services": services,
        "claims": [
            f"{claim} on {volumes.get(claim) or item['spec'].get('volumeName')}"
            for claim, item in found_cluster.claims.items()
        ],
        "budget": list(found_cluster.find_objects_selecting_pods("PodDisruptionBudget")),
        "ports": [f"{item.get('name', 'no name')} {item['containerPort']}" for item in container.get("ports") or ()],
        "started with": [f"--{name} {value}".rstrip() for name, value in (command.flags if command else ())],
        "resources": [f"{kind} {amounts}" for kind, amounts in (container.get("resources") or {}).items()],
    }
    return [f"{kind:<13}{', '.join(texts) or 'none'}" for kind, texts in rows.items()]


def _format_service_ports(service: Object) -> str:
    """Return the type of the Service and its ports, such as `NodePort, 26257 at node port 30257`."""
    spec = service["spec"]
    ports = ", ".join(
        f"{item['port']}" + (f" at node port {item['nodePort']}" if item.get("nodePort") else "")
        for item in spec.get("ports") or ()
    )
    return f"{'headless' if spec.get('clusterIP') == 'None' else spec.get('type', 'ClusterIP')}, {ports}"


def refuse_unadoptable_cluster(found_cluster: ForeignCluster, adoption: Adoption) -> None:
    """Raise Refusal if the cluster's certificates are missing, or if its objects prevent the adoption."""
    names = found_cluster.names
    if adoption.options["security"] != "insecure" and not adoption.options.get("certificates_secret"):
        raise Refusal(
            f"{names.name} is secure, but no Secret that its pods mount "
            f"({', '.join(found_cluster.secrets) or 'none'}) has all of {', '.join(certificates.FILES)}",
            Reason.CERTIFICATES_MISSING,
            f"Create a Secret with the present certificates in namespace {names.namespace}, and set "
            f"{user_option_name('certificates_secret')} to its name.",
            resumable=False,
        )
    _refuse_adoption_obstacles(names.name, adoption.obstacles)


def refuse_unready_cluster(observed: Observed) -> None:
    """Raise Refusal if a pod prevents the adoption, and EngineError if no database node answers."""
    if observed.nodes is None:
        explanation = (
            f"no node of {observed.names.name} answers: {observed.engine_silence}. Correct this first. If the "
            f"database's program is not at the usual path, set {user_option_name('binary')} to its path"
        )
        raise EngineError("unreachable", explanation)
    _refuse_adoption_obstacles(observed.names.name, list(_describe_pods_that_prevent_adoption(observed)))


def _refuse_adoption_obstacles(cluster_name: str, obstacles: list[str]) -> None:
    if obstacles:
        numbered_obstacles = " ".join(f"({number}) {text.rstrip('.')}." for number, text in enumerate(obstacles, 1))
        explanation = f"{cluster_name} cannot be taken over in its present state: {numbered_obstacles}"
        raise Refusal(explanation, Reason.NOT_ADOPTABLE, obstacles=obstacles, resumable=False)


def _describe_pods_that_prevent_adoption(observed: Observed) -> t.Iterator[str]:
    """Yield a message for each pod that is not ready, has an old template, or has no known database node."""
    newest_revision = observed.statefulset_or_raise["status"]["updateRevision"]
    addresses = sorted(str(node.address) for node in observed.nodes or () if node.is_live)
    for pod in observed.expected_pods():
        live_pod = observed.pods.get(pod)
        if live_pod is None or not is_pod_ready(live_pod):
            yield f"pod {pod} is not ready. Correct this first"
        elif live_pod["metadata"]["labels"].get("controller-revision-hash") != newest_revision:
            yield f"pod {pod} does not have the newest template. Wait until the rollout ends"
        elif observed.database_node_of(pod) is None:
            desired = observed.names.pod_address(ordinal_in_name(pod) or 0, observed.sql_port)
            yield (
                f"no node has the address {desired}; there are {', '.join(addresses)}. Start {pod} with "
                f"--advertise-addr={desired}, or correct {user_option_name('cluster_domain')}"
            )
