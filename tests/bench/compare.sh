# shellcheck shell=bash disable=SC2154  # driver.sh sets the options
# ./dev bench [etcd] [--rounds 3] [--seconds N] [--before DIRECTORY]
#                    [--only put|get|txn|list|grant|keepalive|watch]
#
# Compares anchor with etcd. Each runs with three nodes and its default options, so every write is
# synced. The nodes and the load share one machine and one disk. Each client sends its next request
# when it has its answer. The loads are:
#
# - puts and linearizable gets of 256-byte values
# - transactions that compare a key and put two
# - lists of 1,000 keys
# - grants of leases, and keep-alives of 10,000 leases
# - events to 100 watchers of all keys, while 16 clients put
#
# --before names a directory with anchor and anchorctl of another version, which then runs in each
# round too, and gets a table of its own.
#
# Clients choose from 10,000 keys at random, and send all requests to the leader.
#
# With "etcd", both systems get the same load from etcd_load.go (etcd's Go client, gRPC), for 3
# seconds each and without lists. An event's latency runs from the put to the watcher. The
# generator's share is its part of the CPU time that it and the servers use together.
#
# Otherwise a load takes 8 seconds, and each system is measured through the interface that its users
# have: anchor by `anchorctl bench` (C++, HTTP/1.1), and etcd by etcd_load.go.
#
# - The clients run on the cores that the nodes need, so their cost affects the figures. etcd's
#   client library costs more than anchorctl.
# - etcd's clients share 16 HTTP/2 connections, as in etcd's own benchmark. In the first row of a
#   pair, anchor's clients share 16 connections too, with pipelining. In the second row, each has a
#   connection of its own; this row is compared with the same runs of etcd.
# - watch_load.cc counts anchor's events, with a connection for each watcher, and etcd_load.go
#   counts etcd's, over 16 connections. The writes are those of the put load. "ops" are the events
#   of all watchers together.
#
# A round runs every load on a new cluster of each system, one at a time; with "etcd" they take
# turns to be first. The table has the medians of the rounds, and a ratio is the median of the
# rounds' ratios. A run with errors does not count, and makes the command fail.

same_client() { [[ $measurement == etcd ]]; }

# A load is MODE/CLIENTS/CONNECTIONS.
if same_client; then
  option seconds 3
  option only '' 'put|get|txn|grant|keepalive|watch'
  warmup=1
  loads=(put/{1/1,64/16,256/16} {get,txn}/64/16 watch/16/16 {grant,keepalive}/64/16)
else
  option seconds 8
  option only '' 'put|get|txn|list|grant|keepalive|watch'
  warmup=2
  loads=({put,get}/{1/1,64/16,64/64,256/16,256/256} txn/64/{16,64} list/16/16
    {grant,keepalive}/64/16 watch/16/16)
fi
option rounds 3
option before '' '.+'
parse_options "$@"
readonly results=$data/results.tsv
status=0

# run_load MODE CLIENTS CONNECTIONS: prints the figures as JSON.
run_load() {
  local leader client flags times=(--warmup "${warmup}s" --duration "${seconds}s")
  leader=$(find_leader) || return
  flags=(--endpoints "$leader" --clients "$2" --connections "$3" --keys 10000 --value-bytes 256)
  if same_client; then
    "$generator" --mode "$1" "${flags[@]}" "${times[@]}" --writers "$2" --server-pids "${pids[*]}"
    return
  fi
  client=("$generator" --mode "${1/watch/put}")
  [[ $system == etcd ]] || client=("$anchorctl" bench "${1/watch/put}" -q -o json)
  if [[ $1 != watch ]]; then
    "${client[@]}" "${flags[@]}" "${times[@]}"
    return
  fi
  "${client[@]}" "${flags[@]}" --warmup 0s --duration $((warmup + seconds + 60))s &>/dev/null &
  children+=($!)
  if [[ $system == etcd ]]; then
    "$generator" --mode watch "${flags[@]}" "${times[@]}"
  else
    bench_watch_load --endpoint "$leader" --warmup "$warmup" --seconds "$seconds"
  fi
}

# record ROUND SIDE MODE CLIENTS CONNECTIONS: runs a load, and appends a line to the results.
record() {
  local name figures=() title="round $1, $2, $3 with $4 clients over $5 connections"
  if run_load "${@:3}" >"$scratch/figures"; then
    for name in ops_per_second p50_us p99_us ops generator_cpu_us servers_cpu_us; do
      figures+=("$(field "$name" <"$scratch/figures")")
    done
    { printf '%s\t' "$@" "${figures[@]}" && echo; } >>"$results"
    printf '%s: %.0f operations/s\n' "$title" "${figures[0]}" >&2
  else
    echo "bench: $title had errors, and does not count" >&2
    status=1
  fi
  stop_children
}

# run_loads ROUND SIDE: the side is anchor, etcd or before.
run_loads() {
  local load mode clients connections
  case $2 in
    anchor) start_anchor ;;
    before) programs=$before start_anchor ;;
    etcd) start_etcd --log-level error ;;
  esac
  for load in "${loads[@]}"; do
    IFS=/ read -r mode clients connections <<<"$load"
    [[ $mode == "${only:-$mode}" && ($2 != etcd || $connections -le 16) ]] || continue
    record "$@" "$mode" "$clients" "$connections"
  done
  remove_servers
}

# print_table SIDE: compares that side with etcd, in Markdown.
print_table() {
  awk -F'\t' -v side="$1" -v rounds="$rounds" '
    # Returns the median of "ours", "theirs" or "ratio", over the rounds that count for both.
    function median(figure, which, values, n, r, j, a, e, v) {
      for (r = 1; r <= rounds; ++r) {
        a = value[load, r, figure]; e = value[rival[load], r, figure]
        if (a == "" || e == "") continue
        v = which == "ours" ? a : which == "theirs" ? e : e > 0 ? a / e : 0
        for (j = ++n; j > 1 && values[j - 1] > v; --j) values[j] = values[j - 1]
        values[j] = v
      }
      return (values[int((n + 1) / 2)] + values[int(n / 2) + 1]) / 2
    }
    function pair(figure, format) {
      return sprintf(" " format " / " format " |", median(figure, "ours"), median(figure, "theirs"))
    }
    function ratio(figure) { return sprintf(" %.2f |", median(figure, "ratio")) }
    $2 == side || $2 == "etcd" {
      load = $2 == side ? $3 " | " $4 " | " $5 : $3 $4
      if ($2 == side && !(load in rival)) { order[++rows] = load; rival[load] = $3 $4 }
      value[load, $1, "rate"] = $6 + 0
      value[load, $1, "p50"] = $7 / 1000
      value[load, $1, "p99"] = $8 / 1000
      if ($11 + 0 == 0) next
      cpu = " CPU share of the generator | CPU of the servers in µs per operation | ratio |"
      value[load, $1, "share"] = 100 * $10 / ($10 + $11)
      value[load, $1, "cpu"] = $11 / $9
    }
    END {
      print "\nEach pair of figures is " side " / etcd.\n"
      print "| load | clients | connections | operations/s | ratio | p50 in ms | p99 in ms" \
            " | ratio |" cpu "\n|---|--:|--:|--:|--:|--:|--:|--:|" (cpu ? "--:|--:|--:|" : "")
      for (row = 1; row <= rows; ++row) {
        load = order[row]
        if (!median("rate", "ours")) continue
        print "| " load " |" pair("rate", "%.0f") ratio("rate") pair("p50", "%.2f") \
              pair("p99", "%.2f") ratio("p99") \
              (cpu ? pair("share", "%.0f%%") pair("cpu", "%.1f") ratio("cpu") : "")
      }
    }' "$results"
}

: >"$results"
build_generator "$here/etcd_load.go"
sides=(anchor etcd)
for ((round = 1; round <= rounds; ++round)); do
  for side in "${sides[@]}" ${before:+before}; do run_loads "$round" "$side"; done
  ! same_client || sides=("${sides[1]}" "${sides[0]}")
done
for side in ${before:+before} anchor; do print_table "$side"; done
exit "$status"
