# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads kubeconfig files and merges them like kubectl: the first file that sets a value wins.

The rules are in https://kubernetes.io/docs/concepts/configuration/organize-cluster-access-kubeconfig/ and in
k8s.io/client-go/tools/clientcmd. The Python library kubernetes differs: it takes the last current-context, and ignores
proxy-url and impersonation.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from .._common.text_files import decode_text
from .._common.wording import user_option_name
from . import errors
from .errors import KubeError
from .libraries import import_library

KubeconfigEntry = Mapping[str, Any]
GIVEN_KUBECONFIG = "the given kubeconfig"
# Fields with a path, which is relative to the kubeconfig file.
_PATH_FIELDS = ("certificate-authority", "client-certificate", "client-key", "tokenFile")


@dataclass(frozen=True)
class Kubeconfig:
    """The merged content of kubeconfig files.

    An instance can also be used as the option `kubeconfig` of many connections. That saves time, because parsing the
    YAML takes longer than connecting.
    """

    # The files' names, or GIVEN_KUBECONFIG, for messages.
    source: str
    # Name of the current context; "" for none.
    current: str
    # Name -> cluster, user and namespace of the context.
    contexts: Mapping[str, KubeconfigEntry]
    # Name -> server and TLS settings.
    clusters: Mapping[str, KubeconfigEntry] = field(repr=False)
    # Name -> credentials.
    users: Mapping[str, KubeconfigEntry] = field(repr=False)

    def resolve_context(self, context: str | None) -> tuple[str, KubeconfigEntry, KubeconfigEntry]:
        """Return the name, cluster and user of a context, by default the current one.

        Cluster and user are empty if the kubeconfig does not define them. Raise KubeError if the context does not exist.
        """
        name = context or self.current
        if name not in self.contexts:
            problem = f"there is no context {name!r} in {self.source}"
            if not name:
                problem = f"{self.source} has no current-context, so give a context"
            raise build_config_error(f"{problem}; it has {', '.join(self.contexts) or 'none'}")
        entry = self.contexts[name]
        cluster, user = (str(entry.get(key) or "") for key in ("cluster", "user"))
        return name, self.clusters.get(cluster, {}), self.users.get(user, {})


def build_config_error(message: str, reason: str = errors.CONFIG) -> KubeError:
    """Return the KubeError for wrong connection options or a wrong kubeconfig."""
    return KubeError(0, reason, message)


@contextlib.contextmanager
def report_as_invalid_kubeconfig(source: str) -> Iterator[None]:
    """Convert a TypeError or the like in the block into a KubeError. Drop its message, which may quote a secret."""
    try:
        yield
    except (TypeError, ValueError, AttributeError, LookupError) as error:
        raise build_config_error(f"{source} is not a valid kubeconfig ({type(error).__name__})") from None


def is_content_instead_of_path(text: str) -> bool:
    return "\n" in text or "{" in text


def _expand_path(path: str) -> str:
    return os.path.expanduser(os.path.expandvars(path))


def require_existing_file(option: str, path: str) -> str:
    """Return the expanded path of an option's file. Raise KubeError if the file does not exist."""
    if is_content_instead_of_path(path):  # do not show it: it may be a private key
        raise build_config_error(f"{option}: must be a path, but this is the content of such a file")
    path = _expand_path(path)
    if not os.path.exists(path):
        raise build_config_error(f"{option}: there is no file {path}")
    return path


def read_kubeconfig(kubeconfig: Any = None) -> Kubeconfig:
    """Read the kubeconfig of the option `kubeconfig`, which is a path, several paths with colons, or a dictionary.

    The default is KUBECONFIG, or else `~/.kube/config`. Raise KubeError with reason ConfigInvalid if it is not valid.
    """
    if isinstance(kubeconfig, Kubeconfig):
        return kubeconfig
    if isinstance(kubeconfig, Mapping):
        return _merge_kubeconfigs([_parse_kubeconfig(kubeconfig, GIVEN_KUBECONFIG, "")], GIVEN_KUBECONFIG)
    files = _find_given_kubeconfig_files(kubeconfig) if kubeconfig else _find_default_kubeconfig_files()
    return _merge_kubeconfigs([_read_kubeconfig_file(path) for path in files], os.pathsep.join(files))


def _find_given_kubeconfig_files(kubeconfig: Any) -> list[str]:
    """Return the files that the option `kubeconfig` names. If it names several, ignore those that do not exist."""
    if not isinstance(kubeconfig, str):
        raise build_config_error(f"{user_option_name('kubeconfig')}: must be a path or a dictionary")
    paths = [_expand_path(path) for path in _split_path_list(kubeconfig)]
    existing_paths = [path for path in paths if os.path.exists(path)]
    if is_content_instead_of_path(kubeconfig) or os.path.exists(_expand_path(kubeconfig)) or not existing_paths:
        return [require_existing_file("kubeconfig", kubeconfig)]
    return existing_paths


def _find_default_kubeconfig_files() -> list[str]:
    """Return the files that kubectl would read. If there are none, also expand `~` in KUBECONFIG, unlike kubectl."""
    default = os.environ.get("KUBECONFIG") or _expand_path("~/.kube/config")
    paths = _split_path_list(default)
    existing_paths = [path for path in paths if os.path.exists(path)]
    existing_paths = existing_paths or [path for path in map(_expand_path, paths) if os.path.exists(path)]
    if not existing_paths:
        raise build_config_error(
            f"no kubeconfig: neither kubeconfig nor host is given, and {default} does not exist. "
            f"Give kubeconfig (or K8S_AUTH_KUBECONFIG), or {user_option_name('in_cluster')}: true inside a pod"
        )
    return existing_paths


def _split_path_list(paths: str) -> list[str]:
    return list(dict.fromkeys(path for path in paths.split(os.pathsep) if path))


def _read_kubeconfig_file(path: str) -> dict[str, Any]:
    yaml, option = import_library("yaml"), user_option_name("kubeconfig")
    try:
        with open(path, "rb") as file:
            text = decode_text(file.read())
    except OSError as error:
        raise build_config_error(f"{option}: {path} cannot be read: {error.strerror or error}") from None
    except ValueError as error:
        raise build_config_error(f"{option}: {path} {error}") from None
    try:
        # The C loader is ten times as fast, but not every PyYAML has it.
        content = yaml.load(text, Loader=getattr(yaml, "CSafeLoader", yaml.SafeLoader))
    except (yaml.YAMLError, ValueError) as error:
        # Do not show its message, which may quote a token from the file.
        mark = getattr(error, "problem_mark", None)
        where = f", line {mark.line + 1}" if mark else ""
        raise build_config_error(f"{path} is not a valid kubeconfig ({type(error).__name__}{where})") from None
    return _parse_kubeconfig({} if content is None else content, path, os.path.dirname(os.path.abspath(path)))


def _parse_kubeconfig(content: Any, source: str, directory: str) -> dict[str, Any]:
    """Return current-context, and the entries of contexts, clusters and users by name.

    Paths in the kubeconfig are relative to `directory`.
    """
    if not isinstance(content, Mapping):
        raise build_config_error(f"{source} is not a valid kubeconfig: it is not a dictionary")
    sections: dict[str, Any] = {"current-context": str(content.get("current-context") or "")}
    with report_as_invalid_kubeconfig(source):
        for section, field_name in (("contexts", "context"), ("clusters", "cluster"), ("users", "user")):
            entries = sections[section] = {}
            for item in content.get(section) or ():
                entry = item.get(field_name) or {} if isinstance(item, Mapping) and "name" in item else None
                if not isinstance(entry, Mapping):
                    why = f"an entry of {section} has no name or no {field_name}"
                    raise build_config_error(f"{source} is not a valid kubeconfig: {why}")
                name = str(item["name"])
                if name in entries:
                    raise build_config_error(f"{source} is not a valid kubeconfig: {section} has {name} twice")
                entries[name] = _make_paths_absolute(entry, directory)
    return sections


def _make_paths_absolute(entry: KubeconfigEntry, directory: str) -> KubeconfigEntry:
    """Return the entry with its paths joined to `directory`. A command without a slash stays, to be found in PATH."""
    resolved = {
        key: os.path.join(directory, str(value)) if key in _PATH_FIELDS and value else value
        for key, value in entry.items()
    }
    plugin = resolved.get("exec")
    if isinstance(plugin, Mapping) and "/" in str(plugin.get("command") or ""):
        resolved["exec"] = {**plugin, "command": os.path.join(directory, str(plugin["command"]))}
    return resolved


def _merge_kubeconfigs(documents: Sequence[Mapping[str, Any]], source: str) -> Kubeconfig:
    """Merge kubeconfig files. If several define the same name, take the whole entry from the first of them."""
    current = next((document["current-context"] for document in documents if document["current-context"]), "")
    sections: dict[str, dict[str, KubeconfigEntry]] = {"contexts": {}, "clusters": {}, "users": {}}
    for document in documents:
        for section, entries in sections.items():
            for name, entry in document[section].items():
                entries.setdefault(name, entry)
    return Kubeconfig(source, current, **sections)
