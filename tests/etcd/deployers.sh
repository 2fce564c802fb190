#!/usr/bin/env bash
# Starts anchor with a command line for each family of etcd's deployers, and checks its lifecycle.
#
#   tests/etcd/deployers.sh BUILD_DIRECTORY [PART]
set -euo pipefail

# shellcheck source=members.sh
source "$(dirname "$0")/members.sh"
readonly client_tls=(--cert-file own.crt --key-file own.key --trusted-ca-file ca.crt)
readonly peer_tls=(--peer-cert-file own.crt --peer-key-file own.key --peer-trusted-ca-file ca.crt)
readonly as_client=(--cacert ca.crt --cert own.crt --key own.key)

certify_member() {
  certify "$1" "$2" serverAuth,clientAuth "DNS:localhost,IP:$network.1,IP:$network.2"
}
# start N [FLAG...]: the member gets no other flags than these and its directory.
start() { start_with "$1" etcd --data-dir "m$1" "${@:2}"; }
await_health() { await '.*"true".*' curl -sS --max-time 60 "${@:2}" "$1/health"; }

# k0s, Talos, OpenShift: hardened flags, and a log file.
distributions() {
  local url
  url=$(client_url 1 https)
  new_members https 1
  start_member 1 --{listen,advertise}-client-urls="$url" "${client_tls[@]}" "${peer_tls[@]}" \
    --client-cert-auth --peer-client-cert-auth --tls-min-version TLS1.3 \
    --feature-gates InitialCorruptCheck=true,FastLeaseKeepAlive=true --socket-reuse-address \
    --log-outputs stderr,logs/etcd.log --enable-log-rotation \
    --log-rotation-config-json '{"maxsize": 1, "maxbackups": 1}'
  await_health "$url" "${as_client[@]}"
  expect OK etcdctl --endpoints "$url" "${as_client[@]}" put key value
  await 1 grep -c '"started"' logs/etcd.log
  kill_members 1
  head -c 1048576 /dev/zero >>logs/etcd.log
  start_member 1 "${peer_tls[@]}" --log-outputs logs/etcd.log --enable-log-rotation \
    --log-rotation-config-json '{"maxsize": 1}'
  await 'etcd.1.log.etcd.log' ls logs
}

# Bitnami's chart, kubespray: variables, JWTs, and the long names of pods.
charts() {
  local token url name
  url=$(client_url 1) name=$(printf 'pod:%070d' 0)
  cluster env 1 ETCD_NAME="$name" ETCD_INITIAL_CLUSTER="$name=$(peer_url 1)" ETCD_BCRYPT_COST=4 \
    ETCD_{LISTEN,INITIAL_ADVERTISE}_PEER_URLS="$(peer_url 1)" ETCD_ON_K8S=yes \
    ETCD_{LISTEN,ADVERTISE}_CLIENT_URLS="$url" \
    ETCD_AUTH_TOKEN=jwt,priv-key=own.key,sign-method=ES256,ttl=2s
  start 1
  await_health "$url"
  expect '[0-9a-f]+, started, pod-0+-[0-9a-f]{16}, .*' ctl 1 member list
  { ctl 1 user add root:secret && ctl 1 user grant-role root root && ctl 1 auth enable; } >ctl.log
  token=$(curl -sS "$url/v3/auth/authenticate" -d '{"name":"root","password":"secret"}' |
    jq -er .token)
  # Its use does not renew the token.
  await '.*invalid auth token.*' \
    curl -sS "$url/v3/kv/range" -H "Authorization: $token" -d '{"key":"YQ=="}'
}

# Gardener, RKE2: a file.
operators() {
  local url
  url=$(client_url 1)
  cat >etcd.yml <<END
data-dir: m1
listen-client-urls: $url
advertise-client-urls: $url
listen-peer-urls: $(peer_url 1)
election-timeout: 2000
heartbeat-interval: 200
enable-grpc-gateway: false
next-cluster-version-compatible: true
experimental-snapshot-catch-up-entries: 5000
auth-token-ttl: 300
socket-options: {reuse-address: true, reuse-port: true}
log-outputs: [stderr]
END
  start 1 --config-file etcd.yml
  await_health "$url"
  expect OK ctl 1 put key value
  expect '.*switched off.* 404' curl -sS -w ' %{http_code}' "$url/v3/kv/range" -d '{"key":"a2V5"}'
  expect '.* 404' curl -sS -w ' %{http_code}' "$url/v3beta/kv/range" -d '{"key":"a2V5"}'
  expect 7 grep -c '^process_' <(curl -sS "$url/metrics")
  expect 'etcd_mvcc_put_total 1' grep '^etcd_mvcc_put' <(curl -sS "$url/metrics")
}

# Kubernetes' tests, envtest: sockets, and any free port.
test_frameworks() {
  local port flags=(--listen-peer-urls "http://$network.1:0" --unsafe-no-fsync
    --listen-client-urls "unix://$PWD/etcd.sock,unix://localhost:1,http://$network.1:0"
    --advertise-client-urls unix://localhost:1 --listen-metrics-urls unix://metrics.sock)
  start 1 "${flags[@]}"
  await_health http://localhost --unix-socket metrics.sock
  expect OK etcdctl --endpoints unix://localhost:1 put key value
  await '.*, unix://localhost:1, false' etcdctl --endpoints unix://localhost:1 member list
  port=$(grep -oP 'listening on [0-9.]+:\K[0-9]+' m1.log)
  expect value curl -sS "http://$network.1:$port/kv/key"
  start 2 "${flags[@]}"
  expect_exit 2 1 'etcd.sock: address already in use'
  kill_members 1
  [[ -S etcd.sock ]] || fail "the killed server has left no socket"
  start 1 "${flags[@]}"
  await value curl -sS --unix-socket etcd.sock http://localhost/kv/key
  expect 0 cluster stop 1
  [[ ! -e etcd.sock ]] || fail "the stopped server has left its socket"
}

sockets_with_tls() {
  start 1 --listen-peer-urls "$(peer_url 1)" --listen-client-urls unixs://tls.sock \
    "${client_tls[@]}" --client-cert-auth
  await_health https://localhost --unix-socket tls.sock "${as_client[@]}"
  expect '.*no certificate.*' curl -sS --unix-socket tls.sock --cacert ca.crt https://localhost/kv/a
}

# etcd's own tests: the path of a peer's socket has the form of an address.
peer_sockets() {
  local n cluster=m1=unix://member.invalid:21001,m2=unix://member.invalid:21002
  for n in 1 2; do
    start_member "$n" --{listen,initial-advertise}-peer-urls="unix://member.invalid:2100$n" \
      --initial-cluster "$cluster"
  done
  await OK ctl 1 put key value
  # Until m1 has registered its URL, m2 knows it only from --initial-cluster.
  await '.*m1, unix://member.invalid:21001.*' ctl 2 member list
  kill_members 2
  start_member 2 --{listen,initial-advertise}-peer-urls=unix://member.invalid:21002
  await value ctl 2 get key --print-value-only
  [[ -S member.invalid:21002 ]] || fail "m2 has no socket"
}

# Nothing listens at the first URL of each member.
several_peer_urls() {
  local n cluster
  cluster=m1=$(peer_url 1),m1=$(peer_url 3),m2=$(peer_url 2),m2=$(peer_url 4)
  for n in 1 2; do
    start_member "$n" --listen-peer-urls "$(peer_url $((n + 2)))" --initial-cluster "$cluster" \
      --initial-advertise-peer-urls "$(peer_url "$n"),$(peer_url $((n + 2)))"
  done
  await OK ctl 1 put key value
  await ".*m1, $(peer_url 1),$(peer_url 3).*" ctl 2 member list
  kill_members 2
  start_member 2 --listen-peer-urls "$(peer_url 4)"
  await value ctl 2 get key --print-value-only
}

print_config() {
  anchor etcd --print-config --data-dir m1 --listen-peer-urls "$(peer_url 1)" \
    --listen-client-urls "$(client_url 1)" "$@" 2>&1
}

checks_before_start() {
  expect '.*cannot write the log to ca.crt/log.*' print_config --log-outputs ca.crt/log
  expect '.*ca.crt exists and is not a socket.*' print_config --listen-client-urls unix://ca.crt
  expect '.*cannot listen on the socket no/a.*' print_config --listen-client-urls unix://no/a
  expect '.*is also an address of --listen-peer-urls.*' \
    print_config --listen-metrics-urls "$(peer_url 1)"
  # An address for documentation, which no machine has. It is only bound, never dialled.
  expect '.*--listen-client-urls: cannot listen on 192.0.2.1:12379.*' \
    print_config --listen-client-urls http://192.0.2.1:12379
  start_member 1
  await_health "$(client_url 1)"
  expect 'id = "default".*' print_config
  mkdir m2 && echo damaged >m2/founding
  expect '.*m2/founding.*empty the directory.*' print_config --data-dir m2
}

# Both members' recorded URLs become https, but they have no certificates.
https_only_in_name() {
  local n
  new_members http 2
  for n in 1 2; do start_member "$n"; done
  for n in 1 2; do
    await ".*, m$n, $(peer_url "$n"), .*" ctl 1 member list
    await 'Member .* updated.*' \
      ctl 1 member update "$(id_of "$n")" --peer-urls "$(peer_url "$n" https)"
  done
  kill_members 2
  start_member 2
  await_health "$(client_url 2)"
  await_log 2 'connects without TLS to m1'
}

# Debian's unit, k0s: the readiness for systemd, and the end of a removed member.
service_managers() {
  new_members http 2
  python3 -uc 'import socket
listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind("notify")
while True: print(listener.recv(4096).decode())' >notified &
  await notify ls notify
  cluster env 1 NOTIFY_SOCKET="$PWD/notify"
  start_member 1
  await_log 1 'm2 is missing'
  await 'STATUS=waiting to create a cluster' cat notified
  start_member 2
  await 1 grep -c READY=1 notified
  expect '.*"true".*' curl -sS "$(client_url 1)/health"
  await 'Member .* removed.*' ctl 1 member remove "$(id_of 2)"
  await_log 2 "empty the whole directory $PWD/m2"
  expect_exit 2 0
}

# m2 trusts m1, which refuses m2's certificate only after the handshake of TLS 1.3.
force_with_refused_certificate() {
  local n flags=("${peer_tls[@]}")
  new_members https 2
  for n in 1 2; do start_member "$n" "${flags[@]}"; done
  await_health "$(client_url 2)"
  kill_members 2
  certify other
  certify_member stranger other
  cat ca.crt other.crt >both.crt
  flags+=(--peer-cert-file stranger.crt --peer-key-file stranger.key)
  flags+=(--peer-trusted-ca-file both.crt)
  start_member 2 "${flags[@]}" --force-new-cluster
  await_log 2 'TLS has failed.*anchorctl recover'
  expect_exit 2 11
  # A member with a plain port closes the connection without an answer.
  kill_members 1
  start_member 1 --{listen,initial-advertise}-peer-urls="$(peer_url 1 http)" \
    --initial-cluster "m1=$(peer_url 1 http)"
  await_log 1 'member of a cluster'
  start_member 2 "${flags[@]}" --force-new-cluster
  expect_exit 2 11
  kill_members 1
  start_member 2 "${flags[@]}" --force-new-cluster
  await_log 2 'only member of a new cluster'
}

require etcdctl jq openssl python3
(($# > 1)) || run_in_processes peer_sockets several_peer_urls https_only_in_name service_managers \
  force_with_refused_certificate charts distributions operators test_frameworks sockets_with_tls \
  checks_before_start
certify ca
certify_member own ca
new_members http 1
run_parts "$2"
