# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Builds the database's start command for the StatefulSet, and parses that of existing pods. Pure."""

from __future__ import annotations

import itertools
import re
from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Any, NamedTuple

from .._common.store_files import CLAIM_TEMPLATE_NAME
from .profiles import PROFILES, START_SINGLE_REPLICA, Profile

# Each pod needs the locality of its Kubernetes node as an argument. A pod cannot read the node's labels, and all pods have
# the same template. So a ConfigMap has a file for each pod, which the start script reads. A new node then changes only the
# ConfigMap; a change of the template would restart all pods.
TOPOLOGY = "/etc/kaiwudb.kubernetes/topology"
# A locality may have two regions: constraints match both, and REBALANCE uses the last one (rebalance_replica.go in the engine).
OWN_REGION = ",region=$POD_NAME"

# The engine refuses private keys that other users can read, but the kubelet lets the pod's group read the files of a
# Secret. So the start script copies them to a directory in memory. After a SIGHUP the engine, which is process 1, reads
# them again.
CERTIFICATES = "/etc/kaiwudb.kubernetes/certificates"
CERTS_DIR = "/kaiwudb/certs"
# The engine ignores the setting ts.wal.wal_level at its start, until the table of settings is written (TSOpen and
# UpdateSetting in KWDB 3.2.2). So each pod writes to that table, without changing a value, until its node has the level.
TOUCH_WAL_LEVEL = (
    r"""UPDATE system.settings SET \"lastUpdated\" = now() WHERE name = 'ts.wal.wal_level' """
    "AND value != (SELECT wal_level::STRING FROM kwdb_internal.kwdb_tse_info)"
)
# A copy of a pod in another namespace has the addresses and the identity of the original, and would join its cluster.
NAMESPACE_VARIABLE = "KAIWUDB_POD_NAMESPACE"


def find_database_container(template: Mapping[str, Any]) -> dict[str, Any]:
    """Return the container that runs the database: the one named kaiwudb, else with the data volume, else the first."""
    containers: Sequence[dict[str, Any]] = template["spec"]["containers"]
    named = [item for item in containers if item["name"] == "kaiwudb"]
    mounts = [(item, mount["name"]) for item in containers for mount in item.get("volumeMounts") or ()]
    return [*named, *(item for item, volume in mounts if volume == CLAIM_TEMPLATE_NAME), *containers][0]


def build_start_command(
    profile: Profile,
    *,
    advertise: str,
    join: Sequence[str] = (),
    single_node: bool = False,
    single_replica: bool = False,
    certs_dir: str | None = None,
    cache: str = ".25",
    max_sql_memory: str = ".25",
    binary: str | None = None,
    sql_port: int | None = None,
    http_port: int | None = None,
    brpc_port: int | None = None,
    extra: Sequence[str] = (),
) -> list[str]:
    """Build the start command as a list of arguments.

    The engine listens on 0.0.0.0, because bRPC refuses an address without a host (addr_validation.go, br_mgr.cpp).

    Args:
        advertise: host[:port] by which other nodes connect to this one. It may contain ``$(POD_NAME)``.
        join: host:port of the first nodes.
        certs_dir: None means ``--insecure``.
        cache, max_sql_memory: a size, or a fraction of the memory, such as ``.25``.
    """
    sql = sql_port or profile.sql_port
    host, _colon, port = advertise.partition(":")
    subcommand = START_SINGLE_REPLICA if single_replica else "start"
    if single_node:
        subcommand = profile.start_single
    arguments = [binary or profile.binary, subcommand, "--logtostderr"]
    arguments.append(format_security_flag(certs_dir))
    arguments += [f"--listen-addr=0.0.0.0:{sql}", f"--advertise-addr={host}:{port or sql}"]
    arguments.append(f"--http-addr=0.0.0.0:{http_port or profile.http_port}")
    if profile.brpc_port and not single_node:  # start-single-node sets it to 127.0.0.1 itself
        arguments.append(f"--brpc-addr=0.0.0.0:{brpc_port or profile.brpc_port}")
    arguments += [f"--store={profile.store}", f"--cache={cache}", f"--max-sql-memory={max_sql_memory}"]
    if not single_node:
        arguments.append(f"--join={','.join(join)}")
    return [*arguments, *extra]


def has_sync_script(container: Mapping[str, Any]) -> bool:
    return any(TOUCH_WAL_LEVEL in word for word in container.get("command") or ())


def format_security_flag(certs_dir: str | None) -> str:
    return f"--certs-dir={certs_dir}" if certs_dir else "--insecure"


class StartSettings(NamedTuple):
    """What the collection needs to know about a container's start command."""

    binary: str | None  # None if the command does not show it
    insecure: bool
    certs_dir: str | None  # directory in the container; None if the cluster is insecure


_SUBCOMMANDS = {"start", START_SINGLE_REPLICA, *(profile.start_single for profile in PROFILES.values())}


def parse_start_settings(container: Mapping[str, Any]) -> StartSettings:
    """Return the binary and the TLS settings in a container's start command, which a shell script may wrap."""
    shell_words, subcommand_index = _split_into_shell_words(container)
    program = shell_words[subcommand_index - 1] if subcommand_index else ""
    binary = None if program.rpartition("/")[2] in ("", "sh", "bash", "exec") else program
    flags = dict(reversed(_parse_flags(shell_words)))  # if a flag is repeated, the first one counts
    insecure = flags.get("insecure", "false").lower() not in ("false", "f", "0")
    return StartSettings(binary, insecure, flags.get("certs-dir") or None)


class Flag(NamedTuple):
    """An argument without its dashes."""

    name: str
    value: str  # "" if it has none


class StartCommand(NamedTuple):
    """The subcommand and the flags with which a container starts the database."""

    subcommand: str
    flags: tuple[Flag, ...]


_SWITCHES = ("insecure", "logtostderr", "background")  # the next word is not the value of these flags
_WORD = re.compile(r"""(?:\$\([^)]*\)|"[^"]*"|'[^']*'|[^\s"'$;]|\$)+|;""")


@lru_cache(maxsize=32)  # each command of the engine looks into the long start script of its pod
def _split_command(command: str) -> tuple[str, ...]:
    return tuple(word.replace('"', "").replace("'", "") for word in _WORD.findall(command.replace("\\\n", " ")))


def _split_into_shell_words(container: Mapping[str, Any]) -> tuple[list[str], int | None]:
    """Split a container's command and arguments into words, like a shell.

    Return the words, and the index of the database's subcommand, such as `start`; None if there is none.
    """
    command = " ".join(map(str, [*(container.get("command") or []), *(container.get("args") or [])]))
    words = list(_split_command(command))
    return words, next((index for index, word in enumerate(words) if word in _SUBCOMMANDS), None)


def _parse_flags(shell_words: Sequence[str]) -> list[Flag]:
    flags = []
    for word, next_word in itertools.pairwise([*shell_words, "-"]):
        name, equals, value = word.lstrip("-").partition("=")
        if word.startswith("-"):
            has_separate_value = not equals and name not in _SWITCHES and not next_word.startswith("-")
            flags.append(Flag(name, next_word if has_separate_value else value))
    return flags


def parse_start_command(container: Mapping[str, Any]) -> StartCommand | None:
    """Return the subcommand and flags with which a container starts the database; None if a script file hides them."""
    shell_words, subcommand_index = _split_into_shell_words(container)
    if subcommand_index is None:
        return None
    following = shell_words[subcommand_index + 1 :]
    arguments = itertools.takewhile(lambda word: word not in (";", "&&", "||", "|", "&"), following)
    return StartCommand(shell_words[subcommand_index], tuple(_parse_flags(list(arguments))))
