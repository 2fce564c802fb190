#!/usr/bin/env bash
# Prints anchor's version. Only the top CMakeLists.txt holds it.
set -euo pipefail
sed -nE 's/^project\(anchor VERSION ([0-9.]+) .*/\1/p' "$(dirname "$0")/../CMakeLists.txt" | grep .
