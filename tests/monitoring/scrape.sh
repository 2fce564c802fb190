#!/usr/bin/env bash
# Lets Prometheus scrape a real cluster with TLS and access control, with the files of
# server/deploy/monitoring. Checks the dashboard's queries and the rules against these metrics, runs
# the commands of docs/operate/runbooks.md, and then kills one server after another.
#
#   tests/monitoring/scrape.sh BUILD_DIRECTORY
set -euo pipefail

root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=../cluster/harness/script_setup.sh
source "$root/tests/cluster/harness/script_setup.sh"
readonly deploy=$root/server/deploy/monitoring prometheus=$network.10:9091

# Runs the blocks of a manual page that are marked as `sh`.
follow() {
  awk '/^```/ { code = /sh$/; next } code' "$root/docs/$1" |
    sed -E "s/db([123])/$network.\\1/g" >commands.sh
  [[ -s commands.sh ]] || fail "docs/$1 has no commands"
  bash -ex -o pipefail commands.sh &>commands.log </dev/null || fail "a command of docs/$1 failed"
}

start_prometheus() {
  sed -E "s/db([123]):/$network.\\1:/g; s/15s/500ms/; s/^( +)#([-a-z]|  )/\\1\\2/" \
    "$deploy/prometheus.yml" >prometheus.yml
  cp "$deploy/anchor-rules.yml" .
  cp ca.crt anchor-ca.crt
  prometheus --config.file prometheus.yml --storage.tsdb.path metrics \
    --web.listen-address "$prometheus" 2>prometheus.log &
}

api() { curl -sS --max-time 60 "http://$prometheus/api/v1/$1" "${@:2}"; }
# Prints the values of a query that are numbers, in ascending order.
values() {
  api query --data-urlencode "query=$1" | grep -oP '"value":\[[^,]*,"\K[-0-9][^"]*' | sort | xargs
}
# Prints the pending alerts. A busy test machine can be slow for real.
alerts() {
  api alerts | jq -r '.data.alerts[] | select(.labels.alertname | test("Slow") | not) |
    "\(.labels.alertname): \(.annotations.summary)"'
}

# Reads the dashboard with jq, with its variables replaced as Grafana does.
dashboard() {
  # shellcheck disable=SC2016
  sed 's/$cluster/production/g; s/$__rate_interval/5m/g; s/$__range/1h/g' \
    "$deploy/anchor-dashboard.json" | jq -r "$@"
}

# shown_by TITLE: prints the words into which a panel turns its values.
shown_by() {
  local panel=".panels[] | select(.title == \"$1\")"
  dashboard --arg values "$(values "$(dashboard "$panel.targets[0].expr")")" \
    "[$panel.fieldConfig.defaults.mappings[0].options[\$values | splits(\" \")].text] | join(\",\")"
}

# Reads, writes, saves a snapshot, and lets one write fail for the quota.
use_cluster() {
  local as_root=(-H "Authorization: Bearer $ANCHOR_TOKEN" -o /dev/null -w '%{http_code}')
  expect 200 ask_server 1 /kv/a "${as_root[@]}" -X PUT -d 1
  expect 200 ask_server 1 /kv/a "${as_root[@]}"
  expect 200 ask_server 1 /v3/kv/range "${as_root[@]}" -d '{"key": "YQ=="}'
  expect 200 ask_server 1 /snapshot "${as_root[@]}" -X POST
  head -c 200000 /dev/zero | expect 507 ask_server 1 /kv/b "${as_root[@]}" -T -
}

# Each line of the standard input is a query that must return a number.
expect_data() {
  local query count=0
  while read -r query; do
    await '.+' values "$query"
    count=$((count + 1))
  done
  ((count > 0)) || fail "found no $1"
  echo "$count $1 return data"
}

selectors() { grep -oP '\b(up\b|[\w:]*anchor_[\w:]+)(\{[^}]*\})?' | sort -u; }

require prometheus jq
start_tls_cluster --quota-bytes 128KiB
ANCHOR_TOKEN=$(anchorctl -q user add root --role root)
export ANCHOR_TOKEN
follow operate/monitoring.md
anchorctl -q auth enable >/dev/null
use_cluster
anchorctl backup run --to backup --metrics-listen "$network.1:8009" 2>agent.log &
start_prometheus
await '1 1 1 1' values up
await Healthy shown_by Cluster
await Follower,Follower,Leader shown_by Servers
await 3 values cluster:anchor_members:max
await '' alerts
# A rate needs requests between two scrapes.
use_cluster

expect '' dashboard '.panels[] | select(.type != "row") |
  select(.description and .fieldConfig.defaults.unit and .datasource.uid == "${datasource}" | not)'
dashboard '.panels[].targets[]?.expr' | expect_data 'queries of the dashboard'
# A query with `or` returns data even if one of its selectors is wrong.
dashboard '.panels[].targets[]?.expr, .templating.list[].query' | selectors |
  expect_data 'selectors of the dashboard'
api rules >rules.json
jq -r '.data.groups[].rules[].query' rules.json | selectors | expect_data 'selectors of the rules'
expect '' jq '.data.groups[].rules[].lastError // empty' rules.json
await 'AnchorWritesFailing: In production, [0-9.]+% of the writes fail.' alerts

follow operate/runbooks.md

cluster kill 3
await ".*AnchorServerDown: Server $network.3:8001 of production does not answer.*" alerts
await Degraded shown_by Cluster
await Down,Follower,Leader shown_by Servers
cluster kill 2
await 'AnchorNoLeader: [^:]*' alerts
await 'No leader' shown_by Cluster
await 'Down,Down,Not ready' shown_by Servers
cluster kill 1
await 'AnchorClusterUnreachable: [^:]*' alerts
await Unreachable shown_by Cluster
