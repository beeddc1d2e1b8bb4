#!/usr/bin/env bash
# The one command, CI's too: installs what the tests need, builds with analyzers, lints, and runs every test, fast ones first.
#   ./test.sh        everything. A test that needs root, or a program that is not there, is skipped and named
#   ./test.sh PART   one part of tests/parts.txt: fast, slow, simulations, analyzers, lint, servers, writers or deploy.
#                    It builds only its own projects
#   ./test.sh long   everything with more seeds and faults
#   ./test.sh NAME   the tests whose full name contains NAME: an area (Kafka, Node.Tests.Deliver.Store), a class or a method.
#                    It builds only the projects that they need, and the last release if they need it
#   ./test.sh coverage [NAME…]   reports the coverage of each folder instead: see tests/coverage.sh
# Ends with the duration of each step, and one line, "N passed, N failed, N skipped". TestResults/durations.txt has the
# seconds of each test.
#   WEIR_LONG=1             uses the seeds and faults of a long run
#   WEIR_LANES=N            runs at most N test classes with real processes at a time (three for each core, up to 12)
#   WEIR_HANG_SECONDS=N     fails the running tests when none has started or ended for N seconds (600; 7200 in a long run)
#   WEIR_SKIPS_EXPECTED=RE  a skip whose reason does not match RE counts as a failure
#   WEIR_BUILDS=FOLDER      uses the archives that .ci/build has made of this commit, instead of building
# shellcheck disable=SC2317 # begin and step call functions by name
set -uo pipefail
cd "$(dirname "$0")" || exit
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 PATH=$PATH:/usr/sbin:/sbin
# CPU time limits the run, and compilers, test hosts and nodes live for minutes at most. So the runtime neither profiles
# nor write-protects generated code, neither collects in the background nor keeps the heap small, and idle threads sleep.
# WeirProcess removes DOTNET_gcConcurrent for the nodes that it starts, so that writers collect as they do when installed.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_gcConcurrent=0 DOTNET_GCDynamicAdaptationMode=0 \
  DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
# As in Node.csproj, it optimizes a method after 2,000 calls instead of 30.
export DOTNET_TC_CallCountThreshold=0x7d0

which=${1:-all}
[ "$which" != coverage ] || exec tests/coverage.sh "${@:2}"
if [[ $# -gt 1 || ! $which =~ ^[A-Za-z0-9_.]+$ ]]; then
  echo "usage: ./test.sh [PART | long | NAME | coverage [NAME…]]" >&2
  exit 2
fi
[ "$which" != long ] || export WEIR_LONG=1

# The steps of this run, each with its part, project and filter. There is none if the argument is a NAME.
declare -A part_of=() project_of=() filter_of=()
while read -r part step project filter; do
  [[ $which = all || $which = long || $which = "$part" ]] || continue
  part_of[$step]=$part project_of[$step]=$project filter_of[$step]=$filter
done < <(grep '^[a-z]' tests/parts.txt)
name=""
[ "${#project_of[@]}" -gt 0 ] || name=$which

hang=${WEIR_HANG_SECONDS:-$((${WEIR_LONG:-0} == 1 ? 7200 : 600))}
cores=$(nproc)
lanes=${WEIR_LANES:-$((cores < 4 ? 3 * cores : 12))}
results=$PWD/TestResults
cache=${XDG_CACHE_HOME:-$HOME/.cache}/weir
scratch=$(mktemp -d)
[ -n "${WEIR_BUILT_AT:-}" ] || rm -rf "$results"
mkdir -p "$results" || exit
touch "$results/outcomes" "$results/steps.txt" "$scratch/begun"
# What runs in the background ignores Ctrl-C. Each has a process group, which ends with this script.
declare -A background=()
trap 'kill -- "${background[@]/#/-}" 2> /dev/null; rm -rf "$scratch"' EXIT

# shellcheck source=/dev/null
. tests/builds.sh

minutes() { printf '%3d:%02d' $(($1 / 60)) $(($1 % 60)); }

say() { echo "$(minutes "$SECONDS") $*"; }

# measure PART STEP COMMAND…: runs the command in a subshell, and adds its times to TestResults/steps.txt.
# The CPU time is that of the processes that it has waited for, which leaves out daemons such as the compiler's server.
measure() (
  began=$SECONDS
  "${@:3}"
  status=$?
  read -r -a stat < "/proc/$BASHPID/stat"
  cpu=$(((stat[15] + stat[16]) / $(getconf CLK_TCK)))
  print_step "$(minutes "$began")" "$(minutes $((SECONDS - began)))" "$(minutes "$cpu")" "$1" "$2" >> "$results/steps.txt"
  exit "$status"
)

print_step() { printf '%6s %8s %6s  %-16s %s\n' "$@"; }

# note OUTCOME NAME [REASON]: for a step that is no test of xunit. tests/outcomes.awk writes the same lines.
note() { printf '%s\t0\t%s\t%s\n' "$1" "$2" "${3:-}" >> "$results/outcomes"; }

finish() {
  cut -f 2,3 "$results/outcomes" | sort -rn > "$results/durations.txt"
  print_step start duration CPU part step
  sort -n -t : -k 1,1 -k 2,2 "$results/steps.txt"
  say "in total"
  awk -f tests/summary.awk "$results/outcomes"
  exit
}

# wants STEP…: whether this run has one of them.
wants() {
  local step
  for step; do [[ ! -v project_of[$step] ]] || return 0; done
  return 1
}

# needs WORD: whether tests/select.awk has printed it for the NAME.
needs() { grep -qxF "$1" <<< "$needed"; }

# Prints the projects that this run needs, one a line.
list_projects() {
  if needs Protocol || wants protocol; then echo tests/Protocol.Tests; fi
  if needs Routing || wants routing slow-routing; then echo tests/Routing.Tests; fi
  if needs Node || wants node slow-node; then echo tests/Node.Tests; fi
  if needs EndToEnd || wants broker servers exporters writers; then echo tests/EndToEnd.Tests; fi
  if needs throughput || wants servers; then echo bench/Throughput; fi
  if wants helm packages; then echo src/Node; fi
}

build_projects() {
  local project
  if [ -n "${WEIR_BUILDS:-}" ] && [ -n "$(list_projects)" ]; then unpack_builds || return; fi
  # The analyzers build every project, so a full run compiles each only once.
  if wants analyzers; then
    build_with_analyzers && note passed analyzers
  elif [ -z "${WEIR_BUILDS:-}" ]; then
    for project in $(list_projects); do build "$project" || return; done
  fi
}

needs_last_release() { needs last-release || wants servers writers packages; }

# begin JOB COMMAND…: runs it in the background, with its output in TestResults/JOB.log.
begin() {
  set -m
  { say "begin $1"; "${@:2}" && say "done with $1"; } < /dev/null > "$results/$1.log" 2>&1 &
  set +m
  background[$1]=$!
}

# await JOB: waits for it, if it has begun, and prints its output.
await() {
  [[ -v background[$1] ]] || return 0
  wait "${background[$1]}"
  local status=$?
  cat "$results/$1.log"
  [ "$status" -eq 0 ] || note failed "$1" "ended with $status"
  return "$status"
}

# begin_build JOB COMMAND…
begin_build() { begin "$1" measure - "$1" "${@:2}"; }

# run NAME PROJECT FILTER [RUN_SETTING…]
run() {
  local status unfinished assembly=tests/$2.Tests/bin/${configuration:-Release}/net10.0/Weir.$2.Tests.dll
  say "test $1"
  dotnet test "$assembly" --nologo ${3:+--filter "$3"} --results-directory "$results/$1.run" --logger "trx;LogFileName=$results/$1.trx" \
    --blame-hang-timeout "${hang}s" --blame-hang-dump-type none ${4:+-- "${@:4}"} 2>&1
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

# step STEP COMMAND…: runs the command if this run has the step.
step() {
  wants "$1" || return 0
  echo "$1" >> "$scratch/begun"
  measure "${part_of[$1]}" "$1" "${@:2}"
}

# run_steps STEP[+STEP…] [RUN_SETTING…]: runs the tests of those that this run has, in one test host.
run_steps() {
  local step label="" parts="" filter="" project
  for step in ${1//+/ }; do
    wants "$step" || continue
    echo "$step" >> "$scratch/begun"
    label+=${label:+-}$step parts+=${parts:++}${part_of[$step]} project=${project_of[$step]}
    [ -z "${filter_of[$step]}" ] || filter+="${filter:+|}(${filter_of[$step]})"
  done
  [ -z "$label" ] || measure "$parts" "$label" run "$label" "$project" "$filter" "${@:2}"
}

lint() { tests/lint/run.sh >> "$results/outcomes" || grep -q ^failed "$results/outcomes" || note failed lint; }

# Neither depends on the clock, so they use the CPU time that the tests with real processes leave idle.
lint_and_simulate() {
  renice -n 19 -p "$BASHPID" > /dev/null
  step lint lint
  hang=$((2 * hang)) configuration=Debug run_steps simulations
}

check_helm() {
  if PATH=$PATH:$cache/helm/bin command -v helm > /dev/null; then run_script deploy/helm/check.sh
  else note skipped deploy/helm/check.sh "needs helm: ./test.sh installs it where micromamba is"
  fi
}

check_deploy() {
  step packages run_script deploy/package/check.sh
  step helm check_helm
}

programs=$which
needed=""
if [ -n "$name" ]; then
  needed=$(find tests/*.Tests \( -name bin -o -name obj \) -prune -o -name '*.cs' -exec awk -v name="$name" -f tests/select.awk {} +)
  projects=()
  for project in Protocol Routing Node EndToEnd; do
    if needs "$project"; then projects+=("$project"); fi
  done
  [ "${#projects[@]}" -gt 0 ] || { note failed "$name" "no test name contains this text"; finish; }
  needs Node || needs EndToEnd || programs=fast
fi

# The build needs nothing that is installed, so both run at once. In the layer, this script starts again after them.
if [ -n "${WEIR_BUILT_AT:-}" ]; then
  SECONDS=$WEIR_BUILT_AT
  unset WEIR_BUILT_AT
else
  say "install and build"
  if wants analyzers; then begin build measure analyzers build build_projects
  elif [ -n "$(list_projects)" ]; then begin_build build build_projects
  fi
  # The projects depend on each other, so their build leaves part of a core to this one.
  if [ -z "${WEIR_BUILDS:-}" ] && needs_last_release; then begin_build releases build_last_release; fi
  tests/install.sh "$programs"
  installed=$?
  [[ $installed = [03] ]] || { note failed tests/install.sh; finish; }
  await build || finish
  await releases
  if [ "$installed" = 3 ]; then
    rm -r "$scratch"
    WEIR_BUILT_AT=$SECONDS exec tests/layer.sh ./test.sh "$which"
  fi
fi
export WEIR_KUBERNETES=${WEIR_KUBERNETES:-$cache/kubernetes/bin} WEIR_DOCKER_26=${WEIR_DOCKER_26:-$cache/docker-26}
locate_binaries
if needs_last_release; then use_last_release; fi

if [ -n "$name" ]; then
  [ -n "${WEIR_BINARY:-}" ] || use_binaries
  for project in "${projects[@]}"; do measure - "${project,}" run "${project,}" "$project" "FullyQualifiedName~$name"; done
  [ -s "$results/outcomes" ] || note failed "$name" "no test name contains this text"
  finish
fi

# These two builds have a low priority, and take the CPU time that the next steps leave.
if wants servers writers packages; then
  if command -v gcc > /dev/null && [ -e /usr/include/zlib.h ]; then begin_build native-build build_native
  else note skipped "the native build" "needs the packages gcc and zlib1g-dev; the tests took the ordinary build"
  fi
fi
if wants writers; then begin_build precompiled-build build_precompiled; fi

if wants simulations; then
  say "build with asserts"
  measure simulations build-with-asserts build_with_asserts || { note failed "build with asserts"; finish; }
fi

run_steps protocol
run_steps routing+slow-routing
# They wait more than half of the time. If no build uses the idle cores, more tests do.
if wants servers; then run_steps node+slow-node; else run_steps node+slow-node "xUnit.MaxParallelThreads=$((2 * cores))"; fi

if wants lint simulations; then begin lint-and-simulations lint_and_simulate; fi
# These test the client of the broker, so they need not wait for the native build.
WEIR_LANES=$lanes run_steps broker
{ await native-build && await precompiled-build; } || finish
use_binaries

if wants helm packages; then begin deploy check_deploy; fi
WEIR_LANES=$lanes run_steps servers+writers
await deploy
await lint-and-simulations

# Exporters compare two readings of this host, so they run alone.
WEIR_LANES=1 run_steps exporters

for step in "${!project_of[@]}"; do
  [ "$step" = analyzers ] || grep -qx "$step" "$scratch/begun" || note failed "$step" "tests/parts.txt has this step, but test.sh did not run it"
done
finish
