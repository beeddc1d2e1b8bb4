#!/usr/bin/env bash
# Tests the package on a fresh Debian with its own systemd. Each script in tests/ is one trial, in a new container.
#   deploy/package/test.sh weir_VERSION-1_amd64.deb [ROOT]
# With the package weir-writer beside it, the service also becomes a writer of a fleet, and then a host.
# Needs root, debootstrap and systemd-container. ROOT caches the Debian, and is created if it is missing.
#   FORMER=FILE       the package of the last release, to upgrade from
#   PROMTAIL=FILE     a real Promtail binary to take over from, instead of the stand-in
#   TRIALS="NAME…"    runs only these scripts
#   RUNTIME=DIR       the .NET installation, for packages that do not include the runtime
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
package=$(realpath "${1:?usage: test.sh PACKAGE [ROOT]}")
packages=adduser,ca-certificates,dbus,kcat,python3,systemd
root=$(realpath -m "${2:-${XDG_CACHE_HOME:-$HOME/.cache}/weir/debian-$(cksum <<< "$packages" | cut -d ' ' -f 1)}")

if [ ! -e "$root/etc/debian_version" ]; then
  echo "installing Debian into $root"
  rm -rf "$root.part"
  mkdir -p "$root.part"
  debootstrap --variant=minbase --include="$packages" bookworm "$root.part" > "$root.log" || { cat "$root.log"; exit 1; }
  mv -T "$root.part" "$root"
fi

work=$(mktemp -d)
shut_down() {
  if [ -n "${booted:-}" ]; then kill -KILL "${init:-$booted}" 2> /dev/null || true; wait "$booted" 2> /dev/null || true; fi
  booted="" init=""
  if mountpoint -q "$work/root"; then umount "$work/root"; fi
  rm -rf "$work"/{upper,overlay}
}
trap 'shut_down && rm -rf "$work"' EXIT

files=$work/files/root
mkdir -p "$files" "$work/root"
cp "$package" "$files/weir.deb"
cp -r "$here"/tests/* "$files"
trials="sandbox settings service server users takeover notify finish units remedies"
writer=$(dirname "$package")/weir-writer_${package##*/weir_}
if [ -e "$writer" ]; then cp "$writer" "$files/weir-writer.deb"; trials+=" fleet"; fi
if [ -n "${FORMER:-}" ]; then cp "$FORMER" "$files/weir-former.deb"; trials+=" upgrade"; fi
if [ -n "${PROMTAIL:-}" ]; then cp "$PROMTAIL" "$files/promtail"; fi
# The same program with a higher version: what an upgrade replaces is all of it.
dpkg-deb -R "$package" "$work/next"
sed -i 's/^Version: .*/&+next/' "$work/next/DEBIAN/control"
dpkg-deb --root-owner-group -Znone -b "$work/next" "$files/weir-next.deb" > /dev/null
rm -rf "$work/next"

make_disk() {
  mkdir "$work"/{upper,overlay}
  mount -t overlay overlay -o "lowerdir=$work/files:$root,upperdir=$work/upper,workdir=$work/overlay,volatile" "$work/root"
}

# Its own network, so that no port of this machine is in the way. Like a real host, it may read the clock's state.
boot() {
  systemd-nspawn -q -D "$work/root" -M "weir-test-$$" --register=no --keep-unit --private-network --link-journal=no \
    ${RUNTIME:+"--bind-ro=$RUNTIME:/usr/share/dotnet"} --system-call-filter="adjtimex clock_adjtime" -b \
    < /dev/null > "$work/boot.log" 2>&1 &
  booted=$!
  for _ in $(seq 600); do
    init=$(pgrep -P "$booted" -x systemd || true)
    if [ -n "$init" ] && [[ $(inside systemctl is-system-running 2> /dev/null) =~ running|degraded ]]; then return; fi
    kill -0 "$booted" || break
    sleep 0.2
  done
  cat "$work/boot.log"
  echo "test.sh: the container did not start" >&2
  exit 1
}

inside() { nsenter -t "$init" -a env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin ROUNDS="${ROUNDS:-3}" "$@"; }

# A trial that calls reboot() exits with 75, and runs again after the next boot.
run_trial() {
  local boots=0 code=75
  while [ $code = 75 ]; do
    if [ $boots != 0 ]; then kill -RTMIN+4 "$init" && wait "$booted"; fi
    boot
    boots=$((boots + 1)) code=0
    inside env BOOT=$boots python3 "/root/$1.py" || code=$?
  done
  return $code
}

status=0
for trial in ${TRIALS:-$trials}; do
  began=$SECONDS
  make_disk
  run_trial "$trial" || status=1
  shut_down
  echo "$trial took $((SECONDS - began)) s"
done
exit $status
