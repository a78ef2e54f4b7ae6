# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs Prometheus on 127.0.0.1 with the collection's alerts."""

from __future__ import annotations

import importlib.util
import json
import subprocess
import sys
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterable, Mapping
from pathlib import Path
from types import ModuleType
from typing import Any

from local.cluster import die_with_parent, reserve_port, until

REPO = Path(__file__).resolve().parents[3]
NAMESPACE, NAME = "db", "orders"


def _import_monitoring() -> ModuleType:
    """Import the collection's monitoring.py without the rest of the collection."""
    path = REPO / "plugins/module_utils/_cluster/spec/monitoring.py"
    spec = importlib.util.spec_from_file_location("_monitoring", path)
    assert spec is not None and spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    sys.modules[spec.name] = module  # dataclasses need the module here
    spec.loader.exec_module(module)
    return module


monitoring = _import_monitoring()


def target_labels(instance: str) -> dict[str, str]:
    """Return the labels that a PodMonitor adds to the series of a pod, as far as alerts and dashboard use them."""
    return {
        "app_kubernetes_io_name": "kaiwudb",
        "app_kubernetes_io_instance": NAME,
        "namespace": NAMESPACE,
        "instance": instance,
    }


def static_job(addresses: Mapping[str, str]) -> dict[str, Any]:
    """Return the scrape configuration for database processes. ``addresses`` has the host:port of their HTTP port by
    pod.
    """
    configs = [{"targets": [address], "labels": target_labels(pod)} for pod, address in addresses.items()]
    return {"job_name": "kaiwudb", "metrics_path": monitoring.PATH, "static_configs": configs}


class Prometheus:
    """A Prometheus server, as a context manager.

    Args:
        jobs: its scrape_configs.
        seconds: interval between two scrapes, and between two evaluations of the alerts.
    """

    def __init__(self, directory: Path, jobs: Iterable[Mapping[str, Any]], seconds: int = 1) -> None:
        directory.mkdir(parents=True, exist_ok=True)
        self.directory = directory
        rules = directory / "rules.yml"
        rules.write_text(json.dumps(monitoring.build_alert_rules(NAMESPACE, NAME)), encoding="utf-8")  # JSON is YAML
        config = {
            "global": {"scrape_interval": f"{seconds}s", "evaluation_interval": f"{seconds}s"},
            "rule_files": [str(rules)],
            "scrape_configs": list(jobs),
        }
        (directory / "prometheus.yml").write_text(json.dumps(config), encoding="utf-8")

    def __enter__(self) -> Prometheus:
        self._held = reserve_port()
        self.address = f"127.0.0.1:{self._held.getsockname()[1]}"
        self._log = (self.directory / "log").open("wb")
        self._process = subprocess.Popen(
            [
                "prometheus",
                f"--config.file={self.directory}/prometheus.yml",
                f"--storage.tsdb.path={self.directory}/data",
                f"--web.listen-address={self.address}",
            ],
            stdout=self._log,
            stderr=subprocess.STDOUT,
            preexec_fn=die_with_parent,
        )
        until(f"Prometheus is ready, see {self.directory}/log", self._is_ready)
        return self

    def __exit__(self, *exc: object) -> None:
        self._process.kill()
        self._process.wait()
        self._log.close()
        self._held.close()

    def _is_ready(self) -> bool:
        try:
            with urllib.request.urlopen(f"http://{self.address}/-/ready", timeout=3) as answer:
                return bool(answer.status == 200)
        except OSError:
            return False

    def ask(self, what: str, **parameters: object) -> Any:
        """Call Prometheus' API, such as C(query) or C(rules), and return the data."""
        url = f"http://{self.address}/api/v1/{what}?{urllib.parse.urlencode(parameters)}"
        try:
            with urllib.request.urlopen(url, timeout=30) as answer:
                return json.load(answer)["data"]
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{parameters}: {error.read().decode()}") from None

    def query(self, text: str) -> list[Any]:
        """Return the present result of a query. Grafana's C($__rate_interval) is replaced by a minute."""
        found: list[Any] = self.ask("query", query=text.replace("$__rate_interval", "1m"))["result"]
        return found
