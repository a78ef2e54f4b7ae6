# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Users and roles, with their passwords, options and memberships. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._common.times import parse_time
from ..._common.unquoted_texts import refuse_unquoted_number
from ..._common.wording import pluralize
from . import password_hashes
from .change import Change, RunQuery, quote_identifier, quote_identifiers
from .entry import OptionReader

OPTIONS = (
    "name", "state", "role", "password", "password_secret", "secret", "database", "role_attr_flags", "expires",
    "member_of", "exclusive",
)  # fmt: skip
FLAGS = ("LOGIN", "NOLOGIN", "CREATEROLE", "NOCREATEROLE")
NEVER = "infinity"
SECRET_ADDRESS = re.compile(r"(?:[a-z0-9][a-z0-9-]{0,62}/)?[a-z0-9][a-z0-9.-]{0,252}")  # NAME or NAMESPACE/NAME


@dataclass(frozen=True)
class User:
    """A declared user or role."""

    name: str
    present: bool = True
    role: bool = False  # whether it is a role, which cannot log in
    password: str | None = field(default=None, repr=False)
    password_secret: tuple[str, str] | None = None  # name and key of the Secret with the password
    # Namespace and name of a Secret with the login for applications. An empty namespace means the cluster's.
    secret: tuple[str, str] | None = None
    database: str = "defaultdb"  # in the connection URL of this Secret
    flags: tuple[str, ...] = ()  # some of FLAGS
    expires: str | None = None  # when the password expires, in UTC, or NEVER; None keeps the current value
    member_of: tuple[str, ...] | None = None  # None keeps the current roles
    exclusive: bool = False  # whether it is removed from all other roles

    @property
    def kind(self) -> str:
        return "role" if self.role else "user"

    def secret_address(self, cluster_namespace: str) -> str:
        """Return NAMESPACE/NAME of the user's login Secret; "" if it has none."""
        return f"{self.secret[0] or cluster_namespace}/{self.secret[1]}" if self.secret else ""

    @property
    def needs_generated_password(self) -> bool:
        """Whether the user can log in but has no declared password, so that the collection creates one."""
        logs_in = self.present and not self.role and "NOLOGIN" not in self.flags
        return logs_in and self.password is None and not self.password_secret


def parse_user(given: Any, location: str = "", name_option: str = "name") -> User:
    """Parse the declaration of a user or role. Raise InputError if a value is not valid."""
    entry = OptionReader(given, location, OPTIONS, name_option)
    user = entry.parse_user_name(name_option, entry.get_text(name_option) or "")
    if user in ("root", "admin", "public"):
        danger = ", and a password would allow it to log in without TLS" if user == "root" else ""
        raise entry.build_input_error(name_option, f"{user} is built into the database{danger}; choose another name")
    password = entry.get_text("password")
    if password is not None and len(password.encode("utf-8", "replace")) > password_hashes.MAX_PASSWORD_BYTES:
        problem = f"is longer than {password_hashes.MAX_PASSWORD_BYTES} bytes, and the database would ignore the rest"
        raise entry.build_input_error("password", f"{problem}; choose a shorter one")
    flags = tuple(dict.fromkeys(flag.upper() for flag in entry.get_text_list("role_attr_flags") or ()))
    if not set(flags) <= set(FLAGS) or any(f"NO{flag}" in flags for flag in flags):
        advice = "use LOGIN or NOLOGIN, and CREATEROLE or NOCREATEROLE"
        raise entry.build_input_error("role_attr_flags", f"{', '.join(flags)} is not allowed; {advice}")
    groups = entry.get_text_list("member_of")
    return User(
        user,
        entry.is_declared_present(),
        entry.get_boolean("role"),
        password,
        _parse_password_secret(entry, password),
        _parse_login_secret(entry),
        entry.get_text("database") or "defaultdb",
        flags,
        _parse_password_expiry(entry),
        None if groups is None else tuple(entry.parse_user_name("member_of", group) for group in groups),
        entry.get_boolean("exclusive"),
    )


def _parse_password_secret(entry: OptionReader, password: str | None) -> tuple[str, str] | None:
    """Parse the option `password_secret` as (name of the Secret, key in it); None if it is not given."""
    text = entry.get_text("password_secret")
    if text is None:
        return None
    name, _slash, key = text.partition("/")
    if password is not None:
        raise entry.build_input_error("password_secret", "is not allowed together with password; remove one of them")
    if not re.fullmatch(r"[a-z0-9][a-z0-9.-]{0,252}", name) or not re.fullmatch(r"[A-Za-z0-9._-]{1,253}", key):
        advice = "write NAME/KEY of a Secret in the cluster's namespace"
        raise entry.build_input_error("password_secret", f"{text[:80]!r} is not allowed; {advice}")
    return name, key


def _parse_login_secret(entry: OptionReader) -> tuple[str, str] | None:
    """Parse the option `secret` as (namespace, name); None if it is not given. The namespace may be empty."""
    text = entry.get_text("secret")
    if text is None:
        return None
    namespace, _slash, name = text.rpartition("/")
    if not SECRET_ADDRESS.fullmatch(text):
        raise entry.build_input_error("secret", f"{text[:80]!r} is not a Secret's name; write NAME or NAMESPACE/NAME")
    return namespace, name


def read_password_hashes(run_query: RunQuery) -> dict[str, str]:
    """Return the password hashes of all users and roles by name; "" for those without a password."""
    rows = run_query('SELECT username, "hashedPassword" FROM system.users')
    return {row["username"]: password_hashes.decode_password_hash(row["hashedPassword"]) for row in rows}


def _parse_password_expiry(entry: OptionReader) -> str | None:
    text = entry.get_text("expires")
    if text is None:
        return None
    if text.lower() == NEVER:
        return NEVER
    try:
        return parse_time(text).isoformat(" ")  # as the engine keeps it
    except ValueError as error:
        raise entry.build_input_error("expires", f"{error}; or write {NEVER}") from None


def plan_user_changes(desired: Sequence[User], run_query: RunQuery) -> list[Change]:
    """Return the changes that these users and roles need: first CREATE and ALTER, then memberships, then DROP."""
    if not desired:
        return []
    hashes = read_password_hashes(run_query)
    options: dict[str, dict[str, str | None]] = {}
    for row in run_query("SELECT username, option, value FROM system.role_options"):
        options.setdefault(row["username"], {})[row["option"]] = row["value"]
    roles_by_member: dict[str, set[str]] = {}
    if any(user.member_of is not None for user in desired):
        for row in run_query("SHOW GRANTS ON ROLE"):
            roles_by_member.setdefault(row["member"], set()).add(row["role_name"])
    changes: list[Change] = []
    # Create roles first, because users may become their members.
    for user in sorted(desired, key=lambda user: not user.role):
        if user.present:
            changes += _plan_creation_or_alteration(user, hashes.get(user.name), options.get(user.name, {}))
    for user in desired:
        if user.present and user.member_of is not None:
            changes += _plan_membership_changes(user, roles_by_member.get(user.name, set()))
    for user in desired:
        if not user.present and user.name in hashes:
            changes += _plan_drop(user, run_query)
    return changes


def _plan_creation_or_alteration(user: User, stored_hash: str | None, options: dict[str, str | None]) -> list[Change]:
    """Return the change that creates or alters a user, if one is needed.

    `stored_hash` is None if the user does not exist. `options` has the user's rows of `system.role_options`.
    """
    is_new, change_id = stored_hash is None, f"{user.kind}/{user.name}"
    if is_new:
        refuse_unquoted_number("users.name", user.name)
    clauses: list[str] = []
    arguments = [user.name]
    diff: dict[str, tuple[str | None, str | None]] = {change_id: (None, "created")} if is_new else {}
    password = None if user.password is None else password_hashes.strip_final_newline(user.password, stored_hash or "")
    if password is not None and (is_new or not password_hashes.is_hash_of_password(password, stored_hash or "")):
        clauses.append("PASSWORD %s")
        arguments.append(refuse_unquoted_number(f"users.{user.name}.password", password))
        diff[f"{change_id} password"] = ("(set)" if stored_hash else None, "(another one)" if stored_hash else "(set)")
    for flag in user.flags:
        option = flag.removeprefix("NO")
        # The engine stores only the options that differ from the default: NOLOGIN and CREATEROLE.
        is_enabled = option in options if option == "CREATEROLE" else "NOLOGIN" not in options
        if is_new or is_enabled != (flag == option):
            clauses.append(flag)
            before = None if is_new else str(is_enabled).lower()
            diff[f"{change_id} {option.lower()}"] = (before, str(flag == option).lower())
    until = options.get("VALID UNTIL")
    current_expiry = parse_time(until).isoformat(" ") if until else NEVER
    if user.expires is not None and user.expires != current_expiry:
        clauses.append("VALID UNTIL NULL" if user.expires == NEVER else "VALID UNTIL %s")
        arguments += [] if user.expires == NEVER else [user.expires]
        diff[f"{change_id} expires"] = (None if is_new else current_expiry, user.expires)
    if not diff:
        return []
    clauses = [f"{'CREATE' if is_new else 'ALTER'} {user.kind.upper()} %s", *(["WITH", *clauses] if clauses else [])]
    changed_options = ", ".join(key.split()[-1] for key in diff)
    title = f"create {user.kind} {user.name}" if is_new else f"{user.kind} {user.name}: {changed_options}"
    return [Change(change_id, title, " ".join(clauses), tuple(arguments), diff)]


def _plan_membership_changes(user: User, current_roles: set[str]) -> list[Change]:
    wanted = set(user.member_of or ())
    joins, leaves = sorted(wanted - current_roles), sorted(current_roles - wanted) if user.exclusive else []
    quoted_user, change_id = quote_identifier(user.name), f"{user.kind}/{user.name}"
    after = ", ".join(sorted(current_roles.union(joins).difference(leaves)))
    diff = {f"{change_id} member_of": (", ".join(sorted(current_roles)) or None, after or None)}
    return [
        Change(f"{change_id}/{verb}", f"{user.name} {verb} {', '.join(roles)}", statement, diff=diff)
        for verb, roles, statement in (
            ("joins", joins, f"GRANT {quote_identifiers(joins)} TO {quoted_user}"),
            ("leaves", leaves, f"REVOKE {quote_identifiers(leaves)} FROM {quoted_user}"),
        )
        if roles
    ]


def _plan_drop(user: User, run_query: RunQuery) -> list[Change]:
    """Return the changes that revoke a user's privileges and drop it. The engine drops no user who has privileges."""
    quoted_user, change_id, changes = quote_identifier(user.name), f"{user.kind}/{user.name}", []
    databases = [row["database_name"] for row in run_query("SHOW DATABASES")]
    rows = run_query(f"SHOW GRANTS ON DATABASE {quote_identifiers(databases)} FOR {quoted_user}")
    if granted_databases := sorted({row["database_name"] for row in rows}):
        title = f"revoke the privileges of {user.name} on {', '.join(granted_databases)}"
        statement = f"REVOKE ALL ON DATABASE {quote_identifiers(granted_databases)} FROM {quoted_user}"
        changes.append(Change(f"{change_id}/databases", title, statement))
    all_tables = ", ".join(f"{quote_identifier(name)}.*" for name in databases)
    rows = run_query(f"SHOW GRANTS ON TABLE {all_tables} FOR {quoted_user}")
    if tables := sorted({(row["database_name"], row["schema_name"], row["table_name"]) for row in rows}):
        title = f"revoke the privileges of {user.name} on {pluralize(len(tables), 'table')}"
        statement = f"REVOKE ALL ON TABLE {', '.join(quote_identifier(*name) for name in tables)} FROM {quoted_user}"
        changes.append(Change(f"{change_id}/tables", title, statement))
    statement, diff = f"DROP {user.kind.upper()} %s", {change_id: ("present", None)}
    return [*changes, Change(change_id, f"drop {user.kind} {user.name}", statement, (user.name,), diff)]
