#!/usr/bin/env bash
# simulator.sh ANCHOR_SIM: checks that the simulator's output for seed 7 is the line in
# docs/internals/simulator.md.
set -euo pipefail
printed=$("$1" run --seed 7)
echo "$printed"
grep -qxF "$printed" "$(dirname "${BASH_SOURCE[0]}")/../../docs/internals/simulator.md"
