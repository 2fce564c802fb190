#!/usr/bin/env bash
# emulated_tests.sh PROGRAM...: runs these programs of GoogleTest under qemu, and fails if a test
# fails or is skipped. ctest would start an emulator for each test, which doubles the time.
set -euo pipefail
# This processor has only ARMv8.0 and CRC. qemu emulates it faster than its default one.
export QEMU_CPU=cortex-a72

run_program() {
  local output status=0
  output=$(timeout 2h qemu-aarch64 "$1" --gtest_brief=1 2>&1) || status=$?
  printf '%s, exit code %s:\n%s\n' "$1" "$status" "$output"
  [[ $status == 0 && $output == *'[  PASSED  ] '[1-9]* && $output != *'[  SKIPPED ]'* ]]
}

export -f run_program
# shellcheck disable=SC2016
printf '%s\n' "$@" | xargs -P "$(nproc)" -n 1 bash -c 'run_program "$0"'
