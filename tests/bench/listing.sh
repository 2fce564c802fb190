# shellcheck shell=bash disable=SC2154  # driver.sh sets the options
# ./dev bench listing [--keys 1000000] [--rate 200] [--seconds 15]
#
# Measures three servers with a million keys of 32 bytes and values of 256 bytes:
#
# 1. the memory of each server, and how long a server takes to start after kill -9;
# 2. the latency of puts at a fixed rate: alone, then while another client lists all keys on the
#    leader repeatedly, page by page at one revision, then alone again;
# 3. the latency of the same puts while one request deletes all keys.
#
# Also prints how many pages were read and how fast. curl reads one page at a time, so the client
# needs little memory.

option keys 1000000
option rate 200
option seconds 15
parse_options "$@"

# Writes transactions of 125 puts each as configuration files for curl, 40 transactions in a file.
write_loads() {
  awk -v keys="$keys" -v url="http://$1/txn" -v files="$scratch/load" '
    BEGIN {
      for (i = 0; i < 252; ++i) value = value "v"
      for (first = 0; first < keys; first += 125) {
        n = first / 125
        file = sprintf("%s/%06d", files, int(n / 40))
        if (n % 40 > 0) print "next" > file
        else if (n > 0) close(last)
        last = file
        body = ""
        for (i = first; i < first + 125 && i < keys; ++i) {
          key = sprintf("key/%028d", i)
          body = body (body == "" ? "" : ",") "{\\\"op\\\":\\\"put\\\",\\\"key\\\":\\\"" key \
            "\\\",\\\"value\\\":\\\"" sprintf("%04d", i % 10000) value "\\\"}"
        }
        print "url = \"" url "\"\nheader = \"Content-Type: application/json\"" > file
        print "output = /dev/null\nfail\ndata = \"{\\\"success\\\":[" body "]}\"" > file
      }
    }'
}

load_keys() {
  local file
  mkdir "$scratch/load"
  write_loads "$1"
  for file in "$scratch/load"/*; do
    curl --silent --show-error --config "$file" || fail "a transaction failed"
  done
  rm -rf "$scratch/load"
}

print_memory() {
  local i
  echo "resident memory $1:"
  for i in 1 2 3; do
    awk -v node="n$i" -v raw=$((keys * 288)) -v resident="$(resident "${pids[$i]}")" \
      -v most="$(most_resident "${pids[$i]}")" 'BEGIN {
        printf "  %s: %d MB, %.2f times the size of the data; maximum %d MB\n",
               node, resident * 1.024e-3, resident * 1024 / raw, most * 1.024e-3 }'
  done
}

# Waits until no server has written a snapshot for four seconds. The log stays in memory until a
# snapshot replaces it.
await_snapshots() {
  local quiet
  for ((quiet = 0; quiet < 20; ++quiet)); do
    ! compgen -G "$data/anchor/n*/snapshots/*.new" >/dev/null || quiet=0
    sleep 0.2
  done
}

# Prints a line for each page, with its size in bytes and its time in seconds, and the line "list"
# after each complete list.
list_again_and_again() {
  local at next revision
  # On the servers' disk, these writes would delay their syncs.
  page=$(mktemp --tmpdir=/dev/shm)
  trap 'rm -f "$page"' EXIT
  while :; do
    next=key/ revision=
    while [[ -n $next ]]; do
      [[ ! -e $data/pages.end ]] || return 0
      at="start=$next&end=key0"
      [[ -z $revision ]] || at+="&revision=$revision"
      curl --silent --fail --output "$page" --write-out "%{size_download} %{time_total}\n" \
        "http://$leader/kv/?$at" || return 1
      [[ -n $revision ]] || revision=$(head --bytes 60 "$page" | field revision)
      next=$(tail --bytes 200 "$page" | sed -n 's/.*"next":"\([^"]*\)".*/\1/p')
    done
    echo list
  done
}

puts() {
  echo "puts, $1:"
  "$anchorctl" --endpoints "$endpoints" bench put --rate "$rate" --clients 64 \
    --connections 4 --duration "${seconds}s" --warmup 1s | sed 's/^/  /'
}

# Kills a follower, starts it again, and prints the time in milliseconds until it is ready.
restart_follower() {
  local number began
  for number in 1 2 3; do
    [[ $leader == "${addresses[number]}" ]] || break
  done
  kill_server "$number"
  began=$(date +%s%N)
  start_server "$number"
  until curl --silent --fail --output /dev/null "http://${addresses[number]}/readyz"; do
    sleep 0.02
  done
  echo "n$number was killed and started again:" \
    "ready after $((($(date +%s%N) - began) / 1000000)) ms," \
    "with $(($(resident "${pids[$number]}") * 1024 / 1000000)) MB of resident memory"
}

# Waits three seconds, so that the load has begun, then deletes all keys.
delete_all() {
  sleep 3
  curl --silent --show-error --fail --request DELETE "http://$leader/kv/?prefix=key%2F" \
    --write-out '%{time_total}' >"$data/deleted" || fail "the keys could not be deleted"
}

start_anchor
leader=$(find_leader)
leader_pid=${pids[$(cluster leader)]}
echo "writing $keys keys to $leader"
load_keys "$leader"

print_memory "directly after the last write"
await_snapshots
print_memory "when the snapshots are saved"
for _ in 1 2 3; do restart_follower; done

puts "alone, before the lists"
before=$(resident "$leader_pid")
most_before=$(most_resident "$leader_pid")
list_again_and_again >"$data/pages.log" &
lister=$!
puts "while all keys are listed"
touch "$data/pages.end"
wait "$lister" || fail "a page could not be read"
after=$(resident "$leader_pid")
puts "alone, after the lists"

awk -v keys="$keys" '
  $1 == "list" { ++lists; next }
  { bytes += $1; seconds += $2; ++pages }
  END { printf "pages: %d of %.1f MB each, %.0f MB/s; complete lists of %d keys: %d\n",
        pages, bytes / pages / 1e6, bytes / seconds / 1e6, keys, lists }' "$data/pages.log"
echo "leader's resident memory: $((before / 1024)) MiB before the lists," \
  "$((after / 1024)) MiB after them; maximum $((most_before / 1024)) MiB before the lists," \
  "$(($(most_resident "$leader_pid") / 1024)) MiB in total"

delete_all &
deleter=$!
puts "while all keys are deleted"
wait "$deleter"
echo "deleted $(field deleted <"$data/deleted") keys in $(tail -n 1 "$data/deleted") s"
