# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Plans and steps that create and renew certificates and replace a CA, also provided ones; their validity in the
status; the user app and its password.

Each plan is applied to data, and the next plan is made from the result.
"""

from dataclasses import replace
from datetime import datetime, timedelta, timezone

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import certificates as planning
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import sleep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import certificates, manifests, names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import Verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import certificates as steps
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import UTC_FORMAT
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import secrets
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.attention import list_concerns
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.language import Translator
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls import checks
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import (
    CertificateError,
    create_ca,
    parse_certificates,
)
from cryptography import x509
from cryptography.x509.oid import ExtendedKeyUsageOID

from tests.support.cluster.factories import NAMES, ids, live, observed, spec, spec_for
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import context, failure, refused
from tests.support.cluster.single_steps import existing_objects
from tests.support.cluster.statuses import build_status

CA = certificates.CA
NOW = datetime(2026, 12, 17, 9, 0, tzinfo=timezone.utc)
SECURE = spec(security="generated")
PROVIDED = {"security": "provided", "certificates_secret": "own"}


def day(number):
    return NOW + timedelta(days=number)


def new_ca(at=NOW):
    return create_ca("db/kw", days=certificates.CA_DAYS, now=at)


def files_signed_by(ca, at=NOW):
    return {CA: ca.certificate, **certificates.issue_leaf_certificates(SECURE, ca, at)}


FIRST_CA, NEXT_CA = new_ca(), new_ca(day(1))
FILES, NEXT_FILES = files_signed_by(FIRST_CA), files_signed_by(NEXT_CA, day(1))
TRUSTING_BOTH = certificates.add_trusted_ca(FILES, NEXT_CA.certificate)


def secure_cluster(files=FILES, ca=FIRST_CA, at=NOW, **recorded):
    """Return the state of a secure cluster whose pods all have these files. `recorded` goes into its journal."""
    found = live(options=SECURE, at=at)
    held = {NAMES.certificates: files, **({NAMES.ca: {CA: ca.certificate, "ca.key": ca.key}} if ca else {})}
    secrets = {name: manifests.build_secret(SECURE, name, texts) for name, texts in held.items()}
    journal = replace(found.journal, certificates={"hash": certificates.hash_certificate_files(files), **recorded})
    return replace(found.with_replaced_objects(Secret=secrets), journal=journal)


def context_of(cluster, clock, **requested):
    """Return the context of a run on this cluster, with a server that has its objects."""
    return context(Client(clock, *existing_objects(cluster)), cluster, spec_for(cluster, **requested))


def certificate_steps(cluster, **requested):
    return planning.plan_certificates(spec_for(cluster, **requested), cluster, {})


def phases(cluster, **requested):
    return [step.subject for step in certificate_steps(cluster, **requested)]


def app_user_steps(cluster, changes=None):
    return planning.plan_application_user(spec_for(cluster), cluster, {} if changes is None else changes)


def status_lines(cluster, **requested):
    return build_status(context(Client(Clock()), cluster, spec_for(cluster, **requested)))["status"]


def test_certificate_step_creates_a_certificate_of_root_for_client_authentication_only():
    extensions = x509.load_pem_x509_certificate(files_signed_by(FIRST_CA)["client.root.crt"].encode()).extensions
    assert list(extensions.get_extension_for_class(x509.ExtendedKeyUsage).value) == [ExtendedKeyUsageOID.CLIENT_AUTH]


SOURCES = {
    "of a new CA": SECURE,
    "of your own CA": spec(security="generated", ca_certificate=FIRST_CA.certificate, ca_key=FIRST_CA.key),
    "from Secret own": spec(**PROVIDED),
}


@pytest.mark.parametrize("source", SOURCES)
def test_plan_of_a_new_cluster_shows_the_source_of_its_certificates_but_no_private_key(source):
    empty, changes = observed(at=NOW, provided=FILES, secret_denied=True), {}
    (step,) = planning.plan_certificates(SOURCES[source], empty, changes)
    assert (step.id, step.operation) == ("certificates/issue", "create") and step.title.startswith(source)
    assert changes == {"Secret/kw-certificates": (None, "created")}
    assert "PRIVATE" not in repr(step) + repr(step.to_module_result())


def test_plan_of_certificates_refuses_an_own_ca_with_the_key_of_another_ca():
    options = spec(security="generated", ca_certificate=new_ca().certificate, ca_key=new_ca().key)
    with refused("certificates_invalid", "the CA ", resumable=False):
        planning.plan_certificates(options, observed(at=NOW), {})


def test_planning_of_certificate_renewal_fails_on_a_damaged_node_certificate_without_blaming_the_ca():
    with pytest.raises(CertificateError):
        phases(secure_cluster({**FILES, "node.crt": "damaged"}))


def test_generated_certificates_are_valid_for_up_to_99_pods():
    hosts = certificates.list_required_host_names(spec(security="generated", replicas=99))
    assert checks.find_certificate_faults(FILES, hosts, NOW) == []


def test_certificates_are_renewed_to_contain_new_outside_hosts():
    hosts = ["db.example.com", "203.0.113.7", "2001:db8::7"]
    (step,) = certificate_steps(secure_cluster(), outside_hosts=hosts)
    assert step.subject == "renew" and all(host in step.title for host in hosts)
    renewed = certificates.issue_leaf_certificates(spec(security="generated", outside_hosts=hosts), FIRST_CA, NOW)
    assert phases(secure_cluster({**FILES, **renewed}), outside_hosts=hosts) == []


@pytest.mark.parametrize(("days", "expected"), [(200, []), (250, ["renew"]), (400, ["renew"])])
def test_certificate_steps_are_planned_in_the_last_third_of_their_life_and_after_expiry(days, expected):
    assert phases(secure_cluster(at=day(days))) == expected


@pytest.mark.parametrize(("days", "first"), [(10, []), (400, ["certificates/renew"])])
def test_steps_that_renew_expired_certificates_come_before_the_start_of_a_stopped_cluster(days, first):
    cluster = secure_cluster(at=day(days)).with_replaced_objects(Pod={})
    cluster.statefulset["spec"]["replicas"] = 0
    cluster.statefulset["metadata"]["annotations"][names.STOPPED] = '{"replicas": 3, "since": "20:00", "who": "ann"}'
    steps = ids(sleep.plan_cluster_start(spec_for(cluster), cluster, PROFILES["kwdb"]))
    assert [step for step in steps if not step.startswith("repair/")] == [*first, "start/kw"]


def test_certificates_older_than_certificates_since_are_renewed_once():
    since = {"certificates_since": "2026-12-17T10:00:00Z"}
    assert phases(secure_cluster(at=day(1)), **since) == ["renew"]
    assert phases(secure_cluster(files_signed_by(FIRST_CA, day(1)), at=day(1)), **since) == []
    assert phases(secure_cluster(), certificates_since="2026-12-17T09:00:00Z") == [], "now"
    with refused("invalid_option", "future", option="certificates_since"):
        phases(secure_cluster(), certificates_since="2026-12-18")


def test_interrupted_replacement_of_the_ca_continues_with_the_next_phase():
    def phases_left(files, ca=NEXT_CA):
        assert checks.find_certificate_faults(files, certificates.list_required_host_names(SECURE), day(1)) == []
        return phases(secure_cluster(files, ca, day(1)), ca_since="2026-12-18")

    assert phases_left(FILES, FIRST_CA) == ["authority", "trust", "replace", "distrust"]
    assert phases_left(FILES) == ["trust", "replace", "distrust"]
    assert phases_left(TRUSTING_BOTH) == ["replace", "distrust"]
    assert phases_left({**NEXT_FILES, CA: TRUSTING_BOTH[CA]}) == ["distrust"]
    assert phases_left(NEXT_FILES) == []


def test_certificates_are_renewed_before_the_old_ca_is_distrusted():
    files = certificates.add_trusted_ca(FILES, new_ca().certificate)
    assert phases(secure_cluster(files, at=day(250))) == ["renew", "distrust"]


@pytest.mark.parametrize(("days", "operation"), [(1, "finalize"), (400, "reconfigure")])
def test_pods_get_certificates_of_the_new_ca_only_at_finalize_unless_theirs_have_expired(days, operation):
    steps = certificate_steps(secure_cluster(TRUSTING_BOTH, NEXT_CA, day(days)))
    assert [(step.subject, step.operation) for step in steps] == [("replace", operation), ("distrust", "finalize")]


def test_missing_ca_key_is_an_error_only_if_certificates_must_be_renewed():
    assert phases(secure_cluster(ca=None, at=day(250))) == []
    for days, requested in ((400, {}), (1, {"certificates_since": "2026-12-18"})):
        with refused("ca_key_missing", "Nothing was changed"):
            phases(secure_cluster(ca=None, at=day(days)), **requested)


def test_certificates_are_distributed_again_if_pods_may_have_missed_a_change():
    assert phases(secure_cluster(hash="another")) == ["spread"]


def test_provided_certificates_are_refused_if_faulty():
    renamed = {key.replace("node.", "tls."): text for key, text in FILES.items()}
    new, wanted = observed(at=NOW, provided=renamed), spec(**PROVIDED)
    (step,) = planning.plan_certificates(wanted, new, {})
    assert step.files == FILES and step.operation == "create"
    for broken in ({**renamed, "tls.key": FILES["client.root.key"]}, {**renamed, "ca.crt": new_ca().certificate}):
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
    (step,) = app_user_steps(secure_cluster())
    assert (step.id, step.operation) == ("account/kw-app", "reconfigure")
    app = manifests.build_connection_secret(SECURE, "word", FIRST_CA.certificate)
    assert app_user_steps(with_secret(secure_cluster(), app)) == []
    (step,) = app_user_steps(with_secret(secure_cluster(TRUSTING_BOTH), app))
    assert step.id == "repair/Secret/kw-app"


def test_password_of_user_app_edited_in_its_secret_is_set_in_the_database(clock):
    """Otherwise applications would be locked out, and a leaked password would stay valid."""
    cluster, app = secure_cluster(), manifests.build_connection_secret(SECURE, "old: word/", FIRST_CA.certificate)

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

    ctx, statements = context_of(with_password("new: word/\n"), clock), []
    ctx.sql_session = lambda *statement: statements.append(statement)
    steps.create_app_user(ctx, step)
    assert statements == [("ALTER USER app WITH PASSWORD %s", ["new: word/"])], "revoked rights stay revoked"
    assert ctx.observed.decoded_secret_data(NAMES.app)["uri"].startswith("postgresql://app:new%3A%20word%2F@")


def cluster_with_provided_files(files, today, since=None, given=NEXT_FILES):
    """Return a cluster that has used `files` from the day `since` on, while the user's Secret has `given`."""
    recorded = {"since": day(since).strftime(UTC_FORMAT)} if since else {}
    return replace(secure_cluster(files, None, day(today), **recorded), provided=given)


@pytest.mark.parametrize(
    ("cluster", "expected"),
    [
        (cluster_with_provided_files(FILES, 2), ["trust"]),  # applications get the new CA first
        (cluster_with_provided_files(TRUSTING_BOTH, 240, since=2), []),
        (cluster_with_provided_files(TRUSTING_BOTH, 245, since=2), ["replace"]),  # a third of 366 days before the end
        (cluster_with_provided_files(TRUSTING_BOTH, 250, since=249), []),
        (cluster_with_provided_files(TRUSTING_BOTH, 256, since=249), ["replace"]),
        (cluster_with_provided_files(FILES, 340), ["trust", "replace"]),
        (cluster_with_provided_files(FILES, 0, given=files_signed_by(FIRST_CA)), ["replace"]),  # the CA stays
    ],
)
def test_provided_certificates_are_used_without_finalize_only_near_expiry_or_if_the_ca_stays(cluster, expected):
    steps = certificate_steps(cluster, **PROVIDED)
    assert [step.subject for step in steps if step.operation == "reconfigure"] == expected


@pytest.mark.parametrize(("lifetimes", "operation"), [([30], "reconfigure"), ([30, 90], "finalize")])
def test_old_cas_are_distrusted_without_finalize_once_all_have_expired(lifetimes, operation):
    old = "".join(create_ca("db/kw", days=days, now=NOW).certificate for days in lifetimes)
    cluster = secure_cluster(certificates.add_trusted_ca(FILES, old), at=parse_certificates(old)[0].not_after)
    (step,) = certificate_steps(cluster)
    assert (step.subject, step.operation, step.requested) == ("distrust", operation, False)


@pytest.mark.parametrize(("days", "expected"), [(2900, []), (2950, ["authority", "trust", "replace", "distrust"])])
def test_steps_to_replace_a_generated_ca_are_planned_in_order_long_before_it_expires(days, expected):
    assert phases(secure_cluster(files_signed_by(FIRST_CA, day(days)), at=day(days))) == expected


@pytest.mark.parametrize(
    ("days", "validity"),
    [(364, "for 1 day"), (363, "for 2 days"), (366, "expired 1 day ago (!)"), (367, "expired 2 days ago (!)")],
)
def test_validity_of_generated_certificates_is_in_the_headline_of_the_status(days, validity):
    assert status_lines(secure_cluster(at=day(days)))[0].endswith(f" · generated certificates {validity}")


@pytest.mark.parametrize(("days", "shown"), [(30, f"from {day(243):%Y-%m-%d} on"), (300, "still trusted")])
def test_status_names_the_day_from_which_the_new_ca_is_used(days, shown):
    lines = status_lines(cluster_with_provided_files(TRUSTING_BOTH, days, since=2), **PROVIDED)
    assert [shown in line for line in lines if line.startswith("  CA")] == [True]


@pytest.mark.parametrize(("days", "code", "remedy"), [(30, "new_ca_waits", ""), (300, "ca_before", "finalize")])
def test_report_offers_finalize_only_when_the_new_ca_is_in_use_and_names_its_condition(days, code, remedy):
    cluster = cluster_with_provided_files(TRUSTING_BOTH, days, since=2)
    info = build_status(context(Client(Clock()), cluster, spec_for(cluster, **PROVIDED)))
    [concern] = [item for item in list_concerns(info) if item["code"] in ("new_ca_waits", "ca_before")]
    assert (concern["code"], concern["remedy"]) == (code, remedy)
    for language in ("en", "zh"):
        sentence = Translator(language).translate_sentence(concern)
        assert "ca.crt" in sentence
        assert (f"{day(243):%Y-%m-%d}" in sentence) is (code == "new_ca_waits")


# ---- steps


def test_app_user_is_created_with_a_random_password_and_then_tls_is_required(clock):
    ctx, statements = context_of(secure_cluster(), clock), []
    ctx.sql_session = lambda *statement: statements.append(statement)
    steps.create_app_user(ctx, Step(Kind.ACCOUNT, "kw-app", title=""))
    password = ctx.observed.decoded_secret_data(NAMES.app)["password"]
    create, alter, grant, require_tls = statements
    assert (create, grant) == (("CREATE USER IF NOT EXISTS app",), ("GRANT ALL ON DATABASE defaultdb TO app",))
    assert alter == ("ALTER USER app WITH PASSWORD %s", [password]) and len(password) == 32
    assert "hostnossl all all all reject" in require_tls[1][0] and "Secret kw-app" in ctx.handover.lines[-1]


def test_renewal_waits_until_each_pod_serves_the_new_certificate(clock, monkeypatch):
    cluster = secure_cluster(at=day(250))
    ctx = context_of(cluster, clock, ca_certificate=FIRST_CA.certificate)  # without a key, the cluster's Secret counts
    checked_pods = []

    def load_at_second_attempt(_ctx, pod, *_files):
        checked_pods.append(pod)
        return Verdict(done=checked_pods.count(pod) == 2, why="old certificate")

    monkeypatch.setattr(steps, "_reload_and_check_certificates", load_at_second_attempt)
    steps.apply_certificate_phase(ctx, certificate_steps(cluster)[0])
    pods = ["kw-0", "kw-1", "kw-2"]
    assert checked_pods == sorted(pods * 2)
    assert ctx.client.writes[:4] == ["apply Secret/kw-certificates", *(f"patch Pod/{pod}" for pod in pods)]
    assert ctx.observed.journal.certificates["until"].startswith("2028-08-23") and "3 pods" in ctx.handover.lines[-1]


def test_new_ca_is_only_stored_and_not_yet_used(clock):
    ctx = context_of(secure_cluster(at=day(1)), clock)
    steps.apply_certificate_phase(ctx, certificate_steps(ctx.observed, ca_since="2026-12-18")[0])
    assert ctx.client.writes == ["apply Secret/kw-ca"] and "Secret kw-ca" in ctx.handover.lines[-1]
    assert ctx.observed.decoded_secret_data(NAMES.ca)["ca.key"] != FIRST_CA.key
