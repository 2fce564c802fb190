#!/usr/bin/env bash
# Runs the usual commands of an operator with real servers, and prints each command with its output.
# docs/operate/operators-day.md is the output of one run:
#
#   tests/docs/day.sh build >docs/operate/operators-day.md
set -euo pipefail
export XDG_CONFIG_HOME=/dev/null  # ignores the user's configuration of anchorctl

# In a network namespace of its own, the manual's ports are always free.
isolated=(unshare --net)
((EUID == 0)) || isolated+=(--map-root-user)
if [[ ${2:-} == --isolated ]]; then
  PATH=$PATH:/usr/sbin ip link set lo up
elif "${isolated[@]}" true 2>/dev/null; then
  exec "${isolated[@]}" "$0" "${1:-}" --isolated
fi
for port in 900{1..4} 800{1..4}; do
  if (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then
    echo "skipped: port $port is in use, and no network namespace can be created" >&2
    exit 77
  fi
done
programs=$(realpath "${1:?usage: tests/docs/day.sh DIRECTORY_OF_THE_PROGRAMS}")
export PATH=$programs:$PATH
unset "${!ANCHOR_@}"
export ANCHOR_ELECTION_TIMEOUT=1s  # a busy machine must not depose the leader
directory=$(mktemp -d)
cd "$directory"
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$directory"' EXIT

fail() {
  echo "day.sh: $*" >&2
  exit 1
}

say() { printf '\n%s\n' "$@"; }

# run COMMAND...: runs each command in this shell, and prints it with its output. A command that
# must fail begins with the expected exit code: "9! anchorctl cluster health".
run() {
  local command expected status
  printf '\n```\n'
  for command in "$@"; do
    expected=0
    if [[ $command =~ ^([0-9]+)!\ (.*)$ ]]; then
      expected=${BASH_REMATCH[1]}
      command=${BASH_REMATCH[2]}
    fi
    printf '$ %s\n' "$command"
    status=0
    { eval "$command"; } 2>&1 || status=$?
    ((status == 0)) || printf '[exit code %d]\n' "$status"
    ((status == expected)) || fail "exit code $status instead of $expected: $command"
  done
  printf '```\n'
}

until_true() {
  local attempt
  for ((attempt = 0; attempt < 300; ++attempt)); do
    "$@" >/dev/null 2>&1 && return
    sleep 0.1
  done
  fail "timed out waiting for: $*"
}

peers=localhost:9001,localhost:9002,localhost:9003
start() {
  echo "anchor --id $1 --port 900${1#n} --http-port 800${1#n} --dir $1 ${2-}2>>$1.log & $1=\$!"
}

cat <<'END'
# An operator's day

This page is an exercise: create a cluster on one machine, replace a server, and let servers fail.
It shows what each command prints, so that you know these messages before you meet them in
production.
[Operating a cluster](operating.md) explains the steps, and how they differ on several machines.
END

say "## Create a cluster" \
  "Three servers with empty directories and the same \`--peers\` create one cluster together."
run "$(start n1 "--bootstrap-expect 3 --peers $peers ")" \
  "$(start n2 "--bootstrap-expect 3 --peers $peers ")" \
  "$(start n3 "--bootstrap-expect 3 --peers $peers ")"
until_true anchorctl --endpoints 127.0.0.1:8001,127.0.0.1:8002,127.0.0.1:8003 cluster health
say "After a moment, they have elected a leader."
run "export ANCHOR_ENDPOINTS=127.0.0.1:8001,127.0.0.1:8002,127.0.0.1:8003" \
  "anchorctl status" "anchorctl cluster health"

say "## Write and read" "A write prints its revision."
run "anchorctl put motd 'good morning'" "anchorctl get motd"

say "## Replace a server" \
  "n4 replaces n3. n3 still works, so n4 is added first. A server that has failed is
[removed first](operating.md#replacing-a-server)."
run "anchorctl member add n4 localhost:9004" "$(start n4 "--peers $peers ")"
until_true bash -c 'anchorctl member list | grep "^n4 " | grep -qv Learner'
say "When n4 is a voter, remove n3 and stop it."
run "anchorctl member list" "anchorctl member remove n3" "kill \$n3; wait \$n3" \
  "export ANCHOR_ENDPOINTS=127.0.0.1:8001,127.0.0.1:8002,127.0.0.1:8004"
until_true anchorctl cluster health

say "## Transfer leadership" "Do this before you restart the leader's machine, for example."
run "anchorctl cluster transfer" "anchorctl status"

say "## Save and inspect a snapshot" "The file has the keys, the settings and the members."
run "anchorctl snapshot save today.snapshot" "anchorctl snapshot inspect today.snapshot"

# n1 will refuse a write after four election timeouts. anchorctl waits only for the default ones.
unset ANCHOR_ELECTION_TIMEOUT
# shellcheck disable=SC2154  # run() sets n1 to n4
kill "$n1"
wait "$n1"
eval "$(start n1)"
until_true anchorctl cluster health

say "## One of three servers fails" \
  "The other two continue to serve. \`cluster health\` names the problem and the next step."
# shellcheck disable=SC2154
disown "$n4"  # so that bash does not report its end
run "kill -9 \$n4"
until_true bash -c 'anchorctl cluster health | grep -q "^DEGRADED: n4 does not answer"'
run "9! anchorctl cluster health" "anchorctl put motd 'still here'"

say "## Two of three servers fail" \
  "Writes need a majority. The remaining server refuses them, so they are not applied."
# shellcheck disable=SC2154
disown "$n2"
run "kill -9 \$n2"
until_true bash -c 'anchorctl cluster health | grep -q "^NO QUORUM"'
# While n1 is still the leader, it would accept the write and could not commit it. The client would
# then get exit code 7, because the outcome is unknown.
until_true bash -c '! curl --fail --silent 127.0.0.1:8001/readyz'
run "9! anchorctl cluster health" "5! anchorctl put motd 'a write without a majority'"
say "Start the two servers again. Their directories have the members, so they need no \`--peers\`."
run "$(start n2)" "$(start n4)"
until_true anchorctl cluster health
run "anchorctl cluster health"

say "## Stop and restart all servers" "The data survives."
run "kill \$n1 \$n2 \$n4; wait \$n1 \$n2 \$n4" "6! anchorctl get motd" \
  "$(start n1)" "$(start n2)" "$(start n4)"
until_true anchorctl cluster health
run "anchorctl get motd"
