#!/usr/bin/env bash
# Checks the chart without a cluster. Needs helm, python3-yaml, openssl, ip and user namespaces.
# WEIR_BINARY names the binary that runs the configurations, and WEIR_WRITER_BINARY that of the writers' image.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
export PATH=$PATH:/usr/sbin:${XDG_CACHE_HOME:-$HOME/.cache}/weir/helm/bin
ordinary=$here/../../src/Node/bin/Release/net10.0/weir
export WEIR_BINARY=${WEIR_BINARY:-$ordinary} WEIR_WRITER_BINARY=${WEIR_WRITER_BINARY:-$ordinary}
# These processes live for seconds, and spend them mostly in the JIT compiler.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0
/usr/bin/python3 -B "$here/tests/rendering.py"
exec unshare --map-root-user --mount --net --pid --kill-child --mount-proc /usr/bin/python3 -B "$here/tests/examples.py"
