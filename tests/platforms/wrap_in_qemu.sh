#!/usr/bin/env bash
# wrap_in_qemu.sh QEMU DIRECTORY PROGRAM...: writes a script into the directory for each program,
# which has the program's name and runs it under this emulator.
set -euo pipefail

for program in "${@:3}"; do
  printf '#!/bin/sh\nexec "%s" "%s" "$@"\n' "$1" "$program" |
    install /dev/stdin "$2/${program##*/}"
done
