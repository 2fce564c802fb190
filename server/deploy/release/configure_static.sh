#!/usr/bin/env bash
# configure_static.sh ARCHITECTURE [CMAKE_OPTION...]: configures build/ in a builder of Debian 13
# for programs that need no file of the system.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
triplet=$(dpkg-architecture --host-arch "$1" --query DEB_HOST_GNU_TYPE 2>/dev/null)
readonly libraries=/opt/static-libraries
toolchain=()
[[ $1 == "$(dpkg --print-architecture)" ]] || toolchain=(--toolchain "$here/$1.cmake")
"$here/static_libraries.sh" $libraries "$triplet" "${toolchain[@]}"
# The compiler's libraries refer to glibc's functions for threads by weak symbols, for which the
# linker takes nothing from an archive.
threads=$(for archive in libgcc_eh.a libstdc++.a; do
  "$triplet-nm" --quiet "$("$triplet-g++" -print-file-name=$archive)"
done | awk '$1 == "w" && $2 ~ /^(pthread|sched)_/ && !seen[$2]++ { printf " -u %s", $2 }')
PKG_CONFIG_PATH=$libraries cmake --preset release --fresh -Wno-unused-cli "${toolchain[@]}" \
  -DANCHOR_STATIC=ON -DANCHOR_LINE_NUMBERS=ON -DBUILD_TESTING=OFF \
  -DCMAKE_EXE_LINKER_FLAGS="-L$libraries$threads" "${@:2}" >/dev/null
