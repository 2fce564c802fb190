#!/usr/bin/env bash
# Builds the current commit for arm64, as a release does, and tests it under qemu. Needs root.
set -euo pipefail
# shellcheck source=../../server/deploy/release/builders.sh
source "$(dirname "$0")/../../server/deploy/release/builders.sh"
readonly programs=(anchor anchorctl anchor-sim) unit_tests=(tests_{sim,core,io,server,cli})
# qemu's user mode has no seccomp, hides the errors of posix_spawn(), and prints a line for a crash.
# So these tests run on an emulated kernel instead.
need_kernel='DirectoryTarget.*:Watch.ExitsTenIfTheCommandCannotBeRun'
need_kernel+=':Lock.RepeatsFirstRenewalIfItFails:CrashMessageDeathTest.*'

prepare_builder trixie amd64
in_builder "$builder" server/deploy/release/configure_static.sh amd64
in_builder "$builder" ninja -C build "${programs[@]}"
native=$builder/anchor/build

prepare_builder trixie arm64
in_builder "$builder" server/deploy/release/configure_static.sh arm64
in_builder "$builder" ninja -C build "${programs[@]}"

emulated=$(mktemp -d)
trap 'rm -rf "$emulated"' EXIT
"$repository/tests/platforms/wrap_in_qemu.sh" "$builder/usr/bin/qemu-aarch64" "$emulated" \
  "${programs[@]/#/$builder/anchor/build/}"
"$repository/tests/platforms/same_simulations.sh" "$native" "$emulated"
"$repository/tests/platforms/mixed_cluster.sh" "$native" "$emulated"
# The log of qemu has the instructions that were run.
"$builder/usr/bin/qemu-aarch64" -d in_asm -D "$emulated/instructions" \
  "$builder/anchor/build/anchor-sim" run --time 1s --seed 1 >/dev/null
grep -qw crc32cx "$emulated/instructions" || { echo "no CRC instruction was run" >&2; exit 1; }

# The tests replace functions of the C library, which a static program does not allow.
in_builder "$builder" install -D -t build/static build/anchor build/anchorctl
in_builder "$builder" cmake --preset release --fresh -Wno-unused-cli \
  --toolchain /anchor/server/deploy/release/arm64.cmake >/dev/null
in_builder "$builder" ninja -C build "${unit_tests[@]}"
in_builder "$builder" .dev/apt_install.sh '' cpio iproute2 qemu-system-arm zstd >/dev/null
in_builder "$builder" tests/platforms/large_pages.sh build/static build "$need_kernel"
in_builder "$builder" GTEST_FILTER="-$need_kernel" tests/platforms/emulated_tests.sh \
  "${unit_tests[@]/#/build/}"
