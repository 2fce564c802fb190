# shellcheck shell=bash disable=SC2154  # packages.sh has the lists of packages
# ./dev test: selects tests, builds what they need, and runs them with ctest.

# names_in_sources PREFIX FILE...: prints the names of the GoogleTest tests, without parameters.
names_in_sources() {
  cat "${@:2}" | tr '\n' ' ' |
    grep -oE '\b(TEST|TEST_[FP]|RC_GTEST[A-Z_]*|INSTANTIATE_TEST_SUITE_P)\(\s*\w+,\s*\w+' |
    awk -F '[(, ]+' -v prefix="$1" '
      $1 ~ /^INSTANTIATE/ { instance[$3] = $2 "/"; next }
      { suite[NR] = $2; name[NR] = $3 }
      END { for (i in name) print prefix instance[suite[i]] suite[i] "." name[i] }'
}

# known_tests DIRECTORY [CTEST_OPTION...]: prints the names of the tests that are built.
known_tests() {
  ctest --test-dir "$1" --show-only "${@:2}" 2>/dev/null | sed -nE 's/^ *Test +#[0-9]+: //p'
}

# tests_matching DIRECTORY PATTERN: prints a line for each matching test or program of tests, with
# the targets that it needs. Also reads the sources, since nothing may be built yet.
tests_matching() {
  local fields names known
  known=$(known_tests "$1")
  while IFS=$'\t' read -ra fields; do
    names=${fields[0]}
    if ((${#fields[@]} > 2)); then
      names=$(names_in_sources "${fields[0]}" "${fields[@]:2}")
      names+=$'\n'$(grep "^${fields[0]}" <<<"$known" || true)
    fi
    ! grep -qE -- "$2" <<<"$names" || echo "${fields[*]:0:2}"
  done <"$1/test_needs.tsv"
}

# Follows which tests run, and names those that fail. Their output is printed at the end.
read_ctest_line() {
  local started='^ +Start +([0-9]+): ([^ ]+)' ended='^ *([0-9]+/[0-9]+) Test +#([0-9]+): '
  if [[ $1 =~ $started ]]; then
    running_tests[BASH_REMATCH[1]]=${BASH_REMATCH[2]}
  elif [[ $1 =~ $ended ]]; then
    finished_tests=${BASH_REMATCH[1]}
    local number=${BASH_REMATCH[2]} result=${1##*'***'}
    if [[ $1 == *'***'* && $result != Skipped* && $result != *Disabled* ]]; then
      ((++failed_tests))
      # The result tells a timeout or a crash from an exit code, which the test's output does not.
      print_line "FAILED ${running_tests[number]:-} ($(tr -s ' ' <<<"$result"))"
    fi
    unset 'running_tests[number]'
  fi
}

describe_tests() {
  local names=${running_tests[*]} failures=''
  ((failed_tests == 0)) || failures=", $failed_tests failed"
  echo "testing${finished_tests:+ [$finished_tests$failures]} ${names// /, }"
}

# run_ctest PRESET ALLOWED_SKIPS CTEST_OPTION...: an empty ALLOWED_SKIPS allows all.
run_ctest() {
  local directory report status=0 running_tests=() finished_tests='' failed_tests=0
  directory=$(directory_of "$1")
  local results=$PWD/$directory/test_results.xml reports=$PWD/$directory/sanitizer_reports
  rm -rf "$results" "$reports"
  mkdir "$reports"
  # A test may miss a report of a server, such as one that it kills anyway. So all go into files.
  local to_files="log_path='$reports/report':log_exe_name=1"
  echo "testing; the complete log is $directory/test.log"
  trap 'exit 130' INT TERM HUP
  run_with_progress "$directory/test.log" read_ctest_line describe_tests \
    env "ASAN_OPTIONS=${ASAN_OPTIONS:-}:$to_files" "UBSAN_OPTIONS=${UBSAN_OPTIONS:-}:$to_files" \
    "TSAN_OPTIONS=${TSAN_OPTIONS:-}:$to_files" \
    ctest --preset "$1" -j $((2 * $(nproc))) --output-on-failure --output-junit "$results" \
    --test-output-size-passed 100000000 --test-output-size-failed 100000000 "${@:3}" || status=1
  if ((status != 0 && failed_tests == 0)); then
    echo "ctest has failed. Its output ended with:"
    tail -n 20 "$directory/test.log"
  fi
  [[ -f $results ]] || return 1
  python3 .dev/test_results.py "$results" ${2:+--allowed "$2"} || status=1
  for report in "$reports"/*; do
    grep -qsE 'Sanitizer|runtime error' "$report" || continue
    echo "FAILED: a sanitizer has written $report"
    head -n 40 "$report"
    status=1
  done
  return $status
}

require_regular_expression() {
  grep -qE -- "$1" </dev/null || (($? == 1)) || fail "'$1' is not a regular expression"
}

cmd_test() {
  local preset='' pattern='' allowed_skips='' all=false matching=all targets=(test_programs)
  local directory selection=() except=''
  while (($# > 0)); do
    case $1 in
      --all) all=true targets=(all) preset=${preset:-release} ;;
      --release) preset=${preset:-release} ;;
      --strict) allowed_skips=tests/allowed_skips.txt ;;
      --except)
        [[ ${2:--} != -* && -z $except ]] || fail_usage "test: give --except once, with a pattern"
        except=$2
        shift
        ;;
      --sanitize)
        case ${2:-} in
          address,undefined) preset=asan ;;
          thread)
            preset=tsan
            export ANCHOR_IO_THREADS=${ANCHOR_IO_THREADS:-2}
            ;;
          *) fail_usage "--sanitize must be address,undefined or thread" ;;
        esac
        shift
        ;;
      -*) fail_usage "test: unknown option '$1'" ;;
      *)
        [[ -z $pattern ]] || fail_usage "test: give one pattern, such as '$pattern|$1'"
        pattern=$1
        ;;
    esac
    shift
  done
  require_regular_expression "$pattern"
  require_regular_expression "$except"
  if [[ -n $pattern ]]; then preset=${preset:-dev}; else preset=${preset:-release}; fi
  directory=$(directory_of "$preset")
  configure "$preset"
  if [[ -n $pattern ]]; then
    matching=$(tests_matching "$directory" "$pattern")
    [[ -n $matching ]] || fail "no test matches '$pattern'; names look like core.Election.NAME"
    read -ra targets <<<"$(cut -s -d ' ' -f 2- <<<"$matching" | xargs)"
    selection+=(--tests-regex "$pattern")
  fi
  # A pattern also selects long tests, since they need nothing but time.
  local left_out='other_programs|long'
  [[ -z $pattern ]] || left_out=other_programs
  [[ $all == true ]] || selection+=(--label-exclude "$left_out")
  if [[ $all == true ]]; then
    install_other_programs
  elif grep -qvE '^(core|sim|tidy)\.' <<<"$matching"; then
    install_missing "${test_packages[@]}"
  else
    install_missing python3
  fi
  ((${#targets[@]} == 0)) || compile "$preset" "${targets[@]}"
  if [[ -z $(known_tests "$directory" "${selection[@]}") ]]; then
    [[ -n $(known_tests "$directory" --tests-regex "$pattern") ]] ||
      fail "no test matches '$pattern'"
    fail "the tests that match '$pattern' need other programs: add --all"
  fi
  run_ctest "$preset" "$allowed_skips" "${selection[@]}" ${except:+--exclude-regex "$except"}
}
