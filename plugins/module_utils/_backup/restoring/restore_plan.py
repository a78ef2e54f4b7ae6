# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The plan of a restore: which objects to restore, and their new names. Pure."""

from __future__ import annotations

import re
import typing as t
from dataclasses import dataclass, field, replace
from functools import cached_property

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.wording import join_first_few
from ..._sql.objects.change import quote_identifier
from ..._sql.table_names import TableName, list_table_names, rename_tables
from ..format.backup_files import Backup
from ..schema.altered_tables import make_creatable, remove_mismatched_parents
from ..schema.items import Item, format_object_name, normalize_table_name, remove_quotes
from .limits import NO_LIMITS, Limits

_NAME = r'(?:"(?:[^"]|"")+"|[^\s.(]+)'  # an SQL identifier
_MAX_TEMPORARY_NAME_LENGTH = 100  # names of time series can have 128 characters

# The comment of a database during its restore begins with one of these texts. The backup's folder follows.
LOADING_COMMENT = "kaiwudb.kubernetes restores "
RENAMING_COMMENT = "kaiwudb.kubernetes finishes "
REBUILD_COMMENT = " in a rebuild"  # ends both comments, until the history is back

SavedName = tuple[str, str, str]  # database, schema and name of a table in the backup


@dataclass(frozen=True)
class RestoredItem:
    """A table, view or sequence to restore, with its new names."""

    item: Item  # as it is in the backup
    database: str  # its new database
    name: str  # its new name
    temporary_name: str  # its temporary name until all rows are loaded

    @property
    def is_loaded_under_final_name(self) -> bool:
        return self.item.kind != "view" and self.temporary_name == self.name

    @property
    def temporary_sql_name(self) -> str:
        return quote_identifier(self.database, self.item.schema, self.temporary_name)

    @property
    def final_sql_name(self) -> str:
        return quote_identifier(self.database, self.item.schema, self.name)

    @property
    def display_name(self) -> str:
        """The restored object's final name, for messages."""
        return format_object_name(self.database, self.item.schema, self.name)

    @property
    def name_in_backup(self) -> SavedName:
        """The object's database, schema and name in the backup."""
        return self.item.database, self.item.schema, self.item.name


@dataclass(frozen=True)
class RestorePlan:
    """What a restore creates."""

    backup: Backup
    databases: dict[str, str]  # new names by the names in the backup; empty if single tables are restored
    targets: tuple[RestoredItem, ...]  # in the order in which they can be created
    left_out: dict[str, str]  # what is not restored, and why
    include: tuple[str, ...] = ()
    history_later: bool = False  # whether time series get their rows only when the cluster is in use
    damaged: dict[int, str] = field(default_factory=dict)  # by table id: files that are skipped, and why
    limits: Limits = NO_LIMITS

    @property
    def tables(self) -> list[RestoredItem]:
        return [target for target in self.targets if target.item.kind == "table"]

    @property
    def comment_while_loading(self) -> str:
        """The comment that marks a database while its tables are loaded under temporary names."""
        return f"{LOADING_COMMENT}{self.backup.folder}{REBUILD_COMMENT if self.history_later else ''}"

    @property
    def comment_while_renaming(self) -> str:
        """The comment that marks a database while its tables get their final names."""
        return f"{RENAMING_COMMENT}{self.backup.folder}{REBUILD_COMMENT if self.history_later else ''}"

    @cached_property
    def _tables_by_name_in_backup(self) -> dict[SavedName, RestoredItem]:
        return {target.name_in_backup: target for target in self.tables}

    def replace_database_and_table_names(
        self, statement: str, target: RestoredItem, already_renamed: t.Container[int]
    ) -> str:
        """Rewrite a statement of the backup with the new database names, and the tables' temporary or final names.

        `already_renamed` has the ids of the tables that have their final names already.
        """

        def convert_to_current_name(name: TableName) -> TableName:
            candidates = target.item.resolve_table_name(name)
            table = next(filter(None, map(self._tables_by_name_in_backup.get, candidates)), None)
            if (
                target.name_in_backup in candidates
            ):  # tables with the same name may be restored from two schemas into one
                table = target
            new_name = name[-1]
            if table:
                new_name = table.name if table.item.id in already_renamed else table.temporary_name
            return (*_replace_database_name(name, self.databases)[:-1], new_name)

        return rename_tables(statement, convert_to_current_name)


def plan_restore(
    backup: Backup,
    databases: t.Mapping[str, str] | None,
    tables: t.Mapping[str, str] | None,
    include: t.Sequence[str],
) -> RestorePlan:
    """Plan the restore of some databases, some tables, or else everything under the same names.

    Raise Refusal if the backup does not contain a database or table.

    Args:
        databases: New names by the names in the backup; likewise `tables`.
        include: What to restore beside tables, such as `users`.
    """
    items, without_parent = remove_mismatched_parents(backup.catalogue.items)
    left_out = backup.catalogue.left_out | without_parent
    if tables:
        saved_tables = {item.display_name: item for item in items if item.kind == "table"}
        targets = []
        for saved_name, new_name in tables.items():
            item = saved_tables.get(normalize_table_name(saved_name))
            if item is None:
                raise _build_not_found_error(backup, "table", saved_name, saved_tables)
            if item.alter:
                left_out[f"foreign keys of {saved_name}"] = "a restore of single tables does not include foreign keys"
            if any(program.is_trigger_of(item) for program in backup.catalogue.programs):
                left_out[f"triggers of {saved_name}"] = "a restore of single tables does not include triggers"
            *qualifiers, name = new_name.split(".", 1 if "." in item.name else 2)
            database, schema = (*qualifiers, *(item.database, item.schema)[len(qualifiers) :])
            item = replace(make_creatable(item), schema=schema, alter=(), validate=())
            targets.append(RestoredItem(item, database, name, _choose_temporary_name(item, name, backup)))
        return RestorePlan(backup, {}, tuple(targets), left_out, ())
    all_databases = {database.name: database.name for database in backup.catalogue.databases}
    for saved_name in databases or ():
        if saved_name not in all_databases:
            raise _build_not_found_error(backup, "database", saved_name, all_databases)
    chosen = dict(databases) if databases else all_databases
    # Create sequences first, because a column's default may use a sequence that is newer than the table.
    kinds = ("sequence", "table", "view")
    ordered = sorted(
        (make_creatable(item) for item in items if item.database in chosen),
        key=lambda item: (kinds.index(item.kind), item.id),
    )
    # The engine renames no table to the name of a sequence in schema public, so such a table begins with its own name.
    taken = {(item.database, item.name) for item in ordered if (item.kind, item.schema) == ("sequence", "public")}
    restored = tuple(
        RestoredItem(
            item,
            chosen[item.database],
            item.name,
            item.name if (item.database, item.name) in taken else _choose_temporary_name(item, item.name, backup),
        )
        for item in ordered
    )
    return _remove_dangling_foreign_keys(RestorePlan(backup, chosen, restored, left_out, tuple(include)))


def _choose_temporary_name(item: Item, name: str, backup: Backup) -> str:
    """Return the name under which a table is loaded: its own name followed by that of the backup.

    Views and sequences have their final names from the beginning.
    """
    if item.kind != "table":
        return name
    temporary_name = f"{name} {backup.name}"
    return temporary_name if len(temporary_name) <= _MAX_TEMPORARY_NAME_LENGTH else f"{item.id} {backup.name}"


def _build_not_found_error(backup: Backup, object_kind: str, name: str, existing: t.Iterable[str]) -> TaskError:
    existing_names = join_first_few(sorted(existing), 10) or "none"
    explanation = f"backup {backup.folder} has no {object_kind} {name}; it contains: {existing_names}"
    return Refusal(explanation, Reason.NOT_FOUND, resumable=False)


def _remove_dangling_foreign_keys(plan: RestorePlan) -> RestorePlan:
    """Remove foreign keys to tables that are not restored, and add them to `left_out`."""
    left_out, targets = dict(plan.left_out), []
    restored = {target.name_in_backup for target in plan.targets}
    for target in plan.targets:
        kept = []
        for statement in target.item.alter:
            # The first name is that of the table itself.
            referenced = [target.item.resolve_table_name(name) for name in list_table_names(statement)[1:2]]
            if not referenced or restored.intersection(referenced[0]):
                kept.append(statement)
            else:
                kind = "foreign key" if target.item.kind == "table" else "link"
                title = f"{kind} of {target.display_name} to {format_object_name(*referenced[0][-1])}"
                left_out[title] = "the referenced table is not restored"
        names = {name for statement in kept if (name := _find_constraint_name(statement))}
        validations = tuple(
            statement for statement in target.item.validate if _find_constraint_name(statement) in names
        )
        targets.append(replace(target, item=replace(target.item, alter=tuple(kept), validate=validations)))
    return replace(plan, left_out=left_out, targets=tuple(targets))


def _find_constraint_name(statement: str) -> str | None:
    """Return the name of the constraint that a statement adds or validates."""
    match = re.search(rf" (?:ADD|VALIDATE) CONSTRAINT ({_NAME})", statement)
    return remove_quotes(match[1]) if match else None


def replace_database_names(statement: str, databases: t.Mapping[str, str]) -> str:
    """Replace the old names of databases in SQL with the new ones, except in text constants and comments."""
    return rename_tables(statement, lambda name: _replace_database_name(name, databases))


def _replace_database_name(name: TableName, databases: t.Mapping[str, str]) -> TableName:
    return (databases.get(name[0], name[0]), *name[1:]) if len(name) > 1 else name


def parse_first_identifier(text: str) -> str:
    """Return the SQL identifier at the beginning of a text, without its quotes."""
    match = re.match(_NAME, text)
    return remove_quotes(match[0]) if match else ""
