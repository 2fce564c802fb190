#!/usr/bin/env bash
# Builds the example of docs/use/client-library.md with FetchContent and with find_package, and runs
# both programs against a server.
#
#   tests/client/run.sh BUILD [--clean-root] [OTHER-SERVER...]
#
# BUILD has the built programs and the library to install. With --clean-root, the library and the
# examples are built and run in a new Debian root with only GCC, CMake and the manual's packages.
# The examples also run against each OTHER-SERVER, such as a released version.
set -euo pipefail

build=$(realpath "${1:?usage: run.sh BUILD [--clean-root] [OTHER-SERVER...]}")
shift
sources=$(realpath "$(dirname "$0")/../..")
temporary=$(mktemp -d)
root=
work=$temporary  # as the commands of `inside` see it
PATH=$build:$PATH
# shellcheck source=../cluster/harness/launcher.sh
source "$sources/tests/cluster/harness/launcher.sh"
trap 'close_cluster; rm -rf "$temporary"' EXIT
trap 'exit 1' INT TERM HUP

fail() {
  echo "$*" >&2
  exit 1
}

# Shows the command's output only if it fails.
quietly() {
  "$@" >"$temporary/output" 2>&1 || fail "$(cat "$temporary/output")"$'\n'"failed: $*"
}

inside() {
  if [[ -n $root ]]; then in_root "$root" "$@"; else "$@"; fi
}

# manual LANGUAGE: prints the manual's code in this language.
manual() {
  sed -n '/^```'"$1"'$/,/^```$/{/^```/!p}' "$sources/docs/use/client-library.md"
}

# Makes a repository of the working tree, so that uncommitted changes are tested too.
publish_sources() {
  local repository=$root$work/anchor
  local git=(env GIT_CONFIG_GLOBAL=/dev/null git -C "$repository")
  mkdir -p "$repository"
  cp -r "$sources"/{CMakeLists.txt,cli,core,io,proto,server,sim} "$repository"
  "${git[@]}" init --quiet --initial-branch main
  "${git[@]}" add .
  "${git[@]}" -c user.name=test -c user.email=test@example.com commit --quiet --message sources
}

# build_example NAME CMAKE-OPTIONS...: reads the project's CMakeLists.txt from standard input.
build_example() {
  mkdir "$root$work/$1"
  cat - "$sources/tests/client/parent_checks.cmake" >"$root$work/$1/CMakeLists.txt"
  manual cpp >"$root$work/$1/example.cc"
  quietly inside env -u CXXFLAGS -u CMAKE_BUILD_TYPE \
    cmake -S "$work/$1" -B "$work/$1/build" "${@:2}"
  quietly inside cmake --build "$work/$1/build" -j 2
  quietly inside cmake --install "$work/$1/build" --prefix "$work/unwanted"
  [[ ! -e $root$work/unwanted ]] || fail "anchor has added install rules to the project"
}

if [[ ${1:-} == --clean-root ]]; then
  # shellcheck source=../package/clean_root.sh
  source "$sources/tests/package/clean_root.sh"
  require_root
  root=$temporary/root
  work=/srv
  new_root bookworm "$root"
  shift
  read -ra packages < <(manual sh | sed -n 's/^apt-get install //p')
  quietly install_toolchain_in_root "$root"
  quietly install_in_root "$root" "${packages[@]}"
fi

# The library is compiled again only if its sources have changed.
if [[ -z $root ]] && type -P ccache >/dev/null; then
  export CCACHE_BASEDIR=$work CXX="ccache ${CXX:-c++} -ffile-prefix-map=$work=."
fi

publish_sources
manual cmake | sed "s|ANCHOR_URL|file://$work/anchor|" | build_example fetched

if [[ -n $root ]]; then
  quietly inside sh -ec "cd $work/anchor; $(manual sh | grep '^cmake')"
else
  quietly cmake --install "$build" --component development --prefix "$work/prefix"
fi
# A project that was written for an earlier release asks for 0.1, and must still find the library.
manual cmake | sed -e 's/^include(FetchContent)/find_package(anchor 0.1 REQUIRED)/' -e /^Fetch/d |
  build_example installed -DCMAKE_PREFIX_PATH="$work/prefix"

for program in "$build/anchor" "$@"; do
  for way in fetched installed; do
    open_cluster "$temporary" --size 1 --program "$program"
    cluster up
    quietly inside timeout 120 "$work/$way/build/example" "$ANCHOR_ENDPOINTS"
    manual text | diff - "$temporary/output" || fail "the output differs from the manual"
    echo "ok: the $way library with $program"
  done
done
