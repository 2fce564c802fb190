#!/usr/bin/env bash
# Follows docs/use/tutorial.md and its programs against three new servers, and compares the output
# with the pages.
#
#   tests/docs/tutorial.sh BUILD_DIRECTORY
#
# A block of Python or Go is saved under the name in its first line. Console blocks have the format
# that http_api.sh describes, and all their commands run in this shell, so variables are kept. The
# ports 8001 to 8003 are replaced by those of the test's servers.
set -euo pipefail
export LC_ALL=C

root=$(realpath "$(dirname "$0")/../..")
# shellcheck source=../cluster/harness/script_setup.sh
source "$(dirname "$0")/../cluster/harness/script_setup.sh"
require curl go jq python3

# Ignores the user's ~/.curlrc. The time limits only end commands that hang.
export CURL_HOME=$scratch
printf 'silent\nmax-time = 120\n' >"$scratch/.curlrc"
python3() { timeout 120 python3 "$@"; }
go() { timeout 240 go "$@"; }

# The page looks for node1 of ./dev run, which this test must not kill.
pgrep() { cluster pid 1; }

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

# follow PAGE: saves the page's programs and runs its commands, in a new directory.
follow() {
  local name=$1 document=$root/$1
  local block='' file='' command='' expected='' number=0 run_count=0 line
  cd "$(mktemp -d -p "$scratch")"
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
  done < <(sed "$ports" "$document")

  ((run_count == $(grep -c '^\$ ' "$document"))) || fail "$name has commands outside console blocks"
  for file in *.py *.go; do
    [[ -e $file && $file != client.py ]] || continue
    grep -q "^\$ .* $file" "$document" || fail "$name never runs $file"
  done
  echo "$run_count commands in $name have the documented output"
}

open_cluster "$scratch" --steady  # the recipes do not retry
cluster up
ports=$(for n in 1 2 3; do echo "s/:800$n\b/:$(cluster http "$n" | cut -d: -f2)/g"; done)
follow docs/use/tutorial-programs.md
follow docs/use/tutorial.md  # comes last, because it kills a server
