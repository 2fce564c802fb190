#!/usr/bin/env bash
# report_picture.sh BUILD_DIRECTORY: runs the commands of replaying.md, and takes its picture.
set -euo pipefail
PATH=$(realpath "${1:?usage: report_picture.sh BUILD_DIRECTORY}"):$PATH
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
sed -n 's/^\$ //p' "$here/replaying.md" | bash
chromium --headless --no-sandbox --disable-gpu --disable-lcd-text --hide-scrollbars \
  --log-level=3 --user-data-dir="$work/profile" --window-size=1280,800 \
  --screenshot="$here/report.png" \
  "file://$work/report.html"
