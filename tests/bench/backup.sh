#!/usr/bin/env bash
# Measures a continuous backup of the objects and updates of objects.sh, with default options and a
# key, into a directory on the servers' disk.
#
#   tests/bench/backup.sh [MEGABYTES [SECONDS]]          after ./dev build; ./dev bench calls it
#
# The updates run for SECONDS each without the agent, with it, and without it again. The agent's
# first snapshot is stored before its turn.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
source "$here/anchor_cluster.sh"
megabytes=${1:-2000}
seconds=${2:-60}
[[ $# -le 2 && "$megabytes $seconds" =~ ^[1-9][0-9]*\ [1-9][0-9]*$ ]] ||
  fail "usage: backup.sh [MEGABYTES [SECONDS]]"
generator=$data/objects_load
data=$data/backup
source=(--from "$data/target" --key-file "$data/key")
export LC_NUMERIC=C no_proxy=127.0.0.1
trap 'stop_nodes; rm -rf "$data/target" "$data/restored" "$data"/anchor/n?' EXIT

# generate STEP [FLAG...]: prints the generator's figures.
generate() {
  local n servers=()
  for n in 1 2 3; do servers+=("${pids[n]},127.0.0.1:1920$n,$data/anchor/n$n"); done
  "$generator" --anchor --objects $((100 * megabytes)) --revisions "$data/revisions" --limit 900s \
    "${@:2}" "$1" "${servers[@]}"
}

update_rate() {
  generate settle >/dev/null
  generate update --duration "${seconds}s" --snapshots 0 | awk '$1 == "rate" { printf "%.0f", $2 }'
}

metric() {
  curl --silent http://127.0.0.1:19209/metrics |
    awk -v name="anchor_backup_$1" '$1 == name { print $2 }'
}

await_agent() {
  local now=$EPOCHSECONDS
  until metric last_success_timestamp_seconds |
    awk -v now="$now" '$1 > now { ok = 1 } END { exit !ok }'; do
    kill -0 "${pids[4]}" && ((EPOCHSECONDS < now + 900)) || fail "see $data/agent.log"
    sleep 0.5
  done
}

revision() { curl --silent 'http://127.0.0.1:19201/kv/?prefix=-&count=true' | field revision; }
stored_bytes() { du --summarize --bytes "$data/target" | cut -f1; }
agent_ticks() { awk '{ print $14 + $15 }' "/proc/${pids[4]}/stat"; }
row() { printf '| %s | %s |\n' "$1" "$2"; }
calculate() { awk "BEGIN { printf \"$1\", $2 }"; }

# timed TITLE ARGUMENT...: runs anchorctl.
timed() {
  local took kib
  /usr/bin/time --format '%e %M' --output "$data/time" "$anchorctl" "${@:2}" >"$data/output"
  read -r took kib <"$data/time"
  row "$1" "$took s, $((kib >> 10)) MiB"
}

measure_agent() {
  local first_revision first_bytes first_ticks began=$SECONDS
  "$anchorctl" backup run --to "$data/target" --key-file "$data/key" \
    --endpoints "$anchor_endpoints" --metrics-listen 127.0.0.1:19209 2>"$data/agent.log" &
  pids[4]=$!
  await_agent
  row "first snapshot" "$((SECONDS - began)) s"
  first_revision=$(revision) first_bytes=$(stored_bytes) first_ticks=$(agent_ticks)
  while metric lag_seconds || true; do sleep 0.2; done >"$data/lags" &
  pids[5]=$!
  row "updates a second with the agent" "$(update_rate)"
  kill "${pids[5]}"
  await_agent
  local updates=$(($(revision) - first_revision))
  row "lag, median and maximum" "$(sort --general-numeric-sort "$data/lags" |
    awk '{ lag[NR] = $1 } END { printf "%.1f s, %.1f s", lag[int((NR + 1) / 2)], lag[NR] }')"
  row "gaps" "$(metric gaps_total)"
  row "bytes stored for each byte of a value" \
    "$(calculate %.2f "$(($(stored_bytes) - first_bytes)) / $updates / 10240")"
  row "the agent's CPU time for an update" \
    "$(calculate %.0f "$(($(agent_ticks) - first_ticks)) * 1e6 / $(getconf CLK_TCK) / $updates") us"
  row "the agent's peak memory" \
    "$(awk '/^VmHWM/ { printf "%d", $2 / 1024 }' "/proc/${pids[4]}/status") MiB"
  kill "${pids[4]}"
  wait "${pids[4]}"
}

require_anchor
rm -rf "$data" && mkdir -p "$data"
GO111MODULE=off GOPATH=/usr/share/gocode go build -o "$generator" "$here"/objects/*.go
head --bytes 32 /dev/urandom >"$data/key"
start_anchor
generate fill >/dev/null
printf '| %s MB of objects | |\n|---|---|\n' "$megabytes"
row "updates a second without the agent" "$(update_rate)"
measure_agent
row "updates a second without it again" "$(update_rate)"
stop_nodes
rm -rf "$data"/anchor/n?
row "size of the backup" "$(($(stored_bytes) >> 20)) MiB"
timed "backup verify" backup verify "${source[@]}"
timed "backup restore" backup restore "${source[@]}" --dir "$data/restored" --id n1 \
  --advertise 127.0.0.1:19101
