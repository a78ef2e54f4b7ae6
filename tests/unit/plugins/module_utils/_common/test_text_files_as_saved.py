# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Every kind of file that the collection reads, in the encodings of editors and systems."""

import json
import random
from base64 import b64encode
from datetime import datetime, timezone

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import scheduled
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import connection, credentials, secrets
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_sql
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.schedule_options import (
    prepare_options_for_backup_pods,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects import password_hashes
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca, parse_certificates

from tests.support.typed import saved_forms, undecodable_forms

pytest.importorskip("cryptography")

CA = create_ca("ours", days=9, now=datetime.now(timezone.utc)).certificate
KUBECONFIG = {
    "current-context": "prod",
    "contexts": [{"name": "prod", "context": {"cluster": "eu", "user": "ann", "namespace": "shop"}}],
    "clusters": [{"name": "eu", "cluster": {"server": "https://eu.example:6443"}}],
    "users": [{"name": "ann", "user": {"token": "abc.def"}}],
}
BACKUP = {
    "format": 2, "cluster": {"name": "kw", "namespace": "db", "id": "0a1b2c3d", "version": "V3.2.1"}, "moment": "1.0", "seconds": 1.0, "window": 0,
    "asked": {}, "finished": "2026-12-22T00:00:00Z", "follows": None, "verified": None, "parts": {}, "before": {},
    "catalogue": {"items": [], "databases": [], "left_out": {}},
}  # fmt: skip


def read_connection(**options):
    found = connection.build_connection_from_options(options)
    authorities = found.tls.authorities and parse_certificates(found.tls.authorities)
    return found.server, found.context, found.identity.get_or_fetch_credentials(), authorities


def read_backup_manifest(file):
    folder = file.parent / "kw-0a1b2c3d" / "20261222T000000Z-1a2b"
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "manifest.json").write_bytes(file.read_bytes())
    found = backup_files.list_backups(Directory(str(file.parent)))
    if found.unreadable:
        raise TaskError("; ".join(found.unreadable.values()), "damaged")
    return found.backups


def read_as_secret_value(file):
    found = {"data": {"file": b64encode(file.read_bytes()).decode()}}
    if why := secrets.explain_undecodable_values(found):
        raise ValueError(why["file"])
    return secrets.decode_secret(found)["file"]


def read_mounted_certificate(file):
    """Read the file as the certificate that is mounted in the pod of a scheduled backup."""
    (file.parent / "certificates").mkdir(exist_ok=True)
    (file.parent / "certificates" / "ca.crt").write_bytes(file.read_bytes())
    found = scheduled.InClusterClient("db").get("Secret", "any")
    return parse_certificates(secrets.decode_secret(found).get("ca.crt", ""), "ca.crt")


def read_bucket_ca(file):
    options = {"location": "/backups", "s3_ca_cert": str(file)}
    asked = {"backup_schedule": "daily", "backup_claim": "backups", "backup_options": options}
    return parse_certificates(prepare_options_for_backup_pods(asked)["backup_options"]["s3_ca"])


# Of each kind a text, and what reads its file.
KINDS = {
    "SQL": ("SELECT 1;\nSELECT 'é; 书';\n", lambda file: [each.text for each in kaiwudb_sql.read_statements(None, str(file))]),
    "kubeconfig": (yaml.safe_dump(KUBECONFIG), lambda file: read_connection(kubeconfig=str(file))),
    "kubeconfig as JSON": (json.dumps(KUBECONFIG, indent=1) + "\n", lambda file: read_connection(kubeconfig=str(file))),
    "CA of an API server": (CA, lambda file: read_connection(host="https://a", api_key="a", ca_cert=str(file))),
    "token": ("abc.def\n", lambda file: credentials.build_token_file_reader(str(file))().authorization),
    "certificate in a Secret": (CA, lambda file: parse_certificates(read_as_secret_value(file))),
    "password in a Secret": ("S3cret!\n", lambda file: password_hashes.strip_final_newline(read_as_secret_value(file), "").rstrip()),
    "certificate of a backup's pod": (CA, read_mounted_certificate),
    "CA of a bucket": (CA, read_bucket_ca),
    "manifest of a backup": (json.dumps(BACKUP, indent=1) + "\n", read_backup_manifest),
}  # fmt: skip
REFUSALS = (TaskError, KubeError, SqlError)


def write_and_read_as(kind, content, folder):
    file = folder / "file"
    file.write_bytes(content)
    return KINDS[kind][1](file)


@pytest.fixture(autouse=True)
def mount_certificates_in_tmp_path(tmp_path, monkeypatch):
    monkeypatch.setattr(scheduled, "CERTIFICATES", tmp_path / "certificates")


@pytest.mark.parametrize("kind", KINDS)
def test_every_kind_of_file_is_read_the_same_in_utf8_utf16_and_with_any_line_ends(kind, tmp_path):
    text = KINDS[kind][0]
    wanted = write_and_read_as(kind, text.encode(), tmp_path)
    assert wanted
    for form, content in saved_forms(text).items():
        found = write_and_read_as(kind, content, tmp_path)
        if kind == "SQL":  # within a statement line ends stay as they are
            found = [each.replace("\r", "").replace(" \n", "\n") for each in found]
        assert found == wanted, form


@pytest.mark.parametrize("kind", [kind for kind in KINDS if kind != "certificate of a backup's pod"])
def test_every_kind_of_file_is_refused_without_a_known_encoding(kind, tmp_path):
    for form, content in undecodable_forms(KINDS[kind][0]).items():
        if (kind, form) == ("manifest of a backup", "UTF-16 without a byte order mark"):
            continue  # its first characters tell, for it is JSON
        with pytest.raises((*REFUSALS, ValueError), match=r"probably|binary|damaged"):
            write_and_read_as(kind, content, tmp_path)


@pytest.mark.parametrize("seeds", [range(40), pytest.param(range(40, 4_000), marks=pytest.mark.thorough)])
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.subjects("inputs")
def test_damaged_file_of_every_kind_is_read_or_refused_without_a_crash(kind, seeds, tmp_path):
    """The files have a missing end, a changed byte or a repeated line."""
    forms = list(saved_forms(KINDS[kind][0]).values())
    for seed in seeds:
        draw = random.Random(seed)
        content = bytearray(draw.choice(forms))
        for _turn in range(draw.randrange(1, 4)):
            place = draw.randrange(len(content) + 1)
            change = draw.choice((b"", b"\0", b"\xff", b"\n", b"'", b'"', b"{", b"-", b"\xc2\xa0", content[:place]))
            content[place : place + draw.choice((0, 1, 1, 40, 10**6))] = change
        try:
            write_and_read_as(kind, content, tmp_path)
        except REFUSALS:
            pass
        except ValueError as error:
            assert "is no" in str(error), (seed, error)
