#!/usr/bin/env bash
# Builds the program as the package and the tests have it: compiled to machine code for this processor, .NET included.
#   deploy/package/publish.sh DIR [--portable] [amd64|arm64]
# --portable: for the writers of a fleet. Starts slower and takes 30 MB more. The other processor's is always so.
# Needs the .NET SDK, gcc and zlib1g-dev.
# The version names the commit: WEIR_COMMIT, or else that of the source's own repository, or else none.
set -euo pipefail
source=$(cd "$(dirname "$0")/../.." && pwd)
host=$(dpkg --print-architecture)
output=$(realpath -m "${1:?usage: publish.sh DIR [--portable] [amd64|arm64]}")
# Without symbols: they hold paths of the machine that builds, and the build's id depends on them.
kind=(-p:PublishAot=true -p:NativeDebugSymbols=false -p:StripSymbols=false)
if [ "${2:-}" = --portable ]; then kind=(--self-contained -p:PublishReadyToRun=true); shift; fi
arch=${2:-$host}
[ "$arch" = "$host" ] || kind=(--self-contained -p:PublishReadyToRun=true)
case $arch in
  amd64) runtime=linux-x64 ;;
  arm64) runtime=linux-arm64 ;;
  *) echo "publish.sh: there is no build for $arch" >&2; exit 2 ;;
esac

commit=${WEIR_COMMIT:-}
if [ -z "$commit" ] && [ -e "$source/.git" ]; then commit=$(git -C "$source" rev-parse --verify -q HEAD 2> /dev/null) || true; fi
[[ $commit =~ ^([0-9a-f]{7,64})?$ ]] || { echo "publish.sh: WEIR_COMMIT must be a commit's id, as git rev-parse HEAD prints it" >&2; exit 2; }

# A copy of the source: the restore for one runtime would change the lock files. Its own obj and a fixed path in the
# symbols: what one machine built does not get into the package of another.
work=$(mktemp -d /tmp/weir-build.XXXXXX) # the SDK finds no linker where a folder's name has a space
export TMPDIR=$work MSBUILDDISABLENODEREUSE=1 # no process is left that would use the folder later
trap 'rm -rf "$work"' EXIT
tar -C "$source" --exclude=bin --exclude=obj --exclude=.git --exclude=artifacts -cf - \
  Directory.Build.props Directory.Packages.props BannedSymbols.txt global.json src | tar -C "$work" -xf -
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
dotnet publish "$work/src/Node" -c Release -r "$runtime" -v q "${kind[@]}" \
  -p:DebugType=none -p:RunAnalyzers=false -p:ContinuousIntegrationBuild=true -p:RestoreLockedMode=false \
  -p:EnableSourceControlManagerQueries=false -p:SourceRevisionId="$commit" -p:PathMap="$work=/weir" -o "$output"
[ -e "$output/libclrjit.so" ] || strip "$output/weir"
rm -f "$output"/*.pdb "$output"/*.xml "$output"/*.staticwebassets.endpoints.json "$output/createdump"
