#!/usr/bin/env bash
# A Kubernetes cluster whose machines are sets of namespaces, with no route to the outside. Needs root and cgroups v1.
set -euo pipefail

usage() {
  cat >&2 << END
usage: cluster.sh FOLDER COMMAND
  start                     starts the machines control, node1 and node2, with their files in FOLDER
  run COMMAND...            runs a command in the cluster's network; it can write only to FOLDER, and starts there
  enter MACHINE COMMAND...  runs a command on a machine
  images ARGUMENT...        runs "ctr images" on every running node, and on nodes that are added later
  power-off NODE            kills a node without notice to its peers
  boot NODE                 starts a node again, or adds one (up to node9)
  restart-api [SECONDS]     kills the API server, keeps it down for that long, and waits until it is ready
  stop                      stops all machines
END
  exit 2
}

[ $# -ge 2 ] || usage
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=deploy/helm/tests/tools.sh
. "$here/tools.sh"
state=$(realpath -m "$1")
export WEIR_TEST_CLUSTER=$state KUBECONFIG=$state/kubeconfig KUBECACHEDIR=$state/tmp TMPDIR=$state/tmp CONTAINERD_NAMESPACE=k8s.io
unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY
shopt -s nullglob

pid_of() { cat "$state/$1/pid"; }
enter() { nsenter -t "$(pid_of "$1")" --net --mount --pid --uts --ipc env -C "$state" "${@:2}"; }
in_network() { nsenter -t "$(pid_of control)" --net "$@"; }
running_nodes() { for file in "$state"/node?/pid; do basename "${file%/pid}"; done; }

# The command keeps the caller's PID namespace and cgroups, so that it can boot and power off nodes.
run() {
  # shellcheck disable=SC2016 # the inner shell expands them
  exec nsenter -t "$(pid_of control)" --net unshare --mount \
    sh -ec 'mount --bind "$0" "$0"; mount -o remount,bind,ro /; cd "$0"; exec "$@"' "$state" "$@"
}

# A machine's cgroups are children of the caller's, so the caller's limits still apply.
create_cgroups() {
  while IFS=: read -r _ controllers path; do
    group=$(mktemp -d "/sys/fs/cgroup/${controllers#name=}$path/weir${state//\//-}.XXXXXX")
    chmod 755 "$group"
    echo "$group"
    if [ "$controllers" = cpuset ]; then cp "$group"/../cpuset.{cpus,mems} "$group"; fi
  done < <(grep -v ^0: /proc/self/cgroup)
}

power_on() {
  local machine=$state/$1
  [ ! -e "$machine/pid" ] || { echo "$1 is already running" >&2; exit 1; }
  mkdir -p "$machine"/{logs,var/log,var/lib}
  create_cgroups > "$machine/cgroups"
  (
    while read -r group; do echo "$BASHPID" > "$group/cgroup.procs"; done < "$machine/cgroups"
    exec setsid unshare --net --mount --pid --cgroup --uts --ipc --fork --kill-child --mount-proc "$here/machine.sh" "$1"
  ) >> "$machine/logs/init" 2>&1 &
  until pgrep -P $! > "$machine/pid"; do
    kill -0 $! || fail_to_start "$1"
    sleep 0.2
  done
  [ "$1" != control ] || return 0
  # The fixed hardware address keeps the peers' ARP caches valid across a reboot.
  in_network ip link add "$1" type veth peer name eth0 address "02:00:00:00:00:1${1#node}" netns "$(pid_of "$1")"
  in_network ip link set "$1" master eth0 up
}

fail_to_start() {
  tail -n 10 "$state/$1"/logs/* >&2
  echo "$1 did not start" >&2
  exit 1
}

wait_until_ready() {
  for _ in $(seq 600); do
    [ ! -e "$state/$1/ready" ] || return 0
    kill -0 "$(pid_of "$1")" || break
    sleep 1
  done
  fail_to_start "$1"
}

power_off() {
  local machine=$state/$1
  [ -e "$machine/cgroups" ] || return 0
  if [ -s "$machine/pid" ]; then
    # The link goes first, or the kernel would close the node's connections in good order.
    [ "$1" = control ] || in_network ip link delete "$1" || true
    # The kernel ends all processes of a PID namespace together with its first one.
    kill -KILL "$(pid_of "$1")" || true
    timeout 60 tail --pid "$(pid_of "$1")" -f /dev/null
  fi
  while read -r group; do
    [ -d "$group" ] || continue
    while grep -q . "$group/cgroup.procs"; do sleep 0.2; done
    find "$group" -depth -type d -delete
  done < "$machine/cgroups"
  rm -f "$machine"/{pid,cgroups,ready}
}

boot() {
  for name in "$@"; do power_on "$name"; done
  for name in "$@"; do wait_until_ready "$name"; done
}

start() {
  mkdir -p "$state"/{shared,tmp}
  touch "$state/image-commands"
  boot control
  boot node1 node2
}

images() {
  local jobs=()
  for name in $(running_nodes); do
    enter "$name" ctr images "$@" &
    jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job"; done
  (IFS=$'\t'; echo "$*") >> "$state/image-commands"
}

restart_api() {
  echo "$1" > "$state/api-downtime"
  enter control kill -KILL "$(cat "$state/api-pid")"
  sleep "$1"
  in_network timeout 300 sh -c 'until kubectl get --raw /readyz; do sleep 2; done' > /dev/null 2>&1
}

case $2:${3:-} in
  start:) start ;;
  run:?*) run "${@:3}" ;;
  enter:control | enter:node[1-9]) enter "${@:3}" ;;
  images:?*) images "${@:3}" ;;
  power-off:node[1-9]) power_off "$3" ;;
  boot:node[1-9]) boot "$3" ;;
  restart-api:*) restart_api "${3:-1}" ;;
  stop:) for name in node{1..9} control; do power_off "$name"; done ;;
  *) usage ;;
esac
