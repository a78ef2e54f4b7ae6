# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""All clusters of a play on one page, and the messages about them at the terminal."""

from __future__ import annotations

import threading
import time
import typing as t
from collections.abc import Sequence

from .._common.call import ModuleCall
from .._common.times import format_utc
from .._page import health
from .._page.document import render_document, render_main_element_content
from .._page.language import Translator
from .._page.model import ClusterData, PageData
from .server import PageRequest
from .watcher import OpenPage, WatchedCluster, Watcher

_OPEN_SECONDS = 15.0  # a page counts as open for so long after its last request; a visible page sends one every second
_MAX_RENDER_AGE = 10.0  # seconds after which the page is rendered again without changes, because it shows ages
_FIRST_READ_SECONDS = 10.0  # for so many seconds, no cluster is read a second time before all were read once
_MAX_BUSY_CLUSTERS = 8  # clusters that do heavy work at the same time; each waits for answers half of the time
_PAUSE_PER_CLUSTER = 0.025  # seconds that each cluster adds to the pause between two reads, which is at least 1 second


class Fleet:
    """Watches all clusters and renders their page.

    `live`: whether the page renews itself. `inventory` is the argument of -i in the commands that the page shows.
    """

    def __init__(
        self, clusters: Sequence[WatchedCluster], call: ModuleCall, *, live: bool = True, inventory: str = ""
    ) -> None:
        self._live, self._inventory = live, inventory
        self._last_requests: dict[str, float] = {}  # time of the last request, by host; "" for the overview
        self._rendered: dict[PageRequest, tuple[t.Any, str]] = {}
        self._render_lock = threading.Lock()
        self._began = float("-inf")
        # Limits how many clusters do heavy work at the same time. So the clusters of a long list appear on the page one
        # after the other, and not all late.
        self.turns = threading.Semaphore(0)
        self.pause = max(1.0, _PAUSE_PER_CLUSTER * len(clusters))  # seconds between two reads of a cluster
        self.watchers = {cluster.host: Watcher(cluster, call, self) for cluster in clusters}

    def start(self) -> None:
        self._last_requests[""] = self._began = time.monotonic()
        for watcher in self.watchers.values():
            watcher.start()
        self.turns.release(_MAX_BUSY_CLUSTERS)  # only now, because starting threads is slow while hundreds are at work

    def stop(self) -> None:
        for watcher in self.watchers.values():
            watcher.stop()

    def is_waiting_for_first_reads(self) -> bool:
        """Return whether a cluster has not been read yet; always False after the first `_FIRST_READ_SECONDS`."""
        is_starting = time.monotonic() - self._began < _FIRST_READ_SECONDS
        return is_starting and not all(watcher.is_ready_to_show for watcher in self.watchers.values())

    def find_page_open_in_browser(self, host: str) -> OpenPage:
        """Return what a browser has open: this cluster's page (`one`), the overview (`all`), or neither (`none`).

        If the page is saved as a file, return `one`, because the file needs all details.
        """
        open_since = time.monotonic() - _OPEN_SECONDS
        if not self._live or self._last_requests.get(host, float("-inf")) > open_since:
            return "one"
        return "all" if self._last_requests.get("", float("-inf")) > open_since else "none"

    def _select_one_or_all_watchers(self, host: str) -> t.Collection[Watcher]:
        return [self.watchers[host]] if host else self.watchers.values()

    def build_page_data(self, host: str = "") -> PageData:
        """Return the data for the page of the cluster with this inventory host; without a host, for all clusters."""
        clusters = [watcher.build_cluster_data() for watcher in self._select_one_or_all_watchers(host)]
        return {"made": format_utc(), "live": self._live, "inventory": self._inventory, "clusters": clusters}

    def render_page(self, request: PageRequest) -> str | None:
        """Return the requested HTML and record that this page is open. Return None for an unknown cluster.

        The HTML is cached until something changes.
        """
        if request.cluster and request.cluster not in self.watchers:
            return None
        self._last_requests[request.cluster] = time.monotonic()
        with self._render_lock:
            versions = tuple(watcher.version for watcher in self._select_one_or_all_watchers(request.cluster))
            state = versions, int(time.monotonic() / _MAX_RENDER_AGE)
            if request not in self._rendered or self._rendered[request][0] != state:
                render = render_main_element_content if request.is_refresh else render_document
                html = render(self.build_page_data(request.cluster), language=request.language, cluster=request.cluster)
                self._rendered[request] = state, html
            return self._rendered[request][1]


class StateChanges:
    """Messages for the terminal: a line whenever the state of a cluster changes."""

    def __init__(self) -> None:
        self._last_states: dict[str, tuple[str, ...]] = {}

    def format_if_state_changed(self, cluster: ClusterData) -> str:
        """Return a line about the cluster's new state; "" if it has not changed since the last call.

        The first call returns a line only if there is a problem or an operation under way.
        """
        report, work = cluster["report"], cluster["work"]
        if report is None and not cluster["trouble"]:
            return ""
        translator, state = Translator("en", format_utc()), health.judge_displayed_state(cluster)
        problem = "" if state in health.CALM_STATES else state
        under_way = translator.translate_operation(work["name"], work["change"]) if work and not work["stopped"] else ""
        if (problem, under_way) == self._last_states.get(cluster["host"], ("", "")):
            return ""
        self._last_states[cluster["host"]] = problem, under_way
        if report and not problem:
            return under_way or str(report["headline"])
        return "   ".join(filter(None, (health.format_state_line(cluster, translator), under_way)))
