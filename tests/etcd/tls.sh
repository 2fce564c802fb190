#!/usr/bin/env bash
# Runs anchor with etcd's flags for TLS.
#
#   tests/etcd/tls.sh BUILD_DIRECTORY [PART...]
set -euo pipefail

# shellcheck source=members.sh
source "$(dirname "$0")/members.sh"
readonly metrics_port=23003 suite=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
readonly secure=(--listen-client-urls "https://$network.1:$etcd_port,http://$network.1:$http_port"
  --cert-file peer1.crt --key-file peer1.key --trusted-ca-file ca.crt)

create_certificates() {
  local n
  anchorctl -q cert ca >/dev/null
  for n in 1 2 3; do
    certify "peer$n" ca serverAuth,clientAuth "IP:$network.$n"
    certify "bare$n" ca '' "IP:$network.$n"
  done
  for n in 1 2; do certify "listener$n" ca serverAuth "IP:$network.$n"; done
  for n in anna bert carl; do certify "$n" ca clientAuth "DNS:$n.test"; done
  certify nameless ca clientAuth
  printf '[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\n' >ca.cnf
}

# revoke FORMAT [NAME...]: writes the file "crl".
revoke() {
  local name ca=(openssl ca -config ca.cnf -cert ca.crt -keyfile ca.key)
  : >index
  for name in "${@:2}"; do "${ca[@]}" -revoke "$name.crt" 2>>openssl.log; done
  "${ca[@]}" -gencrl -crldays 1 2>>openssl.log | openssl crl -outform "$1" -out crl.new
  mv crl.new crl
}

# start N SCHEME CERTIFICATE [FLAG...]: (re)starts a member. Both arguments are for its peer port.
start() {
  cluster kill "$1"
  start_member "$1" --{listen,initial-advertise}-peer-urls="$(peer_url "$1" "$2")" \
    --peer-cert-file "$3.crt" --peer-key-file "$3.key" --peer-trusted-ca-file ca.crt "${@:4}"
}

state_of_process() { kill -0 "$1" 2>/dev/null && echo running || echo gone; }
own_ctl() { anchorctl --endpoints "$network.1:$http_port" "$@" 2>&1; }
status_of() { curl -s --max-time 60 --cacert ca.crt -o /dev/null -w '%{http_code}' "$@"; }
# status_as NAME URL
status_as() { status_of --cert "$1.crt" --key "$1.key" "$2"; }
await_ready() { for n; do await 200 status_of "http://$network.$n:$http_port/readyz"; done; }
reload() {
  kill -HUP "$(cluster pid "$1")"
  await_log "$1" 'loaded new certificates'
}

# handshake PORT [OPTION...]: prints whether the session is new, its version and its cipher suite.
handshake() {
  openssl s_client -connect "$network.1:$1" -cert peer2.crt -key peer2.key "${@:2}" \
    </dev/null 2>&1 | grep -E '^(New|Reused),'
}

versions_and_suites() {
  local port
  new_members https 1
  start 1 https peer1 "${secure[@]}" --tls-max-version TLS1.2 \
    --cipher-suites "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA,$suite,TLS_RSA_WITH_RC4_128_SHA"
  await_ready 1
  for port in "$etcd_port" "$peer_port"; do
    expect 'New, TLSv1.2, .* ECDHE-ECDSA-AES256-GCM-SHA384' handshake "$port"
    expect '.* ECDHE-ECDSA-AES128-SHA' handshake "$port" -cipher ECDHE-ECDSA-AES128-SHA
    expect '.*NONE.' handshake "$port" -cipher ECDHE-ECDSA-AES128-GCM-SHA256
    expect '.*NONE.' handshake "$port" -tls1_3
  done
  await_log 1 'use CBC: TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA'
  await_log 1 'never used: TLS_RSA_WITH_RC4_128_SHA'
  new_members https 2
  start 1 https peer1 "${secure[@]}" --tls-min-version TLS1.3
  start 2 https peer2 --tls-max-version TLS1.2
  for n in 1 2; do await_log "$n" 'no answer from.*protocol version'; done
  expect '.*NONE.' handshake "$etcd_port" -tls1_2
  expect 'New, TLSv1.3.*' handshake "$etcd_port"
}

# request_as_anna OPTION...: prints whether the session is new, and the status of the answer.
request_as_anna() {
  printf 'GET /members HTTP/1.0\r\n\r\n' |
    openssl s_client -connect "$network.1:$http_port" -ign_eof "$@" 2>&1 |
    grep -aoE '^(New|Reused)|HTTP/1.1 [0-9]+' | paste -sd ' '
}

# This part uses anchor's own command line.
names_and_revocation_of_clients() {
  local version watch url=https://$network.1:$http_port
  new_members https 1
  revoke PEM
  start_with 1 --id m1 --dir m1 --listen "$network.1" --port "$peer_port" \
    --http-port "$http_port" --tls-cert peer1.crt --tls-key peer1.key --tls-ca ca.crt \
    --tls-client-auth require --tls-client-crl crl --tls-client-allowed-host anna.test,bert.test
  await 200 status_as bert "$url/readyz"
  expect 000 status_as carl "$url/members"
  await_log 1 "'carl' has none of the allowed names"
  curl -sN --cacert ca.crt --cert anna.crt --key anna.key -D watching "$url/watch?key=a" \
    >/dev/null &
  watch=$!
  await '.* 200 .*' cat watching
  for version in -tls1_2 -tls1_3; do
    expect 'New HTTP/1.1 200' request_as_anna "$version" -cert anna.crt -key anna.key \
      -sess_out "session$version"
    expect 'Reused HTTP/1.1 200' request_as_anna "$version" -sess_in "session$version"
  done
  revoke DER anna
  reload 1
  await 000 status_as anna "$url/members"
  for version in -tls1_2 -tls1_3; do
    expect 'New HTTP/1.1 401' request_as_anna "$version" -sess_in "session$version"
  done
  await gone state_of_process "$watch"
  truncate -s -1 crl
  kill -HUP "$(cluster pid 1)"
  await_log 1 'crl is not a complete revocation list'
  expect 000 status_as anna "$url/members"
  expect 200 status_as bert "$url/members"
}

names_and_revocation_of_peers() {
  new_members https 2
  revoke DER
  start 1 https peer1 --peer-crl-file crl --peer-cert-allowed-cn peer1,peer2
  start 2 https peer2
  await_ready 1 2
  expect 000 status_as peer3 "$(peer_url 1 https)"
  await_log 1 "'peer3' has none of the allowed names"
  revoke PEM anna peer2
  reload 1
  await_log 1 "no connection to m2.*'peer2' is revoked"
  await_log 2 'no connection to m1'
  start 1 https peer1 --peer-cert-allowed-hostname "$network.1"
  await_log 1 "no connection to m2.*'peer2' has none of the allowed names"
}

# unusual NAME USAGES [KEY]: like certify, but the key usage lacks digitalSignature.
unusual() {
  openssl req -x509 -newkey "${3:-ed25519}" -nodes -subj "/CN=$1" -days 365 -keyout "$1.key" \
    -out "$1.crt" -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \
    -addext keyUsage=keyEncipherment,dataEncipherment -addext "extendedKeyUsage=$2" \
    -addext "subjectAltName=IP:$network.1" 2>>openssl.log
}

certificates_that_only_etcd_takes() {
  local port refusal
  local own=(1 --id m1 --dir own --listen "$network.1" --port "$peer_port" --http-port "$http_port"
    --tls-ca ca.crt --tls-client-auth require)
  unusual member serverAuth,clientAuth rsa:2048
  unusual stolen serverAuth,clientAuth
  unusual mailer emailProtection
  unusual weak serverAuth,clientAuth rsa:1024
  revoke PEM stolen
  sed '1i # for clients' crl >clients.crl
  sed '1i # for peers' crl >peers.crl
  new_members https 1
  start 1 https member "${secure[@]}" --client-crl-file clients.crl --peer-crl-file peers.crl
  await 200 status_as member "https://$network.1:$etcd_port/members"
  await_log 1 'clients.crl, line 1: this is not a revocation list'
  await_log 1 'peers.crl, line 1: this is not a revocation list'
  await '.*peers.crl, line 1.*' own_ctl cluster health
  for refusal in "stolen' is revoked" "mailer' has the wrong key usage" "weak' has a key that"; do
    for port in "$etcd_port" "$peer_port"; do
      handshake "$port" -tls1_2 -cipher DEFAULT@SECLEVEL=0 -cert "${refusal%\'*}.crt" \
        -key "${refusal%\'*}.key" >/dev/null || true
    done
    await 2 grep -c "$refusal" m1.log
  done

  cluster kill 1
  start_with "${own[@]}" --tls-cert member.crt --tls-key member.key
  expect_exit 1 2 "'member' lacks digitalSignature"
  start_with "${own[@]}" --tls-cert peer1.crt --tls-key peer1.key
  await 200 status_as anna "https://$network.1:$http_port/members"
  expect 000 status_as member "https://$network.1:$http_port/members"
  await_log 1 "'member' lacks digitalSignature"
}

automatic_certificates() {
  local url=https://$network.1:$etcd_port
  new_members https 2
  start_member 1 --peer-auto-tls --auto-tls --self-signed-cert-validity 3 \
    --listen-client-urls "$url,http://$network.1:$http_port" --client-cert-auth
  start_member 2 --peer-auto-tls
  await_ready 1 2
  openssl s_client -connect "$network.1:$etcd_port" </dev/null >automatic.crt 2>/dev/null
  expect 'Certificate will not expire' openssl x509 -in automatic.crt -checkend $((1000 * 86400))
  expect 200 status_of --cacert automatic.crt "$url/members"
  expect '' grep -rl 'PRIVATE KEY' m1 m2
  await_log 1 'servers do not verify each other'
  await_log 1 'no effect with --auto-tls: --client-cert-auth'
  expect_open_peer_port
}
expect_open_peer_port() {
  local token
  token=$(own_ctl -q user add root --role root)
  ANCHOR_TOKEN=$token expect '.*m1, m2.*' own_ctl auth enable
}

other_peer_ports() {
  local n members
  new_members https 2
  for n in 1 2; do
    start "$n" https "listener$n" --peer-client-{cert-file=nameless.crt,key-file=nameless.key}
  done
  await_ready 1 2
  start 2 https listener2 --peer-client-{cert-file=anna.crt,key-file=anna.key}
  await_log 1 'the certificate of m2 is for another host'
  start 1 https listener1 --peer-client-{cert-file=bert.crt,key-file=bert.key} \
    --peer-skip-client-san-verification
  await_log 2 'the certificate of m1 is for another host'
  await_log 2 'anna.crt is not valid for the advertised host'
  start 2 https listener2 --peer-client-{cert-file=anna.crt,key-file=anna.key} \
    --peer-skip-client-san-verification
  await_ready 1 2

  # m1 has no file of CAs, and m2 is reached at its second, plain URL.
  new_members https 1
  members=$(listing 1),m2=$(peer_url 2 http)
  cluster env 1 SSL_CERT_FILE=ca.crt
  start 1 https peer1 "$members" --peer-trusted-ca-file=
  start 2 http peer2 "$members" --listen-peer-urls "https://$network.2:9002,$(peer_url 2 http)"
  await_ready 1 2
  await_log 1 'the peer port asks for no certificate'
  await_log 2 'the peer port also has an http URL'
  expect_open_peer_port
}

# update_url N ASKED_MEMBER SCHEME
update_url() {
  await 'Member .* updated.*' \
    ctl "$2" member update "$(id_of "$1" "$2")" --peer-urls "$(peer_url "$1" "$3")"
}
all_serve() { for n in 1 2 3; do await OK ctl "$n" put key value; done; }

# --initial-cluster keeps its first URLs.
rolling_change() {
  local n
  new_members http 3
  for n in 1 2 3; do start "$n" http "peer$n"; done
  all_serve
  for n in 1 2; do
    update_url "$n" "$n" https
    # After SIGKILL, the member might not know that the update is committed.
    expect 0 cluster stop "$n"
    start "$n" https "peer$n"
    all_serve
  done
  await_log 1 'connects without TLS to m3'
  start 3 https peer3
  all_serve
  update_url 3 3 https
  start 3 http peer3
  await_log 1 'no connection to m3.*although the peer URL is https'
  update_url 3 1 http
  all_serve
  for n in 2 1; do
    update_url "$n" "$n" http
    expect 0 cluster stop "$n"
    start "$n" http "peer$n"
    all_serve
  done
}

etcds_rules() {
  local metrics=https://$network.1:$metrics_port
  local first=(1 https bare1 "${secure[@]}" --listen-metrics-urls "$metrics")
  new_members https 2
  start "${first[@]}"
  await_log 1 started
  expect 401 status_of "$metrics/metrics"
  expect 200 status_of "$metrics/livez"
  start 2 https peer2
  await_ready 1 2
  await_log 2 'without extended key usages from m1'
  await 401 status_of "$metrics/livez"
  expect 200 status_as anna "$metrics/metrics"
  await 'Member .* added.*' ctl 1 member add m3 --peer-urls "$(peer_url 3 https)"
  start 3 https peer3 --initial-cluster-state existing "$(listing 1 3)"
  all_serve

  own_ctl settings etcd_rules=0 >/dev/null
  await 200 status_of "$metrics/metrics"
  await_log 1 "run 'anchorctl settings etcd_rules=1'"
  all_serve
  start "${first[@]}"
  await_log 2 "'bare1' has the wrong key usage"
}

file_and_host_whitelist() {
  local plain=http://$network.1:$http_port/version url=https://$network.1:$etcd_port/version
  new_members http 1
  revoke DER bert
  cat >etcd.yml <<END
data-dir: m1
listen-peer-urls: $(peer_url 1 http)
listen-client-urls: https://$network.1:$etcd_port,http://$network.1:$http_port
host-whitelist: db.test,::1
cipher-suites: [$suite]
tls-max-version: TLS1.2
client-transport-security:
  {cert-file: peer1.crt, key-file: peer1.key, trusted-ca-file: ca.crt, crl-file: crl,
   allowed-cn: [anna, bert, peer2], client-cert-file: anna.crt, client-key-file: anna.key}
END
  start_with 1 etcd --config-file etcd.yml
  await 200 status_as anna "$url"
  for n in bert carl; do expect 000 status_as "$n" "$url"; done
  expect 'New, TLSv1.2, .*-AES256-GCM-SHA384' handshake "$etcd_port"
  expect 421 status_of "$plain"
  for n in DB.test:1 '[::1]'; do expect 200 status_of -H "Host: $n" "$plain"; done
  await OK ctl 1 put key value
}

require etcdctl openssl
(($# > 1)) || run_in_processes rolling_change etcds_rules other_peer_ports versions_and_suites \
  names_and_revocation_of_{clients,peers} automatic_certificates file_and_host_whitelist \
  certificates_that_only_etcd_takes
create_certificates
run_parts "${@:2}"
