# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A mock of an S3 bucket with the rules and faults that companies' buckets have."""

from __future__ import annotations

import threading
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote, urlsplit

from tests.support.backup.bucket import KEYS

ARCHIVE_CLASSES = ("GLACIER", "Archive")  # of AWS and of Aliyun
PAGE = 7  # files in a cut listing


@dataclass
class CompanyBucket:
    """Its rules are any of `no delete`, `no overwrite` and `cut listings`.

    Versioning needs no rule: a client that asks for no versions sees the same with it.
    """

    rules: set[str] = field(default_factory=set)
    files: dict[str, bytes] = field(default_factory=dict)  # the oldest first
    classes: dict[str, str] = field(default_factory=dict)

    def before_request_of_pod(self, name):
        """Do nothing. A test replaces this to delay pods."""

    def put(self, name, content):
        if name in self.files and "no overwrite" in self.rules:
            return _refuse(409, "FileImmutable")
        self.expire(name)
        self.files[name] = content
        return 200, b""

    def delete(self, name):
        if "no delete" in self.rules:
            return _refuse(403, "AccessDenied")
        self.expire(name)
        return 204, b""

    def expire(self, name):
        self.files.pop(name, None)
        self.classes.pop(name, None)

    def get(self, name):
        if name not in self.files:
            return _refuse(404, "NoSuchKey")
        return (
            _refuse(403, "InvalidObjectState") if self.classes.get(name) in ARCHIVE_CLASSES else (200, self.files[name])
        )

    def list(self, prefix="", marker="", **_others):
        """List files. A cut listing has no token, so only version 1 can continue it."""
        names = sorted(name for name in self.files if name.startswith(prefix) and name > marker)
        page = names[:PAGE] if "cut listings" in self.rules else names
        entry = "<Contents><Key>{}</Key><Size>{}</Size><StorageClass>{}</StorageClass></Contents>"
        entries = "".join(
            entry.format(name, len(self.files[name]), self.classes.get(name, "STANDARD")) for name in page
        )
        truncated = "true" if page != names else "false"
        return 200, f"<ListBucketResult><IsTruncated>{truncated}</IsTruncated>{entries}</ListBucketResult>".encode()

    @contextmanager
    def served(self, address="127.0.0.1"):
        """Serve the bucket at an address of this machine, and yield its options."""
        bucket, lock = self, threading.Lock()

        class Handler(BaseHTTPRequestHandler):
            def log_message(self, *_more):
                pass

            def answer(self):
                url, content = urlsplit(self.path), self.rfile.read(int(self.headers.get("Content-Length", 0)))
                name = unquote(url.path).removeprefix("/lab").lstrip("/")
                if self.client_address[0] != address:
                    bucket.before_request_of_pod(name)
                with lock:
                    if self.command == "GET":
                        status, body = bucket.get(name) if name else bucket.list(**dict(parse_qsl(url.query)))
                    else:
                        status, body = bucket.put(name, content) if self.command == "PUT" else bucket.delete(name)
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_GET = do_PUT = do_DELETE = answer

        with ThreadingHTTPServer((address, 0), Handler) as server:
            threading.Thread(target=server.serve_forever, args=(0.01,)).start()
            try:
                yield {"location": "s3://lab/backups", "s3_endpoint": f"http://{address}:{server.server_port}", **KEYS}
            finally:
                server.shutdown()


def _refuse(status, code):
    return status, f"<Error><Code>{code}</Code><Message>{code}</Message></Error>".encode()
