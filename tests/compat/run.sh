#!/usr/bin/env bash
# Runs build/compat with a released server. Takes the argument of released.sh.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

program=$(tests/compat/released.sh "$@")
# The servers end with the program that started them.
ANCHOR_RELEASED=$program exec timeout --foreground --verbose 600 build/compat
