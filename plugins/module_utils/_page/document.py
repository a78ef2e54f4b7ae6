# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The page of clusters as one HTML file that loads nothing else, not even a font.

The page is either served and renews itself, or saved as a file that runs no script. Relative addresses of the served
page: `./` shows all clusters and `./HOST` one; `?lang=zh` chooses the language; `?part=main` returns only the part that
is renewed.
"""

from __future__ import annotations

import base64
import hashlib
import re
import typing as t
from functools import cache
from urllib.parse import quote

from .._cluster.state.engine_health import MAX_FILL_PERCENT
from .._cluster.state.failed_statements import ERROR_LABELS
from .._common.quantities import format_bytes
from .._kube.libraries import import_library
from . import drawing, health, layout
from .files import load_page_files
from .language import Translator, format_exact_time, format_number
from .model import PageData
from .words import LANGUAGES, WORDS

# Content Security Policy: the browser loads and runs nothing else, even if a name or message in the data contained markup.
_POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'"


def format_live_policy() -> str:
    digest = hashlib.sha256(load_page_files()["page.js"].encode()).digest()
    return f"{_POLICY}; script-src 'sha256-{base64.b64encode(digest).decode()}'; connect-src 'self'"


@cache
def load_templates() -> t.Any:
    """Return the Jinja2 environment. Raise KubeError if that library is missing."""
    jinja2 = import_library("jinja2", "the page needs it: pip install jinja2")
    environment = jinja2.Environment(
        # Line breaks and indentation would show as gaps between inline elements, and be sent every second.
        loader=jinja2.FunctionLoader(lambda name: re.sub(r"\n *", "", load_page_files()[name])),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        finalize=lambda value: "" if value is None else value,
    )
    environment.filters.update(bytes=format_bytes, exact_time=format_exact_time, number=format_number)
    environment.globals.update(
        drawing=drawing,
        health=health,
        layout=layout,
        ERROR_LABELS=ERROR_LABELS,
        LANGUAGES=LANGUAGES,
        MAX_FILL_PERCENT=MAX_FILL_PERCENT,
        WORDS=WORDS,
    )
    return environment


def render_document(page: PageData, *, language: str = "en", cluster: str = "") -> str:
    """Return the complete HTML file.

    `language` is en or zh; a saved file contains both and shows this one first. `cluster` is the inventory host of
    the cluster to show; if it is empty, the page shows all clusters.
    """
    if len(page["clusters"]) == 1 and not page["live"]:
        cluster = page["clusters"][0]["host"]
    files = load_page_files()
    policy = format_live_policy() if page["live"] else _POLICY
    return _render(
        "document.html", page, language, host=cluster, policy=policy, style=files["page.css"], script=files["page.js"]
    )


def render_main_element_content(page: PageData, *, language: str, cluster: str) -> str:
    """Return the content of the HTML element `main`. The served page fetches it every second to refresh itself."""
    return _render("cluster.html" if cluster else "overview.html", page, language, host=cluster)


def _render(template: str, page: PageData, language: str, **values: object) -> str:
    say = Translator(language, page["made"])
    # The chosen language comes first, because a browser without :has() shows both.
    translators = [say, *(Translator(code, page["made"]) for code in LANGUAGES if code != say.code)]
    clusters = {item["host"]: item for item in page["clusters"]}
    anchors = {host: f"c{number}" for number, host in enumerate(clusters, 1)}

    def link_to(host: str) -> str:
        if page["live"]:
            return f"./{quote(host, safe='')}?lang={say.code}"
        return f"#{anchors[host]}"

    values.update(page=page, clusters=clusters, anchors=anchors, link_to=link_to, say=say, translators=translators)
    return str(load_templates().get_template(template).render(values))
