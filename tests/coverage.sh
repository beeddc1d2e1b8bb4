#!/usr/bin/env bash
# Prints the line and branch coverage of each folder of src. ./test.sh coverage calls it. It is no gate, and not in CI.
#   tests/coverage.sh [NAME…]   only the tests whose full name contains a NAME, such as Routing.Tests.Delivery
# It runs the tests of the fast part. Simulations reach a line by chance, and the nodes of EndToEnd.Tests are other processes.
set -uo pipefail
cd "$(dirname "$0")/.." || exit

filter=""
for name; do
  [[ $name =~ ^[A-Za-z0-9_.]+$ ]] || { echo "usage: ./test.sh coverage [NAME…]" >&2; exit 2; }
  filter+="${filter:+|}FullyQualifiedName~$name"
done

# may_match PROJECT [NAME…]: false if every name belongs to another project, which saves the build of this one.
may_match() {
  local name
  for name in "${@:2}"; do [[ $name = *.Tests* && $name != *"$1.Tests"* ]] || return 0; done
  [ $# = 1 ]
}

results=$PWD/TestResults/coverage
rm -rf "$results"
mkdir -p "$results" || exit

status=0
setting=DataCollectionRunSettings.DataCollectors.DataCollector.Configuration
for project in Protocol Routing Node; do
  may_match "$project" "$@" || continue
  # Without SingleHit, every line would increment a shared counter, which slows hot loops.
  dotnet test "tests/$project.Tests" -c Release --nologo --filter "Kind!=Simulation${filter:+&($filter)}" \
    --collect "XPlat Code Coverage" --results-directory "$results" -- \
    "$setting.Format=lcov" "$setting.SingleHit=true" "$setting.SkipAutoProps=true" \
    "$setting.Include=[Weir.Protocol]*,[Weir.Routing]*,[weir]*" "$setting.ExcludeByFile=**/obj/**" || status=1
done

find "$results" -name coverage.info -exec cat {} + \
  | awk -v root="$(pwd -P)/" -v uncovered="$results/uncovered.txt" -f tests/coverage.awk || exit
sort -o "$results/uncovered.txt" "$results/uncovered.txt"
echo "TestResults/coverage/uncovered.txt lists the lines that no test ran."
exit "$status"
