#!/usr/bin/env bash
# Tests whether the simulator finds known bugs. Each bug is a small patch against the correct
# sources. The script applies one patch at a time to a scratch copy, builds it, and simulates until
# an invariant is violated. Patches named control-* break no guarantee, and must not be reported.
# A bug outside the simulator names the tests that must fail, in its patch: "Test: GTEST_FILTER" for
# those of real servers, or "Test: core.GTEST_FILTER". The other searches leave such a patch out.
#
#   tests/mutants/run.sh [--only ID]... [--budget 120s]    searches on one core for that long
#   tests/mutants/run.sh [--only ID]... --shrink           also shrinks the trace of each finding
#   tests/mutants/run.sh [--only ID]... --swarm            searches with plain seeds alone
#   tests/mutants/run.sh [--only ID]... --proofs           runs the tests in the lines "Proof:"
#   tests/mutants/run.sh [--only ID]... --fuzz             searches with the fuzzer of clusters
#   tests/mutants/run.sh [--only ID]... --regressions      replays tests/regressions
#   tests/mutants/run.sh [--only ID]... --chaos MINUTES    runs the chaos test with real servers
#   tests/mutants/run.sh --check      only checks that each patch still applies to the sources
#
# Prints one line for each patch, tab-separated: id, caught or missed, seeds, CPU seconds,
# invariant. With --fuzz and --chaos, the third column counts inputs and operations. --shrink adds
# the lines of the shrunk trace, the seconds for that, and "sound" if the trace holds without the
# bug; --fuzz adds only the last. The traces stay in build-mutants/traces/. Exits with 0 if all bugs
# are caught, no control is, and all traces are sound. Several runs at once need a directory each:
# --scratch DIRECTORY.
set -euo pipefail

root=$(cd "$(dirname "$0")/../.." && pwd)
scratch=$root/build-mutants
only=()
check=false
shrink=false
search=seeds
command=explore
proofs=false
chaos=
seconds=120
while (($#)); do
  case $1 in
    --only) only+=("${2:?--only needs an id}"); shift 2 ;;
    --chaos) search=chaos chaos=${2:?--chaos needs a number of minutes}; shift 2 ;;
    --fuzz | --regressions) search=${1#--}; shift ;;
    --scratch) scratch=$(realpath -m "${2:?--scratch needs a directory}"); shift 2 ;;
    --swarm) command=swarm; shift ;;
    --proofs) proofs=true; shift ;;
    --shrink) shrink=true; shift ;;
    --check) check=true; shift ;;
    --budget)
      [[ ${2:-} =~ ^([1-9][0-9]*)(s|m)$ ]] ||
        { echo "--budget needs a time, such as 60s" >&2; exit 2; }
      seconds=${BASH_REMATCH[1]}
      [[ ${BASH_REMATCH[2]} == s ]] || seconds=$((60 * seconds))
      shift 2
      ;;
    *)
      sed -n 's/^#   /usage: /p' "$0" >&2
      exit 2
      ;;
  esac
done
files=("$root"/tests/mutants/*.patch)
((${#only[@]} == 0)) || files=("${only[@]/%/.patch}")
files=("${files[@]##*/}")
for file in "${files[@]}"; do
  [[ -f $root/tests/mutants/$file ]] && continue
  echo "tests/mutants/run.sh: $file not found" >&2
  exit 2
done

# Fuzzy matching is off: where the sources around a patch have changed, it could have another effect
# than its description says.
if $check; then
  failed=0
  for file in "${files[@]}"; do
    patch --directory="$root" --strip=1 --silent --dry-run --fuzz=0 \
      <"$root/tests/mutants/$file" >/dev/null || {
      echo "$file no longer applies to the sources"
      failed=1
    }
  done
  exit $failed
fi

# Copies the working tree without ignored files. Unchanged files are not written, so that they are
# not built again. This also reverts a patch that an interrupted run has left behind.
copy_sources() {
  mkdir -p "$scratch/source"
  local file
  while IFS= read -r -d '' file; do
    [[ -e $root/$file ]] || continue
    cmp -s "$root/$file" "$scratch/source/$file" && continue
    mkdir -p "$scratch/source/$(dirname "$file")"
    cp "$root/$file" "$scratch/source/$file"
  done < <(cd "$root" && git ls-files --cached --others --exclude-standard -z \
    core proto sim io server cli tests fuzz .dev CMakeLists.txt)
  (cd "$scratch/source" && find . -path "./build*" -prune -o -type f -printf "%P\0") |
    while IFS= read -r -d '' file; do
      [[ -e $root/$file ]] || rm "$scratch/source/$file"
    done
  cmake -S "$scratch/source" -B "$build" -G Ninja -DANCHOR_CORE_APART=ON "${options[@]}" >/dev/null
}

# The program that must find the bug.
target=anchor-sim
build=$scratch/source/build
options=()
[[ $search != chaos ]] || target=chaos
if [[ $search == fuzz ]]; then
  target=fuzz_cluster build+=-fuzz
  options=(-DCMAKE_C_COMPILER=clang-22 -DCMAKE_CXX_COMPILER=clang++-22 -DANCHOR_FUZZ=ON
    -DANCHOR_SANITIZE=fuzzer-no-link)
fi
build() { ninja -C "$build" "$target" >"$scratch/build.log" 2>&1; }

# Each search prints "seeds N," and, for a finding, "violated seed=SEED invariant=ID".
search_seeds() {
  (cd "$scratch/traces" && "$build/anchor-sim" $command --budget ${seconds}s --jobs 1)
}
search_chaos() { "$build/chaos" "$chaos" --dir "$scratch/chaos-data"; }
test_of() {
  local line='s/^Test: //p'
  ! $proofs || line='s/^Proof: /core./p'
  sed -n "$line" "$root/tests/mutants/$1.patch"
}
search_test() {
  # A test may also fail by an assertion of the core, a crash or a hang.
  { timeout 600 "$build/$target" --gtest_filter="$(test_of "$1" | sed 's/^core\.//')" ||
    { (($? == 1)) || printf '\n[  FAILED  ] crash ()\n'; false; }; } |
    sed -n 's/^\[=*\] Running \([1-9][0-9]*\) .*/seeds \1,/p
      s/^\[  FAILED  \] \([^ ]*\) (.*/violated seed=0 invariant=\1/p'
}
search_fuzz() {
  "$build/fuzz_cluster" -max_total_time="$seconds" -max_len=1000000 -print_final_stats=1 \
    -exact_artifact_path="$scratch/traces/$1.fuzzed.trace" 2>&1 |
    sed -n '/^violated/p; s/^stat::number_of_executed_units: *\(.*\)/seeds \1,/p'
}
search_regressions() {
  local traces=("$root"/tests/regressions/*.trace) trace
  echo "seeds ${#traces[@]},"
  for trace in "${traces[@]}"; do
    "$build/anchor-sim" replay "$trace" |
      sed -n "s/^\(violated .* invariant=[^ ]*\).*/\1,${trace##*/}/p"
  done
}

# shrink_finding ID: prints the further columns. Fails if the trace is not sound.
shrink_finding() {
  local trace=$scratch/traces/$1.trace whole=$scratch/whole.trace began=$SECONDS soundness=sound
  local replay
  rm -f "$trace"
  read -ra replay < <(sed -n 's/^replay: anchor-sim //p' "$scratch/run.log")
  if [[ ${replay[0]} == replay ]]; then
    whole=$scratch/traces/${replay[1]}
  else
    "$build/anchor-sim" "${replay[@]}" --trace "$whole" &>/dev/null || true
  fi
  "$build/anchor-sim" shrink "$whole" -o "$trace" >/dev/null || true
  "$scratch/correct-$target" replay "$trace" &>/dev/null || soundness=unsound
  printf '\t%s\t%s\t%s' "$(wc -l <"$trace")" $((SECONDS - began)) $soundness
  [[ $soundness == sound ]]
}

# Prints a further column. Fails if the fuzzer's finding also fails without the bug.
check_fuzzed() {
  local soundness=sound
  "$scratch/correct-$target" "$scratch/traces/$1.fuzzed.trace" &>/dev/null || soundness=unsound
  printf '\t%s' $soundness
  [[ $soundness == sound ]]
}

patch_source() { patch --directory="$scratch/source" --strip=1 --silent --fuzz=0 "$@"; }

# Tests one patch and prints its line. Fails if the result is not the expected one.
try() {
  local id=$1 file=$2 expected=caught verdict=missed invariant=- seeds cpu seed more='' sound=true
  [[ $id == control-* ]] && expected=missed
  if [[ -n $(test_of "$id") ]]; then
    [[ $search == seeds ]] || return 0
    local search=test target=tests_cluster
    [[ $(test_of "$id") != core.* ]] || target=tests_core
    if ! build || ! search_test "$id" >"$scratch/run.log" 2>&1; then
      printf '%s\tfails without the bug\t-\t-\t-\n' "$id"
      return 1
    fi
  elif $proofs; then
    return 0
  fi
  if ! patch_source <"$file" >"$scratch/patch.log" 2>&1; then
    printf '%s\tdoes not apply\t-\t-\t-\n' "$id"
    return 1
  fi
  if ! build; then
    patch_source --reverse <"$file"
    printf '%s\tdoes not build\t-\t-\t-\n' "$id"
    return 1
  fi
  local TIMEFORMAT='%U %S'
  { time "search_$search" "$id" >"$scratch/run.log" 2>/dev/null || true; } 2>"$scratch/time.log"
  seed=$(sed -n 's/^violated seed=\([0-9]*\) .*/\1/p' "$scratch/run.log" | head -n 1)
  if $shrink && [[ $search == seeds && -n $seed ]]; then
    more=$(shrink_finding "$id") || sound=false
  elif [[ $search == fuzz && -n $seed ]]; then
    more=$(check_fuzzed "$id") || sound=false
  fi
  patch_source --reverse <"$file"
  cpu=$(awk '{ printf "%.1f", $1 + $2 }' "$scratch/time.log")
  seeds=$(sed -n 's/^seeds \([0-9]*\),.*/\1/p; s/^.*: seed .*, \([0-9]*\) operations,.*/\1/p' \
    "$scratch/run.log")
  if grep -q '^violated seed=\|^VIOLATED: ' "$scratch/run.log"; then
    verdict=caught
    invariant=$(sed -n 's/^violated seed=.* invariant=//p; s/^VIOLATION: \([^:]*\).*/\1/p' \
      "$scratch/run.log" | head -n 1)
  fi
  if [[ -z $seeds ]]; then
    printf '%s\tdid not run\t-\t-\t-\n' "$id"
    return 1
  fi
  printf '%s\t%s\t%s\t%s\t%s%s\n' "$id" "$verdict" "$seeds" "$cpu" "$invariant" "$more"
  [[ $verdict == "$expected" ]] && $sound
}

copy_sources
mkdir -p "$scratch/traces"
build || { cat "$scratch/build.log" >&2; exit 1; }
cp "$build/$target" "$scratch/correct-$target"
failed=0
for file in "${files[@]}"; do
  try "${file%.patch}" "$root/tests/mutants/$file" || failed=1
done
exit $failed
