# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_support_bundle` collects the state and logs of a cluster in one file, without secrets."""

from __future__ import annotations

import io
import os
import re
import tarfile
import time
import typing as t
from functools import partial

from ansible.module_utils.basic import AnsibleModule

from .._backup.storage.bucket import S3_ARGS
from .._backup.storage.destination import open_destination
from .._cluster.spec.allowed_values import parse_requested_options
from .._cluster.spec.names import Names
from .._common.call import ModuleCall
from .._common.errors import InputError
from .._common.paths import parse_file_path, refuse_unwritable_path
from .._common.private_file import write_private_file
from .._common.times import format_utc
from .._common.wording import pluralize
from .._kube.client import Client
from .._kube.connection_options import AUTH_ARGS, read_connection_options
from .._page.document import load_templates
from .._page.files import load_page_files
from .._support.collect import collect_support_bundle
from .module import CLUSTER_ARGUMENTS, ArgumentSpec, Module, Result

Write = t.Callable[[bytes], None]

ARGUMENTS: ArgumentSpec = {
    **S3_ARGS,
    **CLUSTER_ARGUMENTS,
    "dest": {"type": "path", "required": True},
    "content": {"type": "str", "choices": ["bundle", "report"], "default": "bundle"},
    "log_lines": {"type": "int", "default": 2000},
    "max_runtime": {"type": "int", "default": 300},
    "inventory": {"type": "str", "default": ""},
    "page_files": {"type": "dict"},
    "inventory_host": {"type": "str"},
}
_ENDINGS = {"bundle": ("support", ".tar.gz"), "report": ("report", ".html")}
_RETRY_SECONDS = 3.0  # short, because a missing answer only leaves out one file


def choose_path_and_writer(params: t.Mapping[str, t.Any], names: Names, created_at: str) -> tuple[str, Write]:
    """Return path or URL of the file, and the function that writes it. Raise InputError if it cannot be written."""
    dest, (label, ending) = str(params["dest"]).strip(), _ENDINGS[params["content"]]
    default_name = f"{names.namespace}.{names.name}-{label}-{re.sub('[-:]', '', created_at)}{ending}"
    if not re.match("s3://", dest, re.IGNORECASE):
        path = parse_file_path("dest", dest, default_name)
        refuse_unwritable_path("dest", path)
        return path, partial(write_private_file, path)
    named = re.fullmatch(r"(.+)/([^/]+\.(?:html|json|gz))", dest)
    folder, name = named.groups() if named else (dest, default_name)
    bucket = open_destination({**params, "dest": folder}, "dest")
    return f"{bucket.url}/{name}", lambda data: bucket.write_file(name, io.BytesIO(data))


def build_archive(top_directory: str, files: t.Mapping[str, str], modified_at: float) -> bytes:
    """Return a .tar.gz archive of the texts in `files`, whose keys are their paths below `top_directory`."""
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w:gz") as archive:
        for path, text in files.items():
            data = text.encode("utf-8", "replace")
            entry = tarfile.TarInfo(f"{top_directory}/{path}")
            entry.size, entry.mtime, entry.mode = len(data), int(modified_at), 0o600
            archive.addfile(entry, io.BytesIO(data))
    return content.getvalue()


def run_module(module: AnsibleModule, call: ModuleCall) -> Result:
    params, now = module.params, time.time()
    requested = parse_requested_options({key: params[key] for key in ("name", "namespace")})
    names, created_at, content = Names(requested["name"], requested["namespace"]), format_utc(now), params["content"]
    for option in ("log_lines", "max_runtime"):
        if (number := params[option]) < 0:
            raise InputError(option, f"{number} is negative. Write 0 or more")
    path, write = choose_path_and_writer(params, names, created_at)
    load_page_files(params["page_files"])
    if content == "report" and not path.endswith(".json"):
        load_templates()  # fails if a library is missing, without which a bundle only lacks its page
    client = Client(read_connection_options(module), retry_seconds=_RETRY_SECONDS, first_retry_seconds=_RETRY_SECONDS)
    lines = params["log_lines"] if content == "bundle" else 0
    origin = {"inventory": params["inventory"], "host": params["inventory_host"]}
    seconds = params["max_runtime"] or float("inf")
    bundle = collect_support_bundle(
        client, names, call, created_at=created_at, time_limit=seconds, log_lines=lines, **origin
    )
    files = bundle.files
    if content == "report":
        name = "report.json" if path.endswith(".json") else "report.html"
        files = {name: files[name]}
    if not module.check_mode:
        top = os.path.basename(path).split(".tar")[0]
        write(build_archive(top, files, now) if content == "bundle" else files[name].encode())
    action = f"{'would write' if module.check_mode else 'wrote'} {path}"
    unreadable = f"; could not be read: {', '.join(bundle.missing)}" if bundle.missing else ""
    return {
        "changed": True,
        "dest": path,
        "headline": bundle.headline,
        "files": sorted(files),
        "missing": bundle.missing,
        "msg": f"{names.name}: {action} ({pluralize(len(files), 'file')}){unreadable}",
        "diff": {"before": "", "after": "".join(f"{name}\n" for name in sorted(files))},
        "server": client.server,
    }


MODULE = Module({**AUTH_ARGS, **ARGUMENTS}, run_module)
