spec:
  containers:
    - name: etcd
      env: [{name: GOMAXPROCS, value: "1"}]
      # conda-forge's etcd 3.4 has neither /livez nor /readyz.
      startupProbe: {httpGet: {path: /health}}
      livenessProbe: {httpGet: {path: /health}}
      readinessProbe: {httpGet: {path: /health, host: 127.0.0.1, port: 2381}}  # whole, because older releases have none
