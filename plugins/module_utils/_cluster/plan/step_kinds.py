# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Defines each kind of step: its words, its parts with their gates, its rights, and how it resumes. Pure. PRIVATE to the collection.

The kind is the part of a step's id before the slash. Plans read this table and must stay pure, so it does not import
the functions that do the parts. The run passes them in as C(do): C(do.scale.add_pod) is in C(steps/scale.py).
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

if t.TYPE_CHECKING:
    from ..context.context import Context
    from ..gates.gate import Gate
    from ..steps.actions import StepFiles

Permission = tuple[str, str, str, bool]  # verb, resource, API group, whether namespaced


_EXEC = ("create", "pods/exec", "", True)
_FORWARD = ("create", "pods/portforward", "", True)
_SECRETS = (("get", "secrets", "", True), ("patch", "secrets", "", True))
_CREATE_POD = ("create", "pods", "", True)
_DELETE_POD = ("delete", "pods", "", True)
_PATCH_CLAIM = ("patch", "persistentvolumeclaims", "", True)
_DELETE_CLAIM = ("delete", "persistentvolumeclaims", "", True)
_PATCH_VOLUME = ("patch", "persistentvolumes", "", False)
_PATCH_SET = ("patch", "statefulsets", "apps", True)
_DELETE_SET = ("delete", "statefulsets", "apps", True)
_PATCH_POD = ("patch", "pods", "", True)
_REVISIONS = (
    ("list", "controllerrevisions", "apps", True),
    ("delete", "controllerrevisions", "apps", True),
)
_PATCH_NODE = ("patch", "nodes", "", False)
VOLUME_PERMISSIONS = (
    _PATCH_VOLUME,
    ("delete", "persistentvolumes", "", False),
    _CREATE_POD,
    _DELETE_POD,
)
_SCHEDULE = (
    ("get", "cronjobs", "batch", True),
    ("patch", "cronjobs", "batch", True),
    ("get", "jobs", "batch", True),
    ("create", "jobs", "batch", True),
    ("delete", "jobs", "batch", True),
)
_RESTART = (_EXEC, _PATCH_SET, _DELETE_POD)
_SWITCH_SECURITY = (
    *_SECRETS,
    ("delete", "secrets", "", True),
    ("delete", "networkpolicies", "networking.k8s.io", True),
)
_REMOVE = (
    _DELETE_SET,
    _DELETE_POD,
    ("delete", "services", "", True),
    _DELETE_CLAIM,
    ("delete", "configmaps", "", True),
    *_REVISIONS,
)


@dataclass(frozen=True)
class Part:
    """A part of a step, and the gates that the run checks immediately before it."""

    run: t.Callable[[Context, t.Any], None]
    # Evaluates the gates. It returns [] if the part can do no harm, for example because the pod is down anyway.
    gates: t.Callable[[Context, t.Any], list[Gate]] | None = None
    changes_cluster: bool = True  # False for a part that only waits


@dataclass(frozen=True)
class StepKind:
    """Everything that the steps of one kind share."""

    name: str
    english: str  # what it does, for the status page; {on} is the step's subject, usually a pod
    chinese: str
    parts: t.Callable[[type[StepFiles]], list[Part]]  # what it does, in order
    permissions: tuple[Permission, ...] = ()  # permissions that it needs in addition to those of every run
    all_at_once: bool = False  # successive steps of this kind are done together; the parts get the list of them
    disruptive: bool = False  # interrupts a node or cannot be undone, so gates are checked before it
    harmless: bool = False  # changes nothing that the gates of a later step check
    refreshes_state: bool = False  # the run reads the state of the cluster again after it
    waits: bool = False  # ends when every pod is ready and its database node is live
    writes: bool = True  # changes something; False for steps that only wait
    restarts_pods: bool = False  # restarts pods with a new image or new options, which a rollback can undo
    starts_pods: bool = False  # starts a pod from the template, whose release must suit the other pods and the data
    stops_all_pods: bool = False  # starts them again only when all have stopped
    stops_streams: bool = False  # its last part changes the nodes that run, so streams stop before that part
    volumes: bool = False  # also needed if only volumes are to be created
    adds_node: bool = False  # adds a pod with a new database node
    wakes_pods: bool = False  # lets the missing pods of a stopped cluster start
    removes_node: bool = False  # moves the data of a node away, and removes its pod
    keeps_node: bool = False  # cancels the decommissioning of a node
    discards_volume: bool = False  # gives an existing pod a new, empty volume
    replaces_claim: bool = False  # gives the pod's volume another claim
    enlarges_claims: bool = False  # gives claims the size of option C(storage_size)
    unblocks_ranges: bool = False  # corrects what may prevent ranges from moving
    changes_plan: bool = False  # only its result shows which steps have to follow
    only_records: bool = False  # only ends an earlier operation in the journal
    included_in: str = ""  # the kind of step that does the same among other things, so that one is enough
    # What it means for a cluster that keeps one copy of its data. C(loss): data would be lost, so it is refused. C(outage): queries
    # hang meanwhile, so the user has to confirm it. "": neither.
    without_copies: str = ""
    # For steps about one object, whose subject is its kind and name: the verb of the right that the step needs.
    object_verb: str = ""
    # Whether a later run has to complete it after an interruption. C(stays): yes, while the StatefulSet has the pod.
    # C(gone): yes, once the StatefulSet no longer has it. C(template): yes, while the same image is wanted. C(cluster): yes, if it is
    # about the whole cluster and not about a pod. "": no.
    resumes: str = ""
    corrected_drift: str = ""  # the kind of drift that it corrects; "" for none


_KINDS = (
    # Objects, and steps that wait, or end or pause the work.
    StepKind(
        "create", "create {on}", "创建 {on}",
        lambda do: [Part(do.objects.create_object)], harmless=True, object_verb="patch", resumes="cluster"),
    StepKind(
        "repair", "correct {on}", "更正 {on}",
        lambda do: [Part(do.objects.repair_object)], harmless=True, object_verb="patch"),
    StepKind(
        "delete", "delete {on}", "删除 {on}",
        lambda do: [Part(do.objects.delete_object)], harmless=True, object_verb="delete"),
    StepKind(
        "settle", "wait until every pod is ready and every node live", "等待所有 Pod 就绪、所有节点在线",
        lambda do: [Part(do.health.wait_until_pods_serve)], (_EXEC,), waits=True, writes=False),
    StepKind(
        "answer", "wait until the HTTP port answers", "等待 HTTP 端口有响应",
        lambda do: [Part(do.node_port.wait_until_node_port_answers)], writes=False),
    StepKind(
        "close", "note that an earlier run is complete", "记下之前的运行已经完成",
        lambda do: [Part(do.close.close_operation_left_open_in_journal)], only_records=True),
    StepKind(
        "pause", "freeze changes", "冻结变更",
        lambda do: [Part(do.objects.set_or_remove_pause_annotation)], (_PATCH_SET,)),
    StepKind(
        "resume", "allow changes again", "解除变更冻结",
        lambda do: [Part(do.objects.set_or_remove_pause_annotation)], (_PATCH_SET,), harmless=True),
    StepKind(
        "stop", "end all pods, and keep their data", "停止所有 Pod，保留数据",
        lambda do: [Part(do.sleep.stop_cluster, gates=do.sleep.gates_before_stop)],
        (_EXEC, _PATCH_SET, _DELETE_POD), disruptive=True, stops_streams=True),
    StepKind(
        "start", "bring back all pods with their data", "启动所有 Pod，数据不变",
        lambda do: [Part(do.sleep.start_cluster, gates=do.sleep.gates_before_start)],
        (_EXEC, _PATCH_SET), refreshes_state=True, waits=True, wakes_pods=True),
    StepKind(
        "amend", "give the stopped cluster new options for its pods", "为已停止的集群写入新的 Pod 选项",
        lambda do: [Part(do.sleep.write_template, gates=do.restart_gates.check_no_unrequested_template_changes)],
        (_PATCH_SET,), corrected_drift="template"),
    # Certificates, and the secrets that go with them.
    StepKind(
        "certificates", "certificates: {on}", "证书：{on}",
        lambda do: [Part(do.certificates.apply_certificate_phase)],
        (_EXEC, _FORWARD, *_SECRETS, _PATCH_POD), harmless=True, corrected_drift="certificates"),
    StepKind(
        "issuance", "take the new certificates of cert-manager", "启用 cert-manager 签发的新证书",
        lambda do: [Part(do.cert_manager.wait_for_certificates, changes_cluster=False)],
        _SECRETS, harmless=True, refreshes_state=True, changes_plan=True, corrected_drift="certificates"),
    StepKind(
        "account", "set up the user of applications", "配置应用用户",
        lambda do: [Part(do.certificates.create_app_user)],
        (_FORWARD, *_SECRETS), harmless=True, corrected_drift="account"),
    StepKind(
        "security", "switch TLS and passwords, with a full stop", "停机切换 TLS 和密码",
        lambda do: [Part(do.security.restart_all_pods_or_roll_back, gates=do.security.gates_before_security_change)],
        (*_RESTART, *_SWITCH_SECURITY), disruptive=True, refreshes_state=True, waits=True, stops_streams=True,
        corrected_drift="security"),
    # Users, databases and other SQL objects that the inventory declares.
    StepKind(
        "sql", "set up in the database: {on}", "在数据库中配置：{on}",
        lambda do: [Part(do.sql_objects.apply_sql_changes)], (_FORWARD,), harmless=True, all_at_once=True),
    StepKind(
        "login", "write or delete Secret {on}", "写入或删除 Secret {on}",
        lambda do: [Part(do.login_secrets.update_login_secrets)], harmless=True, all_at_once=True,
        corrected_drift="account"),
    StepKind(
        "streams", "start the streams again, on all nodes", "在所有节点上重新启动流计算",
        lambda do: [Part(do.streams.start_streams)], (_EXEC,), harmless=True, corrected_drift="streams"),
    StepKind(
        "relax", "restore the settings from before the stop of all nodes", "恢复全部节点停止之前的设置",
        lambda do: [Part(lambda ctx, _step: do.durability.restore_settings(ctx))], (_EXEC,), harmless=True,
        corrected_drift="settings"),
    # Scheduled backups.
    StepKind(
        "schedule", "set up the backup schedule", "配置定时备份",
        lambda do: [Part(do.backup_schedule.install_backup_program)],
        _SCHEDULE, harmless=True, corrected_drift="backups"),
    # Volumes and their claims.
    StepKind(
        "volume", "make a volume for {on}", "为 {on} 创建卷",
        lambda do: [Part(do.make.create_volumes)],
        VOLUME_PERMISSIONS, volumes=True, corrected_drift="volumes", all_at_once=True),
    StepKind(
        "reuse", "put the old data of {on} aside, or erase it", "归档或擦除 {on} 的旧数据",
        lambda do: [Part(do.old_stores.delete_old_volume, gates=do.old_stores.gates_before_store_deletion)],
        (*VOLUME_PERMISSIONS, _DELETE_CLAIM), volumes=True, corrected_drift="volumes"),
    StepKind(
        "free", "free the kept volume of {on}", "释放 {on} 保留的卷",
        lambda do: [Part(do.make.reuse_kept_volumes)],
        VOLUME_PERMISSIONS, volumes=True, corrected_drift="volumes", all_at_once=True),
    StepKind(
        "drop", "give up the old claim of {on}", "放弃 {on} 的旧 PVC",
        lambda do: [Part(do.old_stores.delete_old_claim, gates=do.old_stores.gates_before_store_deletion)],
        (_DELETE_CLAIM,)),
    StepKind(
        "reclaim", "restart {on} with another volume", "{on} 换卷后重启",
        lambda do: [Part(do.claims.give_volume_to_new_claim, gates=do.claims.gates_before_claim_replacement)],
        (_EXEC, _DELETE_POD, _PATCH_CLAIM, _PATCH_VOLUME), disruptive=True, refreshes_state=True, waits=True,
        stops_streams=True, replaces_claim=True, resumes="stays", corrected_drift="volumes"),
    StepKind(
        "recover", "make the deleted PersistentVolume of {on} again", "重新创建 {on} 被删除的 PersistentVolume",
        lambda do: [Part(do.lost_volumes.recreate_lost_volume)], VOLUME_PERMISSIONS, refreshes_state=True),
    StepKind(
        "record", "note whose data each volume holds", "记录各卷属于哪个节点",
        lambda do: [Part(lambda ctx, _step: do.identity.record_store_identities(ctx))],
        (_EXEC, _PATCH_CLAIM), harmless=True, included_in="scale_out"),
    # Larger volumes.
    StepKind(
        "template", "set the size of new volumes", "设置新卷的容量",
        lambda do: [Part(do.resize.resize_claim_template)],
        (_DELETE_SET, _PATCH_SET), harmless=True, refreshes_state=True, corrected_drift="volumes"),
    StepKind(
        "expand", "enlarge the volumes", "扩大现有的卷",
        lambda do: [Part(do.resize.expand_claims)],
        (_PATCH_CLAIM,), harmless=True, refreshes_state=True, enlarges_claims=True, resumes="cluster",
        corrected_drift="volumes"),
    StepKind(
        "rebind", "restart {on} with a larger claim", "{on} 换用更大的 PVC 后重启",
        lambda do: [
            Part(do.resize.delete_small_claim, gates=do.claims.gates_before_claim_replacement),
            Part(do.claims.give_volume_to_new_claim, gates=do.claims.gates_before_claim_replacement),
        ],
        (_EXEC, _DELETE_POD, _DELETE_CLAIM, _PATCH_CLAIM, _PATCH_VOLUME), disruptive=True, refreshes_state=True, waits=True,
        stops_streams=True, replaces_claim=True, enlarges_claims=True, without_copies="outage", resumes="stays",
        corrected_drift="volumes"),
    StepKind(
        "renew", "restart {on} with a larger, empty volume", "{on} 换用更大的空卷后重启",
        lambda do: [
            Part(do.resize.decommission_node_for_resize, gates=do.resize.gates_before_decommission_for_resize),
            Part(do.resize.replace_small_volume, gates=do.resize.gates_before_small_volume_replacement),
        ],
        (_EXEC, _DELETE_POD, _DELETE_CLAIM, _PATCH_CLAIM), disruptive=True, refreshes_state=True, waits=True,
        stops_streams=True, discards_volume=True, enlarges_claims=True, without_copies="loss", resumes="stays",
        corrected_drift="volumes"),
    # Initialisation, and database nodes that join or leave.
    StepKind(
        "initialize", "initialise the database", "初始化数据库",
        lambda do: [
            Part(do.initialize.wait_until_pods_run, changes_cluster=False),
            Part(do.initialize.initialize_cluster, gates=do.initialize.gates_before_init),
            Part(do.initialize.verify_and_record_initialization),
        ],
        (_EXEC, _PATCH_CLAIM), refreshes_state=True, waits=True, resumes="cluster", corrected_drift="missing"),
    StepKind(
        "remember", "wait until the database serves, and note its id", "等待数据库恢复服务，并记下它的 id",
        lambda do: [Part(do.initialize.verify_and_record_initialization)],
        (_EXEC, _PATCH_CLAIM), harmless=True, refreshes_state=True, waits=True),
    StepKind(
        "spread", "let the database copy every range", "允许数据库复制每个 range",
        lambda do: [Part(do.spread.set_and_record_range_split_setting)], (_EXEC,), harmless=True, unblocks_ranges=True),
    StepKind(
        "scale_out", "add {on}", "增加 {on}",
        lambda do: [Part(do.scale.add_pod, gates=do.release_gates.check_releases_before_step)],
        (_EXEC, _PATCH_SET, _PATCH_CLAIM), refreshes_state=True, waits=True, starts_pods=True, stops_streams=True,
        adds_node=True, resumes="stays", corrected_drift="nodes"),
    StepKind(
        "scale_in", "move the data of {on} away, then remove it", "迁走 {on} 的数据，然后移除它",
        lambda do: [
            Part(do.scale.decommission_last_node, gates=do.scale.gates_before_scale_in),
            Part(do.scale.remove_last_pod, gates=do.decommission.gates_before_pod_deletion),
        ],
        (_EXEC, _PATCH_SET, _DELETE_CLAIM), disruptive=True, refreshes_state=True, waits=True, removes_node=True,
        stops_streams=True, without_copies="loss", resumes="gone", corrected_drift="nodes"),
    StepKind(
        "decommission", "move the data of {on} away", "迁走 {on} 的数据",
        lambda do: [Part(do.decommission.decommission_node_of_step, gates=do.decommission.gates_before_decommission)],
        (_EXEC,), disruptive=True, without_copies="loss", corrected_drift="nodes"),
    StepKind(
        "recommission", "let {on} stay", "保留 {on}",
        lambda do: [Part(do.decommission.recommission_node)],
        (_EXEC, _PATCH_CLAIM), refreshes_state=True, keeps_node=True, corrected_drift="nodes"),
    # A new image or new options.
    StepKind(
        "prepull", "pull the new image on each Kubernetes node", "在每个 Kubernetes 节点上拉取新镜像",
        lambda do: [Part(do.pre_pull.pre_pull_image)],
        (_CREATE_POD, _DELETE_POD, ("get", "pods/log", "", True)), harmless=True),
    StepKind(
        "setting", "set {on}", "设置 {on}",
        lambda do: [Part(do.cluster_version.set_required_setting)], (_EXEC,), harmless=True),
    StepKind(
        "preserve", "hold the cluster version, so that the upgrade can be undone", "锁定集群版本，以便撤销升级",
        lambda do: [Part(do.cluster_version.hold_back_cluster_version)], (_EXEC,), harmless=True),
    StepKind(
        "upgrade", "upgrade {on}", "升级 {on}",
        lambda do: [Part(do.restart.restart_pods, gates=do.restart_gates.gates_before_restart)],
        _RESTART, disruptive=True, refreshes_state=True, waits=True, restarts_pods=True, starts_pods=True,
        stops_streams=True, included_in="full_stop", resumes="template", corrected_drift="image"),
    StepKind(
        "reconfigure", "restart {on} with the new options", "用新选项重启 {on}",
        lambda do: [Part(do.restart.restart_pods, gates=do.restart_gates.gates_before_restart)],
        _RESTART, disruptive=True, refreshes_state=True, waits=True, restarts_pods=True, starts_pods=True,
        stops_streams=True, included_in="full_stop", resumes="template", corrected_drift="template"),
    StepKind(
        "revert", "take {on} back to what it ran before", "把 {on} 恢复到之前的配置",
        lambda do: [Part(do.restart.return_pod_to_old_template, gates=do.restart_gates.gates_before_restart)],
        _RESTART, disruptive=True, refreshes_state=True, stops_streams=True, included_in="full_stop", resumes="template",
        corrected_drift="template"),
    StepKind(
        "full_stop", "stop all nodes, and start them with the new image or options", "停止所有节点，再用新镜像或新选项启动",
        lambda do: [Part(do.security.restart_all_pods_or_roll_back, gates=do.security.gates_before_full_restart)],
        _RESTART, disruptive=True, refreshes_state=True, waits=True, starts_pods=True, stops_all_pods=True,
        stops_streams=True, without_copies="outage", corrected_drift="template"),
    StepKind(
        "finalize", "raise the cluster version", "提升集群版本",
        lambda do: [Part(do.cluster_version.let_cluster_version_rise, gates=do.cluster_version.gates_before_finalize)],
        (_EXEC,), disruptive=True),
    StepKind(
        "release", "let go of the held cluster version", "解除集群版本的锁定",
        lambda do: [Part(do.cluster_version.let_cluster_version_rise)], (_EXEC,)),
    # Replacement of a lost node.
    StepKind(
        "decommission_lost", "give up the lost node of {on}", "放弃 {on} 丢失的节点",
        lambda do: [Part(do.replace.decommission_lost_node, gates=do.replace.gates_before_replacement)],
        (_EXEC,), disruptive=True, refreshes_state=True, without_copies="loss"),
    StepKind(
        "release_volume", "give up the lost volume of {on}", "放弃 {on} 丢失的卷",
        lambda do: [Part(do.replace.delete_lost_volume, gates=do.replace.gates_before_lost_volume_deletion)],
        (_EXEC, _DELETE_POD, _DELETE_CLAIM), disruptive=True, refreshes_state=True, discards_volume=True,
        stops_streams=True, without_copies="loss"),
    StepKind(
        "clean_directory", "archive or erase old data in the new place of {on}", "归档或擦除 {on} 新位置上的旧数据",
        lambda do: [Part(do.replace.archive_or_erase_old_store)], VOLUME_PERMISSIONS),
    StepKind(
        "join", "wait until {on} serves", "等待 {on} 开始服务",
        lambda do: [Part(do.replace.wait_until_joined)], (_EXEC, _PATCH_CLAIM), refreshes_state=True),
    StepKind(
        "drained", "wait until the lost node of {on} holds nothing", "等待 {on} 丢失的节点不再持有数据",
        lambda do: [
            Part(do.replace.decommission_old_nodes, gates=do.replace.gates_before_old_nodes_leave),
            Part(do.replace.wait_until_fully_replicated, gates=do.replace.gates_after_old_nodes_left),
        ],
        (_EXEC, _PATCH_CLAIM), refreshes_state=True),
    # Maintenance of a Kubernetes node.
    StepKind(
        "extend", "let the database wait longer for the node", "延长数据库等待该节点的时间",
        lambda do: [Part(do.maintenance.extend_dead_node_timeout, gates=do.maintenance.gates_before_maintenance)],
        (_EXEC,), harmless=True),
    StepKind(
        "cordon", "plan no new pods on {on}", "不再向 {on} 调度新 Pod",
        lambda do: [Part(do.maintenance.cordon_node)], (_PATCH_NODE,), harmless=True),
    StepKind(
        "evict", "move {on} away", "驱逐 {on}",
        lambda do: [Part(do.maintenance.evict_pod, gates=do.maintenance.gates_before_eviction)],
        (_EXEC, ("create", "pods/eviction", "", True)), disruptive=True, refreshes_state=True, stops_streams=True),
    StepKind(
        "kept", "wait until the other nodes serve", "等待其余节点正常服务",
        lambda do: [Part(do.maintenance.wait_until_ranges_available)], (_EXEC,)),
    StepKind(
        "uncordon", "allow new pods on {on} again", "重新允许向 {on} 调度 Pod",
        lambda do: [Part(do.maintenance.uncordon_node)], (_PATCH_NODE,)),
    StepKind(
        "return", "wait until the pods are back", "等待 Pod 恢复",
        lambda do: [Part(do.maintenance.wait_until_pods_return)], (_EXEC,), refreshes_state=True),
    StepKind(
        "restore", "let the database wait for nodes as long as before", "恢复数据库等待节点的时间",
        lambda do: [Part(do.maintenance.restore_dead_node_timeout)], (_EXEC,), harmless=True),
    StepKind(
        "whole", "wait until all ranges have their replicas", "等待所有 range 副本齐全",
        lambda do: [Part(do.maintenance.wait_until_fully_replicated)], (_EXEC,)),
    # Adoption of a cluster that somebody else created.
    StepKind(
        "label", "label {on}", "为 {on} 加标签",
        lambda do: [Part(do.adopt.label_cluster_objects)],
        (_PATCH_CLAIM, _PATCH_POD, ("patch", "services", "", True), ("patch", "serviceaccounts", "", True),
         ("patch", "poddisruptionbudgets", "policy", True)), harmless=True),
    StepKind(
        "adopt", "take over {on}", "接管 {on}",
        lambda do: [Part(do.adopt.adopt_statefulset)],
        (_EXEC, _DELETE_SET, _PATCH_SET, _PATCH_POD, *_REVISIONS), harmless=True, refreshes_state=True),
    # Removal of a cluster.
    StepKind(
        "remove", "remove {on}", "删除 {on}",
        lambda do: [Part(do.remove.delete_cluster_part)], _REMOVE),
)  # fmt: skip
STEP_KINDS: t.Mapping[str, StepKind] = {kind.name: kind for kind in _KINDS}


def kind_of_step(step_id: str) -> str:
    """Return the part of a step's id before the slash, such as C(upgrade) for C(upgrade/kw-2)."""
    return step_id.partition("/")[0]


def format_step_summary(step_ids: t.Sequence[str]) -> str:
    """Return step ids in one line, such as C(create ×5, initialize, upgrade ×3)."""
    kinds = [kind_of_step(step) for step in step_ids]
    return ", ".join(
        kind if kinds.count(kind) == 1 else f"{kind} ×{kinds.count(kind)}" for kind in dict.fromkeys(kinds)
    )
