# shellcheck shell=bash
# The builds that the tests need. test.sh and .ci/build read this file, and define say, $cache and $scratch.
# shellcheck disable=SC2154

# The binary names the last commit that changed its inputs, so a commit to docs or tests rebuilds nothing.
inputs=(src docs/reference/openapi.json deploy/package/publish.sh Directory.*.props global.json)
export WEIR_COMMIT=${WEIR_COMMIT:-$(git log -1 --format=%H -- "${inputs[@]}" 2> /dev/null)}

export UseSharedCompilation=true # the compiler's server is warm after the first of several builds

# build PROJECT [OPTION…]
build() { dotnet build "$1" -c Release -v q ${WEIR_COMMIT:+"-p:SourceRevisionId=${WEIR_COMMIT:0:7}"} "${@:2}"; }

# Every project, including the benchmarks. The analyzers and null checks take more time than the rest of the build.
build_with_analyzers() { build Cluster.sln -p:RunAnalyzers=true; }

# Takes the place of the builds that .ci/build has made. Some tests read the restored packages.
unpack_builds() {
  mkdir -p "$cache" \
    && tar -xzf "$WEIR_BUILDS/solution.tar.gz" \
    && tar -xzf "$WEIR_BUILDS/native.tar.gz" \
    && tar -C "$cache" -xzf "$WEIR_BUILDS/releases.tar.gz" \
    && dotnet restore Cluster.sln -v q
}

# Simulations get to states that nothing else reaches.
build_with_asserts() { dotnet build tests/Routing.Tests -c Debug -p:Optimize=true -v q; }

last_release=$(cat tests/EndToEnd.Tests/Releases/last/commit)

# Builds the last release from the history of this clone, once. A shallow clone has none.
# The tests start it dozens of times, so it is precompiled like the writers.
build_last_release() {
  local release=$cache/releases/$last_release work=$scratch/release-$last_release
  if [ -n "${WEIR_OLD:-}" ] || [ -x "$release/weir" ] || ! git cat-file -e "$last_release" 2> /dev/null; then return 0; fi
  say "build the release $last_release"
  rm -rf "$release" "$release.part"
  mkdir -p "$work" "$cache/releases" && git archive "$last_release" | tar -C "$work" -x \
    && dotnet publish "$work/src/Node" -c Release -v q -p:RunAnalyzers=false -p:DebugType=none -o "$work/build" \
    && tests/precompile.sh "$work/build" "$release.part" \
    && mv "$release.part" "$release" \
    && rm -rf "$work"
}

# Exports the path of its binary, unless the user has named another one.
use_last_release() {
  local binary=$cache/releases/$last_release/weir
  if [ -z "${WEIR_OLD:-}" ] && [ -x "$binary" ]; then export WEIR_OLD=$binary; fi
}

# Sets $native and $precompiled. These builds take minutes, so they are kept until one of their inputs changes.
locate_binaries() {
  local key
  # The machine that made them may have had another gcc or SDK.
  if [ -n "${WEIR_BUILDS:-}" ]; then name_binaries packed; return; fi
  key=$({
    echo "$WEIR_COMMIT"
    dotnet --version
    gcc --version 2> /dev/null
    find "${inputs[@]}" tests/precompile.sh \( -name bin -o -name obj \) -prune -o -type f -exec sha256sum {} + | sort
  } | sha256sum | cut -c 1-16)
  name_binaries "$key"
}

name_binaries() {
  native=src/Node/obj/native-$1
  precompiled=src/Node/obj/precompiled-$1
}

# The binary as packages have it. The threads of a server GC would spin while they wait for each other's CPU time.
# It outranks the other background jobs, because it mostly uses one core, and the tests with real processes wait for it.
build_native() {
  [ ! -d "$native" ] || return 0
  rm -rf src/Node/obj/native-*
  DOTNET_gcServer=0 DOTNET_GCgen0size=10000000 nice -n 10 deploy/package/publish.sh "$native.part" \
    && mv "$native.part" "$native"
}

# The binary for writers. The tests start over a hundred, and most of a start would go into the JIT compiler.
build_precompiled() {
  [ ! -d "$precompiled" ] || return 0
  rm -rf src/Node/obj/precompiled-*
  nice -n 19 tests/precompile.sh src/Node/bin/Release/net10.0 "$precompiled.part" \
    && mv "$precompiled.part" "$precompiled"
}

# Lets the tests use the binaries that are up to date.
use_binaries() {
  [ ! -d "$precompiled" ] || export WEIR_WRITER_BINARY=$PWD/$precompiled/weir
  [ -d "$native" ] || return 0
  cp -r "$native" "$scratch/native"
  chmod -R a+rX "$scratch" # tests start it as other users too
  export WEIR_BINARY=$scratch/native/weir
}
