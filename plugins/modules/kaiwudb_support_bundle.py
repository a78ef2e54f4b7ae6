#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)
"""Everything about one KaiwuDB cluster in one file, for somebody who cannot look at it."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_support_bundle
short_description: Collect all information about a KaiwuDB cluster in one file, without secrets
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Writes an archive with a report, the cluster's Kubernetes objects and events, its Kubernetes nodes, the logs of its pods, the database's own state, and the
    last operations.
  - It works in any state of the cluster. The report lists what could not be read, and why. The module fails only if the API server does not answer at all.
  - The archive contains no secrets. It has only the names and keys of Secrets. Their values, and everything that looks like a password, token or private key,
    are masked in all files. Names of hosts, databases, tables and users are not masked.
  - The module changes nothing in the cluster.
options:
  dest:
    description:
      - Path on the machine that runs the module. In a directory the file's name has the cluster and the time. For several clusters give a directory.
      - Only its owner can read the file.
      - In AWX or a pipeline, whose files are deleted after the job, use V(s3://BUCKET/FOLDER).
    type: path
    required: true
  content:
    description:
      - V(bundle) writes the archive. V(report) writes only the report, as one HTML file, or as JSON if O(dest) ends in C(.json).
    type: str
    choices: [bundle, report]
    default: bundle
  log_lines:
    description:
      - Number of last lines of each log. V(0) means no logs.
    type: int
    default: 2000
  max_runtime:
    description:
      - Seconds after which the module stops collecting and writes what it has. V(0) means no limit.
    type: int
    default: 300
  page_files:
    description:
      - Only for the action plugin, not for use in a task. It sends the page's templates to a module that does not run in Ansible's process.
      - The Python of such a module needs the library C(jinja2) for the page.
    type: dict
    version_added: 1.3.0
  inventory:
    description:
      - Inventory (C(-i)) in the commands that the report shows. By default the one of this run.
    type: str
    version_added: 1.1.0
    default: ""
  inventory_host:
    description:
      - Name of the cluster's host in that inventory. By default the host of the task.
    type: str
    version_added: 1.1.0
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.run.named
  - kaiwudb.kubernetes.backups.store
  - kaiwudb.kubernetes.attributes
  - kaiwudb.kubernetes.attributes.actiongroup_kaiwudb
attributes:
  check_mode:
    support: full
    details:
      - Reads everything, but writes no file.
  diff_mode:
    support: full
    details:
      - Shows the names of the files in the archive.
  idempotent:
    support: none
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_cluster_info
"""

EXAMPLES = r"""
- name: Write a support bundle
  kaiwudb.kubernetes.kaiwudb_support_bundle:
    name: orders
    namespace: orders
    dest: /tmp/

- name: Write a report as a web page
  kaiwudb.kubernetes.kaiwudb_support_bundle:
    name: orders
    namespace: orders
    content: report
    dest: orders.html
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
dest:
  description: Path or address of the file.
  returned: success
  type: str
headline:
  description: The cluster's state in a sentence.
  returned: success
  type: str
  sample: All 3 nodes live, all data fully replicated
files:
  description: Names of the files in the archive. In check mode, of those that a run would write.
  returned: success
  type: list
  elements: str
missing:
  description: What could not be read, each with the reason.
  returned: success
  type: dict
  sample:
    log of orders-2/kaiwudb: there is none
server:
  description: URL of the Kubernetes API server.
  returned: success
  type: str
reason:
  description: Code of the failure, such as V(invalid_option).
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_support_bundle import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
