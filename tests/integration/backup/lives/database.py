# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Changes a database and describes it, by its stored descriptors. It shares no code with backups."""

from __future__ import annotations

import json
import random
import re
from collections import defaultdict

import psycopg

from tests.integration.backup.lives.forms import CHOICES

PUBLIC_SCHEMA_ID = 29
FIRST_ID = 77  # of the objects that users create
# Numbers and times that two equal databases need not share, and what the other side of a reference says again.
INCIDENTAL = re.compile(
    r"id|.*Ids?|.*[vV]ersion|.*Time|.*Offset|creator|createQuery|createdExplicitly|encodingType|rowSize|drainingNames|gcMutations"
    r"|replacementOf|inboundFks|depend.*|interleavedBy|droppedTsColumns|legacy.*|triggerOrder|lease|downsampling.*|procBody|.*Input|mutationJobs"
)
REFERENCES = ("referencedTableId", "tableId", "ownerTableId", "usesSequenceIds")
VOLATILE = re.compile(r"now\(|clock_timestamp|unique_rowid|gen_random_uuid|current_date|nextval")
VALUES = (
    (r".*\[\]", "'{{{0}}}'"), (r"INTERVAL", "'{0} days'"), (r"BOOL", "true"), (r"DATE", "'2026-01-{0:02}'"),
    (r"TIMESTAMP.*", "'2026-01-{0:02} 08:00:00.5'"), (r"TIME.*", "'08:{0:02}:00'"), (r"INET", "'10.0.0.{0}'"),
    (r"UUID", "'00000000-0000-0000-0000-{0:012}'"), (r"(VAR)?BIT.*", "B'1010'"), (r"(INT|FLOAT|DECIMAL).*", "{0}"),
    (r".* COLLATE .*", "'{0}' COLLATE de"), (r".*", "'{0}'"),
)  # fmt: skip
OF_THE_CLUSTER = {
    "user": """SELECT username, "isRole" FROM system.users WHERE username NOT IN ('root', 'admin')""",
    "options of user": "SELECT username, option, value FROM system.role_options",
    "roles of user": 'SELECT member, "role", "isAdmin" FROM system.role_members',
    "function": "SELECT name FROM system.user_defined_routine WHERE routine_type = 2",
    "schedule": "SELECT schedule_name, schedule_expr, next_run IS NULL FROM system.scheduled_jobs WHERE executor_type = 'scheduled-sql-executor'",
    "zone": "SELECT target, raw_config_yaml FROM system.kwdb_internal.zones WHERE target IS NOT NULL AND raw_config_sql ~ '= [0-9]'",
}  # fmt: skip


def quote(*names):
    return ".".join('"' + name.replace('"', '""') + '"' for name in names)


class Database:
    """A session in which `objects` are the present descriptors, by kind and full name."""

    def __init__(self, address):
        self.connection = psycopg.connect(
            f"postgresql://root@{address}/system", autocommit=True, prepare_threshold=None
        )
        self.run("SET experimental_enable_hash_sharded_indexes = on")
        self.run("SET extra_float_digits = 3")
        self.read_objects()

    def run(self, statement):
        """Run a statement, and return its rows as texts."""
        result = self.connection.execute(statement).pgresult
        values = ([result.get_value(row, field) for field in range(result.nfields)] for row in range(result.ntuples))
        return [tuple(value and value.decode(errors="backslashreplace") for value in row) for row in values]

    def try_to_run(self, statement):
        """Return the sorted rows of a statement, or the SQLSTATE of its error."""
        try:
            return sorted(self.run(statement), key=repr)
        except psycopg.Error as error:
            if self.connection.closed:
                raise
            return error.sqlstate

    def read_objects(self):
        as_json = "kwdbdb_internal.pb_to_json('kwbase.sql.sqlbase.{}Descriptor', descriptor)::STRING"
        rows = self.run(f"SELECT {as_json.format('')} FROM system.descriptor WHERE id >= {FIRST_ID} ORDER BY id")
        found = [(kind, about) for (text,) in rows for kind, about in json.loads(text).items()]
        rows = self.run(f"SELECT {as_json.format('Procedure')} FROM system.user_defined_routine WHERE routine_type = 1")
        found += [("procedure", json.loads(text)) for (text,) in rows]
        found = [(kind, about) for kind, about in found if about.get("state") != "DROP"]
        own_names = {about["id"]: about["name"] for _kind, about in found}
        self.objects, self.names = defaultdict(dict), {}
        self.users = {"public", *(name for (name,) in self.run("SELECT username FROM system.users"))}
        for kind, about in found:
            parent = about.get("parentId") or about.get("dbId")
            schema = own_names.get(about.get("unexposedParentSchemaId") or about.get("schemaId"), "public")
            if kind == "procedure" and about["schemaId"] not in (PUBLIC_SCHEMA_ID, *own_names):
                continue  # DROP SCHEMA leaves its procedures, which nobody can call
            if parent and parent not in own_names:
                continue  # DROP DATABASE leaves the descriptors of its schemas
            path = [] if not parent else [own_names[parent]] if kind == "schema" else [own_names[parent], schema]
            self.names[about["id"]] = name = quote(*path, about["name"])
            self.objects[_classify(kind, about)][name] = about

    def fill_in(self, form, seed):
        """Return a statement of this form. Raise IndexError if there is no object of a kind that it needs."""
        chance, objects = random.Random(seed), self.objects
        triggered = {name: about for name, about in objects["table"].items() if about["triggers"]}
        table = chance.choice(list(triggered.values())) if "{triggered}" in form else {}

        def list_candidates(kind):
            if kind in ("column", "tag"):
                return [
                    quote(each["name"])
                    for each in table["columns"]
                    if _is_tag(each) == (kind == "tag") and not each["hidden"]
                ]
            parts = {
                "index": ("indexes",),
                "constraint": ("indexes", "checks", "outboundFks"),
                "trigger": ("triggers",),
            }
            if kind in parts:
                primary = [table["primaryIndex"]] if kind == "index" else []
                return [quote(each["name"]) for each in primary + [each for key in parts[kind] for each in table[key]]]
            if kind in OF_THE_CLUSTER or kind == "audit":
                query = OF_THE_CLUSTER.get(kind, "SELECT audit_name FROM system.audits")
                return sorted(quote(row[0]) for row in self.run(query))
            special = {
                "triggered": [self.names[table["id"]]] if table else [],
                "schema": [*objects["schema"], *(f"{name}.public" for name in objects["database"])],
                "bare_schema": [quote(about["name"]) for about in objects["schema"].values()],
                "sequence_text": ["'" + name.replace("'", "''") + "'" for name in objects["sequence"]],
            }
            return special[kind] if kind in special else CHOICES.get(kind) or list(objects[kind])

        def choose(match):
            nonlocal table
            chosen = chance.choice(list_candidates(match[1]))
            if match[1] in ("table", "series"):
                table = objects[match[1]][chosen]
            return chosen

        return re.sub(r"\{(\w+)\}", choose, form)

    def insert_rows(self, numbers):
        """Try to insert rows with these numbers, from 1 to 28, into every table."""
        for name, columns in self._read_stored_columns().items():
            for number in numbers:
                self.try_to_run(_build_insert(name, columns, number))

    def _read_stored_columns(self):
        """Return descriptor and type of all columns that an INSERT can name, by table."""
        types = {}
        for database in (*self.objects["database"], *self.objects["ts_database"]):
            query = f"SELECT table_catalog, table_schema, table_name, column_name, kwdb_sql_type FROM {database}.information_schema.columns"
            types |= {
                (quote(*row[:3]), row[3]): row[4]
                for row in self.run(
                    f"{query} WHERE table_schema NOT IN ('pg_catalog', 'information_schema', 'kwdb_internal')"
                )
            }
        return {
            name: [
                (each, types[name, each["name"]])
                for each in sorted(about["columns"], key=_is_tag)
                if not each["hidden"] and not each["computeExpr"]
            ]
            for name, about in (self.objects["table"] | self.objects["series"]).items()
        }

    def describe(self):
        """Return everything that is stored: definitions, comments, users and rows. The keys begin with a kind and a name."""
        self.read_objects()
        facts = {}
        for kind, objects in self.objects.items():
            for name, about in objects.items():
                facts |= {(kind, name, key): value for key, value in self._simplify(about).items()}
                if kind in ("view", "materialized") and "last_value" not in about["viewQuery"]:
                    facts[kind, name, "rows"] = self.try_to_run(f"SELECT * FROM {name}")
        for name, columns in self._read_stored_columns().items():
            facts["table", name, "types"] = [kind for _column, kind in columns]
            facts["table", name, "rows"] = self._read_rows(name, columns)
        for kind, query in OF_THE_CLUSTER.items():
            for name, *values in sorted(self.run(query), key=repr):
                facts.setdefault((kind, name, ""), []).append(values)
        for name, target, *values in self.run(
            "SELECT audit_name, target_id, target_type, operations, operators, enable FROM system.audits"
        ):
            if int(target) in (0, *self.names):  # the audit of a dropped table stays
                facts["audit", name.replace('"', ""), ""] = [self.names.get(int(target)), *values]
        return facts | self._read_comments()

    def _read_rows(self, table, columns, changing=()):
        """Return the rows, with the digits that the types allow. The default of a new column can have filled in more."""
        computed = [
            quote(each["name"])
            for each in self.objects["table"].get(table, {}).get("columns", ())
            if each["computeExpr"] and not each["hidden"] and not any(name in each["computeExpr"] for name in changing)
        ]
        casts = {"TIMESTAMP": "::STRING::TIMESTAMP(6)", "TIMESTAMPTZ": "::STRING::TIMESTAMPTZ(6)"}
        values = [
            quote(each["name"])
            + (f"::STRING::{kind}" if re.match(r"(TIMESTAMP(TZ)?|DECIMAL)\(", kind) else casts.get(kind, ""))
            if table in self.objects["table"]
            else quote(each["name"])
            for each, kind in columns
        ]
        # A row that references itself with ON DELETE SET NULL stays in other indexes after its deletion (KWDB 3.2.2).
        index = (
            "@" + quote(self.objects["table"][table]["primaryIndex"]["name"]) if table in self.objects["table"] else ""
        )
        return sorted(self.run(f"SELECT {', '.join(values + computed) or 1} FROM {table}{index}"), key=repr)

    def _simplify(self, value):
        if isinstance(value, list):
            return [self._simplify(each) for each in value]
        if not isinstance(value, dict):
            return re.sub(r":::\w+(\[\])?", "", value) if isinstance(value, str) else value
        simple = {key: self._simplify(each) for key, each in value.items() if not INCIDENTAL.fullmatch(key)}
        for key in value.keys() & REFERENCES:
            simple[key] = (
                [self.names.get(each) for each in value[key]] if key.endswith("s") else self.names.get(value[key])
            )
        if "users" in value:  # a schema keeps the privileges of a dropped user
            simple["users"] = [each for each in value["users"] if each["user"] in self.users]
        if "families" in value:  # a hidden column that no index has is of no use, and the place of any is invisible
            indexed = {name for index in (value["primaryIndex"], *value["indexes"]) for name in index["columnNames"]}
            hidden = {each["name"] for each in value["columns"] if each["hidden"]}
            columns = [each for each in simple["columns"] if each["name"] not in hidden - indexed]
            simple["columns"] = sorted(
                columns, key=lambda each: (each["name"] if each["hidden"] else "", _is_tag(each))
            )
            simple["families"] = [
                (each["name"], set(each["columnNames"]) - hidden)
                for each in value["families"]
                if set(each["columnNames"]) - hidden
            ]
            for key in ("indexes", "checks", "outboundFks"):
                simple[key] = sorted(simple[key], key=lambda each: each["name"])
            simple["triggers"] = [
                self._simplify(each)
                for each in sorted(
                    value["triggers"], key=lambda each: (each["event"], each["actionTime"], each["triggerOrder"])
                )
            ]
            interleave = simple["primaryIndex"]["interleave"]  # in itself, a table is stored as if it had no parent
            interleave["ancestors"] = [
                each for each in interleave["ancestors"] if each["tableId"] != self.names[value["id"]]
            ]
            if not set(value["primaryIndex"]["columnNames"]) - hidden:
                del simple["primaryIndex"]["name"]  # no statement shows it
            del simple["tsTable"]["partitionInterval"]  # it is that of the database in which the table was created
            simple["checks"] = [each for each in simple["checks"] if not each["hidden"]]  # those of hash shards
            for each in simple["checks"]:
                del each["validity"]  # a restore validates a CHECK that all rows satisfy
            for each in (simple["primaryIndex"], *simple["indexes"]):
                del each["sharded"]  # CREATE TABLE LIKE forgets it; the hidden column shows the same
            storable = {each["name"] for each in value["columns"]} - set(value["primaryIndex"]["columnNames"])
            for each in simple["indexes"]:  # every index has the primary key, and may name a dropped column
                each["storeColumnNames"] = [name for name in each["storeColumnNames"] if name in storable]
            required = {each["id"]: each["defaultExpr"] for each in value["columns"] if not each["nullable"]}
            for key, each in zip(
                sorted(value["outboundFks"], key=lambda key: key["name"]), simple["outboundFks"], strict=True
            ):
                defaults = [required[column] for column in key["originColumnIds"] if column in required]
                impossible = {"SET_NULL": defaults, "SET_DEFAULT": not all(defaults)}  # for a NOT NULL column
                each |= {event: "NO_ACTION" for event in ("onDelete", "onUpdate") if impossible.get(key[event])}
            for each in simple["triggers"]:
                del each["triggerBody"]  # it has the names of its time; `try_out` shows what it does
        return simple

    def _read_comments(self):
        by_id = {about["id"]: (kind, about) for kind, objects in self.objects.items() for about in objects.values()}
        comments = {}
        for kind, owner, part, text in self.run('SELECT type, object_id, sub_id, "comment" FROM system.comments'):
            if int(owner) in by_id:
                owner_kind, about = by_id[int(owner)]
                parts = {"2": about.get("columns"), "3": [about.get("primaryIndex"), *about.get("indexes", ())]}.get(
                    kind
                )
                for each in [each for each in parts if each["id"] == int(part)] if parts else [{"name": ""}]:
                    comments[owner_kind, self.names[int(owner)], f"comment {kind} {each['name']}"] = text
        return comments

    def try_out(self):
        """Use every object, and return the outcomes: defaults apply, triggers fire, constraints refuse."""
        outcomes = {}
        for name, about in sorted(self.objects["sequence"].items()):
            if not about["sequenceOpts"]["virtual"]:
                outcomes["sequence", name, "next"] = self.try_to_run(
                    "SELECT nextval('" + name.replace("'", "''") + "')"
                )
        tables = sorted(self._read_stored_columns().items())
        for name, columns in tables:
            required = [(each, kind) for each, kind in columns if not each["nullable"] and not each["defaultExpr"]]
            results = [self.try_to_run(_build_insert(name, required or columns[:1], number)) for number in (1, 28)]
            # A table that is interleaved in itself refuses a duplicate key with an internal error.
            outcomes["table", name, "insert"] = ["23505" if each == "XXUUU" else each for each in results]
        for name, columns in tables:
            changing = [each["name"] for each, _kind in columns if VOLATILE.search(each["defaultExpr"] or "")]
            stable = [(each, kind) for each, kind in columns if each["name"] not in changing]
            outcomes["table", name, "rows after the inserts"] = self._read_rows(name, stable, changing)
        for name in self.objects["procedure"]:
            outcomes["procedure", name, "call"] = self.try_to_run(f"CALL {name}()")
        return outcomes | {("function", "twice", "call"): self.try_to_run("SELECT twice(4)")}


def _classify(kind, about):
    if kind == "database":
        return "ts_database" if about["engineType"] else "database"
    if kind != "table":
        return kind
    if about["viewQuery"]:
        return "materialized" if about["isMaterializedView"] else "view"
    return "sequence" if about["sequenceOpts"] else "series" if about["tableType"] else "table"


def _is_tag(column):
    return "TAG" in column["tsCol"]["columnType"]


def _build_insert(table, columns, number):
    names = ", ".join(quote(each["name"]) for each, _kind in columns)
    values = (next(value for types, value in VALUES if re.fullmatch(types, kind)) for _column, kind in columns)
    return f"INSERT INTO {table} ({names}) VALUES ({', '.join(value.format(number) for value in values)})"
