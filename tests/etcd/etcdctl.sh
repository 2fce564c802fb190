#!/usr/bin/env bash
# Runs the same etcdctl commands against etcd and against a follower of anchor. Output and exit
# codes must agree, except for ids, versions, sizes and times. Then checks that etcdctl, curl and
# anchorctl see the same data.
#
#   tests/etcd/etcdctl.sh BUILD_DIRECTORY [--long]
set -euo pipefail

# shellcheck source=servers.sh
source "$(dirname "$0")/servers.sh"
readonly formats=(simple json fields)
readonly lease=1267  # 4711

normalize() {
  sed -E '/^\{"level":"warn"/d
    s/127(\.[0-9]+){3}:[0-9]+/ADDRESS/g
    s/"(cluster_id|member_id|raft_term|ClusterID|MemberID|RaftTerm)"( ?: ?)[1-9][0-9]*/"\1"\2N/g
    s/("(ID|lease|Lease)" ?: ?)[0-9]{10,}/\1N/g
    s/\b0*[1-9a-f][0-9a-f]{7,15}\b/ID/g
    s/ +ID\b/ ID/g
    s/(remaining\(|"ttl":|"TTL" : )5[0-9]{2}/\1600/'
}

ctl() { etcdctl --endpoints "$endpoint" --command-timeout 60s --dial-timeout 60s "$@"; }

# Prints a command, its output and its exit code.
run() {
  local status=0
  echo "\$ etcdctl $*"
  ctl "$@" 2>&1 || status=$?
  echo "exit code $status"
}

run_in_formats() {
  local format
  for format in "${formats[@]}"; do run "$@" -w "$format"; done
}

# begin NAME ARGUMENT...: starts a command that runs until `finish NAME`.
declare -A running
begin() {
  echo "\$ etcdctl ${*:2}" >"$1"
  etcdctl --endpoints "$endpoint" --dial-timeout 60s "${@:2}" <&0 &>>"$1" &
  running[$1]=$!
}

# await_output NAME PATTERN
await_output() { await ".*$2.*" tail -n +2 "$1"; }

finish() {
  local status=0
  kill "${running[$1]}"
  wait "${running[$1]}" || status=$?
  cat "$1"
  echo "exit code $status"
}

# run_until PATTERN ARGUMENT...: ends the command when it has printed the pattern.
run_until() {
  begin stream "${@:2}"
  await_output stream "$1"
  finish stream
}

revision() { ctl get unused -w json | jq .header.revision; }

# etcdctl cannot choose a lease's id.
grant_known_lease() {
  curl -fsS --max-time 60 "http://$endpoint/v3/lease/grant" -d '{"ID":4711,"TTL":600}' >/dev/null
}

puts() {
  run put fruit/cherry 3
  run put fruit/apple 2
  run put fruit/banana 1
  run put fruit/apple 4 --prev-kv
  run put new '' --prev-kv
  run_in_formats put plain value --prev-kv
  printf 'two\nlines\0\377' | run put binary
  run put -- -key -value
  run put 'grüße' '日本'
  run put plain --ignore-value
  run put plain other --ignore-lease --prev-kv --hex
  run put missing --ignore-value
  run put missing value --ignore-lease
  run put plain value --ignore-lease --lease 1
  run put plain value --lease 404
  run put '' value
  head -c 1500000 /dev/zero | run put large
  head -c 1600000 /dev/zero | run put large
  ctl get large | md5sum
  run del large
}

gets() {
  local target order
  run_in_formats get fruit/apple
  run_in_formats get missing
  run_in_formats get fruit/ --prefix --limit 2
  run get fruit/apple -w table
  ctl get plain -w protobuf | tail -c 21 | od -c
  run get binary --hex
  run get fruit/apple fruit/cherry
  run get fruit/cherry fruit/apple
  run get fruit/banana --from-key --keys-only
  run get '' --prefix --hex
  run get '' --from-key --keys-only
  run get fruit/ --prefix --print-value-only
  run get fruit/ --prefix --consistency s
  run get fruit/ --prefix --rev 3 -w json
  run get fruit/ --prefix --rev 1
  run get fruit/ --prefix --rev 1000
  run get ''
  for target in CREATE KEY MODIFY VALUE VERSION; do
    run get fruit/ --prefix --sort-by "$target"
    for order in ASCEND DESCEND; do
      run get fruit/ --prefix --sort-by "$target" --order "$order" --limit 2
    done
  done
}

deletes() {
  local key format
  for key in a b c d e f g h; do ctl put "~$key" "$key"; done
  run del '~a'
  run del '~a'
  run del '~b' '~d' --prev-kv
  for format in json fields; do run del '~d' --prev-kv -w "$format"; done
  run del '~g' --from-key --prev-kv --hex
  run del '~' --prefix -w fields
  run del ''
}

# txn COMPARISONS SUCCESS FAILURE [OPTION...]: semicolons separate the lines of each part.
txn() {
  echo "# if $1 then $2 else $3"
  printf '%s\n' "${1:+$1;}" "${2:+$2;}" "${3:+$3;}" | tr ';' '\n' | run txn "${@:4}"
}

transactions() {
  local comparison format
  for comparison in 'value("fruit/apple") = "4"' 'value("fruit/apple") != "4"' \
    'value("missing") != "4"' 'version("fruit/apple") > "1"' 'create("fruit/apple") < "3"' \
    'create("missing") = "0"' 'mod("fruit/apple") = "5";mod("fruit/banana") = "5"'; do
    txn "$comparison" 'get fruit/apple' 'get fruit/banana'
  done
  for format in "${formats[@]}"; do
    txn 'create("t/1") = "0"' 'get t/1;put t/1 a;put t/2 b --prev-kv;get t/ --prefix' \
      'del t/ --prefix --prev-kv;del t/1' -w "$format"
  done
  txn 'version("t/1") = "1"' 'put t/1 "two words"' '' --interactive
  txn '' '' ''
  txn '' 'put t/1 a;put t/1 b' ''
  txn '' 'put t/1 a;del t/ --prefix' ''
  txn '' 'put t/3 a;put t/4 b --lease 404' ''
  txn '' "$(seq -s ';' -f 'get %g' 129)" '' | tail -n 3
  run get t/ --prefix
}

watches() {
  local start format
  start=$(($(revision) + 1))
  ctl put w/a 1
  ctl put w/b 2
  ctl put w/a 3
  ctl del w/ --prefix
  ctl put w/a last
  run_until last watch w/a --rev "$start"
  run_until last watch w/ --prefix --prev-kv --rev "$start"
  run_until last watch w/a w/b --rev "$start"
  run_until x74 watch w/a --rev $((start + 4)) --hex
  for format in json fields; do
    run_until '(bGFzdA==|"last".*Lease)' watch w/a --rev $((start + 4)) -w "$format"
  done
  run_until '"last"' watch w/a --rev $((start + 4)) -- \
    printenv ETCD_WATCH_{REVISION,EVENT_TYPE,KEY,VALUE}
  run watch w/b w/a

  mkfifo commands
  exec 3<>commands
  begin live watch --interactive <commands
  echo "watch w/ --prefix --rev $((start + 4))" >&3
  await_output live last
  ctl put w/c live
  await_output live live
  echo progress >&3
  await_output live 'progress notify: [0-9]+'
  finish live
}

compactions() {
  local now
  now=$(revision)
  run compaction 5
  run get fruit/apple --rev 5
  run get fruit/apple --rev 4
  run watch fruit/apple --rev 4
  run watch fruit/apple --rev 4 -w json | sed -E 's/"Header":\{[^}]*\}//'
  run compaction 5
  run compaction $((now + 1))
  run compaction "$now" --physical
  run get fruit/ --prefix --rev "$now"
}

leases() {
  local id format
  run_in_formats lease list
  for format in "${formats[@]}"; do run lease grant 600 -w "$format"; done
  for id in $(ctl lease list | tail -n +2); do run lease revoke "$id"; done
  run lease grant 9000000001
  grant_known_lease
  run put leased value --lease "$lease"
  run put leased other --ignore-lease
  run_in_formats get leased
  run_in_formats lease list
  run lease timetolive "$lease"
  run_in_formats lease timetolive "$lease" --keys
  run_in_formats lease keep-alive "$lease" --once
  begin renewals lease keep-alive "$lease"
  await_output renewals keepalived
  finish renewals
  run lease revoke "$lease" -w json
  run get leased
  run_in_formats lease timetolive "$lease"
  run lease keep-alive "$lease" --once
  run lease keep-alive "$lease"
  run lease revoke "$lease"
}

count_keys() { ctl get "$1" --prefix -w json | jq '.count // 0'; }

locks() {
  begin first lock mutex --ttl 60
  await_output first mutex/
  begin second lock mutex --ttl 60
  await 2 count_keys mutex/
  cat second
  finish first
  await_output second mutex/
  finish second
  run lock mutex --ttl 60 printenv ETCD_LOCK_KEY ETCD_LOCK_REV
  run lock mutex --ttl 60 false
  count_keys mutex/
}

elections() {
  begin first elect office anna
  await_output first anna
  begin observer elect office --listen
  await_output observer anna
  begin second elect office bert
  await 2 count_keys office/
  cat second
  finish first
  await_output second bert
  await_output observer bert
  finish observer
  finish second
  count_keys office/
}

mirror() {
  begin copier make-mirror --prefix fruit/ --dest-prefix copy/ "$endpoint"
  await 3 count_keys copy/
  ctl del fruit/cherry >/dev/null
  await 2 count_keys copy/
  finish copier
  run get copy/ --prefix
}

# Reduces the description of any number of servers to its form.
form() {
  sed -E 's/127(\.[0-9]+){3}:[0-9]+/ADDRESS/g; s/\b[0-9a-f]{8,16}\b/N/g; s/[0-9][0-9.]*/N/g
    s/N ?([kM]?B|[mµ]?s)\b/N/g; s/ +/ /g; s/-+/-/g' | awk '!seen[$0]++'
}

# Like run, for commands that describe servers. Numbers and repeated lines are left out.
run_for_form() { run "$@" | tee printed | head -n -1 | form && tail -n 1 printed; }

maintenance() {
  local format
  endpoint=$(ctl endpoint status --cluster | awk -F', ' '$5 == "true" { print $1 }')
  endpoint=${endpoint#http://}
  for format in simple table fields; do run_for_form member list -w "$format"; done
  ctl member list -w json | jq -c '.members[]' | form
  for format in "${formats[@]}" table; do run_for_form endpoint status -w "$format"; done
  for format in simple json table; do run_for_form endpoint health -w "$format"; done
  run_for_form endpoint health --cluster
  run alarm list
  # The header is missing before etcd 3.5.
  ctl alarm list -w json | jq 'del(.header)'
  run alarm disarm
  run defrag
  run_for_form defrag --cluster
  run put with user --user name:password
}

members() {
  local id leader urls=http://$network.8:$peer_port
  leader=$(ctl endpoint status --cluster | awk -F', ' '$5 == "true" { print $2 }')
  run member add bad --peer-urls nonsense
  run_for_form member add new --learner --peer-urls "$urls" | sed '/ETCD_INITIAL_CLUSTER=/s/=.*//'
  id=$(ctl member list | awk -F', ' '$2 == "unstarted" { print $1 }')
  ctl member list | grep unstarted
  # etcd derives an id from the URLs and the current second.
  sleep 1
  run member add again --learner --peer-urls "$urls"
  run member promote "$id"
  run member promote "$leader"
  endpoint=$(ctl endpoint status --cluster 2>/dev/null |
    awk -F', ' '$5 == "true" { print $1 }') || true
  run move-leader "$id"
  run move-leader "$leader"
  # In etcd 3.4, an update also ends the role of a learner.
  run member update "$id" --peer-urls "${urls%.*}.9:$peer_port"
  ctl member list | grep -o "unstarted, , ${urls%.*}.9:$peer_port"
  run member update 1234 --peer-urls "$urls"
  run member remove "$id"
  run member remove "$id"
  run member promote "$id"
  for format in simple table; do run_for_form endpoint hashkv -w "$format"; done
}

snapshots() {
  run snapshot save saved.db | grep -v '^{"level'
  # The hash is hexadecimal, and has no fixed length.
  run_for_form snapshot status saved.db | sed -E 's/^[[:xdigit:]N]+,/HASH,/'
  run snapshot restore saved.db --data-dir restored | grep -v '^{"level\|^[0-9-]* [0-9:.]* '
  ls restored/member
  run version
  run migrate --data-dir absent 2>&1 | tail -n 1
  ctl completion bash | md5sum
}

roles() {
  run role add root
  run role add app
  run role add app
  run role add ''
  run role grant-permission app read key
  run role grant-permission app write app/ --prefix
  run role grant-permission app readwrite a b
  run role grant-permission app read z --from-key
  run role grant-permission app readwrite key
  run role grant-permission absent read key
  run role get app
  run role get app -w json
  run role get absent
  run role revoke-permission app a b
  run role revoke-permission app a b
  run role revoke-permission app z --from-key
  run role get app
  run role add brief
  run role list
  run role delete brief
  run role delete brief
}

users() {
  run user add root:secret
  run user add root:secret
  run user add anna:first
  run user add nobody --no-password
  run user grant-role root root
  run user grant-role anna app
  run user grant-role anna app
  run user grant-role anna absent
  run user grant-role absent app
  run user get anna --detail
  run user get absent
  run user list
  run user revoke-role nobody app
  run user delete nobody
  run user delete nobody
  echo second | run user passwd anna --interactive=false
}

authentication() {
  run auth enable --user root:secret
  run put key 1
  run put key 1 --user anna:first
  run put key 1 --user anna:second
  run put other 1 --user anna:second
  run user get anna --user anna:second
  run role get app --user anna:second
  run user list --user anna:second
  run user delete root --user root:secret
  run user revoke-role root root --user root:secret
  run user revoke-role anna app --user root:secret
  run put key 2 --user anna:second
  run auth disable --user anna:second
  run auth disable --user root:secret
  run put key 3
}

# With plain peer connections, only anchorctl can accept the risk.
enable_without_tls() {
  local endpoint=$network.1:$http_port
  expect '.*accept plain connections.*--insecure-peers.*' run auth enable
  ANCHOR_USER=root ANCHOR_PASSWORD=secret anchorctl -q auth enable --insecure-peers >/dev/null
  etcdctl --endpoints "$REFERENCE_ENDPOINT" auth enable >/dev/null
}

# The next three groups need the setting etcd_rules.
reset_of_root() {
  run role grant-permission root readwrite / --prefix
  run role revoke-permission root / --prefix
  run role revoke-permission root / --prefix
  run user revoke-role root root
  run user grant-role root root
  run role delete root
  run role delete root
  run role get root
  run role grant-permission root read key
  run role list
  run user get root
  run user delete root
  run auth enable
}

unusual_names() {
  local name
  for name in team/app:read "$(printf 'ü %.0s' {1..40})"; do
    run role add "$name"
    run role grant-permission "$name" readwrite key
    run user add "$name" --new-user-password secret
    run user grant-role "$name" "$name"
    run user get "$name" --detail
  done
  run role list
  run user list
}

# etcdctl adds and grants the role root when it is missing.
root_without_password() {
  local as_admin=(--user admin:secret)
  run user add root --no-password
  run user add admin:secret
  run user grant-role admin root
  run put key 4 "${as_admin[@]}"
  run auth enable
  run put key 5
  run put key 5 --user team/app:read --password secret
  run auth enable "${as_admin[@]}"
  run role add root "${as_admin[@]}"
  run role delete root "${as_admin[@]}"
  run user delete root "${as_admin[@]}"
  run user revoke-role root root "${as_admin[@]}"
}

# anchor's own API can manage names that it would not create.
unusual_names_in_own_api() {
  local -x ANCHOR_USER=admin ANCHOR_PASSWORD=secret
  expect '.*team/app:read +team/app:read.*' anchorctl user show team/app:read
  expect '.*team/app:read +read +prefix .other.' anchorctl role set team/app:read --read other
  expect 'changed anna' anchorctl user set anna --role team/app:read
  expect 'anchor_.*' anchorctl -q user token team/app:read --add
  expect 'removed team/app:read' anchorctl user remove team/app:read
  expect '.*name.*invalid.*' bash -c 'anchorctl role set team/new --read other 2>&1'
}

# A cluster that is founded with etcd's command line has the setting from its first request on.
warnings_of_etcd_rules() {
  local endpoint=$network.1:$http_port part
  new_cluster --size 1 --prefix founded --etcd-flags http
  cluster start 1
  await 'User root created' ctl user add root --no-password
  expect '.*"header".*' curl -sS "http://$endpoint/v3/auth/user/add" -d '{"name":"a/b"}'
  expect '.*"header".*' ctl user grant-role a/b root -w json
  expect '.*not enabled.*' curl -sS "http://$endpoint/v3/auth/authenticate" -d '{"name":"a/b"}'
  ctl auth enable &>/dev/null
  expect '200 401 ' curl -sS -w '%{http_code} ' -o /dev/null "http://$endpoint/metrics" \
    -o /dev/null "http://$endpoint/status"
  curl -fsS -u a/b: "http://$endpoint/status" >status.json
  for part in 'anyone who reaches' '/metrics on the client URLs' 'password is empty: a/b'; do
    expect 1 grep -ci "$part" status.json
    await '[1-9]' grep -ci "warn.*$part" founded1.log
  done
  curl -fsS -u a/b: -X PUT -d '{"etcd_rules":0}' "http://$endpoint/settings" >/dev/null
  expect 401 curl -sS -w '%{http_code}' -o /dev/null "http://$endpoint/metrics"
  curl -fsS -u a/b: -X PUT -d '{"etcd_rules":1}' "http://$endpoint/settings" >/dev/null
  curl -fsS -u a/b: -X POST "http://$endpoint/auth/disable" >/dev/null
  ctl user delete a/b >/dev/null && ctl auth enable &>/dev/null
  await 1 grep -c 'warn.*only a client certificate' founded1.log
  echo "etcd's rules apply to a new cluster, with warnings"
}

shared_data() {
  local endpoint=$network.1:$etcd_port web=http://$network.2:$http_port revision
  revision=$(ctl put shared/a 'from etcdctl' -w json | jq .header.revision)
  expect "from etcdctl \"$revision\"" curl -sS -w ' %header{etag}' "$web/kv/shared/a"
  expect ".*\"value\":\"from etcdctl\".*\"mod_revision\":$revision,.*" \
    anchorctl get shared/a -o json
  expect "$((revision + 1))" anchorctl put shared/a 'from anchorctl'
  expect "OK.$((revision + 2))" curl -sS -w '%header{anchor-revision}' -d curl "$web/kv/shared/b"
  ctl get shared/ --prefix -w json >shared.json
  expect "from anchorctl $revision $((revision + 1)) 2.curl $((revision + 2)) $((revision + 2)) 1" \
    jq -r '.kvs[] | "\(.value | @base64d) \(.create_revision) \(.mod_revision) \(.version)"' \
    shared.json
  expect 'from etcdctl' ctl get shared/a --rev "$revision" --print-value-only
  expect "$revision put shared/a from etcdctl" anchorctl watch shared/a --rev "$revision" --count 1
  run_until curl watch shared/b --rev "$revision" >/dev/null
  ctl compaction $((revision + 1)) >/dev/null
  expect 410 curl -sS -o /dev/null -w '%{http_code}' "$web/kv/shared/a?revision=$revision"
  echo "etcdctl, curl and anchorctl see the same data"
}

mirror_from_etcd() {
  local endpoint=$REFERENCE_ENDPOINT
  begin copier make-mirror --prefix fruit/ --dest-prefix moved/ "$network.3:$etcd_port"
  await 4 anchorctl -q get moved/apple
  ctl put fruit/date 5 >/dev/null
  await 5 anchorctl -q get moved/date
  finish copier >/dev/null
}

# The verdict of `check perf` depends on the machine's speed, so only errors count.
check_perf() {
  local endpoint=$ANCHOR_ENDPOINTS
  ctl check perf --load s --auto-compact --auto-defrag >perf.log 2>&1 || true
  expect 1 grep -c Throughput perf.log
  expect 0 grep -ci error perf.log
  # This check reads the server's memory from etcd's series.
  endpoint=$network.1:$http_port
  new_cluster --size 1 --etcd-flags http
  cluster start 1
  await OK ctl put key value
  expect '.*PASS: Approximate system memory used.*' ctl check datascale --load s
}

require etcd etcdctl jq
start_both
for group in puts gets deletes transactions watches compactions leases locks elections mirror \
  maintenance members snapshots; do
  side_by_side "$group"
done
expect 3 grep -c started <(etcdctl --endpoints "$ANCHOR_ENDPOINTS" member list)
shared_data
mirror_from_etcd
[[ $long == false ]] || check_perf
start_both
for group in roles users; do side_by_side "$group"; done
enable_without_tls
login=root:secret side_by_side authentication
anchorctl -q settings etcd_rules=1 >/dev/null
etcdctl --endpoints "$ANCHOR_ENDPOINTS" role add root >/dev/null
for group in reset_of_root unusual_names root_without_password; do side_by_side "$group"; done
unusual_names_in_own_api
warnings_of_etcd_rules
