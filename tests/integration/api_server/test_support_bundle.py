# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The support bundle of a cluster whose pods never started, from a real API server.

It is made by three accounts: with all rights, with those of our example, and with hardly any.
"""

import json
import stat
import tarfile
from pathlib import Path

import pytest

pytestmark = pytest.mark.subjects("pages")

PASSWORD = "correct-horse-battery"


def read_archive(path):
    with tarfile.open(path) as archive:
        return {item.name.partition("/")[2]: archive.extractfile(item).read().decode() for item in archive}


def test_support_bundle_is_created_with_full_normal_and_minimal_permissions(
    plain_api, api_namespace, api_user, workers, call, as_far, tmp_path
):
    def create_bundle(kubeconfig, check=False, **options):
        base = {"kubeconfig": str(kubeconfig), "name": "kw", "namespace": api_namespace, "dest": str(tmp_path)}
        return call("kaiwudb_support_bundle", base | options, check=check)

    everything = plain_api.kubeconfig
    wanted = {"image": "kwdb/kwdb:3.2.1", "security": "generated", "local_pv_prepare": "none"}
    wanted["env"] = {"DB_PASSWORD": PASSWORD}
    made = as_far("create/StatefulSet/kw", kubeconfig=str(everything), name="kw", namespace=api_namespace, **wanted)
    assert not made.get("failed"), made

    would = create_bundle(everything, check=True)
    assert would["changed"] and "would write" in would["msg"] and not list(tmp_path.iterdir())
    made = create_bundle(everything)
    assert made["changed"] and made["files"] == would["files"], made
    assert stat.S_IMODE(Path(made["dest"]).stat().st_mode) == 0o600
    files = read_archive(made["dest"])
    objects = {"kubernetes/StatefulSet.json", "kubernetes/PersistentVolume.json"}
    assert set(files) == set(made["files"]) >= {"README.txt", "report.html", "status.txt", *objects}
    assert "kw-certificates" in files["kubernetes/Secret.json"] and made["headline"] == "Not initialised yet"
    assert not [path for path, text in files.items() if PASSWORD in text or "PRIVATE KEY" in text]

    pods = api_user([{"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]}])
    little = create_bundle(pods, dest=f"{tmp_path}/little.tar.gz")
    assert not little.get("failed") and {"StatefulSet", "Secret", "Event"} <= set(little["missing"]), little
    assert all(why in read_archive(little["dest"])["README.txt"] for why in little["missing"].values())

    report = create_bundle(everything, content="report", dest=f"{tmp_path}/kw.html")
    assert report["files"] == ["report.html"] and (tmp_path / "kw.html").read_text().startswith("<!DOCTYPE html>")
    create_bundle(everything, content="report", dest=f"{tmp_path}/kw.json")
    assert json.loads((tmp_path / "kw.json").read_text())["cluster"]["name"] == "kw"

    assert create_bundle(everything, dest=f"{tmp_path}/none/")["reason"] == "invalid_option"


def test_playbook_writes_the_whole_bundle(plain_api, api_namespace, as_far, fleet, play, tmp_path):
    cluster = {"name": "kw", "namespace": api_namespace, "image": "kwdb/kwdb:3.2.1", "security": "insecure"}
    as_far("create/StatefulSet/kw", kubeconfig=str(plain_api.kubeconfig), storage="dynamic", **cluster)
    done = play("-i", fleet("kw", support_bundle_dest=f"{tmp_path}/"), "kaiwudb.kubernetes.support_bundle")
    assert done.returncode == 0, done.stdout
    [bundle] = tmp_path.glob("*.tar.gz")
    assert {"report.html", "kubernetes/StatefulSet.json"} <= set(read_archive(bundle))
