#!/usr/bin/env bash
# docker.sh RELEASE_DIRECTORY: follows the manual with Debian 13's Docker and registry, in a user
# namespace that has no privilege on this machine and no route out. docker_isolated.sh has the
# steps.
set -euo pipefail
# shellcheck source=release_files.sh
source "$(dirname "${BASH_SOURCE[0]}")/release_files.sh"
require_root
tools=$repository/build/docker
"$repository/.dev/fetch_debian_13.sh" "$tools" containerd docker-cli docker-registry docker.io

# The namespace's users may not be allowed to enter the repository, so they get copies.
stage=$(mktemp -d /tmp/anchor-docker.XXXXXX)
trap 'rm -rf "$stage"' EXIT
unpack amd64 "$stage"
install -t "$stage/bin" "$tools"/usr/bin/{containerd{,-shim-runc-v2},docker{,-registry}} \
  "$tools"/usr/sbin/{dockerd,docker-proxy}
cp "$release"/*-image-*.tar "$stage"
cd "$repository"
cp --parents docs/operate/install.md tests/package/checks.sh tests/release/docker_isolated.sh \
  "$stage"
chmod -R a+rX "$stage"

cd "$stage"
"$here/../kubelet/isolate.sh" env PATH="$stage/bin:/usr/sbin:/usr/bin" \
  tests/release/docker_isolated.sh "$version"
