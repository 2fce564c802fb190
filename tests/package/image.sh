#!/usr/bin/env bash
# image.sh CONTEXT: carries out the Dockerfiles' steps in a clean root, and runs the result. CONTEXT
# is a directory with the package.
set -euo pipefail
umask 022
here=$(dirname "${BASH_SOURCE[0]}")
# shellcheck source=checks.sh
source "$here/checks.sh"
# shellcheck source=clean_root.sh
source "$here/clean_root.sh"
require_root
context=$(realpath "$1")
work=$(mktemp -d "$repository/build/image.XXXXXX")
root=$work/root container='' server='' user=0:0 volume='' variables=() entrypoint=()

clean_up() {
  if [[ -n $container ]]; then
    tail "$work/log"
    kill -KILL "$container" 2>/dev/null || true
    wait "$container" || true
  fi
  rm -rf "$work"
}
trap clean_up EXIT

# carry_out INSTRUCTION ARGUMENTS
carry_out() {
  local words
  read -ra words <<<"$2"
  case $1 in
    FROM)
      [[ $2 == debian:12-slim ]] || fail "a clean root cannot stand in for $2"
      new_root bookworm "$root"
      printf 'path-exclude /usr/share/%s/*\n' doc man >"$root/etc/dpkg/dpkg.cfg.d/slim"
      ;;
    COPY) cp "$context"/${words[0]} "$root${words[1]}" ;;
    RUN) quietly in_root "$root" env "${variables[@]}" chroot --userspec "$user" / sh -c "$2" ;;
    ENV) variables+=("${words[@]}") ;;
    USER) user=$2 ;;
    VOLUME) volume=$2 ;;
    ENTRYPOINT | CMD) mapfile -t entrypoint < <(jq --raw-output '.[]' <<<"$2") ;;
    EXPOSE) ;;
    *) fail "$0 does not know the instruction $1; add it to carry_out" ;;
  esac
}

# Runs the entrypoint as process 1, with the manual's arguments. Only the volume is writable.
start_container() {
  local arguments
  read -ra arguments < <(documented "A container image" | tail -n 1)
  unshare --mount --net --pid --fork --kill-child sh -ec '
    ip link set lo up
    mount --bind "$1" "$1"
    mount --bind "$1$2" "$1$2"
    mount -o remount,bind,ro "$1"
    mount -t proc proc "$1/proc"
    shift 2
    exec "$@"' sh "$root" "$volume" chroot "$root" "${clean_environment[@]}" "${variables[@]}" \
    setpriv --reuid "${user%:*}" --regid "${user#*:}" --clear-groups --pdeathsig keep \
    "${entrypoint[@]}" "${arguments[@]}" >"$work/log" 2>&1 &
  container=$!
  eventually pgrep --parent $container --exact anchor
  server=$(pgrep --parent $container)
  eventually in_container anchorctl --endpoints 127.0.0.1:8001 count
}

in_container() {
  nsenter --target "$server" --mount --net --pid --root --wd --setuid "${user%:*}" \
    --setgid "${user#*:}" "${clean_environment[@]}" HOME="$volume" "${variables[@]}" "$@"
}

stop_container() {
  kill -TERM "$server"
  eventually test ! -e "/proc/$server"
  wait "$container" || fail "the server exited with $? after SIGTERM"
  container=''
}

build_image() {
  local instruction rest
  step "image: carry out $1"
  while read -r -u 3 instruction rest; do
    carry_out "$instruction" "$rest"
  done 3< <(grep -v -e '^#' -e '^$' "$repository/server/deploy/$1" | sed -z 's/\\\n//g')
}

build_image Dockerfile
[[ ! -e $root/usr/bin/etcd && ! -L $root/usr/local/bin/etcd ]] ||
  fail "the package takes the name etcd"
[[ ! -e $root/usr/bin/systemctl ]] || fail "the image contains systemd"

step "start, write, stop, start and read"
start_container
quietly in_container anchorctl --timeout 60s put greeting hello
quietly in_container wget -q -Y off -O - http://127.0.0.1:8001/livez
quietly in_container nslookup --help
prints 10001:10001 stat --format %u:%g "$root$volume/raft.db"
stop_container
start_container
prints hello in_container anchorctl --quiet --timeout 60s get greeting
stop_container

root=$work/etcd user=0:0 variables=()
build_image Dockerfile.etcd
in_root "$root" env "${variables[@]}" "${entrypoint[@]}" --version >"$work/version"
grep -q '^etcd Version: 3' "$work/version" || fail "the variant's command is not anchor as etcd"
step "image: passed"
