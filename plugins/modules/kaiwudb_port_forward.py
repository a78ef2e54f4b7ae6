#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_port_forward
short_description: Open a port of a KaiwuDB cluster on this machine for some time
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Listens on the machine that runs the task and forwards each connection through the API server to a ready pod of the cluster. No route to the pods, no
    NodePort and no kubectl is needed.
  - The task lasts for O(seconds). Use C(async) and C(poll=0) to run other tasks meanwhile.
options:
  port:
    description:
      - Port of the pod.
      - V(http) has the Admin UI of engine V(bini). The other engines only have C(/health) and C(/_status) there.
      - V(sql) lets everybody who reaches O(address) connect to the database, on an insecure cluster as root.
    type: str
    choices: [http, sql]
    default: http
  address:
    description:
      - IPv4 or IPv6 address to listen on. V(0.0.0.0) opens the port to the network.
    type: str
    default: 127.0.0.1
  local_port:
    description:
      - Port to listen on. V(0) takes a free one. V(8080) also does if another program uses it. The task prints the address as soon as the port is open.
    type: int
    default: 8080
  seconds:
    description:
      - Seconds for which the port stays open.
    type: int
    default: 60
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.run.named
  - kaiwudb.kubernetes.attributes
  - kaiwudb.kubernetes.attributes.actiongroup_kaiwudb
attributes:
  check_mode:
    support: full
    details:
      - Finds the pod, but opens no port.
  diff_mode:
    support: N/A
    details:
      - Nothing is changed.
  idempotent:
    support: N/A
    details:
      - Nothing is changed.
"""

EXAMPLES = r"""
- name: Open the HTTP port for five minutes
  kaiwudb.kubernetes.kaiwudb_port_forward:
    name: orders
    namespace: orders
    seconds: 300
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: http://127.0.0.1:8080 led to orders-0 for 300 s
address:
  description: The address and port that were open.
  returned: success and not in check mode
  type: str
  sample: 127.0.0.1:8080
pod:
  description: The pod that the connections went to.
  returned: success
  type: str
  sample: orders-0
server:
  description: URL of the Kubernetes API server.
  returned: success
  type: str
"""

from ..module_utils._modules.kaiwudb_port_forward import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
