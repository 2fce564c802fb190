#!/usr/bin/env bash
# Checks a document: runs the commands of its console blocks, in order, against a new server, and
# compares their output with the document.
#
#   tests/docs/http_api.sh BUILD_DIRECTORY [DOCUMENT]    (default: docs/reference/http-api.md)
#
# A command begins with "$ " and continues in lines that begin with "> ". The lines after it, up to
# the next command or the end of the block, are its expected output on stdout, without carriage
# returns and without newlines at the end. "..." stands for any text, also over several lines. The
# ports 8001 and 9001 are replaced by those of the test's server, and 127.0.0.1:8080 by an address
# that belongs to the test.
set -euo pipefail
export LC_ALL=C

name=${2:-docs/reference/http-api.md}
document=$(realpath "$(dirname "$0")/../../$name")
# shellcheck source=../cluster/harness/script_setup.sh
source "$(dirname "$0")/../cluster/harness/script_setup.sh"
most_seconds=240

# Ignores the user's ~/.curlrc.
export CURL_HOME=$scratch
printf 'silent\nshow-error\n' >.curlrc

run_count=0
failure_count=0
run() {
  local command=$1 expected=$2 line=$3 printed
  local left=$((most_seconds - SECONDS))
  if ((left <= 0)); then
    echo "$name:$line: timed out: the document's commands took more than $most_seconds s"
    exit 1
  fi
  ((++run_count))
  printed=$( (timeout "$left" bash -c "$command" </dev/null 2>stderr || true) |
    tr -d '\r')
  expected=$(printf '%s' "$expected")
  matches "$printed" "$expected" && return
  ((++failure_count))
  printf '%s:%d: $ %s\n--- expected\n%s\n--- printed\n%s\n---\n\n' \
    "$name" "$line" "$command" "$expected" "$printed$(cat stderr)"
}

# Runs the command that has been read, if any.
flush() {
  [[ -z $command ]] || run "$command" "$expected" "$command_line"
  command=
  expected=
}

open_cluster "$scratch" --size 1
cluster up
http=$(cluster http 1) peer=$(cluster peer 1)

in_block=false
in_command=false
command=
expected=
number=0
while IFS= read -r line || [[ -n $line ]]; do
  ((++number))
  if [[ $line == '```'* ]]; then
    flush
    [[ $in_block == false && $line == '```console' ]] && in_block=true || in_block=false
    in_command=false
  elif [[ $in_block == false ]]; then
    continue
  elif [[ $line == '$ '* ]]; then
    flush
    command=${line:2}
    command_line=$number
    in_command=true
  elif [[ $in_command == true && $line == '> '* ]]; then
    command+=$'\n'${line:2}
  elif [[ -n $command ]]; then
    in_command=false
    expected+=$line$'\n'
  else
    echo "$name:$number: this line is output, but no command precedes it"
    exit 1
  fi
done < <(sed -e "s/:8001/:${http#*:}/g" -e "s/:9001/:${peer#*:}/g" \
  -e "s/127.0.0.1:8080/$network.80:8080/g" "$document")
flush

written_count=$(grep -c '^\$ ' "$document" || true)
if ((run_count == 0 || run_count != written_count)); then
  echo "$name has $written_count commands, but only $run_count of them are in console blocks"
  exit 1
fi
echo "$run_count commands in $name, $((run_count - failure_count)) with the documented output"
((failure_count == 0))
