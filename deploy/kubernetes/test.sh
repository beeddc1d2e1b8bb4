#!/usr/bin/env bash
# Asks a real API server whether it accepts the manifests. Needs kube-apiserver, etcd and kubectl in PATH, and openssl.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
finish() {
  # shellcheck disable=SC2046
  kill $(jobs -p) 2> /dev/null || true
  wait
  rm -rf "$work"
}
trap finish EXIT
cd "$work"

free() { python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'; }
store=http://127.0.0.1:$(free)
port=$(free)
openssl genrsa -out accounts.key 2048 2> /dev/null
echo 'test,admin,1,system:masters' > tokens
etcd --data-dir etcd --listen-client-urls "$store" --advertise-client-urls "$store" \
  --listen-peer-urls "http://127.0.0.1:$(free)" > etcd.log 2>&1 &
kube-apiserver --etcd-servers "$store" --secure-port "$port" --bind-address 127.0.0.1 --cert-dir certificates \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
  --service-account-issuer https://test --token-auth-file tokens --authorization-mode RBAC \
  --service-cluster-ip-range 10.0.0.0/24 > api.log 2>&1 &

kubectl() { command kubectl --server "https://127.0.0.1:$port" --insecure-skip-tls-verify --token test "$@"; }
for _ in $(seq 240); do
  if kubectl get --raw /readyz > /dev/null 2>&1; then break; fi
  sleep 0.5
done
kubectl get --raw /readyz > /dev/null || { tail -n 5 etcd.log api.log; exit 1; }

# What is applied is checked in its namespace, which a dry run would not make.
kubectl apply -f "$here/agents/namespace.yaml"
# A copy, with files in the place of those that `weir cluster prepare` makes.
cp -r "$here" manifests
mkdir -p manifests/fleet/tokens/{writers,hosts}
for token in writers/token writers/operator-token hosts/token; do echo test > "manifests/fleet/tokens/$token"; done
for variant in agents fleet rabbitmq; do
  kubectl apply --dry-run=server --validate=strict -k "manifests/$variant"
done
