#!/usr/bin/env bash
# At a release: builds COMMIT, and lets it write a storage folder, which later builds must open.
#   tests/EndToEnd.Tests/Releases/renew.sh COMMIT
set -euo pipefail
cd "$(dirname "$0")/../../.."
commit=$(git rev-parse --short=7 "${1:?usage: renew.sh COMMIT}")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

git archive "$commit" | tar -C "$work" -x
dotnet publish "$work/src/Node" -c Release -v q -o "$work/program"
echo "$commit" > tests/EndToEnd.Tests/Releases/last/commit
sed -i '/^#/!d' tests/EndToEnd.Tests/Releases/Behaviour/differences.txt
WEIR_WRITE_RELEASE=$work/program dotnet test tests/EndToEnd.Tests -c Release --filter The_last_release_has_a_storage_folder
