# shellcheck shell=bash disable=SC2154  # driver.sh sets the options
# ./dev bench backup [--s3] [MEGABYTES [SECONDS]]
#
# Measures a continuous backup of the objects and updates of objects.sh, with default options and a
# key, into a directory on the servers' disk. --s3: into MinIO on that disk; MINIO is its path.
#
# The updates run for SECONDS each without the agent, with it, and without it again. The agent's
# first snapshot is stored before its turn. After that turn, they run while it stores another.

uses_s3=false
[[ ${1:-} != --s3 ]] || { uses_s3=true && shift; }
allow_operands "$positive"
parse_options "$@"
((${#operands[@]} <= 2)) || fail "expected at most MEGABYTES and SECONDS"
megabytes=${operands[0]:-2000}
seconds=${operands[1]:-60}
url=$scratch/target

# generate STEP [FLAG...]: prints the generator's figures.
generate() {
  local n servers=()
  for n in 1 2 3; do servers+=("${pids[n]},${addresses[n]},$data/anchor/n$n"); done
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
    kill -0 "$agent" && ((EPOCHSECONDS < now + 900)) || fail "see $data/agent.log"
    sleep 0.5
  done
}

revision() { curl --silent "http://${addresses[1]}/kv/?prefix=-&count=true" | field revision; }
stored_bytes() { du --summarize --bytes "$scratch/target" | cut -f1; }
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
  mkdir -p "$scratch/target/bucket"
  HOME=$data MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY \
    MINIO_BROWSER=off MINIO_UPDATE=off "${MINIO:?set MINIO to the path of the S3 server}" server \
    --quiet --address 127.0.0.1:19208 "$scratch/target" >"$data/minio.log" 2>&1 &
  children+=($!)
  wait_for MinIO curl --fail http://127.0.0.1:19208/minio/health/cluster
}

# start_agent [OPTION...]: returns when the backup is complete.
start_agent() {
  "$anchorctl" backup run --to "$url" --key-file "$data/key" "$@" \
    --endpoints "$endpoints" --metrics-listen 127.0.0.1:19209 2>"$data/agent.log" &
  agent=$!
  children+=("$agent")
  await_agent
  while metric lag_seconds || true; do sleep 0.2; done >"$data/lags" &
  children+=($!)
}

# Prints the lag since the agent's start, and its gaps.
report_lag() {
  stop_children 1
  row "lag, median and maximum" "$(sort --general-numeric-sort "$data/lags" |
    awk '{ lag[NR] = $1 } END { printf "%.1f s, %.1f s", lag[int((NR + 1) / 2)], lag[NR] }')"
  await_agent
  row "gaps" "$(metric gaps_total)"
}

stop_agent() {
  row "the agent's peak memory" "$(($(most_resident "$agent") / 1024)) MiB"
  stop_children 1
}

measure_agent() {
  local first_revision first_bytes first_cpu began=$SECONDS
  start_agent
  row "first snapshot" "$((SECONDS - began)) s"
  first_revision=$(revision) first_bytes=$(stored_bytes) first_cpu=$(cpu_time "$agent")
  row "updates a second with the agent" "$(update_rate)"
  report_lag
  local updates=$(($(revision) - first_revision))
  row "bytes stored for each byte of a value" \
    "$(calculate %.2f "$(($(stored_bytes) - first_bytes)) / $updates / 10240")"
  row "the agent's CPU time for an update" \
    "$(calculate %.0f "$(($(cpu_time "$agent") - first_cpu)) / $updates") us"
  stop_agent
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
  stop_agent
}

build_generator "$here"/objects/*.go
head --bytes 32 /dev/urandom >"$data/key"
[[ $uses_s3 == false ]] || start_s3
start_anchor
generate fill >/dev/null
printf '| %s MB of objects | |\n|---|---|\n' "$megabytes"
row "updates a second without the agent" "$(update_rate)"
measure_agent
measure_snapshot
row "updates a second without it again" "$(update_rate)"
remove_servers
row "size of the backup" "$(($(stored_bytes) >> 20)) MiB"
source=(--from "$url" --key-file "$data/key")
timed "backup verify" backup verify "${source[@]}"
timed "backup restore" backup restore "${source[@]}" --dir "$scratch/restored" --id n1 \
  --advertise 127.0.0.1:19101
