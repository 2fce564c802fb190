#!/usr/bin/env bash
# images.sh RELEASE_DIRECTORY: runs the images with runc, in a user namespace that has no privilege
# on this machine and no network. For arm64, each command is started through qemu, and cannot start
# other programs.
set -euo pipefail
# shellcheck source=release_files.sh
source "$(dirname "${BASH_SOURCE[0]}")/release_files.sh"
require_root
fetch_tools
# The namespace's users may not be allowed to enter the repository.
work=$(mktemp -d)
readonly first_id=1900000000 runc=(runc --root "$work/state" --rootless true)
namespaces='' init='' container=''

clean_up() {
  (($? == 0)) || tail -n 5 "$work/log" | cut -c -400 >&2 || true
  [[ -z $namespaces ]] || { kill -KILL "${init:-$namespaces}" && wait "$namespaces"; } || true
  rm -rf "$work"
}
trap clean_up EXIT

# The namespaces, and all processes in them, end with their first process.
create_namespaces() {
  setpriv --pdeathsig KILL unshare --user --net --pid --fork --kill-child --mount-proc \
    sleep infinity 2>/dev/null &
  namespaces=$!
  eventually pgrep --parent $namespaces --exact sleep
  init=$(pgrep --parent $namespaces)
  echo "0 $first_id 65536" | tee "/proc/$init/uid_map" >"/proc/$init/gid_map"
  chown $first_id:$first_id "$work"
  install "$qemu" "$work/qemu"
  inside ip link set lo up
}

inside() {
  nsenter --target "$init" --user --mount --net --pid "${clean_environment[@]}" "$@"
}

# Prints the settings that a Dockerfile gives, in the form of settings_of_image.
settings_of_dockerfile() {
  awk '$1 == "ENV" || $1 == "EXPOSE" || $1 == "USER" || $1 == "VOLUME" {
      for (i = 2; i <= NF; i++) if ($i !~ /^PATH=/) print $1, $i
    }
    $1 == "ENTRYPOINT" || $1 == "CMD"' "$repository/server/deploy/$1" | sort
}

settings_of_image() {
  jq --raw-output '.config | "USER \(.User)", "ENV \(.Env[] | select(startswith("PATH=") | not))",
    "EXPOSE \(.ExposedPorts | keys[] | rtrimstr("/tcp"))", "VOLUME \(.Volumes // {} | keys[])",
    "ENTRYPOINT \(.Entrypoint // empty)", "CMD \(.Cmd // empty)"' "$work/config.json" | sort
}

# check_file NAME DOCKERFILE
check_file() {
  local file format
  file=$(image_file "$1" "$architecture")
  (($(stat --format %s "$file") <= 40000000)) || fail "$file has more than 40 MB"
  # containerd and podman read the first format, and Docker the second.
  for format in oci-archive docker-archive; do
    skopeo inspect --config "$format:$file:docker.io/library/$1:$version" >"$work/config.json"
    prints "linux/$architecture" jq --raw-output '"\(.os)/\(.architecture)"' "$work/config.json"
    quietly diff <(settings_of_dockerfile "$2") <(settings_of_image)
  done
}

# unpack_image NAME: also creates an empty volume, as Docker does from the image's directory.
unpack_image() {
  local name
  inside rm -rf "$work"/{layout,bundle,volume}
  inside mkdir "$work/layout"
  inside tar -x -C "$work/layout" <"$(image_file "$1" "$architecture")"
  quietly inside umoci unpack --image "$work/layout:docker.io/library/$1:$version" "$work/bundle"
  mv "$work/bundle/config.json" "$work/runtime.json"
  for name in "${programs[@]}"; do
    quietly cmp "$work/$architecture/bin/$name" "$rootfs/usr/bin/$name"
  done
  if [[ $1 == anchor ]]; then
    inside cp --archive "$rootfs/var/lib/anchor" "$work/volume"
  else
    inside mkdir -m 700 "$work/volume"
  fi
}

# start_container VOLUME PROGRAM [ARGUMENTS]: PROGRAM is where the image's command must be found.
start_container() {
  jq --arg work "$work" --arg volume "$1" --arg program "$2" --arg emulator "${emulator[*]}" '
    def bind($source; $target): {source: $source, destination: $target, options: ["bind"]};
    .process.terminal = false
    | if $emulator != "" then .process.args = [$emulator, $program] else . end
    | .process.args += $ARGS.positional
    | .linux |= (del(.resources) | .namespaces |= map(select(.type != "network")))
    | .mounts |= map(select(.type != "cgroup" and .destination != $volume))
    | .mounts += [bind($work + "/volume"; $volume), bind($work + "/qemu"; "/qemu")]
    ' "$work/runtime.json" --args -- "${@:3}" >"$work/bundle/config.json"
  inside "${runc[@]}" run --bundle "$work/bundle" test </dev/null > >(cat >"$work/log") 2>&1 &
  container=$!
}

stop_container() {
  inside "${runc[@]}" kill test TERM
  eventually test ! -e "/proc/$container"
  wait "$container" || fail "the container exited with $? after SIGTERM"
}

# in_container PROGRAM [ARGUMENTS]
in_container() {
  inside "${runc[@]}" exec test "${emulator[@]}" "$@" </dev/null 2>&1 | cat
}

# ctl PORT ARGUMENTS...
ctl() {
  in_container /usr/bin/anchorctl --endpoints "127.0.0.1:$1" --quiet --timeout 60s "${@:2}"
}

# survives_restart PORT ARGUMENTS...: the arguments are those of start_container.
survives_restart() {
  start_container "${@:2}"
  eventually ctl "$1" status
  quietly ctl "$1" put greeting hello
  stop_container
  start_container "${@:2}"
  eventually matches hello ctl "$1" get greeting
}

check_system() {
  local applets
  prints 'uid=10001(anchor) gid=10001(anchor)*' in_container /usr/bin/id
  prints written in_container /bin/sh -c 'echo written >/tmp/file; read -r a </tmp/file; echo $a'
  prints '[1-9][0-9][0-9]' in_container /bin/grep -c BEGIN /etc/ssl/certs/ca-certificates.crt
  quietly in_container /bin/grep -i 'GPL' /usr/share/doc/busybox/copyright
  quietly in_container /bin/grep "anchor-$version-gpl-sources.tar" \
    /usr/share/doc/anchor/LIBRARIES.txt
  applets=$(in_container /bin/busybox --list)
  prints '' comm -23 <(find "$rootfs/usr/bin" -lname busybox -printf '%f\n' | sort) \
    <(sort <<<"$applets")
  [[ $architecture != amd64 ]] ||
    prints hello in_container sh -ec 'sleep 0; anchorctl --quiet --timeout 60s get greeting | cat'
}

# script provides the terminal. The screen is closed when it shows the server's role.
check_top() {
  local command=("${runc[@]}" exec --tty --env TERM=xterm-256color test "${emulator[@]}")
  inside truncate --size 0 "$work/screen"
  { eventually grep --ignore-case leader "$work/screen" && echo q; } |
    inside timeout 240 script --quiet --flush --return "$work/screen" --command \
      "stty rows 40 cols 120; ${command[*]} /usr/bin/anchorctl top" >/dev/null ||
    fail "anchorctl top does not work: $(tail -c 300 "$work/screen")"
}

create_namespaces
rootfs=$work/bundle/rootfs
for architecture in "${architectures[@]}"; do
  emulator=()
  [[ $architecture == amd64 ]] || emulator=(/qemu)
  unpack "$architecture" "$work/$architecture"

  step "anchor for $architecture"
  check_file anchor Dockerfile
  unpack_image anchor
  [[ ! -L $rootfs/usr/local/bin/etcd ]] || fail "the image anchor takes the name etcd"
  survives_restart 8001 /var/lib/anchor /usr/bin/anchor \
    --listen 0.0.0.0 --advertise 127.0.0.1:9001 --bootstrap-expect 1
  prints 10001:10001 inside stat --format %u:%g "$work/volume/raft.db"
  check_system
  check_top
  stop_container

  step "anchor-etcd for $architecture"
  check_file anchor-etcd Dockerfile.etcd
  unpack_image anchor-etcd
  survives_restart 2379 /var/lib/etcd /usr/local/bin/etcd --data-dir /var/lib/etcd \
    --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 \
    --listen-peer-urls http://127.0.0.1:2380 --initial-advertise-peer-urls http://127.0.0.1:2380 \
    --initial-cluster default=http://127.0.0.1:2380
  prints 'etcd Version: 3*' in_container /usr/local/bin/etcd --version
  stop_container
done
