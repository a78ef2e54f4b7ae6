# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the objects of cert-manager, and says whether it has issued the certificates. Pure."""

from __future__ import annotations

import typing as t

from ..._common.errors import Reason, Refusal
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..._tls import checks
from ..spec import cert_manager, diff
from ..spec.certificates import FILES
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.observed import Observed
from ..state.pods import find_condition
from .step import Changes, ObjectStep, Step, plan_deletions
from .step_kinds import Kind


def refuse_missing_cert_manager(spec: Spec, observed: Observed) -> None:
    """Raise Refusal if cert-manager is not installed, but this run asks for it or the cluster has no certificates yet.

    If cert-manager was removed after it had issued the certificates, they stay valid, and other changes are possible.
    """
    if not observed.cert_manager_missing or spec.security != "cert_manager":
        return
    has_certificates = observed.decoded_secret_data(observed.names.certificates).keys() >= set(FILES)
    if not has_certificates or not spec.requested.isdisjoint({"security", "issuer"}):
        raise Refusal(
            f"{user_option_name('security')}=cert_manager needs cert-manager, which this Kubernetes cluster does "
            "not have (the kinds Issuer and Certificate are missing)",
            Reason.CERT_MANAGER_MISSING,
            f"Install cert-manager, or set {user_option_name('security')} to generated, so that the collection "
            "issues the certificates itself.",
            resumable=False,
        )


def collect_issued_certificate_files(observed: Observed) -> dict[str, str]:
    """Return the certificate files from cert-manager's Secrets, or those in use if cert-manager was uninstalled.

    Raise CertificateError if a Secret has no valid certificate.
    """
    if observed.cert_manager_missing:
        return observed.decoded_secret_data(observed.names.certificates)
    node, root, _ca = cert_manager.cert_manager_secret_names(observed.names)
    return cert_manager.convert_secrets_to_certificate_files(
        observed.decoded_secret_data(node), observed.decoded_secret_data(root)
    )


def describe_pending_certificate(spec: Spec, observed: Observed) -> str:
    """Describe the first certificate that cert-manager has not issued yet, and why; "" if all are issued."""
    if observed.cert_manager_missing:
        return ""
    for kind, name, desired in cert_manager.build_cert_manager_objects(spec):
        if kind != "Certificate":
            continue
        live = observed.objects[kind].get(name)
        if live is None or diff.find_differences(desired, live["spec"]):
            return f"Certificate {name} does not exist yet"
        if explanation := _explain_unready_certificate(live):
            return f"Certificate {name} is not issued: {explanation}"
        if _is_renewal_requested(live):
            return f"Certificate {name} is being renewed on request"
        if not observed.decoded_secret_data(desired["secretName"]).get("tls.crt"):
            return f"Secret {desired['secretName']} of Certificate {name} does not exist"
    # A new certificate may not be valid for some seconds, if the clocks differ.
    faults = checks.find_certificate_faults(collect_issued_certificate_files(observed), (), observed.at)
    return next((fault.text for fault in faults if fault.reason == "not_yet_valid"), "")


def _explain_unready_certificate(certificate: Object) -> str:
    """Return why a Certificate is not ready, in the words of cert-manager; "" if it is ready."""
    ready, issuing = find_condition(certificate, "Ready"), find_condition(certificate, "Issuing")
    generation = certificate["metadata"].get("generation")
    if not ready or ready.get("observedGeneration", generation) != generation:
        return "cert-manager has not processed it yet"
    if ready["status"] == "True":
        return ""
    informative_condition = issuing if issuing.get("reason") == "Failed" else ready
    return str(informative_condition.get("message") or "cert-manager gives no reason")


def _is_renewal_requested(certificate: Object) -> bool:
    """Return whether the user has requested a renewal, as `cmctl renew` does.

    No run waits for automatic renewals: they begin long before the certificate expires, and the issuer may be down.
    """
    issuing = find_condition(certificate, "Issuing")
    return issuing.get("status") == "True" and issuing.get("reason") == "ManuallyTriggered"


def has_issuance_failed(certificate: Object) -> bool:
    """Return whether the Certificate is not ready because the last attempt to issue it failed."""
    return bool((certificate.get("status") or {}).get("lastFailureTime") and _explain_unready_certificate(certificate))


def warn_of_failed_renewals(observed: Observed) -> tuple[str, ...]:
    """Return a warning for each certificate that is still valid, but whose last renewal failed."""
    return tuple(
        f"cert-manager could not renew Certificate {name}, which is valid until "
        f"{item['status'].get('notAfter')}: {issuing.get('message')}"
        for name, item in sorted(observed.objects["Certificate"].items())
        if (issuing := find_condition(item, "Issuing")).get("reason") == "Failed"
        and not _explain_unready_certificate(item)
    )


def plan_certificate_retries(
    observed: Observed, desired_objects: t.Sequence[Object], operation: OperationName
) -> list[Step]:
    """Return steps that delete and recreate failed Certificates, so that cert-manager retries at once."""
    explanation = "could not be issued, and cert-manager would only try again after an hour"
    steps: list[Step] = []
    for item in desired_objects:
        name = item["metadata"]["name"]
        if item["kind"] == "Certificate" and has_issuance_failed(observed.objects["Certificate"].get(name, {})):
            steps.append(ObjectStep(Kind.DELETE, f"Certificate/{name}", title=explanation, operation=operation))
            steps.append(
                ObjectStep(
                    Kind.CREATE, f"Certificate/{name}", title="requested again", operation=operation, desired=item
                )
            )
    return steps


def plan_cert_manager_cleanup(spec: Spec, observed: Observed, operation: OperationName, changes: Changes) -> list[Step]:
    """Return steps that delete the objects and Secrets of cert-manager that the present options do not need."""
    desired = cert_manager.build_cert_manager_objects(spec)
    kept = {f"{kind}/{name}" for kind, name, _body in desired}
    kept |= {f"Secret/{body['secretName']}" for kind, _name, body in desired if kind == "Certificate"}
    secret_names = cert_manager.cert_manager_secret_names(observed.names)
    secrets = [f"Secret/{name}" for name in secret_names if name in observed.objects["Secret"]]
    unused_objects = [name for name in (*list_cert_manager_objects_to_delete(observed), *secrets) if name not in kept]
    return plan_deletions(unused_objects, "is not needed any more", operation, changes=changes)


def list_cert_manager_objects_to_delete(observed: Observed) -> list[str]:
    """Return the cluster's Certificates and Issuers as KIND/NAME, in the order in which to delete them."""
    return [f"{kind}/{name}" for kind in reversed(cert_manager.KINDS) for name in sorted(observed.objects[kind])]
