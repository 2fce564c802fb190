# shellcheck shell=bash
# For tests that start servers with etcd's command line. Source this file like servers.sh. Member N
# is "mN" at $network.N, and has the directory mN and the log mN.log.

script=$(realpath "$0")
# shellcheck source=servers.sh
source "$(dirname "${BASH_SOURCE[0]}")/servers.sh"
export ETCDCTL_COMMAND_TIMEOUT=60s ETCDCTL_DIAL_TIMEOUT=60s
program=(anchor)  # or etcd, and flags that only it gets

# new_members SCHEME FOUNDERS: replaces the cluster by the empty members 1 to 4, whose peer URLs
# have this scheme. The founders have each other in --initial-cluster; a sole one has no such flag.
new_members() {
  peer_scheme=$1
  new_cluster --prefix m --etcd-flags "$1" --size "$2"
  for _ in $(seq "$2" 3); do cluster add >/dev/null; done
  unset ANCHOR_ENDPOINTS
}

# peer_url N [SCHEME], client_url N [SCHEME]
peer_url() { echo "${2:-$peer_scheme}://$network.$1:$peer_port"; }
client_url() { echo "${2:-$scheme}://$network.$1:$http_port"; }

# listing N...: prints the flag --initial-cluster with these members.
listing() {
  local n pairs=
  for n; do pairs+=${pairs:+,}m$n=$(peer_url "$n"); done
  echo "--initial-cluster=$pairs"
}

# start_member N [FLAG...]: starts $program with an empty log. The flags replace the launcher's.
start_member() { launch start "$1" "${program[@]:1}" "${@:2}"; }
# start_with N ARGUMENT...: the same, with only these arguments.
start_with() { launch start-with "$@"; }
launch() {
  : >"m$2.log"
  cluster program "$2" "$(type -P "${program[0]}")"
  cluster "$@"
}

kill_members() { for member; do cluster kill "$member"; done; }
await_log() { await '[1-9][0-9]*' grep -c "$2" "m$1.log"; }

# expect_exit N CODE [MESSAGE]: the member must end within a minute with this exit code, and its log
# must contain the message. Both are regular expressions.
expect_exit() {
  expect "$2" cluster wait "$1"
  (($# < 3)) || expect ".*$3.*" cat "m$1.log"
}

ctl() { etcdctl --endpoints "$(client_url "$1")" "${@:2}" 2>&1; }
# id_of N [ASKED_MEMBER]
id_of() { ctl "${2:-1}" member list | awk -F', ' -v name="m$1" '$3 == name { print $1 }'; }

# certify NAME [ISSUER [USAGES [ALTERNATIVE_NAMES]]]: without an issuer, creates a CA.
certify() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -days 365 \
    -keyout "$1.key" -out "$1.crt" \
    ${2:+-CA "$2.crt" -CAkey "$2.key" -addext basicConstraints=CA:FALSE} \
    ${3:+-addext "extendedKeyUsage=$3"} ${4:+-addext "subjectAltName=$4"} 2>>openssl.log
}

run_parts() {
  local part
  for part; do
    subject=$part "$part"
    echo "$part passed after $SECONDS s"
  done
}

# run_in_processes "PART..."...: replaces this script by one run of it for each argument. The parts
# mostly wait for elections, so four runs overlap.
run_in_processes() {
  cd / && rmdir "$scratch"
  # Each run gets SIGTERM when xargs ends, and then ends its servers.
  exec xargs -P 4 -L 1 setpriv --pdeathsig TERM "$script" "$programs" < <(printf '%s\n' "$@")
}
