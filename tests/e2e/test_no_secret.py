# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Secrets that users give the collection, and keys that it generates, appear only in Secrets and in the database.

Each secret contains a unique word. Successful and failing runs use them with Ansible's highest verbosity. Then the test
searches everything that others could read for these words and their base64 forms.
"""

import base64
import json
import re
import secrets
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

import pytest
import yaml

from tests.support.background import repeating

pytestmark = [pytest.mark.subjects("security", "controller"), pytest.mark.part("security")]

NAME = "quiet"
HIDDEN = ("PRIVATE KEY-----",)  # no private key may appear, not even a generated one
# Lines of the log, which is searched with the rest of the output. Most of these requests or their errors have a secret.
LOGGED = (
    r"/secrets/kept: 200", r"sql \S+ INSERT: \w+ 23505", r"sql \S+ login: SqlError login", r"sql \S+ SET CLUSTER SETTING: ok",
    r"exec .*: exit code 0", "retry after KubeError", "KubeError 404 NotFound",
)  # fmt: skip
# All options that accept a secret, as module arguments. Some runs with them succeed, others fail.
TASKS = """
- hosts: NAME
  connection: local
  gather_facts: false
  vars: {ansible_python_interpreter: "{{ kaiwudb_python | default(ansible_playbook_python) }}"}
  module_defaults:
    group/kaiwudb.kubernetes.kaiwudb: {name: "{{ inventory_hostname }}", namespace: "{{ kaiwudb_namespace }}", kubeconfig: "{{ kaiwudb_kubeconfig }}"}
  tasks:
    - kaiwudb.kubernetes.kaiwudb_sql: {query: "CREATE TABLE defaultdb.kept (word STRING PRIMARY KEY)"}
    - kaiwudb.kubernetes.kaiwudb_sql: {query: "INSERT INTO defaultdb.kept VALUES (%s)", positional_args: ["{{ words.argument }}"]}
    - kaiwudb.kubernetes.kaiwudb_sql: {query: "INSERT INTO defaultdb.kept VALUES (%(word)s)", named_args: {word: "{{ words.argument }}"}}
      ignore_errors: true
      register: twice
    - kaiwudb.kubernetes.kaiwudb_sql: {query: "SELECT %s::INT", positional_args: ["{{ words.argument }}"]}
      ignore_errors: true
      register: no_number
    - kaiwudb.kubernetes.kaiwudb_sql: {query: "SELECT 1", user: report, password: "{{ words.user }}"}
    - kaiwudb.kubernetes.kaiwudb_sql: {query: "SELECT 1", user: report, password: "{{ words.wrong }}"}
      ignore_errors: true
      register: no_login
    - kaiwudb.kubernetes.kaiwudb_user: {user: night, password: "{{ words.module }}"}
    - kaiwudb.kubernetes.kaiwudb_user: {user: night, password: "{{ words.module }}", login_user: report, login_password: "{{ words.wrong }}"}
      ignore_errors: true
      register: no_admin
    - kaiwudb.kubernetes.kaiwudb_setting: {setting: cluster.secret, value: "{{ words.setting }}-2"}
    - ansible.builtin.assert:
        that: [twice is failed, no_number is failed, no_login is failed, no_admin is failed]
"""


def create_ca(home):
    """Return the certificate and the key of a new CA."""
    files = [home / "ca.crt", home / "ca.key"]
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=ours", "-days", "365", "-out", files[0], "-keyout", files[1],
         "-addext", "keyUsage=critical,keyCertSign,cRLSign"],
        check=True, capture_output=True,
    )  # fmt: skip
    texts = files[0].read_text(), files[1].read_text()
    for file in files:
        file.unlink()
    return texts


def searchable_forms(word):
    """Return the word, and the parts of its base64 form that do not depend on the text around it."""
    found = {word}
    for before in range(3):
        text = base64.b64encode(b"\0" * before + word.encode()).decode().rstrip("=")
        found.add(text[(0, 2, 3)[before] : -1])
    return found


def read_command_lines():
    """Yield the command lines of all processes on this machine: those of Ansible and, with kind, those of the pods."""
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):  # the process has ended
            yield file.read_bytes().replace(b"\0", b" ").decode(errors="replace")


class Walk:
    """The life of one cluster, with everything that others could read.

    `way` is `in-process` for Ansible's own process or `modules` for a process for each module. `found` are the texts by
    their origin.
    """

    def __init__(self, place, home, way, **options):
        self.place, self.home = place, home
        self.found = {}
        self.name = f"{NAME}-{way}"
        kinds = ("user", "kept", "module", "argument", "setting", "wrong", "token", "client_key", "ca_key", "typo")
        self.words = {kind: f"canary-{kind}-{secrets.token_hex(6)}" for kind in kinds}
        kubeconfig = yaml.safe_load(place.kubeconfig.read_text())
        certificate, key = create_ca(home)
        self.secrets = [*self.words.values(), kubeconfig["users"][0]["user"]["token"], *key.splitlines()[1:-1][3:6]]
        far = json.loads(json.dumps(kubeconfig))
        far["clusters"][0]["cluster"]["server"] = "https://127.0.0.1:9"
        far["users"][0]["user"] = {
            "token": self.words["token"], "client-certificate-data": base64.b64encode(certificate.encode()).decode(),
            "client-key-data": base64.b64encode(self.words["client_key"].encode()).decode(),
        }  # fmt: skip
        (home / "python").write_text(f'#!/bin/sh\nexec "{sys.executable}" "$@"\n')
        (home / "python").chmod(0o755)
        given = {**place.defaults, "security": "generated", **options}
        good = {f"kaiwudb_{option}": value for option, value in given.items()}
        good |= {
            "kaiwudb_kubeconfig": kubeconfig, "kaiwudb_ca_certificate": certificate, "kaiwudb_ca_key": key,
            "kaiwudb_users": [{"name": "report", "password": self.words["user"]}, {"name": "import", "password_secret": "kept/password"}],
            "kaiwudb_settings": {"cluster.secret": self.words["setting"]},
            "words": self.words,
        }  # fmt: skip
        if way == "modules":
            good["kaiwudb_python"] = str(home / "python")
        user = {"name": "report", "password": self.words["wrong"]}
        # Each of these fails in a different place.
        wrong = {
            "replicas": {"replicas": "two"},
            "key-of-user": {"users": [{"name": "report", "pasword": self.words["typo"]}]},
            "text-for-users": {"users": f"report:{self.words['typo']}"},
            "dictionary-for-users": {"users": {"report": self.words["typo"]}},
            "list-for-settings": {"settings": [self.words["typo"]]},
            "user-root": {"users": [{**user, "name": "root"}]},
            "name-of-setting": {"settings": {"no such secret": self.words["typo"]}},
            "value-of-setting": {"settings": {"cluster.secret": {"is": self.words["typo"]}}},
            "ca-key": {"ca_key": f"-----BEGIN PRIVATE KEY-----\n{self.words['ca_key']}\n-----END PRIVATE KEY-----\n"},
            "unreachable": {"kubeconfig": {**far, "users": [{**far["users"][0], "user": {"token": self.words["token"]}}]}},
            "client-key": {"kubeconfig": far},
            "text-for-kubeconfig": {"kubeconfig": json.dumps(far)},
            "key-for-path": {"host": "https://127.0.0.1:9", "client_key": key, "client_cert": certificate},
            "key-for-certificate": {"ca_certificate": key, "ca_key": certificate},
        }  # fmt: skip
        mistakes = {
            f"wrong-{name}": {f"kaiwudb_{key}": value for key, value in vary.items()} for name, vary in wrong.items()
        }
        self.inventory = home / f"{way}.yml"
        groups = {"right": {"hosts": {self.name: {}}}, "mistakes": {"hosts": mistakes}}
        self.inventory.write_text(yaml.safe_dump({"all": {"vars": good, "children": groups}}))
        self.inventory.chmod(0o600)
        self.mistakes = sorted(mistakes)

    def play(self, playbook, limit, *more, fails=False):
        """Run a playbook with the highest verbosity, and return its output."""
        argv = [
            "ansible-playbook", "-i", self.inventory, playbook, f"--limit={limit}", "-vvvv", "--diff", *more
        ]  # fmt: skip
        temporary = self.home / "tmp"
        temporary.mkdir(exist_ok=True)
        environment = self.place.environment(
            TMPDIR=str(temporary),
            ANSIBLE_REMOTE_TMP=str(temporary / "remote"),
            ANSIBLE_FORKS="4",
            ANSIBLE_DISPLAY_TRACEBACK="always",
        )
        environment.pop("K8S_AUTH_KUBECONFIG")
        done = subprocess.run(
            argv, env=environment, cwd=self.home, capture_output=True, text=True, timeout=400, check=False
        )
        text = done.stdout + done.stderr
        self.found[f"{Path(playbook).name} {limit} {' '.join(more)}"] = text
        assert bool(done.returncode) is fails, re.sub(r"(?m)^<.*\n", "", text)[-6000:]
        return text

    def objects(self):
        """Collect all objects of the namespace except Secrets, and the logs of the pods."""
        kinds = "statefulsets,controllerrevisions,pods,configmaps,services,events,leases,persistentvolumeclaims,networkpolicies,serviceaccounts"
        self.found["objects"] = self.place.kubectl("get", kinds, "--output=json", "--show-managed-fields")
        assert f"{self.name}-journal" in self.found["objects"]
        for pod in self.place.pods(self.name):
            said = self.place.kubectl("logs", pod, "--all-containers", "--prefix")
            # The database itself logs every changed setting with its value (docs/en/users-and-databases.md).
            self.found[f"log of {pod}"] = re.sub(r".*set_cluster_setting.*", "", said)

    def files(self):
        """Collect the files that Ansible and the modules have left in temporary directories."""
        for top in (self.home / "tmp", self.home / "ansible", self.place.home / "ansible"):
            for file in top.rglob("*"):
                if file.is_file():
                    self.found[str(file)] = file.read_text(errors="replace")

    def leaks(self):
        """Return each secret that was found, with its place and the text around it."""
        said = []
        for secret in (*self.secrets, *HIDDEN):
            for form in sorted(searchable_forms(secret)):
                for where, text in self.found.items():
                    for hit in list(re.finditer(re.escape(form), text))[:2]:
                        around = text[max(0, hit.start() - 300) : hit.end() + 60]
                        said.append(f"{secret[:24]}… in {where}: {around}")
        return said


@pytest.mark.parametrize(
    ("way", "options"),
    [
        ("in-process", {"replicas": "1", "single_node": "true"}),
        pytest.param("modules", {}, marks=pytest.mark.thorough),
    ],
)
def test_secrets_appear_only_in_kubernetes_secrets_and_the_database(place, tmp_path, way, options):
    walk = Walk(place, tmp_path, way, **options)
    kept = {"metadata": {"name": "kept"}, "stringData": {"password": walk.words["kept"]}}
    place.kubectl("apply", "--filename=-", stdin={"apiVersion": "v1", "kind": "Secret", **kept})
    seen = set()
    (tmp_path / "tasks.yml").write_text(TASKS.replace("NAME", walk.name))
    with repeating(lambda: seen.update(read_command_lines()), 0.1):
        said = walk.play("kaiwudb.kubernetes.deploy", "mistakes", fails=True)
        assert [host for host in walk.mistakes if not re.search(rf"^{host} .*failed=1", said, re.MULTILINE)] == []
        assert [item for item in place.get("configmaps") if "wrong" in item["metadata"]["name"]] == []
        if way == "modules":  # too slow for `make e2e`, which tests the other way
            walk.play("kaiwudb.kubernetes.deploy", "right", "--check")
        walk.play("kaiwudb.kubernetes.deploy", "right")
        walk.play(tmp_path / "tasks.yml", "right")
        walk.play("kaiwudb.kubernetes.status", "right")
        walk.objects()
        agreed = json.dumps({"kaiwudb_confirm": walk.name, "kaiwudb_deletion_protection": False})
        walk.play("kaiwudb.kubernetes.remove", "right", f"--extra-vars={agreed}")
    output = "\n".join(walk.found.values())
    assert [line for line in LOGGED if not re.search(rf"(?m)^<\S+> [\d:.]+ .*{line}", output)] == []
    walk.files()
    walk.found["processes"] = "\n".join(seen)
    assert f"={walk.name}-0." in walk.found["processes"], "the pods' processes were seen"
    leaks = walk.leaks()
    assert not leaks, f"{len(leaks)} found:\n" + "\n---\n".join(leaks[:40])
