# shellcheck shell=bash
# Functions for the program `launcher`, which must be in PATH. See docs/internals/testing.md.

# open_cluster DIRECTORY [OPTION...]: replaces the cluster by an empty one. Starts no server.
open_cluster() {
  close_cluster
  coproc { exec launcher "$@"; }
  launcher_pid=$!
  # Subshells can use only copies of these descriptors.
  exec {from_launcher}<&"${COPROC[0]}" {to_launcher}>&"${COPROC[1]}"
  ANCHOR_ENDPOINTS=$(cluster endpoints) && export ANCHOR_ENDPOINTS
}

# cluster COMMAND [ARGUMENT...]: prints the result, if there is one. Calls must not overlap.
cluster() {
  local verdict result
  (IFS=$'\t' && echo "$*" >&"$to_launcher") || true
  read -r verdict result <&"$from_launcher" || result='the launcher has ended'
  [[ $verdict == ok ]] || { echo "cluster $*: $result" >&2; return 1; }
  [[ -z $result ]] || echo "$result"
}

# Kills the servers, and returns when they have ended.
close_cluster() {
  [[ -n ${launcher_pid:-} ]] || return 0
  (echo quit >&"$to_launcher") || true
  wait "$launcher_pid" || true
  exec {from_launcher}<&- {to_launcher}>&-
  launcher_pid=
}
