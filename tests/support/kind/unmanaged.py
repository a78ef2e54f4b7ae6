# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster that was created without the collection."""

from tests.support.background import output_of
from tests.support.kind.kindlab import IMAGE, KUBECONFIG, KWBASE, bind_to_node, is_ready, on_node, until, workers

PODS = [f"bini-{ordinal}" for ordinal in range(3)]
# Its volumes are not reserved for certain pods, and its ports and container have other names than the collection's.
BY_HAND = """
apiVersion: v1
kind: Service
metadata: {name: bini-public, labels: {app: bini}}
spec:
  type: NodePort
  ports: [{port: 26257, targetPort: 26257, name: grpc}, {port: 8080, targetPort: 8080, name: http}]
  selector: {app: bini}
---
apiVersion: v1
kind: Service
metadata: {name: bini, labels: {app: bini}}
spec:
  ports: [{port: 26257, targetPort: 26257, name: grpc}, {port: 8080, targetPort: 8080, name: http}]
  publishNotReadyAddresses: true
  clusterIP: None
  selector: {app: bini}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: bini-budget, labels: {app: bini}}
spec: {selector: {matchLabels: {app: bini}}, maxUnavailable: 1}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: bini}
spec:
  serviceName: bini
  replicas: 3
  selector: {matchLabels: {app: bini}}
  template:
    metadata: {labels: {app: bini}}
    spec:
      containers:
        - name: bini
          image: IMAGE
          imagePullPolicy: IfNotPresent
          ports: [{containerPort: 26257, name: grpc}, {containerPort: 8080, name: http}]
          livenessProbe: {httpGet: {path: /health, port: http}, initialDelaySeconds: 30, periodSeconds: 5}
          readinessProbe: {httpGet: {path: "/health?ready=1", port: http}, periodSeconds: 2, failureThreshold: 2}
          volumeMounts: [{name: datadir, mountPath: /kaiwudb/data}]
          env: [{name: KWDB_LAB_MOVE_INTERVAL, value: 100ms}, {name: KWBASE_SKIP_ENABLING_DIAGNOSTIC_REPORTING, value: "true"}]
          command:
            - /bin/sh
            - -ecx
            - "exec /kaiwudb/bin/kwbase start --logtostderr --insecure --advertise-addr $(hostname).bini.NAMESPACE.svc.cluster.local
              --listen-addr 0.0.0.0:26257 --http-addr 0.0.0.0:8080 --brpc-addr 0.0.0.0:27257 --store /kaiwudb/data --join bini-0.bini,bini-1.bini,bini-2.bini
              --cache 128MiB --max-sql-memory 128MiB"
      terminationGracePeriodSeconds: 60
  podManagementPolicy: Parallel
  volumeClaimTemplates:
    - metadata: {name: datadir}
      spec: {accessModes: [ReadWriteOnce], storageClassName: NAMESPACE, resources: {requests: {storage: 1Gi}}}
"""


def create_unmanaged_cluster(place, text, login="--insecure", *, release=""):
    """Create a cluster like a user without the collection: volumes on three workers, the objects, and init.

    With `release`, Helm installs the objects as a release of this name.
    """
    for ordinal, worker in enumerate(list(workers())[:3]):
        path = f"{place.local_path}/pv{ordinal}"
        on_node(worker, "mkdir", "-p", path)
        volume = {
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"{place.namespace}-pv{ordinal}", "labels": {"made-by": place.namespace}},
            "spec": {
                "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": place.namespace,
                "persistentVolumeReclaimPolicy": "Retain", "local": {"path": path},
                "nodeAffinity": bind_to_node(worker),
            },
        }  # fmt: skip
        place.create(volume)
    text = text.replace("NAMESPACE", place.namespace).replace("IMAGE", IMAGE)
    if release:
        install_with_helm(place, text, release)
    else:
        place.kubectl("create", "--filename=-", stdin=text)
    init = ("exec", "bini-0", "--", *KWBASE, "init", login)
    until("initialised", lambda: "initialized" in place.kubectl(*init, check=False), 90)
    until("every pod is ready", lambda: sum(map(is_ready, read_pods(place))) == 3, 60)


def install_with_helm(place, text, release):
    """Install the objects as a Helm chart."""
    chart = place.home / release
    (chart / "templates").mkdir(parents=True)
    (chart / "Chart.yaml").write_text(f"apiVersion: v2\nname: {release}\nversion: 1.0.0\n")
    (chart / "templates" / "all.yaml").write_text(text)
    output_of("helm", "--kubeconfig", KUBECONFIG, "--namespace", place.namespace, "install", release, chart)


def read_pods(place):
    return [pod for name in PODS if (pod := place.get("pod", name))]
