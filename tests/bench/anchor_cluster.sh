# shellcheck shell=bash
# Functions that run a cluster of three servers on the loopback interface. The other scripts in this
# directory source this file.
#
# BENCH_PROGRAMS is the directory with anchor and anchorctl; the default is build/.
# BENCH_LEVEL is the cluster's feature level; the default is the newest that the servers know.
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
[[ -z ${BENCH_LEVEL:-} ]] || export ANCHOR_FEATURE_LEVEL=$BENCH_LEVEL
anchor=${BENCH_PROGRAMS:-$root/build}/anchor
anchorctl=${BENCH_PROGRAMS:-$root/build}/anchorctl
data=$root/build/bench
anchor_endpoints=127.0.0.1:19201,127.0.0.1:19202,127.0.0.1:19203
pids=()
server_options=()
export XDG_CONFIG_HOME=$data  # ignores the user's configuration of anchorctl

fail() {
  echo "bench: $*" >&2
  exit 1
}

# Stops the servers that the script has started.
stop_nodes() {
  local pid
  for pid in "${pids[@]}"; do kill "$pid" 2>/dev/null || true; done
  for pid in "${pids[@]}"; do wait "$pid" 2>/dev/null || true; done
  pids=()
}
trap stop_nodes EXIT
trap 'exit 130' INT TERM

# wait_for NAME COMMAND...: repeats the command until it succeeds, for up to half a minute.
wait_for() {
  local what=$1 attempt
  shift
  for ((attempt = 0; attempt < 150; ++attempt)); do
    "$@" >/dev/null 2>&1 && return
    sleep 0.2
  done
  fail "$what did not start in time; the logs are in $data"
}

require_anchor() {
  local file
  for file in "$anchor" "$anchorctl"; do
    [[ -x $file ]] || fail "$file is missing; run ./dev build first"
  done
}

# start_node NUMBER: starts a server, which keeps its earlier data.
start_node() {
  "$anchor" --id "n$1" --listen 127.0.0.1 --port "1910$1" --http-port "1920$1" \
    --dir "$data/anchor/n$1" --bootstrap-expect 3 "${server_options[@]}" \
    --peers 127.0.0.1:19101,127.0.0.1:19102,127.0.0.1:19103 >>"$data/anchor/n$1.log" 2>&1 &
  pids[$1]=$!
}

start_anchor() {
  local i
  rm -rf "$data/anchor" && mkdir -p "$data/anchor"
  for i in 1 2 3; do start_node "$i"; done
  wait_for anchor "$anchorctl" --endpoints "$anchor_endpoints" status
  raise_feature_level
  echo "anchor runs at feature level" \
    "$(curl --silent http://127.0.0.1:19201/settings | field feature_level)" >&2
}

# Older programs start at level 1. Raises the level until the servers do not know the next one.
raise_feature_level() {
  local level attempt
  level=$(($(curl --silent http://127.0.0.1:19201/settings | field feature_level) + 1))
  for ((attempt = 0; attempt < 150; ++attempt)); do
    ((level <= ${BENCH_LEVEL:-level})) || return 0
    case $(curl --silent --output /dev/null --write-out '%{http_code}' --request PUT \
      --json "{\"feature_level\":$level}" http://127.0.0.1:19201/settings) in
      200) ((++level)) ;;
      400) [[ -z ${BENCH_LEVEL:-} ]] && return 0 || break ;;
      *) sleep 0.2 ;;
    esac
  done
  fail "cannot raise the feature level to $level; the logs are in $data"
}

# Prints the leader's HTTP address.
anchor_leader() {
  "$anchorctl" --endpoints "$anchor_endpoints" status | awk '$3 == "Leader" { print $2; exit }'
}

# field NAME: prints a number from the JSON on standard input.
field() { sed -n "s/.*\"$1\":\\([0-9.e+]*\\).*/\\1/p"; }
