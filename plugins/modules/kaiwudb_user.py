#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_user
short_description: Create, change or drop a user or role of a KaiwuDB cluster in Kubernetes
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Creates, changes or drops one user or role.
  - Options that are not given leave an existing user as it is.
options:
  user:
    description:
      - Name of the user or role. The database keeps it in lower case.
      - V(root) is refused. It logs in with a certificate, and a password would also allow logins without TLS.
    type: str
    required: true
  state:
    description:
      - V(present) creates or changes the user. V(absent) first revokes all its privileges, then drops it.
    type: str
    choices: [present, absent]
    default: present
  role:
    description:
      - V(true) creates a role. Users can be members of it, but nobody can log in as it. This has no effect on an existing user or role.
    type: bool
    default: false
  password:
    description:
      - Password of the user, at most 72 bytes. The module compares it with the stored hash, and does not log in for this.
      - An insecure cluster has no passwords and refuses this option.
    type: str
  role_attr_flags:
    description:
      - Any of V(LOGIN), V(NOLOGIN), V(CREATEROLE) and V(NOCREATEROLE).
    type: list
    elements: str
  expires:
    description:
      - Time after which the password is no longer valid, such as V(2027-01-31) or V(2027-01-31T12:00+08:00). Without a time zone it is UTC. V(infinity) means
        never.
      - Certificates of the user stay valid.
    type: str
  member_of:
    description:
      - Roles that the user is a member of. The user has their privileges, too.
    type: list
    elements: str
  exclusive:
    description:
      - Also end the user's memberships in all other roles.
    type: bool
    default: false
requirements:
  - bcrypt >= 3.2 for O(password)
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.run.named
  - kaiwudb.kubernetes.sql_login
  - kaiwudb.kubernetes.attributes
  - kaiwudb.kubernetes.attributes.actiongroup_kaiwudb
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
    details:
      - Shows that a password is set or changed, but not the password.
  idempotent:
    support: full
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_privs
"""

EXAMPLES = r"""
- name: Create a role and a user who is a member of it
  kaiwudb.kubernetes.kaiwudb_user:
    name: orders
    namespace: orders
    user: "{{ item.user }}"
    role: "{{ item.role | default(false) }}"
    password: "{{ item.password | default(omit) }}"
    member_of: "{{ item.member_of | default(omit) }}"
  loop:
    - {user: readers, role: true}
    - {user: report, password: "{{ vault_report_password }}", member_of: [readers]}
  loop_control:
    label: "{{ item.user }}"

- name: Drop a user
  kaiwudb.kubernetes.kaiwudb_user:
    name: orders
    namespace: orders
    user: bob
    state: absent
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: "orders-0: create user report; report joins readers"
changes:
  description: The changes, as text. In check mode, those that a run would make.
  returned: success
  type: list
  elements: str
queries:
  description: The SQL statements of these changes, without secrets.
  returned: success
  type: list
  elements: str
  sample: ["CREATE USER %s WITH PASSWORD %s"]
pod:
  description: The pod that the module connected to.
  returned: success
  type: str
  sample: orders-0
server:
  description: URL of the Kubernetes API server.
  returned: success
  type: str
reason:
  description: Code of the failure, one of those of M(kaiwudb.kubernetes.kaiwudb_sql) or V(invalid_option).
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_user import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
