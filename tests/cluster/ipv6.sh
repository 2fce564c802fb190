#!/usr/bin/env bash
# Runs the basic tests of a cluster, and members with etcd's URLs, in a network namespace that has
# no IPv4 address.
#
#   tests/cluster/ipv6.sh BUILD_DIRECTORY [GTEST_FILTER]
set -euo pipefail

if [[ ${1:-} != --isolated ]]; then
  isolated=(unshare --net --mount)
  ((EUID == 0)) || isolated+=(--map-root-user)
  if "${isolated[@]}" test -e /proc/net/if_inet6 2>/dev/null; then
    exec "${isolated[@]}" "$0" --isolated "$@"
  fi
  echo "skipped: no network namespace with IPv6 can be created" >&2
  exit 77
fi
shift
# shellcheck source=../etcd/members.sh
source "$(dirname "$0")/../etcd/members.sh"
ip link set lo up
ip -4 address flush dev lo
for address in fd00::{1,2,4} fe80::3; do ip address add "$address/64" dev lo nodad; done
printf '%s\n' '::1 localhost' 'fd00::2 two.test' 'fd00::4 four.test' >hosts
mount --bind hosts /etc/hosts

basic_cases=(
  ClusterBootstrap.ThreeEmptyServersFormOneCluster
  KeysOnAFollower.{WriteIsVisibleOnEveryServerImmediately,RedirectNamesTheLeader}
  Reads.EveryNodeServesEveryConsistencyLevel
  LeasesOfACluster.SurviveRestartOfAllNodesWithTheirKeys
  Locks.SurviveLeaderFailure
  WatchesOfACluster.ResumeAtAnotherNodeAfterLastEvent
  JoiningCluster.LearnerBecomesVoterOnlyByPromotion
  Removal.EndsWatchesOfRemovedServer
  SnapshotCommand.InspectReportsContentsOfSavedSnapshot
  Tls.RedirectKeepsSchemeOfRequest
  ClientLibrary.UsesTlsTokensAndCertificates
)
"$programs/tests_cluster" --gtest_brief=1 \
  --gtest_filter="${2:-$(IFS=: && echo "${basic_cases[*]}")}" | tee cases
(($# > 1)) || expect ".* PASSED .* ${#basic_cases[@]} tests.*" cat cases

# start N ADVERTISED_HOST [FLAG...]
start() {
  start_with "$1" etcd --name "m$1" --disk-reserve 0 --initial-cluster "$members" \
    --heartbeat-interval 50 --election-timeout 300 --listen-client-urls "http://0.0.0.0:800$1" \
    --listen-peer-urls "http://0.0.0.0:900$1" --initial-advertise-peer-urls "http://$2:900$1" \
    --advertise-client-urls "http://$2:800$1" "${@:3}"
}
call() { curl -sS --max-time 60 -d "${3:-}" "http://[::1]:800$1/v3/$2"; }
await_writes() { for n; do await '.*"revision".*' call "$n" kv/put '{"key":"YQ=="}'; done; }
# add N HOST
add() {
  await '.*("member"|already exists).*' \
    call 1 cluster/member/add "{\"peerURLs\":[\"HTTP://$2:900$1\"],\"isLearner\":true}"
  [[ $(call 1 cluster/member/list '{}') != *HTTP:* ]] || fail 'a scheme is recorded in upper case'
}

# Each member has two spellings of its URL.
new_members http 2
members='m1=http://[FD00:0::01]:9001,m2=http://two.test:9002'
start 2 '[fd00::1]'
expect_exit 2 2 'advertises .fd00::1.:9002, but'
start 2 late.test --print-config
expect_exit 2 2 'cannot resolve late.test'
start 1 '[fd00::1]'
start 2 late.test
await_log 2 'cannot resolve late.test'
echo 'fd00::2 late.test' >>hosts
await_writes 1 2
# Interface 1 is lo.
add 3 '[fe80:0::3%251]'
add 4 four.test
members+=',m3=http://[fe80::3%251]:9003,m4=http://[fd00::4]:9004'
start 3 '[fe80::3%251]' --initial-cluster-state existing \
  --listen-peer-urls 'http://[fe80::3%25lo]:9003'
start 4 '[fd00::4]' --initial-cluster-state existing
await_writes 3 4
for host in 'FD00:0::01' two.test 'fe80:0::3%251' four.test; do
  await ".*$host]?:900.*" call 1 cluster/member/list
done
kill_members 1 2
for n in 1 2; do start "$n" "[fd00::$n]"; done
await_writes 1 2
expect 0 grep -c 'recorded address' m1.log
