# shellcheck shell=bash disable=SC2154  # driver.sh sets the options
# ./dev bench overload [--seconds 8]
#
# Measures three servers on the loopback interface under a tenth up to ten times of the load that
# they can handle: throughput, latency and refusals. Clients put values of 256 bytes on all servers.
#
# First, 4,096 clients in a closed loop measure the peak. Then requests are sent at multiples of
# that rate, whether or not earlier ones have been answered. At most 100,000 are in flight, over 256
# connections. Latency counts from when a request was due, so it includes the wait at the client.
# The load shares the servers' cores, but at a lower priority.
#
# Meanwhile curl puts a key 20 times, each time over a new connection. The last columns show how
# many of these requests were refused, and the median and longest time until an answer of any kind.
#
# Fails if the leader is deposed, if throughput falls below half of the peak at twice the load or
# more, if a server uses more than 1 GiB of memory, or if a server is not ready at the end.

option seconds 8
parse_options "$@"

load() {
  nice -n 10 "$anchorctl" bench put -q -o json --endpoints "$endpoints" --warmup 2s \
    --duration "${seconds}s" "$@" 2>>"$data/overload.log" || true
}

# Prints how many of the requests over new connections were refused ("3/20"), and the median and the
# longest time until an answer, in milliseconds.
newcomers() {
  local number
  sleep 2
  for ((number = 1; number <= 20; ++number)); do
    curl --silent --max-time 10 --output /dev/null --write-out '%{http_code} %{time_total}\n' \
      --request PUT --data x "http://${addresses[1]}/kv/newcomer" || true
    sleep 0.2
  done | sort -n -k 2 | awk '
    { refused += $1 != 200; times[NR] = 1000 * $2 }
    END { printf "%d/%d %.0f %.0f\n", refused, NR, times[int((NR + 1) / 2)], times[NR] }'
}

leader_and_term() {
  local url json
  for url in "${addresses[@]}"; do
    json=$(curl --silent --max-time 2 "http://$url/status")
    [[ $json =~ ^\{\"node_id\":\"[^\"]*\",\"role\":\"Leader\" ]] || continue
    echo "$url, term $(field term <<<"${json%%\"peers\"*}")"
  done
}

# Prints the maximum memory that any server has used so far, in MiB.
most_memory() {
  local pid
  for pid in "${pids[@]}"; do echo $(($(most_resident "$pid") / 1024)); done | sort -n | tail -1
}

start_anchor
before=$(leader_and_term)
[[ -n $before ]] || fail "the cluster has no leader"
peak=$(load --clients 4096 --connections 256 | field ops_per_second)
echo "peak: $peak puts/s with 4,096 clients in a closed loop"
echo
row='%6s %9s %9s %10s %8s %11s %11s %11s %9s %9s %8s %8s\n'
# shellcheck disable=SC2059
printf "$row" load "due/s" "served/s" "refused/s" unknown p50 p99 p99.9 memory \
  refused median longest
failed=0
for factor in 0.1 0.25 0.5 1 2 5 10; do
  rate=$(awk -v p="$peak" -v f="$factor" 'BEGIN { printf "%d", p * f }')
  newcomers >"$data/newcomers" &
  json=$(load --rate "$rate" --clients 100000 --connections 256)
  wait "$!"
  read -r refused median longest <"$data/newcomers"
  memory=$(most_memory)
  served=$(field ops_per_second <<<"$json")
  # shellcheck disable=SC2059
  printf "$row" "${factor}x" "$rate" "${served%.*}" \
    "$(($(field refused <<<"$json") / seconds))" "$(field unknown <<<"$json")" \
    "$(field p50_us <<<"$json") us" "$(field p99_us <<<"$json") us" \
    "$(field p999_us <<<"$json") us" "$memory MiB" "$refused" "$median ms" "$longest ms"
  if awk -v s="$served" -v p="$peak" -v f="$factor" 'BEGIN { exit !(f >= 2 && s < p / 2) }'; then
    echo "WRONG: throughput is less than half of the peak at ${factor}x"
    failed=1
  fi
  ((memory < 1024)) || { echo "WRONG: a server uses $memory MiB of memory" && failed=1; }
done
for url in "${addresses[@]}"; do
  wait_for "$url" curl --silent --fail --max-time 1 "http://$url/readyz"
done
after=$(leader_and_term)
echo
echo "leader before: $before; after: $after"
[[ $before == "$after" ]] || { echo "WRONG: the leader was deposed" && failed=1; }
exit "$failed"
