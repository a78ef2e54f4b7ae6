# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs a file through `kwbase sql` and through kaiwudb_sql on a local node, and compares the answers and the data.

An answer is a command tag, `ERROR` with its SQLSTATE, or a table as a list of rows that begins with the header.
Only Kubernetes is replaced. The client prints HTML, so that no parser of the collection takes part in its side.
"""

import base64
import html
import json
import re
import subprocess
from dataclasses import dataclass
from itertools import zip_longest
from unittest import mock

import psycopg
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_sql
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.in_process import run_in_process
from psycopg.sql import SQL, Identifier

from tests.support.sql.pods import pod

BEFORE_TAG = "<table>\n<thead><tr><th>row</th></tr></thead>\n"
ANSWER = re.compile(
    r"<table>(?P<table>(?s:.*?))</table>|^ERROR: (?:(?s:(?!^ERROR: ).)*?^SQLSTATE: (?P<state>\w+))?|^(?P<tag>[A-Z][A-Z_ 0-9]*)$",
    re.MULTILINE,
)


@dataclass
class LocalPod:
    """An insecure node on 127.0.0.1. For the module, it is the client of an API server with this one pod."""

    kwbase: str
    port: int
    server = "local"

    def list(self, *_where, **_how):
        ports = [{"name": "sql", "containerPort": self.port}]
        return [pod("kw-0", command=[self.kwbase, "start", "--insecure"], ports=ports)], "1"

    def get(self, *_what):
        return None

    def exec(self, _namespace, _pod, _container, command, timeout):
        done = subprocess.run(command, capture_output=True, timeout=timeout, check=False)
        return ExecResult(done.returncode, done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace"))

    def port_forward(self, *_where, **_how):
        return mock.MagicMock(error=None, __enter__=lambda _relay: ("127.0.0.1", self.port))

    def run_module(self, **options):
        """Return the result of kaiwudb_sql, with its warnings."""
        with (
            mock.patch.multiple(kaiwudb_sql, Client=lambda _options: self, read_connection_options=mock.DEFAULT),
            mock.patch("ansible.module_utils.basic.AnsibleModule.warn") as warn,
        ):
            result = run_in_process(kaiwudb_sql.MODULE, {"name": "kw", "namespace": "db", **options}, print)
        return result | {"warnings": [call.args[0] for call in warn.call_args_list]}

    def run_client(self, path, *flags):
        """Return the answers of `kwbase sql` to a file."""
        command = [self.kwbase, "sql", "--insecure", f"--host=127.0.0.1:{self.port}", "--format=html", *flags]
        streams = {"input": path.read_bytes(), "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        done = subprocess.run(command, timeout=120, check=False, **streams)
        output = done.stdout.decode(errors="replace").replace(BEFORE_TAG, "")
        output = re.sub(r"(?s)<table>(?:(?!<table>).)*\(error encountered after some results", "", output)
        answers = [parse_answer(match) for match in ANSWER.finditer(output)]
        return answers[:-1] if done.returncode else answers  # it repeats its last error

    def take_contents(self):
        """Return the columns and the rows of each table, and empty the node."""
        contents = {}
        with psycopg.connect(f"postgresql://root@127.0.0.1:{self.port}/system?sslmode=disable", autocommit=True) as db:
            db.prepare_threshold = None
            facts = "descriptor_id, column_name, column_type, nullable, default_expr"  # SHOW CREATE is much slower
            columns = db.execute(f'SELECT {facts} FROM "".kwdb_internal.table_columns').fetchall()
            for database in {row[0] for row in db.execute("SHOW DATABASES")} - {"system", "postgres"}:
                query = "SELECT table_id, schema_name, name FROM \"\".kwdb_internal.tables WHERE state = 'PUBLIC'"
                tables = db.execute(f"{query} AND database_name = %s", [database]).fetchall()
                contents[database] = len(tables)
                for number, schema, name in tables:
                    definition = [column[1:] for column in columns if column[0] == number]
                    result = db.execute(SQL("SELECT * FROM {}").format(Identifier(database, schema, name))).pgresult
                    rows = (
                        [result.get_value(row, at) for at in range(result.nfields)] for row in range(result.ntuples)
                    )
                    contents[database, schema, name] = (definition, sorted(rows, key=repr))
                if tables or database != "defaultdb":
                    db.execute(SQL("DROP DATABASE {} CASCADE").format(Identifier(database)))
            db.execute("CREATE DATABASE IF NOT EXISTS defaultdb")
        return contents


def parse_answer(match):
    if match["table"] is None:
        return match["tag"] or f"ERROR {match['state']}"
    rows = (re.findall(r"<t[hd]>(.*?)</t[hd]>", row) for row in match["table"].split("<tr>"))
    return [[html.unescape(cell.replace("<br/>", "\n")) for cell in row[1:]] for row in rows if row]


def is_same_value(printed, value, kind):
    """Return whether the client's text stands for a value of the module."""
    if value is None:
        return printed == "NULL"
    if kind.startswith("float") and not isinstance(value, list):
        return repr(float(printed)) == repr(float(value))
    if kind in ("bool", "jsonb"):
        return json.loads(printed) == value
    if kind == "bytea":
        data = base64.b64decode(value)
        return printed in (f"\\x{data.hex()}", data.decode(errors="replace"))
    if kind.startswith("timestamp"):
        return printed == value.replace("T", " ")
    return printed == ("{" + ",".join(map(str, value)) + "}" if isinstance(value, list) else str(value))


def is_same_answer(answer, entry):
    if not entry["columns"]:  # the client leaves out some numbers
        return answer in (
            re.sub(r"^INSERT 0 ", "INSERT ", entry["tag"] or ""),
            re.sub(r" \d+$", "", entry["tag"] or ""),
        )
    if isinstance(answer, str) or (len(answer) - 1, len(answer[0])) != (len(entry["rows"]), len(entry["columns"])):
        return False
    return all(
        re.fullmatch(rf"{re.escape(name)}(_\d+)?", column["name"])
        and all(
            is_same_value(cell, row[column["name"]], column["type"])
            for cell, row in zip(cells, entry["rows"], strict=True)
        )
        for column, (name, *cells) in zip(entry["columns"], zip(*answer, strict=True), strict=True)
    )


def list_differences(answers, result):
    """Return the client's answers that differ from the module's result, each with its counterpart."""
    if result.get("failed"):
        is_same = (result.get("statement"), f"ERROR {result.get('sqlstate')}") == (len(answers), answers[-1])
        return [] if is_same else [(answers[-1], result["msg"])]
    pairs = zip_longest(answers, ({"rows": result["rows"]} | entry for entry in result["results"]))
    return [(answer, entry) for answer, entry in pairs if not (answer and entry and is_same_answer(answer, entry))]
