# The lab's cluster for kind: lib.sh fills in the host paths, and networking (none of kind's own in a built image).
# Patches name no version of kubeadm's API: so kind gives them the form that the node's kubeadm reads.
# What Kubernetes runs gets one processor each (GOMAXPROCS): on two, waking the other one took a sixth of all their time.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
networking:
  disableDefaultCNI: @DISABLE_CNI@
nodes:
  - role: control-plane
    extraMounts:
      - {hostPath: "@AUDIT_DIR@", containerPath: /var/log/kubernetes}
      - {hostPath: "@KIND@/audit-policy.yaml", containerPath: /etc/kubernetes/audit-policy.yaml, readOnly: true}
      - {hostPath: "@KIND@/one-processor/kubeadm", containerPath: /etc/kubernetes/patches, readOnly: true}
      - &kubelet {hostPath: "@KIND@/one-processor/systemd.conf", containerPath: /etc/systemd/system/kubelet.service.d/lab.conf, readOnly: true}
      - &containerd {hostPath: "@KIND@/one-processor/systemd.conf", containerPath: /etc/systemd/system/containerd.service.d/lab.conf, readOnly: true}
    kubeadmConfigPatches:
      - |
        kind: InitConfiguration
        patches: {directory: /etc/kubernetes/patches}
      - |
        kind: ClusterConfiguration
        apiServer:
          extraArgs:
            audit-policy-file: /etc/kubernetes/audit-policy.yaml
            audit-log-path: /var/log/kubernetes/audit.log
            audit-log-maxsize: "200"
            audit-log-maxbackup: "1"
          extraVolumes:
            - {name: audit-policy, hostPath: /etc/kubernetes/audit-policy.yaml, mountPath: /etc/kubernetes/audit-policy.yaml, readOnly: true, pathType: File}
            - {name: audit-log, hostPath: /var/log/kubernetes, mountPath: /var/log/kubernetes, pathType: DirectoryOrCreate}
        etcd:
          local:
            imageTag: "@ETCD@"            # kubeadm chooses the flags by it; empty for its own release
            extraArgs:
              unsafe-no-fsync: "true"     # a lab's API server has nothing to keep; the disk belongs to the database
      - |
        kind: KubeletConfiguration
        failCgroupV1: false               # from Kubernetes 1.35 on a kubelet refuses such a host unless told
  - role: worker
    labels: {topology.kubernetes.io/zone: a}
    extraMounts: [*kubelet, *containerd]
  - role: worker
    labels: {topology.kubernetes.io/zone: a}
    extraMounts: [*kubelet, *containerd]
  - role: worker
    labels: {topology.kubernetes.io/zone: b}
    extraMounts: [*kubelet, *containerd]
  - role: worker
    labels: {topology.kubernetes.io/zone: b}
    extraMounts: [*kubelet, *containerd]
