#!/usr/bin/env bash
# Runs build/compat with a released server, a takeover beside it, and tests of its backup agent.
# Takes the argument of released.sh.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

program=$(tests/compat/released.sh --unoptimised "$@")

# The servers end with the program that started them.
run_tests() { ANCHOR_RELEASED=$program timeout --foreground --verbose 600 build/compat "$@"; }

# The tests of a released anchorctl need its backups, which earlier releases lack.
if [[ $("${program}ctl" --help 2>/dev/null) == *continuously* ]]; then
  run_tests
  suite=BesideFirstAgent
  version=$("${program}ctl" --version)
  [[ $version == 'anchorctl 0.1.0'* ]] || suite=BesideLaterAgent
  [[ $version != 'anchorctl 0.5.0'* ]] || ANCHOR_RELEASED=$program tests/compat/takeover.sh build
  RELEASED_ANCHORCTL=${program}ctl exec tests/backup/run.sh build released_agent.$suite
fi
run_tests --gtest_filter='-ReleasedAnchorctl.*'
