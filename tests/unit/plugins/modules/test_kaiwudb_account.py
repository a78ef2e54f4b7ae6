# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of the ServiceAccount for Ansible."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_account import (
    AccountUpdater,
    _keep_existing_subjects,
)

ITSELF = {"kind": "ServiceAccount", "name": "ann", "namespace": "orders"}


class Client:
    """A stand-in that lists RoleBindings in these namespaces, or raises an error."""

    context = "eu"

    def __init__(self, answer: list[str] | KubeError) -> None:
        self.answer = answer

    def list(self, _kind: str, **_how: Any) -> tuple[list[dict[str, Any]], str]:
        if isinstance(self.answer, KubeError):
            raise self.answer
        return [{"metadata": {"namespace": name}, "subjects": [ITSELF]} for name in self.answer], "1"


def warnings(answer: list[str] | KubeError) -> list[str]:
    wanted = {"account": "ann", "namespace": "orders", "dest": None, "context": None}
    account = AccountUpdater(Client(answer), wanted, check=False)  # type: ignore[arg-type]
    account.warn_of_rights_in_other_namespaces()
    return account.warnings


def test_removal_of_an_account_warns_of_its_rights_in_other_namespaces_if_it_may_list_them() -> None:
    assert "also has rights in billing" in warnings(["orders", "billing"])[0]
    assert warnings(KubeError(403, "Forbidden", "may not list")) == []
    with pytest.raises(KubeError):
        warnings(KubeError(500, "InternalError", "broken"))


def test_existing_role_binding_keeps_its_other_subjects() -> None:
    mine, other = ({"kind": "ServiceAccount", "name": "ansible", "namespace": name} for name in ("db", "shop"))
    wanted = {"kind": "ClusterRoleBinding", "subjects": [mine]}
    assert _keep_existing_subjects(wanted, {"subjects": [other, mine]})["subjects"] == [other, mine]
    assert _keep_existing_subjects(wanted, {"subjects": [other]})["subjects"] == [other, mine]
    assert _keep_existing_subjects(wanted, None) == wanted
