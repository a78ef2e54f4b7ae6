# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The pages in a real browser: the page of the playbook ui, while a cluster is upgraded under load and a pod is killed, and then the saved report."""

import json
import re
import subprocess
import time
from contextlib import contextmanager
from operator import itemgetter

import pytest

from tests.support.kind.browser import Browser
from tests.support.kind.kindlab import UPGRADE_IMAGE, is_ready, until
from tests.support.workload import Options, Workload

pytestmark = [pytest.mark.subjects("pages"), pytest.mark.needs("chromium")]

NAME = "klp"
PODS = [f"{NAME}-{ordinal}" for ordinal in range(3)]
RATE = 20.0  # statements a second that the workload sends


@contextmanager
def serve_live_page(place):
    """Run the playbook ui, and yield the address that it prints."""
    inventory = place.inventory({NAME: {}}, kaiwudb_namespace=place.namespace)
    argv = ["ansible-playbook", "-i", inventory, "kaiwudb.kubernetes.ui", "-e", "kaiwudb_ui_seconds=900"]
    with subprocess.Popen(argv, env=place.environment(), stdout=subprocess.PIPE, text=True) as process:
        try:
            told = ""
            for line in process.stdout or ():
                told += line
                if found := re.match(r"http://127\.0\.0\.1:\d+/\S+/", line):
                    yield found[0]
                    break
            else:
                pytest.fail(told)
        finally:
            process.terminate()


def read_shown_health(tab):
    """Return for each pod whether the page's table of nodes shows it as healthy."""
    rows = tab.value(
        "Object.fromEntries([...document.querySelectorAll('main tr')].filter(row => row.querySelector('.sign'))"
        ".map(row => [row.innerText.match(/[a-z]+-\\d+/)?.[0], row.querySelector('.sign').classList.contains('good')]))"
    )
    return {pod: state for pod, state in (rows or {}).items() if pod in PODS}


def read_chart_value(tab, name):
    """Return the newest value of one of the page's charts."""
    figure = f"[...document.querySelectorAll('figure')].find(one => one.innerText.startsWith({name!r}))"
    text = tab.value(f"{figure}?.querySelector('strong').innerText")
    return float(re.sub(r"[^\d.]", "", str(text)) or "nan")


def await_shown_health(place, tab, pod, *, healthy):
    """Wait until the pod is down, or live again for Kubernetes and the database. The page must show that in 30 s."""

    def has_happened():
        ready = is_ready(place.pods(NAME).get(pod, {}))
        return ready and place.row_of(NAME, int(pod[-1])).get("is_live") == "true" if healthy else not ready

    until(f"{pod} is {'live' if healthy else 'down'}", has_happened, 300, 0.05)
    until("the page shows it", lambda: read_shown_health(tab).get(pod, False) == healthy, 30, 0.05)


def read_statement_count(place):
    """Return the number of statements that all nodes have executed, from their metrics, and the time."""
    texts = (place.exec(pod, "wget", "-qO-", "http://127.0.0.1:8080/_status/vars") for pod in PODS)
    return sum(float(re.search(r"^sql_query_count (\S+)", text, re.M)[1]) for text in texts), time.monotonic()


def read_database_state(place):
    """Return what the database says: ID, version and replicas of each pod's node, and the number of ranges."""
    rows = {row["address"].split(".")[0]: row for row in place.node_rows(NAME)}
    nodes = {
        pod: (rows[pod]["id"], rows[pod]["build"].removeprefix("V"), rows[pod]["gossiped_replicas"]) for pod in PODS
    }
    return {**nodes, "ranges": place.sql(NAME, "SELECT count(*) FROM kwdb_internal.ranges_no_leases").split()[-1]}


def read_page_state(tab):
    """Return the same values as read_database_state(), from the page."""
    text = tab.text()
    found = {pod: re.search(rf"{pod}\s+(\d+)\s+\S+\s+(?:\S+\s+)?V?([\d.]+)\s+(\d+)\s", text) for pod in PODS}
    ranges = re.search(r"^Ranges\s+(\d+)", text, re.MULTILINE)
    return {**{pod: match and match.groups() for pod, match in found.items()}, "ranges": ranges and ranges[1]}


def assert_page_matches_database(place, tab):
    """Check that the page shows the same nodes, replicas, versions, ranges and statement rate as the database."""
    wanted, told = read_database_state(place), read_page_state(tab)
    end = time.monotonic() + 60
    while told != wanted and time.monotonic() < end:  # replicas still move after tables were created
        time.sleep(2)
        wanted, told = read_database_state(place), read_page_state(tab)
    assert told == wanted
    before, since = read_statement_count(place)
    time.sleep(12)  # longer than the page's interval between two readings
    after, now = read_statement_count(place)
    rate = (after - before) / (now - since)
    assert read_chart_value(tab, "Statements per second") == pytest.approx(rate, rel=0.4) and rate > RATE / 2


@pytest.mark.thorough
def test_live_page_shows_an_upgrade_and_a_killed_pod(place):
    place.good(NAME, replicas="3", service_type="NodePort")
    load = Workload(Options(place.addresses(f"{NAME}-public"), connections=2, tables=4, rate=RATE))
    load.start()
    with serve_live_page(place) as url, Browser(place.home) as browser:
        one, every = browser.open(url + NAME), browser.open(url)
        healthy = dict.fromkeys(PODS, True)
        until("the page shows three healthy nodes", lambda: read_shown_health(one) == healthy, 30)
        assert_page_matches_database(place, one)

        upgrade = place.start(NAME, image=UPGRADE_IMAGE, operations=["upgrade"])
        until("the step under way is shown", lambda: f"upgrade {NAME}-2" in one.text(), 90)
        await_shown_health(place, one, PODS[2], healthy=False)
        await_shown_health(place, one, PODS[2], healthy=True)

        # Kill the pod to which the page has its SQL session.
        place.kubectl("delete", "pod", PODS[0], "--force", "--grace-period=0")
        await_shown_health(place, one, PODS[0], healthy=False)
        result = upgrade.wait(300)
        assert not result.failed, result.msg
        until("all is well again", lambda: read_shown_health(one) == healthy and "3 / 3" in one.text(), 60)
        assert_page_matches_database(place, one)
        assert one.complaints == every.complaints == []
    summary = load.finish()
    assert summary.rows.lost == 0, summary.lines()


@pytest.mark.thorough
def test_saved_report_shows_the_journal_and_fits_desktop_and_phone_screens(place):
    for end in ("html", "json"):
        wanted = {"content": "report", "dest": str(place.home / f"report.{end}")}
        place.good(NAME, module="kaiwudb.kubernetes.kaiwudb_support_bundle", **wanted)
    past = place.journal(NAME)["history"]
    told = json.loads((place.home / "report.json").read_text(encoding="utf-8"))["operations"]
    fields = itemgetter("name", "since", "until", "took", "outcome")
    assert list(map(fields, told)) == list(map(fields, reversed(past)))
    assert "upgrade" in {item["name"] for item in told}
    with Browser(place.home) as browser:
        tab = browser.open((place.home / "report.html").as_uri())
        content = "document.body?.textContent"  # includes folded sections
        until("the page is there", lambda: NAME in str(tab.value(content)), 30)
        text = " ".join(str(tab.value(content)).split())
        assert [item for item in told if item["name"] not in text or item["change"] not in text] == []
        for width in (1400, 390):
            tab.width(width)
            assert tab.value("document.documentElement.scrollWidth") <= width
        assert tab.complaints == []
