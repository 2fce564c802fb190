#!/usr/bin/env bash
# Two teams on three servers: what each of them and the operator see when one is careless.
#
#   tests/cluster/sharing.sh BUILD_DIRECTORY
set -euo pipefail
# shellcheck source=harness/script_setup.sh
source "$(dirname "$0")/harness/script_setup.sh"
start_tls_cluster
export ANCHOR_ENDPOINTS=$network.1:8001,$network.2:8001,$network.3:8001

ANCHOR_TOKEN=$(anchorctl user add root --role root)
export ANCHOR_TOKEN
declare -A tokens
for team in batch shop; do
  anchorctl role set $team --read $team/ --write $team/ --write lock/$team/ --read lock/
  tokens[$team]=$(anchorctl user add $team --role $team)
done
anchorctl role set ops --operate --read lock/
tokens[ops]=$(anchorctl user add ops --role ops)
anchorctl auth enable

# Both also print standard error.
as() { ANCHOR_TOKEN=${tokens[$1]} anchorctl "${@:2}" 2>&1 </dev/null; }
as_root() { anchorctl "$@" 2>&1 </dev/null; }
ask_as() { ask_server 2 "$2" -H "Authorization: Bearer ${tokens[$1]}" "${@:3}"; }
etcd_as() { ask_server 2 "/v3/$2" -H "Authorization: ${tokens[$1]}" -d "$3"; }
metric() { ask_as ops /metrics | grep "^anchor_$1"; }

subject='the quota of a prefix'
expect ".*0 of 1 +batch/.*without a quota: prefix 'lock/batch/'.*" as ops quota set batch/ --keys 1
expect '.*add up to.*' as ops quota set shop/ --bytes 8000GiB
expect '.*overlaps.*' as ops quota set batch/sub/ --keys 1
expect '.*operate.*' as batch quota remove batch/
as batch put batch/a 1
expect ".*'batch/' has 1 of 1 keys.*quota list.*" as batch put batch/b 1
expect '.*"quota_exceeded".*507' ask_as batch /kv/batch/b -d 1 -H 'Accept: application/json' \
  -w '%{http_code}'
expect '.*quota exceeded.*"code":8}' etcd_as batch kv/put '{"key": "YmF0Y2gvYg=="}'
expect '.*KEYS +PREFIX[^/]*1 of 1 +batch/[^/]*' as batch quota list
expect 'anchor_quota_refusals_total [23]' metric quota_refusals_total
expect 'anchor_proposals_failed_total 0' metric proposals_failed_total
await 'HEALTHY.*' as ops cluster health
[[ $(as ops events --allow-partial) != *batch/* ]] || fail "the events name a prefix"

subject='the quota of a user'
as ops quota set --user batch --leases 1
as batch lease grant 1h
expect ".*the user 'batch' has 1 of 1 leases.*" as batch lock batch/job -- true
as ops quota remove --user batch

subject='the reserve'
as ops settings lease_count=20
for _ in $(seq 20); do ask_as batch '/lease?ttl=1h' -X POST >answer; done
expect '.*last tenth.*' cat answer
expect '.*shop/job .* shop +here' as shop lock shop/job --text here -- \
  anchorctl --token "${tokens[ops]}" lock list
expect '.*shop/job .* - +.*, process [0-9]+' as shop lock shop/job -- \
  anchorctl --token "${tokens[batch]}" lock list
await 'DEGRADED: .*the limit of 20 leases is nearly reached.*' as ops cluster health
expect 'anchor_limit_used_ratio\{limit="leases"\} 0.9.*' metric 'limit_used_ratio.*leases'
await '.*of the limit on leases.*' as ops report --since 5m

subject='owners'
expect '.* 18 .* batch.*' as ops quota list
expect '.*ms +batch' as ops lease list
expect '.* 18 .* batch.*' as_root du
for command in 'lease list' 'quota list' 'du shop/'; do
  # shellcheck disable=SC2086
  [[ $(as shop $command) != *batch* ]] || fail "$command shows another team"
done

subject='revoking'
as shop put shop/up 1 --ttl 1h
as batch put batch/a 1 --lease "$(as batch lease list -o json | jq '.leases[0].id')"
expect '.*not confirmed; 18 leases with 1 key of batch remain.*' as_root lease revoke --user batch
for user in ops shop; do
  expect '.*root.*' as "$user" lease revoke --user batch --yes
done
expect '.*--user may be given only once.*' as_root --user shop lease revoke 1 --user batch
expect ".*leaves 18 leases with 1 key.*--user-id [0-9]+'.*" as_root user remove batch
id=$(anchorctl quota list -o json | jq '.owners[] | select(.owner == null) | .owner_id')
# A new user of that name has nothing to do with the old one's leases.
anchorctl user add batch >/dev/null
expect '.*found no lease.*' as_root lease revoke --user batch --yes
expect '.*"leases":18,"deleted":1}' as_root lease revoke --user-id "$id" --yes -o json
expect 1 as shop get shop/up
await 'HEALTHY.*' as ops cluster health

subject='--user with the id of a lease'
echo 'a long password' >password
anchorctl user set shop --password-file password
lease=$(as shop lease grant 1h)
expect '[0-9]+' env -u ANCHOR_TOKEN ANCHOR_PASSWORD="$(<password)" \
  anchorctl lease revoke "$lease" --user shop
expect 1 as shop get shop/up
