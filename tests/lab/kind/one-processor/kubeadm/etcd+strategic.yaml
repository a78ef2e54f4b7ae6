spec:
  containers:
    - name: etcd
      env: [{name: GOMAXPROCS, value: "1"}]
      # conda-forge's etcd 3.4 has neither /livez nor /readyz.
      startupProbe: {httpGet: {path: /health}}
      livenessProbe: {httpGet: {path: /health}}
      readinessProbe: {httpGet: {path: /health}}
