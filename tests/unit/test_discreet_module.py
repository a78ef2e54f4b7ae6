# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which values of a module's arguments Ansible hides, and that it shows all others."""

import json

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.discreet_module import find_secrets

from tests.support.ansible_playbook import run_playbook

KEY = "-----BEGIN PRIVATE KEY-----\nabc"
PROGRAM = {"command": "login", "args": ["get-token", "--client-secret", "s1", "--password=s2"]}
KUBECONFIG = {
    "apiVersion": "v1",
    "clusters": [{"name": "default", "cluster": {"proxy-url": "http://me:s3@proxy.example"}}],
    "users": [{"name": "default", "user": {"token": "hunter2", "exec": PROGRAM}}],
}


@pytest.mark.parametrize(("arguments", "secrets"), [
    ({"kubeconfig": KUBECONFIG}, {"hunter2", "s1", "--password=s2", "me:s3"}),
    ({"kubeconfig": "/home/me/.kube/config"}, set()),
    ({"kubeconfig": "token: x\n"}, {"token: x\n"}),
    ({"proxy": "http://me:s4@proxy.example", "host": "https://a.example"}, {"me:s4"}),
    ({"clusters": [{"name": "kw", "connection": {"context": "eu-1", "api_key": "t0ken"}}, 7]}, {"t0ken"}),
    ({"clusters": [{"connection": "api_key=t0ken"}]}, {"api_key=t0ken"}),
    ({"users": ["app", {"name": "report", "member_of": ["readers"], "password": 4711}]}, {"4711"}),
    ({"users": [{"name": "report", "pasword": "geheim"}, "{password: in a text}"]}, {"geheim", "{password: in a text}"}),
    ({"users": {"name": "report", "password": " "}}, set()),
    ({"settings": {"cluster.secret": "4f1c", "audit.enabled": "true"}}, {"4f1c"}),
    ({"env": {"PROXY_PASSWORD": "pr0xy", "TZ": "UTC"}}, {"pr0xy"}),
    ({"env": "PROXY_PASSWORD=pr0xy"}, {"PROXY_PASSWORD=pr0xy"}),
    ({"backup_options": {"s3_region": "eu", "s3_secret_key": "k3y", "s3_session_token": "t0ken"}}, {"k3y", "t0ken"}),
    ({"ca_cert": KEY}, {KEY}),
    ({"positional_args": ["a", 1], "named_args": {"x": "b"}}, set()),
])  # fmt: skip
def test_only_secrets_are_found_in_the_arguments(arguments, secrets):
    assert find_secrets(arguments) == secrets


@pytest.mark.parametrize("as_process", [False, True], ids=["in Ansible's process", "in its own"])
@pytest.mark.exhaustive
def test_playbook_shows_harmless_words_of_earlier_tasks_but_shows_and_registers_no_secret(tmp_path, as_process):
    cluster = {"name": "kw", "namespace": "db", "kubeconfig": KUBECONFIG}
    users = [{"name": "report", "password": "s3cret"}]
    refused = (
        ("kaiwudb_sql", {**cluster, "src": "missing.sql", "positional_args": ["a", 1, "argument-of-sql"]}),
        ("kaiwudb_cluster", {**cluster, "users": users, "replicas": "s3cret"}),  # the message repeats the value
        (
            "kaiwudb_cluster",
            {**cluster, "api_key": "my-t0ken", "users": users, "unknown": 1},
        ),  # Ansible itself refuses this
    )
    keywords = {"ignore_errors": True, **({"async": 60, "poll": 1} if as_process else {})}
    tasks = [{f"kaiwudb.kubernetes.{module}": arguments, **keywords} for module, arguments in refused]
    for number, task in enumerate(tasks):
        task["register"] = f"r{number}"
    tasks.append({"ansible.builtin.copy": {"content": "{{ [r0, r1, r2] | to_json }}", "dest": f"{tmp_path}/results"}})
    tasks.append({"ansible.builtin.debug": {"msg": "a default report, v1"}})
    (tmp_path / "play.yml").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))

    environment = {"ANSIBLE_ASYNC_DIR": str(tmp_path), "ANSIBLE_INJECT_INVOCATION": "true"}
    output = run_playbook(tmp_path, "play.yml", "-vvv", **environment).stdout + (tmp_path / "results").read_text()

    assert "ignored=3" in output
    assert '"msg": "a default report, v1"' in output
    assert [secret for secret in ("s3cret", "hunter2", "my-t0ken", "argument-of-sql") if secret in output] == []
