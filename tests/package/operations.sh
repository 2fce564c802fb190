# shellcheck shell=bash disable=SC2154
# What an operator does on three machines, following docs/operate/install.md. Source this file after
# checks.sh and clean_root.sh. $package is the package to install. $way selects the functions
# install_WAY, upgrade_WAY and remove_WAY.

# shellcheck source=machines.sh
source "$(dirname "${BASH_SOURCE[0]}")/machines.sh"
work=$(mktemp -d "$repository/build/machines.XXXXXX")
trap '(($? == 0)) || print_logs_of_machines; power_off_machines; rm -rf "$work"' EXIT
share=/usr/local/share
[[ $way != deb ]] || share=/usr/share
three_commands=$(documented "A cluster in three commands")

# each FUNCTION [ARGUMENTS]: calls it for one machine after another.
each() {
  local n
  for n in 1 2 3; do "$1" "$n" "${@:2}"; done
}

run() {
  quietly on "$1" sh -ec "$2"
}

# follow N HEADING [DIRECTORY]: runs the commands of this section.
follow() {
  local commands
  commands=$(documented "$2")
  run "$1" "cd ${3:-.}; $commands"
}

property() {
  on "$1" systemctl show --value --property "$2" anchor
}

healthy() {
  eventually on "$1" anchorctl cluster health
}

write() {
  quietly on "$1" anchorctl --timeout 60s put "$2" "value of $2"
}

has() {
  prints "value of $2" on "$1" anchorctl --quiet --timeout 60s get "$2"
}

# override_unit N: reads settings of the unit from standard input.
override_unit() {
  mkdir -p "$work/db$1/etc/systemd/system/anchor.service.d"
  cat >>"$work/db$1/etc/systemd/system/anchor.service.d/override.conf"
  run "$1" 'systemctl daemon-reload'
}

install_deb() {
  cp "$package" "$work/db$1/anchor_under_test.deb"
  quietly online "$1" sh -ec "$(head -n 1 <<<"$three_commands") --yes"
}

remove_deb() {
  run "$1" 'apt-get remove --yes anchor'
  prints inactive property "$1" ActiveState
  prints '*keeping /var/lib/anchor*' on "$1" apt-get purge --yes anchor
}

# create_machines SUITE
create_machines() {
  new_root "$1" "$work/db1"
  quietly install_in_root "$work/db1" systemd
  cp --archive "$work/db1" "$work/db2"
  cp --archive "$work/db1" "$work/db3"
  prepare_for_machines
  each boot
}

install_unconfigured() {
  "install_$way" "$1"
  prints disabled property "$1" UnitFileState
  run "$1" 'systemctl start anchor'
  prints inactive property "$1" ActiveState
  run "$1" 'test ! -e /var/lib/anchor'
}

configure_and_start() {
  run "$1" "$(tail -n +2 <<<"$three_commands")"
  prints active property "$1" ActiveState
  prints 'anchor 600' on "$1" stat --format '%U %a' /var/lib/anchor/LOCK
}

# restarts_after N SIGNAL
restarts_after() {
  local restarts
  restarts=$(property "$1" NRestarts)
  run "$1" "kill -$2 $(property "$1" MainPID)"
  write $(($1 % 3 + 1)) "after-$2-$1"
  eventually matches $((restarts + 1)) property "$1" NRestarts
  healthy "$1"
  has "$1" "after-$2-$1"
}

upgrade() {
  local process
  process=$(property "$1" MainPID)
  "upgrade_$way" "$1"
  prints '*/bin/anchor (deleted)' on "$1" readlink "/proc/$process/exe"
  prints enabled property "$1" UnitFileState
  follow "$1" Upgrading
  prints '*/bin/anchor' on "$1" readlink "/proc/$(property "$1" MainPID)/exe"
}

remove() {
  "remove_$way" "$1"
  prints inactive property "$1" ActiveState
  prints '' on "$1" find /usr /etc/systemd -path '*[/_]anchor*' -not -type d
  run "$1" 'test -s /var/lib/anchor/raft.db; test -s /etc/anchor/anchor.toml'
}

# Uses TLS, I/O threads and another directory, and lets a filtered system call kill the server.
restart_with_all_features() {
  documented "The service" | override_unit "$1"
  override_unit "$1" <<<'SystemCallErrorNumber=kill'
  run 1 "anchorctl cert server db$1 --host db$1,127.0.0.1 --dir /root"
  cp "$work"/db1/root/{ca.crt,"db$1".{crt,key}} "$work/db$1/etc/anchor/"
  run "$1" "systemctl stop anchor; mv /var/lib/anchor /srv/; cd /etc/anchor
    sed -E '/^peers/!s/db1/db$1/; s/^#tls/tls/; s|/var/lib|/srv|; \$a io-threads = 2' \
      $share/anchor/anchor.toml >anchor.toml
    echo 'snapshot-bytes = \"8MiB\"' >>anchor.toml
    chgrp anchor *; chmod 640 *; systemctl start anchor"
}

check_restrictions() {
  local n ctl='anchorctl --timeout 60s --endpoints https://db1:8001 --tls-ca /etc/anchor/ca.crt'
  run 1 'anchorctl cert ca --dir /root'
  each restart_with_all_features
  eventually on 1 sh -c "$ctl cluster health"
  run 1 "$ctl put secure yes; $ctl snapshot save /srv/backup; $ctl user add root --role root"
  # Enough data for each server to save a snapshot.
  run 1 "for i in \$(seq 20); do head -c 1000000 /dev/urandom | $ctl put large; done"
  for n in 1 2 3; do
    prints '*CapEff:?0000000000000000*Seccomp:?2*' \
      on $n cat "/proc/$(property $n MainPID)/status"
    run $n "nsenter --target $(property $n MainPID) --mount test ! -w /var/lib"
    eventually on $n sh -c 'ls /srv/anchor/snapshots/*.snap'
    run $n "echo damaged >/etc/anchor/db$n.crt; systemctl reload anchor"
    eventually on $n journalctl --unit anchor --grep certificates_not_loaded
    prints 0 property $n NRestarts
    run $n 'systemctl stop anchor'
    prints success property $n Result
  done
}

check_backup() {
  local from='--from /var/lib/anchor-backup --key-file /etc/anchor/backup.key'
  run 1 'cd /etc/anchor; head -c 32 /dev/urandom >backup.key; chgrp anchor backup.key
    chmod 640 backup.key; sed "s/^#BACKUP_KEY/BACKUP_KEY/" '$share'/anchor/backup.env >backup.env
    chmod 600 backup.env; systemctl enable --now anchor-backup anchor-backup-verify.timer'
  write 1 backed-up
  eventually on 1 sh -c "anchorctl export $from | grep backed-up"
  run 1 'systemctl start anchor-backup-verify; systemctl disable --now anchor-backup'
  prints success on 1 systemctl show --value --property Result anchor-backup
  eventually on 1 journalctl --unit anchor-backup-verify --grep 'objects are intact'
}
