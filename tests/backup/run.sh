#!/usr/bin/env bash
# run.sh BUILD_DIRECTORY [TEST...]: tests backups and undo with real servers. A test is named as
# unittest does it, such as undo_test or backup_test.Agents; the default is all.
set -euo pipefail
ANCHOR_PROGRAMS=$(realpath "${1:?usage: run.sh BUILD_DIRECTORY [TEST...]}")
export ANCHOR_PROGRAMS PYTHONDONTWRITEBYTECODE=1
cd "$(dirname "${BASH_SOURCE[0]}")"
(($# > 1)) || set -- "$1" ./*_test.py
exec python3 -m unittest --verbose "${@:2}"
