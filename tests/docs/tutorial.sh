#!/usr/bin/env bash
# Follows docs/use/tutorial.md against three new servers, and compares the output with the page.
#
#   tests/docs/tutorial.sh BUILD_DIRECTORY
#
# A block of Python or Go is saved under the name in its first line. Console blocks have the format
# that http_api.sh describes, and all their commands run in this shell, so variables are kept. The
# ports 8001 to 8003 are replaced by those of the test's servers.
set -euo pipefail
export LC_ALL=C

readonly name=docs/use/tutorial.md
document=$(realpath "$(dirname "$0")/../../$name")
anchor=$(realpath "${1:?usage: tutorial.sh BUILD_DIRECTORY}/anchor")

fail() {
  echo "$*" >&2
  exit 1
}

for program in curl go jq python3; do
  command -v "$program" >/dev/null || fail "$program is not installed; ./dev test installs it"
done

scratch=$(mktemp -d)
servers=()

stop_servers() {
  ((${#servers[@]} == 0)) || kill -KILL "${servers[@]}" 2>/dev/null || true
  servers=()
}
trap 'stop_servers; rm -rf "$scratch"' EXIT
trap 'exit 1' INT TERM HUP

# Ignores the user's ~/.curlrc and proxies. The time limits only end commands that hang.
export CURL_HOME=$scratch no_proxy='*'
printf 'silent\nmax-time = 120\n' >"$scratch/.curlrc"
python3() { timeout 120 python3 "$@"; }
go() { timeout 240 go "$@"; }

# The page looks for node1 of ./dev run, which this test must not kill.
pgrep() { echo "${servers[0]}"; }

is_free() { ! (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# Starts servers with the HTTP ports base+1 to base+3. Fails if another process has taken a port.
start_servers() {
  local n peers=localhost:$((base + 4)),localhost:$((base + 5)),localhost:$((base + 6))
  for n in {1..6}; do is_free $((base + n)) || return 1; done
  for n in 1 2 3; do
    "$anchor" --id "node$n" --http-port $((base + n)) --port $((base + 3 + n)) \
      --dir "$scratch/$base/node$n" --bootstrap-expect 3 --peers "$peers" \
      </dev/null &>>"$scratch/log" &
    servers+=($!)
    disown
  done
  for n in 1 2 3; do
    until curl -f --max-time 2 -o /dev/null "localhost:$((base + n))/readyz"; do
      all_servers_run && ((SECONDS < 120)) || return 1
      sleep 0.1
    done
  done
  all_servers_run
}

all_servers_run() {
  local server
  for server in "${servers[@]}"; do kill -0 "$server" 2>/dev/null || return 1; done
}

# Uses ports below those that the kernel assigns automatically.
start_cluster() {
  for _ in {1..20}; do
    base=$((20000 + RANDOM % 12000))
    start_servers && return
    stop_servers
  done
  fail "no cluster became ready: $(tail -n 20 "$scratch/log")"
}

# matches TEXT PATTERN: "..." in the pattern matches any text.
matches() {
  local pattern
  pattern=$(printf '%s' "$2" | sed -e 's/[^[:alnum:][:space:]]/\\&/g' -e 's/\\\.\\\.\\\./*/g')
  # shellcheck disable=SC2053
  [[ $1 == $pattern ]]
}

# Runs the command that has been read, if any. Later commands depend on it, so a failure is final.
run_command() {
  [[ -n $command ]] || return 0
  local status=0
  eval "$command" </dev/null >"$scratch/stdout" 2>"$scratch/stderr" || status=$?
  if ((status != 0)) || ! matches "$(<"$scratch/stdout")" "$expected"; then
    printf '%s:%d: $ %s\n--- expected\n%s--- printed, with exit code %d\n' \
      "$name" "$command_line" "$command" "$expected" "$status"
    cat "$scratch/stdout" "$scratch/stderr"
    exit 1
  fi
  ((++run_count))
  command=''
  expected=''
}

read_console_line() {
  if [[ $line == '$ '* ]]; then
    run_command
    command=${line:2}
    command_line=$number
  elif [[ -z $command ]]; then
    fail "$name:$number: this line is output, but no command precedes it"
  elif [[ $line == '> '* && -z $expected ]]; then
    command+=$'\n'${line:2}
  else
    expected+=$line$'\n'
  fi
}

read_program_line() {
  if [[ -z $file ]]; then
    [[ $line =~ ^(#|//)\ ([a-z]+\.(py|go))$ ]] || fail "$name:$number: expected a file name"
    file=${BASH_REMATCH[2]}
  fi
  printf '%s\n' "$line" >>"$file"
}

start_cluster
mkdir "$scratch/work"
cd "$scratch/work"

block='' file='' command='' expected='' number=0 run_count=0
while IFS= read -r line; do
  ((++number))
  if [[ $line == '```'* ]]; then
    run_command
    block=${line:3}
    file=''
  elif [[ $block == console ]]; then
    read_console_line
  elif [[ $block == python || $block == go ]]; then
    read_program_line
  fi
done < <(sed -e "s/:8001\b/:$((base + 1))/g" -e "s/:8002\b/:$((base + 2))/g" \
  -e "s/:8003\b/:$((base + 3))/g" "$document")

((run_count == $(grep -c '^\$ ' "$document"))) || fail "$name has commands outside console blocks"
for file in *.py *.go; do
  [[ $file == client.py ]] || grep -q "^\$ .* $file" "$document" || fail "$name never runs $file"
done
echo "$run_count commands in $name have the documented output"
