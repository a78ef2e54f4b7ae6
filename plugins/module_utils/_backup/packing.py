# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Creates archives with the program for scheduled backups and its Python libraries.

The backup pods unpack them in any image that has Python. So nobody has to build an image, and pods download nothing
when a backup is due. The archives contain only Python code from the machine that runs Ansible, so they work on every
processor architecture. Libraries in the image take precedence, for example the faster psycopg[binary].
"""

from __future__ import annotations

import io
import json
import os
import re
import tarfile
import typing as t
from hashlib import sha256
from importlib.util import find_spec, resolve_name
from pathlib import Path

from .._common.errors import Reason, Refusal
from .._common.wording import OPTION_VARIABLES

PACKAGE = "kaiwudb_backup"
_MAX_PIECE_BYTES = 1_000_000  # a ConfigMap holds 1 MiB
_RELATIVE_IMPORT = re.compile(r"^from (\.[\w.]*) import (\([^)]*\)|[^#\n]*)", re.MULTILINE)
_LIBRARIES = {
    "program": ("psycopg", "typing_extensions", "yaml"),
    "s3": ("boto3", "botocore", "s3transfer", "jmespath", "dateutil", "six", "urllib3"),
}
# Only some versions of the other libraries need these, and then pip has installed them.
_OPTIONAL_LIBRARIES = ("six", "typing_extensions")
# Of boto3's 400 services only S3 and STS are needed. With STS a pod can use an AWS role.
_EXCLUDED_FILES = re.compile(
    r"botocore/data/(?!s3/|sts/)[^/]+/|/examples-1\.json|boto3/(data/(?!s3/)|examples/)|dateutil/zoneinfo/"
)
_INCLUDED_SUFFIXES = (".py", ".json", ".json.gz", ".pem")


def hash_collection_code() -> str:
    """Return a hash of the collection's code in the archive.

    It does not include the libraries. Otherwise two machines with different libraries would replace each other's
    archives again and again.
    """
    digest = sha256()
    for name, code in sorted(_read_program_files().items()):
        digest.update(name.encode() + code)
    return digest.hexdigest()[:16]


def build_archive(archive_name: str, max_pieces: int = 1) -> list[bytes]:
    """Return an archive as tar.xz files that each fit into a ConfigMap. Raise Refusal if a library is not installed.

    The archive `program` has the code and the libraries that every backup needs, `s3` the libraries for buckets.
    """
    contents = {
        target: path.read_bytes()
        for library in _LIBRARIES[archive_name]
        for target, path in _list_library_files(library)
    }
    if archive_name == "program":
        from . import scheduled  # a settled run only needs the hash

        contents |= _read_program_files()
        contents[f"{PACKAGE}/{scheduled.VARIABLES_FILE}"] = json.dumps(_read_variable_names_of_options()).encode()
    largest_first = sorted(contents.items(), key=lambda file: -len(file[1]))
    for count in range(1, max_pieces + 1):
        pieces = [_compress(sorted(largest_first[start::count])) for start in range(count)]
        if max(map(len, pieces)) <= _MAX_PIECE_BYTES:
            return pieces
    problem = f"the libraries {', '.join(_LIBRARIES[archive_name])} do not fit into {max_pieces} ConfigMaps"
    raise Refusal(problem, Reason.LIBRARY_MISSING, "Install older releases of them.", resumable=False)


def _compress(files: list[tuple[str, bytes]]) -> bytes:
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w:xz") as packed:
        for target, data in files:
            entry = tarfile.TarInfo(target)
            entry.size = len(data)
            packed.addfile(entry, io.BytesIO(data))
    return content.getvalue()


def _read_variable_names_of_options() -> dict[str, str]:
    """Return the name of the Ansible variable for each option, such as `kaiwudb_backup_keep` for `keep`.

    Messages of the backup pods use these names. The result is empty if the task sets the options directly.
    """
    variables = dict(json.loads(os.environ.get(OPTION_VARIABLES, "{}")))
    return variables | {
        name.removeprefix("backup_"): variables[name] for name in variables if name.startswith("backup_")
    }


def _read_program_files() -> dict[str, bytes]:
    """Return scheduled.py and the files that it imports, directly or not, by their names in the archive.

    They are not imported. Their loaders read them, because a module in a process of its own runs from a zip file.
    """
    root = __name__.removesuffix("._backup.packing")
    files = {}
    pending = [(f"{root}._backup.scheduled", "")]
    while pending:
        name, imported = pending.pop()
        target = f"{PACKAGE}{name.removeprefix(root).replace('.', '/')}.py"
        if target in files:
            continue
        spec: t.Any = find_spec(name)
        if spec.submodule_search_locations is not None:  # a package, of which only files are imported
            pending += [(f"{name}.{word}", "") for word in re.findall(r"(\w+)(?: as \w+)?", imported)]
            continue
        files[target] = spec.loader.get_data(spec.origin)
        for origin, names in _RELATIVE_IMPORT.findall(files[target].decode()):
            pending.append((resolve_name(origin, spec.parent), names))
    return files


def _list_library_files(library: str) -> list[tuple[str, Path]]:
    """Return the files of a Python library, each with its name in the archive. Raise Refusal if a needed one is missing."""
    spec = find_spec(library)
    if spec is None and library in _OPTIONAL_LIBRARIES:
        return []
    if spec is None or spec.origin is None:
        package = "boto3" if library in _LIBRARIES["s3"] else "psycopg[binary]"
        raise Refusal(
            f"scheduled backups need the Python library {library}, which is missing on the machine that runs Ansible",
            Reason.LIBRARY_MISSING,
            f"Run pip install '{package}'.",
            resumable=False,
        )
    origin = Path(spec.origin)
    if origin.name != "__init__.py":
        return [(origin.name, origin)]
    files = [(path.relative_to(origin.parents[1]).as_posix(), path) for path in sorted(origin.parent.rglob("*"))]
    return [
        (target, path)
        for target, path in files
        if target.endswith(_INCLUDED_SUFFIXES) and not _EXCLUDED_FILES.search(target)
    ]
