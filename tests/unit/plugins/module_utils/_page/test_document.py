# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The HTML of the page of clusters: both languages, escaping, the state line, the list of problems, charts, tables
and durations.
"""

import re
import string
import time
import timeit
from functools import partial
from html.parser import HTMLParser
from itertools import pairwise

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import STEP_KINDS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page import document, drawing, health, words
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.files import load_page_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.language import Translator, format_number
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.step_words import STEP_WORDS

from tests import REPO
from tests.support.cluster import pages

VOID_ELEMENTS = ("meta", "link", "input", "br")
BLOCKS = ("button", "details", "div", "h1", "h2", "h3", "li", "p", "section", "summary", "svg", "tr")
STORED_PAGE = REPO / "tests" / "fixtures" / "page.txt"
STORED_ATTRIBUTES = ("title", "aria-current", "data-title", "start", "open", "style")


class Parsed(HTMLParser):
    """The elements, texts, links and headings of a page, which must be well-formed."""

    def __init__(self, text):
        super().__init__()
        self.open = []
        self.tags = set()
        self.links = []
        self.headings = []
        self.ids = []
        self.text = ""
        self.lines = [[]]  # texts, CSS classes and attributes of each block
        self.feed(text)
        assert self.open == []

    def handle_starttag(self, tag, attrs):
        attributes = dict(attrs)
        self.tags.add(tag)
        self.links += [attributes[name] for name in ("src", "href") if name in attributes]
        self.ids += [attributes["id"]] if "id" in attributes else []
        self._end_line_at_block(tag)
        self.lines[-1] += [f".{attributes['class']}"] if "class" in attributes else []
        self.lines[-1] += [f"[{attributes[name]}]" for name in STORED_ATTRIBUTES if name in attributes]
        self.lines[-1] += [f"[{attributes['aria-label']}]"] if tag == "svg" and "aria-label" in attributes else []
        assert not any(name.startswith("on") for name in attributes)
        if re.fullmatch("h[1-6]", tag):
            self.headings.append(int(tag[1]))
        if tag not in VOID_ELEMENTS:
            self.open.append(tag)

    def handle_endtag(self, tag):
        assert self.open.pop() == tag
        self._end_line_at_block(tag)

    def _end_line_at_block(self, tag):
        has_text = any(not part.startswith((".", "[")) for part in self.lines[-1])
        self.lines += [[]] if tag in BLOCKS and has_text else []

    def handle_data(self, data):
        if self.open and self.open[-1] not in ("style", "script"):
            self.text += data
            self.lines[-1] += [" ".join(data.split())] if data.strip() else []


def page_html(cluster_info=None, host="eu", language="en", **fields):
    """Return the served page with one cluster, `eu`, which has this result of kaiwudb_cluster_info."""
    page = pages.page([pages.cluster("eu", cluster_info, **fields)])
    return document.render_document(page, cluster=host, language=language)


def page_text(cluster_info=None, **options):
    return " ".join(Parsed(page_html(cluster_info, **options)).text.split())


def placeholders(text):
    return {name for _before, name, _how, _conversion in string.Formatter().parse(text) if name}


def test_every_text_exists_in_both_languages():
    for code, (english, chinese) in words.WORDS.items():
        assert english and chinese, code
        assert placeholders(chinese) <= placeholders(english), code
        assert not re.search("[\u4e00-\u9fff]", english), code
    assert len(words.LANGUAGES) == 2


def test_every_step_kind_has_a_text_in_both_languages():
    assert STEP_WORDS.keys() == STEP_KINDS.keys()
    assert all(placeholders(chinese) == placeholders(english) for english, chinese in STEP_WORDS.values())
    assert Translator("en").describe_step("upgrade/orders-2", 3) == "upgrade orders-2 (node 3)"
    assert Translator("zh").describe_step("prepull") == "在每个 Kubernetes 节点上拉取新镜像"
    assert Translator("en").describe_step("of_a_later_release/Pod/a") == "of_a_later_release Pod a"


def test_step_on_a_node_id_says_that_it_is_a_node():
    assert "node 4" in Translator("en").describe_step("decommission/4")


def test_numbers_and_times_are_formatted_for_their_language():
    english, chinese = Translator("en", pages.NOW), Translator("zh", pages.NOW)
    assert english("no_majority", ranges=1).startswith("1 range without")
    assert english("event", count=3, at=pages.ago(7200)) == "3 ×, last 2 h ago"
    assert chinese("since", since=pages.ago(300)) == "5 分钟前开始"
    assert chinese.format_exact_duration(192) == "3 分钟 12 秒"
    twice = [{"code": "data_all", "figures": {}}] * 2
    assert english.translate_and_join(twice).count("; ") == chinese.translate_and_join(twice).count("；") == 1
    assert list(map(format_number, (3.0, 19.94, 20.4, 12480.2))) == ["3", "19.9", "20", "12,480"]


@pytest.mark.parametrize(
    ("seconds", "exact", "rounded"),
    [(-5, "< 1 s", "0 s"), (1, "1 s", "1 s"), (89, "1 min 29 s", "89 s"), (90, "1 min 30 s", "2 min"),
     (5399, "1 h 29 min", "90 min"), (5400, "1 h 30 min", "2 h"), (172800, "48 h", "2 days")],
)  # fmt: skip
def test_page_shows_a_duration_in_the_units_that_fit_its_length(seconds, exact, rounded):
    english = Translator("en")
    assert (english.format_exact_duration(seconds), english.format_rounded_duration(seconds)) == (exact, rounded)


def test_overview_and_cluster_view_equal_the_stored_page(monkeypatch):
    """The stored page has the codes of texts, not their words. After a change, copy the lines from the failure."""
    for code, (english, chinese) in words.WORDS.items():
        fields = [f"{{{name}:{how}}}" for _before, name, how, _conversion in string.Formatter().parse(english) if name]
        monkeypatch.setitem(words.WORDS, code, (" ".join((code, *fields)), chinese))
    monkeypatch.setattr(Translator, "describe_step", lambda _self, step, node=None: f"{step} {node}")
    upgrading = pages.upgrading_cluster("orders-eu") | {"insight": pages.insight(lacking=41, points=4, gap=range(2, 3))}
    unreachable = pages.cluster("orders-us", report=None, insight=None, trouble="no route to host")
    page = pages.page([upgrading, unreachable, pages.cluster("orders-asia", pages.info(nodes=1), insight=None)])
    parts = [document.render_main_element_content(page, language="en", cluster=host) for host in ("", "orders-eu")]
    shown = [" | ".join(line) for part in parts for line in Parsed(part).lines if line]
    assert shown == STORED_PAGE.read_text(encoding="utf-8").splitlines()


@pytest.mark.parametrize("live", [True, False])
@pytest.mark.parametrize("language", list(words.LANGUAGES))
def test_markup_in_names_is_escaped(live, language):
    page_data = pages.page_of_four_clusters(live=live)
    for host in ("", "orders-eu", "orders-test", "orders-us"):
        text = document.render_document(page_data, language=language, cluster=host)
        page = Parsed(text)
        assert not {"img", "iframe"} & page.tags and text.count("<script") == live
        assert host != "orders-test" or pages.MARKUP in page.text
        assert len(page.ids) == len(set(page.ids))


def test_saved_page_loads_nothing_and_served_page_only_from_its_server():
    saved, served = (document.render_document(pages.page_of_four_clusters(live=live)) for live in (False, True))
    assert all(link == "data:," or link.startswith("#") for link in Parsed(saved).links)
    assert "url(" not in saved and "default-src &#39;none&#39;" in saved
    assert all(link.startswith(("./", "?", "#", "data:,")) for link in Parsed(served).links)
    for permission in ("script-src", "connect-src"):
        assert permission in served and permission not in saved


@pytest.mark.parametrize(
    ("hosts", "views"), [(["eu"], [("c1", "view first")]), (["eu", "us"], [("all", "view first"), ("c1", "view"), ("c2", "view")])]
)  # fmt: skip
def test_saved_page_has_each_cluster_in_both_languages_and_an_overview_if_there_are_several(hosts, views):
    html = document.render_document(pages.page(list(map(pages.cluster, hosts)), live=False), language="zh")
    assert re.findall(r'<div id="(\w+)" class="(view[ \w]*)"', html) == views
    assert re.findall(r'<div lang="(\w+)"', html) == ["zh", "en"] * len(views)
    assert re.findall(r'name="language" value="(\w+)"( checked)?', html) == [("en", ""), ("zh", " checked")]
    assert html.count('href="#all"') == 2 * (len(views) - 1) and html.count("<footer>") == 2 * len(views)
    assert html.count("https://eu-1:6443") == html.count(' open="open"') == 2 * len(hosts)
    assert html.index(' open="open"') < html.index("awx-job-4702"), "the newest operation is open"
    assert "Placement" in html and "分布" in html


@pytest.mark.parametrize(
    ("host", "title", "has_way_back"), [("", "KaiwuDB clusters", False), ("eu", "eu · KaiwuDB", True)]
)
def test_served_page_has_a_title_and_links_to_the_overview_and_the_other_language(host, title, has_way_back):
    html = page_html(host=host)
    assert f"<title>{title}</title>" in html and ("./?lang=en" in Parsed(html).links) is has_way_back
    assert re.findall(r'lang="(\w+)" aria-current', html) == ["en"]


@pytest.mark.parametrize(("count", "live", "has_tooltips"), [(5, False, True), (6, False, False), (6, True, True)])
def test_charts_have_no_tooltips_in_a_saved_page_of_many_clusters(count, live, has_tooltips):
    page = pages.page([pages.cluster(f"c{number}") for number in range(count)], live=live)
    assert ("<rect" in document.render_main_element_content(page, language="en", cluster="c0")) is has_tooltips


@pytest.mark.parametrize(("count", "panels", "titles"), [(6, 6, 0), (7, 0, 0), (23, 0, 0), (24, 0, 4)])
def test_overview_has_panels_for_few_clusters_and_columns_for_many(count, panels, titles):
    page = pages.page([pages.cluster(f"c{number}", insight=None) for number in range(count)])
    html = document.render_main_element_content(page, language="en", cluster="")
    assert (html.count("<section"), html.count("<p><span>Cluster</span><span>Version</span>")) == (panels, titles)
    assert f'data-title="{words.WORDS["clusters"][0]}"' in html and f">{count} healthy<" in html


def test_chart_scales_its_values_and_leaves_a_gap_where_no_node_answered():
    values, moments = [0.0, 10.0, None, 5.0], [100.0, 110.0, 120.0, 140.0]
    assert drawing.format_line_path(values, moments) == "M0.0 47.0h.1L60.0 5.3M240.0 26.2h.1"
    assert drawing.format_line_path([0.0], [100.0]) == "M0.0 47.0h.1"
    for points, width, starts in ((1, "240.0", ["-120.0"]), (3, "120.0", ["-60.0", "60.0", "180.0"])):
        html = page_html(insight=pages.insight(points=points))
        assert re.findall(r'<rect x="(\S+)" width="(\S+)"', html) == [(start, width) for start in starts] * 5


@pytest.mark.parametrize("host", ["", "orders-eu", "orders-us"])
def test_page_headings_skip_no_level(host):
    headings = Parsed(document.render_document(pages.page_of_four_clusters(), cluster=host)).headings
    assert headings[0] == 1 and headings.count(1) == 1
    assert all(after <= before + 1 for before, after in pairwise(headings))


def test_refreshed_part_equals_the_main_element_of_the_page():
    page_data = pages.page_of_four_clusters()
    for host in ("", "orders-eu"):
        part = document.render_main_element_content(page_data, language="zh", cluster=host)
        assert f'<main id="main">{part}</main>' in document.render_document(page_data, language="zh", cluster=host)


def test_link_to_a_cluster_escapes_its_host_name():
    links = Parsed(document.render_document(pages.page([pages.cluster("a/b c?"), pages.cluster("plain")]))).links
    assert links.count("./a%2Fb%20c%3F?lang=en") == 2


def test_page_lists_clusters_with_problems_first():
    text = document.render_main_element_content(pages.page_of_many_clusters(), language="en", cluster="")
    rows = re.findall(r'<tr role="row" class="(\w+)" data-key="([\w-]+)"', text)
    assert [host for _state, host in rows[:4]] == ["shop-042", "shop-078", "shop-017", "shop-058"]
    assert len(rows) == 100 and {state for state, _host in rows[4:]} == {"good"}


@pytest.mark.parametrize(
    ("full_disks", "line"), [(0, "healthy"), (1, "orders-0 its disk is 100 % full"), (2, "orders-0 its disk is 100 % full · and 1 more")]
)  # fmt: skip
def test_state_line_of_the_page_shows_the_worst_problem_and_the_number_of_others(full_disks, line):
    info = pages.info()
    for store in info["stores"][:full_disks]:
        store["available"] = 0
    assert health.format_state_line(pages.cluster("eu", info), Translator("en")) == line


def test_problems_on_the_page_begin_with_overall_health_and_are_empty_if_healthy_or_stopped():
    verdict, pod = health.describe_cluster_problems(pages.add_findings(pages.info(down=4, away=False)))
    assert verdict.startswith("4 of 5 nodes live; 118 ranges ") and pod.startswith("orders-4 ")
    stopped = pages.info()
    stopped["cluster"]["stopped"] = "09:00 by ann"
    assert health.describe_cluster_problems(pages.add_findings(stopped)) == []
    assert health.describe_cluster_problems(pages.add_findings(pages.info())) == []


def test_page_shows_the_image_as_version_if_no_node_reports_one():
    assert health.format_running_versions({"nodes": [], "cluster": {"version": None, "image": "kwdb:3"}}) == "kwdb:3"


@pytest.mark.parametrize(
    ("down", "is_kube_node_down", "restarted_together", "problems"),
    [(2, False, "", []), (4, False, "", ["orders-4"]), (2, True, "", ["orders-2"]), (4, False, "orders-2, orders-4", [])],
)  # fmt: skip
def test_pod_stopped_by_the_current_step_is_shown_as_work(down, is_kube_node_down, restarted_together, problems):
    """The current step upgrades pod 2."""
    work = {**pages.running_upgrade(), "pods": restarted_together}
    cluster = pages.cluster("eu", pages.info(down=down, away=is_kube_node_down), work=work)
    assert [item["about"] for item in health.find_unexpected_concerns(cluster)] == problems
    states = health.judge_displayed_state(cluster), health.mark_nodes_stopped_by_step(cluster)["nodes"][down]["state"]
    assert states == (("warning", "bad") if problems else ("work", "work"))


def test_pods_that_an_offline_upgrade_has_stopped_need_no_attention():
    work = pages.running_upgrade()
    health.find_current_step(work)["id"] = "full_stop/orders"
    text = page_text(pages.info(down=4, away=False), work=work)
    assert "All nodes start again, as planned" in text
    assert "Needs attention" not in text


@pytest.mark.parametrize(("count", "pieces"), [(40, 40), (41, 0)])
def test_long_operation_shows_three_steps_around_the_current_one_and_folds_the_others(count, pieces):
    work = pages.running_upgrade(stopped=True)
    done, current, coming = work["steps"][2:5]
    work["steps"] = [*[done] * 10, {**current, "waits": "for 118 (≤ 0)"}, *[coming] * (count - 11)]
    html = page_html(report=None, insight=None, work=work)
    assert re.findall(r"<summary>(\d+) ", html) == ["7", str(count - 14)] and ' start="8"' in html
    assert html.count("<i ") == pieces and f"10 of {count} steps" in html and 'class="work stopped"' in html
    assert html.count("118 (≤ 0)") == 1, "what the step waits for is not shown beside the same text of its gate"


def test_page_shows_the_command_that_continues_an_interrupted_operation():
    operation = {"name": "upgrade", "who": "ann", "since": pages.ago(900), "image": "kwdb/kwdb:3.2.2"}
    info = pages.info(journal={"operation": operation, "history": []})
    command = "ansible-playbook -i fleet.yml --limit eu kaiwudb.kubernetes.upgrade -e kaiwudb_image=kwdb/kwdb:3.2.2"
    assert command in page_text(info, work=pages.running_upgrade(stopped=True))


def test_charts_and_tables_without_values_say_why_they_have_none():
    """No node answered at first. Then the nodes answered twice, but no statement ran."""
    lines = {**pages.metric_lines(points=3, gap=range(1)), "latency": [None] * 3}
    text = page_text(insight={**pages.insight(), "lines": lines, "statements": [], "tables": [], "more_tables": 0})
    assert text.count("None yet.") == 2 and text.count("no statement ran") >= 3
    assert text.count("UTC no answer") == 5, "once in each chart"


@pytest.mark.parametrize(("down", "state"), [(None, "whole"), (2, "–")])
def test_table_without_a_range_of_its_own_is_whole_only_if_all_ranges_are(down, state):
    table = {**pages.insight()["tables"][0], "name": "guest", "size": None, "ranges": 0, "underreplicated": 0}
    text = page_text(pages.info(down=down), insight={**pages.insight(), "tables": [table]})
    assert f"guest––{state}" in text.replace(" ", "")


def test_tables_that_lack_replicas_are_never_folded_and_plain_tables_have_no_columns_of_time_series():
    table = pages.insight()["tables"][0]
    tables = [{**table, "underreplicated": 1}] * 5 + [{**table, "unavailable": 1}] * 5 + [table] * 3
    text = page_text(insight={**pages.insight(), "tables": tables})
    assert "Smaller tables: 3" in text and "Newest value" not in text


@pytest.mark.parametrize(
    ("steps", "bars"),
    [
        ([(0, 30.0), (30, 10.0)], [("0.0", "75.0"), ("75.0", "25.0")]),
        ([(0, 0.5)], [("0.0", "50.0")]),
        pytest.param([(0, 40.0), (40, 0.0)], [("0.0", "100.0"), ("99.0", "1.0")], id="short-step-stays-visible"),
        pytest.param([(None, 5.0)], [("0.0", "100.0")], id="unknown-time"),
    ],
)
def test_timeline_places_steps_by_their_start_and_duration(steps, bars):
    entries = [{"step": "stop", "at": "?" if at is None else pages.ago(99 - at), "seconds": took} for at, took in steps]
    history = [{**pages.past_upgrade(), "since": entries[0]["at"], "steps": entries}]
    assert re.findall(r'"left:(\S+)%;width:(\S+)%"', page_html(pages.info(journal={"history": history}))) == bars


def test_page_of_a_hundred_clusters_is_small_and_fast():
    """The limits are ten times what an idle machine needs. They detect work that grows quadratically."""
    page_data = pages.page_of_many_clusters()
    for host, most, seconds in (("", 400_000, 0.5), ("shop-017", 200_000, 0.1)):
        render = partial(document.render_main_element_content, page_data, language="en", cluster=host)
        assert len(render()) < most
        assert min(timeit.repeat(render, timer=time.process_time, repeat=3, number=1)) < seconds


def test_page_marks_the_bar_of_a_disk_that_is_85_percent_full_and_shows_the_scale_command():
    info = pages.info(nodes=3)
    info["stores"][0]["available"] = 75 * 1024**3  # of 500 GiB
    assert "--limit eu kaiwudb.kubernetes.scale -e kaiwudb_replicas=4 --check" in page_text(
        info
    ) and '"bar full"' in page_html(info)


def test_page_shows_the_volume_size_and_no_node_id_for_a_pod_that_has_not_joined():
    info = pages.info(nodes=3)
    info["nodes"][1]["id"] = None
    assert "orders-1</strong>  <small>volume of 500Gi</small>" in page_html(info)
    assert ".pod small { display: block; }" in load_page_files()["page.css"]


def test_page_shows_why_slow_statements_cannot_be_read():
    why = "relation kwdb_internal.node_statement_statistics does not exist"
    report = {**pages.build_report(pages.info()), "missing": {"slow statements": why}}
    text = page_text(report=report, insight={**pages.insight(), "statements": None})
    assert why in text and "Slow statements" not in text and "None yet." not in text


def test_page_shows_backups_as_never_verified_only_if_there_are_any():
    unverified = pages.info()["backup"] | {"proved": ""}
    for backup, is_shown in ((pages.BACKUP, False), (unverified, True)):
        assert ("Verified by a restorenever" in page_text(pages.info(backup=backup))) is is_shown


@pytest.mark.parametrize(
    ("forecast", "language", "text"),
    [
        ({}, "en", "62 % full"),
        ({"levels_at": "2027-03-15T04:00:00Z", "levels_at_percent": 70}, "en", "62 %, levels off at 70 %"),
        ({"full_at": "2027-03-15T04:00:00Z"}, "en", "62 %, full on 2027-03-15"),
        ({"full_at": "2027-03-15T04:00:00Z"}, "zh", "已用 62%，2027-03-15 写满"),
    ],
)
def test_page_shows_in_each_language_when_the_disks_are_full_or_stop_growing(forecast, language, text):
    disks = {"percent": 62, "full_at": None, "levels_at": None, "levels_at_percent": None, **forecast}
    assert text in page_text(pages.info(disks=disks), language=language)


@pytest.mark.parametrize(("trouble", "code"), [("no route to host", "unread"), ("", "not_yet")])
def test_header_without_a_report_says_whether_reading_has_failed(trouble, code):
    page = pages.page([pages.cluster("eu", report=None, insight=None, trouble=trouble)])
    header = document.render_main_element_content(page, language="en", cluster="eu").partition("</header>")[0]
    assert Parsed(f"{header}</header>").text.endswith(words.WORDS[code][0])
