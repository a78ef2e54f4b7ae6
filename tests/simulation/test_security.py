# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The full stop of all pods that turns TLS on or off or upgrades a single-replica cluster, with its rollback, and
the gates before it and before an offline upgrade.
"""

import json
import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RestartStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import OPTIONS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import security
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import full_restart
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import NoSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.engine_queries import QueryRunner

from tests.support.cluster.factories import (
    ID,
    NAMES,
    NEW,
    OLD,
    gate_names,
    journal_during,
    live,
    mid_upgrade,
    refusal,
    spec,
    without_engine,
)
from tests.support.cluster.living_world import BROKEN, LivingWorld
from tests.support.cluster.runs import context, failure, killed, refused, run_once
from tests.support.cluster.single_steps import context_with_settings

SECURE, INSECURE = {"security": "generated"}, {"security": "insecure"}


class MixedSecurityWorld(LivingWorld):
    """A world whose pods are secure or insecure, and only connect to pods of the same mode.

    `broken` is the mode whose pods never become ready.
    """

    broken = ""

    def _reconcile_statefulset(self):
        super()._reconcile_statefulset()
        strategy = self["StatefulSet/kw"]["spec"]["updateStrategy"]
        rolls = strategy["type"] == "RollingUpdate"
        assert rolls or not strategy.get("rollingUpdate"), "the API server refuses that"
        for pod in self._database_pods():
            template = self.templates[int(pod["metadata"]["labels"]["controller-revision-hash"][1:]) - 1]
            assert not rolls or template == self.spec["template"], "its controller would end the pods one by one"
            pod["spec"]["containers"][0]["command"] = template["spec"]["containers"][0]["command"]

    def security_modes(self):
        commands = [" ".join(pod["spec"]["containers"][0]["command"]) for pod in self._database_pods()]
        return {"insecure" if "--insecure" in words else "secure" for words in commands}

    def _cannot_serve(self, pod, directory):
        modes = self.security_modes()
        return len(modes) > 1 or self.broken in modes or super()._cannot_serve(pod, directory)

    def exec(self, namespace, pod, container, argv, *, timeout):
        if argv[5] != "-c":
            assert ("--insecure" in argv) is (self.security_modes() == {"insecure"}), "the engine would refuse this"
        return super().exec(namespace, pod, container, argv, timeout=timeout)


@pytest.fixture
def world(clock, monkeypatch):
    """Create such a world. Its SQL session accepts only the statements of the step account."""

    def session(_self, statement, _arguments=None):
        if re.match("CREATE USER|ALTER USER|GRANT|SET CLUSTER", statement):
            return []
        raise NoSession("not here")

    monkeypatch.setattr(QueryRunner, "__call__", session)
    return MixedSecurityWorld(clock)


def assert_settled(world, kind):
    """Check that all pods have this mode, and that the next run has nothing to do."""
    assert world.security_modes() == {kind} and world.journal.switching == {} and world.ranges_whole()
    strategy = world["StatefulSet/kw"]["spec"]["updateStrategy"]
    assert strategy == {"type": "RollingUpdate", "rollingUpdate": {"partition": 0}}
    assert sorted(world.stores.values()) == [1, 2, 3], "the same stores serve"
    secure = kind == "secure"
    assert world.has(f"Secret/{NAMES.certificates}") is secure and world.has("NetworkPolicy/kw") is secure
    assert ("password" in world[f"Secret/{NAMES.app}"]["data"]) is secure
    before = list(world.writes)
    assert run_once(world)["steps"] == [] and world.writes == before


def test_cluster_becomes_secure_and_insecure_again(world):
    steps = ["certificates/issue", "security/kw", "account/kw-app", "create/NetworkPolicy/kw"]
    result = run_once(world, options=SECURE)
    assert result["steps"] == steps and any(line.endswith(" generated now") for line in result["progress"])
    assert result["plan"]["steps"][1]["title"].startswith("insecure → generated: THE WHOLE CLUSTER STOPS")
    assert_settled(world, "secure")
    assert run_once(world, options=INSECURE)["steps"] == ["security/kw", "repair/Secret/kw-app"]
    assert_settled(world, "insecure")


def test_next_run_completes_a_security_change_that_was_killed_at_any_write(world):
    """Switch one cluster back and forth.

    Each run is killed one write later, until the journal no longer has the data for a rollback.
    """
    for turn in range(13):
        to, option = ("insecure", INSECURE) if turn % 2 else ("secure", SECURE)
        requested = {**option, "waive": "ranges_steady"}
        with killed(world, 3 + turn):
            run_once(world, options=requested)
        run_once(world, options=requested)
        assert world.security_modes() == {to} and world.journal.switching == {} and world.ranges_whole(), turn
        if turn > 10:
            assert_settled(world, to)


def test_security_change_is_rolled_back_if_nodes_return_with_another_cluster_id(world):
    own = world._answer_sql
    world._answer_sql = lambda *what: own(*what).replace(ID, "other" if world.security_modes() == {"secure"} else ID)
    error = failure(run_once, world, options=SECURE)
    assert (error.reason, error.facts["rolled_back"], world.security_modes()) == ("cluster_id", True, {"insecure"})


@pytest.mark.parametrize(("before", "after"), [("insecure", SECURE), ("secure", INSECURE)])
def test_security_change_is_rolled_back_if_pods_do_not_become_ready(world, before, after):
    if before == "secure":
        run_once(world, options=SECURE)
    world.broken = "secure" if after is SECURE else "insecure"
    with refused("timeout", rf" to security={'insecure' if after is SECURE else 'generated'}\.", rolled_back=True):
        run_once(world, options=after)
    run_once(world)
    assert_settled(world, before)


def test_security_change_needs_confirmation_and_allows_no_other_change():
    assert refusal(confirm=None, **SECURE).facts["option"] == "confirm"
    for others in ({"cache": "30%"}, {"image": NEW}, {"replicas": 4}, {"storage_size": "200Gi"}):
        error = refusal(**SECURE, **others)
        assert error.reason == "security_alone" and f"such as {next(iter(others))}" in error.msg
    assert refusal(operations=["upgrade"], **SECURE).reason == "operation_not_allowed"


def test_security_change_is_refused_during_an_upgrade_or_a_scale_out():
    scaling_out = live(journal=journal_during("scale_out", "scale_out/kw-2"))
    for state, step in ((mid_upgrade(), "upgrade/kw-1"), (scaling_out, "scale_out/kw-2")):
        error = refusal(state, image=state.image, **SECURE)
        assert error.reason == "security_alone" and step in error.msg


def record_options(world, **options):
    """Let the StatefulSet say that the cluster was created with these options."""
    notes = world["StatefulSet/kw"]["metadata"]["annotations"]
    notes[OPTIONS] = json.dumps({**json.loads(notes[OPTIONS]), **options}, sort_keys=True)


@pytest.fixture
def single(world):
    record_options(world, single_replica=True)
    world.ranges = {1: {1}, 2: {2}, 3: {3}}
    return world


def test_security_change_turns_the_write_ahead_log_on_while_the_pods_stop(world):
    world.settings["ts.wal.wal_level"] = "0"
    run_once(world, options=SECURE)
    order = [
        write[-1] if "wal_level" in write else "end"
        for write in world.writes
        if re.search("wal_level|delete Pod/kw", write)
    ]
    assert order == ["2", "end", "end", "end", "0"]


UPGRADE = {"image": NEW, "pre_pull": False}
FULL_STOP = RestartStep(Kind.FULL_STOP, "kw", title="", operation=OperationName.UPGRADE)


def test_next_run_completes_a_killed_full_stop_of_a_single_replica_cluster(single):
    for turn, image in enumerate([NEW, OLD] * 4):
        with killed(single, 3 + turn):
            run_once(single, options={**UPGRADE, "image": image})
        run_once(single, options={**UPGRADE, "image": image, "operations": ["upgrade", "scale_out"]})
        assert single.images() == {image} and single.journal.switching == {}, turn
    assert run_once(single)["steps"] == []


def test_upgrade_of_a_single_replica_cluster_is_rolled_back_if_pods_do_not_start(single):
    error = failure(run_once, single, options={**UPGRADE, "image": BROKEN})
    assert error.facts["rolled_back"] and single.images() == {OLD} and single.journal.switching == {}
    assert f" {OLD}." in error.msg and single.journal.history[-1].outcome == "rolled back"


def test_security_change_or_offline_upgrade_is_refused_if_pods_could_start_without_their_data(single):
    """The storage class of kind (kubernetes.io/host-path) does not bind a volume to its Kubernetes node.

    A pod returned on another one, as a new and empty database node.
    """
    record_options(single, storage="dynamic")
    for ordinal in range(3):
        volume = single[f"PersistentVolume/{NAMES.volume_name(ordinal)}"]
        single[f"PersistentVolumeClaim/{NAMES.claim_name(ordinal)}"]["spec"]["volumeName"] = volume["metadata"]["name"]
        volume["spec"] = {**volume["spec"], "hostPath": {"path": "/tmp/a"}, "nodeAffinity": {}}
    for requested in (UPGRADE, SECURE):
        error = failure(run_once, single, options=requested)
        assert error.reason == "claims_kept" and "affinity" in error.msg
    assert single.images() == {OLD}


def test_full_restart_ends_its_sql_session_and_waits_for_replicas_with_a_new_time_of_health(clock):
    """An admission policy rewrites the image, which the journal has to note."""
    world, closed = LivingWorld(clock), []
    ctx, apply = context(world, options=spec(image=NEW)), world.apply

    def apply_with_mirror(item, **how):
        return apply(json.loads(json.dumps(item).replace(f'"image": "{NEW}"', f'"image": "mirror/{NEW}"')), **how)

    world.apply, ctx.sql_session.close = apply_with_mirror, lambda: closed.append(True)
    ctx.refresh_observed_state()
    ctx.handover.timers.ranges_whole[""] = 0.0
    full_restart.restart_all_pods_or_roll_back(ctx, FULL_STOP)
    assert world.journal.rewritten == {f"mirror/{NEW}": NEW} and closed
    verbs = [write.split()[0] for write in world.writes if "StatefulSet" in write]
    assert verbs == ["patch", "apply", "patch"], "OnDelete, the template, RollingUpdate"
    assert ctx.observed.statefulset_or_raise["spec"]["updateStrategy"]["type"] == "RollingUpdate"
    assert ctx.handover.timers.ranges_whole[""] >= 1.7e9
    assert ["its replicas" in line for line in ctx.handover.lines] == [True]


def test_rollback_of_a_full_restart_is_continued_by_the_next_call(clock):
    world = LivingWorld(clock)
    with killed(world, after=lambda: bool(world.journal.switching)):
        run_once(world, options={"image": BROKEN, "upgrade_offline": True})
    ctx = context(world, options=spec(image=BROKEN))
    ctx.refresh_observed_state()
    with killed(world, after=lambda: "failed" in world.journal.switching):
        full_restart.restart_all_pods_or_roll_back(ctx, FULL_STOP)
    ctx.refresh_observed_state()
    with refused("container_crash", rolled_back=True):
        full_restart.restart_all_pods_or_roll_back(ctx, FULL_STOP)
    assert world.images() == {OLD} and sum("(container_crash)" in line for line in ctx.handover.lines) == 1


@pytest.mark.parametrize(("is_single_replica", "checks_nodes"), [(False, True), (True, False)])
def test_offline_upgrade_needs_live_nodes_unless_the_cluster_keeps_a_single_copy(is_single_replica, checks_nodes):
    ctx = context_with_settings(live(options=spec(single_replica=is_single_replica)), image=NEW, upgrade_offline=True)
    gates = full_restart.gates_before_full_restart(ctx, FULL_STOP)
    assert ("nodes_live" in gate_names(gates)) is checks_nodes


def test_security_change_checks_no_further_gates_if_the_database_does_not_answer():
    ctx = context_with_settings(without_engine(live()))
    gates = security.gates_before_security_change(ctx, RestartStep(Kind.SECURITY, "kw", title=""))
    assert gate_names(gates) == ["engine_answers", "claims_kept", "rollout_idle"]


def test_offline_upgrade_keeps_the_policy_and_secrets_of_others(world):
    names = (("NetworkPolicy", "kw"), ("Secret", NAMES.ca), ("Secret", NAMES.certificates))
    foreign = [world.put({"kind": kind, "metadata": {"name": name, "namespace": "db"}}) for kind, name in names]
    run_once(world, options={"image": NEW, "upgrade_offline": True})
    assert [world.objects.get(key) for key in names] == foreign


def test_offline_upgrade_needs_no_right_to_network_policies(world):
    world.fail["NetworkPolicy"] = KubeError(403, "Forbidden", "no")
    assert "full_stop/kw" in run_once(world, options={"image": NEW, "upgrade_offline": True})["steps"]


def test_change_to_insecure_keeps_the_policy_of_others(world):
    run_once(world, options={**SECURE, "network_policy": False})
    world.put({"kind": "NetworkPolicy", "metadata": {"name": "kw", "namespace": "db"}})
    run_once(world, options=INSECURE)
    assert world.has("NetworkPolicy/kw")
