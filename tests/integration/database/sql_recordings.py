# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads, repeats and writes the recordings of SQL. recordings/README.md explains their format."""

import os
import re
import subprocess
import textwrap
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

import psycopg
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import READ_ONLY_SETTING

from tests.lab.runner import database

RECORDINGS = Path(__file__).with_name("recordings")
IS_REAL = bool(os.environ.get("KAIWUDB_KWBASE")) or database.is_real()
IS_RECORDING = IS_REAL and bool(os.environ.get("KAIWUDB_RECORD"))
NOT_SIMULATED = "unimplemented in this stand-in"
MODES = ("parsed", "read-only", "frozen", "past", "rolled-back", "guest", "app", "committed", "exec", "alone")
TRANSACTIONS = {
    "read-only": ("BEGIN READ ONLY", "ROLLBACK"),
    "past": ("BEGIN AS OF SYSTEM TIME '-1us'", "ROLLBACK"),
    "rolled-back": ("BEGIN", "ROLLBACK"),
    "committed": ("BEGIN", "COMMIT"),
}


@dataclass
class Case:
    """A paragraph of a recording."""

    head: str  # the comments and the lines with a prompt
    prompts: dict[str, str]
    answers: dict[str, str]  # by mode; a star behind the mode means that it is not simulated

    @property
    def statement(self):
        return self.prompts.get("sql") or self.prompts.get("columns", "")

    def format(self):
        modes_by_answer = {}
        for mode, answer in self.answers.items():
            modes_by_answer.setdefault(answer, []).append(mode)
        lines = [f"{' '.join(modes)}: {textwrap.indent(text, '  ')[2:]}\n" for text, modes in modes_by_answer.items()]
        return self.head + "".join(lines)


def read_cases(path):
    cases = []
    for paragraph in path.read_text(encoding="utf-8").strip().split("\n\n"):
        head, rest = re.fullmatch(r"((?:(?:#|\w+> ).*\n)*)((?s:.*))", f"{paragraph}\n").groups()
        answers = {}
        for line in re.findall(r"\S.*(?:\n  .*)*", rest):
            modes, _colon, answer = line.partition(":")
            answers |= dict.fromkeys(modes.split(), answer[1:].replace("\n  ", "\n"))
        case = Case(head, dict(re.findall(r"(?m)^(\w+)> (.*)", head)), {})
        if case.statement:
            modes = sorted(answers or MODES, key=lambda mode: MODES.index(mode.rstrip("*")))
            case.answers = {mode: answers.get(mode, "") for mode in modes}
        cases.append(case)
    return cases


def format_result(result):
    """Return the columns and rows of a result of libpq in the server's notation, or else its command tag."""
    columns = range(result.nfields)
    rows = [[result.fname(column) for column in columns] or [result.command_status]]
    rows += [[result.get_value(row, column) for column in columns] for row in range(result.ntuples)]
    lines = [" | ".join("NULL" if value is None else value.decode() or "''" for value in row) for row in rows]
    return "\n".join(line.replace("\n", r"\n").replace("\t", r"\t").rstrip() for line in lines)


def send(connection, statement, arguments=None):
    """Return the results of a text that have columns, or else its last command tag, or its error."""
    try:
        cursor = connection.execute(statement, arguments)
    except psycopg.Error as error:
        if connection.broken:
            return "the server closes the connection"
        parts = (error.sqlstate, error.diag.message_primary, error.diag.message_detail, error.diag.message_hint)
        return " ".join(["ERROR", *filter(None, parts)]).replace("\n", r"\n")
    results = [cursor.pgresult]
    while cursor.nextset():
        results.append(cursor.pgresult)
    return "\n".join(map(format_result, [result for result in results if result.nfields] or results[-1:]))


@dataclass
class Player:
    """Sends the cases of one recording to a node."""

    command: list[str]  # kwbase sql, with the flags for this node
    logins: dict[str, str]  # connection strings by user
    watched: list[str] = field(default_factory=list)  # queries

    def connect(self, user="root"):
        return psycopg.connect(self.logins[user], autocommit=True, prepare_threshold=None)

    def play(self, case):
        """Return the answers to a case by mode, each with the rows that have come and gone."""
        if "watch" in case.prompts:
            self.watched = case.prompts["watch"].split("; ")
        answers = {}
        needs_preparation = "given" in case.prompts
        with self.connect() as observer:
            for mode in case.answers:
                if needs_preparation and mode.rstrip("*") != "parsed":
                    prepared = [send(observer, text) for text in case.prompts["given"].split("; ")]
                    if refusals := [answer for answer in prepared if NOT_SIMULATED in answer]:
                        answers[mode] = refusals[0]
                        continue
                    needs_preparation = False
                before = self.read_watched_rows(observer)
                answer = self.ask(case, mode.rstrip("*"))
                after = self.read_watched_rows(observer)
                if "columns" in case.prompts and not answer.startswith("ERROR"):
                    answer = re.sub(r"(?s)\n.*", " ...", answer)
                changes = [f"- {row}" for row in before - after] + [f"+ {row}" for row in after - before]
                answers[mode] = "\n".join([answer, *changes])
                needs_preparation |= bool(changes) and "given" in case.prompts
        return answers

    def read_watched_rows(self, observer):
        return Counter(row for query in self.watched for row in sorted(send(observer, query).splitlines()[1:]))

    def ask(self, case, mode):
        if mode == "exec":
            command = [*self.command, f"--execute={case.statement}"]
            done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
            output = done.stderr if done.returncode else done.stdout
            return "\n".join(line.rstrip() for line in output.splitlines() if line.strip())
        arguments = case.prompts["with"].split(", ") if "with" in case.prompts else None
        with self.connect(mode if mode in self.logins else "root") as connection:
            if mode == "parsed":
                cursor = psycopg.ClientCursor(connection)
                answer = send(connection, cursor.mogrify("SHOW SYNTAX %s", [cursor.mogrify(case.statement, arguments)]))
                return "ok" if "\nsql | " in answer else answer
            if mode == "frozen":
                with self.connect() as other:
                    other.execute(f"SET CLUSTER SETTING {READ_ONLY_SETTING} = true")
                    answer = send(connection, case.statement, arguments)
                    other.execute(f"SET CLUSTER SETTING {READ_ONLY_SETTING} = false")
                return answer
            if mode not in TRANSACTIONS:
                return send(connection, case.statement, arguments)
            begin, end = TRANSACTIONS[mode]
            connection.execute(begin)
            answer = send(connection, case.statement, arguments)
            ending = send(connection, end)
            return f"{answer}\n{end}: {ending}" if ending.startswith("ERROR") else answer
