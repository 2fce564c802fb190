#!/usr/bin/env bash
# Prints the path of a released server. The argument is a commit, which is built first, or the path
# of a program. The default is the last release. The tests look for its anchorctl beside it.
#   --unoptimised   as the first argument: builds as quickly as possible, for tests of behaviour
#   --last          prints the last release's commit instead
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
source .dev/progress.sh

readonly last_release=085f5cad
readonly oldest_supported_release=085f5cad

fail() {
  echo "compat: $1" >&2
  exit 2
}

# needs_anchorctl COMMIT: returns whether this version works with its anchorctl.
needs_anchorctl() {
  git merge-base --is-ancestor $oldest_supported_release "$1"
}

# build_commit COMMIT DIRECTORY
build_commit() (
  directory=$2
  sources=$directory/sources
  # Removes the files of an earlier build that was interrupted.
  rm -rf "$sources"
  mkdir -p "$sources"
  trap 'rm -rf "$sources"' EXIT
  git archive "$1" | tar --extract --directory "$sources"
  # With the base directory, all clones on a machine share ccache's results.
  export CCACHE_BASEDIR=$sources
  cmake -S "$sources" -B "$sources/build" -G Ninja -Wno-unused-cli -DBUILD_TESTING=OFF \
    "${options[@]}" >/dev/null
  targets=(anchor)
  ! needs_anchorctl "$1" || targets+=(anchorctl)
  echo "building the release ${1::8}"
  build_with_progress "$directory/build.log" \
    ninja -C "$sources/build" -j "$(.dev/jobs.sh)" "${targets[@]}"
  mv "${targets[@]/#/$sources/build/}" "$directory"
)

# The releases were written for Debian's own compiler.
[[ ! -x /usr/bin/g++ ]] || export CC=/usr/bin/gcc CXX=/usr/bin/g++
programs=build/released options=(-DCMAKE_BUILD_TYPE=RelWithDebInfo)
if [[ ${1:-} == --unoptimised ]]; then
  shift
  # Debug has no hardening, and is the type whose flags the releases leave alone. -w takes the place
  # of -g, and silences warnings, which are errors in older releases.
  programs+=/unoptimised options=(-DCMAKE_BUILD_TYPE=Debug -DCMAKE_{C,CXX}_FLAGS_DEBUG=-w)
  # ccache does not keep what the linker writes, and gold is quicker.
  ! command -v ld.gold >/dev/null || options+=(-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=gold)
  # CI builds the last release, for which clang takes half the time of g++. That release's
  # CMakeLists.txt does not ask for huge pages itself.
  if (($# == 0)) && command -v clang++-22 >/dev/null; then
    export CC=clang-22 CXX=clang++-22 GLIBC_TUNABLES=glibc.malloc.hugetlb=1
  fi
fi
(($# <= 1)) || fail "expected at most one argument: a commit or the path of a program"
[[ ${1:-} != --last ]] || exec echo $last_release
program=${1:-$last_release}
if [[ -f $program ]]; then
  program=$(realpath "$program")
else
  commit=$(git rev-parse --verify --quiet "$program^{commit}") ||
    fail "$program is neither a program nor a commit of this clone (try git fetch --unshallow)"
  program=$PWD/$programs/$commit/anchor
  needed=$program
  ! needs_anchorctl "$commit" || needed=${program}ctl
  [[ -x $program && -x $needed ]] || build_commit "$commit" "${program%/*}" >&2
fi
echo "$program"
