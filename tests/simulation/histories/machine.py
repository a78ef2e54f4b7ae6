# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A state machine that makes moves on a cluster, and checks the seven laws of docs/en/how-it-works.md after each."""

import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import (
    BY_NAME,
    FORGETTABLE,
    OPERATIONS,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.volumes import is_smaller
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.health import describe_cluster_problems
from hypothesis import assume, strategies
from hypothesis.stateful import RuleBasedStateMachine, initialize, precondition, rule

from tests import REPO
from tests.simulation.histories import changes
from tests.simulation.histories.harm import run_without_harm
from tests.simulation.histories.neighbours import LABELS, Neighbours
from tests.simulation.histories.site import WAIVED, Outcome

ALL_BUT_FINALIZE = [name for name in OPERATIONS if name not in ("finalize", "remove")]
OTHER_MOVES = [  # {} is the cluster's name
    ("finalize",),
    ("stop", {}),
    ("stop", {"requests.memory": "100Mi"}),
    ("set_quota", {"requests.memory": "100Mi"}),
    ("set_quota", {"requests.storage": "10Gi"}),
    ("edit_by_hand", "delete", "Service", "{}-public"),
    ("edit_by_hand", "delete", "Secret", "writer"),
    ("edit_by_hand", "annotate", "Service", "{}-public"),
    ("edit_by_hand", "recreate", "Service", "{}-public"),
    ("import_by_hand",),
    ("scale_by_hand",),
    ("add_ports_by_hand",),
    ("remove_and_deploy", "retain"),
    ("remove_and_deploy", "wipe"),
]
UPGRADES = {
    "offline": {"upgrade_offline": True},
    "with a snapshot": {"upgrade_snapshot": True},
    "rolling, or back": {"on_failure": "rollback"},
    "rolling, or stop": {"on_failure": "stop"},
}
WRITES_OF_UPGRADE = strategies.just(0) | strategies.integers(1, 35)  # at which it is killed; 0 for never
WITHOUT_BACKUP = {"waive": [*WAIVED, "rollback_backup"]}
SQL_OBJECTS = ("users", "databases", "grants", "settings", "zones")
SCHEDULE = {"backup_schedule", "backup_options"}
FLEETING = ("resources", "sql_node_port", "outside_port")  # other options can take their meaning away
while_running = precondition(lambda machine: not machine.is_stopped)


def read_daily_job():
    """Return the module's arguments that the daily job of examples/awx adds to an inventory."""
    examples = yaml.safe_load((REPO / "examples/awx/job-templates.yml").read_text("utf-8"))
    [job] = [job for job in examples["kaiwudb_awx_job_templates"] if "renew certificates" in job["name"]]
    variables = {name.removeprefix("kaiwudb_"): value for name, value in job["extra_vars"].items()}
    return {name: value for name, value in variables.items() if name in BY_NAME}


def list_addresses(info):
    return [line for line in info["status"] if "://" in line], info["cluster"]["ui_node_port"]


class History(RuleBasedStateMachine):
    """The life of a cluster at a site.

    Attributes:
        inventory: the last inventory that worked.
        options: the same, with the values of all options that were left out since.
    """

    def __init__(self, open_site):
        super().__init__()
        self.site = open_site()
        self.neighbours = Neighbours(self.site)
        self.subjects, self.inventory, self.options = [], {}, {}
        self.is_stopped = self.has_quota = self.has_two_cas = self.has_failed = False
        self.dropped_passwords = set()

    def teardown(self):
        self.site.close()

    # ---- moves

    @initialize(
        number=strategies.integers(0, 1000),
        subjects=changes.subjects(),
        security=strategies.sampled_from(["generated", "insecure"]),
        storage=strategies.sampled_from(["local", "dynamic", "fixed"]),
        users=strategies.sampled_from([None, changes.VALUES["users"][0]]),
        quota=strategies.sampled_from([{}, {"requests.storage": "10Gi"}]),
        neighbours=strategies.sampled_from([*LABELS, None]),
        are_intrusive=strategies.booleans(),
    )
    def create(self, number, subjects, security, storage, users, quota, neighbours, are_intrusive):
        assume(number)  # whatever the seed, Hypothesis begins with the same history, in which every choice is 0
        self.subjects = subjects
        self.set_quota(quota)
        inventory = {**self.site.defaults(storage), "security": security, **({"users": users} if users else {})}
        self.begin(inventory)
        self.admit_neighbours(neighbours, are_intrusive=are_intrusive)

    def begin(self, inventory):
        assert self.deploy(inventory)
        self.site.create_tables()

    def admit_neighbours(self, labels, *, are_intrusive=True):
        self.neighbours = Neighbours(self.site, labels, are_intrusive=are_intrusive)
        self.neighbours.spread()

    @rule(data=strategies.data())
    def change(self, data):
        self.deploy(self.draw_inventory(data))

    @rule(data=strategies.data())
    def change_two_at_once(self, data):
        self.deploy(self.draw_inventory(data, count=2))

    @rule(data=strategies.data(), forgets=strategies.booleans())
    def change_and_leave_out(self, data, forgets):
        names = [name for name in self.subjects if name in self.inventory and name in (*FORGETTABLE, *SQL_OBJECTS)]
        if not names:
            self.change(data)
            return
        name = data.draw(strategies.sampled_from(names), label="leave out")
        forget = [name] if forgets and name in FORGETTABLE else []
        inventory = self.draw_inventory(data)
        self.deploy({other: value for other, value in inventory.items() if other != name}, forget)

    @while_running
    @rule(data=strategies.data(), write=strategies.integers(1, 25), pauses=strategies.booleans())
    def kill(self, data, write, pauses):
        self.kill_and_complete(self.draw_inventory(data), write, pauses=pauses)

    @while_running
    @rule(way=strategies.sampled_from(list(UPGRADES)), write=WRITES_OF_UPGRADE, pauses=strategies.booleans())
    def upgrade(self, way, write, pauses):
        self.kill_and_complete(self.with_other_image(), write, pauses=pauses, **UPGRADES[way])

    @while_running
    @rule(way=strategies.sampled_from(list(UPGRADES)), write=WRITES_OF_UPGRADE)
    def fail_to_upgrade(self, way, write):
        crashing = self.with_permissions({**self.inventory, "image": self.site.images[2], **UPGRADES[way]})
        _check, outcome = run_without_harm(self.site, self.neighbours, crashing, kill_at=write)
        assert not outcome, "law 6: an upgrade to a release that crashes is green"
        self.has_failed |= bool(outcome.writes)
        if crashing.get("on_failure") != "stop" and not outcome.is_killed:
            assert self.site.options_in_force()["image"] == self.options["image"], f"law 5: no return: {outcome}"
        assert self.deploy(self.inventory), "law 5: the last inventory does not work after a failed upgrade"

    @while_running
    @rule(write=strategies.integers(0, 60), pauses=strategies.booleans())
    def return_to_snapshot(self, write, pauses):
        """Only time series need the snapshot. They go afterwards, because they forbid other changes of the image."""
        self.set_quota({})
        older, newer = ({**self.inventory, "image": image} for image in self.site.images[:2])
        assert self.run(self.with_permissions(older))
        self.site.set_time_series(exists=True)
        assert self.deploy(newer, upgrade_snapshot=True)
        check = self.kill_and_complete(older, write, pauses=pauses, **WITHOUT_BACKUP)
        assert f"rollback/{self.site.name}" in check.result.get("steps", ()), f"law 5: no way back: {check}"
        self.site.set_time_series(exists=False)

    @rule(data=strategies.data())
    def change_during_pause(self, data):
        self.pause(self.draw_inventory(data))

    @while_running
    @rule(data=strategies.data(), move=strategies.sampled_from(OTHER_MOVES))
    def change_and_operate(self, data, move):
        """Make one of the moves below. They share a rule, so that most moves are changes of the inventory."""
        self.change(data)
        getattr(self, move[0])(*move[1:])

    @precondition(lambda machine: machine.is_stopped)
    @rule()
    def start(self):
        if not self.play({"state": "started"}):
            assert self.has_quota, "a stopped cluster does not start"
            small = {name: value for name, value in self.inventory.items() if name not in ("cpu", "memory")}
            self.deploy({**small, "resources": {"requests": {"memory": "16Mi"}}})
            assert self.play({"state": "started"}), "law 5: a stopped cluster does not start with smaller requests"
        self.is_stopped = False
        self.check_derived_objects()

    def kill_and_complete(self, inventory, write, *, pauses, **how):
        """Kill a run, perhaps pause the cluster by hand, and run again. Return what check mode has said before."""
        arguments = self.with_permissions(inventory | how)
        check, outcome = run_without_harm(self.site, self.neighbours, arguments, kill_at=write)
        assert outcome or outcome.is_killed or check.is_doubtful, f"law 2: check mode accepts what fails: {outcome}"
        if check.is_doubtful:
            self.has_failed |= bool(outcome.writes)
        elif pauses and self.site.client.get("StatefulSet", self.site.name, self.site.namespace):
            self.site.edit("pause", "StatefulSet", self.site.name)
            self.try_all_operations(inventory | how)
            how["paused"] = False
        outcome = self.deploy(inventory, **how)
        assert outcome or check.is_doubtful, f"a killed run cannot be completed: {outcome}"
        return check

    def pause(self, changed):
        """Pause the cluster, ask for a change and a repair, and end the pause."""
        if self.is_stopped:
            self.site.edit("pause", "StatefulSet", self.site.name)
        else:
            assert self.play({"paused": True, "operations": ["reconfigure"]}), "the cluster cannot be paused"
            self.site.edit("delete", "Service", self.site.names.public)
        self.try_all_operations(self.inventory | changed)
        assert self.play({"paused": False, "operations": ["reconfigure"]}), "law 5: the pause does not end"
        self.deploy(self.inventory | changed)

    def try_all_operations(self, inventory):
        for arguments in (
            self.with_permissions(inventory),
            self.with_permissions(self.with_other_image() | WITHOUT_BACKUP),
            {"operations": ["finalize"]},
            {"state": "started" if self.is_stopped else "stopped"},
            self.build_removal("wipe"),
        ):
            self.run(arguments)

    def stop(self, hard):
        self.is_stopped = bool(self.play({"state": "stopped"}))
        self.set_quota(hard)

    def finalize(self):
        if self.play({**self.inventory, "operations": ["finalize"]}):
            self.has_two_cas = False
            self.check_derived_objects()

    def set_quota(self, hard):
        self.site.set_quota(hard)
        self.has_quota = bool(hard)

    def edit_by_hand(self, verb, kind, name):
        if kind != "Secret" or "users" in self.inventory:
            self.neighbours.give_up([(kind, name)])
            self.site.edit(verb, kind, name.format(self.site.name))
            assert self.deploy(self.inventory), "an edit is not repaired"

    def import_by_hand(self):
        self.site.import_objects()
        assert self.deploy(self.inventory), "an imported cluster is not accepted"

    def scale_by_hand(self):
        replicas = self.site.options_in_force()["replicas"]
        if not self.has_quota:
            names = self.site.names
            self.neighbours.give_up(
                [("Pod", names.pod_name(replicas)), ("PersistentVolumeClaim", names.claim_name(replicas))]
            )
            self.site.edit("scale", "StatefulSet", self.site.name)
            assert self.deploy({**self.inventory, "replicas": replicas}), (
                "a StatefulSet that was scaled is not repaired"
            )

    def add_ports_by_hand(self):
        before = self.check_health()
        with self.site.with_foreign_ports():
            after, _report, _writes = self.site.read_status(self.inventory)
        assert list_addresses(after) == list_addresses(before), "law 6: status names a port of others"

    def remove_and_deploy(self, volumes):
        self.set_quota({})
        before = self.site.snapshot()
        assert self.play(self.build_removal(volumes))
        kept = {f"Secret/{self.site.name}-users"} if volumes == "retain" else set()
        assert self.site.snapshot().keys() <= kept, "law 4: objects outlive their cluster"
        daily = self.run(self.options | read_daily_job())
        assert not daily.writes, f"law 7: the daily job creates a cluster: {daily}"
        assert not daily, f"law 6: the daily job is green without a cluster: {daily}"
        self.neighbours.spread()
        self.site.deploy_anew(self.with_permissions(self.options), self.run)
        assert self.has_two_cas or self.site.snapshot() == before, "law 4: the cluster differs from a new one"
        self.has_two_cas = False
        assert self.deploy(self.options)

    # ---- laws

    def draw_inventory(self, data, count=1):
        inventory = dict(self.inventory)
        for _change in range(count):
            name = data.draw(strategies.sampled_from(self.subjects), label="option")
            others = [value for value in changes.VALUES[name] if value != inventory.get(name, BY_NAME[name].default)]
            value = data.draw(strategies.sampled_from(others or changes.VALUES[name]), label="value")
            inventory |= self.site.complete_change(name, value)
        return inventory

    def with_permissions(self, inventory):
        return {**inventory, "operations": ALL_BUT_FINALIZE, "confirm": self.site.name, "volumes": "wipe"}

    def with_other_image(self):
        old, new = self.site.images[:2]
        return {**self.inventory, "image": new if self.options["image"] == old else old}

    def build_removal(self, volumes):
        removal = {"state": "absent", "confirm": self.site.name, "volumes": volumes, "deletion_protection": False}
        return {**removal, "image": self.options["image"]}

    def run(self, arguments) -> Outcome:
        """Run in check mode, then really. Check law 7."""
        return run_without_harm(self.site, self.neighbours, arguments)[1]

    def play(self, arguments) -> Outcome:
        """Run in check mode, then really, then again. Check laws 2, 3 and 7."""
        check, outcome = run_without_harm(self.site, self.neighbours, arguments)
        if not outcome:
            self.has_failed |= bool(outcome.writes)
            assert check.is_doubtful, f"law 2: check mode accepts what fails: {outcome}"
            assert check or not outcome.writes, f"law 2: a refused run writes: {outcome}"
            return outcome
        again = self.site.run(arguments)
        assert not again.writes, f"law 3: the same run writes again: {again}"
        if not self.is_stopped:
            assert again, f"law 3: the same run fails: {again}"
            assert not again.result["changed"], f"law 3: the same run reports a change: {again}"
        return outcome

    def deploy(self, inventory, forget=(), **how) -> Outcome:
        """Deploy an inventory, and check all laws. `how` are options of this run alone."""
        outcome = self.play(self.with_permissions({**inventory, **how, "forget": list(forget)}))
        if self.is_stopped:
            self.accept_what_a_stopped_cluster_has_taken(inventory, forget if outcome else ())
            return outcome
        if not outcome:
            assert self.inventory, f"the first inventory fails: {outcome}"
            back = self.play(self.with_permissions(self.options))
            assert back, f"law 5: the last inventory no longer works: {back}"
        else:
            self.accept(inventory, forget)
            if self.options.get("backup_schedule") and inventory.keys() & SCHEDULE == {"backup_options"}:
                assert "keep their earlier" in str(outcome.result["warnings"]), "law 1: backup_options is ignored"
            is_rollback = any(step.startswith(("rollback/", "reload")) for step in outcome.result["steps"])
            if not is_rollback:  # its plan has no other subject
                self.has_two_cas = any(step.startswith("certificates/") for step in outcome.result["remaining"])
        self.check_derived_objects()
        self.compare_with_inventory_and_new_cluster()
        self.check_health()
        self.neighbours.spread()
        return outcome

    def check_health(self):
        """Law 6: after a run that has succeeded, the pods are as wished, and status and report find no fault."""
        info, report, writes = self.site.read_status(self.inventory)
        assert not writes, "law 6: status writes"
        wished = self.options.get("replicas", info["cluster"]["replicas"])
        pods = [(node["image"], node["ready"], node["live"]) for node in info["nodes"] if node["pod"]]
        assert pods == [(self.options["image"], True, True)] * wished, "law 6: the run was green too early"
        assert self.has_two_cas or info["drift"] == [], "law 6: status shows drift"
        assert not (problems := describe_cluster_problems(info)), f"law 6: a healthy cluster has problems: {problems}"
        outcomes = {operation["outcome"] for operation in report["operations"]}
        assert self.has_failed or outcomes <= {"done"}, "law 6: a finished operation looks unfinished"
        return info

    def accept(self, inventory, forget):
        self.inventory = inventory
        options = {name: value for name, value in self.options.items() if name not in forget}
        in_force = self.site.options_in_force()
        self.options = {name: value for name, value in options.items() if name not in FLEETING or name in in_force}
        if "storage_limit" in in_force:  # then the size is only the initial one
            self.inventory = {**inventory, "storage_size": in_force["storage_size"]}
            if is_smaller(in_force["storage_limit"], in_force["storage_size"]):
                self.raise_limit_to_size()
        absent = [user["name"] for user in inventory.get("users", ()) if user.get("state") == "absent"]
        if "grants" in self.options:  # those that were left out end with their user
            self.options["grants"] = [grant for grant in self.options["grants"] if grant["roles"] not in absent]
        self.options |= self.inventory
        if "backup_schedule" not in inventory and "backup_options" in options:  # a kept schedule keeps its options
            self.options["backup_options"] = options["backup_options"]

    def raise_limit_to_size(self):
        """Volumes do not shrink to a lower limit, and no new cluster could be compared with such a one."""
        self.inventory["storage_limit"] = self.inventory["storage_size"]
        assert self.play(self.with_permissions(self.inventory)), "law 5: the limit cannot be raised again"

    def accept_what_a_stopped_cluster_has_taken(self, inventory, forget):
        in_force = self.site.options_in_force()
        taken = {name: value for name, value in inventory.items() if self.site.is_same(name, value, in_force)}
        defaults = {name: "auto" if BY_NAME[name].kind == "memory_share" else BY_NAME[name].default for name in forget}
        forgotten = [name for name in forget if self.site.is_same(name, defaults[name], in_force)]
        kept = {name: value for name, value in self.inventory.items() if name not in forgotten}
        self.accept(kept | {name: value for name, value in taken.items() if BY_NAME[name].scope != "run"}, forgotten)

    def check_derived_objects(self):
        """Laws 3 and 4: every login follows the cluster, and a dropped user's password never returns."""
        assert self.site.list_stale_logins() == [], "law 3: a Secret has an old CA or password"
        passwords = self.site.read_passwords()
        absent = [user["name"] for user in self.options.get("users", ()) if user.get("state") == "absent"]
        self.dropped_passwords.update(password for name, password in self.site.passwords_seen if name in absent)
        assert self.dropped_passwords.isdisjoint(passwords), "law 4: the password of a dropped user is in use"

    def compare_with_inventory_and_new_cluster(self):
        in_force = self.site.options_in_force()
        recorded = {name: value for name, value in self.inventory.items() if BY_NAME[name].scope != "run"}
        ignored = [name for name, value in recorded.items() if not self.site.is_same(name, value, in_force)]
        assert ignored == [], "law 1: an option is ignored"
        drift = self.site.run(self.with_permissions(self.inventory), check=True)
        assert drift, f"law 3: drift fails: {drift}"
        assert self.has_two_cas or drift.result["differences"] == [], "law 3: drift is not empty"
        expected = self.site.snapshot_of_new_cluster(self.with_permissions(self.options))
        if expected is not None and not self.has_two_cas:
            assert self.site.snapshot() == expected, "law 4: the cluster differs from a new one"
