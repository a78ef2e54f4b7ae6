# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Changes of table names in SQL text."""

import random

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.table_names import list_table_names, rename_tables


def rename_shop_to_old(name):
    return ("old", *name[1:]) if len(name) > 1 and name[0] == "shop" else name


@pytest.mark.parametrize(
    "text",
    [
        "CREATE VIEW v (id) AS SELECT id FROM {}.public.items",
        "CREATE VIEW v AS SELECT a.id FROM {}.public.items AS a, {}.public.parts AS shop WHERE shop.id = a.id",
        "CREATE VIEW v AS SELECT {}.public.items.id FROM ({}.public.items JOIN x.public.y ON shop.a = shop.b)",
        "CREATE VIEW v AS SELECT {}.items.* FROM {}.items",
        "CREATE VIEW v AS SELECT extract(day FROM shop.at), a IS DISTINCT FROM shop.b FROM {}.public.items AS shop",
        "CREATE VIEW v AS SELECT (SELECT max(id) FROM {}.public.parts), 'shop.public.items' FROM {}.public.items",
        "CREATE TABLE t (id INT8 DEFAULT nextval('{}.public.s':::STRING), host STRING DEFAULT 'shop.example.com':::STRING)",
        "CREATE TABLE t (host STRING, CONSTRAINT own CHECK (host != 'shop.public.x':::STRING))",
        "ALTER TABLE a ADD CONSTRAINT b FOREIGN KEY (shop) REFERENCES {}.public.items (id) ON DELETE CASCADE ON UPDATE SET NULL",
        "COMMENT ON TABLE t IS 'from shop.public.items'; -- shop.public.x\nSELECT 1 /* shop.public.x */",
        "COMMENT ON COLUMN {}.public.t.shop IS e'it\\'s shop.public.x'",
        "CREATE INDEX i ON {}.t (shop) INTERLEAVE IN PARENT {}.u (shop)",
        "CREATE PROCEDURE p (a INT8) BEGIN INSERT INTO {}.log VALUES (a, 'shop.log'); UPDATE {}.items SET n = 1; DELETE FROM {}.items; END",
        "CREATE PROCEDURE p () $$BEGIN SELECT 'shop.a' FROM {}.items; END$$",
        "CREATE TRIGGER t AFTER UPDATE ON {}.items FOR EACH ROW BEGIN INSERT INTO {}.log VALUES (NEW.id, $$shop.log.x$$); END",
        "SELECT $$BEGIN shop.public.x$$ FROM {}.items FOR UPDATE",
        "SELECT a, b, c, trigger, $$BEGIN shop.public.x$$, lower('shop.x') FROM {}.items",
        "CREATE TRIGGER t AFTER INSERT ON {}.a BEGIN SELECT 1 FROM b JOIN c ON shop.id = 1; END",
        "SELECT 1) FROM {}.items, x.",
    ],
)
def test_names_of_tables_change_but_strings_and_comments_stay(text):
    assert rename_tables(text.replace("{}", "shop"), rename_shop_to_old) == text.replace("{}", '"old"')


def test_renaming_of_tables_in_sql_text_compares_unquoted_names_in_lower_case():
    renamed = rename_tables('SELECT 1 FROM SHOP.a, "SHOP".a, "shop".a', rename_shop_to_old)
    assert renamed == 'SELECT 1 FROM "old".a, "SHOP".a, "old".a'
    renamed = rename_tables("""SELECT nextval('"it''s".a')""", lambda name: ("x", *name[1:]))
    assert renamed == """SELECT nextval('"x".a')"""
    assert list_table_names(r"""SELECT nextval(e'shop."it\'s \u6E29"')""") == [("shop", "it's 温")]


@pytest.mark.parametrize(("text", "names"), [
    ('CREATE VIEW v AS SELECT a FROM shop.public.items JOIN "B".x ON x.a = 1', ["v", "shop.public.items", "B.x"]),
    ("SELECT shop.public.items.a, shop.items.b, items.c", ["shop.public.items", "shop.items"]),
    ("COMMENT ON COLUMN items.price IS ''", ["items"]),
    ("DROP TABLE IF EXISTS items", ["items"]),
    ("SELECT 1 FROM (SELECT 1 FROM items)", ["items"]),
    ("SELECT 1 FROM a.b.1", ["a.b"]),
    ("SELECT items.from, a FROM parts", ["parts"]),
])  # fmt: skip
def test_table_names_are_listed_without_columns_and_keywords(text, names):
    assert [".".join(name) for name in list_table_names(text)] == names


def test_strings_that_contain_table_names_stay_unchanged():
    """The strings contain parts that look like names, quotes and ends of strings."""
    chance = random.Random(28)
    parts = ["shop.public.x", "''", '"', " FROM shop.a", "--", "/*", ";", "$$", "\n", "nextval(", ")"]
    for _turn in range(2000):
        constant = "'" + "".join(chance.choice(parts) for _part in range(chance.randint(1, 8))) + "'"
        text = f"CREATE VIEW v AS SELECT {constant} FROM %s.public.items WHERE a = {constant}"
        assert rename_tables(text.replace("%s", "shop"), rename_shop_to_old) == text.replace("%s", '"old"')
