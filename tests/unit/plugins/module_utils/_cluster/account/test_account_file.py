# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubeconfig of an account: the account of a token, and contexts for several Kubernetes clusters."""

import base64
import json

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.account import account_file
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import kubeconfig

from tests.support.cluster.runs import refused

EU, US = {"server": "https://eu:6443"}, {"server": "https://us:6443"}


def encode_token(claims):
    payload = base64.urlsafe_b64encode(json.dumps(claims).encode()).decode().rstrip("=")
    return f"header.{payload}.signature"


def permanent_token(name="kaiwudb-ansible", secret="kaiwudb-ansible-token"):
    claims = {"namespace": "orders", "secret.name": secret, "service-account.name": name, "service-account.uid": "u-1"}
    return encode_token({f"kubernetes.io/serviceaccount/{key}": value for key, value in claims.items()})


def kubeconfig_with(*contexts, **options):
    """Return a kubeconfig with these contexts, as the module reads it."""
    config = None
    for context, cluster in contexts:
        content = account_file.add_context_to_kubeconfig(
            config, context, cluster, "orders", permanent_token(), **{"keeps_current_context": True, **options}
        )
        config = kubeconfig.read_kubeconfig(content)
    return config


def test_account_is_parsed_from_the_token_in_an_account_file():
    bound = encode_token({"kubernetes.io": {"namespace": "orders", "serviceaccount": {"name": "a", "uid": "u"}}})
    assert account_file.parse_token_account(bound) == account_file.TokenAccount("orders", "a", "u")
    owner = account_file.TokenAccount("orders", "kaiwudb-ansible", "u-1", "kaiwudb-ansible-token")
    assert account_file.parse_token_account(permanent_token()) == owner
    others = map(encode_token, ({"sub": "ann"}, [1], {"kubernetes.io": None}))
    for other in (None, "", "opaque", "a.b.c", "a.é.c", *others):
        assert account_file.parse_token_account(other) is None


def test_kubeconfig_is_the_same_whichever_context_is_added_first():
    one, other = (kubeconfig_with(*order) for order in ([("eu", EU), ("us", US)], [("us", US), ("eu", EU)]))
    assert one == other and list(one.contexts) == ["eu", "us"]
    assert one.resolve_context("us")[1] == US


def test_added_context_becomes_current_only_if_the_inventory_names_none():
    assert kubeconfig_with(("eu", EU), ("us", US)).current == ""
    config = kubeconfig_with(("eu", EU), keeps_current_context=False)
    assert config.current == "eu"
    extended = account_file.add_context_to_kubeconfig(
        config, "us", US, "orders", permanent_token(), keeps_current_context=True
    )
    assert extended["current-context"] == "eu"
    account_file.refuse_other_current_context(config, "eu")
    with refused("invalid_option", "kaiwudb_context: us", option="dest"):
        account_file.refuse_other_current_context(config, "us")


def test_context_of_another_account_is_refused():
    config = kubeconfig_with(("eu", EU))
    assert account_file.find_server_and_account_of_context(config, "us", "kaiwudb-ansible") is None
    server, owner = account_file.find_server_and_account_of_context(config, "eu", "kaiwudb-ansible")
    assert (server, owner.namespace) == ("https://eu:6443", "orders")
    with refused("invalid_option", "kaiwudb-ansible.*auditor", option="dest"):
        account_file.find_server_and_account_of_context(config, "eu", "auditor")


def test_context_of_the_same_name_for_another_api_server_is_refused():
    config = kubeconfig_with(("default", EU))
    account_file.refuse_context_of_other_server(config, "default", "https://EU:6443/", "https://eu:6443")
    with refused("invalid_option", "https://eu:6443.*https://us:6443", option="dest"):
        account_file.refuse_context_of_other_server(config, "default", "https://eu:6443", "https://us:6443")
