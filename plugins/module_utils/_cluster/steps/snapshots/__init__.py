# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Upgrades with a snapshot of all stores, and goes back to it. `state/snapshot.py` has the stages and their transitions.

1. Shut out clients, make the database read-only, stop all pods, and copy the stores (`file_copies`, `volume_snapshots`).
2. Start the new release, which is read-only too. If it serves, let clients write; else go to 4 (`upgrade`).
3. For a later rollback, shut out clients again, and back up the database (`rollback`).
4. Stop all pods, check all copies, put them back, and start the old release. This can be given up (`way_back`).
5. Let clients write, and load the rows of time series from the backup (`rollback`).

While stores are copied or replaced, the pod template has a scheduling gate. So no pod starts, whoever scales the
StatefulSet (`outage`).
"""
