#!/usr/bin/env bash
# Packs builds that already exist, and runs test.sh on the packages. The project's ./test.sh calls it.
#   WEIR_BINARY          the native build
#   WEIR_WRITER_BINARY   the build for writers; by default, that in src/Node/bin
#   WEIR_OLD             the last release; without it, no upgrade is tested
# The writer and the last release are ordinary builds, which use this machine's .NET runtime.
# Exits with 77 if this machine cannot run it.
set -euo pipefail
cd "$(dirname "$0")/../.."
if [ "$(id -u)" != 0 ] || ! command -v debootstrap systemd-nspawn > /dev/null || [ -z "${WEIR_BINARY:-}" ]; then
  echo "check.sh: needs root, debootstrap, systemd-container and the native build"
  exit 77
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
writer=${WEIR_WRITER_BINARY:-src/Node/bin/Release/net10.0/weir}
WEIR_BUILD=$(dirname "$WEIR_BINARY") WEIR_WRITER_BUILD=$(dirname "$writer") \
  deploy/package/build.sh --output "$work" > /dev/null
trials="fleet sandbox settings service server notify finish remedies"

# The last release's own script packs its own units, maintainer scripts and configuration.
commit=$(cat tests/EndToEnd.Tests/Releases/last/commit)
if [ -n "${WEIR_OLD:-}" ] && git cat-file -e "$commit" 2> /dev/null; then
  mkdir "$work/former"
  git archive "$commit" deploy docs/reference CHANGELOG.md Directory.Build.props | tar -C "$work/former" -x
  WEIR_BUILD=$(dirname "$WEIR_OLD") "$work/former/deploy/package/build.sh" --output "$work/former" > /dev/null
  FORMER=$(echo "$work"/former/weir_*.deb)
  export FORMER
  trials+=" upgrade"
fi

RUNTIME=$(dirname "$(realpath "$(command -v dotnet)")") TRIALS=${TRIALS:-$trials} deploy/package/test.sh "$work"/weir_*.deb
