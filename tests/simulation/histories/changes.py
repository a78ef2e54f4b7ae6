# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The changes that a history makes to an inventory. They come from the table of options."""

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import OPTIONS
from hypothesis import strategies

NOW = "now"  # stands for the time of the move
ALL_NODES = "all nodes"  # stands for the site's Kubernetes nodes
APPS = "apps"  # stands for a second namespace, which exists
FREE_NODE_PORTS = (31001, 31002)
READ_ALL = {"roles": "report", "database": "defaultdb", "privs": "SELECT"}
ONLY_APPS = [{"namespaceSelector": {"matchLabels": {"team": "apps"}}}]


def logins(report, writer):
    """Return a value for the option users. Each argument is the user's Secret, or None if the user is absent."""
    secrets = {"report": report, "writer": writer}
    return [
        {"name": name, **({"secret": secret} if secret else {"state": "absent"})} for name, secret in secrets.items()
    ]


VALUES_BY_KIND = {
    "bool": [True, False],
    "int": [30, 90],
    "seconds": [1, 3],
    "port": [*FREE_NODE_PORTS, 26257],  # the last one is outside the range of node ports
    "replicas": [3, 4],
    "memory_share": ["64MiB", "20%", "auto"],
    "texts": [{"example.com/a": "one"}, {"example.com/b": "two"}, {}],
    "hosts": [["a.example.com"], ["b.example.com", "203.0.113.7"], []],
    "networks": [["203.0.113.0/24"], ["198.51.100.7", "2001:db8::/32"], []],
    "names": [["one"], []],
    "dns_name": ["one"],
    "str": ["one", "two"],
    "arguments": [["--vmodule=raft=1"], []],
    "issuer": ["Issuer/one"],
    "path": ["/var/lib/kaiwudb/one", "/var/lib/kaiwudb/two"],
    "schedule": ["daily 02:30", "daily 03:30", ""],
    "time": [NOW],
}
# For options whose kind does not tell what makes sense. Each value of an SQL object replaces every other one.
VALUES_BY_OPTION = {
    "image": [0, 1],  # numbers of the site's images
    "binary": ["/kaiwudb/bin/kwbase"],
    "storage_size": ["1Gi", "2Gi", "20Gi"],
    "storage_limit": ["5Gi", "50Gi"],
    "local_nodes": [ALL_NODES, []],
    "cpu": ["500m", "1"],
    "memory": ["256Mi", "1Gi"],
    "resources": [{"requests": {"memory": "64Mi"}}, {"requests": {"memory": "32Mi"}}, {}],
    "env": [{"A": "one"}, {"B": "two"}, {}],
    "node_selector": [{"kubernetes.io/os": "linux"}, {}],
    "tolerations": [[{"key": "one", "operator": "Exists"}], []],
    "pod_security_context": [{"supplementalGroups": [7], "fsGroup": 2000}, {}],
    "container_security_context": [{"allowPrivilegeEscalation": False}, {}],
    "priority_class": ["system-cluster-critical"],
    "pod_overrides": [{"spec": {"enableServiceLinks": True}}, {}],
    "sql_clients": [ONLY_APPS, []],
    "http_clients": [ONLY_APPS, []],
    "backup_image": ["python:3.12", "python:3.13"],
    "backup_resources": [{"requests": {"cpu": "10m"}}, {"limits": {"cpu": "1"}}],
    "users": [
        logins(f"{APPS}/reader", "writer"),
        logins("report", f"{APPS}/other"),
        logins(None, "writer"),
        logins("nowhere/report", "writer"),
        logins("shared", "shared"),
    ],
    "databases": [["shop"], [{"name": "shop", "state": "absent"}]],
    "grants": [
        [READ_ALL],
        [READ_ALL, {**READ_ALL, "objs": ["salaries"], "state": "absent"}],
        [{**READ_ALL, "state": "absent"}],
    ],
    "settings": [
        {"kv.rangefeed.enabled": True, "server.rest.timeout": 30},
        {"kv.rangefeed.enabled": "0", "server.rest.timeout": 1},
        {"kv.rangefeed.enabled": None, "server.rest.timeout": None},
        {"server.rest.timeout": 3, "kv.rangefeed.enabled": "maybe"},
    ],
    "zones": [
        [{"database": "defaultdb", "gc_ttlseconds": 600}],
        [{"database": "defaultdb", "gc_ttlseconds": "2h"}, {"database": "shop", "gc_ttlseconds": 600}],
        [{"database": "defaultdb", "state": "absent"}],
        [{"database": "defaultdb", "gc_ttlseconds": 900, "constraints": ["+planet=mars"]}],
    ],
}
NOT_CHANGED = {
    "they choose another cluster": "name namespace",
    "they count only for a new cluster": "create_namespace profile ca_certificate ca_key",
    "the stores have only one kind of snapshot": "upgrade_snapshot_method upgrade_snapshot_class",
    "moves give them": "volumes backup_options operations confirm forget upgrade_offline upgrade_snapshot on_failure paused",
    "only the real database has them": "streams",
    "they say how a run works, not what it makes": "defer strict waive max_runtime wait_timeout stall_timeout soak "
    "pause_after restart_together pre_pull",
}


def list_values(option):
    """Return the values to try. An option of a new kind needs an entry above, or the test fails here."""
    return VALUES_BY_OPTION.get(option.name) or list(option.choices) or VALUES_BY_KIND[option.kind]


_SKIPPED = " ".join(NOT_CHANGED.values()).split()
VALUES = {option.name: list_values(option) for option in OPTIONS if option.name not in _SKIPPED}
# Options that all other parts of a cluster depend on, or that depend on all others.
CENTRAL = (
    "users",
    "security",
    "ca_since",
    "storage_size",
    "resources",
    "grants",
    "databases",
    "settings",
    "backup_schedule",
    "replicas",
)


@strategies.composite
def subjects(draw):
    """Choose the few options that one history changes, so that it often changes the same one twice.

    They are neighbours in the table, which is ordered by subject, and some central ones.
    """
    names = list(VALUES)
    first = draw(strategies.integers(0, len(names) - 1))
    central = draw(strategies.lists(strategies.sampled_from(CENTRAL), min_size=2, max_size=3, unique=True))
    return sorted({*names[first : first + 3], *central})
