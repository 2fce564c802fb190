#!/usr/bin/env bash
# Runs Kubernetes' API server on three anchor servers. The client in apiserver/ creates ConfigMaps
# of 10 KB, updates a quarter of them, and kills anchor's leader during further updates. Each list
# must have exactly the writes that were acknowledged.
#
#   tests/etcd/apiserver.sh BUILD_DIRECTORY MEGABYTES
#
# kube-apiserver must be in PATH; ./dev check apiserver-load installs it. The data is in a
# temporary directory.
set -euo pipefail

if [[ $# != 2 || ! $2 =~ ^[1-9][0-9]*$ ]]; then
  echo "usage: apiserver.sh BUILD_DIRECTORY MEGABYTES" >&2
  exit 2
fi
# shellcheck source=servers.sh
source "$(dirname "$0")/servers.sh"
readonly objects=$(($2 * 100)) api_host=$network.9 api_port=23443
readonly api=https://$api_host:$api_port certificate=certificates/apiserver.crt
apiserver_pid=

ask_apiserver() {
  curl -sS --max-time 60 --cacert "$certificate" -H "Authorization: Bearer $token" \
    -o /dev/null -w '%{http_code}' "$api$1" "${@:2}"
}

# start_apiserver ENDPOINTS [OPTION...]: replaces kube-apiserver, and waits until it is ready.
start_apiserver() {
  [[ -z $apiserver_pid ]] || kill_processes "$apiserver_pid"
  # The endpoint reconciler would refuse a loopback address.
  kube-apiserver --etcd-servers "http://${1//,/,http://}" --cert-dir certificates \
    --bind-address "$api_host" --advertise-address "$api_host" --secure-port "$api_port" \
    --endpoint-reconciler-type none --service-cluster-ip-range 10.0.0.0/24 \
    --token-auth-file tokens.csv --authorization-mode RBAC --service-account-issuer "$api" \
    --service-account-{key,signing-key}-file=accounts.key "${@:2}" &>>apiserver.log &
  apiserver_pid=$!
  await 200 ask_apiserver /readyz
}

step() {
  ./client --url "$api/api/v1/namespaces/test/configmaps" --ca "$certificate" --token "$token" \
    --objects "$objects" "$@"
}

# Kills the leader during updates, and sets $killed to its number.
kill_leader() {
  local n servers=()
  for n in 1 2 3; do servers+=("$(cluster pid "$n"),$(cluster http "$n")"); done
  step kill-leader "${servers[@]}"
  killed=$(cluster ended | cut -d' ' -f1)
  [[ -n $killed ]] || fail "no server has ended"
  [[ -z $(cluster ended 2>&1) ]] || fail "a server has ended by itself"
}

for program in kube-apiserver go openssl; do
  command -v "$program" >/dev/null ||
    fail "$program is missing; ./dev check apiserver-load installs it"
done
GO111MODULE=off go build -o client "$here/apiserver/main.go"
token=$(openssl rand -hex 16)
echo "$token,test,test,system:masters" >tokens.csv
openssl ecparam -name prime256v1 -genkey -noout -out accounts.key

echo "$(kube-apiserver --version) with $objects ConfigMaps"
start_anchor
start_apiserver "$ANCHOR_ENDPOINTS"
expect 201 ask_apiserver /api/v1/namespaces --json '{"metadata": {"name": "test"}}'
step create
step update
# kube-apiserver answers these lists from its cache, which a watch on anchor keeps up to date.
step list
kill_leader
step list

restarted=$SECONDS
cluster up
echo "node$killed is ready $((SECONDS - restarted)) s after its restart"
echo "With a new kube-apiserver that has no cache, and uses only node$killed"
start_apiserver "$network.$killed:$http_port" --watch-cache=false
step list
[[ -z $(cluster ended 2>&1) ]] || fail "a server has ended by itself"
echo "passed in $SECONDS s"
