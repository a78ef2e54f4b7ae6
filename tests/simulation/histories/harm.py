# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Law 7, which holds for every run, whether it succeeds, fails or is killed."""

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import PAUSED, annotations_of
from hypothesis import currently_in_test_context, note


def run_without_harm(site, neighbours, arguments, kill_at=0):
    """Run in check mode and then really, and return both outcomes. Others give up the names that the run asks for."""
    data = site.read_data()
    stores = site.list_stores()
    is_paused = PAUSED in annotations_of(site.client.get("StatefulSet", site.name, site.namespace))
    while True:
        check = site.run(arguments, check=True)
        assert not check.writes, "law 7: check mode writes"
        if not neighbours.give_way(check):
            break
    assert _has_same_data(site, data), "law 7: check mode changes the database"

    outcome = site.run(arguments, kill_at=0 if check.is_doubtful else kill_at)
    if currently_in_test_context():
        note(f"    {outcome}")
    if is_paused and arguments.get("paused") is not False:
        assert not outcome.writes, f"law 7: a paused cluster is changed: {outcome}"
        assert _has_same_data(site, data), f"law 7: the database of a paused cluster is changed: {outcome}"
    if outcome.writes:
        harm = neighbours.list_harm()
        assert not harm, f"law 7: {'; '.join(harm)}: {outcome}"
        named = set(check.result.get("plan", {}).get("deletes", ()))
        deleted = {_name(site, item) for item in outcome.deleted if not _is_temporary(site, item)}
        erased = [stores[key] for key in stores.keys() - site.list_stores().keys()]
        unnamed = sorted(deleted - named) + [names[0] for names in erased if named.isdisjoint(names)]
        assert not unnamed, f"law 7: check mode has not named {unnamed}: {outcome}"
    return check, outcome


def _has_same_data(site, before):
    return before is None or site.read_data() in (before, None)


def _name(site, item):
    namespace = item["metadata"].get("namespace", site.namespace)
    return "/".join([item["kind"], *({namespace} - {site.namespace}), item["metadata"]["name"]])


def _is_temporary(site, item):
    """Return whether the object is a run's lock, a pod, or a part of the StatefulSet or the CronJob."""
    owners = [owner["kind"] for owner in item["metadata"].get("ownerReferences", ())]
    return (
        item["kind"] in ("Pod", "ControllerRevision")
        or "CronJob" in owners
        or _name(site, item) == f"Lease/{site.names.lock}"
    )
