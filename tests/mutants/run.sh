#!/usr/bin/env bash
# Tests whether the simulator finds known bugs. Each bug is a small patch against the correct
# sources. The script applies one patch at a time to a scratch copy, builds it, and simulates until
# an invariant is violated. Patches named control-* break no guarantee, and must not be reported.
#
#   tests/mutants/run.sh [--only ID]... [--budget 60s]
#   tests/mutants/run.sh [--only ID]... --chaos MINUTES    runs the chaos test with real servers
#   tests/mutants/run.sh --check      only checks that each patch still applies to the sources
#
# Prints one line for each patch, tab-separated: id, caught or missed, seeds, CPU seconds,
# invariant. With --chaos, the third column is the number of operations. Exits with 0 if all bugs
# are caught and no control is.
set -euo pipefail

root=$(cd "$(dirname "$0")/../.." && pwd)
scratch=$root/build-mutants
build=$scratch/source/build
only=()
check=false
chaos=
budget=60s
while (($#)); do
  case $1 in
    --only) only+=("${2:?--only needs an id}"); shift 2 ;;
    --chaos) chaos=${2:?--chaos needs a number of minutes}; shift 2 ;;
    --check) check=true; shift ;;
    --budget) budget=${2:?--budget needs a duration, such as 60s}; shift 2 ;;
    *)
      echo "usage: tests/mutants/run.sh [--only ID]... [--budget 60s | --chaos MINUTES]" >&2
      echo "       tests/mutants/run.sh --check" >&2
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
    core proto sim io server cli tests CMakeLists.txt)
  (cd "$scratch/source" && find . -path ./build -prune -o -type f -printf "%P\0") |
    while IFS= read -r -d '' file; do
      [[ -e $root/$file ]] || rm "$scratch/source/$file"
    done
  # Lets ccache reuse what ./dev has compiled.
  export CCACHE_BASEDIR=$scratch/source
  cmake -S "$scratch/source" -B "$build" -G Ninja -DCMAKE_BUILD_TYPE=RelWithDebInfo >/dev/null
}

# The program that must find the bug.
target=anchor-sim
[[ -z $chaos ]] || target=chaos
build() { ninja -C "$build" "$target" >"$scratch/build.log" 2>&1; }
run() {
  if [[ -n $chaos ]]; then
    "$build/chaos" "$chaos" --dir "$scratch/chaos-data"
  else
    "$build/anchor-sim" swarm --budget "$budget"
  fi
}

patch_source() { patch --directory="$scratch/source" --strip=1 --silent --fuzz=0 "$@"; }

# Tests one patch and prints its line. Fails if the result is not the expected one.
try() {
  local id=$1 file=$2 expected=caught verdict=missed invariant=- seeds cpu
  [[ $id == control-* ]] && expected=missed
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
  { time run >"$scratch/run.log" 2>/dev/null || true; } 2>"$scratch/time.log"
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
  printf '%s\t%s\t%s\t%s\t%s\n' "$id" "$verdict" "$seeds" "$cpu" "$invariant"
  [[ $verdict == "$expected" ]]
}

copy_sources
failed=0
for file in "${files[@]}"; do
  try "${file%.patch}" "$root/tests/mutants/$file" || failed=1
done
exit $failed
