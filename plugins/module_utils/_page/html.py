# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Builds HTML elements and escapes all text in them. Pure. PRIVATE to the collection."""

from __future__ import annotations

import typing as t
from html import escape

if t.TYPE_CHECKING:
    from .language import Translator

Rows = t.Collection[t.Sequence[object]]
_VOID_ELEMENTS = ("meta", "link", "input")  # elements without content and end tag


class Html(str):
    """Text that is already HTML. Any other text is escaped when it is inserted."""


def tag(element: str, /, *inside: object, **attributes: object) -> Html:
    """Return an HTML element.

    Attributes that are None or empty are left out. `class_` becomes `class`, and `data_label` becomes `data-label`.
    """
    shown = "".join(
        f' {key.rstrip("_").replace("_", "-")}="{escape(str(value))}"'
        for key, value in attributes.items()
        if value is not None and value != ""
    )
    return Html(f"<{element}{shown}>{join_html(inside)}" + ("" if element in _VOID_ELEMENTS else f"</{element}>"))


def join_html(parts: t.Iterable[object]) -> Html:
    """Join parts into HTML. None is left out."""
    return Html("".join([part if isinstance(part, Html) else escape(str(part)) for part in parts if part is not None]))


def render_labelled_icon(sign: str, label: str, css_class: str = "") -> Html:
    """Return a symbol such as ✓, followed by a label that only screen readers present."""
    symbol = tag("span", sign, class_=f"sign {css_class}".strip(), aria_hidden="true")
    return join_html((symbol, tag("span", label, " ", class_="unseen")))


def render_table(translator: Translator, name: str, titles: t.Sequence[str], rows: Rows, empty: str) -> Html:
    """Return an HTML table whose first column names each row. Without rows, return the text C(empty).

    C(titles), C(empty) and C(name), the label for screen readers, are codes in words.py. A title can have prefixes:
    `#` marks a column of numbers, `-` one that narrow screens hide, and `~` one whose content is also shown elsewhere.
    """
    if not rows:
        return tag("p", translator(empty), class_="dim")
    marks = {"#": "figure", "-": "more", "~": "again"}
    columns = []
    for title in titles:
        code = title.lstrip("#-~")
        columns.append((translator(code), " ".join(marks[mark] for mark in title.removesuffix(code))))
    head = (tag("th", title, scope="col", class_=css_class) for title, css_class in columns)
    lines = []
    for first, *others in rows:
        cells = zip(others, columns[1:], strict=True)
        shown = (tag("td", cell, data_label=title, class_=css_class) for cell, (title, css_class) in cells)
        lines.append(tag("tr", tag("th", first, scope="row"), *shown))
    return tag("table", tag("thead", tag("tr", *head)), tag("tbody", *lines), aria_label=translator(name))


def render_section(translator: Translator, css_class: str, *inside: object, title: str = "") -> Html:
    """Return a section of the page with its heading. Without a C(title), C(css_class) is its code in words.py."""
    title = title or translator(css_class)
    return tag("section", tag("h2", title), *inside, class_=css_class, aria_label=title, data_key=css_class)


def render_table_section(
    translator: Translator, name: str, titles: t.Sequence[str], rows: Rows, empty: str = "none_yet"
) -> Html:
    return render_section(translator, name, render_table(translator, name, titles, rows, empty))
