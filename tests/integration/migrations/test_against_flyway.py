# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The real Flyway and migrate run the same files in the same order, and refuse the same.

Each history changes a generated folder several times. After each change Flyway runs on PostgreSQL, and migrate on the
database under test. In half of them, migrate joins later with a copy of Flyway's table.

    KAIWUDB_HISTORIES=300 KAIWUDB_SEED=2 pytest -s tests/integration/migrations/test_against_flyway.py

KAIWUDB_FLYWAY_FOLDERS names further folders, separated by colons. Their order is compared without running them.
"""

import os
import random
import re
from collections import Counter
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations import files, plan

from tests.integration.migrations.real_flyway import start_flyway
from tests.support.sql.migrations import FLYWAY_COLUMNS, migrate

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("migrations"),
    pytest.mark.part("migrations"),
    pytest.mark.needs("real", "javac", "mvn", "postgres"),
]

SEED = os.environ.get("KAIWUDB_SEED", "1")
HISTORIES = int(os.environ.get("KAIWUDB_HISTORIES", "60"))
FOLDERS = list(filter(None, os.environ.get("KAIWUDB_FLYWAY_FOLDERS", "").split(":")))
LOG = "CREATE TABLE IF NOT EXISTS ran (n SERIAL PRIMARY KEY, what TEXT)"
DESCRIPTIONS = ("", "__", "__a", "__B", "__a_b", "__a b", "__a-b", "__10", "__9", "__表", "___x", "__a__1.0")
OTHER_NAMES = ("U1__undo.sql", "notes.sql", "V7__a.sql.txt", "V8__a.java", "R1__a.sql", "r__a.sql", ".old/V1__a.sql")
# Our reason for each of Flyway's errors.
REASONS = {
    "Found more than one": "invalid_option",
    "Detected failed": "migration_incomplete",
    "checksum mismatch": "migration_changed",
    "resolved migration not applied": "migration_changed",
    "division by zero": "value",
}
# The manual's differences in which only Flyway refuses: our warning, and the settings with which Flyway goes on.
TOLERATED = {
    "not resolved locally": ("which the folder lacks", {"ignoreMigrationPatterns": "*:missing,*:future"}),
    "non-empty schema": ("beside the existing", {"baselineOnMigrate": "true", "baselineVersion": "0"}),
}


@pytest.fixture(scope="module")
def flyway(tmp_path_factory):
    with start_flyway(tmp_path_factory.mktemp("flyway")) as started:
        yield started


@pytest.fixture(scope="module")
def counts():
    counted = Counter()
    yield counted
    print("", *(f"{count:6}  {what}" for what, count in sorted(counted.items())), sep="\n")


class Project:
    """A folder that changes by chance. Each file notes in the table `ran` that it has run."""

    def __init__(self, folder, chance):
        self.folder, self.chance = folder, chance
        self.highest = 0
        self.placeholders = {"Owner": "ann"}
        self.add_version()

    def change(self):
        weights = {
            self.add_version: 8, self.add_repeatable: 4, self.add_baseline: 2, self.add_other_file: 2, self.edit: 2,
            self.add_earlier_version: 1, self.remove: 1, self.move: 1, self.change_line_ends: 2, self.change_value: 2,
        }  # fmt: skip
        for change in self.chance.choices(list(weights), list(weights.values()), k=self.chance.randint(1, 4)):
            change()

    def write(self, name):
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        mark = self.chance.choice(["", "", "\ufeff"])
        failure = "SELECT 1 / 0;" * (self.chance.random() < 0.03)
        value = self.chance.choice(["", "${owner}", "${OWNER}", "${flyway:filename}"])
        path.write_text(f"{mark}{failure}{LOG};\nINSERT INTO ran (what) VALUES ('{name} {value}');\n", "utf-8")

    def add(self, prefix):
        pick = self.chance.choice
        self.write(pick(["", "", "sub/"]) + prefix + pick(DESCRIPTIONS) + pick([".sql", ".sql", ".SQL", ".Sql"]))

    def spell(self, number):
        return self.chance.choice(["{}", "{}", "00{}", "{}.0", "{}_1", "{}.10", "{}.2.0"]).format(number)

    def list_files(self):
        return sorted(
            path for path in self.folder.rglob("[VBR]*.*") if str(path.relative_to(self.folder)) not in OTHER_NAMES
        )

    def has_three_files_of_a_version(self):
        versions = Counter(files.parse_version(path.name.partition("__")[0]) for path in self.list_files())
        return any(count > 2 for version, count in versions.items() if version)

    def add_version(self):
        self.highest += self.chance.choice([1, 1, 4])
        self.add(f"V{self.spell(self.highest)}")

    def add_earlier_version(self):
        self.add(f"V{self.spell(self.chance.randint(1, self.highest))}")

    def add_baseline(self):
        self.add(f"B{self.spell(self.chance.randint(1, self.highest + 1))}")

    def add_repeatable(self):
        self.add("R")

    def add_other_file(self):
        self.write(self.chance.choice(OTHER_NAMES))

    def edit(self):
        path = self.chance.choice(self.list_files())
        path.write_bytes(path.read_bytes().replace(b"SELECT 1 / 0;", b"") + b"-- edited\n")

    def change_line_ends(self):
        path = self.chance.choice(self.list_files())
        path.write_bytes(re.sub(rb"\r?\n", b"\r\n", path.read_bytes()))

    def change_value(self):
        self.placeholders["Owner"] += "e"

    def move(self):
        path = self.chance.choice(self.list_files())
        path.rename(self.folder / path.name)

    def remove(self):
        self.chance.choice(self.list_files()).unlink()
        self.add_version()


def copy_tables(flyway, node, database):
    tables = {"ran": LOG, "flyway_schema_history": f"CREATE TABLE flyway_schema_history ({FLYWAY_COLUMNS})"}
    with node.session(0) as session:
        session.run_internal_sql(f"CREATE DATABASE {database}")
        session.run_internal_sql(f"USE {database}")
        for table, create in tables.items():
            if (rows := flyway.read_table(table)) is not None:
                session.run_internal_sql(create)
                for row in rows:
                    session.run_internal_sql(f"INSERT INTO {table} VALUES ({', '.join(['%s'] * len(row))})", row)


def read_log(node, database):
    has_log = any(row["table_name"] == "ran" for row in node.run(f"SHOW TABLES FROM {database}"))
    return [row["what"] for row in node.run(f"SELECT what FROM {database}.ran ORDER BY n")] if has_log else []


@pytest.mark.parametrize("number", range(HISTORIES))
def test_generated_history(flyway, node, counts, tmp_path, number):
    chance = random.Random(f"{SEED}/{number}")
    project, database = Project(tmp_path, chance), f"history{number}"
    baseline = chance.choice(["", "", "1", "2.1"])
    settings = {"baselineOnMigrate": "true", "baselineVersion": baseline} if baseline else {}

    def run_flyway(command="migrate", **more):
        return flyway.run(command, tmp_path, project.placeholders, **settings | more)["error"]

    flyway.clear()
    if chance.random() < (0.5 if baseline else 0.1):
        flyway.database.execute(LOG)
    for _run in range(chance.choice([0, 0, 1, 3])):
        project.change()
        if run_flyway(outOfOrder="true", executeInTransaction="false") and chance.random() < 0.7:
            run_flyway("repair")
    rows = flyway.read_table("flyway_schema_history") or []
    if [kind for _rank, version, _description, kind, *_rest in rows if version] == ["SQL_BASELINE", "DELETE"]:
        pytest.skip("Flyway has forgotten its baseline file, which the manual lists as a difference")
    counts["histories that Flyway began" if rows else "new histories"] += 1
    if rows:
        baseline = ""  # it is in the history, or came too late
    copy_tables(flyway, node, database)
    for _run in range(4):
        project.change()
        try:
            ours = migrate(node, tmp_path, database, baseline=baseline, placeholders=project.placeholders)
        except TaskError as failure:
            ours = failure.result()
        error = run_flyway()
        story = f"{[path.name for path in project.list_files()]}\n{ours}\n{error}\n{flyway.read_table('flyway_schema_history')}"
        counts["runs"] += 1
        for words, (warning, tolerance) in TOLERATED.items():
            if words in error:
                counts[f"runs with a warning for Flyway's error '{words}'"] += 1
                assert "reason" in ours or warning in str(ours["warnings"]), story
                error = run_flyway(**tolerance)
        reasons = {reason for words, reason in REASONS.items() if words in error} if error else {None}
        if project.has_three_files_of_a_version():  # Flyway may overlook a duplicate beside a baseline file
            assert ours.get("reason") == "invalid_option", story
            break
        assert ours.get("reason") in reasons, story
        assert read_log(node, database) == [what for _n, what in flyway.read_table("ran") or ()], story
        counts[f"runs with the same files and the outcome {ours.get('reason', 'success')}"] += 1
        counts["files applied"] += len(ours.get("applied", ()))
        if ours.get("reason") not in (None, "value"):
            break
    node.run(f"DROP DATABASE {database} CASCADE")


def test_order_of_whole_folders(flyway, counts, tmp_path):
    for name in ("V1.sql", "B2.sql", "V2.sql", "V10.sql", "V9_1.sql", "R__\U0001f600.sql", "R__\uff21.sql"):
        (tmp_path / name).touch()
    flyway.clear()
    for folder in (tmp_path, *map(Path, FOLDERS)):
        theirs = flyway.run("info", folder, {}, placeholderReplacement="false")
        ours = plan.list_pending(files.read_folder(str(folder)).migrations, [], "")
        assert theirs == {"pending": [str(migration.path.relative_to(folder)) for migration in ours], "error": ""}
        counts[f"files in the same order in {folder.name}"] = len(ours)
