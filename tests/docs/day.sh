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
    # The test compares no numbers, and so needs only a short measurement.
    [[ -z ${QUICK:-} ]] || command=${command/--duration 3s/--duration 300ms --warmup 0s}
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

This page shows the usual commands for a cluster, with examples of their output. All servers run on
one machine. On several machines, also set `--listen` and `--advertise`; see
[Setting up a cluster](operating.md#setting-up-a-cluster). The times and rates are only examples:
[Performance](../reference/performance.md) has the measurements.
END

say "## Create a cluster" \
  "Three servers with empty directories and the same \`--peers\` create one cluster together."
run "$(start n1 "--bootstrap-expect 3 --peers $peers ")" \
  "$(start n2 "--bootstrap-expect 3 --peers $peers ")" \
  "$(start n3 "--bootstrap-expect 3 --peers $peers ")"
until_true anchorctl --endpoints 127.0.0.1:8001,127.0.0.1:8002,127.0.0.1:8003 cluster health
run "export ANCHOR_ENDPOINTS=127.0.0.1:8001,127.0.0.1:8002,127.0.0.1:8003" \
  "anchorctl status" "anchorctl cluster health"

say "## Write, read and measure"
run "anchorctl put motd 'good morning'" "anchorctl get motd" \
  "seq 1 3 | while read -r i; do anchorctl put jobs/\$i \"job \$i\"; done" \
  "anchorctl ls jobs/" \
  "anchorctl bench put --clients 32 --duration 3s --keys 50000"

say "## Watch changes" \
  "The watch ends after three changes. Without \`--count\` it runs until it is interrupted."
run "began=\$(anchorctl put jobs/1 begun)" \
  "anchorctl watch jobs/ --prefix --rev \$began --count 3 >changes & watch=\$!" \
  "anchorctl put jobs/2 done" "anchorctl del jobs/3" "wait \$watch; cat changes"

say "## Show the settings"
run "anchorctl settings"

say "## Replace a server" \
  "n4 replaces n2. n2 still works, so n4 is added first. A server that has failed is
[removed first](operating.md#replacing-a-server)."
run "anchorctl member add n4 localhost:9004" "$(start n4 "--peers $peers ")"
until_true bash -c 'anchorctl member list | grep "^n4 " | grep -qv Learner'
run "anchorctl member list" "anchorctl member remove n2" "kill \$n2; wait \$n2"
run "export ANCHOR_ENDPOINTS=127.0.0.1:8001,127.0.0.1:8003,127.0.0.1:8004" "anchorctl status"

say "## Let a removed server join again" \
  "n2 joins again with its old id and an empty directory. Then n4 is removed."
run "rm -r n2" "anchorctl member add n2 localhost:9002" "$(start n2 "--peers $peers ")"
until_true bash -c 'anchorctl member list | grep "^n2 " | grep -qv Learner'
run "anchorctl member remove n4" "kill \$n4; wait \$n4" \
  "export ANCHOR_ENDPOINTS=127.0.0.1:8001,127.0.0.1:8002,127.0.0.1:8003"
until_true anchorctl cluster health
run "anchorctl cluster health"

say "## Transfer leadership" "Do this before you restart the leader's machine, for example."
run "anchorctl cluster transfer" "anchorctl status"

say "## Save and inspect a snapshot"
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
disown "$n3"  # so that bash does not report its end
run "kill -9 \$n3"
until_true bash -c 'anchorctl cluster health | grep -q "^DEGRADED: n3 does not answer"'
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
run "9! anchorctl cluster health" "5! anchorctl put motd 'a write without a majority'" \
  "$(start n2)" "$(start n3)"
until_true anchorctl cluster health
run "anchorctl cluster health"

say "## Stop and restart all servers"
run "kill \$n1 \$n2 \$n3; wait \$n1 \$n2 \$n3" "6! anchorctl get motd" \
  "$(start n1)" "$(start n2)" "$(start n3)"
until_true anchorctl cluster health
run "anchorctl get motd" "anchorctl count jobs/"
