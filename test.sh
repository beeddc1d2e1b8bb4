#!/usr/bin/env bash
# The one command, CI's too: installs what the tests need, builds with analyzers, lints, and runs every test, fast ones first.
#   ./test.sh        everything. A test that needs root, or a program that is not there, is skipped and named
#   ./test.sh fast   what needs no server and no long simulation: about three minutes once it is built
# Ends with one line, "N passed, N failed, N skipped". TestResults/durations.txt has the seconds of each test.
#   WEIR_LONG=1             adds the long runs (soak, chaos), and builds the former release to mix it with this one
#   WEIR_LANES=1            runs the tests with real servers one at a time, not in two lanes
#   WEIR_SKIPS_EXPECTED=RE  a skip whose reason does not match RE counts as a failure
set -uo pipefail
cd "$(dirname "$0")" || exit
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 PATH=$PATH:/usr/sbin:/sbin

which=${1:-all}
case $which in
  all | fast) ;;
  *) echo "usage: ./test.sh [fast]" >&2; exit 2 ;;
esac

results=$PWD/TestResults
cache=${XDG_CACHE_HOME:-$HOME/.cache}/weir
program=$(mktemp -d)
rm -rf "$results"
mkdir -p "$results" || exit
touch "$results/outcomes"
# What runs in the background ignores Ctrl-C. Each has a process group, which ends with this script.
background=()
trap 'kill -- "${background[@]/#/-}" 2> /dev/null; rm -rf "$program"' EXIT

say() { printf '%2d:%02d %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; }

# note OUTCOME NAME [REASON]: for a step that is no test of xunit. tests/outcomes.awk writes the same lines.
note() { printf '%s\t0\t%s\t%s\n' "$1" "$2" "${3:-}" >> "$results/outcomes"; }

# begin COMMAND…: runs it in the background; $! is its id.
begin() {
  set -m
  "$@" < /dev/null &
  set +m
  background+=($!)
}

finish() {
  cut -f 2,3 "$results/outcomes" | sort -rn > "$results/durations.txt"
  awk -f tests/summary.awk "$results/outcomes"
  exit
}

# run NAME PROJECT [FILTER] [CONFIGURATION]
run() {
  local status assembly=tests/$2.Tests/bin/${4:-Release}/net10.0/Weir.$2.Tests.dll
  say "test $1"
  dotnet test "$assembly" --nologo ${3:+--filter "$3"} --results-directory "$results" --logger "trx;LogFileName=$1.trx" 2>&1
  status=$?
  awk -f tests/outcomes.awk "$results/$1.trx" > "$results/$1.outcomes"
  # A test host that died counts, whatever it has written. So does a filter that finds nothing.
  if [ ! -s "$results/$1.outcomes" ]; then note failed "$1" "no test ran"
  elif [ "$status" -ne 0 ] && ! grep -q ^failed "$results/$1.outcomes"; then note failed "$1" "the run ended with $status"
  fi
  cat "$results/$1.outcomes" >> "$results/outcomes"
  rm "$results/$1.outcomes"
  say "done with $1"
}

# Of the last release, from the history of this clone.
build_former_release() {
  local commit former
  commit=$(cat tests/Cluster.Tests/Releases/last/commit)
  former=$cache/release-$commit
  if [ ! -x "$former/weir" ] && git cat-file -e "$commit" 2> /dev/null; then
    say "build the release $commit"
    mkdir "$program/former" && git archive "$commit" | tar -C "$program/former" -x \
      && dotnet publish "$program/former/src/Node" -c Release -v q -p:RunAnalyzers=false -o "$former"
    rm -rf "$program/former"
  fi
  [ ! -x "$former/weir" ] || export WEIR_OLD=$former/weir
}

# The native build takes minutes, so the last one is kept until something that it is made of changes.
# shellcheck disable=SC2317 # begin calls it
build_native() {
  local kept
  kept=src/Node/obj/native-$({
    echo "${WEIR_COMMIT:-$(git rev-parse HEAD)}"
    dotnet --version
    gcc --version
    find src deploy/package/publish.sh Directory.*.props global.json \( -name bin -o -name obj \) -prune \
      -o -type f -exec sha256sum {} + | sort
  } | sha256sum | cut -c 1-16)
  if [ ! -d "$kept" ]; then
    rm -rf src/Node/obj/native-*
    nice -n 19 deploy/package/publish.sh "$kept.part" && mv "$kept.part" "$kept" || return
  fi
  cp -r "$kept/." "$program"
}

tests/install.sh "$which"
case $? in
  0) ;;
  3) rmdir "$program"; exec tests/layer.sh ./test.sh "$which" ;;
  *) note failed tests/install.sh; finish ;;
esac
export WEIR_KUBERNETES=${WEIR_KUBERNETES:-$cache/kubernetes/bin}

say "build"
export UseSharedCompilation=true # several builds follow, and the compiler's server is warm after the first
dotnet build Cluster.sln -c Release -v q -p:RunAnalyzers=true || { note failed build; finish; }

# The program as packages have it, for the tests with real servers. It takes the time that other steps leave.
publishing=""
if [ "$which" = all ]; then
  if command -v gcc > /dev/null && [ -e /usr/include/zlib.h ]; then
    begin build_native > "$results/publish.log" 2>&1
    publishing=$!
  else
    note skipped "the native build" "needs the packages gcc and zlib1g-dev; the tests took the ordinary build"
  fi
fi

run protocol Protocol
run routing Routing 'Kind!=Simulation'
run node Node
[ "$which" = fast ] && finish

say "lint"
tests/lint/run.sh >> "$results/outcomes"

# With asserts: simulations get to states that nothing else reaches.
say "build with asserts"
dotnet build tests/Routing.Tests -c Debug -p:Optimize=true -v q || { note failed "build with asserts"; finish; }
run simulations Routing 'Kind=Simulation' Debug
[ "${WEIR_LONG:-}" != 1 ] || [ -n "${WEIR_OLD:-}" ] || build_former_release

# These test the client of the broker, so they need not wait for the native build.
in=FullyQualifiedName~Weir.Cluster.Tests
out=FullyQualifiedName!~Weir.Cluster.Tests
run broker Cluster "$in.Broker."

if [ -n "$publishing" ]; then
  say "wait for the native build"
  wait "$publishing" || { cat "$results/publish.log"; note failed "the native build"; finish; }
  chmod -R a+rX "$program" # tests start it as other users too
  export WEIR_BINARY=$program/weir
fi

# These mostly wait, and have servers, folders and ports of their own: they get a second lane, as long as the first.
second="$in.Fleet.|$in.Page.|$in.Prometheus."
# Writers keep both cores busy, and exporters compare two readings of this host: they run with nothing beside them.
others="$out.Broker.&$out.Fleet.&$out.Page.&$out.Prometheus.&$out.Writers.&$out.Exporters."
if [ "${WEIR_LANES:-2}" = 1 ]; then
  run fleet Cluster "$second"
  run servers Cluster "$others"
else
  WEIR_LANE=1 begin run fleet Cluster "$second" > "$results/fleet.log"
  lane=$!
  WEIR_LANE=0 run servers Cluster "$others"
  wait "$lane"
  cat "$results/fleet.log"
fi
run alone Cluster "$in.Writers.|$in.Exporters."
finish
