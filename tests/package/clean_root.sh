# shellcheck shell=bash
# Clean Debian 12 roots for tests. Source this file; it needs the package debootstrap.
#
#   require_root
#   new_root build/clean-root "$work/root"
#   install_in_root "$work/root" g++ cmake
#   in_root "$work/root" cmake --version
#
# A root is a plain directory. Mounts and processes end with each command, so rm -r deletes it.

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
  apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' 'Codename: bookworm' |
    sed -n 1p | grep . && return
  echo "apt knows no mirror of Debian 12; run apt-get update" >&2
  return 1
}

# bootstrap_once CACHE: downloads a minimal system into the directory, unless that exists.
bootstrap_once() (
  mkdir -p "$(dirname "$1")"
  exec 9>"$1.lock"
  flock 9
  [[ ! -d $1 ]] || exit 0
  mirror=$(debian_mirror) || exit 1
  echo "downloading Debian 12 into $1"
  rm -rf "$1.part"
  if ! isolated debootstrap --variant=minbase bookworm "$1.part" "$mirror" >"$1.log" 2>&1; then
    echo "debootstrap failed; see $1.log" >&2
    exit 1
  fi
  rm "$1.part"/var/cache/apt/archives/*.deb
  echo force-unsafe-io >"$1.part/etc/dpkg/dpkg.cfg.d/no-sync"
  echo 'Acquire::Languages "none";' >"$1.part/etc/apt/apt.conf.d/no-languages"
  mv "$1.part" "$1"
)

# new_root CACHE ROOT: creates ROOT, with only Debian's required packages and apt.
new_root() {
  bootstrap_once "$1" || return
  cp --archive --reflink=auto --no-target-directory "$1" "$2"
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
