# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lists all options of a cluster in one table.

Modules build their argument specs from it at run time. `make generate` creates the doc fragment and the roles'
argument_specs, defaults, tasks and README tables from it, and a unit test checks that these files are up to date.

An option that the user does not give keeps its value in an existing cluster. `default` is its value in a new one.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

SECURITY = ("generated", "provided", "cert_manager", "insecure")
OPERATIONS = ("create", "initialize", "reconfigure", "scale_out", "scale_in", "upgrade", "finalize", "remove")
MAX_REPLICAS = 500
MAX_NETWORKS = 1000


Options = t.Mapping[str, t.Any]  # values of options by their names
ArgumentSpec = dict[str, dict[str, t.Any]]  # the arguments of a module, in Ansible's format


@dataclass(frozen=True)
class Option:
    """An option of `kaiwudb_cluster`, and the variable `kaiwudb_NAME` of the roles."""

    name: str
    kind: str  # the kind of its value: a key of `allowed_values.OPTION_PARSERS`
    text: tuple[str, ...]  # documentation, one sentence per entry
    default: t.Any = None  # the value in a new cluster; None: it has none
    trial: t.Any = None  # the same with `profile=trial`; None: no difference
    choices: tuple[str, ...] = ()  # the allowed values
    # `identity`: says which cluster is meant. `template`: shapes the pods, so a change restarts them. `object`:
    # shapes other objects. `volume`: shapes volumes. `run`: only concerns this run, and is not remembered.
    scope: str = "run"
    required: bool = False  # must be given for a new cluster
    fixed: bool = False  # cannot change after the cluster is created
    minimum: int | None = None  # the least number allowed
    former: str = ""  # its name in an earlier release; Ansible accepts it with a warning until 2.0.0
    empty_means_off: bool = False  # whether an empty text switches the option off, instead of meaning "not given"


def _build_option(name: str, kind: str, *documentation: str, **other_fields: t.Any) -> Option:
    return Option(name, kind, documentation, **other_fields)


OPTIONS: tuple[Option, ...] = (
    _build_option(
        "name",
        "dns_label",
        "Name of the cluster, of its StatefulSet and of its headless Service. All other names begin with it.",
        "A DNS label of at most 40 characters.",
        scope="identity",
        required=True,
        fixed=True,
    ),
    _build_option("namespace", "dns_label", "Namespace of the cluster.", scope="identity", required=True, fixed=True),
    _build_option(
        "create_namespace",
        "bool",
        "Create the namespace if it does not exist.",
        "When the cluster is removed, such a namespace is deleted only if the account can see that it is empty.",
        default=False,
    ),
    _build_option(
        "profile",
        "str",
        "Set of defaults for other options, which only matters when the cluster is created. Options that you give take precedence.",
        "V(trial) is for one small Kubernetes node, such as a laptop: the database nodes may share it, request no resources, and have small "
        "caches and volumes.",
        default="production",
        choices=("production", "trial"),
    ),
    _build_option(
        "engine",
        "str",
        "The database: V(kwdb) is KWDB or KaiwuDB 3.0 and later, V(kwdb2) is 2.x, V(bini) is an older product of the family.",
        default="kwdb",
        choices=("kwdb", "kwdb2", "bini"),
        scope="template",
        fixed=True,
    ),
    _build_option(
        "image",
        "image",
        "Image of the database, with its registry and a tag or a digest.",
        "Another image for an existing cluster is an upgrade.",
        "If you only add V(docker.io/) to the name, a running cluster keeps the short name until you run the playbook C(upgrade).",
        scope="template",
        required=True,
    ),
    _build_option(
        "image_pull_policy",
        "str",
        "When kubelets pull the image.",
        default="IfNotPresent",
        choices=("Always", "IfNotPresent", "Never"),
        scope="template",
    ),
    _build_option(
        "image_pull_secrets",
        "names",
        "Names of the Secrets that hold registry credentials.",
        default=(),
        scope="template",
    ),
    _build_option(
        "binary", "str", "Path of the database binary in the image, if it is not the usual one.", scope="template"
    ),
    _build_option(
        "security",
        "str",
        "Whether the cluster uses TLS, and who issues its certificates.",
        "V(generated): TLS, with certificates that the collection creates and renews. Applications log in with a password from the Secret "
        "C(NAME-app).",
        "V(provided): the same with your own certificates, from O(certificates_secret).",
        "V(cert_manager): the same with certificates that cert-manager issues and renews, from O(issuer).",
        "V(insecure): no TLS and no passwords. Everybody who reaches the port is root.",
        "A change from or to V(insecure) stops all nodes for about half a minute, because secure and insecure nodes cannot talk to each other. "
        "Such a change needs O(confirm), and nothing else may change in the same run.",
        choices=SECURITY,
        scope="object",
        required=True,
    ),
    _build_option(
        "certificates_secret",
        "dns_name",
        "For O(security=provided): the Secret in the cluster's namespace with C(ca.crt), C(node.crt), C(node.key), C(client.root.crt) and "
        "C(client.root.key). C(tls.crt) and C(tls.key) also work for the node's certificate.",
        "If you change the Secret, the next run puts the new certificates into force, without a restart.",
        scope="object",
    ),
    _build_option(
        "issuer",
        "issuer",
        "For O(security=cert_manager): the issuer, as V(Issuer/NAME) in the cluster's namespace or V(ClusterIssuer/NAME).",
        "By default cert-manager creates a CA for this cluster and keeps it in the Secret C(NAME-ca-tls).",
        "Renewed certificates come into force with the next run, without a restart.",
        scope="object",
    ),
    _build_option(
        "certificate_days",
        "int",
        "For O(security=generated) and V(cert_manager): days for which certificates of nodes and of root are valid. The CA is valid for ten years.",
        "When less than a third of this time is left, a run or cert-manager renews them, without a restart.",
        default=365,
        scope="object",
        minimum=2,
    ),
    _build_option(
        "ca_certificate",
        "pem",
        "For O(security=generated): your own CA for the database (not that of the API server), as PEM text; together with O(ca_key).",
        "By default the collection creates a CA and keeps it in the Secret C(NAME-ca).",
    ),
    _build_option(
        "ca_key",
        "pem",
        "The key of O(ca_certificate), as PEM text, from a vault. The key is not stored in the Kubernetes cluster.",
        "Later runs without this key do not change certificates, and say when they need the key.",
    ),
    _build_option(
        "certificates_since",
        "time",
        "For O(security=generated): replace certificates of nodes and of root that are older than this time, without a restart.",
        "A day (V(2026-12-17)) or a time (V(2026-12-17T09:00+08:00)), not in the future. Without a time zone it is UTC.",
    ),
    _build_option(
        "ca_since",
        "time",
        "For O(security=generated): replace the CA if it is older than this time. Pods and C(ca.crt) in C(NAME-app) then have the new CA and the "
        "old one. When all applications have the new C(ca.crt), a run with the operation V(finalize) replaces all certificates of the old CA and "
        "stops trusting it.",
    ),
    _build_option(
        "replicas",
        "replicas",
        "Number of database nodes. Each has one pod.",
        f"From 3 to {MAX_REPLICAS}; V(1) only together with C(single_node=true).",
        default=3,
        scope="object",
        minimum=1,
    ),
    _build_option(
        "single_node",
        "bool",
        "One database node without replication (C(start-single-node)).",
        default=False,
        scope="template",
        fixed=True,
    ),
    _build_option(
        "single_replica",
        "bool",
        "Several nodes without replication (C(start-single-replica)): faster writes, but all data exists only once. A lost disk is lost data, and while "
        "one node is down, queries hang and inserts fail.",
        "Such a cluster can grow, but never shrink. A change of image or options stops all nodes for about half a minute, and needs O(confirm).",
        "For another kind of cluster, create a new one and restore a backup there.",
        default=False,
        scope="template",
        fixed=True,
    ),
    _build_option(
        "storage_size",
        "quantity",
        "Size of each node's volume, a Kubernetes quantity such as V(500Gi). A smaller size replaces the volumes, like another O(storage_class).",
        "If the storage class expands volumes, no pod restarts. Local volumes get new claims one by one: each pod restarts after its gates, with "
        "the same data and directory. With other storage classes each node leaves in turn and comes back with an empty volume.",
        default="10Gi",
        trial="1Gi",
        scope="volume",
    ),
    _build_option(
        "storage_limit",
        "quantity",
        "Largest size to which volumes grow by themselves. If a volume is more than 75 % full, a run enlarges all volumes by at least half, and "
        "by what time series will add in four weeks.",
        "If a node has stopped because its volume was full, the run starts this node again. O(storage_size) is then the initial size.",
        "Only for O(storage=dynamic), with a storage class that expands volumes. By default volumes only grow with O(storage_size).",
        scope="volume",
    ),
    _build_option(
        "storage",
        "str",
        "V(local): a directory on a Kubernetes node, with one PersistentVolume for each pod.",
        "V(dynamic): the storage class provides the volumes.",
        "A new cluster gets V(local) if you set an option of local volumes, or if Kubernetes has no suitable storage class. Otherwise it gets V(dynamic).",
        "If the suitable class is not the default class, name it in O(storage_class).",
        choices=("local", "dynamic"),
        scope="volume",
        fixed=True,
    ),
    _build_option(
        "storage_class",
        "dns_name",
        "Storage class of the claims. For C(storage=local) it is only a label that claims and volumes share.",
        "Default: for C(storage=dynamic) the default class of the Kubernetes cluster, for C(storage=local) V(kaiwudb-local).",
        "With C(storage=dynamic), another class replaces the volumes one by one. That needs O(confirm) and four nodes.",
        scope="volume",
    ),
    _build_option(
        "local_path",
        "path",
        "Directory on the Kubernetes nodes. Each volume gets its own directory in it.",
        default="/var/lib/kaiwudb",
        scope="volume",
    ),
    _build_option(
        "local_nodes",
        "names",
        "Kubernetes nodes that may have volumes. Default: all schedulable ones.",
        default=(),
        scope="volume",
    ),
    _build_option(
        "local_pv_prepare",
        "str",
        "Who creates the directories of local volumes. V(pod): a short-lived pod on each Kubernetes node. V(ssh): the playbook C(prepare_nodes), "
        "which you run before. V(none): you.",
        "With V(ssh) and V(none), the empty directory stays when its volume is removed.",
        default="pod",
        choices=("pod", "ssh", "none"),
        scope="volume",
    ),
    _build_option(
        "volumes",
        "str",
        "What happens to the data when a node leaves the cluster, or the cluster is removed. V(retain) keeps volume and claim.",
        "V(archive) keeps the data aside: on a local disk under another directory name (in a subdirectory if the directory is a mount point), with a "
        "storage class in a volume without a claim.",
        "V(delete) deletes only the Kubernetes objects. Files on local disks stay, but a storage class with the reclaim policy C(Delete) erases the data.",
        "V(wipe) erases the data, in a pod that checks that nothing is left.",
        "The data of a node that left is never used again. If it was kept, scaling out needs V(archive) or V(wipe).",
        default="retain",
        choices=("retain", "archive", "delete", "wipe"),
    ),
    _build_option("cpu", "quantity", "CPU request and limit of each database node.", scope="template"),
    _build_option("memory", "quantity", "Memory request and limit of each database node.", scope="template"),
    _build_option(
        "resources",
        "dict",
        "Resources of the database container as in Kubernetes. They override O(cpu) and O(memory). An empty value requests nothing.",
        "If none of these three options is given, each node of a new cluster requests 4 cores and 8Gi, if all Kubernetes nodes that may have a "
        "pod have them free. Otherwise, or if the account may not list the pods of other namespaces, it requests nothing.",
        trial={},
        scope="template",
    ),
    _build_option(
        "durability",
        "str",
        "What a power failure does to time series. Relational tables are safe either way.",
        "V(journal): rows reach the disk before they are acknowledged, at nearly full speed. This needs ext4 with C(data=journal), "
        "on Linux 5.10 or later.",
        "V(sync): the same on any file system, but the disk has to sync twice for each device in a statement. This needs KWDB 3.1 or later.",
        "V(fast): a power failure can lose the last minute, and damage the stores.",
        "V(auto): existing data keeps its mode. A new cluster gets V(journal) if its volumes and its release allow that, or else V(sync).",
        "A new production cluster gets V(auto). Trial and adopted clusters have V(fast).",
        "Values in O(settings) override the settings of the mode. A later run without these values restores those of the mode.",
        "Only a change from or to V(fast) restarts the nodes, one by one.",
        choices=("sync", "fast", "journal", "auto"),
        scope="template",
    ),
    _build_option(
        "cache",
        "memory_share",
        "C(--cache) of the database: a size such as V(2GiB), or a share of the memory such as V(.25) or V(25%).",
        "V(auto) is a quarter of the pod's memory limit, or else of its request, or else of the machine's memory.",
        "A trial cluster gets V(128MiB). Clusters from before release 1.4 keep V(.25).",
        default=".25",
        trial="128MiB",
        scope="template",
    ),
    _build_option(
        "max_sql_memory",
        "memory_share",
        "C(--max-sql-memory) of the database, written like O(cache).",
        default=".25",
        trial="128MiB",
        scope="template",
    ),
    _build_option(
        "extra_args", "arguments", "More arguments for the database's start command.", default=(), scope="template"
    ),
    _build_option(
        "env",
        "dict",
        "Environment variables of the database container, as a mapping of names to texts. The text is not changed: $$ and $(NAME) have "
        "no special meaning.",
        "Write numbers, C(yes) and similar values in quotes.",
        scope="template",
    ),
    _build_option("sql_port", "port", "Port for SQL and between nodes.", default=26257, scope="template", fixed=True),
    _build_option("http_port", "port", "Port for HTTP.", default=8080, scope="template", fixed=True),
    _build_option(
        "brpc_port",
        "port",
        "Port of the database's second protocol between nodes (only engine V(kwdb)).",
        default=27257,
        scope="template",
        fixed=True,
    ),
    _build_option(
        "cluster_domain",
        "dns_name",
        "DNS domain of the Kubernetes cluster.",
        default="cluster.local",
        scope="template",
        fixed=True,
    ),
    _build_option(
        "anti_affinity",
        "str",
        "V(required): each database node needs a Kubernetes node of its own. V(preferred): database nodes share a Kubernetes node if there are "
        "too few.",
        default="required",
        trial="preferred",
        choices=("required", "preferred"),
        scope="template",
    ),
    _build_option(
        "locality",
        "str",
        "Which location the database knows for its nodes (C(--locality)), so that it can spread replicas.",
        "V(zone): region and zone of the Kubernetes node, from its labels C(topology.kubernetes.io/region) and C(…/zone). With "
        "O(storage=dynamic), the scheduler also spreads new pods over the zones.",
        "V(node): the same, and each database node is also a region of its own, named after its pod (C(region=orders-0)). "
        "C(ALTER TABLE … CONFIGURE ZONE USING REBALANCE) and constraints for a single node need this.",
        "V(none): no location. The database then treats each node as its own region (C(region=NODE1)).",
        "A new cluster gets V(node) if its Kubernetes nodes have zones or do not exist yet, and otherwise V(none). "
        "A single node or a single-replica cluster always has V(none).",
        choices=("zone", "node", "none"),
        scope="template",
    ),
    _build_option("node_selector", "dict", "Labels that a Kubernetes node needs to get a pod.", scope="template"),
    _build_option("tolerations", "list", "Tolerations of the pods, as Kubernetes writes them.", scope="template"),
    _build_option("pod_labels", "texts", "More labels for the pods.", scope="template"),
    _build_option("pod_annotations", "texts", "Annotations of the pods.", scope="template"),
    _build_option(
        "restart_id",
        "str",
        "Any text, such as a date. A new text restarts all nodes.",
        scope="template",
    ),
    _build_option(
        "run_as",
        "str",
        "V(restricted): user 1000, without privileges and with a read-only root file system, as the Pod Security Standard C(restricted) requires.",
        "V(image): the user of the image, usually root.",
        "V(openshift): like V(restricted), but with the user and group that OpenShift assigns under its constraint C(restricted-v2).",
        "Default: V(openshift) for a new cluster on OpenShift, else V(restricted) for a secure cluster and V(image) for an insecure one. "
        "O(pod_security_context) and O(container_security_context) override their parts.",
        choices=("restricted", "image", "openshift"),
        scope="template",
    ),
    _build_option(
        "pod_security_context",
        "dict",
        "Security context of the pods.",
        "If they run as root, give a C(fsGroup) other than 1000. Otherwise the database cannot open its files after a later change to O(run_as=restricted).",
        scope="template",
    ),
    _build_option(
        "container_security_context", "dict", "Security context of the database container.", scope="template"
    ),
    _build_option("priority_class", "dns_name", "Priority class of the pods.", scope="template"),
    _build_option(
        "pre_stop_seconds",
        "seconds",
        "Seconds that a pod waits before it stops, so that Services first stop sending clients to it.",
        default=5,
        scope="template",
        minimum=0,
    ),
    _build_option(
        "termination_grace_period",
        "seconds",
        "Seconds that the database may take to drain. The database itself sets no limit.",
        default=120,
        scope="template",
        minimum=1,
    ),
    _build_option(
        "pod_overrides",
        "dict",
        "Fields of the pod template for which there is no option. They are merged into the template: mounts by their C(mountPath), other "
        "lists of named items by their names.",
        scope="template",
    ),
    _build_option(
        "service_type",
        "str",
        "Type of the public Service. To give an insecure cluster V(LoadBalancer), you need O(confirm).",
        default="ClusterIP",
        choices=("ClusterIP", "NodePort", "LoadBalancer"),
        scope="object",
    ),
    _build_option("service_labels", "texts", "More labels for all Services of the cluster.", scope="object"),
    _build_option("service_annotations", "texts", "Annotations of the public Service.", scope="object"),
    _build_option(
        "sql_node_port",
        "port",
        "Node port for SQL with O(service_type=NodePort). By default Kubernetes chooses one.",
        scope="object",
    ),
    _build_option(
        "ui",
        "str",
        "V(nodeport): a separate Service, C(NAME-ui), opens the HTTP port (never SQL) on every Kubernetes node. V(none) closes it.",
        "A new cluster has no such port. The role C(ui) opens it unless you choose V(none) or a port-forward.",
        default="none",
        choices=("none", "nodeport"),
        scope="object",
    ),
    _build_option("ui_node_port", "port", "The node port for HTTP. By default Kubernetes chooses one.", scope="object"),
    _build_option(
        "outside",
        "str",
        "How clients outside Kubernetes, such as devices, reach the SQL port.",
        "V(nodeport) and V(loadbalancer) create a separate Service, C(NAME-outside), which opens SQL (never HTTP).",
        "To open an insecure cluster, you need O(confirm).",
        default="none",
        choices=("none", "nodeport", "loadbalancer"),
        scope="object",
    ),
    _build_option(
        "outside_hosts",
        "hosts",
        "Names and IP addresses under which clients outside Kubernetes reach the cluster. On a secure cluster, the nodes' certificates get these "
        "names without a restart, so that clients can check the server. A name may begin with C(*.).",
        default=(),
        scope="object",
    ),
    _build_option(
        "outside_sources",
        "networks",
        f"Addresses from which clients may use O(outside): up to {MAX_NETWORKS} ranges such as V(203.0.113.0/24). Default: all.",
        "The Service then keeps the clients' addresses (C(externalTrafficPolicy=Local)), so a node port answers only on Kubernetes nodes with a "
        "database pod. A load balancer refuses other clients itself; a node port needs the O(network_policy) of a secure cluster.",
        default=(),
        scope="object",
    ),
    _build_option(
        "outside_port",
        "port",
        "The node port of O(outside=nodeport), or the port of O(outside=loadbalancer). Default: Kubernetes chooses the node port; a load balancer has "
        "O(sql_port).",
        scope="object",
    ),
    _build_option(
        "outside_annotations",
        "texts",
        "Annotations of the Service C(NAME-outside), with which cloud providers configure load balancers.",
        scope="object",
    ),
    _build_option(
        "network_policy",
        "bool",
        "On a secure cluster a NetworkPolicy protects the ports. Nodes can reach each other, O(sql_clients) the SQL port, O(http_clients) and "
        "Prometheus the HTTP port.",
        "This needs a cluster network that enforces policies; others ignore them.",
        default=True,
        scope="object",
    ),
    _build_option(
        "sql_clients",
        "list",
        "Who may reach the SQL port, in the form of a NetworkPolicy's C(from). Default: everybody.",
        scope="object",
    ),
    _build_option(
        "http_clients",
        "list",
        "Who besides Prometheus may reach the HTTP port, in the form of a NetworkPolicy's C(from). Default: nobody. A port-forward always works.",
        scope="object",
    ),
    _build_option(
        "monitoring",
        "str",
        "How Prometheus finds the cluster.",
        "V(pod_monitor) is for the Prometheus Operator: a PodMonitor, a PrometheusRule with alerts, and a dashboard that Grafana's sidecar loads.",
        "V(annotations) adds C(prometheus.io/scrape), C(port) and C(path) to the headless Service.",
        default="none",
        choices=("none", "annotations", "pod_monitor"),
        scope="object",
    ),
    _build_option(
        "monitoring_labels",
        "texts",
        "More labels for the objects of O(monitoring=pod_monitor), if your Prometheus only reads objects with certain labels. For "
        "kube-prometheus-stack V({release: NAME}).",
        scope="object",
    ),
    _build_option(
        "deletion_protection", "bool", "Refuse to remove a cluster that has user tables.", default=True, scope="object"
    ),
    _build_option(
        "backup_schedule",
        "schedule",
        "When a CronJob of the cluster makes backups: V(hourly), V(every 6 hours), V(daily 02:30), V(weekdays 02:30 Asia/Shanghai), or cron's five "
        "fields.",
        "Without a time zone a time is UTC. An empty value ends the schedule; its backups stay.",
        "The roles take location and other options from the variables of the playbook C(backup).",
        scope="object",
        empty_means_off=True,
    ),
    _build_option(
        "backup_image",
        "image",
        "Image for scheduled backups and workers. It needs Python 3.10 or later and C(libpq), like the official C(python) images, but not the slim ones.",
        "Default: V(docker.io/library/python:3.13). Without access to public registries, copy this image into your own registry.",
        scope="object",
    ),
    _build_option(
        "backup_claim",
        "dns_name",
        "A PersistentVolumeClaim for scheduled backups, if there is no bucket. It must exist, best on other storage than the database's.",
        scope="object",
    ),
    _build_option(
        "backup_account_annotations",
        "texts",
        "Annotations of the ServiceAccount C(NAME-backups) of scheduled backups. With them a cloud gives the pods a role for the bucket, instead of keys: on "
        "Amazon EKS V({eks.amazonaws.com/role-arn: ARN}).",
        scope="object",
    ),
    _build_option(
        "backup_resources",
        "dict",
        "Resources of the container that makes scheduled backups, as in Kubernetes.",
        "Default: it requests 0.1 cores and 256Mi. If the database has limits, it may use up to 2 cores and 1Gi.",
        scope="object",
    ),
    _build_option(
        "backup_options",
        "dict",
        "Options of M(kaiwudb.kubernetes.kaiwudb_backup) for scheduled backups, such as C(location) and C(keep_for). Kept in the Secret C(NAME-backups).",
        "A rollback to a snapshot writes its backup to the same location. A removal marks the backups there that may have wrong values.",
    ),
    _build_option(
        "users",
        "named",
        "Users and roles in the database: for each of them a name, or C(name) and other options of M(kaiwudb.kubernetes.kaiwudb_user).",
        "Instead of C(password) you can give C(password_secret): V(NAME/KEY) of a Secret in the cluster's namespace. If a new user of a secure "
        "cluster has neither, a new password is stored in the Secret C(NAME-users) under the user's name.",
        "C(secret) creates a Secret like C(NAME-app), from which programs read how to log in as this user: V(NAME), or V(NAMESPACE/NAME) for a "
        "program in another namespace. C(database) is the database in its address.",
        "Users that are not listed stay as they are. The same holds for databases, grants, settings, zones and streams.",
    ),
    _build_option(
        "databases",
        "named",
        "Databases: for each of them a name, or C(name) and other options of M(kaiwudb.kubernetes.kaiwudb_db).",
    ),
    _build_option(
        "grants",
        "list",
        "What users and roles may do in databases and with their tables, each with the options of M(kaiwudb.kubernetes.kaiwudb_privs).",
    ),
    _build_option(
        "settings",
        "dict",
        "Cluster settings, as a mapping of names to values. V(null) sets a setting back to its default.",
    ),
    _build_option(
        "zones", "list", "Number and location of replicas, each with the options of M(kaiwudb.kubernetes.kaiwudb_zone)."
    ),
    _build_option(
        "streams",
        "list",
        "Streams, which keep a summary of a time series in another table: for each of them C(name) and other options of "
        "M(kaiwudb.kubernetes.kaiwudb_stream). If the tables of a stream do not exist yet, a later run creates it.",
    ),
    _build_option(
        "operations",
        "operations",
        "What this run may do. If the cluster needs another operation, the run refuses before it changes anything.",
        "If only a later step is not allowed, such as initialise after create, the run does the other steps and returns this one as "
        "RV(ignore:remaining).",
        "V(finalize) raises the cluster version when every node runs the new release. This cannot be undone, so it is not allowed by default.",
        default=tuple(name for name in OPERATIONS if name not in ("finalize", "remove")),
        choices=OPERATIONS,
    ),
    _build_option(
        "defer",
        "bool",
        "Return changes that O(operations) does not allow as RV(ignore:remaining), instead of refusing the run. In check mode, a missing cluster or "
        "namespace is then only a warning, because an earlier task may create it.",
        "The roles C(statefulset), C(init), C(scale) and C(upgrade) set it, so that they can follow each other in one play.",
        default=False,
    ),
    _build_option(
        "confirm",
        "str",
        "The cluster's name, to confirm a run that removes nodes, replaces volumes, stops all nodes, rolls back to a snapshot, removes the cluster, "
        "opens an insecure one to the outside, or shortens the C(retentions) of a database.",
        "To accept a new database that has taken the place of the recorded one, give the id of the new database. "
        "Give the cluster's id if you have moved the store within its volume, or if only its local directories are left.",
        "To remove nodes, you can also give their number (V(1) for 4→3); until 2.0.0 a run without it only warns. To shorten the C(retentions) "
        "of one database, you can also give the name of this database.",
    ),
    _build_option(
        "forget",
        "forgettable",
        "Names of options that go back to their defaults. Without this option, the cluster keeps the value of every option that you do not give.",
        default=(),
    ),
    _build_option(
        "strict",
        "bool",
        "Fail instead of warning about variables C(kaiwudb_…) that the collection does not know, about values in force that are not in the "
        "inventory, about changes that a role leaves undone, and about nodes that would leave without O(confirm).",
        default=False,
    ),
    _build_option(
        "waive", "gates", "Names of gates (safety checks) that do not stop this run if they fail.", default=()
    ),
    _build_option(
        "max_runtime",
        "seconds",
        "Seconds after which the run stops with success and RV(ignore:in_progress=true). Run again to continue.",
        "V(0) means no limit.",
        default=0,
        minimum=0,
    ),
    _build_option(
        "wait_timeout",
        "seconds",
        "Seconds that a run waits without any progress before it fails.",
        default=600,
        minimum=10,
    ),
    _build_option(
        "stall_timeout",
        "seconds",
        "Seconds without a moved replica after which a decommission counts as stalled.",
        "Default: ten times as long as the largest range needs at the database's snapshot rate, at least 300. That is 7 hours for 38 GiB.",
        minimum=10,
    ),
    _build_option(
        "soak",
        "seconds",
        "Seconds that a restarted node must stay healthy before the next one restarts.",
        default=0,
        minimum=0,
    ),
    _build_option(
        "pause_after",
        "int",
        "Number of pods with the new image or options after which the run stops, with success and RV(ignore:held=true). These pods are the canary.",
        "The same run without this option continues; the old image undoes the canary. V(0) means no stop.",
        default=0,
        minimum=0,
    ),
    _build_option(
        "restart_together",
        "together",
        "How many pods of one zone restart at the same time: a number, or V(zone) for all of them.",
        "Every range keeps a majority of its replicas. Where ranges do not allow it, fewer pods restart together, and the plan says why.",
        "Meanwhile the database has less computing power. Needs nodes with a zone (O(locality)). The pods of O(pause_after) restart one by one.",
        default=1,
        minimum=1,
    ),
    _build_option(
        "pre_pull",
        "bool",
        "Run the new image once on every Kubernetes node that needs it, before the first pod restarts.",
        "If one of them cannot pull the image, the upgrade ends and nothing has restarted.",
        default=True,
    ),
    _build_option(
        "upgrade_offline",
        "bool",
        "Stop all nodes before the new image starts, instead of restarting them one by one. Applications cannot use the database meanwhile.",
        "So nodes of the old and the new release never run at the same time. A cluster with time series needs this, unless the two releases are "
        "proven to run together.",
        default=False,
    ),
    _build_option(
        "upgrade_snapshot",
        "bool",
        "Upgrade offline, and take a snapshot of all stores while the nodes are stopped: with reflinks, with VolumeSnapshots, or as a copy.",
        "A failed upgrade then returns by itself. Later, an upgrade to the old image is a rollback that keeps the rows of time series. The "
        "operation V(finalize) and the next upgrade delete the snapshot.",
        default=False,
    ),
    _build_option(
        "upgrade_snapshot_method",
        "str",
        "How O(upgrade_snapshot) keeps the stores. V(auto) takes the first of V(reflinks), V(volume_snapshots) and V(copy) that the storage offers.",
        "V(copy) also uses reflinks where the file system has them.",
        choices=("auto", "reflinks", "volume_snapshots", "copy"),
        default="auto",
    ),
    _build_option(
        "upgrade_snapshot_class",
        "dns_name",
        "The VolumeSnapshotClass for O(upgrade_snapshot). With it, the method V(auto) means VolumeSnapshots.",
        "Default: a class of the volumes' driver, if possible one with the deletion policy C(Delete).",
    ),
    _build_option(
        "on_failure",
        "str",
        "What a run does if a leaving node stalls, or a pod cannot start with the new image or options.",
        "V(stop) leaves everything as it is, so that you can correct the cause and continue.",
        "V(rollback) keeps the leaving node, or gives the pods their old image and options, after the same gates.",
        "If C(max_runtime) ends a rollback, run again to complete it.",
        default="stop",
        choices=("stop", "rollback"),
    ),
    _build_option(
        "paused",
        "bool",
        "V(true) forbids changes by all later runs until a run sets V(false). Repairs wait, too.",
        "The mark is the annotation C(kaiwudb.kubernetes/paused) of the StatefulSet. You can also set it by hand.",
        "Playbook C(pause) changes only this mark. It ignores the value in the inventory.",
    ),
)


BY_NAME: dict[str, Option] = {option.name: option for option in OPTIONS}

# Options that describe a cluster, and not what a run should do.
DESCRIBING = tuple(option.name for option in OPTIONS if option.scope != "run" or option.name == "profile")

# Options that can return to their defaults (option `forget`).
FORGETTABLE = tuple(
    option.name
    for option in OPTIONS
    if option.scope not in ("identity", "run")
    and not (option.fixed or option.required or option.name in ("replicas", "storage_class"))
)


def default_options(profile: str = "production") -> dict[str, t.Any]:
    """Return the default value of every option for a new cluster with this profile."""
    trial = profile == "trial"
    return {item.name: item.trial if trial and item.trial is not None else item.default for item in OPTIONS}


# Options of module kaiwudb_local_volume, which only creates volumes.
VOLUME_OPTIONS = (
    "name", "namespace", "create_namespace", "image", "image_pull_policy", "image_pull_secrets", "binary", "engine",
    "profile", "replicas", "single_node", "storage_size", "storage_class", "local_path", "local_nodes",
    "local_pv_prepare", "volumes", "confirm", "anti_affinity", "node_selector", "tolerations", "wait_timeout",
)  # fmt: skip

# Kinds of options that modules accept as a list of texts, and kinds that they accept as they are.
_LISTS = ("names", "hosts", "networks", "arguments", "operations", "gates", "forgettable")
_RAW = ("dict", "texts", "named", "list")


def argument_spec(*names: str) -> ArgumentSpec:
    """Return the module argument spec of the named options, or of all options if none is named.

    Numbers and booleans are texts here, because AWX surveys send `"4"`, `"true"`, and `""` for "not given". `Spec`
    converts them.
    """
    chosen = [BY_NAME[name] for name in names] if names else OPTIONS
    spec: ArgumentSpec = {}
    for option in chosen:
        kind = "raw" if option.kind in _RAW else "str"
        if option.kind in _LISTS:
            kind = "list"
        entry: dict[str, t.Any] = {"type": kind}
        if kind == "list":
            entry["elements"] = "str"
        if option.name in ("name", "namespace"):
            entry["required"] = True
        if option.former:
            old = {"name": option.former, "version": "2.0.0", "collection_name": "kaiwudb.kubernetes"}
            entry.update(aliases=[option.former], deprecated_aliases=[old])
        if option.name in ("image_pull_secrets", "certificates_secret"):
            entry["no_log"] = False  # names of Secrets, not what is in them
        if option.name in ("ca_key", "backup_options", "env", "users", "settings"):
            entry["no_log"] = True
        spec[option.name] = entry
    return spec
