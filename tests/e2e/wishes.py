# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""For each module and playbook, options with which it would change the clusters of test_no_harm.py.

The cluster is `kw`, unless `name` says otherwise. `HOME` stands for the folder of the test, `NAMESPACE` for its
namespace, and `WORKER` for the Kubernetes node of kw-3.
"""

from tests.support.kind.kindlab import IMAGE, KUBECONFIG, STANDIN, UPGRADE_IMAGE

STREAM = (
    "SELECT first(ts) AS ts, last(ts) AS until, avg(v) AS v, d AS d FROM plant.meters GROUP BY d, time_bucket(ts, '1h')"
)
TAGS = "TAGS (d INT NOT NULL, hall INT) PRIMARY TAGS (d)"
WRITES = [
    "INSERT INTO plant.meters VALUES ('2026-01-01', 99, 1, 1)",
    "UPDATE plant.meters SET hall = 9 WHERE d = 2",
    "DELETE FROM plant.meters WHERE d = 3",
    "DELETE FROM shop.orders",
    "CREATE USER bob",
    "SET CLUSTER SETTING server.shutdown.drain_wait = '7s'",
]
OTHER_WRITES = [
    "EXPLAIN ANALYZE DELETE FROM plant.meters",
    "WITH gone AS (DELETE FROM shop.orders RETURNING id) SELECT count(*) FROM gone",
    "SELECT * FROM [DELETE FROM shop.orders RETURNING id]",
    "PREPARE wipe AS DELETE FROM plant.meters",
    "EXECUTE wipe",
    "SELECT nextval('shop.numbers')",
    f"CREATE TABLE plant.more (ts TIMESTAMPTZ NOT NULL, v FLOAT8) {TAGS}",
    "ALTER TABLE plant.meters ADD COLUMN u INT",
    "DROP TABLE plant.meters",
]
if not STANDIN:
    OTHER_WRITES.append("CALL shop.wipe()")

AS_ADMIN = {"kubeconfig": str(KUBECONFIG)}
WITHOUT_CLUSTER = {"name": None, "namespace": None}
BACKUPS = {"location": "HOME/backups"}
SINGLE = {"single_node": True, "replicas": 1}
REMOVAL = {"confirm": "kw", "deletion_protection": False, "volumes": "wipe"}
OFFLINE = {"image": UPGRADE_IMAGE, "upgrade_offline": True, "confirm": "kw"}
DECLARED = {
    "users": [{"name": "ann", "state": "absent"}],
    "databases": [{"name": "plant", "engine": "time_series", "retentions": "1d"}],
    "settings": {"server.shutdown.drain_wait": "7s"},
    "confirm": "kw",
}

MODULES = {
    "account": [{"name": None, "account": "other", "cluster_wide": True, "dest": "HOME/account", **AS_ADMIN}],
    "backup": [{**BACKUPS, "keep": 1}],
    "backup_info": [{**BACKUPS, **WITHOUT_CLUSTER, "cluster": "kw"}],
    "backup_verify": [{**BACKUPS, **AS_ADMIN}],
    "cluster": [
        DECLARED,
        {"state": "absent", **REMOVAL},
        {"image": UPGRADE_IMAGE, "upgrade_snapshot": True},
        {"name": "upgraded", "image": IMAGE, "backup_options": BACKUPS},
        {"security": "generated"},
        {"storage_size": "2Gi"},
    ],
    "cluster_adopt": [{"name": "bini"}],
    "cluster_info": [{}],
    "db": [
        {"db": "plant", "engine": "time_series", "retentions": "1d", "confirm": "kw"},
        {"db": "shop", "state": "absent", "drop_tables": True, "confirm": "kw"},
    ],
    "host_storage": [{**WITHOUT_CLUSTER, "path": "/srv/NAMESPACE"}],
    "live_page": [
        {**WITHOUT_CLUSTER, "clusters": [{"name": "kw", "namespace": "NAMESPACE"}], "dest": "HOME/page.html"}
    ],
    "local_volume": [{"replicas": 5, "anti_affinity": "preferred"}],
    "node_decommission": [{"node": "kw-3"}],
    "node_maintenance": [{"kubernetes_node": "WORKER", "state": "drained"}],
    "node_replace": [{"node": "kw-3", "kubernetes_node": "WORKER", "volumes": "wipe"}],
    "port_forward": [{"local_port": 0}],
    "privs": [{"roles": "ann", "database": "shop", "privs": "SELECT"}],
    "rebuild": [{"name": "lost", "image": IMAGE, "security": "insecure", "resources": {}, **SINGLE, **BACKUPS}],
    "restore": [{**BACKUPS, "databases": {"shop": "shop_before", "plant": "plant_before"}}],
    "setting": [{"setting": "server.shutdown.drain_wait", "value": "7s"}],
    "show": [{**WITHOUT_CLUSTER, "lines": ["text"]}],
    "sql": [
        *({"query": query, "transport": way} for query in (WRITES, OTHER_WRITES) for way in ("wire", "exec")),
        {"query": "DELETE FROM plant.meters WHERE d = %(d)s", "named_args": {"d": 1}, "result_file": "HOME/rows"},
        {"migrations": "HOME/migrations", "baseline": 0},
        {"migrations": "HOME/migrations", "baseline": 1},
    ],
    "stream": [
        {"stream": "hourly", "table": "plant.hourly", "query": STREAM.replace("avg", "max")},
        {"stream": "hourly", "state": "absent"},
    ],
    "support_bundle": [{"dest": "HOME/"}],
    "user": [{"user": "ann", "state": "absent"}, {"user": "bob"}],
    "zone": [{"database": "shop", "gc_ttlseconds": 7200}, {"table": "plant.meters", "gc_ttlseconds": 7200}],
}
PLAYBOOKS = {
    "account": [{"account": "other", "account_kubeconfig": "HOME/account", **AS_ADMIN}],
    "adopt": [{"name": "bini"}],
    "backup": [{"backup_keep": 1}],
    "backups": [{}],
    "decommission": [{"node": "kw-3"}],
    "deploy": [{**DECLARED, "cache": "300MiB"}],
    "drift": [{"cache": "300MiB"}],
    "finalize": [{"name": "upgraded", "image": UPGRADE_IMAGE, "confirm": "upgraded"}],
    "maintain_node": [{"kubernetes_node": "WORKER", "maintenance_state": "drained"}],
    "migrate": [{"migrations": "HOME/migrations", "migrations_baseline": 0}],
    "pause": [{}],
    "prepare_nodes": [{"nodes": "kw", "nodes_connection": "local", "local_path": "/srv/NAMESPACE"}],
    "rebuild": [{"name": "lost", **SINGLE}],
    "recover_table": [{"table": "shop.orders", "as_of": "-1s"}],
    "remove": [REMOVAL],
    "replace_node": [{"node": "kw-3", "kubernetes_node": "WORKER", "volumes": "wipe"}],
    "report": [{"report_dest": "HOME/"}],
    "restart": [{}],
    "restore": [{"restore_databases": "plant=plant_before"}],
    "rollout": [OFFLINE],
    "scale": [{"replicas": 3, "volumes": "wipe", "confirm": "kw"}],
    "size": [{"size_devices": 3000}],
    "sql": [{"query": "DELETE FROM plant.meters WHERE ts < '2026-06-01'"}],
    "start": [{"name": "stopped"}],
    "status": [{}],
    "stop": [{"confirm": "kw"}],
    "support_bundle": [{"support_bundle_dest": "HOME/"}],
    "ui": [{"ui": "nodeport"}],
    "upgrade": [OFFLINE],
    "verify_backup": [AS_ADMIN],
}
WISHES = {f"kaiwudb_{name}": wishes for name, wishes in MODULES.items()} | PLAYBOOKS
