#!/usr/bin/env bash
# Prints the path of a released server. The argument is a commit, which is built first, or the path
# of a program. The default is the last release. The tests look for its anchorctl beside it.
# With --last, prints the last release's commit instead.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly last_release=1ac75ca
readonly first_release_with_backups=1ac75ca

fail() {
  echo "compat: $1" >&2
  exit 2
}

# needs_anchorctl COMMIT: returns whether its anchorctl has backups, which the tests of it need.
needs_anchorctl() {
  git merge-base --is-ancestor $first_release_with_backups "$1"
}

# build_commit COMMIT PROGRAM
build_commit() (
  directory=$(dirname "$2")
  sources=$directory/sources
  # Removes the files of an earlier build that was interrupted.
  rm -rf "$sources"
  mkdir -p "$sources"
  trap 'rm -rf "$sources"' EXIT
  git archive "$1" | tar --extract --directory "$sources"
  export CCACHE_BASEDIR=$sources
  cmake -S "$sources" -B "$sources/build" -G Ninja -DCMAKE_BUILD_TYPE=RelWithDebInfo >/dev/null
  ninja -C "$sources/build" -j "$(.dev/jobs.sh)" anchor
  if needs_anchorctl "$1"; then
    ninja -C "$sources/build" -j "$(.dev/jobs.sh)" anchorctl
    mv "$sources/build/anchorctl" "$directory"
  fi
  mv "$sources/build/anchor" "$2"
)

(($# <= 1)) || fail "expected at most one argument: a commit or the path of a program"
[[ ${1:-} != --last ]] || exec echo $last_release
program=${1:-$last_release}
if [[ -f $program ]]; then
  program=$(realpath "$program")
else
  commit=$(git rev-parse --verify --quiet "$program^{commit}") ||
    fail "$program is neither a program nor a commit of this clone (try git fetch --unshallow)"
  program=$PWD/build/released/$commit/anchor
  needed=$program
  ! needs_anchorctl "$commit" || needed=${program}ctl
  [[ -x $program && -x $needed ]] || build_commit "$commit" "$program" >&2
fi
echo "$program"
