# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The collection splits SQL scripts into statements at the same places as the engine's scanner.

The scripts are random.
"""

import json
import random
import re
import subprocess

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import split_statements
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.tokens import tokenize

from tests import REPO

pytestmark = [pytest.mark.subjects("sql"), pytest.mark.needs("go")]

# Complete tokens, and some that have no end.
PARTS = (
    *("select", "a.b", "1.5", ".5", "$1", "(", ")", ",", "::INT", "->>", "/", "-", "*"),
    *("表", "x$y", "_", "E", "b", "x", "\\"),
    *("create", "procedure", "trigger", "begin", "end", "case", "endhandler", "End", "BEGIN"),
    *("'it''s;'", "''", "'a\n;'", r"e'\';'", r"E'\\'", r"b'\x00;'", r"'\'", '"a;""b"', "$$;'$$", "$t$ $$ ; $t$"),
    *("$$", "'", '"', "$t$"),
    *("/* ; /* ' */ */", "/*", "*/", "-- ;'\n", "--", ";", ";", ";", "\n", " ", "\t", "\r\n", "\f"),
)


def generate_scripts(seed, count):
    draw = random.Random(seed)
    return [draw.choice(("", " ", "\n")).join(draw.choices(PARTS, k=draw.randrange(1, 30))) for _n in range(count)]


@pytest.mark.parametrize(("seed", "count"), [(1, 5_000), pytest.param(2, 200_000, marks=pytest.mark.thorough)])
def test_sql_scripts_are_split_into_the_same_statements_as_by_the_database(seed, count):
    given = generate_scripts(seed, count)
    done = subprocess.run(
        ["go", "run", "./statements"], cwd=REPO / "tests/lab/engine", input=json.dumps(given), capture_output=True, text=True, check=True,
    )  # fmt: skip
    judged = 0
    for script, wanted in zip(given, json.loads(done.stdout), strict=True):
        if wanted is None:  # the scanner also refuses other errors, such as a number that is followed by letters
            continue
        judged += 1
        found, place = split_statements(script), 0
        assert [item.text for item in found] == wanted, repr(script)
        for item in found:
            # Skip the same text in an earlier comment.
            ends = {}
            for each in re.compile(f"(?={re.escape(item.text)})").finditer(script, place):
                ends.setdefault(script.count("\n", 0, each.start()) + 1, each.start() + len(item.text))
            assert item.line in ends, repr(script)
            place = ends[item.line]
        assert "".join(script[piece.start : piece.end] for piece in tokenize(script)) == script
    assert judged > count / 10
