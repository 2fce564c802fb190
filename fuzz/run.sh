#!/usr/bin/env bash
# run.sh BUILD_DIRECTORY TARGET [SECONDS]: replays the stored inputs of a fuzz target. With SECONDS,
# searches from them for that long.
set -euo pipefail
build=$(realpath "${1:?usage: run.sh BUILD_DIRECTORY TARGET [SECONDS]}")
target=${2:?the target is missing}
cd "$(dirname "$0")/.."

stored=()
options=(-timeout=10)
[[ ! -d fuzz/corpus/$target ]] || stored+=("fuzz/corpus/$target")
[[ ! -f fuzz/$target.dict ]] || options+=("-dict=fuzz/$target.dict")
case $target in
  bolt) stored+=(tests/samples) ;;
  cluster) stored+=(tests/regressions) options+=(-max_len=1000000 -timeout=120) ;;
esac
((${#stored[@]} > 0)) || { echo "fuzz/corpus/$target needs at least one input" >&2; exit 1; }

(($# > 2)) || exec find "${stored[@]}" -type f -exec "$build/fuzz_$target" "${options[@]}" {} +

mkdir -p "$build"/{corpus,artifacts}/"$target"
log=$build/$target.log
echo "$target: fuzzing for $3 s; the output is in $log"
# libFuzzer adds new inputs to the first directory, and only reads the others.
if "$build/fuzz_$target" -max_total_time="$3" -artifact_prefix="$build/artifacts/$target/" \
  -print_final_stats=1 "${options[@]}" "$build/corpus/$target" "${stored[@]}" &>"$log"; then
  echo "$target: $(grep -a '^Done' "$log")"
else
  echo "$target: FAILED"
  tail -n 100 "$log"
  exit 1
fi
