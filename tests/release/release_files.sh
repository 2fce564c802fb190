# shellcheck shell=bash disable=SC2034
# Names the files of a release. Source this file with the release's directory as $1.

umask 022
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
# shellcheck source=../package/checks.sh
source "$here/../package/checks.sh"
# shellcheck source=../package/clean_root.sh
source "$here/../package/clean_root.sh"
release=$(realpath "${1:?the first argument is the directory of the release}")
version=$("$repository/.dev/version.sh")
readonly architectures=(amd64 arm64) programs=(anchor anchorctl anchor-sim)
readonly images=(anchor anchor-etcd)
declare -rA machine_of=([amd64]=x86_64 [arm64]=aarch64)
mkdir -p "$repository/build"

# top_directory ARCHITECTURE: prints the name of an archive without its ending.
top_directory() {
  echo "anchor-$version-linux-$1"
}

# image_file NAME ARCHITECTURE
image_file() {
  echo "$release/$1-$version-image-$2.tar"
}

# package_file 12|13
package_file() {
  ls "$release/anchor_$version"+*".deb$1_amd64.deb"
}

# unpack ARCHITECTURE DIRECTORY: puts bin/ and the archive's other contents into the directory.
unpack() {
  mkdir -p "$2"
  tar -xf "$release/$(top_directory "$1").tar.gz" -C "$2" --strip-components 1
}

# Sets $qemu and $busybox to static programs of Debian 13. Debian 12's qemu refuses the size of the
# server's memory map.
fetch_tools() {
  local tools=$repository/build/release-test-tools
  "$repository/.dev/fetch_debian_13.sh" "$tools" qemu-user busybox-static
  qemu=$tools/usr/bin/qemu-aarch64 busybox=$tools/usr/bin/busybox
}
