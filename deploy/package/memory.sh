#!/usr/bin/env bash
# Prints how many MiB a build can use at most: memory plus swap, within the limits of its control group.
#   deploy/package/memory.sh [ROOT]      ROOT has the folders proc and sys; the default is /
set -euo pipefail
root=${1:-}

memory=0 swap=0
while read -r name kib _; do
  case $name in
    MemTotal:) memory=$((kib * 1024)) ;;
    SwapTotal:) swap=$((kib * 1024)) ;;
  esac
done < "$root/proc/meminfo"
total=$((memory + swap))

# lower VARIABLE BYTES: ignores anything but a number, such as "max".
lower() {
  if [[ $2 =~ ^[0-9]{1,18}$ ]] && (($2 < ${!1})); then printf -v "$1" %s "$2"; fi
}

# apply_limits FOLDER: the first two files belong to cgroup v2, and the others to v1.
apply_limits() {
  lower memory "$(cat "$1/memory.max")"
  lower swap "$(cat "$1/memory.swap.max")"
  lower memory "$(sed -n 's/^hierarchical_memory_limit //p' "$1/memory.stat")"
  lower total "$(sed -n 's/^hierarchical_memsw_limit //p' "$1/memory.stat")"
} 2> /dev/null

while IFS=: read -r _ controller group; do
  [[ $controller = '' || $controller = memory ]] || continue
  # The limits of all parents apply too. In a container, the mount's top folder is the container's own group.
  mount=$root/sys/fs/cgroup/$controller
  apply_limits "$mount"
  while [[ $group = /* ]]; do
    apply_limits "$mount$group"
    group=${group%/*}
  done
done < <(cat "$root/proc/self/cgroup" 2> /dev/null)

lower total $((memory + swap))
echo $((total / 1024 / 1024))
