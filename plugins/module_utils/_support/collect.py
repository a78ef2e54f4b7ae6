# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Collects everything that helps to diagnose a cluster from afar, as files without secrets."""

from __future__ import annotations

import json
import typing as t
from dataclasses import dataclass
from functools import partial

from .._cluster.spec import cert_manager
from .._cluster.spec.names import Names, ordinal_in_name
from .._cluster.state.look import NAMESPACED_KINDS
from .._cluster.state.run_progress import RunProgress
from .._cluster.status import status
from .._common.call import ModuleCall
from .._common.errors import TaskError
from .._common.log import log_ignored_error, suppress
from .._common.tables import UNLIMITED_WIDTH, format_table
from .._common.times import to_unix_time
from .._common.types import Object
from .._common.wording import pluralize
from .._engine.errors import EngineError
from .._kube import masking
from .._kube.answers import get_last_event_time
from .._kube.client import Client
from .._kube.errors import KubeError
from .._page import report
from .._page.document import render_document
from .._page.model import ClusterData
from .._page.operation_data import build_current_operation
from .reading import TolerantClient

_README = """\
Support bundle of KaiwuDB cluster {name} in namespace {namespace}, created {made} by kaiwudb.kubernetes.

{headline}

Begin with report.html, which opens in any browser, also offline.

Anything that looks like a password or key is replaced by {mask} in environment variables, command lines, ConfigMaps
and logs. Secrets are listed with their names and keys, without values. Names of databases, tables, hosts and users
are not masked. Check the files before you give them to others.

"""


@dataclass(frozen=True)
class SupportBundle:
    """The files of a support bundle, and what could not be read for it."""

    files: dict[str, str]  # masked texts by path
    missing: dict[str, str]  # what could not be read -> the reason
    headline: str  # the cluster's state in one line


def collect_support_bundle(
    client: Client,
    names: Names,
    call: ModuleCall,
    *,
    created_at: str,
    time_limit: float,
    log_lines: int,
    inventory: str = "",
    host: str = "",
) -> SupportBundle:
    """Collect a support bundle. Raise KubeError if the API server answers nothing at all.

    Any other failed request is only listed in the result.

    Args:
        time_limit: seconds for all requests together.
        log_lines: the number of lines that are read from the end of each log; 0 means no logs.
        inventory: the argument of `-i` in the commands that the report shows.
        host: the cluster's name in this inventory.
    """
    reader = TolerantClient(client, time_limit)
    cluster_info = _read_status(reader, names, call)
    if not reader.has_answered and reader.first_error:
        raise reader.first_error
    objects = _read_objects(reader, names, cluster_info)
    secrets = _read_secret_names_and_keys(reader, names, objects)
    logs: dict[str, str] = {}
    if log_lines:
        for pod in objects["Pod"]:
            logs |= _read_pod_logs(reader, names.namespace, pod, log_lines)
    mask = masking.Masker(text for secret in reader.secrets for text in masking.list_secret_values_to_mask(secret))

    def format_json(value: t.Any) -> str:
        return json.dumps(value, indent=2, ensure_ascii=False) + "\n"

    missing = {what: mask.mask_text(why) for what, why in reader.missing.items()}
    report_data = mask.mask_data(
        report.build_report(cluster_info, objects, missing, created_at=created_at, names=names, server=client.server)
    )
    progress = RunProgress.from_lease(next(iter(objects["Lease"]), None))
    journal, now = (cluster_info or {}).get("journal"), to_unix_time(created_at) or 0.0
    work = build_current_operation(journal, report_data["nodes"], progress, now=now)
    cluster: ClusterData = {
        "host": host or names.name,
        "seen": created_at,
        "trouble": "",
        "report": report_data,
        "work": mask.mask_data(work),
        "insight": None,
    }
    files = {"report.json": format_json(report_data)}
    try:
        files["report.html"] = render_document(
            {"made": created_at, "live": False, "inventory": inventory, "clusters": [cluster]}
        )
    except KubeError as missing_library:
        missing["report.html"] = str(missing_library)
    if cluster_info:
        masked = mask.mask_data(cluster_info)
        files["status.txt"] = mask.mask_text("\n".join(cluster_info["status"]) + "\n")
        files |= {"status.json": format_json(masked), "journal.json": format_json(masked["journal"])}
        if masked.get("stores"):
            files["engine.json"] = format_json({key: masked[key] for key in ("nodes", "ranges", "jobs", "stores")})
    files |= {f"kubernetes/{kind}.json": format_json(mask.mask_data(items)) for kind, items in objects.items() if items}
    files["kubernetes/Secret.json"] = format_json(secrets)  # only the names of the Secrets and of their keys
    files |= {path: mask.mask_text(text) for path, text in logs.items()}
    index = _README.format(
        name=names.name, namespace=names.namespace, made=created_at, headline=report_data["headline"], mask=masking.MASK
    )
    files = {"README.txt": index + _format_file_index(files, missing), **files}
    return SupportBundle(files, missing, report_data["headline"])


def _read_status(reader: TolerantClient, names: Names, call: ModuleCall) -> dict[str, t.Any] | None:
    """Read the result of kaiwudb_cluster_info as far as possible; None if not even the StatefulSet can be read."""
    requested = {"name": names.name, "namespace": names.namespace}
    try:
        result = status.read_cluster_info(t.cast("Client", reader), requested, call, checks_replicas=True)
    except (TaskError, EngineError, KubeError) as error:
        reader.record_unreadable("status", error)
        return None
    if "StatefulSet" in reader.missing:  # without it the result would say that there is no cluster
        return None
    if result["exists"] and not result["stores"]:
        reader.record_unreadable("state of the database itself", result["msg"])
    return result


# ---- objects


def _read_objects(
    reader: TolerantClient, names: Names, cluster_info: t.Mapping[str, t.Any] | None
) -> dict[str, list[Object]]:
    """Read the cluster's objects by kind, with its events and the Kubernetes nodes of its pods and volumes."""
    objects: dict[str, list[Object]] = {
        kind: reader.list(kind, names.namespace, labels=names.selector)[0] for kind in NAMESPACED_KINDS
    }
    objects["PersistentVolume"] = _read_volumes(reader, names, objects["PersistentVolumeClaim"])
    for kind, name in (("Lease", names.lock), ("NetworkPolicy", names.name)):
        objects[kind] = []
        with suppress(KubeError):  # the reader has noted the reason
            if single := reader.get(kind, name, names.namespace):
                objects[kind] = [single]
    kube_nodes = {pod["spec"].get("nodeName") for pod in objects["Pod"]}
    kube_nodes |= {volume["kubernetes_node"] for volume in (cluster_info or {}).get("volumes", ())}
    all_nodes = reader.list("Node")[0]
    objects["Node"] = [_remove_image_list(node) for node in all_nodes if node["metadata"]["name"] in kube_nodes]
    events = sorted(reader.list("Event", names.namespace)[0], key=get_last_event_time)
    object_names = {item["metadata"]["name"] for items in objects.values() for item in items}
    objects["Event"] = [item for item in events if is_event_about_cluster(item, names, object_names)]
    return objects


def _read_volumes(reader: TolerantClient, names: Names, claims: t.Sequence[Object]) -> list[Object]:
    """Read the volumes with the cluster's labels, and those that a storage class created for its claims."""
    labelled = reader.list("PersistentVolume", labels=names.volume_selector)[0]
    volumes = {item["metadata"]["name"]: item for item in labelled}
    for claim in claims:
        name = claim["spec"].get("volumeName")
        if name and name not in volumes and (volume := reader.get("PersistentVolume", name)):
            volumes[name] = volume
    return list(volumes.values())


def _remove_image_list(node: Object) -> Object:
    return {**node, "status": {key: value for key, value in node.get("status", {}).items() if key != "images"}}


def is_event_about_cluster(event: Object, names: Names, object_names: t.Collection[str]) -> bool:
    """Return whether an event is about one of these objects, or about a former pod or claim of the cluster."""
    name = event["involvedObject"].get("name") or ""
    ordinal = ordinal_in_name(name)
    is_pod_or_claim = ordinal is not None and name in (names.pod_name(ordinal), names.claim_name(ordinal))
    return name in object_names or is_pod_or_claim


def _read_secret_names_and_keys(
    reader: TolerantClient, names: Names, objects: t.Mapping[str, t.Sequence[Object]]
) -> list[Object]:
    """Return the names and keys of the cluster's Secrets and of those that its pods refer to."""
    pod_specs = [item["spec"]["template"]["spec"] for item in objects["StatefulSet"]]
    referenced = {name for pod_spec in pod_specs for name in _list_referenced_secrets(pod_spec)}
    own = {names.app, names.certificates, names.ca, names.users, *cert_manager.cert_manager_secret_names(names)}
    entries: list[Object] = []
    for name in sorted(referenced | own):
        try:
            secret = reader.get("Secret", name, names.namespace)
        except KubeError:  # the reader has noted the reason
            log_ignored_error()
            entries += [{"name": name, "keys": None}] if name in referenced else []
            continue
        if secret:
            entries.append({"name": name, "type": secret.get("type"), "keys": sorted(secret.get("data") or {})})
        elif name in referenced:
            entries.append({"name": name, "exists": False})
    return entries


def _list_referenced_secrets(pod_spec: Object) -> set[str]:
    containers = [*pod_spec.get("initContainers", ()), *pod_spec["containers"]]
    volumes = list(pod_spec.get("volumes") or ())
    volumes += [source for volume in volumes for source in (volume.get("projected") or {}).get("sources") or ()]
    secrets = [item.get("name") for item in pod_spec.get("imagePullSecrets") or ()]
    secrets += [(item.get("secret") or {}).get(key) for item in volumes for key in ("secretName", "name")]
    for container in containers:
        secrets += [(item.get("secretRef") or {}).get("name") for item in container.get("envFrom") or ()]
        sources = [item.get("valueFrom") or {} for item in container.get("env") or ()]
        secrets += [(source.get("secretKeyRef") or {}).get("name") for source in sources]
    return {name for name in secrets if name}


# ---- logs


def _read_pod_logs(reader: TolerantClient, namespace: str, pod: Object, lines: int) -> dict[str, str]:
    """Read the last lines of each container's log, and of its log before the last restart. Return them by path."""
    texts, name = {}, pod["metadata"]["name"]
    for container, previous in _list_available_logs(pod):
        what = f"log of {name}/{container}{' before its restart' if previous else ''}"
        read = partial(reader.logs, namespace, name, container, tail=lines, previous=previous)
        try:
            text = str(reader.send_request(read))
        except KubeError as error:
            reader.record_unreadable(what, error)
            if error.status != 403:  # the kubelet does not answer, and each further request would wait as long
                break
            continue
        if text:
            texts[f"logs/{name}/{container}{'.previous' if previous else ''}.log"] = text
        else:
            reader.record_unreadable(what, "there is none")
    return texts


def _list_available_logs(pod: Object) -> t.Iterator[tuple[str, bool]]:
    """Yield each log that the pod has, as the container's name and whether it is the log before the last restart."""
    for kind in ("initContainerStatuses", "containerStatuses"):
        for item in pod.get("status", {}).get(kind) or ():
            restarted = bool(item.get("restartCount"))
            if restarted or not (item.get("state") or {}).get("waiting"):
                yield item["name"], False
            if restarted:
                yield item["name"], True


# ---- index


def _format_file_index(files: t.Mapping[str, str], missing: t.Mapping[str, str]) -> str:
    """Return a list of the files with their numbers of lines, and of what could not be read."""
    rows = [(path, pluralize(text.count("\n"), "line")) for path, text in sorted(files.items())]
    table = format_table((), rows, max_width=UNLIMITED_WIDTH)
    lines = [f"{pluralize(len(files), 'file')}:", "", *(f"  {line}" for line in table)]
    if missing:
        lines += ["", "Could not be read:", "", *(f"  {what}: {why}" for what, why in missing.items())]
    return "\n".join(lines) + "\n"
