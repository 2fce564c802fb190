#!/usr/bin/env bash
# Follows the README in a new Debian 13 with GCC, CMake and a clone of the current commit: ./dev
# run, a write and a read, and ./dev test. Needs root. Only the compiler's cache is kept between
# runs.
set -euo pipefail
# shellcheck source=../../server/deploy/release/builders.sh
source "$(dirname "$0")/../../server/deploy/release/builders.sh"
root=$roots/fresh-trixie
rm -rf "$root"
trap 'rm -rf "$root"' EXIT
new_updated_root trixie "$root"
install_toolchain_in_root "$root"
check_out "$root"

# shellcheck disable=SC2016
in_builder "$root" bash -euo pipefail -c '
  ./dev run &>run.log &
  until grep -q "^cluster ready" run.log; do
    ((SECONDS < 7200)) && kill -0 $! 2>/dev/null || { tail -n 50 run.log; exit 1; }
    sleep 1
  done
  if grep -B 3 -A 10 -E "warning:|CMake Warning" run.log; then exit 1; fi
  curl --silent --fail -X PUT --data-binary hello localhost:8001/kv/greeting
  [[ $(curl --silent --fail localhost:8002/kv/greeting) == hello ]]
  build/anchorctl status
  kill $!
  wait $!
  rm run.log
  ./dev test --strict'
