#!/usr/bin/env bash
# Makes the pictures of docs/operate/top.md: runs a cluster under load, causes the events that the
# pictures show, and takes screenshots of `anchorctl top` in a terminal. Needs tmux, chromium,
# pngquant and the font DejaVu Sans Mono.
#
#   docs/operate/top/pictures.sh build
set -euo pipefail

programs=$(realpath "${1:?usage: pictures.sh BUILD-DIRECTORY}")
pictures=$(realpath "$(dirname "$0")")
directory=$(mktemp -d)
readonly programs pictures directory
readonly peer_port=22000 http_port=22010  # server N uses these plus N
declare -A process=()

clean_up() {
  tmux -L pictures kill-server 2>/dev/null || true
  kill "${process[@]}" 2>/dev/null || true
  wait
  rm -rf "$directory"
}
trap clean_up EXIT
trap 'exit 1' INT TERM HUP

start() {
  local number=$1
  timeout 300 setpriv --pdeathsig KILL "$programs/anchor" --id "n$number" --dir "$directory/n$number" \
    --port $((peer_port + number)) --http-port $((http_port + number)) --snapshot-bytes 20MiB \
    "${@:2}" </dev/null 2>>"$directory/n$number.log" &
  process[$number]=$!
}
ctl() { "$programs/anchorctl" --endpoints "localhost:$((http_port + 2))" "$@" >/dev/null; }

# open NAME COLUMNS LINES [VARIABLE=VALUE]: runs `anchorctl top` in a terminal of this size.
open() {
  tmux -L pictures -f /dev/null new-session -d -s "$1" -x "$2" -y "$3" \
    env LC_ALL=C.UTF-8 "${@:4}" "$programs/anchorctl" top --endpoints "localhost:$((http_port + 2))"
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

peers=localhost:$((peer_port + 1)),localhost:$((peer_port + 2)),localhost:$((peer_port + 3))
for number in 1 2 3; do start "$number" --bootstrap-expect 3 --peers "$peers"; done
until ctl cluster health 2>/dev/null; do sleep 0.2; done
while read -r key value; do ctl put "$key" "$value" </dev/null; done <"$pictures/keys.txt"
"$programs/anchorctl" --endpoints "localhost:$((http_port + 3)),localhost:$((http_port + 2))" \
  bench put --clients 8 --rate 400 --keys 20000 --value-bytes 4000 --duration 5m >/dev/null 2>&1 &
process[load]=$!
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

kill -KILL "${process[1]}"
wait "${process[1]}" 2>/dev/null || true
sleep 8
photograph large node-down

# Without its log, n1 needs the snapshot, as a new server does.
ctl member remove n1 --yes
rm -r "$directory/n1"
for number in 1 4; do
  ctl member add "n$number" "localhost:$((peer_port + number))" --learner
  start "$number" --peers "$peers"
done
sleep 2
photograph large snapshot
pngquant --force --strip --ext .png 64 "$pictures"/*.png
