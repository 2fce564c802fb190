#!/usr/bin/env bash
# simulator.sh ANCHOR_SIM [--long]: runs what the manual's pages on the simulator show. --long runs
# the example that computes for seconds instead: a whole seed.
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
  while IFS= read -r line; do
    grep -qxF "$line" "$docs/internals/simulator.md" || fail "the manual lacks: $line"
  done <<<"$(anchor-sim run --seed 7 2>&1)"
  exit
fi

mapfile -t commands < <(sed -n 's/^\$ //p' "$docs/internals/replaying.md")
((${#commands[@]} == 4)) || fail "the way to the picture has ${#commands[@]} commands"
exits 3 '*violated*invariant=reads-overwritten-value*hash=*' sh -c "${commands[0]}"
exits 3 "violated*$(grep -o 'hash=.*' <<<"$printed")*" anchor-sim replay run.trace
exits 0 'events * -> * invariant=reads-overwritten-value *' sh -c "${commands[1]}"
exits 0 'A client read a value that*6.4.1*clocks drift*led in term*' sh -c "${commands[2]}"
exits 0 'report.html: A client read a value that*' sh -c "${commands[3]}"
grep -q '<canvas' report.html || fail "the report has no diagram"

# Clocks that drift too far give findings, in seeds and in branches. The search depends on the
# machine's speed, so it goes on until a branch has one.
until compgen -G 'found/*-[0-9]*-????????.trace' >/dev/null; do
  anchor-sim explore --profile skew --keep-going --budget 1s --jobs 1 --traces found >>explored ||
    (($? > 1))
done
grep -q '^situations [1-9][0-9]*, branches [1-9]' explored || fail "explore prints no progress"
! grep deterministic explored || fail "a finding of explore does not repeat"
finding=$(compgen -G 'found/*-[0-9]*-????????.trace' | sed -n 1p)
grep -qx "replay: anchor-sim replay $finding" explored || fail "explore does not name $finding"
again=$(anchor-sim replay "$finding" 2>&1 | sed -n 's/.* invariant=\([^ ]*\) .*/\1/p' || true)
[[ $finding == "found/$again-"* ]] || fail "$finding violates '$again'"
exits 1 '*cannot write traces into run.trace/x: *--traces*' anchor-sim explore --traces run.trace/x
exits 1 '*--ceilings needs --seeds and --profile all*' anchor-sim swarm --seeds 1 --ceilings

# The last lesson is that shrunk trace, with comments.
exits 0 'wrote 8 lessons; open my lessons/index.html *' anchor-sim lessons 'my lessons'
lesson='my lessons/8-drifting-clocks.trace'
[[ $(sed -n 's/^# \$ //p' "$lesson") == "${commands[0]}"$'\n'"${commands[1]}" ]] ||
  fail "the last lesson has other commands than the manual"
grep -vE '^(#|$|expect)' "$lesson" | diff - short.trace || fail "the last lesson is outdated"

# A reader's experiment stays, and the page's command runs it.
sed -i 's/^waits-for-harm$/max-clock-drift 40%/' "$lesson"
exits 0 '*8-drifting-clocks.trace differs from the lesson*' anchor-sim lessons 'my lessons'
again=$(grep -oP '"command":"\K[^"]*' "${lesson%.trace}.html")
exits 0 '/*/my lessons/changed.html: The cluster kept all its promises*' sh -c "cd / && $again"
exits 1 '*cannot create short.trace/lessons: *' anchor-sim lessons short.trace/lessons

sed -n '/^```trace$/,/^```$/{/^```/!p}' "$docs/internals/traces.md" >example.trace
exits 0 'held *' anchor-sim replay example.trace
exits 0 'held in 20 of 20 seeds' anchor-sim replay example.trace --seeds 20
exits 0 'report.html: *' anchor-sim report example.trace -o report.html
exits 1 '*nothing to shrink' anchor-sim shrink example.trace -o other.trace
exits 1 '*names the trace itself*' anchor-sim report example.trace -o ./example.trace
exits 1 '*cannot write missing/report.html: No such file*' \
  anchor-sim report example.trace -o missing/report.html
echo 'crash n9' >>example.trace
exits 1 "anchor-sim: example.trace:8: 'n9' does not exist*" anchor-sim replay example.trace

printf '%s\n' 'anchor-trace 2' 'heal' 'expect n1 leads within 1s' >luck.trace
exits 2 'luck.trace:2: note in 9 of 9 seeds*invariant=expectation*held in [1-8] of 9 seeds' \
  anchor-sim replay luck.trace --seeds 11..19
again=$(anchor-sim replay luck.trace --seeds 11..19 2>&1 | sed -n 's/^ *replay: //p' || true)
exits 2 'luck.trace:2: note: *violated seed=1? *' sh -c "$again"
exits 1 '*--seeds: expected*' anchor-sim replay luck.trace --seeds 0

question=$(sed -n 's/^\$ //p' "$docs/operate/what-if.md")
exits 0 '10 seeds*median*failover * 5?? ms*longest wait*elections *' \
  sh -c "${question% --seeds *} --seeds 10 --trace worst"
exits 0 '*led in term*until it crashed at 4.000s*' anchor-sim explain worst
exits 1 '*--kill: expected SERVER@TIME*' anchor-sim try --kill leader
exits 0 '*failover * never*' anchor-sim try --seeds 1 --servers 4 --crash n1,n2@1s
exits 0 '*drop snapshot*no message matched*' anchor-sim try --seeds 1 --line '1s drop snapshot'
exits 1 '*expected a setting, or a fault*' anchor-sim try --line 'heal'
exits 1 '*--kill leader@0s: skipped*no server leads*' anchor-sim try --seeds 1 --kill leader@0s

printf '%s\n' 'anchor-trace 2' 'feature-level 7' 'elect n1' 'put a old' 'crash n3 for 1s' \
  'put a new' 'crash n1' 'rot n2 last-commit for 1s' 'wait 40s' >lost.trace
exits 0 '*Beyond repair at *n2 has lost entry*' anchor-sim explain lost.trace
exits 0 '*beyond repair in 2 seeds*held in 0 of 2 seeds' anchor-sim replay lost.trace --seeds 2
echo 'expect a-leader' >>lost.trace
exits 2 '*line 10 is not reached*' anchor-sim replay lost.trace
