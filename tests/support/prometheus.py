# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs Prometheus on 127.0.0.1 with the collection's alerts."""

from __future__ import annotations

import json
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.alerts import build_alert_rules

from tests.support.background import running
from tests.support.local_cluster import reserve_port, until

NAMESPACE, NAME = "db", "orders"
CLUSTER = {"namespace": NAMESPACE, "app_kubernetes_io_instance": NAME}


def target_labels(instance: str) -> dict[str, str]:
    """Return the labels that a PodMonitor adds to the series of a pod, as far as alerts and dashboard use them."""
    return {**CLUSTER, "app_kubernetes_io_name": "kaiwudb", "instance": instance}


@contextmanager
def run_prometheus(directory: Path, *jobs: Mapping[str, Any], short_wait: str = "") -> Iterator[Prometheus]:
    """Run a Prometheus that scrapes these jobs and evaluates the alerts every second.

    `short_wait` replaces the five minutes for which some alerts wait.
    """
    directory.mkdir()
    rules, config = directory / "rules.yml", directory / "prometheus.yml"
    alerts = build_alert_rules(NAMESPACE, NAME)
    for rule in alerts["groups"][0]["rules"]:
        if short_wait and rule["for"] == "5m":
            rule["for"] = short_wait
    rules.write_text(json.dumps(alerts))  # JSON is YAML
    often = {"scrape_interval": "1s", "evaluation_interval": "1s"}
    config.write_text(json.dumps({"global": often, "rule_files": [str(rules)], "scrape_configs": jobs}))
    with reserve_port() as held:
        prometheus = Prometheus(f"127.0.0.1:{held.getsockname()[1]}")
        files = (f"--config.file={config}", f"--storage.tsdb.path={directory}/data")
        with running(["prometheus", *files, f"--web.listen-address={prometheus.address}"], directory / "log"):
            until(f"Prometheus is ready, see {directory}/log", prometheus.is_ready)
            yield prometheus


@dataclass
class Prometheus:
    address: str

    def is_ready(self) -> bool:
        with suppress(OSError), urllib.request.urlopen(f"http://{self.address}/-/ready", timeout=3):
            return True
        return False

    def ask(self, what: str, **parameters: object) -> Any:
        """Call Prometheus' API, such as `query` or `rules`, and return the data."""
        url = f"http://{self.address}/api/v1/{what}?{urllib.parse.urlencode(parameters)}"
        try:
            with urllib.request.urlopen(url, timeout=30) as answer:
                return json.load(answer)["data"]
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{parameters}: {error.read().decode()}") from None

    def query(self, text: str) -> list[Any]:
        """Return the present result of a query. Grafana's `$__rate_interval` is replaced by a minute."""
        return self.ask("query", query=text.replace("$__rate_interval", "1m"))["result"]
