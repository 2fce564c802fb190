#!/usr/bin/env bash
# report_picture.sh BUILD_DIRECTORY: runs the commands of replaying.md, and takes its pictures.
set -euo pipefail
PATH=$(realpath "${1:?usage: report_picture.sh BUILD_DIRECTORY}"):$PATH
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
sed -n 's/^\$ //p' "$here/replaying.md" | bash
sed -n '/^```trace$/,/^```$/{/^```/!p}' "$here/replaying.md" >lost-write.trace
anchor-sim report lost-write.trace -o lost-write.html
# Each picture ends below the diagram's legend.
declare -A heights=([report]=1288 [lost-write]=1256)
for name in "${!heights[@]}"; do
  chromium --headless --no-sandbox --disable-gpu --disable-lcd-text --hide-scrollbars \
    --log-level=3 --user-data-dir="$work/profile" --window-size="1280,${heights[$name]}" \
    --screenshot="$here/$name.png" "file://$work/$name.html"
done
