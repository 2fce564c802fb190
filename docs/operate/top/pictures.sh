#!/usr/bin/env bash
# Makes the pictures of docs/operate/top.md: runs a cluster under load, causes the events that the
# pictures show, and takes screenshots of `anchorctl top` in a terminal. Needs tmux, chromium,
# pngquant, the font DejaVu Sans Mono, and all programs of `./dev build`.
#
#   docs/operate/top/pictures.sh build
set -euo pipefail

programs=$(realpath "${1:?usage: pictures.sh BUILD-DIRECTORY}")
pictures=$(realpath "$(dirname "$0")")
directory=$(mktemp -d)
readonly programs pictures directory
PATH=$programs:$PATH
# shellcheck source=../../../tests/cluster/harness/launcher.sh
source "$pictures/../../../tests/cluster/harness/launcher.sh"

clean_up() {
  tmux -L pictures kill-server 2>/dev/null || true
  close_cluster
  jobs -p | xargs -r kill 2>/dev/null || true
  wait
  rm -rf "$directory"
}
trap clean_up EXIT
trap 'exit 1' INT TERM HUP

ctl() { "$programs/anchorctl" --endpoints "$(cluster http 2)" "$@" >/dev/null; }

# open NAME COLUMNS LINES [VARIABLE=VALUE]: runs `anchorctl top` in a terminal of this size.
open() {
  tmux -L pictures -f /dev/null new-session -d -s "$1" -x "$2" -y "$3" \
    env LC_ALL=C.UTF-8 "${@:4}" "$programs/anchorctl" top --endpoints "$(cluster http 2)"
}

# photograph TERMINAL NAME: saves a screenshot.
photograph() {
  local columns lines
  read -r columns lines < <(tmux -L pictures display -p -t "$1" '#{pane_width} #{pane_height}')
  "$pictures/terminal_page.sh" "$1" -L pictures >"$directory/page.html"
  # A character is 8.43 pixels wide.
  chromium --headless --no-sandbox --disable-gpu --disable-lcd-text --hide-scrollbars \
    --user-data-dir="$directory/chromium" --window-size=$((columns * 843 / 100 + 16)),$((lines * 18 + 16)) \
    --screenshot="$pictures/$2.png" "file://$directory/page.html" 2>/dev/null
}

open_cluster "$directory" --prefix n -- --snapshot-bytes 20MiB
cluster up
until ctl cluster health 2>/dev/null; do sleep 0.2; done
while read -r key value; do ctl put "$key" "$value" </dev/null; done <"$pictures/keys.txt"
loaded=$(cluster http 3),$(cluster http 2)
"$programs/anchorctl" --endpoints "$loaded" \
  bench put --clients 8 --rate 400 --keys 20000 --value-bytes 4000 --duration 5m >/dev/null 2>&1 &
open large 110 34
open small 90 26 NO_COLOR=1
open tiny 44 10
sleep 5
# Shows only the keys of keys.txt, and selects the third.
for keys in 5 /config/ Enter j j 1; do
  tmux -L pictures send-keys -t large "$keys"
  sleep 1.5
done
ctl cluster transfer n1
sleep 5
ctl cluster transfer n2
sleep 5
photograph large leader-change
photograph small no-colour
photograph tiny tiny

cluster kill 1
sleep 8
photograph large node-down

# Without its log, n1 needs the snapshot, as a new server does.
ctl member remove n1 --yes
rm -r "$directory/n1"
for number in 1 "$(cluster add)"; do
  ctl member add "n$number" "$(cluster peer "$number")" --learner
  cluster start "$number"
done
sleep 2
photograph large snapshot
pngquant --force --strip --ext .png 64 "$pictures"/*.png
