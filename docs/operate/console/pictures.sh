#!/usr/bin/env bash
# Makes the pictures of console.md and incidents.md. Needs chromium, Node.js 26, pngquant,
# fonts-inter and fonts-dejavu-core, and in the build directory anchorctl and launcher.
#
#   docs/operate/console/pictures.sh build
#
# clients.png and usage.png show a cluster under the neighbour "comparisons". To start it, see
# --endpoints in ./dev bench neighbours --help.
set -euo pipefail

programs=${1:?usage: pictures.sh BUILD-DIRECTORY}
pictures=$(dirname "$0")
npm ci --prefix "$pictures/../../../tests/console" --ignore-scripts --no-audit --no-fund
node "$pictures/scenes.mjs" "$programs"
node "$pictures/key_scenes.mjs" "$programs"
node "$pictures/incident_scenes.mjs" "$programs"
pngquant --force --strip --nofs --ext .png 96 "$pictures"/*.png
