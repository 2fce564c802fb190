#!/usr/bin/env bash
# Builds all files of a release from the current commit, and replaces build/release by them. Needs
# root, micromamba and an amd64 machine.
set -euo pipefail
umask 022
# shellcheck source=builders.sh
source "$(dirname "$0")/builders.sh"
output=$repository/build/release
files=$output.part
rm -rf "$files"
mkdir -p "$files"

# collect COMMAND...: runs the command in the builder, and takes the files that it writes to /out.
collect() {
  rm -rf "$builder/out"
  mkdir "$builder/out"
  in_builder "$builder" "$@"
  mv "$builder"/out/* "$files"
}

make_package() {
  in_builder "$builder" cmake --preset release --fresh -Wno-unused-cli -DBUILD_TESTING=OFF \
    -DANCHOR_LINE_NUMBERS=ON >/dev/null
  in_builder "$builder" ninja -C build anchor_manuals
  collect DEB_BUILD_OPTIONS= server/deploy/build_deb.sh build /out
}

echo "=== Debian 12"
prepare_builder bookworm amd64
make_package

echo "=== Debian 13, and the archive for amd64"
prepare_builder trixie amd64
make_package
collect server/deploy/release/archive.sh amd64 /out
collect server/deploy/helm/package.sh /out

echo "=== the archive for arm64"
prepare_builder trixie arm64
collect server/deploy/release/archive.sh arm64 /out

cd "$files"
# A line that differs between the architectures appears twice.
awk 'NR == FNR || !($0 in seen); { seen[$0] }' LIBRARIES-{amd64,arm64}.txt >LIBRARIES.txt
rm LIBRARIES-*.txt
# The names of Debian's source files may contain "~", so they are published within an archive.
sources=anchor-$("$builder/anchor/.dev/version.sh")-gpl-sources
mv sources-amd64 "$sources"
cp sources-arm64/* "$sources"
tar --create --file "$sources.tar" --sort=name --owner=0 --group=0 --numeric-owner "$sources"
rm -r "$sources" sources-arm64
sums=$(sha256sum -- *)
echo "$sums" >SHA256SUMS
chown --recursive --reference "$repository" .
rm -rf "$output"
mv "$files" "$output"
ls -lh "$output"
