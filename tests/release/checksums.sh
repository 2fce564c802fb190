#!/usr/bin/env bash
# checksums.sh RELEASE_DIRECTORY: the release has the expected files, and SHA256SUMS covers all.
set -euo pipefail
# shellcheck source=release_files.sh
source "$(dirname "${BASH_SOURCE[0]}")/release_files.sh"
cd "$release"

expected_files() {
  local architecture name
  printf '%s\n' LIBRARIES.txt "anchor-$version"{.tgz,-gpl-sources.tar}
  basename --multiple "$(package_file 12)" "$(package_file 13)" | sed 'p; s/^anchor/&-dbgsym/'
  for architecture in "${architectures[@]}"; do
    printf '%s\n' "$(top_directory "$architecture")"{.tar.gz,-debug.tar.xz}
    for name in "${images[@]}"; do basename "$(image_file "$name" "$architecture")"; done
  done
}

step "the files and their checksums"
files=$(find . -mindepth 1 ! -name SHA256SUMS -printf '%P\n' | sort)
prints '' comm -23 <(expected_files | sort) <(echo "$files")
quietly diff <(echo "$files") <(cut -c 67- SHA256SUMS | sort)
quietly sha256sum --check --strict SHA256SUMS
# GitHub renames a file with other characters.
prints '' sed '/^[[:alnum:]][[:alnum:]._+-]*$/d' <(echo "$files")

step "each archive has one top directory, and files that all may read and only root may write"
for architecture in "${architectures[@]}"; do
  top=$(top_directory "$architecture")
  for archive in "$top.tar.gz" "$top-debug.tar.xz"; do
    prints "$top" sort --unique <(tar -tf "$archive" | cut -d / -f 1)
    prints '' awk '$2 != "0/0" || $1 !~ /^(l|[-dh]r[-w][-x]r-[-x]r-[-x])/' \
      <(tar --numeric-owner -tvf "$archive")
  done
  quietly tar -tf "$top.tar.gz" "$top"/{README.md,LICENSE,LIBRARIES.txt,share/}
done

step "the list of libraries has a version and the licence of each"
while read -r package licence _; do
  quietly awk -v name="${package%-dev}" -v licence="${licence%+*}" '
    $1 == name { listed = 1; if ($3 !~ /[0-9]\.[0-9]/ || $4 != licence) wrong = 1 }
    END { exit !listed || wrong }' LIBRARIES.txt
done < <(grep -v '^#' "$repository/server/deploy/release/libraries.txt")

step "the sources of BusyBox and of each library under the LGPL have the listed versions"
sources=anchor-$version-gpl-sources
prints '*BusyBox [0-9]*' cat LIBRARIES.txt
while read -r name source_version; do
  # A file's name lacks the epoch.
  quietly tar -tf "$sources.tar" "$sources/${name}_${source_version#*:}.dsc"
  quietly tar -tf "$sources.tar" --wildcards "$sources/${name}_*.orig.tar.*"
done < <(awk '$4 ~ /^LGPL-/ { print $2, $3 }' LIBRARIES.txt
  sed -nE 's/.* BusyBox ([0-9][^,]*),.*/busybox \1/p' LIBRARIES.txt)
