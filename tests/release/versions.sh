#!/usr/bin/env bash
# versions.sh RELEASE_DIRECTORY: all files of the release name the same version and commit.
set -euo pipefail
# shellcheck source=release_files.sh
source "$(dirname "${BASH_SOURCE[0]}")/release_files.sh"
fetch_tools
work=$(mktemp -d "$repository/build/versions.XXXXXX")
trap 'rm -rf "$work"' EXIT

# label NAME ARCHITECTURE LABEL
label() {
  skopeo inspect --config "oci-archive:$(image_file "$1" "$2")" |
    jq --raw-output ".config.Labels[\"org.opencontainers.image.$3\"]"
}

# check_program ARCHITECTURE NAME
check_program() {
  local command=("$work/$1/bin/$2" --version)
  [[ $1 == amd64 ]] || command=("$qemu" "${command[@]}")
  prints "$2 $version*${commit:0:12}*" "${command[@]}"
  [[ $("${command[@]}") != *dirty* ]] || fail "$2 for $1 was built from changed files"
}

commit=$(label anchor amd64 revision)
seconds=$(git -C "$repository" log -1 --format=%ct "$commit")

step "programs, man pages and images have version $version and commit ${commit:0:12}"
for architecture in "${architectures[@]}"; do
  unpack "$architecture" "$work/$architecture"
  for name in "${programs[@]}"; do
    check_program "$architecture" "$name"
    prints "*anchor $version*" zgrep '^\.TH' "$work/$architecture/share/man/man1/$name".1*
  done
  for name in "${images[@]}"; do
    prints "$version" label "$name" "$architecture" version
    prints "$commit" label "$name" "$architecture" revision
    prints 'MIT AND GPL-2.0-only AND *LGPL-2.1-or-later*' label "$name" "$architecture" licenses
  done
done

step "packages"
for debian in 12 13; do
  package=$(package_file $debian)
  prints "$version+$(date --utc --date "@$seconds" +%Y%m%d%H%M%S)~deb$debian" \
    dpkg-deb --field "$package" Version
  dpkg-deb --extract "$package" "$work/$debian"
  # packages.sh runs these programs, each on its own system.
  for name in "${programs[@]}"; do
    quietly grep --quiet --fixed-strings "${commit:0:12}" "$work/$debian/usr/bin/$name"
  done
done

step "chart"
tar -xOf "$release/anchor-$version.tgz" anchor/Chart.yaml | tr -d "\"'" >"$work/Chart.yaml"
prints "version: $version" grep '^version:' "$work/Chart.yaml"
prints "appVersion: $version" grep '^appVersion:' "$work/Chart.yaml"
