#!/usr/bin/env bash
# simulator.sh ANCHOR_SIM [--long]: runs what the manual's pages on the simulator show. --long runs
# the two examples that compute for seconds instead: a whole seed, and shrinking a violation.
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

# exits CODE PATTERN COMMAND...: checks the exit code, and that the output matches. Sets `printed`.
exits() {
  local code=0
  printed=$("${@:3}" 2>&1) || code=$?
  # shellcheck disable=SC2053 # a pattern
  [[ $code == "$1" && $printed == $2 ]] || fail "${*:3}: exit code $code, and: $printed"
}

if [[ ${2:-} == --long ]]; then
  printed=$(anchor-sim run --seed 7)
  grep -qxF "$printed" "$docs/internals/simulator.md" || fail "the manual lacks: $printed"

  mapfile -t commands < <(sed -n 's/^\$ //p' "$docs/internals/replaying.md")
  ((${#commands[@]} == 4)) || fail "the way to the picture has ${#commands[@]} commands"
  exits 2 '*violated*invariant=promise-broken*hash=*' sh -c "${commands[0]}"
  exits 2 "*$(grep -o 'hash=.*' <<<"$printed")*" anchor-sim replay run.trace
  # The default budget would make the result depend on the machine's speed.
  exits 0 'events * -> * invariant=promise-broken *' sh -c "${commands[1]} --budget 1000s"
  (($(wc -l <short.trace) <= 40)) || fail "the trace is still long: $(<short.trace)"
  exits 0 'promise-broken is violated*section 6.4.1*clocks drift*led in term*' \
    sh -c "${commands[2]}"
  exits 0 'report.html: promise-broken is violated*' sh -c "${commands[3]}"
  grep -q '<canvas' report.html || fail "the report has no diagram"
  exit
fi

sed -n '/^```trace$/,/^```$/{/^```/!p}' "$docs/internals/traces.md" >example.trace
exits 0 'held *' anchor-sim replay example.trace
exits 0 'held in 20 of 20 seeds' anchor-sim replay example.trace --seeds 20
exits 0 'report.html: *' anchor-sim report example.trace -o report.html
exits 1 '*nothing to shrink' anchor-sim shrink example.trace -o other.trace
exits 1 '*names the trace itself*' anchor-sim report example.trace -o ./example.trace
exits 1 '*cannot write missing/report.html: No such file*' \
  anchor-sim report example.trace -o missing/report.html
echo 'crash n9' >>example.trace
exits 1 "anchor-sim: example.trace:9: 'n9' does not exist*" anchor-sim replay example.trace

printf '%s\n' 'anchor-trace 1' 'heal' 'expect n1 leads within 1s' >luck.trace
exits 2 'luck.trace:2: note in 9 of 9 seeds*invariant=expectation*held in [1-8] of 9 seeds' \
  anchor-sim replay luck.trace --seeds 11..19
again=$(anchor-sim replay luck.trace --seeds 11..19 2>&1 | sed -n 's/^ *replay: //p' || true)
exits 2 'luck.trace:2: note: *violated seed=1? *' sh -c "$again"
exits 1 '*--seeds: expected*' anchor-sim replay luck.trace --seeds 0

question=$(sed -n 's/^\$ //p' "$docs/operate/what-if.md")
exits 0 '10 seeds*median*failover * 1,??? ms*longest wait*elections *' \
  sh -c "${question% --seeds *} --seeds 10 --trace worst"
exits 0 '*led in term*until it crashed at 4.000s*' anchor-sim explain worst
exits 1 '*--kill: expected SERVER@TIME*' anchor-sim try --kill leader
exits 0 '*failover * never*' anchor-sim try --seeds 1 --servers 4 --crash n1,n2@1s
exits 0 '*drop snapshot*no message matched*' anchor-sim try --seeds 1 --line '1s drop snapshot'
exits 1 '*expected a setting, or a fault*' anchor-sim try --line 'heal'
exits 1 '*--kill leader@0s: skipped*no server leads*' anchor-sim try --seeds 1 --kill leader@0s

printf '%s\n' 'anchor-trace 1' 'feature-level 5' 'elect n1' 'put a old' 'crash n3 for 1s' \
  'put a new' 'crash n1' 'rot n2 last-commit for 1s' 'wait 40s' >lost.trace
exits 0 '*Beyond repair at *n2 has lost entry*' anchor-sim explain lost.trace
exits 0 '*beyond repair in 2 seeds*held in 0 of 2 seeds' anchor-sim replay lost.trace --seeds 2
echo 'expect a-leader' >>lost.trace
exits 2 '*line 10 is not reached*' anchor-sim replay lost.trace
