# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells the start scripts that a release has written from edited ones. Pure."""

from __future__ import annotations

import re

from .start_script import has_valid_checksum

# Up to release 1.5.0, a script was one line of these parts. The sign … stands for a value of the cluster.
_ASK = (
    r'timeout -s KILL 20 "$1" sql … --host=localhost:… -e "UPDATE system.settings SET \"lastUpdated\" = now() '
    "WHERE name = 'ts.wal.wal_level' AND value != (SELECT wal_level::STRING FROM kwdb_internal.kwdb_tse_info)\" 2>&1"
)
_RETRY = "grep -qE 'UPDATE 0|SQLSTATE: (42|0A)'; do n=$((n + 1)); sleep $((n < 30 ? 1 : 5))"
_SYNC = "while sleep 1; do find …/tsdb/schema -maxdepth 2 -mmin -1 | grep -q . && sync -f …; done"
_FILE = 'f="/etc/kaiwudb.kubernetes/topology/$POD_NAME"'
_PARTS = (
    '[ "/$KAIWUDB_POD_NAMESPACE" = "/…" ] || { echo "ERROR: this pod is a copy from namespace …. '
    'It does not run here, because it would join the original database." >&2; exit 1; }; ',
    "(umask 077; cp -f /etc/kaiwudb.kubernetes/certificates/* /kaiwudb/certs/) || exit 1; ",
    f'{_FILE}; [ -s "$f" ] && {{ read -r where < "$f" || :; set -- "$@" "--locality=…"; }}; ',
    f"trap 'exit 143' TERM; {_FILE}; n=0; where=; machine=; "
    'while [ -e "$f" ] && { read -r where; read -r machine; } < "$f"; [ "$machine" != "$KAIWUDB_KUBE_NODE" ]; do '
    'ls -d …/[!l]* >/dev/null 2>&1 && { [ -e "$f" ] || [ $n -ge 120 ]; } && break; '
    '[ $n = 0 ] && echo "waiting until playbook deploy tells this pod its zone" >&2; n=$((n + 1)); sleep 1; done; '
    '[ -n "$where" ] && set -- "$@" "--locality=…"; ',
    f"(n=0; until {_ASK} | {_RETRY}; done; sync -f …; {_SYNC}) </dev/null >/dev/null 2>&1 & ",
    f'(n=0; ask() {{ {_ASK}; }}; until ask "$1" | {_RETRY}; [ $((n % 720)) != 40 ] || '
    '{ echo "WARNING: ts.wal.wal_level is still not in force, so a power failure can lose rows:"; ask "$1"; }; '
    f"done; sync -f …) </dev/null >&2 & ({_SYNC}) </dev/null >/dev/null 2>&1 & ",
    '(while sleep 3600; do for w; do case "$w" in --store=*) cd "${w#*=}/logs";; esac; done; n=0; '
    'for f in $(ls -t TsEngine.*.log); do n=$((n + $(stat -c %s "$f"))); [ $n -le 100000000 ] || rm -f "$f"; done; done) '
    "</dev/null >/dev/null 2>&1 & ",
)


def is_script_of_a_release(script: str) -> bool:
    if has_valid_checksum(script):
        return True
    optional_parts = "".join(f"(?:{re.escape(part)})?" for part in _PARTS)
    return bool(re.fullmatch(optional_parts.replace("…", r"[-\w/=$,]+") + r'exec "\$@"', script))
