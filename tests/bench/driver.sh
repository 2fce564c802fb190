#!/usr/bin/env bash
# Runs the measurement in NAME.sh, and provides its options, servers and directory. ./dev bench
# builds the programs and calls this script.
#
#   tests/bench/driver.sh NAME [--help] [OPTION...] [-- SERVER_OPTION...]
#
# BENCH_PROGRAMS is the directory with anchor and anchorctl; the default is build/.
# BENCH_LEVEL is the cluster's feature level; the default is the newest that the servers know.
# Logs and figures stay in build/bench/NAME until the next run.
# shellcheck disable=SC2034  # the measurements use the variables
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
source "$here/../cluster/harness/launcher.sh"
build=${here%/tests/bench}/build
programs=${BENCH_PROGRAMS:-$build}
measurement=${1:-}
script=$here/${measurement/#etcd/compare}.sh
data=$build/bench/$measurement
scratch=$data/scratch  # is deleted at the end
export PATH=$build:$PATH LC_NUMERIC=C no_proxy=127.0.0.1
export XDG_CONFIG_HOME=$data  # ignores the user's configuration of anchorctl
unset "${!ETCD@}"

fail() {
  echo "bench: $*" >&2
  exit 1
}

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

# field NAME: prints a number from the JSON on standard input.
field() { sed -n "s/.*\"$1\":\\([0-9.e+]*\\).*/\\1/p"; }

# Print the present and the maximum resident memory of a process, in KiB.
resident() { awk '/^VmRSS:/ { print $2 }' "/proc/$1/status"; }
most_resident() { awk '/^VmHWM:/ { print $2 }' "/proc/$1/status"; }

# cpu_time PID...: prints the CPU time that the processes have used together, in microseconds.
cpu_time() {
  local pid
  for pid in "$@"; do cat "/proc/$pid/stat"; done | awk -v ticks="$(getconf CLK_TCK)" '
    { sum += $14 + $15 } END { printf "%.0f\n", sum * 1e6 / ticks }'
}

# build_generator FILE...: builds $generator with Debian's sources of etcd's client.
build_generator() {
  generator=$scratch/generator
  GO111MODULE=off GOPATH=/usr/share/gocode go build -o "$generator" "$@"
}

# --- Options ---

readonly positive='[1-9][0-9]*'
declare -A patterns=()
operand_pattern=
operands=()
server_options=()

# option VARIABLE DEFAULT [PATTERN]: declares --VARIABLE, which by default takes a positive number.
option() {
  declare -g "$1=$2"
  patterns[--${1//_/-}]=${3:-$positive}
}

# allow_operands PATTERN: such arguments are collected in $operands.
allow_operands() { operand_pattern=$1; }

# Prints the comment at the top of the measurement.
usage() { sed -n '1d; /^#/!q; s/^# \?//p' "$script"; }

# Sets the declared variables, and empties the measurement's directory.
parse_options() {
  local name
  while (($# > 0)) && [[ $1 != -- ]]; do
    [[ $1 != --help ]] || { usage && exit; }
    if [[ -n $1 && $1 =~ ^($operand_pattern)$ ]]; then
      operands+=("$1")
      shift
    elif [[ -n $1 && -n ${2:-} && $2 =~ ^(${patterns[$1]:-})$ ]]; then
      name=${1#--}
      declare -g "${name//-/_}=$2"
      shift 2
    else
      echo "bench: cannot use '${*:1:2}'; see ./dev bench $measurement --help" >&2
      exit 2
    fi
  done
  server_options=("${@:2}")
  rm -rf "$data" && mkdir -p "$scratch"
  trap 'stop_all; rm -rf "$scratch"' EXIT
  trap 'exit 130' INT TERM
}

# --- Servers. Server N has its data in $data/$system/nN, and its log beside that. ---

system=anchor  # or etcd
pids=()        # of the running servers, by their numbers from 1
addresses=()   # for clients, likewise
children=()    # other processes that stop_all ends
etcd_options=()

# start_anchor [SIZE]: starts a new cluster from $programs.
start_anchor() {
  local n first_level
  system=anchor anchorctl=$programs/anchorctl
  [[ -x $programs/anchor && -x $anchorctl ]] || fail "$programs lacks anchor or anchorctl"
  mapfile -t first_level < <(level_options)
  open_cluster "$data/anchor" --size "${1:-3}" --prefix n --program "$programs/anchor" \
    -- "${first_level[@]}" "${server_options[@]}"
  endpoints=$ANCHOR_ENDPOINTS
  for n in $(seq "${1:-3}"); do start_server "$n"; done
  cluster ready
  raise_feature_level
  [[ ${announced:-} == "$programs" ]] ||
    echo "$programs/anchor runs at feature level $(setting feature_level)" >&2
  announced=$programs
}

# The first release lacks this option.
level_options() {
  [[ -z ${BENCH_LEVEL:-} || $("$programs/anchor" --help) != *--feature-level* ]] ||
    printf '%s\n' --feature-level "$BENCH_LEVEL"
}

setting() { curl --silent "http://${addresses[1]}/settings" | field "$1"; }

# Older programs start at level 1. Raises the level until the servers do not know the next one.
raise_feature_level() {
  local level attempt
  level=$(($(setting feature_level) + 1))
  for ((attempt = 0; attempt < 150; ++attempt)); do
    ((level <= ${BENCH_LEVEL:-level})) || return 0
    case $(curl --silent --output /dev/null --write-out '%{http_code}' --request PUT \
      --json "{\"feature_level\":$level}" "http://${addresses[1]}/settings") in
      200) ((++level)) ;;
      400) [[ -z ${BENCH_LEVEL:-} ]] && return 0 || break ;;
      *) sleep 0.2 ;;
    esac
  done
  fail "cannot raise the feature level to $level; the logs are in $data"
}

# start_etcd [OPTION...]: starts a new cluster of three servers.
start_etcd() {
  local n port
  for port in 23{5,6}0{1..3}; do
    ! (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null ||
      fail "port $port is in use; is another benchmark running?"
  done
  system=etcd endpoints=127.0.0.1:23501,127.0.0.1:23502,127.0.0.1:23503
  etcd_options=("$@")
  mkdir -p "$data/etcd"
  for n in 1 2 3; do start_server "$n"; done
  wait_for etcd etcdctl --endpoints "$endpoints" endpoint health
}

# start_server NUMBER: does not wait. The server keeps its earlier data.
start_server() {
  local founders=n1=http://127.0.0.1:23601,n2=http://127.0.0.1:23602,n3=http://127.0.0.1:23603
  if [[ $system == anchor ]]; then
    cluster start "$1"
    pids[$1]=$(cluster pid "$1") addresses[$1]=$(cluster http "$1")
  else
    etcd --name "n$1" --data-dir "$data/etcd/n$1" --initial-cluster "$founders" \
      "${etcd_options[@]}" --{listen,advertise}-client-urls="http://127.0.0.1:2350$1" \
      --{listen,initial-advertise}-peer-urls="http://127.0.0.1:2360$1" &>>"$data/etcd/n$1.log" &
    pids[$1]=$! addresses[$1]=127.0.0.1:2350$1
  fi
}

# Prints the leader's address.
find_leader() {
  if [[ $system == anchor ]]; then
    cluster http "$(cluster leader)"
  else
    etcdctl --endpoints "$endpoints" endpoint status |
      awk -F', ' '$5 == "true" { print $1; found = 1 } END { exit !found }'
  fi
}

# end_process SIGNAL PID: returns when this child has ended.
end_process() { { kill "-$1" "$2" || true; wait "$2" || true; } 2>/dev/null; }

kill_server() {
  if [[ $system == anchor ]]; then cluster kill "$1"; else end_process KILL "${pids[$1]}"; fi
  unset "pids[$1]"
}

# Kills the servers, and deletes their data.
remove_servers() {
  local n
  [[ $system == anchor ]] || for n in "${!pids[@]}"; do kill_server "$n"; done
  close_cluster
  pids=() addresses=()
  rm -rf "$data/$system"/n?
}

# stop_children [COUNT]: ends the newest children, by default all.
stop_children() {
  local left
  for ((left = ${1:-${#children[@]}}; left > 0; --left)); do
    end_process TERM "${children[-1]}"
    unset 'children[-1]'
  done
}

stop_all() {
  stop_children "${#children[@]}"
  remove_servers
}

[[ $measurement =~ ^[a-z]+$ && $measurement != driver && -f $script ]] ||
  fail "unknown measurement '$measurement'; see ./dev bench help"
shift
# shellcheck source=/dev/null
source "$script"
