#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_live_page
short_description: Show the present state of KaiwuDB clusters on a web page
version_added: 1.1.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Serves a page that updates itself, on the machine that runs the task. Only people who know its address can open it. Without a terminal the module writes
    the page to a file instead.
  - The page reads everything through the Kubernetes API. It installs nothing, and nothing can be changed from it.
  - Clusters whose database has its own Admin UI are not on the page. RV(others) lists them.
options:
  clusters:
    description:
      - Clusters to show.
    type: list
    elements: dict
    required: true
    suboptions:
      inventory_host:
        description:
          - Name of the cluster on the page. By default O(clusters[].name).
        type: str
      name:
        description:
          - Name of the cluster.
        type: str
        required: true
      namespace:
        description:
          - Namespace that holds the cluster.
        type: str
        required: true
      page:
        description:
          - V(false) leaves the cluster out. RV(others) then lists it.
        type: bool
        default: true
      max_silence:
        description:
          - For how long tables of time series may receive nothing. See O(kaiwudb.kubernetes.kaiwudb_cluster_info#module:max_silence).
        type: raw
        version_added: 1.2.0
      connection:
        description:
          - Connection options for this cluster, such as C(context). All others are those of the module.
        type: dict
        default: {}
  serve:
    description:
      - V(true) serves the page, V(false) writes it to a file.
      - By default it is served if Ansible prints to a terminal or O(seconds) is given.
    type: bool
  port:
    description:
      - Port on C(127.0.0.1). By default V(8080), or a free port if another program uses that.
    type: int
  seconds:
    description:
      - Seconds for which the page is served. By default until you stop the task.
    type: int
  dest:
    description:
      - Path of the file, if the page is not served. In a directory its name has the time. Only its owner can read the file.
    type: path
    default: .
  page_files:
    description:
      - Only for the action plugin, not for use in a task. It sends the page's templates to a module that does not run in Ansible's process.
      - The Python of such a module needs the library C(jinja2) for the page.
    type: dict
    version_added: 1.3.0
  inventory:
    description:
      - Inventory (C(-i)) in the commands that the page shows. By default the one of this run.
    type: str
    default: ""
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.attributes
attributes:
  check_mode:
    support: full
    details:
      - Only finds the clusters whose database has its own Admin UI. It serves and writes nothing.
  diff_mode:
    support: none
  idempotent:
    support: none
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_support_bundle
  - module: kaiwudb.kubernetes.kaiwudb_port_forward
"""

EXAMPLES = r"""
- name: Serve a page of two clusters for an hour
  kaiwudb.kubernetes.kaiwudb_live_page:
    clusters:
      - {name: orders, namespace: orders, connection: {context: eu-1}}
      - {name: billing, namespace: billing, connection: {context: eu-2}}
    seconds: 3600
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: the page of 3 clusters was open for 60 min
others:
  description: Hosts that are not on the page, because their database has its own Admin UI or O(clusters[].page) is false.
  returned: success
  type: list
  elements: str
served:
  description: Whether the page was served instead of written to a file, or in check mode would be.
  returned: when a cluster is on the page
  type: bool
  version_added: 1.4.0
dest:
  description: Path of the file.
  returned: when a file was written
  type: str
"""

from ..module_utils._modules.kaiwudb_live_page import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
