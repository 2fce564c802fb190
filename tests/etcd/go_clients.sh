#!/usr/bin/env bash
# Tests the etcd API with Go: the tests in go/, the examples of etcd's client library, and
# etcd-runner. All of them are compiled into one program, from Debian's packages.
#
#   tests/etcd/go_clients.sh BUILD_DIRECTORY [--long] [--only-comparison | --only-fleet]
#
# The fleet runs only with its option: it needs the machine for itself, or leases may expire.
# SEED repeats a run of the differential test.
set -euo pipefail

# shellcheck source=servers.sh
source "$(dirname "$0")/servers.sh"
readonly library=/usr/share/gocode/src/go.etcd.io/etcd/clientv3
readonly api_tests='Test(Range|Txn|Compact|Watch|Lease|Queue|Cluster|Large|Kubernetes|Patroni)'
seed=${SEED:-1}
[[ $long == false ]] || seed=${SEED:-$RANDOM}

compile() {
  local file
  mkdir source
  cp "$here"/go/*.go source
  for file in "$library"/example_{cluster,kv,lease,maintenance}_test.go \
    "$library"/concurrency/{example_*,election_test.go}; do
    sed 's/^package .*/package etcd/' "$file" >"source/library_${file##*/}"
  done
  # `go test` skips examples that state no output. These end the process if a request fails. The
  # test is not in go/, which must compile alone for the linters.
  {
    echo 'package etcd; import "testing"; func TestExamplesWithoutOutput(*testing.T) {'
    printf 'Example%s()\n' KV_{put,do,compact} Lease_grant Maintenance_{status,defragment}
    echo '}'
  } >source/library_test.go
  # With the linters' variables, Go's cache has the libraries already. The tests are not optimised.
  (cd source && GO111MODULE=off GOPATH=/usr/share/gocode CGO_ENABLED=0 \
    go test -c -vet=off -gcflags='-N -l' -ldflags='-s -w' -o ../go_tests)
}

# run_tests PATTERN [FLAG...]: runs the tests whose names begin with the pattern.
run_tests() {
  ./go_tests -test.v -test.timeout 20m -test.run "^($1)" -long="$long" -seed "$seed" "${@:2}" |
    tee -a results | grep -v '^=== ' ||
    fail "a test of $1 failed:"$'\n'"$(grep -B 3 -E '^ *--- FAIL|^panic' results | cut -c-400)"
  seed=$((seed + 1))
}

runner() {
  timeout 300 ./go_tests etcd-runner --endpoints "$ANCHOR_ENDPOINTS" --req-rate 1000 "$@" \
    &>runner.log || fail "etcd-runner $* failed"
  echo "etcd-runner $1 passed"
}

run_etcd_runner() {
  local rounds=3 keys=50 renewals=2 renewer
  [[ $long == false ]] || rounds=100 keys=1000 renewals=30
  ./go_tests etcd-runner --endpoints "$ANCHOR_ENDPOINTS" lease-renewer --ttl 3 &>renewer.log &
  renewer=$!
  runner election --rounds "$rounds" --total-client-connections 5
  runner lock-racer --rounds "$rounds"
  runner watcher --rounds 1 --prefix runner --total-keys "$keys" --watch-per-prefix 3
  await 1 awk "/renewed lease/ { n++ } END { print (n >= $renewals) }" renewer.log
  kill "$renewer" || fail "etcd-runner lease-renewer has ended"
}

# restart_stopped_server EXIT_CODE: one server must have ended, with this code.
restart_stopped_server() {
  expect "[123] $1" cluster ended
  cluster up
  ANCHOR_PIDS=$(cluster pids)
}

run_failure_tests() {
  run_tests TestFailureOfFollower
  run_tests TestFailureOfQuorum
  cluster ready
  run_tests TestFailureByGracefulStop
  restart_stopped_server 0
  run_tests TestFailureByKill
  restart_stopped_server 137
}

# run_access_tests [OPTION...]: the tests add the other users.
run_access_tests() {
  local scheme=https
  local -x ANCHOR_TLS_CA=$scratch/ca.crt ANCHOR_TOKEN=
  rm -f ./*.crt ./*.key
  start_anchor "$@"
  ANCHOR_TOKEN=$(anchorctl -q user add root --role root)
  await '.*is on' anchorctl -q auth enable
  run_tests TestAccess
}

# node2 starts no election, and so does not notice within a test that its leader has stopped.
run_early_login_tests() {
  new_cluster -- --disk-reserve 0
  cluster start 2 --election-timeout 1m
  cluster up
  ANCHOR_PIDS=$(cluster pids)
  run_tests TestEarlyLogin
}

run_fleet_tests() {
  local -x ANCHOR_TOKEN=
  local fleet n status
  start_anchor
  ANCHOR_TOKEN=$(anchorctl -q user add root --role root)
  run_tests TestFleet &
  fleet=$!
  while kill -0 "$fleet" 2>/dev/null; do
    status=$(cluster ended)
    read -r n status <<<"$status"
    ((status == 0)) || fail "node$n ended with exit code $status"
    [[ -z $n ]] || cluster start "$n"
    sleep 0.1
  done
  wait "$fleet" || exit
}

# expect_all_passed GREP_OPTION...: each test whose name grep selects must have passed.
expect_all_passed() {
  expect '' comm -23 <(./go_tests -test.list . | grep "$@" | sort) \
    <(awk '$2 == "PASS:" { print $3 }' results | sort -u)
}

require go etcd
[[ -d $library ]] || fail "golang-etcd-server-dev is not installed; ./dev check etcd installs it"
if [[ ${!#} == --only-fleet ]]; then
  compile
  run_fleet_tests
  expect_all_passed ^TestFleet
  exit
fi
compile &
compiler=$!
start_both --io-threads 0
wait "$compiler" || fail "the Go tests do not compile"
if [[ ${!#} == --only-comparison ]]; then
  run_tests TestDifferential
  exit
fi
# Waits for seconds, and writes nothing.
run_tests TestQuietWatch &
quiet=$!
run_tests TestDifferential
run_tests "$api_tests|TestLoad"
# One example sleeps for seconds.
run_tests 'Example|TestResumeElection' &
examples=$!
run_etcd_runner
wait "$examples" || exit
run_tests TestExamplesWithoutOutput
wait "$quiet" || exit
[[ $long == false ]] || run_failure_tests

echo "With I/O threads"
start_both --io-threads 2
run_tests TestDifferential
run_tests "$api_tests|TestLoad"
run_failure_tests

echo "Snapshots"
start_anchor
run_tests TestSnapshot

echo "Logins while access control is off"
run_early_login_tests

echo "With TLS and access control"
run_access_tests --io-threads 0
[[ $long == false ]] || run_access_tests --io-threads 2

expect_all_passed -v ^TestFleet
