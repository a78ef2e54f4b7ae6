# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Creates archives with the program for scheduled backups and its Python libraries. PRIVATE to the collection.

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
from hashlib import sha256
from importlib.util import find_spec
from pathlib import Path

from .._common.errors import Refusal
from .._common.wording import OPTION_VARIABLES

PACKAGE = "kaiwudb_backup"
VARIABLES_FILE = "variables.json"  # file in the archive with the result of C(_read_variable_names_of_options)
_EXCLUDED_PACKAGE = "_modules"  # the only package that imports Ansible, and is left out
# Libraries by archive. There are two archives, because a ConfigMap can hold only 1 MiB.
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
    for name, path in _list_module_utils_to_pack():
        digest.update(name.encode() + path.read_bytes())
    return digest.hexdigest()[:16]


def build_archive(archive_name: str) -> bytes:
    """Return a tar.xz archive for the backup pods. Raise Refusal if a library is not installed on this machine.

    The archive C(program) has the code and the libraries that every backup needs, C(s3) the libraries for buckets.
    """
    files = _list_module_utils_to_pack() if archive_name == "program" else []
    for library in _LIBRARIES[archive_name]:
        files += _list_library_files(library)
    contents = {target: path.read_bytes() for target, path in files}
    if archive_name == "program":
        contents[f"{PACKAGE}/{VARIABLES_FILE}"] = json.dumps(_read_variable_names_of_options()).encode()
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w:xz") as packed:
        for target, data in contents.items():
            entry = tarfile.TarInfo(target)
            entry.size, entry.mode = len(data), 0o644
            packed.addfile(entry, io.BytesIO(data))
    return content.getvalue()


def _read_variable_names_of_options() -> dict[str, str]:
    """Return the name of the Ansible variable for each option, such as C(kaiwudb_backup_keep) for C(keep).

    Messages of the backup pods use these names. The result is empty if the task sets the options directly.
    """
    variables = dict(json.loads(os.environ.get(OPTION_VARIABLES, "{}")))
    return variables | {
        name.removeprefix("backup_"): variables[name] for name in variables if name.startswith("backup_")
    }


def _list_module_utils_to_pack() -> list[tuple[str, Path]]:
    """Return the Python files of module_utils that the backup pods get, each with its name in the archive."""
    root = Path(__file__).resolve().parents[1]
    files = ((path.relative_to(root), path) for path in sorted(root.rglob("*.py")))
    return [(f"{PACKAGE}/{name.as_posix()}", path) for name, path in files if name.parts[0] != _EXCLUDED_PACKAGE]


def _list_library_files(library: str) -> list[tuple[str, Path]]:
    """Return the files of a Python library, each with its name in the archive. Raise Refusal if a needed one is missing."""
    spec = find_spec(library)
    if spec is None and library in _OPTIONAL_LIBRARIES:
        return []
    if spec is None or spec.origin is None:
        package = "boto3" if library in _LIBRARIES["s3"] else "psycopg[binary]"
        raise Refusal(
            f"scheduled backups need the Python library {library}, which is missing on the machine that runs Ansible",
            "library_missing",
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
