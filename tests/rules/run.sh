#!/usr/bin/env bash
# run.sh BUILD_DIRECTORY [TEST...]: tests the rules for all verbs of anchorctl with real servers. A
# test is named as unittest does it, such as reach_test; the default is all.
set -euo pipefail
ANCHOR_PROGRAMS=$(realpath "${1:?usage: run.sh BUILD_DIRECTORY [TEST...]}")
cd "$(dirname "${BASH_SOURCE[0]}")"
export ANCHOR_PROGRAMS PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=../backup:../config
(($# > 1)) || set -- "$1" ./*_test.py
exec python3 -m unittest --verbose "${@:2}"
