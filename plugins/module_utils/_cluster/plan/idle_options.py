# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Warns of values that leave an existing cluster as it is. Pure.

The cluster records most options, so their warning ends with the run that records the new value. The warning of an option
that is not recorded lasts as long as the cluster differs from it.
"""

from __future__ import annotations

import typing as t

from ..._common.errors import InputError
from ..._common.log import suppress
from ..._common.wording import user_option_name
from ..._tls.certificates import CertificateError, is_key_of_certificate, parse_certificates, parse_private_key
from ..spec import certificates
from ..spec.options import BY_NAME, Options
from ..spec.pod_template import build_database_pod_template
from ..spec.spec import Spec, resolve_spec
from ..state.observed import Observed
from ..state.volumes import kube_node_of
from .step import Step
from .step_kinds import Kind

_Explanations = t.Iterator[tuple[str, str]]  # each is an option, and the rest of a sentence that begins with it

_RECORDED = tuple(name for name, option in BY_NAME.items() if option.scope not in ("run", "identity"))
_SET_BY_PROFILE = ("cache", "max_sql_memory", "anti_affinity")  # those that nothing else chooses or changes
_KEEPS_CERTIFICATES = ("certificates/trust", "certificates/spread", "certificates/distrust")


def warn_of_idle_options(spec: Spec, observed: Observed, steps: t.Sequence[Step]) -> list[str]:
    """Return a warning for each given value that does not take effect, which says what stays as it is."""
    if observed.statefulset is None or "security" not in observed.stored_options:
        return []
    in_force = observed.options_in_force or {}
    changed = _list_changed_options(spec, in_force)
    if_changed = (
        *_explain_features_that_are_off(spec),
        *_explain_pod_options(spec),
        *_explain_overridden_options(spec, changed, in_force),
        *_explain_options_for_later(spec, observed, steps),
    )
    explanations = [
        *((name, text) for name, text in if_changed if name in changed),
        *_explain_profile(spec, observed),
        *_explain_own_ca(spec, observed),
        *_explain_renewal_times(spec, observed),
    ]
    return [f"{spec.name}: {user_option_name(name)} {text}." for name, text in explanations]


def warn_of_options_that_start_ignores(requested: Options, spec: Spec, observed: Observed) -> list[str]:
    """Return a warning if `requested` has other values than `spec`, with which the cluster starts."""

    def is_in_force(name: str) -> bool:
        with suppress(InputError):  # a change that is not allowed
            wanted = resolve_spec({name: requested[name]}, observed.options_in_force)
            return bool(wanted.values[name] == spec.values[name])
        return False

    ignored = [user_option_name(name) for name in _RECORDED if name in requested and not is_in_force(name)]
    if not ignored:
        return []
    return [f"{spec.name} keeps its earlier {', '.join(ignored)}: a start changes no option. Run playbook deploy next."]


def _list_changed_options(spec: Spec, in_force: Options) -> list[str]:
    """Return the options that get another value. Clearing or forgetting one asks for no effect."""
    earlier = resolve_spec({}, in_force).values
    return [
        name
        for name in _RECORDED
        if name in spec.requested and name not in spec.forget
        if spec.values[name] not in (earlier[name], None, (), {}, [])
    ]


def _explain_features_that_are_off(spec: Spec) -> _Explanations:
    needs = (  # options, the option on which they depend, and its values with which they count
        (("certificates_secret",), "security", ("provided",)),
        (("issuer",), "security", ("cert_manager",)),
        (("certificate_days",), "security", ("generated", "cert_manager")),
        (("local_path", "local_nodes", "local_pv_prepare"), "storage", ("local",)),
        (("durability",), "engine", ("kwdb",)),
        (("ui_node_port",), "ui", ("nodeport",)),
        (("outside_sources", "outside_port", "outside_annotations"), "outside", ("nodeport", "loadbalancer")),
        (("monitoring_labels",), "monitoring", ("pod_monitor",)),
    )
    for names, other, values in needs:
        if spec.values[other] not in values:
            text = f"has no effect with {user_option_name(other)}={spec.values[other]}, only with {' or '.join(values)}"
            yield from ((name, text) for name in names)
    if not spec.is_secure:
        yield "outside_hosts", "changes no certificate, because an insecure cluster has none"
        for name in ("network_policy", "sql_clients", "http_clients"):
            yield name, "has no effect, because an insecure cluster has no NetworkPolicy. Its ports stay open"
    elif not spec.network_policy:
        for name in ("sql_clients", "http_clients"):
            yield name, f"has no effect with {user_option_name('network_policy')}=false. The ports stay open"
    if not spec.backup_schedule:
        for name in ("backup_image", "backup_claim", "backup_account_annotations", "backup_resources"):
            yield name, f"only counts for workers, as long as there is no {user_option_name('backup_schedule')}"


def _explain_pod_options(spec: Spec) -> _Explanations:
    if spec.resources:
        for name in ("cpu", "memory"):
            yield name, f"has no effect, because {user_option_name('resources')} overrides it"
    if spec.container_security_context:
        yield (
            "run_as",
            f"does not change the user, because {user_option_name('container_security_context')} overrides it",
        )
    if spec.passes_zone_to_pods and spec.single_node:
        yield "locality", "has no effect on a single node"
    elif spec.has_own_locality:
        yield "locality", f"does not reach the database, because {user_option_name('extra_args')} has --locality"


def _explain_overridden_options(spec: Spec, changed: t.Sequence[str], in_force: Options) -> _Explanations:
    """Yield the options that change the pod template only without `pod_overrides`."""

    def changes_template(base: Spec, name: str) -> bool:
        earlier = base.with_options_in_force([name], in_force)
        return build_database_pod_template(base) != build_database_pod_template(earlier)

    if not spec.pod_overrides:
        return
    plain = spec.with_options_in_force(["pod_overrides"], {})
    for name in changed:
        if name != "pod_overrides" and changes_template(plain, name) and not changes_template(spec, name):
            yield name, f"has no effect, because {user_option_name('pod_overrides')} overrides it"


def _explain_options_for_later(spec: Spec, observed: Observed, steps: t.Sequence[Step]) -> _Explanations:
    is_issuing = any(step.kind == Kind.CERTIFICATES and step.id not in _KEEPS_CERTIFICATES for step in steps)
    if spec.security == "generated" and not is_issuing:
        renewal = f"To renew them now, set {user_option_name('certificates_since')} to the present time"
        yield "certificate_days", f"counts from the next renewal; the certificates in use stay. {renewal}"
    if spec.storage != "local":
        return
    yield "local_path", "only counts for new volumes; the existing ones stay in their directories"
    yield "local_pv_prepare", "only counts when a volume is created or removed; the existing ones stay as they are"
    used_nodes = set(filter(None, map(kube_node_of, observed.volumes.values())))
    if others := ", ".join(sorted(used_nodes.difference(spec.local_nodes))):
        yield (
            "local_nodes",
            f"only counts for new volumes; those on {others} stay until playbook replace_node moves them",
        )


def _explain_profile(spec: Spec, observed: Observed) -> _Explanations:
    """Yield the profile if the options that it would have set are those of the other one."""
    unset = [name for name in _SET_BY_PROFILE if name not in spec.requested and name not in observed.journal.given]
    other_profile = {"production": "trial", "trial": "production"}[spec.profile]
    profiles = {"trial" if spec.values[name] == BY_NAME[name].trial else "production" for name in unset}
    if "profile" in spec.requested and profiles == {other_profile}:
        kept = f"caches, resources, volumes, placement and durability stay as for {other_profile}"
        yield "profile", f"only counts when a cluster is created, so {kept}. Set their own options, or leave it out"


def _explain_own_ca(spec: Spec, observed: Observed) -> _Explanations:
    certificate, key = user_option_name("ca_certificate"), user_option_name("ca_key")
    if not spec.ca_certificate:
        if spec.ca_key:
            yield "ca_key", f"has no effect without {certificate}"
        return
    in_use = observed.decoded_secret_data(observed.names.certificates).get("node.crt")
    if spec.is_secure and not in_use:  # it cannot be read, or this run issues the first one
        return
    try:
        is_signer = bool(in_use) and certificates.is_signed_by(in_use or "", spec.ca_certificate)
        if spec.security != "generated":
            if not is_signer:
                yield "ca_certificate", f"has no effect with {user_option_name('security')}={spec.security}"
        elif not spec.ca_key:
            if not is_signer:
                yield "ca_certificate", f"has no effect without {key}; the CA and the certificates in use stay"
        elif not _is_key_of_ca(spec.ca_key, spec.ca_certificate):
            yield "ca_key", f"is not the key of {certificate}, so the certificates in use cannot be renewed"
    except CertificateError as error:
        yield "ca_certificate", f"and its key have no effect: {error.why.rstrip('.')}"


def _is_key_of_ca(key: str, ca: str) -> bool:
    parsed = parse_private_key(key, "The key")
    return any(is_key_of_certificate(parsed, certificate) for certificate in parse_certificates(ca))


def _explain_renewal_times(spec: Spec, observed: Observed) -> _Explanations:
    """Yield the times that ask to replace something which the collection does not issue."""
    files = observed.decoded_secret_data(observed.names.certificates)
    created = observed.statefulset_or_raise["metadata"].get("creationTimestamp") or ""

    def is_older(pem: str | None, since: str) -> bool:
        with suppress(CertificateError):
            return certificates.is_issued_before(pem or "", since)
        return created < since

    for name, file in (("certificates_since", "node.crt"), ("ca_since", certificates.CA)):
        since = spec.values[name]
        if since and spec.security != "generated" and is_older(files.get(file), since):
            yield name, f"replaces nothing with {user_option_name('security')}={spec.security}, only with generated"
    if (
        spec.security == "generated"
        and spec.ca_certificate
        and spec.ca_since
        and is_older(spec.ca_certificate, spec.ca_since)
    ):
        yield "ca_since", f"does not replace your own CA. Give a new one in {user_option_name('ca_certificate')}"
