#!/usr/bin/env bash
# mixed_cluster.sh PROGRAMS OTHER_PROGRAMS: two builds of anchor form one cluster with TLS. Each
# leads, sends a snapshot to the other, and starts after a kill on a directory that the other wrote.
# The launcher is that of build/.
set -euo pipefail
other=$(realpath "$2")
PATH=$PATH:$(realpath "$(dirname "$0")/../../build")
# shellcheck source=../cluster/harness/script_setup.sh
source "$(dirname "$0")/../cluster/harness/script_setup.sh"
unset "${!ANCHOR_@}"
export ANCHOR_TLS_CA=$scratch/ca.crt
written=0

# start NUMBER PROGRAMS
start() {
  cluster program "$1" "$2/anchor"
  cluster start "$1"
}

value_of() { seq "$1" $(($1 + $1 % 7 * 500)); }

# Writes values of several sizes, with both builds of anchorctl.
write_some() {
  local clients=("$programs" "$other") last=$((written + 40))
  while ((written < last)); do
    value_of $((++written)) >value
    "${clients[written % 8 == 0]}/anchorctl" -q --timeout 60s put "key/$written" <value >/dev/null
  done
}

# Each server must have all values in its own state, and equal digests.
check_all() {
  local n key
  await 'HEALTHY.*' anchorctl cluster health
  for n in 1 2 3; do
    await "$written" anchorctl -q --endpoints "https://$network.$n:8001" count --consistency stale
    for ((key = 1; key <= written; key += 7 + written / 40)); do
      ask_server "$n" "/kv/key/$key?consistency=stale" | cmp - <(value_of $key) ||
        fail "n$n has a wrong value of key/$key"
    done
  done
  anchorctl --timeout 60s cluster digest >/dev/null || fail "the digests differ"
}

commit_index_of() { ask_server "$1" /status | grep -oP '"commit_index": *\K\d+'; }

# Prints the index after which the server's log begins.
log_base_of() { sed -n 's/.*the log begins after index \([0-9]*\).*/\1/p' "n$1.log" | tail -n 1; }

lead() { anchorctl --timeout 60s cluster transfer "n$1" >/dev/null; }

new_cluster --prefix n --tls -- --election-timeout 3s --snapshot-bytes 64KiB --disk-reserve 0
start 1 "$programs" && start 2 "$other" && start 3 "$programs"
await 'HEALTHY.*' anchorctl cluster health

for leader in 1 2; do
  subject="n$leader leads, and n$((3 - leader)) catches up"
  lead $leader
  cluster kill $((3 - leader))
  write_some
  # A leader keeps entries for a while for a follower that has just failed.
  missed=$(commit_index_of $leader) deadline=$((SECONDS + 300))
  until [[ $(log_base_of $leader) -ge $missed ]]; do
    ((SECONDS < deadline)) || fail "the leader does not shorten its log"
    write_some
  done
  if ((leader == 1)); then start 2 "$other"; else start 1 "$programs"; fi
  check_all
  grep -q 'installed.* snapshot' "n$((3 - leader)).log" || fail "no snapshot was sent"
done

subject="the directories have changed places"
write_some
for n in 1 2 3; do cluster kill $n; done
start 1 "$other" && start 2 "$programs" && start 3 "$other"
check_all
write_some
check_all
! grep -E '"level":"error"|damaged|repair of' n?.log || fail "a server has found a fault"
echo "both builds form one cluster, and open each other's directories"
