#!/usr/bin/env bash
# run.sh RELEASE_DIRECTORY RELEASED_SERVER [PART...]: tests the files of a release as users get
# them. A part is a script in this folder; the default is all. Needs root.
set -euo pipefail
readonly all_parts=(
  checksums versions hardening archives images docker packages service dockerfiles
)
usage() {
  echo "usage: $0 RELEASE_DIRECTORY RELEASED_SERVER [PART...]; parts: ${all_parts[*]}" >&2
  exit 2
}
[[ $# -ge 2 && -f $1/SHA256SUMS && -x $2 ]] || usage
parts=("${@:3}") failed=() skipped=()
((${#parts[@]} > 0)) || parts=("${all_parts[@]}")
for part in "${parts[@]}"; do
  [[ " ${all_parts[*]} " == *" $part "* ]] || usage
done

for part in "${parts[@]}"; do
  echo "=== $part"
  "$(dirname "${BASH_SOURCE[0]}")/$part.sh" "$1" "$2" && continue
  if (($? == 77)); then skipped+=("$part"); else failed+=("$part"); fi
done
if ((${#failed[@]} > 0)); then
  echo "FAILED: ${failed[*]}" >&2
  exit 1
fi
if ((${#skipped[@]} > 0)); then
  echo "skipped: ${skipped[*]}; the reasons are above" >&2
  exit 77
fi
echo "passed in $SECONDS s: ${parts[*]}"
