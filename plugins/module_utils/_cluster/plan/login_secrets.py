# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the Secrets with the logins and generated passwords of declared users. Pure.

A Secret ends when its user is declared absent or gets another one. If the user is only left out, the Secret stays, and
follows the cluster's address and CA.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.errors import InputError, Reason, Refusal
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..._sql.objects.users import User
from ..spec import cert_manager, diff, manifests
from ..spec.certificates import CA, REPLACE
from ..spec.login_secrets import build_login_secret, split_address
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.login_secrets import LoginSecrets
from ..state.observed import Observed
from .additions import with_additions
from .step import CertificateStep, LoginStep, Step
from .step_kinds import Kind

GRANT_RIGHTS = "An administrator can grant the right with playbook kaiwudb.kubernetes.account."


def plan_login_secrets(spec: Spec, observed: Observed, found: LoginSecrets, users: t.Sequence[User]) -> list[LoginStep]:
    """Return the steps that create, change or delete Secrets. Raise TaskError if a Secret cannot be this cluster's.

    `users` are the declared users, with their passwords if the database answers. If it does not, their Secrets are
    planned in any case, and compared when their turn comes.
    """
    declared = {user.secret_address(spec.namespace): user for user in users if user.present and user.secret}
    ca = observed.decoded_secret_data(spec.names.certificates).get(CA, "")
    steps = []
    for address in sorted({*declared, *found.own}.difference(found.denied)):
        if address in declared:
            _refuse_unusable_secret(spec, observed, found, address, declared[address])
        user = declared.get(address) or _find_remaining_user(found.texts_of(address), users)
        live = found.own.get(address)
        if user is None:
            steps.append(_build_step(observed, address, "its user is dropped, or has another Secret", live, None))
            continue
        desired = with_additions(build_login_secret(spec, address, user, ca), live)
        is_unknown = observed.is_silent and address in declared
        if is_unknown or diff.find_differences({"data": desired["data"]}, live):
            steps.append(_build_step(observed, address, f"the login data of user {user.name}", live, desired))
    return [*steps, *_plan_removal_of_passwords(spec, observed, users)]


def _find_remaining_user(texts: t.Mapping[str, str], users: t.Sequence[User]) -> User | None:
    """Return the user of an existing Secret that no declaration names; None if the Secret is no longer needed."""
    known = User(texts.get("user", ""), password=texts.get("password"), database=texts.get("dbname", "defaultdb"))
    declared = next((user for user in users if user.name == known.name), known)
    if not declared.present or declared.secret:
        return None
    return replace(known, password=declared.password or known.password)


def _plan_removal_of_passwords(spec: Spec, observed: Observed, users: t.Sequence[User]) -> list[LoginStep]:
    """Return the step that removes the generated passwords of absent users, so that no later user gets them."""
    name = spec.names.users
    stored = observed.decoded_secret_data(name)
    absent = sorted(user.name for user in users if not user.present and user.name in stored)
    if not absent:
        return []
    kept = {user: password for user, password in stored.items() if user not in absent}
    desired = manifests.build_secret(spec, name, kept) if kept else None
    title = f"the passwords without that of {', '.join(absent)}"
    return [_build_step(observed, f"{spec.namespace}/{name}", title, observed.objects["Secret"][name], desired)]


def _build_step(observed: Observed, address: str, title: str, live: Object | None, desired: Object | None) -> LoginStep:
    operation = OperationName.RECONFIGURE if observed.initialized else OperationName.INITIALIZE
    return LoginStep(Kind.LOGIN, address, title=title, operation=operation, live=live, desired=desired)


def _refuse_unusable_secret(spec: Spec, observed: Observed, found: LoginSecrets, address: str, user: User) -> None:
    names = spec.names
    reserved = (names.app, names.users, names.certificates, names.ca, names.scheduled_backups)
    namespace, name = split_address(address)
    if namespace == spec.namespace and name in (*reserved, *cert_manager.cert_manager_secret_names(names)):
        raise InputError("users", f"{user.name}: the cluster needs Secret {name} itself. Choose another name")
    if address in found.foreign:
        cause = f"Secret {address} for user {user.name} exists, but does not belong to {spec.name}"
        raise Refusal(cause, Reason.FOREIGN_OBJECT, "Choose another name, or delete that Secret.", resumable=False)
    if spec.is_secure and not user.password and not observed.is_silent:
        cause = f"user {user.name} exists, and its login Secret needs its password; give password or password_secret"
        raise InputError("users", cause)


def refuse_ca_switch_with_outdated_logins(observed: Observed, found: LoginSecrets, steps: t.Sequence[Step]) -> None:
    """Raise Refusal if the operation `finalize` would lock out programs whose Secret may lack the new CA."""
    phase = next((step for step in steps if isinstance(step, CertificateStep)), None)
    if phase is None or (phase.subject, phase.operation) != (REPLACE.name, OperationName.FINALIZE):
        return
    if found.denied:
        cause = f"this account lacks rights for Secret {', '.join(found.denied)}, which must have the new CA by now"
        raise Refusal(cause, Reason.FORBIDDEN, GRANT_RIGHTS, resumable=False)
    if outdated := found.list_with_other_ca(observed.decoded_secret_data(observed.names.certificates)[CA]):
        remedy = "Run playbook deploy, give the new ca.crt to the programs, and then run this again."
        raise Refusal(f"Secret {', '.join(outdated)} lacks the new CA", Reason.CA_NOT_SPREAD, remedy, resumable=False)


def warn_of_denied_login_secrets(found: LoginSecrets) -> list[str]:
    cause = f"{user_option_name('users')}: this account lacks rights for Secret {', '.join(found.denied)}"
    return [f"{cause}, so it stays as it is. {GRANT_RIGHTS}"] if found.denied else []
