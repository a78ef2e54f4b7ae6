# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Constants that no other file tests agree with the documentation and with facts of other programs: limits, ports,
numbers of stored formats, invisible characters in SQL, and secrets left out of printed objects.
"""

import dataclasses
import ssl
import unicodedata

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import scheduled
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import older_formats
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context import lock
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import CertificateStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.certificates import CA_DAYS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import (
    growth,
    journal,
    store_identity,
    transfers,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.observed import Observed
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status import figures
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import profiles
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._host_storage.plan import MIN_DEVICE_BYTES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import (
    connection,
    credentials,
    kubeconfig,
    retries,
    transport,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._live import server
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql import run, script, session, statements
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects import change, declared, settings
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import waves

from tests import REPO
from tests.support.certificate_files import CA
from tests.support.failures import refuses_option

WORDS = {3: "three", 10: "ten"}

# ---- promises of the documentation


@pytest.mark.parametrize(("page", "promise", "value"), [
    ("docs/en/how-it-works.md", "The lock of a killed run expires after {} s", lock.LEASE_SECONDS),
    ("docs/en/limits.md", "more than {} results", f"{run.MAX_OUTCOMES:,}"),
    ("docs/en/limits.md", "returns the first {}, the last", f"{run.FIRST_OUTCOMES:,}"),
    ("docs/en/sql.md", "runs a file of up to {} MB", script.MAX_FILE_BYTES // 10**6),
    ("docs/en/live-page.md", "127.0.0.1:{}", server.DEFAULT_PORT),
    ("docs/en/many-clusters.md", "kaiwudb_waves: {}", str(list(waves.WAVES)).replace("'", '"')),
    ("plugins/doc_fragments/cluster.py", "The CA is valid for {} years", WORDS.get(CA_DAYS / 365)),
    ("plugins/modules/kaiwudb_cluster_info.py", "not within {:g} years", growth.MAX_FORECAST / (365 * 86400)),
    ("plugins/modules/kaiwudb_cluster_info.py", "together take {} seconds at most", WORDS.get(figures._MAX_READ_SECONDS)),
    ("plugins/modules/kaiwudb_node_replace.py", "snapshot rate, at least {:g}.", transfers.MIN_STALL_SECONDS),
    ("plugins/modules/kaiwudb_sql.py", "runs it again, at most {} times", WORDS.get(run.SERIALIZATION_RETRIES)),
])  # fmt: skip
def test_constant_in_the_code_has_the_value_that_the_documentation_promises(page, promise, value):
    assert promise.format(value) in " ".join((REPO / page).read_text(encoding="utf-8").split())


def test_stored_formats_have_the_numbers_that_released_versions_read():
    """A release refuses a higher number, so raising one is a breaking change."""
    assert (older_formats.FORMAT, journal.FORMAT, store_identity.FORMAT) == (5, 2, 1)
    assert {2, 3, older_formats.FORMAT} <= set(older_formats.SUMMARY_FORMATS)


@pytest.mark.parametrize(("holder", "secrets"), [
    (connection.TlsSettings, "certificate"), (connection.Connection, "identity proxy proxy_url"),
    (credentials.Credentials, "authorization certificate"), (kubeconfig.Kubeconfig, "clusters users"),
    (session.Login, "password"), (settings.Setting, "value"), (change.Change, "arguments"),
    (Observed, "provided"), (CertificateStep, "files"),
])  # fmt: skip
def test_printed_object_leaves_out_its_secrets(holder, secrets):
    assert set(secrets.split()) <= {field.name for field in dataclasses.fields(holder) if not field.repr}


# ---- the database


def test_constants_for_admin_ui_and_liveness_agree_with_the_facts_of_each_product():
    facts = {name: (profile.has_admin_ui, profile.liveness_seconds) for name, profile in profiles.PROFILES.items()}
    assert facts == {"kwdb": (False, 15), "kwdb2": (False, 9), "bini": (True, 15)}


@pytest.mark.parametrize(("kind", "entry", "option", "last_allowed", "first_refused"), [
    ("zones", {"database": "a"}, "num_replicas", 1, 0),
    ("zones", {"database": "a"}, "gc_ttlseconds", 1, 0),
    ("zones", {"database": "a", "range_max_bytes": "1Gi"}, "range_min_bytes", "1Mi", "1023Ki"),
    ("zones", {"database": "a", "range_min_bytes": "1Mi"}, "range_max_bytes", "64Mi", "63Mi"),
    ("databases", {"name": "a", "engine": "time_series"}, "retentions", "1000y", "365001d"),
])  # fmt: skip
def test_limits_for_options_of_declared_sql_objects_agree_with_those_of_the_database(
    kind, entry, option, last_allowed, first_refused
):
    declared.parse_declared_objects({kind: [entry | {option: last_allowed}]})
    with refuses_option(f"{kind}[0].{option}"):
        declared.parse_declared_objects({kind: [entry | {option: first_refused}]})


def is_refused_in_sql(characters):
    try:
        statements.refuse_client_commands_and_lookalikes(statements.Statement(1, f"select a{characters}b"))
    except statements.SplitError:
        return True
    return False


def test_sql_with_an_invisible_character_is_refused_but_not_with_letters_of_any_script():
    category = {chr(code): unicodedata.category(chr(code)) for code in range(0x20000)}
    hangul_filler = "\u3164"  # a letter for Unicode, but blank
    invisible = {character for character, kind in category.items() if kind in ("Cc", "Zs", "Zl", "Zp")} - {*" \t\n\f\r"}
    invisible |= {*"\xad\u180e\u200b\u200e\u200f\u202e\u2060\u206f\ufeff", hangul_filler}
    assert [character for character in invisible if not is_refused_in_sql(character)] == []
    letters = {character for character, kind in category.items() if kind[0] in "LN"} - {hangul_filler}
    assert not is_refused_in_sql("".join(sorted(letters)))


# ---- Kubernetes and other programs


def test_constant_of_retried_http_statuses_has_only_those_of_an_overloaded_or_restarting_api_server():
    assert sorted(retries.RETRY_STATUS) == [429, 500, 502, 503, 504]


def test_api_server_with_its_own_ca_is_not_verified_with_those_of_the_system():
    context = transport._build_tls_context(connection.TlsSettings(authorities=CA.certificate))
    assert (context.verify_mode, len(context.get_ca_certs()), context.check_hostname) == (ssl.CERT_REQUIRED, 1, False)


def test_constants_for_stopping_mesh_proxies_agree_with_the_ports_of_istio_and_linkerd():
    assert dict(scheduled.MESHES) == {15020: "/quitquitquit", 4191: "/shutdown"}


def test_constant_for_the_smallest_xfs_device_agrees_with_the_limit_of_mkfs():
    assert MIN_DEVICE_BYTES["xfs"] == 300 * 2**20
