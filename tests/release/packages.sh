#!/usr/bin/env bash
# packages.sh RELEASE_DIRECTORY RELEASED_SERVER [12|13]: installs each package on three clean
# machines with systemd. On Debian 12, also upgrades from the previous release while clients write.
set -euo pipefail
# shellcheck source=release_files.sh
source "$(dirname "${BASH_SOURCE[0]}")/release_files.sh"
require_root
if (($# == 2)); then
  "$0" "$@" 12
  exec "$0" "$@" 13
fi
readonly released=$2 debian=$3 way=deb
readonly endpoints=db1:8001,db2:8001,db3:8001
declare -rA suite_of=([12]=bookworm [13]=trixie)
package=$(package_file "$debian")
previous_release=$("$here/../compat/released.sh" --last)
# shellcheck source=../package/operations.sh
source "$here/../package/operations.sh"

upgrade_deb() {
  install_deb "$1"
}

install_previous_release() {
  local package
  unpack amd64 "$work/archive"
  package=$("$here/../package/released_package.sh" "$previous_release" "$released" \
    "$work/archive/bin/anchor-sim" "$work")
  each run 'rm -r /var/lib/anchor /etc/anchor'
  each install_deb
  each configure_and_start
  each healthy
}

# start_writer N: writes new keys until /srv/stop exists, and lists them in /srv/acknowledged. Ends
# at the first write that fails.
start_writer() {
  cat >"$work/db$1/srv/writer" <<END
for n in \$(seq 1000000); do
  test ! -e /srv/stop || exec touch /srv/stopped
  anchorctl --endpoints $endpoints --timeout 120s put load/$1/\$n "value of load/$1/\$n"
  echo load/$1/\$n >>/srv/acknowledged
done
END
  run "$1" 'touch /srv/acknowledged; systemd-run --unit writer sh -e /srv/writer'
}

await_writes() {
  local file=$work/db$1/srv/acknowledged
  eventually awk -v wanted=$(($(wc -l <"$file") + 20)) 'END { exit NR < wanted }' "$file"
}

stop_writer() {
  run "$1" 'touch /srv/stop'
  eventually test -e "$work/db$1/srv/stopped"
}

has_acknowledged_writes() {
  on "$1" anchorctl --quiet --timeout 60s export load/ |
    jq --raw-output 'select(.value == "value of " + .key).key' | sort >"$work/stored"
  quietly diff <(sort "$work"/db?/srv/acknowledged) "$work/stored"
}

upgrade_under_load() {
  local n
  each start_writer
  for n in 1 2 3; do
    each await_writes
    upgrade $n
  done
  each await_writes
  run 1 'anchorctl --timeout 60s settings feature_level=8'
  each await_writes
  each stop_writer
  each has_acknowledged_writes
  eventually on 1 anchorctl cluster digest
  step "all $(wc -l <"$work/stored") acknowledged writes are there, and no write has failed"
}

step "Debian $debian: boot three clean machines"
create_machines "${suite_of[$debian]}"
step "install, configure, start and write"
each install_unconfigured
for name in "${programs[@]}"; do prints "$name $version*" on 1 "$name" --version; done
each configure_and_start
each healthy
write 1 greeting
each has greeting
step "kill -9"
restarts_after 1 KILL
step "remove: data and configuration stay"
each remove
if ((debian == 12)); then
  step "install the package of $previous_release"
  install_previous_release
  step "upgrade while clients write"
  upgrade_under_load
else
  step "install again"
  each install_deb
  each run 'systemctl enable --now anchor'
  each healthy
  each has greeting
fi
eventually matches "*$version*$version*$version*" on 1 anchorctl --endpoints $endpoints status
step "the backup and its verification run within their units' restrictions"
check_backup
step "TLS, snapshots and reloading work within the unit's restrictions"
check_restrictions
