#!/usr/bin/env bash
# Prints a CycloneDX SBOM of a portable build: NuGet packages, the .NET runtime and native libraries. Needs syft and jq.
#   deploy/package/sbom.sh DIR VERSION      DIR is the output of publish.sh --portable
# The native build is compiled from a subset of the same packages.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
build=${1:?usage: sbom.sh DIR VERSION}
release=${2:?usage: sbom.sh DIR VERSION}
[ -e "$build/weir.deps.json" ] || { echo "sbom.sh: $build is not a portable build" >&2; exit 2; }

libraries=$(grep -v '^#' "$here/native-libraries.txt" | while read -r name version file cpe; do
  if [ "$version" != - ] && ! grep -qaF "$version" "$build/$file"; then
    echo "sbom.sh: $file does not contain $name $version. Update $here/native-libraries.txt." >&2
    exit 1
  fi
  jq -n --arg name "$name" --arg version "$version" --arg file "$file" --arg cpe "$cpe" '
    {"bom-ref": "native:\($name)", type: "library", name: $name, description: "Found in \($file)"}
    + if $version == "-" then {} else {version: $version, purl: "pkg:generic/\($name)@\($version)"} end
    + if $cpe == "-" then {} else {cpe: "cpe:2.3:a:\($cpe):\($version):*:*:*:*:*:*:*"} end'
done | jq -s .)

export SYFT_CHECK_FOR_APP_UPDATE=false SYFT_FILE_METADATA_SELECTION=none
syft scan "dir:$build" --output cyclonedx-json --select-catalogers -file \
  --source-name weir --source-version "$release" --override-default-catalogers dotnet-deps-binary-cataloger \
  | jq --argjson libraries "$libraries" '.components += $libraries'
