#!/usr/bin/env bash
# Builds the current commit for arm64, as a release does, and tests it under qemu. Needs root.
set -euo pipefail
# shellcheck source=../../server/deploy/release/builders.sh
source "$(dirname "$0")/../../server/deploy/release/builders.sh"
readonly programs=(anchor anchorctl anchor-sim) unit_tests=(tests_{core,sim,io,server,cli})

prepare_builder trixie amd64
in_builder "$builder" server/deploy/release/configure_static.sh amd64
in_builder "$builder" ninja -C build "${programs[@]}"
native=$builder/anchor/build

prepare_builder trixie arm64
in_builder "$builder" server/deploy/release/configure_static.sh arm64 -DBUILD_TESTING=ON
in_builder "$builder" ninja -C build "${programs[@]}" "${unit_tests[@]}"

emulated=$(mktemp -d)
trap 'rm -rf "$emulated"' EXIT
for program in "${programs[@]}"; do
  printf '#!/bin/sh\nexec "%s" "%s" "$@"\n' "$builder/usr/bin/qemu-aarch64" \
    "$builder/anchor/build/$program" | install /dev/stdin "$emulated/$program"
done
"$repository/tests/platforms/same_simulations.sh" "$native" "$emulated"
"$repository/tests/platforms/mixed_cluster.sh" "$native" "$emulated"

in_builder "$builder" ctest --test-dir build --parallel $((2 * $(nproc))) --output-on-failure \
  --no-tests=error --tests-regex '^(core|sim|io|server|cli)\.' --label-exclude other_programs |
  grep -vE '^ +Start|Passed'
