# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Initialises a cluster once, at pod 0: a second `init` on an emptied pod would make a second cluster."""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import InputError, Reason, TaskError
from ..._common.log import log_ignored_error
from ..._common.parallel import run_parallel
from ..._common.times import format_utc
from ..._common.wording import pluralize, user_option_name
from ..._kube.errors import KubeError
from ..context.context import Context
from ..context.waiting import wait_until_done
from ..gates.gate import Gate
from ..gates.initialize import check_before_initialization
from ..plan.step import Step
from ..plan.step_kinds import Kind
from ..state import pods
from ..state.dns import parse_domain_from_resolv_conf
from ..state.not_serving import describe_decommissioned_store
from ..state.other_database import refuse_other_database
from ..state.records import Completed
from ..state.verdict import DONE, Verdict
from ..state.way_back import list_remedies_for_leaving_node
from . import health
from .checkpoints import reset_interval_after_removal
from .durability import refuse_unfit_volumes, set_first_mode
from .part import Part
from .spread import set_range_split_setting_once
from .volumes import identity


def gates_before_init(ctx: Context, step: Step) -> list[Gate]:
    """Return the gates that must hold before `init`; [] if the cluster is initialised already."""
    return check_before_initialization(ctx.observed) if not ctx.observed.initialized else []


def wait_until_pods_run(ctx: Context, step: Step) -> None:
    health.wait_until_containers_run(ctx, ctx.observed.expected_pods(), step.id)


def initialize_cluster(ctx: Context, step: Step) -> None:
    """Note the intent in the journal, run `init` at pod 0, and wait until that pod is ready.

    Do nothing if the cluster is initialised already.
    """
    if ctx.observed.initialized:
        # An earlier run was killed right after init. Never repeat it: pod 0 may have lost its store since.
        return
    pod = ctx.names.pod_name(0)
    _refuse_wrong_cluster_domain(ctx, pod)
    refuse_unfit_volumes(ctx)
    if not ctx.observed.journal.initializing:
        ctx.write_journal(replace(ctx.observed.journal, initializing={"since": format_utc(), "who": ctx.call.who}))

    def try_init_command() -> Verdict:
        outcome, output = ctx.engine.initialize_cluster(pod)
        if outcome == "initialized":
            ctx.report_progress(f"initialised at {pod}")
        if outcome in ("initialized", "already"):
            return DONE
        if outcome == "refused":
            return Verdict.stuck(
                f"{pod} refused the initialisation: {output}", reason=Reason.INIT_REFUSED, pod=pod, container="kaiwudb"
            )
        # The pod was running, but may have crashed since.
        running = pods.check_database_container_running(ctx.refresh_pods().get(pod), pod)
        not_yet = Verdict.not_yet(f"{pod} cannot be initialised yet: {output}", pod=pod, kind="no init")
        return not_yet if running.done else running

    wait_until_done(ctx, try_init_command, step.id, poll_seconds=0.5)
    # Only wait for pod 0, and open the SQL session while the others are still starting.
    wait_until_done(ctx, lambda: pods.check_pod_ready(ctx.refresh_pods().get(pod), pod), step.id, poll_seconds=0.5)
    ctx.refresh_database_nodes()


def _refuse_wrong_cluster_domain(ctx: Context, pod: str) -> None:
    """Raise InputError if option `cluster_domain` differs from the Kubernetes cluster's DNS domain.

    After `init` it could not be changed any more.
    """
    command = ["timeout", "-s", "KILL", "5", "cat", "/etc/resolv.conf"]
    try:
        text = ctx.client.exec(
            ctx.names.namespace, pod, ctx.get_database_container_name(pod), command, timeout=10.0
        ).stdout
    except KubeError:  # init will fail for the same reason and report it
        log_ignored_error()
        return
    domain = parse_domain_from_resolv_conf(text, ctx.names.namespace)
    if domain not in ("", ctx.spec.cluster_domain):
        raise InputError(
            "cluster_domain",
            f"{ctx.spec.cluster_domain!r} is not the DNS domain of this Kubernetes cluster, so the nodes "
            "could not find each other. Nothing was initialised. Run again with "
            f"{user_option_name('cluster_domain')}={domain}",
        )


def verify_and_record_initialization(ctx: Context, step: Step) -> None:
    """Wait until every pod serves. Then note the cluster's id in the journal, on claims and on volumes.

    Raise TaskError if a pod has the store of another cluster or of a decommissioned node.
    """
    health.wait_until_pods_serve(ctx, step)
    ids = run_parallel(ctx.engine.read_cluster_id, ctx.observed.expected_pods())
    if len(set(ids.values())) > 1:
        cluster_of_each_pod = ", ".join(f"{pod} to {value}" for pod, value in ids.items())
        cause = f"the pods belong to different clusters: {cluster_of_each_pod}"
        remedy = "Nothing more was changed. Save the data of the wrong pod, then empty its volume."
        raise TaskError(cause, Reason.TWO_CLUSTERS, remedy, resumable=False)
    cluster_id, noted_id = ids[ctx.names.pod_name(0)], ctx.observed.cluster_id
    if noted_id and noted_id != cluster_id:
        refuse_other_database(ctx.spec, replace(ctx.observed, served_id=cluster_id))
        ctx.write_journal(replace(ctx.observed.journal, settings={}))  # the new database has none of them
    _raise_if_pod_has_decommissioned_store(ctx)
    set_first_mode(ctx)  # while only stores of an earlier cluster are marked
    # Mark claims and volumes before the journal says that the cluster is initialised. So none is forgotten if the run
    # is killed in between.
    identity.record_store_identities(ctx, cluster_id)
    initialized = Completed(at=format_utc(), who=ctx.call.who)
    journal = replace(ctx.observed.journal, cluster_id=cluster_id, initialized=initialized, initializing={})
    ctx.write_journal(set_range_split_setting_once(ctx, journal))
    ctx.report_progress(f"cluster {cluster_id}: {pluralize(len(ids), 'node')} live")


def _raise_if_pod_has_decommissioned_store(ctx: Context) -> None:
    """Raise TaskError (store_retired) if a pod has the store of a decommissioned node.

    Such a pod looks healthy, but never accepts replicas.
    """
    for pod in ctx.observed.expected_pods():
        node = ctx.observed.database_node_of(pod)
        if node is not None and node.is_decommissioning and pod not in ctx.observed.journal.leaving_pods:
            cause = describe_decommissioned_store(pod, node.id)
            remedy = (
                f"Nothing more was changed. Keep the node (playbook decommission, kaiwudb_node={pod}, "
                "kaiwudb_node_state=active), or remove it (playbook scale), then run again."
            )
            remedies = list_remedies_for_leaving_node(ctx.observed, node)
            raise TaskError(cause, Reason.STORE_RETIRED, remedy, remedies=remedies, node=pod, resumable=False)


PARTS = {
    Kind.INITIALIZE: [
        Part(wait_until_pods_run, changes_cluster=False),
        Part(initialize_cluster, gates=gates_before_init),
        Part(verify_and_record_initialization),
    ],
    Kind.REMEMBER: [Part(verify_and_record_initialization), Part(reset_interval_after_removal)],
}
