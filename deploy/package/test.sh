#!/usr/bin/env bash
# Installs, loads, upgrades and purges the package on a fresh Debian with a systemd of its own, and counts every line.
#   deploy/package/test.sh weir_VERSION-1_amd64.deb [ROOT]
# Where the package weir-writer lies beside it, the service becomes a writer of a fleet too, and then a host.
# Needs root, debootstrap and systemd-container. ROOT keeps the Debian for the next run; it is made where it is missing.
# PROMTAIL names a real Promtail binary to take over from, instead of the stand-in.
# TRIALS=takeover runs only that script.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
package=$(realpath "${1:?usage: test.sh PACKAGE [ROOT]}")
root=$(realpath -m "${2:-/var/tmp/weir-debian}")

[ -e "$root/etc/debian_version" ] || debootstrap --variant=minbase --include=adduser,ca-certificates,python3,systemd bookworm "$root"

work=$(mktemp -d)
machine=weir-test-$$
mkdir "$work"/{upper,overlay,root}
mount -t overlay overlay -o "lowerdir=$root,upperdir=$work/upper,workdir=$work/overlay" "$work/root"
finish() {
  if [ -n "${booted:-}" ]; then kill "$booted" 2> /dev/null || true; wait "$booted" 2> /dev/null || true; fi
  umount "$work/root" && rm -rf "$work"
}
trap finish EXIT

cp "$package" "$work/root/root/weir.deb"
writer=$(dirname "$package")/weir-writer_${package##*/weir_}
if [ -e "$writer" ]; then cp "$writer" "$work/root/root/weir-writer.deb"; fi
cp "$here"/tests/* "$work/root/root/"
if [ -n "${PROMTAIL:-}" ]; then cp "$PROMTAIL" "$work/root/root/promtail"; fi
# The same program with a higher version: what an upgrade replaces is all of it.
dpkg-deb -R "$package" "$work/next"
sed -i 's/^Version: .*/&+next/' "$work/next/DEBIAN/control"
dpkg-deb --root-owner-group -Zgzip -z1 -b "$work/next" "$work/root/root/weir-next.deb" > /dev/null
rm -rf "$work/next"

# Its own network, so that no port of this machine is in the way. Like a real host, it may read the clock's state.
systemd-nspawn -q -D "$work/root" -M "$machine" --register=no --keep-unit --private-network \
  --system-call-filter="adjtimex clock_adjtime" -b > "$work/boot.log" 2>&1 &
booted=$!
for _ in $(seq 100); do
  init=$(pgrep -P "$booted" -x systemd || true)
  if [ -n "$init" ] && nsenter -t "$init" -a systemctl is-system-running --wait > /dev/null 2>&1; then break; fi
  kill -0 "$booted" || { cat "$work/boot.log"; exit 1; }
  sleep 0.2
done

inside() { nsenter -t "$init" -a env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin ROUNDS="${ROUNDS:-3}" python3 "$@"; }
trials="service takeover"
if [ -e "$writer" ]; then trials+=" fleet"; fi
for trial in ${TRIALS:-$trials}; do inside "/root/$trial.py"; done
