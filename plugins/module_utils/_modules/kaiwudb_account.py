# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_account` creates a ServiceAccount for Ansible, with its rights and a kubeconfig."""

from __future__ import annotations

import json
import os
import re
import stat
import typing as t
from contextlib import closing
from functools import partial

from ansible.module_utils.basic import AnsibleModule

from .._cluster.account import account_file, account_roles, account_tokens
from .._cluster.account.account_ownership import DEFAULT_ACCOUNT, Pair, belongs_to_account
from .._cluster.spec.login_secrets import split_address
from .._cluster.spec.names import NAMESPACE
from .._common import times
from .._common.call import ModuleCall
from .._common.errors import InputError, Reason, TaskError
from .._common.log import suppress
from .._common.paths import parse_local_path
from .._common.private_file import hold_file_lock, write_private_file
from .._common.types import Object
from .._common.wording import user_option_name
from .._kube import kubeconfig
from .._kube.client import Client
from .._kube.connection_options import AUTH_ARGS, read_connection_options
from .._kube.deletion import delete_if_own
from .._kube.errors import KubeError, fallback_if_forbidden
from .._sql.objects.users import SECRET_ADDRESS
from .module import ArgumentSpec, Module, Result

ARGUMENTS: ArgumentSpec = {
    "namespace": {"type": "str", "required": True},
    "account": {"type": "str", "default": DEFAULT_ACCOUNT},
    "cluster_wide": {"type": "bool"},
    "login_secrets": {"type": "list", "elements": "str", "default": [], "no_log": False},
    "dest": {"type": "path"},
    "lasting": {"type": "bool", "default": False},
    "hours": {"type": "int", "default": 24},
    "renew_after": {"type": "str", "default": "30d"},
    "state": {"type": "str", "choices": ["present", "absent", "renewed"], "default": "present"},
}
# The fields of these objects that are compared.
_COMPARED = ("rules", "roleRef", "subjects")


def _is_up_to_date(obj: Object, live: Object | None) -> bool:
    return live is not None and all(live.get(key) == obj[key] for key in _COMPARED if key in obj)


def _keep_existing_subjects(obj: Object, live: Object | None) -> Object:
    """Return the desired role binding plus the subjects of the existing one, which another kubeconfig may use."""
    if "subjects" not in obj:
        return obj
    subjects = (live or {}).get("subjects") or []
    return {**obj, "subjects": subjects + [subject for subject in obj["subjects"] if subject not in subjects]}


class AccountUpdater:
    """Changes one ServiceAccount and its kubeconfig.

    `changes` lists the changed objects, in check mode those that would change.
    """

    def __init__(self, client: Client, options: t.Mapping[str, t.Any], check: bool) -> None:
        self.client = client
        self.check = check
        self.name = options["account"]
        self.namespace = options["namespace"]
        self.dest = options["dest"]
        # The kubeconfig's context: the one that the inventory names, or else the current one.
        self.context = client.context or self.namespace
        self.is_context_given = bool(options["context"])
        self.changes: list[str] = []
        self.warnings: list[str] = []
        self.written = False

    def apply_or_delete_objects(self, desired: t.Sequence[Object], state: str = "present") -> None:
        """Create or change these Kubernetes objects, or delete them if `state` is `absent`."""
        group = self._read_group(desired)
        if state == "absent":
            self._delete_own_objects(group)
        else:
            self._apply_own_objects(group)

    def _read_group(self, desired: t.Sequence[Object]) -> list[Pair]:
        return [
            (obj, self.client.get(obj["kind"], obj["metadata"]["name"], obj["metadata"].get("namespace")))
            for obj in desired
        ]

    def _refuse_foreign_objects(self, group: t.Sequence[Pair]) -> None:
        for obj, live in group:
            # An existing namespace or ServiceAccount is used as it is.
            if live and obj["kind"] not in ("Namespace", "ServiceAccount") and not belongs_to_account(group, obj, live):
                cause = f"{_name_object(obj)} exists, but was not made for account {self.name}"
                remedy = f"It was not touched. Choose another {user_option_name('account')}, or delete that object."
                raise TaskError(cause, Reason.FOREIGN_OBJECT, remedy, resumable=False)

    def _apply_own_objects(self, group: t.Sequence[Pair]) -> None:
        self._refuse_foreign_objects(group)
        for obj, live in group:
            desired = _keep_existing_subjects(obj, live)
            if not _is_up_to_date(desired, live):
                if not self.check:
                    self.client.apply(desired)
                self.changes.append(_name_object(obj))

    def _delete_own_objects(self, group: t.Sequence[Pair]) -> None:
        for obj, live in group:
            is_own = partial(belongs_to_account, group, obj)
            if live and is_own(live):
                if not self.check:
                    delete_if_own(self.client, live, is_own)
                self.changes.append(f"-{_name_object(obj)}")
            elif live:
                self.warnings.append(f"{_name_object(obj)} stays, because it was not made for account {self.name}")

    def grant_login_secrets(self, addresses: t.Sequence[str], account_namespace: str, state: str) -> None:
        """Give the account the rights for these Secrets in other namespaces, or take them away.

        It keeps those that it has, because another cluster of its namespace may need them.
        """
        subject = {"kind": "ServiceAccount", "name": self.name, "namespace": account_namespace}
        places = [split_address(address) for address in addresses if "/" in address]
        for namespace in sorted({namespace for namespace, _name in places} - {self.namespace}):
            metadata = {"name": f"{self.namespace}.{self.name}", "namespace": namespace}
            try:
                live = self.client.get("Role", metadata["name"], namespace) or {}
                names = {name for rule in live.get("rules") or () for name in rule.get("resourceNames") or ()}
                names.update(name for place, name in places if place == namespace)
                self.apply_or_delete_objects(account_roles.build_role_for_secrets(subject, metadata, names), state)
            except KubeError as error:
                if error.status not in (403, 404):
                    raise
                self.warnings.append(f"the rights for login Secrets in namespace {namespace} stay as they are: {error}")

    def warn_of_local_volumes(self) -> None:
        """Warn if the namespace has local volumes, but the account has no cluster-wide rights, which they need."""

        def lacks_rights() -> bool:
            volumes, _version = self.client.list("PersistentVolume", labels={NAMESPACE: self.namespace})
            return bool(volumes) and not self.client.get("ClusterRoleBinding", f"{self.namespace}.{self.name}")

        if fallback_if_forbidden(lacks_rights, False):
            self.warnings.append(
                f"namespace {self.namespace} has local volumes, which account {self.name} may not manage. "
                f"Set {user_option_name('cluster_wide')} to true."
            )

    def warn_of_rights_in_other_namespaces(self) -> None:
        """Warn if the account that will be deleted also has rights in other namespaces."""
        subject = {"kind": "ServiceAccount", "name": self.name, "namespace": self.namespace}
        # A user who may delete the account may lack the right to list all namespaces.
        bindings = fallback_if_forbidden(
            lambda: self.client.list("RoleBinding", fields={"metadata.name": self.name})[0], []
        )
        namespaces = [item["metadata"]["namespace"] for item in bindings if subject in (item.get("subjects") or [])]
        others = ", ".join(namespace for namespace in namespaces if namespace != self.namespace)
        if others:
            self.warnings.append(
                f"account {self.name} of namespace {self.namespace} also has rights in {others}. "
                "If you need it there, run this again for these namespaces with state=present"
            )

    # ---- a kubeconfig for one cluster, with a token that expires

    def write_kubeconfig_with_expiring_token(self, hours: int) -> None:
        """Overwrite the kubeconfig with one context and a new token that expires after `hours`."""
        self.written = True
        if self.check:
            return
        old_file = None
        with suppress(KubeError):  # an invalid file is overwritten
            old_file = self._read_existing_kubeconfig()
        if old_file and set(old_file.contexts) - {self.context}:
            self.warnings.append(
                f"{self.dest} had the contexts {', '.join(old_file.contexts)}, and now has only {self.context}. To "
                "keep all of them in one file, use lasting=true"
            )
        elif old_file and old_file.contexts.get(self.context, {}).get("namespace") not in (None, self.namespace):
            self.warnings.append(
                f"{self.dest} had the account of namespace {old_file.contexts[self.context]['namespace']}, and now "
                f"works only in {self.namespace}. For several namespaces in one file, use lasting=true"
            )
        context = self.context
        context_entry = {"cluster": context, "user": self.name, "namespace": self.namespace}
        token = self.client.create_token(self.name, self.namespace, hours * 3600)
        content = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": context,
            "contexts": [{"name": context, "context": context_entry}],
            "clusters": [{"name": context, "cluster": self.client.build_kubeconfig_cluster_entry()}],
            "users": [{"name": self.name, "user": {"token": token}}],
        }
        write_private_file(self.dest, _format_json(content))

    def warn_if_token_is_refused(self, proxy: str | None) -> None:
        """Try the kubeconfig that was written. A proxy before the API server may not accept its token."""
        try:
            with closing(Client({"kubeconfig": self.dest, "context": self.context, "proxy": proxy})) as client:
                client.can_i("get", "pods", namespace=self.namespace)
        except KubeError as error:
            remedy = ""
            if error.status in (401, 403):
                remedy = (
                    " Behind Rancher (2.9 or later), enable Cluster Management > Advanced > JWT Authentication for this "
                    "cluster. Otherwise run this again with the address of the API server itself."
                )
            self.warnings.append(
                f"{self.dest} cannot log in at {self.client.server}: {error.message.rstrip('.')}.{remedy}"
            )

    def _read_existing_kubeconfig(self) -> kubeconfig.Kubeconfig | None:
        """Return the kubeconfig that the file contains; None if it is empty or does not exist."""
        has_content = os.path.exists(self.dest) and os.path.getsize(self.dest)
        return kubeconfig.read_kubeconfig(self.dest) if has_content else None

    # ---- one kubeconfig for all clusters, with tokens that do not expire

    def add_context_with_permanent_token(self) -> str:
        """Add a context with a permanent token to the kubeconfig. Return the namespace of its ServiceAccount.

        If the file has this context already, reuse its ServiceAccount instead of creating one.
        """
        with hold_file_lock(self.dest):
            existing_file = self._read_existing_kubeconfig()
            existing_account = self._find_existing_account(existing_file)
            account_namespace = existing_account.namespace if existing_account else self.namespace
            if existing_file and not self.is_context_given:
                account_file.refuse_other_current_context(existing_file, self.context)
            objects, _cluster_wide = account_roles.build_account_with_roles(self.name, self.namespace)
            self._refuse_foreign_objects(self._read_group(objects))  # before an application's account gets a token
            new_account = [] if existing_account else objects[:1]
            self.apply_or_delete_objects([_build_namespace(self.namespace), *new_account])
            secret = account_tokens.read_newest_token_secret(self.client, self.name, account_namespace)
            if secret is None:
                secret = account_tokens.build_token_secrets(self.name, account_namespace)[0]
                self.apply_or_delete_objects([secret])
            self._write_permanent_token_to_file(existing_file, secret, account_namespace)
            return account_namespace

    def renew_token_if_old(self, max_age_seconds: float) -> str:
        """Replace the permanent token in the kubeconfig if it is older than `max_age_seconds`. Return what was done.

        The account has the right to do this itself. Raise InputError if the file has no permanent token.
        """
        with hold_file_lock(self.dest):
            existing_file = self._read_existing_kubeconfig()
            account = self._find_existing_account(existing_file)
            newest = account and account_tokens.read_newest_token_secret(self.client, self.name, account.namespace)
            if not account or not newest:
                problem = f"{self.dest} has no lasting token for context {self.context}"
                raise InputError("dest", f"{problem}. Create one with lasting=true")
            age = account_tokens.token_age_seconds(newest)
            name = newest["metadata"]["name"]
            # If the newest token is not the file's, an interrupted run has created it. Then no other one is needed.
            if account.secret == name and age >= max_age_seconds:
                secrets = account_tokens.build_token_secrets(self.name, account.namespace)
                newest = next(secret for secret in secrets if secret["metadata"]["name"] != name)
                self.apply_or_delete_objects([newest], "absent")
                self.apply_or_delete_objects([newest])
            self._write_permanent_token_to_file(existing_file, newest, account.namespace)
            if self.written:
                return "a new token"
            return f"its token is {times.format_rounded_duration(age)} old and was not replaced"

    def _find_existing_account(self, old_file: kubeconfig.Kubeconfig | None) -> account_file.TokenAccount | None:
        """Return the ServiceAccount that the file's context uses, if it still exists on the API server."""
        entry = account_file.find_server_and_account_of_context(old_file, self.context, self.name) if old_file else None
        if not old_file or not entry:
            return None
        server, account = entry
        live = self.client.get("ServiceAccount", account.name, account.namespace)
        if live and live["metadata"]["uid"] == account.uid:
            return account
        account_file.refuse_context_of_other_server(old_file, self.context, server, self.client.server)
        return None

    def _write_permanent_token_to_file(
        self, old_file: kubeconfig.Kubeconfig | None, token_secret: Object, account_namespace: str
    ) -> None:
        """Write the token of a Secret into the kubeconfig, unless the file is up to date."""
        if self.check:
            entry = old_file and account_file.find_server_and_account_of_context(old_file, self.context, self.name)
            self.written = not entry or entry[1].secret != token_secret["metadata"]["name"]
            return
        token = account_tokens.wait_for_token(self.client, token_secret)
        cluster = self.client.build_kubeconfig_cluster_entry()
        kubeconfig_content = account_file.add_context_to_kubeconfig(
            old_file, self.context, cluster, account_namespace, token, self.is_context_given
        )
        content = _format_json(kubeconfig_content)
        self.written = not old_file or not _is_file_private_and_up_to_date(self.dest, content)
        if self.written:
            write_private_file(self.dest, content)


def _name_object(obj: Object) -> str:
    return f"{obj['kind']}/{obj['metadata']['name']}"


def _build_namespace(name: str) -> Object:
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}


def _format_json(content: Object) -> bytes:
    # JSON without escaped characters is also YAML.
    return json.dumps(content, indent=2, ensure_ascii=False).encode()


def _is_file_private_and_up_to_date(path: str, content: bytes) -> bool:
    """Return whether the file has exactly this content and only its owner may read it."""
    with open(path, "rb") as file:
        return file.read() == content and not stat.S_IMODE(os.fstat(file.fileno()).st_mode) & 0o077


def _parse_options(params: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Check the module's options. Return them with `dest` as an absolute path, and `renew_after` in seconds."""
    for option in ("namespace", "account"):
        if not re.fullmatch(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?", name := params[option]):
            raise InputError(option, f"{name[:80]!r} is not allowed. Use up to 63 of the characters a-z, 0-9 and -")
    for address in params["login_secrets"]:
        if not SECRET_ADDRESS.fullmatch(address):
            raise InputError("login_secrets", f"{address[:80]!r} is not a Secret's name. Write NAME or NAMESPACE/NAME")
    if params["hours"] < 1:
        raise InputError("hours", f"{params['hours']} is too small. Use 1 or more")
    dest = params["dest"] and parse_local_path("dest", params["dest"])
    if not dest and params["state"] == "renewed":
        raise InputError("dest", "is missing. Give the path of the kubeconfig that gets the new token")
    seconds = times.parse_duration(params["renew_after"])
    if seconds is None or seconds < 3600:
        raise InputError("renew_after", f"{params['renew_after']!r} is not allowed. Use 1h or more, such as 30d")
    return {**params, "dest": dest, "renew_after": seconds}


def run_module(module: AnsibleModule, _call: ModuleCall) -> Result:
    params = _parse_options(module.params)
    check = module.check_mode
    connection = read_connection_options(module)
    client = Client(connection)
    state, name, namespace, dest = (params[key] for key in ("state", "account", "namespace", "dest"))
    account = AccountUpdater(client, params, check)
    msg = f"account {name} in namespace {namespace}: "
    if state == "renewed":
        msg += account.renew_token_if_old(params["renew_after"])
    else:
        account_namespace = namespace
        if state == "absent":
            account.warn_of_rights_in_other_namespaces()
        elif dest and params["lasting"]:
            account_namespace = account.add_context_with_permanent_token()
        else:
            account.apply_or_delete_objects([_build_namespace(namespace)])
        namespaced, cluster_wide = account_roles.build_account_with_roles(name, namespace, account_namespace)
        remaining = [obj for obj in namespaced if f"{obj['kind']}/{name}" not in account.changes]
        account.apply_or_delete_objects(remaining, state)
        account.grant_login_secrets(params["login_secrets"], account_namespace, state)
        if params["cluster_wide"] is not None or state == "absent":
            account.apply_or_delete_objects(cluster_wide, state if params["cluster_wide"] else "absent")
        if state == "present" and not params["cluster_wide"]:
            account.warn_of_local_volumes()
        verb = "would change" if check else "changed"
        msg += f"{verb} {', '.join(account.changes)}" if account.changes else "nothing to do"
        if account_namespace != namespace:
            msg += f"; it also works in namespace {account_namespace}, where it was created"
        if state == "present" and dest and not params["lasting"]:
            account.write_kubeconfig_with_expiring_token(params["hours"])
    if state != "absent" and dest:
        msg += f"; its kubeconfig {'would be' if check and account.written else 'is'} in {dest}"
        if not check:
            account.warn_if_token_is_refused(connection.get("proxy"))
    elif state == "present":
        msg += f"; a token for it: kubectl -n {namespace} create token {name} --duration={params['hours']}h"
    return {
        "changed": bool(account.changes or account.written),
        "objects": account.changes,
        "msg": msg,
        "diff": {"before": "", "after": "".join(f"{change}\n" for change in account.changes)},
        "warnings": account.warnings,
        "server": client.server,
    }


MODULE = Module({**AUTH_ARGS, **ARGUMENTS}, run_module)
