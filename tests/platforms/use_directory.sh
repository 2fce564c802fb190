#!/bin/sh
# use_directory.sh DIRECTORY COUNT: starts a single server on the directory, which must have the
# COUNT keys of earlier calls. Writes 10 more, which cause a snapshot, and kills the server. Takes
# the programs from PATH, and needs a network of its own and no more than BusyBox.
set -eu
export ANCHOR_ENDPOINTS=127.0.0.1:8001

ctl() { anchorctl -q --timeout 120s "$@"; }
# The values have up to 100 kB.
value_of() { seq "$1" $(($1 + $1 % 5 * 4500)); }
fail() {
  echo "FAILED: $1" >&2
  cat "$log" >&2
  exit 1
}

log=$1.log
anchor --id n1 --dir "$1" --http-port 8001 --disk-reserve 0 --snapshot-bytes 64KiB >"$log" 2>&1 &
server=$!
trap 'kill -KILL $server; wait $server 2>/dev/null || true' EXIT
for _ in $(seq 120); do
  count=$(ctl count 2>/dev/null) && break
  sleep 1
done
[ "$count" = "$2" ] || fail "$1 does not have $2 keys"
for key in $(seq "$2"); do
  [ "$(ctl get "$key")" = "$(value_of "$key")" ] || fail "$1 has a wrong value of the key $key"
done
for key in $(seq $(($2 + 1)) $(($2 + 10))); do
  value_of "$key" | ctl put "$key" >/dev/null || fail "$1 has refused a write"
done
timeout 60 sh -c "until grep -q 'has taken a snapshot' '$log'; do sleep 1; done" ||
  fail "$1 has no new snapshot"
! grep -E '"level":"error"|damaged|jemalloc' "$log" || fail "the server of $1 has found a fault"
