#!/usr/bin/env bash
# Runs anchor with etcd's command line, and with certificates as kubeadm makes them. Moves a
# protected store from Debian's etcd to anchor and back.
#
#   tests/etcd/in_place.sh BUILD_DIRECTORY [PART...]
#
# Each member also has a plain client URL, at $etcd_port.
set -euo pipefail

# shellcheck source=members.sh
source "$(dirname "$0")/members.sh"
readonly metrics_port=23003 failures=etcd_network_peer_sent_failures_total
export ETCDCTL_CACERT=ca.crt ETCDCTL_CERT=client.crt ETCDCTL_KEY=client.key
scheme=https

create_certificates() {
  local n name
  certify ca
  certify client ca clientAuth
  for n in 1 2 3 4; do
    for name in {server,peer}$n; do certify "$name" ca serverAuth,clientAuth "IP:$network.$n"; done
  done
}

# start N STATE "MEMBER..." [FLAG...]
start() {
  start_member "$1" --initial-cluster-state "$2" "$(listing $3)" \
    --listen-client-urls "$(client_url "$1"),http://$network.$1:$etcd_port" \
    --advertise-client-urls "$(client_url "$1")" \
    --listen-metrics-urls "http://$network.$1:$metrics_port" \
    --cert-file "server$1.crt" --key-file "server$1.key" --{,peer-}trusted-ca-file=ca.crt \
    --peer-cert-file "peer$1.crt" --peer-key-file "peer$1.key" --{,peer-}client-cert-auth "${@:4}"
}
# expect_refusal MESSAGE N STATE "MEMBER..." [FLAG...]
expect_refusal() {
  start "${@:2}"
  expect_exit "$2" '[1-9][0-9]?' "$1"
}

probe() { curl -sS --max-time 60 -w ' %{http_code}' "http://$network.$1:$metrics_port$2"; }
await_ready() { for n; do await 'ok. 200' probe "$n" /readyz; done; }
series() {
  probe "$1" /metrics | awk -v name="$2" 'index($1, name) == 1 { sum += $2 } END { print sum }'
}

founding() {
  local n limits=(--max-request-bytes 50000 --max-txn-ops 500 --auto-compaction-retention 1s)
  for n in 1 2 3; do start "$n" new '1 2 3' "${limits[@]}"; done
  await_ready 1 2 3
}

probes_and_metrics() {
  local name plain=http://$network.1:$etcd_port secure=https://$network.1:$http_port
  expect '\[\+\]serializable_read ok.ok. 200' probe 1 '/livez?verbose'
  expect '\[\+\]data_corruption ok.\[\+\]non_learner ok.ok. 200' \
    probe 1 '/readyz?verbose&exclude=linearizable_read&exclude=serializable_read'
  expect '\{"health":"true","reason":""\} 200' probe 1 /health
  for name in /readyz/unknown /kv/a /status /v3/kv/range /version; do
    expect '.* 404' probe 1 "$name"
  done
  expect OK ctl 1 put key value
  expect '.*not found.*' ctl 1 lease revoke 1
  for name in etcd_server_{has_leader,leader_changes_seen_total,quota_backend_bytes} \
    etcd_server_proposals_{committed,applied}_total etcd_mvcc_db_total_size_in_{,use_in_}bytes \
    etcd_network_{peer,client_grpc}_{sent,received}_bytes_total etcd_mvcc_put_total \
    process_{{resident,virtual}_memory_bytes,{open,max}_fds,start_time_seconds} \
    etcd_cluster_version etcd_debugging_mvcc_current_revision etcd_server_client_requests_total \
    etcd_network_peer_round_trip_time_seconds_bucket etcd_disk_wal_fsync_duration_seconds_bucket \
    grpc_server_{started_total,handling_seconds_bucket} \
    'grpc_server_handled_total{grpc_code="NotFound"'; do
    subject=$name await '[1-9][0-9.e+]*' series 1 "$name"
  done
  # A plain listener needs no certificate, as in etcd.
  expect value curl -sS "$plain/kv/key"
  expect '.*no certificate.*' curl -sS --cacert ca.crt "$secure/v3/kv/range" -d '{"key":"YQ=="}'
}

limits() {
  local revision
  expect '.*request is too large' ctl 1 put large "$(printf '%100000d' 0)"
  expect 'SUCCESS.*' ctl 1 txn < <(echo && seq -f 'put many/%g v' 300 && printf '\n\n')
  revision=$(ctl 1 put key newer -w json | jq .header.revision)
  await '.*has been compacted' ctl 1 get key --rev $((revision - 1))
}

# m3 misses the entries that add m4, which then leads.
growth() {
  local id
  start 4 existing '1 4'
  await_log 4 "run 'etcdctl member add m4"
  kill_members 4 3
  ctl 1 member add m4 --learner --peer-urls "$(peer_url 4)" >/dev/null
  id=$(ctl 1 member list | awk -F', ' -v url="$(peer_url 4)" '$4 == url { print $1 }')
  start 4 existing '1 4'
  await "$id, started, m4, $(peer_url 4), $(client_url 4), true" member 4
  await '.*\[-\]non_learner failed.* 503' probe 4 /readyz
  await '[1-9][0-9]*' unsent
  await 'Member .* promoted.*' ctl 1 member promote "$id"
  await 'Leadership transferred.*' etcdctl move-leader "$id" --endpoints \
    "$(client_url 1),$(client_url 2)"
  start 3 new '1 2 3' --quota-backend-bytes 5000000
  await_ready 3
  expect "[^,]*, $id, .*, true, false, .*" ctl 4 endpoint status
  await_log 3 'anchorctl settings quota_bytes=5000000'
  await 'Member .* removed.*' ctl 4 member remove "$id"
  await_log 4 "was removed.*empty the whole directory $PWD/m4"
  expect_exit 4 0
}
unsent() { echo $(($(series 1 "$failures") + $(series 2 "$failures"))); }
member() { ctl 1 member list | grep "m$1,"; }

# m3 misses the replacement of m1 by m4, and then is needed for a majority.
missed_replacement() {
  local old
  old=$(id_of 1)
  kill_members 3
  ctl 1 member add m4 --peer-urls "$(peer_url 4)" >/dev/null
  start 4 existing '1 4'
  await_ready 4
  await 'Member .* removed.*' ctl 2 member remove "$old"
  await OK ctl 4 put key replaced
  kill_members 1 2
  start 3 existing '1 2 3'
  await_log 3 'restart the receiver with it in --initial-cluster'
  kill_members 3
  start 3 existing '2 3 4'
  await 'key.replaced' ctl 3 get key
}

call_peer_port_as() {
  curl -s --cacert ca.crt --cert "$1.crt" --key "$1.key" "$(peer_url 1)/members" >/dev/null || true
}

strangers() {
  call_peer_port_as client
  await_log 1 "'client' has the wrong key usage"
  # This is what an etcd asks first.
  call_peer_port_as peer2
  await_log 1 'cannot mix etcd and anchor'
  rm -r m4
  expect_refusal 'wrong key usage' \
    4 existing '1 4' --peer-cert-file client.crt --peer-key-file client.key
  expect_refusal 'names only this server' 4 existing 4
}

# A server with an empty directory must refuse to start if --initial-cluster is invalid.
wrong_lists() {
  local state
  for state in new existing; do
    expect_refusal "'m1' is not NAME=URL" 4 "$state" '' --initial-cluster m1
    expect_refusal 'the value is empty' 4 "$state" ''
    expect_refusal 'lacks this member' 4 "$state" '1 2'
  done
  expect_refusal 'make them the same' 4 new '' --initial-cluster "m4=$(peer_url 3)"
}

loss_of_quorum() {
  kill_members 4
  await '\{"health":"false","reason":"RAFT NO LEADER"\} 503' probe 3 /health
  expect '.*"true".* 200' probe 3 '/health?exclude=NOSPACE&serializable=true'
  expect '.*\[-\]linearizable_read failed.* 503' probe 3 /readyz
  expect 'ok. 200' probe 3 '/readyz?exclude=linearizable_read'
  expect 'ok. 200' probe 3 /livez
  expect '.*Snapshot saved.*' ctl 3 snapshot save alone.db
}

# etcdctl 3.4 must not present a certificate together with a password.
as() {
  env -u ETCDCTL_CACERT -u ETCDCTL_CERT -u ETCDCTL_KEY \
    etcdctl --endpoints "$network.1:$etcd_port" --user "$@" 2>&1
}
stored() { as root:secret get '' --prefix -w json | jq -c '.header.revision, .kvs[]'; }

discard_m1() { cluster kill 1; rm -r m1; }

fill_etcd() {
  program=(etcd --unsafe-no-fsync)
  start 1 new 1
  await '.*"true".* 200' probe 1 /health
  {
    ctl 1 user add root:secret && ctl 1 user grant-role root root && ctl 1 role add app
    ctl 1 role grant-permission app readwrite app/ --prefix
    ctl 1 user add anna:first && ctl 1 user grant-role anna app && ctl 1 auth enable
    lease=$(as anna:first lease grant 600 | cut -d' ' -f2)
    as anna:first put app/leader anna --lease "$lease"
    as root:secret put other 1 && as root:secret put other 2 && as root:secret put gone 1
    as root:secret del gone && as root:secret snapshot save etcd.db
  } >>etcdctl.log
  stored >before
  expect '0|143' cluster stop 1
}

expect_same_store() {
  await "$(head -n 1 before).*" stored
  diff before <(stored) >&2 || fail "the keys differ"
  expect '.*user name is empty' as '' get other
  expect '.*permission denied' as "anna:$1" get other
  expect "lease $lease keepalived with TTL\(600\)" as "anna:$1" lease keep-alive --once "$lease"
}

way_in() {
  program=(anchor)
  start 1 new 1
  expect_same_store first
  await_log 1 "Compact needs the 'operate' permission, which these users lack: anna"
  discard_m1
  expect ".*needs the 'operate' permission, which these users lack: anna.*" import etcd.db
  start 1 new 1
  expect_same_store first
  as root:secret member add m2 --peer-urls "$(peer_url 2)" >/dev/null
  start 2 new '1 2'
  await_ready 2
  await 'Member .* removed.*' as root:secret member remove \
    "$(as root:secret member list | awk -F', ' '$3 == "m2" { print $1 }')"
  kill_members 2
}
import() { anchorctl import "$@" --into m1 --id m1 --advertise "$network.1:$peer_port" 2>&1; }

restore() {
  etcdctl snapshot restore "$1" --data-dir m1 --name m1 "$(listing 1)" \
    --initial-advertise-peer-urls "$(peer_url 1)" &>>etcdctl.log
}

way_back() {
  local -x ANCHOR_ENDPOINTS=http://$network.1:$etcd_port ANCHOR_USER=root ANCHOR_PASSWORD=secret
  unset ANCHOR_TLS_CA
  token=$(anchorctl -q user add robot --role app)
  anchorctl -q settings session_count=77 >/dev/null
  echo second | as root:secret user passwd anna --interactive=false >/dev/null
  for key in new gone; do expect OK as anna:second put "app/$key" 1; done
  expect 1 as anna:second del app/gone
  expect '.*Snapshot saved.*' as root:secret snapshot save anchor.db
  expect '.*tokens of these users: robot\..*' \
    cat <(anchorctl export --format etcd -o exported.db 2>&1)
  stored >before
  discard_m1
  expect "[0-9a-f]+, $(head -n 1 before), .*" etcdctl snapshot status exported.db
  restore anchor.db
  program=(etcd --unsafe-no-fsync)
  start 1 new 1
  expect_same_store second
  expect OK as anna:second put app/on-etcd 1
  as root:secret user delete robot >/dev/null
  as root:secret snapshot save again.db >/dev/null
  discard_m1
  expect '.*only etcd.s users count.*' import again.db --dry-run
}

expect_own_backup() {
  local -x ANCHOR_ENDPOINTS=http://$network.1:$etcd_port
  start 1 new 1
  await_ready 1
  ANCHOR_TOKEN=$token expect 1 anchorctl -q get app/new
  ANCHOR_USER=root ANCHOR_PASSWORD=secret expect '.*session_count +77.*' anchorctl settings
  expect "lease $lease revoked" as anna:second lease revoke "$lease"
  discard_m1
}

# Either program restores anchor's own file with all that it has, unless an etcd has run on it.
only_backup() {
  program=(anchor)
  restore anchor.db
  expect_own_backup
  restore again.db
  start 1 new 1
  await_log 1 'only etcd.s users count'
  discard_m1
  gzip anchor.db
  anchorctl snapshot restore anchor.db.gz --dir m1 --id m1 --advertise "$network.1:$peer_port" \
    &>>etcdctl.log
  expect_own_backup
}

# Without TLS no certificate stands in the way.
no_self_addition() {
  new_members http 1
  start_member 2 "$(listing 2)"
  start_member 3 "$(listing 2 3)"
  await_log 3 'may not add itself'
}

require etcd etcdctl jq openssl
(($# > 1)) || run_in_processes 'fill_etcd way_in way_back only_backup' no_self_addition \
  "founding probes_and_metrics limits growth strangers wrong_lists missed_replacement \
    loss_of_quorum"
create_certificates
new_members https 1
run_parts "${@:2}"
