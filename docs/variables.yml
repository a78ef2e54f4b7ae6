# SPDX-License-Identifier: GPL-3.0-or-later
# All variables, and the playbooks that read them. tests/tools/generate.py writes the reference and known_variables.py from this file.
# A row takes its English text and default from the roles, from a module's `option`, or from its own `en` and `default`.
# The lists before the rows name variables without their prefix, by pattern, or by a set in capitals.
---
# CONNECTION, OPTIONS, DESCRIBING, VOLUMES and SCHEDULE come from the tables of options.
sets:
  PLAY: [hosts, python, strict]
  BATCHES: [serial, max_fail_percentage]
  CLUSTER: [PLAY, BATCHES, CONNECTION, name, namespace]
  CHANGE: [CLUSTER, OPTIONS, SCHEDULE, s3_*]
  WAITS: [max_runtime, wait_timeout]
  BACKUPS: [backup_location, backup_key, backup_parallel, s3_*]
  ONE_NODE: [node, nodes, kubernetes_node]

# reads: tests/unit/test_declared_variables.py compares them with the playbook.
# refuses: selectors without which the playbook would stop, remove or overwrite more than was meant. Others that it does not read get a warning.
# state: the value of kaiwudb_state that says what the playbook does anyway.
playbooks:
  account: {reads: [PLAY, BATCHES, CONNECTION, namespace, account, account_*, users]}
  adopt: {reads: [CLUSTER, WAITS, adopt_file, binary, certificates_secret, cluster_domain, engine]}
  backup:
    reads: [CLUSTER, BACKUPS, source, backup_databases, backup_tables, backup_as_of, backup_passwords, backup_reread, backup_keep, backup_keep_for,
            backup_max_age, backup_workers]
  backups: {reads: [CLUSTER, s3_*, backup_location, backup_max_age, backup_max_verified_age]}
  decommission:
    reads: [CLUSTER, WAITS, node, node_state, on_failure, stall_timeout, waive]
    refuses: [state, maintenance_state]
    state: decommissioned
  deploy: {reads: [CHANGE, operations]}
  drift: {reads: [PLAY, CONNECTION, OPTIONS, SCHEDULE, s3_*, fail_on_drift, report_file]}
  finalize: {reads: [CHANGE]}
  maintain_node:
    reads: [CLUSTER, WAITS, kubernetes_node, maintenance_state, window, waive]
    refuses: [node, nodes, state, node_state]
  migrate: {reads: [CLUSTER, migrations, migrations_*, sql_single_transaction, sql_statement_timeout]}
  pause: {reads: [CLUSTER, pause, paused]}
  prepare_nodes:
    reads: [CLUSTER, VOLUMES, local_*, nodes, nodes_*, kubernetes_node]
    refuses: [node]
  rebuild:
    reads: [CHANGE, operations, source, restore_backup, restore_cluster, restore_accept_differences, restore_workers]
    refuses: [as_of, backup_as_of]
  recover_table: {reads: [CLUSTER, table, as_of, new_name, backup_parallel]}
  remove:
    reads: [CLUSTER, WAITS, SCHEDULE, s3_*, confirm, deletion_protection, image, volumes]
    refuses: [ONE_NODE, table, database, state]
    state: absent
  replace_node:
    reads: [CLUSTER, WAITS, node, kubernetes_node, lost, volumes, stall_timeout, waive]
  report: {reads: [CLUSTER, s3_*, report_dest, max_runtime]}
  restart:
    reads: [CHANGE, restart]
    refuses: [ONE_NODE]
  restore:
    reads: [CLUSTER, BACKUPS, restore_*]
    refuses: [as_of, backup_as_of, table, backup_tables, database, backup_databases]
  rollout:
    reads: [PLAY, CONNECTION, OPTIONS, SCHEDULE, s3_*, max_fail_percentage, operations, waves, wave_*, prometheus_url, freeze]
    refuses: [ONE_NODE]
  scale:
    reads: [CHANGE]
    refuses: [ONE_NODE]
  size: {reads: [python, strict, size_*, durability]}
  sql:
    reads: [CLUSTER, query, database, sql_file, sql_csv_file, sql_unless, sql_transport, sql_single_transaction, sql_statement_timeout]
  start:
    reads: [CLUSTER, WAITS, waive, durability]
    state: started
  status: {reads: [CLUSTER, DESCRIBING, SCHEDULE, s3_*, alert, details, max_silence]}
  stop:
    reads: [CLUSTER, WAITS, waive]
    refuses: [ONE_NODE, table, database, state]
    state: stopped
  support_bundle: {reads: [CLUSTER, s3_*, support_bundle_*, max_runtime]}
  ui: {reads: [CLUSTER, DESCRIBING, SCHEDULE, s3_*, ui_*, max_silence, report_dest, wait_timeout]}
  upgrade:
    reads: [CHANGE]
    refuses: [ONE_NODE]
  verify_backup:
    reads: [CLUSTER, BACKUPS, verify_*, restore_backup, restore_cluster, restore_workers, backup_image, image, image_pull_*, run_as, storage, storage_class,
            storage_size, local_path, node_selector, tolerations]

# Variables that narrow a run, by what they select.
selectors:
  node: [ONE_NODE]
  table: [table, backup_tables, restore_tables]
  database: [database, databases, backup_databases, restore_databases, migrations_database]
  time: [as_of, backup_as_of, restore_backup]
  state: [state, node_state, maintenance_state, account_state, local_pv_state]
  pause: [pause, paused]
# Selectors that can be lasting settings. A file (-e @FILE) may hold them for all playbooks, so they are only refused if they are typed.
lasting: [nodes, kubernetes_node, database, backup_databases, backup_tables]
# Variables that are easily taken for each other, by their purpose.
similar:
  batches: [serial, waves]
  report: [report_file, report_dest]
  time_limit: [max_runtime, verify_time_limit]
# People give these to every playbook, as they do with an inventory. Any other variable gets a warning if it is typed and not read.
for_all: [PLAY, CONNECTION, OPTIONS, SCHEDULE, s3_*, max_fail_percentage, result, job, live]

# An empty extra variable means the inventory's value for these. All others get a warning if they hide one.
falls_back: [OPTIONS, operations, waves, wave_soak]
# The inventory's value would choose another cluster, allow a loss, or undo what an empty value means; or a playbook has used the variable before its task.
never_falls_back: [name, namespace, confirm, volumes, deletion_protection, waive, forget, paused, pause_after, backup_schedule, ui, ui_node_port,
                   local_pv_prepare]

# Playbooks set these for themselves.
internal: [answer, asked, asked_directories, directly_below, health, new_volumes, new_volumes_here, page, waiting, waiting_here]

introduction:
  en: |
    # Variable reference

    All variables of the [playbooks and roles](playbooks.md#variables). Defaults of cluster options apply to new clusters: an existing cluster keeps the value
    of a variable that you leave out. For the options of a module, run `ansible-doc kaiwudb.kubernetes.MODULE`.

    `deploy`+ stands for `deploy`, `drift`, `finalize`, `rebuild`, `restart`, `rollout`, `scale` and `upgrade`.
  zh: |
    # 变量参考

    本页列出 [playbook 和 role](playbooks.md#变量) 的全部变量。集群选项的默认值只用于新建集群；对已有的集群，没有写的变量保持现状。模块的选项见 `ansible-doc kaiwudb.kubernetes.MODULE`。

    `deploy`+ 表示 `deploy`、`drift`、`finalize`、`rebuild`、`restart`、`rollout`、`scale` 和 `upgrade`。
columns:
  en: "| variable | meaning | playbooks | default |"
  zh: "| 变量 | 说明 | playbook | 默认值 |"
# Words for the column of playbooks.
readers:
  en: {all: all, except: "all but {}", cluster: "`deploy`+"}
  zh: {all: 全部, except: "除 {} 外的全部", cluster: "`deploy`+"}
sections:
  - en: Cluster
    zh: 集群
    rows:
      kaiwudb_name:
        zh: 集群名，也是 StatefulSet 和 Headless Service 的名称、其他对象名的前缀。须为不超过 40 个字符的 DNS 标签。
      kaiwudb_namespace:
        zh: 集群所在的命名空间。
      kaiwudb_create_namespace:
        zh: 命名空间不存在时自动创建。删除集群时，只有账号能确认这样创建的命名空间已经为空，才会删除它。
      kaiwudb_profile:
        zh: 创建集群时采用的一组默认值。`trial` 用于[试用环境](sizing.md#试用环境)。
  - en: Connection
    zh: 连接
    rows:
      kaiwudb_kubeconfig:
        zh: kubeconfig 的路径（多个用冒号分隔）或字典形式的内容。默认依次使用 `K8S_AUTH_KUBECONFIG`、`KUBECONFIG`、`~/.kube/config`。
      kaiwudb_context:
        zh: kubeconfig 中的 context。默认为 `K8S_AUTH_CONTEXT` 或当前 context。
      kaiwudb_host:
        zh: API Server 的 URL，优先于 kubeconfig。环境变量：`K8S_AUTH_HOST`。
      kaiwudb_api_key:
        zh: Bearer 令牌。环境变量：`K8S_AUTH_API_KEY`。
      kaiwudb_ca_cert:
        zh: API Server 的 CA 证书路径。环境变量：`K8S_AUTH_SSL_CA_CERT`。
      kaiwudb_client_cert:
        zh: 客户端证书的路径。环境变量：`K8S_AUTH_CERT_FILE`。
      kaiwudb_client_key:
        zh: 客户端私钥的路径。环境变量：`K8S_AUTH_KEY_FILE`。
      kaiwudb_validate_certs:
        zh: 是否校验 API Server 的证书。默认以 kubeconfig 为准，否则校验。环境变量：`K8S_AUTH_VERIFY_SSL`。
      kaiwudb_proxy:
        zh: HTTP 或 SOCKS 代理（需要 PySocks）。默认依次使用 `K8S_AUTH_PROXY`、kubeconfig 的 `proxy-url`、`HTTPS_PROXY`。
      kaiwudb_in_cluster:
        zh: 使用 Ansible 所在 Pod 的 ServiceAccount。不设置则不会使用，以免误操作其他集群。
      kaiwudb_expect_server:
        zh: 只允许连接这个 API Server，不符时在发出任何请求之前失败。
  - en: Image
    zh: 镜像
    rows:
      kaiwudb_engine:
        zh: 数据库类型：`kwdb` 为 3.0 及以上，`kwdb2` 为 2.x，`bini` 为同系列的早期产品。
      kaiwudb_image:
        zh: 数据库镜像，须带标签或摘要。更换已有集群的镜像即为升级。
      kaiwudb_image_pull_policy:
        zh: 镜像拉取策略。
      kaiwudb_image_pull_secrets:
        zh: 保存镜像仓库凭据的 Secret 名称。
      kaiwudb_binary:
        zh: 数据库程序在镜像中的路径，仅在非默认位置时设置。
  - en: Security
    zh: 安全
    rows:
      kaiwudb_security:
        zh: 是否使用 TLS，以及由谁[签发证书](certificates.md)。启用或关闭 TLS 需要短暂停机和 `kaiwudb_confirm`。
      kaiwudb_certificates_secret:
        zh: '`provided` 模式下保存[自有证书](certificates.md#自有证书)的 Secret。节点证书也可以使用 `tls.crt` 和 `tls.key`。'
      kaiwudb_issuer:
        zh: cert-manager 的签发者：`Issuer/NAME` 或 `ClusterIssuer/NAME`。默认为集群单独创建 CA，保存在 Secret `NAME-ca-tls`
          中。
      kaiwudb_certificate_days:
        zh: 节点和 root 证书的有效天数，剩余不足三分之一时续期。
      kaiwudb_ca_certificate:
        zh: '`generated` 模式下数据库（而非 API Server）的自有 CA，PEM 文本。默认自动生成，保存在 Secret `NAME-ca` 中。'
      kaiwudb_ca_key:
        zh: 自有 CA 的私钥，PEM 文本。不会存入 Kubernetes；不提供时不会更换证书。
      kaiwudb_certificates_since:
        zh: '`generated` 模式下，更换早于此日期或时间签发的节点和 root 证书。默认时区为 UTC。'
      kaiwudb_ca_since:
        zh: '`generated` 模式下，CA 早于此时间则开始[轮换](certificates.md#ca-轮换)。'
  - en: Nodes and storage
    zh: 节点与存储
    rows:
      kaiwudb_replicas:
        zh: 数据库节点数，3 到 500；单节点模式下为 1。
      kaiwudb_single_node:
        zh: 单节点模式，没有副本。
      kaiwudb_single_replica:
        zh: 多节点[单副本模式](limits.md#单副本集群)：写入更快，但不能容错，也不能缩容。
      kaiwudb_storage_size:
        zh: 每个节点的存储卷容量，如 `500Gi`。可以[扩容](disks.md#存储卷扩容)，动态卷也可以[换成更小的](disks.md#存储类迁移)。
      kaiwudb_storage_limit:
        zh: '[自动扩容](disks.md#自动扩容)的上限，需要支持扩展的 StorageClass。默认不自动扩容。'
      kaiwudb_storage:
        zh: 使用本地卷还是 StorageClass。默认值见[存储选型](disks.md#存储选型)。
      kaiwudb_storage_class:
        zh: PVC 的 StorageClass。动态卷默认使用 Kubernetes 的默认值，本地卷为 `kaiwudb-local`。动态卷可以[迁移](disks.md#存储类迁移)到别的 StorageClass。
      kaiwudb_local_path:
        zh: Kubernetes 节点上的目录，每个卷在其中有一个子目录。
      kaiwudb_local_nodes:
        zh: 可以存放本地卷的 Kubernetes 节点。默认为所有可调度的节点。
      kaiwudb_local_pv_prepare:
        zh: 由谁创建[数据目录](disks.md#数据目录)。
      kaiwudb_local_pv_state:
        zh: role `local_pv`：`present` 创建缺少的卷，`absent` 按 `kaiwudb_volumes` 处理未使用的卷。
      kaiwudb_volumes:
        zh: 节点离开或删除集群时的[回收策略](disks.md#存储卷回收策略)。保留了旧数据时，再次扩容需要 `archive` 或 `wipe`。
  - en: Resources and start arguments
    zh: 资源与启动参数
    rows:
      kaiwudb_cpu:
        zh: 每个节点的 CPU request 和 limit。
      kaiwudb_memory:
        zh: 每个节点的内存 request 和 limit。
      kaiwudb_resources:
        zh: Kubernetes 格式的容器资源，优先于前两项；空值表示不申请。默认值见 [CPU 和内存](sizing.md#cpu-和内存)。
      kaiwudb_durability:
        zh: 时序数据[何时落盘](durability.md)：`journal` 和 `sync` 先落盘再确认，`fast` 先确认。新建的生产集群为 `auto`：条件允许时用 `journal`，否则用 `sync`。其他集群为 `fast`。只有切入或切出 `fast` 才会滚动重启。
      kaiwudb_cache:
        zh: 数据库的 `--cache`：容量（`2GiB`）或内存占比（`.25`、`25%`）。`auto` 为 Pod 内存上限的四分之一；没有上限时按申请值计算，两者都没有时按机器内存计算。试用集群为 `128MiB`，1.4 之前创建的集群保持 `.25`。
      kaiwudb_max_sql_memory:
        zh: 数据库的 `--max-sql-memory`，写法同上。
      kaiwudb_extra_args:
        zh: 附加的启动参数。
      kaiwudb_env:
        zh: 数据库容器的环境变量，按原样传入。数字和 `yes` 等值要加引号。
      kaiwudb_sql_port:
        zh: SQL 及节点间通信的端口。
      kaiwudb_http_port:
        zh: HTTP 端口。
      kaiwudb_brpc_port:
        zh: 节点间 brpc 端口，仅用于 `kwdb`。
      kaiwudb_cluster_domain:
        zh: Kubernetes 集群的 DNS 域名。
  - en: Pods and scheduling
    zh: Pod 与调度
    rows:
      kaiwudb_anti_affinity:
        zh: 反亲和性：`required` 要求每个 Pod 各占一台机器，`preferred` 允许机器不足时共用。
      kaiwudb_locality:
        zh: 告知数据库的节点位置：`zone` 为地域和可用区，`node` 还让每个节点自成一个 region。有可用区或尚无机器的新集群默认为 `node`，否则为 `none`。
      kaiwudb_node_selector:
        zh: Kubernetes 节点必须具有的标签。
      kaiwudb_tolerations:
        zh: Pod 的容忍度，Kubernetes 格式。
      kaiwudb_pod_labels:
        zh: Pod 的附加标签。
      kaiwudb_pod_annotations:
        zh: Pod 的注解。
      kaiwudb_restart_id:
        zh: 任意文本，例如日期。
      kaiwudb_run_as:
        zh: 运行身份：`restricted` 为无特权的用户 1000（安全集群默认），`image` 为镜像的用户（非安全集群默认），`openshift` 由 OpenShift 分配（在其上默认）。
      kaiwudb_pod_security_context:
        zh: Pod 的安全上下文。以 root 运行时 `fsGroup` 不要用 1000，否则日后改为 `restricted` 时无法访问文件。
      kaiwudb_container_security_context:
        zh: 数据库容器的安全上下文。
      kaiwudb_priority_class:
        zh: Pod 的 PriorityClass。
      kaiwudb_pre_stop_seconds:
        zh: Pod 停止前等待 Service 摘除流量的秒数。
      kaiwudb_termination_grace_period:
        zh: 数据库优雅退出的最长秒数。
      kaiwudb_pod_overrides:
        zh: 合并到 Pod 模板的其他字段，列表项按名称合并。
  - en: Network
    zh: 网络
    rows:
      kaiwudb_service_type:
        zh: 对外 Service 的类型。非安全集群使用 `LoadBalancer` 需要 `kaiwudb_confirm`。
      kaiwudb_service_labels:
        zh: 集群所有 Service 的附加标签。
      kaiwudb_service_annotations:
        zh: 对外 Service 的注解。
      kaiwudb_sql_node_port:
        zh: '`NodePort` 类型下 SQL 的节点端口，默认自动分配。'
      kaiwudb_outside:
        zh: 通过 Service `NAME-outside` 向集群外开放 SQL。非安全集群需要 `kaiwudb_confirm`。
      kaiwudb_outside_hosts:
        zh: 外部客户端使用的域名和 IP，会写入节点证书，可以 `*.` 开头。
      kaiwudb_outside_sources:
        zh: '[IP 白名单](cloud.md#ip-白名单)，最多 1000 个网段。默认不限。'
      kaiwudb_outside_port:
        zh: 节点端口（默认自动分配）或负载均衡器的端口（默认同 SQL 端口）。
      kaiwudb_outside_annotations:
        zh: Service `NAME-outside` 的注解，用于配置负载均衡器。
      kaiwudb_network_policy:
        zh: 为安全集群创建 NetworkPolicy，需要网络插件支持。
      kaiwudb_sql_clients:
        zh: 允许访问 SQL 端口的来源，格式同 NetworkPolicy 的 `from`。默认不限。
      kaiwudb_http_clients:
        zh: 除 Prometheus 外允许访问 HTTP 端口的来源，格式同上。默认没有。
  - en: Monitoring
    zh: 监控
    rows:
      kaiwudb_monitoring:
        zh: '[接入 Prometheus](monitoring.md) 的方式。'
      kaiwudb_monitoring_labels:
        zh: '监控对象的附加标签，如 kube-prometheus-stack 需要的 `{release: NAME}`。'
  - en: Users, databases and settings
    zh: 用户、数据库与参数
    rows:
      kaiwudb_users:
        zh: '[用户和角色](users-and-databases.md)：名称，或模块 `kaiwudb_user` 的选项，另可写 `password_secret`、`secret`
          和 `database`。'
      kaiwudb_databases:
        zh: 数据库：名称，或模块 `kaiwudb_db` 的选项。
      kaiwudb_grants:
        zh: 授权，选项同模块 `kaiwudb_privs`。
      kaiwudb_settings:
        zh: 集群参数及其取值，`null` 恢复默认值。
      kaiwudb_zones:
        zh: 副本的数量和位置，选项同模块 `kaiwudb_zone`。
      kaiwudb_streams:
        zh: 流计算，选项同模块 `kaiwudb_stream`。表尚不存在时，留待以后的执行创建。
  - en: All playbooks
    zh: 通用变量
    rows:
      kaiwudb_hosts:
        en: Host pattern that selects clusters; by default [all](many-clusters.md#cluster-selection).
          Do not confuse it with `kaiwudb_host`, the API server.
        zh: 选择集群的主机模式，默认为[全部集群](many-clusters.md#选择集群)。不要与表示 API Server 的 `kaiwudb_host` 混淆。
      kaiwudb_python:
        en: Path of the Python that runs the modules. By default Ansible's own.
        zh: 运行模块的 Python 的路径，默认与 Ansible 相同。
      kaiwudb_serial:
        en: Number or percentage of clusters in a batch. Give it with `-e`, because Ansible forms batches without the inventory's variables.
          `drift` ignores this variable.
        zh: 每批处理的集群数或百分比。请用 `-e` 给出，因为 Ansible 分批时不读取清单中的变量。不适用于 `drift`。
        default: 100%
      kaiwudb_max_fail_percentage:
        en: Percentage of the clusters in a batch that may fail before the run stops. If clusters have different values, the lowest is used.
          A run also stops when a whole batch has failed, unless you set `100` and `kaiwudb_serial` is a number. `drift` ignores this variable.
        zh: 每批允许失败的百分比。设为 `100` 且 `kaiwudb_serial` 是数字时，每个集群都会轮到；否则一批全部失败即结束，结果表列出剩余的集群。各集群的值不同时，以最小的为准。不适用于 `drift`。
  - en: Run control
    zh: 执行控制
    rows:
      kaiwudb_state:
        zh: role `cluster`：`present` 创建或变更，`absent` 删除（需要确认），`stopped` 停止，`started` 启动。
      kaiwudb_operations:
        zh: 本次执行允许的操作。需要其他操作时，在任何改动之前拒绝。
      kaiwudb_defer:
        zh: 不允许的变更不导致拒绝，而是在 `remaining` 中返回。
      kaiwudb_confirm:
        zh: 填写集群名，确认缩容、更换存储卷、全部停机、回滚到快照、删除集群、开放非安全集群或缩短保留期。缩容也可填减少的节点数，缩短保留期也可填库名。
      kaiwudb_deletion_protection:
        zh: 拒绝删除有用户表的集群。
      kaiwudb_forget:
        zh: 要恢复默认值的选项名。
      kaiwudb_strict:
        zh: 遇到未知的 `kaiwudb_…` 变量、清单中没有的生效值、未确认的缩容或 role 未完成的变更时，报错而不是警告。
      kaiwudb_waive:
        zh: 本次执行跳过的[前置检查](gates.md)。
      kaiwudb_max_runtime:
        zh: 运行多少秒后成功结束并返回 `in_progress=true`，再次执行即可继续。`0` 为不限。
      kaiwudb_wait_timeout:
        zh: 等待多少秒仍无进展即失败。
      kaiwudb_stall_timeout:
        zh: 多少秒没有副本迁出即认为下线停滞。默认为最大分片传输时间的十倍，至少 300。
      kaiwudb_paused:
        zh: '`true` 冻结此后的所有变更和修复，直到设为 `false`。playbook `pause` 忽略清单中的值。'
      kaiwudb_pause:
        en: 'Playbook `pause`: `false` ends the change freeze.'
        zh: playbook `pause`：`false` 解除冻结。
        default: 'true'
      kaiwudb_adopt_file:
        en: File into which the playbook `adopt` writes the cluster's variables. Several clusters each get their own, such as `bini-orders.yml`.
        zh: playbook `adopt` 把集群的变量写入这个文件。多个集群使用同一个文件名时，每个集群各得一个文件，如 `bini-orders.yml`。
  - en: Upgrade and restart
    zh: 升级与重启
    rows:
      kaiwudb_upgrade_offline:
        zh: 停机升级。有时序表的集群必须使用，除非两个版本已验证可以混合运行。
      kaiwudb_upgrade_snapshot:
        zh: 停机升级，并为所有数据目录创建快照。升级失败时自动回滚，以后也可以用旧镜像回滚。
      kaiwudb_upgrade_snapshot_method:
        zh: 快照的方式。`auto` 依次选择存储支持的 `reflinks`、`volume_snapshots` 或 `copy`。
      kaiwudb_upgrade_snapshot_class:
        zh: 快照使用的 VolumeSnapshotClass。设置后，`auto` 表示使用 VolumeSnapshot。
      kaiwudb_pause_after:
        zh: 灰度：更新这么多个 Pod 后暂停，返回 `held=true`。`0` 为不暂停。
      kaiwudb_soak:
        zh: 节点重启后须保持健康多少秒，才重启下一个。
      kaiwudb_restart_together:
        zh: 同一可用区内同时重启的 Pod 数，`zone` 表示全部。始终保证多数派。
      kaiwudb_pre_pull:
        zh: 重启之前，先在各 Kubernetes 节点上拉取并运行一次新镜像。
      kaiwudb_on_failure:
        zh: 下线停滞或 Pod 无法启动时：`stop` 保留现场，`rollback` 在通过前置检查后回滚。
      kaiwudb_restart:
        en: 'Playbook `restart`: a label, such as a date. Repeating a run with the same label restarts
          nothing. By default the present time.'
        zh: playbook `restart` 的标记，例如日期；标记相同时不会再次重启。默认为当前时间。
  - en: Staged rollout
    zh: 分批发布
    rows:
      kaiwudb_waves:
        en: Number or percentage of the clusters in each wave of `rollout`. The last value repeats.
        zh: 每一批的集群个数或百分比，最后一项重复使用。
        default: 1, 10%, 50%, 100%
      kaiwudb_wave_soak:
        en: Seconds for which all clusters of a wave must stay healthy before the next wave begins.
        zh: 开始下一批之前，本批所有集群须保持健康的秒数。
        default: kaiwudb_soak
      kaiwudb_wave_query:
        en: A Prometheus query that must return no rows after a wave. A scalar query, such as `scalar(sum(errors))
          < bool 5`, must be true instead.
        zh: 每批之后执行的 Prometheus 查询，必须不返回任何行；标量查询（如 `scalar(sum(errors)) < bool 5`）则必须为真。
      kaiwudb_prometheus_url:
        en: URL of the Prometheus for `kaiwudb_wave_query`.
        zh: 执行上述查询的 Prometheus 地址。
      kaiwudb_wave_tasks:
        en: A file with your own tasks, which run for each cluster after its wave.
        zh: 自定义任务文件，每批之后对其中的每个集群执行。
      kaiwudb_freeze:
        en: '[Times](many-clusters.md#staged-rollout) in which `rollout` begins no change, in UTC or with
          a time zone (`2026-12-24T18:00+08:00`). Other playbooks ignore them.'
        zh: '`rollout` 不开始变更的[时间窗口](many-clusters.md#分批发布)，UTC 或写明时区（`2026-12-24T18:00+08:00`）。其他 playbook
          不受影响。'
  - en: Node operations
    zh: 节点运维
    rows:
      kaiwudb_node:
        en: 'The database node for `decommission` and `replace_node`: a pod''s name or an ordinal. `decommission`
          also takes a node id, such as `id=4`.'
        zh: '`decommission` 和 `replace_node` 的目标节点：Pod 名或序号；`decommission` 也接受 `id=4`。'
      kaiwudb_node_state:
        option: kaiwudb_node_decommission.state
        zh: '`decommissioned` 迁走全部数据；Pod 删除之前可用 `active` 撤销。'
      kaiwudb_kubernetes_node:
        en: For `maintain_node`, the Kubernetes node to drain. For `replace_node`, the one for the new
          volume, by default chosen automatically. For `prepare_nodes`, a host's name in Kubernetes, if
          it differs from the inventory's.
        zh: '`maintain_node`：要维护的 Kubernetes 节点。`replace_node`：新卷所在的 Kubernetes 节点，默认自动选择。`prepare_nodes`：主机在 Kubernetes 中的名称，默认同清单。'
      kaiwudb_lost:
        zh: 确认旧 Pod 不会再运行。Kubernetes 节点无响应或被 cordon 时需要。
      kaiwudb_maintenance_state:
        zh: 维护前设为 `drained`，维护后设为 `ready`。
      kaiwudb_window:
        zh: 节点可以离线多久而不触发补副本。已有更长的设置时保持不变。
  - en: Backup
    zh: 备份
    rows:
      kaiwudb_backup_location:
        option: kaiwudb_backup.location
        zh: 备份位置：控制机上的目录，或 `s3://BUCKET/PREFIX`，可由多个集群共用。恢复时也可以指向单个备份。
      kaiwudb_backup_key:
        option: kaiwudb_backup.key
        zh: 加密备份中 CA、证书、密码和机密参数的密钥，至少 20 个字符，请保存在 Kubernetes 之外。不设置则不备份这些内容。
      kaiwudb_backup_databases:
        option: kaiwudb_backup.databases
        zh: 只备份这些库，如 `[shop]`。默认为全部。
      kaiwudb_backup_tables:
        option: kaiwudb_backup.tables
        zh: 只备份这些表，如 `[shop.orders]`。
      kaiwudb_backup_as_of:
        option: kaiwudb_backup.as_of
        zh: 备份过去某一时刻的数据，如 `-2h` 或 `2026-12-19T16:00+08:00`。默认时区为 UTC。
      kaiwudb_backup_parallel:
        option: kaiwudb_backup.parallel
        zh: 并发的数据库会话数。
      kaiwudb_backup_workers:
        option: kaiwudb_backup.workers
        zh: 在 Kubernetes 内读取时序数据的 Pod 数，执行中断后它们继续工作；`0` 表示由本次执行自己读取。默认：新增 5000 万个值以上为 4，否则为 0。
      kaiwudb_source:
        option: kaiwudb_backup.source
        zh: Kubernetes 之外的 KWDB 的地址和登录信息。备份会读取这个数据库而不是集群，也不需要 Kubernetes。如果备份之后仍有人向它写入，重建会失败。两者都不会修改它的数据。
      kaiwudb_backup_passwords:
        option: kaiwudb_backup.passwords
        zh: 备份密码的哈希值，不加密。建议改用 `kaiwudb_backup_key`。
      kaiwudb_backup_reread:
        option: kaiwudb_backup.reread
        zh: 重新读取全部数据。从存储层的拷贝恢复卷之后，或者对历史时序数据做了不改变行数与总和的修正（修改文本等非数值、平移时间戳、互换取值、微调 FLOAT）之后，请使用一次。
      kaiwudb_backup_keep:
        option: kaiwudb_backup.keep
        zh: 保留的备份个数。最近一个通过校验的备份始终保留。
      kaiwudb_backup_keep_for:
        option: kaiwudb_backup.keep_for
        zh: 备份的保留时长，如 `30d` 或 `6mon`，规则同上。`6M` 是六个月；`6m` 可能是分钟也可能是月，因此只警告、不删除，`0d` 也是如此。
      kaiwudb_backup_max_age:
        en: Age of the newest backup, such as `26h`, at which `backups` fails, and `status` and an alert
          report it.
        zh: 最新备份超过此时长（如 `26h`）时，`backups` 失败，`status` 和告警也会提示。
      kaiwudb_backup_max_verified_age:
        option: kaiwudb_backup_info.max_verified_age
        zh: 最新的已验证备份超过这个时长（如 `8d`）时，`backups` 失败。抽样验证也算在内。
      kaiwudb_backup_schedule:
        zh: '[定时备份](backup.md#定时备份)的时间，如 `hourly`、`daily 02:30` 或 cron 格式。空值表示停止。'
      kaiwudb_backup_image:
        zh: 定时备份的镜像，需要 Python 3.10 及以上和 `libpq`。默认为 Docker Hub 的 `python:3.13`。
      kaiwudb_backup_claim:
        zh: 没有存储桶时，定时备份使用的已有 PVC。
      kaiwudb_backup_account_annotations:
        zh: ServiceAccount `NAME-backups` 的注解，用云上的角色代替密钥。
      kaiwudb_backup_resources:
        zh: 备份容器的资源。默认申请 0.1 核、256Mi；数据库设有 limit 时，上限为 2 核、1Gi。
      kaiwudb_backup_env:
        en: Environment variables for the pods of scheduled backups and for workers. The database's pods do not get them.
        zh: 定时备份的 Pod 和 worker 的环境变量，不会传给数据库的 Pod。
  - en: S3
    zh: S3 对象存储
    rows:
      kaiwudb_s3_endpoint:
        option: kaiwudb_backup.s3_endpoint
        zh: 对象存储的 URL，AWS 不需要。
      kaiwudb_s3_region:
        option: kaiwudb_backup.s3_region
        zh: 存储桶的地域。默认取自 URL 或 AWS 命令行的配置，否则为 `us-east-1`。
      kaiwudb_s3_access_key:
        option: kaiwudb_backup.s3_access_key
        zh: Access Key，默认与 AWS 命令行相同。
      kaiwudb_s3_secret_key:
        option: kaiwudb_backup.s3_secret_key
        zh: Secret Key。
      kaiwudb_s3_session_token:
        option: kaiwudb_backup.s3_session_token
        zh: 临时凭据的会话令牌，默认为 `AWS_SESSION_TOKEN`。
      kaiwudb_s3_ca_cert:
        option: kaiwudb_backup.s3_ca_cert
        zh: 对象存储的 CA 证书路径。
      kaiwudb_s3_addressing_style:
        option: kaiwudb_backup.s3_addressing_style
        zh: 寻址方式。OSS、COS、OBS 和 TOS 默认为 `virtual`，AWS 由 boto3 决定，其他为 `path`。
      kaiwudb_s3_encryption:
        option: kaiwudb_backup.s3_encryption
        zh: 服务端加密方式，仅在存储桶强制要求时设置。
      kaiwudb_s3_kms_key:
        option: kaiwudb_backup.s3_kms_key
        zh: 服务端加密所用 KMS 密钥的 ID 或 ARN。
      kaiwudb_s3_storage_class:
        option: kaiwudb_backup.s3_storage_class
        zh: 存储类型，如 `STANDARD_IA`。不要使用归档类型。
  - en: Restore
    zh: 恢复
    rows:
      kaiwudb_restore_backup:
        option: kaiwudb_restore.backup
        zh: 备份的名称或其唯一前缀。`latest` 为最新的已完成备份。
      kaiwudb_restore_cluster:
        option: kaiwudb_restore.cluster
        zh: 制作备份的集群，默认与目标同名。有多个同名集群时加上 ID，如 `orders-1c2d3e4f`。
      kaiwudb_restore_databases:
        option: kaiwudb_restore.databases
        zh: 要恢复的库：列表，或旧名到新名的字典。默认为全部。
      kaiwudb_restore_tables:
        option: kaiwudb_restore.tables
        zh: 只把这些表恢复到已有的库中，可用字典改名，不含外键。
      kaiwudb_restore_workers:
        option: kaiwudb_restore.workers
        zh: 在 Kubernetes 内加载时序数据的 Pod 数，执行中断后它们继续工作；`0` 表示由本次执行自己加载。默认：5000 万个值以上为 4，否则为 0。
      kaiwudb_restore_include:
        option: kaiwudb_restore.include
        zh: 除数据库外还要恢复的内容。已有的用户保持不变。
      kaiwudb_restore_accept_differences:
        option: kaiwudb_restore.accept_differences
        zh: 接受与备份不一致的表；否则该表保留临时名称，执行以 `differs` 失败。
      kaiwudb_verify_namespace:
        en: Namespace of the temporary cluster of `verify_backup`.
        zh: '`verify_backup` 的临时集群所在的命名空间。'
        default: NAMESPACE-verify
      kaiwudb_verify_time_limit:
        option: kaiwudb_backup_verify.time_limit
        zh: 时限，如 `2h`，到时不再加载时序数据的其他时间段；默认全部加载。表结构、关系表和设备总是全部验证。
      kaiwudb_verify_storage_size:
        en: Size of the temporary cluster's volume. By default that of one node of the live cluster.
        zh: 临时集群的存储卷容量，默认同原集群的一个节点。
      kaiwudb_table:
        en: The table for `recover_table`, such as `shop.orders`.
        zh: '`recover_table` 要找回的表，如 `shop.orders`。'
      kaiwudb_as_of:
        en: The time for `recover_table`, such as `-2h` or `2026-12-21T14:30+08:00`.
        zh: '`recover_table` 恢复到的时间点，如 `-2h` 或 `2026-12-21T14:30+08:00`。'
      kaiwudb_new_name:
        en: Name of the recovered table.
        zh: 找回的表的名称。
        default: TABLE_recovered
  - en: SQL
    zh: SQL
    rows:
      kaiwudb_query:
        option: kaiwudb_sql.query
        zh: 要执行的语句：文本或列表。与 `kaiwudb_sql_file` 二选一。
      kaiwudb_sql_file:
        option: kaiwudb_sql.src
        zh: SQL 脚本的路径。UTF-8 或带 BOM 的 UTF-16，最大 134 MB。
      kaiwudb_sql_unless:
        option: kaiwudb_sql.unless
        zh: 先执行这条只读查询，有结果则不执行语句。
      kaiwudb_database:
        en: Current database of `sql`. `migrate` uses `kaiwudb_migrations_database` instead.
        zh: '`sql` 的当前数据库。`migrate` 使用的是 `kaiwudb_migrations_database`。'
        default: defaultdb
      kaiwudb_sql_single_transaction:
        option: kaiwudb_sql.single_transaction
        zh: 在一个事务中执行全部语句；迁移时每个文件一个事务。
      kaiwudb_sql_statement_timeout:
        en: Seconds that one statement may take; 0 for no limit. `migrate` has none by default.
        zh: 单条语句的最长秒数，0 表示不限。`migrate` 默认不限。
        default: '300'
      kaiwudb_sql_csv_file:
        en: File that gets the last result as [CSV](sql.md#csv-export-and-import).
        zh: 把最后一个结果集写入这个 [CSV](sql.md#csv-导出与导入) 文件。
      kaiwudb_migrations:
        en: Folder with the [migrations](migrations.md) for `migrate`.
        zh: '`migrate` 使用的[迁移文件](migrations.md)目录。'
      kaiwudb_migrations_database:
        en: Current database at the start of each file of `migrate`. It also holds the history of applied files, and must be relational.
        zh: 迁移文件开始时的当前库，迁移记录也保存在其中；必须是关系库。
        default: defaultdb
      kaiwudb_migrations_baseline:
        en: For an [existing database](migrations.md#existing-databases) without a history, the version that its schema already has.
          `migrate` then runs only files with a higher version, and repeatable files.
        zh: 没有迁移记录的[已有数据库](migrations.md#已有数据库)当前所处的版本；只执行更高版本的文件和可重复文件。
      kaiwudb_migrations_placeholders:
        en: Values of the [placeholders](migrations.md#placeholders) in the files, by name.
        zh: 迁移文件中各[占位符](migrations.md#占位符)的值。
      kaiwudb_sql_transport:
        option: kaiwudb_sql.transport
        zh: '`wire` 使用 psycopg；`exec` 使用 Pod 中的命令行，不需要 psycopg，但每条语句各用一个会话，所有值都是文本。'
  - en: Status and reports
    zh: 状态与报告
    rows:
      kaiwudb_details:
        en: With `true`, `status` shows each of several clusters in full.
        zh: '`true` 让 `status` 显示每个集群的详情。'
      kaiwudb_alert:
        en: Whether `status` fails if a cluster has a problem.
        zh: 集群有问题时让 `status` 失败。
        default: 'false'
      kaiwudb_max_silence:
        en: Time [without new values](day-to-day.md#disk-usage-and-ingestion) after which `status` and
          the web UI report a table.
        zh: 表[多久没有新数据](day-to-day.md#磁盘用量与写入监控)时，由 `status` 和 Web 界面报告。
      kaiwudb_fail_on_drift:
        en: Whether `drift` fails if a cluster differs from the inventory. Each cluster can have its own value.
        zh: 有差异时让 `drift` 失败。每个集群可以有自己的值。
        default: 'false'
      kaiwudb_report_file:
        en: File into which `drift` writes the differences as JSON.
        zh: '`drift` 把差异写入这个 JSON 文件。'
      kaiwudb_report_dest:
        en: File, directory or bucket (`s3://backups/reports`) for `report`; a name that ends in `.json`
          gives JSON. Also the file or directory in which `ui` saves its page.
        zh: '`report` 的输出文件、目录或存储桶（`s3://backups/reports`），以 `.json` 结尾则输出 JSON。也是 `ui` 保存页面的文件或目录。'
        default: .
      kaiwudb_support_bundle_dest:
        option: kaiwudb_support_bundle.dest
        zh: 支持包的文件、目录或 `s3://BUCKET/FOLDER`。
      kaiwudb_support_bundle_log_lines:
        option: kaiwudb_support_bundle.log_lines
        zh: 每份日志收集最后多少行，`0` 为不收集。
  - en: Web UI
    zh: Web 界面
    rows:
      kaiwudb_ui_seconds:
        option: kaiwudb_live_page.seconds
        zh: 页面运行多少秒，默认直到手动结束。
      kaiwudb_ui_port:
        en: Local port of the page or the port-forward. If `8080` is in use, a free port is taken.
        zh: 页面或端口转发的本机端口。`8080` 被占用时自动更换。
        default: '8080'
      kaiwudb_ui:
        zh: '`nodeport` 通过 Service `NAME-ui` 在所有 Kubernetes 节点上开放 HTTP 端口，`none` 关闭它。新集群不开放此端口；role `ui` 则默认开放，除非选择 `none` 或端口转发。'
      kaiwudb_ui_node_port:
        zh: HTTP 的节点端口，默认自动分配。
      kaiwudb_ui_forward_seconds:
        zh: 把 HTTP 端口转发到本机的秒数。设置后不会开放 NodePort。
      kaiwudb_ui_address:
        zh: 端口转发监听的地址。
  - en: Sizing
    zh: 容量估算
    rows:
      kaiwudb_size_devices:
        en: Number of devices, for the playbook `size`.
        zh: playbook `size`：设备数。
      kaiwudb_size_every:
        en: Time between two rows of a device.
        zh: 每台设备的写入间隔。
        default: 1s
      kaiwudb_size_values:
        en: Number of values in a row.
        zh: 每行的值的个数。
        default: '1'
      kaiwudb_size_retention:
        en: How long rows are kept.
        zh: 数据保留时长。
        default: 365d
      kaiwudb_size_sync_time:
        en: Time that a sync takes on the volumes, as the first `deploy` prints it.
        zh: 存储卷上一次刷盘的耗时，首次 `deploy` 会打印该值。
        default: 2ms
  - en: Service account
    zh: 服务账号
    rows:
      kaiwudb_account:
        option: kaiwudb_account.account
        zh: ServiceAccount、Role 及其绑定的名称。
      kaiwudb_account_kubeconfig:
        option: kaiwudb_account.dest
        zh: 为账号生成的 kubeconfig 的路径。
      kaiwudb_account_cluster_wide:
        option: kaiwudb_account.cluster_wide
        zh: 是否授予集群级权限；本地卷、节点维护和创建命名空间需要。默认保持现状。
      kaiwudb_account_lasting:
        option: kaiwudb_account.lasting
        zh: 使用长期令牌，并把所有集群写入同一份 kubeconfig。
      kaiwudb_account_hours:
        option: kaiwudb_account.hours
        zh: 非长期令牌的有效小时数，可能受 API Server 限制。
      kaiwudb_account_renew_after:
        option: kaiwudb_account.renew_after
        zh: 令牌使用多久之后才轮换。
      kaiwudb_account_state:
        option: kaiwudb_account.state
        zh: '`absent` 删除账号并使令牌失效；`renewed` 轮换长期令牌。'
  - en: Disk preparation
    zh: 磁盘准备
    rows:
      kaiwudb_nodes:
        en: Host pattern of the machines for `prepare_nodes`.
        zh: '`prepare_nodes` 处理的机器，主机模式。'
        default: kaiwudb_kubernetes_nodes
      kaiwudb_nodes_connection:
        en: Ansible's connection to these machines.
        zh: 连接这些机器的方式。
        default: ssh
      kaiwudb_nodes_python:
        en: Python on these machines.
        zh: 这些机器上的 Python。
        default: auto_silent
      kaiwudb_local_device:
        zh: 挂载到 `kaiwudb_local_path` 的块设备，建议使用 `/dev/disk/by-id` 下的名称。默认使用现有的文件系统。
      kaiwudb_local_fstype:
        zh: 文件系统：`ext4`（默认，持久性模式 `journal` 需要它和挂载选项 `data=journal`）或 `xfs`（升级时的快照几乎不占时间和空间）。不会覆盖已有的文件系统。
      kaiwudb_local_mount_options:
        zh: 挂载选项，总会加上 `nofail`。新条目默认为 `noatime`，修改在下次挂载时生效。
      kaiwudb_local_owner:
        zh: 目录的属主。默认不变，新目录属于 root。
      kaiwudb_local_group:
        zh: 目录的属组。
      kaiwudb_local_mode:
        zh: 目录的权限，如 `'0750'`。默认不变，新目录为 `0755`。
      kaiwudb_local_min_free:
        zh: 最小剩余空间，如 `500Gi`。不足时拒绝新建，对已有目录只警告。
      kaiwudb_local_directories:
        zh: 各个卷的目录名，不检查已有的内容。
      kaiwudb_local_new_directories:
        zh: 新卷的目录名，目录非空则拒绝。`prepare_nodes` 会自动填写。
      kaiwudb_local_transparent_hugepages:
        zh: 透明大页为 `always` 时：`warn`、`fail` 或 `ignore`。
      kaiwudb_local_clock:
        zh: 时钟未同步时：`warn`、`fail` 或 `ignore`。
      kaiwudb_local_max_map_count:
        zh: '`vm.max_map_count` 的下限，立即生效并写入 `/etc/sysctl.d/90-kaiwudb.conf`。默认不修改。'
  - en: AWX setup
    zh: AWX 配置
    of_example: true # no playbook or role of the collection knows them
    rows:
      kaiwudb_awx_project_url:
        en: Git repository of the project, for [`configure.yml`](awx.md).
        zh: '[`configure.yml`](awx.md) 所用项目的 git 仓库。'
      kaiwudb_awx_project_branch:
        en: Branch of the project.
        zh: 项目的分支。
      kaiwudb_awx_project_credential:
        en: AWX credential for a private git repository.
        zh: 访问私有仓库的 AWX 凭证。
      kaiwudb_awx_inventory_file:
        en: Inventory file in the project.
        zh: 项目中的清单文件。
        default: inventory.yml
      kaiwudb_awx_image:
        en: Image of the execution environment.
        zh: 执行环境的镜像。
      kaiwudb_awx_kubeconfig_file:
        en: Kubeconfig for the jobs. Only needed at first, and to replace it.
        zh: 作业使用的 kubeconfig。仅首次配置和替换时需要。
      kaiwudb_awx_replace_kubeconfig:
        en: Replace the kubeconfig in AWX.
        zh: 替换 AWX 中的 kubeconfig。
        default: 'false'
      kaiwudb_awx_organization:
        en: Organisation in AWX.
        zh: AWX 中的组织。
        default: Default
      kaiwudb_awx_create_organization:
        en: Create the organisation if AWX lacks it.
        zh: 组织不存在时创建。
        default: 'false'
      kaiwudb_awx_galaxy_credentials:
        en: Galaxy credentials of a new organisation.
        zh: 新建组织的 Galaxy 凭证。
        default: Ansible Galaxy
      kaiwudb_awx_bucket_credential:
        en: A new or existing *Amazon Web Services* credential for the bucket; empty for none.
        zh: 存储桶的 *Amazon Web Services* 凭证，可以是已有的；空值表示不使用。
        default: KaiwuDB bucket
      kaiwudb_awx_replace_bucket_keys:
        en: Replace the bucket's keys in AWX.
        zh: 替换 AWX 中存储桶的密钥。
        default: 'false'
      kaiwudb_awx_renewal_credential:
        en: AWX credential for [token rotation](awx.md#token-rotation).
        zh: 用于[令牌轮换](awx.md#令牌轮换)的 AWX 凭证。
      kaiwudb_awx_vault_credential:
        en: AWX credential that opens the inventory's `!vault` values.
        zh: 用于解密清单中 `!vault` 值的 AWX 凭证。
      kaiwudb_awx_registry_credential:
        en: AWX credential for the registry of the image.
        zh: 访问镜像仓库的 AWX 凭证。
      kaiwudb_awx_instance_group:
        en: Instance group or container group in which the jobs run.
        zh: 运行作业的实例组或容器组。
      kaiwudb_awx_notification:
        en: Notification template of the organisation, for failed jobs and approvals.
        zh: 本组织的通知模板，用于作业失败和审批。
      kaiwudb_awx_operators:
        en: Team that may [launch](awx.md#teams-credentials-and-notifications) the workflows and most jobs.
        zh: 可以[启动](awx.md#团队凭证与通知)工作流和大部分作业的团队。
      kaiwudb_awx_approvers:
        en: Team that may launch everything, and approve.
        zh: 可以启动全部作业并审批的团队。
      kaiwudb_awx_schedules:
        en: The schedules. By default those of `job-templates.yml`.
        zh: 定时任务，默认见 `job-templates.yml`。
      kaiwudb_awx_time_zone:
        en: Time zone of the schedules, such as `Asia/Shanghai`.
        zh: 定时任务的时区，如 `Asia/Shanghai`。
        default: UTC
  - en: Results
    zh: 返回的变量
    rows:
      kaiwudb_result:
        en: 'Set by the roles: the result of their module.'
        zh: role 返回的模块结果。
      kaiwudb_job:
        en: 'Set by playbooks: the [artifact](limits.md#job-artifacts) for the next AWX job.'
        zh: playbook 留给下一个 AWX 作业的[产物](limits.md#作业产物)。
      kaiwudb_live:
        en: 'Set by the [dynamic inventory](many-clusters.md#dynamic-inventory): the cluster''s state
          in Kubernetes.'
        zh: '[动态清单](many-clusters.md#动态清单)提供的集群状态。'
