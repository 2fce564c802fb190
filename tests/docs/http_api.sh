#!/usr/bin/env bash
# Checks a document: runs the commands of its console blocks, in order, against a new server, and
# compares their output with the document.
#
#   tests/docs/http_api.sh build/anchor    (checks docs/reference/http-api.md)
#   tests/docs/http_api.sh build/anchor docs/reference/anchorctl.md build/anchorctl
#
# A command begins with "$ " and continues in lines that begin with "> ". The lines after it, up to
# the next command or the end of the block, are its expected output on stdout, without carriage
# returns and without newlines at the end. "..." stands for any text, also over several lines. The
# ports 8001 and 9001 are replaced by those of the test's server.
set -euo pipefail
export XDG_CONFIG_HOME=/dev/null  # ignores the user's configuration of anchorctl
export LC_ALL=C

anchor=$(realpath "${1:?usage: http_api.sh PATH-OF-ANCHOR [DOCUMENT PATH-OF-ANCHORCTL]}")
name=${2:-docs/reference/http-api.md}
document=$(realpath "$(dirname "$0")/../../$name")
directory=$(mktemp -d)
server=
most_seconds=240

stop_server() {
  [[ -n $server ]] || return 0
  kill -KILL "$server" 2>/dev/null || true
  wait "$server" 2>/dev/null || true
  server=
}
clean_up() {
  stop_server
  rm -rf "$directory"
}
trap clean_up EXIT
trap 'exit 1' INT TERM HUP

# Ignores the user's ~/.curlrc.
export CURL_HOME=$directory
printf 'silent\nshow-error\nnoproxy = "*"\n' > "$directory/.curlrc"

# The document's commands call anchorctl without a path.
if [[ -n ${3:-} ]]; then
  ln -s "$(realpath "$3")" "$directory/anchorctl"
  export PATH=$directory:$PATH
fi

is_free() { ! (exec 3<> "/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# Waits until the server is ready. Fails if the server has ended, for example because another
# process has taken one of its ports.
become_ready() {
  until curl -f --max-time 2 -o /dev/null "localhost:$http_port/readyz" 2>/dev/null; do
    kill -0 "$server" 2>/dev/null || return 1
    ((SECONDS < most_seconds)) || return 1
    sleep 0.05
  done
  kill -0 "$server" 2>/dev/null
}

# Uses ports below those that the kernel assigns automatically.
start_server() {
  for _ in {1..20}; do
    peer_port=$((20000 + RANDOM % 12000))
    http_port=$((20000 + RANDOM % 12000))
    ((peer_port != http_port)) && is_free "$peer_port" && is_free "$http_port" || continue
    rm -rf "$directory/node1"
    "$anchor" --id node1 --port "$peer_port" --http-port "$http_port" --dir "$directory/node1" \
      2> "$directory/log" &
    server=$!
    become_ready && return
    stop_server
    ((SECONDS < most_seconds)) || break
  done
  echo "no server became ready; log of the last attempt:" >&2
  cat "$directory/log" >&2
  return 1
}

# matches TEXT PATTERN: "..." in the pattern matches any text.
matches() {
  local pattern
  pattern=$(printf '%s' "$2" | sed -e 's/[^[:alnum:][:space:]]/\\&/g' -e 's/\\\.\\\.\\\./*/g')
  # shellcheck disable=SC2053
  [[ $1 == $pattern ]]
}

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
  printed=$( (timeout "$left" bash -c "$command" </dev/null 2>"$directory/stderr" || true) |
    tr -d '\r')
  expected=$(printf '%s' "$expected")
  matches "$printed" "$expected" && return
  ((++failure_count))
  printf '%s:%d: $ %s\n--- expected\n%s\n--- printed\n%s\n---\n\n' \
    "$name" "$line" "$command" "$expected" "$printed$(cat "$directory/stderr")"
}

# Runs the command that has been read, if any.
flush() {
  [[ -z $command ]] || run "$command" "$expected" "$command_line"
  command=
  expected=
}

start_server
export ANCHOR_ENDPOINTS=127.0.0.1:$http_port
cd "$directory"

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
done < <(sed -e "s/:8001/:$http_port/g" -e "s/:9001/:$peer_port/g" "$document")
flush

written_count=$(grep -c '^\$ ' "$document" || true)
if ((run_count == 0 || run_count != written_count)); then
  echo "$name has $written_count commands, but only $run_count of them are in console blocks"
  exit 1
fi
echo "$run_count commands in $name, $((run_count - failure_count)) with the documented output"
((failure_count == 0))
