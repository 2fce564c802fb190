# shellcheck shell=bash disable=SC2154
# Machines for tests: roots that boot systemd, on a network of their own. Machine N has the name dbN
# and the root $work/dbN. Source this file after checks.sh and clean_root.sh.

declare -A container_of=() init_of=()
switch=''  # the process in whose network namespace the bridge is
cgroup=''  # holds one cgroup for each machine

in_network_of() {
  nsenter --target "$1" --net "${@:2}"
}

prepare_for_machines() {
  local hierarchy
  hierarchy=$(findmnt --types cgroup2 --first-only --noheadings --output TARGET) ||
    fail "systemd needs cgroup v2, which is not mounted"
  cgroup=$(mktemp -d "$hierarchy$(sed -n 's/^0:://p' /proc/self/cgroup)/anchor-test.XXXXXX")
  setpriv --pdeathsig KILL unshare --net \
    sh -c 'ip link add switch up type bridge && exec sleep infinity' &
  switch=$!
  eventually matches sleep cat "/proc/$switch/comm"
}

# boot N. The machine's systemd sees only its own cgroup.
boot() {
  local name=db$1 nspawn
  echo "$name" >"$work/$name/etc/hostname"
  : >"$work/$name/etc/machine-id"
  printf '192.0.2.%s db%s\n' 1 1 2 2 3 3 >>"$work/$name/etc/hosts"
  mkdir "$cgroup/$name"
  (
    echo 0 >"$cgroup/$name/cgroup.procs"
    exec setpriv --pdeathsig KILL nsenter --target "$switch" --net \
      unshare --cgroup --mount --pid --fork --kill-child --mount-proc sh -ec '
      mount -t tmpfs tmpfs /run
      umount --lazy /sys/fs/cgroup
      mount -t cgroup2 cgroup2 /sys/fs/cgroup
      exec "$@"' sh systemd-nspawn --boot --directory "$work/$name" --register=no --keep-unit \
      --network-bridge=switch --link-journal=no --resolv-conf=off --console=read-only
  ) </dev/null >"$work/$name.log" 2>&1 &
  container_of[$1]=$!
  eventually pgrep --parent $!
  nspawn=$(pgrep --parent $!)
  eventually pgrep --parent "$nspawn" --exact systemd
  init_of[$1]=$(pgrep --parent "$nspawn" --exact systemd)
  in_network_of "${init_of[$1]}" ip address add "192.0.2.$1/24" dev host0
  in_network_of "${init_of[$1]}" ip link set host0 up
  eventually on "$1" systemctl is-active multi-user.target
}

# online N COMMAND...: runs the command on a machine, but with the caller's network, as apt needs.
online() {
  timeout --foreground 900 nsenter --target "${init_of[$1]}" --mount --pid --uts --ipc \
    "${clean_environment[@]}" "${@:2}"
}

# on N COMMAND...
on() {
  online "$1" nsenter --target 1 --net "${@:2}"
}

print_logs_of_machines() {
  local n
  for n in "${!container_of[@]}"; do
    tail -v -n 3 "$work/db$n.log"
    [[ ! -v init_of[$n] ]] || on "$n" journalctl --no-pager -o cat -n 10 --unit anchor || true
  done
}

power_off_machines() {
  local n
  for n in "${!container_of[@]}"; do
    kill -KILL "${init_of[$n]:-${container_of[$n]}}" 2>/dev/null || true
    wait "${container_of[$n]}" || true
  done
  [[ -z $switch ]] || kill "$switch" 2>/dev/null || true
  [[ -z $cgroup ]] || eventually find "$cgroup" -depth -type d -delete
}
