# shellcheck shell=bash
# Clean Debian roots for tests and releases. Source this file; it needs the package debootstrap.
#
#   require_root
#   new_root bookworm "$work/root"
#   install_in_root "$work/root" curl
#   in_root "$work/root" curl --version
#
# A root is a plain directory. Mounts and processes end with each command, so rm -r deletes it.

roots=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")/build/roots

# Skips the test unless this process may create namespaces.
require_root() {
  if ((EUID != 0)) || ! isolated true 2>/dev/null; then
    echo "skipped: clean roots need namespaces; run this as root, outside of a container" >&2
    exit 77
  fi
}

isolated() {
  unshare --mount --pid --fork --kill-child --mount-proc "$@"
}

# Prints the Debian mirror that this machine uses.
debian_mirror() {
  # shellcheck disable=SC2016
  apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' 'Origin: Debian' |
    sed -n 1p | grep . && return
  echo "apt knows no mirror of Debian; run apt-get update" >&2
  return 1
}

# bootstrap_once SUITE: downloads a minimal system into $roots/SUITE, unless that exists.
bootstrap_once() (
  cache=$roots/$1
  mkdir -p "$roots"
  exec 9>"$cache.lock"
  flock 9
  [[ ! -d $cache ]] || exit 0
  mirror=$(debian_mirror) || exit 1
  echo "downloading Debian $1 into $cache"
  rm -rf "$cache.part"
  if ! isolated debootstrap --variant=minbase "$1" "$cache.part" "$mirror" &>"$cache.log"; then
    echo "debootstrap failed; see $cache.log" >&2
    exit 1
  fi
  rm "$cache.part"/var/cache/apt/archives/*.deb
  echo force-unsafe-io >"$cache.part/etc/dpkg/dpkg.cfg.d/no-sync"
  echo 'Acquire::Languages "none";' >"$cache.part/etc/apt/apt.conf.d/no-languages"
  mv "$cache.part" "$cache"
)

# new_root SUITE ROOT: creates ROOT, with only the required packages and apt of bookworm (Debian 12)
# or trixie (Debian 13).
new_root() {
  bootstrap_once "$1" || return
  cp --archive --reflink=auto --no-target-directory "$roots/$1" "$2"
  cp --remove-destination /etc/hosts /etc/resolv.conf "$2/etc/"
  apt-config dump Acquire::http::Proxy Acquire::https::Proxy >"$2/etc/apt/apt.conf.d/proxy"
}

# The command that runs its arguments with the environment of a root.
readonly clean_environment=(
  env --ignore-environment HOME=/root LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive
  PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
  ${http_proxy:+"http_proxy=$http_proxy"} ${no_proxy:+"no_proxy=$no_proxy"}
)

# in_root ROOT COMMAND...: runs the command in the root, with this machine's network.
in_root() {
  # shellcheck disable=SC2016
  isolated sh -c 'mount -t proc -o ro proc "$1/proc" && chroot "$@"' sh \
    "$1" "${clean_environment[@]}" "${@:2}"
}

# install_in_root ROOT PACKAGES...
install_in_root() {
  in_root "$1" apt-get update -qq &&
    in_root "$1" apt-get install -y -qq --no-install-recommends -o Dpkg::Use-Pty=0 "${@:2}"
}

# install_toolchain_in_root ROOT: adds GCC and CMake, with what any compiler needs of Debian.
install_toolchain_in_root() {
  "$(dirname "${BASH_SOURCE[0]}")/../../server/deploy/release/install_toolchain.sh" amd64 "$1" &&
    install_in_root "$1" binutils libc6-dev
}
