# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A statement outlasts the idle limit of a load balancer before the API server."""

from urllib.parse import urlsplit

import pytest
import yaml

from tests.support.idle_relay import idle_relay
from tests.support.kind.kindlab import SQL

pytestmark = [pytest.mark.thorough, pytest.mark.independent, pytest.mark.subjects("kubernetes", "sql")]


@pytest.mark.parametrize("transport", ["wire", "exec"])
def test_statement_outlasts_the_idle_limit(place, tmp_path, transport):
    place.good("kw", single_node=True)
    config = yaml.safe_load(place.kubeconfig.read_text())
    cluster = config["clusters"][0]["cluster"]
    server = urlsplit(cluster["server"])
    with idle_relay((server.hostname, server.port), idle_seconds=9) as (host, port):
        cluster["server"] = f"https://{host}:{port}"
        cluster.setdefault("tls-server-name", server.hostname)
        path = tmp_path / "kubeconfig"
        path.write_text(yaml.safe_dump(config))
        how = {"transport": transport, "statement_timeout": 60, "environment": {"K8S_AUTH_KUBECONFIG": str(path)}}
        assert place.good("kw", module=SQL, query="SELECT pg_sleep(15)", **how).seconds >= 15
