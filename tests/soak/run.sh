#!/usr/bin/env bash
# KUBE_BIN=DIRECTORY run.sh ARCHIVE MINUTES SAMPLES: runs soak.py with the programs of a release's
# archive, in a network of its own. The file SAMPLES gets all measurements. SEED repeats the choice
# of faults. The launcher is that of build/.
set -euo pipefail
if [[ $# != 3 || ! -f $1 || ! $2 =~ ^[1-9][0-9]*$ || ! -x ${KUBE_BIN:-}/kube-apiserver ]]; then
  echo "usage: KUBE_BIN=DIRECTORY $0 ARCHIVE MINUTES SAMPLES" >&2
  exit 2
fi
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
isolated=(unshare --net --pid --fork --kill-child --mount-proc)
((EUID == 0)) || isolated+=(--map-root-user)
"${isolated[@]}" true 2>/dev/null ||
  { echo "skipped: this test needs root or a user namespace" >&2; exit 77; }

# /tmp may be in memory, where syncs cost nothing.
mkdir -p "$here/../../build"
work=$(mktemp -d "$(realpath "$here/../../build")/soak.XXXXXX")
trap 'rm -rf "$work"' EXIT
tar -xf "$1" -C "$work" --strip-components 1
ln -s "$(realpath "$here/../../build/launcher")" "$work/bin"
export ANCHOR_PROGRAMS=$work/bin TMPDIR=$work MINUTES=$2 SAMPLES=$3 PYTHONPATH=$here/../backup
PATH=$PATH:/usr/sbin timeout --foreground --signal KILL $(($2 + 30))m setpriv --pdeathsig KILL \
  "${isolated[@]}" sh -c 'ip link set lo up && exec python3 -B -u "$0"' "$here/soak.py"
