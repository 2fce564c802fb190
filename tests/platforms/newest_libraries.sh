#!/usr/bin/env bash
# newest_libraries.sh DIRECTORY: builds the programs there with conda-forge's newest compiler and
# libraries, and compares them with the programs in build/. conda-forge has no llhttp and
# no protozero, so those are Debian's.
set -euo pipefail
sources=$(realpath "$(dirname "$0")/../..")
work=$(realpath --canonicalize-missing "$1")
prefix=$work/conda
# The system's headers must be new enough for pidfd_open().
readonly packages=(
  capnproto cli11 cmake gxx_linux-64 jemalloc libcurl libnghttp2 libprotobuf libsodium libunistring
  libuv libxcrypt lmdb ncurses ninja nlohmann_json openssl pkg-config prometheus-cpp pugixml
  simdjson spdlog sysroot_linux-64=2.34 tomlplusplus yaml-cpp zlib zstd
)
[[ -d $prefix ]] ||
  micromamba create -y -q -p "$prefix" --override-channels -c conda-forge "${packages[@]}"
micromamba update -y -q -p "$prefix" --override-channels -c conda-forge "${packages[@]}"
micromamba list -p "$prefix" | grep -E '^ *(capnproto|gxx_linux-64|libprotobuf|openssl) '

# Links keep the rest of /usr/include away from the compiler.
mkdir -p "$work"/debian/{include,lib/pkgconfig}
ln -sfT /usr/include/protozero "$work/debian/include/protozero"
if pkg-config --exists libllhttp; then
  ln -sf /usr/include/llhttp.h "$work/debian/include"
  ln -sf "$(pkg-config --variable libdir libllhttp)/libllhttp.a" "$work/debian/lib"
  printf '%s\n' 'Name: llhttp' 'Description:' "Version: $(pkg-config --modversion libllhttp)" \
    "Libs: -L$work/debian/lib -lllhttp" "Cflags: -I$work/debian/include" \
    >"$work/debian/lib/pkgconfig/libllhttp.pc"
fi

compiler=$prefix/bin/x86_64-conda-linux-gnu
PATH=$prefix/bin:$PATH PKG_CONFIG_LIBDIR=$prefix/lib/pkgconfig:$prefix/share/pkgconfig \
  cmake -S "$sources" -B "$work/build" -G Ninja -DBUILD_TESTING=OFF \
  -DCMAKE_C_COMPILER="$compiler-gcc" -DCMAKE_CXX_COMPILER="$compiler-g++" \
  -DCMAKE_PREFIX_PATH="$prefix;$work/debian" -DCMAKE_CXX_FLAGS="-isystem $prefix/include" \
  -DCMAKE_BUILD_RPATH="$prefix/lib" >/dev/null
"$prefix/bin/ninja" -C "$work/build" anchor anchorctl anchor-sim

"$sources/tests/platforms/mixed_cluster.sh" "$sources/build" "$work/build"
"$sources/tests/platforms/same_simulations.sh" "$sources/build" "$work/build"
