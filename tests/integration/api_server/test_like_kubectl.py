# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The collection connects to the same server as kubectl, as the same user and through the same proxy.

Both get the same generated kubeconfigs, and servers of the test record the connections.
"""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.lab.apiserver.plain_api import install_programs
from tests.support.background import output_of

pytestmark = pytest.mark.subjects("kubernetes")

COMPARE = Path(__file__).parent / "kubectl" / "compare.py"
OWN_NETWORK = ("unshare", "--map-root-user", "--net", "--mount")


@pytest.mark.parametrize(("count", "seed"), [(80, 1), pytest.param(1500, 2, marks=pytest.mark.thorough)])
def test_client_uses_the_same_server_user_and_proxy_as_kubectl(count, seed):
    install_programs()
    # If this user may not create a network namespace, only loopback addresses can be tested. NO_PROXY does not apply to them.
    own = OWN_NETWORK if shutil.which("unshare") and subprocess.call([*OWN_NETWORK, "true"]) == 0 else ()
    argv = [
        *own,
        sys.executable,
        COMPARE,
        f"--count={count}",
        f"--seed={seed}",
    ]
    env = {**os.environ, "PYTHONPATH": os.pathsep.join(path for path in sys.path if path)}
    found = json.loads(output_of(*argv, seconds=2400, env=env))
    cases = [item["case"] for item in found["unequal"]]
    assert not cases, f"see compare.py --cases; the first: {json.dumps(found['unequal'][0], indent=1)}"
    assert found["equal"] > count / 3
