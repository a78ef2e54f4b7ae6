# SPDX-License-Identifier: GPL-3.0-or-later
# A plain StatefulSet of three nodes as a person might write it, not the collection's. IMAGE is replaced.
apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: db}
  ports: [{name: sql, port: 26257}]
---
apiVersion: v1
kind: Service
metadata: {name: db-public}
spec:
  type: NodePort
  selector: {app: db}
  ports: [{name: sql, port: 26257}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      containers:
        - name: db
          image: IMAGE
          imagePullPolicy: IfNotPresent
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: KWBASE_SKIP_ENABLING_DIAGNOSTIC_REPORTING, value: "true"}
          command:
            - /kaiwudb/bin/kwbase
            - start
            - --insecure
            - --logtostderr
            - --listen-addr=0.0.0.0:26257
            - --advertise-addr=$(POD).db:26257
            - --http-addr=0.0.0.0:8080
            - --brpc-addr=0.0.0.0:27257
            - --store=/data
            - "--join=db-0.db:26257,db-1.db:26257,db-2.db:26257"
          readinessProbe: {httpGet: {path: "/health?ready=1", port: 8080}, periodSeconds: 2}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], storageClassName: by-hand, resources: {requests: {storage: 1Gi}}}
