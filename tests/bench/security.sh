#!/usr/bin/env bash
# Measures what TLS and tokens cost: tests/bench/security.sh [ROUNDS]
#
# Three clusters run side by side: a plain one, one with TLS on both ports, and one with access
# control. They take turns at short bursts of puts, so that a machine whose speed varies affects all
# of them alike. The user with the token has only the right `write`.
set -euo pipefail
source "$(dirname "$0")/anchor_cluster.sh"
rounds=${1:-75}
[[ $rounds =~ ^[1-9][0-9]*$ ]] || fail "the argument is the number of rounds"
data=$data/security
kinds=(plain tls token)
declare -A digit=([plain]=1 [tls]=2 [token]=3) first_server
token=

# client KIND ARGUMENTS...: runs anchorctl against the first server of that cluster.
client() {
  local options=(--endpoints "127.0.0.1:192${digit[$1]}1")
  [[ $1 != tls ]] || options+=(--tls-ca "$data/ca.crt")
  [[ $1 != token || -z $token ]] || options+=(--token "$token")
  "$anchorctl" "${options[@]}" "${@:2}"
}

start_cluster() {
  local kind=$1 d=${digit[$1]} i tls=()
  for i in 3 2 1; do
    [[ $kind != tls ]] || tls=(--tls-cert "$data/n$i.crt" --tls-key "$data/n$i.key"
      --tls-ca "$data/ca.crt" --tls-client-auth request)
    "$anchor" --id "n$i" --port "191$d$i" --http-port "192$d$i" --dir "$data/$kind$i" "${tls[@]}" \
      --peers "127.0.0.1:191${d}1,127.0.0.1:191${d}2,127.0.0.1:191${d}3" --bootstrap-expect 3 \
      >"$data/$kind$i.log" 2>&1 &
    pids+=($!)
  done
  first_server[$kind]=$!
  wait_for "$kind" client "$kind" cluster transfer n1
}

enable_tokens() {
  local writer
  client token -q role set writer --write ''
  writer=$(client token -q user add writer --role writer)
  token=$(client token -q user add root --role root)
  client token auth enable --insecure-peers
  token=$writer
}

# compare_puts CLIENTS CONNECTIONS: prints the ratios of the totals, with their standard errors.
compare_puts() {
  local round turn kind
  for ((round = 0; round < rounds; ++round)); do
    for turn in 0 1 2; do
      kind=${kinds[(round + turn) % 3]}
      printf '%s %s ' "$round" "$kind"
      client "$kind" bench put -q -o json --clients "$1" --connections "$2" --keys 10000 \
        --value-bytes 256 --warmup 200ms --duration 400ms | field ops_per_second
    done
  done | awk -v rounds="$rounds" -v load="$1 clients over $2 connections" '
    function ratio(kind, r, i, squares) {
      r = total[kind] / total["plain"]
      for (i = 0; i < rounds; ++i) squares += (puts[i, kind] - r * puts[i, "plain"]) ^ 2
      return sprintf("%.3f +- %.3f", r, sqrt(squares) / total["plain"])
    }
    { puts[$1, $2] = $3; total[$2] += $3 }
    END { printf "%s: plain %.0f puts/s, TLS %s, token %s\n", load, total["plain"] / rounds,
                 ratio("tls"), ratio("token") }'
}

# connection_cost TITLE KIND CURL_OPTIONS...: prints the server's CPU time for a new connection with
# one request.
connection_cost() {
  local count=100 scheme=https before after times=/proc/${first_server[$2]}/schedstat
  [[ $2 == tls ]] || scheme=http
  read -r before _ <"$times"
  curl --silent --show-error --fail --fail-early --cacert "$data/ca.crt" -H 'Connection: close' \
    "${@:3}" "$scheme://127.0.0.1:192${digit[$2]}1/livez#[1-$count]" >/dev/null
  read -r after _ <"$times"
  echo "$1:$(((after - before) / count / 1000))"
}

require_anchor
rm -rf "$data" && mkdir -p "$data"
{
  "$anchorctl" cert ca --dir "$data"
  "$anchorctl" cert client user --dir "$data"
  for id in n1 n2 n3; do "$anchorctl" cert server "$id" --host 127.0.0.1 --dir "$data"; done
  for kind in "${kinds[@]}"; do start_cluster "$kind"; done
  enable_tokens
} >/dev/null

certificate=(--cert "$data/user.crt" --key "$data/user.key")
echo "the server's CPU time for a new connection with one request:"
for _ in {1..10}; do
  connection_cost plain plain
  connection_cost "full handshake" tls --no-sessionid
  connection_cost "resumed session" tls
  connection_cost "full handshake, client certificate" tls --no-sessionid "${certificate[@]}"
  connection_cost "resumed session, client certificate" tls "${certificate[@]}"
done | awk -F: '{ sum[$1] += $2 } END { for (k in sum) printf "%6d us  %s\n", sum[k] / 10, k }' |
  sort -n
compare_puts 256 16
compare_puts 64 64
