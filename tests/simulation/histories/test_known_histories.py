# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Short histories that break a law if one part of a plan is missing. They have the same checks as invented ones."""

import itertools

import pytest

from tests.simulation.histories.api_server import ApiServerSite
from tests.simulation.histories.changes import APPS, NOW, ONLY_APPS, READ_ALL, logins
from tests.simulation.histories.machine import History
from tests.simulation.histories.simulation import SimulatedSite
from tests.support.samples import sample_cases

USERS = {"users": logins(f"{APPS}/reader", "writer")}
SCHEDULE = {"backup_schedule": "daily 02:30"}
SECURE = {"security": "generated"}
INSECURE = {"security": "insecure"}
NEIGHBOURS = ("admit_neighbours", "no labels")
PROXY = {
    "name": "proxy",
    "image": "proxy:1",
    "ports": [{"containerPort": 80}],
    "livenessProbe": {"httpGet": {"port": 80}},
}
SIDECAR = {"spec": {"containers": [PROXY]}}
SMALL = {"requests": {"memory": "32Mi"}}
ON_SSD = [{"database": "defaultdb", "constraints": ["+zone=a", "+ssd"]}]
QUOTA = {"requests.memory": "100Mi"}


def refused(**options):
    return ("refuse", options)


def left_out(name):
    return ("leave_out", name)


# A dictionary is a change of the inventory that must work. A tuple is another move of the machine.
HISTORIES = {
    "others add ports to all Services": [{"outside": "nodeport", "ui": "nodeport"}, ("add_ports_by_hand",)],
    "others create objects again": [
        ("edit_by_hand", "recreate", "Service", "kw-public"),
        ("edit_by_hand", "recreate", "ServiceAccount", "kw"),
    ],
    "an offline upgrade beside the policy and Secrets of others": [
        INSECURE,
        NEIGHBOURS,
        ("upgrade", "offline", 0, False),
    ],
    "others have the names that later changes need": [INSECURE, NEIGHBOURS, SECURE, USERS | SCHEDULE | {"replicas": 4}],
    "others have the names of a new cluster": [NEIGHBOURS, ("remove_and_deploy", "wipe")],
    "an upgrade is given up when only the template has its image": [("fail_to_upgrade", "rolling, or stop", 12)],
    "a rollback is killed while it deletes the snapshot": [("return_to_snapshot", 50, False)],
    "a rollback is paused while it deletes the snapshot": [("return_to_snapshot", 50, True)],
    "a rollback is paused during its outage": [("return_to_snapshot", 30, True)],
    "a snapshot returns while a new CA waits": [
        {"ca_since": NOW},
        ("fail_to_upgrade", "with a snapshot", 35),
        ("finalize",),
        {},
    ],
    "a stopped cluster is paused": [("stop", {}), ("pause", {"cache": "64MiB"}), ("start",)],
    "others scale the StatefulSet": [("scale_by_hand",)],
    "a new cluster has a schedule": [SCHEDULE, ("remove_and_deploy", "wipe")],
    "logins follow a new CA": [USERS, {"ca_since": NOW}, ("finalize",)],
    "logins of users that are left out follow a new CA": [USERS, left_out("users"), {"ca_since": NOW}, ("finalize",)],
    "a size over the quota": [("set_quota", {"requests.storage": "10Gi"}), refused(storage_size="20Gi")],
    "a quota shrinks while the cluster is stopped": [("stop", QUOTA), ("start",)],
    "smaller pods fit a quota only when all are replaced": [("set_quota", QUOTA), refused(resources=SMALL)],
    "a quota has no room to erase a volume": [
        {"resources": SMALL, "replicas": 4},
        ("set_quota", QUOTA),
        refused(replicas=3),
    ],
    "a quota has no room to try a new image": [
        {"resources": SMALL},
        ("set_quota", QUOTA),
        refused(image=1),
        {"image": 1, "pre_pull": False},
    ],
    "a quota demands requests of the pod that erases a volume": [
        {"resources": {}, "replicas": 4},
        ("set_quota", QUOTA),
        refused(replicas=3),
    ],
    "a user is dropped and comes back": [
        USERS,
        {"users": logins(None, "writer")},
        USERS,
        ("remove_and_deploy", "wipe"),
    ],
    "a login moves to another Secret": [USERS, {"users": logins("report", f"{APPS}/other")}],
    "a login in a missing namespace": [refused(users=logins("nowhere/report", "writer"))],
    "a name leaves the certificate": [{"outside_hosts": ["kw.example.com", "*.a.example.com"]}, {"outside_hosts": []}],
    "the locality is forgotten": [{"locality": "none"}, ("leave_out", "locality", ["locality"])],
    "an annotation is replaced": [{"service_annotations": {"a": "1"}}, {"service_annotations": {"b": "2"}}],
    "all clients are allowed again": [{"sql_clients": ONLY_APPS}, {"sql_clients": []}],
    "the network policy is switched off": [{"network_policy": False}],
    "Prometheus' annotations go": [{"monitoring": "annotations"}, {"monitoring": "none"}],
    "a node port loses its meaning": [
        {"service_type": "NodePort", "sql_node_port": 31001},
        left_out("sql_node_port"),
        {"service_type": "ClusterIP"},
    ],
    "a cluster on kept volumes gets its logins": [USERS, ("remove_and_deploy", "retain")],
    "logins get passwords with TLS": [{"security": "insecure"}, USERS, {"security": "generated"}],
    "logins that are left out get passwords with TLS": [
        {"security": "insecure"},
        USERS,
        left_out("users"),
        {"security": "generated"},
    ],
    "a node port is given without its type": [
        {"service_type": "NodePort", "sql_node_port": 31001},
        refused(service_type="ClusterIP"),
    ],
    "a new CA comes with a new name": [{"ca_since": NOW, "outside_hosts": ["a.example.com"]}, ("finalize",), {}],
    "a schedule that is left out says that it keeps its options": [
        SCHEDULE,
        left_out("backup_schedule"),
        {"backup_options": {"location": "s3://elsewhere"}},
    ],
    "backups follow TLS without their options": [SCHEDULE, left_out("backup_options"), {"security": "insecure"}],
    "a database with a zone is dropped": [
        {"databases": ["shop"], "zones": [{"database": "shop", "gc_ttlseconds": 600}]},
        refused(databases=[{"name": "shop", "state": "absent"}]),
    ],
    "a zone asks for nodes that are not there": [refused(zones=ON_SSD)],
    "a zone asks for nodes that the run does not bring": [
        refused(zones=ON_SSD, replicas=4),
        refused(zones=ON_SSD, cache="64MiB"),
        {"replicas": 4},
        refused(zones=ON_SSD, replicas=3),
    ],
    "a setting has a value of another type": [
        refused(settings={"server.rest.timeout": 1, "kv.rangefeed.enabled": "maybe"})
    ],
    "the limit falls below the size": [{"storage_size": "20Gi"}, left_out("storage_size"), {"storage_limit": "5Gi"}],
    "a new quota demands requests that the pods lack": [
        {"resources": {}},
        ("set_quota", QUOTA),
        refused(restart_id="one"),
        ("deploy_if_possible", {"storage_size": "2Gi"}),
        ("stop", QUOTA),
        ("start",),
    ],
    "a directory of an administrator is wiped": [
        {"local_pv_prepare": "ssh", "replicas": 4},
        {"replicas": 3},
        {"replicas": 4},
    ],
    "resources no longer override the memory": [{"memory": "256Mi"}, left_out("resources")],
    "a user is dropped after its grant was left out": [
        USERS,
        {"grants": [READ_ALL]},
        left_out("grants"),
        {"users": logins(None, "writer")},
    ],
    "a boolean is written as a number": [{"settings": {"kv.rangefeed.enabled": "0"}}],
    "a user with grants is dropped": [USERS, {"grants": [READ_ALL]}, refused(users=logins(None, "writer"))],
}

IMPORT = ("import_by_hand",)
# In these, it matters who owns a field, and which defaults it gets.
HISTORIES_WITH_API_SERVER = {
    "an import is no drift": [{"pod_overrides": SIDECAR}, IMPORT],
    "options leave an imported template": [
        {"env": {"A": "one"}, "node_selector": {"kubernetes.io/os": "linux"}, "pod_overrides": SIDECAR},
        IMPORT,
        {"env": {}, "node_selector": {}, "pod_overrides": {}, "locality": "none"},
    ],
    "TLS leaves an imported cluster": [USERS, IMPORT, INSECURE],
    "a user leaves an imported cluster": [USERS, IMPORT, {"users": logins(None, "writer")}],
    "the old CA leaves an imported cluster": [{"ca_since": NOW}, IMPORT, ("finalize",), {}],
    "additions outlive larger volumes": [NEIGHBOURS, {"storage_size": "2Gi"}, {"cache": "64MiB"}],
}


class KnownHistory(History):
    def make_move(self, move):
        if isinstance(move, dict):
            assert self.deploy(self.with_changes(move))
        else:
            getattr(self, move[0])(*move[1:])

    def with_changes(self, options):
        changes = [self.site.complete_change(name, value) for name, value in options.items()]
        return self.inventory | {name: value for change in changes for name, value in change.items()}

    def refuse(self, options):
        assert not self.deploy(self.with_changes(options))

    def deploy_if_possible(self, options):
        self.deploy(self.with_changes(options))

    def leave_out(self, name, forget=()):
        assert self.deploy({other: value for other, value in self.inventory.items() if other != name}, forget)


@pytest.fixture(params=["local", pytest.param("dynamic", marks=pytest.mark.exhaustive)])
def history(request):
    machine = KnownHistory(SimulatedSite)
    machine.begin({**machine.site.defaults(request.param), "security": "generated"})
    yield machine
    machine.teardown()


@pytest.mark.parametrize("moves", sample_cases((pytest.param(moves, id=name) for name, moves in HISTORIES.items()), 5))
def test_history_breaks_no_law(history, moves):
    for move in moves:
        history.make_move(move)


@pytest.mark.parametrize("moves", HISTORIES_WITH_API_SERVER.values(), ids=HISTORIES_WITH_API_SERVER)
@pytest.mark.thorough
@pytest.mark.subjects("core", "volumes", "removal")
@pytest.mark.part("histories-api-server")
def test_history_breaks_no_law_with_api_server(api_client, request, moves):
    history = KnownHistory(lambda: ApiServerSite(api_client))
    request.addfinalizer(history.teardown)
    history.begin({**history.site.defaults("dynamic"), **SECURE})
    for move in [*moves, ("remove_and_deploy", "wipe")]:  # which compares the cluster with a new one
        history.make_move(move)


def test_no_node_leaves_for_a_larger_volume_if_a_quota_would_refuse_its_next_pod():
    history = KnownHistory(SimulatedSite)
    history.begin({**history.site.defaults("fixed"), "security": "generated"})
    for move in [("set_quota", QUOTA), refused(storage_size="2Gi"), ("set_quota", {}), {"storage_size": "2Gi"}]:
        history.make_move(move)
    history.teardown()


def test_node_that_was_leaving_for_a_larger_volume_goes_on_leaving_after_a_kill():
    history = KnownHistory(SimulatedSite)
    history.begin({**history.site.defaults("fixed"), "security": "insecure"})
    larger = history.with_changes({"storage_size": "2Gi"})
    history.site.run(history.with_permissions(larger), kill_at=9)
    plan = history.site.run(history.with_permissions(larger), check=True).result
    assert history.site.client.engine[4]["leaving"]
    assert plan["steps"] == [f"renew/kw-{ordinal}" for ordinal in (3, 2, 1, 0)]
    assert history.deploy(larger)
    history.teardown()


@pytest.mark.parametrize("back", [{}, {"storage_limit": "1Gi"}])
def test_size_of_a_run_that_was_killed_before_a_claim_grew_can_be_taken_back(history, back):
    site, larger = history.site, history.with_permissions({**history.inventory, "storage_size": "2Gi"})
    write = 0
    while site.options_in_force()["storage_size"] != "2Gi":
        write += 1
        site.run(larger, kill_at=write)
        assert site.client.has("StatefulSet/kw") or site.run(larger, kill_at=5).result["reason"] == "killed"
    history.make_move(back)


def test_helper_pod_of_a_killed_run_does_not_count_against_the_quota_of_the_next(history):
    history.make_move({"resources": SMALL})
    history.set_quota({"requests.memory": "128Mi"})
    upgrade, write = history.with_permissions(history.with_changes({"image": 1})), 0
    while len(history.site.client.list("Pod")[0]) == 3:
        write += 1
        assert history.site.run(upgrade, kill_at=write).result["reason"] == "killed"
    history.make_move({"image": 1})


def test_running_backup_counts_against_the_quota_of_a_helper_pod(history):
    history.make_move({"resources": SMALL})
    pod = history.site.client["Pod/kw-0"]
    labels = {**pod["metadata"]["labels"], "app.kubernetes.io/component": "backup"}
    history.site.client.create(
        {**pod, "metadata": {"name": "night", "namespace": history.site.namespace, "labels": labels}}
    )
    history.set_quota({"requests.memory": "128Mi"})
    history.make_move(refused(image=1))


def test_each_new_ca_or_password_starts_a_backup_and_nothing_else_does(history):
    history.make_move(SCHEDULE)
    for options in (history.with_changes(USERS), history.with_changes({"ca_since": NOW}), {"operations": ["finalize"]}):
        assert "schedule/kw-backups" in history.site.run(options).result["steps"]
        assert history.site.run(options).result["steps"] == []


@pytest.mark.parametrize("write", [7, 11])
def test_killed_run_is_closed_although_the_new_ca_waits_for_finalize(history, write):
    inventory = history.with_changes({"ca_since": NOW})
    assert history.site.run(history.with_permissions(inventory), kill_at=write).result["reason"] == "killed"
    assert history.deploy(inventory)


def test_finalize_is_refused_while_a_login_lacks_the_new_ca(history):
    history.make_move(USERS)
    old = history.site.client["Secret/reader"]["data"]["ca.crt"]
    history.make_move({"ca_since": NOW})
    history.site.client["Secret/reader"]["data"]["ca.crt"] = old
    outcome = history.site.run({"operations": ["finalize"]})
    assert (outcome.result["reason"], outcome.writes) == ("ca_not_spread", [])


def test_new_name_does_not_switch_to_a_ca_that_programs_may_lack(history):
    before = history.site.read_secrets()["kw-certificates"]["node.crt"]
    history.make_move({"ca_since": NOW})
    history.make_move({"outside_hosts": ["a.example.com"]})
    assert history.site.read_secrets()["kw-certificates"]["node.crt"] == before


@pytest.mark.parametrize(("databases", "is_warned_of"), [([], True), (["shop"], False)])
def test_login_for_a_database_that_will_not_exist_gets_a_warning(history, databases, is_warned_of):
    users = [{"name": "report", "secret": "report", "database": "shop"}]
    outcome = history.site.run({**history.inventory, "users": users, "databases": databases}, check=True)
    assert ("names database shop, which does not exist" in str(outcome.result["warnings"])) == is_warned_of


@pytest.mark.exhaustive
def test_users_of_an_insecure_cluster_get_passwords_when_it_becomes_secure_even_after_a_kill():
    for write in itertools.count(1):
        history = KnownHistory(SimulatedSite)
        history.begin({**history.site.defaults("dynamic"), "security": "insecure", "users": [{"name": "report"}]})
        is_complete = history.site.run(history.with_permissions(history.inventory | SECURE), kill_at=write)
        history.make_move(SECURE)
        assert history.site.accepts_login("report", history.site.read_secrets()["kw-users"]["report"])
        history.teardown()
        if is_complete:
            break
