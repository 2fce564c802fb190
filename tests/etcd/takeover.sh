#!/usr/bin/env bash
# Starts anchor on directories that etcd and its restore have written, and uses --force-new-cluster.
#
#   tests/etcd/takeover.sh BUILD_DIRECTORY
#
# $network.8 is a second peer URL of m2.
set -euo pipefail

# shellcheck source=members.sh
source "$(dirname "$0")/members.sh"
export ETCDCTL_COMMAND_TIMEOUT=20s ETCDCTL_DIAL_TIMEOUT=20s
readonly mark=member/wal/ffffffffffffffff-0000000000000000.wal.used-by-anchor.wal
listed=(1 2 3)

# start PROGRAM N [FLAG...]
start() {
  local program=("$1")
  # The small count makes etcd write snapshot files.
  [[ $1 == anchor ]] || program+=(--snapshot-count 10 --pre-vote --strict-reconfig-check=false)
  start_member "$2" "$(listing "${listed[@]}")" "${@:3}"
}
start_all() { for n in "${@:2}"; do start "$1" "$n"; done; }
# stop N...
stop() {
  local n
  for n; do kill -TERM "$(cluster pid "$n")" 2>/dev/null || true; done
  for n; do expect_exit "$n" '[0-9]+'; done
}

await_serving() { for n; do await '' ctl "$n" get absent; done; }
stored() {
  ctl "$1" get '' --prefix -w json | jq -c '.header.revision, .kvs[]'
  ctl "$1" lease list | sort
}
expect_stored() {
  await_serving "${@:2}"
  for n in "${@:2}"; do diff "$1" <(stored "$n") >&2 || fail "m$n has other data than $1"; done
}
files() { find "$@" -type f -printf '%p %s %T@\n' | sort; }
expect_unchanged() { diff listing <(files "$@") >&2 || fail "a file was changed"; }

# expect_refusal PATTERN N...: each of these members must end with code 10, and change nothing.
expect_refusal() {
  local n
  files m? >listing
  start_all anchor "${@:2}"
  for n in "${@:2}"; do expect_exit "$n" 10 "$1"; done
  expect_unchanged m?
}

restore() {
  rm -rf "m$1"
  etcdctl snapshot restore "$2" --data-dir "m$1" --name "m$1" "$(listing "${listed[@]}")" \
    --initial-advertise-peer-urls "$(peer_url "$1")" &>>etcdctl.log
}

# add_learner N MEMBER...
add_learner() {
  await '.*added.*' ctl 1 member add "m$1" --learner --peer-urls "$(peer_url "$1")"
  start etcd "$1" --initial-cluster-state existing "$(listing "${@:2}" | sed s/m8=/m2=/)"
  await '.+' id_of "$1"
}

# The cluster grows as under kubeadm, which leaves outdated members in the database of etcd 3.5. The
# last entries are of leases without keys, for which etcd 3.4 stores no consistent index.
fill_etcd() {
  local n lease
  start etcd 1 "$(listing 1)"
  add_learner 2 1 2
  await '.*promoted.*' ctl 1 member promote "$(id_of 2)"
  await '.*updated.*' ctl 1 member update "$(id_of 2)" --peer-urls "$(peer_url 2),$(peer_url 8)"
  for n in $(seq 12); do ctl 1 put "key$((n % 5))" "$n" >/dev/null; done
  expect OK ctl 1 put large "$(seq -s, 2000)"
  add_learner 3 1 2 8 3
  await '.*promoted.*' ctl 1 member promote "$(id_of 3)"
  add_learner 4 1 2 8 3 4
  lease=$(ctl 1 lease grant 600 | cut -d' ' -f2)
  expect OK ctl 1 put leased 1 --lease "$lease"
  ctl 1 lease revoke "$(ctl 1 lease grant 600 | cut -d' ' -f2)" >/dev/null
  ctl 1 lease grant 600 >/dev/null
  await_serving 1 2 3
  stored 1 >before
  ctl 1 member list >members
  stop 1 2 3 4
  cp -a m3 old3
}

one_member_waits() {
  files m1 >listing
  start anchor 1
  await_log 1 "nothing changes until all voters run anchor: [^ ]* at .* does not run anchor yet"
  stop 1
  expect_unchanged m1
  start_with 1 --dir m1
  expect_exit 1 10 'holds the data of an etcd'
}

# A byte in the log's first record.
damaged_log() {
  local log
  log=$(find m3/member/wal -name '*.wal' | sort | tail -n 1)
  cp -a "$log" saved.wal
  printf X | dd of="$log" bs=1 seek=40 conv=notrunc status=none
  expect_refusal "$log: byte [0-9]+: .*Nothing was changed" 3
  start anchor 3 --print-config
  expect_exit 3 10 'Nothing was changed'
  mv saved.wal "$log"
}

data_does_not_fit() {
  files m1 >listing
  start anchor 1 --quota-backend-bytes 4096
  expect_exit 1 10 'MiB of quota.*Nothing was changed.*--skip-size-check'
  start anchor 1 --quota-backend-bytes 4096 --print-config
  expect_exit 1 10 'MiB of quota'
  start anchor 1 --quota-backend-bytes 4096 --print-config --skip-size-check
  expect_exit 1 0
  expect_unchanged m1
}

switch() {
  files m{1,2,3}/member >listing
  start_all anchor 1 2 3
  expect_stored before 1 2 3
  start anchor 4 --initial-cluster-state existing "$(listing 1 2 3 4)"
  await "$(sort members)" sorted_members
  diff listing <(files m{1,2,3}/member | grep -v "$mark") >&2 || fail "etcd's files were changed"
  expect OK ctl 2 put after switch
  ctl 1 snapshot save backup.db >/dev/null
  stored 1 >backed_up
  kill_members 1 2 3 4
  for n in 1 2 3 4; do [[ -f m$n/$mark ]] || fail "m$n has no mark"; done
  : >m2/member/snap/db
  start etcd 2
  expect_exit 2 '[1-9]'
  start etcd 2 --force-new-cluster
  expect_exit 2 '[1-9]'
  start_all anchor 2 3
  expect_stored backed_up 2 3
  expect OK ctl 2 put after mistake
  kill_members 2 3
  rm -r m4
}
sorted_members() { ctl 1 member list | sort; }

restore_beside_data() {
  mv m1 kept1
  restore 1 backup.db
  cp -a kept1/{raft.db,hardstate} m1
  expect_refusal "move everything except 'member' out.*move 'member' away" 1
  rm -r m1 kept1/{raft.*,hardstate}
  mv kept1 m1
  expect_refusal "that member's files are gone" 1
}

# The member that was not restored has a higher index.
restores() {
  restore 1 backup.db
  restore 2 backup.db
  rm -r m3 && mv old3 m3
  expect_refusal 'm[12] was restored, but m3 was not' 1 2 3
  restore 3 backup.db
  start_all anchor 1 2 3
  expect_stored backed_up 1 2 3
  expect OK ctl 1 put after restore
  ctl 1 snapshot save newer.db >/dev/null
}

force() {
  local id
  id=$(ctl 1 member list | grep m1,)
  kill_members 1
  await OK ctl 2 put after restore
  await_serving 2 3
  start anchor 1 --force-new-cluster
  expect_exit 1 11 'knows the leader m[23]'
  kill_members 2 3
  start anchor 2
  await_log 2 'member of a cluster'
  start anchor 1 --force-new-cluster
  expect_exit 1 11 'forms a quorum with m2. Remove the flag'
  kill_members 2
  start anchor 1 --force-new-cluster
  await after.restore ctl 1 get after
  expect "$id" ctl 1 member list
  start anchor 2 --force-new-cluster
  expect_exit 2 11 'recovered or restored from this one'
  rm -r m2 m3
  for n in 2 3; do
    await '.*added.*' ctl 1 member add "m$n" --peer-urls "$(peer_url "$n")"
    start anchor "$n" --initial-cluster-state existing --force-new-cluster
    await_serving "$n"
  done
  # The files that guard a start are written again, alone or with the whole directory.
  rm m2/forced "m2/$mark"
  mv m3 moved3
  for n in 2 3; do await_log "$n" 'the vanished files are written again'; done
  await '' find m{2,3}/{forced,"$mark",member/snap/db} moved3/outdated -false
  kill_members 1 2 3
  for n in 1 2 3; do start anchor "$n" --force-new-cluster; done
  await_serving 1 2 3
  expect 3 grep -c started <(ctl 1 member list)
  # After a start without the flag, it acts again. The name is only a label.
  kill_members 1
  start anchor 1 --name renamed --initial-cluster=
  await_serving 1
  await_log 1 'this member keeps the name m1'
  kill_members 1 2 3
  start anchor 1 --force-new-cluster
  await "$id" ctl 1 member list
  # A sole member is told how to add the others, and the flag changes nothing there.
  kill_members 1
  start anchor 1 --initial-cluster "m1=$(peer_url 1),m2=http://$network.2:1"
  await_log 1 "alone in its cluster.*'etcdctl member add"
  kill_members 1
  start anchor 1 --force-new-cluster
  await_serving 1
  expect m1/before-recovery-1.m1/before-recovery-2 ls -d m1/before-recovery-*
  kill_members 1
}

different_restores() {
  restore 1 backup.db
  restore 2 newer.db
  rm -r m3
  expect_refusal 'were restored from different data' 1 2
}

# etcd runs on a restore, whose database lists other members. Its database then lags behind its log.
killed_etcd() {
  local n listed=(1 2)
  for n in 1 2; do restore "$n" backup.db; done
  for n in 1 2; do start etcd "$n" --backend-batch-interval 1h --snapshot-count 1000; done
  await OK ctl 1 put after kill
  kill_members 1 2
  expect_refusal 'an acknowledged write may be lost.*Start etcd again' 1 2
  start_all etcd 1 2
  await OK ctl 1 put flush 1
  expect 1 ctl 1 del flush
  await_serving 1 2
  stored 1 >before
  stop 1 2
  start_all anchor 1 2
  expect_stored before 1 2
  expect after.kill ctl 2 get after
  expect 2 grep -c started <(ctl 1 member list)
}

require etcd etcdctl jq
new_members http 3
run_parts fill_etcd one_member_waits damaged_log data_does_not_fit switch restore_beside_data \
  restores force different_restores killed_etcd
