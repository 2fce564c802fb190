#!/usr/bin/env bash
# Runs the commands that move a cluster's data, from three pages in docs/operate/, as they are
# printed, and checks the data afterwards. Each machine is an address of the loopback interface.
#
#   tests/docs/moving_data.sh BUILD_DIRECTORY [THOUSANDS]
#
# THOUSANDS is the number of keys; anchorctl reads 1,000 in a request. The default is 10.
set -euo pipefail

root=$(cd "$(dirname "$0")/../.." && pwd)
source "$root/tests/cluster/harness/script_setup.sh"
thousands=${2:-10}
for i in 1 2 3 4 5 6; do export "DB$i=$network.$i"; done
export ETCD=$network.7:22379 ETCDCTL_API=3
export ANCHOR_ELECTION_TIMEOUT=1s  # a busy machine must not depose the leader

stop_servers() {
  jobs -p | xargs -r kill -KILL 2>/dev/null || true
  wait 2>/dev/null
}

# Speeds up the manual's waiting loops, and ends them if their condition never holds.
sleep() {
  ((SECONDS < 280)) || { echo "timed out" >&2; exit 1; }
  command sleep 0.1
}

consul() { cat "$root/tests/samples/consul.json"; }

# follow HEADING: runs the commands of that section.
follow() {
  echo "--- $1"
  awk -v heading="^#+ $1$" '/^#/ { inside = $0 ~ heading }
    /^ *```/ { code = /sh$/; next }
    inside && code' "$root"/docs/operate/{operating,emergencies,moving-data}.md >commands.sh
  [[ -s commands.sh ]]
  # shellcheck source=/dev/null
  source commands.sh </dev/null
}

# Continues in an empty directory, without servers.
start_over() {
  stop_servers
  cd "$(mktemp -d -p "$scratch")"
  export ANCHOR_ENDPOINTS=$DB1:8001,$DB2:8001,$DB3:8001
}

# change_etcd FIRST STEP LAST FORMAT: runs one operation for each number, in one transaction.
change_etcd() {
  { echo; seq "$1" "$2" "$3" | sed "s|.*|$4|"; printf '\n\n'; } |
    etcdctl --endpoints "$ETCD" --command-timeout 60s txn >/dev/null
}

# Leaves the keys in etcd, after overwrites, deletions and a compaction.
fill_etcd() {
  local first lease last=$((1010 * thousands))
  etcd --data-dir etcd --max-txn-ops 10000 --listen-client-urls "http://$ETCD" \
    --advertise-client-urls "http://$ETCD" --listen-peer-urls "http://$network.7:22380" 2>etcd.log &
  etcd=$!
  until etcdctl --endpoints "$ETCD" endpoint health 2>/dev/null; do sleep 0.2; done
  for first in $(seq 1 1010 $last); do change_etcd "$first" 1 $((first + 1009)) 'put /k/& v&'; done
  change_etcd 1 50 $last 'put /k/& again&'
  etcdctl --endpoints "$ETCD" compact $((thousands + 2))
  lease=$(etcdctl --endpoints "$ETCD" lease grant 3600 | cut -d' ' -f2)
  change_etcd 2 505 $last "put --lease=$lease /k/& leased&"
  change_etcd 1 101 $last 'del /k/&'
}

compare_with_etcd() {
  local numbers='.create_revision, .mod_revision, .version, (.lease // 0) != 0'
  etcdctl --endpoints "$ETCD" --command-timeout 60s get / --prefix -w json |
    jq -c ".kvs[] | [.key, .value, $numbers]" >etcd.keys
  anchorctl get / --prefix -o json |
    jq -c ".kvs[] | [(.key, .value | @base64), $numbers]" | cmp - etcd.keys
  [[ $(wc -l <etcd.keys) == "${thousands}000" && $(grep -c true etcd.keys) == $((2 * thousands)) ]]
  kill "$etcd"
  wait "$etcd" || true
  [[ $(anchorctl import etcd) == "0 created, 0 changed, $thousands,000 unchanged" ]]
}

expect_all_keys() { anchorctl export --timeout 30s | cmp - "$scratch/keys"; }

start_over
fill_etcd
follow 'Coming from etcd'
follow 'Starting the new cluster'
compare_with_etcd

follow 'Coming from Consul'
[[ $(anchorctl get app/db/host) == db1 ]]

cp -r "$root/tests/samples/go" .
follow 'Coming from the Go implementation'
[[ $(anchorctl get tail) == quorum ]]

anchorctl export -o "$scratch/keys"
anchorctl snapshot save "$scratch/anchor.snap"
stop_servers
follow 'The quorum is lost'
expect_all_keys

start_over
cp "$scratch/anchor.snap" .
follow 'Restoring a backup'
follow 'Starting the new cluster'
expect_all_keys

follow 'Replacing all servers'
[[ $(anchorctl member list -o json | jq -c '[.members[].id]') == '["node4","node5","node6"]' ]]
expect_all_keys
