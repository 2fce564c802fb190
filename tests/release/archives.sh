#!/usr/bin/env bash
# archives.sh RELEASE_DIRECTORY: uses both archives in Debian 12, Debian 13 and a root without
# glibc. archive_in_root.sh has what the user does there.
set -euo pipefail
# shellcheck source=release_files.sh
source "$(dirname "${BASH_SOURCE[0]}")/release_files.sh"
require_root
fetch_tools
work=$(mktemp -d "$repository/build/archives.XXXXXX")
trap 'rm -rf "$work"' EXIT
root=$work/root

# create_root bookworm|trixie|empty
create_root() {
  rm -rf "$root"
  if [[ $1 == empty ]]; then
    mkdir -p "$root"/{bin,dev,etc,proc}
    mkdir -m 1777 "$root/tmp"
    mknod -m 666 "$root/dev/null" c 1 3
    mknod -m 666 "$root/dev/urandom" c 1 9
    install "$busybox" "$root/bin/tar"
  else
    new_root "$1" "$root"
  fi
  install "$qemu" "$root/qemu"
}

# Fedora and its relatives name modules for looking up names, which a static program must not load.
# They also keep the CAs at another path.
imitate_red_hat() {
  if [[ $1 != empty ]]; then
    cp /etc/resolv.conf "$root/etc/"
    quietly in_root "$root" sh -ec 'cd /tmp; apt-get update
      apt-get download libnss-myhostname libnss-resolve libnss-systemd
      for package in *.deb; do
        dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C /
      done'
  fi
  printf '%s\n' 'passwd: files systemd' 'group: files systemd' \
    'hosts: files myhostname resolve [!UNAVAIL=return] dns' >"$root/etc/nsswitch.conf"
}

# use_archives DESCRIPTION CA_BUNDLE
use_archives() {
  local architecture
  for architecture in "${architectures[@]}"; do
    step "$architecture in $1"
    isolated --net "$here/archive_in_root.sh" "$release" "$root" "$architecture" "$2"
    cat "$root/home/user/simulated" >>"$work/simulated"
  done
}

for system in bookworm trixie empty; do
  create_root $system
  use_archives "the root $system" /etc/ssl/certs/ca-certificates.crt
  imitate_red_hat $system
  use_archives "the root $system with Red Hat's settings" /etc/pki/tls/certs/ca-bundle.crt
done
step "the simulator has printed the same hash everywhere"
prints "$(head -n 1 "$work/simulated")" sort --unique "$work/simulated"
