#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_sql
short_description: Run SQL on a KaiwuDB cluster in Kubernetes
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Runs SQL statements from a text or a file. The connection goes through the Kubernetes API server, so no route to the pods, no NodePort and no kubectl is
    needed.
  - All statements share one connection. Each is its own transaction, unless you set O(single_transaction). The first failure ends the run,
    and its message says which statements stay.
  - Before anything runs, the module refuses C(COPY), and a transaction that changes something and is never committed.
  - The module uses any ready pod. If it cannot connect to one, it tries the next.
options:
  pod:
    description:
      - Name or ordinal of the pod to connect to. By default any ready pod.
    type: str
  query:
    description:
      - The statements, as one text or a list of texts. Semicolons separate the statements of a text. It can also have procedures and triggers with C(BEGIN) and
        C(END), and lines such as V(DELIMITER \\\\).
      - Give one of O(query), O(src) and O(migrations).
    type: raw
  src:
    description:
      - Path of a file with the statements, on the machine that runs the module. It must be UTF-8, or UTF-16 with a byte order mark, and at most 134 MB.
      - On the controller, a relative path is also looked for in the folder C(files) of the role or the play.
    type: path
    aliases: [file]
  migrations:
    description:
      - Path of a folder with files named as Flyway names them, such as C(V2__add_index.sql). The module applies each once, in the order of their versions.
      - It records versions and checksums in the table C(kaiwudb_migrations) of O(database), which must be relational. It refuses a changed or
        half-applied file, a file that another run is applying, and a paused cluster.
      - It takes over what C(flyway_schema_history) records. A database without a history begins with the newest file like C(B5__schema.sql), and a file
        like C(R__views.sql) runs after each change of it.
      - O(single_transaction) then holds for each file. Check mode lists the pending files, and lets the database check their syntax.
    type: path
    version_added: 1.4.0
  baseline:
    description:
      - The version that a database with tables but without a history has already. Only later and repeatable files run. With V(0), all files run.
      - A first run needs it if a file would drop or empty an existing table. Write the version in quotes.
    type: raw
    version_added: 1.5.0
  placeholders:
    description:
      - Values for each C(${name}) in the files of O(migrations). They may be secrets. Between quotes a value stays text, and elsewhere it is SQL.
      - A placeholder without a value stays as it is, with a warning. As a password it is refused.
      - Write numbers and words such as C(no) in quotes, because YAML changes them. A pending file that uses such a value without quotes is refused.
    type: dict
    version_added: 1.5.0
  positional_args:
    description:
      - Values for each C(%s) in the statement, in order. This works with one statement only. Write a percent sign of the statement itself as C(%%).
      - A list becomes an array, a dictionary becomes JSON, and V(null) becomes NULL. If the server cannot find out the type of a value, write it, such as
        C(%s::INT).
      - In an C(INSERT), a time can be a number of at least 12 digits. As in the statement itself, it counts milliseconds since 1970, but in a time series
        with C(TIMESTAMPTZ) of precision 6 or 9 microseconds or nanoseconds.
    type: list
    elements: raw
  named_args:
    description:
      - Values for each "%(name)s" in the statement. Otherwise like O(positional_args).
      - O(unless) can use them too. Only then write its own percent signs as C(%%).
    type: dict
  unless:
    description:
      - A query that runs first. If it returns a row, the module runs nothing else and reports no change.
      - A statement that may write is refused here.
    type: str
  database:
    description:
      - Database for names without one. By default V(defaultdb).
    type: str
  login_user:
    description:
      - SQL user. By default V(root).
      - Before 1.5.0, this option had only the name O(user).
    type: str
    version_added: 1.5.0
    aliases: [user]
  login_password:
    description:
      - Password of O(login_user). An insecure cluster has no passwords and refuses this option.
      - Before 1.5.0, this option had only the name O(password).
    type: str
    version_added: 1.5.0
    aliases: [password]
  tls:
    description:
      - How to connect to a secure cluster.
    type: dict
    suboptions:
      mode:
        description:
          - V(require) encrypts the connection. V(verify-ca) also checks that O(tls.ca_cert) signed the node's certificate, V(verify-full) also checks the pod's
            name in it.
          - By default V(verify-ca) if O(tls.ca_cert) is given, otherwise V(require).
        type: str
        choices: [require, verify-ca, verify-full]
      ca_cert:
        description:
          - Path of the CA certificate of the cluster.
        type: path
      client_cert:
        description:
          - Path of the client certificate of O(login_user).
        type: path
      client_key:
        description:
          - Path of the key of O(tls.client_cert).
        type: path
  transport:
    description:
      - V(wire) connects with psycopg, which must be installed on the machine that runs the module. It needs the right to C(get) C(pods/portforward).
      - V(exec) runs the database's own command line in the pod and needs no psycopg. It needs the right to C(get) C(pods/exec). Since Kubernetes 1.35 both also
        need the right to C(create).
      - With V(exec) all values are text, so you cannot tell the text V(NULL) from NULL. It does not return rows of procedures, and does not support
        O(positional_args), O(named_args), O(login_password) and O(single_transaction).
      - With V(exec) each statement has its own session. C(USE) and C(SET) hold for the next statements, but variables such as C(@a), prepared statements
        and temporary tables do not.
    type: str
    choices: [wire, exec]
    default: wire
  single_transaction:
    description:
      - Run all statements in one transaction. Either all of them take effect or none. Statements that change cluster settings do not work in it.
      - Time series do not support transactions. The database refuses changes of their schema in one, and does not roll back their rows.
      - If the transaction fails only because of a conflict with another one (SQLSTATE 40001), the module runs it again, at most three times.
        It does not if a write in it has named a time series.
    type: bool
    default: false
  statement_timeout:
    description:
      - Seconds that one statement may take. V(0) means no limit.
    type: int
    default: 300
  connect_timeout:
    description:
      - Seconds to wait for a pod to accept the login. A cluster that is not initialised never does.
    type: int
    default: 10
  max_rows:
    description:
      - Greatest number of rows to return for one statement. RV(truncated) shows whether there were more.
    type: int
    default: 1000
  result_file:
    description:
      - Path of a file on the machine that runs the module. It gets all rows of the last statement that returned rows. Neither O(max_rows)
        nor the cluster setting C(sql.auto_limit.quantity) limits it.
      - Only its owner can read the file. Check mode does not write it.
    type: path
  result_format:
    description:
      - Format of O(result_file). V(jsonl) writes each row as a line of JSON.
      - V(csv) is for spreadsheets. It has a header and a byte order mark, and a text that could be taken for a formula, such as C(=cmd), gets an apostrophe
        before it.
    type: str
    choices: [jsonl, csv]
    default: jsonl
    version_added: 1.4.0
notes:
  - The module reports a change according to the kind of statement. C(SELECT), C(SHOW), C(EXPLAIN) and statements about the session or transaction are no
    change. C(INSERT), C(UPDATE), C(UPSERT) and C(DELETE) are a change if they affect a row. All other statements are a change. So is a write inside C(WITH) or
    square brackets, and a built-in function with an effect, such as C(nextval). It does not notice if C(DELETE) removes the tags of a device that has no rows.
  - Integers, floats, booleans, JSON and arrays keep their type. C(DECIMAL), C(INTERVAL), C(UUID), C(INET) and C(TIME) are returned as text, so that no digit is
    lost, C(DATE), C(TIMESTAMP) and C(TIMESTAMPTZ) as ISO 8601, and C(BYTES) as Base64 (use C(b64decode) in Jinja). NULL is V(null). If two columns have the
    same name, the second becomes C(name_2).
  - Notices of the database become warnings.
  - The result of a query is streamed, and only O(max_rows) rows stay in memory. With O(transport=exec), all do.
  - Ansible prints the statements, but not the values of O(positional_args) and O(named_args). So give secrets there. To set passwords of users, use
    M(kaiwudb.kubernetes.kaiwudb_user).
requirements:
  - psycopg >= 3.1 for O(transport=wire)
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.run.named
  - kaiwudb.kubernetes.attributes
  - kaiwudb.kubernetes.attributes.actiongroup_kaiwudb
attributes:
  check_mode:
    support: partial
    details:
      - Only statements that are known to read, or to change just their session, are run. Queries return their rows.
      - The database parses every other statement without running it. It counts as a change, and RV(unjudged) lists it. So check mode finds its syntax
        errors, but not a missing table.
  diff_mode:
    support: none
    details:
      - The server does not report what a statement changes.
  idempotent:
    support: partial
    details:
      - Depends on the statements. O(unless) helps.
"""

EXAMPLES = r"""
- name: Create a table with one row
  kaiwudb.kubernetes.kaiwudb_sql:
    name: orders
    namespace: orders
    query:
      - CREATE DATABASE IF NOT EXISTS bank
      - CREATE TABLE IF NOT EXISTS bank.accounts (id INT PRIMARY KEY, balance DECIMAL)
      - UPSERT INTO bank.accounts VALUES (1, 1000.50)

- name: Read the table
  kaiwudb.kubernetes.kaiwudb_sql:
    name: orders
    namespace: orders
    query: SELECT id, balance FROM bank.accounts ORDER BY id
  register: accounts

- name: Use the rows
  ansible.builtin.debug:
    msg: "account {{ item.id }} holds {{ item.balance }}"
  loop: "{{ accounts.rows }}"
  loop_control:
    label: "{{ item.id }}"

- name: Insert a row with values from variables, unless it exists
  kaiwudb.kubernetes.kaiwudb_sql:
    name: orders
    namespace: orders
    query: INSERT INTO bank.accounts VALUES (%(id)s, %(balance)s)
    named_args:
      id: 2
      balance: "250.00"
    unless: SELECT 1 FROM bank.accounts WHERE id = %(id)s

- name: Run a file in one transaction
  kaiwudb.kubernetes.kaiwudb_sql:
    name: orders
    namespace: orders
    src: migration.sql
    single_transaction: true

- name: Apply the migrations that the database has not got yet
  kaiwudb.kubernetes.kaiwudb_sql:
    name: orders
    namespace: orders
    migrations: migrations

- name: Write all rows to a file
  kaiwudb.kubernetes.kaiwudb_sql:
    name: orders
    namespace: orders
    query: SELECT * FROM bank.accounts
    result_file: /tmp/accounts.jsonl

- name: Run a query without psycopg
  kaiwudb.kubernetes.kaiwudb_sql:
    name: orders
    namespace: orders
    query: SHOW DATABASES
    transport: exec
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: "orders-0: CREATE TABLE, INSERT 0 3, 3 rows"
rows:
  description:
    - Rows of the last statement that returned rows, each as a dictionary. At most O(max_rows).
  returned: success
  type: list
  elements: dict
  sample: [{"id": 1, "balance": "1000.50"}]
rowcount:
  description:
    - Number of rows that this statement returned, also those beyond O(max_rows). If no statement returned rows, the number that the last one changed.
  returned: success
  type: int
columns:
  description: Columns of RV(rows), in order.
  returned: success
  type: list
  elements: dict
  sample: [{"name": "id", "type": "int8"}, {"name": "balance", "type": "numeric"}]
truncated:
  description: Whether O(max_rows) has shortened RV(rows).
  returned: success
  type: bool
results:
  description:
    - One entry for each statement that ran. A procedure has one for each of its results.
    - Of more than 100,000 entries, only the first 1,000 stay, the last one, and the last one with rows.
    - RV(results[].rows) is only there if more than one statement returned rows.
  returned: success
  type: list
  elements: dict
  contains:
    statement:
      description: Number of the statement, from 1.
      type: int
    tag:
      description: The server's short answer (command tag). With O(transport=exec) only for statements without rows.
      type: str
      sample: INSERT 0 3
    rowcount:
      description: Number of rows returned or changed.
      type: int
    columns:
      description: Columns in order.
      type: list
      elements: dict
    rows:
      description: The rows, at most O(max_rows).
      type: list
      elements: dict
omitted_results:
  description: Number of entries that RV(results) leaves out.
  returned: if there are more than 100,000
  type: int
  version_added: 1.5.0
skipped_by_unless:
  description: Whether the statements did not run, because O(unless) returned a row.
  returned: success
  type: bool
unjudged:
  description: Numbers of the statements that check mode has only parsed, at most 100,000. They may write, or need an earlier statement that may.
  returned: in check mode
  type: list
  elements: int
database:
  description: The database that has the history, and in which each file begins.
  returned: with O(migrations)
  type: str
  version_added: 1.5.0
schema_version:
  description: The highest version that is wholly applied. Empty if there is none.
  returned: with O(migrations), also if a file fails or is refused
  type: str
  sample: "2.1"
  version_added: 1.4.0
applied:
  description: Names of the files that this task has applied.
  returned: with O(migrations)
  type: list
  elements: str
  version_added: 1.4.0
pending:
  description: Names of the files that check mode has left.
  returned: with O(migrations)
  type: list
  elements: str
  version_added: 1.4.0
did:
  description: What was applied, for a table.
  returned: with O(migrations)
  type: str
  version_added: 1.4.0
result_file:
  description: Path of the file.
  returned: when O(result_file) was written
  type: str
pod:
  description: The pod that the module connected to.
  returned: success, and failure after a connection
  type: str
  sample: orders-0
server:
  description: URL of the Kubernetes API server.
  returned: success
  type: str
reason:
  description:
    - Code of the failure. Codes do not change in later releases.
    - "Errors of the database: V(syntax), V(not_found), V(exists), V(constraint), V(forbidden), V(value), V(serialization), V(outcome_unknown),
      V(statement_timeout), V(resources), V(unsupported), V(read_only), V(not_in_transaction), V(sql)."
    - "Other errors: V(connection), V(draining), V(login), V(security), V(timeout), V(no_pod), V(library_missing),
      V(input), V(invalid_option), V(unless), V(output), V(baseline_needed), V(migration_changed), V(migration_incomplete), V(locked), V(paused),
      or C(api_) and a reason of the API server, such as V(api_forbidden)."
  returned: failure
  type: str
status:
  description: HTTP status of the API server's answer. V(0) if it did not answer.
  returned: failure of a request to the API server
  type: int
sqlstate:
  description: SQLSTATE of the database's error.
  returned: failure, if the database returned one
  type: str
  sample: 42P01
error:
  description: The database's own message.
  returned: failure
  type: str
statement:
  description: Number of the statement that failed.
  returned: failure of a statement
  type: int
line:
  description: Line of the file or text with the syntax error. For other errors, the line in which the statement begins.
  returned: failure of a statement
  type: int
  version_added: 1.5.0
kept_statements:
  description: Number of statements before the failure that stay applied. V(0) if they have changed nothing.
  returned: failure of a statement
  type: int
  version_added: 1.4.0
may_have_run:
  description: Whether the statement may have taken effect although it failed, because the answer was lost (V(outcome_unknown)).
  returned: failure
  type: bool
"""

from ..module_utils._modules.kaiwudb_sql import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
