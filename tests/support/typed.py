# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Odd values that users type, and the encodings in which editors save a text file."""

from __future__ import annotations

from datetime import date, datetime, timezone
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.gate_catalog import WAIVABLE
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import OPTIONS

# Values of all types that an option may get by mistake.
NONSENSE: tuple[Any, ...] = (
    None, "", " ", "\n", "\ufeff", "\0", "no", "None", "null", "~", "0", "-1", "1.50", "1e999", "NaN", "٣", "５", "1 2", "{", "[", "[]", "{}", '""',
    True, False, 0, -1, 7, 23, 2.5, float("nan"), float("inf"), 10**400, "9" * 5000, date(2026, 12, 21), datetime(2026, 12, 21, tzinfo=timezone.utc),
    [], [None], [[]], [{}], ["a", 1, None], {}, {"a": None}, {"": ""}, {1: 2}, {"a": {"b": [1]}}, "a,b", "--x,--y=1,2", "x" * 70_000, "a\nb", "ü", "$(x)",
)  # fmt: skip


def saved_forms(text: str) -> dict[str, bytes]:
    """Return the text in several encodings and with several line ends, by description."""
    plain = text.encode()
    return {
        "as it is": plain,
        "byte order mark": text.encode("utf-8-sig"),
        "UTF-16 with a byte order mark": text.encode("utf-16"),
        "UTF-16 of the other kind": "\ufeff".encode("utf-16-be") + text.encode("utf-16-be"),
        "UTF-32 with a byte order mark": text.encode("utf-32"),
        "Windows' line ends": plain.replace(b"\n", b"\r\n"),
        "both, from Notepad": text.replace("\n", "\r\n").encode("utf-8-sig"),
        "no line end at its end": plain.rstrip(b"\n"),
        "empty lines at its end": plain + b"\n\r\n",
        "blanks behind its lines": plain.replace(b"\n", b" \n"),
    }


def undecodable_forms(text: str) -> dict[str, bytes]:
    """Return the text in encodings that cannot be detected, and some binary files, by description.

    Args:
        text: It must contain letters beyond ASCII.
    """
    chinese = f"{text}\n# 订单编号与价格\n"
    return {
        "Chinese Windows": chinese.encode("gb18030"),
        "Western Windows": f"{text}\n# Köln, Straße\n".encode("cp1252", "replace"),
        "UTF-16 without a byte order mark": text.encode("utf-16-le"),
        "DER": b"\x30\x82\x03\x10\x02\x01\x00\x80",
        "an archive": b"PK\x03\x04\x14\x00\x00\x00\x08\x00" + bytes(range(256)),
    }


DIGEST = "sha256:" + "a" * 64


def of_kind(*kinds):
    """Return the names of the options of these kinds."""
    return [option.name for option in OPTIONS if option.kind in kinds]


# An option, a value that is refused, and the words of the message that tell this refusal from others (… is any text).
# tests/integration/api_server/test_cluster_modules.py sends the first value of each option through Ansible.
BAD = [
    *[(option.name, "nonsense", ", ".join(option.choices)) for option in OPTIONS if option.kind == "str" and option.choices],
    *[(option, "perhaps", "'perhaps'") for option in of_kind("bool")],
    *[(option, "My Disk", "'My Disk' … DNS name") for option in of_kind("dns_name")],
    *[(option, "x", "dict") for option in of_kind("dict", "texts")],
    *[(option, "x", "list") for option in of_kind("list", "named")],
    *[(option, port, f"{port} … port") for option in of_kind("port") for port in (0, 65536, -1)],
    *[(option, "/etc/ca.pem", "-----BEGIN") for option in of_kind("pem")],
    *[(option.name, option.minimum - 1, f"Use {option.minimum} or more")
      for option in OPTIONS if option.minimum is not None and option.name != "replicas"],
    *[("name", text, "at most 40") for text in ("Kw", "k_w", "k.w", "-kw", "kw-", "k" * 41, "k w", "ü")],
    ("name", "7kw", "begin … letter"), ("name", "kwbase", "KWBASE_PORT"),
    ("namespace", "n" * 64, "at most 63"), ("namespace", "a.b", "at most 63"),
    ("create_namespace", 2, "2"), ("engine", "KWDB", "kwdb, kwdb2, bini"), ("engine", ["kwdb"], "single text"),
    *[("image", text, f"{text!r} … tag … digest") for text in ("kwdb/kwdb", "r.example:5000/kwdb")],
    *[("image", text, f"{text!r} … a-z")
      for text in ("a:", "a@sha256:1", "a b:1", ":1", "a:1/", "a:" + "t" * 129, "KWDB/kwdb:1", "kwdb/KWDB:1", "kwdb//kwdb:1", "/kwdb:1", "a..b:1", "-a:1")],
    ("image", DIGEST, " id … image"), ("backup_image", "python", "tag … digest"),
    ("image_pull_secrets", ["a", "B"], "'B'"), ("image_pull_secrets", {"a": 1}, "list"), ("local_nodes", "W1", "'W1'"),
    ("security", "tls", "insecure (generated: TLS"), ("storage", "nfs", "local, dynamic (local: "),
    *[("issuer", text, f"{text!r} … issuer") for text in ("company", "Issuer/", "issuer/a")],
    ("issuer", "Issuer/A", "'A'"), ("storage_class", "a." * 126 + "bc", "DNS name"), ("cluster_domain", "a..b", "DNS name"),
    ("certificates_since", "yesterday", "'yesterday'"), ("ca_since", "17.12.2026", "'17.12.2026'"),
    *[("replicas", number, f"{number} … allowed") for number in (0, 2, -3, "2", "0")],
    ("replicas", 1, "without single_node=true"),
    *[(option, text, f"{text!r} … whole")
      for option in ("replicas", "soak", "sql_port", "pause_after") for text in ("3_0", "٣", "0x10", "3.0", "one")],
    *[(option, text, f"{text!r} … quantity") for option in of_kind("quantity") for text in ("ten", "0", "-1Gi", "10GB", "1 Gi")],
    *[("local_path", text, repr(text)) for text in ("data", "/", "/a/../b", "/a b", "//a", "/a//b", "/$HOME", "..")],
    *[(option, "[1]", "dict") for option in ("env", "pod_labels")], ("env", 3, "dict"), ("tolerations", {"a": 1}, "list"),
    ("extra_args", "--a= --b=c", "'--a= --b=c' … several"), ("extra_args", "a=1,--b", "'a=1'"), ("extra_args", 3, "list"),
    *[("outside_hosts", [text], f"{text!r} … port") for text in ("db", "root", "db.example.com:26257", "https://db.example.com", "[::1]")],
    ("outside_sources", "example.com", "203.0.113.0/24"), ("outside_sources", "203.0.113.7/24", "203.0.113.0/24 for the range"),
    ("outside_sources", ["203.0.113.7"] * 1001, "1000 or fewer"),
    ("outside_hosts", "db.*.example.com", "DNS name"), ("backup_schedule", "tomorrow", "every 6 hours"),
    ("operations", "create,destroy", "destroy … allowed"), ("forget", ["name"], "name … allowed"),
    ("waive", ["nodes_needed"], ", ".join(WAIVABLE)), ("restart_together", "zones", "'zones'"),
]  # fmt: skip
