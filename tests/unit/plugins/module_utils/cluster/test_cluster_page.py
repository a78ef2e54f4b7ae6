# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The page of clusters is complete in both languages, safe with any text in names, and fast with a hundred clusters."""

from __future__ import annotations

import re
import string
import time
from html.parser import HTMLParser
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.page import document, health, words
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.page.language import Translator
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.page.style import STYLE
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import STEP_KINDS
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster import pages

EMPTY = ("meta", "link", "input", "br")
BLOCKS = ("button", "details", "div", "h1", "h2", "h3", "li", "p", "section", "summary", "svg", "tr")
SHOWN = Path(__file__).parents[3] / "fixtures" / "page.txt"


class Parsed(HTMLParser):
    """The elements, texts, links and headings of a page, which must be well-formed."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.open: list[str] = []
        self.tags: set[str] = set()
        self.links: list[str] = []
        self.headings: list[int] = []
        self.ids: list[str] = []
        self.text = ""
        self.lines: list[list[str]] = [[]]  # texts and tooltips that stand side by side
        self.feed(text)
        assert self.open == []

    def handle_starttag(self, tag: str, attrs: Any) -> None:
        known = dict(attrs)
        self.tags.add(tag)
        self.links += [known[name] for name in ("src", "href") if name in known]
        self.ids += [known["id"]] if "id" in known else []
        self.lines += [[]] if tag in BLOCKS else []
        self.lines[-1] += [f"[{known[name]}]" for name in ("title", "aria-current") if known.get(name)]
        assert not any(name.startswith("on") for name in known)
        if re.fullmatch("h[1-6]", tag):
            self.headings.append(int(tag[1]))
        if tag not in EMPTY:
            self.open.append(tag)

    def handle_endtag(self, tag: str) -> None:
        assert self.open.pop() == tag
        self.lines += [[]] if tag in BLOCKS else []

    def handle_data(self, data: str) -> None:
        if self.open and self.open[-1] not in ("style", "script"):
            self.text += data
            self.lines[-1] += [" ".join(data.split())] if data.strip() else []


def page_text(found: Any = None, host: str = "eu", language: str = "en", **more: Any) -> str:
    """Return the text of a page that shows a cluster with this result of kaiwudb_cluster_info."""
    made = pages.page([pages.cluster("eu", found, **more)])
    return " ".join(Parsed(document.render_document(made, cluster=host, language=language)).text.split())


def placeholders(text: str) -> set[str]:
    return {name for _before, name, _how, _conversion in string.Formatter().parse(text) if name}


def test_every_text_exists_in_both_languages() -> None:
    for code, (english, chinese) in words.WORDS.items():
        assert english and chinese, code
        assert placeholders(chinese) <= placeholders(english), code
        assert not re.search("[\u4e00-\u9fff]", english), code
    assert len(words.LANGUAGES) == 2


def test_every_step_kind_has_a_text_in_both_languages() -> None:
    assert all(placeholders(kind.chinese) == placeholders(kind.english) for kind in STEP_KINDS.values())
    assert Translator("en").describe_step("upgrade/orders-2", 3) == "upgrade orders-2 (node 3)"
    assert Translator("zh").describe_step("prepull") == "在每个 Kubernetes 节点上拉取新镜像"
    assert Translator("en").describe_step("of_a_later_release/Pod/a") == "of_a_later_release Pod a"


def test_numbers_and_times_are_formatted_for_their_language() -> None:
    english, chinese = Translator("en", pages.NOW), Translator("zh", pages.NOW)
    assert english("no_majority", ranges=1).startswith("1 range without")
    assert english("event", count=3, at=pages.ago(7200)) == "3 ×, last 2 h ago"
    assert chinese("since", since=pages.ago(300)) == "5 分钟前开始"
    assert (english.format_exact_duration(192), chinese.format_exact_duration(192)) == ("3 min 12 s", "3 分钟 12 秒")
    twice: Any = [{"code": "data_all", "figures": {}}] * 2
    assert english.translate_and_join(twice).count("; ") == chinese.translate_and_join(twice).count("；") == 1


def test_placeholders_in_values_are_not_replaced() -> None:
    assert Translator("en")("waits", why="{0} {why:day}") == "waits: {0} {why:day}"


def test_page_shows_the_same_values_as_the_stored_page(monkeypatch: pytest.MonkeyPatch) -> None:
    """The stored page has the code of each text instead of its words. After a change of the page, copy the lines from the failure."""
    for code, (english, chinese) in words.WORDS.items():
        fields = [f"{{{name}:{how}}}" for _before, name, how, _conversion in string.Formatter().parse(english) if name]
        monkeypatch.setitem(words.WORDS, code, (" ".join((code, *fields)), chinese))
    monkeypatch.setattr(Translator, "describe_step", lambda _self, step, node=None: f"{step} {node}")
    away = pages.cluster("orders-us", seen=pages.ago(290), trouble="no route to host")
    made = pages.page([pages.upgrading("orders-eu"), away])
    parts = [document.render_main_part(made, language="en", cluster=host) for host in ("", "orders-eu")]
    shown = [" | ".join(line)[:200] for part in parts for line in Parsed(part).lines if line]
    assert shown == SHOWN.read_text(encoding="utf-8").splitlines()


@pytest.mark.parametrize("live", [True, False])
@pytest.mark.parametrize("language", list(words.LANGUAGES))
def test_markup_in_names_is_escaped(live: bool, language: str) -> None:
    made = pages.few(live=live)
    for host in ("", "orders-eu", "orders-test", "orders-us"):
        text = document.render_document(made, language=language, cluster=host)
        page = Parsed(text)
        assert not {"img", "iframe"} & page.tags and text.count("<script") == live
        assert host != "orders-test" or pages.EVIL in page.text
        assert len(page.ids) == len(set(page.ids))


def test_saved_page_loads_nothing_and_served_page_only_from_its_server() -> None:
    frozen = document.render_document(pages.few(live=False))
    assert all(link == "data:," or link.startswith("#") for link in Parsed(frozen).links)
    assert "url(" not in frozen and "default-src &#x27;none&#x27;" in frozen and "script-src" not in frozen
    served = Parsed(document.render_document(pages.few(), cluster="orders-eu"))
    assert all(link.startswith(("./", "?", "#", "data:,")) for link in served.links)


def test_saved_page_contains_both_languages_and_all_clusters() -> None:
    text = Parsed(document.render_document(pages.few(live=False))).text
    assert "Placement" in text and "需要处理" in text and text.count("awx-job-4702") >= 4
    assert "https://eu-1:6443" in text


@pytest.mark.parametrize("host", ["", "orders-eu", "orders-us"])
def test_page_headings_skip_no_level(host: str) -> None:
    headings = Parsed(document.render_document(pages.few(), cluster=host)).headings
    assert headings[0] == 1 and headings.count(1) == 1
    assert all(after <= before + 1 for before, after in pairwise(headings))


def test_refreshed_part_equals_the_main_element_of_the_page() -> None:
    made = pages.few()
    for host in ("", "orders-eu"):
        part = document.render_main_part(made, language="zh", cluster=host)
        assert f'<main id="main">{part}</main>' in document.render_document(made, language="zh", cluster=host)


def test_link_to_a_cluster_escapes_its_host_name() -> None:
    links = Parsed(document.render_document(pages.page([pages.cluster("a/b c?"), pages.cluster("plain")]))).links
    assert links.count("./a%2Fb%20c%3F?lang=en") == 2


def test_clusters_with_problems_are_listed_first() -> None:
    text = document.render_main_part(pages.many(), language="en", cluster="")
    rows = re.findall(r'<tr role="row" class="(\w+)" data-key="([\w-]+)"', text)
    assert [host for _state, host in rows[:4]] == ["shop-042", "shop-078", "shop-017", "shop-058"]
    assert len(rows) == 100 and {state for state, _host in rows[4:]} == {"good"}


def test_state_of_a_cluster_shows_the_worst_problem_and_the_number_of_others() -> None:
    found = pages.info(down=4, away=False)
    for store in found["stores"][:2]:
        store["available"] = 1024**3  # of 500 GiB
    cluster, translator = pages.cluster("eu", found), Translator("en")
    problems = health._translate_problems(cluster, translator)
    line = health.format_state_line(cluster, translator)
    assert len(problems) > 2 and line.endswith(f"{problems[0]} · and {len(problems) - 1} more")


def test_pod_stopped_by_the_current_step_is_not_shown_as_a_problem() -> None:
    """While pod 2 is upgraded, it is down on purpose. Another pod or a Kubernetes node that is down is a problem."""
    for down, away, state, about in (
        (2, False, "work", []),
        (4, False, "warning", ["orders-4"]),
        (2, True, "warning", ["orders-2"]),
    ):
        cluster = pages.cluster("eu", pages.info(down=down, away=away), work=pages.upgrade())
        assert (health.state_of(cluster), [item["about"] for item in health.find_unexpected_concerns(cluster)]) == (state, about)
        eased = health.mark_nodes_stopped_by_step(cluster)
        assert eased and eased["nodes"][down]["state"] == ("work" if state == "work" else "bad")


def test_pods_that_restart_together_are_not_shown_as_problems() -> None:
    work = {**pages.upgrade(), "pods": "orders-2, orders-4"}
    cluster = pages.cluster("eu", pages.info(down=4, away=False), work=work)
    assert (health.state_of(cluster), health.find_unexpected_concerns(cluster)) == ("work", [])


def test_each_problem_shows_the_command_that_solves_it() -> None:
    operation = {"name": "upgrade", "who": "ann", "since": pages.ago(900), "image": "kwdb/kwdb:3.2.2"}
    found = pages.info(journal={"operation": operation, "history": []})
    stopped = pages.cluster("eu", found, work=pages.upgrade(stopped=True))
    made = pages.page([stopped, pages.upgrading("orders-eu")])
    text = Parsed(document.render_document(made, cluster="eu")).text
    command = "ansible-playbook -i fleet.yml kaiwudb.kubernetes.upgrade --limit eu -e kaiwudb_image=kwdb/kwdb:3.2.2"
    assert command in text
    text = Parsed(document.render_document(made, cluster="orders-eu")).text
    assert "kaiwudb.kubernetes.replace_node --limit orders-eu -e kaiwudb_node=orders-4 --check" in text


def test_report_warns_of_failed_and_overdue_backups() -> None:
    backup = pages.BACKUP | {"failed": pages.ago(6 * 3600), "why": "Access Denied.", "overdue": 18000}
    told = pages.build_report(pages.info(backup=backup, status=["orders", "  backup   there is none yet"]))
    assert told["backup"] == "there is none yet"
    assert told["warnings"] == ["the last backup failed 6 h ago: Access Denied.", "a new backup is 5 h overdue"]


def test_missing_figures_are_shown_as_text() -> None:
    """Two nodes have answered, and no statement has run. Before that, no node had answered."""
    quiet = pages.lines(points=3, gap=range(1))
    quiet["latency"] = [None, None, None]
    found = {**pages.insight(), "lines": quiet, "statements": [], "tables": [], "more_tables": 0}
    text = page_text(insight=found)
    assert text.count("None yet.") == 2 and text.count("no statement ran") >= 3
    assert text.count("UTC no answer") == 5, "one of each line"


def test_timeline_places_steps_by_their_times() -> None:
    steps = [{"step": "upgrade/kw-1", "at": "2026-11-23T09:00:00Z", "seconds": 30.0},
             {"step": "upgrade/kw-0", "at": "2026-11-23T09:00:30Z", "seconds": 10.0}]  # fmt: skip
    timeless = {**pages.upgraded(), "since": "?", "steps": [{"step": "upgrade/kw-1", "seconds": 5.0}]}
    history = [{**pages.upgraded(), "since": "2026-11-23T09:00:00Z", "steps": steps}, timeless]
    cluster = pages.cluster("eu", pages.info(journal={"history": history}))
    text = document.render_document(pages.page([cluster]), cluster="eu")
    assert "upgrade 3.2.0 → 3.2.1" in text and "left:0.0%;width:75.0%" in text and "left:75.0%;width:25.0%" in text
    assert "left:0.0%;width:100.0%" in text


def test_page_of_a_hundred_clusters_is_small_and_fast() -> None:
    """The limits are ten times what an idle machine needs. They detect work that grows quadratically."""
    made = pages.many()
    for host, most, seconds in (("", 400_000, 0.5), ("shop-017", 200_000, 0.1)):
        began = time.process_time()
        text = document.render_main_part(made, language="en", cluster=host)
        assert time.process_time() - began < seconds and len(text) < most


def test_disk_usage_is_shown_in_percent_of_the_disk_and_not_of_the_volume() -> None:
    """Several local volumes can share a disk, so the size of one volume would be wrong. The panels of all clusters show the figure, too."""
    found = pages.info(nodes=3)
    assert "node 1 disk 56 % of 500.0 GiB" in page_text(found)
    assert "node 1 disk 56 %" in page_text(found, host="")


def test_disk_that_is_85_percent_full_needs_another_node() -> None:
    found = pages.info(nodes=3)
    found["stores"][0]["available"] = 75 * 1024**3  # of 500 GiB
    assert "scale --limit eu -e kaiwudb_replicas=4 --check" in page_text(found)


def test_pod_whose_disk_usage_is_unknown_shows_the_size_of_its_volume() -> None:
    """Its node has not reported a disk yet."""
    found = pages.info(nodes=3)
    found["stores"].pop(1)
    page = document.render_main_part(pages.page([pages.cluster("eu", found)]), language="en", cluster="eu")
    assert '<span class="dim">node 2</span> <small>volume of 500Gi</small>' in page
    assert ".pod small { display: block; }" in STYLE


def test_page_shows_why_slow_statements_cannot_be_read() -> None:
    why = "relation kwdb_internal.node_statement_statistics does not exist"
    report = {**pages.build_report(pages.info()), "missing": {"slow statements": why}}
    text = page_text(report=report, insight={**pages.insight(), "statements": None})
    assert why in text and "Slow statements" not in text and "None yet." not in text


def test_page_mentions_possible_backups_of_an_earlier_cluster() -> None:
    """After the playbooks remove and deploy, the backups still exist, but the new cluster does not know them."""
    text = page_text(pages.info(backup=pages.BACKUP))
    assert words.WORDS["no_backup"][0] in text
    assert "there is no backup yet" not in text


def test_warnings_during_successful_operations_are_hidden() -> None:
    def event(pod: str, seconds: float) -> dict[str, Any]:
        about = {"involvedObject": {"name": pod}, "metadata": {}, "lastTimestamp": pages.ago(seconds)}
        return {"type": "Warning", "reason": "Unhealthy", "message": "Readiness probe failed", "count": 1, **about}

    upgrade = {**pages.upgraded(), "since": pages.ago(900), "until": pages.ago(600)}
    failed = {**upgrade, "since": pages.ago(3000), "until": pages.ago(2900), "outcome": "interrupted"}
    events = [event("kw-0", 700), event("kw-1", 560), event("kw-2", 60), event("kw-3", 2950)]
    journal = {"operation": None, "history": [failed, upgrade]}
    told = pages.build_report(pages.info(journal=journal), Event=events)
    assert [item["about"] for item in told["events"]] == ["kw-2", "kw-3"]


@pytest.mark.parametrize(
    ("language", "texts"),
    [
        ("en", ("62 %, full on 2027-03-15", "receives nothing", "no such column 42703", "Newest value")),
        ("zh", ("已用 62%，2027-03-15 写满", "没有收到数据", "列不存在 42703", "最新值")),
    ],
)
def test_time_series_report_is_shown_in_both_languages(language: str, texts: tuple[str, ...]) -> None:
    disks = {"percent": 62, "full_at": "2027-03-15T04:00:00Z", "days_left": 83, "levels_at_percent": None}
    text = page_text(pages.info(disks=disks), language=language)
    assert [words for words in texts if words not in text] == []
