#!/usr/bin/env bash
# package.sh OUTPUT_DIRECTORY: writes the Helm chart anchor-VERSION.tgz, and prints its path. Adds
# the version, the alerts and the dashboard, which the chart's sources do not repeat. Needs no helm.
# The files' time is SOURCE_DATE_EPOCH, or else that of the last commit.
set -euo pipefail

output=${1:?usage: $0 OUTPUT_DIRECTORY}
here=$(cd "$(dirname "$0")" && pwd)
root=$here/../../..
version=$("$root/.dev/version.sh")
time=${SOURCE_DATE_EPOCH:-$(git -C "$root" log -1 --format=%ct 2>/dev/null || echo 0)}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -r "$here/anchor" "$work"
mkdir "$work/anchor/files"
cp "$here"/../monitoring/anchor-{rules.yml,dashboard.json} "$work/anchor/files"
cp "$root/LICENSE" "$work/anchor"
{
  grep -v '^#' "$here/anchor/Chart.yaml"
  printf 'version: %s\nappVersion: "%s"\n' "$version" "$version"
} >"$work/anchor/Chart.yaml"

mkdir -p "$output"
(cd "$work" && find anchor -type f) | LC_ALL=C sort |
  tar --create --directory "$work" --files-from - --format ustar --mtime "@$time" \
    --owner 0 --group 0 --numeric-owner --mode a=r,u+w |
  gzip --best --no-name >"$output/anchor-$version.tgz"
echo "$output/anchor-$version.tgz"
