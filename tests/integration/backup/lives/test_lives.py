# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whatever has happened to a schema, it comes back from a backup, or the backup has said what does not.

KAIWUDB_LIVES sets the number of generated lives, KAIWUDB_MOVES their length, and KAIWUDB_SEED chooses others.
KAIWUDB_SHRINK=1 simplifies a failing life, which takes some minutes.
"""

import os

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import restore, restore_plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from hypothesis import HealthCheck, Phase, given, note, seed, settings
from hypothesis import strategies as st

from tests.integration.backup.conftest import start_cluster
from tests.integration.backup.lives.forms import FORMS
from tests.integration.backup.lives.life import BEFORE, DURING, Life, Move

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("restores", "backups"), pytest.mark.part("backups-lives")]
LENGTH = int(os.environ.get("KAIWUDB_MOVES", "50"))
MOVES = st.builds(
    Move, st.sampled_from(FORMS), st.integers(0, 999), st.sampled_from(("",) * 2 * LENGTH + (BEFORE, DURING))
)
FOUND = {
    "later primary key": ["ALTER TABLE notes ADD PRIMARY KEY (k)"],
    "comment of a replaced index": [
        """COMMENT ON INDEX notes@"primary" IS 'orphaned'""",
        "ALTER TABLE notes ADD PRIMARY KEY (k)",
        # The old index goes in the background. Until then, the database shows its comment on the new one.
        "SHOW JOBS WHEN COMPLETE SELECT job_id FROM [SHOW JOBS] WHERE job_type = 'SCHEMA CHANGE'",
    ],
    "partition with a quote": [
        """CREATE TABLE parts ("a""b (c)" INT4 PRIMARY KEY)""",
        """ALTER TABLE parts PARTITION BY RANGE ("a""b (c)") (PARTITION "x""y" VALUES FROM (0) TO (3))""",
    ],
    "later defaults": [
        "ALTER TABLE items ADD COLUMN created TIMESTAMPTZ DEFAULT now()",
        "ALTER TABLE items ADD COLUMN seen TIMESTAMP(0) DEFAULT now()",
        "ALTER TABLE items ADD COLUMN price DECIMAL(8,2) DEFAULT 1.235",
    ],
    "renamed row number": ["ALTER TABLE log RENAME COLUMN rowid TO number"],
    "empty schema": ["CREATE SCHEMA empty"],
    "materialized view": [
        "CREATE MATERIALIZED VIEW keys AS SELECT k FROM notes",
        "CREATE INDEX by_k ON keys (k)",
        "DELETE FROM notes WHERE k = 3",
    ],
    "owner of a sequence": ["ALTER SEQUENCE numbers OWNED BY items.title"],
    "sequence dropped with its owner": [
        "ALTER SEQUENCE numbers OWNED BY side.orders.n",
        "CREATE TABLE t (k INT4 PRIMARY KEY, n INT8 DEFAULT nextval('shop.public.numbers'))",
        "DROP SCHEMA side CASCADE",
    ],
    "sequence of schema public": ["ALTER TABLE side.orders ALTER COLUMN n SET DEFAULT nextval('numbers')"],
    "sequence with a later start": ["ALTER SEQUENCE numbers INCREMENT 10 START 50"],
    "start of a sequence with an owner": ["CREATE SEQUENCE owned START 50 OWNED BY items.n"],
    "empty zone": [f"ALTER TABLE plant.meters PARTITION BY HASHPOINT (PARTITION {name} VALUES IN [1])" for name in "ab"],
    "sequence with an apostrophe": [
        """CREATE SEQUENCE "it's 温" """,
        """ALTER TABLE log ALTER COLUMN n SET DEFAULT nextval('"it''s 温"')""",
    ],
    "virtual sequence": ["CREATE SEQUENCE ids VIRTUAL"],
    "parent in another schema": [
        "CREATE TABLE child (k INT4 PRIMARY KEY) INTERLEAVE IN PARENT side.orders (k)",
        "CREATE INDEX near ON notes (k) INTERLEAVE IN PARENT side.orders (k)",
    ],
    "reference to a schema of another database": ["CREATE DATABASE far", "CREATE TABLE far.t (k INT4 PRIMARY KEY REFERENCES shop.side.orders)"],
    "shards of a dropped or renamed index": [
        "CREATE INDEX spread ON items (n) USING HASH WITH BUCKET_COUNT = 4",
        "CREATE TABLE copy LIKE items",
        "DROP INDEX copy@spread CASCADE",
        "ALTER TABLE items RENAME COLUMN n TO number",
    ],
    "broken schedule": ["CREATE SCHEDULE s FOR SQL 'DELETE FROM shop.notes WHERE n = 9' RECURRING '@yearly'", "ALTER TABLE notes DROP COLUMN n"],
    "schedule of a dropped database": ["CREATE SCHEDULE s FOR SQL 'DELETE FROM shop.log' RECURRING '@yearly'", "DROP DATABASE shop CASCADE"],
    "violated foreign key": ["INSERT INTO side.orders VALUES (9, 1)", "ALTER TABLE side.orders ADD FOREIGN KEY (k) REFERENCES items NOT VALID"],
    "parent of another type": [
        "CREATE TABLE child (k INT4 PRIMARY KEY) INTERLEAVE IN PARENT side.orders (k)",
        "CREATE INDEX near ON items (k) INTERLEAVE IN PARENT side.orders (k)",
        "ALTER TABLE side.orders ALTER COLUMN k TYPE INT8",
    ],
    "deleted row that stays in an index": [
        "ALTER TABLE side.orders ADD FOREIGN KEY (n) REFERENCES side.orders (k) ON DELETE SET NULL",
        "DELETE FROM side.orders WHERE k = 3",
    ],
    "copy of hash-sharded indexes": [
        "CREATE TABLE t (k INT4 PRIMARY KEY USING HASH WITH BUCKET_COUNT = 4, n INT4, INDEX (n DESC) USING HASH WITH BUCKET_COUNT = 8)",
        "CREATE TABLE copy LIKE t",
    ],
    "procedure of a dropped schema": [
        "CREATE PROCEDURE shop.side.gone() BEGIN SELECT 1; END",
        "CREATE PROCEDURE kept() BEGIN SELECT 2; END",
        "GRANT EXECUTE ON PROCEDURE kept TO app",
        "COMMENT ON PROCEDURE kept IS 'two'",
        "DROP SCHEMA side CASCADE",
    ],
    "newer parent": ["CREATE TABLE parent (k INT4 PRIMARY KEY)", "ALTER TABLE notes ALTER PRIMARY KEY USING COLUMNS (k) INTERLEAVE IN PARENT parent (k)"],
    "its own parent": ["ALTER TABLE items ALTER PRIMARY KEY USING COLUMNS (k, n) INTERLEAVE IN PARENT items (k)"],
    "name of a sequence in schema public": ["CREATE SEQUENCE orders"],
    "no column": ["CREATE TABLE t (k INT4)", "ALTER TABLE t DROP COLUMN k"],
    "computed column with a default": ["ALTER TABLE items ADD COLUMN m INT4 AS (k * 2) STORED", "ALTER TABLE items ALTER COLUMN m SET DEFAULT 5"],
    "index that stores a later key": ["CREATE INDEX i ON notes (n) STORING (k)", "ALTER TABLE notes ADD PRIMARY KEY (k)"],
    "index that stores a dropped column": [
        "CREATE TABLE t (k INT4 PRIMARY KEY, n JSONB, title STRING, m INT4, INVERTED INDEX (n), INDEX (title) STORING (n), UNIQUE (m))",
        "ALTER TABLE t DROP COLUMN n",
    ],
    "impossible action": [
        "CREATE TABLE t (k INT4 PRIMARY KEY, n INT4 REFERENCES items ON DELETE SET NULL ON UPDATE SET DEFAULT)",
        "ALTER TABLE t ALTER COLUMN n SET NOT NULL",
    ],
    "default of another type": ["ALTER TABLE log ALTER COLUMN what SET DEFAULT '5'::STRING", "ALTER TABLE log ALTER COLUMN what TYPE BYTES"],
    "computed from another type": ["ALTER TABLE log ADD COLUMN copy STRING AS (what::STRING) STORED", "ALTER TABLE log ALTER COLUMN what TYPE BYTES"],
    "computed from a default": [
        "ALTER TABLE notes ADD COLUMN d DECIMAL(8,2) DEFAULT 3",
        "ALTER TABLE notes ADD COLUMN copy STRING AS (d::STRING) STORED",
        Move("CREATE SCHEMA later", when=BEFORE),
    ],
    "foreign key of another type": [
        "CREATE TABLE parent (k STRING PRIMARY KEY)",
        "CREATE TABLE child (k STRING REFERENCES parent)",
        "ALTER TABLE child ALTER COLUMN k TYPE BYTES",
    ],
    "dropped function": [
        "CREATE FUNCTION twice(x INT8) RETURNS INT8 LANGUAGE LUA BEGIN 'function twice(x) return 2 * x end' END",
        "ALTER TABLE log ALTER COLUMN n SET DEFAULT twice(1)",
        "CREATE VIEW doubled AS SELECT twice(n) AS n FROM log",
        "CREATE PROCEDURE p() BEGIN SELECT twice(n) FROM log; END",
        "DROP FUNCTION twice",
    ],
    "trigger with a renamed table": [
        "CREATE TRIGGER t AFTER INSERT ON items FOR EACH ROW BEGIN INSERT INTO notes VALUES (NEW.k); END",
        "ALTER TABLE notes RENAME TO remarks",
    ],
    "partitions and a hash-sharded index": [
        "ALTER TABLE items PARTITION BY LIST (k) (PARTITION one VALUES IN (1))",
        "CREATE INDEX spread ON items (n) USING HASH WITH BUCKET_COUNT = 4",
    ],
    "privilege in a schema": ["GRANT SELECT ON TABLE side.orders TO app", "GRANT ALL ON SCHEMA side TO app"],
    "role that can log in": ["CREATE ROLE report", "ALTER ROLE report WITH LOGIN"],
    "audit with quotes": ['CREATE AUDIT "Logins" ON TABLE log FOR SELECT TO app'],
    "renamed audit": ["CREATE AUDIT a ON DATABASE FOR CREATE TO root", "ALTER AUDIT a ENABLE", 'ALTER AUDIT a RENAME TO "a,b (c)"'],
    "view of a renamed database": ["CREATE VIEW last AS SELECT last_value FROM numbers", "DROP VIEW titles", "ALTER DATABASE shop RENAME TO store"],
    "series dropped during a backup": [Move("DROP TABLE plant.meters", when=DURING)],
    "series altered during a backup": [Move("ALTER TABLE plant.meters RENAME COLUMN title TO label", when=DURING)],
}  # fmt: skip


@pytest.fixture(scope="module")
def product(kwbase, tmp_path_factory):
    for side in start_cluster(kwbase, tmp_path_factory.mktemp("probe"), 1):
        side.require_product("ALTER of these objects")
    return kwbase


@pytest.mark.parametrize("case", FOUND)
def test_found_history_comes_back(product, tmp_path, case):
    life = Life(product, tmp_path)
    moves = [move if isinstance(move, Move) else Move(move) for move in FOUND[case]]
    assert life.find_unannounced_differences(moves) == {}
    assert len(life.history) == len(moves)


@pytest.mark.parametrize(
    "moves",
    [
        ["ALTER TABLE log ADD CHECK (lower(what) != 'x')", "ALTER TABLE log ALTER COLUMN what TYPE BYTES"],
        ["CREATE INDEX ON log (n) USING HASH WITH BUCKET_COUNT = 4", "ALTER TABLE log DROP COLUMN n CASCADE"],
    ],
    ids=["check", "shard"],
)
def test_unreadable_table_fails_the_backup_which_has_all_others(product, tmp_path, moves):
    life = Life(product, tmp_path)
    with pytest.raises(TaskError, match=r"has everything but table shop\.log"):
        life.find_unannounced_differences(map(Move, moves))
    [backup] = backup_files.list_backups(life.place).backups
    assert backup.finished
    assert (backup.tables, backup.rows) == (4, 12)


def test_table_in_a_schema_with_a_comma_is_announced_and_comes_back_in_another_schema(product, tmp_path):
    moves = ['CREATE SCHEMA "a,b"', 'CREATE TABLE shop."a,b".t (k) AS VALUES (7)']
    life = Life(product, tmp_path)
    with pytest.raises(TaskError, match=r"shop\.a,b\.t cannot be created"):
        life.find_unannounced_differences(map(Move, moves))
    backup = backup_files.read_backup(life.place, backup_files.list_backups(life.place).backups[0].folder)
    assert "with the option tables" in backup.catalogue.left_out["shop.a,b.t"]
    with life.start_cluster("other") as (side, database):
        plan = restore_plan.plan_restore(backup, None, {"shop.a,b.t": "defaultdb.public.t"}, ())
        restore.restore_backup(side.session, life.place, plan, 1, print)
        assert database.run("SELECT 1 FROM defaultdb.t WHERE k = 7")


@seed(int(os.environ.get("KAIWUDB_SEED", "1")))
@settings(
    max_examples=int(os.environ.get("KAIWUDB_LIVES", "15")),
    deadline=None,
    database=None,
    phases=[Phase.generate, *([Phase.shrink] if os.environ.get("KAIWUDB_SHRINK") else [])],
    suppress_health_check=list(HealthCheck),
)
@given(moves=st.lists(MOVES, min_size=2 * LENGTH, max_size=2 * LENGTH, unique=True))  # the database refuses a third
def test_generated_life_comes_back(product, tmp_path_factory, moves):
    life = Life(product, tmp_path_factory.mktemp("life"))
    try:
        assert life.find_unannounced_differences(moves, LENGTH) == {}
    finally:
        note("\n".join(life.history))
