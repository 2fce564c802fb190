#!/usr/bin/env bash
# install_packages.sh ARCHITECTURE: installs in a builder Debian's packages that build anchor for
# this architecture, and updates it. install_toolchain.sh adds the compiler and CMake.
set -euo pipefail
readonly architecture=$1
# shellcheck source=../../../.dev/packages.sh
source .dev/packages.sh
printf '#!/bin/sh\nexit 101\n' | install --mode 755 /dev/stdin /usr/sbin/policy-rc.d

packages=({busybox-static,libc6-dev,libcivetweb-dev}:"$architecture" debhelper jq umoci xz-utils)
if [[ $architecture == "$(dpkg --print-architecture)" ]]; then
  packages+=("${build_packages[@]}")
else
  dpkg --add-architecture "$architecture"
  packages+=(binutils-aarch64-linux-gnu qemu-user)
  for package in "${build_packages[@]}"; do
    case $package in
      libcli11-dev | libprotozero-dev | nlohmann-json3-dev) packages+=("$package") ;;
      *-dev) packages+=("$package:$architecture") ;;
      *) packages+=("$package") ;;
    esac
  done
fi
apt=(apt-get -y -qq --no-install-recommends -o Dpkg::Use-Pty=0)
"${apt[@]}" --error-on=any update
"${apt[@]}" dist-upgrade >/dev/null
"${apt[@]}" install "${packages[@]}" >/dev/null
"${apt[@]}" clean
