# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the demo (``make demo``): the whole life of a cluster, by the playbooks that a user would call.

First create what is missing: Python environment, Kubernetes, images, the installed collection. The exit code is 1 if a
step fails; then the cluster is kept for inspection. The duration of steps is shown, but never makes the demo fail.
"""

from __future__ import annotations

import os
import shlex
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from tests.lab.demo.lab import LAB, Failed, Place, check
from tests.lab.runner import database, needs, preflight, stages
from tests.lab.runner import workspace as ws
from tests.lab.runner.job import Job

PLACE = Place("bini", "kaiwudb-demo", "/var/lib/kaiwudb/demo", "examples/inventories/kind.yml", is_secure=True)
PLAY = PLACE.play

BEGIN = f"""\
This runs a KaiwuDB cluster through its whole life on a Kubernetes of its own on this machine: volumes, first start, SQL,
a rolling upgrade under load, growing and shrinking, an offline upgrade with time series, removal. Every step is checked.
The database is the real KWDB if Docker can get its image, and simulated otherwise. Namespace {PLACE.namespace} is emptied first.
"""
END = f"""\
What to try next, in this directory:

    . .lab/env      # ansible-playbook, kubectl and the collection, for this shell
    {PLAY} kaiwudb.kubernetes.deploy
    {PLAY} kaiwudb.kubernetes.ui      # the cluster on a page that renews itself: open the address that it prints
    {PLAY} kaiwudb.kubernetes.sql -e "kaiwudb_query='SHOW DATABASES'"
    {PLAY} kaiwudb.kubernetes.scale -e kaiwudb_replicas=4 --check --diff
    make clean      # removes Kubernetes, its images and .lab"""


def prepare() -> None:
    """Create what is missing, and the file .lab/env, which gives a shell the same environment."""
    preflight.prepare_machine()
    print(f"\n{database.choose()}\n", flush=True)
    job = Job("demo-setup")
    images = [os.environ[name] for name in database.VARIABLES]
    with ThreadPoolExecutor() as pool:
        others = [pool.submit(needs.make_images, job, images), pool.submit(stages.install, Job("install"))]
        try:
            check(subprocess.call([ws.KIND / "up"]) == 0, "Kubernetes could not be made (see above)")
            for other in others:
                other.result()
        except BaseException:
            ws.end_all_commands()  # or the pool would wait for them
            raise
    needs.load_images(job, *images)
    variables = {**ws.ansible_env(ws.first()), **ws.cluster_env()}
    variables = {name: value for name, value in variables.items() if "COLOR" not in name}  # a terminal may show colours
    (LAB / "env").write_text("".join(f"export {name}={shlex.quote(value)}\n" for name, value in variables.items()))
    os.environ.update(variables)


def main(began: str = "") -> int:
    """Prepare the demo, and start this file again in the prepared Python, which has psycopg. That run gets `began`."""
    try:
        if not began:
            began = str(time.monotonic())
            print(BEGIN, flush=True)
            prepare()
            sys.stdout.flush()
            os.execvp("python", ["python", "-m", __spec__.name, began])
        from tests.lab.demo.walk import Walk

        demo = Walk(PLACE)
        demo.clear()
    except (Failed, ws.StageError) as error:
        print(f"demo: {error}")
        return 1
    print(f"ready after {time.monotonic() - float(began):.0f} s", flush=True)
    whole = demo.whole()
    demo.tell()
    print(database.describe())
    took = f"{time.monotonic() - float(began):.0f} s"
    if not whole:
        print(f"\ndemo: stopped at step {len(demo.rows)} after {took}; namespace {PLACE.namespace} is left for a look")
        return 1
    print(f"\ndemo: {len(demo.rows)} steps, every check held, {took}\n\n{END}")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main(*sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)
