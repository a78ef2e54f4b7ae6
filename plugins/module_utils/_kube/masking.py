# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Replaces secrets in everything that users and other programs can read. Pure.

A value is masked if the name of its field suggests a secret, if it looks like one, or if it is in a Secret that the
run has read. In doubt it is masked: a harmless value too many is better than a leak.
"""

from __future__ import annotations

import base64
import json
import re
import typing as t
from urllib.parse import quote

from .._common.types import Object
from .secrets import decode_secret

MASK = "(masked)"
CHANGED_MASK = "(masked, another one)"  # in a diff: the secret changes

_WORDS = (
    r"pass(?:word|wd|phrase|code)|pwd|secret|token|credential|authorization|cookie|"
    r"(?:api|access|private|client|encryption|signing|account|master|store|ssl|tls|license)[_.-]?key"
)
_SECRET_FIELD = re.compile(rf"{_WORDS}|(?:^|[_.-])(?:auth|pass|pw)$|[a-z0-9][_.-]key$", re.IGNORECASE)

# Fields whose value is the name of a Secret.
_FIELDS_THAT_NAME_A_SECRET = frozenset({"secretName", "certificates_secret", "image_pull_secrets"})
# Fields of Kubernetes objects that refer to a secret -> their harmless subfields. With any other subfield they are masked.
_REFERENCES = {
    "secret": {"secretName", "name", "items", "defaultMode", "optional"},
    "secretRef": {"name", "namespace", "optional"},
    "secretKeyRef": {"name", "key", "optional"},
    "serviceAccountToken": {"path", "expirationSeconds", "audience"},
    "imagePullSecrets": {"name"},
}

_QUOTED = r"""(?:"(?:[^"\\]|\\.)*"|\\+".*?\\+"|'(?:[^'\\]|\\.|'')*')"""  # the second form is JSON inside of JSON
_HEAD, _END = "-----BEGIN [A-Z0-9 ]{0,20}PRIVATE KEY-----", "-----END [A-Z0-9 ]{0,20}PRIVATE KEY-----"
# Secrets of several lines: a complete private key, one whose beginning or end a log has cut off, and a YAML block.
_PRIVATE_KEY_PATTERNS = tuple(
    re.compile(pattern, re.DOTALL)
    for pattern in (
        rf"{_HEAD}.{{0,16000}}?{_END}",
        rf"\A(?:[A-Za-z0-9+/=]{{1,80}}\s?\n)*{_END}",
        rf"{_HEAD}[A-Za-z0-9+/=\s\\]*",
    )
)
_IS_BLOCK = re.compile(r":[ \t]*[|>][+-]?[ \t]*\n")
_BLOCK = re.compile(
    rf"((?:{_WORDS})[\w.-]{{0,40}}[\"']?:[ \t]*[|>][+-]?[ \t]*\n)(?:[ \t]+[^\n]*(?:\n|$))+", re.IGNORECASE
)
# A statement that the database could not parse, up to the caret below the error. Any of its words may be a password.
_UNPARSED = re.compile(r"(source SQL:\n).*?(?:\n[ \t]*\^[ \t]*(?=\n|\Z)|\Z)", re.DOTALL)
_STOPPED_AT = re.compile(r'(at or near ")[^"]*')
_ABOUT_LOGINS = re.compile(r"\b(?:create|alter)\s+(?:user|role)\b|pass|secret|token", re.IGNORECASE)
# Patterns of secrets within a line, each with words of which a line must contain one. That is much faster for long logs.
_HINTS = ("pass", "pwd", "secret", "token", "credential", "authorization", "cookie", "key")
_PATTERNS: tuple[tuple[tuple[str, ...], re.Pattern[str]], ...] = tuple(
    (hints, re.compile(pattern, re.IGNORECASE))
    for hints, pattern in (
        (("ls0tls1crudjti",), r"()\bLS0tLS1CRUdJTi[a-z0-9+/=]+"),  # a key or certificate in base64
        (("://",), r"((?<![a-z0-9+.-])[a-z][a-z0-9+.-]{1,20}://[^\s/:@\"']{0,200}:)[^\s\"'@]{1,300}(?=@)"),
        (("bearer", "basic"), r"(\b(?:bearer|basic)\s+)[\w.~+/=-]{8,}"),
        (("eyj",), r"()\beyJ[\w-]{8,}\.[\w-]+(?:\.[\w-]*)?"),
        (
            ("gh", "glpat", "xox", "akia"),
            r"()\b(?:gh[pousr]_\w{20,}|github_pat_\w{20,}|glpat-[\w-]{16,}|xox[abposr]-[\w-]{10,}|AKIA[0-9A-Z]{16})",
        ),
        (("$",), r"()(?:\$(?:2[abxy]|apr1|[1567y])\$[\w./$]{8,}|SCRAM-SHA-256\$\S+)"),
        ((":",), r"(^[^\s:]{1,253}:(?:\d{1,5}|\*):[^\s:]{1,63}:[^\s:]{1,63}:)\S+$"),  # .pgpass
        (("login",), r"(\blogin\s+\S+\s+password\s+)\S+"),  # .netrc
        (("password",), r"(\bpassword\s+)'(?:[^']|'')*'"),  # SQL
        (_HINTS, rf"((?<![\w-])--?[\w-]{{0,40}}(?:{_WORDS})[\w-]{{0,40}}\s+)(?:{_QUOTED}|\S+)"),
        (_HINTS, rf"((?:{_WORDS})[\w.-]{{0,40}}\\*[\"']?[ \t]*[=:][ \t]*)(?:{_QUOTED}|\S+)"),
    )
)
# A random value, such as a generated key.
_RANDOM = re.compile(r"(?=[^a-z]*[a-z])(?=[^A-Z]*[A-Z])(?=\D*\d)[\w+/=~-]{20,}|[0-9a-fA-F]{32,}")


def is_secret_name(name: str) -> bool:
    """Return whether the name of a field or variable suggests that its value is a secret."""
    return name not in _FIELDS_THAT_NAME_A_SECRET and bool(_SECRET_FIELD.search(name))


def mask_text(text: str) -> str:
    """Mask everything in a text that looks like a secret: private keys, tokens, passwords in URLs, `password=…`."""
    if "PRIVATE KEY-----" in text:
        for pattern in _PRIVATE_KEY_PATTERNS:
            text = pattern.sub(MASK, text)
    if _IS_BLOCK.search(text):
        text = _BLOCK.sub(rf"\g<1>  {MASK}\n", text)
    if "source SQL:" in text:
        text = _UNPARSED.sub(rf"\g<1>{MASK}", text)
    return "\n".join(map(_mask_line, text.split("\n")))


def mask_sql_error_message(message: str, statement: str) -> str:
    """Mask the database's error message about a statement.

    The message quotes the word at which parsing stopped, and that may be a password without quotes.
    """
    if _ABOUT_LOGINS.search(statement):
        message = _STOPPED_AT.sub(rf"\g<1>{MASK}", message)
    return mask_text(message)


def _mask_line(text: str) -> str:
    lower = text.lower()
    for hints, pattern in _PATTERNS:
        if any(hint in lower for hint in hints):
            text = pattern.sub(rf"\g<1>{MASK}", text)
    return text


def mask_secrets(value: t.Any, field_name: str = "") -> t.Any:
    """Return an object, or a part of it, with masked secrets and without `managedFields`.

    `field_name` is the field that contains the value.
    """
    if isinstance(value, t.Mapping):
        return _mask_mapping(value, field_name)
    if isinstance(value, (list, tuple)):
        return _mask_sequence(value, field_name)
    if value is None or isinstance(value, bool):
        return value
    if is_secret_name(field_name):
        return MASK
    return _mask_text_or_json(value) if isinstance(value, str) else value


def is_harmless_variable(name: str, value: t.Any) -> bool:
    """Return whether neither the name nor the value of an environment variable looks like a secret."""
    return bool(mask_secrets({"name": name, "value": value})["value"] == value)


def mask_env_secrets(options: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Mask the secrets among the environment variables in a cluster's options."""
    variables = options.get("env")
    if not isinstance(variables, t.Mapping):
        return dict(options)
    masked = {name: value if is_harmless_variable(name, value) else MASK for name, value in variables.items()}
    return {**options, "env": masked}


def restore_env_secrets(options: t.Mapping[str, t.Any], env: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Replace masked environment variables in a cluster's options by their values in `env`, or else drop them."""
    variables = options.get("env")
    if not isinstance(variables, t.Mapping):
        return dict(options)
    restored = {name: env.get(name) if value == MASK else value for name, value in variables.items()}
    return {**options, "env": {name: value for name, value in restored.items() if value is not None or name in env}}


def mask_diff(current: t.Any, desired: t.Any, field_name: str = "") -> tuple[t.Any, t.Any]:
    """Mask the secrets on both sides of a diff. A secret that changes gets another mask, so that the change shows.

    `field_name` is the field that contains the values.
    """
    before, after = mask_secrets(current, field_name), mask_secrets(desired, field_name)
    if isinstance(before, dict) and isinstance(after, dict):
        changed_secrets = {
            key for key in before.keys() & after.keys() if before[key] == after[key] and current[key] != desired[key]
        }
        return before, {**after, **dict.fromkeys(changed_secrets, CHANGED_MASK)}
    return before, CHANGED_MASK if before == after and current != desired else after


def _mask_mapping(value: t.Mapping[str, t.Any], field_name: str) -> t.Any:
    if is_secret_name(field_name) and not set(value) <= _REFERENCES.get(field_name, set()):
        return dict.fromkeys(value, MASK)
    masked_items = {
        str(key): mask_secrets(item, key if isinstance(key, str) else "")
        for key, item in value.items()
        if key != "managedFields"  # long and of no use to users
    }
    if isinstance(value.get("binaryData"), t.Mapping):
        masked_items["binaryData"] = dict.fromkeys(value["binaryData"], MASK)
    # Environment variables, headers of probes and the like have the form {name: NAME, value: VALUE}.
    value_name = next((value[key] for key in ("name", "key") if isinstance(value.get(key), str)), "")
    if value_name and isinstance(value.get("value"), (str, int, float)):
        is_secret = is_secret_name(value_name) or _RANDOM.fullmatch(str(value["value"]))
        masked_items["value"] = MASK if is_secret else mask_secrets(value["value"])
    return masked_items


def _mask_sequence(value: t.Sequence[t.Any], field_name: str) -> list[t.Any]:
    is_reference = field_name in _REFERENCES
    if is_secret_name(field_name) and not (is_reference and all(isinstance(item, t.Mapping) for item in value)):
        return [MASK] * len(value)
    masked_items, previous = [], ""
    for item in value:
        # In a command line the secret may follow its option as the next argument.
        follows_option = previous.startswith("-") and "=" not in previous and is_secret_name(previous)
        is_secret = follows_option and isinstance(item, str)
        masked_items.append(MASK if is_secret else mask_secrets(item, field_name if is_reference else ""))
        previous = item if isinstance(item, str) else ""
    return masked_items


def _mask_text_or_json(text: str) -> str:
    """Mask the secrets in a text. If it is JSON, as an annotation may be, mask the object that it contains."""
    if text.lstrip()[:1] in ("{", "["):
        try:
            return json.dumps(mask_secrets(json.loads(text)), ensure_ascii=False)
        except ValueError:
            pass
    return mask_text(text)


# ---- values of Secrets

# Keys of a Secret that are not secret. Their values are often common words, which must not be masked everywhere.
_HARMLESS_KEYS = re.compile(r"host|port|dbname|database|user|username|sslmode|type|namespace|.*\.crt", re.IGNORECASE)
_MIN_LENGTH = 6  # characters; shorter values would also match parts of normal words


def list_secret_values_to_mask(secret: Object) -> set[str]:
    """Return the texts of a Secret object that have to be masked wherever they appear."""
    secrets: set[str] = set()
    for key, text in decode_secret(secret).items():
        if _HARMLESS_KEYS.fullmatch(key):
            continue
        secrets.add(text.strip())
        # Logs may contain single lines of a private key, or a password out of a registry's JSON.
        secrets.update(line for line in text.split() if len(line) >= 40)
        secrets.update(_list_secrets_in_json(text))
    return {text for text in secrets if len(text) >= _MIN_LENGTH}


def _list_secrets_in_json(text: str) -> t.Iterator[str]:
    """Yield the strings of a JSON object whose names suggest a secret."""
    try:
        remaining = [("", json.loads(text))] if text.lstrip().startswith("{") else []
    except ValueError:
        return
    while remaining:
        name, value = remaining.pop()
        if isinstance(value, dict):
            remaining += value.items()
        elif isinstance(value, str) and is_secret_name(name):
            yield value


class Masker:
    """Masks the given secrets, and everything that looks like one."""

    def __init__(self, secrets: t.Iterable[str]) -> None:
        forms = {form for secret in secrets for form in _list_encodings_of_secret(secret)}
        self._forms = sorted(forms, key=len, reverse=True)  # a short form may be a part of a longer one

    def mask_text(self, text: str) -> str:
        return mask_text(self._replace_known_secrets(text))

    def mask_data(self, value: t.Any) -> t.Any:
        """Return a copy of nested dictionaries and lists in which the secrets are masked."""
        return self._replace_known_secrets(mask_secrets(value))

    def _replace_known_secrets(self, value: t.Any) -> t.Any:
        replace = self._replace_known_secrets
        if isinstance(value, dict):
            return {replace(key): replace(item) for key, item in value.items()}
        if isinstance(value, list):
            return [replace(item) for item in value]
        if isinstance(value, str):
            for form in self._forms:
                value = value.replace(form, MASK)
        return value


def _list_encodings_of_secret(secret: str) -> set[str]:
    """Return the forms in which a secret may appear: as it is, in JSON, in base64, and in a URL."""
    plain, escaped = json.dumps(secret, ensure_ascii=False)[1:-1], json.dumps(secret)[1:-1]
    return {secret, plain, escaped, base64.b64encode(secret.encode()).decode(), quote(secret), quote(secret, safe="")}
