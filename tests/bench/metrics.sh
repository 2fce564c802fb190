# shellcheck shell=bash disable=SC2154  # driver.sh sets the options
# ./dev bench metrics [--rounds 5] [--seconds 4] [--scrapes 2000]
#
# Measures the processor time that three servers need if Prometheus scrapes them every second, as a
# fraction of what they need while 64 clients write.
#
# Two rounds of puts differ by more than a scrape costs. So the script does not compare puts with
# and without scrapes. It measures many scrapes in sequence, and separately one second of puts. It
# prints both for each round, and the median of their ratios.

option rounds 5
option seconds 4
option scrapes 2000
parse_options "$@"

# Prints the processor time of all servers together for one second of puts, and the number of puts
# in a second.
put() {
  local before json
  before=$(cpu_time "${pids[@]}")
  json=$("$anchorctl" bench put -q -o json --endpoints "$endpoints" --clients 64 \
    --warmup 0s --duration "${seconds}s")
  echo "$((($(cpu_time "${pids[@]}") - before) / seconds)) $(field ops_per_second <<<"$json")"
}

# Prints the processor time of all servers together for one scrape of each.
scrape() {
  local before url urls
  before=$(cpu_time "${pids[@]}")
  for url in "${addresses[@]}"; do
    mapfile -t urls < <(yes "http://$url/metrics" | head -n "$scrapes")
    printf 'url = "%s"\noutput = "/dev/null"\n' "${urls[@]}" |
      curl --silent --show-error --fail --config -
  done
  echo $((($(cpu_time "${pids[@]}") - before) / scrapes))
}

start_anchor
put >/dev/null
ratios=()
printf '%5s %8s %20s %24s %8s\n' round puts/s "CPU us, 1 s of puts" "CPU us, 1 scrape each" ratio
for ((round = 1; round <= rounds; ++round)); do
  read -r busy rate < <(put)
  scraped=$(scrape)
  ratios+=("$(awk -v a="$scraped" -v b="$busy" 'BEGIN { printf "%.3f %%", 100 * a / b }')")
  printf '%5s %8.0f %20s %24s %8s\n' "$round" "$rate" "$busy" "$scraped" "${ratios[-1]}"
done
echo
echo "processor time for one scrape every second, relative to that for the puts:" \
  "$(printf '%s\n' "${ratios[@]}" | sort -g | sed -n "$(((rounds + 1) / 2))p")"
