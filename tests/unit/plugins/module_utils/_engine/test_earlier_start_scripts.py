# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The start scripts of all releases are told from edited ones."""

import gzip
import json
import re

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.earlier_start_scripts import (
    is_script_of_a_release,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.start_script import wrap_in_start_script

from tests import REPO
from tests.support.start_scripts import list_preparations

# No recorded cluster has a storage class and zones.
AWAITS_LOCALITY = (
    "trap 'exit 143' TERM; "
    'f="/etc/kaiwudb.kubernetes/topology/$POD_NAME"; n=0; where=; machine=; '
    'while [ -e "$f" ] && { read -r where; read -r machine; } < "$f"; [ "$machine" != "$KAIWUDB_KUBE_NODE" ]; do '
    'ls -d /bini/data/[!l]* >/dev/null 2>&1 && { [ -e "$f" ] || [ $n -ge 120 ]; } && break; '
    '[ $n = 0 ] && echo "waiting until playbook deploy tells this pod its zone" >&2; n=$((n + 1)); sleep 1; done; '
    '[ -n "$where" ] && set -- "$@" "--locality=$where,region=$POD_NAME"; exec "$@"'
)


def read_recorded_scripts():
    texts = (gzip.decompress(path.read_bytes()).decode() for path in REPO.glob("tests/fixtures/released/*.gz"))
    found = {script for text in texts for script in re.findall(r'"-c", ?("[^\n]*?exec \\"\$@\\""), ?"sh"', text)}
    return [json.loads(script) for script in found if '"-c"' not in script]


def test_script_of_each_release_is_known_unless_it_was_edited():
    recorded = read_recorded_scripts()
    assert len(recorded) >= 7
    present = [wrap_in_start_script(["/kwbase"], item)[2] for item in list_preparations()]
    for script in (*recorded, AWAITS_LOCALITY, *present):
        assert is_script_of_a_release(script), script
        assert not is_script_of_a_release(script.replace('exec "$@"', 'ulimit -c 0; exec "$@"'))
