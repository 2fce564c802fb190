#!/usr/bin/env bash
# same_simulations.sh PROGRAMS OTHER_PROGRAMS: the simulators in both directories must give the same
# hash of all events, for a seed of each profile and for some more of the default one.
set -euo pipefail

profiles=$("$1/anchor-sim" profiles | cut -f 1 | grep -v ^skew)

simulate() {
  local profile seed=100
  for profile in $profiles default{,,,}; do
    "$1/anchor-sim" run --time 20s --profile "$profile" --seed $((++seed))
  done
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
simulate "$1" >"$work/first" &
simulate "$2" >"$work/second"
wait $!
diff "$work/first" "$work/second"
count=$(grep -c hash= "$work/first")
echo "$count simulations have the same hashes"
