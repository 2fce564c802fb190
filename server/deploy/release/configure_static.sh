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
# A cross compiler would prefer its own copy of glibc, which gets no security updates.
directories="-L$libraries -B/usr/lib/$triplet/"
PKG_CONFIG_PATH=$libraries cmake --preset release --fresh -Wno-unused-cli "${toolchain[@]}" \
  -DANCHOR_STATIC=ON -DANCHOR_LINE_NUMBERS=ON -DBUILD_TESTING=OFF \
  -DCMAKE_EXE_LINKER_FLAGS="$directories" "${@:2}" >/dev/null
