# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Builds the shell script that prepares a pod, and then replaces itself by the database. Pure.

The script defines functions, and calls them with the cluster's values. It must be POSIX shell, and pass ShellCheck.
Kubernetes changes `$$` and `$(NAME)` in it. `parse_start_command` reads it, so it must not have the word `start`.
"""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from hashlib import sha256

from .start_command import (
    CERTIFICATES,
    CERTS_DIR,
    NAMESPACE_VARIABLE,
    OWN_REGION,
    TOPOLOGY,
    TOUCH_WAL_LEVEL,
    format_security_flag,
)

CERTIFICATES_LATE = 75  # exit code of the reload if the kubelet has not updated the files yet
_IN_BACKGROUND = "</dev/null >/dev/null 2>&1 &"

# The slashes keep `parse_start_command` from taking a namespace named `start` for the subcommand.
_CHECK_NAMESPACE = f"""\
check_namespace() {{
  if [ "/${NAMESPACE_VARIABLE}" != "$1" ]; then
    echo "ERROR: this pod is a copy from namespace ${{1#/}}." \\
      "It does not run here, because it would join the original database." >&2
    exit 1
  fi
}}"""

_COPY_CERTIFICATES = f"""\
copy_certificates() (
  umask 077
  cp -f {CERTIFICATES}/* {CERTS_DIR}/
)"""

_READ_LOCALITY = f"""\
read_locality() {{
  file="{TOPOLOGY}/$POD_NAME"
  locality=
  if [ -s "$file" ]; then
    read -r locality <"$file"
  fi
}}"""

# With a storage class, the scheduler chooses the zone. The run then writes it into the file, and below it the Kubernetes
# node. A pod with an empty store (but for lost+found) waits for that, because an older file describes another volume. A
# pod with data must start without a run, too: it takes any file, and waits at most two minutes for one.
_AWAIT_LOCALITY = f"""\
has_data() {{
  ls -d "$1"/[!l]* >/dev/null 2>&1
}}

await_locality() {{
  store=$1
  file="{TOPOLOGY}/$POD_NAME"
  locality=
  seconds=0
  while true; do
    if [ -e "$file" ]; then
      {{
        read -r locality
        read -r kube_node
      }} <"$file"
      if [ "$kube_node" = "$KAIWUDB_KUBE_NODE" ] || has_data "$store"; then
        return
      fi
    elif [ "$seconds" -ge 120 ] && has_data "$store"; then
      return
    fi
    if [ "$seconds" = 0 ]; then
      echo "waiting until playbook deploy tells this pod its zone" >&2
    fi
    seconds=$((seconds + 1))
    sleep 1
  done
}}"""

# The SQLSTATEs are those of a release that does not know the statement. The warning comes after 85 s, and then hourly.
_APPLY_WAL_LEVEL = f"""\
touch_wal_level() {{
  timeout -s KILL 20 "$@" -e "{TOUCH_WAL_LEVEL}" 2>&1
}}

apply_wal_level() {{
  store=$1
  shift
  attempts=0
  until touch_wal_level "$@" | grep -qE 'UPDATE 0|SQLSTATE: (42|0A)'; do
    attempts=$((attempts + 1))
    sleep $((attempts < 30 ? 1 : 5))
    if [ $((attempts % 720)) = 40 ]; then
      echo "WARNING: ts.wal.wal_level is still not in force, so a power failure can lose rows:"
      touch_wal_level "$@"
    fi
  done
  sync -f "$store"
}}"""

# The engine never syncs the files of a new or altered table, and crashes at its start if they are incomplete.
_SYNC_NEW_TABLES = """\
sync_new_tables() {
  store=$1
  while sleep 1; do
    if find "$store/tsdb/schema" -maxdepth 2 -mmin -1 | grep -q .; then
      sync -f "$store"
    fi
  done
}"""

# The time series engine never deletes its log files (lg_writer_file.cpp of KWDB 3.2.1). So each pod does it once an hour, and
# keeps the newest 100 MB, as the engine does with its other logs.
_DELETE_OLD_LOGS = """\
delete_old_logs() {
  store=$1
  while sleep 3600; do
    bytes=0
    stat -c '%Y %n %s' "$store"/logs/TsEngine.*.log | sort -rn | while read -r _ log size; do
      bytes=$((bytes + size))
      if [ "$bytes" -gt 100000000 ]; then
        rm -f "$log"
      fi
    done
  done
}"""

_RELOAD = f"""\
{_COPY_CERTIFICATES}

if [ "$(cat {CERTIFICATES}/* | sha256sum)" != "$1  -" ]; then
  exit {CERTIFICATES_LATE}
fi
copy_certificates || exit 1
kill -HUP 1"""


@dataclass(frozen=True, kw_only=True)
class Preparation:
    """What a pod does besides running the database."""

    store: str
    sql_port: int
    only_namespace: str = ""  # the namespace outside which the pod refuses to start
    is_secure: bool = False
    adds_locality: bool = False
    awaits_locality: bool = False  # whether the locality is only known when the pod has its Kubernetes node
    has_own_region: bool = False  # whether the pod is a region of its own within its locality
    syncs_store: bool = False  # whether rows must survive a power failure


def wrap_in_start_script(command: Sequence[str], preparation: Preparation) -> list[str]:
    """Return the container's command: the script with `command` as its arguments, or only that if it needs no script."""
    parts = _list_parts(preparation)
    if not parts:
        return list(command)
    functions = [function for function, _call in parts]
    calls = [call for _function, call in parts]
    # "exec" replaces the shell by the engine, so that the engine gets SIGTERM.
    body = "\n\n".join([*functions, "\n".join([*calls, 'exec "$@"'])])
    return ["/bin/sh", "-c", f"{_format_header(body)}\n{body}", "sh", *command]


def _list_parts(preparation: Preparation) -> list[tuple[str, str]]:
    """Return the definition and the call of each function that the pod needs."""
    store = shlex.quote(preparation.store)
    parts = []
    if preparation.is_secure:
        parts.append((_COPY_CERTIFICATES, "copy_certificates || exit 1"))
    if preparation.adds_locality:
        parts.append(_build_locality_part(preparation))
    if preparation.syncs_store:
        security = format_security_flag(CERTS_DIR if preparation.is_secure else None)
        client = f'"$1" sql {security} --host=localhost:{preparation.sql_port}'
        parts.append((_APPLY_WAL_LEVEL, f"apply_wal_level {store} {client} </dev/null >&2 &"))
        parts.append((_SYNC_NEW_TABLES, f"sync_new_tables {store} {_IN_BACKGROUND}"))
    if parts:
        parts.append((_DELETE_OLD_LOGS, f"delete_old_logs {store} {_IN_BACKGROUND}"))
    if preparation.only_namespace:
        parts.insert(0, (_CHECK_NAMESPACE, f"check_namespace /{preparation.only_namespace}"))
    return parts


def _build_locality_part(preparation: Preparation) -> tuple[str, str]:
    region = OWN_REGION if preparation.has_own_region else ""
    add_argument = f'if [ -n "$locality" ]; then\n  set -- "$@" "--locality=$locality{region}"\nfi'
    if not preparation.awaits_locality:
        return _READ_LOCALITY, f"read_locality\n{add_argument}"
    end_on_sigterm = "trap 'exit 143' TERM"  # process 1 ignores signals for which it has no handler
    return _AWAIT_LOCALITY, f"{end_on_sigterm}\nawait_locality {shlex.quote(preparation.store)}\n{add_argument}"


def _format_header(body: str) -> str:
    """Return the first line of a script. By its checksum, later releases know the script without having its text."""
    return f"# Written by kaiwudb.kubernetes, checksum {sha256(body.encode()).hexdigest()[:12]}"


def has_valid_checksum(script: str) -> bool:
    """Return whether the script is as this or another release has written it."""
    header, _newline, body = script.partition("\n")
    return header == _format_header(body)


def build_reload_command(certificate_files: Mapping[str, str]) -> list[str]:
    """Return the command that makes the engine of a pod load these certificates.

    It ends with exit code `CERTIFICATES_LATE` if the pod does not have them yet.
    """
    content = "".join(certificate_files[name] for name in sorted(certificate_files))
    return ["/bin/sh", "-c", _RELOAD, "sh", sha256(content.encode()).hexdigest()]
