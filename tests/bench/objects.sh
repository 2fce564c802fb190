# shellcheck shell=bash disable=SC2154  # driver.sh sets the options
# ./dev bench objects [OPTION...]
#
# Compares anchor with etcd under the load of a large Kubernetes cluster, and prints a table in
# Markdown.
#
# --only PART,...       updates, restart, join, fill (default: all)
# --systems NAME,...    anchor, etcd (default: both)
# --megabytes N,...     sizes of the data (default: 200,2000)
# --fill-megabytes N    size of the data in the part "fill" (default: 10000)
# --seconds N           measure updates for exactly this time (default: for 30 seconds, and until
#                       each anchor server has saved two snapshots)
# --limit N             maximum seconds to wait for snapshots, a restart or a join; filling may take
#                       three times as long (default: 300)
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
# A cluster is filled once for each size. Restart and join use the cluster of the last size.

parts=updates,restart,join,fill
option only $parts "(${parts//,/|})(,(${parts//,/|}))*"
option systems anchor,etcd 'anchor|etcd|anchor,etcd|etcd,anchor'
option megabytes 200,2000 "$positive(,$positive)*"
option fill_megabytes 10000
option seconds ''
option limit 300
parse_options "$@"
readonly results=$data/results.tsv revisions=$scratch/revisions
status=0

# selected NAME: succeeds if the options include this part or system.
selected() { [[ ,$only,$systems, == *,$1,* ]]; }

# --- Steps and their figures. $system and $size say which cluster is running. -------------------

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
  for n in $2; do servers+=("${pids[n]},${addresses[n]},$data/$system/n$n"); done
  [[ $1 == settle ]] || echo "$(date +%T) $system, $size MB: $1 (processes ${pids[*]})" >&2
  "$generator" --anchor="$is_anchor" --objects $((100 * size)) --revisions "$revisions" \
    --limit "${limit}s" "${@:3}" "$1" "${servers[@]}" >"$data/step.tsv" &
  children=($!)
}

# end_step LABEL: waits for the generator, and records its figures under this label.
end_step() {
  local name value
  # Hides the shell's message about a server that the generator has killed.
  wait "${children[0]}" 2>/dev/null || fail "the step '$1' has failed; the logs are in $data"
  children=()
  while read -r name value; do record "$1" "$name" "$value"; done <"$data/step.tsv"
  rm "$data/step.tsv"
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
    --retry "$limit" --retry-delay 1 "http://${addresses[victim]}/snapshot" ||
    fail "server $victim did not save a snapshot; the logs are in $data"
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
  start_server "$(cluster add)"
  kill -USR1 "${children[0]}"
  end_step join
  record join snapshots $(($(snapshots_sent) - sent_before))
}

measure_cluster() {
  if [[ $system == anchor ]]; then
    start_anchor
  else
    start_etcd --logger zap --log-level warn --quota-backend-bytes $(((8192 + 4 * size) << 20))
  fi
  if [[ $system == anchor && $size == "${sizes[-1]}" ]]; then
    note "anchor runs at feature level $(setting feature_level)."
    curl --silent "http://${addresses[1]}/metrics" | grep '^anchor_history_bytes' >/dev/null ||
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
  start_anchor 1
  quota=$(setting quota_bytes)
  if ((quota < needed)); then
    note "**The default quota on this machine, $((quota >> 20)) MiB, is too small for $size MB.**" \
      "It was raised to $((needed >> 20)) MiB to fill the server."
    curl --silent --show-error --fail --output /dev/null --request PUT \
      --json "{\"quota_bytes\":$needed}" "http://${addresses[1]}/settings"
  fi
  run_step fill fill 1 --limit $((3 * limit))s
}

# on_new_cluster FUNCTION: calls the function in a subshell, so that a failure ends only the
# measurements of this cluster.
on_new_cluster() {
  rm -f "$revisions"
  (
    trap stop_all EXIT
    trap 'exit 130' TERM
    "$1"
  ) &
  children=($!)
  if ! wait $!; then
    note "**The measurements of $system with $size MB have failed**, and their rows are incomplete."
    status=1
  fi
  children=()
}

read -ra sizes <<<"${megabytes//,/ }"
build_generator "$here"/objects/*.go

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
