# shellcheck shell=bash disable=SC2034,SC2154  # driver.sh sets the options, and uses $children
# ./dev bench kubernetes [OPTION...] [RECORDING]
#
# Replays the writes of a Kubernetes control plane on anchor and on etcd, and prints a table in
# Markdown.
#
# --copies N            copies of the recording to write (default: as many as make 1.6 GB of values,
#                       but at most 1000)
# --systems NAME,...    anchor, etcd (default: both)
# --also DIRECTORY,...  further columns, for the anchor and anchorctl in these directories
# --deployments N       size of the control plane that is recorded without RECORDING (default: 160)
#
# RECORDING is a file, plain or compressed with xz. Each write in it is a line
# "create|update|leased|delete SIZE KEY", a value of SIZE bytes, and a newline. Relative paths begin
# at the root of the repository.
#
# Without RECORDING, kubernetes/recorder/record.sh first records Kubernetes' API server, controller
# manager and scheduler, in a network namespace without a route out. They start Deployments from
# 18 manifests, with about five pods each and a node for every two Deployments, and roll them out
# once. The kubelets are simulated. Recording takes minutes, and needs root or a user namespace.
# KUBE_BIN may name the directory with Kubernetes' programs. The recording stays in
# build/recordings, and is used again until the recorder changes.
#
# Each system runs three servers with its default options, except for a quota that holds the data.
# The generator in kubernetes/ uses etcd's Go client: 64 clients share 4 connections to all servers.
# A key belongs to one client, which sends its writes in the recorded order, copy after copy. A copy
# has its number in each key, and other digits in each UID and digest; names and times repeat. Keys
# that are not of the form /registry/TYPE/NAME move to /other/.
#
# Each write is a transaction that compares mod_revision, and the "leased" writes of a copy share a
# lease. A fifth connection watches each type, with previous values. After every 40,000 writes, the
# history is compacted to the revision of 40,000 writes before. The rows are:
# - Rate and CPU time: from the first write until the watches have delivered the last.
# - Memory and disk space: the leader's peaks during the writes and the list. The kernel knows the
#   peak of resident memory. Anonymous memory and allocated blocks are sampled every 50 ms.
# - Bytes that reach the device: the block device's own counter, from a sync before the writes to a
#   sync after them, divided by the bytes of the values and by three. The counter includes all other
#   programs, so the machine should be idle.
# - Listing: all keys, in pages of 10,000. Each value and revision is verified.
# - Restart: the leader is killed after the list. When the other servers are idle, it is started,
#   with its files still in the page cache. The time runs until it has applied all writes and has
#   answered a linearizable read.

option copies ''
option systems anchor,etcd 'anchor|etcd|anchor,etcd|etcd,anchor'
option also '' '[^,]+(,[^,]+)*'
option deployments 160
allow_operands '[^-].*'
parse_options "$@"
((${#operands[@]} <= 1)) || fail "expected at most one recording"
readonly results=$data/results.tsv figures=$scratch/figures.tsv
title=-
status=0

# record NAME VALUE: adds a figure to the column $title.
record() { printf '%s\t%s\t%s\n' "$title" "$@" >>"$results"; }
note() { record note "$*"; }

# figure NAME: prints a figure of the latest step.
figure() { awk -v name="$1" '$1 == name { print $2 }' "$figures"; }

# run_step STEP 'NUMBER...' [FLAG...]: runs the generator for these servers.
run_step() {
  local n servers=()
  for n in $2; do servers+=("${pids[n]},${addresses[n]},$data/$system/n$n"); done
  "$generator" --recording "$recording" "${@:3}" "$1" "${servers[@]}" >"$figures" &
  children=($!)
  wait $! || exit
  children=()
}

record_figures() {
  local name value
  while read -r name value; do record "$name" "$value"; done <"$figures"
}

# Sets $recording to the project's own, and makes it if it does not exist.
use_own_recording() {
  local recorder=$here/kubernetes/recorder version
  version=$(cat "$recorder"/*.{go,sh,yaml} "$recorder"/manifests/* | sha256sum)
  recording=$build/recordings/kubernetes-$deployments-${version:0:8}.xz
  [[ ! -f $recording ]] || return 0
  mkdir -p "$build/recordings"
  KUBE_BIN=${KUBE_BIN:-$build/kubernetes-server/bin} \
    "$recorder/record.sh" "$build" "$deployments" "$recording"
}

# Checks the recording, and sets $copies and $quota.
plan() {
  local bytes
  run_step describe ''
  bytes=$(figure value_bytes)
  if [[ -z $copies ]]; then
    copies=$(((1600000000 + bytes / 2) / (bytes + 1)))
    copies=$((copies < 1 ? 1 : copies > 1000 ? 1000 : copies))
  fi
  # Twice the data, with an allowance for each key.
  quota=$((2 * copies * ($(figure most_data_bytes) + 256 * $(figure keys))))
  note "The load is $copies times ${recording##*/}: $((copies * $(figure writes))) writes with" \
    "$((copies * bytes / 1000000)) MB of values. Memory and disk space are the leader's."
}

start_servers() {
  if [[ $system == etcd ]]; then
    # etcd's quota also counts the history and free pages.
    start_etcd --logger zap --log-level warn --quota-backend-bytes $(((8 << 30) + 2 * quota))
    return
  fi
  start_anchor
  note "$title runs at feature level $(setting feature_level)."
  (($(setting quota_bytes) < quota)) || return 0
  note "The quota of $title was raised to $((quota >> 20)) MiB."
  curl --silent --show-error --fail --output /dev/null --request PUT \
    --json "{\"quota_bytes\":$quota}" "http://${addresses[1]}/settings"
}

# Prints the servers' numbers, the leader's first.
leader_first() {
  local n leader
  leader=$(find_leader)
  for n in 1 2 3; do [[ ${addresses[n]} != "$leader" ]] || echo "$n"; done
  for n in 1 2 3; do [[ ${addresses[n]} == "$leader" ]] || echo "$n"; done
}

measure_cluster() {
  local order leader revision started
  start_servers
  order=$(leader_first) leader=${order:0:1}
  echo "$(date +%T) $title: replay (processes ${pids[*]}; the leader is ${pids[leader]})" >&2
  run_step replay "$order" --copies "$copies"
  record_figures
  [[ $(leader_first) == "$order" ]] ||
    note "**The leader of $title has changed.** The figures are those of the first leader."
  [[ $(figure repeated) == 0 ]] ||
    note "**$title has failed $(figure repeated) requests**, which were sent again."
  [[ -n $(figure amplification) ]] ||
    note "The block device with the data of $title is unknown, so its bytes were not counted."

  echo "$(date +%T) $title: restart" >&2
  kill_server "$leader"
  run_step settle "${!pids[*]}"
  revision=$(figure revision)
  started=$EPOCHREALTIME
  start_server "$leader"
  run_step recovery "$leader" --revision "$revision" --started "${started/./}"
  record_figures
}

# measure_column TITLE SYSTEM [PROGRAMS]: uses a subshell, so that a failure ends only this column.
measure_column() {
  local title=$1 system=$2 programs=${3:-$programs} logs=$data/column$((++columns))
  record column -
  (
    trap stop_all EXIT
    trap 'exit 130' TERM
    measure_cluster
  ) &
  children=($!)
  if ! wait $!; then
    note "**The measurement of $title has failed**; its logs are in $logs."
    status=1
  fi
  children=()
  [[ ! -d $data/$system ]] || mv "$data/$system" "$logs"
}

IFS=, read -ra directories <<<"$also"
for directory in "${directories[@]}"; do
  [[ -x $directory/anchor && -x $directory/anchorctl ]] ||
    fail "$directory lacks anchor or anchorctl"
done
build_generator "$here"/kubernetes/*.go
recording=${operands[0]:-}
[[ -n $recording ]] || use_own_recording
plan

columns=0
[[ $systems != *anchor* ]] || measure_column anchor anchor
for directory in "${directories[@]}"; do
  measure_column "$directory" anchor "$(realpath "$directory")"
done
[[ $systems != *etcd* ]] ||
  measure_column "etcd $(etcd --version | awk 'NR == 1 { print $3 }')" etcd
note "The machine has $(nproc) cores, and the run took $SECONDS seconds."
awk -f "$here/kubernetes/table.awk" "$results"
exit "$status"
