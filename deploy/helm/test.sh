#!/usr/bin/env bash
# test.sh [TRIAL...]: tests the chart and the Kustomize files on two real nodes, in namespaces of their own.
# A trial is a file tests/TRIAL.py that calls run_steps. Each gets a new cluster. The default is all.
# Needs root, Debian 12, cgroups v1 and micromamba; exits with 77 otherwise. Other tools go into ~/.cache/weir.
#   WEIR_BUILD         a folder from publish.sh or `dotnet build`, instead of compiling in the Dockerfile
#   WEIR_WRITER_BUILD  a folder from `publish.sh --portable`; required if WEIR_BUILD is the native build
#   WEIR_OLD           the last release's binary, instead of building it from the git history for the trial upgrade
#   WEIR_IMAGES        a folder from tests/images.sh, instead of building images
#   WEIR_ALLOY_CHART   Grafana's Alloy chart; without it, that step is skipped
set -euo pipefail
tests=$(cd "$(dirname "$0")/tests" && pwd)
# shellcheck source=deploy/helm/tests/tools.sh
. "$tests/tools.sh"

trials=("$@")
[ $# != 0 ] || mapfile -t trials < <(grep -l '^run_steps(' "$tests"/*.py | xargs -d '\n' basename -s .py)
for trial in "${trials[@]}"; do
  grep -qs '^run_steps(' "$tests/$trial.py" || { echo "$tests/$trial.py is not a trial" >&2; exit 2; }
done

skip() { echo "skipped: the kubelet test needs $1"; exit 77; }
[ "$(id -u)" = 0 ] || skip root
grep -q :memory: /proc/self/cgroup || skip "cgroups v1"
for program in micromamba apt-get ip openssl pgrep /usr/bin/python3; do command -v "$program" > /dev/null || skip "$program"; done
install_tools

build_last_release() {
  local root=$tests/../../..
  mkdir "$work/release"
  git -C "$root" archive "$(cat "$root/tests/EndToEnd.Tests/Releases/last/commit")" | tar -C "$work/release" -x
  dotnet publish "$work/release/src/Node" -c Release -v q --disable-build-servers -p:RunAnalyzers=false -o "$work/old"
  export WEIR_OLD=$work/old/weir
}

# The things that a kubelet outside its namespaces would change.
describe_machine() {
  grep . /proc/sys/vm/{overcommit_memory,panic_on_oom} /proc/sys/kernel/{hostname,panic,panic_on_oops,keys/root_max*}
  grep -s . /proc/sys/net/{ipv4/ip_forward,netfilter/nf_conntrack_max} || true
  ls -d /etc/cni /var/lib/{kubelet,cni,containers,etcd,weir-helm} /var/log/{pods,containers} \
    /sys/class/net/node1 /sys/fs/cgroup/*/{kubepods,*"${work##*/}"*} 2>&1 || true
}

cluster() { "$tests/cluster.sh" "$work/cluster" "$@"; }

finish() {
  local status=$?
  cluster stop
  diff "$work/machine" <(describe_machine) || { echo "the test has changed this machine"; status=1; }
  if [ "$status" = 0 ]; then rm -rf "$work"; else echo "the logs are in $work/cluster/*/logs and $work/cluster/*/var/log/pods"; fi
  exit "$status"
}

work=$(mktemp -d /tmp/weir-kubelet.XXXXXX)
describe_machine > "$work/machine"
trap finish EXIT
trap 'exit 1' INT TERM
if [[ -z ${WEIR_IMAGES:-}${WEIR_OLD:-} && " ${trials[*]} " = *" upgrade "* ]]; then build_last_release; fi
[ -n "${WEIR_IMAGES:-}" ] || "$tests/images.sh" "$work/images"
WEIR_IMAGES=$(realpath "${WEIR_IMAGES:-$work/images}")
WEIR_ALLOY_CHART=${WEIR_ALLOY_CHART:+$(realpath "$WEIR_ALLOY_CHART")}
export WEIR_IMAGES WEIR_ALLOY_CHART
for trial in "${trials[@]}"; do
  echo "== $trial"
  cluster start
  cluster run "$tests/$trial.py"
  cluster stop
  rm -rf "$work/cluster"
done
