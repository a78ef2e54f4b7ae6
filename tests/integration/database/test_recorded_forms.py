# SPDX-License-Identifier: GPL-3.0-or-later
"""Each form of statement and command in the source has a recording. See recordings/README.md."""

import ast
import re

import pytest

from tests import REPO
from tests.integration.database.sql_recordings import RECORDINGS, TRANSACTIONS, read_cases

pytestmark = [pytest.mark.subjects("simulator", "sql"), pytest.mark.part("conformance")]

SOURCE = REPO / "plugins" / "module_utils"
# A text that begins with a command, or with values and a keyword. Prose goes on in lower case after ALTER or COPY.
STATEMENT = re.compile(
    r"(SELECT|INSERT|UPSERT|UPDATE|DELETE|TRUNCATE|SHOW|SET|RESET|USE|GRANT|REVOKE|CALL|EXPLAIN|PREPARE|SAVEPOINT) "
    r"|(CREATE|ALTER|DROP|COMMENT|BEGIN|CANCEL|PAUSE|RESUME|IMPORT|EXPORT|REFRESH|COPY) [A-Z{]"
    r"|WITH \S+ AS |({} )+(ADD|ALTER|DROP|RENAME|SET|ON|LIMIT) "
)


def iterate_texts(node):
    """Yield the strings of Python code, except docstrings, with {} for each value that is put into them."""
    if isinstance(node, ast.JoinedStr):
        yield "".join(part.value if isinstance(part, ast.Constant) else "{}" for part in node.values)
    elif isinstance(node, ast.Constant):
        yield re.sub(r"{\w+}", "{}", str(node.value))
    elif not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)):
        for child in ast.iter_child_nodes(node):
            yield from iterate_texts(child)


def read_texts(*paths):
    texts = (text for path in paths for text in iterate_texts(ast.parse(path.read_bytes())))
    return {" ".join(text.replace('\\"', '"').split()) for text in texts}


def list_missing(forms, recorded):
    assert forms
    lines = "\n".join(recorded)
    return sorted(
        form for form in forms if not re.search(".*".join(map(re.escape, form.strip("{}").split("{}"))), lines)
    )


def test_each_form_of_statement_is_recorded():
    forms = {
        text for text in read_texts(*SOURCE.rglob("*.py")) if STATEMENT.match(text) and "(?" not in text
    }  # no patterns
    recorded = [case.statement for path in RECORDINGS.glob("*.txt") for case in read_cases(path)]
    assert list_missing(forms, recorded + [begin for begin, _end in TRANSACTIONS.values()]) == []


def test_each_subcommand_and_flag_is_recorded():
    path = SOURCE / "_engine" / "engine.py"
    flags = {text.partition("=")[0] for text in read_texts(path) if text.startswith("--")}
    calls = re.findall(r'(?:[( ]\[|subcommand\()("[a-z]+"(?:, "[a-z]+")*)', path.read_text(encoding="utf-8"))
    subcommands = {" ".join(re.findall("[a-z]+", words)) for words in calls} - {"timeout"}
    recorded = [path.read_text(encoding="utf-8").partition("\n")[0] for path in RECORDINGS.glob("commands/*.txt")]
    assert list_missing(flags | subcommands, recorded) == []
