#!/usr/bin/env bash
# Measures the time and peak memory of anchorctl when it moves a million keys of 32 bytes with
# values of 256 bytes. The servers run on the same machine.
set -euo pipefail

source "$(dirname "$0")/anchor_cluster.sh"
keys=1000000
files=$data/moving
first=${anchor_endpoints%%,*}

# measure NAME ARGUMENTS...: runs anchorctl and prints one line.
measure() {
  /usr/bin/time --format '%e %M' --output "$files/time" "$anchorctl" "${@:2}" >/dev/null
  awk -v name="$1" -v keys=$keys \
    '{ printf "%-32s %5.1f s %9d keys/s %5d MiB\n", name, $1, keys / $1, $2 / 1024 }' "$files/time"
}

require_anchor
rm -rf "$files" && mkdir -p "$files"
seq $keys | awk '{ printf "{\"key\":\"%032d\",\"value\":\"%0256d\",\"lease\":0}\n", $1, $1 }' \
  >"$files/keys.jsonl"
sync "$files/keys.jsonl"

"$anchor" --id n1 --port 19101 --http-port "${first#*:}" --dir "$files/n1" 2>"$files/n1.log" &
pids=($!)
wait_for anchor "$anchorctl" --endpoints "$first" status
measure "import into one server" import "$files/keys.jsonl" --endpoints "$first"
measure "the same import again" import "$files/keys.jsonl" --endpoints "$first"
measure "export" export -o "$files/exported" --endpoints "$first"
cmp "$files/keys.jsonl" "$files/exported"
"$anchorctl" snapshot save "$files/backup" --endpoints "$first" >/dev/null
stop_nodes

member=(--id n1 --advertise 127.0.0.1:19101)
measure "snapshot restore" snapshot restore "$files/backup" --dir "$files/restored" "${member[@]}"
measure "export --from DIR" export --from "$files/restored" -o "$files/exported"
cmp "$files/keys.jsonl" "$files/exported"
measure "import --into DIR" import "$files/keys.jsonl" --into "$files/imported" "${member[@]}"

start_anchor
measure "import into three servers" import "$files/keys.jsonl" --endpoints "$(anchor_leader)"
stop_nodes
rm -rf "$files" "$data/anchor"
