# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Selects contexts from kubeconfigs, queries them at the same time, and makes host names for their clusters."""

from __future__ import annotations

import os
import re
import threading
import time
import typing as t
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from itertools import combinations

from ..module_utils._common.errors import InputError
from ..module_utils._kube.kubeconfig import Kubeconfig, read_kubeconfig

T = t.TypeVar("T")
Cluster = dict[str, t.Any]


@dataclass(frozen=True)
class KubeContext:
    """A context of a kubeconfig."""

    kubeconfig: str  # path as the user typed it; empty for the default kubeconfig
    name: str
    namespace: str = ""  # the context's default namespace, if it has one
    content: Kubeconfig | None = field(default=None, repr=False, compare=False)  # of the kubeconfig

    def __str__(self) -> str:
        return f"context {self.name}" + (f" of {self.kubeconfig}" if self.kubeconfig else "")


def select_contexts(kubeconfigs: t.Sequence[str], patterns: t.Sequence[str]) -> list[KubeContext]:
    """Return the contexts whose names match one of the patterns, in the order of the kubeconfigs.

    Without patterns, return all. Raise InputError if a file does not exist or a pattern matches nothing, and KubeError
    if a file cannot be read.
    """
    for path in kubeconfigs:
        if not os.path.isfile(path):
            raise InputError("kubeconfigs", f"there is no file {path}; correct the path")
    default = os.environ.get("K8S_AUTH_KUBECONFIG")
    files = {path: read_kubeconfig(path or default) for path in kubeconfigs or [""]}
    contexts = [
        KubeContext(path, name, str(entry.get("namespace") or ""), kubeconfig)
        for path, kubeconfig in files.items()
        for name, entry in kubeconfig.contexts.items()
    ]
    for pattern in patterns:
        if not any(fnmatchcase(context.name, pattern) for context in contexts):
            names = ", ".join(dict.fromkeys(context.name for context in contexts))
            raise InputError("contexts", f"no context is called {pattern}; the existing ones are: {names or 'none'}")
    chosen = patterns or ["*"]
    return [context for context in contexts if any(fnmatchcase(context.name, pattern) for pattern in chosen)]


def query_contexts_in_parallel(
    contexts: t.Sequence[KubeContext], query: t.Callable[[KubeContext], T], timeout_seconds: float
) -> dict[KubeContext, T | Exception]:
    """Call `query` for each context in its own thread. Return by context the answer, or the exception or timeout."""
    answers: dict[KubeContext, T | Exception] = {}
    starts: dict[KubeContext, float] = {}

    def query_and_store_answer(context: KubeContext) -> None:
        starts[context] = time.monotonic()
        try:
            answers[context] = query(context)
        except Exception as error:
            answers[context] = error

    # Not a thread pool: at exit, Python would wait for its threads, and one may hang in a program that fetches
    # credentials.
    threads = {
        context: threading.Thread(target=query_and_store_answer, args=(context,), name=context.name, daemon=True)
        for context in contexts
    }
    for thread in threads.values():
        thread.start()
    for context, thread in threads.items():
        thread.join(max(0.0, starts.get(context, time.monotonic()) + timeout_seconds - time.monotonic()))
    timeout = TimeoutError(f"no answer within {timeout_seconds:g} s")
    return {context: answers.get(context, timeout) for context in contexts}


def choose_unique_host_names(clusters: t.Sequence[tuple[KubeContext, Cluster]], always_full: bool = False) -> list[str]:
    """Return a unique host name for each cluster.

    A host is named like its cluster. Clusters with the same name get as few suffixes as needed to differ: namespace,
    context, and the file name of the kubeconfig.

    Args:
        always_full: always add namespace and context, so that new clusters do not change the names of others.
    """
    parts = [
        (cluster["namespace"], context.name, os.path.basename(context.kubeconfig)) for context, cluster in clusters
    ]
    names = [cluster["name"] for _context, cluster in clusters]
    unique_names = [""] * len(names)
    subsets = [subset for count in range(4) for subset in combinations(range(3), count)]  # of the three parts
    for name in set(names):
        namesakes = [number for number, other in enumerate(names) if other == name]
        for subset in [(0, 1), (0, 1, 2)] if always_full else subsets:
            longer = {
                number: ".".join([name, *(_sanitize_host_name_part(parts[number][part]) for part in subset)])
                for number in namesakes
            }
            if len(set(longer.values())) == len(namesakes):
                break
        else:  # all three parts are the same, so add the cluster's id
            longer = {number: f"{longer[number]}.{clusters[number][1]['uid'][:8]}" for number in namesakes}
        for number, text in longer.items():
            unique_names[number] = text
    return unique_names


def _sanitize_host_name_part(text: str) -> str:
    """Replace characters that have a meaning in Ansible's patterns of hosts, such as colons, commas and brackets."""
    return re.sub(r"[^\w.@-]+", "_", text)
