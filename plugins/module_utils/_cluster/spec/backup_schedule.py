# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Renders the CronJob for scheduled backups, and the objects that its pods need. Pure.

The pods have no access to the Kubernetes API. They only connect to the database, with a mounted certificate, and to the
bucket. Their result is in the pod's status, where `status` reads it.
"""

from __future__ import annotations

import base64
import json
import typing as t

from ..._common import identity_secrets
from ..._common.errors import InputError
from ..._common.unquoted_texts import refuse_unquoted_number
from ..._kube import secrets
from . import certificates, cron, helper_pods
from .allowed_values import parse_option
from .names import COMPONENT, EXCERPT, IDENTITY, MANAGED_BY, MANAGER, PROGRAM, Manifest, Names, drop_empty_fields
from .options import Option, Options
from .spec import Spec

CONTAINER, IMAGE = "backup", "docker.io/library/python:3.13"
SETTINGS, CA_FILE = "settings.json", "s3-ca.crt"
JOURNAL_VOLUME = "journal"  # from which a scheduled backup reads the findings about replicas
# The options of M(kaiwudb.kubernetes.kaiwudb_backup) for scheduled backups, and the kind of each value. The options for
# a bucket are not listed. They are texts.
OPTIONS = {
    "location": "str",
    "databases": "strings",
    "tables": "strings",
    "passwords": "bool",
    "key": "str",
    "reread": "bool",
    "keep": "int",
    "keep_for": "str",
    "max_age": "str",
    "parallel": "int",
    "env": "texts",
}
_REFUSED = ("name", "namespace", "as_of")

# Libraries in the image are preferred to those in the archives, because they may be faster. /tmp is a volume.
START_SCRIPT = """\
import glob, shutil, sys
for archive in glob.glob("/program/*/*.tar.xz"):
    shutil.unpack_archive(archive, "/tmp/program")
sys.path.append("/tmp/program")
from kaiwudb_backup._backup import scheduled
code = scheduled.main()
scheduled.end_meshes()
sys.exit(code)
"""
_MAX_RESOURCES = {"requests": {"cpu": "100m", "memory": "256Mi"}, "limits": {"cpu": "2", "memory": "1Gi"}}
# The most seconds for a backup, unless the next one is due later than that. The next backup continues an interrupted
# one. Without a limit, a sidecar container that never ends would block all later backups.
_MIN_DEADLINE = 6 * 3600


def parse_backup_options(given: Options, s3_arguments: t.Collection[str]) -> dict[str, t.Any]:
    """Check and convert the options of scheduled backups. Raise InputError for an option that is not allowed."""
    allowed = {*OPTIONS, *s3_arguments}
    options_given = {}
    for name, value in given.items():
        if name not in allowed:
            problem = "is not for scheduled backups" if name in _REFUSED else "is not an option of kaiwudb_backup"
            raise InputError("backup_options", f"{name} {problem}. Choose from {', '.join(sorted(allowed))}")
        if value not in (None, []) and str(value).strip():
            if name == "key":  # the messages of parse_option repeat the value
                options_given[name] = refuse_unquoted_number("backup_key", value).strip()
            elif name in OPTIONS:
                options_given[name] = parse_option(Option(f"backup_{name}", OPTIONS[name], ()), value)
            else:  # YAML changes a key that consists of digits
                options_given[name] = refuse_unquoted_number(name, value).strip()
    return options_given


def list_required_program_archives(spec: Spec) -> tuple[str, ...]:
    """Return the names of the code archives that backup pods need: the program, and for a bucket the S3 libraries."""
    return ("program",) if spec.backup_claim else ("program", "s3")


def build_backup_objects(spec: Spec) -> list[Manifest]:
    """Return all objects for scheduled backups except the program; [] if there is no schedule."""
    if not spec.backup_schedule:
        return []
    name, cloud_role = spec.names.scheduled_backups, spec.backup_account_annotations
    return [
        spec.names.build_manifest("ServiceAccount", name, annotations=cloud_role, automountServiceAccountToken=False),
        *([build_settings_secret(spec, name, spec.backup_options)] if spec.backup_options is not None else []),
        _build_cronjob(spec),
    ]


def build_cronjob_annotations(spec: Spec, version: str, identity: str) -> dict[str, str | None]:
    """Return the CronJob's annotations: the program's version, the identity's fingerprint, the size of a partial backup.

    None removes an annotation. If this run does not set `backup_options`, the size is left out.
    """
    annotations = {PROGRAM: version, IDENTITY: identity or None}
    if spec.backup_options is None:
        return annotations
    counts = {key: len(spec.backup_options[key]) for key in ("databases", "tables") if spec.backup_options.get(key)}
    return {**annotations, EXCERPT: json.dumps(counts) if counts else None}


def mount_identity(cronjob: Manifest, cluster_name: str) -> None:
    """Add the Secrets of the cluster's identity to the pods of the CronJob. No cluster has all of them."""
    pod = cronjob["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    for ending in identity_secrets.ENDINGS:
        name = f"identity-{ending}"
        secret = {"secretName": f"{cluster_name}-{ending}", "defaultMode": 0o400, "optional": True}
        pod["volumes"].append({"name": name, "secret": secret})
        mount = {"name": name, "mountPath": f"{identity_secrets.MOUNT_PATH}/{ending}"}
        pod["containers"][0]["volumeMounts"].append(mount)


def build_program_configmap(names: Names, name: str, piece: bytes, owner: t.Mapping[str, t.Any]) -> Manifest:
    """Return the ConfigMap with one part of the backup program. It is deleted together with its owner.

    It is large, so it lacks the labels by which every run lists the cluster's ConfigMaps.
    """
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {
            "name": name,
            "namespace": names.namespace,
            "labels": {MANAGED_BY: MANAGER, COMPONENT: "backup"},
            "ownerReferences": [owner],
        },
        "binaryData": {f"{name.removeprefix(owner['name'] + '-')}.tar.xz": base64.b64encode(piece).decode()},
    }


def build_settings_secret(spec: Spec, name: str, given: Options, **more_settings: str) -> Manifest:
    """Return the Secret with the options of backup pods or workers, because some of them are secret."""
    cluster_facts = {
        "name": spec.name,
        "namespace": spec.namespace,
        "port": spec.sql_port,
        "domain": spec.cluster_domain,
        "secure": spec.is_secure,
        "claim": spec.backup_claim,
    }
    options_without_ca = {option: value for option, value in given.items() if option != "s3_ca"}
    settings = json.dumps(cluster_facts | more_settings | {"options": options_without_ca}, sort_keys=True)
    texts = drop_empty_fields(**{SETTINGS: settings, CA_FILE: str(given.get("s3_ca") or "")})
    return spec.names.build_manifest("Secret", name, data=secrets.encode_secret(texts))


def _build_cronjob(spec: Spec) -> Manifest:
    names, schedule = spec.names, cron.parse_schedule(spec.backup_schedule or "", f"{spec.namespace}/{spec.name}")
    pod = _build_backup_pod_template(spec)
    metadata = {"labels": pod["metadata"]["labels"]}
    deadline = max(_MIN_DEADLINE, int(cron.longest_interval_seconds(schedule.fields)))
    # A retry continues the interrupted backup.
    job = {"backoffLimit": 2, "activeDeadlineSeconds": deadline, "template": pod}
    body = {
        "schedule": schedule.fields,
        "timeZone": schedule.zone,
        "concurrencyPolicy": "Forbid",
        # Keep the last jobs, because the status reads the results from their pods.
        "successfulJobsHistoryLimit": 1,
        "failedJobsHistoryLimit": 1,
        "jobTemplate": {"metadata": metadata, "spec": job},
    }
    return names.build_manifest("CronJob", names.scheduled_backups, spec=body)


def _build_backup_resources(spec: Spec) -> Manifest:
    if spec.backup_resources is not None:
        return dict(spec.backup_resources)
    resources = helper_pods.cap_resources_at_database_values(spec, _MAX_RESOURCES)
    return {**resources, "requests": {**_MAX_RESOURCES["requests"], **resources.get("requests", {})}}


def build_program_pod_template(spec: Spec, owner_name: str, container_name: str) -> Manifest:
    """Return the template of a pod that runs the program, with the Secret and the ConfigMaps of its owner."""
    names = spec.names
    volumes: dict[str, tuple[str, Manifest]] = {
        "settings": ("/settings", {"secret": {"secretName": owner_name, "defaultMode": 0o400}}),
        "temporary": ("/tmp", {"emptyDir": {}}),  # noqa: S108 - inside the pod
    }
    for name in list_required_program_archives(spec):
        first, *others = names.program_configmap_names(name, owner_name)
        sources = [
            {"configMap": {"name": first}},
            *({"configMap": {"name": other, "optional": True}} for other in others),
        ]
        volumes[name] = f"/program/{name}", {"projected": {"sources": sources}}
    if spec.is_secure:
        files = [certificates.CA, f"{certificates.ROOT}.crt", f"{certificates.ROOT}.key"]
        items = [{"key": name, "path": name} for name in files]
        secret = {"secretName": names.certificates, "defaultMode": 0o400, "items": items}
        volumes["certificates"] = "/certificates", {"secret": secret}
    if spec.backup_claim:
        volumes["backups"] = "/backups", {"persistentVolumeClaim": {"claimName": spec.backup_claim}}
    container = {
        "name": container_name,
        "image": spec.backup_image or IMAGE,
        "command": ["python3", "-c", START_SCRIPT],
        "env": [*helper_pods.list_proxy_env_variables(spec), {"name": "HOME", "value": "/tmp"}],  # noqa: S108
        "volumeMounts": [{"name": name, "mountPath": path} for name, (path, _volume) in volumes.items()],
        "resources": _build_backup_resources(spec),
    }
    pod_volumes = [{"name": name, **volume} for name, (_path, volume) in volumes.items()]
    template = helper_pods.build_helper_pod_template(spec, container, volumes=pod_volumes, foreign_image=True)
    return {**template, "spec": {**template["spec"], **helper_pods.build_node_placement_fields(spec)}}


def _build_backup_pod_template(spec: Spec) -> Manifest:
    names = spec.names
    template = build_program_pod_template(spec, names.scheduled_backups, CONTAINER)
    template["spec"]["volumes"].append({"name": JOURNAL_VOLUME, "configMap": {"name": names.journal, "optional": True}})
    template["spec"]["containers"][0]["volumeMounts"].append({"name": JOURNAL_VOLUME, "mountPath": "/journal"})
    # This topology key makes all Linux nodes one place. So two backups never run at the same time, even if the user has
    # started one.
    affinity_term = {"labelSelector": {"matchLabels": names.backup_selector}, "topologyKey": "kubernetes.io/os"}
    anti_affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [affinity_term]}}
    pod = {
        **template["spec"],
        "serviceAccountName": names.scheduled_backups,
        "affinity": {**template["spec"]["affinity"], **anti_affinity},
    }
    return {**template, "spec": pod}
