#!/usr/bin/env bash
# run.sh BUILD_DIRECTORY [TEST...]: tests sync, mirror, run and edit with real servers. A test is
# named as unittest does it, such as sync_test or mirror_test.Faults; the default is all.
set -euo pipefail
ANCHOR_PROGRAMS=$(realpath "${1:?usage: run.sh BUILD_DIRECTORY [TEST...]}")
cd "$(dirname "${BASH_SOURCE[0]}")"
export ANCHOR_PROGRAMS PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=../backup
(($# > 1)) || set -- "$1" ./*_test.py
exec python3 -m unittest --verbose "${@:2}"
