#!/usr/bin/env bash
# gpl_sources.sh ARCHITECTURE DIRECTORY: downloads Debian's source packages of what the archives and
# images contain under the GPL or the LGPL: BusyBox, what is linked into it, and the programs'
# libraries. GCC's libraries have an exception from this duty. Needs deb-src lines for apt.
set -euo pipefail
readonly architecture=$1 directory=$2
mapfile -t packages < <(awk -v suffix=":$architecture" '!/^#/ && $2 ~ /^LGPL/ { print $1 suffix }' \
  "$(dirname "$0")/libraries.txt")

# Built-Using has the form "NAME (= VERSION), NAME (= VERSION)".
sources=$(dpkg-query --show --showformat '${source:Package}=${source:Version},${Built-Using},' \
  "busybox-static:$architecture" "${packages[@]}" | tr -d ' ()' | tr -s , '\n' | sort -u)
mkdir -p "$directory"
cd "$directory"
xargs apt-get -qq -o APT::Sandbox::User=root --download-only --only-source source <<<"$sources"
