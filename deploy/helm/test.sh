#!/usr/bin/env bash
# Tests the chart and the Kustomize files on a real kubelet, in namespaces of its own. Takes about 15 minutes.
# Needs root, Debian 12, cgroups v1 and micromamba; exits with 77 otherwise. Other tools go into ~/.cache/weir.
#   WEIR_BUILD         a folder from publish.sh or `dotnet build`, instead of compiling in the Dockerfile
#   WEIR_WRITER_BUILD  a folder from `publish.sh --portable`; required if WEIR_BUILD is the native build
#   WEIR_IMAGES        a folder from tests/images.sh, instead of building images
#   WEIR_ALLOY_CHART   Grafana's Alloy chart; without it, that step is skipped
set -euo pipefail
tests=$(cd "$(dirname "$0")/tests" && pwd)
# shellcheck source=deploy/helm/tests/tools.sh
. "$tests/tools.sh"

skip() { echo "skipped: the kubelet test needs $1"; exit 77; }
[ "$(id -u)" = 0 ] || skip root
grep -q :memory: /proc/self/cgroup || skip "cgroups v1"
for program in micromamba apt-get ip openssl pgrep /usr/bin/python3; do command -v "$program" > /dev/null || skip "$program"; done
install_tools

# The things that a kubelet outside its namespaces would change.
describe_machine() {
  grep . /proc/sys/vm/{overcommit_memory,panic_on_oom} /proc/sys/kernel/{hostname,panic,panic_on_oops,keys/root_max*}
  ls -d /etc/cni /var/lib/{kubelet,cni,containers,etcd,weir-helm} /var/log/{pods,containers} \
    /sys/class/net/cni0 /sys/fs/cgroup/*/{kubepods,weir-node.*} 2>&1 || true
}

finish() {
  local status=$?
  "$tests/node.sh" "$work/node" stop
  diff "$work/machine" <(describe_machine) || { echo "the test has changed this machine"; status=1; }
  if [ "$status" = 0 ]; then rm -rf "$work"; else echo "the logs are in $work/node/logs and $work/node/var/log/pods"; fi
  exit "$status"
}

work=$(mktemp -d /tmp/weir-kubelet.XXXXXX)
describe_machine > "$work/machine"
trap finish EXIT
trap 'exit 1' INT TERM
[ -n "${WEIR_IMAGES:-}" ] || "$tests/images.sh" "$work/images"
WEIR_IMAGES=$(realpath "${WEIR_IMAGES:-$work/images}")
WEIR_ALLOY_CHART=${WEIR_ALLOY_CHART:+$(realpath "$WEIR_ALLOY_CHART")}
export WEIR_IMAGES WEIR_ALLOY_CHART
"$tests/node.sh" "$work/node" start
"$tests/node.sh" "$work/node" run "$tests/lifecycle.py"
