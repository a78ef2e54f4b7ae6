# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The subjects of tests, the files that belong to each, and how near a test is to a change."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import cache
from pathlib import PurePath

from tests import REPO

# Words in the paths of the files that belong to a subject. A file can have several subjects.
SUBJECTS = {
    "accounts": "account rbac missing_rights",
    "adoption": "adopt adopted",
    "awx": "awx job_artifact artifact artifacts eda",
    "backups": "backup backups libpq_rows",
    "buckets": "bucket destination packing scheduled backup_schedule backup_claim cron schedule_options",
    "connections": "exposure node_port connection_secret connection_commands login_secrets port_forward dns examples/apps",
    "controller": "plugin_utils action callback lookup filter _modules/module discreet_module playbooks/vars",
    "fleets": "waves rollout.yml filter/rollout tasks/turn end_batch inventory cluster_list drift freeze frozen gitops argocd-flux",
    "histories": "support/cluster plan/cluster plan/interrupted",
    "inputs": "_modules options allowed_values text_files",
    "kubernetes": "module_utils/_kube",
    "lock": "lock guard pause interruption interrupted journal",
    "maintenance": "maintenance maintain_node machines",
    "manual": "README.md examples/inventories examples/site examples/steps requirements.txt galaxy.yml",
    "migrations": "migrations migrate",
    "monitoring": "monitoring metrics",
    "pages": "page live ui report module_utils/_support support_bundle",
    "playbooks": "playbooks",
    "providers": "autoscaler openshift zone_forecast quota",
    "rebuilds": "recovery rebuild _backup/source predecessors lost_cluster restoring/history identity_secrets",
    "releases": "updates older_formats stored_format fixtures/released fixtures/backups",
    "removal": "remove deletion deletions wipe ownership foreign_objects additions",
    "replacement": "replace lost_node lost_majority damaged_stores kube_nodes",
    "restores": "restoring restore restoration recover recover_table verify drill _backup/schema",
    "roles": "roles molecule option_variables",
    "scaling": "scale decommission replica replicas moves checkpoints transfers ranges wait_for_replicas old_stores",
    "security": "security tls certificates cert_manager masking secrets vault full_restart",
    "series": "series streams stream durability hardening power_failure disks spread devices",
    "simulator": "lab/engine support/workload local_cluster",
    "snapshots": "snapshot snapshots way_back _backup/rollback series_changes login_rules rollback_backup _recovery/rollback",
    "sql": "sql kaiwudb_db kaiwudb_user kaiwudb_privs kaiwudb_setting kaiwudb_zone engine",
    "status": "status cluster_info not_serving",
    "upgrades": "upgrade steps/rollout plan/rollout restart cluster_version finalize release_pairs images revisions sleep stop start",
    "volumes": "volume volumes local_pv host_storage storage_class store_identity store_files growth claim_sizes prepare_node prepare_nodes",
    "workers": "worker workers shares scheduled packing _recovery/job",
    "zones": "zones zone_loss locality placement restart_batches",
    "core": "",  # all other source files: planning, gates, waiting, manifests
}
SOURCE = ("plugins/", "playbooks/", "roles/", "extensions/", "meta/")
TEST_DATA = ("tests/support/", "tests/fixtures/", "tests/lab/engine/")


@cache
def list_subjects(path: str) -> list[str]:
    """Return the subjects of a changed file; none if no long test can notice the change."""
    if path.startswith("docs/en/"):
        return ["manual"]
    if "/" in path and not path.startswith((*SOURCE, *TEST_DATA, "examples/")):
        return []
    found = [
        subject
        for subject, words in SUBJECTS.items()
        if any(re.search(rf"(?<![a-z]){re.escape(word)}(?![a-z])", path) for word in words.split())
    ]
    if set(found) <= {"inputs"} and path.startswith((*SOURCE, *TEST_DATA)):  # tests of inputs run nothing on a cluster
        return [*found, "core"]
    return found


@cache
def _runs_playbook(test_file: str, name: str) -> bool:
    text = (REPO / test_file).read_text(encoding="utf-8")
    return bool(re.search(rf'(play\w*\(.*"|Job\("|kaiwudb\.kubernetes\.){re.escape(name)}"', text))


def measure_nearness(test_file: str, subjects: Sequence[str], changed_files: Iterable[str]) -> float:
    """Return how much a change concerns a file of tests; 0 if not at all.

    A change of the test itself counts most, and one of a helper beside it least. The first subject of a test counts more than its
    second. A test that also has a word of a changed file's name or folder in its name comes before others of the same subject,
    and so does one that runs a changed playbook.
    """
    test = PurePath(test_file)
    nearness = 0.0
    for changed in map(PurePath, changed_files):
        if changed == test:
            nearness += 4
        elif changed.parent == test.parent and changed.suffix == ".py" and not changed.name.startswith("test_"):
            nearness += 0.25
        elif common := set(subjects).intersection(list_subjects(str(changed))):
            nearness += sum(1 / (1 + subjects.index(subject)) for subject in common)
            nearness += len({*changed.stem.split("_"), changed.parent.name} & set(test.stem.split("_")))
            if changed.parts[0] == "playbooks" and _runs_playbook(test_file, changed.stem):
                nearness += 2
    return nearness
