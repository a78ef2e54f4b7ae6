# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The same play, once in Ansible's own process and once with a process for each module. The results must be equal."""

import json
import re
import sys

import pytest

pytestmark = pytest.mark.subjects("controller")

PLAY = """
- hosts: localhost
  gather_facts: false
  environment: {K8S_AUTH_KUBECONFIG: "{{ kubeconfig }}"}
  module_defaults:
    group/kaiwudb.kubernetes.kaiwudb: {name: kw, namespace: "{{ space }}"}
  vars:
    cluster: &cluster
      {image: "kwdb/kwdb:3.2.1", security: insecure, storage: dynamic, anti_affinity: preferred}
  tasks:
    - {name: a, kaiwudb.kubernetes.kaiwudb_cluster_info: {}, register: nothing}
    - {name: b, kaiwudb.kubernetes.kaiwudb_cluster: *cluster, check_mode: true, diff: true, register: planned}
    - {name: c, kaiwudb.kubernetes.kaiwudb_cluster: {<<: *cluster, replicas: 2}, register: refused, ignore_errors: true}
    - {name: d, kaiwudb.kubernetes.kaiwudb_cluster: {nonsense: 1}, register: unknown, ignore_errors: true}
    - name: e
      kaiwudb.kubernetes.kaiwudb_cluster_info: {}
      environment: {K8S_AUTH_KUBECONFIG: /nonexistent}
      register: elsewhere
      ignore_errors: true
    - name: f
      kaiwudb.kubernetes.kaiwudb_cluster_info: {host: "https://127.0.0.1:9", api_key: hunter2-hunter2, validate_certs: false}
      register: secret
      ignore_errors: true
    # After five seconds, a module in its own process would be called again, and return a newer reading of the cluster.
    - {name: g, kaiwudb.kubernetes.kaiwudb_cluster: {<<: *cluster, max_runtime: 5}, register: begun}
    - {name: h, kaiwudb.kubernetes.kaiwudb_cluster: *cluster, check_mode: true, diff: true, register: rest}
    - {name: i, kaiwudb.kubernetes.kaiwudb_cluster: *cluster, timeout: 4, register: late, ignore_errors: true}
    - {name: j, kaiwudb.kubernetes.kaiwudb_cluster_info: {}, async: 60, poll: 1, register: beside}
    - name: k
      kaiwudb.kubernetes.kaiwudb_cluster_info: {name: "{{ item }}"}
      loop: [kw, other]
      register: each
    - name: l
      ansible.builtin.copy:
        dest: "{{ out }}"
        mode: "0600"
        content: >-
          {{ dict(nothing=nothing, planned=planned, refused=refused, unknown=unknown, elsewhere=elsewhere, secret=secret, begun=begun,
                  rest=rest, late=late, beside=beside, each=each) | to_json }}
"""
WAYS = ("here", "modules")
VARYING = r"Clusters there: [^.]*|ways-\w+|\d{4}-\d\d-\d\dT[\d:.]+Z|[0-9a-f]{8}-[0-9a-f-]{27}|\b\d+(\.\d+)? s\b"


@pytest.fixture(scope="module")
def results_by_way(play, plain_api, workers, tmp_path_factory):
    """Return for both ways what the tasks returned.

    `text` is the printed output, and `holder` who held the lock afterwards.
    """
    place = tmp_path_factory.mktemp("ways")
    (place / "play.yml").write_text(PLAY)
    # For another path to the same Python, Ansible starts a process for each module.
    (place / "python").write_text(f'#!/bin/sh\nexec "{sys.executable}" "$@"\n')
    (place / "python").chmod(0o755)
    answers = {}
    for way in WAYS:
        space, out = plain_api.namespace(f"ways-{way}"), place / f"{way}.json"
        given = {
            "ansible_connection": "local", "ansible_python_interpreter": sys.executable if way == "here" else str(place / "python"),
            "kubeconfig": str(plain_api.kubeconfig), "space": space, "out": str(out),
        }  # fmt: skip
        done = play("-vvv", "-i", "localhost,", "-e", json.dumps(given), place / "play.yml")
        assert out.exists(), done.stdout[-4000:]
        lease = plain_api.ask(f"/apis/coordination.k8s.io/v1/namespaces/{space}/leases/kw-lock")
        more = {"text": done.stdout, "holder": lease["spec"].get("holderIdentity")}
        answers[way] = json.loads(out.read_text()) | more
    return answers


def normalize(value):
    """Replace everything that differs between any two runs, such as times."""
    if isinstance(value, dict):
        own = ("ansible_facts", "ansible_parsed", "seconds", "ansible_job_id", "results_file", "started", "finished")
        return {key: normalize(item) for key, item in value.items() if key not in own}
    if isinstance(value, list):
        return [normalize(item) for item in value]
    if isinstance(value, str):
        return re.sub(VARYING, "·", value)
    return value


TASKS = ("nothing", "planned", "refused", "unknown", "elsewhere", "secret", "begun", "rest", "late", "beside", "each")


@pytest.mark.parametrize("task", TASKS)
def test_module_returns_the_same_result_inside_ansible_and_in_its_own_process(results_by_way, task):
    here, modules = (normalize(results_by_way[way][task]) for way in WAYS)
    if task == "begun":  # it ends by max_runtime, so its number of requests varies
        del here["requests"], modules["requests"]
    if task == "beside":  # only the result of an async task keeps the log
        del here["kaiwudb_log"], modules["kaiwudb_log"]
    assert here == modules


@pytest.mark.parametrize("way", WAYS)
def test_tasks_return_correct_results_inside_ansible_and_in_their_own_process(results_by_way, way):
    """Each result is also checked by itself, because both could be wrong in the same way."""
    answer = results_by_way[way]
    assert answer["nothing"]["exists"] is False and not answer["nothing"]["changed"]
    assert answer["planned"]["changed"] and answer["planned"]["diff"] and answer["planned"]["in_progress"] is False
    assert (answer["refused"]["reason"], answer["refused"]["option"]) == ("invalid_option", "replicas")
    assert "nonsense" in answer["unknown"]["msg"] and "/nonexistent" in answer["elsewhere"]["msg"]
    assert answer["begun"]["in_progress"] and answer["begun"]["changed"]
    assert "timed out" in answer["late"]["msg"].lower() or "timeout" in answer["late"]["msg"].lower()
    assert answer["beside"]["exists"] and [item["exists"] for item in answer["each"]["results"]] == [True, False]
    assert not answer["holder"]


@pytest.mark.parametrize("way", WAYS)
def test_password_is_not_printed_when_a_task_fails(results_by_way, way):
    assert results_by_way[way]["secret"]["failed"] and "127.0.0.1:9" in results_by_way[way]["text"]
    assert "hunter2" not in results_by_way[way]["text"]
