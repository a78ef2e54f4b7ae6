# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An inventory of the KaiwuDB clusters in Kubernetes."""

from __future__ import annotations

DOCUMENTATION = r"""
name: clusters
short_description: Find the KaiwuDB clusters in your Kubernetes clusters
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Finds the clusters of this collection in all contexts of your kubeconfigs. Each cluster becomes a host, so every playbook can work on it.
  - The name of the inventory file must end in C(kaiwudb.yml) or C(kaiwudb.yaml).
  - Each host has C(kaiwudb_name), C(kaiwudb_namespace), C(kaiwudb_context) and, with O(kubeconfigs), C(kaiwudb_kubeconfig).
  - C(kaiwudb_live) has the state of the cluster as Kubernetes knows it, see the example. M(kaiwudb.kubernetes.kaiwudb_cluster_info) also asks the database.
  - All hosts are in the group C(kaiwudb).
  - If a context does not answer, a warning says so, and the inventory does not have its clusters.
options:
  plugin:
    description: The name of this plugin.
    type: str
    required: true
    choices: [kaiwudb.kubernetes.clusters]
  kubeconfigs:
    description:
      - Paths of kubeconfig files. A relative path begins at the directory of the inventory file.
      - By default the files in E(K8S_AUTH_KUBECONFIG), otherwise in E(KUBECONFIG), otherwise C(~/.kube/config). Playbooks then find the file in the same way.
        Do not set this option in AWX, because there each job has another file.
    type: list
    elements: str
    default: []
  contexts:
    description: Names of contexts, or patterns such as V(prod-*). By default all contexts.
    type: list
    elements: str
    default: []
  namespaces:
    description:
      - Namespaces to search. By default all. If the account may not read all of them, the namespace of its context.
    type: list
    elements: str
    default: []
  group_by:
    description:
      - Properties that become groups, such as C(context_eu_1), C(health_ready), C(version_3_2_1), C(namespace_orders), and C(label_team_sales) from labels of
        the cluster or its pods.
    type: list
    elements: str
    choices: [context, health, version, namespace, labels]
    default: [context, health, version, labels]
  full_names:
    description:
      - V(true) always names hosts C(NAME.NAMESPACE.CONTEXT).
      - V(false) uses the cluster's name, and adds namespace or context only if two clusters have the same name. So the name of a host can change when you
        create another cluster, or when a context does not answer.
    type: bool
    default: false
  timeout:
    description: Seconds to wait for the answer of each context. All are asked at the same time.
    type: float
    default: 5
extends_documentation_fragment:
  - constructed
  - inventory_cache
requirements:
  - python >= 3.10
  - kubernetes >= 28.1, != 36.0.0
"""

EXAMPLES = r"""
# clusters.kaiwudb.yml: all clusters that your kubeconfig can reach
#   ansible-inventory -i clusters.kaiwudb.yml --graph
#   ansible-playbook -i clusters.kaiwudb.yml kaiwudb.kubernetes.status --limit health_degraded
plugin: kaiwudb.kubernetes.clusters

---
# Two kubeconfigs, only production, with your own groups. kaiwudb_live has these values:
#   health: ready, degraded, down, stopped (by playbook stop) or new (not initialised), according to the number of ready pods
#   replicas, ready: number of pods that should exist, and of ready ones
#   image, version: such as 3.2.1; version is null if the tag does not show it
#   operation: the operation that is running, with name, who, since and step, or null
#   paused: who paused the cluster and when, or null
#   stopped: who stopped the cluster and when, or null
#   storage_size: of each pod, such as 500Gi
#   security: such as insecure or generated
#   certificate_days: days until the first certificate expires, or null if unknown
#   labels: of the cluster and its pods
plugin: kaiwudb.kubernetes.clusters
kubeconfigs: [~/.kube/eu.yaml, ~/.kube/us.yaml]
contexts: [prod-*]
timeout: 3
groups:
  busy: kaiwudb_live.operation is not none
  certificates_end: (kaiwudb_live.certificate_days or 999) < 30
keyed_groups:
  - {key: kaiwudb_live.security, prefix: security}
cache: true
cache_plugin: ansible.builtin.jsonfile
cache_connection: ~/.cache/kaiwudb-inventory
cache_timeout: 60
"""

import os
import typing as t
from hashlib import sha256

from ansible.errors import AnsibleParserError
from ansible.inventory.data import InventoryData
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.inventory import BaseInventoryPlugin, Cacheable, Constructable

from ..module_utils._cluster.state import cluster_list
from ..module_utils._common.errors import TaskError
from ..module_utils._kube.client import Client
from ..module_utils._kube.errors import KubeError
from ..plugin_utils import contexts, screen
from ..plugin_utils.contexts import Cluster, KubeContext

GROUP = "kaiwudb"


class InventoryModule(BaseInventoryPlugin, Constructable, Cacheable):  # type: ignore[misc]  # Ansible ships no types
    NAME = "kaiwudb.kubernetes.clusters"
    # Texts from Kubernetes contain no templates, because cluster_list removes braces. Without this, ansible-core 2.19
    # and later would mark each text as unsafe, also in the output for AWX.
    trusted_by_default = True

    def verify_file(self, path: str) -> bool:
        return bool(super().verify_file(path)) and path.endswith(("kaiwudb.yml", "kaiwudb.yaml"))

    @screen.show_log("inventory")
    def parse(self, inventory: InventoryData, loader: DataLoader, path: str, cache: bool = True) -> None:
        super().parse(inventory, loader, path, cache)
        self._refuse_unknown_options(self._read_config_data(path))
        directory = os.path.dirname(os.path.abspath(path))
        files = [os.path.join(directory, os.path.expanduser(file)) for file in self.get_option("kubeconfigs")]
        try:
            kube_contexts = contexts.select_contexts(files, self.get_option("contexts"))
        except (KubeError, TaskError) as error:
            raise AnsibleParserError(f"{path}: {error}") from error
        self._add_hosts(self._find_clusters(kube_contexts, path, cache))

    def _refuse_unknown_options(self, config: t.Mapping[str, t.Any]) -> None:
        """Raise AnsibleParserError for an unknown option, which Ansible itself would ignore."""
        options = sorted(self.get_options())
        for name in config:
            if name not in options:
                raise AnsibleParserError(f"{name}: there is no such option; the options are {', '.join(options)}")

    def _find_clusters(
        self, kube_contexts: list[KubeContext], path: str, cache: bool
    ) -> list[tuple[KubeContext, Cluster]]:
        """Return the clusters of all contexts that answer or are in the cache.

        A cluster that two contexts can reach is returned once.
        """
        caching = self.get_option("cache")
        keys = {context: self._build_cache_key(path, context) for context in kube_contexts} if caching else {}
        answers = {context: self._cache[key] for context, key in keys.items() if cache and key in self._cache}
        not_cached = [context for context in kube_contexts if context not in answers]
        new_answers = contexts.query_contexts_in_parallel(not_cached, self._query_clusters, self.get_option("timeout"))
        for context, answer in new_answers.items():
            if isinstance(answer, Exception):
                self.display.warning(
                    f"{context} cannot be read, so its KaiwuDB clusters are missing from the inventory: {answer}"
                )
                continue
            answers[context] = answer
            if caching:
                self._cache[keys[context]] = answer
        clusters: dict[str, tuple[KubeContext, Cluster]] = {}
        for context in kube_contexts:
            for cluster in answers.get(context, ()):
                clusters.setdefault(cluster["uid"], (context, cluster))
        return list(clusters.values())

    def _build_cache_key(self, path: str, context: KubeContext) -> str:
        """Return the key under which the clusters of one context are cached.

        Ansible's own key is too short to be unique for a thousand contexts.
        """
        parts = [context.content.source if context.content else "", context.name, *self.get_option("namespaces")]
        return f"{self.get_cache_key(path)}_{sha256(repr(parts).encode()).hexdigest()[:16]}"

    def _query_clusters(self, context: KubeContext) -> list[Cluster]:
        seconds = self.get_option("timeout") + 1  # ends the request soon after nobody waits for it any more
        connection = {"kubeconfig": context.content, "context": context.name}
        client = Client(connection, first_retry_seconds=0, answer_seconds=seconds)
        try:
            return cluster_list.list_clusters(client, self.get_option("namespaces"), context.namespace)
        finally:
            client.close()

    def _add_hosts(self, clusters: list[tuple[KubeContext, Cluster]]) -> None:
        self.inventory.add_group(GROUP)
        strict = self.get_option("strict")
        hosts = contexts.choose_unique_host_names(clusters, self.get_option("full_names"))
        for host, (context, cluster) in zip(hosts, clusters, strict=True):
            variables = {
                "kaiwudb_name": cluster["name"],
                "kaiwudb_namespace": cluster["namespace"],
                "kaiwudb_context": context.name,
                **({"kaiwudb_kubeconfig": context.kubeconfig} if context.kubeconfig else {}),
                "kaiwudb_live": cluster["live"],
            }
            self._populate_host_vars([host], variables, GROUP)
            for group in self._list_group_names(variables):
                self.inventory.add_host(host, self.inventory.add_group(self._sanitize_group_name(group)))
            self._set_composite_vars(self.get_option("compose"), variables, host, strict)
            self._add_host_to_composed_groups(self.get_option("groups"), variables, host, strict)
            self._add_host_to_keyed_groups(self.get_option("keyed_groups"), variables, host, strict)

    def _list_group_names(self, variables: t.Mapping[str, t.Any]) -> list[str]:
        """Return the groups of a host that the option `group_by` asks for."""
        live, group_by = variables["kaiwudb_live"], self.get_option("group_by")
        values = {
            "context": variables["kaiwudb_context"],
            "namespace": variables["kaiwudb_namespace"],
            "health": live["health"],
            "version": live["version"],
        }
        labels = [f"label_{key}_{value}" for key, value in live["labels"].items()] if "labels" in group_by else []
        return [f"{name}_{value}" for name, value in values.items() if name in group_by and value] + labels
