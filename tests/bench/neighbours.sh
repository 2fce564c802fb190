# shellcheck shell=bash disable=SC2154  # driver.sh sets the options
# ./dev bench neighbours [OPTION...] [NEIGHBOUR...]
#
# Runs a quiet client beside each greedy neighbour, on anchor and on etcd, and prints a table in
# Markdown. Exits with 1 if anchor misses a goal, or if a measurement is missing.
#
# --systems NAME,...    anchor, etcd (default: both)
# --seconds N           time for which each neighbour stays (default: 7)
# --limit N             maximum seconds to wait for a neighbour's single command (default: 20)
# --memory N            a server is killed when it has more than N MiB resident (default: 3072)
#
# Each system runs three servers with default options, 205,000 keys and access control. The quiet
# client and the neighbour are two users, and both use the leader and the same follower. Each
# second, the quiet client renews a lock of 5 s, lists 3 MB twice, and writes 20 times to a key that
# it watches. It repeats no request, and gives up after 5 s or the bound, whichever is longer.
#
# Each connection of a neighbour sends one command after another. By default, all of these run:
#
#   NEIGHBOUR     connections   command
#   none                    0
#   sorted-page            32   sort all keys by value, and return 100
#   sorted-all              8   sort all keys by value, and return all
#   sorted-txn              8   128 such sorts in a transaction; each returns one key
#   pages-64               64   read ten keys at a past revision
#   pages-256             256   the same
#   watches                 8   500 watches that read the history; 205,000 events are one command
#   pipelines             512   500 pipelined reads of one key through the JSON gateway
#   comparisons            16   a put that depends on 16 comparisons of all keys
#   fan-out                 8   12,500 watches and 16 writers of one key; 128 events are one command
#   large-txn              16   a transaction that puts 1.3 MB
#
# The goals are:
# - No election (counted in terms), no lost lock, and no failed request of the quiet client.
# - The p99 of each kind of its requests is within the bound: 500 ms plus twice the neighbour's
#   single command. That is the longest of up to three commands, watches or reads, on the idle
#   leader. Below 100 requests, the p99 is the maximum. An event's latency begins with its write.
# - Each request for the health or the status succeeds within 500 ms.
# - All is normal 2 s after the neighbour has left: each server answers a write and a list within
#   500 ms each.
#
# A cluster that is not normal and idle afterwards is replaced. neighbours/main.go says how to run
# the load on another cluster.

# The last two displace the history that others read.
neighbours='none sorted-page sorted-all sorted-txn pages-64 pages-256 watches pipelines comparisons
  fan-out large-txn'
option systems anchor,etcd 'anchor|etcd|anchor,etcd|etcd,anchor'
option seconds 7
option limit 20
option memory 3072
allow_operands "$(xargs <<<"$neighbours" | tr ' ' '|')"
parse_options "$@"
readonly table=$data/table.md notes=$data/notes.md
readonly missed=3 not_normal=4  # exit codes of the generator
status=0

# limit_memory NAME PID: kills the process if it is too large.
limit_memory() {
  local kib
  kib=$(resident "$2" 2>/dev/null) || return 0
  ((${kib:-0} > memory << 10)) || return 0
  kill -KILL "$2" || true
  echo "- $system, $neighbour: **$1 was killed** for using more than $memory MiB" >>"$notes"
}

# generate STEP: runs the generator, and sets $outcome to its exit code. All its waits have limits.
generate() {
  local n
  "$generator" --endpoints "$endpoints" --store "$system" --duration "${seconds}s" \
    --limit "${limit}s" "$1" >>"$table" 2>"$scratch/errors" &
  children=($!)
  # Hides the shell's messages about killed processes.
  {
    while kill -0 "${children[0]}"; do
      for n in "${!pids[@]}"; do limit_memory "server $n" "${pids[n]}"; done
      limit_memory 'the generator' "${children[0]}"
      sleep 0.5
    done
    outcome=0
    wait "${children[0]}" || outcome=$?
  } 2>/dev/null
  children=()
  sed "s/^/- $system, $neighbour: /" "$scratch/errors" >>"$notes"
}

# Succeeds if, within three seconds, the servers together use less than a fifth of a core.
becomes_idle() {
  local attempt before after
  for ((attempt = 0; attempt < 6; ++attempt)); do
    before=$(cpu_time "${pids[@]}") && sleep 0.5 && after=$(cpu_time "${pids[@]}") || return 1
    ((after - before >= 100000)) || return 0
  done
  return 1
}

start_cluster() {
  if [[ $system == anchor ]]; then start_anchor; else start_etcd --logger zap --log-level warn; fi
  generate prepare
  ((outcome == 0)) || fail "cannot prepare $system; the logs are in $data"$'\n'"$(<"$notes")"
  if [[ $system == anchor ]]; then
    ANCHOR_USER=root ANCHOR_PASSWORD=neighbours "$anchorctl" auth enable --insecure-peers
  else
    etcdctl --endpoints "$endpoints" auth enable
  fi >/dev/null
  becomes_idle || true
}

# The logs stay in a directory that is named after the cluster's last neighbour.
remove_cluster() {
  remove_servers
  [[ ! -d $data/$system ]] || mv "$data/$system" "$data/$system-until-$neighbour"
}

measure() {
  ((${#pids[@]} > 0)) || start_cluster
  echo "$(date +%T) $system: $neighbour (processes ${pids[*]})" >&2
  generate "$neighbour"
  case $outcome in
    0) ;;
    "$missed" | "$not_normal") [[ $system != anchor ]] || status=1 ;;
    *) echo "| $system | $neighbour |||||||||| **not measured** |" >>"$table" && status=1 ;;
  esac
  { ((outcome == 0 || outcome == missed)) && becomes_idle; } || remove_cluster
}

build_generator "$here"/neighbours/*.go
"$generator" header >"$table"
for system in ${systems//,/ }; do
  for name in $neighbours; do
    [[ " ${operands[*]:-$name} " == *" $name "* ]] || continue
    neighbour=$name
    measure
  done
  remove_cluster
done
cat "$table"
echo
uniq "$notes"
[[ $systems != *etcd* ]] || etcd --version | awk 'NR == 1 { print "- etcd has version " $3 "." }'
echo "- Each neighbour stayed for $seconds s. The run took $SECONDS s on $(nproc) cores."
exit "$status"
