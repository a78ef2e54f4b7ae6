# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""CREATE TABLE statements of several releases of the database, and their conversion for other releases."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.table_statements import (
    add_missing_quotes,
    complete_series_create_statement,
    remove_unsupported_clauses,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import split_statements

# As show_create.go of each release writes it (KWDB/KWDB).
METERS = "CREATE TABLE meters (\n\tts TIMESTAMPTZ(3) NOT NULL,\n\tv FLOAT8 NULL{}\n) TAGS (\n\tid INT4 NOT NULL ) PRIMARY TAGS(id)\n\tretentions 0s"
PLAIN = METERS.format("")
OF_3_0 = PLAIN + "\n\tactivetime 1d DICT ENCODING\n\tpartition interval 10d"
OF_3_1 = PLAIN + "\n\tactivetime 2h\n\t"
OF_3_2 = METERS.format(" ENCODE CHIMP COMPRESS ZSTD LEVEL LOW") + " WITH HASH(30)"


def build_descriptor(**more):
    """Return the engine's description of a table."""
    table = {"name": "meters", "tsTable": {"hashNum": "30"}, "indexes": [], "primaryIndex": {"partitioning": {}}}
    return table | more


@pytest.mark.parametrize(("written", "release", "accepted"), [
    (OF_3_0, (3, 0, 0), OF_3_0), (OF_3_0, (3, 1, 0), OF_3_0.replace("\tpartition interval 10d", "")),
    (OF_3_0, (3, 2, 1), PLAIN + "\n\n"), (OF_3_1, (3, 1, 0), OF_3_1), (OF_3_1, (3, 2, 1), PLAIN + "\n\n\t"),
    (OF_3_1, None, PLAIN + "\n\n\t"), (OF_3_2, (3, 2, 0), OF_3_2), (OF_3_2, (3, 1, 0), PLAIN + " WITH HASH(30)"),
    (OF_3_2, (2, 2, 2), PLAIN), (OF_3_2, (3, 2), OF_3_2),
])  # fmt: skip
def test_create_statement_has_only_clauses_that_the_target_release_accepts(written, release, accepted):
    assert remove_unsupported_clauses(written, release) == accepted


@pytest.mark.parametrize("written", [OF_3_0, OF_3_1.rstrip()])
def test_time_series_of_an_earlier_release_keeps_its_number_of_hash_points(written):
    comment = ";\nCOMMENT ON COLUMN meters.v IS 'power'"
    whole = complete_series_create_statement(written + comment, build_descriptor())
    for release in ((3, 2, 1), None):
        text = remove_unsupported_clauses(whole, release)
        assert " ".join(text.split()) == " ".join((PLAIN + " WITH HASH(30)" + comment).split())
    assert "HASH(" not in remove_unsupported_clauses(whole, (2, 2, 2))


def test_time_series_keeps_its_hash_points_tag_indexes_and_partitions():
    """Their statements come before the comments, because a comment may be on an index."""
    comment = "COMMENT ON INDEX meters@by_place IS 'for the map; and more'"
    partitions = [{"name": "p_low", "hashPoints": [0, 3]}, {"name": '"p-high"', "fromPoint": 4, "toPoint": 30}]
    described = build_descriptor(
        indexes=[{"name": "by_place", "columnNames": ["place", "Hall"]}],
        primaryIndex={"partitioning": {"hashPoint": partitions}},
    )
    completed = complete_series_create_statement(f"{PLAIN};\n{comment}", described)
    assert [each.text for each in split_statements(completed)] == [
        PLAIN + " WITH HASH(30)",
        'CREATE INDEX IF NOT EXISTS "by_place" ON "meters" ("place", "Hall")',
        'ALTER TABLE "meters" PARTITION BY HASHPOINT (PARTITION p_low VALUES IN [0, 3], PARTITION "p-high" VALUES FROM (4) TO (30))',
        comment,
    ]
    before_3_0 = build_descriptor(tsTable={})
    assert complete_series_create_statement(PLAIN, before_3_0).endswith(" WITH HASH(2000)")


def test_column_names_that_became_reserved_words_are_quoted():
    """BIT-PACKING is quoted too, because the database prints it without quotes and then refuses it."""
    written = "CREATE TABLE tanks (\n\tfill FLOAT8 NULL DEFAULT 1,\n\tcomment STRING NULL DEFAULT 'no fill',\n\ton_off BOOL NULL{}\n)"
    expected = written.replace("\tfill", '\t"fill"').replace("\tcomment", '\t"comment"')
    quoted = add_missing_quotes(written.format(" ENCODE BIT-PACKING COMPRESS LZ4"))
    assert quoted == add_missing_quotes(quoted) == expected.format(" ENCODE 'BIT-PACKING' COMPRESS LZ4")
    query = "CREATE VIEW v (a) AS SELECT last(v) FROM plant.public.meters FILL(PREVIOUS)"
    assert add_missing_quotes(query) == query


def test_names_of_partitions_and_their_columns_are_quoted():
    """Without quotes, the database looks for a column `region` instead of `Region`, and restores no row of the table."""
    written = ") PARTITION BY {} ({}) (\n\tPARTITION {} VALUES {}\n)"
    for kind, values in (("LIST", "IN (('n'))"), ("HASH", "IN ((0))")):
        text = written.format(kind, "Region, id", '"North"', values)
        assert add_missing_quotes(text) == text.replace("Region, id", '"Region", "id"')
    text = written.format("RANGE", "id", "Low", "FROM (1) TO (10)")
    assert add_missing_quotes(text) == text.replace("(id)", '("id")').replace("Low", '"Low"')
    assert add_missing_quotes(add_missing_quotes(text)) == add_missing_quotes(text)


def test_names_of_partitions_and_their_columns_may_have_quotes():
    text = "CREATE TABLE t (\n\tk INT4\n) PARTITION BY RANGE ({}) (\n\tPARTITION {} VALUES FROM (0) TO (3)\n)"
    expected = text.format('"a""b (c)"', '"x""y"')
    assert add_missing_quotes(text.format('a"b (c)', 'x"y')) == add_missing_quotes(expected) == expected
