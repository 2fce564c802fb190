#!/usr/bin/env bash
# Runs build/compat with a released server, a takeover beside it, and tests of its backup agent.
# For a release before 0.5.0, it only tests the refusal. Takes the argument of released.sh.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

program=$(tests/compat/released.sh --unoptimised "$@")

# The servers end with the program that started them.
run_tests() { ANCHOR_RELEASED=$program timeout --foreground --verbose 600 build/compat "$@"; }

version=$("$program" --version)
if [[ $version == 'anchor 0.'[1-4].* ]]; then
  run_tests --gtest_filter='TooOldRelease.*'
  exit
fi
run_tests --gtest_filter='-TooOldRelease.*'
[[ $version != 'anchor 0.5.0'* ]] || ANCHOR_RELEASED=$program tests/compat/takeover.sh build
[[ -x ${program}ctl ]] || exit 0
RELEASED_ANCHORCTL=${program}ctl exec tests/backup/run.sh build released_agent.BesideLaterAgent
