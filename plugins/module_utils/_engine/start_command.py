# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Builds the database's start command for the StatefulSet, and parses that of existing pods. Pure."""

from __future__ import annotations

import itertools
import re
from collections.abc import Mapping, Sequence
from functools import lru_cache
from hashlib import sha256
from typing import Any, NamedTuple

from .._common.store_files import CLAIM_TEMPLATE_NAME
from .profiles import PROFILES, START_SINGLE_REPLICA, Profile

# Each pod needs the locality of its Kubernetes node as an argument. A pod cannot read the node's labels, and all pods have
# the same template. So a ConfigMap has a file for each pod, which the start command reads. A new node then changes only the
# ConfigMap; a change of the template would restart all pods.
TOPOLOGY = "/etc/kaiwudb.kubernetes/topology"
_ADD_LOCALITY = (
    f'f="{TOPOLOGY}/$POD_NAME"; [ -s "$f" ] && {{ read -r where < "$f" || :; set -- "$@" "--locality=$where"; }}; '
)
# With a storage class, the scheduler chooses the zone. The run then writes it into the file, and below it the Kubernetes
# node. A pod with an empty store (but for lost+found) waits for that, because an older file describes another volume. A
# pod with data must start without a run, too: it takes any file, and waits at most two minutes for one.
_AWAIT_LOCALITY = (
    f'f="{TOPOLOGY}/$POD_NAME"; n=0; where=; machine=; '
    'while [ -e "$f" ] && { read -r where; read -r machine; } < "$f"; [ "$machine" != "$KAIWUDB_KUBE_NODE" ]; do '
    'ls -d STORE/[!l]* >/dev/null 2>&1 && { [ -e "$f" ] || [ $n -ge 120 ]; } && break; '
    '[ $n = 0 ] && echo "waiting until playbook deploy tells this pod its zone" >&2; n=$((n + 1)); sleep 1; done; '
    '[ -n "$where" ] && set -- "$@" "--locality=$where"; '
)
_END_ON_SIGTERM = "trap 'exit 143' TERM; "  # process 1 ignores signals for which it has no handler
# A locality may have two regions: constraints match both, and REBALANCE uses the last one (rebalance_replica.go in the engine).
OWN_REGION = ",region=$POD_NAME"

# The engine refuses private keys that other users can read, but the kubelet lets the pod's group read the files of a
# Secret. So the start command copies them to a directory in memory. After a SIGHUP the engine, which is process 1, reads
# them again.
CERTIFICATES = "/etc/kaiwudb.kubernetes/certificates"
CERTS_DIR = "/kaiwudb/certs"
_COPY_CERTIFICATES = f"(umask 077; cp -f {CERTIFICATES}/* {CERTS_DIR}/) || exit 1; "
# The time series engine never deletes its log files (lg_writer_file.cpp of KWDB 3.2.1). So each pod does it once an hour, and
# keeps the newest 100 MB, as the engine does with its other logs.
_DELETE_OLD_LOGS = (
    '(while sleep 3600; do for w; do case "$w" in --store=*) cd "${w#*=}/logs";; esac; done; n=0; '
    'for f in $(ls -t TsEngine.*.log); do n=$((n + $(stat -c %s "$f"))); [ $n -le 100000000 ] || rm -f "$f"; done; done) '
    "</dev/null >/dev/null 2>&1 & "
)
# The engine ignores the setting ts.wal.wal_level at its start, until the table of settings is written (TSOpen and
# UpdateSetting in KWDB 3.2.2). So each pod writes to that table, without changing a value, until its node has the level.
_TOUCH_WAL_LEVEL = (
    r"""UPDATE system.settings SET \"lastUpdated\" = now() WHERE name = 'ts.wal.wal_level' """
    "AND value != (SELECT wal_level::STRING FROM kwdb_internal.kwdb_tse_info)"
)
_ASK = f'timeout -s KILL 20 "$1" sql CONNECTION -e "{_TOUCH_WAL_LEVEL}" 2>&1'
_IS_DONE = (
    "grep -qE 'UPDATE 0|SQLSTATE: (42|0A)'"  # the SQLSTATEs are those of a release that does not know the statement
)
_PAUSE = "n=$((n + 1)); sleep $((n < 30 ? 1 : 5))"
# The engine never syncs the files of a new or altered table, and crashes at its start if they are incomplete.
_SYNC_NEW_TABLES = "while sleep 1; do find STORE/tsdb/schema -maxdepth 2 -mmin -1 | grep -q . && sync -f STORE; done"
_KEEP_STORE_SYNCED = (
    f'(n=0; ask() {{ {_ASK}; }}; until ask "$1" | {_IS_DONE}; do {_PAUSE}; [ $((n % 720)) != 40 ] || '
    '{ echo "WARNING: ts.wal.wal_level is still not in force, so a power failure can lose rows:"; ask "$1"; }; '
    f"done; sync -f STORE) </dev/null >&2 & ({_SYNC_NEW_TABLES}) </dev/null >/dev/null 2>&1 & "
)
_SILENT_SYNC_SCRIPT = (  # of release 1.4.0
    f"(n=0; until {_ASK} | {_IS_DONE}; do {_PAUSE}; done; sync -f STORE; {_SYNC_NEW_TABLES}) </dev/null >/dev/null 2>&1 & "
)
# A copy of a pod in another namespace has the addresses and the identity of the original, and would join its cluster.
NAMESPACE_VARIABLE = "KAIWUDB_POD_NAMESPACE"
# The slashes keep `parse_start_command` from taking a namespace named `start` for the subcommand.
_CHECK_NAMESPACE = (
    f'[ "/${NAMESPACE_VARIABLE}" = "/HOME" ] || {{ echo "ERROR: this pod is a copy from namespace HOME. '
    'It does not run here, because it would join the original database." >&2; exit 1; }; '
)
CERTIFICATES_LATE = 75  # exit code of the reload if the kubelet has not updated the files yet
_RELOAD = (
    f'[ "$(cat {CERTIFICATES}/* | sha256sum)" = "$1  -" ] || exit {CERTIFICATES_LATE}; {_COPY_CERTIFICATES}kill -HUP 1'
)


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
    arguments.append(_format_security_flag(certs_dir))
    arguments += [f"--listen-addr=0.0.0.0:{sql}", f"--advertise-addr={host}:{port or sql}"]
    arguments.append(f"--http-addr=0.0.0.0:{http_port or profile.http_port}")
    if profile.brpc_port and not single_node:  # start-single-node sets it to 127.0.0.1 itself
        arguments.append(f"--brpc-addr=0.0.0.0:{brpc_port or profile.brpc_port}")
    arguments += [f"--store={profile.store}", f"--cache={cache}", f"--max-sql-memory={max_sql_memory}"]
    if not single_node:
        arguments.append(f"--join={','.join(join)}")
    return [*arguments, *extra]


def wrap_in_preparation_script(
    command: Sequence[str],
    *,
    add_locality: bool,
    copy_certificates: bool,
    own_region: bool = False,
    provisioned_store: str = "",
    only_namespace: str = "",
    sync_script: str = "",
) -> list[str]:
    """Wrap the start command in a shell script if the pod must check or prepare something.

    A script that prepares something also deletes old logs.

    Args:
        add_locality: add the pod's locality from its file in TOPOLOGY.
        copy_certificates: copy the certificates to CERTS_DIR.
        own_region: make the pod a region of its own within its locality.
        provisioned_store: the directory of the store, if a storage class provides it. The pod then waits for its file.
        only_namespace: the namespace outside which the pod refuses to start.
        sync_script: the result of `build_sync_script`, if rows must survive a power failure.
    """
    locality = _ADD_LOCALITY
    if provisioned_store:
        locality = _END_ON_SIGTERM + _AWAIT_LOCALITY.replace("STORE", provisioned_store)
    if own_region:
        locality = locality.replace("=$where", f"=$where{OWN_REGION}")
    preparation = (_COPY_CERTIFICATES if copy_certificates else "") + (locality if add_locality else "")
    preparation += sync_script
    if preparation:
        preparation += _DELETE_OLD_LOGS
    if only_namespace:
        preparation = _CHECK_NAMESPACE.replace("HOME", only_namespace) + preparation
    # "exec" replaces the shell by the engine, so that the engine gets SIGTERM.
    script = f'{preparation}exec "$@"'
    return ["/bin/sh", "-c", script, "sh", *command] if preparation else list(command)


def build_sync_script(*, store: str, sql_port: int, certs_dir: str | None) -> str:
    """Return the part of the start script that makes up for what the engine fails to sync."""
    connection = f"{_format_security_flag(certs_dir)} --host=localhost:{sql_port}"
    return _fill_in(_KEEP_STORE_SYNCED, connection, store)


def _fill_in(script: str, connection: str, store: str) -> str:
    return script.replace("CONNECTION", connection).replace("STORE", store)


def restore_silent_sync_script(script: str) -> str:
    """Return the start script with the part of `build_sync_script` as an earlier release wrote it."""
    found = re.search(r" sql (\S+ \S+) -e .* find (\S+)/tsdb/schema", script)
    if not found:
        return script
    return script.replace(_fill_in(_KEEP_STORE_SYNCED, *found.groups()), _fill_in(_SILENT_SYNC_SCRIPT, *found.groups()))


def has_sync_script(container: Mapping[str, Any]) -> bool:
    return any(_TOUCH_WAL_LEVEL in word for word in container.get("command") or ())


def _format_security_flag(certs_dir: str | None) -> str:
    return f"--certs-dir={certs_dir}" if certs_dir else "--insecure"


def remove_log_deletion_from_script(script: str) -> str:
    """Return the start script without the part that deletes old log files, as earlier releases wrote it."""
    return script.replace(_DELETE_OLD_LOGS, "")


def build_reload_command(certificate_files: Mapping[str, str]) -> list[str]:
    """Return the command that makes the engine of a pod load these certificates.

    It ends with exit code `CERTIFICATES_LATE` if the pod does not have them yet.
    """
    content = "".join(certificate_files[name] for name in sorted(certificate_files))
    return ["/bin/sh", "-c", _RELOAD, "sh", sha256(content.encode()).hexdigest()]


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
