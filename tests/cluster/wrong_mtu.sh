#!/usr/bin/env bash
# Runs servers in network namespaces of their own, on paths that drop packets above 1,400 bytes.
#
#   tests/cluster/wrong_mtu.sh BUILD_DIRECTORY CASE
set -euo pipefail
export PATH=$PATH:/usr/sbin

if [[ ${1:-} != --isolated ]]; then
  # All processes end with the first one of their namespace.
  isolated=(unshare --net --mount --pid --fork --kill-child --mount-proc)
  ((EUID == 0)) || isolated+=(--map-root-user)
  if "${isolated[@]}" nft add table ip test 2>/dev/null; then
    exec "${isolated[@]}" "$0" --isolated "$@"
  fi
  echo "skipped: no network namespace with nftables can be created" >&2
  exit 77
fi
programs=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
head -c 3000 /dev/urandom >value
pids=()

fail() {
  tail -n 20 ./*.log >&2
  echo "FAILED: $1" >&2
  exit 1
}

await() {
  local until=$((SECONDS + 90))
  until "$@" &>/dev/null; do
    ((SECONDS < until)) || fail "$* has not come true"
    sleep 0.2
  done
}

status_of() { curl -fsS --max-time 5 "10.9.0.$1:8001/status" | jq -r "$2"; }
writes() { curl -fsS --max-time 2 -X PUT --data-binary @value "10.9.0.$1:8001/kv/key"; }
follows_other_than() { [[ $(status_of "$1" .leader_id) == n[^$2] ]]; }
# The report of `cluster health`, whose exit code says that the cluster is not healthy.
health_has() { grep -qE "$1" <(ANCHOR_ENDPOINTS=$endpoints "$programs/anchorctl" cluster health); }
own_verdict_has() { [[ $(status_of "$1" .diagnosis.verdict) == *"$2"* ]]; }

# start_cluster SIZE: sets `leader`, `term` and `followers`.
start_cluster() {
  local n peers
  mount -t tmpfs none /run
  ip link add hub type bridge
  ip address add 10.9.0.254/24 dev hub
  ip link set hub up
  peers=$(seq -s , -f 10.9.0.%g:9001 "$1")
  endpoints=${peers//9001/8001}
  for n in $(seq "$1"); do
    ip netns add "n$n"
    ip link add "n$n" type veth peer name eth0 netns "n$n"
    ip link set "n$n" master hub up
    ip -n "n$n" address add "10.9.0.$n/24" dev eth0
    ip -n "n$n" link set eth0 up
    ip -n "n$n" link set lo up
    nsenter "--net=/run/netns/n$n" "$programs/anchor" --id "n$n" --dir "n$n" --disk-reserve 0 \
      --listen "10.9.0.$n" --port 9001 --http-port 8001 --peers "$peers" --bootstrap-expect "$1" \
      --election-timeout 1s &>"n$n.log" &
    pids[n]=$!
  done
  for n in $(seq "$1"); do await writes "$n"; done
  leader=$(status_of 1 .leader_id)
  leader=${leader#n}
  term=$(status_of "$leader" .term)
  mapfile -t followers < <(seq "$1" | grep -vx "$leader")
}

# block RECEIVER SENDER...
block() {
  local sender rules='add table ip t; add chain ip t c { type filter hook input priority 0; };'
  for sender in "${@:2}"; do
    rules+="add rule ip t c ip saddr 10.9.0.$sender meta length gt 1400 drop;"
  done
  nsenter "--net=/run/netns/n$1" nft "$rules"
}

expect_replacement() {
  await follows_other_than "${followers[0]}" "$leader"
  await writes "${followers[0]}"
  await writes "${followers[1]}"
  await health_has "large packets between n$leader and each of"
  await own_verdict_has "${followers[0]}" "large packets between"
}

# expect_recovery SERVER...: no server can do better, so the verdict must name the cause, and the
# cluster must work as soon as the paths do.
expect_recovery() {
  local n
  await health_has "drops large packets"
  for n; do await own_verdict_has "$n" "drops large packets"; done
  # A leader that wrongly steps down would do so within this time.
  sleep 5
  [[ $# == 3 || $(status_of "$leader" .term) == "$term" ]] || fail "the leader has not stayed"
  for n; do nsenter "--net=/run/netns/n$n" nft flush ruleset; done
  for n; do await writes "$n"; done
}

case $3 in
  to_leader)
    start_cluster 3
    url=10.9.0.${followers[0]}:8001
    lease=$(curl -fsS -X POST "$url/lease?ttl=5s" | jq .id)
    block "$leader" "${followers[@]}"
    # Renewals would wait behind this write, so the lease must last until there is a new leader.
    writes "${followers[0]}" &>/dev/null || true
    await follows_other_than "${followers[0]}" "$leader"
    curl -fsS -X POST "$url/lease/$lease/keepalive" >/dev/null || fail "the lease has expired"
    expect_replacement
    ;;
  from_leader)
    start_cluster 3
    for n in "${followers[@]}"; do block "$n" "$leader"; done
    expect_replacement
    ;;
  two_voters)
    start_cluster 2
    block "$leader" "${followers[0]}"
    expect_recovery 1 2
    await health_has HEALTHY
    ;;
  voter_down)
    start_cluster 3
    kill "${pids[followers[1]]}"
    wait "${pids[followers[1]]}"
    block "${followers[0]}" "$leader"
    expect_recovery "$leader" "${followers[0]}"
    ;;
  everywhere)
    start_cluster 3
    for n in 1 2 3; do block "$n" 1 2 3; done
    expect_recovery 1 2 3
    ;;
  *) fail "unknown case $3" ;;
esac
echo "$3 passed after $SECONDS s, in term $(status_of "${followers[0]}" .term)"
