#!/usr/bin/env bash
# Runs nginx, HAProxy and Caddy with the files of server/deploy/proxies in front of a real cluster.
# Only addresses, paths and the system user are replaced. With --long, watches and lock waits stay
# quiet for longer than the ordinary timeouts, and writes time out, which adds over two minutes.
#
#   tests/proxies/run.sh BUILD_DIRECTORY [--long]
set -euo pipefail

root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=../cluster/harness/script_setup.sh
source "$root/tests/cluster/harness/script_setup.sh"
readonly site=https://anchor.example.com
declare -A address=([nginx]=$network.11 [haproxy]=$network.12 [caddy]=$network.13)

# --- The proxies ---------------------------------------------------------------------------------

# configure FILE [SED_OPTION...]
configure() {
  sed -E -e "s/db([123]):/$network.\\1:/g; s|/etc/anchor-proxy|$PWD|g" "${@:2}" \
    "$root/server/deploy/proxies/$1" >"$1"
}

start_nginx() {
  configure nginx.conf -e "s/listen 443/listen ${address[nginx]}:8443/"
  cat >main.conf <<EOF
daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
http {
  access_log off; include nginx.conf;
  $(printf '%s_temp_path temporary; ' client_body proxy fastcgi uwsgi scgi)
}
EOF
  nginx -p "$PWD" -e stderr -c main.conf &>>nginx.log &
}

start_haproxy() {
  configure haproxy.cfg -e "s/bind :443/bind ${address[haproxy]}:8443/; /^ *(user|group) /d"
  haproxy -db -n 200 -f haproxy.cfg &>>haproxy.log &
}

start_caddy() {
  configure Caddyfile -e "s|^$site|&, https://gateway, https://${address[caddy]}|"
  cat >Caddyfile.main <<EOF
{
  admin off
  auto_https off
  skip_install_trust
  ocsp_stapling off
  default_bind ${address[caddy]}
  https_port 8443
}
import Caddyfile
EOF
  HOME=$PWD XDG_CONFIG_HOME=$PWD XDG_DATA_HOME=$PWD \
    caddy run --adapter caddyfile --config Caddyfile.main &>>caddy.log &
}

start_proxy() { "start_$proxy"; }

# --- Requests through $proxy ---------------------------------------------------------------------

# Runs a function once for each proxy, with $proxy and the commands $client and $etcdctl set.
for_each_proxy() {
  echo "--- $1"
  for proxy in nginx haproxy caddy; do
    client=(curl -sS -N --path-as-is --max-time 300 --cacert "$scratch/ca.crt"
      --connect-to "::${address[$proxy]}:8443")
    etcdctl=(etcdctl --endpoints "https://${address[$proxy]}:8443" --cacert "$scratch/ca.crt"
      --dial-timeout 60s --command-timeout 60s)
    subject=$proxy "$1"
  done
}

# ask PATH [CURL_OPTION...]
ask() { "${client[@]}" --max-time 60 "$site$1" "${@:2}"; }
status_of() { ask "$@" -o /dev/null -w '%{http_code}'; }
repeated() { printf "%$1s" '' | sed "s/ /$2/g"; }
answering_servers() {
  "${client[@]}" "$site/status"{,,,,,} | jq -rs 'map(.node_id) | unique | join(" ")'
}

# --- A healthy cluster ---------------------------------------------------------------------------

uses_all_servers() { await 'node1 node2 node3' answering_servers; }

keeps_keys_unchanged() {
  local key
  for key in a%2Fb a//b a/../b ./a a/ a%252Fb a%20b+c%3F%23 %FF%0A; do
    expect OK ask "/kv/$proxy/$key" -X PUT -d "$key"
    [[ $(ask_server 1 "/kv/$proxy/$key" --path-as-is) == "$key" ]] || fail "changed the key $key"
  done
  # The manual names these limits of nginx.
  for key in a%00b ../../a; do
    expect "$([[ $proxy == nginx ]] && echo 400 || echo 200)" status_of "/kv/$key" -X PUT -d 1
  done
}

passes_largest_requests() {
  local version key
  key=$(repeated 4096 %FF)
  head -c $((1 << 20)) /dev/urandom >value
  printf "%-$((2 << 20))s" '{}' >transaction
  for version in --http1.1 --http2; do
    expect OK ask "/kv/$key" "$version" -X PUT --data-binary @value
    ask "/kv/$key" "$version" -H "Cookie: $(repeated 8000 c)" |
      cmp - value || fail "changed a value"
    expect 200 status_of /txn "$version" --json @transaction
    expect OK ask /kv/empty "$version" -X PUT -d ''
  done
}

passes_conditions_and_backups() {
  local tag
  expect OK ask /kv/text -X PUT -d "$(repeated 2000 a)"
  tag=$(ask /kv/text --compressed -o /dev/null -w '%header{etag}')
  expect OK ask /kv/text -X PUT -d b -H "If-Match: $tag"
  expect 412 status_of /kv/text -X PUT -d c -H "If-Match: $tag"
  ask /backup -o backup.snap
  anchorctl snapshot inspect backup.snap >/dev/null
}

accepts_writes_of_own_pages_only() {
  expect OK ask /kv/page -X PUT -d 1 -H "Origin: $site"
  expect 403 status_of /kv/page -X PUT -d 1 -H 'Origin: https://other.example.com'
  # A name without a dot needs no --cors-origin, if Host arrives with its port.
  expect OK "${client[@]}" https://gateway:8443/kv/page -X PUT -d 1 \
    -H 'Origin: https://gateway:8443'
}

queue_length() { anchorctl count "lock/$proxy/"; }

begins_watch_and_lock_wait() {
  local version
  "${client[@]}" "$site/watch?key=$proxy" &>"$proxy.watch" &
  await 'id: .*' cat "$proxy.watch"
  ask "/lock/$proxy?ttl=10m" -X POST | jq .token >"$proxy.token"
  # A client that disconnects gives up its place.
  for version in --http1.1 --http2; do
    "${client[@]}" "$version" -X POST "$site/lock/$proxy?ttl=10m&wait=1h" &
    await 2 queue_length
    kill $!
    await 1 queue_length
  done
  "${client[@]}" -X POST "$site/lock/$proxy?ttl=10m&wait=1h" &>"$proxy.lock" &
  await 2 queue_length
}

delivers_event_and_lock() {
  expect OK ask "/kv/$proxy" -X PUT -d news
  await '.*"value":"news".*' cat "$proxy.watch"
  expect 200 status_of "/lock/$proxy?token=$(<"$proxy.token")" -X DELETE
  await '."token":.*' cat "$proxy.lock"
}

# --- etcd's API ----------------------------------------------------------------------------------

# The manual names this limit of Caddy.
passes_grpc() { [[ $proxy != caddy ]]; }

# json_key KEY [MORE_FIELDS]
json_key() { printf '{"key":"%s"%s}' "$(printf %s "$1" | base64)" "${2:+,$2}"; }
json_put() { json_key "$1" "\"value\":\"$(printf %s "$2" | base64)\""; }
version_of() { ask_server 1 "/kv/?prefix=$1" | jq '.kvs[0].version'; }

# Prints etcdctl's errors too.
grpc_put() { "${etcdctl[@]}" put "$@" 2>&1; }

passes_largest_etcd_requests() {
  head -c 1500000 /dev/urandom >etcd_value
  json_key "json/$proxy" "\"value\":\"$(base64 -w0 etcd_value)\"" >request
  { cat request && head -c $(((3 << 20) - $(wc -c <request))) /dev/zero | tr '\0' ' '; } >padded
  expect 200 status_of /v3/kv/put --json @padded
  ask /v3/kv/range -d "$(json_key "json/$proxy")" | jq -r '.kvs[0].value' | base64 -d |
    cmp - etcd_value || fail "changed a value in JSON"
  if passes_grpc; then
    expect OK "${etcdctl[@]}" put "grpc/$proxy" <etcd_value
    "${etcdctl[@]}" get "grpc/$proxy" --print-value-only | head -c -1 |
      cmp - etcd_value || fail "changed a value in gRPC"
  else
    expect '.*Unimplemented desc = Caddy cannot.*' grpc_put refused 1
  fi
}

begins_etcd_watches() {
  local key=etcd/$proxy
  "${client[@]}" "$site/v3/watch" -d "{\"create_request\":$(json_key "$key")}" &>"$proxy.json" &
  await '.*"created":true.*' cat "$proxy.json"
  passes_grpc || return 0
  expect OK ask "/kv/$key" -X PUT -d first
  "${etcdctl[@]}" watch "$key" --rev 1 &>"$proxy.etcdctl" &
  await 1 grep -c first "$proxy.etcdctl"
}

delivers_etcd_events() {
  expect 200 status_of /v3/kv/put -d "$(json_put "etcd/$proxy" news)"
  await 1 grep -c "$(printf news | base64)" "$proxy.json"
  passes_grpc || return 0
  await 1 grep -c news "$proxy.etcdctl"
}

etcd_watches_begun() {
  local n
  for n in 1 2 3; do ask_server "$n" /metrics; done |
    awk '/^anchor_http_request_duration_seconds_count.*Watch/ { sum += $2 } END { print sum }'
}

# --- Failures ------------------------------------------------------------------------------------

readonly trace_id=0123456789abcdef0123456789abcde

# delay_syncs SECONDS
delay_syncs() {
  local n
  for n in 1 2 3; do cluster delay-syncs "$n" $(($1 * 1000)); done
}

# Sends one write to each server. Go's HTTP client would repeat such a write: it has no body, and an
# Idempotency-Key.
begins_slow_writes() {
  "${client[@]}" --http1.1 --parallel --parallel-immediate -X PUT -d '' -H 'Idempotency-Key: 1' \
    -H "traceparent: 00-$trace_id${address[$proxy]: -1}-0123456789abcdef-01" --no-progress-meter \
    "$site/kv/once/$proxy/[1-3]" -o /dev/null -w '%{http_code}\n' >"$proxy.writes" &
}

# Sends one write to each server as JSON, and one over gRPC. These clients offer HTTP/2, and repeat
# a write if the proxy answers REFUSED_STREAM.
begins_slow_etcd_writes() {
  local n
  for n in 1 2 3; do
    status_of /v3/kv/put -d "$(json_put "once/$proxy/json$n" 1)" >"$proxy.json$n" &
    if passes_grpc; then grpc_put "once/$proxy/grpc$n" 1 >"$proxy.grpc$n" & fi
  done
}

grpc_results() { cat "$proxy".grpc[123] | grep -cE "^($1)"; }
pending_writes() { ask_server "$1" /metrics | sed -n 's/^anchor_proposals_pending //p'; }

does_not_repeat_writes() {
  await 3 grep -c . "$proxy.writes"
  await '[0-9]{9}' cat "$proxy".json[123]
  expect 2 grep -c 502 <(grep -h . "$proxy.writes" "$proxy".json[123])
  if passes_grpc; then
    await 3 grpc_results 'OK|Error'
    expect 1 grpc_results 'Error.*Unavailable'
  fi
  ask_server 1 "/kv/?prefix=once/$proxy/" >written
  expect 1 jq '[.kvs[].version] | max' written
}

# etcd's API answers 503 to a write that times out, and may still apply it.
begins_write_that_times_out() {
  ask /v3/kv/put -d "$(json_put "late/$proxy" 1)" -w ' %{http_code}' >"$proxy.late" &
}
reports_timeout() { await '.*request timed out.* 503' cat "$proxy.late"; }
applies_late_write_once() { await 1 version_of "late/$proxy"; }

passes_traceparent() { await '.+' grep -h "$trace_id${address[$proxy]: -1}" node1.log node2.log; }

# These writes begin before a health check has noticed that the server is gone.
begins_large_writes() {
  ask "/kv/$proxy//large/[1-3]" -X PUT --data-binary @value -o /dev/null -w '%{http_code}\n' \
    --http1.1 -H 'Transfer-Encoding: chunked' >"$proxy.large" &
}

writes_without_stopped_server() {
  local n
  await 3 grep -c . "$proxy.large"
  for n in 1 2 3; do
    # Caddy 2.6 cannot send a body after a failed connection. It must not write an empty value.
    if [[ $proxy == caddy && $(sed -n "${n}p" "$proxy.large") == 502 ]]; then
      expect 0 anchorctl count "$proxy//large/$n"
    else
      expect 200 sed -n "${n}p" "$proxy.large"
      ask_server 1 "/kv/$proxy//large/$n" | cmp - value || fail "changed a value"
    fi
  done
  await '(200){6}' status_of "/kv/$proxy/after/[1-6]" -X PUT -d 1
}

serves_etcd_without_stopped_server() {
  local n
  expect '(200){3}' status_of '/v3/kv/put#[1-3]' -d "$(json_put "after/$proxy" 1)"
  passes_grpc || return 0
  for n in 1 2 3; do expect OK grpc_put "after/$proxy" "$n"; done
}

# The replacement of node3 runs, but is not in the cluster.
avoids_unready_server() {
  await '(200){9}' status_of "/kv/$proxy/unready/[1-9]" -X PUT -d 1
}

serves_reads_without_quorum() {
  await '.*no leader.*' ask /readyz
  expect news ask "/kv/$proxy?consistency=stale"
  expect 200 status_of /cluster
  expect 503 status_of /kv/a -X DELETE
  await 200 status_of /v3/kv/range -d "$(json_key "$proxy" '"serializable":true')"
  passes_grpc || return 0
  await news "${etcdctl[@]}" get "$proxy" --consistency s --print-value-only
}

# A new process has not left out any server yet, so it tries all of them.
start_second_proxy() {
  address[$proxy]+=0
  start_proxy
}

refuses_unknown_certificate() {
  await '50[23]' status_of /livez
  await '.+' grep -E 'certificate verify error|SSL handshake failure|unknown authority' "$proxy.log"
  # Only nginx has separate TLS settings for gRPC.
  [[ $proxy == nginx ]] || return 0
  expect '.*Unavailable desc = no answer from the server.*' grpc_put refused 1
}

# start_outsider DIRECTORY: starts a server at node3's address that never finds a cluster, with the
# certificates in this directory.
start_outsider() {
  cluster start-with 3 --id node3 --dir outsider --listen "$network.3" --port 9002 \
    --http-port 8001 --peers "$network.3:9003" --tls-cert "$1/node3.crt" \
    --tls-key "$1/node3.key" --tls-ca "$1/ca.crt"
  await 200 ask_server 3 /livez --cacert "$1/ca.crt" -o /dev/null -w '%{http_code}'
}

require nginx haproxy caddy jq etcdctl
start_tls_cluster --cors-origin "$site"
anchorctl -q cert server proxy \
  --host "anchor.example.com,gateway$(printf ,%s "${address[@]}" "${address[nginx]}0")" >/dev/null
for_each_proxy start_proxy
for_each_proxy uses_all_servers
for_each_proxy keeps_keys_unchanged
for_each_proxy passes_largest_requests
for_each_proxy passes_conditions_and_backups
for_each_proxy accepts_writes_of_own_pages_only
for_each_proxy passes_largest_etcd_requests
for_each_proxy begins_watch_and_lock_wait
for_each_proxy begins_etcd_watches
if [[ ${2:-} == --long ]]; then sleep 125; fi
for_each_proxy delivers_event_and_lock
for_each_proxy delivers_etcd_events
# etcdctl resumes a broken watch silently, but the servers would count another call.
expect 5 etcd_watches_begun

if [[ ${2:-} == --long ]]; then
  delay_syncs 8
  for_each_proxy begins_write_that_times_out
  for_each_proxy reports_timeout
  delay_syncs 0
  for_each_proxy applies_late_write_once
fi

# node3 dies after it has forwarded writes to the leader, and before it can answer them.
await '.*node1.*' anchorctl cluster transfer node1
for_each_proxy uses_all_servers
delay_syncs 3
for_each_proxy begins_slow_writes
for_each_proxy begins_slow_etcd_writes
await 8 pending_writes 3
cluster kill 3
delay_syncs 0
for_each_proxy does_not_repeat_writes
for_each_proxy passes_traceparent

cluster start 3
for_each_proxy uses_all_servers
cluster kill 3
for_each_proxy begins_large_writes
for_each_proxy writes_without_stopped_server
for_each_proxy serves_etcd_without_stopped_server

start_outsider .
for_each_proxy avoids_unready_server
cluster kill 3

cluster kill 2
await '.*no leader: .*' ask_server 1 /readyz
for_each_proxy serves_reads_without_quorum

cluster kill 1
mkdir other
anchorctl -q cert ca --dir other >/dev/null
anchorctl -q cert server node3 --dir other --host "$network.3,anchor.internal" >/dev/null
start_outsider other
for_each_proxy start_second_proxy
for_each_proxy refuses_unknown_certificate
