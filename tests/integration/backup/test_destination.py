# SPDX-License-Identifier: GPL-3.0-or-later
"""The same tests for both kinds of destination, a directory and a bucket.

The bucket is in a real S3 server, versitygw, which must be on the PATH (`make e2e` builds it).
"""

import io
import os
import socket

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import open_destination

from tests.support.backup.bucket import served
from tests.support.failures import fails_with

pytestmark = [pytest.mark.subjects("buckets"), pytest.mark.needs("versitygw")]


@pytest.fixture(scope="session")
def store(tmp_path_factory):
    with served(tmp_path_factory.mktemp("s3")) as options:
        yield options


@pytest.fixture
def strict(tmp_path, monkeypatch):
    """Start a store that requires its own region and the bucket's name in the host name, and locks new files for a day."""
    old, buckets = tmp_path / "old", tmp_path / "buckets"
    for folder in (old, buckets):
        folder.mkdir()
    storage = ("posix", "--versioning-dir", str(old), str(buckets))
    arguments = ("--region", "eu-lab-1", "--virtual-domain", "store.test", *storage)
    found = socket.getaddrinfo
    monkeypatch.setattr(socket, "getaddrinfo", lambda _host, *more, **others: found("127.0.0.1", *more, **others))
    with served(buckets, *arguments, s3_region="eu-lab-1", s3_addressing_style="virtual") as options:
        options["s3_endpoint"] = options["s3_endpoint"].replace("127.0.0.1", "store.test")
        client, region = open_destination(options)._client, {"LocationConstraint": "eu-lab-1"}
        client.create_bucket(Bucket="lab", ObjectLockEnabledForBucket=True, CreateBucketConfiguration=region)
        kept = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}}
        client.put_object_lock_configuration(Bucket="lab", ObjectLockConfiguration=kept)
        yield options


@pytest.fixture(params=["directory", "bucket"])
def anywhere(request, tmp_path):
    if request.param == "directory":
        return open_destination({"location": str(tmp_path)})
    options = request.getfixturevalue("store")
    return open_destination(options | {"location": f"{options['location']}/{tmp_path.name}"})


def test_files_are_written_read_listed_and_deleted(anywhere):
    content = os.urandom(3 << 20)
    anywhere.write_file("a/b/one", io.BytesIO(content))
    anywhere.write_file("a/two", io.BytesIO(b"first"))
    anywhere.write_file("a/two", io.BytesIO(b"second"))
    with anywhere.open_file("a/b/one") as found:
        assert found.read() == content
    assert anywhere.open_file("a/three") is None
    assert anywhere.list_files() == ["a/b/one", "a/two"]
    assert anywhere.list_files("a/b/") == ["a/b/one"]
    anywhere.delete_files(["a/b/one", "a/two"])
    assert anywhere.list_files() == []


def test_strict_s3_store_accepts_small_and_large_files(strict):
    place, large = open_destination(strict), os.urandom(20 << 20)  # uploaded in several parts
    place.write_file("a/large", io.BytesIO(large))
    place.write_file("a/small", io.BytesIO(b"small"))
    for name, content in {"a/large": large, "a/small": b"small"}.items():
        with place.open_file(name) as found:
            assert found.read() == content
    assert place.list_files() == ["a/large", "a/small"]


def test_s3_region_is_read_from_the_store_if_it_is_not_given(strict):
    place = open_destination(strict | {"s3_region": ""})
    place.write_file("a", io.BytesIO(b"a"))
    assert place.list_files() == ["a"]


def test_backup_is_written_to_and_restored_from_each_destination(live, other, anywhere, name):
    live.create_database(name, "things")
    backup = live.back_up(anywhere, databases=(name,))
    [compared] = other.restore(anywhere, backup)
    assert (compared.rows, compared.same) == (130, True)


def test_wrong_s3_key_is_reported_without_showing_it(store):
    with fails_with("destination", "s3://lab/backups") as refused:
        open_destination(store | {"s3_secret_key": "wrong"}).list_files()
    assert refused.match("SignatureDoesNotMatch|signature")
    assert "wrong" not in str(refused.value)
