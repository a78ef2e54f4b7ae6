# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The choice of server, credentials and proxy from options and kubeconfig, login programs, and messages without
secrets.

Nothing here sends a request.

A comparison with kubectl: tests/integration/api_server/test_like_kubectl.py.
"""

import base64
import copy
import json
import os
import random
import re
from datetime import datetime, timezone
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import (
    connection,
    credentials,
    login_program,
    proxies,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca

from tests.support.failures import fails_with

pytest.importorskip("kubernetes")
pytest.importorskip("cryptography")


@pytest.fixture(autouse=True)
def isolate_from_this_machine(monkeypatch, tmp_path):
    for name in list(os.environ):
        if name.lower().endswith("_proxy") or name == "KUBECONFIG":
            monkeypatch.delenv(name)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr("ssl.SSLContext.load_default_certs", lambda _context: None)  # 50 ms for each client


def kubeconfig(name="a", user=None, **cluster):
    return {
        "current-context": name,
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
        "clusters": [{"name": name, "cluster": {"server": f"https://{name}.example", **cluster}}],
        "users": [{"name": name, "user": user or {}}],
    }


HOST, TOKEN = {"host": "https://a.example"}, {"token": "hunter2"}
ONE, TWO = kubeconfig("one", TOKEN), kubeconfig("two", TOKEN)
BOTH = {key: ONE[key] + TWO[key] for key in ("contexts", "clusters", "users")} | {"current-context": "one"}


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "kubeconfig"
    path.write_text(json.dumps(BOTH))
    return str(path)


def fetch_credentials(options):
    return connection.build_connection_from_options(options).identity.get_or_fetch_credentials()


def authorization(options):
    return Client(options).connection.identity.get_or_fetch_credentials().authorization


# ---- server and proxy


def test_client_connects_to_the_named_context():
    options = {"kubeconfig": BOTH, "context": "two"}
    client = Client(options)
    assert (client.server, client.context, client.contexts) == ("https://two.example", "two", ("one", "two"))
    assert authorization(options) == "Bearer hunter2"


def test_host_option_ignores_the_default_kubeconfig(file, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", file)
    assert Client(HOST).context is None and authorization(HOST) == ""


@pytest.mark.parametrize("missing", ["", "KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT", "token"])
def test_service_account_of_the_pod_is_used_only_with_in_cluster_and_only_in_a_pod(tmp_path, monkeypatch, missing):
    monkeypatch.setattr(connection, "_SERVICE_ACCOUNT_DIRECTORY", str(tmp_path))
    for name, value in (("KUBERNETES_SERVICE_HOST", "fd00::1"), ("KUBERNETES_SERVICE_PORT", "443")):
        monkeypatch.setenv(name, "" if name == missing else value)
    for name in {"token", "ca.crt"} - {missing}:
        (tmp_path / name).write_text(f"my-{name}")
    with fails_with("ConfigInvalid"):
        connection.build_connection_from_options({"in_cluster": bool(missing)})
    if not missing:
        found = connection.build_connection_from_options({"in_cluster": True})
        assert (found.server, found.tls.authorities) == ("https://[fd00::1]:443", "my-ca.crt")
        assert found.identity.get_or_fetch_credentials().authorization == "Bearer my-token"


def test_default_kubeconfig_may_begin_with_a_tilde(file, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", "~/kubeconfig")
    assert Client({}).context == "one"


def test_expect_server_refuses_any_other_server(file):
    assert Client({"kubeconfig": file, "expect_server": "HTTPS://one.example:443/"}).context == "one"
    with fails_with("WrongServer", "https://one.example (context one)"):
        Client({"kubeconfig": file, "expect_server": "https://two.example"})


def test_server_urls_are_normalized():
    urls = ("https://A.example:443/", "a.example", "http://a:8080")
    assert list(map(connection.normalize_url, urls)) == ["https://a.example", "https://a.example", "http://a:8080"]


def test_proxy_option_wins_over_kubeconfig_and_environment(monkeypatch):
    monkeypatch.setenv("https_proxy", "environment.example")
    named = {"kubeconfig": kubeconfig(**{"proxy-url": "http://file.example"})}
    given = {**named, "proxy": "http://me:x@option.example"}
    proxies = [Client(options).connection.proxy for options in ({"host": "https://api.test:6443"}, named, given)]
    assert proxies == ["http://environment.example", "http://file.example", "http://me:x@option.example"]
    assert Client(named).build_kubeconfig_cluster_entry()["proxy-url"] == "http://file.example"


@pytest.mark.parametrize(
    ("no_proxy", "exempt"),
    [
        ("", []), ("*", "abcdef"), ("x, *", "abcdef"), (".test", "ab"), ("api.test", "ab"), ("*.TEST", "ab"), ("*.api.test", []), ("pi.test", []),
        ("api.test:6443", "a"), ("api.test:443", "b"), ("api.test:", "ab"), (":443", []), ("x,,api.test", "ab"),
        ("10.0.0.0/8", "cd"), ("10.0.0.1/8", "cd"), ("10.0.0.0/x", []), ("10.0.0.1", "cd"), ("::ffff:10.0.0.1", "cd"),
        ("0.0.0.1", []), ("fd00::1", "ef"), ("[fd00::1]:80", "f"), ("fd00::/16", "ef"), ("10.0.0.1:80", []),
    ],
)  # fmt: skip
def test_no_proxy_exempts_servers_by_name_address_network_and_port(monkeypatch, no_proxy, exempt):
    servers = {
        "a": "https://API.test:6443",
        "b": "https://api.test",
        "c": "https://10.0.0.1",
        "d": "https://[::ffff:10.0.0.1]",
        "e": "https://[fd00::1]",
        "f": "http://[fd00::1]",
    }
    monkeypatch.setenv("NO_PROXY", no_proxy)
    monkeypatch.setenv("HTTPS_PROXY", "p.test")
    monkeypatch.setenv("http_proxy", "HTTPS://p.test:1")
    found = {key: proxies.find_environment_proxy(server) for key, server in servers.items()}
    used = dict.fromkeys(servers, "http://p.test") | {"f": "https://p.test:1"}
    assert found == used | dict.fromkeys(exempt, "")
    given = {key: Client({"host": server, "proxy": "p.test"}).connection.proxy for key, server in servers.items()}
    assert given == dict.fromkeys(servers, "http://p.test") | dict.fromkeys(exempt, "")


def test_servers_on_this_machine_need_no_proxy(monkeypatch):
    monkeypatch.setenv("HTTPS_PROXY", "p.test")
    for host, proxy in (("localhost", ""), ("127.0.0.2", ""), ("[::1]", ""), ("localhost.test", "http://p.test")):
        assert proxies.find_environment_proxy(f"https://{host}:6443") == proxy
    for wrong in ("http://", "http://a:0", "http://a:x", "http://a b", "["):
        monkeypatch.setenv("HTTPS_PROXY", wrong)
        with fails_with("ConfigInvalid", "HTTPS_PROXY"):
            proxies.find_environment_proxy("https://a.test")


@pytest.mark.parametrize("verify", [True, False])
def test_system_certificates_are_loaded_only_for_verification(monkeypatch, verify):
    """Loading takes 50 ms, and the page of a hundred clusters creates as many clients."""
    monkeypatch.setattr("ssl.SSLContext.load_default_certs", load := Mock())
    Client({"host": "https://a.example:1", "validate_certs": verify})
    assert load.call_count == verify


# ---- invalid options


def kubeconfig_with_certificate(data):
    return kubeconfig(user={"client-certificate-data": data, "client-key-data": data})


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        ({}, "no kubeconfig"),
        ({"kubeconfig": "/nonexistent"}, "/nonexistent"),
        ({"kubeconfig": {"users": BOTH["users"]}}, "current-context"),
        ({"kubeconfig": BOTH, "context": "three"}, "one, two"),
        ({"kubeconfig": {**BOTH, "clusters": []}}, "has no server"),
        ({"kubeconfig": {**BOTH, "clusters": [{"cluster": {}}]}}, "an entry of clusters has no name"),
        ({"kubeconfig": "token: hunter2\n"}, "must be a path"),
        ({"kubeconfig": '{"token": "hunter2"}'}, "must be a path"),
        ({"host": "https://a.example:0"}, "URL"),
        (HOST | {"api_key": "\n"}, "api_key: the token is empty"),
        ({"kubeconfig": kubeconfig_with_certificate("/w==")}, "client-certificate-data is not"),
        ({"kubeconfig": kubeconfig(user={"as": "ann", "as-groups": "admins"})}, "as-groups"),
        ({"kubeconfig": kubeconfig(user={"as-groups": ["admins"]})}, "'as'"),
        ({"kubeconfig": ["hunter2"]}, "kubeconfig"),
        ({"kubeconfig": BOTH, "ca_cert": "/nonexistent"}, "ca_cert"),
        ({"in_cluster": True}, "in_cluster"),
        ({"in_cluster": True, "host": "https://x"}, "host"),
        (HOST | {"proxy": "http://me:hunter2 x@proxy.example"}, "proxy"),
        (HOST | {"proxy": "http://me:hunter2@proxy.example:port"}, "proxy"),
        ({"host": "https://me:hunter2@a.example"}, "user or password"),
        ({"host": "https://me:hunter2/x@a.example"}, "URL"),
        ({"host": "me:hunter2/x@a.example"}, "URL"),
        ({"kubeconfig": kubeconfig_with_certificate("hunter2")}, "base64"),
        ({"kubeconfig": kubeconfig_with_certificate("aHVudGVyMg==")}, "certificate"),
        ({"kubeconfig": kubeconfig(user={"token": 1234567})}, "in quotes"),
        ({"kubeconfig": kubeconfig(user={"as": "hunter2\nX-Remote-User: admin"})}, "Impersonate-User"),
        ({"kubeconfig": kubeconfig(user={**TOKEN, "username": "ann"})}, "password"),
        ({"kubeconfig": kubeconfig(user={**TOKEN, "username": "ann"}, server="http://a")}, "password"),
    ],
)
def test_invalid_connection_options_are_refused_without_their_secrets(options, cause):
    with fails_with("ConfigInvalid", cause, status=0) as error:
        Client(options)
    assert not re.search("hunter2|1234567|aHVudGVyMg", str(error.value))


def test_invalid_kubeconfig_is_refused_with_its_path(file, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", file)
    for options in ({"kubeconfig": file}, {}):
        with fails_with("ConfigInvalid", f"'prod' in {file}"):
            Client({**options, "context": "prod"})
    with fails_with("ConfigInvalid", str(Path(file).parent)):
        Client({"kubeconfig": str(Path(file).parent)})
    Path(file).write_text("a: [hunter2")
    with fails_with("ConfigInvalid", file) as error:
        Client({})
    assert "hunter2" not in str(error.value)


def test_exported_kubeconfig_entry_has_the_tls_settings_of_the_connection():
    for verify, tls in ((True, {}), (False, {"insecure-skip-tls-verify": True})):
        entry = Client(HOST | {"validate_certs": verify}).build_kubeconfig_cluster_entry()
        assert entry == {"server": "https://a.example", **tls}


def test_client_certificate_and_key_may_be_in_one_file(tmp_path):
    mine, other = (create_ca(name, days=1, now=datetime.now(timezone.utc)) for name in ("me", "other"))
    both = tmp_path / "both.pem"
    both.write_text(mine.certificate + mine.key)
    assert Client({"host": "HTTPS://a.example", "client_cert": str(both)}).server == "https://a.example"
    for key, cause in ((other.key, "MISMATCH"), ("", "no key")):
        both.write_text(mine.certificate + key)
        with fails_with("ConfigInvalid", cause):
            Client(HOST | {"client_cert": str(both)})


FULL = kubeconfig(
    user={
        "as": "x", "as-groups": ["g"], "as-uid": "1", "as-user-extra": {"k": ["v"]}, "token": "x", "client-key-data": "eA==",
        "exec": {"command": "/nonexistent", "apiVersion": "v1", "args": ["x"], "env": [{"name": "n", "value": "v"}], "provideClusterInfo": True},
    },
    **{"tls-server-name": "x", "proxy-url": "http://p.example", "extensions": [{"name": "x", "extension": {}}]},
)  # fmt: skip
WRONG = (
    None, 7, 1.5, True, "", "x", "a://b", "[", "http://[", "https://", "@", "\0",
    [], [7], ["x"], {}, {"x": 7}, [{}], [None],
)  # fmt: skip


def damage_randomly(value, chance):
    """Return a copy of a kubeconfig in which some random parts are wrong or missing."""
    if chance.random() < 0.04:
        return copy.deepcopy(chance.choice(WRONG))
    if isinstance(value, dict):
        return {key: damage_randomly(item, chance) for key, item in value.items() if chance.random() > 0.04}
    return [damage_randomly(item, chance) for item in value] if isinstance(value, list) else value


@pytest.mark.parametrize("seed", range(4))
def test_randomly_damaged_kubeconfig_proxy_or_host_is_refused_without_a_crash(seed):
    """The message of an unexpected Python exception could contain secrets."""
    chance = random.Random(seed)
    usable = 0
    for _turn in range(500):
        more = {name: chance.choice(WRONG) for name in ("proxy", "host") if chance.random() < 0.1}
        try:
            fetch_credentials({"kubeconfig": damage_randomly(FULL, chance), **more})
            usable += 1
        except KubeError as error:
            assert error.reason == "ConfigInvalid"
    assert 0 < usable < 500


# ---- credentials


@pytest.mark.parametrize("typed", ["t0ken\n", "t0ken\r\n", "  t0ken", "\ufefft0ken", "Bearer t0ken", "bearer  t0ken\n"])
def test_token_is_accepted_with_blanks_and_prefix(typed):
    assert authorization(HOST | {"api_key": typed}) == "Bearer t0ken"


@pytest.mark.parametrize(
    ("typed", "what"), [("t0ken\nmore", "a line end"), ("t0ken more", "a blank"), ("t0ken王", "U+738B")]
)
def test_invalid_token_is_refused_without_showing_it(typed, what):
    with fails_with("ConfigInvalid", what) as caught:
        Client(HOST | {"api_key": typed})
    assert str(caught.value).startswith("api_key: character 6 of") and "t0ken" not in str(caught.value)


def test_credentials_of_a_kubeconfig_are_not_sent_without_tls_but_impersonation_is():
    user = {**TOKEN, "as": "Ann Lee", "as-uid": 7, "as-groups": ["a", "b"], "as-user-extra": {"x/y": ["z"], "no": None}}
    options = {"kubeconfig": kubeconfig(user=user, server="http://a.example")}
    identity = Client(options).connection.identity
    assert identity.build_auth_headers(identity.get_or_fetch_credentials()) == (
        ("Impersonate-User", "Ann Lee"),
        ("Impersonate-Uid", "7"),
        ("Impersonate-Group", "a"),
        ("Impersonate-Group", "b"),
        ("Impersonate-Extra-x%2Fy", "z"),
    )
    assert authorization({**options, "api_key": "given"}) == "Bearer given"


def test_token_file_is_read_again_after_a_minute(tmp_path, monkeypatch):
    now = SimpleNamespace(time=lambda: now.seconds, seconds=0.0)
    monkeypatch.setattr(credentials, "time", now)
    file = tmp_path / "token"
    user = credentials.Identity(credentials.build_token_file_reader(str(file)))
    for seconds, text, token in ((0.0, "one\n", "one"), (0.0, "two\r\n", "one"), (60.0, "two\r\n", "two")):
        file.write_text(text)
        now.seconds = seconds
        assert user.get_or_fetch_credentials().authorization == f"Bearer {token}"


def write_login_program(folder, script):
    """Return the `exec` entry of a kubeconfig that runs this script."""
    file = folder / "login"
    file.write_text(f"#!/bin/sh\n{script}; exit 7\n")
    file.chmod(0o755)
    return {"apiVersion": "client.authentication.k8s.io/v1", "command": str(file), "provideClusterInfo": True}


@pytest.mark.parametrize(
    ("changes", "cause"),
    [
        ({}, "exit code 7: no session"),
        ({"command": "/nonexistent", "installHint": "Get it."}, "started: No such file or directory. Get it."),
        ({"apiVersion": ""}, "without command or apiVersion"),
    ],
)
def test_failed_login_program_is_reported_without_its_secrets(tmp_path, changes, cause):
    user = {"exec": write_login_program(tmp_path, 'echo "no session; password=hunter2" >&2') | changes}
    with fails_with("ConfigInvalid", cause) as error:
        authorization({"kubeconfig": kubeconfig(user=user)})
    assert "hunter2" not in str(error.value)


def fetch_credentials_from_program(folder, status):
    """Return the credentials that result from a login program that prints this status."""
    script = f"echo '{json.dumps({'apiVersion': 'v1', 'status': status})}'; exit 0"
    user = {"exec": write_login_program(folder, script) | {"apiVersion": "v1"}}
    return fetch_credentials({"kubeconfig": kubeconfig(user=user)})


@pytest.mark.parametrize(("key", "certificate"), [("key", "crt\nkey"), ("", "")])
def test_certificate_from_a_login_program_is_used_only_with_its_key(tmp_path, key, certificate):
    status = {"clientCertificateData": "crt", "clientKeyData": key}
    assert fetch_credentials_from_program(tmp_path, status).certificate == certificate


def test_login_program_that_prints_no_credentials_is_reported(tmp_path):
    with fails_with("ConfigInvalid", "neither a token"):
        fetch_credentials_from_program(tmp_path, {})


def test_login_program_beside_the_kubeconfig_gives_the_token_unless_the_user_has_a_certificate(tmp_path):
    script = """printf '{"apiVersion": "v1", "status": {"token": "%s"}}' "$MINE"; exit 0"""
    plugin = write_login_program(tmp_path, script) | {"command": "./login", "apiVersion": "v1"}
    plugin["env"] = [{"name": "MINE", "value": "t0ken"}]
    certificate = {"client-certificate-data": base64.b64encode(b"PRIVATE KEY").decode()}
    for more, expected in (({}, "Bearer t0ken"), (certificate, "")):
        (tmp_path / "config").write_text(json.dumps(kubeconfig(user={"exec": plugin, **more})))
        assert fetch_credentials({"kubeconfig": str(tmp_path / "config")}).authorization == expected


@pytest.mark.parametrize(
    ("server", "sent"),
    [("HTTPS://A.example:6443/k?x=1", "https://A.example:6443/k"), ("HTTPS://A.example/", "HTTPS://A.example/")],
)
def test_login_program_gets_the_same_cluster_info_as_from_kubectl(tmp_path, server, sent):
    (tmp_path / "ca").write_text("CA")
    extensions = [{"name": "client.authentication.k8s.io/exec", "extension": {"a": 1}}, {"name": "other"}]
    cluster = {"server": server, "certificate-authority": str(tmp_path / "ca"), "extensions": extensions}
    plugin = write_login_program(tmp_path, f'printf %s "$KUBERNETES_EXEC_INFO" >{tmp_path}/info')
    with pytest.raises(KubeError):
        login_program.run_credential_plugin(plugin, cluster)
    info = {"server": sent, "certificate-authority-data": "Q0E=", "config": {"a": 1}}
    assert json.loads((tmp_path / "info").read_text())["spec"] == {"interactive": False, "cluster": info}


def test_token_of_an_openid_auth_provider_is_used():
    parts = ({"alg": "none"}, {"exp": 4102444800})
    token = ".".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") for part in parts) + ".x"
    given = {"name": "oidc", "config": {"id-token": token}}
    identity = Client({"kubeconfig": kubeconfig(user={"auth-provider": given})}).connection.identity
    first = identity.get_or_fetch_credentials()
    assert first.authorization == f"Bearer {token}" and identity.get_or_fetch_credentials() is first
    with fails_with("ConfigInvalid", "auth-provider"):
        authorization({"kubeconfig": kubeconfig(user={"auth-provider": {"name": "azure"}})})
