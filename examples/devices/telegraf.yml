# SPDX-License-Identifier: Apache-2.0
apiVersion: apps/v1
kind: Deployment
metadata:
  name: telegraf
spec:
  strategy: {type: Recreate} # two pods would share one client_id at the broker
  selector:
    matchLabels: {app: telegraf}
  template:
    metadata:
      labels: {app: telegraf}
    spec:
      terminationGracePeriodSeconds: 150 # time to store the rows that wait in memory
      containers:
        - name: telegraf
          image: registry.example/telegraf:1 # built from the Dockerfile
          env:
            - {name: MQTT_SERVER, value: "tcp://broker.example.com:1883"}
            - {name: PGDATABASE, value: plant}
            - {name: PGUSER, value: writer}
            - name: PGHOST
              valueFrom:
                secretKeyRef: {name: plant-writer, key: host}
            - name: PGPORT
              valueFrom:
                secretKeyRef: {name: plant-writer, key: port}
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef: {name: plant-writer, key: password}
            - {name: PGSSLMODE, value: verify-full}
            - {name: PGSSLROOTCERT, value: /etc/kaiwudb/ca.crt}
          volumeMounts:
            - {name: login, mountPath: /etc/kaiwudb, readOnly: true}
      volumes:
        - name: login
          secret:
            secretName: plant-writer
            items: [{key: ca.crt, path: ca.crt}]
