# shellcheck shell=bash
# Setup and assertions for test scripts. Source this file with the directory of the programs as $1.
# The script continues in a temporary directory, and its cluster and background jobs end with it.
# $network is a part of the loopback network that belongs to this process.

# shellcheck source=launcher.sh
source "$(dirname "${BASH_SOURCE[0]}")/launcher.sh"
export XDG_CONFIG_HOME=/dev/null  # ignores the user's configuration of anchorctl
programs=$(cd "${1:?the first argument is the directory with anchor and anchorctl}" && pwd)
PATH=$programs:$PATH:/usr/sbin
network=127.$((1 + $$ / 256 % 250)).$(($$ % 256))
scratch=$(mktemp -d)
cd "$scratch" || exit
export no_proxy='*' NO_PROXY='*'

clean_up() {
  if (($? != 0)); then
    tail -n 5 ./*.log | cut -c-400 >&2 || true
    # The cause comes last, because summaries show only the end of a test's output.
    [[ ! -f $scratch/failure ]] || cat "$scratch/failure" >&2
  fi
  {
    close_cluster
    jobs -p | xargs -r kill -KILL || true
    wait
  } 2>/dev/null
  rm -rf "$scratch"
}
trap clean_up EXIT
trap 'exit 130' INT TERM HUP

fail() {
  echo "FAILED: ${subject:+$subject: }$*" | tee -a "$scratch/failure" >&2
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

# matches TEXT PATTERN: "..." in the pattern matches any text, as in the manual.
matches() {
  local pattern
  pattern=$(printf '%s' "$2" | sed -e 's/[^[:alnum:][:space:]]/\\&/g' -e 's/\\\.\\\.\\\./*/g')
  # shellcheck disable=SC2053
  [[ $1 == $pattern ]]
}

# ask_server N PATH [CURL_OPTION...]
ask_server() { curl -sS --max-time 60 --cacert ca.crt "https://$network.$1:8001$2" "${@:3}"; }

# new_cluster [LAUNCHER_OPTION...]: like open_cluster. Server N is at $network.N, with the ports of
# the manual, and a busy machine does not depose the leader.
new_cluster() { open_cluster "$scratch" --network "$network" --steady "$@"; }

# start_tls_cluster [OPTION...]: server N is "nodeN".
start_tls_cluster() {
  export ANCHOR_TLS_CA=$scratch/ca.crt
  new_cluster --tls --slow-disk -- --disk-reserve 16MiB "$@"
  cluster up
}
