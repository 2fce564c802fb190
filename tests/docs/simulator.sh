#!/usr/bin/env bash
# simulator.sh ANCHOR_SIM: runs what the manual's pages on the simulator show.
set -euo pipefail
PATH=$(dirname "$(realpath "$1")"):$PATH
docs=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../docs")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

fail() {
  echo "$*" >&2
  exit 1
}

# exits CODE PATTERN COMMAND...: checks the exit code, and that the output matches.
exits() {
  local code=0 printed
  printed=$("${@:3}" 2>&1) || code=$?
  # shellcheck disable=SC2053 # a pattern
  [[ $code == "$1" && $printed == $2 ]] || fail "${*:3}: exit code $code, and: $printed"
}

printed=$(anchor-sim run --seed 7)
grep -qxF "$printed" "$docs/internals/simulator.md" || fail "the manual lacks: $printed"

mapfile -t commands < <(sed -n 's/^\$ //p' "$docs/internals/replaying.md")
((${#commands[@]} == 4)) || fail "the way to the picture has ${#commands[@]} commands"
exits 2 '*violated*invariant=promise-broken*' sh -c "${commands[0]}"
hash=$(sh -c "${commands[0]}" 2>/dev/null | grep -o 'hash=.*' || true)
exits 2 "*$hash*" anchor-sim replay run.trace
exits 0 'events * -> * invariant=promise-broken *' sh -c "${commands[1]}"
(($(wc -l <short.trace) <= 40)) || fail "the trace is still long: $(<short.trace)"
exits 0 'promise-broken is violated*section 6.4.1*clocks drift*led in term*' sh -c "${commands[2]}"
exits 0 'report.html: promise-broken is violated*' sh -c "${commands[3]}"
grep -q '<canvas' report.html || fail "the report has no diagram"

sed -n '/^```trace$/,/^```$/{/^```/!p}' "$docs/internals/traces.md" >example.trace
exits 0 'held *' anchor-sim replay example.trace
exits 1 '*nothing to shrink' anchor-sim shrink example.trace -o other.trace
exits 1 '*names the trace itself*' anchor-sim report example.trace -o ./example.trace
exits 1 '*cannot write missing/report.html: No such file*' \
  anchor-sim report example.trace -o missing/report.html
echo 'crash n9' >>example.trace
exits 1 "anchor-sim: example.trace:6: 'n9' does not exist*" anchor-sim replay example.trace

# The manual's table takes ten times as many seeds.
question=$(sed -n 's/^\$ //p' "$docs/operate/what-if.md")
exits 0 '20 seeds*median*failover * 1,??? ms*elections *' sh -c "$question --seeds 20 --trace worst"
exits 0 '*led in term*until it crashed at 10.000s*' anchor-sim explain worst
exits 1 '*--kill: expected SERVER@TIME*' anchor-sim try --kill leader
