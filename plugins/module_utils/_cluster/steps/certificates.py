# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Creates certificates and waits until every pod has loaded them. Also creates the database user for applications."""

from __future__ import annotations

import secrets
from dataclasses import replace
from functools import partial

from ..._common.errors import Reason, TaskError
from ..._common.times import format_utc
from ..._common.types import Object
from ..._common.wording import pluralize
from ..._engine import start_command
from ..._engine.errors import EngineError, NoSession
from ..._tls import checks, expiry, served_certificate
from ..._tls.certificates import CertificateAndKey, create_ca, join_certificates, parse_certificates
from ..context.context import Context
from ..context.unready_pods import keeps_expired_certificate
from ..context.waiting import wait_until_done
from ..plan.step import CertificateStep, Step
from ..plan.step_kinds import Kind
from ..spec import certificates, manifests
from ..spec.certificates import APP_USER, CA, Files
from ..spec.names import CERTIFIED
from ..state import pods, verdict
from ..state.other_database import has_confirmed_served_id
from ..state.records import LoadedCertificates
from . import login_secrets
from .part import Part
from .rollout import statefulset

# The database itself adds a rule for root before these (sql/pgwire/auth.go).
_REQUIRE_TLS = "hostssl all all all cert-password\nhostnossl all all all reject"
_GRACE_SECONDS = 10  # a node that cannot connect to itself cannot drain either


def apply_certificate_phase(ctx: Context, step: CertificateStep) -> None:
    """Do one phase of a certificate change: update the Secret, then wait until every pod has loaded the new files."""
    if step.subject == "authority" or (step.subject == "issue" and not step.files and _find_signing_ca(ctx) is None):
        _create_and_store_ca(ctx)
        if step.subject == "authority":
            return
    current_files = ctx.get_certificate_files()
    files = _prepare_files_for_phase(ctx, step, current_files)
    keeps_nodes_certificate = files["node.crt"] == current_files.get("node.crt")  # a later phase adds new names
    host_names = [] if keeps_nodes_certificate else certificates.list_required_host_names(ctx.spec)
    faults = checks.find_certificate_faults(files, host_names, ctx.observed.at)
    if faults:
        cause = f"{ctx.spec.name} could not use the certificates: {' '.join(fault.text for fault in faults)}"
        raise TaskError(f"{cause} No pod has received them.", Reason.CERTIFICATES_INVALID, resumable=False)
    login_secrets.give_ca_to_login_secrets(ctx, files[CA])
    if files != current_files:
        ctx.client.apply(manifests.build_secret(ctx.spec, ctx.names.certificates, files))
        # Applications need the new CA before any node uses a certificate that this CA has signed.
        if password := ctx.observed.decoded_secret_data(ctx.names.app).get("password"):
            ctx.client.apply(manifests.build_connection_secret(ctx.spec, password, files[CA]))
    expires_at = min(expiry.find_expiry_time_by_file(files).values())
    if pod_count := _wait_until_pods_load_certificates(ctx, files, step):
        loaded = f"{pluralize(pod_count, 'pod')} loaded the new certificates without a restart"
        ctx.report_progress(f"{loaded}; they expire on {expires_at:%Y-%m-%d}")
    _restart_pods_that_keep_expired_certificates(ctx, step)
    until = format_utc(expires_at.timestamp())
    record = LoadedCertificates(hash=certificates.hash_certificate_files(files), since=format_utc(), until=until)
    ctx.refresh_objects()
    ctx.write_journal(replace(ctx.observed.journal, certificates=record))


def _find_signing_ca(ctx: Context) -> CertificateAndKey | None:
    """Return the CA that signs certificates: the user's or the cluster's own. None if its key is missing."""
    spec, own = ctx.spec, ctx.observed.decoded_secret_data(ctx.names.ca)
    if spec.ca_certificate and spec.ca_key:
        return CertificateAndKey(spec.ca_certificate, spec.ca_key)
    return CertificateAndKey(own[CA], own["ca.key"]) if own.keys() >= {CA, "ca.key"} else None


def _create_and_store_ca(ctx: Context) -> None:
    ca = create_ca(f"{ctx.names.namespace}/{ctx.names.name}", days=certificates.CA_DAYS, now=ctx.observed.at)
    ctx.client.apply(manifests.build_secret(ctx.spec, ctx.names.ca, {CA: ca.certificate, "ca.key": ca.key}))
    ctx.refresh_objects()
    expires_at = parse_certificates(ca.certificate)[0].not_after
    ctx.report_progress(f"created a new CA, valid until {expires_at:%Y-%m-%d}; its key is in Secret {ctx.names.ca}")


def _prepare_files_for_phase(ctx: Context, step: CertificateStep, current_files: Files) -> Files:
    """Return the certificate files that pods must have after this step. Issue new certificates if it needs them."""
    if step.subject == "spread":
        return current_files
    ca = _find_signing_ca(ctx)
    desired_ca = step.files.get(CA) or (ca.certificate if ca else "")
    if step.subject == "trust":
        return certificates.add_trusted_ca(current_files, desired_ca)
    if step.subject == "distrust":
        return {**current_files, CA: step.files.get(CA) or ctx.spec.ca_certificate or desired_ca}  # it needs no key
    if step.files:
        leaves = step.files
    elif ca is None:
        raise TaskError(
            f"Secret {ctx.names.ca} with the CA's key was deleted meanwhile. Run again.", Reason.CA_KEY_MISSING
        )
    else:
        leaves = certificates.issue_leaf_certificates(ctx.spec, ca, ctx.observed.at)
    return {**leaves, CA: join_certificates(desired_ca, current_files[CA]) if current_files else desired_ca}


def _wait_until_pods_load_certificates(ctx: Context, files: Files, step: Step) -> int:
    """Wait until every running pod has loaded the certificates, and return how many pods these are."""
    running = [
        name
        for name, pod in sorted(ctx.refresh_pods().items())
        if pods.check_database_container_running(pod, name).done
        and not start_command.parse_start_settings(pods.find_database_container(pod)).insecure
    ]  # insecure pods load them when they become secure
    fingerprint = parse_certificates(files["node.crt"])[0].fingerprint
    # A change of the pod makes its kubelet update the mounted Secret at once. Otherwise this can take more than a
    # minute.
    patch = {"metadata": {"annotations": {CERTIFIED: certificates.hash_certificate_files(files)[:16]}}}
    for name in running:
        ctx.client.patch("Pod", name, ctx.names.namespace, patch)
    for name in running:
        check = partial(_reload_and_check_certificates, ctx, name, files, fingerprint)
        wait_until_done(ctx, check, step.id, poll_seconds=1.0)
    return len(running)


def _restart_pods_that_keep_expired_certificates(ctx: Context, step: Step) -> None:
    """Restart the pods that have started with expired certificates: a reload does not make them ready.

    They may still vote for ranges, so they restart one by one while another pod serves.
    """
    live_pods = dict(ctx.refresh_pods())
    stuck = [
        name
        for name, pod in sorted(live_pods.items())
        if not pods.is_pod_ready(pod)
        and pods.check_database_container_running(pod, name).done
        and keeps_expired_certificate(ctx.client, ctx.spec, name)
    ]
    batches = [[name] for name in stuck] if ctx.observed.ready_pods else [stuck]
    for batch in filter(None, batches):
        ctx.report_progress(f"restarting {', '.join(batch)}, which had started with expired certificates")
        for name in batch:
            statefulset.delete_pod(ctx, live_pods[name], grace=_GRACE_SECONDS)
        for name in batch:
            wait_until_done(ctx, partial(_check_pod_recreated, ctx, live_pods[name]), step.id)


def _check_pod_recreated(ctx: Context, old_pod: Object) -> verdict.Verdict:
    name = old_pod["metadata"]["name"]
    pod = ctx.refresh_pods().get(name)
    if pod is not None and pod["metadata"]["uid"] == old_pod["metadata"]["uid"]:
        return verdict.Verdict.not_yet(f"pod {name} is stopping", pod=name)
    check = pods.check_pod_ready if ctx.observed.initialized else pods.check_database_container_running
    return check(pod, name)


def _reload_and_check_certificates(ctx: Context, pod: str, files: Files, fingerprint: str) -> verdict.Verdict:
    """Make the pod reload its certificates, and check whether it now serves the certificate with this fingerprint."""
    live_pod = ctx.observed.pods.get(pod)
    mounts = pods.find_database_container(live_pod).get("volumeMounts") or () if live_pod else ()
    # An adopted pod mounts its certificates elsewhere, until it restarts with the collection's template.
    mounted_elsewhere = bool(mounts) and all(mount["mountPath"] != start_command.CERTIFICATES for mount in mounts)
    try:
        if not mounted_elsewhere and not ctx.engine.reload_certificates(pod, files):
            return verdict.Verdict.not_yet(f"{pod} has not received the certificates from its kubelet yet", pod=pod)
        with ctx.client.port_forward(ctx.names.namespace, pod, ctx.spec.http_port, bind=("127.0.0.1", 0)) as address:
            served_fingerprint = served_certificate.read_served_fingerprint(address)
    except (EngineError, OSError) as error:
        cause = f"{pod} does not accept its certificates: {error}"
        return verdict.Verdict.not_yet(cause, pod=pod, kind=f"{pod} certificates")
    if served_fingerprint == fingerprint:
        return verdict.DONE
    if mounted_elsewhere:
        cause = (
            f"{pod} still uses the certificates of the Secret that it mounted when the cluster was taken "
            "over, and the Secret has changed since. Restore that Secret, restart the pods (playbook "
            "restart), then change the certificates"
        )
        return verdict.Verdict.stuck(cause, reason=Reason.CERTIFICATES_MOUNTED, patience=5.0, pod=pod)
    return verdict.Verdict.not_yet(f"{pod} still uses its old certificate", pod=pod)


def create_app_user(ctx: Context, step: Step) -> None:
    """Create the database user `app` with a random password, require TLS for SQL, and write the connection Secret.

    If the Secret already has a password, only set that password, unless the run accepts a new database.
    """
    existing_password = ctx.observed.decoded_secret_data(ctx.names.app).get("password", "").rstrip("\r\n")
    password = existing_password or secrets.token_urlsafe(24)
    is_new = not existing_password or has_confirmed_served_id(ctx.spec, ctx.observed)
    try:
        if is_new:
            ctx.sql_session(f"CREATE USER IF NOT EXISTS {APP_USER}")
        ctx.sql_session(f"ALTER USER {APP_USER} WITH PASSWORD %s", [password])
        if is_new:
            ctx.sql_session(f"GRANT ALL ON DATABASE defaultdb TO {APP_USER}")
            ctx.sql_session("SET CLUSTER SETTING server.host_based_authentication.configuration = %s", [_REQUIRE_TLS])
    except NoSession as error:
        cause = f"the password of user {APP_USER} can only be set over SQL, and there is no connection"
        raise TaskError(f"{cause}: {error}", Reason.NO_SESSION, "Correct this and run again.") from error
    ctx.client.apply(manifests.build_connection_secret(ctx.spec, password, ctx.get_certificate_files()[CA]))
    ctx.refresh_objects()
    ctx.report_progress(f"applications connect with Secret {ctx.names.app}, as user {APP_USER}")


PARTS = {
    Kind.CERTIFICATES: [Part(apply_certificate_phase)],
    Kind.ACCOUNT: [Part(create_app_user)],
}
