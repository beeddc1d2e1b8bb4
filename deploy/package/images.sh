#!/usr/bin/env bash
# Publishes the images of the Dockerfile below PREFIX, a registry with an optional path. Run `docker login` first.
#   deploy/package/images.sh push PREFIX   builds and pushes this machine's architecture, as TAG-amd64 or TAG-arm64
#   deploy/package/images.sh join PREFIX   after both were pushed, creates the multi-architecture tags
# The .NET SDK does not support emulation, so each architecture is built on its own machine.
set -euo pipefail
cd "$(dirname "$0")/../.."
if [[ $# -ne 2 || ! $1 =~ ^(push|join)$ || -z $2 ]]; then
  echo "usage: deploy/package/images.sh push|join PREFIX" >&2
  exit 2
fi
version=$(sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p' Directory.Build.props)

for target in weir writer alloy promtail; do
  case $target in
    weir) image=$2/weir:$version ;;
    writer) image=$2/weir-writer:$version ;;
    *) image=$2/weir:$version-$target ;;
  esac
  if [ "$1" = push ]; then
    docker buildx build --push --target "$target" --build-arg "WEIR_COMMIT=$(git rev-parse HEAD)" \
      --tag "$image-$(dpkg --print-architecture)" .
  else
    docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
  fi
done
