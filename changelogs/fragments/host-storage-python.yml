bugfixes:
  - kaiwudb_host_storage - the documentation names Python 3.10, which the module has always needed on the node. It said 3.8.
