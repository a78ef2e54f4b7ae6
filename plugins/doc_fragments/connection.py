# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Documentation of the connection options; the argument spec is module_utils/_kube/connection_options.py."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  kubeconfig:
    description:
      - Path of a kubeconfig file, or its content as a dictionary. You can give several paths with colons between them, as in E(KUBECONFIG). The first file that
        sets a value then wins.
      - If this and O(host) are unset, the files named by E(KUBECONFIG) or C(~/.kube/config) are used, as by C(kubectl).
      - If it is not set, the environment variable E(K8S_AUTH_KUBECONFIG) is used.
    type: raw
  context:
    description:
      - Name of the context in the kubeconfig. By default its current context.
      - If it is not set, the environment variable E(K8S_AUTH_CONTEXT) is used.
    type: str
  host:
    description:
      - URL of the API server. It replaces the one in the kubeconfig.
      - If it is not set, the environment variable E(K8S_AUTH_HOST) is used.
    type: str
  api_key:
    description:
      - Bearer token.
      - If it is not set, the environment variable E(K8S_AUTH_API_KEY) is used.
    type: str
  ca_cert:
    description:
      - Path of the CA certificate of the API server.
      - If it is not set, the environment variable E(K8S_AUTH_SSL_CA_CERT) is used.
    type: path
    aliases: [ssl_ca_cert]
  client_cert:
    description:
      - Path of a client certificate.
      - If it is not set, the environment variable E(K8S_AUTH_CERT_FILE) is used.
    type: path
    aliases: [cert_file]
  client_key:
    description:
      - Path of the key of O(client_cert).
      - If it is not set, the environment variable E(K8S_AUTH_KEY_FILE) is used.
    type: path
    aliases: [key_file]
  validate_certs:
    description:
      - Whether the API server's certificate must be valid. By default as in the kubeconfig, otherwise yes.
      - If it is not set, the environment variable E(K8S_AUTH_VERIFY_SSL) is used.
    type: bool
    aliases: [verify_ssl]
  proxy:
    description:
      - URL of an HTTP or SOCKS proxy to the API server. Without a scheme it is HTTP. SOCKS needs the Python library PySocks.
      - By default C(proxy-url) in the kubeconfig, then E(HTTPS_PROXY). Servers in E(NO_PROXY) are reached without the proxy of this option or of the
        environment.
      - If it is not set, the environment variable E(K8S_AUTH_PROXY) is used.
    type: str
  in_cluster:
    description:
      - Use the service account of the pod in which Ansible runs. Without this option it is never used, so that a job in AWX cannot change the wrong cluster.
    type: bool
    default: false
  expect_server:
    description:
      - URL of the API server that you expect. If the connection leads to another one, the task fails before any request.
    type: str
requirements:
  - python >= 3.10
  - kubernetes >= 28.1, != 36.0.0
"""
