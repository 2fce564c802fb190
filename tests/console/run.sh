#!/usr/bin/env bash
# run.sh BUILD_DIRECTORY [PATTERN]: tests the web console in headless Chromium against real servers.
set -euo pipefail

here=$(realpath "$(dirname "$0")")
[[ -d $here/node_modules ]] ||
  { echo "npm's packages are missing; ./dev test --all console installs them" >&2; exit 1; }
exec node ${2:+"--test-name-pattern=$2"} "$here/all.js" \
  "${1:?usage: run.sh BUILD_DIRECTORY [PATTERN]}"
