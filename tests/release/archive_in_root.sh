#!/usr/bin/env bash
# archive_in_root.sh RELEASE_DIRECTORY ROOT ARCHITECTURE CA_BUNDLE: an ordinary user unpacks the
# archive in the root, runs a cluster with DNS and TLS, and restores it from a backup in S3.
# archives.sh starts this script in a network of its own. All processes end with the script.
set -euo pipefail
# shellcheck source=release_files.sh
source "$(dirname "${BASH_SOURCE[0]}")/release_files.sh"
(($$ == 1)) || fail "this script needs namespaces of its own; run archives.sh"
readonly root=$2 architecture=$3 bundle=$4 home=$2/home/user domain=anchor.test
readonly bucket="s3://bucket/backup?endpoint=https://s3.$domain:9000"
# Server N is started in the Nth of these ways: as unpacked, through a link, and as a single file.
readonly ways=("$(top_directory "$architecture")/bin" links copies)
readonly as_user=(
  env --ignore-environment HOME=/home/user
  "ANCHOR_ENDPOINTS=db1.$domain:8001,db2.$domain:8001,db3.$domain:8001"
  AWS_ACCESS_KEY_ID=id AWS_SECRET_ACCESS_KEY=secret
  "$(command -v unshare)" --mount-proc --root "$root" --wd /home/user --setuid 1000 --setgid 1000
)
readonly trust=(--tls-ca ca.crt)
emulator=()
[[ $architecture == amd64 ]] || emulator=(/qemu)
trap '(($? == 0)) || tail -n 5 "$home"/*.log | cut -c -400 >&2' EXIT

# run PROGRAM [ARGUMENTS]: the path is relative to the user's home.
run() {
  "${as_user[@]}" "${emulator[@]}" "$@"
}

# start NAME PROGRAM [ARGUMENTS]: runs it in the background, with its output in NAME.log.
start() {
  "${as_user[@]}" "${emulator[@]}" "${@:2}" &>"$home/$1.log" &
}

# stop PID [EXIT_CODE]
stop() {
  local code=0
  kill -TERM "$1"
  eventually test ! -e "/proc/$1"
  wait "$1" || code=$?
  ((code == ${2:-0})) || fail "a program exited with $code after SIGTERM"
}

ctl() {
  run copies/anchorctl/anchorctl "${trust[@]}" --quiet --timeout 60s "$@"
}

# path WAY NAME
path() {
  if [[ $1 == copies ]]; then echo "copies/$2/$2"; else echo "$1/$2"; fi
}

unpack_as_user() {
  local name
  rm -rf "$home"
  install -d -o 1000 -g 1000 "$home"
  cp "$release/$(top_directory "$architecture").tar.gz" "$home/archive.tar.gz"
  quietly "${as_user[@]}" /bin/tar -xzf archive.tar.gz
  mkdir "$home/links"
  for name in "${programs[@]}"; do
    ln -s "../${ways[0]}/$name" "$home/links/"
    install -D "$home/${ways[0]}/$name" "$home/$(path copies "$name")"
  done
}

run_each_program() {
  local way
  for way in "${ways[@]}"; do
    prints "anchor $version*" run "$(path "$way" anchor)" --version
    prints "anchorctl $version*" run "$(path "$way" anchorctl)" --version
    run "$(path "$way" anchor-sim)" run --seed 1 --time 2s >>"$home/simulated"
  done
}

# anchorctl must find the server's program, which the link's directory does not have.
run_demo() {
  ln -s "${ways[0]}/anchorctl" "$home/anchorctl"
  start demo ./anchorctl demo --nodes 1
  eventually grep --ignore-case ctrl-c "$home/demo.log"
  stop $! 130
}

start_dns() {
  local n records=("--host-record=s3.$domain,127.0.0.9")
  for n in 1 2 3 4 5; do records+=("--host-record=db$n.$domain,127.0.1.$n"); done
  for n in 1 2 3; do records+=("--srv-host=_peer._tcp.$domain,db$n.$domain,9001"); done
  echo 'nameserver 127.0.0.53' >"$root/etc/resolv.conf"
  dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --bind-interfaces \
    --listen-address 127.0.0.53 --local=/#/ "${records[@]}" &>"$home/dns.log" &
  eventually grep started "$home/dns.log"
}

# start_server N WAY [OPTIONS]
start_server() {
  quietly ctl cert server "db$1" --host "db$1.$domain"
  start "db$1" "$(path "$2" anchor)" --id "db$1" --dir "db$1" --listen "127.0.1.$1" \
    --advertise "db$1.$domain:9001" --http-port 8001 --tls-cert "db$1.crt" --tls-key "db$1.key" \
    --election-timeout 3s --disk-reserve 0 "${@:3}"
  servers+=($!)
}

start_cluster() {
  local n build
  build=$version+$(ctl --version | sed -En 's/^commit (.{7}).*/\1/p')
  quietly ctl cert ca
  for n in 1 2 3; do
    start_server $n "${ways[n - 1]}" "${trust[@]}" --peers "_peer._tcp.$domain" --bootstrap-expect 3
  done
  eventually matches '*db1*db2*db3*' ctl member list
  eventually matches "*$build*$build*$build*" ctl status
}

write_keys() {
  local way
  for way in "${ways[@]}"; do
    quietly run "$(path "$way" anchorctl)" "${trust[@]}" --timeout 60s put "$way" written
  done
  printf '\xef\xbb\xbfkey,value\r\ngreeting,Grüße 🌍\r\n' |
    iconv -f UTF-8 -t UTF-16LE >"$home/keys.csv"
  quietly ctl import keys.csv
  prints 'Grüße 🌍' ctl get greeting
}

# The bucket's CA is another than the cluster's, and only the system's bundle has it.
start_s3() {
  quietly ctl cert ca --dir s3
  quietly ctl cert server s3 --host "s3.$domain" --dir s3
  python3 -B "$here/https_s3.py" 127.0.0.9 9000 "$home"/s3/s3.{crt,key} &>"$home/s3.log" &
  eventually grep listening "$home/s3.log"
  rm -rf "$root/etc/ssl" "$root/etc/pki"
  install -D -m 644 "$home/ca.crt" "$root$bundle"
  [[ $(ctl backup list --from "$bucket" 2>&1) == *AWS_CA_BUNDLE* ]] ||
    fail "anchorctl does not refuse a bucket with an unknown CA"
  cat "$home/s3/ca.crt" >>"$root$bundle"
}

back_up_and_restore() {
  local agent from=(--from "$bucket" --key-file backup.key)
  head -c 32 /dev/urandom >"$home/backup.key"
  start agent links/anchorctl "${trust[@]}" backup run --to "$bucket" --key-file backup.key \
    --interval 200ms
  agent=$!
  eventually matches '*greeting*' ctl export "${from[@]}"
  quietly ctl put later 'in the log'
  eventually matches '*later*' ctl export "${from[@]}"
  stop $agent
  quietly ctl backup verify "${from[@]}"
  quietly ctl backup restore "${from[@]}" --dir db4 --id db4 --advertise "db4.$domain:9001" \
    --http-advertise "db4.$domain:8001"
  start_server 4 copies "${trust[@]}"
  eventually ctl --endpoints "db4.$domain:8001" status
  prints "$(ctl export)" ctl --endpoints "db4.$domain:8001" export
}

# as_client_of CA_DIRECTORY ARGUMENTS...: asks db5 with a certificate from this CA.
as_client_of() {
  ctl --endpoints "db5.$domain:8001" --tls-cert "$1/anna.crt" --tls-key "$1/anna.key" "${@:2}"
}

# The server has no file of CAs. The system's bundle has the CA in s3/, but not that in other/.
verify_clients_by_system_bundle() {
  quietly ctl cert ca --dir other
  quietly ctl cert client anna --dir other
  quietly ctl cert client anna --dir s3
  start_server 5 copies --bootstrap-expect 1 --tls-system-ca --tls-client-auth verify
  eventually as_client_of s3 put greeting hello
  ! as_client_of other get greeting &>/dev/null || fail "the server accepts an unknown CA"
  eventually grep 'is not signed by a trusted CA' "$home/db5.log"
}

servers=()
ip link set lo up
unpack_as_user
run_each_program
# Under qemu, a program cannot start another.
[[ $architecture != amd64 ]] || run_demo
start_dns
start_cluster
write_keys
start_s3
back_up_and_restore
verify_clients_by_system_bundle
for server in "${servers[@]}"; do stop "$server"; done
