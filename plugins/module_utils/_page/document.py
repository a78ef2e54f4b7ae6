# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The page of clusters as one HTML file that loads nothing else, not even a font. Pure. PRIVATE to the collection.

The page is either served and renews itself, or saved as a file that runs no script. Relative addresses of the served
page: `./` shows all clusters and `./HOST` one; `?lang=zh` chooses the language; `?part=main` returns only the part that
is renewed.
"""

from __future__ import annotations

import base64
import hashlib
import typing as t
from urllib.parse import quote

from .cluster import render_cluster_view
from .html import Html, tag
from .language import Translator, format_exact_time
from .overview import render_overview
from .script import SCRIPT
from .style import STYLE
from .words import LANGUAGES

if t.TYPE_CHECKING:
    from .model import PageData

_HASH = base64.b64encode(hashlib.sha256(SCRIPT.encode()).digest()).decode()
# Content Security Policy: the browser loads and runs nothing else, even if a name or message in the data contained markup.
_POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'"
LIVE_POLICY = f"{_POLICY}; script-src 'sha256-{_HASH}'; connect-src 'self'"


def render_document(page: PageData, *, language: str = "en", cluster: str = "") -> str:
    """Return the complete HTML file.

    `language` is en or zh; a saved file contains both and shows this one first. `cluster` is the inventory host of
    the cluster to show; if it is empty, the page shows all clusters.
    """
    translator = Translator(language, page["made"])
    live = page["live"]
    hosts = [item["host"] for item in page["clusters"]]
    shown_host = cluster or (hosts[0] if len(hosts) == 1 and not live else "")
    body = (_render_served_page_body if live else _render_saved_file_body)(page, translator, shown_host)
    head = tag(
        "head",
        tag("meta", charset="utf-8"),
        tag("meta", name="viewport", content="width=device-width, initial-scale=1"),
        tag("meta", http_equiv="Content-Security-Policy", content=LIVE_POLICY if live else _POLICY),
        tag("meta", name="color-scheme", content="light dark"),
        tag("link", rel="icon", href="data:,"),
        tag("title", f"{shown_host} · KaiwuDB" if shown_host else translator("clusters")),
        tag("style", Html(STYLE)),
    )
    return f"<!DOCTYPE html>\n{tag('html', head, body, lang=translator.code)}\n"


def render_main_element_content(page: PageData, *, language: str, cluster: str) -> Html:
    """Return the content of the HTML element `main`. The served page fetches it every second to refresh itself."""
    translator = Translator(language, page["made"])
    return _render_cluster_or_all(
        page, translator, cluster, lambda host: f"./{quote(host, safe='')}?lang={translator.code}"
    )


def _render_cluster_or_all(
    page: PageData, translator: Translator, cluster: str, link_to: t.Callable[[str], str]
) -> Html:
    if not cluster:
        return render_overview(page, translator, link_to)
    [shown] = [item for item in page["clusters"] if item["host"] == cluster]
    return render_cluster_view(page, shown, translator)


def _render_served_page_body(page: PageData, translator: Translator, shown_host: str) -> Html:
    languages = (
        tag("a", name, href=f"?lang={code}", lang=code, aria_current="true" if code == translator.code else None)
        for code, name in LANGUAGES.items()
    )
    back = tag("a", "← ", translator("all_clusters"), href=f"./?lang={translator.code}")
    no_answer = tag("strong", translator("gone"), " ", tag("time"))
    return tag(
        "body",
        tag("a", translator("skip"), href="#main", class_="skip"),
        tag(
            "div",
            tag("nav", back if shown_host else tag("span", "KaiwuDB"), aria_label=translator("all_clusters")),
            tag("span", translator("live_page"), class_="live"),
            tag("nav", *languages, aria_label=translator("language"), class_="languages"),
            class_="top",
        ),
        tag("p", no_answer, " ", translator("gone_help"), id="gone", role="alert", hidden="hidden"),
        tag("main", render_main_element_content(page, language=translator.code, cluster=shown_host), id="main"),
        tag("script", Html(SCRIPT)),
    )


def _render_saved_file_body(page: PageData, translator: Translator, shown_host: str) -> Html:
    """Return the body of a saved file, which contains the overview and all clusters in both languages.

    It needs no script: a radio button selects the language, and the URL's fragment selects the cluster.
    """
    anchors = {item["host"]: f"c{number}" for number, item in enumerate(page["clusters"], 1)}
    # The chosen language comes first, because a browser without :has() shows both.
    translators = [translator, *(Translator(code, page["made"]) for code in LANGUAGES if code != translator.code)]
    buttons, views = [], []
    for code, name in LANGUAGES.items():
        checked = "checked" if code == translator.code else None
        button = tag("input", type="radio", name="language", value=code, checked=checked)
        buttons.append(tag("label", button, name, lang=code))
    for host in [shown_host] if shown_host else ["", *anchors]:
        versions = (
            _render_view_for_file(page, each, host, anchors, is_only_view=bool(shown_host)) for each in translators
        )
        css_class = "view first" if host == shown_host else "view"
        views.append(tag("div", *versions, id=anchors.get(host, "all"), class_=css_class))
    choice = tag("fieldset", tag("legend", translator("language"), class_="unseen"), *buttons, class_="languages")
    return tag("body", tag("div", tag("span", "KaiwuDB"), choice, class_="top"), tag("main", *views))


def _render_view_for_file(
    page: PageData, translator: Translator, host: str, anchors: t.Mapping[str, str], *, is_only_view: bool
) -> Html:
    back = tag("p", tag("a", "← ", translator("all_clusters"), href="#all")) if host and not is_only_view else None
    footer = tag("footer", translator("made_fleet", at=format_exact_time(page["made"]))) if not host else None
    view = _render_cluster_or_all(page, translator, host, lambda name: f"#{anchors[name]}")
    return tag("div", back, view, footer, lang=translator.code, class_="words")
