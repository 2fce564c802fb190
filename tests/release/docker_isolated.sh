#!/usr/bin/env bash
# docker_isolated.sh VERSION: runs the manual's commands for Docker and for a registry, with the
# images in the current directory. docker.sh starts this script. All processes end with it.
set -euo pipefail
# shellcheck source=../package/checks.sh
source "$(dirname "${BASH_SOURCE[0]}")/../package/checks.sh"
(($$ == 1)) || fail "this script needs namespaces of its own; run docker.sh"
# Docker would not use TLS for a registry with a loopback address.
readonly version=$1 registry=registry.test:5000 registry_address=192.0.2.1
export TMPDIR=/run XDG_RUNTIME_DIR=/run
trap '(($? == 0)) || tail -n 5 /run/*.log | cut -c -400 >&2' EXIT

# Hides the machine's own Docker, with its socket, settings and images.
create_file_systems() {
  local directory
  for directory in /run /var/lib /var/tmp /opt; do mount -t tmpfs -o mode=755 tmpfs $directory; done
  # Docker then finds no AppArmor, whose profiles a user namespace cannot load.
  [[ ! -d /sys/kernel/security ]] || mount -t tmpfs tmpfs /sys/kernel/security
  mkdir /run/etc
  cp -r /etc/{alternatives,containers,group,ld.so.cache,os-release,passwd} /run/etc
  printf '%s\n' '127.0.0.1 localhost' "$registry_address ${registry%:*}" >/run/etc/hosts
  touch /run/etc/resolv.conf
  mount --bind /run/etc /etc
}

start_registry() {
  ip address add $registry_address dev lo
  quietly anchorctl cert ca --dir /run/tls
  quietly anchorctl cert server registry --host "${registry%:*}" --dir /run/tls
  install -D /run/tls/ca.crt /etc/ssl/certs/ca-certificates.crt
  cat >/run/registry.yaml <<END
version: 0.1
storage: {filesystem: {rootdirectory: /var/lib/registry}}
http:
  addr: $registry
  tls: {certificate: /run/tls/registry.crt, key: /run/tls/registry.key}
END
  docker-registry serve /run/registry.yaml &>/run/registry.log &
  eventually grep 'listening on' /run/registry.log
}

# A rootless Docker needs no cgroups. Its proxy publishes ports without iptables.
start_docker() {
  dockerd --rootless --iptables=false --storage-driver vfs \
    --userland-proxy-path "$(command -v docker-proxy)" &>/run/dockerd.log &
  eventually docker info
}

# commands_of HEADING: prints the manual's commands, with values for their placeholders.
commands_of() {
  documented "$1" | sed "s/VERSION/$version/g; s/REGISTRY/$registry/g"
}

ctl() {
  anchorctl --endpoints 127.0.0.1:8001 --quiet --timeout 60s "$@"
}

start_container() {
  bash -ec "$(commands_of 'A container image')" &>>/run/container.log &
  container=$!
  eventually ctl status
}

stop_container() {
  quietly docker stop --time 60 "$(docker ps --quiet)"
  wait $container || fail "the container exited with $? after docker stop"
}

create_file_systems
ip link set lo up
start_registry
start_docker

step "the image runs in $(docker --version)"
start_container
quietly ctl put greeting hello
stop_container

step "a new container, which has another host name, continues with the volume"
start_container
prints hello ctl get greeting
stop_container

step "one tag in a registry has both architectures"
quietly bash -ec "$(commands_of 'In a registry')"
quietly docker system prune --all --force
for architecture in arm64 amd64; do
  quietly docker pull --platform linux/$architecture "$registry/anchor:$version"
  prints $architecture docker image inspect --format '{{.Architecture}}' "$registry/anchor:$version"
done
prints "anchor $version*" docker run --rm "$registry/anchor:$version" --version
