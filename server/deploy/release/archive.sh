#!/usr/bin/env bash
# archive.sh ARCHITECTURE OUTPUT_DIRECTORY: builds the static programs in a builder of Debian 13,
# and makes their archive, that of their debug symbols, and the images. Also fetches the sources
# that must be published with them.
set -euo pipefail
umask 022
readonly architecture=$1 output=$2
here=$(dirname "$0")
triplet=$(dpkg-architecture --host-arch "$architecture" --query DEB_HOST_GNU_TYPE 2>/dev/null)
name=anchor-$(.dev/version.sh)-linux-$architecture
seconds=$(git log -1 --format=%ct)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
top=$work/programs/$name symbols=$work/symbols/$name/bin

# pack DIRECTORY: prints an archive of the directory. Equal files give equal bytes.
pack() {
  tar --create --directory "$1" --sort=name --mtime="@$seconds" --owner=0 --group=0 \
    --numeric-owner "$name"
}

"$here/configure_static.sh" "$architecture"
ninja -C build anchor_manuals
# The units of systemd name the programs by their paths under /usr/local.
DESTDIR=$work cmake --install build --prefix /usr/local --component runtime >/dev/null
mkdir -p "$work/programs" "$symbols"
mv "$work/usr/local" "$top"
"$here/list_libraries.sh" "$architecture" "$top/share/doc/anchor/libraries" >"$top/LIBRARIES.txt"
cp LICENSE "$top"
ln -s share/doc/anchor/README.md "$top"
# The manual links to these files by their path in the repository.
mkdir "$top/share/doc/anchor/server"
ln -s ../../../anchor "$top/share/doc/anchor/server/deploy"

for program in anchor anchorctl anchor-sim; do
  "$triplet-objcopy" --only-keep-debug "$top/bin/$program" "$symbols/$program.debug"
  "$triplet-objcopy" --strip-all --add-gnu-debuglink="$symbols/$program.debug" "$top/bin/$program"
  chmod 644 "$symbols/$program.debug"
done

pack "$work/programs" | gzip --no-name >"$output/$name.tar.gz"
pack "$work/symbols" | xz -2 >"$output/$name-debug.tar.xz"
cp "$top/LIBRARIES.txt" "$output/LIBRARIES-$architecture.txt"
"$here/images.sh" "$top" /usr/bin/busybox "$architecture" "$output"
"$here/gpl_sources.sh" "$architecture" "$output/sources-$architecture"
