#!/usr/bin/env bash
# Tests the JSON gateway: sends the same requests to etcd and to a follower of anchor with curl, and
# runs the tests of the Python client etcd3gw.
#
#   tests/etcd/gateway.sh BUILD_DIRECTORY
set -euo pipefail

# shellcheck source=servers.sh
source "$(dirname "$0")/servers.sh"
readonly python=/usr/bin/python3
readonly python_tests=/usr/lib/python3/dist-packages/etcd3gw/tests/test_etcd3gw.py

# Sorts the fields of each line of JSON. Ids must be numbers in strings, but may differ. Since
# etcd 3.5, a failed precondition has the status 400. Newer gateways have an error's text only in
# "message", and anchor also in "error".
normalize() {
  jq --raw-input --raw-output '. as $line | try (fromjson | walk(
      if type != "object" then . else
        if .error == .message then del(.error) else . end |
        to_entries | sort_by(.key) | from_entries
      end
    ) | tojson) catch $line' |
    sed -E 's/"(cluster_id|member_id|raft_term)":"[1-9][0-9]*"/"\1":N/g
      s/"ID":"[0-9]{10,}"/"ID":N/g
      s/"TTL":"5[0-9]{2}"/"TTL":"600"/
      s/^412 /400 /'
}

# Replaces each <TEXT> by its base64 in quotes.
encode() {
  local json=$1
  while [[ $json =~ \<([^\>]*)\> ]]; do
    json=${json//"${BASH_REMATCH[0]}"/\"$(printf '%b' "${BASH_REMATCH[1]}" | base64)\"}
  done
  echo "$json"
}

# post PATH BODY [CURL_OPTION...]: prints the request, and the answer with its status and type.
post() {
  echo "\$ $*"
  curl -sS --max-time 60 -w '\n%{http_code} %{content_type}\n' --data-binary "$(encode "$2")" \
    "${@:3}" "http://$endpoint$1" | sed '/^$/d'
}

# Like post, for errors whose texts come from libraries.
post_for_code() { post "$@" | sed -E 's/"(error|message)":"([^"\\]|\\.)+"/"\1":"TEXT"/g'; }

keys() {
  post /v3/kv/range '{"key":<a>}'
  post /v3/kv/put '{"key":<a>,"value":<1>}'
  post /v3/kv/put '{"key":<a>,"value":<2>,"prev_kv":true}'
  post /v3/kv/put '{"key":<b>}'
  post /v3/kv/put '{"key":<c\xff\xfe>,"value":<\xfb\xff\0>}'
  post /v3/kv/put '{"key":<a>,"ignoreValue":true,"prevKv":true}'
  post /v3/kv/range '{"key":<\0>,"range_end":<\0>}'
  post /v3/kv/range '{"key":<a>,"rangeEnd":<z>,"limit":1,"keysOnly":true}'
  post /v3/kv/range '{"key":<a>,"range_end":<z>,"count_only":true}'
  post /v3/kv/range '{"key":<a>,"range_end":<z>,"sort_order":"DESCEND","sort_target":"MOD"}'
  post /v3/kv/range '{"key":<a>,"range_end":<z>,"sortOrder":2,"sortTarget":2,"limit":"2"}'
  post /v3/kv/range '{"key":<a>,"range_end":<z>,"min_mod_revision":"5","maxCreateRevision":4}'
  post /v3/kv/range '{"key":<a>,"revision":"2","serializable":true}'
  post /v3/kv/range '{"key":<a>,"unknown":{"nested":[1,null]},"limit":null,"range_end":""}'
  post /v3beta/kv/range '{"key":<a>}' -H 'Content-Type: application/json'
  post /v3/kv/range '{"key":<a>}' -H 'Content-Type:'
  post /v3/kv/range '{"key":<a>}' -H 'Content-Type: text/plain' -H 'Transfer-Encoding: chunked'
  post /v3/kv/range '{"key":<a>}' --http1.0
  post /v3/kv/deleterange '{"key":<missing>}'
  post /v3/kv/deleterange '{"key":<b>,"range_end":<z>,"prev_kv":true}'
}

transactions() {
  post /v3/kv/txn ''
  post /v3/kv/txn '{"compare":[{"key":<t>,"target":"CREATE","create_revision":0}],
    "success":[{"request_put":{"key":<t>,"value":<1>}},{"request_range":{"key":<t>}}]}'
  post /v3/kv/txn '{"compare":[{"key":<t>,"target":"CREATE","createRevision":"0"}],
    "success":[{"requestPut":{"key":<t>,"value":<2>}}],"failure":[{"requestRange":{"key":<t>}}]}'
  post /v3/kv/txn '{"compare":[{"key":<t>,"target":3,"result":"NOT_EQUAL","value":<2>}],
    "success":[{"request_txn":{"compare":[{"key":<a>,"range_end":<z>,"result":1,"version":0}],
      "success":[{"request_delete_range":{"key":<t>,"prev_kv":true}}]}}]}'
  post /v3/kv/compaction '{"revision":"3","physical":true}'
}

leases() {
  local path
  post /v3/lease/leases ''
  post /v3/lease/grant '{"TTL":600,"ID":"4711"}'
  post /v3/kv/put '{"key":<leased>,"lease":4711}'
  post /v3/kv/range '{"key":<leased>}'
  for path in /v3/lease /v3/kv/lease; do
    post "$path/timetolive" '{"ID":4711,"keys":true}'
    post "$path/leases" '{}'
  done
  post /v3/lease/keepalive '{"ID":"4711"}'
  post /v3/lease/keepalive '{"ID":404}'
  post /v3/lease/keepalive '{"ID":4711} {"ID":404}'
  post /v3/lease/grant '{"TTL":600,"ID":4711}'
  post /v3/lease/revoke '{"ID":4711}'
  post /v3/kv/lease/revoke '{"ID":4711}'
  post /v3/lease/timetolive '{"ID":4711}'
  post /v3/lease/grant '{"TTL":"600","ID":0}'
  # A double cannot hold this id.
  post /v3/lease/grant '{"TTL":600,"ID":9007199254740993}' >/dev/null
  post /v3/lease/revoke '{"ID":"9007199254740993"}'
}

errors() {
  post /v3/kv/put ''
  post /v3/kv/put '{"key":<a>,"lease":404}'
  post /v3/kv/put '{"key":<missing>,"ignore_lease":true}'
  post /v3/kv/range '{"key":<a>,"revision":2}'
  post /v3/kv/range '{"key":<a>,"revision":1000}'
  post /v3/kv/txn '{"success":[{"request_put":{"key":<a>}},{"request_put":{"key":<a>}}]}'
  post /v3/lease/grant '{"TTL":9000000001}'
  post /v3/auth/authenticate '{"name":"a","password":"b"}'
  post_for_code /v3/kv/put '{"key":'
  post_for_code /v3/kv/put '[]'
  post_for_code /v3/kv/put '{"key":"not base64!"}'
  post_for_code /v3/kv/range '{"key":<a>,"limit":"many"}'
}

# In base64, a value of 1.5 MiB makes a body of 2 MiB.
large_values() {
  local bytes
  for bytes in 1572000 1580000; do
    echo "{\"key\":\"bGFyZ2U=\",\"value\":\"$(head -c "$bytes" /dev/zero | base64 -w 0)\"}" >body
    post /v3/kv/put @body
  done
  post /v3/kv/range '{"key":<large>}' >answer
  sed -n 2p answer | jq -r '.kvs[0].value' | cksum
}

# watch NAME BODY: starts a watch whose answer is stored with the framing of its chunks.
watch() {
  echo "\$ /v3/watch $2"
  curl -sS --max-time 120 --raw --no-buffer -d "$(encode "$2")" "http://$endpoint/v3/watch" >"$1" &
  await_messages "$1" 1
}

await_messages() { await "$2" grep -c '}$' "$1"; }

# Prints the chunks of a stream, each of which must be a line of JSON.
chunks() {
  local size chunk
  while IFS=$'\r' read -r size && ((16#$size > 0)); do
    LC_ALL=C read -r -N $((16#$size)) chunk
    [[ $chunk == '{'*$'}\n' ]] || fail "a chunk is not one message: $chunk"
    echo "${chunk%$'\n'}"
    read -r || break
  done <"$1"
}

watches() {
  watch all '{"create_request":{"key":<w/>,"range_end":<w0>,"prev_kv":true}}'
  watch deletes '{"createRequest":{"key":<w/a>,"filters":["NOPUT"],"watchId":"7"}}'
  post /v3/kv/put '{"key":<w/a>,"value":<1>}'
  await_messages all 2
  post /v3/kv/txn '{"success":[{"request_delete_range":{"key":<w/a>}},
    {"request_put":{"key":<w/b>}}]}'
  await_messages all 3
  await_messages deletes 2
  chunks all
  chunks deletes
}

# etcd keeps such a stream open. Patroni needs it to end, and anchor does end it.
canceled_watches() {
  local endpoint=$network.1:$http_port
  expect '.*"created":true.*"canceled":true,"compact_revision":"3".*200 application/json' \
    post /v3/watch '{"create_request":{"key":<a>,"start_revision":1}}'
  expect '.*"watch_id":"-1","created":true,"canceled":true,"cancel_reason":.*200 .*' \
    post /v3/watch '{"create_request":{"key":<b>,"range_end":<a>}}'
}

# Prints the names and types of the fields.
shape() {
  echo "\$ $1"
  curl -fsS --max-time 60 -X POST "http://$endpoint$1" |
    jq -r '[paths(scalars) as $path | "\($path | map(strings)) \(getpath($path) | type)"] |
      unique[]'
}

maintenance() {
  shape /v3/cluster/member/list
  # etcd has these two fields from 3.6 on.
  shape /v3/maintenance/status | grep -vE 'dbSizeQuota|storageVersion'
  # The header is missing before etcd 3.5.
  post /v3/maintenance/alarm '{"action":"GET"}' | sed -E 's/"header":\{[^}]*\}//'
}

only_anchor() {
  local endpoint=$network.1:$etcd_port port
  expect '.*"kvs":\[\{"key":"YQ==".*200 application/json' post /v3alpha/kv/range '{"key":<a>}'
  expect '.*"code":12.*501 application/json' post /v3/maintenance/downgrade '{}'
  expect '.*"code":12.*501 application/json' post /v3/kv/unknown '{}'
  # Newer gateways of etcd take the first value of the enumeration instead, and answer GET with 501.
  expect '.*"code":3.*400 .*' post /v3/kv/range '{"key":<a>,"sort_order":"SIDEWAYS"}'
  expect '.*"code":3.*400 .*' post /v3/kv/txn '{"compare":[{"key":<a>,"result":"not_equal"}]}'
  expect '.*"code":12.*405 .*' post /v3/kv/range '' -X GET
  expect '.*"code":9.*400 application/json' post /v3/auth/authenticate '{}'
  for port in "$http_port" "$etcd_port"; do
    expect '\{"etcdserver":"3.5.33","etcdcluster":"3.5.0"\}' \
      curl -fsS "http://$network.1:$port/version"
  done
  expect true jq -r '.health | strings' <(curl -fsS "http://$endpoint/health")
  expect 'text/plain.*' \
    curl -fsS -o /dev/null -w '%{content_type}' "http://$network.1:$http_port/health"
}

# The tests name the address 127.0.0.1:2379, so a copy gets that of a server. Three of them sleep
# for seconds, and run beside the others.
run_etcd3gw() {
  local host=$network.2 name pids=() pid
  sed "s/127.0.0.1:2379/$host:$etcd_port/; s/Etcd3Client()/Etcd3Client('$host', $etcd_port)/" \
    "$python_tests" >gw.py
  expect 2 grep -c "$etcd_port" gw.py
  sed -nE 's/^ +def (test_\w+).*/gw.TestEtcd3Gateway.\1/p' gw.py >names
  for name in $(grep 'watch_[kp]' names) "$(grep -v 'watch_[kp]' names)"; do
    # shellcheck disable=SC2086
    timeout 120 "$python" -m unittest -v $name &>"etcd3gw${#pids[@]}.log" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid" || fail "etcd3gw: $(cat etcd3gw*.log)"; done
  expect 22 awk '/(^|\.\.\. )ok$/ { n++ } END { print n }' etcd3gw*.log
  echo "etcd3gw: 22 tests passed"
}

require etcd etcdctl jq
[[ -f $python_tests ]] || fail "python3-etcd3gw is not installed; ./dev check etcd installs it"
start_both
for group in keys transactions leases errors large_values watches maintenance; do
  side_by_side "$group"
done
canceled_watches
only_anchor
run_etcd3gw
