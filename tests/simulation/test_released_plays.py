# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plays and inventories of each release still work: ansible-playbook runs them on a simulated Kubernetes.

tests/tools/record_plays.py has recorded them. Each case is a host, so that few processes run them all.
"""

import gzip
import json
import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret, encode_secret

from tests.support.cluster.factories import storage_class
from tests.support.cluster.fakes import Clock
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.released_clusters import RELEASED, RELEASED_CLUSTERS, RELEASES
from tests.support.cluster.stories import IMAGE, NEWER
from tests.support.project import Project

RECORDED = {name: json.loads(gzip.decompress((RELEASED / name / "plays.json.gz").read_bytes())) for name in RELEASES}
NEW = {"kaiwudb_image": IMAGE, "kaiwudb_security": "insecure"}
STRICT = {"kaiwudb_strict": True}
OWN_VARIABLES = {"kwdb_host": "db.example.com", "kubedb_name": "shop", "kwdb_users": "{{ undefined_here }}"}
# What blocks of the manual take from other blocks, or from a vault.
CONTEXT = {
    **NEW,
    "kaiwudb_security": "generated",
    "kaiwudb_databases": ["shop"],
    "kaiwudb_backup_location": "s3://backups/kaiwudb",
    "vault_backup_key": "a-long-key-from-the-vault-0123456789",
    **dict.fromkeys(("vault_s3_access_key", "vault_s3_secret_key", "vault_report_password"), "from-the-vault"),
}
# These plays need a connection to a pod, or a lost node with its alert.
NOT_SIMULATED = ("roles/ui/", "docs/en/users-and-databases.md", "examples/eda/replace_node.yml")


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


def list_distinct(kind):
    """Return the hosts or plays of all releases with their origins. Another context or patch release is no new case."""
    cases = {}
    for release, recorded in RECORDED.items():
        for origin, content in recorded[kind].items():
            text = re.sub(r'"kaiwudb_context": "[\w-]+"|:3\.2\.\d', "", json.dumps(content, sort_keys=True))
            cases.setdefault(text, (f"{release} {origin}", content))
    return cases.values()


def build_kubernetes_for(variables, certificates):
    """Return a Kubernetes without a cluster that has what the variables refer to."""
    world = LivingWorld(Clock(), empty=True)
    for (kind, _name), item in world.objects.items():
        if kind == "Node":
            item["metadata"]["labels"] |= variables.get("kaiwudb_node_selector", {})
    world.put(
        storage_class(variables.get("kaiwudb_storage_class", "standard"), default=True, allowVolumeExpansion=True)
    )
    for name, data in (("orders-own", certificates), ("import-login", encode_secret({"password": "of-the-import"}))):
        world.put({"kind": "Secret", "metadata": {"name": name, "namespace": "db"}, "data": data})
    if variables.get("kaiwudb_run_as") == "openshift":
        world["Namespace/db"]["metadata"]["annotations"] = {"openshift.io/sa.scc.uid-range": "1000650000/10000"}
    return world.state()


@pytest.mark.exhaustive
def test_deploy_plans_a_cluster_for_each_inventory_beside_the_users_own_variables(project):
    secrets = RELEASED_CLUSTERS[f"{RELEASES[-1]}-secure"]["world"]["objects"]
    certificates = secrets["Secret/kw-certificates"]
    (project.folder / "ca.crt").write_text(decode_secret(certificates)["ca.crt"])
    shared = CONTEXT | OWN_VARIABLES | {"vault_ca_key": decode_secret(secrets["Secret/kw-ca"])["ca.key"]}
    (project.folder / "certs").mkdir()
    (project.folder / "certs/ca.crt").write_text(decode_secret(certificates)["ca.crt"])
    (project.folder / "certs/ca.key").write_text(shared["vault_ca_key"])
    for origin, variables in list_distinct("hosts"):
        # Ansible would look for this file beside the collection's playbook.
        variables = json.loads(json.dumps(variables).replace("'file', 'ca.crt'", "'file', inventory_dir ~ '/ca.crt'"))
        project.add_host(origin, shared | variables, build_kubernetes_for(variables, certificates["data"]))
    project.run("kaiwudb.kubernetes.deploy", "--check", "-e", "kaiwudb_serial=100%")
    assert project.failures() == {}
    assert project.changed_hosts() == set(project.hosts)


@pytest.mark.exhaustive
def test_plays_of_each_release_succeed(project):
    plays = {}
    for origin, content in list_distinct("plays"):
        if any(name in origin for name in NOT_SIMULATED):
            continue
        creates = any(role in str(content[0].get("roles")) for role in ("cluster", "local_pv", "statefulset"))
        world = LivingWorld(Clock(), empty=creates)
        if "replace_node" in origin:
            world.node_dies("w3", gone=True)
        variables = NEW | {"kaiwudb_deletion_protection": False}
        plays[project.add_host(origin, variables, world.state())] = content
    project.run_plays(plays)
    assert project.failures() == {}
    have_nothing_to_do = {host for host in plays if re.search("init|renew|enlarge|health", host)}
    assert project.changed_hosts() == plays.keys() - have_nothing_to_do


def test_single_role_tells_what_it_leaves_undone_but_five_roles_leave_nothing(project):
    [site] = RECORDED["1.3.0-3316a73"]["plays"]["examples/site.yml"]
    cases = {
        "warned": ({"kaiwudb_image": NEWER}, ["kaiwudb.kubernetes.statefulset"]),
        "refused": ({"kaiwudb_replicas": 4, **STRICT}, ["kaiwudb.kubernetes.upgrade"]),
        "site": ({"kaiwudb_image": NEWER, "kaiwudb_replicas": 4, **STRICT}, site["roles"]),
    }
    for host, (variables, _roles) in cases.items():
        project.add_host(host, NEW | variables, LivingWorld(Clock()).state())
    project.run_plays({host: [site | {"roles": roles}] for host, (_variables, roles) in cases.items()})
    assert project.failures("reason") == {"refused": "operation_not_allowed"}
    warned = re.findall(r"WARNING\]: kw: role (\w+) leaves undone: (\w+)", project.output)
    assert warned == [("statefulset", "upgrade")]
    assert project.changed_hosts() == {"site"}
    assert project.world_of("site").images() == {NEWER}
    assert len(project.world_of("site").uids()) == 4


@pytest.mark.exhaustive
def test_drift_accepts_the_clusters_of_each_release(project):
    for name, cluster in RELEASED_CLUSTERS.items():
        options = dict(cluster["options"])
        for option, value in options.pop("backup_options", {}).items():
            options[option if option.startswith("s3_") else f"backup_{option}"] = value
        project.add_host(name, {f"kaiwudb_{option}": value for option, value in options.items()}, cluster["world"])
    assert project.run("kaiwudb.kubernetes.drift", "-e", "kaiwudb_fail_on_drift=true") == 0, project.output
    assert f"{len(project.hosts)} of {len(project.hosts)} clusters are as the inventory says" in project.output
    assert "1-2-0-9149474-secure: playbook deploy will bring these up to date" in project.output
