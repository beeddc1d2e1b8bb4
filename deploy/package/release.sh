#!/usr/bin/env bash
# Builds a release of this commit: deb, RPM and tarballs for amd64 and arm64, the Helm chart, an SBOM and SHA256SUMS.
#   deploy/package/release.sh [DIR]      DIR must be empty or absent; the default is artifacts/release
# WEIR_TAG, if set, must be v and the version. verify.sh checks the result.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source=$(cd "$here/../.." && pwd)
output=$(realpath -m "${1:-$source/artifacts/release}")
version=$(sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p' "$source/Directory.Build.props")

fail() { echo "release.sh: $*" >&2; exit 2; }

for program in dotnet gcc strip dpkg-deb rpmbuild helm syft jq; do
  command -v "$program" > /dev/null || fail "$program is not installed. See docs/contributing/releases.md."
done
[ "$(dpkg --print-architecture)" = amd64 ] || fail "a release is built on amd64. Use build.sh for this machine's packages."
[ "${WEIR_TAG:-v$version}" = "v$version" ] || fail "the tag is $WEIR_TAG, but Directory.Build.props has version $version."
mkdir -p "$output"
[ -z "$(ls -A "$output")" ] || fail "$output is not empty. Remove it, or name another folder."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$output"

helm package "$source/deploy/helm/weir" --version "$version" --app-version "$version"
for arch in amd64 arm64; do "$here/build.sh" --output "$output" "$arch"; done
for tarball in *.tar.gz; do "$here/rpm/build.sh" "$tarball"; done
tar -C "$work" -xzf "weir-writer-$version-linux-amd64.tar.gz"
"$here/sbom.sh" "$work/usr/lib/weir-writer" "$version" > "weir-$version.cdx.json"
sha256sum weir* | tee SHA256SUMS
