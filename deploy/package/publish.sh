#!/usr/bin/env bash
# Builds the program as the package and the tests have it: compiled to machine code for this processor, .NET included.
#   deploy/package/publish.sh DIR [--native|--portable|--quick] [amd64|arm64]
# --native: the default. Checks the memory first, unless MEMORY_CHECK is "off".
# --portable: for the writers of a fleet. Starts slower and takes 30 MB more. The other processor's is always so.
# --quick: like --portable, but nothing is compiled ahead of time. Builds on a server with 2 GiB.
# Needs the .NET SDK, gcc and zlib1g-dev.
# The version names the commit: WEIR_COMMIT, or else that of the source's own repository, or else none.
set -euo pipefail
source=$(cd "$(dirname "$0")/../.." && pwd)
host=$(dpkg --print-architecture)
output=$(realpath -m "${1:?usage: publish.sh DIR [--native|--portable|--quick] [amd64|arm64]}")
kind=native
if [[ ${2:-} = --* ]]; then kind=${2#--}; shift; fi
arch=${2:-$host}
if [ "$kind" = native ] && [ "$arch" != "$host" ]; then kind=portable; fi
case $arch in
  amd64) runtime=linux-x64 ;;
  arm64) runtime=linux-arm64 ;;
  *) echo "publish.sh: there is no build for $arch" >&2; exit 2 ;;
esac

commit=${WEIR_COMMIT:-}
if [ -z "$commit" ] && [ -e "$source/.git" ]; then commit=$(git -C "$source" rev-parse --verify -q HEAD 2> /dev/null) || true; fi
[[ $commit =~ ^([0-9a-f]{7,64})?$ ]] || { echo "publish.sh: WEIR_COMMIT must be a commit's id, as git rev-parse HEAD prints it" >&2; exit 2; }

# In MiB, with swap. Without a limit, the native build takes 5 GiB. With 3 GiB, it fails in its last step.
memory_min=4608 memory_ample=6144 memory_outside_heap=384

# The compilers' server GC is faster, but keeps far more garbage.
save_memory() {
  export DOTNET_gcServer=0 DOTNET_GCgen0size=0x4000000
  options+=(-maxCpuCount:1 -p:UseSharedCompilation=false)
}

print_alternatives() {
  cat << 'END'
Add swap, build on a larger machine, or choose a build that needs less memory:
  Docker Compose:  set IMAGE_KIND=quick in deploy/compose/standalone/.env
  an image:        docker build --target weir --build-arg IMAGE_KIND=quick .
  a package:       deploy/package/build.sh --quick
  a folder:        deploy/package/publish.sh DIR --quick
END
}

check_memory() {
  local memory heap
  memory=$("$source/deploy/package/memory.sh") || return 0
  [ "$memory" -lt "$memory_ample" ] || return 0
  if [ "$memory" -lt "$memory_min" ]; then
    echo "publish.sh: the native build needs $memory_min MiB of memory and swap, but only $memory MiB are available."
    print_alternatives
    echo "To try anyway, set MEMORY_CHECK=off in the environment, in .env, or with --build-arg."
    exit 1
  fi
  echo "The native build may use most of the $memory MiB of memory and swap here. It can fail if other programs need them."
  print_alternatives
  save_memory
  # By default, .NET uses only three quarters of a container's limit, and does not count swap.
  printf -v heap '0x%x' $(((memory - memory_outside_heap) * 1024 * 1024))
  export DOTNET_GCHeapHardLimit=$heap
}

# The compilers print nothing for minutes.
print_progress() {
  while sleep 30 > /dev/null 2>&1 && kill -0 $$ 2> /dev/null; do
    echo "  Still building after $((SECONDS / 60)) min $((SECONDS % 60)) s."
  done
}

case $kind in
  native)
    # Without symbols: they hold paths of the machine that builds, and the build's id depends on them.
    options=(-p:PublishAot=true -p:NativeDebugSymbols=false -p:StripSymbols=false)
    duration="about 11 minutes"
    [ "${MEMORY_CHECK:-}" = off ] || check_memory >&2
    ;;
  portable)
    options=(--self-contained -p:PublishReadyToRun=true)
    duration="several minutes"
    ;;
  quick)
    options=(--self-contained)
    duration="about 3 minutes"
    save_memory
    ;;
  *) echo "publish.sh: expected native, portable or quick as the kind of build, found \"$kind\"" >&2; exit 2 ;;
esac

# A copy of the source: the restore for one runtime would change the lock files. Its own obj and a fixed path in the
# symbols: what one machine built does not get into the package of another.
work=$(mktemp -d /tmp/weir-build.XXXXXX) # the SDK finds no linker where a folder's name has a space
export TMPDIR=$work MSBUILDDISABLENODEREUSE=1 # no process is left that would use the folder later
echo "Building Weir ($kind, $arch). This takes $duration on two cores." >&2
print_progress >&2 &
progress=$!
trap 'rm -rf "$work"; kill "$progress" 2> /dev/null || true' EXIT
tar -C "$source" --exclude=bin --exclude=obj --exclude=.git --exclude=artifacts -cf - \
  Directory.Build.props Directory.Packages.props BannedSymbols.txt global.json src docs/reference/openapi.json \
  | tar -C "$work" -xf -
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
dotnet publish "$work/src/Node" -c Release -r "$runtime" -v minimal -tl:off "${options[@]}" \
  -p:DebugType=none -p:RunAnalyzers=false -p:ContinuousIntegrationBuild=true -p:RestoreLockedMode=false \
  -p:EnableSourceControlManagerQueries=false -p:SourceRevisionId="$commit" -p:PathMap="$work=/weir" -o "$output" >&2
[ -e "$output/libclrjit.so" ] || strip "$output/weir"
rm -f "$output"/*.pdb "$output"/*.xml "$output"/*.staticwebassets.endpoints.json "$output/createdump"
