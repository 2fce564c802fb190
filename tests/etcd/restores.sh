#!/usr/bin/env bash
# Restores and recovers members in place, with kubeadm's command line and certificates for hosts.
# Two clusters must never go on serving.
#
#   tests/etcd/restores.sh BUILD_DIRECTORY
set -euo pipefail

# shellcheck source=members.sh
source "$(dirname "$0")/members.sh"

# start N [FLAG...]
start() {
  start_member "$1" "$(listing 1 2 3)" --peer-cert-file "peer$1.crt" --peer-key-file "peer$1.key" \
    --peer-trusted-ca-file ca.crt --peer-client-cert-auth "${@:2}"
}
# restore N MEMBER...
restore() {
  rm -rf "m$1"
  etcdctl snapshot restore etcd.db --data-dir "m$1" --name "m$1" "$(listing "${@:2}")" \
    --initial-advertise-peer-urls "$(peer_url "$1")" &>>etcdctl.log
}
signal() { for n in "${@:2}"; do kill "-$1" "$(cluster pid "$n")"; done; }

all_members() {
  certify ca
  for n in 1 2 3; do
    certify "peer$n" ca serverAuth,clientAuth "IP:$network.$n"
    start "$n"
  done
  await OK ctl 1 put key saved
  ctl 1 snapshot save etcd.db >>etcdctl.log
  await OK ctl 1 put key later
  kill_members 1
  restore 1 1 2 3
  start 1
  await_log 1 'waiting to take over from etcd'
  await OK ctl 2 put key latest
  for n in 2 3; do
    kill_members "$n"
    restore "$n" 1 2 3
  done
  for n in 2 3; do start "$n"; done
  for n in 1 2 3; do await key.saved ctl "$n" get key; done
}

# An operator repairs one member from a backup.
one_member() {
  ctl 1 snapshot save etcd.db >>etcdctl.log
  anchorctl --endpoints "$network.1:$http_port" snapshot save anchor.snap >/dev/null
  kill_members 1
  mv m1 intact1
  await OK ctl 2 put key later
  restore 1 1
  start 1
  expect_exit 1 11 'its old cluster still works'
  start 1
  expect_exit 1 11 'has yielded'
  rm -r m1
  anchorctl snapshot restore anchor.snap --dir m1 --id m1 --advertise "$network.1:$peer_port" \
    >/dev/null
  start 1
  expect_exit 1 11 'first start of the new cluster.*still works'
  rm -r m1
  mv intact1 m1
  start 1
  await key.later ctl 1 get key
}

# kubeadm's first member names only itself in --initial-cluster, so it creates a cluster again.
first_member_loses_its_disk() {
  kill_members 1
  mv m1 intact1
  await OK ctl 2 put key old
  signal STOP 2 3
  start 1 "$(listing 1)"
  await OK ctl 1 put key second
  signal CONT 2 3
  expect_exit 1 11 'belongs to another cluster, which lists m1'
  rm -r m1
  mv intact1 m1
  start 1
  await key.old ctl 1 get key
}

forced_while_others_stand_still() {
  kill_members 1
  await OK ctl 2 put key old
  signal STOP 2 3
  start 1 --force-new-cluster
  await OK ctl 1 put key new
  signal CONT 2 3
  for n in 2 3; do expect_exit "$n" 11 "cluster was replaced.*'etcdctl member add'"; done
  expect key.new ctl 1 get key
}

require etcdctl openssl
new_members https 3
run_parts all_members one_member first_member_loses_its_disk forced_while_others_stand_still
