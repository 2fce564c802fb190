#!/usr/bin/env bash
# same_simulations.sh PROGRAMS OTHER_PROGRAMS: the simulators in both directories must give the same
# hash of all events, for a seed of each profile and for some more of the default one.
set -euo pipefail

simulate() {
  local profile seed=100
  for profile in $("$1/anchor-sim" profiles | cut -f 1 | grep -vx skew) default{,,,}; do
    "$1/anchor-sim" run --time 20s --profile "$profile" --seed $((++seed))
  done
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
simulate "$1" >"$work/first" &
simulate "$2" >"$work/second"
wait $!
diff "$work/first" "$work/second"
echo "$(grep -c hash "$work/first") simulations have the same hashes"
