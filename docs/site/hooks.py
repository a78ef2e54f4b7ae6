# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What mkdocs.yml cannot say: anchors of Chinese headings, each page's own language, and the way to the same page in the other one."""

from __future__ import annotations

import re

from pymdownx.slugs import slugify

LANGUAGES = {"en": "English", "zh": "中文"}
HOME = {"en": "README.md", "zh": "README.zh.md"}
WARNING = re.compile(r"^> \[!WARNING\]\n((?:>.*\n)+)", re.MULTILINE)


def on_config(config):
    """Anchors as GitHub makes them, in any script."""
    config.mdx_configs.setdefault("toc", {})["slugify"] = slugify(case="lower")
    return config


def on_page_markdown(markdown, page, config, files):
    """Convert GitHub's warnings into admonitions."""
    title = "警告" if page.file.src_uri.startswith("docs/zh/") else "Warning"
    return WARNING.sub(lambda found: f'!!! warning "{title}"\n' + re.sub(r"(?m)^> ?", "    ", found[1]), markdown)


def on_page_context(context, page, config, nav):
    """The theme's own words in the page's language; beside it the same page in each language that has it."""
    here = page.file.src_uri
    mine = "zh" if here in (HOME["zh"],) or here.startswith("docs/zh/") else "en"
    config.theme["language"] = mine
    there = {item.file.src_uri: item.url for item in nav.pages}
    config.extra["alternate"] = [
        {
            "lang": language,
            "name": name,
            "link": there.get(here.replace(f"docs/{mine}/", f"docs/{language}/", 1)) or there[HOME[language]],
        }
        for language, name in LANGUAGES.items()
    ]
    return context
