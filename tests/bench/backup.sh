#!/usr/bin/env bash
# Measures a continuous backup of the objects and updates of objects.sh, with default options and a
# key, into a directory on the servers' disk. --s3: into MinIO on that disk; MINIO is its path.
#
#   tests/bench/backup.sh [--s3] [MEGABYTES [SECONDS]]   after ./dev build; ./dev bench calls it
#
# The updates run for SECONDS each without the agent, with it, and without it again. The agent's
# first snapshot is stored before its turn. After that turn, they run while it stores another.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
source "$here/anchor_cluster.sh"
uses_s3=false
[[ ${1:-} != --s3 ]] || { uses_s3=true && shift; }
megabytes=${1:-2000}
seconds=${2:-60}
[[ $# -le 2 && "$megabytes $seconds" =~ ^[1-9][0-9]*\ [1-9][0-9]*$ ]] ||
  fail "usage: backup.sh [--s3] [MEGABYTES [SECONDS]]"
generator=$data/objects_load
data=$data/backup
url=$data/target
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

start_s3() {
  export AWS_ACCESS_KEY_ID=anchor AWS_SECRET_ACCESS_KEY=$SRANDOM$SRANDOM$SRANDOM
  url='s3://bucket/anchor?endpoint=http://127.0.0.1:19208'
  mkdir -p "$data/target/bucket"
  HOME=$data MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY \
    MINIO_BROWSER=off MINIO_UPDATE=off "${MINIO:?set MINIO to the path of the S3 server}" server \
    --quiet --address 127.0.0.1:19208 "$data/target" >"$data/minio.log" 2>&1 &
  pids[6]=$!
  wait_for MinIO curl --fail http://127.0.0.1:19208/minio/health/cluster
}

# stop NUMBER...: ends these processes.
stop() {
  local n
  for n in "$@"; do
    kill "${pids[n]}"
    wait "${pids[n]}" || true
    unset "pids[n]"
  done
}

# start_agent [OPTION...]: returns when the backup is complete.
start_agent() {
  "$anchorctl" backup run --to "$url" --key-file "$data/key" "$@" \
    --endpoints "$anchor_endpoints" --metrics-listen 127.0.0.1:19209 2>"$data/agent.log" &
  pids[4]=$!
  await_agent
  while metric lag_seconds || true; do sleep 0.2; done >"$data/lags" &
  pids[5]=$!
}

# Prints the lag since the agent's start, and its gaps.
report_lag() {
  stop 5
  row "lag, median and maximum" "$(sort --general-numeric-sort "$data/lags" |
    awk '{ lag[NR] = $1 } END { printf "%.1f s, %.1f s", lag[int((NR + 1) / 2)], lag[NR] }')"
  await_agent
  row "gaps" "$(metric gaps_total)"
}

report_memory() {
  row "the agent's peak memory" \
    "$(awk '/^VmHWM/ { printf "%d", $2 / 1024 }' "/proc/${pids[4]}/status") MiB"
}

measure_agent() {
  local first_revision first_bytes first_ticks began=$SECONDS
  start_agent
  row "first snapshot" "$((SECONDS - began)) s"
  first_revision=$(revision) first_bytes=$(stored_bytes) first_ticks=$(agent_ticks)
  row "updates a second with the agent" "$(update_rate)"
  report_lag
  local updates=$(($(revision) - first_revision))
  row "bytes stored for each byte of a value" \
    "$(calculate %.2f "$(($(stored_bytes) - first_bytes)) / $updates / 10240")"
  row "the agent's CPU time for an update" \
    "$(calculate %.0f "$(($(agent_ticks) - first_ticks)) * 1e6 / $(getconf CLK_TCK) / $updates") us"
  report_memory
  stop 4
}

# With this option a snapshot is due immediately, since the data has changed.
measure_snapshot() {
  local began=$SECONDS
  start_agent --snapshot-every 1s
  while
    generate update --duration 10s --snapshots 0
    ! grep -q 'stored a snapshot' "$data/agent.log"
  do
    ((SECONDS < began + 1800)) || fail "no snapshot was stored; see $data/agent.log"
  done >"$data/figures"
  row "a snapshot during updates" "$((SECONDS - began)) s"
  row "updates a second meanwhile" \
    "$(awk '$1 == "rate" { sum += $2; ++n } END { printf "%.0f", sum / n }' "$data/figures")"
  report_lag
  report_memory
  stop 4
}

require_anchor
rm -rf "$data" && mkdir -p "$data"
GO111MODULE=off GOPATH=/usr/share/gocode go build -o "$generator" "$here"/objects/*.go
head --bytes 32 /dev/urandom >"$data/key"
[[ $uses_s3 == false ]] || start_s3
start_anchor
generate fill >/dev/null
printf '| %s MB of objects | |\n|---|---|\n' "$megabytes"
row "updates a second without the agent" "$(update_rate)"
measure_agent
measure_snapshot
row "updates a second without it again" "$(update_rate)"
stop 1 2 3
rm -rf "$data"/anchor/n?
row "size of the backup" "$(($(stored_bytes) >> 20)) MiB"
source=(--from "$url" --key-file "$data/key")
timed "backup verify" backup verify "${source[@]}"
timed "backup restore" backup restore "${source[@]}" --dir "$data/restored" --id n1 \
  --advertise 127.0.0.1:19101
