# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A LivingWorld whose ranges belong to a time series, and whose database has KWDB's faults (docs/en/known-issues.md)."""

import re
from collections import defaultdict

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import ordinal_in_name
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult

from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.series_logs import SeriesLog
from tests.support.cluster.world import csv_of

INTERVAL = "ts.wal.checkpoint_interval"
REBALANCING = "kv.allocator.ts_consider_rebalance.enabled"
ROWS = 1000  # in each range
_HASHES = 400  # in each range


def _format_hashes(range_id):
    return f"{(range_id - 1) * _HASHES} ~ {range_id * _HASHES - 1}"


class SeriesWorld(LivingWorld):
    """A world with the table plant.meters, in which one replica moves every `move_seconds`.

    A copy comes from the worst replica that could hold the lease. `empty` and `wrong` have the replicas, as range and
    node, that lack their rows or have wrong values. Nodes in `full` cannot write what they receive. With
    `rebalances`, a new node attracts a copy of every range, which takes the place of a sound replica if there is one.
    It does so whatever the setting says, as the rebalancing by load may.
    """

    def __init__(self, clock, *, release="3.2.2", move_seconds=4.0, rebalances=False, **arguments):
        self.release, self.move_seconds, self.moved_at = release, move_seconds, clock.now
        self.empty, self.wrong, self.full = set(), set(), set()
        self.rebalances = False
        self.drained_processes = {}  # node -> the uid of its pod
        self.series_logs = defaultdict(lambda: SeriesLog(clock.time).creates_store().starts(release))
        created = clock.time() - 3600
        self.started_at = defaultdict(lambda: created)  # by node
        self.uncovered = set()  # nodes that a range has left since their last checkpoint
        self.checkpoint_due = clock.now + 60
        self.free_bytes = defaultdict(lambda: 90)
        self.has_leases = False  # idle ranges have none after a crash
        self.count_error = ""
        self.counted = 0  # statements that have counted rows
        self.after_move = lambda _range_id, _old, _new: None
        super().__init__(clock, **arguments)
        self.series = ["meters"]
        self.rebalances = rebalances
        self.attracted = {(number, node) for number in self.ranges for node in self.engine}
        self.settings |= {INTERVAL: "1m0s", REBALANCING: "true"}

    def kill(self, node):
        """Kill a node, which starts again at once."""
        self.clock.now += 2
        self.started_at[node] = self.clock.time()
        self.series_logs[node].starts(self.release)
        if node in self.uncovered and self.release != "3.2.1":
            self.wrong |= {(number, node) for number, nodes in self.ranges.items() if node in nodes}
        self.uncovered.discard(node)

    def move(self, range_id, old, new):
        before = self.ranges[range_id]
        senders = sorted(node for node in before - self.drained if self.engine[node]["live"])
        assert senders, f"no node can hold the lease of range {range_id}"
        sender = max(senders, key=lambda node: (range_id, node) in self.empty | self.wrong)
        hashes = _format_hashes(range_id)
        self.clock.now += 0.01
        self.series_logs[sender].sends(hashes)
        self.series_logs[new].receives(hashes, fails=new in self.full)
        for damaged in (self.empty, self.wrong):
            damaged |= {(range_id, new)} if (range_id, sender) in damaged else set()
            damaged.discard((range_id, old))
        self.empty |= {(range_id, new)} if new in self.full else set()
        if self.engine[old]["live"]:
            self.series_logs[old].gives_up(hashes)
            self.uncovered.add(old)
        self.ranges[range_id] = before - {old} | {new}
        self.after_move(range_id, old, new)

    def is_sound(self):
        return self.ranges_whole() and not self.empty | self.wrong

    def _move_replica(self, range_id):
        before = set(self.ranges[range_id])
        super()._move_replica(range_id)
        after, self.ranges[range_id] = self.ranges[range_id], before
        if after != before and self.clock.now >= self.moved_at + self.move_seconds:
            self.moved_at = self.clock.now
            self.move(range_id, *(before - after), *(after - before))
        elif self.rebalances and before <= self._healthy_nodes():
            self._rebalance(range_id)

    def _rebalance(self, range_id):
        for new in sorted(self._healthy_nodes() - self.drained):
            holders = self.ranges[range_id]
            if (range_id, new) not in self.attracted and new not in holders:
                old = min(holders, key=lambda node: ((range_id, node) in self.empty | self.wrong, node))
                self.move(range_id, old, new)
            self.attracted.add((range_id, new))

    def _update_engine(self):
        super()._update_engine()
        for node in sorted(self.drained):
            pod = self._pod(self.engine[node]["ordinal"])
            if pod and pod["metadata"]["uid"] == self.drained_processes[node]:
                pod["status"]["conditions"] = [{"type": "Ready", "status": "False"}]
            else:
                self.drained.remove(node)
        if self.clock.now >= self.checkpoint_due:
            self.checkpoint_due = self.clock.now + (5 if self.settings.get(INTERVAL) == "5s" else 60)
            for node in (node for node, row in self.engine.items() if row["live"]):
                self.series_logs[node].checkpoints()
                self.uncovered.discard(node)

    def _cannot_serve(self, pod, directory):
        if self.replicas == 1 and not self.initialized:  # a single node needs no `init`
            self.initialized = True
            self.ranges = {1: {1}}
            self.zone = 1
        return super()._cannot_serve(pod, directory)

    def _answer_node_status(self):
        head, *lines = super()._answer_node_status().splitlines()
        starts = (format_utc(self.started_at[node]) for node in self.engine)
        return "".join(f"{line},{start}\n" for line, start in zip([head, *lines], ["started_at", *starts], strict=True))

    def _build_version(self, _ordinal):
        return f"V{self.release}"

    def apply(self, obj, *, dry_run=False):
        """Apply an object. The journal's ConfigMap keeps the entries that were patched in."""
        if obj["kind"] == "ConfigMap" and "journal" in obj.get("data", ()):
            stored = self.objects.get(("ConfigMap", obj["metadata"]["name"]), {}).get("data", {})
            obj = {**obj, "data": {**stored, **obj["data"]}}
        return super().apply(obj, dry_run=dry_run)

    def exec(self, namespace, pod, container, argv, *, timeout):
        if list(argv[5:7]) == ["node", "drain"]:
            assert self.has_leases, "the drain would never end"
            self._begin_request("execs", f"drain {pod}")
            node = self.node_id_on(ordinal_in_name(pod))
            self.drained.add(node)
            self.drained_processes[node] = self.uids()[pod]
            self._finish_request()
            return ExecResult(0, "ok\n", "")
        if self.count_error and any("get_range_count" in word for word in argv):
            return ExecResult(1, "", f"ERROR: {self.count_error}\nSQLSTATE: 42883\n")
        return super().exec(namespace, pod, container, argv, timeout=timeout)

    def _answer_about_disk(self, pod, script):
        node = self.node_id_on(ordinal_in_name(pod))
        if "TsEngine" in script and node:
            return self.series_logs[node].run_script(script)
        return super()._answer_about_disk(pod, script)

    def _answer_sql(self, statement, number):
        live = [node for node, row in self.engine.items() if row["live"]]
        if setting := re.match(f"SET CLUSTER SETTING {INTERVAL} = '?([^']*)", statement):
            self.settings[INTERVAL] = setting[1].replace("DEFAULT", "1m0s")
            return "SET CLUSTER SETTING\n"
        if statement.startswith(f"SET CLUSTER SETTING {REBALANCING}"):
            self.settings[REBALANCING] = statement.rpartition(" ")[2]
            return "SET CLUSTER SETTING\n"
        if "count(lease_holder)" in statement:
            self.has_leases = True
            return csv_of("count", [(len(self.ranges),)])
        if calls := re.findall(r"get_range_count\((\d+), (\d+)\)", statement):
            self.counted += 1
            times = int(re.search(r"generate_series\(1, (\d)\)", statement)[1])
            counts = [ROWS * ((int(key), int(node)) not in self.empty) for key, node in calls]
            return csv_of(" ".join(f"n{node}" for _key, node in calls), [counts] * times)
        if "learner_replicas" in statement and "'TS_RANGE'" in statement:
            rows = [
                (key, f"/Table/78/{(key - 1) * _HASHES}", f"/Table/78/{key * _HASHES}", set(nodes), "{}")
                for key, nodes in self.ranges.items()
            ]
            return csv_of("range_id start_pretty end_pretty replicas learner_replicas", rows)
        if statement.startswith("SELECT table_id, database_name, name"):
            return csv_of("table_id database_name name", [(78, "plant", name) for name in self.series])
        if statement.startswith("SELECT node_id, store_id, metrics"):
            return csv_of("node_id store_id behind incoming waiting", [(node, node, 0, 0, 0) for node in live])
        if ".gossip_nodes WHERE is_live" in statement:
            return csv_of("node_id", [(node,) for node in live])
        if ".kv_store_status" in statement and ".ranges_no_leases" not in statement:
            rows = [(node, node, 100, self.free_bytes[node], 10, 10, 5, 0) for node in live]
            return csv_of("node_id store_id capacity available used logical_bytes largest behind", rows)
        return super()._answer_sql(statement, number)
