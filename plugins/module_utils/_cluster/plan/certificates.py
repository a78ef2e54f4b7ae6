# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans which certificates are issued, renewed or replaced, and the database user for applications. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import replace
from datetime import datetime

from ..._common.errors import InputError, Reason, Refusal
from ..._common.log import suppress
from ..._common.times import UTC_FORMAT, parse_time
from ..._common.wording import user_option_name
from ..._sql.objects import password_hashes
from ..._tls import checks, expiry
from ..._tls.certificates import CertificateAndKey, CertificateError, issue_certificate, join_certificates
from ..spec import certificates, diff, manifests
from ..spec.certificates import APP_USER, CA, DISTRUST, FILES, Files, Phase
from ..spec.connection_secret import parse_password_from_uri
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.observed import Observed
from ..state.other_database import is_other_database_accepted
from . import cert_manager
from .additions import with_additions
from .step import CertificateStep, Changes, ObjectStep, Step
from .step_kinds import Kind


def plan_certificates(spec: Spec, observed: Observed, changes: Changes) -> list[Step]:
    """Return the steps that issue, renew or replace certificates. Raise Refusal if the given ones cannot be used."""
    is_new_cluster = observed.statefulset is None
    if not spec.is_secure or (observed.secret_denied and not is_new_cluster):
        return []
    secret = f"Secret/{observed.names.certificates}"
    operation = OperationName.CREATE if is_new_cluster else OperationName.RECONFIGURE
    current_files = observed.decoded_secret_data(observed.names.certificates)
    if spec.security == "cert_manager" and (explanation := cert_manager.describe_pending_certificate(spec, observed)):
        changes[secret] = ("(not shown)" if current_files else None, "as cert-manager issues it")
        title = f"wait for cert-manager, then give all pods the new certificates: {explanation}"
        return [Step(Kind.ISSUANCE, spec.name, title=title, operation=operation)]
    external_files = _validate_external_files(spec, observed)
    if current_files.keys() >= set(FILES):
        phases = _plan_certificate_change(spec, observed, current_files, external_files)
    else:
        source = "cert-manager" if spec.security == "cert_manager" else f"Secret {spec.certificates_secret}"
        ca = "of your own CA" if spec.ca_certificate else "of a new CA"
        phases = [Phase("issue", f"from {source}" if external_files else f"{ca}, for {spec.certificate_days} days")]
    if not phases:
        return []
    if not external_files and spec.ca_certificate and spec.ca_key:
        _refuse_unusable_ca(CertificateAndKey(spec.ca_certificate, spec.ca_key), observed.at)
    changes[secret] = ("(not shown)", "(hidden, changed)") if current_files else (None, "created")
    steps: list[Step] = []
    has_clients = not is_new_cluster or observed.rebuild is not None
    for phase in phases:
        phase_operation = OperationName.FINALIZE if phase.needs_finalize and has_clients else operation
        steps.append(
            CertificateStep(
                Kind.CERTIFICATES, phase.name, title=phase.title, operation=phase_operation, files=external_files
            )
        )
    return steps


def _plan_certificate_change(
    spec: Spec, observed: Observed, current_files: Files, external_files: Files
) -> list[Phase]:
    """Return the phases that renew or replace the certificates of a cluster that already has some."""
    if external_files:
        phases = _plan_change_to_external_files(current_files, external_files, observed.at)
    else:
        phases = _plan_renewal_of_generated_certificates(spec, observed, current_files)
    if not phases:
        is_loaded = certificates.hash_certificate_files(current_files) == observed.journal.certificates.get("hash")
        return [] if is_loaded else [Phase("spread", "some pods may not have the certificates of the Secret")]
    # If clients cannot connect with the present certificates, or soon cannot, do not wait for the operation finalize.
    # A new name for clients outside is no such reason: the switch would lock out those that have only the old CA.
    if (
        _find_leaf_certificate_faults(
            replace(spec, values={**spec.values, "outside_hosts": ()}), observed, current_files
        )
        or calculate_time_of_automatic_ca_switch(observed, is_new_ca_trusted=certificates.TRUST not in phases)
        <= observed.at
    ):
        return [phase if phase is DISTRUST else replace(phase, needs_finalize=False) for phase in phases]
    return phases


def calculate_time_of_automatic_ca_switch(observed: Observed, *, is_new_ca_trusted: bool) -> datetime:
    """Return the time from which a run switches pods to the new CA without waiting for the operation `finalize`."""
    current_files, recorded = observed.decoded_secret_data(observed.names.certificates), observed.journal.certificates
    trusted_since = (
        is_new_ca_trusted
        and recorded.get("hash") == certificates.hash_certificate_files(current_files)
        and recorded.get("since")
    )
    return expiry.calculate_switch_time_to_new_ca(
        current_files, parse_time(trusted_since) if trusted_since else None, observed.at
    )


def _refuse_unusable_ca(ca: CertificateAndKey, now: datetime) -> None:
    """Raise Refusal if the user's CA cannot sign a test certificate."""
    try:
        issue_certificate(ca, "trial", server=True, client=True, days=1, now=now)
    except CertificateError as error:
        raise Refusal(f"the CA cannot be used: {error.msg}", error.reason, resumable=False) from error


def _validate_external_files(spec: Spec, observed: Observed) -> dict[str, str]:
    """Return the certificate files from the user's Secret or from cert-manager. Raise Refusal if they are faulty.

    Return {} if the collection issues the certificates itself.
    """
    if spec.security == "cert_manager":
        files = cert_manager.collect_issued_certificate_files(observed)
        _refuse_faulty_certificates(files, spec, observed, "the Secrets of cert-manager")
        return files
    if spec.security != "provided":
        return {}
    _refuse_missing_or_damaged_secret(spec, observed)
    files = certificates.extract_certificate_files(observed.provided)
    _refuse_faulty_certificates(files, spec, observed, f"Secret {spec.certificates_secret}")
    # Remove comments between the certificates, so that they do not count as a difference from the files in use.
    return {**files, CA: join_certificates(files[CA])}


def _refuse_missing_or_damaged_secret(spec: Spec, observed: Observed) -> None:
    secret, file_names = spec.certificates_secret, ", ".join(FILES)
    if not secret:
        explanation = (
            f"{user_option_name('certificates_secret')}: must be given with {user_option_name('security')}=provided"
        )
        remedy = f"Set it to the name of a Secret in namespace {spec.namespace} that has {file_names}."
        raise Refusal(explanation, Reason.INVALID_OPTION, remedy, option="certificates_secret", resumable=False)
    if not (observed.provided or observed.unreadable):
        explanation = f"Secret {secret} does not exist in namespace {spec.namespace}, or is empty"
        raise Refusal(explanation, Reason.CERTIFICATES_MISSING, f"Create it with {file_names}.")
    if damaged := certificates.extract_certificate_files(observed.unreadable):
        faults = "; ".join(f"{key} {explanation}" for key, explanation in damaged.items())
        explanation = f"{spec.name} cannot use the certificates in Secret {secret}: {faults}"
        raise Refusal(explanation, Reason.CERTIFICATES_INVALID, resumable=False)


def _refuse_faulty_certificates(files: Files, spec: Spec, observed: Observed, source: str) -> None:
    faults = checks.find_certificate_faults(files, certificates.list_required_host_names(spec), observed.at)
    if faults:
        explanation = f"{spec.name} cannot use the certificates in {source}: {' '.join(fault.text for fault in faults)}"
        raise Refusal(
            explanation, Reason.CERTIFICATES_INVALID, faults=[vars(fault) for fault in faults], resumable=False
        )


def _plan_change_to_external_files(current_files: Files, desired_files: Files, now: datetime) -> list[Phase]:
    """Return the phases that replace the present certificates by those of the user or of cert-manager."""
    if current_files == desired_files:
        return []
    phases = certificates.plan_ca_replacement(current_files, desired_files[CA], now)
    differs_besides_ca = any(current_files[name] != desired_files[name] for name in FILES if name != CA)
    if not differs_besides_ca or certificates.REPLACE in phases:
        return phases
    return _insert_before_ca_removal(phases, Phase("replace", "pods take the new certificates"))


def _insert_before_ca_removal(phases: t.Sequence[Phase], phase: Phase) -> list[Phase]:
    """Return the phases with `phase` inserted before the one that removes the old CA; at the end if there is none."""
    return [*(item for item in phases if item is not DISTRUST), phase, *(item for item in phases if item is DISTRUST)]


def _plan_renewal_of_generated_certificates(spec: Spec, observed: Observed, current_files: Files) -> list[Phase]:
    """Return the phases that renew the certificates that the collection issues, or that replace their CA."""
    ca_secret = observed.decoded_secret_data(observed.names.ca)
    ca = spec.ca_certificate or ca_secret.get(CA)
    certificates_since = _require_past_time("certificates_since", spec, observed)
    # This comes first, so that a damaged certificate of the nodes is not reported as a fault of the CA.
    urgent_cause = _explain_urgent_renewal(spec, observed, current_files, certificates_since)
    try:
        phases = certificates.plan_ca_replacement(current_files, ca, observed.at) if ca else []
    except CertificateError as error:
        raise Refusal(f"the CA cannot be used: {error.msg}", error.reason, resumable=False) from error
    if spec.ca_certificate and not spec.ca_key and ca != ca_secret.get(CA) and certificates.REPLACE in phases:
        phases = []  # the new CA could sign nothing; `warn_of_idle_options` says so
    ca_since = _require_past_time("ca_since", spec, observed)
    if not spec.ca_certificate and (
        certificates.is_issued_before(ca, ca_since) or expiry.needs_new_ca(ca, observed.at) if ca else ca_since
    ):
        new_ca = Phase("authority", "a new CA, which signs nothing yet")
        return [new_ca, certificates.TRUST, certificates.REPLACE, DISTRUST]
    cause = urgent_cause or expiry.explain_why_renewal_is_due(current_files, observed.at)
    if not cause and (surplus := certificates.list_surplus_outside_hosts(spec, current_files["node.crt"])):
        cause = f"no longer for {', '.join(surplus)}"
    if not cause or certificates.REPLACE in phases:
        return phases
    if _has_key_of_ca_in_use(spec, ca_secret, current_files):
        renewal = Phase("renew", f"of the same CA, for {spec.certificate_days} days: {cause}")
        return _insert_before_ca_removal(phases, renewal)
    if urgent_cause:
        raise Refusal(
            f"the certificates of {spec.name} must be replaced ({urgent_cause}), but the key of their CA is missing",
            Reason.CA_KEY_MISSING,
            f"Give {user_option_name('ca_certificate')} and {user_option_name('ca_key')}. Or replace the CA: delete "
            f"its Secret, if there is one, and set {user_option_name('ca_since')} to today.",
        )
    return phases


def _has_key_of_ca_in_use(spec: Spec, ca_secret: Files, current_files: Files) -> bool:
    if spec.ca_certificate and spec.ca_key:
        return True
    if spec.ca_certificate and CA in ca_secret:  # the Secret stays when the user's CA takes over
        with suppress(CertificateError):
            return "ca.key" in ca_secret and certificates.is_signed_by(current_files["node.crt"], ca_secret[CA])
    return bool(ca_secret.get("ca.key"))


def _explain_urgent_renewal(spec: Spec, observed: Observed, current_files: Files, certificates_since: str) -> str:
    """Return why the certificates must be renewed in this run: the user asks for it, or they are faulty; "" if not."""
    if certificates.is_issued_before(current_files["node.crt"], certificates_since):
        return f"older than {certificates_since}"
    return next((fault.text for fault in _find_leaf_certificate_faults(spec, observed, current_files)), "")


def _find_leaf_certificate_faults(
    spec: Spec, observed: Observed, current_files: Files
) -> list[checks.CertificateFault]:
    """Return the faults of the node and root certificates in use. Ignore those of the CA's file."""
    faults = checks.find_certificate_faults(current_files, certificates.list_required_host_names(spec), observed.at)
    return [fault for fault in faults if fault.key != CA]


def _require_past_time(option: str, spec: Spec, observed: Observed) -> str:
    """Return the time that this option has; "" if it is not set. Raise InputError if the time is in the future.

    With a future time, every run would replace the certificates again.
    """
    since: str = spec.values[option] or ""
    now = observed.at.strftime(UTC_FORMAT)
    if since > now:
        raise InputError(option, f"{since} is in the future (it is {now} now). Use an earlier time")
    return since


def plan_application_user(spec: Spec, observed: Observed, changes: Changes) -> list[Step]:
    """Return the step that creates the database user `app` and its Secret, or brings them up to date.

    If somebody has written another password into the Secret, the step sets it in the database. If only the address has
    changed, the step corrects the Secret.
    """
    if not spec.is_secure or observed.secret_denied:
        return []
    name, texts = observed.names.app, observed.decoded_secret_data(observed.names.app)
    password = texts.get("password", "").rstrip("\r\n")
    if not password:
        changes[f"Secret/{name}"] = (None, "created")
        title = f"user {APP_USER} gets its own password, in Secret {name}; from now on SQL without TLS is refused"
        return [
            Step(
                Kind.ACCOUNT,
                name,
                title=title,
                operation=OperationName.RECONFIGURE if observed.initialized else OperationName.INITIALIZE,
            )
        ]
    if is_other_database_accepted(spec, observed):
        title = f"user {APP_USER} is created in the new database"
        return [Step(Kind.ACCOUNT, name, title=title, operation=OperationName.RECONFIGURE)]
    if parse_password_from_uri(texts.get("uri", "")) not in ("", password):
        if len(password.encode()) > (max_bytes := password_hashes.MAX_PASSWORD_BYTES):
            explanation = f"the password in Secret {name} is longer than the database's limit of {max_bytes} bytes"
            raise Refusal(explanation, Reason.INVALID_OPTION, "Write a shorter password.", resumable=False)
        changes[f"user/{APP_USER} password"] = ("(set)", "(another one)")
        title = f"user {APP_USER} gets the new password in Secret {name}, and the old one stops working"
        return [Step(Kind.ACCOUNT, name, title=title, operation=OperationName.RECONFIGURE)]
    live, ca = observed.objects["Secret"][name], observed.decoded_secret_data(observed.names.certificates).get(CA, "")
    desired = with_additions(manifests.build_connection_secret(spec, password, ca), live)
    if not diff.find_differences({"data": desired["data"]}, live):
        return []
    changes[f"Secret/{name} data"] = ("(not shown)", "(hidden, changed)")
    title, patch = "the login data for applications", diff.build_merge_patch(desired, live)
    return [ObjectStep(Kind.REPAIR, f"Secret/{name}", title=title, operation=OperationName.RECONFIGURE, patch=patch)]
