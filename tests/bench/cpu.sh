# shellcheck shell=bash disable=SC2154  # driver.sh sets the options
# ./dev bench cpu [--mode put] [--loads "1/1 64/16 256/16 256/256"] [--seconds 8]
#
# Measures the CPU time and the system calls of one operation, for each thread of three servers and
# for the client. On a busy machine these figures vary less than throughput does.
#
# A load is CLIENTS/CONNECTIONS. Threads with the same name share a row. System calls are counted
# by perf, which needs root for that; without it the column is empty.

option mode put '[a-z]+'
option loads '1/1 64/16 256/16 256/256' "($positive/$positive *)+"
option seconds 8
parse_options "$@"

count_calls=(perf stat --field-separator ' ' --event raw_syscalls:sys_enter)

# thread_times LABEL: prints the label, id, process, name and CPU nanoseconds of each thread.
thread_times() {
  local number task process name nanoseconds
  for number in 1 2 3; do
    process=follower-n$number
    [[ $leader != "${addresses[number]}" ]] || process=leader
    for task in "/proc/${pids[$number]}/task/"*; do
      read -r name <"$task/comm" && read -r nanoseconds _ <"$task/schedstat" || continue
      [[ $name != anchor && $name != jemalloc* ]] || name=workers
      [[ ${task##*/} != "${pids[$number]}" ]] || name=loop
      echo "$1 ${task##*/} $process $name $nanoseconds"
    done
  done
}

# measure CLIENTS CONNECTIONS: runs a load, and prints the lines that print_table reads.
measure() {
  local counters=() json
  local load=("$anchorctl" bench "$mode" -q -o json --endpoints "$leader" --clients "$1"
    --connections "$2" --keys 10000 --value-bytes 256 --warmup 0s)
  : | tee "$data/server-calls" >"$data/client-calls"
  if "${count_calls[@]}" true 2>/dev/null; then
    counters=("${count_calls[@]}" --output "$data/server-calls" --per-thread
      --pid "${pids[1]},${pids[2]},${pids[3]}" --
      "${count_calls[@]}" --output "$data/client-calls" --)
  fi
  "${load[@]}" --duration 2s >/dev/null
  thread_times before
  json=$("${counters[@]}" /usr/bin/time --output "$data/client-time" --format 'client %U %S %x' \
    "${load[@]}" --duration "${seconds}s") || true
  thread_times after
  grep '^client .* 0$' "$data/client-time" || fail "the load had errors: $json"
  sed -nE 's/^.*-([0-9]+) ([0-9]+) .*/calls \1 \2/p' "$data/server-calls"
  sed -nE 's/^([0-9]+) .*/calls client \1/p' "$data/client-calls"
  echo "result $(field ops <<<"$json") $(field p50_us <<<"$json") $(field p99_us <<<"$json")"
}

print_table() {
  awk -v title="$1" -v seconds="$seconds" '
    function add(key, id) { us[key] += spent[id] / ops; count[key] += calls[id] / ops }
    function row(label, key) {
      printf "  %-16s %9.2f %13s\n", label, us[key], counted ? sprintf("%.3f", count[key]) : ""
    }
    $1 == "before" { spent[$2] -= $5 / 1000 }
    $1 == "after" { spent[$2] += $5 / 1000; ids[++n] = $2; process[n] = $3; name[n] = $4 }
    $1 == "client" { spent["client"] = ($2 + $3) * 1e6 }
    $1 == "calls" { calls[$2] = $3; counted = 1 }
    $1 == "result" { ops = $2; p50 = $3; p99 = $4 }
    END {
      printf "%s: %d/s, p50 %.2f ms, p99 %.2f ms\n", title, ops / seconds, p50 / 1000, p99 / 1000
      printf "  %-16s %9s %13s\n", "", "CPU us", "system calls"
      for (i = 1; i <= n; ++i) {
        add(process[i], ids[i]); add(process[i] name[i], ids[i])
        add("servers", ids[i]); add("sum", ids[i])
      }
      add("client", "client"); add("sum", "client")
      for (i = 1; i <= n; ++i) {
        if (!shown[process[i]]++) row(process[i], process[i])
        if (!shown[process[i] name[i]]++) row("  " name[i], process[i] name[i])
      }
      row("servers", "servers"); row("client", "client"); row("sum", "sum")
    }' "$data/cpu.txt"
}

start_anchor
for load in $loads; do
  leader=$(find_leader)
  measure "${load%/*}" "${load#*/}" >"$data/cpu.txt"
  print_table "$mode, ${load%/*} clients over ${load#*/} connections"
done
