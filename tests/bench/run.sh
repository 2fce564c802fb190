#!/usr/bin/env bash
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
#   tests/bench/run.sh [--rounds 3] [--seconds 8] [--before DIRECTORY]
#                      [--only put|get|txn|list|grant|keepalive|watch]
#                                                        after ./dev build; ./dev bench calls it
#
# --before names a directory with anchor and anchorctl of another version, which then runs in each
# round too, and gets a table of its own.
#
# Each system is measured through the interface that its users have: anchor by `anchorctl bench`
# (C++, HTTP/1.1), etcd by etcd_load.go (its Go client, gRPC). Both choose from 10,000 keys at
# random and send all requests to the leader.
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
# A round runs every load on a new anchor cluster, then on a new etcd cluster. Only one of them runs
# at a time. The result is the median of the rounds' ratios, not an absolute figure. A run with
# errors does not count, and makes the script fail.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
source "$here/anchor_cluster.sh"
results=$data/results.tsv
load_seconds=8
warmup_seconds=2
rounds=3
only=
before=

etcd_endpoints=127.0.0.1:19301,127.0.0.1:19302,127.0.0.1:19303
dropped=0

while (($# > 0)); do
  case $1 in
    --rounds) rounds=${2:-} ;;
    --seconds) load_seconds=${2:-} ;;
    --before) before=${2:?--before takes a directory} && shift 2 && continue ;;
    --only)
      [[ ${2:-} =~ ^(put|get|txn|list|grant|keepalive|watch)$ ]] ||
        { echo "bench: --only takes put, get, txn, list, grant, keepalive or watch" >&2 && exit 2; }
      only=$2
      shift 2
      continue
      ;;
    *) echo "usage: run.sh [--rounds N] [--seconds N] [--only MODE] [--before DIR]" >&2 && exit 2 ;;
  esac
  [[ ${2:-} =~ ^[1-9][0-9]*$ ]] || { echo "bench: $1 takes a number" >&2 && exit 2; }
  shift 2
done

start_etcd() {
  local i cluster=e1=http://127.0.0.1:19401,e2=http://127.0.0.1:19402,e3=http://127.0.0.1:19403
  rm -rf "$data/etcd" && mkdir -p "$data/etcd"
  for i in 1 2 3; do
    etcd --name "e$i" --data-dir "$data/etcd/e$i" --log-level error \
      --listen-client-urls "http://127.0.0.1:1930$i" \
      --advertise-client-urls "http://127.0.0.1:1930$i" \
      --listen-peer-urls "http://127.0.0.1:1940$i" \
      --initial-advertise-peer-urls "http://127.0.0.1:1940$i" \
      --initial-cluster "$cluster" --initial-cluster-state new >"$data/etcd/e$i.log" 2>&1 &
    pids+=($!)
  done
  wait_for etcd etcd_leader
}

etcd_leader() {
  ETCDCTL_API=3 etcdctl --endpoints "$etcd_endpoints" endpoint status -w simple 2>/dev/null |
    awk -F', ' '$5 == "true" { print $1; found = 1; exit } END { exit !found }'
}

# Prints the loads: mode, number of clients, connections to anchor, connections to etcd.
loads() {
  local mode
  for mode in put get; do
    echo "$mode 1 1 1"
    echo "$mode 64 16 16"
    echo "$mode 64 64 16"
    echo "$mode 256 16 16"
    echo "$mode 256 256 16"
  done
  echo "txn 64 16 16"
  echo "txn 64 64 16"
  echo "list 16 16 16"
  echo "grant 64 16 16"
  echo "keepalive 64 16 16"
  echo "watch 16 16 16"
}

chosen_loads() {
  loads | awk -v only="$only" 'only == "" || $1 == only'
}

# begin_writing COMMAND...: starts the writes that the watchers see, until end_writing() is called.
begin_writing() {
  local warmup_and_load=$((warmup_seconds + load_seconds + 60))
  "$@" --clients "$clients" --connections "$connections" --keys 10000 --value-bytes 256 \
    --warmup 0s --duration "${warmup_and_load}s" >/dev/null 2>&1 &
  writer=$!
}

end_writing() {
  kill "$writer" 2>/dev/null || true
  wait "$writer" 2>/dev/null || true
}

# watch_anchor LEADER and watch_etcd LEADER print the number of events that watchers received.
watch_anchor() {
  begin_writing "$anchorctl" bench put -q --endpoints "$1"
  "$root/build/bench_watch_load" --endpoint "$1" \
    --warmup "$warmup_seconds" --seconds "$load_seconds" || { end_writing && return 1; }
  end_writing
}

watch_etcd() {
  begin_writing "$data/etcd_load" --mode put --endpoints "$1"
  "$data/etcd_load" --mode watch --endpoints "$1" --connections "$connections" \
    --warmup "${warmup_seconds}s" --duration "${load_seconds}s" || { end_writing && return 1; }
  end_writing
}

# record ROUND SYSTEM MODE CLIENTS CONNECTIONS COMMAND...: runs a load and stores its results.
record() {
  local round=$1 system=$2 mode=$3 clients=$4 connections=$5 json
  shift 5
  local sizes=(--clients "$clients" --connections "$connections" --keys 10000 --value-bytes 256
    --warmup "${warmup_seconds}s" --duration "${load_seconds}s")
  [[ $mode != watch ]] || sizes=()
  if ! json=$("$@" "${sizes[@]}"); then
    echo "bench: round $round, $system $mode with $clients clients had errors," \
      "and does not count" >&2
    dropped=1
    return 0
  fi
  printf '%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n' "$round" "$system" "$mode" "$clients" "$connections" \
    "$(field ops_per_second <<<"$json")" "$(field p99_us <<<"$json")" \
    "$(field p50_us <<<"$json")" >>"$results"
  tail -1 "$results" | awk -F'\t' '{
    printf "round %s  %-6s  %s  %3s clients  %3s connections  %8.0f ops/s", $1, $2, $3, $4, $5, $6
    printf "  p50 %6.2f ms  p99 %7.2f ms\n", $8 / 1000, $7 / 1000 }' >&2
}

# run_anchor ROUND SYSTEM DIRECTORY: runs all loads with the programs in the directory.
run_anchor() {
  local round=$1 system=$2 anchor=$3/anchor anchorctl=$3/anchorctl mode clients connections leader
  start_anchor
  while read -r mode clients connections _; do
    leader=$(anchor_leader)
    if [[ $mode == watch ]]; then
      record "$round" "$system" watch "$clients" "$connections" watch_anchor "$leader"
      continue
    fi
    record "$round" "$system" "$mode" "$clients" "$connections" \
      "$anchorctl" bench "$mode" -q -o json --endpoints "$leader"
  done < <(chosen_loads)
  stop_nodes
}

run_etcd() {
  local round=$1 mode clients connections
  start_etcd
  while read -r mode clients connections; do
    if [[ $mode == watch ]]; then
      record "$round" etcd watch "$clients" "$connections" watch_etcd "$(etcd_leader)"
      continue
    fi
    record "$round" etcd "$mode" "$clients" "$connections" \
      "$data/etcd_load" --mode "$mode" --endpoints "$(etcd_leader)"
  done < <(chosen_loads | awk '{ print $1, $2, $4 }' | uniq)
  stop_nodes
}

# print_table SYSTEM: prints a row for each load: the medians of that system and of etcd, and the
# median of the rounds' ratios.
print_table() {
  awk -F'\t' -v name="$1" '
    function median(list, values, n, i, j, t) {
      n = split(list, values, " ")
      for (i = 2; i <= n; ++i)
        for (j = i; j > 1 && values[j] + 0 < values[j - 1] + 0; --j) {
          t = values[j]; values[j] = values[j - 1]; values[j - 1] = t
        }
      return n % 2 ? values[(n + 1) / 2] : (values[n / 2] + values[n / 2 + 1]) / 2
    }
    $2 == "etcd" { etcd_ops[$1, $3, $4] = $6; etcd_p99[$1, $3, $4] = $7 }
    $2 == name {
      key = $3 "\t" $4 "\t" $5
      if (!(key in seen)) { order[++rows] = key; seen[key] = 1 }
      runs[key] = runs[key] " " NR
      round[NR] = $1; mode[NR] = $3; clients[NR] = $4; ops[NR] = $6; p99[NR] = $7
    }
    END {
      line = "%-9s %7s %11s | %10s %10s %6s | %10s %10s %6s\n"
      printf line, "load", "clients", "connections", name "/s", "etcd/s", "ratio", \
             name " p99", "etcd p99", "ratio"
      for (r = 1; r <= rows; ++r) {
        a = e = x = ap = ep = xp = ""
        n = split(runs[order[r]], list, " ")
        for (i = 1; i <= n; ++i) {
          k = list[i]
          if (!((round[k], mode[k], clients[k]) in etcd_ops)) continue
          o = etcd_ops[round[k], mode[k], clients[k]]; p = etcd_p99[round[k], mode[k], clients[k]]
          a = a " " ops[k]; e = e " " o; x = x " " ops[k] / o
          ap = ap " " p99[k]; ep = ep " " p; xp = xp " " (p > 0 ? p99[k] / p : 0)
        }
        if (a == "") continue
        split(order[r], part, "\t")
        printf line, part[1], part[2], part[3], sprintf("%.0f", median(a)), \
               sprintf("%.0f", median(e)), sprintf("%.2f", median(x)), \
               sprintf("%.2f ms", median(ap) / 1000), sprintf("%.2f ms", median(ep) / 1000), \
               sprintf("%.2f", median(xp))
      }
    }' "$results"
}

require_anchor
for program in etcd etcdctl go; do
  command -v "$program" >/dev/null ||
    fail "$program is missing: apt-get install" \
      etcd-server etcd-client golang-go golang-etcd-server-dev
done
[[ -d /usr/share/gocode/src/go.etcd.io/etcd/clientv3 ]] ||
  fail "etcd's client library is missing: apt-get install golang-etcd-server-dev"

mkdir -p "$data"
: >"$results"
# Uses the client's source from the Debian package, and downloads nothing.
GO111MODULE=off GOPATH=/usr/share/gocode GOCACHE=$data/go-cache \
  go build -o "$data/etcd_load" "$here/etcd_load.go"

for ((round = 1; round <= rounds; ++round)); do
  run_anchor "$round" anchor "$(dirname "$anchor")"
  run_etcd "$round"
  [[ -z $before ]] || run_anchor "$round" before "$before"
done
[[ -z $before ]] || print_table before
print_table anchor
exit "$dropped"
