# SPDX-License-Identifier: Apache-2.0
apiVersion: apps/v1
kind: Deployment
metadata:
  name: grafana
spec:
  selector:
    matchLabels: {app: grafana}
  template:
    metadata:
      labels: {app: grafana}
    spec:
      containers:
        - name: grafana
          image: docker.io/grafana/grafana:12.3.0
          ports:
            - {name: http, containerPort: 3000}
          env:
            - name: DB_HOST
              valueFrom:
                secretKeyRef: {name: plant-grafana, key: host}
            - name: DB_PORT
              valueFrom:
                secretKeyRef: {name: plant-grafana, key: port}
            - name: DB_PASSWORD
              valueFrom:
                secretKeyRef: {name: plant-grafana, key: password}
          volumeMounts:
            - {name: login, mountPath: /etc/kaiwudb, readOnly: true}
            - {name: datasource, mountPath: /etc/grafana/provisioning/datasources}
            - {name: dashboards, mountPath: /etc/grafana/provisioning/dashboards}
      volumes:
        - name: login
          secret:
            secretName: plant-grafana
            items: [{key: ca.crt, path: ca.crt}]
        - name: datasource
          configMap: {name: grafana-datasource}
        - name: dashboards
          configMap: {name: grafana-dashboards}
