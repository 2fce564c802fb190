#!/usr/bin/env bash
# without_apt.sh PACKAGE...: looks for the contents of these Debian packages on a system without
# apt. Names what is missing, and then fails.
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin
readonly compiler=${CXX:-c++}

# What shows that a package is there: a program, a module of pkg-config, or a header. A package that
# is not listed has a program of its own name. `optional` packages are not looked for.
declare -rA sign_of=(
  [ca-certificates]=optional [capnproto]='program capnp' [ccache]=optional
  [clang-22]='program clang++-22' [dnsmasq-base]='program dnsmasq' [etcd-client]='program etcdctl'
  [etcd-server]='program etcd' [g++]="program $compiler" [golang-go]='program go'
  [iproute2]='program ip' [kubernetes-client]='program kubectl'
  [libbenchmark-dev]='header benchmark/benchmark.h' [libcapnp-dev]='module capnp-rpc'
  [libclang-rt-22-dev]=optional [libcli11-dev]='header CLI/CLI.hpp' [libcrypt-dev]='module libcrypt'
  [libcurl4-openssl-dev]='module libcurl' [libgtest-dev]='header gtest/gtest.h'
  [libjemalloc-dev]='module jemalloc' [libllhttp-dev]='module libllhttp'
  [liblmdb-dev]='header lmdb.h'
  [libncurses-dev]='module ncursesw' [libnghttp2-dev]='module libnghttp2'
  [libprotobuf-dev]='module protobuf' [libprotozero-dev]='header protozero/pbf_reader.hpp'
  [libpugixml-dev]='module pugixml' [librapidcheck-dev]='header rapidcheck.h'
  [libsimdjson-dev]='module simdjson' [libsodium-dev]='module libsodium'
  [libspdlog-dev]='module spdlog' [libssl-dev]='module libssl'
  [libtomlplusplus-dev]='header toml++/toml.h' [libunistring-dev]='header unistr.h'
  [libuv1-dev]='module libuv' [libyaml-cpp-dev]='module yaml-cpp' [libzstd-dev]='module libzstd'
  [llvm-22]=optional [man-db]='program man' [ninja-build]='program ninja'
  [nlohmann-json3-dev]='header nlohmann/json.hpp' [node-llhttp]='file /usr/share/llhttp/llhttp.c'
  [procps]='program pgrep' [prometheus-cpp-dev]='module prometheus-cpp-pull'
  [protobuf-compiler]='program protoc' [systemd]='program systemctl' [zlib1g-dev]='module zlib'
  [python3-etcd3gw]='python etcd3gw' [python3-oslotest]='python oslotest'
  [python3-requests]='python requests'
  [binutils]='program readelf' [debhelper]='program dh' [libseccomp2]=optional
  [linux-perf]='program perf' [python3-yaml]='python yaml' [xz-utils]='program xz'
  [systemd-container]='program systemd-nspawn'
  [binutils-aarch64-linux-gnu]='program aarch64-linux-gnu-addr2line'
  [mkdocs-material]=optional [python3-cmarkgfm]='python cmarkgfm'
  [python3-pygments]='python pygments'
  [libsystemd-dev]='module libsystemd'
  [golang-etcd-server-dev]='file /usr/share/gocode/src/go.etcd.io/etcd'
)
declare -rA words_for=(
  [program]='the program' [module]="pkg-config's module" [header]='the header' [file]='the file'
  [python]="Python's module"
)

# exists KIND NAME
exists() {
  case $1 in
    optional) ;;
    program) command -v "$2" ;;
    module) pkg-config --exists "$2" ;;
    file) [[ -e $2 ]] ;;
    python) python3 -c "import $2" ;;
    header)
      # shellcheck disable=SC2086  # the flags are words
      printf '#if !__has_include(<%s>)\n#error\n#endif\n' "$2" |
        $compiler ${CPPFLAGS:-} ${CXXFLAGS:-} -E -x c++ -
      ;;
  esac
}

missing=()
for package; do
  read -r kind name _ <<<"${sign_of[$package]:-program $package}"
  exists "$kind" "$name" &>/dev/null ||
    missing+=("${words_for[$kind]} $name (in Debian: $package)")
done
((${#missing[@]} > 0)) || exit 0
echo "dev: this system has no apt. Install these with its package manager, and try again:" >&2
printf '  %s\n' "${missing[@]}" >&2
exit 1
