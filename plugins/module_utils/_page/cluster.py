# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The page's view of one cluster, from its problems to its past operations. Pure. PRIVATE to the collection."""

from __future__ import annotations

import typing as t
from shlex import quote

from .._common.quantities import format_bytes
from . import charts, database
from .attention import GOOD, HINT, STOPPED
from .health import (
    SIGNS,
    classify_data_availability,
    find_unexpected_concerns,
    format_last_backup_age,
    format_running_versions,
    judge_displayed_state,
    mark_nodes_stopped_by_step,
    render_state_icon,
)
from .html import Html, join_html, render_section, tag
from .language import format_exact_time, format_number
from .operations import render_current_operation, render_past_operations
from .places import render_node_table, render_zones

if t.TYPE_CHECKING:
    from .language import Translator
    from .model import ClusterData, Concern, PageData

Data = t.Mapping[str, t.Any]
_MIN_CLUSTERS_WITHOUT_TOOLTIPS = 6  # in a saved page of many clusters, the charts' tooltips would take megabytes


def render_cluster_view(page: PageData, cluster: ClusterData, translator: Translator) -> Html:
    """Return the view of one cluster in five groups, which a wide screen shows side by side.

    Sections without data are left out.
    """
    report, insight, work = mark_nodes_stopped_by_step(cluster) or {}, cluster["insight"], cluster["work"]
    operations = [item for item in report.get("operations", ()) if item["until"] or not work]
    with_tooltips = page["live"] or len(page["clusters"]) < _MIN_CLUSTERS_WITHOUT_TOOLTIPS
    lines = insight["lines"] if insight else None
    groups = {
        "now": (
            _render_concerns("attention", page, cluster, translator),
            render_current_operation(work, translator) if work else None,
            charts.render_all_charts(lines, translator, with_tooltips=with_tooltips) if lines and lines["at"] else None,
        ),
        "where": (
            render_section(translator, "places", render_zones(report, translator)) if report.get("zones") else None,
            render_node_table(report, translator) if report.get("nodes") else None,
        ),
        "data": tuple(render(insight, translator) for render in database.SECTIONS) if insight else (),
        "care": (
            _render_concerns("hints", page, cluster, translator),
            _render_backups(report["backups"], translator) if report.get("backups") else None,
            _render_certificates(report["cluster"], translator) if report and report["cluster"]["security"] else None,
        ),
        "past": (
            render_past_operations(operations, translator, unfold_newest=not page["live"]) if operations else None,
            _render_warning_events(report["events"], translator) if report.get("events") else None,
            _render_unreadable_parts(report["missing"], translator) if report.get("missing") else None,
        ),
    }
    shown = (tag("div", *parts, class_=f"group {name}", data_key=name) for name, parts in groups.items() if any(parts))
    footer = None
    if report and not page["live"]:
        footer = tag("footer", translator("made", at=format_exact_time(page["made"]), server=report["server"]))
    return join_html((_render_header(cluster, translator), tag("div", *shown, class_="groups"), footer))


def _render_header(cluster: ClusterData, translator: Translator) -> Html:
    report, state, trouble, place = cluster["report"], judge_displayed_state(cluster), cluster["trouble"], None
    if report:
        outdated = translator("from_then", since=cluster["seen"])
        verdict = outdated if trouble else translator.translate_and_join(report["verdict"])
        name = report["cluster"]["name"]
        namespace = translator("namespace", namespace=report["cluster"]["namespace"])
        place = tag("small", namespace if name == cluster["host"] else f"{name} · {namespace}")
    else:
        verdict = translator("unread" if trouble else "not_yet")
    sign = "" if state in (GOOD, STOPPED) else f"{SIGNS[state]} "
    return tag(
        "header",
        tag("h1", cluster["host"], " ", place),
        tag("p", render_state_icon(state, translator), verdict, class_=f"verdict {state}", role="status"),
        _render_summary(report, translator) if report else None,
        class_="head",
        data_title=f"{sign}{cluster['host']} · KaiwuDB",
    )


def _render_summary(report: Data, translator: Translator) -> Html:
    summary, backups = report["cluster"], report["backups"] or {}
    live, total, days = summary["nodes_live"], report["total_ranges"], summary["certificate_days"]
    availability = classify_data_availability(report)
    facts = {
        "version": format_running_versions(report),
        "nodes_live": None if live is None else f"{live} / {summary['replicas']}",
        "data": translator(availability) if availability else None,
        "ranges": None if total is None else format_number(total),
        "disks": _format_disk_usage(report["disks"], translator) if report["disks"] else None,
        "certificates": None if days is None else translator("days_left", days=days),
        "last_backup": format_last_backup_age(backups, translator),
        "proven": translator.format_age(backups["proved"]) if backups.get("proved") else None,
    }
    return _render_definition_list(facts, translator, css_class="facts")


def _format_disk_usage(disks: Data, translator: Translator) -> str:
    """Return how full the fullest disk is, and when it will be full or stop growing."""
    code = "disks_full" if disks["full_at"] else "disks_level" if disks["levels_at"] else "disks_now"
    return translator(code, percent=disks["percent"], full=str(disks["full_at"])[:10], level=disks["levels_at_percent"])


def _render_definition_list(facts: t.Mapping[str, object], translator: Translator, css_class: str = "told") -> Html:
    """Return the facts that are not empty, each with its title. The keys of C(facts) are codes in words.py."""
    shown = (tag("div", tag("dt", translator(title)), tag("dd", fact)) for title, fact in facts.items() if fact)
    return tag("dl", *shown, class_=css_class)


# ---- what needs attention


def _render_concerns(
    title: t.Literal["attention", "hints"], page: PageData, cluster: ClusterData, translator: Translator
) -> Html | None:
    """Return the section with all problems or all hints, each with the command that solves it; None if it is empty."""
    concerns = [item for item in find_unexpected_concerns(cluster) if (item["state"] == HINT) is (title == "hints")]
    if not concerns:
        return None
    lines = (_render_concern(item, page, cluster, translator) for item in concerns)
    return render_section(translator, title, tag("ul", *lines, class_="concerns"))


def _render_concern(concern: Concern, page: PageData, cluster: ClusterData, translator: Translator) -> Html:
    state, command = concern["state"], None
    if concern["remedy"]:
        # With an element for each word, a narrow screen breaks no line after an option's dashes.
        words = (tag("span", word) for word in _format_playbook_command(page, cluster, concern["remedy"]).split(" "))
        copy = tag("button", translator("copy"), type="button", data_copied=translator("copied"))
        command = tag("div", tag("code", Html(" ".join(words))), copy if page["live"] else None, class_="command")
    bullet = tag("span", "·", class_="sign", aria_hidden="true")
    about = (tag("strong", concern["about"]), " ") if concern["about"] else ()
    text = tag("p", *about, translator.translate_sentence(concern))
    return tag("li", bullet if state == HINT else render_state_icon(state, translator), text, command, class_=state)


def _format_playbook_command(page: PageData, cluster: ClusterData, remedy: str) -> str:
    """Return the complete ansible-playbook command for a remedy, which is the name of a playbook with its options."""
    playbook, _space, options = remedy.partition(" ")
    inventory = page["inventory"] or "inventory.yml"
    line = f"ansible-playbook -i {inventory} kaiwudb.kubernetes.{playbook} --limit {quote(cluster['host'])} {options}"
    return line.rstrip()


# ---- backups and certificates


def _render_backups(backups: Data, translator: Translator) -> Html:
    last, proved = backups["last"], backups["proved"]
    newest: object = translator("none_known")
    if last:
        details = (
            *(translator(f"some_{name}", **{name: last[name]}) for name in ("databases", "tables") if last.get(name)),
            None if last["rows"] is None else translator("rows", rows=last["rows"]),
            format_bytes(last["size"]) if last["size"] else None,
            last["where"],
        )
        text = " · ".join(filter(None, details))
        newest = join_html((translator.render_age(last["at"]), tag("small", text) if text else None))
    facts = {
        "newest": newest,
        "proven": translator.render_age(proved) if proved else translator("never") if last else None,
        "schedule": backups["schedule"] or translator("none"),
        "running": f"{translator('since', since=backups['running'])} {backups['waits']}"
        if backups["running"]
        else None,
    }
    return render_section(translator, "backups", _render_definition_list(facts, translator))


def _render_certificates(summary: Data, translator: Translator) -> Html:
    days = summary["certificate_days"]
    facts = {
        "security": translator(f"by_{summary['security']}"),
        "certificates": None if days is None else translator("days_left", days=days),
    }
    return render_section(translator, "certificates", _render_definition_list(facts, translator))


# ---- what went wrong


def _render_warning_events(events: t.Sequence[Data], translator: Translator) -> Html:
    lines = []
    for event in events:
        title = tag("strong", f"{event['about']} {event['reason']}")
        how_often = translator("event" if event["at"] else "event_once", count=event["count"], at=event["at"])
        lines.append(tag("li", title, tag("span", how_often, class_="dim"), tag("p", event["message"])))
    return render_section(translator, "events", tag("ul", *lines))


def _render_unreadable_parts(missing: t.Mapping[str, str], translator: Translator) -> Html:
    lines = (tag("li", tag("strong", what), tag("p", why)) for what, why in missing.items())
    return render_section(translator, "missing", tag("ul", *lines))
