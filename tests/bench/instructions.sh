#!/usr/bin/env bash
# ./dev bench instructions [--size 3] [--seconds 20] [--value-bytes 256] [DIRECTORY...]
#
# Counts the instructions of all servers for one put, with valgrind. 256 clients write through the
# leader on 16 connections. Unlike a time, this figure shows a change of one percent.
#
# Each DIRECTORY has anchor and anchorctl of another version, with which this one is compared. What
# the idle servers need in the same time is subtracted, since valgrind slows only the puts down.
# Versions up to 1ac75ca do not start under valgrind. The profiles stay in build/bench/instructions.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
source "$here/../cluster/harness/launcher.sh"
build=${here%/tests/bench}/build
data=$build/bench/instructions
scratch=$data/scratch
export PATH=$build:$PATH LC_NUMERIC=C no_proxy=127.0.0.1
export XDG_CONFIG_HOME=$data  # ignores the user's configuration of anchorctl
unset "${!ETCD@}"

fail() { echo "bench: $*" >&2 && exit 1; }

size=3 seconds=20 value_bytes=256 operands=()
while (($# > 0)) && [[ $1 != -- ]]; do
  if [[ $1 == --help ]]; then
    exec sed -n '1d; /^#/!q; s/^# \?//p' "$0"
  elif [[ $1 == [^-]* ]]; then
    operands+=("$1") && shift
  elif [[ "$1 ${2:-}" =~ ^--(size|seconds|value-bytes)\ [1-9][0-9]*$ ]]; then
    declare "${BASH_REMATCH[1]/-/_}=$2" && shift 2
  else
    echo "bench: cannot use '${*:1:2}'; see ./dev bench instructions --help" >&2 && exit 2
  fi
done
server_options=(--io-threads 0 --slow-request 0s --election-timeout 3s "${@:2}")
rm -rf "$data" && mkdir -p "$scratch"
trap 'close_cluster; rm -rf "$scratch" "$data"/anchor/n?' EXIT
trap 'exit 130' INT TERM

# field NAME: prints a number from the JSON on standard input.
field() { sed -n "s/.*\"$1\":\\([0-9.e+]*\\).*/\\1/p"; }

# Starts a cluster of $scratch/anchor, and sets $pids. Older programs start at level 1, so this
# raises the level to BENCH_LEVEL, or until the servers do not know the next one.
start_servers() {
  local first_level=() settings level attempts=0
  [[ -z ${BENCH_LEVEL:-} || $("$scratch/anchor" --help) != *--feature-level* ]] ||
    first_level=(--feature-level "$BENCH_LEVEL")
  open_cluster "$data/anchor" --size "$size" --prefix n --program "$scratch/anchor" \
    -- "${first_level[@]}" "${server_options[@]}"
  cluster up
  read -ra pids <<<"$(cluster pids)"
  settings=http://$(cluster http 1)/settings
  level=$(curl --silent "$settings" | field feature_level)
  while ((level < ${BENCH_LEVEL:-level + 1})); do
    case $(curl --silent --output /dev/null --write-out '%{http_code}' --request PUT \
      --json "{\"feature_level\":$((level + 1))}" "$settings")${BENCH_LEVEL:+ wanted} in
      200*) ((++level)) ;;
      400) break ;;
      *) ((++attempts < 150)) && sleep 0.2 || fail "cannot raise the feature level above $level" ;;
    esac
  done
  echo "anchor runs at feature level $level" >&2
}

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
  printf '#!/usr/bin/env bash\nexec valgrind -q --tool=callgrind %q %q "$@"\n' \
    "--callgrind-out-file=$scratch/profile.%p" "$(realpath "$1/anchor")" >"$scratch/anchor"
  chmod +x "$scratch/anchor"
  start_servers
  load=("$build/anchorctl" bench put -q -o json --endpoints "$(cluster http "$(cluster leader)")"
    --clients 256 --connections 16 --keys 1000 --value-bytes "$value_bytes" --warmup 0s)
  "${load[@]}" --duration 3s >/dev/null
  idle=$(profile idle sleep "$seconds")
  busy=$(profile puts "${load[@]}" --duration "${seconds}s")
  instructions=$(((busy - idle) / $(field ops <"$scratch/output")))
  close_cluster
}

measure "${BENCH_PROGRAMS:-$build}"
own=$instructions
echo "this version: $own instructions for each put"
for other in "${operands[@]}"; do
  measure "$other"
  awk -v name="$other" -v other="$instructions" -v own="$own" \
    'BEGIN { printf "%s: %d; this version needs %+.1f %%\n", name, other, 100 * own / other - 100 }'
done
