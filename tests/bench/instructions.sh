# shellcheck shell=bash disable=SC2154  # driver.sh sets the options
# ./dev bench instructions [--size 3] [--seconds 20] [--value-bytes 256] [DIRECTORY...]
#
# Counts the instructions of all servers for one put, with valgrind. 256 clients write through the
# leader on 16 connections. Unlike a time, this figure shows a change of one percent.
#
# Each DIRECTORY has anchor and anchorctl of another version, with which this one is compared. What
# the idle servers need in the same time is subtracted, since valgrind slows only the puts down.
# Versions up to 1ac75ca do not start under valgrind. The profiles stay in build/bench/instructions.

option size 3
option seconds 20
option value_bytes 256
allow_operands '[^-].*'
parse_options "$@"
server_options=(--io-threads 0 --slow-request 0s --election-timeout 3s "${server_options[@]}")

# profile NAME COMMAND...: prints the servers' instructions during the command.
profile() {
  local name=$1 pid
  for pid in "${pids[@]}"; do vgdb --pid="$pid" zero; done &>/dev/null
  "${@:2}" >"$scratch/output" || fail "the load had errors: $(<"$scratch/output")"
  for pid in "${pids[@]}"; do
    vgdb --pid="$pid" dump &>/dev/null
    mv "$scratch/profile.$pid."* "$data/$name.$pid"
    sed -n 's/^totals: //p' "$data/$name.$pid"
  done | awk '{ sum += $1 } END { printf "%.0f\n", sum }'
}

# measure DIRECTORY: sets $instructions.
measure() {
  local idle busy load
  [[ -x $1/anchor && -x $1/anchorctl ]] || fail "$1 lacks anchor or anchorctl"
  programs=$scratch
  printf '#!/usr/bin/env bash\nexec valgrind -q --tool=callgrind %q %q "$@"\n' \
    "--callgrind-out-file=$scratch/profile.%p" "$(realpath "$1/anchor")" >"$programs/anchor"
  chmod +x "$programs/anchor"
  ln -sf "$(realpath "$1/anchorctl")" "$programs"
  start_anchor "$size"
  load=("$build/anchorctl" bench put -q -o json --endpoints "$(find_leader)" --clients 256
    --connections 16 --keys 1000 --value-bytes "$value_bytes" --warmup 0s)
  "${load[@]}" --duration 3s >/dev/null
  idle=$(profile idle sleep "$seconds")
  busy=$(profile puts "${load[@]}" --duration "${seconds}s")
  instructions=$(((busy - idle) / $(field ops <"$scratch/output")))
  remove_servers
}

measure "$programs"
own=$instructions
echo "this version: $own instructions for each put"
for other in "${operands[@]}"; do
  measure "$other"
  awk -v name="$other" -v other="$instructions" -v own="$own" \
    'BEGIN { printf "%s: %d; this version needs %+.1f %%\n", name, other, 100 * own / other - 100 }'
done
