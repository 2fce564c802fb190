# shellcheck shell=bash
# Starts anchor and etcd for the tests of the etcd API. Source this file with the directory of the
# programs as $1, and optionally --long as $2. script_setup.sh provides the temporary directory, the
# script's own part of the loopback network, and the assertions.
#
# start_anchor puts anchor's server N at $network.N, and start_both adds a single etcd at
# $network.7. members.sh has the servers with etcd's command line.

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=../cluster/harness/script_setup.sh
source "$here/../cluster/harness/script_setup.sh"
unset ANCHOR_TLS_CA "${!ETCD@}"
readonly http_port=8001 peer_port=9001 etcd_port=23379
export REFERENCE_ENDPOINT=$network.7:$http_port
scheme=http
etcd_pid=
long=false
# shellcheck disable=SC2034
[[ ${2:-} != --long ]] || long=true

# kill_processes PID...: kills these background jobs together, and waits for their end.
kill_processes() {
  kill -KILL "$@" || true
  wait "$@" || true
} 2>/dev/null

# start_anchor [OPTION...]: replaces the cluster by an empty one, and waits until it is ready. The
# servers use TLS if $scheme is https.
start_anchor() {
  local options=(--)
  [[ $scheme == http ]] || options=(--tls -- --tls-client-auth request)
  new_cluster "${options[@]}" --etcd-port "$etcd_port" --disk-reserve 0 "$@"
  cluster up
  ANCHOR_PIDS=$(cluster pids) && export ANCHOR_PIDS
}

# start_both [OPTION...]: replaces anchor and etcd by empty ones, so that their revisions agree.
start_both() {
  [[ -z $etcd_pid ]] || kill_processes "$etcd_pid"
  rm -rf etcd
  local peer=http://$network.7:$peer_port
  etcd --name node1 --data-dir etcd --unsafe-no-fsync --initial-cluster "node1=$peer" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
    --listen-client-urls "http://$REFERENCE_ENDPOINT" \
    --advertise-client-urls "http://$REFERENCE_ENDPOINT" 2>etcd.log &
  etcd_pid=$!
  start_anchor "$@"
  await '.*"true".*' curl -sS --max-time 60 "http://$REFERENCE_ENDPOINT/health"
}

# side_by_side FUNCTION: calls the function with $endpoint set to etcd, and meanwhile with $endpoint
# set to a follower of anchor. Each call has a directory of its own. Both must print the same, after
# the function `normalize` has removed what may differ.
side_by_side() {
  local system status=0 pids=()
  local -A endpoints=([etcd]=$REFERENCE_ENDPOINT [anchor]=$(anchor_follower))
  for system in etcd anchor; do
    mkdir -p "$1.$system"
    (
      trap 'jobs -p | xargs -r kill 2>/dev/null || true' EXIT
      cd "$1.$system" || exit
      endpoint=${endpoints[$system]} "$1" >output
    ) &
    pids+=($!)
  done
  wait "${pids[0]}" || status=$?
  wait "${pids[1]}" || status=$?
  diff --text --unified=6 --label etcd <(normalize <"$1.etcd/output") \
    --label anchor <(normalize <"$1.anchor/output") || fail "$1: anchor differs from etcd"
  ((status == 0)) || fail "$1 ended with exit code $status"
  echo "$1: $(grep --text --count '^\$ ' "$1.anchor/output") commands print the same"
}

# With access control, $login must be NAME:PASSWORD.
anchor_follower() {
  etcdctl --endpoints "$ANCHOR_ENDPOINTS" --user "${login:-}" endpoint status |
    awk -F', ' '$5 == "false" { follower = $1 } END { print follower }'
}
