#!/usr/bin/env bash
# released_package.sh COMMIT SERVER SIMULATOR OUTPUT_DIRECTORY: makes the package of a released
# commit with that commit's own scripts, and prints its path. Compiles nothing: SERVER and the
# anchorctl beside it must be of that commit. SIMULATOR may be any anchor-sim.
set -euo pipefail
# shellcheck source=checks.sh
source "$(dirname "${BASH_SOURCE[0]}")/checks.sh"
commit=$1 server=$2 simulator=$3 output=$4
[[ -x ${server}ctl ]] || fail "the released anchorctl is missing beside $server"
sources=$(mktemp -d)
trap 'rm -rf "$sources"' EXIT
build=$sources/build

git -C "$repository" archive "$commit" | tar --extract --directory "$sources"
SOURCE_DATE_EPOCH=$(git -C "$repository" log -1 --format=%ct "$commit")
export SOURCE_DATE_EPOCH
quietly cmake -S "$sources" -B "$build" -G Ninja -DBUILD_TESTING=OFF
install "$server" "$build/anchor"
install "${server}ctl" "$build/anchorctl"
install "$simulator" "$build/anchor-sim"
quietly "$sources/server/deploy/manuals/generate.sh" "$build" "$build/server/deploy/manuals"
# The package must depend on Debian's libstdc++, even if this machine prefers a newer one.
LD_LIBRARY_PATH=/usr/lib/$(dpkg-architecture --query DEB_HOST_MULTIARCH) \
  "$sources/server/deploy/build_deb.sh" "$build" "$output"
