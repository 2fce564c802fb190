# shellcheck shell=bash
# Three real servers with TLS, for scripts that test other programs against them. Source this file
# with the directory of the programs as $1. The script continues in a temporary directory, and its
# background jobs end with it.
#
# Server N is "nodeN" at $network.N, with the ports of the manual. $network is a part of the
# loopback network that belongs to this process.

export XDG_CONFIG_HOME=/dev/null  # ignores the user's configuration of anchorctl
programs=$(cd "${1:?the first argument is the directory with anchor and anchorctl}" && pwd)
PATH=$programs:$PATH:/usr/sbin
network=127.$((1 + $$ / 256 % 250)).$(($$ % 256))
scratch=$(mktemp -d)
server_pids=()
cd "$scratch" || exit
export ANCHOR_TLS_CA=$scratch/ca.crt no_proxy='*' NO_PROXY='*'
export ANCHOR_ENDPOINTS=$network.1:8001,$network.2:8001,$network.3:8001

clean_up() {
  (($? == 0)) || tail -n 5 ./*.log | cut -c-400 >&2 || true
  {
    jobs -p | xargs -r kill -KILL || true
    wait
  } 2>/dev/null
  rm -rf "$scratch"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

fail() {
  echo "FAILED: ${subject:+$subject: }$*" >&2
  exit 1
}

require() {
  local program
  for program; do
    type -P "$program" >/dev/null || fail "$program is not installed; ./dev test installs it"
  done
}

# expect PATTERN COMMAND...: the output of the command must match the regular expression as a whole.
expect() { prints "$@" || fail "${*:2} printed '${printed:0:300}' instead of '$1'"; }

# await PATTERN COMMAND...: like expect, but repeats the command for up to a minute.
await() {
  local deadline=$((SECONDS + 60))
  while ((SECONDS < deadline)); do
    if prints "$@" 2>/dev/null; then return; fi
    sleep 0.1
  done
  expect "$@"
}

prints() {
  printed=$("${@:2}") || true
  [[ $printed =~ ^($1)$ ]]
}

# ask_server N PATH [CURL_OPTION...]
ask_server() { curl -sS --max-time 60 --cacert ca.crt "https://$network.$1:8001$2" "${@:3}"; }

# start_cluster [OPTION...]: returns when all servers are ready.
start_cluster() {
  local n
  server_options=("$@")
  anchorctl -q cert ca >/dev/null
  head -c 16 /dev/zero >disk_state
  for n in 1 2 3; do
    anchorctl -q cert server "node$n" --host "$network.$n,anchor.internal" >/dev/null
    start_server "$n"
  done
  for n in 1 2 3; do await 200 ask_server "$n" /readyz -o /dev/null -w '%{http_code}'; done
}

start_server() {
  local n=$1
  LD_PRELOAD=$programs/libslow_disk.so SLOW_DISK_FILE=$scratch/disk_state \
    ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 \
    anchor --id "node$n" --dir "data$n" --listen "$network.$n" --http-port 8001 \
    --bootstrap-expect 3 --peers "${ANCHOR_ENDPOINTS//:8001/:9001}" --election-timeout 1s \
    --disk-reserve 16MiB --tls-cert "node$n.crt" --tls-key "node$n.key" --tls-ca ca.crt \
    "${server_options[@]}" 2>>"node$n.log" &
  server_pids[n]=$!
}

kill_server() {
  { kill -KILL "${server_pids[$1]}" && wait "${server_pids[$1]}"; } 2>/dev/null || true
}

# delay_syncs SECONDS: delays each sync of all servers by about this time, at most 15 seconds.
# Writes the third byte of SlowDiskState::delay_us.
delay_syncs() {
  printf '%b' "\\x$(printf %x "$1")0" | dd of=disk_state bs=1 seek=2 conv=notrunc status=none
}
