#!/usr/bin/env bash
# Runs build/compat with a released server, and a test with its backup agent.
# Takes the argument of released.sh.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

program=$(tests/compat/released.sh "$@")
# The servers end with the program that started them.
ANCHOR_RELEASED=$program timeout --foreground --verbose 600 build/compat
# Earlier releases have no agent.
if [[ $("${program}ctl" --help 2>/dev/null) == *continuously* ]]; then
  RELEASED_ANCHORCTL=${program}ctl exec tests/backup/run.sh build released_agent
fi
