#!/usr/bin/env bash
# install_toolchain.sh amd64|arm64 [ROOT]: installs conda-forge's CMake, and its GCC for this
# architecture, in a throwaway Debian on amd64: the one in the directory ROOT, or else this one. The
# compiler uses that Debian's headers and libraries, including glibc. Needs root and micromamba.
set -euo pipefail
umask 022
readonly cmake_version=4.4 root=${2:-} top=/opt/anchor-toolchain
case ${1:-} in
  amd64) machine=x86_64 platform=linux-64 gcc_versions='=16' ;;
  # The cross compiler can lag behind the native one.
  arm64) machine=aarch64 platform=linux-aarch64 gcc_versions='>=15,<17' ;;
  *)
    echo "usage: $0 amd64|arm64 [ROOT]" >&2
    exit 2
    ;;
esac
triplet=$machine-linux-gnu tools=$top/gcc/bin/$machine-conda-linux-gnu bin=$root/usr/local/bin

# create NAME PACKAGE
create() {
  # With --quiet, micromamba would not say why it fails.
  "${MAMBA_EXE:-micromamba}" create --yes --override-channels --channel conda-forge \
    --prefix "$root$top/$1" --relocate-prefix "$top/$1" "$2" >/dev/null
}

# wrap PROGRAM NAME...
wrap() {
  local name
  for name in "${@:2}"; do
    printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$tools-$1" | install /dev/stdin "$bin/$name"
    # ccache tells compilers apart by this time.
    touch --reference "$root$libraries/libgcc.a" "$bin/$name"
  done
}

rm -rf "$root${top:?}"
# CMake has its own prefix, so that the linker does not find the libraries that come with it.
create cmake "cmake=$cmake_version"
create gcc "gxx_impl_$platform$gcc_versions"
# The linker itself needs this library, but must link programs with Debian's.
rm -f "$root$top/gcc/lib/libzstd.so"
ln -sf "$top"/cmake/bin/{cmake,ctest} "$bin"
libraries=$top/gcc/lib/gcc/${tools##*/}/$("$root$tools-gcc" -dumpfullversion)

# conda-forge's own specs would give each program a search path into the prefix. "multilib" names
# Debian's directories. The macro makes timed waits use the steady clock, which libstdc++ does only
# if it was configured with a recent glibc.
specs=$root$libraries/specs
rm "$specs"
"$root$tools-gcc" -dumpspecs >"$specs"
cat >>"$specs" <<END
*multilib:
.:../lib:$triplet ;

*cc1plus:
+ -D_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1

END
wrap gcc "$triplet-gcc"
wrap g++ "$triplet-g++"

# Programs must find the compiler's libstdc++ before Debian's.
if [[ $1 == amd64 ]]; then
  wrap gcc cc gcc
  wrap g++ c++ g++
  echo "$libraries" >"$root/etc/ld.so.conf.d/00-anchor-toolchain.conf"
  chroot "${root:-/}" ldconfig
else
  # ldconfig ignores the libraries of other architectures.
  printf '*link:\n+ %%{!static-pie:-rpath %s -rpath-link /usr/lib/%s}\n\n' "$libraries" "$triplet" \
    >>"$specs"
fi
