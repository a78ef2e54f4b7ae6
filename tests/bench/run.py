# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The benchmark: ``run [ROW...]`` prints one table of ratios, each measured in this run, beside its target.

Without names the quick rows run; ``all`` runs every one. See README.md. The exit code says whether it could measure, not whether
targets were reached.
"""

from __future__ import annotations

import json
import signal
import sys
import time

from tests.bench import backups, migrations, rates, replicas, restores, with_pods, without_pods, writes
from tests.bench.bench import Bench
from tests.bench.table import Figure, render
from tests.lab.runner import workspace as ws

ROWS = {
    **without_pods.ROWS,
    **with_pods.ROWS,
    **backups.ROWS,
    **rates.ROWS,
    **replicas.ROWS,
    **restores.ROWS,
    **writes.ROWS,
    **migrations.ROWS,
}


def main(names: list[str]) -> int:
    names = list(ROWS) if names == ["all"] else names or list(without_pods.QUICK)
    if unknown := [name for name in names if name not in ROWS]:
        print(f"bench: no row {', '.join(unknown)}; there are {', '.join(ROWS)}", file=sys.stderr)
        return 2
    began, figures = time.monotonic(), []
    with Bench() as bench:
        for name in names:
            print(f"{name}: {(ROWS[name].__doc__ or '').splitlines()[0]}", flush=True)
            try:
                figures += ROWS[name](bench)
            except AssertionError as error:
                figures.append(Figure(name, "was not measured", None, "", 0, why=str(error)))
    print(f"\n{render(figures)}\n\nin {time.monotonic() - began:.0f} s, {bench.environment}")
    ws.RESULTS.mkdir(parents=True, exist_ok=True)
    told = {"environment": str(bench.environment), "rows": [figure.data() for figure in figures]}
    (ws.RESULTS / "bench.json").write_text(json.dumps(told, indent=1, ensure_ascii=False) + "\n", encoding="utf-8")
    return 1 if any(figure.value is None for figure in figures) else 0


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that what was started is ended
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)
