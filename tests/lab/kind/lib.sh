# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# shellcheck shell=bash
# What the lab's scripts share: where things are, how they speak, one lock, and the Docker engine. Sourced, never run.
set -Eeuo pipefail
trap 'echo "lab: ${0##*/} failed at line $LINENO: $BASH_COMMAND" >&2' ERR

kind_dir=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
repo=$(cd "$kind_dir/../../.." && pwd)
lab=$repo/.lab                                    # everything the lab makes in the checkout; ignored by git
bin=$lab/bin                                      # the programs that the lab installs
cluster=${KAIWUDB_LAB_CLUSTER:-kaiwudb}
kubeconfig=$lab/kubeconfig                        # the lab's own; ~/.kube/config is never touched
engine_dir=/var/lib/kaiwudb-lab                   # what a Docker engine started by the lab needs on the host
# shellcheck disable=SC2034 # other scripts use it
label=kaiwudb.lab=1                               # on every image the lab builds, so that `down` finds them
usual_kubernetes=1.34.3
kubernetes=${KAIWUDB_LAB_KUBERNETES:-$usual_kubernetes}
programs=$lab/kubernetes-$kubernetes/bin          # kubeadm, kube-apiserver, etcd, ... of that Kubernetes
pulled_image=${KAIWUDB_LAB_NODE_IMAGE:-kindest/node:v$kubernetes}

export PATH=$programs:$bin:$PATH DOCKER_CLI_HINTS=false
export DOCKER_BUILDKIT=0                          # every FROM is local; Docker 20.10 with a newer client has no other way
mkdir -p "$bin" "$lab/log"

context=kind-$cluster
k() { kubectl --kubeconfig "$kubeconfig" --context "$context" --request-timeout 10s "$@"; }

say() { printf 'lab: %s\n' "$*" >&2; }
die() { printf 'lab: %s\n' "$*" >&2; exit 1; }

[[ $kubernetes =~ ^1\.[0-9]+\.[0-9]+$ ]] || die "KAIWUDB_LAB_KUBERNETES=$kubernetes is no release of Kubernetes; one is 1.28.15"

# moving WHAT LOG COMMAND...: a long command, its output in a log; says every 20 s what it is at, and the log's end when it fails.
moving() {
  local what=$1 log=$2 began=$SECONDS code=0 teller now
  shift 2
  : >"$log"
  while sleep 20 >/dev/null 2>&1 && kill -0 $$ 2>/dev/null; do
    now=$(tail -n 1 "$log" | cut -c1-100)
    say "$what: $((SECONDS - began)) s${now:+, now $now}"
  done >&2 8>&- 9>&- &
  teller=$!
  "$@" >>"$log" 2>&1 8>&- 9>&- || code=$?
  kill "$teller" 2>/dev/null || true
  wait "$teller" 2>/dev/null || true
  [ "$code" = 0 ] || tail -n 20 "$log" >&2
  return "$code"
}

# One lab command at a time on this machine, whichever checkout it comes from; a killed one frees the lock by dying.
lock() {
  exec 9>"${TMPDIR:-/tmp}/kaiwudb-lab-$cluster-$UID.lock"
  flock -n 9 || { say "another lab command is at work; waiting for it (up to 20 min)"; flock -w 1200 9; } ||
    die "another lab command held the lock for 20 minutes; is it stuck?"
}

# need PROGRAM...: installs those that are missing, or says why it cannot.
need() { (cd "$repo" && python3 -m tests.lab.runner.programs "$@") 8>&- 9>&- || exit 1; }

hash_of() { cat "$@" | sha256sum | cut -c1-12; }

docker_answers() { timeout 15 docker info >/dev/null 2>&1; }

# A Docker engine: the one that answers, else Debian's, started here and remembered in .lab/dockerd.pid.
docker_engine() {
  docker_answers && return 0
  [ -z "${KAIWUDB_LAB_NO_DOCKER:-}" ] ||
    die "no Docker engine answers, and KAIWUDB_LAB_NO_DOCKER forbids to start one. Start one, or unset the variable."
  [ "$(id -u)" = 0 ] || die "no Docker engine answers, and only root may start one. Start one, or run as root."
  [ -z "${DOCKER_HOST:-}" ] || die "no Docker engine answers at DOCKER_HOST=$DOCKER_HOST. Start it, or unset the variable."
  need dockerd docker
  docker_answers && return 0                      # where an init system runs, the package has started its service
  say "no Docker engine answers: starting Debian's dockerd (KAIWUDB_LAB_NO_DOCKER=1 forbids it; log: .lab/log/dockerd.log)"
  install -D -m 755 "$kind_dir/runc-capped" "$engine_dir/runc-capped"   # the engine may outlive this checkout
  # A killed engine leaves its pid files. If another process has such a pid by now, dockerd takes it for the old engine.
  local file
  for file in /var/run/docker.pid /var/run/docker/containerd/containerd.pid; do
    [ ! -f "$file" ] || grep -qsxE 'dockerd|containerd' "/proc/$(cat "$file")/comm" || rm -f "$file"
  done
  setsid nohup dockerd --add-runtime capped="$engine_dir/runc-capped" --default-runtime capped \
    >"$lab/log/dockerd.log" 2>&1 </dev/null 9>&- &
  echo $! >"$lab/dockerd.pid"
  local _
  for _ in $(seq 240); do
    docker_answers && return 0
    kill -0 "$(cat "$lab/dockerd.pid")" 2>/dev/null || break
    sleep 0.5
  done
  tail -5 "$lab/log/dockerd.log" >&2
  die "dockerd did not come up within 2 min"
}

# The kind nodes of this cluster, one a line, running or not; none is no error.
nodes() { docker ps -a --filter "label=io.x-k8s.kind.cluster=$cluster" --format '{{.Names}}' | sort; }

etcd_version() { "$programs/etcd" --version | sed -n 's/^etcd Version: //p'; }

# Sets `image`, and `own_network` if it was built here.
choose_image() {
  image=$("$kind_dir/node-image") || exit 1         # it has said why
  own_network=; [ "$image" = "$pulled_image" ] || own_network=true
}

# cluster_config AUDIT_DIRECTORY: prints cluster.yaml for the chosen image.
cluster_config() {
  sed "s|@AUDIT_DIR@|$1|; s|@KIND@|$kind_dir|; s|@DISABLE_CNI@|${own_network:-false}|; s|@ETCD@|${own_network:+$(etcd_version)}|" "$kind_dir/cluster.yaml"
}

# conda-forge's CoreDNS cannot exempt the cluster's own names from its cache, as kubeadm asks. So it gets no cache.
disable_dns_cache() {
  k -n kube-system get configmap coredns -o yaml | sed '/cache 30 {/,/}/d' | k replace -f - >/dev/null
}

# kindnet is in no package registry: one ptp network a node, and a route to every other node's pods.
connect_pods() {
  local table node cidr peer peer_cidr peer_ip routes
  k wait --for=jsonpath='{.spec.podCIDR}' nodes --all --timeout 120s >/dev/null   # given a moment after the node
  table=$(k get nodes -o jsonpath='{range .items[*]}{.metadata.name} {.spec.podCIDR} {.status.addresses[?(@.type=="InternalIP")].address}{"\n"}{end}')
  while read -r node cidr _; do
    routes=
    while read -r peer peer_cidr peer_ip; do
      [ "$peer" = "$node" ] || routes+="ip route replace $peer_cidr via $peer_ip; "
    done <<<"$table"
    docker exec -i "$node" sh -ec "$routes cat >/etc/cni/net.d/10-pods.conflist" <<JSON
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
  {"type": "ptp", "ipMasq": true, "ipam": {"type": "host-local", "dataDir": "/run/cni-ipam-state", "routes": [{"dst": "0.0.0.0/0"}], "ranges": [[{"subnet": "$cidr"}]]}},
  {"type": "portmap", "capabilities": {"portMappings": true}}]}
JSON
  done <<<"$table"
}
