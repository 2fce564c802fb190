#!/usr/bin/env bash
# Writes FORMAT.tar.xz beside this script: the sample of tests/data_formats as a cluster of three,
# killed while it ran. RELEASED_SERVER is the release that has written that sample.
#
#   tests/cluster/samples/grow.sh FORMAT RELEASED_SERVER
set -euo pipefail

here=$(realpath "$(dirname "$0")")
format=$1 program=$(realpath "$2") work=$(mktemp -d) pids=()
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; rm -rf "$work"' EXIT
cd "$work"
tar --extract --no-same-owner --file "$here/../../data_formats/$format.tar.gz"
mv data n1
root=$(jq --raw-output '.written.root // ""' sample.json)

host() { echo "127.116.$format.$1"; }
# ask N PATH [BODY]
ask() {
  curl --silent --fail --retry 30 --retry-delay 1 --retry-all-errors --output /dev/null \
    --header "Authorization: $root" ${3:+--json "$3"} "$(host "$1"):8001$2"
}
# start N [OPTION...]
start() {
  "$program" --id "n$1" --dir "n$1" --listen "$(host "$1")" --port 9001 --http-port 8001 \
    --disk-reserve 0 "${@:2}" &
  pids+=($!)
  ask "$1" /readyz
}

start 1
for n in 2 3; do
  sleep 1
  [[ -z $root ]] || ask 1 /join "{\"id\": \"n$n\", \"address\": \"$(host $n):9001\"}"
  start $n --peers "$(host 1):9001"
done
sleep 2
# Entries that change no key, each in a commit of its own, for tests that damage them.
for n in 0 1 2 3 4; do
  ask 1 /txn "{\"failure\": [{\"op\": \"put\", \"key\": \"a\", \"value\": \"<unused $n>\"}]}"
  sleep 0.3
done
kill -KILL "${pids[@]}"
wait
tar --create --xz --owner 0 --group 0 --file "$here/$format.tar.xz" n1 n2 n3 sample.json
