# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Option backup_schedule: its CronJob, Secret and pods, the checks of its options and of its pods against a LimitRange or
quota, the first backup, drift, missing rights, and removal.
"""

import io
import json
import re
import subprocess
import sys
import tarfile
import time

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import packing, scheduled
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.bucket import S3_ARGS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import backup_schedule as schedule_plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.objects import plan_objects
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import ScheduleStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import allowed_values, diff
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.backup_schedule import (
    OPTIONS,
    START_SCRIPT,
    build_backup_objects,
    parse_backup_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import EXCERPT, PROGRAM
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import backup_schedule
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.wording import OPTION_VARIABLES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import secrets
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import (
    ClusterTask,
    RemovalTask,
    SleepTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.schedule_options import (
    prepare_options_for_backup_pods,
)

from tests.support.cluster.factories import NAMES, live, spec, spec_for
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import KW, context, failure, lose_lock, refused, run_once
from tests.support.typed import NONSENSE

BUCKET = {"location": "s3://backups/kaiwudb", "s3_access_key": "who", "s3_secret_key": "s3cret", "keep_for": "14d"}
SCHEDULE = {"backup_schedule": "daily 02:30 Asia/Shanghai", "backup_options": BUCKET}


@pytest.fixture
def world(world, monkeypatch):
    monkeypatch.setattr(backup_schedule.packing, "build_archive", lambda name, max_pieces: [name.encode()])
    monkeypatch.setattr(packing, "hash_collection_code", lambda: "v1")
    return world


def deploy_with_schedule(world, options=None, **how):
    """Run playbook deploy with a backup schedule. `options` has its other options."""
    return run_once(world, options=prepare_options_for_backup_pods({**SCHEDULE, **(options or {})}), **how)


@pytest.fixture
def scheduled_world(world):
    """Return a cluster that has a backup schedule."""
    deploy_with_schedule(world)
    return world


def read_status(world, schedule=SCHEDULE["backup_schedule"]):
    """Return the status of the cluster for an inventory with this backup schedule."""
    return read_cluster_info(world, {**KW, "backup_schedule": schedule}, ModuleCall("ann"))


def test_backup_schedule_creates_cronjob_secret_and_account(world):
    result = deploy_with_schedule(world)
    names = ["create/ServiceAccount/kw-backups", "create/Secret/kw-backups", "create/CronJob/kw-backups"]
    assert result["steps"] == [*names, "repair/StatefulSet/kw", "schedule/kw-backups"]
    assert {step["operation"] for step in result["plan"]["steps"]} == {"reconfigure"}
    cronjob = dict(world["CronJob/kw-backups"]["spec"])
    job = cronjob.pop("jobTemplate")["spec"]
    history = {"successfulJobsHistoryLimit": 1, "failedJobsHistoryLimit": 1}
    assert cronjob == {"schedule": "30 2 * * *", "timeZone": "Asia/Shanghai", "concurrencyPolicy": "Forbid", **history}
    assert job["backoffLimit"] == 2 and "s3cret" not in json.dumps(job)
    for item in (job["template"]["spec"], world["ServiceAccount/kw-backups"]):
        assert item["automountServiceAccountToken"] is False
    assert deploy_with_schedule(world)["steps"] == run_once(world)["steps"] == []


def test_backup_secret_has_sorted_settings_and_the_ca_as_a_file():
    """The settings are sorted, so that another order in the inventory does not count as a change."""
    _account, secret, _cronjob = build_backup_objects(spec(**SCHEDULE | {"backup_options": {**BUCKET, "s3_ca": "PEM"}}))
    settings = {**KW, "port": 26257, "domain": "cluster.local", "secure": False, "claim": None, "options": BUCKET}
    assert secrets.decode_secret(secret) == {"settings.json": json.dumps(settings, sort_keys=True), "s3-ca.crt": "PEM"}


def test_new_schedule_installs_the_program_and_starts_a_first_backup(world):
    progress = deploy_with_schedule(world)["progress"]
    cronjob, job = world["CronJob/kw-backups"], world["Job/kw-backups-now"]
    owner = {"apiVersion": "batch/v1", "kind": "CronJob", "name": "kw-backups", "uid": cronjob["metadata"]["uid"]}
    for archive in ("program", "s3"):
        assert world[f"ConfigMap/kw-backups-{archive}"]["metadata"]["ownerReferences"] == [owner]
    assert job["metadata"]["ownerReferences"] == [{**owner, "controller": True}]
    assert job["spec"] == cronjob["spec"]["jobTemplate"]["spec"] and any("has begun" in line for line in progress)


def test_pods_mount_every_piece_of_a_large_archive_and_no_piece_outlives_it(world, monkeypatch):
    for count in (3, 1):
        monkeypatch.setattr(packing, "build_archive", lambda _name, max_pieces, count=count: [b"piece"] * count)
        monkeypatch.setattr(packing, "hash_collection_code", lambda count=count: str(count))
        deploy_with_schedule(world)
        volumes = world["CronJob/kw-backups"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]["volumes"]
        (sources,) = (volume["projected"]["sources"] for volume in volumes if volume["name"] == "s3")
        mounted = filter(world.has, (f"ConfigMap/{source['configMap']['name']}" for source in sources))
        assert len({file for name in mounted for file in world[name]["binaryData"]}) == count


def test_first_backup_waits_until_the_job_of_an_earlier_one_is_deleted(scheduled_world, clock):
    server = Client(clock, scheduled_world["CronJob/kw-backups"], scheduled_world["Job/kw-backups-now"])
    server.deletes_slowly = True
    backup_schedule.install_backup_program(
        context(server), ScheduleStep(Kind.SCHEDULE, "kw-backups", title="", starts_backup=True)
    )
    assert server.writes[-3:] == ["delete Job/kw-backups-now", "create Job/kw-backups-now", "patch CronJob/kw-backups"]


def test_backup_program_is_not_installed_after_the_lock_is_lost(scheduled_world, clock):
    server = Client(clock, scheduled_world["CronJob/kw-backups"])
    ctx = context(server)
    lose_lock(ctx, lambda: "ben")
    with refused("lock_lost"):
        backup_schedule.install_backup_program(ctx, ScheduleStep(Kind.SCHEDULE, "kw-backups", title=""))
    assert server.writes == []


def test_backup_pods_get_a_cloud_role_from_account_annotations(world):
    role = {"eks.amazonaws.com/role-arn": "arn:aws:iam::1:role/backups"}
    deploy_with_schedule(world, {"backup_account_annotations": role})
    assert world["ServiceAccount/kw-backups"]["metadata"]["annotations"].items() >= role.items()
    assert deploy_with_schedule(world)["steps"] == []


def test_change_of_the_backup_location_does_not_show_the_key_of_the_bucket(scheduled_world):
    result = deploy_with_schedule(scheduled_world, {"backup_options": {**BUCKET, "location": "s3://other"}}, check=True)
    assert result["steps"][0] == "repair/Secret/kw-backups" and "s3cret" not in json.dumps(result)


@pytest.mark.parametrize(
    ("requested", "steps"),
    [
        ({}, []),
        ({"backup_schedule": "every 2 hours"}, ["repair/CronJob"]),
        ({"backup_image": "python:3.14"}, ["repair/CronJob", "schedule"]),
        ({"backup_options": {**BUCKET, "keep": 3}}, ["repair/Secret", "schedule"]),
    ],
)
def test_only_changes_of_backup_pods_or_settings_are_tested_by_a_backup(requested, steps):
    cluster = live(options=spec(backup_schedule="hourly", backup_options=BUCKET))
    cluster.objects["CronJob"]["kw-backups"]["metadata"]["annotations"][PROGRAM] = "v1"
    options = spec_for(cluster, **requested)
    planned = plan_objects(options, cluster, PROFILES["kwdb"], {})
    planned += schedule_plan.plan_backup_program_update(options, cluster, "v1", planned)
    assert [step.id.removesuffix("/kw-backups") for step in planned if step.id.endswith("/kw-backups")] == steps


def test_backup_schedule_annotates_its_cronjob_only_if_the_backup_is_partial(scheduled_world):
    """The annotation is on the CronJob because the CronJob outlives its pods."""
    partial = {"backup_options": {**BUCKET, "tables": "shop.orders, shop.items"}}

    def annotations():
        return scheduled_world["CronJob/kw-backups"]["metadata"]["annotations"]

    assert EXCERPT not in annotations()
    deploy_with_schedule(scheduled_world, partial)
    assert annotations()[EXCERPT] == '{"tables": 2}'
    assert deploy_with_schedule(scheduled_world, partial)["steps"] == run_once(scheduled_world)["steps"] == []
    assert annotations().pop(EXCERPT)  # now it is missing, as after a run that was killed there
    assert deploy_with_schedule(scheduled_world, partial)["steps"] == ["schedule/kw-backups"] and annotations()[EXCERPT]
    deploy_with_schedule(scheduled_world)
    assert EXCERPT not in annotations()


def test_backup_schedule_whose_cronjob_is_missing_counts_as_drift_until_it_is_deployed(world):
    assert "create/CronJob/kw-backups" in read_status(world, "hourly")["drift"]
    deploy_with_schedule(world, {"backup_schedule": "hourly"})
    found = read_status(world, "hourly")
    assert found["drift"] == [] and found["backup"]["schedule"].endswith("* * * * UTC")


def test_status_does_not_report_an_unreadable_backup_secret_as_drift(world, deny):
    deploy_with_schedule(world, {"backup_options": {**BUCKET, "tables": "shop.orders"}})
    deny("Secret")
    assert read_status(world)["drift"] == []
    del world.objects["CronJob", "kw-backups"]
    assert "create/CronJob/kw-backups" in read_status(world)["drift"]


def test_status_without_the_right_to_read_cronjobs_shows_schedule_and_last_backup(scheduled_world, deny):
    long_ago = {"acquireTime": "2020-01-01T00:00:00.000000Z", "renewTime": "2020-01-02T00:00:00.000000Z"}
    scheduled_world.put({"kind": "Lease", "metadata": {"name": NAMES.backup}, "spec": long_ago})
    now = format_utc(time.time())
    report = {"at": now, "rows": 1, "size": 1, "where": "s3://backups/kaiwudb/kw-1"}
    ended = {"terminated": {"exitCode": 0, "finishedAt": now, "message": json.dumps(report)}}
    pod = {"kind": "Pod", "metadata": {"name": "kw-backups-1", "labels": NAMES.backup_selector}}
    scheduled_world.put(pod | {"status": {"phase": "Succeeded", "containerStatuses": [{"state": ended}]}})
    deny("CronJob")
    found = read_status(scheduled_world)
    assert found["drift"] == [] and found["backup"]["schedule"] == "30 2 * * * Asia/Shanghai"
    assert found["backup"]["last"]["where"] == report["where"] and not found["backup"]["overdue"]
    assert read_status(scheduled_world, "hourly")["drift"]


def test_new_schedule_is_refused_without_a_location_or_with_a_missing_claim(world):
    with refused("invalid_option", option="backup_options"):
        run_once(world, options={"backup_schedule": "hourly"})
    requested = {"backup_schedule": "hourly", "backup_claim": "disk", "backup_options": {}}
    world.objects["PersistentVolumeClaim", "disc"] = {"metadata": {"name": "disc", "uid": "1"}, "spec": {}}
    with refused("invalid_option", "one of disc$", option="backup_claim", untouched=world):
        deploy_with_schedule(world, requested)
    world.objects["PersistentVolumeClaim", "disk"] = {"metadata": {"name": "disk", "uid": "2"}, "spec": {}}
    deploy_with_schedule(world, requested)
    assert run_once(world, options={"backup_schedule": "every 6 hours"})["steps"][0] == "repair/CronJob/kw-backups"


@pytest.mark.parametrize(
    ("status", "requested", "starts_backup"),
    [
        ({}, {}, True),
        ({"lastSuccessfulTime": "2026-12-21T02:30:00Z"}, {}, False),
        ({"lastSuccessfulTime": "2026-12-21T02:30:00Z"}, {"backup_image": "python:3.14"}, True),
    ],
)
def test_update_of_the_backup_program_starts_a_backup_only_if_its_settings_are_untested(
    scheduled_world, monkeypatch, status, requested, starts_backup
):
    monkeypatch.setattr(packing, "hash_collection_code", lambda: "v2")
    scheduled_world["CronJob/kw-backups"]["status"] = status
    del scheduled_world.objects["Job", "kw-backups-now"]
    last_step = deploy_with_schedule(scheduled_world, requested)["plan"]["steps"][-1]
    assert last_step["id"] == "schedule/kw-backups" and ("a backup begins" in last_step["title"]) is starts_backup
    assert scheduled_world.has("Job/kw-backups-now") is starts_backup and run_once(scheduled_world)["steps"] == []


@pytest.mark.parametrize("nothing", ["", "none", "Off"])
def test_empty_backup_schedule_deletes_its_objects(scheduled_world, nothing):
    typed = {**KW, "backup_schedule": nothing, "backup_options": BUCKET}
    requested = prepare_options_for_backup_pods(allowed_values.parse_requested_options(typed))
    ended = [f"delete/{kind}/kw-backups" for kind in ("CronJob", "Secret", "ServiceAccount")]
    with refused("operation_not_allowed"):
        run_once(scheduled_world, options={**requested, "operations": ["upgrade"]})
    assert run_once(scheduled_world, options=requested)["steps"] == [*ended, "repair/StatefulSet/kw"]
    assert run_once(scheduled_world, options=requested)["steps"] == []


@pytest.mark.parametrize(("kind", "resources"), [("CronJob", ("cronjobs", "jobs")), ("Secret", ("secrets",))])
def test_account_without_backup_rights_can_deploy_but_not_change_the_schedule_or_remove(
    scheduled_world, deny, kind, resources
):
    """Otherwise a CronJob, or a Secret with the keys of a bucket, would remain."""
    deny(kind, *resources)
    assert run_once(scheduled_world)["steps"] == []
    before = {*scheduled_world.objects}
    for task, requested in ((ClusterTask, {"backup_schedule": ""}), (RemovalTask, {"deletion_protection": False})):
        assert f"delete {resources[0]}" in failure(run_once, scheduled_world, task, requested).facts["missing"]
    if kind == "CronJob":
        assert run_once(scheduled_world, options={"backup_schedule": SCHEDULE["backup_schedule"]})["steps"] == []
        hourly = {"backup_schedule": "hourly"}
        assert "patch cronjobs" in failure(run_once, scheduled_world, options=hourly).facts["missing"]
        assert "patch cronjobs" in failure(deploy_with_schedule, scheduled_world).facts["missing"]
    assert {*scheduled_world.objects} == before


def test_backup_schedule_without_the_right_to_write_secrets_is_refused(world, deny):
    deny("Secret", "secrets")
    error = failure(deploy_with_schedule, world)
    assert error.reason == "forbidden" and "patch secrets" in error.facts["missing"] and world.writes == []


@pytest.mark.parametrize(
    ("options", "more", "option", "value"),
    [
        ({"location": "/srv/backups"}, {}, "backup_location", "/srv/backups"),
        ({}, {}, "backup_location", ""),
        ({"location": "s3://backups"}, {"backup_claim": "disk"}, "backup_claim", "disk"),
        ({**BUCKET, "as_of": "-2h"}, {}, "backup_options", "as_of .*scheduled"),
        ({**BUCKET, "keep_for": "ever"}, {}, "backup_keep_for", "'ever'"),
        ({**BUCKET, "s3_ca_cert": "/nowhere/ca.crt"}, {}, "s3_ca_cert", "/nowhere/ca.crt"),
    ],
)
def test_options_that_scheduled_backups_cannot_use_are_refused(options, more, option, value):
    with refused("invalid_option", value, option=option):
        prepare_options_for_backup_pods({"backup_schedule": "hourly", "backup_options": options, **more})


def test_options_of_a_backup_schedule_are_parsed_as_for_a_manual_backup():
    """The values are texts, as a survey sends them."""
    typed = {"databases": "shop, crm ", "tables": "", "keep": " 3", "passwords": "yes ", "s3_region": "cn-north-1\n"}
    meant = {"databases": ("shop", "crm"), "keep": 3, "passwords": True, "s3_region": "cn-north-1"}
    assert parse_backup_options(typed, S3_ARGS) == meant


@pytest.mark.parametrize("option", [*OPTIONS, *S3_ARGS])
def test_invalid_backup_option_of_a_schedule_is_refused_by_name(option):
    for value in NONSENSE:
        try:
            json.dumps(parse_backup_options({option: value}, S3_ARGS))
        except InputError as error:
            assert option in error.msg, value


MANY_POD_OPTIONS = {
    "security": "generated",
    "resources": {"requests": {"cpu": "4", "memory": "8Gi"}, "limits": {"memory": "8Gi"}},
    "pod_labels": {"team": "orders"},
    "pod_annotations": {"sidecar.istio.io/inject": "false"},
    "restart_id": "7",
    "priority_class": "important",
    "node_selector": {"disk": "fast"},
    "tolerations": [{"key": "db", "operator": "Exists"}],
    "env": {"HTTPS_PROXY": "http://proxy:3128", "GOGC": "50"},
    "pod_overrides": {"spec": {"affinity": {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": []}}}},
}


def backup_pod(**requested):
    """Return the pod template of the CronJob."""
    made = build_backup_objects(spec(backup_schedule="hourly", **requested))
    return dict(made[-1]["spec"]["jobTemplate"]["spec"]["template"])


@pytest.mark.parametrize(
    ("requested", "image", "paths"),
    [
        ({}, "docker.io/library/python:3.13", ["/program/s3"]),
        ({"backup_claim": "disk", "backup_image": "own:1"}, "own:1", ["/backups"]),
        ({"security": "generated"}, "docker.io/library/python:3.13", ["/program/s3", "/certificates"]),
    ],
)
def test_backup_pods_mount_only_what_their_options_need(requested, image, paths):
    pod = backup_pod(**requested)["spec"]
    (container,) = pod["containers"]
    mounts = {mount["name"]: mount["mountPath"] for mount in container["volumeMounts"]}
    assert container["image"] == image and [*mounts.values()] == [
        "/settings",
        "/tmp",
        "/program/program",
        *paths,
        "/journal",
    ]
    assert [volume["name"] for volume in pod["volumes"]] == [*mounts]
    assert pod["volumes"][-2].get("persistentVolumeClaim", {}).get("claimName") == requested.get("backup_claim")


def test_backup_pods_inherit_metadata_and_scheduling_of_database_pods():
    made = backup_pod(**MANY_POD_OPTIONS)
    pod, work = made["spec"], made["spec"]["containers"][0]
    assert made["metadata"]["annotations"] == MANY_POD_OPTIONS["pod_annotations"]
    assert made["metadata"]["labels"].items() >= {"team": "orders", **NAMES.backup_selector}.items()
    assert (pod["priorityClassName"], pod["nodeSelector"]) == ("important", {"disk": "fast"})
    assert pod["tolerations"] == MANY_POD_OPTIONS["tolerations"]
    assert pod["affinity"]["nodeAffinity"] == {"preferredDuringSchedulingIgnoredDuringExecution": []}
    assert work["resources"] == {"requests": {"cpu": "100m", "memory": "256Mi"}, "limits": {"memory": "1Gi"}}
    assert [item["name"] for item in work["env"]] == ["HTTPS_PROXY", "HOME"]


def test_backup_pods_get_the_resources_and_the_non_root_user_that_are_requested():
    resources, user = {"limits": {"memory": "3Gi"}}, {"runAsNonRoot": True, "runAsUser": 70000}
    pod = backup_pod(**MANY_POD_OPTIONS, backup_resources=resources, container_security_context=user)["spec"]
    assert (pod["containers"][0]["resources"], pod["containers"][0]["securityContext"]) == (resources, user)


@pytest.mark.parametrize(
    "requested",
    [{"security": "insecure"}, {"engine": "kwdb2"}, {"container_security_context": {"runAsUser": 0}}, MANY_POD_OPTIONS],
)
def test_backup_pods_never_run_as_root(requested):
    pod = backup_pod(**requested)["spec"]
    context = pod["securityContext"] | pod["containers"][0]["securityContext"]
    assert context["runAsNonRoot"] and context["runAsUser"] == context["fsGroup"] == 1000
    assert "privileged" not in context and not context["allowPrivilegeEscalation"]
    assert {volume["secret"]["defaultMode"] for volume in pod["volumes"] if "secret" in volume} == {0o400}


def test_two_backup_pods_never_run_at_the_same_time():
    """The anti-affinity covers the pods of all Jobs. All Kubernetes nodes have the same value for its topology key."""
    [rule] = backup_pod()["spec"]["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
    assert rule["labelSelector"]["matchLabels"].items() <= backup_pod()["metadata"]["labels"].items()
    assert rule["topologyKey"] == "kubernetes.io/os"


@pytest.mark.parametrize(("schedule", "hours"), [("hourly", 6), ("daily 02:30", 24)])
def test_backup_job_has_a_deadline(schedule, hours):
    """Without it, a container that never ends would block all later backups."""
    job = build_backup_objects(spec(backup_schedule=schedule))[-1]["spec"]["jobTemplate"]["spec"]
    assert job["activeDeadlineSeconds"] == hours * 3600


def test_old_node_selector_priority_and_tolerations_are_removed_from_the_cronjob():
    """No Kubernetes node would match the old and the new node selector together."""
    live = backup_pod(node_selector={"disk": "fast"}, priority_class="important", tolerations=[{"operator": "Exists"}])
    wanted = backup_pod(node_selector={"pool": "db"})
    patched = {"nodeSelector": {"pool": "db", "disk": None}, "priorityClassName": "", "tolerations": []}
    assert diff.build_merge_patch(wanted, live) == {"spec": patched}
    plain = backup_pod()
    stored = {name: value for name, value in plain["spec"].items() if value not in ("", {}, [])}
    assert diff.find_differences(plain, {**plain, "spec": stored}) == {}, "the API server does not store empty fields"


def let_server_reject_backup_pods(world, message):
    """Let the API server refuse the pods of scheduled backups."""

    def reject_backup_pod(obj):
        if obj["kind"] == "Pod" and "backups" in obj["metadata"]["name"]:
            raise KubeError(403, "Forbidden", message)

    world.validate = reject_backup_pod


@pytest.mark.parametrize(
    "why",
    [
        "maximum memory usage per Container is 512Mi, but limit is 1Gi",
        'spec.containers[0].resources.requests: Invalid value: "256Mi": must be less than or equal to memory limit of 128Mi',
    ],
)
def test_backup_schedule_whose_pod_is_outside_a_limit_range_is_refused_before_changes(world, why):
    let_server_reject_backup_pods(world, f'pods "kw-backups" is forbidden: {why}')
    with refused("api_refused", "Pod kw-backups: .* backup_resources ", untouched=world):
        deploy_with_schedule(world)


def test_deploy_reports_that_the_first_backup_waits_for_quota(world):
    progress = []
    let_server_reject_backup_pods(world, "exceeded quota: team, requested: pods=1")
    deploy_with_schedule(world, show=progress.append)
    assert any("backup" in line and "exceeded quota: team" in line for line in progress)


def test_start_script_of_the_backup_cronjob_calls_only_functions_that_exist():
    called = re.findall(r"scheduled\.(\w+)\(", START_SCRIPT)
    assert called == ["main", "end_meshes"] and all(callable(getattr(scheduled, name)) for name in called)


@pytest.mark.parametrize(
    ("variables", "called"), [("{}", "keep"), ('{"backup_keep": "kaiwudb_backup_keep"}', "kaiwudb_backup_keep")]
)
@pytest.mark.exhaustive
def test_packed_backup_program_names_an_invalid_option_as_typed(tmp_path, monkeypatch, variables, called):
    monkeypatch.setenv(OPTION_VARIABLES, variables)
    monkeypatch.setattr(packing, "_LIBRARIES", {"program": ("typing_extensions",)})
    with tarfile.open(fileobj=io.BytesIO(*packing.build_archive("program"))) as content:
        content.extractall(tmp_path)
    monkeypatch.delenv(OPTION_VARIABLES)
    about = {**KW, "port": 1, "domain": "lab", "secure": False, "claim": "night"}
    (tmp_path / "settings.json").write_text(json.dumps(about | {"options": {"location": str(tmp_path), "keep": 0}}))
    code = f"""import pathlib, sys; sys.path.insert(0, {str(tmp_path)!r})
from kaiwudb_backup._backup import scheduled
scheduled.SETTINGS, scheduled.TERMINATION_LOG = (pathlib.Path({str(tmp_path)!r}, name) for name in ("settings.json", "word"))
scheduled.main()"""
    subprocess.run([sys.executable, "-c", code], check=True)
    assert json.loads((tmp_path / "word").read_text())["failed"].startswith(f"{called}: 0 ")


@pytest.mark.parametrize("suspended_by_user", [False, True])
def test_stop_suspends_the_backup_schedule_and_start_resumes_it(scheduled_world, suspended_by_user):
    """A schedule that the user has suspended stays as it is."""
    job, step = scheduled_world["CronJob/kw-backups"], ["repair/CronJob/kw-backups"] * (not suspended_by_user)
    job["spec"]["suspend"] = suspended_by_user
    assert run_once(scheduled_world, SleepTask, state="stopped")["steps"] == [*step, "stop/kw"]
    assert scheduled_world["CronJob/kw-backups"]["spec"]["suspend"] is True
    assert run_once(scheduled_world, SleepTask, state="started")["steps"] == ["start/kw", *step]
    assert scheduled_world["CronJob/kw-backups"]["spec"]["suspend"] is suspended_by_user


@pytest.mark.parametrize(("token", "count"), [({"s3_session_token": "t0ken"}, 1), ({}, 0)])
def test_session_token_of_a_schedule_gets_a_warning_also_in_later_runs(token, count):
    given = spec(backup_schedule="hourly", backup_options={"location": "s3://backups/kw", **token})
    first = schedule_plan.warn_of_expiring_token(given, live())
    assert len(first) == count
    assert "t0ken" not in str(first)
    assert schedule_plan.warn_of_expiring_token(spec(backup_schedule="hourly"), live(options=given)) == first


@pytest.mark.parametrize("age", ["1M", "1m"])
def test_stored_age_that_an_earlier_program_misreads_is_warned_of_until_a_deploy(world, monkeypatch, age):
    deploy_with_schedule(world, {"backup_options": {**BUCKET, "keep_for": age}})
    monkeypatch.setattr(packing, "hash_collection_code", lambda: "v2")
    assert "too early" in str(read_status(world)["status"])
    result = run_once(world)
    assert result["steps"] == ["schedule/kw-backups"]
    assert ("1min or 1mon" in str(result["warnings"])) == (age == "1m")
    assert "too early" not in str([result["warnings"], read_status(world)["status"]])
