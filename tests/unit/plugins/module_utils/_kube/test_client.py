# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Requests to the API server: paths of each kind, retries, errors, exec, watches, logs, events, and connections
with TLS or through a proxy.

Tests with a real API server: tests/integration/api_server/test_kube_client.py.
"""

import base64
import hashlib
import json
import signal
import socket
import ssl
import threading
import time
import warnings
from collections import namedtuple
from datetime import datetime, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace
from unittest.mock import Mock, call
from urllib.parse import parse_qs

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import interruption
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import answers, resources, retries
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.connection import Connection, TlsSettings
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.credentials import Credentials, Identity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult, KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.stream import CONNECT_TIMEOUT
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.transport import Transport
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca, issue_certificate

from tests.support.answers import take_next_answer
from tests.support.failures import fails_with

urllib3 = pytest.importorskip("urllib3")
pytest.importorskip("websocket")

POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a", "namespace": "db"}}
CUT = "cut"


def error_status(code, reason, message="said the server"):
    return code, {"kind": "Status", "code": code, "reason": reason, "message": message}


Request = namedtuple("Request", "method path query body headers")  # a proxy gets the whole URL as the path


class Api:
    """A server that answers requests from a script and records them. The last answer repeats.

    An answer is CUT, a tuple of status, body and headers, or a list with the frames of a WebSocket.
    """

    def __init__(self):
        self.answers = [(200, {})]
        self.requests = []
        api = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(self):
                size = int(self.headers.get("Content-Length") or 0)
                body = json.loads(self.rfile.read(size)) if size else None
                path, _mark, query = self.path.partition("?")
                headers = {key.lower(): ", ".join(self.headers.get_all(key, [])) for key in self.headers}
                api.requests.append(Request(self.command, path, parse_qs(query), body, headers))
                answer = take_next_answer(api.answers)
                if isinstance(answer, list):
                    self.send_frames(answer)
                if isinstance(answer, list) or answer == CUT:
                    self.close_connection = True
                    self.connection.shutdown(socket.SHUT_WR)
                    return
                code, data, *more = answer
                raw = data if isinstance(data, bytes) else json.dumps(data).encode()
                self.send_response(code)
                for key, value in (more[0] if more else {}).items():
                    self.send_header(key, value)
                self.send_header("Content-Length", str(len(raw)))
                self.end_headers()
                self.wfile.write(raw)

            def send_frames(self, frames):
                """Accept a WebSocket (RFC 6455) and send binary frames. None is the frame that closes it."""
                key = hashlib.sha1(f"{self.headers['Sec-WebSocket-Key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11".encode())
                self.wfile.write(
                    b"HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                    + b"Sec-WebSocket-Accept: %s\r\n\r\n" % base64.b64encode(key.digest())
                    + b"".join(b"\x88\0" if data is None else bytes([0x82, len(data)]) + data for data in frames)
                )

            do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = do_CONNECT = answer

            def log_message(self, *_args):
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.handle_error = lambda *_client: None  # it has hung up
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}"

    def build_client(self, *answers, **options):
        self.answers = list(answers) or self.answers
        patience = {"retry_seconds": 2, "first_retry_seconds": 2} | options
        return Client({"host": self.url, "api_key": "s3cr3t"}, **patience)


def get_pod(client):
    return client.get("Pod", "a", "db")


def exec_in_pod(client, timeout=5):
    client.exec("db", "a", "kaiwudb", ["true"], timeout=timeout)


@pytest.fixture
def api():
    made = Api()
    yield made
    made.server.shutdown()
    made.server.server_close()


@pytest.fixture(autouse=True)
def pauses(monkeypatch):
    """Return the pauses between retries. They take no real time, and no proxy of this machine is used."""
    slept = []
    began = time.monotonic()
    monkeypatch.setattr(retries, "time", SimpleNamespace(monotonic=lambda: began + sum(slept), sleep=slept.append))
    for name in ("http_proxy", "https_proxy", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.upper(), raising=False)
    return slept


@pytest.fixture
def refusing_url():
    """Return the URL of a port that refuses connections. It is bound, so that no other program can listen there."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{reserved.getsockname()[1]}"


def test_get_sends_the_token_and_counts_a_read(api):
    client = api.build_client((200, POD))
    assert get_pod(client) == POD
    [(method, path, _query, _body, headers)] = api.requests
    assert (method, path) == ("GET", "/api/v1/namespaces/db/pods/a")
    assert headers["authorization"] == "Bearer s3cr3t" and "content-type" not in headers
    assert dict(client.counts) == {"reads": 1, "writes": 0, "execs": 0, "dry_runs": 0}
    assert client.server == api.url and client.context is None


def test_paged_list_starts_again_if_its_continue_token_expires(api):
    first = {"metadata": {"continue": "c", "resourceVersion": "7"}, "items": [{"metadata": {"name": "a"}}]}
    last = {"metadata": {"resourceVersion": "8"}, "items": [{"metadata": {"name": "b"}}]}
    client = api.build_client((200, first), error_status(410, "Expired"), (200, first), (200, last))
    items = [POD | {"metadata": {"name": name}} for name in "ab"]
    assert client.list("Pod", "db", {"a": "1", "b": "2"}, {"x": "y"}) == (items, "8")
    start = {"limit": ["500"], "labelSelector": ["a=1,b=2"], "fieldSelector": ["x=y"]}
    assert [sent.query for sent in api.requests] == [start, start | {"continue": ["c"]}] * 2
    with fails_with("Expired", status=410):
        api.build_client(error_status(410, "Expired")).list("Pod", "db")
    assert api.build_client((200, {"items": None})).list("Pod") == ([], "")


def test_missing_object_is_no_error_for_get_delete_and_logs(api):
    client = api.build_client(error_status(404, "NotFound"))
    assert get_pod(client) is None and client.delete("Pod", "a", "db") is False
    assert client.logs("db", "a", "kaiwudb") == ""
    with fails_with("NotFound", kind="Pod", name="a", namespace="db", verb="update"):
        client.replace(POD)
    assert [sent.body for sent in api.requests] == [None, {"apiVersion": "v1", "kind": "DeleteOptions"}, None, POD]


def test_changes_are_sent_with_field_manager_and_patch_type(api):
    client = api.build_client((200, POD))
    manager = {"fieldManager": ["kaiwudb.kubernetes"]}
    trial = manager | {"dryRun": ["All"]}
    pods, pod = "/api/v1/namespaces/db/pods", "/api/v1/namespaces/db/pods/a"
    for answer, method, path, query, body, kind in (
        (client.apply(POD), "PATCH", pod, manager | {"force": ["true"]}, POD, "apply-patch+yaml"),
        (client.apply(POD, dry_run=True), "PATCH", pod, trial | {"force": ["true"]}, POD, "apply-patch+yaml"),
        (client.create(POD), "POST", pods, manager, POD, "json"),
        (client.create(POD, dry_run=True), "POST", pods, trial, POD, "json"),
        (client.replace(POD), "PUT", pod, manager, POD, "json"),
        (client.patch("Pod", "a", "db", {"a": 1}), "PATCH", pod, manager, {"a": 1}, "merge-patch+json"),
        (client.patch("Pod", "a", "db", [], type="json", subresource="resize", dry_run=True),
            "PATCH", f"{pod}/resize", trial, [], "json-patch+json"),
    ):  # fmt: skip
        *sent, headers = api.requests.pop(0)
        assert answer == POD and sent == [method, path, query, body]
        assert headers["content-type"] == f"application/{kind}"
    assert dict(client.counts) == {"reads": 0, "writes": 4, "execs": 0, "dry_runs": 3}


def test_can_i_sends_an_access_review_and_counts_as_a_read(api):
    client = api.build_client((201, {"status": {"allowed": True}}), (201, {"status": {}}))
    assert client.can_i("create", "pods/exec", namespace="db") is True
    assert client.can_i("get", "leases", "coordination.k8s.io") is False
    assert [sent.body["spec"] for sent in api.requests] == [
        {"resourceAttributes": {"verb": "create", "resource": "pods", "subresource": "exec", "namespace": "db"}},
        {"resourceAttributes": {"verb": "get", "group": "coordination.k8s.io", "resource": "leases"}},
    ]
    assert api.requests[0][:2] == ("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews")
    assert client.counts["reads"] == 2


def test_token_is_created_with_the_requested_lifetime(api):
    client = api.build_client((201, {"status": {"token": "t"}}))
    assert client.create_token("ci", "db", 600) == "t" and client.counts["writes"] == 1
    [sent] = api.requests
    assert sent[:2] == ("POST", "/api/v1/namespaces/db/serviceaccounts/ci/token")
    assert sent.body["spec"] == {"expirationSeconds": 600}


def test_failed_precondition_of_a_patch_is_a_conflict(api):
    """For a failed test in a patch, the server only says that the request is invalid."""
    client = api.build_client(error_status(422, "Invalid"))
    test, remove = {"op": "test", "path": "/metadata/generation", "value": 3}, {"op": "remove", "path": "/spec"}
    with fails_with("Conflict", "StatefulSet kw", status=409):
        client.patch("StatefulSet", "kw", "db", [test, remove], type="json")
    for body, how in (([remove], "json"), ({"spec": {}}, "merge")):
        with fails_with("Invalid", status=422):
            client.patch("StatefulSet", "kw", "db", body, type=how)


def test_client_sends_grace_period_propagation_and_uid_with_a_delete(api):
    assert api.build_client().delete("Pod", "a", "db", grace=1, propagation="Orphan", uid="u") is True
    options = {"gracePeriodSeconds": 1, "propagationPolicy": "Orphan", "preconditions": {"uid": "u"}}
    assert api.requests[0].body == {"apiVersion": "v1", "kind": "DeleteOptions", **options}


@pytest.mark.parametrize(
    "trouble", [CUT, error_status(503, "Unavailable"), error_status(429, "TooManyRequests"), (502, b"x")]
)
def test_reads_applies_and_deletes_of_one_object_are_retried_after_a_temporary_error(api, trouble):
    client = api.build_client(*[trouble, (200, POD)] * 3)
    assert get_pod(client) == client.apply(POD) == POD
    assert client.delete("Pod", "a", "db", uid="u")
    assert len(api.requests) == 6 and client.counts["reads"] == 2


@pytest.mark.parametrize(
    ("trouble", "reason"), [(CUT, "ConnectionFailed"), (error_status(503, "ServiceUnavailable"), "ServiceUnavailable")]
)
def test_creates_and_patches_that_may_have_taken_effect_are_not_retried(api, trouble, reason):
    client = api.build_client(trouble)
    for write in (
        lambda: client.create(POD),
        lambda: client.patch("Pod", "a", "db", {}),
        lambda: client.replace(POD),
        lambda: client.delete("Pod", "a", "db"),
    ):
        with fails_with(reason) as caught:
            write()
        assert caught.value.is_outcome_unknown is (trouble == CUT)
    assert len(api.requests) == 4


@pytest.mark.parametrize(("asked", "pause"), [("0", 0.2), ("2", 2.0), ("3600", 10.0), ("tomorrow", 0.2)])
def test_create_is_retried_after_status_429_and_the_pause_that_the_server_asks_for(api, pauses, asked, pause):
    busy = (*error_status(429, "TooManyRequests"), {"Retry-After": asked})
    assert api.build_client(busy, (201, POD), first_retry_seconds=10).create(POD) == POD and pauses == [pause]


def test_eviction_is_limited_to_the_uid_of_the_pod(api):
    client = api.build_client((201, {"kind": "Status", "status": "Success"}))
    client.evict("a", "db", uid="u")
    method, path, _query, body, _headers = api.requests[0]
    assert (method, path) == ("POST", "/api/v1/namespaces/db/pods/a/eviction") and client.counts["writes"] == 1
    options = {"deleteOptions": {"preconditions": {"uid": "u"}}}
    assert body == {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": POD["metadata"], **options}


def test_client_does_not_retry_an_eviction_that_a_disruption_budget_refuses(api):
    why = "Cannot evict pod as it would violate the pod's disruption budget."
    with fails_with("TooManyRequests", status=429):
        api.build_client(error_status(429, "TooManyRequests", why)).evict("a", "db", uid="u")
    assert len(api.requests) == 1


@pytest.mark.parametrize(
    "message", ["failed calling webhook", "failed to create typed patch object: .x", "failed to convert new object"]
)
def test_client_does_not_retry_a_permanent_error_of_the_api_server(api, message):
    """Its status is 500, as if the server had a temporary problem."""
    with pytest.raises(KubeError, match=message):
        api.build_client(error_status(500, "Unknown", message)).apply(POD, dry_run=True)
    assert len(api.requests) == 1


@pytest.mark.parametrize("first_answer", [(200, POD), error_status(404, "NotFound")])
def test_retries_back_off_and_last_longer_once_the_server_has_answered(api, pauses, first_answer):
    overloaded = error_status(503, "ServiceUnavailable")
    client = api.build_client(CUT, CUT, first_answer, overloaded, retry_seconds=10, first_retry_seconds=0)
    for _attempt in range(2):
        with fails_with("ConnectionFailed"):
            get_pod(client)
    get_pod(client)
    with fails_with("ServiceUnavailable", status=503):
        get_pod(client)
    assert pauses == [0.2, 0.4, 0.8, 1.6, 3.0, 3.0]


def test_silent_server_times_out_after_answer_seconds():
    with socket.create_server(("127.0.0.1", 0)) as silent:
        client = Client({"host": f"http://127.0.0.1:{silent.getsockname()[1]}"}, answer_seconds=0.02)
        began = time.monotonic()
        with fails_with("Timeout", unsent=False):
            client.create(POD)
    assert time.monotonic() - began < 1


def test_request_or_exec_to_an_unreachable_server_fails_after_retries(refusing_url):
    client = Client({"host": refusing_url}, first_retry_seconds=0.5)
    for ask in (get_pod, exec_in_pod):
        with fails_with("ConnectionFailed", "Connection refused", unsent=True) as caught:
            ask(client)
        assert "object at 0x" not in str(caught.value) and not caught.value.is_outcome_unknown
    assert client.counts["reads"] > 1 and client.counts["execs"] > 1


@pytest.mark.parametrize(
    ("answer", "reason", "message"),
    [
        (error_status(409, "AlreadyExists"), "AlreadyExists", "said the server"),
        ((400, b"x" * 1000), "Bad Request", "x" * 200),
        ((300, b""), "Multiple Choices", "HTTP 300"),
        ((307, b"", {"Location": "/take"}), "Temporary Redirect", "HTTP 307"),  # a redirect is not followed
    ],
)
def test_error_has_status_reason_and_message_of_the_server(api, answer, reason, message):
    with fails_with(reason) as caught:
        api.build_client(answer).create(POD)
    assert str(caught.value) == f"create Pod a in namespace db: {message} (HTTP {answer[0]}, {reason})"
    assert len(api.requests) == 1


DENIED = 'is forbidden: User "ansible" cannot do that'
BOUND = "a ClusterRole with a ClusterRoleBinding needs verb 'list' on resource"


@pytest.mark.parametrize(
    ("message", "kind", "namespace", "words"),
    [
        (DENIED, "StatefulSet", "db", "a Role in namespace db needs verb 'list' on resource 'statefulsets.apps'"),
        (DENIED, "StatefulSet", None, f"{BOUND} 'statefulsets.apps'"),
        (DENIED, "Node", None, f"{BOUND} 'nodes'"),
        ('pods "a" is forbidden: exceeded quota: small', "Pod", "db", "exceeded quota: small"),  # no Role helps
        ('User "system:anonymous" cannot list', "Pod", "db", "without credentials, and none were sent"),
    ],
)
def test_forbidden_request_is_reported_with_the_missing_right(api, message, kind, namespace, words):
    with pytest.raises(KubeError) as caught:
        api.build_client(error_status(403, "Forbidden", message)).list(kind, namespace)
    assert words in str(caught.value) and "s3cr3t" not in str(caught.value)
    assert ("Role" in str(caught.value)) is (message == DENIED)


@pytest.mark.parametrize(
    ("error", "reason", "is_quoted"),
    [
        (urllib3.exceptions.SSLError(ssl.SSLEOFError(8, "cause")), "ConnectionFailed", True),  # this machine slept
        (urllib3.exceptions.SSLError(ssl.SSLCertVerificationError(1, "cause")), "TlsFailed", True),
        (urllib3.exceptions.MaxRetryError(None, "/", ssl.SSLError("cause")), "TlsFailed", True),
        (urllib3.exceptions.LocationValueError("cause"), "ConnectionFailed", True),
        (OSError("cause"), "ConnectionFailed", True),
        (ValueError("cause"), "ConnectionFailed", False),  # it may quote a header with a token
    ],
)
def test_failed_request_to_the_api_server_gets_a_reason_and_quotes_its_cause_if_that_is_safe(error, reason, is_quoted):
    found_reason, message, unsent = answers.classify_connection_error(error, "https://k", 30)
    assert (found_reason, "cause" in message, unsent) == (reason, is_quoted, False)


def test_connections_to_the_api_server_are_closed_when_the_client_certificate_changes(api):
    ca = create_ca("ca", days=1, now=datetime.now(timezone.utc))
    login = Identity(lambda: Credentials(certificate=ca.certificate + ca.key))
    transport = Transport(Connection(api.url, login, TlsSettings()))
    transport._manager = pools = Mock()
    transport.fetch_auth_headers()
    transport.fetch_auth_headers()
    assert pools.mock_calls == [call.clear()]


def test_tls_verifies_the_server_and_sends_the_client_certificate(api, tmp_path):
    now, pem = datetime.now(timezone.utc), tmp_path / "server.pem"
    ca, other_ca = create_ca("ca", days=1, now=now), create_ca("other", days=1, now=now)
    issued = issue_certificate(ca, "api", dns=["api.test"], server=True, client=True, days=1, now=now)
    pem.write_text(issued.certificate + issued.key)
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cadata=ca.certificate)
    context.load_cert_chain(pem)
    context.verify_mode = ssl.CERT_REQUIRED
    api.server.socket = context.wrap_socket(api.server.socket, server_side=True)
    anonymous, login = Identity(Credentials), Identity(lambda: Credentials(certificate=pem.read_text()))

    def send_request(user, **tls):
        connection = Connection(api.url.replace("http", "https"), user, TlsSettings(**tls))
        retries.RequestSender(connection, 0, 0, None).send("/version", ("get", "version", None, None))

    with warnings.catch_warnings(record=True) as warned:
        warnings.simplefilter("always", urllib3.exceptions.InsecureRequestWarning)
        send_request(anonymous, authorities=ca.certificate, name="api.test", certificate=pem.read_text())
        send_request(login, verify=False)
    assert not [each for each in warned if each.category is urllib3.exceptions.InsecureRequestWarning]
    for authority, name in ((other_ca, "api.test"), (ca, "")):
        with fails_with("TlsFailed"):
            send_request(login, authorities=authority.certificate, name=name)
    assert len(api.requests) == 2


@pytest.mark.parametrize(("login", "header"), [("", None), ("me@", "Basic bWU6"), ("me:a%40b@", "Basic bWU6YUBi")])
def test_client_sends_plain_requests_whole_to_a_proxy_and_tunnels_tls(api, refusing_url, login, header):
    proxy, address = api.url.replace("//", f"//{login}"), refusing_url.removeprefix("http://")
    api.answers = [(200, {"major": "1"}), (403, b"")]
    plain = Client({"host": refusing_url, "proxy": proxy})
    assert plain.server_version() == {"major": "1"} and plain.counts["reads"] == 1
    secure = Client({"host": f"https://{address}", "proxy": proxy, "validate_certs": False}, first_retry_seconds=0)
    with fails_with("ConnectionFailed", f"(through the proxy {api.url.removeprefix('http://')})", unsent=True):
        secure.server_version()
    assert [(sent.method, sent.path, sent.headers.get("proxy-authorization")) for sent in api.requests] == [
        ("GET", f"{refusing_url}/version", header),
        ("CONNECT", address, header),
    ]


def test_client_reports_a_cut_tls_handshake_of_exec_as_a_failed_connection_and_not_as_a_certificate_error():
    with socket.create_server(("127.0.0.1", 0)) as server:

        def cut():
            peer = server.accept()[0]
            peer.recv(65536)  # with this unread the end would be a reset
            peer.close()

        threading.Thread(target=cut, daemon=True).start()
        options = {"host": f"https://127.0.0.1:{server.getsockname()[1]}", "validate_certs": False}
        with fails_with("ConnectionFailed"):
            exec_in_pod(Client(options, first_retry_seconds=0))


SUCCESS = b'\3{"status":"Success"}'


@pytest.mark.parametrize("end", [[None], []], ids=["closed", "cut after the exit code"])
def test_exec_returns_exit_code_and_output_of_both_channels(api, end):
    client = api.build_client([b"\1gr\xc3", b"", b"\2oops", b"\7unknown channel", b"\1\xbc", SUCCESS, *end])
    assert client.exec("db", "a", "kaiwudb", ["ls", "-l"], timeout=5) == ExecResult(0, "gr\u00fc", "oops")
    [(_method, path, query, _body, headers)] = api.requests
    assert path == "/api/v1/namespaces/db/pods/a/exec"
    assert query == {"container": ["kaiwudb"], "stdout": ["true"], "stderr": ["true"], "command": ["ls", "-l"]}
    assert headers["authorization"] == "Bearer s3cr3t" and "origin" not in headers


@pytest.mark.parametrize(
    ("frames", "seconds", "reason"), [([b"\1x"], 5, "ExecCut"), ([None], 5, "ExecCut"), ([SUCCESS], 0, "ExecTimeout")]
)
def test_client_fails_an_exec_whose_exit_code_does_not_arrive_in_time(api, frames, seconds, reason):
    with fails_with(reason, "pod a in namespace db", status=0, unsent=False):
        exec_in_pod(api.build_client(frames), seconds)


@pytest.mark.parametrize(("seconds", "connect_seconds"), [(5, 5), (3600, CONNECT_TIMEOUT)])
def test_exec_waits_for_its_connection_no_longer_than_for_its_command(api, monkeypatch, seconds, connect_seconds):
    """A command that may take an hour must not wait that long for a server that does not answer."""
    limits, open_socket = [], Transport.open_socket
    monkeypatch.setattr(Transport, "open_socket", lambda self, limit: limits.append(limit) or open_socket(self, limit))
    exec_in_pod(api.build_client([SUCCESS]), seconds)
    assert limits == [connect_seconds]


def test_client_retries_an_exec_request_a_second_after_status_429(api, pauses):
    exec_in_pod(api.build_client(error_status(429, "TooManyRequests"), [SUCCESS]))
    assert pauses == [1.0]


def test_client_does_not_retry_an_exec_that_may_have_started(api):
    client = api.build_client(CUT)
    with pytest.raises(KubeError) as caught:
        exec_in_pod(client)
    assert not caught.value.unsent and caught.value.is_outcome_unknown and client.counts["execs"] == 1


def test_exec_does_not_follow_redirects(api):
    """It would send the credentials to the other server."""
    with pytest.raises(KubeError):
        exec_in_pod(api.build_client((302, {}, {"Location": f"{api.url}/take"})))
    assert len(api.requests) == 1


def test_credentials_are_renewed_once_after_401(api, monkeypatch):
    """Writes are retried, too, because 401 means that nothing was done."""
    tokens = iter(["old", "new", "newer", "newest"])
    user = Identity(lambda: Credentials(f"Bearer {next(tokens)}"))
    connection = Connection(api.url, user, TlsSettings())
    monkeypatch.setattr(f"{Client.__module__}.build_connection_from_options", lambda _options: connection)
    refused = error_status(401, "Unauthorized")
    client = api.build_client(refused, (201, {}), refused, error_status(403, "Forbidden"), refused)
    client.create(POD)
    with fails_with("Forbidden"):
        exec_in_pod(client)
    assert [sent.headers["authorization"][7:] for sent in api.requests] == ["old", "new", "new", "newer"]
    with fails_with("Unauthorized", "(HTTP 401): get Pod a in namespace db"):
        get_pod(client)
    assert len(api.requests) == 6


@pytest.mark.parametrize("verb", ["get", "create"])
def test_client_reports_a_forbidden_exec_with_the_missing_verb(api, verb):
    why = f'pods "a" is forbidden: User "ci" cannot {verb} resource "pods/exec" in API group ""'
    with fails_with("Forbidden", f"verb '{verb}' on resource 'pods/exec'", status=403) as caught:
        exec_in_pod(api.build_client(error_status(403, "Forbidden", why)))
    assert f"{verb} pods/exec a in namespace db" in str(caught.value)


def test_watch_yields_complete_events_and_fails_if_its_resource_version_has_expired(api):
    expired = json.dumps({"type": "ERROR", "object": error_status(410, "Expired")[1]})
    changes = json.dumps({"type": "ADDED", "object": POD}) + '\n{"type": "BOOKMARK", "object": {}}\n{"cut'
    client = api.build_client((200, f"{expired}\n".encode()), (200, changes.encode()))
    with fails_with("Expired", status=410):
        list(client.watch("Pod", "db", resource_version="1", timeout=1))
    assert list(client.watch("Pod", "db", {"a": "1"}, {"b": "2"}, timeout=2.5)) == [("ADDED", POD), ("BOOKMARK", {})]
    always = {"watch": ["1"], "allowWatchBookmarks": ["true"]}
    assert [sent.query for sent in api.requests] == [
        always | {"timeoutSeconds": ["1"], "resourceVersion": ["1"]},
        always | {"timeoutSeconds": ["3"], "labelSelector": ["a=1"], "fieldSelector": ["b=2"]},
    ]


def test_watch_request_to_the_api_server_waits_for_data_only_until_its_deadline(monkeypatch):
    monkeypatch.setattr(answers, "time", SimpleNamespace(monotonic=iter([100.0, 109.5, 110.0]).__next__))
    timeouts = []
    response = SimpleNamespace(
        connection=SimpleNamespace(sock=SimpleNamespace(settimeout=timeouts.append)),
        stream=lambda *_size, **_how: iter([b"one\nt", b"wo\n", b"late\n"]),
    )
    assert list(answers.read_response_lines(response, 110.0)) == [b"one", b"two"] and timeouts == [10.0, 0.5]


def test_watch_that_is_left_early_closes_its_connection(api, monkeypatch):
    """Otherwise the next request would read the rest of the stream as its answer."""
    client = api.build_client()
    response = Mock(stream=lambda *_size, **_how: iter([b'{"type": "ADDED", "object": {}}\n']))
    monkeypatch.setattr(client._sender, "send", lambda *_request, **_how: response)
    assert next(client.watch("Pod", "db", timeout=5)) == ("ADDED", {})
    assert response.method_calls[-2:] == [call.close(), call.release_conn()]


def test_client_returns_empty_logs_for_a_container_that_never_ran(api):
    client = api.build_client((200, "grüß\n".encode()), error_status(400, "BadRequest", "container not found"))
    assert client.logs("db", "a", "kaiwudb", tail=5) == "grüß\n"
    assert client.logs("db", "a", "kaiwudb", previous=True) == ""
    assert [sent.query for sent in api.requests] == [
        {"container": ["kaiwudb"], "tailLines": ["5"]},
        {"container": ["kaiwudb"], "tailLines": ["50"], "previous": ["true"]},
    ]


def test_client_returns_the_events_of_an_object_sorted_by_time(api):
    newer = {"metadata": {"name": "2"}, "lastTimestamp": "2026-01-02T00:00:00Z"}
    older = {"metadata": {"name": "1"}, "eventTime": "2026-01-01T00:00:00Z"}
    client = api.build_client((200, {"metadata": {}, "items": [newer, older]}))
    assert [event["metadata"]["name"] for event in client.events("db", "a")] == ["1", "2"]
    assert api.requests[0].query["fieldSelector"] == ["involvedObject.name=a"]


def test_signal_interrupts_a_get_request_of_the_client_at_once_but_lets_a_post_finish(api, monkeypatch):
    client = api.build_client()
    request = client._sender.transport.request

    def request_after_sigterm(*what, **how):
        signal.raise_signal(signal.SIGTERM)
        return request(*what, **how)

    monkeypatch.setattr(client._sender.transport, "request", request_after_sigterm)
    with pytest.raises(interruption.Interrupted), interruption.interrupt_on_signal():
        client.create(POD)
    with pytest.raises(interruption.Interrupted), interruption.interrupt_on_signal():
        get_pod(client)
    assert [sent.method for sent in api.requests] == ["POST"]


def test_run_interrupted_by_a_signal_stops_retrying_an_unreachable_server(refusing_url, pauses):
    """It could not release its lock anyway."""
    client = Client({"host": refusing_url}, retry_seconds=60, first_retry_seconds=60)
    with interruption.interrupt_on_signal():
        with pytest.raises(interruption.Interrupted):
            signal.raise_signal(signal.SIGTERM)
        with pytest.raises(KubeError):
            client.get("Lease", "kw-lock", "db")
    assert sum(pauses) < interruption.CLEANUP_SECONDS + 1


def test_api_paths_are_built_for_each_kind():
    assert resources.build_rest_path("Pod", "a", "db", "exec") == "/api/v1/namespaces/db/pods/a/exec"
    assert resources.build_rest_path("StatefulSet") == "/apis/apps/v1/statefulsets"
    assert resources.build_rest_path("CronJob", None, "db") == "/apis/batch/v1/namespaces/db/cronjobs"
    assert resources.build_rest_path("Node", "n", "db") == "/api/v1/nodes/n"
    assert resources.build_rest_path("Lease", "a/b", "db").endswith("/leases/a%2Fb")
    with pytest.raises(ValueError, match="namespace"):
        resources.build_rest_path("Pod", "a")


def test_only_cluster_wide_kinds_have_paths_without_a_namespace():
    assert {kind for kind in resources.KINDS if "/db/" not in resources.build_rest_path(kind, "a", "db")} == {
        "Namespace", "Node", "PersistentVolume", "StorageClass", "ClusterRole", "ClusterRoleBinding", "SelfSubjectAccessReview",
        "VolumeSnapshotClass",
    }  # fmt: skip
