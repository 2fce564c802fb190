#!/usr/bin/env bash
# cluster.sh BUILD_DIRECTORY RELEASED_SERVER deb|cmake: follows docs/operate/install.md on three
# clean machines with systemd. Functions that end in _deb and _cmake hold what differs between the
# ways.
set -euo pipefail
umask 022
here=$(dirname "${BASH_SOURCE[0]}")
# shellcheck source=checks.sh
source "$here/checks.sh"
# shellcheck source=clean_root.sh
source "$here/clean_root.sh"
require_root
build=$(realpath "$1") released=$2 way=$3
package=$(ls "$build"/anchor_*.deb)
# shellcheck source=operations.sh
source "$here/operations.sh"

# --- The two ways -------------------------------------------------------------------------------

# The machines have no build tools, so they get the libraries that a build would have installed.
install_cmake() {
  quietly online "$1" apt-get satisfy --yes --no-install-recommends \
    "$(dpkg-deb --field "$package" Depends)"
  # CMake skips files that have not changed.
  DESTDIR=$work/db$1 CMAKE_INSTALL_ALWAYS=1 quietly \
    cmake --install "$build" --prefix /usr/local --component runtime
  install -D "$build/install_manifest_runtime.txt" "$work/db$1/build/install_manifest.txt"
  follow "$1" "Registering the service"
}

upgrade_deb() {
  # The package of a later commit, made on 1 January 2100.
  if mkdir "$work/next" 2>/dev/null; then
    SOURCE_DATE_EPOCH=4102444800 quietly \
      "$repository/server/deploy/build_deb.sh" "$build" "$work/next"
  fi
  package=$(ls "$work"/next/anchor_*.deb) install_deb "$1"
  prints '*+21000101000000~deb12' on "$1" dpkg-query --show anchor
}

upgrade_cmake() {
  install_cmake "$1"
}

remove_cmake() {
  local commands
  mapfile -t commands < <(documented "Removing the archive's files")
  commands[1]=$(documented "Removing what CMake installed")
  run "$1" "$(printf '%s\n' "${commands[@]}")"
}

# --- The steps ----------------------------------------------------------------------------------

start_released() {
  install "$released" "$work/db$1/srv/released"
  run "$1" 'rm -r /var/lib/anchor
    systemd-run --unit by-hand /srv/released --config /etc/anchor/anchor.toml --dir /srv/data'
}

take_over() {
  run "$1" 'systemctl stop by-hand'
  follow "$1" "Taking over a server that was started by hand"
  write "$1" "taken-over-$1"
}

step "$way: boot three clean machines"
create_machines bookworm
step "install: the service is disabled, and does not start without a configuration"
each install_unconfigured
step "configure, start and write"
each configure_and_start
each healthy
write 1 greeting
each has greeting
step "kill -9"
each restarts_after KILL
step "upgrade: servers run until they are restarted"
each upgrade
each has greeting
step "remove: data and configuration stay"
each remove
step "take over the servers and data of the released version"
each start_released
each "install_$way"
each healthy
write 1 old
each take_over
each has old
each has taken-over-1

# Both ways install the same unit.
if [[ $way == deb ]]; then
  step "the watchdog restarts a server that hangs"
  restarts_after 1 STOP
  step "the backup and its verification run within their units' restrictions"
  check_backup
  step "TLS, snapshots and reloading work within the unit's restrictions"
  check_restrictions
  step "a server with a wrong configuration is not restarted"
  run 1 'echo mistake >/etc/anchor/anchor.toml; ! systemctl start anchor'
  prints failed property 1 SubState
fi
step "$way: passed"
