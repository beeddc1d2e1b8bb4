#!/usr/bin/env bash
# Writes the reference of components, the command line and the API anew, from the source and its doc comments.
# The build embeds openapi.json, so build again after it has changed.
# Text above the mark in docs/reference/components/*.md is written by hand and stays.
set -euo pipefail
cd "$(dirname "$0")/../.."
WEIR_WRITE_REFERENCE=1 dotnet test tests/Node.Tests -c Release --filter FullyQualifiedName~ReferenceTests
