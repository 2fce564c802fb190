#!/usr/bin/env bash
# Runs the recipes of docs/use/python-and-node.md as they are printed, against three servers that
# are compacted, frozen, killed and restarted. Then runs the page's applications with TLS and a
# token.
#
#   tests/docs/recipes.sh BUILD_DIRECTORY
#
# Each transaction writes one generation of the settings. Every state that a recipe yields must be
# exactly one generation. Most of the time passes while the recipes wait for a heartbeat.
set -euo pipefail

root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=../cluster/harness/script_setup.sh
source "$root/tests/cluster/harness/script_setup.sh"
require curl jq node setpriv
unset ANCHOR_TOKEN
# Debian's Python has `requests`, as a dependency of python3-etcd3gw.
readonly python=/usr/bin/python3 modules=$root/tests/docs/recipes/node_modules
readonly prefix='my app&co/' languages=(py mjs)
if [[ ! -d $modules ]] || ! $python -c 'import requests'; then
  fail "the recipes' libraries are missing; ./dev test --all docs.recipes installs them"
fi
ln -s "$modules" node_modules

# Saves each block of code under the name in its first line.
awk '/^```/ { first = /python|js/; file = ""; next }
  first { file = $2; first = 0 }
  file { print >file }' "$root/docs/use/python-and-node.md"

# These programs print each state. The file `hold` stops them between the list and the watch.
cat >states.py <<'END'
import json, os, sys, time
from settings import follow
for settings in follow(sys.argv[2:], sys.argv[1]):
    print(json.dumps(settings), flush=True)
    while os.path.exists("hold"):
        time.sleep(0.05)
END
cat >states.mjs <<'END'
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { follow } from "./settings.mjs";
for await (const settings of follow(process.argv.slice(3), process.argv[2])) {
  console.log(JSON.stringify(Object.fromEntries(settings)));
  while (existsSync("hold")) await sleep(50);
}
END

# Each generation deletes another third of the keys; a deleted key is null. The values contain
# characters that some parsers take for the end of a line.
# shellcheck disable=SC2016
readonly generations='
  def changes($n): [range(12) | {key: "\($prefix)\(.)",
    value: (if (. + $n) % 3 == 0 then null else "\($n): é\r\n\u2028\u0085" end)}]
    + [{key: "\($prefix)generation", value: "\($n)"}];
  def state($n): changes($n) | map(select(.value)) | from_entries;
  def generation: .["\($prefix)generation"] // "0" | tonumber;'
query() { jq -c --arg prefix "$prefix" "$generations $1" "${@:2}"; }

url() { echo "http://$network.$1:8001"; }

# start PROGRAM ARGUMENT...: runs the program in both languages, until stop_programs.
start() {
  local language
  local -A interpreter=([py]=$python [mjs]=node)
  pids=()
  for language in "${languages[@]}"; do
    : >"$language.out"
    setpriv --pdeathsig KILL "${interpreter[$language]}" "$1.$language" "${@:2}" \
      >>"$language.out" 2>"$language.log" &
    pids+=($!)
  done
}

stop_programs() {
  kill "${pids[@]}" || fail "a program has ended by itself"
  wait "${pids[@]}" 2>/dev/null || true
}

# write SERVER COUNT: writes further generations. The comparison makes a repeated request harmless.
write() {
  local body
  query "range($written + 1; $written + $2 + 1) | {
    compare: [{key: \"\(\$prefix)generation\", target: \"version\", op: \"=\", value: (. - 1)}],
    success: changes(.) | map(if .value then .op = \"put\" else {op: \"delete\", key} end)}" -n |
    while read -r body; do
      await '\{"revision".*' curl -sS --max-time 10 -d "$body" "$(url "$1")/txn"
    done
  ((written += $2))
}

# Avoids jq, which starts too slowly for polling.
last_generation() { sed -nE '$s/.*generation": ?"([0-9]+)".*/\1/p' "$1.out"; }

await_last_generation() {
  local language
  for language in "${languages[@]}"; do await "$written" last_generation "$language"; done
}

await_warning() {
  local language
  for language in "${languages[@]}"; do await '.+' grep -F "$1" "$language.log"; done
}

# Prints the servers that the programs follow. A program leaves a server with a warning.
followed_servers() {
  local language
  for language in "${languages[@]}"; do
    awk -F "$network." 'NF > 1 { left = substr($2, 1, 1) } END { print left % 3 + 1 }' \
      "$language.log"
  done | sort -u
}

# write_during SERVER COMMAND...: runs the command while another server takes writes.
write_during() {
  local other=$(($1 % 3 + 1))
  write "$other" 10 &
  local writer=$!
  sleep 0.05  # lets the command fall among the writes; no assertion depends on that
  "${@:2}"
  wait "$writer"
  ((written += 10))
  write "$other" 2
  await_last_generation
}

subject='a compaction between the list and the watch'
written=0
new_cluster -- --disk-reserve 0
cluster up
write 1 1
touch hold
start states "$prefix" "$(url 1)" "$(url 2)" "$(url 3)"
await_last_generation
write 1 3
revision=$(curl -sSf "$(url 1)/kv/?prefix=&count=true" | jq .revision)
await '\{"revision".*' curl -sS -X POST "$(url 1)/compact?revision=$revision"
for server in 1 2 3; do
  await '.*compacted.*' curl -sS "$(url "$server")/kv/?prefix=&revision=$((revision - 1))"
done
rm hold
await_warning 'the history is compacted'
await_last_generation

for server in $(followed_servers); do
  subject="server $server is frozen"
  pid=$(cluster pid "$server")
  write_during "$server" kill -STOP "$pid"
  kill -CONT "$pid"
done

# The order is that in which the programs move on, so that each loss affects them.
server=$(followed_servers | tail -n 1)
for server in "$server" $((server % 3 + 1)) $(((server + 1) % 3 + 1)); do
  subject="server $server is killed"
  write_during "$server" cluster kill "$server"
  cluster up
done

subject='all servers restart'
for server in 1 2 3; do cluster kill "$server"; done
cluster up
write 1 2
await_last_generation
stop_programs

for language in "${languages[@]}"; do
  subject="the states of settings.$language"
  expect '' query 'select(. != state(generation))' "$language.out"
  expect true query 'map(generation) | . == sort' --slurp "$language.out"
done

# The programs get one address, so that they follow a known server.
subject='changes between the list and the watch'
touch hold
start states "$prefix" "$(url 1)"
await_last_generation
write 1 3
rm hold
await_last_generation
for language in "${languages[@]}"; do
  expect true query "map(generation) | unique == [range($written - 3; $written + 1)]" \
    --slurp "$language.out"
done

subject='a server without a quorum'
cluster kill 2
cluster kill 3
await_warning 'stale data'
stop_programs

subject='TLS and a token'
new_cluster --size 1 --tls -- --disk-reserve 0
cluster up
export ANCHOR_ENDPOINTS=https://$network.1:8001 ANCHOR_TLS_CA=$scratch/ca.crt
ANCHOR_TOKEN=$(anchorctl user add root --role root)
export ANCHOR_TOKEN REQUESTS_CA_BUNDLE=$ANCHOR_TLS_CA NODE_EXTRA_CA_CERTS=$ANCHOR_TLS_CA
anchorctl role set app --read config/ >/dev/null
reader=$(anchorctl user add app --role app)
anchorctl auth enable >/dev/null
ANCHOR_TOKEN=$reader start app "$ANCHOR_ENDPOINTS"
for level in info debug; do
  anchorctl put config/log_level "$level" >/dev/null
  for language in "${languages[@]}"; do await "log level: $level" tail -n 1 "$language.out"; done
done
stop_programs
echo "both recipes have followed $written generations, and have shown only whole ones"
