#!/usr/bin/env bash
# Makes lessons.gif, the README's moving picture. Needs chromium, Node.js 26, ffmpeg and
# fonts-inter, and anchor-sim in the build directory.
#
#   docs/lessons_picture.sh build
set -euo pipefail

programs=${1:?usage: lessons_picture.sh BUILD-DIRECTORY}
docs=$(dirname "$0")
frames=$(mktemp -d)
trap 'rm -rf "$frames"' EXIT
[[ -d $docs/../tests/console/node_modules ]] ||
  npm ci --prefix "$docs/../tests/console" --ignore-scripts --no-audit --no-fund
rate=$(node "$docs/lessons_frames.mjs" "$programs" "$frames")
keep_last=tpad=stop_mode=clone:stop_duration=1.5
palette='split[a][b]; [a]palettegen=max_colors=128[colours]; [b][colours]paletteuse=dither=none'
ffmpeg -v error -y -framerate "$rate" -i "$frames/%d.png" -vf "$keep_last, $palette" \
  "$docs/lessons.gif"
