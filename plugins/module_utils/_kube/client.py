# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The client for the Kubernetes API server. All requests of the collection go through it.

It uses urllib3 directly. The dynamic client of the library kubernetes needs half a second of CPU to import, and three
times as long for each request. Server, credentials and proxy are in ``connection.Connection``.
"""

from __future__ import annotations

import base64
import json
import time
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import Any, Literal
from urllib.parse import urlencode

from .._common.log import LoggedRequest, log_retry
from .._common.log_subjects import describe_command
from .._common.types import Object
from . import answers, stream
from .connection import build_connection_from_options
from .errors import ExecResult, KubeError, suppress_http_status
from .resources import KINDS, build_rest_path
from .retries import RequestSender

Objects = list[Object]  # a name of its own, because `list` is a method inside the class
Propagation = Literal["Orphan", "Background", "Foreground"]
FIELD_MANAGER = "kaiwudb.kubernetes"
PAGE = 500  # objects in one answer to a list request


class Client:
    """A connection to one API server."""

    def __init__(
        self,
        connection: Mapping[str, Any],
        *,
        retry_seconds: float = 20.0,
        first_retry_seconds: float = 4.0,
        answer_seconds: float | None = None,
    ) -> None:
        """Prepare the connection without sending a request.

        Raise KubeError with reason ConfigInvalid, LibraryMissing or WrongServer.

        Args:
            connection: the options of ``connection_options.AUTH_ARGS`` by name. Options may be missing.
            retry_seconds: for how long requests are retried while the server cannot be reached.
            first_retry_seconds: replaces retry_seconds until the server has answered for the first time.
            answer_seconds: timeout for connecting, and for each read of the answer. The defaults are
                ``retries.CONNECT_TIMEOUT`` and ``retries.READ_TIMEOUT``.
        """
        self.connection = build_connection_from_options(connection)
        self._sender = RequestSender(self.connection, retry_seconds, first_retry_seconds, answer_seconds)
        self.server: str = self.connection.server  # URL
        self.context: str | None = self.connection.context  # None without a kubeconfig
        self.contexts: tuple[str, ...] = self.connection.contexts  # all contexts of the kubeconfig
        self.counts = self._sender.counts  # number of requests: reads, writes, execs (with port-forwards), dry_runs

    def close(self) -> None:
        self._sender.transport.close()

    # ---- reading

    def get(self, kind: str, name: str, namespace: str | None = None) -> Object | None:
        """Return the object, or None if it or its namespace does not exist."""
        try:
            return self._send_and_parse_json("get", kind, name, namespace)
        except KubeError as error:
            if error.status == 404:  # that is an answer, which the log has already
                return None
            raise

    def list(
        self,
        kind: str,
        namespace: str | None = None,
        labels: Mapping[str, str] | None = None,
        fields: Mapping[str, str] | None = None,
    ) -> tuple[Objects, str]:
        """Return the matching objects, and the resourceVersion from which a watch can continue.

        Without a namespace, list all namespaces. Add apiVersion and kind to each object, which the API server omits.
        """
        items: Objects = []
        query: dict[str, Any] = answers.build_selector_query(labels, fields) | {"limit": PAGE}
        while True:
            try:
                page = self._send_and_parse_json("list", kind, None, namespace, query=query)
            except KubeError as error:
                if error.status != 410 or "continue" not in query:
                    raise
                log_retry()
                query.pop("continue")  # the continue token has expired: start again
                items = []
                continue
            for item in page.get("items") or []:
                items.append({"apiVersion": KINDS[kind].api_version, "kind": kind} | item)
            meta = page.get("metadata", {})
            if not meta.get("continue"):
                return items, str(meta.get("resourceVersion", ""))
            query["continue"] = meta["continue"]

    def list_namespace_content(self, namespace: str) -> Iterator[tuple[str, Objects | None]]:
        """Yield each kind that would be deleted with a namespace, and its objects; None if they cannot all be read."""

        def read(path: str) -> Object:
            with suppress_http_status(403, 404, 503):
                return dict(json.loads(self._sender.send(path, ("list", path, None, namespace), retry="unsent").data))
            return {}

        groups = read("/apis").get("groups")
        if groups is None:
            yield "API groups", None
        seen = {("", "Event"), ("events.k8s.io", "Event")}
        for version in ("v1", *(item["groupVersion"] for group in groups or () for item in group["versions"])):
            prefix = "/api/v1" if version == "v1" else f"/apis/{version}"
            discovered = read(prefix)
            if not discovered:
                yield version, None
            for resource in discovered.get("resources") or ():
                kind = resource["kind"]
                key = (version.rpartition("/")[0], kind)
                if resource["namespaced"] and {"list", "delete"} <= set(resource["verbs"] or ()) and key not in seen:
                    seen.add(key)
                    page = read(f"{prefix}/namespaces/{namespace}/{resource['name']}?limit={PAGE}")
                    is_whole = page and not page.get("metadata", {}).get("continue")
                    yield kind, [{"kind": kind} | item for item in page.get("items") or ()] if is_whole else None

    def watch(
        self,
        kind: str,
        namespace: str | None = None,
        labels: Mapping[str, str] | None = None,
        fields: Mapping[str, str] | None = None,
        resource_version: str | None = None,
        *,
        timeout: float,
    ) -> Iterator[tuple[str, Object]]:
        """Yield changes as (ADDED|MODIFIED|DELETED|BOOKMARK, object) for ``timeout`` seconds.

        The watch also ends when the connection is lost. In both cases call ``list`` again to get the current state.
        If resource_version is too old, raise KubeError with status 410 and reason Expired. Without resource_version
        the existing objects come first, as ADDED.
        """
        deadline = time.monotonic() + timeout
        query = answers.build_selector_query(labels, fields) | {
            "watch": "1",
            "allowWatchBookmarks": "true",
            "timeoutSeconds": max(1, int(timeout + 0.999)),
        }
        if resource_version:
            query["resourceVersion"] = resource_version
        response = self._send_request("watch", kind, None, namespace, query=query, stream_for=timeout)
        try:
            for line in answers.read_response_lines(response, deadline):
                event = json.loads(line)
                if event.get("type") == "ERROR":
                    raise answers.build_error_from_status(
                        event.get("object") or {}, 0, ("watch", kind, None, namespace)
                    )
                yield event["type"], event["object"]
        finally:
            response.close()  # otherwise urllib3 would read the rest of the stream to reuse the connection
            response.release_conn()

    def logs(self, namespace: str, pod: str, container: str, *, tail: int = 50, previous: bool = False) -> str:
        """Return the last ``tail`` lines of a container's log; "" if it has not started or the pod does not exist.

        With ``previous`` return the log of the container before its last restart.
        """
        query = {"container": container, "tailLines": tail} | ({"previous": "true"} if previous else {})
        with suppress_http_status(400, 404):
            response = self._send_request("get", "Pod", pod, namespace, subresource="log", query=query)
            return bytes(response.data).decode("utf-8", "replace")
        return ""

    def events(self, namespace: str, name: str) -> Objects:
        """Return the Events about objects with this name, oldest first."""
        items, _version = self.list("Event", namespace, fields={"involvedObject.name": name})
        return sorted(items, key=answers.get_last_event_time)

    def can_i(self, verb: str, resource: str, group: str = "", namespace: str | None = None, name: str = "") -> bool:
        """Return whether the current user has a permission. ``resource`` is in the plural, such as ``pods/exec``."""
        plural, _slash, subresource = resource.partition("/")
        action = {"verb": verb, "group": group, "resource": plural, "subresource": subresource, "namespace": namespace}
        spec = {"resourceAttributes": {key: value for key, value in {**action, "name": name}.items() if value}}
        kind = "SelfSubjectAccessReview"
        body = {"apiVersion": KINDS[kind].api_version, "kind": kind, "spec": spec}
        answer = self._send_and_parse_json("create", kind, None, None, body=body)  # a read, because it stores nothing
        return bool(answer.get("status", {}).get("allowed"))

    def server_version(self) -> dict[str, Any]:
        """Return the API server's version, such as ``{"major": "1", "minor": "34", "gitVersion": "v1.34.4", ...}``."""
        response = self._sender.send("/version", ("get", "version", None, None))
        return dict(json.loads(response.data))

    def build_kubeconfig_cluster_entry(self) -> dict[str, Any]:
        """Return URL, TLS settings and proxy of this API server in the form of a kubeconfig's `clusters[].cluster`."""
        tls = self.connection.tls
        entry = {
            "server": self.server,
            "insecure-skip-tls-verify": not tls.verify,
            "certificate-authority-data": base64.b64encode(tls.authorities.encode()).decode(),
            "tls-server-name": tls.name,
            "proxy-url": self.connection.proxy_url,
        }
        return {key: value for key, value in entry.items() if value}

    # ---- writing

    def create_token(self, account: str, namespace: str, seconds: int) -> str:
        """Create a token for a ServiceAccount. The server may choose a shorter lifetime than `seconds`."""
        spec = {"expirationSeconds": seconds}
        body = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": spec}
        answer = self._send_and_parse_json(
            "create", "ServiceAccount", account, namespace, subresource="token", body=body, count="writes"
        )
        return str(answer["status"]["token"])

    def apply(self, obj: Object, *, dry_run: bool = False) -> Object:
        """Create or change an object by server-side apply, and return it as the server stored it.

        The field manager is ``kaiwudb.kubernetes``. It takes over fields that other managers own.
        """
        how: dict[str, Any] = {"content_type": "application/apply-patch+yaml", "retry": "always"}
        return self._send_write_request(
            "patch", *_get_kind_name_namespace(obj), obj, dry_run, query={"force": "true"}, **how
        )

    def create(self, obj: Object, *, dry_run: bool = False) -> Object:
        """Create an object. Raise KubeError with reason AlreadyExists if it exists."""
        return self._send_write_request("create", *_get_kind_name_namespace(obj), obj, dry_run)

    def replace(self, obj: Object) -> Object:
        """Replace a whole object (HTTP PUT).

        If the object has a metadata.resourceVersion that is no longer current, raise KubeError with reason Conflict.
        """
        return self._send_write_request("update", *_get_kind_name_namespace(obj), obj, False)

    def patch(
        self,
        kind: str,
        name: str,
        namespace: str | None,
        body: Any,
        *,
        type: Literal["merge", "json"] = "merge",
        subresource: str | None = None,
        dry_run: bool = False,
    ) -> Object:
        """Patch an object by a JSON merge patch or a JSON patch.

        The body may have a precondition: metadata.resourceVersion in a merge patch, an operation ``test`` in a JSON
        patch. If it is not met, raise KubeError with reason Conflict.
        """
        how: dict[str, Any] = {"content_type": f"application/{type}-patch+json", "subresource": subresource}
        try:
            return self._send_write_request("patch", kind, name, namespace, body, dry_run, **how)
        except KubeError as error:
            # The server does not tell a failed "test" from an invalid patch.
            if type == "json" and error.status == 422 and any(item.get("op") == "test" for item in body):
                raise KubeError(409, "Conflict", f"somebody else has changed {kind} {name} during this run") from error
            raise

    def delete(
        self,
        kind: str,
        name: str,
        namespace: str | None = None,
        *,
        grace: int | None = None,
        propagation: Propagation | None = None,
        uid: str | None = None,
    ) -> bool:
        """Delete an object and return whether it existed. Only ``deletion.delete_if_own`` may call this.

        With ``uid`` raise KubeError with reason Conflict if a new object has the same name. Without ``uid`` the
        request is not retried after a lost answer, because the retry could delete such a new object.
        """
        body: dict[str, Any] = {"apiVersion": "v1", "kind": "DeleteOptions"}
        if grace is not None:
            body["gracePeriodSeconds"] = grace
        if propagation:
            body["propagationPolicy"] = propagation
        if uid:
            body["preconditions"] = {"uid": uid}
        with suppress_http_status(404):
            retry = "always" if uid else "unsent"
            self._send_and_parse_json("delete", kind, name, namespace, body=body, retry=retry, count="writes")
            return True
        return False

    def evict(self, pod: str, namespace: str, *, uid: str) -> None:
        """Evict the pod with this uid.

        Raise KubeError with status 429 if a PodDisruptionBudget refuses, and 409 if a new pod has the same name.
        """
        body = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": pod, "namespace": namespace},
            "deleteOptions": {"preconditions": {"uid": uid}},
        }
        self._send_and_parse_json("create", "Pod", pod, namespace, subresource="eviction", body=body, count="writes")

    # ---- streams into pods

    def exec(self, namespace: str, pod: str, container: str, command: Sequence[str], *, timeout: float) -> ExecResult:
        """Run a command in a container, without a shell, and wait for its end for at most ``timeout`` seconds.

        After a timeout the command continues in the container. So begin a command that may hang with
        ``timeout -s KILL N``. Raise KubeError with reason ExecFailed (the command could not be started), ExecCut,
        ExecTimeout, or a reason of the API server.
        """

        def exec_once() -> ExecResult:
            self.counts["execs"] += 1
            with LoggedRequest(f"exec {namespace}/{pod} {describe_command(command)}") as logged:
                result = stream.run_in_container(self._sender.transport, (pod, namespace), container, command, timeout)
                logged.outcome = f"exit code {result.rc}"
            return result

        return self._sender.call_with_retries(exec_once, "unsent")

    def port_forward(
        self, namespace: str, pod: str, port: int, *, bind: tuple[str, int] | None = ("127.0.0.1", 0)
    ) -> stream.PortForwarder:
        """Forward a local port to a port of a pod. The result is a context manager that gives the local (host, port).

        ``bind`` is the TCP address to listen on; port 0 chooses a free one. Every user of this machine can connect to
        it. With None, listen on a Unix socket in a private directory instead and give (directory, port). libpq
        connects to that as to a host and a port.
        """
        connect = partial(self._open_port_websocket, namespace, pod, port)
        return stream.PortForwarder(partial(self._sender.call_with_retries, connect, "unsent"), port, bind)

    def connect_to_port(self, namespace: str, pod: str, port: int) -> stream.PodSocket:
        """Connect to a port of a pod without opening a port on this machine."""
        return stream.PodSocket(self._open_port_websocket(namespace, pod, port))

    def _open_port_websocket(self, namespace: str, pod: str, port: int) -> Any:
        self.counts["execs"] += 1
        with LoggedRequest(f"port-forward {namespace}/{pod} {port}"):
            return stream.open_port_websocket(self._sender.transport, (pod, namespace), port)

    # ---- requests by kind and name

    def _send_write_request(
        self,
        verb: str,
        kind: str,
        name: str | None,
        namespace: str | None,
        body: Any,
        dry_run: bool,
        *,
        query: Mapping[str, str] | None = None,
        **more: Any,
    ) -> Object:
        """Send a create, update or patch under the collection's field manager, and return the resulting object."""
        query = {"fieldManager": FIELD_MANAGER, **(query or {}), **({"dryRun": "All"} if dry_run else {})}
        more = {"body": body, "retry": "unsent", "count": "dry_runs" if dry_run else "writes", **more}
        return self._send_and_parse_json(verb, kind, name, namespace, query=query, **more)

    def _send_and_parse_json(
        self, verb: str, kind: str, name: str | None, namespace: str | None, **more: Any
    ) -> Object:
        return dict(json.loads(self._send_request(verb, kind, name, namespace, **more).data))

    def _send_request(
        self,
        verb: str,
        kind: str,
        name: str | None,
        namespace: str | None,
        *,
        subresource: str | None = None,
        query: Mapping[str, Any] | None = None,
        **more: Any,
    ) -> Any:
        """Send a request and return urllib3's response."""
        # A new object is posted to the path of its kind. Its name is then only used in error messages.
        url = build_rest_path(kind, None if verb == "create" and not subresource else name, namespace, subresource)
        return self._sender.send(url + (f"?{urlencode(query)}" if query else ""), (verb, kind, name, namespace), **more)


def _get_kind_name_namespace(obj: Object) -> tuple[str, str | None, str | None]:
    return obj["kind"], obj["metadata"].get("name"), obj["metadata"].get("namespace")
