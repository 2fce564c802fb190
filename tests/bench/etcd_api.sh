#!/usr/bin/env bash
# Compares anchor's etcd API with etcd. Both get the same load from etcd_load.go, which uses etcd's
# Go client. Prints a table in Markdown.
#
#   tests/bench/etcd_api.sh [--rounds 3] [--seconds 3] [--only put|get|txn|watch|grant|keepalive]
#                                                   after ./dev build; ./dev bench etcd calls it
#
# Each system runs with three servers and its default options, so every write is synced. All
# requests go to the leader, over up to 16 connections. There are 10,000 keys or leases, and values
# have 256 bytes. Gets are linearizable. A transaction compares a key and puts two. In "watch", the
# clients put while 100 watchers observe all keys: an operation is an event that a watcher receives,
# and the latency runs from the put to the event.
#
# A round runs every load on a new cluster of each system, and the systems take turns to be first.
# The table has the medians of the rounds; a ratio is the median of the rounds' ratios. The
# generator's share is its part of the CPU time that it and the servers use together.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
source "$here/anchor_cluster.sh"
readonly results=$data/etcd_api.tsv generator=$data/etcd_load
readonly etcd_endpoints=127.0.0.1:23501,127.0.0.1:23502,127.0.0.1:23503
# The mode and the number of clients.
readonly loads=('put 1' 'put 64' 'put 256' 'get 64' 'txn 64' 'watch 16' 'grant 64' 'keepalive 64')
rounds=3
seconds=3
only=

while (($# > 0)); do
  if [[ $1 =~ ^--(rounds|seconds)$ && ${2:-} =~ ^[1-9][0-9]*$ ]] ||
    [[ $1 == --only && ${2:-} =~ ^(put|get|txn|watch|grant|keepalive)$ ]]; then
    declare "${1#--}=$2"
    shift 2
  else
    echo "usage: etcd_api.sh [--rounds N] [--seconds N] [--only LOAD]" >&2
    exit 2
  fi
done

start_anchor_servers() {
  local i
  rm -rf "$data/anchor" && mkdir -p "$data/anchor"
  for i in 1 2 3; do start_node "$i"; done
  endpoints=$anchor_endpoints
}

start_etcd_servers() {
  local i cluster=e1=http://127.0.0.1:23601,e2=http://127.0.0.1:23602,e3=http://127.0.0.1:23603
  rm -rf "$data/etcd" && mkdir -p "$data/etcd"
  for i in 1 2 3; do
    etcd --name "e$i" --data-dir "$data/etcd/e$i" --log-level error --initial-cluster "$cluster" \
      --{listen,advertise}-client-urls="http://127.0.0.1:2350$i" \
      --{listen,initial-advertise}-peer-urls="http://127.0.0.1:2360$i" &>"$data/etcd/e$i.log" &
    pids+=($!)
  done
  endpoints=$etcd_endpoints
}

leader() {
  etcdctl --endpoints "$endpoints" endpoint status |
    awk -F', ' '$5 == "true" { print $1; found = 1 } END { exit !found }'
}

# run_loads ROUND SYSTEM: appends a line to the results for each load.
run_loads() {
  local round=$1 system=$2 load mode clients json name
  "start_${system}_servers"
  wait_for "$system" etcdctl --endpoints "$endpoints" endpoint health
  for load in "${loads[@]}"; do
    read -r mode clients <<<"$load"
    [[ $mode == "${only:-$mode}" ]] || continue
    json=$("$generator" --endpoints "$(leader)" --mode "$mode" --server-pids "${pids[*]}" \
      --clients "$clients" --writers "$clients" --connections $((clients < 16 ? clients : 16)) \
      --warmup 1s --duration "${seconds}s") || fail "round $round: $system had errors in $mode"
    {
      printf '%s\t' "$round" "$system" "$mode" "$clients"
      for name in ops p99_us generator_cpu_us servers_cpu_us; do
        printf '%s\t' "$(field "$name" <<<"$json")"
      done
      echo
    } >>"$results"
    echo "round $round, $system, $load: $(field ops_per_second <<<"$json") operations/s" >&2
  done
  # A planned stop of a whole cluster would only wait for a successor of the leader.
  { kill -KILL "${pids[@]}" && stop_nodes; } 2>/dev/null
}

print_table() {
  awk -F'\t' -v rounds="$rounds" -v seconds="$seconds" '
    # Returns the median of a figure for a system, or for "ratio" that of anchor divided by etcd.
    function median(figure, side, values, r, j, v) {
      for (r = 1; r <= rounds; ++r) {
        v = value[load, figure, side == "ratio" ? "anchor" : side, r]
        if (side == "ratio") v /= value[load, figure, "etcd", r]
        for (j = r; j > 1 && values[j - 1] > v; --j) values[j] = values[j - 1]
        values[j] = v
      }
      return (values[int((rounds + 1) / 2)] + values[int(rounds / 2) + 1]) / 2
    }
    function both(figure, format) {
      return sprintf(format " / " format, median(figure, "anchor"), median(figure, "etcd"))
    }
    {
      load = $3 " | " $4
      if (!seen[load]++) order[++rows] = load
      value[load, "rate", $2, $1] = $5 / seconds
      value[load, "p99", $2, $1] = $6 / 1000
      value[load, "share", $2, $1] = 100 * $7 / ($7 + $8)
      value[load, "cpu", $2, $1] = $8 / $5
    }
    END {
      print "Each pair of figures is anchor / etcd.\n"
      print "| load | clients | operations/s | ratio | p99 in ms | CPU share of the generator" \
            " | CPU of the servers in µs per operation | ratio |"
      print "|---|--:|--:|--:|--:|--:|--:|--:|"
      for (row = 1; row <= rows; ++row) {
        load = order[row]
        printf "| %s | %s | %.2f | %s | %s | %s | %.2f |\n", load, both("rate", "%.0f"),
               median("rate", "ratio"), both("p99", "%.1f"), both("share", "%.0f%%"),
               both("cpu", "%.1f"), median("cpu", "ratio")
      }
    }' "$results"
}

require_anchor
for program in etcd etcdctl go; do
  command -v "$program" >/dev/null || fail "$program is missing; ./dev bench etcd installs it"
done
unset "${!ETCD@}"
mkdir -p "$data"
: >"$results"
GO111MODULE=off GOPATH=/usr/share/gocode go build -o "$generator" "$here/etcd_load.go"

systems=(anchor etcd)
for ((round = 1; round <= rounds; ++round)); do
  for system in "${systems[@]}"; do run_loads "$round" "$system"; done
  systems=("${systems[1]}" "${systems[0]}")
done
print_table
