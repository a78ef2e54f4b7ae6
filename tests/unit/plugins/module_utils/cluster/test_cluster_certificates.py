# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Plans and steps that create and renew certificates and replace a CA, also provided ones; their validity in the
status; the user app and its password.

Each plan is applied to data, and the next plan is made from the result.
"""

from dataclasses import replace
from datetime import datetime, timedelta, timezone
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import certificates as planning
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import sleep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.status_lines import format_status_lines
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import certificates, manifests, names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import Verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import certificates as steps
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import UTC_FORMAT
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import secrets
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls import checks
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import (
    CertificateError,
    create_ca,
    parse_certificates,
)
from cryptography import x509
from cryptography.x509.oid import ExtendedKeyUsageOID

from .factories import NAMES, live, observed, spec, spec_for
from .fakes import Client, Clock, copied
from .runs import context, failure, refused
from .single_steps import Server, existing_objects

CA = certificates.CA
NOW = datetime(2026, 12, 17, 9, 0, tzinfo=timezone.utc)
DAY = timedelta(days=1)
SECURE = spec(security="generated")
HOSTS = certificates.list_required_host_names(SECURE)


def new_ca(at=NOW):
    return create_ca("db/kw", days=certificates.CA_DAYS, now=at)


def files_signed_by(ca, at=NOW):
    return {CA: ca.certificate, **certificates.issue_leaf_certificates(SECURE, ca, at)}


def secure_cluster(files, ca, at=NOW):
    """Return the state of a secure cluster whose pods all have these files."""
    found = live(3, options=SECURE, at=at)
    held = {NAMES.certificates: files, **({NAMES.ca: {CA: ca.certificate, "ca.key": ca.key}} if ca else {})}
    secrets = {name: manifests.build_secret(SECURE, name, texts) for name, texts in held.items()}
    journal = replace(found.journal, certificates={"hash": certificates.hash_certificate_files(files)})
    return replace(found.with_replaced_objects(Secret=secrets), journal=journal)


def context_of(cluster, clock, **requested):
    """Return the context of a run on this cluster, with a server that has its objects."""
    return context(Server(clock, *existing_objects(cluster)), cluster, spec_for(cluster, **requested))


def certificate_steps(cluster, **requested):
    return planning.plan_certificates(spec_for(cluster, **requested), cluster, {})


def phases(cluster, **requested):
    return [step.subject for step in certificate_steps(cluster, **requested)]


def app_user_steps(cluster, changes=None):
    return planning.plan_application_user(spec_for(cluster), cluster, {} if changes is None else changes)


def test_valid_certificates_need_no_step():
    ca = new_ca()
    assert phases(secure_cluster(files_signed_by(ca), ca)) == []


def test_certificate_step_creates_a_certificate_of_root_for_client_authentication_only():
    root = x509.load_pem_x509_certificate(files_signed_by(new_ca())["client.root.crt"].encode())
    assert list(root.extensions.get_extension_for_class(x509.ExtendedKeyUsage).value) == [
        ExtendedKeyUsageOID.CLIENT_AUTH
    ]


@pytest.mark.parametrize("source", ["of a new CA", "of your own CA", "from Secret own"])
def test_plan_of_a_new_cluster_says_where_its_certificates_come_from(source):
    ca, changes = new_ca(), dict[str, Any]()
    requested = {
        "of your own CA": {"ca_certificate": ca.certificate, "ca_key": ca.key},
        "from Secret own": {"security": "provided", "certificates_secret": "own"},
    }.get(source, {})
    empty = observed(at=NOW, provided=files_signed_by(ca), secret_denied=True)
    (step,) = planning.plan_certificates(spec(**{"security": "generated", **requested}), empty, changes)
    assert (step.id, step.operation) == ("certificates/issue", "create") and step.title.startswith(source)
    assert changes == {"Secret/kw-certificates": (None, "created")}


def test_plan_of_certificates_refuses_an_own_ca_with_the_key_of_another_ca():
    options = spec(security="generated", ca_certificate=new_ca().certificate, ca_key=new_ca().key)
    error = failure(planning.plan_certificates, options, observed(at=NOW), {})
    assert "the CA cannot be used" in error.msg and error.facts["resumable"] is False


def test_planning_of_certificate_renewal_fails_on_a_damaged_node_certificate_without_blaming_the_ca():
    ca = new_ca()
    with pytest.raises(CertificateError):
        phases(secure_cluster({**files_signed_by(ca), "node.crt": "damaged"}, ca))


def test_generated_certificates_are_valid_for_up_to_99_pods():
    hosts = certificates.list_required_host_names(spec(security="generated", replicas=99))
    assert checks.find_certificate_faults(files_signed_by(new_ca()), hosts, NOW) == []


def test_certificates_are_renewed_to_contain_new_outside_hosts():
    ca, hosts = new_ca(), ["db.example.com", "203.0.113.7", "2001:db8::7"]
    (step,) = certificate_steps(secure_cluster(files_signed_by(ca), ca), outside_hosts=hosts)
    assert step.subject == "renew" and all(host in step.title for host in hosts)
    renewed = certificates.issue_leaf_certificates(spec(security="generated", outside_hosts=hosts), ca, NOW)
    assert phases(secure_cluster({CA: ca.certificate, **renewed}, ca), outside_hosts=hosts) == []


@pytest.mark.parametrize(("days", "expected"), [(200, []), (250, ["renew"]), (400, ["renew"])])
def test_certificate_steps_are_planned_in_the_last_third_of_their_life_and_after_expiry(days, expected):
    ca = new_ca()
    assert phases(secure_cluster(files_signed_by(ca), ca, NOW + days * DAY)) == expected


@pytest.mark.parametrize(("days", "first"), [(10, []), (400, ["certificates/renew"])])
def test_steps_that_renew_expired_certificates_come_before_the_start_of_a_stopped_cluster(days, first):
    ca = new_ca()
    cluster = secure_cluster(files_signed_by(ca), ca, NOW + days * DAY)
    statefulset = copied(cluster.statefulset_or_raise)
    statefulset["spec"]["replicas"] = 0
    statefulset["metadata"]["annotations"][names.STOPPED] = (
        '{"replicas": 3, "since": "2026-12-18T20:00:00Z", "who": "ann"}'
    )
    cluster = cluster.with_replaced_objects(StatefulSet={NAMES.name: statefulset}, Pod={})
    steps = [step.id for step in sleep.plan_cluster_start(spec_for(cluster), cluster, PROFILES["kwdb"]).steps]
    assert [step for step in steps if not step.startswith("repair/")] == [*first, "start/kw"]


def test_certificates_older_than_certificates_since_are_renewed_once():
    ca = new_ca()
    assert phases(secure_cluster(files_signed_by(ca), ca, NOW + DAY), certificates_since="2026-12-17T10:00:00Z") == [
        "renew"
    ]
    assert (
        phases(secure_cluster(files_signed_by(ca, NOW + DAY), ca, NOW + DAY), certificates_since="2026-12-17T10:00:00Z")
        == []
    )
    assert phases(secure_cluster(files_signed_by(ca), ca), certificates_since="2026-12-17T09:00:00Z") == [], "now"
    with refused("invalid_option", "future", option="certificates_since"):
        phases(secure_cluster(files_signed_by(ca), ca), certificates_since="2026-12-18")


def test_interrupted_replacement_of_the_ca_continues_with_the_next_phase():
    old, new = new_ca(), new_ca(NOW + DAY)
    files, later = files_signed_by(old), NOW + DAY
    since = {"ca_since": "2026-12-18"}
    assert phases(secure_cluster(files, old, later), **since) == ["authority", "trust", "replace", "distrust"]
    assert phases(secure_cluster(files, new, later), **since) == ["trust", "replace", "distrust"]
    both = certificates.add_trusted_ca(files, new.certificate)
    assert phases(secure_cluster(both, new, later), **since) == ["replace", "distrust"]
    replaced = {**certificates.issue_leaf_certificates(SECURE, new, later), CA: both[CA]}
    assert phases(secure_cluster(replaced, new, later), **since) == ["distrust"]
    for phase in (both, replaced):
        assert checks.find_certificate_faults(phase, HOSTS, later) == []
    assert phases(secure_cluster({**replaced, CA: new.certificate}, new, later), **since) == []


def test_old_ca_is_trusted_until_finalize():
    old, new = new_ca(), new_ca(NOW + DAY)
    cluster = secure_cluster(certificates.add_trusted_ca(files_signed_by(new), old.certificate), new)
    step = certificate_steps(cluster)[-1]
    assert (step.subject, step.operation, step.requested) == ("distrust", "finalize", False)


def test_certificates_are_renewed_before_the_old_ca_is_distrusted():
    old, new = new_ca(), new_ca()
    files = certificates.add_trusted_ca(files_signed_by(new), old.certificate)
    assert phases(secure_cluster(files, new, NOW + 250 * DAY)) == ["renew", "distrust"]


def test_switch_to_a_new_ca_waits_for_finalize_unless_certificates_have_expired():
    old, new = new_ca(), new_ca(NOW + DAY)
    for at, expected in ((NOW + DAY, "finalize"), (NOW + 400 * DAY, "reconfigure")):
        cluster = secure_cluster(certificates.add_trusted_ca(files_signed_by(old), new.certificate), new, at)
        first, last = certificate_steps(cluster)
        assert (first.subject, first.operation) == ("replace", expected)
        assert (last.subject, last.operation) == ("distrust", "finalize")


def test_missing_ca_key_is_an_error_only_if_certificates_must_be_renewed():
    files = files_signed_by(new_ca())
    assert phases(secure_cluster(files, None, NOW + 250 * DAY)) == []
    for at, requested in ((NOW + 400 * DAY, {}), (NOW + DAY, {"certificates_since": "2026-12-18"})):
        with refused("ca_key_missing", "Nothing was changed"):
            phases(secure_cluster(files, None, at), **requested)


def test_certificates_are_distributed_again_if_pods_may_have_missed_a_change():
    ca = new_ca()
    cluster = secure_cluster(files_signed_by(ca), ca)
    assert phases(replace(cluster, journal=replace(cluster.journal, certificates={"hash": "another"}))) == ["spread"]


def test_provided_certificates_are_refused_if_faulty():
    ca = new_ca()
    own = files_signed_by(ca)
    renamed = {key.replace("node.", "tls."): text for key, text in own.items()}
    new = observed(at=NOW, provided=renamed)
    wanted = spec(security="provided", certificates_secret="own")
    (step,) = planning.plan_certificates(wanted, new, {})
    assert step.files == own and step.operation == "create"
    for broken in ({**renamed, "tls.key": own["client.root.key"]}, {**renamed, "ca.crt": new_ca().certificate}):
        error = failure(planning.plan_certificates, wanted, replace(new, provided=broken), {})
        assert error.reason == "certificates_invalid" and "PRIVATE" not in str(error.result())
    with refused("invalid_option", option="certificates_secret"):
        planning.plan_certificates(spec(security="provided"), new, {})
    damaged = replace(new, provided={}, unreadable={"ca.crt": "is no text but DER", "keystore.jks": "is not a text"})
    with refused("certificates_invalid", r"Secret own: ca\.crt is no text but DER\."):
        planning.plan_certificates(wanted, damaged, {})


def with_secret(cluster, secret):
    """Return the state with one more Secret, or with another Secret of this name."""
    return cluster.with_replaced_objects(Secret={**cluster.objects["Secret"], secret["metadata"]["name"]: secret})


def test_new_ca_certificate_plans_a_repair_of_the_secret_of_user_app():
    ca = new_ca()
    cluster = secure_cluster(files_signed_by(ca), ca)
    assert [(step.id, step.operation) for step in app_user_steps(cluster)] == [("account/kw-app", "reconfigure")]
    cluster = with_secret(cluster, manifests.build_connection_secret(SECURE, "word", ca.certificate))
    assert app_user_steps(cluster) == []
    newer = certificates.add_trusted_ca(files_signed_by(ca), new_ca().certificate)
    cluster = with_secret(cluster, manifests.build_secret(SECURE, NAMES.certificates, newer))
    assert [step.id for step in app_user_steps(cluster)] == [f"repair/Secret/{NAMES.app}"]


def test_password_of_user_app_edited_in_its_secret_is_set_in_the_database(clock):
    """Otherwise applications would be locked out, and a leaked password would stay valid."""
    ca = new_ca()
    cluster = secure_cluster(files_signed_by(ca), ca)
    app = manifests.build_connection_secret(SECURE, "old: word/", ca.certificate)

    def with_password(password):
        return with_secret(cluster, {**app, "data": {**app["data"], **secrets.encode_secret({"password": password})}})

    (only_a_line_end,) = app_user_steps(with_password("old: word/\n"))
    assert only_a_line_end.id == f"repair/Secret/{NAMES.app}"
    changes = {}
    (step,) = app_user_steps(with_password("new: word/"), changes)
    assert step.id == f"account/{NAMES.app}" and "new: word" not in repr(step)
    assert changes == {"user/app password": ("(set)", "(another one)")}
    assert app_user_steps(with_password("x" * 72)) == [step]
    with refused("invalid_option", "72 bytes"):
        app_user_steps(with_password("x" * 73))

    ctx, statements = context_of(with_password("new: word/\n"), clock), list[Any]()
    ctx.sql_session = lambda *statement: statements.append(statement)
    steps.create_app_user(ctx, step)
    assert statements == [("ALTER USER app WITH PASSWORD %s", ["new: word/"])], "revoked rights stay revoked"
    assert ctx.observed.decoded_secret_data(NAMES.app)["uri"].startswith("postgresql://app:new%3A%20word%2F@")


def test_plans_and_messages_contain_no_private_key():
    ca = new_ca()
    cluster, wanted = (
        observed(at=NOW, provided=files_signed_by(ca)),
        spec(security="provided", certificates_secret="own"),
    )
    steps = planning.plan_certificates(wanted, cluster, changes := {})
    assert "PRIVATE" not in repr(steps) + repr(changes) + repr([step.to_module_result() for step in steps])


def cluster_with_provided_files(files, given, at, since=None):
    """Return a cluster that has used C(files) from the time C(since) on, while the user's Secret has C(given)."""
    cluster = secure_cluster(files, None, at)
    noted = {
        "hash": certificates.hash_certificate_files(files),
        **({"since": since.strftime(UTC_FORMAT)} if since else {}),
    }
    return replace(cluster, provided=given, journal=replace(cluster.journal, certificates=noted))


def phases_without_finalize(cluster):
    steps = certificate_steps(cluster, security="provided", certificates_secret="own")
    return [step.subject for step in steps if step.operation == "reconfigure"]


def test_new_provided_ca_is_trusted_at_once_but_used_only_when_certificates_near_expiry():
    old, new = new_ca(), new_ca(NOW + DAY)
    files, given = files_signed_by(old), files_signed_by(new, NOW + DAY)
    both = certificates.add_trusted_ca(files, new.certificate)
    assert phases_without_finalize(cluster_with_provided_files(files, given, NOW + 2 * DAY)) == ["trust"], (
        "applications get the new CA first"
    )
    for days, expected in ((30, []), (240, []), (245, ["replace"])):  # a third of 366 days before the end
        assert (
            phases_without_finalize(cluster_with_provided_files(both, given, NOW + days * DAY, since=NOW + 2 * DAY))
            == expected
        )
    assert (
        phases_without_finalize(cluster_with_provided_files(both, given, NOW + 250 * DAY, since=NOW + 249 * DAY)) == []
    )
    assert phases_without_finalize(
        cluster_with_provided_files(both, given, NOW + 256 * DAY, since=NOW + 249 * DAY)
    ) == ["replace"]
    assert phases_without_finalize(cluster_with_provided_files(files, given, NOW + 340 * DAY)) == ["trust", "replace"]


@pytest.mark.parametrize(("lifetimes", "operation"), [([30], "reconfigure"), ([30, 90], "finalize")])
def test_old_cas_are_distrusted_without_finalize_once_all_have_expired(lifetimes, operation):
    ca, old = new_ca(), "".join(create_ca("db/kw", days=days, now=NOW).certificate for days in lifetimes)
    expires_at = parse_certificates(old)[0].not_after
    cluster = secure_cluster(certificates.add_trusted_ca(files_signed_by(ca), old), ca, expires_at)
    assert [step.operation for step in certificate_steps(cluster)] == [operation]


def test_provided_certificates_of_the_same_ca_replace_the_old_ones_at_once():
    ca = new_ca()
    assert phases_without_finalize(cluster_with_provided_files(files_signed_by(ca), files_signed_by(ca), NOW)) == [
        "replace"
    ]


def test_steps_to_replace_a_generated_ca_are_planned_in_order_long_before_it_expires():
    ca = new_ca()
    assert phases(secure_cluster(files_signed_by(ca, NOW + 2900 * DAY), ca, NOW + 2900 * DAY)) == []
    late = NOW + 2950 * DAY
    assert phases(secure_cluster(files_signed_by(ca, late), ca, late)) == ["authority", "trust", "replace", "distrust"]


@pytest.mark.parametrize(
    ("days", "validity"),
    [(364, "for 1 day"), (363, "for 2 days"), (366, "expired 1 day ago (!)"), (367, "expired 2 days ago (!)")],
)
def test_validity_of_generated_certificates_is_in_the_headline_of_the_status(days, validity):
    ca = new_ca()
    cluster = secure_cluster(files_signed_by(ca), ca, NOW + days * DAY)
    headline = format_status_lines(context(Client(Clock()), cluster, spec_for(cluster)), [], None, [])[0]
    assert headline.endswith(f" · generated certificates {validity}")


def test_status_names_the_day_from_which_the_new_ca_is_used():
    old, new = new_ca(), new_ca(NOW + DAY)
    both = certificates.add_trusted_ca(files_signed_by(old), new.certificate)
    for at, shown in ((NOW + 30 * DAY, f"from {NOW + 243 * DAY:%Y-%m-%d} on"), (NOW + 300 * DAY, "still trusted")):
        cluster = cluster_with_provided_files(both, files_signed_by(new, NOW + DAY), at, since=NOW + 2 * DAY)
        requested = spec_for(cluster, security="provided", certificates_secret="own")
        lines = format_status_lines(context(Client(Clock()), cluster, requested), [], None, [])
        assert [shown in line for line in lines if line.startswith("  CA")] == [True]


# ---- steps


def test_app_user_is_created_with_a_random_password_and_then_tls_is_required(clock):
    ca = new_ca()
    ctx, statements = context_of(secure_cluster(files_signed_by(ca), ca), clock), list[Any]()
    ctx.sql_session = lambda *statement: statements.append(statement)
    steps.create_app_user(ctx, Step("account/kw-app", ""))
    password = ctx.observed.decoded_secret_data(NAMES.app)["password"]
    create, alter, grant, require_tls = statements
    assert (create, grant) == (("CREATE USER IF NOT EXISTS app",), ("GRANT ALL ON DATABASE defaultdb TO app",))
    assert alter == ("ALTER USER app WITH PASSWORD %s", [password]) and len(password) == 32
    assert "hostnossl all all all reject" in require_tls[1][0] and "Secret kw-app" in ctx.handover.lines[-1]


def test_renewal_waits_until_each_pod_serves_the_new_certificate(clock, monkeypatch):
    ca = new_ca()
    cluster = secure_cluster(files_signed_by(ca), ca, NOW + 250 * DAY)
    ctx = context_of(cluster, clock, ca_certificate=ca.certificate)  # without its key, the cluster's Secret counts
    checked_pods = []

    def load_at_second_attempt(_ctx, pod, *_files):
        checked_pods.append(pod)
        return Verdict(checked_pods.count(pod) == 2, "old certificate")

    monkeypatch.setattr(steps, "_reload_and_check_certificates", load_at_second_attempt)
    steps.apply_certificate_phase(ctx, certificate_steps(cluster)[0])
    pods = ["kw-0", "kw-1", "kw-2"]
    assert checked_pods == sorted(pods * 2)
    assert ctx.client.writes[:4] == ["apply Secret/kw-certificates", *(f"patch Pod/{pod}" for pod in pods)]
    assert ctx.observed.journal.certificates["until"].startswith("2028-08-23") and "3 pods" in ctx.handover.lines[-1]


def test_new_ca_is_only_stored_and_not_yet_used(clock):
    old = new_ca()
    cluster = secure_cluster(files_signed_by(old), old, NOW + DAY)
    ctx = context_of(cluster, clock)
    steps.apply_certificate_phase(ctx, certificate_steps(cluster, ca_since="2026-12-18")[0])
    assert (
        ctx.client.writes == ["apply Secret/kw-ca"] and ctx.observed.decoded_secret_data(NAMES.ca)["ca.key"] != old.key
    )
    assert "Secret kw-ca" in ctx.handover.lines[-1]
