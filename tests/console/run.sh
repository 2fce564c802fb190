#!/usr/bin/env bash
# Tests the web console in headless Chromium against real servers. Needs chromium, nodejs and npm.
#
#   tests/console/run.sh build [PATTERN]   all tests, or those whose names match
#   tests/console/run.sh --types           check the types of the console and its tests
#   tests/console/run.sh --install         only install the packages of package-lock.json
set -euo pipefail

here=$(realpath "$(dirname "$0")")
readonly here argument=${1:?usage: run.sh BUILD-DIRECTORY [PATTERN] | --types | --install}

if [[ ! $here/node_modules/.package-lock.json -nt $here/package-lock.json ]]; then
  npm ci --prefix "$here" --ignore-scripts --no-audit --no-fund
fi
case $argument in
  --install) ;;
  --types) exec "$here/node_modules/.bin/tsc" --project "$here" ;;
  *) exec node --test-reporter=spec --test-name-pattern="${2:-.}" "$here/all.js" "$argument" ;;
esac
