# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""An AnsibleModule that hides only the secrets in options that also have harmless values.

Ansible hides each text of an option with no_log wherever it appears, since 2.22 until the end of the playbook. For a
kubeconfig or a list of users, that would be words such as "default" or "app". So Ansible gets no_log only for options
that are one secret text, and learns the secrets in the others one by one.
"""

from __future__ import annotations

import re
import typing as t
from collections import deque

from ansible.module_utils.basic import AnsibleModule

from .._cluster.spec.options import ArgumentSpec
from .._kube.connection_options import find_connection_secrets
from .._kube.masking import is_harmless_variable
from .._sql.objects import users
from .._sql.objects.settings import is_secret_setting

try:
    from ansible.module_utils.secrets import register_secrets
except ImportError:  # before ansible-core 2.22, a module hides its no_log_values
    register_secrets = None

RETURNED_LOG = "kaiwudb_log"  # key of a result, which the action plugin prints and removes
_MAX_RETURNED_LINES = 2000
_HIDDEN = "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"
_NAME = re.compile(r"[\w.-]+")  # of a user that is declared by its name alone; other texts may contain a password
# For each option that is a dictionary: a function that returns whether an entry may be shown.
_IS_PUBLIC: dict[str, t.Callable[[str, t.Any], bool]] = {
    "settings": lambda name, _value: not is_secret_setting(name),
    "backup_options": lambda name, _value: name not in ("key", "s3_secret_key", "s3_session_token"),
    "env": is_harmless_variable,
    "placeholders": is_harmless_variable,
}


class DiscreetModule(AnsibleModule):  # type: ignore[misc]  # Ansible ships no types
    """Keeps secrets out of results and logs, and leaves all other words readable."""

    def __init__(self, argument_spec: ArgumentSpec, **rules: t.Any) -> None:
        self._mixed_options = [name for name, facts in argument_spec.items() if _is_mixed(facts)]
        self._log_lines: deque[str] = deque(maxlen=_MAX_RETURNED_LINES)
        super().__init__(argument_spec=without_no_log_for_mixed_options(argument_spec), **rules)
        self.hide(find_secrets(self.params))

    def hide(self, secrets: t.Collection[str]) -> None:
        self.no_log_values.update(secrets)
        if register_secrets:
            register_secrets(secrets)

    def log(self, msg: str, log_args: t.Any = None) -> None:
        """Keep Ansible's message out of the system log. It has all arguments, before their secrets are known."""

    def keep_log_line(self, line: str) -> None:
        """Keep a line for the result. The system log gets it at once, because a module that hangs returns nothing."""
        self._log_lines.append(line)
        super().log(f"<{self.params.get('name') or ''}> {line}")

    def _build_returned_log(self) -> dict[str, list[str]]:
        lines = list(self._log_lines)
        if len(lines) == _MAX_RETURNED_LINES:
            lines[0] = "earlier lines are only in the system log"
        return {RETURNED_LOG: lines} if lines else {}

    def exit_json(self, **result: t.Any) -> None:
        self._remove_mixed_options()
        super().exit_json(**self._mask_result(result | self._build_returned_log()))

    def fail_json(self, msg: str, **result: t.Any) -> None:
        self.hide(find_secrets(self.params))  # Ansible also calls this while it checks the arguments
        self._remove_mixed_options()
        super().fail_json(**self._mask_result({"msg": msg, **result, **self._build_returned_log()}))

    def _mask_result(self, result: dict[str, t.Any]) -> dict[str, t.Any]:
        """Mask the secrets as ansible-core did before 2.22. Since then it masks only what it prints."""
        if not register_secrets or not self.no_log_values:
            return result
        secrets = sorted(filter(None, self.no_log_values), key=len, reverse=True)
        self.params.update(_mask(self.params, secrets))
        # The action plugin takes the handover out of the result, and the next call needs it unchanged.
        return {name: value if name == "handover" else _mask(value, secrets) for name, value in result.items()}

    def _remove_mixed_options(self) -> None:
        """Remove them from the arguments that Ansible repeats in the result."""
        self.params.update({name: _HIDDEN for name in self._mixed_options if self.params.get(name)})


def _mask(value: t.Any, secrets: t.Sequence[str]) -> t.Any:
    if isinstance(value, dict):
        return {name: _mask(item, secrets) for name, item in value.items()}
    if isinstance(value, list):
        return [_mask(item, secrets) for item in value]
    if not isinstance(value, str):
        return value
    if value in secrets:
        return _HIDDEN
    for secret in secrets:
        value = value.replace(secret, "********")
    return value


def _is_mixed(facts: t.Mapping[str, t.Any]) -> bool:
    """Return whether an option may contain both secrets and harmless values."""
    has_secrets = facts.get("no_log") and facts["type"] != "str"
    return has_secrets or any(map(_is_mixed, facts.get("options", {}).values()))


def without_no_log_for_mixed_options(spec: ArgumentSpec) -> ArgumentSpec:
    """Return the argument spec for Ansible's validation, which takes all texts under no_log for secrets."""
    relaxed = {name: {**facts, "no_log": False} for name, facts in spec.items() if _is_mixed(facts)}
    for facts in relaxed.values():
        if "options" in facts:
            facts["options"] = without_no_log_for_mixed_options(facts["options"])
    return {**spec, **relaxed}


def find_secrets(params: t.Mapping[str, t.Any]) -> set[str]:
    """Return the secrets in a module's arguments, which may have any form because they are not checked yet."""
    parts: list[t.Any] = [find_connection_secrets(params), _list_secrets_of_users(params.get("users"))]
    if isinstance(params.get("clusters"), list):
        for cluster in params["clusters"]:
            connection = cluster.get("connection") if isinstance(cluster, dict) else None
            parts.append(find_connection_secrets(connection) if isinstance(connection, dict) else connection)
    for option, is_public in _IS_PUBLIC.items():
        entries = params.get(option)
        if isinstance(entries, dict):
            entries = [value for name, value in entries.items() if not is_public(str(name), value)]
        parts.append(entries)
    # Somebody may have typed a private key into an option for a path or a certificate.
    parts.append([text for text in iterate_nested_texts(params) if "PRIVATE KEY" in text])
    return {text for text in iterate_nested_texts(parts) if text.strip()}


def _list_secrets_of_users(given: t.Any) -> list[t.Any]:
    """Return the passwords, and the values under unknown keys, because such a key may be a misspelt "password"."""
    secrets = []
    for user in given if isinstance(given, list) else [given]:
        if isinstance(user, dict):
            secrets += [value for key, value in user.items() if key == "password" or key not in users.OPTIONS]
        elif not _NAME.fullmatch(str(user)):
            secrets.append(user)
    return secrets


def iterate_nested_texts(value: t.Any) -> t.Iterator[str]:
    """Yield the texts and numbers in nested lists and dictionaries, as texts."""
    if isinstance(value, (dict, list, set)):
        for item in value.values() if isinstance(value, dict) else value:
            yield from iterate_nested_texts(item)
    elif value is not None and not isinstance(value, bool):
        yield str(value)
