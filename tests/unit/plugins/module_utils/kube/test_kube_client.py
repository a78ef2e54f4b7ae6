# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The client with a scripted HTTP server: retries and errors. Tests with a real one: tests/integration/test_kube_client.py."""

from __future__ import annotations

import json
import signal
import socket
import ssl
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import interruption
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.answers import classify_connection_error
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.connection import Connection, TlsSettings
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.credentials import Credentials, Identity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import fails_with

urllib3 = pytest.importorskip("urllib3")
pytest.importorskip("websocket")

POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a", "namespace": "db"}}
CUT = "cut"


def error_status(code: int, reason: str, message: str = "said the server") -> tuple[int, dict[str, Any]]:
    return code, {"kind": "Status", "code": code, "reason": reason, "message": message}


class Api:
    """A server that answers requests from a script and records them. The last answer repeats."""

    def __init__(self) -> None:
        self.answers: list[Any] = [(200, {})]
        self.requests: list[tuple[str, str, dict[str, list[str]], Any, dict[str, str]]] = []
        api = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(self) -> None:
                size = int(self.headers.get("Content-Length") or 0)
                body = json.loads(self.rfile.read(size)) if size else None
                url = urlsplit(self.path)
                headers = {key.lower(): value for key, value in self.headers.items()}
                api.requests.append((self.command, url.path, parse_qs(url.query), body, headers))
                answer = api.answers.pop(0) if len(api.answers) > 1 else api.answers[0]
                if answer == CUT:
                    self.close_connection = True
                    self.connection.shutdown(socket.SHUT_RDWR)
                    return
                code, data, *more = answer
                raw = data if isinstance(data, bytes) else json.dumps(data).encode()
                self.send_response(code)
                for key, value in (more[0] if more else {}).items():
                    self.send_header(key, value)
                self.send_header("Content-Length", str(len(raw)))
                self.end_headers()
                self.wfile.write(raw)

            do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = answer

            def log_message(self, *_args: Any) -> None:
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}"

    def client(self, **options: Any) -> Client:
        patience = {"retry_seconds": 2, "first_retry_seconds": 2} | options
        return Client({"host": self.url, "api_key": "s3cr3t"}, **patience)


def exec_in_pod(client: Client) -> None:
    client.exec("db", "a", "kaiwudb", ["true"], timeout=5)


@pytest.fixture
def api() -> Iterator[Api]:
    made = Api()
    yield made
    made.server.shutdown()
    made.server.server_close()


@pytest.fixture
def refusing_url() -> Iterator[str]:
    """Return the URL of a port that refuses connections. It is bound, so that no other program can listen there."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{reserved.getsockname()[1]}"


def test_get_sends_the_token_and_counts_a_read(api: Api) -> None:
    api.answers = [(200, POD)]
    client = api.client()
    assert client.get("Pod", "a", "db") == POD
    method, path, _query, _body, headers = api.requests[0]
    assert (method, path) == ("GET", "/api/v1/namespaces/db/pods/a")
    assert headers["authorization"] == "Bearer s3cr3t"
    assert dict(client.counts) == {"reads": 1, "writes": 0, "execs": 0, "dry_runs": 0}
    assert client.server == api.url and client.context is None


def test_paged_list_starts_again_if_its_continue_token_expires(api: Api) -> None:
    first = {"metadata": {"continue": "c", "resourceVersion": "7"}, "items": [{"metadata": {"name": "a"}}]}
    last = {"metadata": {"resourceVersion": "8"}, "items": [{"metadata": {"name": "b"}}]}
    api.answers = [(200, first), error_status(410, "Expired"), (200, first), (200, last)]
    items, version = api.client().list("Pod", "db", {"a": "1", "b": "2"}, {"x": "y"})
    named = [{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}} for name in "ab"]
    assert (items, version) == (named, "8")
    start = {"limit": ["500"], "labelSelector": ["a=1,b=2"], "fieldSelector": ["x=y"]}
    more = start | {"continue": ["c"]}
    assert [query for _method, _path, query, *_rest in api.requests] == [start, more, start, more]
    api.answers = [error_status(410, "Expired")]
    with fails_with("Expired", status=410):
        api.client().list("Pod", "db")
    api.answers = [(200, {"items": None})]
    assert api.client().list("Pod") == ([], "")


def test_missing_object_is_no_error_for_get_delete_and_logs(api: Api) -> None:
    client = api.client()
    api.answers = [error_status(404, "NotFound")]
    assert client.get("Pod", "a", "db") is None and client.delete("Pod", "a", "db") is False
    assert client.logs("db", "a", "kaiwudb") == ""
    with fails_with("NotFound", kind="Pod", name="a", namespace="db", verb="update"):
        client.replace(POD)
    assert [body for *_rest, body, _headers in api.requests] == [
        None, {"apiVersion": "v1", "kind": "DeleteOptions"}, None, POD
    ]  # fmt: skip


def test_changes_are_sent_with_field_manager_and_patch_type(api: Api) -> None:
    client = api.client()
    api.answers = [(200, POD)]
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


def test_can_i_server_version_and_create_token_send_their_requests_and_parse_the_answers(api: Api) -> None:
    client = api.client()
    api.answers = [(201, {"status": {"allowed": True}}), (201, {"status": {}})]
    api.answers += [(200, {"major": "1"}), (201, {"status": {"token": "t"}})]
    assert client.can_i("create", "pods/exec", namespace="db") is True
    assert client.can_i("get", "leases", "coordination.k8s.io") is False
    assert client.server_version() == {"major": "1"} and client.create_token("ci", "db", 600) == "t"
    reviews = [body["spec"] for *_rest, body, _headers in api.requests[:2]]
    assert reviews == [
        {"resourceAttributes": {"verb": "create", "resource": "pods", "subresource": "exec", "namespace": "db"}},
        {"resourceAttributes": {"verb": "get", "group": "coordination.k8s.io", "resource": "leases"}},
    ]
    assert [(method, path) for method, path, *_rest in api.requests] == [
        *[("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews")] * 2,
        ("GET", "/version"),
        ("POST", "/api/v1/namespaces/db/serviceaccounts/ci/token"),
    ]
    assert api.requests[3][3]["spec"] == {"expirationSeconds": 600}
    assert (client.counts["reads"], client.counts["writes"]) == (3, 1)


def test_failed_precondition_of_a_patch_is_a_conflict(api: Api) -> None:
    """For a failed test in a patch, the server only says that the request is invalid."""
    api.answers = [error_status(422, "Invalid")]
    test = {"op": "test", "path": "/metadata/generation", "value": 3}
    with fails_with("Conflict", "somebody else has changed", status=409):
        api.client().patch("StatefulSet", "kw", "db", [test], type="json")
    for body, how in (([{"op": "remove", "path": "/spec"}], "json"), ({"spec": {}}, "merge")):
        with fails_with("Invalid", status=422):
            api.client().patch("StatefulSet", "kw", "db", body, type=how)  # type: ignore[arg-type]


def test_delete_sends_its_options(api: Api) -> None:
    assert api.client().delete("Pod", "a", "db", grace=1, propagation="Orphan", uid="u") is True
    assert api.requests[0][3] == {
        "apiVersion": "v1",
        "kind": "DeleteOptions",
        "gracePeriodSeconds": 1,
        "propagationPolicy": "Orphan",
        "preconditions": {"uid": "u"},
    }


@pytest.mark.parametrize("trouble", [CUT, error_status(503, "Unavailable"), error_status(429, "TooManyRequests"), (502, b"x")])
def test_reads_applies_and_deletes_of_one_object_are_retried_after_a_temporary_error(api: Api, trouble: Any) -> None:
    client = api.client()
    for send in (
        lambda: client.get("Pod", "a", "db"),
        lambda: client.apply(POD),
        lambda: client.delete("Pod", "a", "db", uid="u"),
    ):
        api.answers = [trouble, (200, POD)]
        assert send()
    assert len(api.requests) == 6 and client.counts["reads"] == 2


@pytest.mark.parametrize(
    ("trouble", "reason"), [(CUT, "ConnectionFailed"), (error_status(503, "ServiceUnavailable"), "ServiceUnavailable")]
)
def test_creates_and_patches_that_may_have_taken_effect_are_not_retried(api: Api, trouble: Any, reason: str) -> None:
    api.answers = [trouble]
    client = api.client()
    for write in (
        lambda: client.create(POD),
        lambda: client.patch("Pod", "a", "db", {}),
        lambda: client.replace(POD),
        lambda: client.delete("Pod", "a", "db"),
    ):
        seen = len(api.requests)
        with fails_with(reason) as caught:
            write()
        assert caught.value.is_outcome_unknown is (trouble == CUT)
        assert len(api.requests) == seen + 1


def test_creates_are_retried_after_status_429(api: Api) -> None:
    api.answers = [(*error_status(429, "TooManyRequests"), {"Retry-After": "0"}), (201, POD)]
    assert api.client().create(POD) == POD and len(api.requests) == 2


def test_eviction_is_limited_to_the_uid_of_the_pod(api: Api) -> None:
    api.answers = [(201, {"kind": "Status", "status": "Success"})]
    client = api.client()
    client.evict("a", "db", uid="u")
    method, path, _query, body, _headers = api.requests[0]
    assert (method, path) == ("POST", "/api/v1/namespaces/db/pods/a/eviction") and client.counts["writes"] == 1
    options = {"deleteOptions": {"preconditions": {"uid": "u"}}}
    assert body == {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": POD["metadata"], **options}


def test_eviction_refused_by_a_disruption_budget_is_not_retried(api: Api) -> None:
    why = "Cannot evict pod as it would violate the pod's disruption budget."
    api.answers = [(*error_status(429, "TooManyRequests", why), {"Retry-After": "10"})]
    with fails_with("TooManyRequests", status=429):
        api.client().evict("a", "db", uid="u")
    assert len(api.requests) == 1


@pytest.mark.parametrize(
    "message",
    [
        "failed calling webhook",
        "failed to create typed patch object: .spec.x",
        "failed to convert new object: quantities",
    ],
)
def test_permanent_server_error_is_not_retried(api: Api, message: str) -> None:
    """Its status is 500, as if the server had a temporary problem."""
    api.answers = [error_status(500, "Unknown", message)]
    with pytest.raises(KubeError, match=message):
        api.client().apply(POD, dry_run=True)
    assert len(api.requests) == 1


def test_request_fails_when_its_time_for_retries_is_over(api: Api) -> None:
    api.answers = [error_status(503, "ServiceUnavailable")]
    with fails_with("ServiceUnavailable", status=503):
        api.client(retry_seconds=0.5, first_retry_seconds=0.5).get("Pod", "a", "db")
    assert len(api.requests) < 6


def test_unreachable_server_is_reported_after_retries(refusing_url: str) -> None:
    """This holds for requests and streams."""
    client = Client({"host": refusing_url}, first_retry_seconds=0.5)
    for ask in (lambda: client.get("Pod", "a", "db"), lambda: exec_in_pod(client)):
        with fails_with("ConnectionFailed", "Connection refused", unsent=True) as caught:
            ask()
        assert "object at 0x" not in str(caught.value) and not caught.value.is_outcome_unknown  # type: ignore[attr-defined]
    assert client.counts["reads"] > 1 and client.counts["execs"] > 1


@pytest.mark.parametrize(
    ("answer", "reason"),
    [
        (error_status(409, "AlreadyExists"), "AlreadyExists"),
        (error_status(422, "Invalid"), "Invalid"),
        ((400, b"<html>"), "Bad Request"),
    ],
)
def test_error_has_the_reason_of_the_server(api: Api, answer: Any, reason: str) -> None:
    api.answers = [answer]
    with fails_with(reason, name="a"):
        api.client().create(POD)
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
def test_forbidden_request_is_reported_with_the_missing_right(
    api: Api, message: str, kind: str, namespace: str | None, words: str
) -> None:
    api.answers = [error_status(403, "Forbidden", message)]
    with pytest.raises(KubeError) as caught:
        api.client().list(kind, namespace)
    assert words in str(caught.value) and "s3cr3t" not in str(caught.value)
    assert ("Role" in str(caught.value)) is (message == DENIED)


@pytest.mark.parametrize(
    ("cause", "reason"),
    [
        (ssl.SSLEOFError(8, "EOF occurred in violation of protocol"), "ConnectionFailed"),  # this machine slept
        (ssl.SSLCertVerificationError(1, "certificate verify failed"), "TlsFailed"),
    ],
)
def test_lost_tls_connection_is_not_reported_as_a_certificate_error(cause: ssl.SSLError, reason: str) -> None:
    assert classify_connection_error(urllib3.exceptions.SSLError(cause), "https://k", 30)[0] == reason


def test_lost_exec_connection_is_not_reported_as_a_certificate_error() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:

        def cut() -> None:
            peer = server.accept()[0]
            peer.recv(65536)  # with this unread the end would be a reset
            peer.close()

        threading.Thread(target=cut, daemon=True).start()
        client = Client(
            {"host": f"https://127.0.0.1:{server.getsockname()[1]}", "validate_certs": False}, first_retry_seconds=0
        )
        with fails_with("ConnectionFailed"):
            exec_in_pod(client)


def test_websocket_for_exec_goes_to_the_api_server_of_the_client(api: Api) -> None:
    with api.client()._sender.transport.open_socket(5) as connection:
        assert connection.getpeername() == api.server.server_address


def test_exec_that_may_have_started_is_not_retried(api: Api) -> None:
    api.answers = [CUT]
    client = api.client()
    with pytest.raises(KubeError) as caught:
        exec_in_pod(client)
    assert not caught.value.unsent and caught.value.is_outcome_unknown and client.counts["execs"] == 1


def test_exec_does_not_follow_redirects(api: Api) -> None:
    """It would send the credentials to the other server."""
    api.answers = [(302, {}, {"Location": f"{api.url}/take"})]
    with pytest.raises(KubeError):
        exec_in_pod(api.client())
    assert len(api.requests) == 1


def test_credentials_are_renewed_once_after_401(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    """Writes are retried, too, because 401 means that nothing was done."""
    tokens = iter(["old", "new", "newer", "newest"])
    user = Identity(lambda: Credentials(f"Bearer {next(tokens)}"))
    monkeypatch.setattr(
        f"{Client.__module__}.build_connection_from_options", lambda _options: Connection(api.url, user, TlsSettings())
    )
    client = Client({})
    refused = error_status(401, "Unauthorized")
    api.answers = [refused, (201, {}), refused, error_status(403, "Forbidden"), refused]
    client.create(POD)
    with fails_with("Forbidden"):
        exec_in_pod(client)
    assert [headers["authorization"][7:] for *_rest, headers in api.requests] == ["old", "new", "new", "newer"]
    with pytest.raises(KubeError, match="does not accept the credentials"):
        client.get("Pod", "a", "db")
    assert len(api.requests) == 6


@pytest.mark.parametrize("verb", ["get", "create"])
def test_forbidden_exec_is_reported_with_the_missing_verb(api: Api, verb: str) -> None:
    why = f'pods "a" is forbidden: User "ci" cannot {verb} resource "pods/exec" in API group ""'
    api.answers = [error_status(403, "Forbidden", why)]
    with fails_with("Forbidden", f"verb '{verb}' on resource 'pods/exec'", status=403):
        exec_in_pod(api.client())


def test_watch_yields_complete_events_and_fails_if_its_resource_version_has_expired(api: Api) -> None:
    api.answers = [(200, json.dumps({"type": "ERROR", "object": error_status(410, "Expired")[1]}).encode() + b"\n")]
    with fails_with("Expired", status=410):
        list(api.client().watch("Pod", "db", resource_version="1", timeout=1))
    changes = [{"type": "ADDED", "object": POD}, {"type": "BOOKMARK", "object": {}}]
    api.answers = [(200, b"\n".join([*(json.dumps(change).encode() for change in changes), b'{"cut']))]
    found = list(api.client().watch("Pod", "db", {"a": "1"}, {"b": "2"}, timeout=2.5))
    assert found == [("ADDED", POD), ("BOOKMARK", {})]
    always = {"watch": ["1"], "allowWatchBookmarks": ["true"]}
    assert [query for _method, _path, query, *_rest in api.requests] == [
        always | {"timeoutSeconds": ["1"], "resourceVersion": ["1"]},
        always | {"timeoutSeconds": ["3"], "labelSelector": ["a=1"], "fieldSelector": ["b=2"]},
    ]


def test_logs_of_a_container_that_never_ran_are_empty(api: Api) -> None:
    api.answers = [(200, "gr\u00fc\u00df\n".encode())]
    assert api.client().logs("db", "a", "kaiwudb", tail=5) == "gr\u00fc\u00df\n"
    api.answers = [error_status(400, "BadRequest", "previous terminated container not found")]
    assert api.client().logs("db", "a", "kaiwudb", previous=True) == ""
    assert [query for _method, _path, query, *_rest in api.requests] == [
        {"container": ["kaiwudb"], "tailLines": ["5"]},
        {"container": ["kaiwudb"], "tailLines": ["50"], "previous": ["true"]},
    ]


def test_events_are_sorted_by_time(api: Api) -> None:
    newer = {"metadata": {"name": "2"}, "lastTimestamp": "2026-01-02T00:00:00Z"}
    older = {"metadata": {"name": "1"}, "eventTime": "2026-01-01T00:00:00Z"}
    api.answers = [(200, {"metadata": {}, "items": [newer, older]})]
    assert [event["metadata"]["name"] for event in api.client().events("db", "a")] == ["1", "2"]
    assert api.requests[0][2]["fieldSelector"] == ["involvedObject.name=a"]


def test_signal_interrupts_a_read_at_once_but_lets_a_write_finish(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    client = api.client()
    request = client._sender.transport.request

    def request_after_sigterm(*what: Any, **how: Any) -> Any:
        signal.raise_signal(signal.SIGTERM)
        return request(*what, **how)

    monkeypatch.setattr(client._sender.transport, "request", request_after_sigterm)
    with pytest.raises(interruption.Interrupted), interruption.interrupt_on_signal():
        client.create(POD)
    with pytest.raises(interruption.Interrupted), interruption.interrupt_on_signal():
        client.get("Pod", "a", "db")
    assert [method for method, *_more in api.requests] == ["POST"]


def test_run_interrupted_by_a_signal_stops_retrying_an_unreachable_server(refusing_url: str) -> None:
    """It could not release its lock anyway."""
    client = Client({"host": refusing_url}, retry_seconds=60, first_retry_seconds=60)
    with interruption.interrupt_on_signal():
        began = time.monotonic()
        with pytest.raises(interruption.Interrupted):
            signal.raise_signal(signal.SIGTERM)
        with pytest.raises(KubeError):
            client.get("Lease", "kw-lock", "db")
    assert time.monotonic() - began < interruption.CLEANUP_SECONDS + 1
