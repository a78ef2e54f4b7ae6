# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Where backups lie; the argument spec is module_utils/_modules/backups.py."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  location:
    description:
      - Where backups are stored, a directory on the machine that runs the module, or V(s3://BUCKET/PREFIX). Several clusters can use the same location.
      - You can also give the location of a single backup, as the results show it. M(kaiwudb.kubernetes.kaiwudb_restore) then restores this backup.
      - Only their owner can read files in a directory. The collection does not encrypt rows, so use the encryption of the disk or bucket.
    type: str
    required: true
"""

    STORE = r"""
options:
  s3_endpoint:
    description:
      - URL of the object store, such as V(https://minio.example.com:9000). Not needed for AWS.
    type: str
  s3_region:
    description:
      - Region of the bucket. By default the region in O(s3_endpoint), or the one that the AWS command line uses, otherwise V(us-east-1).
    type: str
  s3_access_key:
    description:
      - Access key. By default the one that the AWS command line uses, for example from the environment.
    type: str
  s3_secret_key:
    description:
      - Secret key for O(s3_access_key).
    type: str
  s3_session_token:
    description:
      - Session token for O(s3_access_key), if this is a short-lived key of a role. By default the one in C(AWS_SESSION_TOKEN).
    type: str
    version_added: 1.2.0
  s3_ca_cert:
    description:
      - Path of the CA certificate of the object store.
    type: path
  s3_addressing_style:
    description:
      - Place of the bucket's name in the URL, after the host name (V(path)) or as a part of it (V(virtual)).
      - By default V(virtual) for Aliyun OSS, Tencent COS, Huawei OBS and Volcengine TOS, the choice of boto3 for AWS, and V(path) for all others.
    type: str
    choices: [path, virtual]
    version_added: 1.1.0
  s3_encryption:
    description:
      - Encryption that the S3 service applies to each file. Needed only if the bucket refuses files without this header.
      - By default V(aws:kms) with O(s3_kms_key), otherwise none is requested and the bucket's own setting applies.
    type: str
    choices: [AES256, 'aws:kms', 'aws:kms:dsse']
    version_added: 1.2.0
  s3_kms_key:
    description:
      - ID or ARN of the KMS key with which the S3 service encrypts each file.
    type: str
    version_added: 1.2.0
  s3_storage_class:
    description:
      - Storage class of each file, such as V(STANDARD_IA). Files in an archive class such as V(GLACIER) cannot be restored directly, and later backups need
        older files.
    type: str
    version_added: 1.2.0
requirements:
  - boto3, only for V(s3://)
"""

    PARALLEL = r"""
options:
  parallel:
    description:
      - Number of database sessions that work at the same time. Fewer sessions put less load on the database.
    type: int
    default: 2
"""

    KEY = r"""
options:
  key:
    description:
      - Key for the cluster's identity in its backups, a random text of at least 20 characters. Keep it in a vault, outside Kubernetes.
      - The identity is the CA, the certificates, the passwords and secret cluster settings. A backup saves it only with this key, in the file
        C(identity.vault), which C(ansible-vault) can open, too.
    type: str
    version_added: 1.3.0
"""

    SOURCE = r"""
options:
  source:
    description:
      - Address and login of a KWDB outside Kubernetes. A backup reads this database instead of the cluster, and needs no Kubernetes. A rebuild fails if
        somebody has written to it since the backup. Neither changes its data.
    type: dict
    version_added: 1.5.0
    suboptions:
      login_host:
        description: Name or IP address of a node.
        type: str
        required: true
      login_port:
        description: Its port for SQL.
        type: int
        default: 26257
      login_user:
        description: User for the login. It must be a member of the role C(admin).
        type: str
        default: root
      login_password:
        description: Password of that user.
        type: str
      ssl_mode:
        description: V(verify-full) checks the server's certificate and its name, V(verify-ca) only the certificate. An insecure database needs V(disable).
        type: str
        default: verify-full
        choices: [disable, require, verify-ca, verify-full]
      ca_cert:
        description: Path of the certificate of the database's CA.
        type: path
      ssl_cert:
        description: Path of the user's certificate, for a login without a password.
        type: path
      ssl_key:
        description: Path of the key of that certificate. Only its owner may be able to read it.
        type: path
"""
