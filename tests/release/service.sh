#!/usr/bin/env bash
# service.sh RELEASE_DIRECTORY: installs the archive as a service on three clean machines with
# systemd, and upgrades and removes it.
set -euo pipefail
# shellcheck source=release_files.sh
source "$(dirname "${BASH_SOURCE[0]}")/release_files.sh"
require_root
readonly way=archive
# shellcheck source=../package/operations.sh
source "$here/../package/operations.sh"

install_archive() {
  tar -xf "$release/$(top_directory amd64).tar.gz" -C "$work/db$1"
  follow "$1" "The archive as a service" "/$(top_directory amd64)"
  follow "$1" "Registering the service"
}

upgrade_archive() {
  install_archive "$1"
}

remove_archive() {
  follow "$1" "Removing the archive's files" "/$(top_directory amd64)"
}

step "boot three clean machines"
create_machines bookworm
step "install, configure, start and write"
each install_unconfigured
each configure_and_start
each healthy
write 1 greeting
step "upgrade: servers run until they are restarted"
each upgrade
each has greeting
step "the backup, TLS, snapshots and reloading work within the units' restrictions"
check_backup
check_restrictions
step "remove: data and configuration stay"
each run 'mv /srv/anchor /var/lib/; rm -r /etc/systemd/system/anchor.service.d'
each remove
