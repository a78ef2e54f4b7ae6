minor_changes:
  - "``deploy`` and ``status`` warn of a store on ``overlay`` or ``tmpfs``, which a restart of its Kubernetes node may erase."
  - Before Linux 5.10, ext4 with ``data=journal`` may not mount after a crash. There ``kaiwudb_durability=auto`` chooses ``sync``,
    and ``prepare_nodes``, ``deploy`` and ``status`` warn of that mount.
  - "``prepare_nodes`` warns of mount options that are not in force, and tells how to get ``data=journal`` without a spare disk."
  - "``account`` tries the kubeconfig that it has written, and warns if a proxy such as Rancher's refuses the token."
bugfixes:
  - A second mount of the data volume in ``kaiwudb_pod_overrides`` no longer replaces the mount of the store. Mounts are merged by their ``mountPath``.
  - Overrides and arguments that would take the store away, or open it twice, are refused before a pod restarts.
  - Dry runs and helper pods use the cluster's ServiceAccount instead of ``default``. ``serviceAccountName`` in ``kaiwudb_pod_overrides`` no longer
    trips the gate ``template_expected``.
  - Helper pods that mount a directory of a Kubernetes node get the SELinux type ``spc_t``.
  - Options that an ext4 has as its own defaults (``tune2fs -o``) count for durability ``journal``. That holds for ``data=journal`` and for ``nobarrier``.
  - "``kaiwudb_durability=auto`` chooses ``sync`` if ``ts.txn.atomicity.enabled`` is set, which excludes ``journal``."
