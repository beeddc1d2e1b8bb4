#!/usr/bin/env bash
# The one command, CI's too: installs what the tests need, builds with analyzers, lints, and runs every test, fast ones first.
#   ./test.sh        everything. A test that needs root, or a program that is not there, is skipped and named
#   ./test.sh fast   what needs no server and no long simulation: about six minutes on two cores once built
#   ./test.sh long   everything with more seeds and faults
#   ./test.sh NAME   the tests whose full name contains NAME: an area (Kafka, Node.Tests.Store), a class or a method
# Ends with one line, "N passed, N failed, N skipped". TestResults/durations.txt has the seconds of each test.
#   WEIR_LONG=1             uses the seeds and faults of a long run
#   WEIR_LANES=1            runs the tests with real servers one at a time, not in two lanes
#   WEIR_HANG_SECONDS=N     fails the running tests when none has started or ended for N seconds (600; 7200 in a long run)
#   WEIR_SKIPS_EXPECTED=RE  a skip whose reason does not match RE counts as a failure
set -uo pipefail
cd "$(dirname "$0")" || exit
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 PATH=$PATH:/usr/sbin:/sbin

which=${1:-all}
if [[ $# -gt 1 || ! $which =~ ^[A-Za-z0-9_.]+$ ]]; then
  echo "usage: ./test.sh [fast | long | NAME]" >&2
  exit 2
fi
name=""
case $which in
  all | fast) ;;
  long) export WEIR_LONG=1 ;;
  *) name=$which ;;
esac

hang=${WEIR_HANG_SECONDS:-$((${WEIR_LONG:-0} == 1 ? 7200 : 600))}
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

# run NAME PROJECT [FILTER] [CONFIGURATION] [-- RUN_SETTING…]
run() {
  local status unfinished assembly=tests/$2.Tests/bin/${4:-Release}/net10.0/Weir.$2.Tests.dll
  say "test $1"
  dotnet test "$assembly" --nologo ${3:+--filter "$3"} --results-directory "$results/$1.run" --logger "trx;LogFileName=$results/$1.trx" \
    --blame-hang-timeout "${hang}s" --blame-hang-dump-type none "${@:5}" 2>&1
  status=$?
  awk -f tests/outcomes.awk "$results/$1.trx" > "$results/$1.outcomes"
  # After a hang or a crash, the sequence file lists the tests that were running.
  while read -r unfinished; do
    note failed "$unfinished" "did not finish: it hung for $hang s, or the test host crashed"
  done < <(find "$results/$1.run" -name 'Sequence*.xml' -exec sed -n 's/.*<Test Name="\([^"]*\)".*Completed="False".*/\1/p' {} + 2> /dev/null | sort -u)
  rm -rf "$results/$1.run"
  # A test host that died counts, whatever it has written. So does a filter that finds nothing, unless it is the user's.
  if [ ! -s "$results/$1.outcomes" ] && [ -z "$name" ]; then note failed "$1" "no test ran"
  elif [ "$status" -ne 0 ] && ! grep -q ^failed "$results/$1.outcomes"; then note failed "$1" "the run ended with $status"
  fi
  cat "$results/$1.outcomes" >> "$results/outcomes"
  rm "$results/$1.outcomes"
  say "done with $1"
}

# run_script SCRIPT: a test that is a script. Exit code 77 means that this machine cannot run it.
run_script() {
  say "test $1"
  "$1"
  case $? in
    0) note passed "$1" ;;
    77) note skipped "$1" "needs another machine: see its output above" ;;
    *) note failed "$1" ;;
  esac
}

# Builds the last release from the history of this clone, once, for the mixed-version tests.
build_former_release() {
  local commit former
  [ -z "${WEIR_OLD:-}" ] || return 0
  commit=$(cat tests/Cluster.Tests/Releases/last/commit)
  former=$cache/release-$commit
  if [ ! -x "$former/weir" ] && git cat-file -e "$commit" 2> /dev/null; then
    say "build the release $commit"
    rm -rf "$former" "$former.part"
    mkdir "$program/former" && git archive "$commit" | tar -C "$program/former" -x \
      && dotnet publish "$program/former/src/Node" -c Release -v q -p:RunAnalyzers=false -o "$former.part" \
      && mv "$former.part" "$former"
    [ -x "$former/weir" ] || note failed "the build of the release $commit"
    rm -rf "$program/former"
  fi
  [ ! -x "$former/weir" ] || export WEIR_OLD=$former/weir
}

# The native build takes minutes, so the last one is kept until one of its inputs changes.
# shellcheck disable=SC2317 # begin calls it
build_native() {
  [ ! -d "$native" ] || return 0
  rm -rf src/Node/obj/native-*
  nice -n 19 deploy/package/publish.sh "$native.part" && mv "$native.part" "$native"
}

use_native() {
  cp -r "$native/." "$program"
  chmod -R a+rX "$program" # tests start it as other users too
  export WEIR_BINARY=$program/weir
}

# Neither depends on the clock, so they use the CPU time that the tests with real servers leave idle.
# shellcheck disable=SC2317 # begin calls it
lint_and_simulate() {
  renice -n 19 -p "$BASHPID" > /dev/null
  tests/lint/run.sh >> "$results/outcomes"
  hang=$((2 * hang)) # they run at the lowest priority
  run simulations Routing 'Kind=Simulation' Debug
}

tests/install.sh "$which"
case $? in
  0) ;;
  3) rmdir "$program"; exec tests/layer.sh ./test.sh "$which" ;;
  *) note failed tests/install.sh; finish ;;
esac
export WEIR_KUBERNETES=${WEIR_KUBERNETES:-$cache/kubernetes/bin}

# Both builds name the last commit that changed their inputs, so a commit to docs or tests rebuilds neither.
inputs=(src deploy/package/publish.sh Directory.*.props global.json)
export WEIR_COMMIT=${WEIR_COMMIT:-$(git log -1 --format=%H -- "${inputs[@]}" 2> /dev/null)}

say "build"
export UseSharedCompilation=true # several builds follow, and the compiler's server is warm after the first
dotnet build Cluster.sln -c Release -v q -p:RunAnalyzers=true ${WEIR_COMMIT:+"-p:SourceRevisionId=${WEIR_COMMIT:0:7}"} \
  || { note failed build; finish; }

native=src/Node/obj/native-$({
  echo "$WEIR_COMMIT"
  dotnet --version
  gcc --version 2> /dev/null
  find "${inputs[@]}" \( -name bin -o -name obj \) -prune -o -type f -exec sha256sum {} + | sort
} | sha256sum | cut -c 1-16)

if [ -n "$name" ]; then
  [ ! -d "$native" ] || [ -n "${WEIR_BINARY:-}" ] || use_native
  build_former_release
  for project in Protocol Routing Node Cluster; do run "${project,}" "$project" "FullyQualifiedName~$name"; done
  [ -s "$results/outcomes" ] || note failed "$name" "no test name contains this text"
  finish
fi

# The program as packages have it, for the tests with real servers. It takes the time that other steps leave.
publishing=""
if [ "$which" != fast ]; then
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

# With asserts: simulations get to states that nothing else reaches.
say "build with asserts"
dotnet build tests/Routing.Tests -c Debug -p:Optimize=true -v q || { note failed "build with asserts"; finish; }
build_former_release
begin lint_and_simulate > "$results/simulations.log" 2>&1
simulating=$!

# These test the client of the broker, so they need not wait for the native build.
in=FullyQualifiedName~Weir.Cluster.Tests
out=FullyQualifiedName!~Weir.Cluster.Tests
run broker Cluster "$in.Broker."

if [ -n "$publishing" ]; then
  say "wait for the native build"
  wait "$publishing" || { cat "$results/publish.log"; note failed "the native build"; finish; }
  use_native
fi

# These mostly wait, and have servers, folders and ports of their own: they get a second lane, as long as the first.
second="$in.Fleet.|$in.Page.|$in.Prometheus."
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

say "wait for the linters and simulations"
wait "$simulating" || note failed "the linters and simulations" "they ended with $?"
cat "$results/simulations.log"

# Each fleet has its own network namespaces. Starting writers is CPU-bound, so nothing else runs beside two fleets.
run writers Cluster "$in.Writers." Release -- xUnit.ParallelizeTestCollections=true "xUnit.MaxParallelThreads=${WEIR_LANES:-2}"
# Exporters compare two readings of this host, so they run alone.
run exporters Cluster "$in.Exporters."

if PATH=$PATH:$cache/helm/bin command -v helm > /dev/null; then
  WEIR_BINARY=${WEIR_BINARY:-$PWD/src/Node/bin/Release/net10.0/weir} run_script deploy/helm/check.sh
else
  note skipped deploy/helm/check.sh "needs helm: ./test.sh installs it where micromamba is"
fi
# The packages under a real systemd, in containers.
run_script deploy/package/check.sh
finish
