# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# What a kind node is made of. DEBIAN is made by mmdebstrap; the context holds kind's own files/, and in bin/ kubelet, kubeadm and kubectl.
ARG DEBIAN

# The base of the control plane's images: the C library, time zones for CronJobs, iptables for kube-proxy, and a pod's first process.
FROM ${DEBIAN} AS pod-root
RUN mkdir /pod && cd /pod \
 && cp -rL --parents /usr/bin/catatonit /usr/sbin/xtables-legacy-multi /usr/lib/*/xtables /lib/*/libresolv.so.2 /lib/*/libpthread.so.0 /lib/*/libdl.so.2 . \
 && cp -r --parents /usr/share/zoneinfo . \
 && for n in iptables iptables-save iptables-restore ip6tables ip6tables-save ip6tables-restore; do ln -s xtables-legacy-multi usr/sbin/$n; done \
 && ldd /usr/sbin/xtables-legacy-multi /usr/lib/*/xtables/*.so | grep -oE '/[^ :]+\.so[^ :]*' | grep -v /xtables/ | sort -u | xargs -I{} cp -L --parents {} .

FROM scratch AS pod
LABEL kaiwudb.lab=1
COPY --from=pod-root /pod/ /
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
ENTRYPOINT ["catatonit", "-P"]

# Without kind's hook that hides what machine this is: a shell and four programs at the start of every container. And without its snapshotter for
# rootless engines, which is not in this image: containerd asked for it a hundred times a second, more than half of what an idle one did.
FROM ${DEBIAN} AS node
ARG VERSION
COPY files/ /
RUN chmod 0755 /usr/local/bin/entrypoint /usr/local/bin/clean-install /kind /kind/bin /kind/bin/* \
 && find /lib/systemd/system/sysinit.target.wants/ -name systemd-tmpfiles-setup.service -delete \
 && rm -f /lib/systemd/system/multi-user.target.wants/* /etc/systemd/system/*.wants/* /lib/systemd/system/local-fs.target.wants/* \
      /lib/systemd/system/sockets.target.wants/*udev* /lib/systemd/system/sockets.target.wants/*initctl* /lib/systemd/system/basic.target.wants/* \
 && echo "ReadKMsg=no" >> /etc/systemd/journald.conf \
 && systemctl enable kubelet.service containerd.service undo-mount-hacks.service && systemctl mask systemd-binfmt.service \
 && mkdir -p /etc/kubernetes/manifests /opt/cni && ln -s /usr/lib/cni /opt/cni/bin \
 && ln -s /usr/bin/containerd /usr/bin/ctr /usr/bin/containerd-shim-runc-v2 /usr/local/bin/ \
 && sed -i 's/restrict_oom_score_adj = false/restrict_oom_score_adj = true/' /etc/containerd/config.toml \
 && sed -i '/^\[proxy_plugins\]/,/fuse-overlayfs.sock/d' /etc/containerd/config.toml \
 && ctr oci spec | jq 'del(.process.rlimits)' > /etc/containerd/cri-base.json \
 && echo "$VERSION" > /kind/version
COPY bin/ /usr/bin/
ENV container=docker
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/usr/local/bin/entrypoint", "/sbin/init"]
