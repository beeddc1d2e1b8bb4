#!/usr/bin/env bash
# Checks the output of release.sh without installing it: checksums, rpmlint, and that each unpacked binary delivers
# lines from a file and from Kafka. The arm64 binary runs under qemu-user.
#   deploy/package/verify.sh [DIR]      the default is artifacts/release
# Needs Debian's rpm, rpmlint, cpio, kcat, qemu-user, libssl3:arm64 and libstdc++6:arm64.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
release=$(realpath "${1:-$here/../../artifacts/release}")
lines=1000
attempts=240

work=$(mktemp -d)
finish() {
  jobs -p | xargs -r kill 2> /dev/null || true
  wait
  rm -rf "$work"
}
trap finish EXIT

# wait_for LOG COMMAND…: retries the command. Prints the log if it never succeeds.
wait_for() {
  for _ in $(seq "$attempts"); do
    if "${@:2}"; then return; fi
    sleep 0.5
  done
  cat "$1" >&2
  echo "verify.sh: timed out waiting for: ${*:2}" >&2
  exit 1
}

# has_lines JOB: the store has every line exactly once.
has_lines() {
  tarball/usr/bin/weir logs "job=$1" --limit 10000 --addr "$store" 2> /dev/null \
    | grep -o 'number=[0-9]*' | sort -V | cmp -s - input.txt
}

# deliver NAME COMMAND…
deliver() {
  cat > "$1.alloy" << END
loki.source.file "input" {
  targets    = [{ __path__ = "$work/input.txt", job = "$1_file" }]
  forward_to = [loki.write.store.receiver]
}
loki.source.kafka "input" {
  brokers    = ["$broker"]
  topics     = ["logs"]
  group_id   = "$1"
  labels     = { job = "$1_kafka" }
  forward_to = [loki.write.store.receiver]
}
loki.write "store" {
  endpoint { url = "http://$store/loki/api/v1/push" }
}
END
  "${@:2}" run "$1.alloy" --storage.path "$1.data" --server.http.listen-addr 127.0.0.1:0 > "$1.log" 2>&1 &
  wait_for "$1.log" has_lines "$1_file"
  wait_for "$1.log" has_lines "$1_kafka"
  kill $!
  wait $!
  echo "$1: delivered $lines lines from a file and $lines from Kafka"
}

(cd "$release" && sha256sum --check --quiet SHA256SUMS)
rpmlint --strict --config "$here/rpm/rpmlint.toml" "$release"/*.rpm

cd "$work"
mkdir tarball rpm arm64
tar -C tarball -xzf "$release"/weir-[0-9]*-amd64.tar.gz
tar -C arm64 -xzf "$release"/weir-[0-9]*-arm64.tar.gz
for package in "$release"/*_amd64.deb; do dpkg-deb --extract "$package" deb; done
rpm2cpio "$release"/weir-[0-9]*.x86_64.rpm | cpio --quiet -idD rpm
seq -f 'number=%g' "$lines" > input.txt

# kcat hosts the mock broker of librdkafka, and ignores the address that it is given.
kcat -C -b 127.0.0.1:0 -X test.mock.num.brokers=1 -t idle > kafka.log 2>&1 &
broker=$(wait_for kafka.log grep -soPm 1 'replaced with \K[0-9.:]+' kafka.log)
kcat -P -b "$broker" -t logs < input.txt

echo 'logging { }' > store.alloy
tarball/usr/bin/weir run store.alloy --store.enabled --server.http.listen-addr 127.0.0.1:0 > store.log 2>&1 &
store=$(wait_for store.log grep -soPm 1 'msg=listening.*address="?http://\K[0-9.:]+' store.log)

for format in tarball deb rpm; do deliver "$format" "$format/usr/bin/weir"; done
deliver writer deb/usr/lib/weir-writer/weir
deliver arm64 qemu-aarch64 arm64/usr/lib/weir/weir
