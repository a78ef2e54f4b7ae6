# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The program in the pods of scheduled backups and of workers, which works without Ansible and without the Kubernetes API.

It connects to the database through the cluster's Service, and to a single node by the name of its pod. It writes the
result to the pod's termination message, where playbook `status` and `kubectl` show it.
"""

from __future__ import annotations

import json
import os
import signal
import socket
import ssl
import sys
import time
import typing as t
from base64 import b64encode
from contextlib import AbstractContextManager
from dataclasses import replace
from http.client import HTTPConnection, HTTPException
from pathlib import Path

from .._common import identity_secrets
from .._common.errors import Reason, TaskError
from .._common.log import is_switch_set, send_log_to, suppress
from .._common.text_files import decode_text
from .._common.wording import OPTION_VARIABLES
from .._kube.client import Client
from .._sql.direct import Address
from .._sql.login import open_logged_in_session
from .._sql.pods import DatabasePod
from .._sql.psycopg_session import WireSession, can_fetch_chunks
from .._sql.session import Login
from .format import backup_files, retention
from .options import BackupOptions
from .reconnecting_session import STATEMENT_TIMEOUT, OpenSession
from .restoring.limits import Limits
from .restoring.loading import TableLoader
from .restoring.shares import Work, WorkOrder
from .restoring.worker import load_share
from .saving import run
from .saving.faults import LogCheck
from .saving.run import describe_cluster_hidden_by
from .saving.worker import save_share
from .storage.destination import Destination

SETTINGS, CA_FILE = Path("/settings/settings.json"), Path("/settings/s3-ca.crt")
VARIABLES_FILE = "variables.json"  # in the program's archive: the name of the Ansible variable for each option
CERTIFICATES = Path("/certificates")
IDENTITY = Path(identity_secrets.MOUNT_PATH)
JOURNAL = Path("/journal")
CLAIM = Path("/backups")
TERMINATION_LOG = Path("/dev/termination-log")
_SLOW_SECONDS = 900  # for a longer backup, the compiled psycopg is worth an image
_MAX_MESSAGE_BYTES = 4000  # Kubernetes truncates longer termination messages
# Ports and paths that stop the proxies of Istio and Linkerd, which would keep the pod running after the backup.
MESHES = ((15020, "/quitquitquit"), (4191, "/shutdown"))


class InClusterClient:
    """A replacement for the Kubernetes client that gives sessions the addresses of pods and the certificates."""

    certificates = ""  # no Secret is read

    def __init__(self, namespace: str) -> None:
        self.namespace = namespace

    def port_forward(self, namespace: str, pod: str, port: int, **_how: t.Any) -> Address:
        """Return the IP address of the pod, because its certificate is verified under another name."""
        with suppress(OSError):
            return Address(str(socket.getaddrinfo(pod, port, type=socket.SOCK_STREAM)[0][4][0]), port)
        return Address(pod, port)  # the session then reports the unknown host

    def get(self, kind: str, name: str, namespace: str | None = None) -> dict[str, t.Any]:
        """Return the mounted certificates in the form of a Secret."""
        return {"data": {file.name: b64encode(file.read_bytes()).decode() for file in CERTIFICATES.glob("[!.]*")}}


def build_session_opener(settings: t.Mapping[str, t.Any]) -> OpenSession:
    """Return a function that opens database sessions from a backup pod with these settings."""
    client = InClusterClient(settings["namespace"])
    service_host = f"{settings['name']}-public.{settings['namespace']}.svc.{settings['domain']}"

    def open_session(_number: int, address: str | None) -> AbstractContextManager[WireSession]:
        host, _colon, port = (address or f"{service_host}:{settings['port']}").rpartition(":")
        target = DatabasePod(host, int(port), not settings["secure"], True, "", None, None, host)
        return open_logged_in_session(
            t.cast(Client, client), client, target, Login(database="system"), statement_timeout=STATEMENT_TIMEOUT
        )

    return open_session


def make_scheduled_backup(settings: t.Mapping[str, t.Any], say: t.Callable[[str], None]) -> dict[str, t.Any]:
    """Make a backup with the pod's settings. Return the result for the pod's termination message."""
    began = time.monotonic()
    options, destination = _open_location(settings)
    secrets = _read_mounted_secrets() if options.key else {}
    open_session = build_session_opener(settings)

    def make_backup() -> run.BackupResult:
        return run.make_backup(
            destination,
            open_session,
            options,
            say,
            secrets=secrets,
            check_logs=_read_findings,
            stored_periods=_read_findings().periods,
        )

    result = run.make_current_backup(make_backup, say)
    backup = result.backup
    for line in (*backup.catalogue.left_out_warnings, *result.warnings):
        say(line)
    return {
        "name": backup.name,
        "at": backup.formatted_time,
        "rows": backup.row_count,
        "size": backup.size,
        **{name: len(backup.asked[name]) for name in ("databases", "tables") if backup.asked.get(name)},  # if not all
        "where": f"{settings.get('claim') or destination.url}/{backup.folder}",
        "removed": len(result.removed),
        "hides": describe_cluster_hidden_by(destination, backup),
        "identity": identity_secrets.fingerprint(secrets),
        "slow": time.monotonic() - began > _SLOW_SECONDS and not can_fetch_chunks(),
    }


def do_share(settings: t.Mapping[str, t.Any], say: t.Callable[[str], None]) -> dict[str, t.Any]:
    """Do this worker's share of a backup or a restore. Return the result for the pod's termination message."""
    order, share = WorkOrder.from_json(settings["order"]), int(os.environ["JOB_COMPLETION_INDEX"])
    options, destination = _open_location(settings)
    open_session = build_session_opener(settings)
    if order.work is Work.BACKUP:
        warnings = save_share(destination, open_session, options, order, share, say)
        return {"share": share, "warning": " ".join(warnings)[: _MAX_MESSAGE_BYTES // 5]}
    backup = backup_files.read_backup(destination, order.backup)
    if backup is None:
        raise TaskError(f"the workers find no backup {order.backup} in {destination.url}", Reason.DESTINATION)
    loader = TableLoader(open_session, destination, backup, options.parallel, say, Limits(order.reserved_bytes))
    with retention.keep_protected(destination, backup, f"{options.namespace}-{options.name}", say):
        is_whole = load_share(loader, order, share)
    if not is_whole:
        raise TaskError(f"share {share} differs from the backup, or has a damaged file", Reason.DIFFERS)
    return {"share": share}


def _open_location(settings: t.Mapping[str, t.Any]) -> tuple[BackupOptions, Destination]:
    """Return the options of the backup module for this pod, and the bucket or the mounted claim."""
    cluster = {"name": settings["name"], "namespace": settings["namespace"]}
    options = BackupOptions.from_arguments(settings["options"] | cluster)
    if CLAIM.is_dir():
        options = replace(options, location=str(CLAIM))
        if "order" not in settings and not os.access(CLAIM, os.W_OK):
            user_id = os.geteuid()
            raise TaskError(
                f"the backup pods run as user {user_id}, who cannot write to PersistentVolumeClaim "
                f"{settings['claim']}. Make this user the owner of the volume's directory (chown).",
                Reason.DESTINATION,
            )
    if CA_FILE.exists():
        options = replace(options, s3={**options.s3, "s3_ca_cert": str(CA_FILE)})
    if endpoint := os.environ.get("AWS_ENDPOINT_URL_S3"):
        options = replace(options, s3={**options.s3, "s3_endpoint": endpoint})
    return options, options.open_location()


def _read_findings() -> LogCheck:
    """Return what checks of replicas have stored. This pod cannot read the nodes' logs."""
    return LogCheck.from_entries(_read_mounted_files(JOURNAL))


def _read_mounted_secrets() -> identity_secrets.Secrets:
    return {ending: _read_mounted_files(IDENTITY / ending) for ending in identity_secrets.ENDINGS}


def _read_mounted_files(directory: Path) -> dict[str, str]:
    return {file.name: decode_text(file.read_bytes()) for file in directory.glob("[!.]*")}


def end_meshes(meshes: t.Iterable[tuple[int, str]] = MESHES) -> None:
    """Stop the sidecar proxies of a service mesh in this pod. Existing CronJobs call this function by its name."""
    for port, path in meshes:
        proxy = HTTPConnection("127.0.0.1", port, timeout=5)
        with suppress(OSError, HTTPException):  # this pod does not have that proxy
            proxy.request("POST", path)
            proxy.getresponse().read()
        proxy.close()


def format_termination_message(result: t.Mapping[str, t.Any]) -> str:
    """Return the result as JSON. Shorten a long error message, because Kubernetes would cut the JSON off."""
    text = json.dumps(result, ensure_ascii=False)
    if len(text.encode()) <= _MAX_MESSAGE_BYTES:
        return text
    return json.dumps({**result, "failed": result["failed"][: _MAX_MESSAGE_BYTES // 4]}, ensure_ascii=False)


def _print_line(line: str) -> None:
    sys.stdout.write(f"{line}\n")  # in one piece, because several threads log
    sys.stdout.flush()


def main() -> int:
    """Make a backup or do a share, and write the result to the termination message. Return the exit code."""
    with suppress(OSError):  # so that messages name the Ansible variables that set the options
        os.environ[OPTION_VARIABLES] = (Path(__file__).parents[1] / VARIABLES_FILE).read_text(encoding="utf-8")
    settings = json.loads(SETTINGS.read_text(encoding="utf-8"))
    os.environ.update(settings["options"].pop("env", {}))
    if trusted := ssl.get_default_verify_paths().cafile:  # boto3's own list lacks many authorities
        os.environ.setdefault("AWS_CA_BUNDLE", trusted)
    # pylint: disable-next=ansible-bad-function
    signal.signal(signal.SIGTERM, lambda *_signal: sys.exit(143))  # the next pod continues this backup
    try:
        work = do_share if "order" in settings else make_scheduled_backup
        with send_log_to(_print_line, is_wanted=is_switch_set()):
            result = work(settings, _print_line)
    except TaskError as error:
        result = {"failed": error.msg, "reason": error.reason}
    _print_line(json.dumps(result, ensure_ascii=False))
    with suppress(OSError):
        TERMINATION_LOG.write_text(format_termination_message(result), encoding="utf-8")
    return 1 if "failed" in result else 0


if __name__ == "__main__":
    sys.exit(main())  # pylint: disable=ansible-bad-function
