#!/usr/bin/env bash
# machine.sh NAME: the first process of the control plane or of a node. cluster.sh starts it in new namespaces.
# The control plane is 10.97.0.1. Node N is 10.97.0.1N, and its pods are in 10.98.N.0/24. There is no default route.
set -euo pipefail
[ $$ = 1 ] || { echo "only cluster.sh can start this script" >&2; exit 2; }
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=deploy/helm/tests/tools.sh
. "$here/tools.sh"
name=$1 state=$WEIR_TEST_CLUSTER

isolate() {
  hostname "$name"
  mount --bind "$state" "$state"
  for folder in /var/log /var/lib; do mount --bind "$state/$name$folder" "$folder"; done
  mount --mkdir --bind "$state/shared" /var/lib/shared
  for folder in /run /dev/shm; do mount -t tmpfs scratch "$folder"; done
  umount -R -l /sys
  mount -t sysfs -o ro sys /sys
  mount -t tmpfs cgroups /sys/fs/cgroup
  while IFS=: read -r _ controllers _; do
    mount --mkdir -t cgroup -o "${controllers/name=/none,name=}" cgroup "/sys/fs/cgroup/${controllers#name=}"
  done < <(grep -v ^0: /proc/self/cgroup)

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
}

connect() {
  ip link set lo up
  ip link set eth0 up
  ip address add "$1/24" dev eth0
  for peer in {1..9}; do [ "node$peer" = "$name" ] || ip route add "10.98.$peer.0/24" via "10.97.0.1$peer"; done
}

launch() { "$@" >> "$name/logs/${1##*/}" 2>&1 & }

create_credentials() {
  openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.crt -subj /CN=ca
  openssl req -x509 -newkey rsa:2048 -nodes -keyout api.key -out api.crt -subj /CN=api -CA ca.crt -CAkey ca.key \
    -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:10.96.0.1,IP:10.97.0.1,DNS:kubernetes.default.svc
  echo 'test,admin,1,system:masters' > users.csv
  kubectl config set-cluster test --server https://10.97.0.1 --certificate-authority ca.crt
  kubectl config set-credentials test --token test
  kubectl config set-context test --cluster test --user test --namespace weir
  kubectl config use-context test
}

# Starts the API server again whenever `cluster.sh restart-api` has killed it.
supervise_api_server() {
  echo 1 > api-downtime
  while true; do
    launch kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address 10.97.0.1 \
      --secure-port 443 --tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file users.csv \
      --service-account-key-file api.key --service-account-signing-key-file api.key --service-account-issuer https://test \
      --authorization-mode RBAC --service-cluster-ip-range 10.96.0.0/24 --kubelet-preferred-address-types InternalIP
    echo $! > api-pid
    wait $! || true
    sleep "$(cat api-downtime)"
  done
}

start_control_plane() {
  # Without an address of its own, a bridge changes its address as nodes come and go.
  ip link add eth0 address 02:00:00:00:00:01 type bridge
  connect 10.97.0.1
  create_credentials
  launch etcd --data-dir /var/lib/etcd --unsafe-no-fsync
  supervise_api_server &
  until kubectl get --raw /readyz; do sleep 2; done
  local common=(--kubeconfig kubeconfig --leader-elect=false --secure-port 0)
  launch kube-controller-manager "${common[@]}" --root-ca-file ca.crt --service-account-private-key-file api.key \
    --flex-volume-plugin-dir /var/lib/kubelet/volume-plugins
  launch kube-scheduler "${common[@]}"
  launch "$here/services.py"
}

configure_runtime() {
  mkdir -p /run/cni-config /var/lib/kubelet/manifests
  cat > /run/cni-config/pods.conf << END
{"cniVersion": "0.4.0", "name": "pods", "type": "ptp",
 "ipam": {"type": "host-local", "subnet": "10.98.${name#node}.0/24", "routes": [{"dst": "10.96.0.0/14"}]}}
END
  cat > /run/containerd.toml << END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "busybox:test"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "$tools/debian/usr/lib/cni", conf_dir = "/run/cni-config"}
END
}

start_node() {
  local address=10.97.0.1${name#node} arguments
  until ip link show eth0; do sleep 0.2; done
  connect "$address"
  echo 1 > /proc/sys/net/ipv4/ip_forward
  # The node's own connections to a Service need some route before kube-proxy's rules apply.
  ip route add 10.96.0.0/24 dev eth0
  configure_runtime
  launch containerd --config /run/containerd.toml
  until ctr version; do sleep 1; done
  if [ ! -e /var/lib/kubelet/pods ]; then
    while IFS=$'\t' read -ra arguments; do ctr images "${arguments[@]}"; done < image-commands
  fi
  # The size of the conntrack table belongs to the whole machine, so kube-proxy must leave it alone.
  launch kube-proxy --kubeconfig kubeconfig --proxy-mode iptables --cluster-cidr 10.98.0.0/16 --oom-score-adj 0 \
    --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
  launch kubelet --config "$here/kubelet.yaml" --kubeconfig kubeconfig --node-ip "$address"
  until kubectl get --raw "/api/v1/nodes/$name/proxy/healthz" && kubectl wait --for condition=Ready "node/$name"; do sleep 2; done
}

isolate
cd "$state"
if [ "$name" = control ]; then start_control_plane; else start_node; fi
touch "$name/ready"
wait
