# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Masking of secrets in texts and objects."""

import base64
import json
import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import masking
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.masking import MASK
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import encode_secret

KEY = "".join(f"{line * 64}\n" for line in "QRST")
PEM = f"-----BEGIN EC PRIVATE KEY-----\n{KEY}-----END EC PRIVATE KEY-----\n"


@pytest.mark.parametrize("text", [
    "password=hunter2x", "DB_PASSWORD: hunter2x", '{"apiKey": "hunter2x"}', "postgresql://ann:hunter2x@db:26257/shop", "--password hunter2x --v=1",
    '--token="a hunter2x"', "Authorization: Bearer hunter2xhunter2x", "CREATE USER ann WITH PASSWORD 'hunter2x'", "db:26257:shop:ann:hunter2x",
    "machine db login ann password hunter2x", "password: |\n  hunter2x\nport: 1", 'said {\\"password\\":\\"hunter2x\\"}', "secret = 'it''s hunter2x'",
    "client_secret=a,hunter2x", "jdbc:postgresql://db/shop?user=ann&password=hunter2x&sslmode=disable", "PGPASSWORD=hunter2x psql",
    '"password": "a\\"hunter2x"',
])  # fmt: skip
def test_secret_in_a_text_is_masked(text):
    masked = masking.mask_text(text)
    assert "hunter2x" not in masked and MASK in masked


@pytest.mark.parametrize("text", [
    'MountVolume.SetUp failed for volume "certs" : secret "kw-certificates" not found', "password authentication failed for user ann", "w1:26257 up",
    "http://w1:8080/health", "I261123 10:00:00.1 1 server/node.go:1 node 3 joined; 57 ranges", "kwbase start --certs-dir=/kaiwudb/certs --port=26257",
    "Error: couldn't find key password in Secret db/kw-app", "sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
])  # fmt: skip
def test_harmless_text_is_not_masked(text):
    assert masking.mask_text(text) == text


def test_private_key_is_masked_whole_and_in_parts():
    cut = masking.mask_text(f"{PEM[40:]}[after]")  # a log's last lines begin anywhere
    assert cut == f"{MASK}\n[after]"
    for text in (PEM, PEM[:200], json.dumps(PEM), base64.b64encode(PEM.encode()).decode()):
        masked = masking.mask_text(f"before\n{text}\n[after]")
        assert not re.search(r"Q{20}|R{20}|LS0t", masked) and "before" in masked and "[after]" in masked


def test_pod_without_secrets_is_not_masked():
    pod = {
        "metadata": {"name": "kw-0"},
        "spec": {
            "automountServiceAccountToken": False,
            "imagePullSecrets": [{"name": "registry"}],
            "tolerations": [{"key": "dedicated", "value": "db"}],
            "containers": [{"env": [{"name": "P", "valueFrom": {"secretKeyRef": {"name": "kw-app", "key": "password"}}}, {"name": "LEVEL", "value": "3"}]}],
            "volumes": [{"name": "certs", "secret": {"secretName": "kw-certificates", "defaultMode": 288}}],
        },
    }  # fmt: skip
    assert masking.mask_secrets({**pod, "metadata": {**pod["metadata"], "managedFields": []}}) == pod


def test_all_values_under_a_secret_name_are_masked():
    beside = {"env": [{"name": "X_KEY", "value": "abc"}], "args": ["--pwd", "abc"]}
    beside |= {"credentials": [{"ann": "abc"}], "imagePullSecrets": [{"name": "registry"}, "abc"]}
    masked = masking.mask_secrets({"password": 123456, "tokens": ["abc"], "secret": {"ann": "abc"}, **beside})
    assert "abc" not in str(masked) and "123456" not in str(masked)


def test_reference_to_a_secret_is_masked_if_it_has_other_fields():
    assert masking.mask_secrets([{"name": "a", "x": "b"}], "imagePullSecrets") == [{"name": MASK, "x": MASK}]


def test_json_in_an_annotation_is_masked_as_an_object():
    annotation = ' [{"name": "PW", "value": "abc"}, "订单"]'
    assert masking.mask_secrets(annotation) == '[{"name": "PW", "value": "(masked)"}, "订单"]'


def test_masking_of_environment_variables_is_reversed_for_known_secrets_and_drops_the_others():
    stored = masking.mask_env_secrets({"env": {"TZ": "UTC", "PASSWORD": "a", "TOKEN": "b", "SECRET": "c"}})
    assert stored == {"env": {"TZ": "UTC", "PASSWORD": MASK, "TOKEN": MASK, "SECRET": MASK}}
    restored = masking.restore_env_secrets(stored, {"PASSWORD": "a", "SECRET": None})
    assert restored == {"env": {"TZ": "UTC", "PASSWORD": "a", "SECRET": None}}


def test_values_to_mask_are_the_long_values_of_a_secret_and_their_secret_parts():
    key, registry = f"{'k' * 40}\n{'e' * 39}", '{"auths": {"r": {"password": "inner1"}, "s": {"user": "nobody"}}}'
    texts = {"username": "postgres", "pin": "12345", "password": "123456\n", "key": key, "config": registry}
    found = masking.list_secret_values_to_mask({"data": encode_secret(texts)})
    assert found == {"123456", key, "k" * 40, registry, "inner1"}


@pytest.mark.parametrize("written", ['a"/ü', 'a\\"/ü', 'a\\"/\\u00fc', "YSIvw7w=", "a%22/%C3%BC", "a%22%2F%C3%BC"])
def test_known_secret_is_masked_in_json_base64_and_urls(written):
    masker = masking.Masker(['a"/ü', 'a"'])
    assert masker.mask_text(f"<{written}>") == f"<{MASK}>"
    assert masker.mask_data({written: [written, 1]}) == {MASK: [MASK, 1]}


@pytest.mark.parametrize(
    ("live", "wanted", "shown"),
    [
        ({"PASSWORD": "a"}, {"PASSWORD": "b"}, ({"PASSWORD": MASK}, {"PASSWORD": masking.CHANGED_MASK})),
        ({"TZ": "UTC"}, {"TZ": "UTC", "PASSWORD": "b"}, ({"TZ": "UTC"}, {"TZ": "UTC", "PASSWORD": MASK})),
        ({"PASSWORD": "a"}, None, ({"PASSWORD": MASK}, None)),
        (["--token=a"], ["--token=b"], ([f"--token={MASK}"], masking.CHANGED_MASK)),
        (3, 5, (3, 5)),
    ],
)
def test_secrets_are_masked_in_the_live_and_wanted_values_of_a_difference(live, wanted, shown):
    assert masking.mask_diff(live, wanted) == shown
