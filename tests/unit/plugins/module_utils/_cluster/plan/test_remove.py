# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The removal of a cluster: its plan, its steps, the deletion protection, and what else refuses it."""

import contextlib
import re
from dataclasses import replace
from itertools import chain
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reconnecting_session import SESSION_STATEMENTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.remove import check_deletion_protection
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.remove import plan_removal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import planning
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import remove
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.engine import Engine
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask

from tests.support.cluster.factories import (
    JOURNAL,
    NAMES,
    OLD,
    claim,
    engine_health,
    ids,
    journal_during,
    kube_node,
    live,
    observed,
    ranges,
    spec,
    spec_for,
    statefulset,
    step_of,
    volume,
    without_engine,
)
from tests.support.cluster.runs import KW, context, lose_lock, refused, run_once
from tests.support.cluster.single_steps import context_and_server, helper_pod
from tests.support.cluster.volume_factories import DYNAMIC, PV, bound_claim


def named(kind, name):
    return NAMES.build_manifest(kind, name)


def namespace_created_for(cluster):
    return {"metadata": {"name": "db", "annotations": {"kaiwudb.kubernetes/made-for": cluster}}}


def plan_removal_of(state, **requested):
    return plan_removal(spec_for(state, operations=["remove"], **requested), state)


REMOVE = spec(operations=["remove"])
UNPROTECTED = {"confirm": "kw", "deletion_protection": False}
CLAIMS = [bound_claim(ordinal, f"pvc-{ordinal}") for ordinal in range(3)]
PROVISIONED = live(options=spec(storage="dynamic"), extra=CLAIMS, namespace=namespace_created_for("kw"))
LEFT = observed(*CLAIMS, namespace=namespace_created_for("kw"))  # what a removal with retained claims leaves


def test_removal_deletes_the_statefulset_first_and_the_namespace_last():
    state = live(extra=[named("ConfigMap", "kw-journal")], namespace=namespace_created_for("kw"))
    found = plan_removal_of(state, volumes="wipe")
    parts = ("statefulset", "pods", "claims", "volumes", "objects", "journal", "namespace")
    assert ids(found) == [f"remove/{part}" for part in parts]
    assert all(step.requested and step.operation == "remove" for step in found.steps)
    assert found.headline == "kw: remove, volumes wipe" and found.steps[3].title == "wipe db.kw-0, db.kw-1, db.kw-2"
    assert found.changes["PersistentVolume/db.kw-1"] == ("present", None) and found.steps[3].local
    kept = plan_removal_of(state)
    assert not {"remove/volumes", "remove/namespace"} & set(ids(kept)), "a later wipe needs the namespace"
    assert "PersistentVolume/db.kw-1" not in kept.changes
    assert {"StatefulSet/kw", "Service/kw-public", "PersistentVolumeClaim/datadir-kw-1"} <= set(kept.changes)


def test_removal_deletes_cron_jobs_and_certificates_before_the_objects_that_they_create():
    parts = (("CronJob", "kw-backups"), ("Certificate", "kw-node"), ("Issuer", "kw-ca"), ("PodMonitor", "kw"))
    found = plan_removal_of(live(extra=[named(*part) for part in parts]))
    assert ids(found) == [
        "delete/CronJob/kw-backups",
        *("remove/statefulset", "remove/pods", "remove/claims"),
        *("delete/Certificate/kw-node", "delete/Issuer/kw-ca", "remove/objects", "delete/PodMonitor/kw"),
    ]
    assert all(step.requested and step.operation == "remove" for step in found.steps)


@pytest.mark.parametrize(
    ("state", "policies"),
    [
        (live(), {"wipe": ("wipe", True), "archive": ("", False), "delete": ("", False), "retain": ("", False)}),
        (PROVISIONED, {"wipe": ("wipe", False), "archive": ("archive", False), "delete": ("", False)}),
    ],
)
def test_claim_removal_step_has_a_policy_only_if_it_wipes_or_archives(state, policies):
    """The needed rights depend on it."""
    for policy, expected in policies.items():
        step = step_of(plan_removal_of(state, volumes=policy), "remove/claims")
        assert (step.policy, step.local) == expected, policy


@pytest.mark.parametrize(("policy", "keeps"), [("retain", True), ("delete", False), ("wipe", False)])
def test_removal_keeps_the_secret_with_user_passwords_only_if_it_keeps_the_data(policy, keeps):
    """The data contains the users. After another deploy, nobody would know their passwords."""
    users = named("Secret", "kw-users")
    state = live(extra=[named("Secret", "kw-app"), users], namespace=namespace_created_for("kw"))
    found = plan_removal_of(state, volumes=policy)
    gone = step_of(found, "remove/objects").title
    assert "Secret/kw-app" in gone and ("Secret/kw-users" not in gone) is keeps
    assert ("Secret/kw-users" not in found.changes) is keeps and ("remove/namespace" not in ids(found)) is keeps
    left = observed(users, *(state.volumes.values() if keeps else ()), namespace=state.namespace)
    again = plan_removal(spec_for(state, operations=["remove"], volumes=policy), left)
    assert (ids(again) == []) is keeps, "what was kept is no reason to begin anew, and goes with the data"


@pytest.mark.parametrize("policy", ["retain", "delete", "wipe", "archive"])
def test_removal_keeps_retained_claims_and_their_namespace(policy):
    """Without the namespace, the claims would be deleted. A second removal finds nothing to do."""
    keeps = policy == "retain"
    found = plan_removal_of(PROVISIONED, volumes=policy)
    assert ({"remove/claims", "remove/namespace"} <= set(ids(found))) is not keeps
    assert ("PersistentVolumeClaim/datadir-kw-1" in found.changes) is not keeps
    requested = parse_requested_options({"name": "kw", "namespace": "db", "volumes": policy, "operations": ["remove"]})
    again = plan_removal(resolve_spec(requested, LEFT.options_from_claims), LEFT)
    assert (ids(again) == []) is keeps, "of what was left it is known that a storage class made it"


@pytest.mark.parametrize(
    "where",
    [
        {"metadata": {"name": "db"}},
        {"metadata": {"name": "db", "annotations": None}},
        {},  # the account may not read it
        namespace_created_for("other"),
        namespace_created_for(""),
    ],
)
def test_removal_keeps_a_namespace_that_it_did_not_create(where):
    assert "remove/namespace" not in ids(plan_removal_of(live(namespace=where)))


def test_removal_deletes_the_lock_that_a_killed_removal_left():
    def left(state):
        return ids(plan_removal(REMOVE, state, has_lock=True))

    assert left(observed()) == left(observed(volume(0))) == ["remove/lock"]
    assert left(observed(namespace=namespace_created_for("kw"))) == ["remove/lock", "remove/namespace"]
    assert plan_removal(REMOVE, observed(), has_lock=True).steps[0].requested
    assert "remove/lock" not in left(live()), "it goes with the rest"


def test_removal_of_a_missing_cluster_has_no_steps():
    found = plan_removal(REMOVE, observed(volume(0)))
    assert (found.steps, found.headline, found.has_writing_steps) == ((), "kw: nothing to remove", False)


def test_plan_that_removes_a_cluster_is_refused_if_option_operations_lacks_remove():
    with refused("operation_not_allowed", "remove/statefulset"):
        plan_removal(spec_for(live(), operations=["create"]), live())


def test_removal_of_volumes_is_refused_while_they_are_in_use():
    wipe = spec(volumes="wipe", operations=["remove"])
    found = planning.plan_volume_removal(
        context(None, observed(volume(0), volume(1), named("ConfigMap", "kw-journal")), wipe)
    ).plan
    assert ids(found) == ["remove/volumes"]
    assert set(found.changes) == {"PersistentVolume/db.kw-0", "PersistentVolume/db.kw-1"}
    wiping = claim(0, **{"kaiwudb.kubernetes/wiping": "now"})  # a wipe has created this claim
    assert ids(planning.plan_volume_removal(context(None, observed(volume(0), wiping), wipe)).plan) == [
        "remove/volumes"
    ]
    for state, what in (
        (live(), "datadir-kw-0, datadir-kw-1, datadir-kw-2"),
        (observed(volume(0), statefulset(spec())), "its StatefulSet exists"),
        (live(without=["StatefulSet/kw"]), "datadir-kw-0, datadir-kw-1, datadir-kw-2"),
    ):
        with refused("volumes_in_use", what, resumable=False):
            planning.plan_volume_removal(context(None, state, wipe))


def test_removal_of_a_paused_cluster_is_refused():
    marked = statefulset(spec())
    marked["metadata"]["annotations"]["kaiwudb.kubernetes/paused"] = "09:00 by ann"
    for requested in ({}, {"paused": False}, {"volumes": "wipe"}):
        with refused("paused", "09:00 by ann.*kaiwudb_pause=false", resumable=False):
            plan_removal_of(live(sts=marked), **requested)


def test_removal_plan_names_claims_whose_data_the_storage_class_erases():
    requested = spec_for(PROVISIONED, operations=["remove"], volumes="delete")
    found = plan_removal(requested, PROVISIONED, erased_claims=["datadir-kw-0"])
    assert step_of(found, "remove/claims").title.endswith("datadir-kw-0")


def test_removal_is_refused_while_a_scheduled_backup_runs(world):
    """A sidecar that still runs after the backup does not count."""
    meta = {"name": "kw-backups-1", "labels": NAMES.backup_selector}
    pod = {"kind": "Pod", "metadata": meta, "spec": {"containers": []}, "status": {"phase": "Running"}}
    world.put(pod)
    with refused("jobs_running", "kw-backups-1", untouched=world):
        run_once(world, RemovalTask, {"deletion_protection": False})
    ended = {"name": "backup", "state": {"terminated": {"exitCode": 0, "finishedAt": "2026-12-22T02:31:00Z"}}}
    statuses = [ended, {"name": "a-proxy", "state": {"running": {}}}]
    world.put({**pod, "status": {"phase": "Running", "containerStatuses": statuses}})
    run_once(world, RemovalTask, {"deletion_protection": False})
    assert not world.has("StatefulSet/kw")


def test_removal_is_refused_while_a_manual_backup_or_restore_runs(world, monkeypatch):
    """Statements that read time series do not show this, so the application name of the session decides."""
    answer = Engine.run_query

    def sessions(engine, statement, pod=None):
        asks = "cluster_sessions" in statement and "application_name = 'kaiwudb.kubernetes backup'" in statement
        found = [{"user_name": user, "session_start": "2026-12-22 02:30:00"} for user in ("root", "second")]
        return found if asks else answer(engine, statement, pod)

    monkeypatch.setattr(Engine, "run_query", sessions)
    assert "SET application_name = 'kaiwudb.kubernetes backup'" in SESSION_STATEMENTS
    with refused("jobs_running", "root .*2026-12-22 02:30:00 UTC(?!.*second)", untouched=world):
        run_once(world, RemovalTask, {"deletion_protection": False})


def test_removal_does_not_ask_the_database_for_running_backups_if_no_pod_is_ready(clock):
    ctx, _client = context_and_server(live(pods=[]), clock)
    ctx.engine = None
    assert remove.check_no_backup_runs(ctx).holds


@pytest.mark.parametrize(("tables", "listed"), [("abc", "3 tables (a, b, c)"), ("abcd", "4 tables (a, b, c …)")])
def test_deletion_protection_names_at_most_three_tables(tables, listed):
    assert listed in check_deletion_protection(list(tables), is_enabled=True).sentence


def plan_by_module(clock, state, *objects, is_first=False, **requested):
    """Return the module's plan of a removal, and the server."""
    ctx, client = context_and_server(state, clock, *objects, operations=["remove"], **requested)
    ctx.fixed_health = engine_health()
    draft = RemovalTask(KW).plan(ctx)
    return draft.run_preflight(ctx) if is_first else draft.run_recheck(ctx), client


@pytest.mark.parametrize(
    ("requested", "reason"), [({}, "confirmed"), ({"confirm": "kw"}, "protected"), (UNPROTECTED, "")]
)
@pytest.mark.parametrize("without", [[], ["StatefulSet/kw"]])
def test_removal_of_pods_without_a_statefulset_still_needs_confirmation(clock, requested, reason, without):
    with refused(reason) if reason else contextlib.nullcontext():
        assert plan_by_module(clock, live(without=without), **requested)[0].steps


def test_interrupted_removal_continues_without_checking_deletion_protection_again(clock):
    """The StatefulSet is gone and the pods are ending, so the content of the cluster can no longer be checked."""
    state = live(without=["StatefulSet/kw"], journal=journal_during("remove", options={"security": "insecure"}))
    assert ids(plan_by_module(clock, state, confirm="kw")[0])[0] == "remove/pods"


@pytest.mark.parametrize(
    ("security", "denied", "without", "needs", "warns"),
    [
        ("insecure", False, [], True, False),
        ("insecure", False, ["Secret/kw-app"], False, False),
        ("insecure", True, ["Secret/kw-app"], False, True),
        ("generated", True, ["Secret/kw-app"], True, False),  # this Secret has a password, so it must not stay
    ],
)
def test_removal_needs_the_right_to_delete_secrets_that_it_expects(clock, security, denied, without, needs, warns):
    state = live(options=spec(security=security), without=without, secret_denied=denied)
    found, client = plan_by_module(clock, state, is_first=True, **UNPROTECTED)
    assert (("delete", "secrets", "", "db") in client.checked_rights) is needs
    assert bool(found.warnings) is warns


@pytest.mark.parametrize(
    ("policy", "is_first", "erased"), [("delete", True, ["datadir-kw-0"]), ("delete", False, []), ("retain", True, [])]
)
def test_first_plan_of_a_removal_warns_of_claims_whose_data_the_storage_class_erases(clock, policy, is_first, erased):
    erasing = {**named(PV, "pvc-0"), "spec": {"persistentVolumeReclaimPolicy": "Delete"}}
    retaining = {**named(PV, "pvc-1"), "spec": {"persistentVolumeReclaimPolicy": "Retain"}}
    state = live(options=spec(**DYNAMIC), extra=[*CLAIMS[:2], {**claim(2), "spec": {"volumeName": ""}}])
    found, _client = plan_by_module(clock, state, erasing, retaining, is_first=is_first, volumes=policy, **UNPROTECTED)
    assert re.findall(r"datadir-kw-\d", str(found.warnings)) == erased


def test_removal_plan_has_a_step_for_the_lock_if_nothing_else_of_the_cluster_is_left(clock):
    lock = {"kind": "Lease", "metadata": {"name": NAMES.lock, "namespace": "db"}, "spec": {}}
    for state, objects, steps in (
        (observed(), [lock], ["remove/lock"]),
        (observed(), [], []),
        (observed(has_namespace=False), [lock], []),
    ):
        ctx, _client = context_and_server(state, clock, *objects, operations=["remove"])
        assert ids(planning.plan_cluster_removal(ctx).run_recheck(ctx)) == steps
        assert ids(planning.plan_volume_removal(ctx).plan) == [], "it is not the volumes' lock"


def test_wipe_of_volumes_is_refused_if_the_namespace_is_missing(clock):
    for policy, there, is_refused in (("wipe", False, True), ("wipe", True, False), ("delete", False, False)):
        state = observed(volume(0), has_namespace=there)
        ctx, _client = context_and_server(state, clock, operations=["remove"], volumes=policy)
        with refused("namespace_missing") if is_refused else contextlib.nullcontext():
            assert ids(planning.plan_volume_removal(ctx).run_recheck(ctx)) == ["remove/volumes"]


CLAIM_NAMES = [f"PersistentVolumeClaim/datadir-kw-{ordinal}" for ordinal in range(3)]


@pytest.mark.parametrize(
    ("without", "other", "denied", "why"),
    [
        # The cluster's own claims: their volumes of a storage class would be deleted too.
        ([], "", [], "PersistentVolumeClaim datadir-kw-0 and 2 more"),
        # A Deployment with 0 replicas and an idle CronJob have no pods.
        *(
            (CLAIM_NAMES, kind, [], f"{kind} reports")
            for kind in ("Deployment", "Job", "CronJob", "ConfigMap", "Secret", "Role")
        ),
        (CLAIM_NAMES, "", ["Deployment", "CronJob"], "Deployment or CronJob"),
    ],
)
def test_removal_keeps_a_namespace_that_may_contain_other_objects(clock, without, other, denied, why):
    ctx, client = context_and_server(live(without=without), clock)
    if other:
        client.put({"kind": other, "metadata": {"name": "reports", "namespace": "db"}, "spec": {}})
    client.fail = {("list", kind): KubeError(403, "Forbidden", "no") for kind in denied}
    remove.delete_namespace_if_empty(ctx, Step(Kind.REMOVE, "namespace", title=""))
    assert client.writes == [] and why in ctx.handover.lines[-1]


def test_removal_deletes_an_empty_namespace(clock):
    ctx, client = context_and_server(live(without=CLAIM_NAMES), clock)
    # The lock is deleted with the namespace, before the namespace itself is gone.
    lose_lock(ctx, lambda: "nobody (it was deleted)")
    there = [client.put({"kind": "Namespace", **namespace_created_for("kw")})] * 2
    client.get = lambda *_what: there.pop() if there else None
    remove.delete_namespace_if_empty(ctx, Step(Kind.REMOVE, "namespace", title=""))
    assert client.writes == ["delete Namespace/db"] and there == []


@pytest.mark.parametrize(("part", "kind"), [("statefulset", "StatefulSet"), ("claims", "PersistentVolumeClaim")])
def test_removal_step_waits_until_the_deleted_objects_are_gone(clock, part, kind):
    """The StatefulSet controller would create revisions again, and a later deploy would use the old claims."""
    revision = {
        "kind": "ControllerRevision",
        "metadata": {"name": "kw-r1", "labels": NAMES.labels | NAMES.pod_selector},
    }
    ctx, client = context_and_server(live(), clock, revision)
    client.deletes_slowly = True
    remove.delete_cluster_part(ctx, Step(Kind.REMOVE, part, title=""))
    assert kind not in {kind for kind, _name in client.objects}
    assert (client.writes[-1] == "delete ControllerRevision/kw-r1") is (part == "statefulset")


def test_removal_deletes_only_pods_of_its_cluster(clock):
    """Pods that Helm manages stay, even if they share other labels with the cluster."""
    helm = {"app.kubernetes.io/managed-by": "Helm"}
    database = helper_pod("theirs-1", **helm, **{"app.kubernetes.io/component": "database"})
    ctx, client = context_and_server(live(), clock, helper_pod("theirs-0", **helm), database, helper_pod("kw.pull-0"))
    remove._delete_database_pods(ctx)
    remove._delete_helper_pods(ctx)
    assert client.writes == [f"delete Pod/{name}" for name in ("kw-0", "kw-1", "kw-2", "kw.pull-0 by force")]


@pytest.mark.parametrize("policy", ["retain", "delete", "archive", "wipe"])
@pytest.mark.parametrize("machine", ["serves", "silent", "gone"])
def test_removal_treats_data_as_the_volumes_option_says(world, policy, machine):
    """The database may still run on a silent machine, so its data is not erased, and its pod not ended by force for that."""
    if machine != "serves":
        world.node_dies("w3", gone=machine == "gone")
    requested = {"volumes": policy, "deletion_protection": False}
    if (policy, machine) == ("wipe", "silent"):
        with refused("timeout"):
            run_once(world, RemovalTask, requested)
        assert "by force" not in str(world.writes) and len(world.stores) == 3 and world.has("PersistentVolume/db.kw-0")
        return
    progress = run_once(world, RemovalTask, requested)["progress"]
    assert ("delete Pod/kw-2 by force" in world.writes) is (machine != "serves")
    assert "delete Pod/kw-0" in world.writes and "delete Pod/kw-0 by force" not in world.writes
    reached = {"w1", "w2", "w3"} if machine == "serves" else {"w1", "w2"}
    treated = reached if policy in ("archive", "wipe") else set()
    assert {place.split(":")[0] for place in world.stores} == {"w1", "w2", "w3"} - treated
    assert {place.split(":")[0] for place, _suffix in world.archived} == (reached if policy == "archive" else set())
    kept = {("PersistentVolume", f"db.kw-{ordinal}") for ordinal in range(3)} if policy == "retain" else set()
    assert {key for key in world.objects if key[0] not in ("Node", "Namespace")} == kept
    skipped = policy != "retain" and (machine == "gone" or (machine, policy) == ("silent", "archive"))
    assert ("db.kw-2 on w3" in str(progress)) is skipped
    assert ("volumes kept" in str(progress)) is (policy == "retain")


@pytest.mark.parametrize(
    ("policy", "forced"), [("retain", False), ("wipe", False), ("archive", True), ("delete", True)]
)
def test_removal_force_deletes_a_pod_on_an_unreachable_node_only_if_its_volume_is_not_used_again(clock, policy, forced):
    nodes = {"w1": kube_node("w1"), "w2": kube_node("w2", ready=False), "w3": None}
    ctx, client = context_and_server(live(options=spec(storage="dynamic"), kube_nodes=nodes), clock, volumes=policy)
    client.put(helper_pod("kw.volume-0"))
    graces = []
    client.delete = lambda _kind, name, _namespace, **options: graces.append((name, options["grace"]))
    remove._delete_database_pods(ctx)
    remove._delete_helper_pods(ctx)
    assert graces == [("kw-0", 1), ("kw-1", 0 if forced else 1), ("kw-2", 0), ("kw.volume-0", 0)]


@pytest.mark.parametrize(
    ("tables", "answers", "value", "holds"),
    [
        (["bank.accounts", "bank.orders", "system.jobs", "timeseries"], True, "2 tables", False),
        (["system.jobs", "timeseries"], True, "0 tables", True),
        (None, True, "unknown", False),
        (["system.jobs"], False, "unknown", False),
    ],
)
def test_removal_counts_only_tables_of_users_for_the_deletion_protection(clock, tables, answers, value, holds):
    ctx, _client = context_and_server(live() if answers else without_engine(live()), clock)
    ctx.fixed_health = tables and engine_health([*chain(*(ranges(name=name, count=2) for name in tables))])
    ctx.engine.run_query = Mock(return_value=[])
    gate = remove.check_deletion_protection(ctx)
    assert (gate.value, gate.holds) == (value, holds)
    ctx.observed = observed()
    assert remove.check_deletion_protection(ctx).holds, "a cluster that was never initialised has no tables"


@pytest.mark.parametrize(
    ("answer", "value"),
    [
        ([{"table_id": "7", "database_name": name, "name": "x"} for name in ("shop", "system", None)], "1 table"),
        ([{"table_id": name, "database_name": "shop", "name": name} for name in ("table", "view")], "1 table"),
        ([{"table_id": "7", "database_name": "system.prod", "name": "x"}], "1 table"),
        (EngineError("hung", "did not answer", "kw-0", "sql"), "unknown"),
    ],
)
def test_table_without_a_range_of_its_own_protects_the_cluster(clock, answer, value):
    ctx, _client = context_and_server(live(), clock)
    ctx.fixed_health = engine_health(ranges(name="system.jobs", count=1))
    ctx.engine.run_query = Mock(side_effect=[[{"descriptor_id": "view"}], answer])
    gate = remove.check_deletion_protection(ctx)
    assert (gate.value, gate.holds) == (value, False)


def test_cluster_removal_records_the_options_before_it_deletes_the_statefulset_and_the_pods(clock):
    """Without a StatefulSet, only the journal says what to remove. The pods get a short grace period at once."""
    state = live(journal=replace(JOURNAL, recreate={"metadata": {"name": "kw"}}))
    ctx, client = context_and_server(state, clock, volumes="archive")
    remove.delete_cluster_part(ctx, Step(Kind.REMOVE, "statefulset", title=""))
    assert client.writes[1:] == ["delete StatefulSet/kw", *(f"delete Pod/kw-{ordinal}" for ordinal in range(3))]
    noted = Journal.from_configmap(client.objects["ConfigMap", NAMES.journal])
    assert (noted.operation.name, noted.operation.options["image"], noted.recreate) == ("remove", OLD, {})


@pytest.mark.parametrize("policy", ["retain", "archive", "delete", "wipe"])
@pytest.mark.parametrize(("storage", "needing"), [("local", {"wipe"}), ("dynamic", {"retain", "archive", "wipe"})])
def test_removal_deletes_claims_with_the_pods_unless_a_later_step_needs_them(clock, storage, needing, policy):
    ctx, client = context_and_server(live(options=spec(storage=storage)), clock, volumes=policy)
    remove.delete_cluster_part(ctx, Step(Kind.REMOVE, "pods", title=""))
    pods = [f"delete Pod/kw-{ordinal}" for ordinal in range(3)]
    assert client.writes == [*pods, *(f"delete {name}" for name in CLAIM_NAMES if policy not in needing)]


@pytest.mark.parametrize("policy", ["retain", "wipe"])
def test_removal_deletes_all_other_objects_except_passwords_of_kept_data(clock, policy):
    more = [named("Secret", "kw-users"), named("ConfigMap", "kw-topology"), named("NetworkPolicy", "kw")]
    ctx, client = context_and_server(
        live(extra=more), clock, helper_pod("kw.volume-0"), named("Lease", NAMES.backup), volumes=policy
    )
    remove.delete_cluster_part(ctx, Step(Kind.REMOVE, "objects", title=""))
    kinds = ("PodDisruptionBudget", "Service", "ServiceAccount", "NetworkPolicy", "Secret")
    expected = [f"delete {kind}/{name}" for kind in kinds for name in ctx.observed.objects[kind]]
    assert "delete Secret/kw-app" in expected and len(expected) == 7
    assert client.writes == [item for item in expected if policy != "retain" or item != "delete Secret/kw-users"]
    assert ("kw-users" in str(ctx.handover.lines)) is (policy == "retain")
    client.writes.clear()
    remove.delete_cluster_part(ctx, Step(Kind.REMOVE, "journal", title=""))
    config_maps = [f"delete ConfigMap/{name}" for name in ctx.observed.objects["ConfigMap"]]
    assert client.writes == ["delete Pod/kw.volume-0 by force", f"delete Lease/{NAMES.backup}", *config_maps]


@pytest.mark.parametrize(
    ("storage", "policy", "says"),
    [("dynamic", "retain", True), ("dynamic", "delete", False), ("local", "retain", False)],
)
def test_removal_reports_the_number_of_kept_claims(clock, storage, policy, says):
    ctx, _client = context_and_server(live(options=spec(storage=storage)), clock, volumes=policy)
    remove.delete_cluster_part(ctx, Step(Kind.REMOVE, "journal", title=""))
    assert ("3 claims kept" in str(ctx.handover.lines)) is says


def test_removal_that_wipes_volumes_is_refused_if_the_namespace_is_being_deleted(world):
    world["Namespace/db"]["metadata"]["deletionTimestamp"] = "2026-11-23T10:00:00Z"
    with refused("namespace_missing", untouched=world):
        run_once(world, RemovalTask, {"deletion_protection": False, "volumes": "wipe"})
    run_once(world, RemovalTask, {"deletion_protection": False, "volumes": "delete"})
    assert "create Lease/kw-lock" not in world.writes, "a lock cannot be created there"
