# SPDX-License-Identifier: GPL-3.0-or-later
"""The command line: `python -m workload …` from the parent directory, or `python tests/lab/workload …`."""

from __future__ import annotations

import argparse
import json
import signal
import sys
from pathlib import Path

if not __package__:
    sys.path[0] = str(Path(__file__).resolve().parents[1])

import psycopg

from workload.control import Control, ask
from workload.run import Options, Workload


def build_parser() -> argparse.ArgumentParser:
    top = argparse.ArgumentParser(prog="workload", description=sys.modules["workload"].__doc__)
    commands = top.add_subparsers(dest="command", required=True)
    run = commands.add_parser("run", help="write and read until stopped, then look for every acknowledged row")
    run.add_argument("address", nargs="+", help="host:port or postgresql:// URL; several are taken in turn")
    run.add_argument("--summary", type=Path, required=True, help="file for the JSON summary")
    run.add_argument("--setup-seconds", type=float, default=30, help="limit of making the tables (default 30)")
    run.add_argument("--verify-seconds", type=float, default=30, help="limit of the search (default 30)")
    run.add_argument("--max-seconds", type=float, default=1800, help="ends by itself after this (default 1800)")
    run.add_argument("--phase", default="start", help="name of the first phase")
    for name, text in (("phase", "begin a phase"), ("status", "figures so far"), ("stop", "end the run")):
        command = commands.add_parser(name, help=text)
        if name == "phase":
            command.add_argument("name")
    for command in commands.choices.values():
        command.add_argument("--control", type=Path, required=True, help="Unix socket of the running workload")
    return top


def main(arguments: list[str] | None = None) -> int:
    """Return 0 if all rows were found, 1 if rows were lost or wrong, and 2 if the workload could not run."""
    given = build_parser().parse_args(arguments)
    try:
        return run_workload(given) if given.command == "run" else control_workload(given)
    except (psycopg.Error, OSError) as error:
        print(f"workload: {error}", file=sys.stderr)
        return 2


def run_workload(given: argparse.Namespace) -> int:
    """Run the command `run`."""
    limits = {name: getattr(given, name) for name in ("setup_seconds", "verify_seconds", "max_seconds")}
    workload = Workload(Options(given.address, phase=given.phase, **limits))
    for name in (signal.SIGTERM, signal.SIGINT):
        signal.signal(name, lambda *_: workload.stopped.set())
    workload.start()
    service = Control(workload, given.control)
    # Wait in short steps, because signal handlers run only between them.
    while not workload.stopped.wait(0.2):
        pass
    summary = workload.finish()
    service.close()
    given.summary.write_text(json.dumps(summary.as_dict(), indent=2, ensure_ascii=False) + "\n", encoding="utf-8")
    print("\n".join(summary.lines()), file=sys.stderr)
    return summary.exit_code


def control_workload(given: argparse.Namespace) -> int:
    """Run the commands `phase`, `status` and `stop`."""
    request = {"command": given.command} | ({"name": given.name} if given.command == "phase" else {})
    answer = ask(given.control, request)
    print(json.dumps(answer))
    return 2 if "error" in answer else 0


if __name__ == "__main__":
    sys.exit(main())
