# shellcheck shell=bash
# Runs builds and tests with their output in a file, and shows their progress instead.

# A terminal has one line of progress, which is redrawn each second. Other output gets a new line
# after this many seconds.
progress_seconds=15

# process_tree PID: prints this process id and those of its descendants.
process_tree() {
  { grep -Hs '^PPid:' /proc/[0-9]*/status || true; } | awk -F '[/\t]' -v root="$1" '
    function walk(process, count, list, i) {
      print process
      count = split(children[process], list, " ")
      for (i = 1; i <= count; ++i) walk(list[i])
    }
    { children[$5] = children[$5] " " $3 }
    END { walk(root) }'
}

end_process_tree() {
  # shellcheck disable=SC2046
  kill $(process_tree "$1") 2>/dev/null || true
}

is_terminal() { [[ -t 1 && ${TERM:-dumb} != dumb ]]; }
erase_progress() { ! is_terminal || printf '\r\e[K'; }
minutes_and_seconds() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

# Prints a line that stays.
print_line() {
  erase_progress
  printf '%s\n' "$1"
}

print_progress() {
  if is_terminal; then
    # Switches wrapping off meanwhile, since only one row can be erased.
    printf '\r\e[K\e[?7l%s\e[?7h' "${1::100}"
  else
    printf '%s\n' "${1::100}"
  fi
}

# run_with_progress LOG READ DESCRIBE COMMAND...: returns the command's exit code. Calls the
# function READ with each line of its output, and DESCRIBE with its process id for the text of the
# progress. A signal ends the command's processes, and then has its usual effect on this shell.
run_with_progress() {
  local log=$1 read_line=$2 describe=$3 began=$SECONDS shown=$SECONDS interval=$progress_seconds
  local process output traps signal='' running=true line='' piece status=0
  ! is_terminal || interval=1
  traps=$(trap -p INT TERM HUP)
  trap signal=INT INT && trap signal=TERM TERM && trap signal=HUP HUP
  : >"$log"
  exec {output}<"$log"
  env --default-signal=INT,QUIT "${@:4}" </dev/null &>>"$log" &
  process=$!
  while [[ $running == true && -z $signal ]]; do
    sleep 0.2 || true
    kill -0 $process 2>/dev/null || running=false
    while IFS= read -ru "$output" piece; do
      "$read_line" "$line$piece"
      line=''
    done
    line+=$piece
    if [[ $running == true ]] && ((SECONDS - shown >= interval)); then
      shown=$SECONDS
      print_progress "$(minutes_and_seconds $((SECONDS - began))) $("$describe" $process)"
    fi
  done
  exec {output}<&-
  [[ -z $line ]] || "$read_line" "$line"
  [[ -z $signal ]] || end_process_tree $process
  wait $process || status=$?
  trap - INT TERM HUP
  eval "$traps"
  erase_progress
  [[ -z $signal ]] || kill -s "$signal" $BASHPID
  return $status
}

# Passes on everything but ninja's own progress, such as warnings and errors.
read_build_line() {
  if [[ $1 =~ ^\[([0-9]+/[0-9]+)\]\  ]]; then
    finished_steps=${BASH_REMATCH[1]}
  elif [[ $1 != 'ninja: no work to do.' && $1 != 'ninja: Entering directory '* ]]; then
    print_line "$1"
  fi
}

# Ninja names a step only when it has finished. So this reads from the compilers' and linkers'
# command lines what they write, and shortens it to a name such as anchor_core/unity_0.
describe_build() {
  local process outputs
  outputs=$(for process in $(process_tree "$1"); do
    tr '\0' ' ' 2>/dev/null <"/proc/$process/cmdline" && echo
  done | sed -nE 's|.* -o ([^/ ][^ ]*).*|\1|p' |
    sed -E 's|.*CMakeFiles/([^/]*)\.dir/(.*/)?|\1/|; s/(_cxx\.cxx)?\.o$//' | sort -u | xargs)
  echo "building${finished_steps:+ [$finished_steps]}${outputs:+ ${outputs// /, }}"
}

# build_with_progress LOG COMMAND...: the command runs ninja.
build_with_progress() {
  local finished_steps='' began=$SECONDS
  run_with_progress "$1" read_build_line describe_build env NINJA_STATUS='[%f/%t] ' "${@:2}" ||
    return
  ((SECONDS - began < progress_seconds)) ||
    echo "built in $(minutes_and_seconds $((SECONDS - began)))"
}
