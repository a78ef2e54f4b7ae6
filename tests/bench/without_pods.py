# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Benchmarks of runs that have nothing to change, on a real API server without running pods (fleet.py)."""

from __future__ import annotations

import json
import os
from statistics import median
from unittest import mock

from tests.bench.bench import Bench
from tests.bench.fleet import NAME, namespace, without_server_fields
from tests.bench.measure import cheapest, measure
from tests.bench.table import Figure

FLEET = (1, 10, 50, 200)


def requests(bench: Bench) -> list[Figure]:
    """Count the API requests of a deploy that has nothing to change."""
    mark = bench.fleet.api.audit.mark()
    bench.deploy(1)
    sent = bench.fleet.api.audit.count(mark, user="kubernetes-admin")
    return [
        Figure("requests", "second deploy: writes", sent["write"], "≤", 0, ""),
        Figure("requests", "second deploy: reads", sent["read"], "≤", 10, ""),
        Figure("requests", "second deploy: execs (a port-forward counts as one)", sent["exec"], "≤", 1, ""),
    ]


def settled(bench: Bench) -> list[Figure]:
    """Compare a deploy that has nothing to change with a play that has one ping task."""
    bench.deploy(1)  # the first run fills the caches of files
    # The speed of a processor depends on the load of its neighbours, so only runs next to each other can be compared.
    runs = [(bench.deploy(1).cpu, bench.ping(1).cpu) for _turn in range(11)]
    ratio = median(ours / ping for ours, ping in runs)
    raw = {"deploy and ping": runs}
    return [Figure("settled", "second deploy, CPU: × a play with one ping", ratio, "≤", 1.4, raw=raw)]


def fleet(bench: Bench) -> list[Figure]:
    """Compare repeated deploys of 1, 10, 50 and 200 clusters with a play that pings each cluster."""
    bench.deploy(1)
    ours, pings = {}, {}
    for count in FLEET:
        ours[count], pings[count] = bench.deploy(count).cpu, bench.ping(count).cpu
    figures = []
    for count in FLEET:
        what = f"{count} settled cluster{'s' if count > 1 else ''}, CPU: × the play with a ping each"
        reach = "≤" if count == FLEET[-1] else ""
        raw = {"deploy": ours[count], "ping": pings[count]}
        figures.append(Figure("fleet", what, ours[count] / pings[count], reach, 0.5, raw=raw))
    _one, few, more, most = FLEET
    for play, cpu, reach in (("deploy", ours, "≤"), ("ping", pings, "")):
        early = (cpu[more] - cpu[few]) / (more - few)
        late = (cpu[most] - cpu[more]) / (most - more)
        what = f"linear, {play}: CPU of one cluster more beyond {more}, × beyond {few}"
        figures.append(Figure("fleet", what, late / early, reach, 1.2, raw={"early": early, "late": late}))
    return figures


def memory(bench: Bench) -> list[Figure]:
    """Measure the memory of an Ansible fork, without what it shares with the main process."""
    cost = bench.deploy(20, children=True)
    return [Figure("memory", "memory that a fork has to itself, the largest of 20", cost.own, "≤", 80, "MB")]


def objects(bench: Bench) -> list[Figure]:
    """Compare a repeated deploy of one cluster with applying its objects by kubernetes.core."""
    return _compare_with_kubernetes_core(bench, clusters=1, turns=5, target=4)


def objects_fleet(bench: Bench) -> list[Figure]:
    """Compare repeated deploys of 50 clusters with applying their objects by kubernetes.core."""
    return _compare_with_kubernetes_core(bench, clusters=50, turns=1, target=20)


def _compare_with_kubernetes_core(bench: Bench, clusters: int, turns: int, target: float) -> list[Figure]:
    made = ("ServiceAccount", "Service", "PodDisruptionBudget", "PersistentVolume", "StatefulSet")
    bench.deploy(clusters)  # the first run fills the caches of files
    tasks: list[object] = []
    for item in bench.fleet.objects(0):
        if item["kind"] in made:
            wanted = {key: value for key, value in without_server_fields(item).items() if key != "status"}
            wanted["metadata"].pop("managedFields", None)
            for key in ("uid", "resourceVersion"):  # those of the first cluster's claim are wrong for the others
                wanted.get("spec", {}).get("claimRef", {}).pop(key, None)
            text = json.dumps(wanted).replace(namespace(0), "{{ kaiwudb_namespace }}")
            tasks.append({"kubernetes.core.k8s": {"state": "present", "definition": json.loads(text)}})
    play = bench.play("objects", tasks)
    both = f"{bench.fleet.env['ANSIBLE_COLLECTIONS_PATH']}:{bench.kubernetes_core}"
    with mock.patch.dict(bench.fleet.env, ANSIBLE_COLLECTIONS_PATH=both):
        runs = [(bench.run(play, clusters).cpu, bench.deploy(clusters).cpu) for _turn in range(turns)]
    where = f"{clusters} settled clusters" if clusters > 1 else "one settled cluster"
    raw = {"kubernetes.core and deploy": runs, "tasks": len(tasks)}
    what = f"{where}, CPU: kubernetes.core with a task for each of {len(tasks)} objects × ours"
    return [Figure("objects", what, median(theirs / ours for theirs, ours in runs), "≥", target, raw=raw)]


def sql(bench: Bench) -> list[Figure]:
    """Compare SQL tasks with 1,000 statements and with 100,000 rows with a task that has one statement."""
    module, file = "kaiwudb.kubernetes.kaiwudb_sql", str(bench.home / "rows.jsonl")
    where = {"name": NAME, "namespace": "{{ kaiwudb_namespace }}"}
    many_rows = "SELECT i, i * i AS square FROM generate_series(1, 100000) AS g(i)"
    tasks = {
        "one": where | {"query": "SELECT 1"},
        "statements": where | {"query": [f"SELECT {number}" for number in range(1000)]},
        "rows": where | {"query": many_rows, "result_file": file},
    }
    cpu = {
        name: cheapest(bench.run(bench.play(name, [{module: task}]), 1) for _turn in range(2)).cpu
        for name, task in tasks.items()
    }
    return [
        Figure("sql", f"SQL, CPU: a task with {what} × one with one", cpu[name] / cpu["one"], "≤", 2, raw=cpu)
        for name, what in (("statements", "1,000 statements"), ("rows", "100,000 rows"))
    ]


def export(bench: Bench) -> list[Figure]:
    """Compare the memory of playbook sql for a CSV file with 5 million rows and with 500,000."""
    bench.fleet.grow(1)
    megabytes, file = {}, bench.home / "rows.csv"
    for rows in (500_000, 5_000_000):
        query = f"SELECT i, i * i AS square, 'a text' AS text FROM generate_series(1, {rows}) AS g(i)"
        variables = {"kaiwudb_query": query, "kaiwudb_sql_csv_file": str(file)}
        command = [
            "ansible-playbook",
            "-i",
            bench.fleet.inventory(1),
            "kaiwudb.kubernetes.sql",
            "-e",
            json.dumps(variables),
        ]
        megabytes[f"{rows} rows"] = measure(command, bench.fleet.env, bench.home / "export.log").memory
        with file.open("rb") as lines:
            assert sum(1 for _line in lines) == 1 + rows
    few, many = tuple(megabytes.values())
    return [
        Figure(
            "export", "playbook sql, memory for 5 million rows: × that for 500,000", many / few, "≤", 1.2, raw=megabytes
        )
    ]


def large_file(bench: Bench) -> list[Figure]:
    """Measure the memory of playbook sql for a file of 100 MB of short statements."""
    megabytes = float(os.environ.get("BENCH_MEGABYTES", "100"))
    # As long as a row of a dump. Queries need more memory than writes, which would take the simulated database hours.
    line = "SELECT {:7} AS id, '" + "表" * 55 + "' AS note;\n"
    count = int(megabytes * 10**6 / len(line.format(0).encode()))
    path = bench.home / "large.sql"
    with path.open("w", encoding="utf-8") as file:
        file.writelines(map(line.format, range(1, count)))
        file.write(f"SELECT {count} AS reached;\n")
    bench.fleet.grow(1)
    command = ["ansible-playbook", "-i", bench.fleet.inventory(1), "kaiwudb.kubernetes.sql"]
    cost = measure([*command, "-e", f"kaiwudb_sql_file={path}"], bench.fleet.env, bench.home / "large.log")
    assert str(count) in cost.output.partition("reached")[2], cost.output[-1500:]
    what = f"playbook sql, memory for a file of {megabytes:g} MB with {count:,} statements"
    return [Figure("large-file", what, cost.memory, "≤", 400, "MB", raw={"cpu": cost.cpu, "wall": cost.wall})]


QUICK = {"requests": requests, "settled": settled, "objects": objects, "memory": memory, "sql": sql, "fleet": fleet}
ROWS = {**QUICK, "objects-fleet": objects_fleet, "export": export, "large-file": large_file}
