#!/usr/bin/env bash
# Runs the commands of docs/operate/standby.md as they are printed, in a cluster with access
# control. Each machine is an address of the loopback interface.
#
#   tests/docs/standby.sh BUILD_DIRECTORY
set -euo pipefail

root=$(cd "$(dirname "$0")/../.." && pwd)
source "$root/tests/cluster/harness/script_setup.sh"
for i in 1 2 3 4; do export "DB$i=$network.$i"; done
export BACKUP=$scratch/backup ANCHOR_ENDPOINTS=$network.1:8001,$network.2:8001,$network.3:8001
# A busy machine must not depose the leader.
export ANCHOR_ELECTION_TIMEOUT=1s ANCHOR_DISK_RESERVE=0 ANCHOR_INSECURE_PEERS=yes

# Speeds up the manual's waiting loops, and ends them if their condition never holds.
sleep() {
  ((SECONDS < 200)) || fail "timed out"
  command sleep 0.1
}

# follow HEADING: runs the commands of that section.
follow() {
  echo "--- $1"
  awk -v heading="^#+ $1$" '/^#/ { inside = $0 ~ heading }
    /^```/ { code = /sh$/; next }
    inside && code' "$root/docs/operate/standby.md" >commands.sh
  [[ -s commands.sh ]]
  # shellcheck source=/dev/null
  source commands.sh </dev/null
}

start_main_site() {
  main_site=()
  for i in 1 2 3; do
    anchor --id "node$i" --dir "data$i" --listen "$network.$i" --http-port 8001 \
      --peers "${main_peers}" --bootstrap-expect 3 &
    main_site+=($!)
  done
}

crash() {
  kill -KILL "$@"
  wait "$@" 2>/dev/null || true
}

members() { anchorctl member list -o json | jq -c '[.members[] | [.id, .learner]]'; }
backed_up() { anchorctl export --from "$BACKUP" --allow-stale "$@" | jq -r .key | xargs; }

main_peers=${ANCHOR_ENDPOINTS//8001/9001}
start_main_site
until anchorctl cluster health >/dev/null; do sleep 1; done
ANCHOR_TOKEN=$(anchorctl user add root --role root)
export ANCHOR_TOKEN
leaver=$(anchorctl user add leaver --role root)
anchorctl auth enable --insecure-peers
anchorctl quota set app/ --keys 2
anchorctl backup run --to "$BACKUP" &
old_agent=$!

follow 'Setting up'
learner=$!
anchorctl put app/early 1
await 1 anchorctl --endpoints "$DB4:8001" get app/early --consistency stale
await app/early backed_up

# These two writes never reach the standby.
crash "$learner" "$old_agent"
anchorctl put app/late 2
anchorctl user remove leaver
await 2 anchorctl --endpoints "$DB1:8001" get app/late --consistency stale
await '' anchorctl --endpoints "$DB1:8001" --token "$leaver" get app/late --consistency stale
crash "${main_site[@]}"

follow 'Taking over'
expect app/early anchorctl --token "$leaver" ls app/
anchorctl put app/new 3
expect '.*quota exceeded.*' sh -c 'anchorctl put app/more 4 2>&1'
cluster_id=$(anchorctl member list -o json | jq -r .cluster_id)
await 'app/early app/new' backed_up --cluster "$cluster_id"

start_main_site
for server in "${main_site[@]}"; do
  code=0
  wait "$server" || code=$?
  ((code == 11)) || fail "an old server has exited with $code instead of yielding"
done
follow 'When the main site returns'
expect '> .*"app/late".*' grep '^[<>]' lost-keys.txt
expect '.*put .*app/late.*change_access.*' cat lost-entries.txt

follow 'Moving home'
await '\[\["node1",false\],\["node2",false\],\["node3",false\]\]' members
expect 3 anchorctl get app/new
