#!/usr/bin/env bash
# The one command, CI's too: installs what the tests need, builds, and runs every test, fast ones first.
#   ./test.sh        everything
#   ./test.sh fast   what needs no server and no long simulation: under three minutes once it is built
# Ends with one line, "N passed, N failed". WEIR_LONG=1 adds the long runs (soak, chaos).
set -uo pipefail
cd "$(dirname "$0")" || exit
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DEBIAN_FRONTEND=noninteractive

which=${1:-all}
case $which in
  all | fast) ;;
  *) echo "usage: ./test.sh [fast]" >&2; exit 2 ;;
esac

passed=0
failed=0
finish() {
  echo "$passed passed, $failed failed"
  [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
  exit
}

# What the tests start for real. Each is installed only where it is absent.
missing=()
need() { command -v "$1" >/dev/null 2>&1 || missing+=("$2"); }
[ -d /usr/share/zoneinfo ] || missing+=(tzdata)
if [ "$which" = all ]; then
  need dockerd docker.io
  need busybox busybox-static
  need iptables iptables
  need ip iproute2
  need nft nftables
  need pg_ctlcluster postgresql
  need /lib/systemd/systemd-journald systemd
  need /lib/systemd/systemd-journal-remote systemd-journal-remote
  need rabbitmq-server rabbitmq-server
  need prometheus-process-exporter prometheus-process-exporter
  need prometheus-node-exporter prometheus-node-exporter
  need promtool prometheus
  need tmux tmux
  need faketime faketime
  need chromium chromium
  need npm npm
  need gcc gcc
  [ -e /usr/include/zlib.h ] || missing+=(zlib1g-dev)
fi
if [ "${#missing[@]}" -gt 0 ]; then
  echo "installing: ${missing[*]}"
  sudo=""
  [ "$(id -u)" = 0 ] || sudo=sudo
  $sudo apt-get update -qq && $sudo apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null \
    || { echo "could not install ${missing[*]}: install them by hand and run again"; failed=1; finish; }
fi

# An API server of Kubernetes is in no Debian package; without one its tests are skipped.
if [ "$which" = all ] && ! command -v kube-apiserver >/dev/null 2>&1 && command -v micromamba >/dev/null 2>&1; then
  kubernetes=${XDG_CACHE_HOME:-$HOME/.cache}/weir/kubernetes
  [ -x "$kubernetes/bin/kube-apiserver" ] \
    || micromamba create -y -q -p "$kubernetes" --override-channels -c conda-forge kubernetes-server etcd >/dev/null
  export WEIR_KUBERNETES=$kubernetes/bin
fi

echo "build"
dotnet build Cluster.sln -c Release -v q || { failed=1; finish; }

log=$(mktemp)
program=$(mktemp -d)
trap 'rm -rf "$log" "$program"' EXIT

configuration=Release

# run PROJECT [FILTER]
run() {
  local bad good status
  echo "test $*"
  dotnet test "tests/$1.Tests" -c "$configuration" --no-build --nologo ${2:+--filter "$2"} 2>&1 | tee "$log"
  status=${PIPESTATUS[0]}
  read -r bad good < <(sed -nE 's/.*Failed: +([0-9]+), Passed: +([0-9]+).*/\1 \2/p' "$log" | tail -1)
  passed=$((passed + ${good:-0}))
  failed=$((failed + ${bad:-0}))
  # A test host that died counts, whatever it printed.
  [ "$status" -eq 0 ] || [ "${bad:-0}" -gt 0 ] || failed=$((failed + 1))
}

run Protocol
run Routing 'Kind!=Simulation'
run Node
[ "$which" = fast ] && finish
# The program as packages have it, for the tests with real servers: compiled while simulations run on one core.
deploy/package/publish.sh "$program" > "$program/log" 2>&1 &
publishing=$!
# With asserts: simulations get to states that nothing else reaches.
echo "build with asserts"
dotnet build tests/Routing.Tests -c Debug -p:Optimize=true -v q || { failed=$((failed + 1)); finish; }
configuration=Debug
run Routing 'Kind=Simulation'
configuration=Release
wait "$publishing" || { cat "$program/log"; failed=$((failed + 1)); finish; }
chmod 755 "$program" # tests start it as other users too
export WEIR_BINARY=$program/weir
run Cluster
finish
