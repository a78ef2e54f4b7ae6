# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A user who does what each failure and each finding advises, and nothing else.

1. Of several remedies, the user takes one whose sentence `first` they can carry out. See `User.find_chores`.
2. After a remedy has worked, the user repeats the command that has failed.
3. A decision is a wish of its own. If it changes the inventory, it replaces the first wish.
"""

import random
import re
from dataclasses import dataclass, field
from functools import cache, partial

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import ordinal_in_name
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.condition import State
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.remedy import Remedy
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import (
    kaiwudb_node_decommission,
    kaiwudb_node_maintenance,
    kaiwudb_node_replace,
)
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.known_variables import READ_BY
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.waves import _find_rollout_obstacle

from tests import REPO
from tests.simulation.histories import changes
from tests.simulation.histories.limits import IMPOSSIBLE, MACHINES, LimitedSite
from tests.simulation.histories.site import WAIVED, Outcome

MAX_REMEDIES = 3
MOVES = 6
ORDINARY_OPTIONS = ("env", "cpu", "tolerations", "service_type", "storage_size")
# The words by which a sentence points to the wrong value of an option.
CUES = {
    "replicas": "replicas",
    "image": "image|log",
    "env": "env|log",
    "memory": "memory",
    "node_selector": "node_selector",
}


class BadAdvice(AssertionError):
    """A dead end or a circle."""


@cache
def read_operations(playbook):
    """Return the operations that a playbook allows by default."""
    text = (REPO / f"playbooks/{playbook}.yml").read_text("utf-8")
    lists = re.findall(r"\[([\w', ]+)\]", text.partition("__kaiwudb_operations:")[2].partition("always:")[0][:400])
    return re.findall(r"\w+", max(lists, key=len))


@dataclass(frozen=True)
class Command:
    playbook: str
    variables: dict = field(default_factory=dict)

    def without(self, names):
        return Command(self.playbook, {name: value for name, value in self.variables.items() if name not in names})

    def __str__(self):
        return Remedy(self.playbook, self.variables).format_command("").partition("kubernetes.")[2]


class User:
    """Attributes: `working` is the last inventory that worked, and `diary` all that has happened."""

    def __init__(self, site, storage, choose=lambda remedies: remedies[0]):
        self.site = site
        self.world = site.client
        self.choose = choose
        self.inventory = {**site.defaults(storage), "security": "insecure", "replicas": 3, "wait_timeout": 30}
        del self.inventory["resources"]
        self.inventory["memory"] = "256Mi"
        self.working = dict(self.inventory)
        self.diary = [f"{storage} storage"]
        self.has_quota = False

    # ---- commands

    def run(self, command, kill_at=0):
        if unread := {f"kaiwudb_{name}" for name in command.variables} - READ_BY[command.playbook]:
            self.fail(f"{command.playbook} does not read {unread}")
        outcome = self._run_playbook(command.playbook, dict(command.variables), kill_at)
        self.diary.append(f"$ {command}\n      {outcome.result.get('reason', 'ok')}: {outcome}")
        if self.world.list_lost_ranges():
            self.fail("rows are lost")
        if outcome and command == Command("deploy") and self.world.do_all_pods_serve():
            self.working = dict(self.inventory)
        if outcome and command.playbook in ("upgrade", "rollout") and self.world.do_all_pods_serve():
            self.working["image"] = self.site.options_in_force()["image"]
        return outcome

    def _run_playbook(self, playbook, variables, kill_at):
        given = {**self.inventory, **variables, "waive": [*WAIVED, *variables.get("waive", ())]}
        run = partial(self.site.run, kill_at=kill_at)
        common = {name: given[name] for name in ("waive", "wait_timeout")}
        if playbook in ("stop", "start"):
            return run({**common, "state": "stopped" if playbook == "stop" else "started"})
        if playbook == "pause":
            return run({"paused": given.get("pause", True), "operations": ["reconfigure"]})
        if playbook == "decommission":
            arguments = {**common, "node": given["node"], "state": given.get("node_state", "decommissioned")}
            return run(arguments, create_task=kaiwudb_node_decommission.create_task)
        if playbook == "replace_node":
            own = {name: given.get(name) for name in ("node", "kubernetes_node", "lost", "volumes")}
            return run(common | own, create_task=kaiwudb_node_replace.create_task)
        if playbook == "maintain_node":
            own = {"kubernetes_node": given["kubernetes_node"], "state": given["maintenance_state"], "window": None}
            return run(common | own, create_task=kaiwudb_node_maintenance.create_task)
        if playbook == "remove":
            own = {name: given.get(name) for name in ("image", "volumes", "confirm", "deletion_protection")}
            return run({**own, "state": "absent"})
        if playbook == "rollout" and (obstacle := _find_rollout_obstacle(self.read_status())):
            return Outcome({"msg": obstacle, "reason": "left_out", "remedies": []}, [], [])
        if playbook == "restart":
            given["restart_id"] = self.site.next_second().replace("+00:00", "Z")
        if playbook not in ("deploy", "rollout") or "operations" not in variables:
            given["operations"] = read_operations(playbook)
        return run(given)

    def read_status(self):
        return self.site.read_status(self.inventory)[0]

    def edit_inventory(self, **values):
        """Set these options. None leaves one out."""
        self.diary.append(f"inventory: {values}")
        self.inventory = {name: value for name, value in (self.inventory | values).items() if value is not None}

    def return_to_working_inventory(self):
        edited = [name for name, value in self.inventory.items() if value != self.working.get(name)]
        self.edit_inventory(**{name: self.working.get(name) for name in edited})

    def set_quota(self, hard):
        self.diary.append(f"quota: {hard}")
        self.site.set_quota(hard)
        self.has_quota = bool(hard)
        self.world.settle()

    def suffer(self, accident, ordinal):
        machine = self.world.machine_of(ordinal)
        self.diary.append(f"{accident}: {machine} of {self.site.names.pod_name(ordinal)}")
        if accident == "damaged store":
            self.world.disk_dies(ordinal)
            return
        if accident != "machine down":
            self.world.lost.add(machine)
        self.world.node_dies(machine, gone=accident == "machine deleted")

    def maintain(self, ordinal, state):
        """Return the command for the machine of a pod."""
        return Command("maintain_node", {"kubernetes_node": self.world.machine_of(ordinal), "maintenance_state": state})

    # ---- advice

    def fail(self, problem):
        raise BadAdvice("\n  ".join([problem, *self.diary]))

    def pursue(self, wish, decisions=()):
        """Run a command, and follow the remedies until it succeeds or the user decides otherwise."""
        pending = [wish]
        reasons = []
        while pending:
            outcome = self.run(pending[-1])
            if outcome:
                pending.pop()
                continue
            reasons.append(f"{pending[-1].playbook}: {outcome.result['reason']}")
            before = self.inventory
            remedy = self.prepare(map(Remedy.from_result, outcome.result["remedies"]), reasons[-1])
            corrected = {name for name, value in before.items() if value != self.inventory.get(name)}
            pending = [command.without(corrected) for command in pending]
            command = self.build_command(remedy, pending[-1])
            if len(reasons) > MAX_REMEDIES + remedy.is_decision or decisions.count(reasons[-1]) >= MAX_REMEDIES:
                self.fail(f"circle: {', '.join(reasons)}")
            if remedy.is_decision:
                self.pursue(command, (*decisions, reasons[-1]))
                if remedy.playbook and not remedy.changes_inventory:
                    self.pursue(wish, (*decisions, reasons[-1]))
                return
            if not remedy.playbook or command == pending[-1]:
                pending.pop()
            pending.append(command)

    def follow_status(self):
        """Follow the remedies of the worst problem, until status reports none."""
        followed = []
        while problems := [item for item in self.read_status()["findings"] if item["severity"] != State.HINT]:
            problem = next((item for item in problems if item["remedies"]), problems[0])
            followed.append(f"status: {problem['kind']} {problem['about']}".strip())
            self.diary.append(f"$ status\n      {problem['kind']}: {problem['about']} {problem['facts']}")
            if followed.count(followed[-1]) > MAX_REMEDIES:
                self.fail(f"circle: {', '.join(followed)}")
            remedy = self.prepare(map(Remedy.from_result, problem["remedies"]), followed[-1])
            if remedy.playbook:
                self.pursue(self.build_command(remedy, None))

    def deploy_until_it_serves(self):
        """Check that the advice leads to a serving database, even if the user makes decisions on the way."""
        for _decision in range(MAX_REMEDIES + 1):
            self.pursue(Command("deploy"))
            if self.world.do_all_pods_serve():
                self.working = dict(self.inventory)
                return
        self.fail("the database does not serve in the end")

    def build_command(self, remedy, failed):
        if remedy.changes_inventory:
            self.edit_inventory(**{name: value for name, value in remedy.variables.items() if name != "confirm"})
        if remedy.playbook:
            return Command(remedy.playbook, dict(remedy.variables))
        return Command(failed.playbook, {**failed.variables, **remedy.variables})

    def prepare(self, remedies, failure):
        """Choose a remedy that the user can follow, and do what it asks for first."""
        possible = [remedy for remedy in remedies if not remedy.first or self.find_chores(remedy.first)]
        if not possible:
            self.fail(f"dead end: {failure}")
        remedy = self.choose(possible)
        self.diary.append(f"follows: {remedy.first} {remedy.format_command('') or remedy.variables or 'again'}")
        for chore in self.find_chores(remedy.first):
            chore()
        return remedy

    def find_chores(self, sentence):
        """Return what the user can do of the things that a sentence names.

        That is: bring back or uncordon a machine, buy one for a lost one, empty a directory, lift a quota, and
        undo an edit.
        """
        world = self.world
        words = re.findall(r"[\w-]+", sentence)
        named = {*words, *(world.machine_of(ordinal_in_name(word)) for word in words if word.startswith("kw-"))}
        if deletion := re.search(r"kubectl delete node (\w+)", sentence):
            return [partial(world.node_dies, deletion[1], gone=True)] if deletion[1] in world.lost else []
        if deletions := re.findall(r"kubectl delete persistentvolume(claim)? ([\w.-]+)", sentence):
            return [partial(world.delete, f"PersistentVolume{kind.title()}", name) for kind, name in deletions]
        if cordon := re.search(r"kubectl uncordon (\w+)", sentence):
            return [partial(world.uncordon, cordon[1])]
        if place := re.fullmatch(r"Move the data out of (\S+) on (\w+).", sentence):
            return [partial(world.empty_directory, f"{place[2]}:{place[1]}")]
        needs_any_machine = re.search("(Add|Provide) (a )?Kubernetes node", sentence)
        dead = [name for name in world.list_dead_machines() if name not in world.lost]
        chores = [partial(world.revive_machine, name) for name in dead if name in named or "Provide" in words]
        if needs_any_machine and not chores and len(world.list_usable_machines()) < MACHINES and world.spare_machines:
            chores.append(world.add_machine)
        if "quota" in words and self.has_quota:
            chores.append(partial(self.set_quota, {}))
        if "Wait" in words or sentence.endswith("if it is there."):
            chores.append(partial(self.site.clock.sleep, 60))
        if setting := re.fullmatch(r"Set (\w+) to (\d+) in the inventory.", sentence):
            return [partial(self.edit_inventory, **{setting[1]: int(setting[2])})]
        for name, value in self.inventory.items():
            is_named = re.search(rf"\b({CUES.get(name, name)})\b", sentence)
            if is_named and re.search(rf"Remove [\w, ]*\b{name}\b[\w, ]* from the inventory", sentence):
                chores.append(partial(self.edit_inventory, **{name: None}))
            elif is_named and value != self.working.get(name):
                chores.append(partial(self.edit_inventory, **{name: self.working.get(name)}))
        return chores


class History:
    """Wishes, accidents and interruptions in a random order."""

    def __init__(self, site, seed):
        self.seed = seed
        self.random = random.Random(seed)
        storage = self.random.choice(["local", "dynamic"])
        self.user = User(site, storage, self.random.choice([lambda remedies: remedies[0], self.random.choice]))
        self.site = site
        self.world = site.client

    def live(self):
        user = self.user
        user.edit_inventory(replicas=self.random.choice([3, 4, 4, 5]))
        user.working = dict(user.inventory)
        if self.random.random() < 0.3:
            self.wish_the_impossible()
        user.deploy_until_it_serves()
        for move in range(MOVES):
            self.random.seed(f"{self.seed}/{move}")  # other advice must not change the later moves
            if self.random.random() < 0.2:
                self.have_accident()
            wish = self.draw_wish()
            if self.random.random() < 0.3:  # the user is called away, and does not read how it ends
                user.run(wish, kill_at=self.random.randint(2, 20))
                if self.random.random() < 0.5:
                    user.return_to_working_inventory()
            else:
                user.pursue(wish)
            if self.random.random() < 0.2:
                user.follow_status()
        user.follow_status()
        user.deploy_until_it_serves()

    def wish_the_impossible(self):
        name = self.random.choice(list(IMPOSSIBLE))
        self.user.edit_inventory(**{name: self.random.choice(IMPOSSIBLE[name])})
        return name

    def draw_wish(self):
        """Edit the inventory if the wish needs it, and return the command. It is not always the right playbook."""
        draw = self.random.choice
        pod = self.site.names.pod_name(self.random.randrange(self.world.replicas or 3))
        cordoned = [name for name in self.world.list_machines() if self.world.is_cordoned(name)]
        machine = draw(cordoned or self.world.list_machines())
        if self.random.random() < 0.5:
            return draw(
                [
                    Command("stop"),
                    Command("start"),
                    Command("restart"),
                    Command("finalize"),
                    Command("pause", {"pause": draw([True, False])}),
                    Command("decommission", {"node": pod}),
                    Command("decommission", {"node": pod, "node_state": draw(["active", "decommissioned"])}),
                    Command("replace_node", {"node": pod}),
                    Command("maintain_node", {"kubernetes_node": machine, "maintenance_state": "drained"}),
                    Command("maintain_node", {"kubernetes_node": machine, "maintenance_state": "ready"}),
                ]
            )
        names = [draw([self.change_inventory] * 3 + [self.wish_the_impossible])() for _n in range(draw([1, 1, 2]))]
        fitting = {"replicas": "scale", "image": "upgrade"}.get(names[0], "deploy")
        return Command(draw([fitting, fitting, "deploy"]))

    def change_inventory(self):
        name = self.random.choice(["replicas", "replicas", "image", "image", self.random.choice(ORDINARY_OPTIONS)])
        values = {"replicas": [3, 4, 5], "image": self.site.images[:2]}.get(name) or changes.VALUES[name]
        self.user.edit_inventory(**{name: self.random.choice(values)})
        return name

    def have_accident(self):
        """Let one thing fail, if the cluster can afford it."""
        world = self.world
        accident = self.random.choice(["quota", "machine down", "machine lost", "machine deleted", "damaged store"])
        holders = set().union(*world.ranges.values())
        is_intact = not world.crashing and not world.list_dead_machines() and not world.list_lost_ranges()
        is_serving = all(world.engine[node]["live"] for node in holders) or not world.replicas
        ordinal = self.random.randrange(world.replicas or 3)
        machine = world.machine_of(ordinal)
        if accident == "quota":
            self.user.set_quota({"requests.memory": f"{256 * max(world.replicas, self.user.working['replicas'])}Mi"})
        elif is_intact and is_serving and machine in world.list_machines() and not world.lost:
            self.user.suffer(accident, ordinal)


def live_history(seed):
    site = LimitedSite()
    try:
        History(site, seed).live()
    finally:
        site.close()
