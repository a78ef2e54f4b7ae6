# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Clusters that were created without the collection are adopted while applications use them, without restarting a pod.

One cluster was created from plain manifests, and one has the objects of a typical Helm chart.
"""

import copy
import socket
from contextlib import contextmanager
from datetime import datetime, timezone

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import certificates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca

from tests.support.background import repeating
from tests.support.kind.kindlab import IMAGE, SQL, UPGRADE_IMAGE, WAIVED, kubectl, on_node, workers
from tests.support.kind.unmanaged import BY_HAND, create_unmanaged_cluster, read_pods
from tests.support.workload import Options, Workload

pytestmark = [pytest.mark.subjects("adoption"), pytest.mark.part("fleets"), pytest.mark.independent]

ADOPT = "kaiwudb.kubernetes.kaiwudb_cluster_adopt"

# The collection uses the same labels as charts for other values. The disruption budget and the Service for applications differ, too.
CHART = (
    BY_HAND.replace("app: bini", "app.kubernetes.io/name: bini, app.kubernetes.io/instance: orders")
    .replace("bini-budget", "bini-pdb")
    .replace("maxUnavailable: 1", "minAvailable: 2")
    .replace("bini-public", "orders-sql")
)


# The same cluster with certificates from a Secret of the user, and a budget of our name in the other form.
SECURE = (
    BY_HAND.replace("--insecure", "--certs-dir /certs")
    .replace("maxUnavailable: 1", "minAvailable: 2")
    .replace("port: http}", "port: http, scheme: HTTPS}")
    .replace("--join bini-0.bini,bini-1.bini,bini-2.bini", "--join bini-0.bini.NAMESPACE.svc.cluster.local")
    .replace("volumeMounts: [", "volumeMounts: [{name: certs, mountPath: /certs}, ")
    .replace(
        "      terminationGracePeriodSeconds: 60\n",
        "      terminationGracePeriodSeconds: 60\n      securityContext: {runAsUser: 0}\n"
        "      volumes: [{name: certs, secret: {secretName: bini-tls, defaultMode: 256}}]\n",
    )
)


def read_restart_markers(place):
    """Return the pods' uids and restart counts, which change with every restart."""
    return [(pod["metadata"]["uid"], pod["status"]["containerStatuses"][0]["restartCount"]) for pod in read_pods(place)]


@contextmanager
def undisturbed_applications(place, service):
    """Yield a workload that uses a Service's node port and goes on after the block.

    Until then no statement may fail, and no new connection.
    """
    address = place.addresses(service)[0]
    host, _colon, port = address.partition(":")
    load = Workload(Options([address], rate=20))
    load.start()
    assert load.await_rows(50, 60), load.status()
    with repeating(lambda: socket.create_connection((host, port), 2).close(), 0.02):
        yield load
    assert load.phase("after")["errors"] == {}


def assert_no_row_lost(load):
    rows = load.finish().rows
    assert rows.lost == 0 and rows.acknowledged > 100, rows.as_dict()


@pytest.fixture
def place(place):
    """Yield a namespace where runs have almost no default options, and delete the objects of the test afterwards."""
    place.defaults = {"namespace": place.namespace, "waive": WAIVED}
    yield place
    place.kubectl("delete", "statefulsets,services,poddisruptionbudgets", "--all", "--cascade=orphan", check=False)
    place.kubectl("delete", "pods", "--all", "--grace-period=1", check=False)
    place.kubectl("delete", "persistentvolumeclaims,configmaps,leases", "--all", check=False)
    kubectl("delete", "persistentvolumes", f"--selector=made-by={place.namespace}", check=False)
    for worker in workers():
        on_node(worker, "rm", "-rf", place.local_path, check=False)


def options_of(variables):
    """Return the module's options for these variables of an inventory."""
    names = variables.keys() - {"kaiwudb_name", "kaiwudb_namespace"}
    return {name.removeprefix("kaiwudb_"): variables[name] for name in names}


@pytest.mark.thorough
def test_cluster_from_manifests_is_adopted(place):
    create_unmanaged_cluster(place, BY_HAND)
    with undisturbed_applications(place, "bini-public") as load:
        before, mark = read_restart_markers(place), place.audit.mark()
        inventory = place.inventory({"orders": {}}, kaiwudb_namespace=place.namespace)
        words = ("-i", inventory, "kaiwudb.kubernetes.adopt", "--check", "-e", "kaiwudb_adopt_file=bini.yml")
        told = place.playbook(*words)
        assert "adopt 3 pods" in told and "started with" in told
        assert [request for request in place.audit.since(mark, user=place.user) if request.kind == "write"] == []
        variables = yaml.safe_load((place.home / "bini.yml").read_text(encoding="utf-8"))
        expected = {"image": IMAGE, "replicas": 3, "cache": "128MiB", "service_type": "NodePort"}
        assert {**expected, "local_path": place.local_path}.items() <= options_of(variables).items()
        twins = place.home / "twins.ini"
        twins.write_text("".join(f"{host} kaiwudb_namespace={place.namespace}\n" for host in "ab"))
        place.playbook("-i", twins, *words[2:])
        assert sorted(path.name for path in place.home.glob("bini-*.yml")) == ["bini-a.yml", "bini-b.yml"]

        for moment, reached in {
            "the note is written": lambda: place.journal("bini").get("recreate"),
            "there is no StatefulSet": lambda: place.get("statefulset", "bini") is None,
        }.items():
            place.kill_when("bini", moment, reached, pause=0.02, module=ADOPT)
        done = place.good("bini", module=ADOPT)
        assert done.data["variables"] == variables and done.data["cluster"]["nodes_live"] == 3
        place.assert_settled("bini", module=ADOPT)
    same = place.good("bini", check=True, **options_of(variables))
    assert same.steps == [] and same.data["differences"] == []

    assert place.good("bini", replicas="4", operations=["scale_out"]).steps == ["volume/bini-3", "scale_out/bini-3"]
    assert read_restart_markers(place) == before
    up = place.good("bini", image=UPGRADE_IMAGE, operations=["upgrade"])
    assert [step for step in up.steps if step.startswith("upgrade/")] == [f"upgrade/bini-{n}" for n in (3, 2, 1, 0)]
    # This restart gives the pods the collection's template, with which they must find their data.
    place.good("bini", restart_id="1", waive=["ranges_steady", "template_expected"])
    assert_no_row_lost(load)


@pytest.mark.thorough
@pytest.mark.parametrize("by", ["kubectl", pytest.param("helm", marks=pytest.mark.needs("helm"))])
def test_cluster_from_a_helm_chart_is_adopted(place, by):
    create_unmanaged_cluster(place, CHART, release="orders" if by == "helm" else "")
    before = read_restart_markers(place)

    def has_adopted_selector():
        return place.get("service", "orders-sql")["spec"]["selector"].keys() == {"kaiwudb.kubernetes/adopted"}

    with undisturbed_applications(place, "orders-sql") as load:
        place.kill_when("bini", "the Service has its selector", has_adopted_selector, pause=0.02, module=ADOPT)
        done = place.good("bini", module=ADOPT)
        assert place.good("bini", module=ADOPT).writes == []
    assert [item["metadata"]["name"] for item in place.get("poddisruptionbudget")] == ["bini-budget"]
    assert read_restart_markers(place) == before
    assert place.good("bini", check=True, **options_of(done.data["variables"])).steps == []
    if by == "helm":  # as docs/en/from-kubectl.md recommends, so that nobody uninstalls the release
        place.kubectl("delete", "secret", "--selector=owner=helm,name=orders")
    place.good("bini", restart_id="1", waive=["ranges_steady", "template_expected"])
    assert_no_row_lost(load)


@pytest.mark.thorough
def test_adopted_secure_cluster_keeps_its_certificates(place):
    now = datetime.now(timezone.utc)
    asked = {"name": "bini", "namespace": place.namespace, "image": IMAGE, "certificate_days": 300}
    spec = resolve_spec(parse_requested_options({**asked, "security": "generated"}), None)
    ca = create_ca("somebody's", days=900, now=now)
    files = {"ca.crt": ca.certificate, **certificates.issue_leaf_certificates(spec, ca, now)}
    place.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "bini-tls"}, "stringData": files})
    create_unmanaged_cluster(place, SECURE, "--certs-dir=/certs")
    before = read_restart_markers(place)
    done = place.good("bini", module=ADOPT)
    assert read_restart_markers(place) == before, "nobody was restarted"
    told = options_of(done.data["variables"])
    assert {"security": "provided", "certificates_secret": "bini-tls"}.items() <= told.items()
    assert place.good("bini", check=True, **told).steps == []
    place.good("bini", module=SQL, query="CREATE TABLE defaultdb.kept (id INT PRIMARY KEY)")
    place.good("bini", **told, restart_id="1", waive=["ranges_steady", "template_expected"])
    place.good("bini", module=SQL, query="SELECT * FROM defaultdb.kept")


def test_adoption_of_an_unsupported_cluster_is_refused_with_the_reason(place):
    """The clusters have no pods, because none of these checks needs one."""
    *_others, odd = yaml.safe_load_all(BY_HAND.replace("NAMESPACE", place.namespace).replace("IMAGE", IMAGE))
    odd["spec"].update(replicas=0, serviceName="other")
    odd["spec"]["volumeClaimTemplates"][0]["metadata"]["name"] = "data"
    odd["spec"]["template"]["spec"]["containers"][0]["volumeMounts"][0]["name"] = "data"
    web = copy.deepcopy(odd)
    web["metadata"]["name"] = "web"
    web["spec"]["template"]["spec"]["containers"][0]["command"] = ["sleep", "infinity"]
    for item in (odd, web):
        place.create(item)
    refused = place.refused("orders", "no_cluster", module=ADOPT)
    assert "bini" in refused.msg and "web" in refused.msg and refused.writes == []
    assert place.refused("web", "not_kaiwudb", module=ADOPT).writes == []
    refused = place.refused("bini", "not_adoptable", module=ADOPT)
    assert len(refused.data["obstacles"]) == 2 and refused.writes == []
    odd["metadata"]["name"] = "second"
    place.create(odd)
    refused = place.refused(None, "several_clusters", module=ADOPT)
    assert refused.data["clusters"] == ["bini", "second"] and refused.writes == []
