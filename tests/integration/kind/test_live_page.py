# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The pages in a real browser: the page of the playbook ui, while a cluster is upgraded under load and a pod is killed, and then the saved report."""

import json
import os
import re
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path

import pytest
from browser import Browser
from kindlab import UPGRADE_IMAGE, is_ready, until

from workload import Options, Workload

NAME = "klp"
PODS = [f"{NAME}-{ordinal}" for ordinal in range(3)]
RATE = 20.0  # statements a second that the workload sends
PICTURES = (
    Path(os.environ["KAIWUDB_PICTURES"]) if "KAIWUDB_PICTURES" in os.environ else None
)  # a directory for screenshots


@contextmanager
def serve_live_page(place):
    """Run the playbook ui, and yield the address that it prints."""
    inventory = place.inventory({NAME: {}}, kaiwudb_namespace=place.namespace)
    playbook = Path(place.python()).with_name("ansible-playbook")
    argv = [playbook, "-i", inventory, "kaiwudb.kubernetes.ui", "-e", "kaiwudb_ui_seconds=900"]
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
    text = tab.value(
        f"[...document.querySelectorAll('figure')].find(one => one.innerText.startsWith({name!r}))?.querySelector('strong').innerText"
    )
    return float(re.sub(r"[^\d.]", "", str(text)) or "nan")


def measure_page_lag(happens, seen):
    """Return the seconds between an event and its appearance on the page."""
    while not happens():
        time.sleep(0.05)
    began = time.monotonic()
    until("the page says it", seen, 30, 0.05)
    return time.monotonic() - began


def is_pod_ready(place, pod):
    return is_ready(place.pods(NAME).get(pod, {}))


def is_node_live(place, pod):
    """Return whether both Kubernetes and the database consider the pod live."""
    return is_pod_ready(place, pod) and place.row_of(NAME, int(pod[-1])).get("is_live") == "true"


def read_statement_count(place):
    """Return the number of statements that all nodes have executed, from their metrics, and the time."""
    texts = (place.exec(pod, "wget", "-qO-", "http://127.0.0.1:8080/_status/vars") for pod in PODS)
    return sum(float(re.search(r"^sql_query_count (\S+)", text, re.M)[1]) for text in texts), time.monotonic()  # type: ignore[index]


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
    assert read_chart_value(tab, "Statements a second") == pytest.approx(rate, rel=0.4) and rate > RATE / 2


@pytest.mark.thorough
def test_live_page_shows_an_upgrade_and_a_killed_pod(place):
    place.good(NAME, replicas="3", service_type="NodePort")
    load = Workload(Options(place.addresses(f"{NAME}-public"), connections=2, tables=4, rate=RATE))
    load.start()
    with serve_live_page(place) as url, Browser(place.home) as browser:
        one, every = browser.open(url + NAME), browser.open(url)
        until(
            "the page shows three nodes that are well", lambda: read_shown_health(one) == dict.fromkeys(PODS, True), 30
        )
        assert_page_matches_database(place, one)

        upgrade = place.start(NAME, image=UPGRADE_IMAGE, operations=["upgrade"])
        until("the step under way is shown", lambda: f"upgrade {NAME}-2" in one.text(), 90)
        lags = {
            "restart": measure_page_lag(
                lambda: not is_pod_ready(place, PODS[2]), lambda: not read_shown_health(one)[PODS[2]]
            )
        }
        for width in (390, 1280, 2560) if PICTURES else ():
            for tab, what in ((one, "upgrade"), (every, "all")):
                tab.width(width)
                tab.picture(PICTURES / f"{what}-{width}.png")  # type: ignore[operator]
        lags["back"] = measure_page_lag(lambda: is_node_live(place, PODS[2]), lambda: read_shown_health(one)[PODS[2]])

        # Kill the pod to which the page has its SQL session.
        place.kubectl("delete", "pod", PODS[0], "--force", "--grace-period=0")
        lags["kill"] = measure_page_lag(
            lambda: not is_pod_ready(place, PODS[0]), lambda: not read_shown_health(one).get(PODS[0])
        )
        result = upgrade.wait(300)
        assert not result.failed, result.msg
        until(
            "all is well again",
            lambda: read_shown_health(one) == dict.fromkeys(PODS, True) and "3 / 3" in one.text(),
            60,
        )
        assert_page_matches_database(place, one)
        assert one.complaints == every.complaints == []
    summary = load.finish()
    assert summary.rows.lost == 0, summary.lines()
    # Only printed, not checked, because a busy machine makes the page slower.
    print(f"seen after {', '.join(f'{name} {seconds:.1f} s' for name, seconds in lags.items())}")


@pytest.mark.thorough
def test_saved_report_shows_the_journal_and_fits_desktop_and_phone_screens(place):
    for end in ("html", "json"):
        wanted = {"content": "report", "dest": str(place.home / f"report.{end}")}
        place.good(NAME, module="kaiwudb.kubernetes.kaiwudb_support_bundle", **wanted)
    past = place.journal(NAME)["history"]
    told = json.loads((place.home / "report.json").read_text(encoding="utf-8"))["operations"]
    fields = ("name", "since", "until", "took", "outcome")
    assert [[item[field] for field in fields] for item in told] == [
        [item[field] for field in fields] for item in reversed(past)
    ]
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
