#!/usr/bin/env bash
# Compares anchor with etcd under the load of a large Kubernetes cluster, and prints a table in
# Markdown. ./dev bench objects calls this script; --help lists its options.
#
# Each system runs three servers with its default options, except that etcd has a larger quota. The
# generator in objects/ uses etcd's Go client: 64 clients share 4 connections to all servers. An
# object has 10 KiB of random bytes, and a megabyte stands for 100 objects. Each write is a
# transaction that puts if mod_revision is the expected one, and gets otherwise. Every 5 seconds,
# the history is compacted to the revision of 5 seconds before.
#
# The parts are:
# - updates: the clients update random objects as fast as they can. A latency includes the attempts
#   that failed. Memory, disk space and bytes written are those of the server with the most. For
#   anchor, the bytes written are counted from the end of one snapshot to the end of the last.
# - restart: a server is killed during updates. For anchor, this happens when the server has nearly
#   saved a snapshot, so that its log is the longest; for etcd, at an arbitrary moment. When the
#   other servers are idle, the server is started, with its files still in the page cache. The time
#   runs until it has applied all writes and has answered a linearizable read.
# - join: a fourth server joins anchor while updates are due at half of the measured rate. A latency
#   begins when the update was due.
# - fill: the clients create objects on a single anchor server.
#
# A cluster is filled once for each size. Restart and join use the cluster of the last size. The
# servers' logs and all figures stay in build/bench/objects/.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
source "$here/anchor_cluster.sh"
readonly kept=$data/objects
readonly results=$kept/results.tsv generator=$data/objects_load revisions=$data/objects_revisions
only=updates,restart,join,fill
systems=anchor,etcd
megabytes=200,2000
fill_megabytes=10000
seconds=
limit=300
generator_pid=
status=0

usage() {
  cat <<'END'
usage: objects.sh [OPTIONS]
  --only PART,...       updates, restart, join, fill (default: all)
  --systems NAME,...    anchor, etcd (default: both)
  --megabytes N,...     sizes of the data (default: 200,2000)
  --fill-megabytes N    size of the data in the part "fill" (default: 10000)
  --seconds N           measure updates for exactly this time (default: for 30 seconds, and until
                        each anchor server has saved two snapshots)
  --limit N             maximum seconds to wait for snapshots, a restart or a join; filling may take
                        three times as long (default: 300)
END
}

parse_options() {
  local number='[1-9][0-9]*' pattern name
  while (($# > 0)); do
    case $1 in
      --help) usage && exit ;;
      --only) pattern='(updates|restart|join|fill)(,(updates|restart|join|fill))*' ;;
      --systems) pattern='anchor|etcd|anchor,etcd|etcd,anchor' ;;
      --megabytes) pattern="$number(,$number)*" ;;
      --fill-megabytes | --seconds | --limit) pattern=$number ;;
      *) pattern= ;;
    esac
    [[ -n $pattern && ${2:-} =~ ^($pattern)$ ]] || { usage >&2 && exit 2; }
    name=${1#--}
    declare -g "${name//-/_}=$2"
    shift 2
  done
}

# selected NAME: succeeds if the options include this part or system.
selected() { [[ ,$only,$systems, == *,$1,* ]]; }

# --- Servers. $system and $size say which cluster is running. -----------------------------------

address_of() {
  if [[ $system == anchor ]]; then echo "127.0.0.1:1920$1"; else echo "127.0.0.1:2350$1"; fi
}

# start_server NUMBER: starts one of the three founders, which keeps its earlier data.
start_server() {
  if [[ $system == anchor ]]; then
    start_node "$1"
    return
  fi
  local cluster=n1=http://127.0.0.1:23601,n2=http://127.0.0.1:23602,n3=http://127.0.0.1:23603
  etcd --name "n$1" --data-dir "$data/etcd/n$1" --logger zap --log-level warn \
    --quota-backend-bytes $(((8192 + 4 * size) << 20)) --initial-cluster "$cluster" \
    --{listen,advertise}-client-urls="http://127.0.0.1:2350$1" \
    --{listen,initial-advertise}-peer-urls="http://127.0.0.1:2360$1" &>>"$data/etcd/n$1.log" &
  pids[$1]=$!
}

# start_other_node NUMBER [OPTION...]: starts an anchor server that is not one of three founders.
start_other_node() {
  "$anchor" --id "n$1" --listen 127.0.0.1 --port "1910$1" --http-port "1920$1" \
    --dir "$data/anchor/n$1" "${@:2}" &>>"$data/anchor/n$1.log" &
  pids[$1]=$!
}

kill_server() {
  { kill -KILL "${pids[$1]}" || true; wait "${pids[$1]}" || true; } 2>/dev/null
  unset "pids[$1]"
}

await_servers() {
  local n
  for n in "${!pids[@]}"; do
    wait_for "$system" curl --silent --fail --max-time 5 "http://$(address_of "$n")/health"
  done
}

prepare_directory() {
  rm -rf "${data:?}/$system" "$revisions"
  mkdir -p "$data/$system"
}

# Kills the servers, keeps their logs, and deletes their data.
remove_cluster() {
  local n log
  [[ -z $generator_pid ]] || kill "$generator_pid" 2>/dev/null || true
  for n in "${!pids[@]}"; do kill_server "$n"; done
  for log in "$data/$system"/*.log; do
    [[ ! -f $log ]] || cat "$log" >>"$kept/$system-$size-${log##*/}"
  done
  rm -rf "${data:?}/$system" "$revisions"
}

require_free_ports() {
  local port
  for port in 19{1,2}0{1..4} 23{5,6}0{1..3}; do
    if (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then
      fail "port $port is in use; is another benchmark running?"
    fi
  done
}

# --- Steps and their figures --------------------------------------------------------------------

# record STEP NAME VALUE
record() { printf '%s\t%s\t%s\t%s\t%s\n' "$system" "$size" "$@" >>"$results"; }

note() {
  record note - "$*"
  echo "$*" >&2
}

# figure STEP NAME: prints the latest value that was recorded.
figure() {
  awk -F'\t' -v step="$1" -v name="$2" '$3 == step && $4 == name { v = $5 } END { print v }' \
    "$results"
}

# begin_step STEP 'NUMBER...' [FLAG...]: starts the generator for these servers.
begin_step() {
  local n servers=() is_anchor=false
  [[ $system != anchor ]] || is_anchor=true
  for n in $2; do servers+=("${pids[n]},$(address_of "$n"),$data/$system/n$n"); done
  [[ $1 == settle ]] || echo "$(date +%T) $system, $size MB: $1 (processes ${pids[*]})" >&2
  "$generator" --anchor="$is_anchor" --objects $((100 * size)) --revisions "$revisions" \
    --limit "${limit}s" "${@:3}" "$1" "${servers[@]}" >"$kept/step.tsv" &
  generator_pid=$!
}

# end_step LABEL: waits for the generator, and records its figures under this label.
end_step() {
  local name value
  # Hides the shell's message about a server that the generator has killed.
  wait "$generator_pid" 2>/dev/null || fail "the step '$1' has failed; the logs are in $kept"
  generator_pid=
  while read -r name value; do record "$1" "$name" "$value"; done <"$kept/step.tsv"
  rm "$kept/step.tsv"
}

# run_step LABEL STEP 'NUMBER...' [FLAG...]
run_step() {
  begin_step "${@:2}"
  end_step "$1"
}

# --- The parts ----------------------------------------------------------------------------------

measure_updates() {
  local flags=()
  # The join needs only the rate.
  selected updates || flags=(--duration 10s --snapshots 0)
  [[ -z $seconds ]] || flags=(--duration "${seconds}s" --snapshots 0)
  run_step update update '1 2 3' "${flags[@]}"
  printf '%.0f updates a second\n' "$(figure update rate)" >&2
}

# time_restart LABEL NUMBER: kills the server unless it is dead, and starts it again.
time_restart() {
  local revision started
  kill_server "$2"
  run_step settle settle "${!pids[*]}"
  revision=$(figure settle revision)
  started=$EPOCHREALTIME
  start_server "$2"
  run_step "$1" recovery "$2" --revision "$revision" --started "${started/./}"
}

measure_restart() {
  local victim
  run_step crash crash '1 2 3'
  victim=$(figure crash victim)
  time_restart restart "$victim"
  [[ $system == anchor ]] || return 0
  # The server answers 409 while it saves a snapshot of its own accord.
  curl --silent --fail --output /dev/null --request POST --max-time "$limit" --retry-all-errors \
    --retry "$limit" --retry-delay 1 "http://$(address_of "$victim")/snapshot" ||
    fail "server $victim did not save a snapshot; the logs are in $kept"
  run_step settle settle "$victim"
  time_restart reload "$victim"
}

snapshots_sent() { cat "$data"/anchor/n[123].log | grep --count 'sends the snapshot' || true; }

measure_join() {
  local rate sent_before
  rate=$(figure update rate)
  run_step settle settle '1 2 3'
  begin_step join '1 2 3' --rate $((${rate%.*} / 2 + 1))
  # The generator's warm-up, and the time in which it measures the latency before the join. Like the
  # join, that time is long enough to include snapshots.
  sleep $((5 + ${seconds:-120}))
  sent_before=$(snapshots_sent)
  start_other_node 4 --peers 127.0.0.1:19101,127.0.0.1:19102,127.0.0.1:19103
  kill -USR1 "$generator_pid"
  end_step join
  record join snapshots $(($(snapshots_sent) - sent_before))
}

setting() { curl --silent "http://$(address_of 1)/settings" | field "$1"; }

measure_cluster() {
  local n
  for n in 1 2 3; do start_server "$n"; done
  await_servers
  if [[ $system == anchor && $size == "${sizes[-1]}" ]]; then
    note "anchor runs at feature level $(setting feature_level)."
    curl --silent "http://$(address_of 1)/metrics" | grep '^anchor_history_bytes' >/dev/null ||
      note "This anchor does not report the size of its history, so the bounds are too low."
  fi
  run_step create fill '1 2 3' --limit $((3 * limit))s
  if selected updates || joins; then measure_updates; fi
  if restarts; then measure_restart; fi
  if joins; then measure_join; fi
}

restarts() { selected restart && [[ $size == "${sizes[-1]}" ]]; }
joins() { selected join && [[ $system == anchor && $size == "${sizes[-1]}" ]]; }

# Prints the bytes of memory that are available, within the limit of a container.
available_memory() {
  {
    awk '/^MemAvailable/ { printf "%.0f\n", $2 * 1024 }' /proc/meminfo
    cat /sys/fs/cgroup/{memory.max,memory/memory.limit_in_bytes} 2>/dev/null || true
  } | grep '^[0-9]' | sort --numeric-sort | sed -n 1p
}

measure_fill() {
  # The quota counts an object with its key and some overhead.
  local needed=$((size * 100 * 10500)) available quota
  local memory=$((needed * 13 / 10 + (256 << 20)))
  available=$(available_memory)
  if ((available < memory)); then
    note "**Too little memory to fill a server to $size MB**: that may need" \
      "$((memory >> 20)) MiB, and $((available >> 20)) MiB are available. See --fill-megabytes."
    return
  fi
  start_other_node 1
  await_servers
  quota=$(setting quota_bytes)
  if ((quota < needed)); then
    note "**The default quota on this machine, $((quota >> 20)) MiB, is too small for $size MB.**" \
      "It was raised to $((needed >> 20)) MiB to fill the server."
    curl --silent --show-error --fail --output /dev/null --request PUT \
      --json "{\"quota_bytes\":$needed}" "http://$(address_of 1)/settings"
  fi
  run_step fill fill 1 --limit $((3 * limit))s
}

# on_new_cluster FUNCTION: calls the function in a subshell, so that a failure ends only the
# measurements of this cluster.
on_new_cluster() {
  prepare_directory
  (
    trap remove_cluster EXIT
    trap 'exit 130' TERM
    "$1"
  ) &
  # The handlers of anchor_cluster.sh stop this process if the script is interrupted.
  pids=($!)
  if ! wait "${pids[0]}"; then
    note "**The measurements of $system with $size MB have failed**, and their rows are incomplete."
    status=1
  fi
  pids=()
}

parse_options "$@"
read -ra sizes <<<"${megabytes//,/ }"
export LC_NUMERIC=C no_proxy=127.0.0.1
unset "${!ETCD@}"
! selected anchor || require_anchor
for program in etcd go; do
  command -v "$program" >/dev/null || fail "$program is missing; ./dev bench objects installs it"
done
require_free_ports
rm -rf "$kept" && mkdir -p "$kept"
: >"$results"
GO111MODULE=off GOPATH=/usr/share/gocode go build -o "$generator" "$here"/objects/*.go

for size in "${sizes[@]}"; do
  for system in ${systems//,/ }; do
    if selected updates || restarts || joins; then on_new_cluster measure_cluster; fi
  done
done
if selected fill && selected anchor; then
  system=anchor size=$fill_megabytes
  on_new_cluster measure_fill
fi
! selected etcd || record note - "etcd has version $(etcd --version | awk 'NR == 1 { print $3 }')."
record note - "The machine has $(nproc) cores, and the run took $SECONDS seconds."
awk -v sizes="${sizes[*]}" -v fill_size="$fill_megabytes" -f "$here/objects/table.awk" "$results"
exit "$status"
