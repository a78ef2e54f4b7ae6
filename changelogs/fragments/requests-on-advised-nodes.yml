---
bugfixes:
  - kaiwudb_cluster - on Kubernetes nodes with 4 cores and 8 GB, the plan of a new cluster says why its pods request no CPU and memory. It gave no reason.
