#!/usr/bin/env bash
# Starts this version and the release at ANCHOR_RELEASED, which must be 0.5.0, together on
# directories that etcdctl has restored.
#
#   tests/compat/takeover.sh BUILD_DIRECTORY
set -euo pipefail

released=$(realpath "${ANCHOR_RELEASED:?}")
sample=$(realpath "$(dirname "$0")/../samples/etcd.db")
# shellcheck source=../etcd/members.sh
source "$(dirname "$0")/../etcd/members.sh"

level() { curl -sS --max-time 20 "$(client_url 1)/settings" | jq .feature_level; }

# expect_level LEVEL PROGRAM PROGRAM [FLAG...]: restores two members, which must take a write.
expect_level() {
  local n programs_of=("$@")
  new_members http 2
  for n in 1 2; do
    rm -rf "m$n"
    etcdctl snapshot restore saved.db --data-dir "m$n" --name "m$n" "$(listing 1 2)" \
      --initial-advertise-peer-urls "$(peer_url "$n")" &>>etcdctl.log
    program=("${programs_of[n]}")
    start_member "$n" "${@:4}"
  done
  await OK ctl 1 put new 1
  await 2 ctl 2 get a --print-value-only
  expect "$1" level
}

new_members http 1
start_member 1
await OK ctl 1 put a 2
ctl 1 snapshot save saved.db >>etcdctl.log
newest=$(level)

expect_level "$newest" anchor anchor
expect_level 6 anchor anchor --feature-level 6
# 0.5.0 cannot read a snapshot of a later level than its own. One of etcd has no level, so the
# voters choose it. Each version is the source once.
cp "$sample" saved.db
expect_level "$newest" anchor anchor
expect_level 7 anchor "$released"
expect_level 7 "$released" anchor
echo "takeovers beside the release passed"
