#!/usr/bin/env bash
# build_deb.sh BUILD_DIRECTORY [OUTPUT_DIRECTORY]: makes anchor_VERSION_ARCHITECTURE.deb for this
# version of Debian, which replaces earlier ones. With DEB_BUILD_OPTIONS='', also makes a package of
# the debug symbols. Compiles nothing: build the target anchor_manuals first.
set -euo pipefail
umask 022
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
build=$(realpath "${1:?usage: build_deb.sh BUILD_DIRECTORY [OUTPUT_DIRECTORY]}")
output=$(realpath "${2:-$build}")
work=$(mktemp -d "$build/deb.XXXXXX")
trap 'rm -rf "$work"' EXIT

seconds=${SOURCE_DATE_EPOCH:-$(git -C "$here" log -1 --format=%ct 2>/dev/null || date +%s)}
# Many commits have the same version. With the commit's time, apt knows which package is newer.
version=$("$build/anchor" --version | sed -n '1s/^anchor //p')
version+=+$(date --utc --date "@$seconds" +%Y%m%d%H%M%S)
# shellcheck source=/dev/null
read -r debian suite < <(source /etc/os-release && echo "${VERSION_ID:-0} $VERSION_CODENAME")
version+="~deb$debian"
export DEB_BUILD_OPTIONS=${DEB_BUILD_OPTIONS-noautodbgsym}
mkdir "$work/anchor"
cd "$work/anchor"
cp -r "$here/debian" .
cat >debian/changelog <<END
anchor ($version) $suite; urgency=medium

  * Built from $(git -C "$here" describe --always --dirty 2>/dev/null || echo "a source archive").

 -- $(sed -n 's/^Maintainer: //p' debian/control)  $(date --utc --rfc-email --date "@$seconds")
END

if ! BUILD_DIRECTORY=$build DEB_RULES_REQUIRES_ROOT=no debian/rules binary >../log 2>&1; then
  grep -v '^-- Installing' ../log >&2
  echo "cannot make the package; ./dev package installs and builds what it needs" >&2
  exit 1
fi
rm -f "$output"/anchor_*.deb
# GitHub replaces "~" in the names of a release's files, which SHA256SUMS would then not match.
cd ..
for file in anchor*.deb; do mv "$file" "$output/${file//\~/.}"; done
ls "$output"/anchor_*.deb
