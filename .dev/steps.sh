# shellcheck shell=bash
# Runs the named steps of .ci/run and ./dev check, records their results, and prints them.

# shellcheck source=progress.sh
source "$(dirname "${BASH_SOURCE[0]}")/progress.sh"

# How GoogleTest, Go, Python and scripts say that they have skipped a test or run none, even with
# exit code 0. ./dev test hides these lines, and has its own list of allowed skips.
incomplete='^(\[  SKIPPED \]|\[  PASSED  \] 0 | *--- SKIP|testing: warning: no tests'
incomplete+='|OK \(skipped|Ran 0 tests|skipped: )'

step_names=()
declare -A step_command=() step_text=()

# step NAME COMMAND...: adds a step. The command passes with exit code 0. It says that it cannot run
# here by printing "skipped: REASON" and exiting with 77.
step() {
  step_names+=("$1")
  step_text[$1]=${*:2}
  step_command[$1]=$(printf '%q ' "${@:2}")
}

# Prints a hash of the committed files and of new ones in folders. New files at the top, such as
# nohup.out, are no sources; neither is the record that ./dev lint writes.
sources_hash() {
  local file
  {
    git ls-files -z ':!.dev/clang_tidy_passed.txt'
    git ls-files -z --others --exclude-standard '*/*'
  } | sort -zu |
    while read -rd '' file; do [[ ! -f $file ]] || printf '%s\0' "$file"; done |
    xargs -0 sha256sum -- | sha256sum | cut -c1-16
}

# run_step RECORD NAME: leaves the output in RECORD.log and the result in RECORD.
run_step() {
  local record=$1 began=$SECONDS sources status=0 result=failed note="see $1.log"
  sources=$(sources_hash)
  echo "=== $2: ${step_text[$2]}"
  echo "$sources|not run||interrupted" >"$record"
  : >"$record.log"
  # In the background and without a pipe, so that neither a signal nor the step's end has to wait.
  env --default-signal=INT,QUIT bash -c "${step_command[$2]}" </dev/null &>>"$record.log" &
  local step_process=$!
  tail --lines +1 --follow --sleep-interval 0.1 --pid "$step_process" "$record.log" &
  wait "$step_process" || status=$?
  wait
  case $status in
    0)
      note=$(grep -aEm 1 "$incomplete" "$record.log") || result=passed
      ;;
    77) result='not run' note=$(sed -n 's/^skipped: //p' "$record.log" | tail -n 1) ;;
  esac
  echo "$sources|$result|$((SECONDS - began))|$note" >"$record"
}

# result_of RECORD SOURCES_HASH: prints "RESULT|SECONDS|NOTE". A result counts only for its sources.
result_of() {
  local sources=$2 result='not run' seconds='' note=''
  [[ ! -f $1 ]] || IFS='|' read -r sources result seconds note <"$1"
  if [[ $sources != "$2" && $result != 'not run' ]]; then
    note="$result before the sources changed" result='not run'
  fi
  echo "$result|$seconds|$note"
}

# print_steps DIRECTORY
print_steps() {
  local name sources result seconds note format='%-16s %-8s %7s  %s\n'
  sources=$(sources_hash)
  # shellcheck disable=SC2059
  {
    printf "\n$format" NAME RESULT SECONDS NOTE
    for name in "${step_names[@]}"; do
      IFS='|' read -r result seconds note < <(result_of "$1/$name" "$sources")
      printf "$format" "$name" "$result" "$seconds" "$note"
    done
  } | sed 's/ *$//'
}

# repeat_failures DIRECTORY NAME...: a long run's last lines must be enough to see what has failed.
repeat_failures() {
  local name
  for name in "${@:2}"; do
    [[ $(result_of "$1/$name" "$(sources_hash)") == failed* ]] || continue
    printf '\n--- %s has failed. Its output ended with:\n' "$name"
    tail -n 60 "$1/$name.log"
  done
}

has_passed() { [[ $(result_of "$1" "$(sources_hash)") == passed* ]]; }

interrupt_steps() {
  local job
  for job in $(jobs -pr); do end_process_tree "$job"; done
  wait
  print_steps "$1"
  exit 130
}

# run_steps DIRECTORY [NAME...]: runs the named steps, or else all that have not passed. Continues
# after a failure. Fails unless all named steps, or else all steps, have passed.
run_steps() {
  local directory=$1 names=("${@:2}") name
  for name in "${names[@]}"; do
    [[ -n $name && -n ${step_command[$name]:-} ]] && continue
    echo "unknown name '$name'; the names are: ${step_names[*]}" >&2
    return 2
  done
  (($# > 1)) || names=("${step_names[@]}")
  mkdir -p "$directory"
  trap 'interrupt_steps "$directory"' INT TERM HUP
  for name in "${names[@]}"; do
    if (($# > 1)) || ! has_passed "$directory/$name"; then run_step "$directory/$name" "$name"; fi
  done
  repeat_failures "$directory" "${names[@]::${#names[@]}-1}"
  print_steps "$directory"
  for name in "${names[@]}"; do
    has_passed "$directory/$name" || return 1
  done
}
