#!/usr/bin/env bash
# A one-node Kubernetes in its own namespaces, with no route to the outside. Needs root and cgroups v1.
#   node.sh FOLDER start | run COMMAND... | stop
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=deploy/helm/tests/tools.sh
. "$here/tools.sh"
state=$(realpath -m "$1")
export KUBECONFIG=$state/kubeconfig KUBECACHEDIR=$state/tmp TMPDIR=$state/tmp CONTAINERD_NAMESPACE=k8s.io
unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY

hierarchies() { grep -v '^0:' /proc/self/cgroup; }

# The node's cgroups are children of the caller's, so the caller's limits still apply.
start() {
  mkdir -p "$state"/{logs,var/log,var/lib,cni,tmp}
  while IFS=: read -r _ controllers path; do
    group=$(mktemp -d "/sys/fs/cgroup/${controllers#name=}$path/weir-node.XXXXXX")
    chmod 755 "$group"
    echo "$group" >> "$state/cgroups"
    if [ "$controllers" = cpuset ]; then cp "$group"/../cpuset.{cpus,mems} "$group"; fi
  done < <(hierarchies)
  (
    while read -r group; do echo "$BASHPID" > "$group/cgroup.procs"; done < "$state/cgroups"
    exec unshare --net --mount --pid --cgroup --uts --ipc --fork --kill-child --mount-proc "$here/node.sh" "$state" init
  ) > "$state/logs/init" 2>&1 &
  for _ in $(seq 180); do
    sleep 1
    pgrep -P $! > "$state/pid" || break
    [ ! -e "$state/ready" ] || return 0
  done
  tail -n 10 "$state"/logs/* >&2
  return 1
}

# The kernel ends all processes of a PID namespace together with its first one.
stop() {
  if [ -s "$state/pid" ]; then
    kill -KILL "$(cat "$state/pid")" || true
    timeout 60 tail --pid "$(cat "$state/pid")" -f /dev/null
  fi
  [ -e "$state/cgroups" ] || return 0
  while read -r group; do
    while grep -q . "$group/cgroup.procs"; do sleep 0.2; done
    find "$group" -depth -type d -delete
  done < "$state/cgroups"
  rm -f "$state"/{pid,cgroups}
}

isolate() {
  hostname node1
  mount --bind "$state" "$state"
  for folder in /var/log /var/lib; do mount --bind "$state$folder" "$folder"; done
  for folder in /run /dev/shm; do mount -t tmpfs scratch "$folder"; done
  umount -R -l /sys
  mount -t sysfs -o ro sys /sys
  mount -t tmpfs cgroups /sys/fs/cgroup
  while IFS=: read -r _ controllers _; do
    mount --mkdir -t cgroup -o "${controllers/name=/none,name=}" cgroup "/sys/fs/cgroup/${controllers#name=}"
  done < <(hierarchies)

  # The kubelet would change these sysctls for the whole machine. It gets plain files with the values that it expects.
  for folder in /proc/sys/*; do [ "$folder" = /proc/sys/net ] || mount --bind -o ro "$folder" "$folder"; done
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    [ ! -w "/proc/sys/${setting%=*}" ]
    file=$(mktemp)
    echo "${setting#*=}" > "$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
  done
  mount -o remount,bind,ro /
  mount --make-rshared /

  # There is no kube-proxy. The API server, DNS and Loki listen directly on their service addresses.
  ip link set lo up
  for address in 10.96.0.1 10.96.0.10 10.96.0.80 10.97.0.1; do ip address add "$address/32" dev lo; done
}

configure() {
  openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.crt -subj /CN=ca
  openssl req -x509 -newkey rsa:2048 -nodes -keyout api.key -out api.crt -subj /CN=api -CA ca.crt -CAkey ca.key \
    -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:10.96.0.1
  echo 'test,admin,1,system:masters' > users.csv
  kubectl config set-cluster test --server https://10.96.0.1 --certificate-authority ca.crt
  kubectl config set-credentials test --token test
  kubectl config set-context test --cluster test --user test --namespace weir
  kubectl config use-context test
  cat > cni/pods.conf << END
{"cniVersion": "0.4.0", "name": "pods", "type": "bridge", "isGateway": true,
 "ipam": {"type": "host-local", "subnet": "10.98.0.0/24", "routes": [{"dst": "10.96.0.0/15"}]}}
END
  cat > containerd.toml << END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "busybox:test"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "$tools/debian/usr/lib/cni", conf_dir = "$state/cni"}
END
}

launch() { "$@" > "logs/${1##*/}" 2>&1 & }

init() {
  [ $$ = 1 ]
  isolate
  cd "$state"
  configure
  launch containerd --config containerd.toml
  launch etcd --data-dir /var/lib/etcd --unsafe-no-fsync
  launch kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 10.96.0.1 --advertise-address 10.96.0.1 \
    --secure-port 443 --tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file users.csv \
    --service-account-key-file api.key --service-account-signing-key-file api.key --service-account-issuer https://test \
    --authorization-mode RBAC --service-cluster-ip-range 10.96.0.0/24 --kubelet-preferred-address-types InternalIP
  until kubectl get --raw /readyz; do sleep 1; done
  local common=(--kubeconfig kubeconfig --leader-elect=false --secure-port 0)
  launch kube-controller-manager "${common[@]}" --root-ca-file ca.crt --service-account-private-key-file api.key \
    --flex-volume-plugin-dir /var/lib/kubelet/volume-plugins
  launch kube-scheduler "${common[@]}"
  launch kubelet --config "$here/kubelet.yaml" --kubeconfig kubeconfig --node-ip 10.97.0.1
  launch "$here/services.py"
  until kubectl wait --for condition=Ready node/node1; do sleep 1; done
  touch ready
  wait
}

case $2 in
  start) start ;;
  stop) stop ;;
  init) init ;;
  run) exec nsenter -t "$(cat "$state/pid")" --net --mount --pid --uts --ipc env -C "$state" "${@:3}" ;;
  *) echo "usage: node.sh FOLDER start | run COMMAND... | stop" >&2; exit 2 ;;
esac
