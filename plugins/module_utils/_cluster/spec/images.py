# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Names of container images. Pure."""

from __future__ import annotations

import re

# From KWDB's README.
KWDB = "docker.io/kwdb/kwdb"
KWDB_IN_CHINA = "registry.cn-hangzhou.aliyuncs.com/kwdb/kwdb"
KWDB_AT_GITHUB = "ghcr.io/kwdb/kwdb"

_SHORT_NAME_ERROR = re.compile("ImageInspectError|short.name")  # only CRI-O reports these


def qualify_image(image: str) -> str:
    """Return the image's full name, as Docker and containerd complete it. CRI-O may refuse a short one."""
    registry, slash, _rest = image.partition("/")
    if slash and registry != "docker.io" and ("." in registry or ":" in registry or registry == "localhost"):
        return image
    path = image.removeprefix("docker.io/")
    return f"docker.io/{path}" if "/" in path else f"docker.io/library/{path}"


def is_same_image(first: str | None, second: str | None) -> bool:
    return qualify_image(first or "") == qualify_image(second or "")


def suggest_other_names(image: str, error: str) -> str:
    """Return sentences on the full name and the mirrors of an image that cannot be pulled; "" if there are none."""
    full_name = qualify_image(image)
    sentences = []
    if _SHORT_NAME_ERROR.search(error) and not image.startswith("docker.io/") and full_name != image:
        sentences.append(f"CRI-O needs the name with its registry, such as {full_name}.")
    tag = full_name.removeprefix(KWDB)
    if tag.startswith((":", "@")):
        sentences.append(f"Without Docker Hub, use {KWDB_IN_CHINA}{tag} (mainland China) or {KWDB_AT_GITHUB}{tag}.")
    return " ".join(sentences)
