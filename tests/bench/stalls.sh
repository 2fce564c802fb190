#!/usr/bin/env bash
# Measures how long commands on a million keys stall the loops of three servers.
#
#   tests/bench/stalls.sh [--keys 1000000] [--io-threads 0] [--port 19300] [CASE]...
#                                                        after ./dev build; ./dev bench calls it
#
# The cases are scans, delete, session, revoke, expiry, watched, reader and backup; the default is
# all of them. The servers use the ports from PORT + 1 to PORT + 13.
#
# Each server is asked for /livez 200 times a second. Its main loop answers, so the slowest answer
# is an upper bound for the loop's delay, give or take 5 ms. Meanwhile a client writes 20 times a
# second. Each line has the time of the request, the slowest /livez, the slowest write, and the
# number of elections.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
source "$here/anchor_cluster.sh"
keys=1000000
io_threads=0
port=19300
cases=()
while (($# > 0)); do
  case $1 in
    --keys) keys=${2:-} ;;
    --io-threads) io_threads=${2:-} ;;
    --port) port=${2:-} ;;
    scans | delete | session | revoke | expiry | watched | reader | backup)
      cases+=("$1") && shift && continue
      ;;
    *) echo "usage: stalls.sh [--keys N] [--io-threads N] [--port N] [CASE]..." >&2 && exit 2 ;;
  esac
  [[ ${2:-} =~ ^[0-9]+$ ]] || { echo "bench: $1 takes a number" >&2 && exit 2; }
  shift 2
done
((${#cases[@]} > 0)) || cases=(scans delete session revoke expiry watched reader backup)
data=$data/stalls
servers=(127.0.0.1:$((port + 11)) 127.0.0.1:$((port + 12)) 127.0.0.1:$((port + 13)))
anchor_endpoints=${servers[0]},${servers[1]},${servers[2]}
# The range of the keys, "key/" to "key0", as etcd's gateway takes it.
range='"key":"a2V5Lw==","range_end":"a2V5MA=="'

# --- The cluster ---

start_cluster() {
  local i
  rm -rf "$data" && mkdir -p "$data"
  for i in 1 2 3; do
    "$anchor" --id "n$i" --listen 127.0.0.1 --port $((port + i)) --http-port $((port + 10 + i)) \
      --dir "$data/n$i" --bootstrap-expect 3 --io-threads "$io_threads" \
      --peers "127.0.0.1:$((port + 1)),127.0.0.1:$((port + 2)),127.0.0.1:$((port + 3))" \
      >"$data/n$i.log" 2>&1 &
    pids+=($!)
  done
  wait_for anchor "$anchorctl" --endpoints "$anchor_endpoints" status
  leader=$(anchor_leader)
}

# ask METHOD PATH [CURL OPTION]...
ask() { curl --silent --show-error --fail --request "$1" "http://$leader$2" "${@:3}"; }

# status_field SERVER NAME
status_field() {
  curl --silent "http://$1/status" | grep -o "\"$2\":[0-9]*" | sed -n '1s/.*://p'
}

# load_keys [LEASE]: writes the keys in transactions of 125. Neighbouring keys are written far apart
# in time, so that their memory is scattered as in a store that has been in use.
load_keys() {
  awk -v keys="$keys" -v url="http://$leader/txn" -v lease="${1:+,\\\\\"lease\\\\\":$1}" 'BEGIN {
    for (first = 0; first < keys; first += 125) {
      printf "%surl = \"%s\"\noutput = /dev/null\nfail\n", (first > 0 ? "next\n" : ""), url
      printf "data = \"{\\\"success\\\":["
      for (i = first; i < first + 125 && i < keys; ++i) {
        printf "%s{\\\"op\\\":\\\"put\\\",\\\"key\\\":\\\"key/%028.0f\\\",", (i > first ? "," : ""),
               (i % 1000) * keys + i
        printf "\\\"value\\\":\\\"%032d\\\"%s}", i, lease
      }
      print "]}\""
    }
  }' | curl --no-progress-meter --fail-early --parallel --parallel-max 8 --config - ||
    fail "a transaction failed"
  settle
}

# Waits until all servers have applied the leader's log, and none writes a snapshot.
settle() {
  local server index
  index=$(status_field "$leader" commit_index)
  for server in "${servers[@]}"; do
    until (($(status_field "$server" applied_index) >= index)); do sleep 0.1; done
  done
  while compgen -G "$data/n*/snapshots/*.new" >/dev/null; do sleep 0.1; done
}

# --- Measuring ---

# repeat RATE FILE URL [CURL OPTION]...: starts a client that writes the time of each request.
repeat() {
  curl --silent --rate "$1/s" --write-out '%{stderr}%{time_total}\n' "${@:4}" "$3#[1-1000000]" \
    >/dev/null 2>"$2" &
  pids+=($!)
}

# Stops the clients that have been started in the background.
stop_clients() {
  local pid
  for pid in "${pids[@]:3}"; do
    kill "$pid" 2>/dev/null || true
    wait "$pid" 2>/dev/null || true
  done
  pids=("${pids[@]:0:3}")
}

slowest_ms() { awk '$1 > most { most = $1 } END { printf "%.0f", most * 1000 }' "$@"; }

# measure TITLE COMMAND...: also covers the two seconds after the command, in which memory is freed.
measure() {
  local i term began took_ms
  term=$(status_field "$leader" term)
  for i in 0 1 2; do repeat 200 "$data/livez$i" "http://${servers[$i]}/livez"; done
  repeat 20 "$data/writes" "http://$leader/kv/other" --data value
  sleep 0.3
  began=$(date +%s%N)
  "${@:2}" >"$data/answer" || echo "bench: a request has failed: $1" >&2
  took_ms=$((($(date +%s%N) - began) / 1000000))
  settle
  sleep 2
  stop_clients
  printf '%-52s %7d ms %7d ms %7d ms %9d\n' "$1" "$took_ms" "$(slowest_ms "$data"/livez?)" \
    "$(slowest_ms "$data/writes")" $(($(status_field "$leader" term) - term))
  leader=$(anchor_leader)
}

# sixteen TEXT: prints the text 16 times, with commas between.
sixteen() {
  local i list=$1
  for ((i = 1; i < 16; ++i)); do list+=,$1; done
  echo "$list"
}

# --- The cases ---

case_scans() {
  local compares past put='{"request_put":{"key":"eA=="}}'
  load_keys
  compares=$(sixteen "{$range,\"target\":\"VERSION\",\"result\":\"GREATER\",\"version\":0}")
  past=$(($(status_field "$leader" revision) - 130))
  past=$(sixteen "{\"request_range\":{$range,\"count_only\":true,\"revision\":$past}}")
  measure "nothing" true
  measure "16 scans, read-only" ask POST /v3/kv/txn --data "{\"compare\":[$compares]}"
  measure "16 scans and a put" \
    ask POST /v3/kv/txn --data "{\"compare\":[$compares],\"success\":[$put]}"
  measure "16 reads of the past and a put" \
    ask POST /v3/kv/txn --data "{\"success\":[$past,$put]}"
}

compact() { ask POST "/compact?revision=$(status_field "$leader" revision)"; }

case_delete() {
  load_keys
  ask POST '/lock/held?ttl=10m' >/dev/null
  curl --silent --output /dev/null --request POST "http://$leader/lock/held?ttl=1m&wait=1m" &
  pids+=($!)
  measure "range delete, while a client waits for a lock" ask DELETE '/kv/?prefix=key%2F'
  measure "compaction of that revision" compact
}

case_session() {
  load_keys
  measure "transaction with a range delete, in a session" ask POST /txn \
    --header "Anchor-Session: $(ask POST /session | field id)" --header 'Anchor-Sequence: 1' \
    --data '{"success":[{"op":"delete","prefix":"key/"},{"op":"put","key":"x","value":"x"}]}'
}

case_revoke() {
  local lease
  lease=$(ask POST '/lease?ttl=1h' | field id)
  load_keys "$lease"
  measure "lease revocation" ask DELETE "/lease/$lease"
}

await_expiry() {
  until ask GET '/kv/?prefix=key%2F&count=true' | grep -q '"count":0'; do sleep 0.1; done
}

case_expiry() {
  local lease
  lease=$(ask POST '/lease?ttl=3s' | field id)
  repeat 2 /dev/null "http://$leader/lease/$lease/keepalive" --request POST
  load_keys "$lease"
  stop_clients
  measure "lease expiry (the time includes a TTL of 3 s)" await_expiry
}

# watch NAME CURL OPTION...: starts a watcher that writes what it gets to a file.
watch() {
  curl --silent --no-buffer --output "$data/watch-$1" "${@:2}" &
  pids+=($!)
}

# Waits until no watcher has got anything for a second.
delete_watched() {
  local before='' now
  ask POST /v3/kv/deleterange --data "{$range,\"prev_kv\":true}" --output /dev/null
  while now=$(stat --format %s "$data"/watch-*) && [[ $now != "$before" ]]; do
    before=$now
    sleep 1
  done
}

case_watched() {
  local grpc=(--http2-prior-knowledge --header 'Content-Type: application/grpc'
    --header 'TE: trailers' "http://$leader/etcdserverpb.Watch/Watch")
  load_keys
  # WatchRequests for the range; the second allows fragments.
  printf '\0\0\0\0\x0e\x0a\x0c\x0a\x04key/\x12\x04key0' >"$data/whole"
  printf '\0\0\0\0\x10\x0a\x0e\x0a\x04key/\x12\x04key0\x40\x01' >"$data/fragments"
  watch native "http://$leader/watch?prefix=key%2F"
  watch grpc "${grpc[@]}" --data-binary "@$data/whole"
  watch fragments "${grpc[@]}" --data-binary "@$data/fragments"
  watch json "http://$leader/v3/watch" --data "{\"create_request\":{$range}}"
  measure "etcd's range delete with prev_kv, and four watchers" delete_watched
  local name
  for name in native grpc fragments json; do
    # In JSON, the keys are in base64.
    echo "  $name watcher: $(grep -aoE 'key/0|a2V5Lz' "$data/watch-$name" | wc -l) events"
  done
  measure "compaction of that revision" compact
}

# The next write compacts the delete, so only the answer holds the keys until it ends.
case_reader() {
  load_keys
  ask PUT /settings --json '{"history_revisions":1}' >/dev/null
  measure "range delete with prev_kv, history of one revision" \
    ask POST /v3/kv/deleterange --data "{$range,\"prev_kv\":true}" --output /dev/null
}

case_backup() {
  load_keys
  printf '\0\0\0\0\0' >"$data/empty"
  measure "etcd's Snapshot" ask POST /etcdserverpb.Maintenance/Snapshot --http2-prior-knowledge \
    --header 'Content-Type: application/grpc' --header 'TE: trailers' --data-binary "@$data/empty"
  echo "  $(($(stat --format %s "$data/answer") >> 20)) MiB"
  measure "etcd's HashKV" ask POST /v3/maintenance/hashkv --data '{}'
}

require_anchor
printf '%-52s %10s %10s %10s %9s\n' "$keys keys, $io_threads I/O threads" \
  request loop write elections
for name in "${cases[@]}"; do
  start_cluster
  "case_$name"
  stop_nodes
done
rm -rf "$data"
