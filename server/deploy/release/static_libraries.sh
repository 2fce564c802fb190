#!/usr/bin/env bash
# static_libraries.sh DIRECTORY TRIPLET [CMAKE_OPTION...]: builds the libraries of which Debian has
# no usable static archive, from the sources of the installed packages. Puts the archives and
# libcurl.pc into the directory, unless it has those of the same versions.
set -euo pipefail
readonly target=$1 triplet=$2 options=("${@:3}")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$target"
architecture=$(dpkg-architecture --host-type "$triplet" --query DEB_HOST_ARCH 2>/dev/null)
debian_flags() { DEB_HOST_ARCH=$architecture dpkg-buildflags --get "$1"; }
flags="-O2 -g1 -fPIE -ffile-prefix-map=$work=. $(debian_flags CPPFLAGS)"
flags+=" $(debian_flags CXXFLAGS | sed -E 's/(^| )-g( |$)/ /')"

# with_cmake TARGETS CMAKE_OPTION...
with_cmake() {
  cmake -S . -B out -G Ninja -DCMAKE_BUILD_TYPE=None -DCMAKE_{C,CXX}_FLAGS="$flags -DNDEBUG" \
    -DBUILD_SHARED_LIBS=OFF -DBUILD_TESTING=OFF "${options[@]}" "${@:2}"
  # shellcheck disable=SC2086
  ninja -C out $1
  find out -name '*.a' -exec cp {} "$target" ';'
}

# Its project asks for the behaviour of a CMake before 3.5, which CMake 4 no longer has.
build_civetweb() {
  with_cmake 'civetweb-c-library civetweb-cpp' -DCIVETWEB_ENABLE_{CXX,IPV6}=ON \
    -DCIVETWEB_{BUILD_TESTING,ENABLE_SSL,ENABLE_ASAN,ENABLE_SERVER_EXECUTABLE}=OFF \
    -DCIVETWEB_{DISABLE_CGI,SERVE_NO_FILES}=ON -DCMAKE_POLICY_VERSION_MINIMUM=3.5
}

# Debian's archive needs GSSAPI, of which no archive exists. anchor needs only HTTP.
build_curl() {
  with_cmake libcurl_static -DHTTP_ONLY=ON -DCURL_USE_OPENSSL=ON -DUSE_NGHTTP2=ON \
    -DCURL_{USE_LIBPSL,USE_LIBSSH2,BROTLI,ZSTD}=OFF -DUSE_LIBIDN2=OFF -DBUILD_CURL_EXE=OFF \
    -DBUILD_{EXAMPLES,LIBCURL_DOCS,MISC_DOCS}=OFF -DENABLE_CURL_MANUAL=OFF \
    -DCURL_CA_BUNDLE=/etc/ssl/certs/ca-certificates.crt -DCURL_CA_PATH=/etc/ssl/certs
  sed -E '/^(Requires|Libs)\.private:/d' "/usr/lib/$triplet/pkgconfig/libcurl.pc" |
    cat - <(echo 'Requires.private: libnghttp2 libssl libcrypto zlib') >"$target/libcurl.pc"
}

build_fmtlib() {
  with_cmake fmt -DFMT_{DOC,TEST}=OFF
}

build_prometheus-cpp() {
  with_cmake 'core pull' -DENABLE_{PUSH,TESTING}=OFF -DUSE_THIRDPARTY_LIBRARIES=OFF
}

build_simdjson() {
  with_cmake simdjson -DSIMDJSON_DEVELOPER_MODE=OFF
}

build_spdlog() {
  with_cmake spdlog -DSPDLOG_FMT_EXTERNAL=ON -DSPDLOG_BUILD_EXAMPLE=OFF
}

# Only its Meson project makes a library.
build_tomlplusplus() {
  # shellcheck disable=SC2086
  "$triplet-g++" $flags -DNDEBUG -std=c++17 -Iinclude -DTOML_HEADER_ONLY=0 -c src/toml.cpp
  "$triplet-ar" rcs "$target/libtomlplusplus.a" toml.o
}

for package in libcivetweb-dev libcurl4-openssl-dev libfmt-dev prometheus-cpp-dev libsimdjson-dev \
  libspdlog-dev libtomlplusplus-dev; do
  read -r name version < <(dpkg-query --show --showformat '${source:Package} ${source:Version}\n' \
    "$package:$architecture")
  recipe="$version $("$triplet-gcc" --version) $flags $(declare -f with_cmake "build_$name")"
  recipe=${recipe//$work/}
  [[ $(cat "$target/$name.recipe" 2>/dev/null) != "$recipe" ]] || continue
  echo "building $name $version"
  mkdir "$work/$name"
  trap 'tail -n 30 "$work/log" >&2' ERR
  (
    cd "$work/$name"
    apt-get -qq -o APT::Sandbox::User=root source "$name=$version"
    cd ./*/
    "build_$name"
  ) &>"$work/log"
  echo "$recipe" >"$target/$name.recipe"
done
