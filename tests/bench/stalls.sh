# shellcheck shell=bash disable=SC2154  # driver.sh sets the options
# ./dev bench stalls [--keys 1000000] [--io-threads 0] [CASE]...
#
# Measures how long commands on a million keys stall the loops of three servers.
#
# The cases are scans, delete, session, revoke, expiry, watched, reader and backup; the default is
# all of them.
#
# Each server is asked for /livez 200 times a second. Its main loop answers, so the slowest answer
# is an upper bound for the loop's delay, give or take 5 ms. Meanwhile a client writes 20 times a
# second. Each line has the time of the request, the slowest /livez, the slowest write, and the
# number of elections.

cases='scans delete session revoke expiry watched reader backup'
option keys 1000000
option io_threads 0 '[0-9]+'
allow_operands "${cases// /|}"
parse_options "$@"
server_options+=(--io-threads "$io_threads")

# The range of the keys, "key/" to "key0", as etcd's gateway takes it.
range='"key":"a2V5Lw==","range_end":"a2V5MA=="'

# --- The cluster ---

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
  for server in "${addresses[@]}"; do
    until (($(status_field "$server" applied_index) >= index)); do sleep 0.1; done
  done
  while compgen -G "$data/anchor/n*/snapshots/*.new" >/dev/null; do sleep 0.1; done
}

# --- Measuring ---

# repeat RATE FILE URL [CURL OPTION]...: starts a client that writes the time of each request.
repeat() {
  curl --silent --rate "$1/s" --write-out '%{stderr}%{time_total}\n' "${@:4}" "$3#[1-1000000]" \
    >/dev/null 2>"$2" &
  children+=($!)
}

slowest_ms() { awk '$1 > most { most = $1 } END { printf "%.0f", most * 1000 }' "$@"; }

# measure TITLE COMMAND...: also covers the two seconds after the command, in which memory is freed.
measure() {
  local i term began took_ms
  term=$(status_field "$leader" term)
  for i in 1 2 3; do repeat 200 "$scratch/livez$i" "http://${addresses[$i]}/livez"; done
  repeat 20 "$scratch/writes" "http://$leader/kv/other" --data value
  sleep 0.3
  began=$(date +%s%N)
  "${@:2}" >"$scratch/answer" || echo "bench: a request has failed: $1" >&2
  took_ms=$((($(date +%s%N) - began) / 1000000))
  settle
  sleep 2
  stop_children
  printf '%-52s %7d ms %7d ms %7d ms %9d\n' "$1" "$took_ms" "$(slowest_ms "$scratch"/livez?)" \
    "$(slowest_ms "$scratch/writes")" $(($(status_field "$leader" term) - term))
  leader=$(find_leader)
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
  children+=($!)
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
  stop_children
  measure "lease expiry (the time includes a TTL of 3 s)" await_expiry
}

# watch NAME CURL OPTION...: starts a watcher that writes what it gets to a file.
watch() {
  curl --silent --no-buffer --output "$scratch/watch-$1" "${@:2}" &
  children+=($!)
}

# Waits until no watcher has got anything for a second.
delete_watched() {
  local before='' now
  ask POST /v3/kv/deleterange --data "{$range,\"prev_kv\":true}" --output /dev/null
  while now=$(stat --format %s "$scratch"/watch-*) && [[ $now != "$before" ]]; do
    before=$now
    sleep 1
  done
}

case_watched() {
  local grpc=(--http2-prior-knowledge --header 'Content-Type: application/grpc'
    --header 'TE: trailers' "http://$leader/etcdserverpb.Watch/Watch")
  load_keys
  # WatchRequests for the range; the second allows fragments.
  printf '\0\0\0\0\x0e\x0a\x0c\x0a\x04key/\x12\x04key0' >"$scratch/whole"
  printf '\0\0\0\0\x10\x0a\x0e\x0a\x04key/\x12\x04key0\x40\x01' >"$scratch/fragments"
  watch native "http://$leader/watch?prefix=key%2F"
  watch grpc "${grpc[@]}" --data-binary "@$scratch/whole"
  watch fragments "${grpc[@]}" --data-binary "@$scratch/fragments"
  watch json "http://$leader/v3/watch" --data "{\"create_request\":{$range}}"
  measure "etcd's range delete with prev_kv, and four watchers" delete_watched
  local name
  for name in native grpc fragments json; do
    # In JSON, the keys are in base64.
    echo "  $name watcher: $(grep -aoE 'key/0|a2V5Lz' "$scratch/watch-$name" | wc -l) events"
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
  printf '\0\0\0\0\0' >"$scratch/empty"
  measure "etcd's Snapshot" ask POST /etcdserverpb.Maintenance/Snapshot --http2-prior-knowledge \
    --header 'Content-Type: application/grpc' --header 'TE: trailers' \
    --data-binary "@$scratch/empty"
  echo "  $(($(stat --format %s "$scratch/answer") >> 20)) MiB"
  measure "etcd's HashKV" ask POST /v3/maintenance/hashkv --data '{}'
}

printf '%-52s %10s %10s %10s %9s\n' "$keys keys, $io_threads I/O threads" \
  request loop write elections
cases=${operands[*]:-$cases}
for name in $cases; do
  start_anchor
  leader=$(find_leader)
  "case_$name"
  stop_all
done
