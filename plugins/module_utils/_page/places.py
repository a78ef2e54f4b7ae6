# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The page's sections about zones, Kubernetes nodes, pods and disks. Pure. PRIVATE to the collection."""

from __future__ import annotations

import typing as t

from .._cluster.state.engine_health import MAX_FILL_PERCENT
from .health import render_state_icon, strip_version_prefix
from .html import Html, render_table_section, tag
from .language import format_number

if t.TYPE_CHECKING:
    from .language import Translator
    from .model import Report

Data = t.Mapping[str, t.Any]
# The title of each column for html.render_table(), by field of the node.
_COLUMNS = {
    "pod": "pod",
    "id": "#node_id",
    "kubernetes_node": "machine",
    "zone": "-zone_short",
    "build": "build",
    "replicas": "#replicas",
    "volume": "-volume_name",
    "size": "#volume_size",
    "disk_percent": "#disk",
    "started_at": "started",
    "note": "~note",
}


def render_zones(report: Report, translator: Translator) -> Html:
    nodes = {node["pod"] or f"node {node['id']}": node for node in report["nodes"]}
    return tag("div", *(_render_zone(zone, nodes, translator) for zone in report["zones"]), class_="zones")


def _render_zone(zone: Data, nodes: t.Mapping[str, Data], translator: Translator) -> Html:
    kube_nodes = zone["kubernetes_nodes"]
    return tag(
        "div",
        tag("h3", translator("zone", name=zone["name"])) if zone["name"] else None,
        tag("ul", *(_render_kube_node(kube_node, nodes, translator) for kube_node in kube_nodes), class_="machines"),
        class_="zone",
        style=f"--machines:{len(kube_nodes)}",
    )


def _render_kube_node(kube_node: Data, nodes: t.Mapping[str, Data], translator: Translator) -> Html:
    problems = ", ".join(map(translator, kube_node["wrong"]))
    title = tag("span", kube_node["name"] or translator("no_machine"))
    return tag(
        "li",
        tag("h4", title, " ", tag("em", problems) if problems else None),
        *(_render_pod(nodes[name], translator) for name in kube_node["pods"]),
        *(tag("p", translator("unused_volume", name=name), class_="dim") for name in kube_node["unused_volumes"]),
        class_="wrong" if problems else None,
    )


def _render_pod(node: Data, translator: Translator) -> Html:
    percent, usage, bar_html = node["disk_percent"], None, None
    if percent is not None:
        disk_size = tag("span", " ", translator("disk_of", size=node["disk_size"]), class_="of")
        usage = tag("small", translator("disk_used", percent=percent), disk_size)
        used = tag("i", style=f"width:{min(100, max(1, percent))}%")
        bar_html = tag("span", used, class_="bar full" if percent >= MAX_FILL_PERCENT else "bar")
    elif node["size"]:  # not known how full: the database has not answered
        usage = tag("small", translator("volume_of", size=node["size"]))
    return tag(
        "div",
        tag("strong", render_state_icon(node["state"], translator), node["pod"] or translator("node", id=node["id"])),
        " ",
        tag("span", translator("node", id=node["id"]), class_="dim") if node["id"] and node["pod"] else None,
        _render_node_problem(node, translator, "p"),
        bar_html,
        " ",
        usage,
        class_=f"pod {node['state']}",
    )


def _render_node_problem(node: Data, translator: Translator, element: str) -> Html | None:
    """Return what is wrong with a node as an HTML element; None if nothing is."""
    if not node["condition"]:
        return None
    return tag(element, translator.translate_sentence(node["condition"]), class_=f"said {node['state']}")


def render_node_table(report: Report, translator: Translator) -> Html:
    """Return the section with the table of database nodes. Columns without any value are left out."""
    nodes = report["nodes"]
    keys = [key for key in _COLUMNS if key == "pod" or any(node[key] not in (None, "") for node in nodes)]
    rows = [[_render_node_cell(node, key, translator) for key in keys] for node in nodes]
    return render_table_section(translator, "nodes", [_COLUMNS[key] for key in keys], rows)


def _render_node_cell(node: Data, key: str, translator: Translator) -> object:
    value = node[key]
    if key == "pod":
        return tag("span", render_state_icon(node["state"], translator), value or translator("node", id=node["id"]))
    if key == "note":
        return _render_node_problem(node, translator, "span") or ""
    if value is None:
        return "–"
    if key == "build":
        return strip_version_prefix(value)
    if key == "started_at":
        return translator.render_age(value)
    if key == "disk_percent":
        return f"{value} %"
    return format_number(value) if key == "replicas" else value
