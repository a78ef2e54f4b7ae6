# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Which certificates are created, renewed and replaced, and in which order.

Each plan is applied to data, and the next plan is made from the result.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime, timedelta, timezone
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import certificates as planning
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import sleep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.status_lines import format_status_lines
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import certificates, manifests, names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.observed import Observed
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import certificates as steps
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import UTC_FORMAT
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import secrets
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls import checks
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import (
    CertificateAndKey,
    create_ca,
    parse_certificates,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import (
    NAMES,
    live,
    observed,
    spec,
    spec_over,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Client, Clock, copied
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.runs import (
    context,
    failure,
    refused,
)

CA = certificates.CA
NOW = datetime(2026, 12, 17, 9, 0, tzinfo=timezone.utc)
DAY = timedelta(days=1)
SECURE = spec(security="generated")
HOSTS = certificates.list_required_host_names(SECURE)


def made_ca(at: datetime = NOW) -> CertificateAndKey:
    return create_ca("db/kw", days=certificates.CA_DAYS, now=at)


def files_of(ca: CertificateAndKey, at: datetime = NOW) -> dict[str, str]:
    return {CA: ca.certificate, **certificates.issue_leaf_certificates(SECURE, ca, at)}


def seen(files: dict[str, str], ca: CertificateAndKey | None, at: datetime = NOW) -> Observed:
    """Return the state of a secure cluster whose pods all have these files."""
    found = live(3, of=SECURE, at=at)
    held = {NAMES.certificates: files, **({NAMES.ca: {CA: ca.certificate, "ca.key": ca.key}} if ca else {})}
    secrets = {name: manifests.build_secret(SECURE, name, texts) for name, texts in held.items()}
    journal = replace(found.journal, certificates={"hash": certificates.hash_certificate_files(files)})
    return replace(found.with_replaced_objects(Secret=secrets), journal=journal)


def steps_of(view: Observed, **asked: Any) -> Any:
    """Return the steps that change the certificates of this cluster."""
    return planning.plan_certificates(spec_over(view, **asked), view, {})


def phases(view: Observed, **asked: Any) -> list[str]:
    return [step.subject for step in steps_of(view, **asked)]


def user_steps_of(view: Observed, changes: dict[str, Any] | None = None) -> Any:
    """Return the steps for the database user of applications and its Secret."""
    return planning.plan_application_user(spec_over(view), view, {} if changes is None else changes)


def test_valid_certificates_need_no_step() -> None:
    ca = made_ca()
    assert phases(seen(files_of(ca), ca)) == []


def test_new_certificates_pass_all_checks_for_99_pods() -> None:
    hosts = certificates.list_required_host_names(spec(security="generated", replicas=99))
    assert checks.find_certificate_faults(files_of(made_ca()), hosts, NOW) == []


@pytest.mark.parametrize(("days", "expected"), [(200, []), (250, ["renew"]), (400, ["renew"])])
def test_certificates_are_renewed_in_the_last_third_of_their_life_and_after_expiry(
    days: int, expected: list[str]
) -> None:
    ca = made_ca()
    assert phases(seen(files_of(ca), ca, NOW + days * DAY)) == expected


@pytest.mark.parametrize(("days", "first"), [(10, []), (400, ["certificates/renew"])])
def test_start_after_months_renews_expired_certificates_before_the_pods(days: int, first: list[str]) -> None:
    ca = made_ca()
    view = seen(files_of(ca), ca, NOW + days * DAY)
    statefulset = copied(view.existing_statefulset)
    statefulset["spec"]["replicas"] = 0
    statefulset["metadata"]["annotations"][names.STOPPED] = (
        '{"replicas": 3, "since": "2026-12-18T20:00:00Z", "who": "ann"}'
    )
    view = view.with_replaced_objects(StatefulSet={NAMES.name: statefulset}, Pod={})
    steps = [step.id for step in sleep.plan_cluster_start(spec_over(view), view, PROFILES["kwdb"]).steps]
    assert [step for step in steps if not step.startswith("repair/")] == [*first, "start/kw"]


def test_certificates_older_than_certificates_since_are_renewed_once() -> None:
    ca = made_ca()
    assert phases(seen(files_of(ca), ca, NOW + DAY), certificates_since="2026-12-17T10:00:00Z") == ["renew"]
    assert phases(seen(files_of(ca, NOW + DAY), ca, NOW + DAY), certificates_since="2026-12-17T10:00:00Z") == []
    with refused("invalid_option", "future", option="certificates_since"):
        phases(seen(files_of(ca), ca), certificates_since="2026-12-18")


def test_killed_change_of_ca_continues_with_the_next_phase() -> None:
    old, new = made_ca(), made_ca(NOW + DAY)
    files, later = files_of(old), NOW + DAY
    since = {"ca_since": "2026-12-18"}
    assert phases(seen(files, old, later), **since) == ["authority", "trust", "replace", "distrust"]
    assert phases(seen(files, new, later), **since) == ["trust", "replace", "distrust"]
    both = certificates.add_trusted_ca(files, new.certificate)
    assert phases(seen(both, new, later), **since) == ["replace", "distrust"]
    replaced = {**certificates.issue_leaf_certificates(SECURE, new, later), CA: both[CA]}
    assert phases(seen(replaced, new, later), **since) == ["distrust"]
    for phase in (both, replaced):
        assert checks.find_certificate_faults(phase, HOSTS, later) == []
    assert phases(seen({**replaced, CA: new.certificate}, new, later), **since) == []


def test_old_ca_is_trusted_until_finalize() -> None:
    old, new = made_ca(), made_ca(NOW + DAY)
    view = seen(certificates.add_trusted_ca(files_of(new), old.certificate), new)
    step = steps_of(view)[-1]
    assert (step.subject, step.operation, step.requested) == ("distrust", "finalize", False)


def test_new_ca_waits_for_finalize_unless_certificates_have_expired() -> None:
    old, new = made_ca(), made_ca(NOW + DAY)
    for at, expected in ((NOW + DAY, "finalize"), (NOW + 400 * DAY, "reconfigure")):
        view = seen(certificates.add_trusted_ca(files_of(old), new.certificate), new, at)
        first, last = steps_of(view)
        assert (first.subject, first.operation) == ("replace", expected)
        assert (last.subject, last.operation) == ("distrust", "finalize")


def test_missing_ca_key_is_an_error_only_if_certificates_must_be_renewed() -> None:
    files = files_of(made_ca())
    assert phases(seen(files, None, NOW + 250 * DAY)) == []
    for at, asked in ((NOW + 400 * DAY, {}), (NOW + DAY, {"certificates_since": "2026-12-18"})):
        with refused("ca_key_missing", "Nothing was changed"):
            phases(seen(files, None, at), **asked)


def test_certificates_are_distributed_again_if_pods_may_have_missed_a_change() -> None:
    ca = made_ca()
    view = seen(files_of(ca), ca)
    assert phases(replace(view, journal=replace(view.journal, certificates={"hash": "another"}))) == ["spread"]


def test_provided_certificates_are_checked_before_use() -> None:
    ca = made_ca()
    own = files_of(ca)
    renamed = {key.replace("node.", "tls."): text for key, text in own.items()}
    new = observed(at=NOW, provided=renamed)
    wanted = spec(security="provided", certificates_secret="own")
    (step,) = planning.plan_certificates(wanted, new, {})
    assert step.files == own and step.operation == "create"
    for broken in ({**renamed, "tls.key": own["client.root.key"]}, {**renamed, "ca.crt": made_ca().certificate}):
        error = failure(planning.plan_certificates, wanted, replace(new, provided=broken), {})
        assert error.reason == "certificates_invalid" and "PRIVATE" not in str(error.result())
    with refused("invalid_option", option="certificates_secret"):
        planning.plan_certificates(spec(security="provided"), new, {})
    damaged = replace(new, provided={}, unreadable={"ca.crt": "is no text but DER", "keystore.jks": "is not a text"})
    with refused("certificates_invalid", r"Secret own: ca\.crt is no text but DER\."):
        planning.plan_certificates(wanted, damaged, {})


def with_secret(view: Observed, secret: dict[str, Any]) -> Observed:
    """Return the state with one more Secret, or with another Secret of this name."""
    return view.with_replaced_objects(Secret={**view.objects["Secret"], secret["metadata"]["name"]: secret})


def test_connection_secret_is_updated_when_a_ca_is_added() -> None:
    ca = made_ca()
    view = seen(files_of(ca), ca)
    assert [step.id for step in user_steps_of(view)] == [f"account/{NAMES.app}"]
    view = with_secret(view, manifests.build_connection_secret(SECURE, "word", ca.certificate))
    assert user_steps_of(view) == []
    newer = certificates.add_trusted_ca(files_of(ca), made_ca().certificate)
    view = with_secret(view, manifests.build_secret(SECURE, NAMES.certificates, newer))
    assert [step.id for step in user_steps_of(view)] == [f"repair/Secret/{NAMES.app}"]


def test_password_edited_in_the_secret_is_set_in_the_database() -> None:
    """Otherwise applications would be locked out, and a leaked password would stay valid."""
    ca = made_ca()
    view = seen(files_of(ca), ca)
    app = manifests.build_connection_secret(SECURE, "old: word/", ca.certificate)

    def written(password: str) -> Observed:
        return with_secret(view, {**app, "data": {**app["data"], **secrets.encode_secret({"password": password})}})

    (only_a_line_end,) = user_steps_of(written("old: word/\n"))
    assert only_a_line_end.id == f"repair/Secret/{NAMES.app}"
    changes: dict[str, Any] = {}
    (step,) = user_steps_of(written("new: word/"), changes)
    assert step.id == f"account/{NAMES.app}" and "new: word" not in repr(step)
    assert changes == {"user/app password": ("(set)", "(another one)")}
    with refused("invalid_option", "72 bytes"):
        user_steps_of(written("x" * 73))

    ctx = context(Client(Clock()), written("new: word/\n"), spec_over(view))
    statements: list[Any] = []
    ctx.sql_session = lambda *question: statements.append(question) or []  # type: ignore[method-assign, func-returns-value, assignment]
    ctx.refresh_objects = lambda: None  # type: ignore[method-assign, assignment]
    steps.create_app_user(ctx, step)
    assert statements == [("ALTER USER app WITH PASSWORD %s", ["new: word/"])], "revoked rights stay revoked"
    kept = ctx.client.objects["Secret", NAMES.app]  # type: ignore[attr-defined]
    assert secrets.decode_secret(kept)["uri"].startswith("postgresql://app:new%3A%20word%2F@")


def test_plans_and_messages_contain_no_private_key() -> None:
    ca = made_ca()
    seen_, wanted = observed(at=NOW, provided=files_of(ca)), spec(security="provided", certificates_secret="own")
    steps = planning.plan_certificates(wanted, seen_, changes := {})
    assert "PRIVATE" not in repr(steps) + repr(changes) + repr([step.to_module_result() for step in steps])
    assert len(parse_certificates(ca.certificate)) == 1


def provided(files: dict[str, str], given: dict[str, str], at: datetime, since: datetime | None = None) -> Observed:
    """Return the state of a cluster with the user's own certificates.

    Args:
        files: The certificates that are in use, and C(since) when.
        given: The certificates in the user's Secret now.
    """
    view = seen(files, None, at)
    noted = {
        "hash": certificates.hash_certificate_files(files),
        **({"since": since.strftime(UTC_FORMAT)} if since else {}),
    }
    return replace(view, provided=given, journal=replace(view.journal, certificates=noted))


def automatic(view: Observed) -> list[str]:
    """Return the phases that playbook deploy does without being asked."""
    steps = steps_of(view, security="provided", certificates_secret="own")
    return [step.subject for step in steps if step.operation == "reconfigure"]


def test_provided_ca_is_trusted_before_certificates_change() -> None:
    old, new = made_ca(), made_ca(NOW + DAY)
    files, given = files_of(old), files_of(new, NOW + DAY)
    both = certificates.add_trusted_ca(files, new.certificate)
    assert automatic(provided(files, given, NOW + 2 * DAY)) == ["trust"], "applications get the new CA first"
    for days, expected in ((30, []), (240, []), (245, ["replace"])):  # a third of 366 days before the end
        assert automatic(provided(both, given, NOW + days * DAY, since=NOW + 2 * DAY)) == expected
    assert automatic(provided(both, given, NOW + 250 * DAY, since=NOW + 249 * DAY)) == []
    assert automatic(provided(both, given, NOW + 256 * DAY, since=NOW + 249 * DAY)) == ["replace"]
    assert automatic(provided(files, given, NOW + 340 * DAY)) == ["trust", "replace"]


def test_expired_old_ca_is_removed_without_finalize() -> None:
    old, new = create_ca("db/kw", days=30, now=NOW), made_ca()
    view = seen(certificates.add_trusted_ca(files_of(new), old.certificate), new, NOW + 31 * DAY)
    assert [step.operation for step in steps_of(view)] == ["reconfigure"]


def test_generated_ca_is_replaced_long_before_it_expires() -> None:
    ca = made_ca()
    assert phases(seen(files_of(ca, NOW + 2900 * DAY), ca, NOW + 2900 * DAY)) == []
    late = NOW + 2950 * DAY
    assert phases(seen(files_of(ca, late), ca, late)) == ["authority", "trust", "replace", "distrust"]


@pytest.mark.parametrize(
    ("days", "validity"),
    [(364, "for 1 day"), (363, "for 2 days"), (366, "expired 1 day ago (!)"), (367, "expired 2 days ago (!)")],
)
def test_status_shows_how_long_certificates_are_valid(days: int, validity: str) -> None:
    ca = made_ca()
    view = seen(files_of(ca), ca, NOW + days * DAY)
    headline = format_status_lines(context(Client(Clock()), view, spec_over(view)), [], None, [])[0]
    assert headline.endswith(f" · generated certificates {validity}")


def test_status_names_the_day_from_which_the_new_ca_is_used() -> None:
    old, new = made_ca(), made_ca(NOW + DAY)
    both = certificates.add_trusted_ca(files_of(old), new.certificate)
    for at, shown in ((NOW + 30 * DAY, f"from {NOW + 243 * DAY:%Y-%m-%d} on"), (NOW + 300 * DAY, "still trusted")):
        view = provided(both, files_of(new, NOW + DAY), at, since=NOW + 2 * DAY)
        asked = spec_over(view, security="provided", certificates_secret="own")
        lines = format_status_lines(context(Client(Clock()), view, asked), [], None, [])
        assert [shown in line for line in lines if line.startswith("  CA")] == [True]
