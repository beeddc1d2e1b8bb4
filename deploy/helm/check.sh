#!/usr/bin/env bash
# Checks the chart without a cluster. Needs helm and python3-yaml. WEIR_BINARY names the binary that validates configurations.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
export PATH=$PATH:${XDG_CACHE_HOME:-$HOME/.cache}/weir/helm/bin
export WEIR_BINARY=${WEIR_BINARY:-$here/../../src/Node/bin/Release/net10.0/weir}
exec /usr/bin/python3 -B "$here/tests/rendering.py"
