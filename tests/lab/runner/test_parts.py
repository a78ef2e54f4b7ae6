# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The parts of the long tests."""

import pytest

from tests.lab.runner import parts, stages
from tests.lab.runner import workspace as ws


def test_part_is_chosen_by_number_or_name():
    assert parts.select("3") == parts.select("manual") == [parts.PARTS[2]]
    assert [part.name for part in parts.select("faults-kill")] == [f"faults-kill-{n}" for n in (1, 2, 3, 4)]
    assert parts.select("all") == list(parts.PARTS)


def test_commits_choose_every_part_that_a_new_machine_can_run(monkeypatch):
    commits = iter(range(100))
    monkeypatch.setattr(parts.subprocess, "check_output", lambda *_args, **_options: f"{next(commits):040x}\n")
    chosen = {part.name for _commit in range(100) for part in parts.select("commit")}
    assert chosen == {part.name for part in parts.PARTS if not part.not_by_commit}
    assert {"volumes", "faults-kill-4"} <= chosen
    assert not {"flux", "devices"} & chosen


@pytest.mark.parametrize("word", ["0", "99", "", "volume"])
def test_unknown_part_is_refused_with_the_list_of_parts(word):
    with pytest.raises(ws.StageError, match=" 1  volumes\n"):
        parts.select(word)


def test_every_test_file_that_a_part_names_exists():
    names = [*parts.ELSEWHERE, *(name for names in parts.FILES.values() for name in names)]
    assert [name for name in names if not (stages.KIND_TESTS / f"test_{name}.py").exists()] == []
