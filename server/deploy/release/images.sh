#!/usr/bin/env bash
# images.sh PROGRAMS_DIRECTORY BUSYBOX ARCHITECTURE OUTPUT_DIRECTORY: makes the images anchor and
# anchor-etcd from an unpacked release archive and the program of Debian's busybox-static. They have
# the paths and settings of ../Dockerfile and ../Dockerfile.etcd. Runs none of these programs, and
# needs no root.
# Needs the packages umoci, jq, ca-certificates and ncurses-base.
set -euo pipefail
umask 022
export LC_ALL=C
if (($# != 4)) || [[ ! -x $1/bin/anchor || ! -f $2 || ! $3 =~ ^(amd64|arm64)$ ]]; then
  echo "usage: $0 PROGRAMS_DIRECTORY BUSYBOX amd64|arm64 OUTPUT_DIRECTORY" >&2
  exit 2
fi
programs=$1 busybox=$2 architecture=$3 output=$4
repository=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../..")
version=$("$repository/.dev/version.sh")
revision=$(git -C "$repository" rev-parse HEAD)
seconds=${SOURCE_DATE_EPOCH:-$(git -C "$repository" log -1 --format=%ct)}
created=$(date --utc --date "@$seconds" +%FT%TZ)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

readonly user=10001 data=/var/lib/anchor largest_image=40000000
# A busybox of another architecture cannot be asked for its list.
readonly applets=(
  '[' awk base64 basename cat chgrp chmod chown clear cmp cp cut date dd df diff dirname du echo
  egrep env expr false find free getopt grep gunzip gzip head hostname id kill less ln ls md5sum
  mkdir mkfifo mktemp more mv nc netstat nproc nslookup od paste pidof printf ps pwd readlink
  realpath rm rmdir sed seq sh sha1sum sha256sum sha512sum sleep sort stat stty sync tac tail tar
  tee test timeout top touch tr true truncate tty uname uniq vi wc wget which whoami xargs yes zcat
)

# pack ARGUMENTS...: runs tar so that equal files give equal bytes.
pack() {
  tar --format=gnu --sort=name --mtime="@$seconds" --numeric-owner --owner=0 --group=0 "$@"
}

# add_system ROOT: adds what the programs and users' scripts expect of a system.
add_system() {
  local root=$1 applet file
  mkdir -p "$root"/{dev,etc/ssl/certs,proc,root,run,sys,tmp,usr/{bin,local/bin},var/{lib,tmp}}
  chmod 1777 "$root/tmp" "$root/var/tmp"
  chmod 700 "$root/root"
  ln -s usr/bin "$root/bin"
  ln -s ../run "$root/var/run"
  install "$busybox" "$root/usr/bin/busybox"
  for applet in "${applets[@]}"; do ln -s busybox "$root/usr/bin/$applet"; done

  printf '%s\n' root:x:0:0:root:/root:/bin/sh "anchor:x:$user:$user::$data:/bin/false" \
    nobody:x:65534:65534:nobody:/nonexistent:/bin/false >"$root/etc/passwd"
  printf '%s\n' root:x:0: "anchor:x:$user:" nogroup:x:65534: >"$root/etc/group"
  printf '%s\n' 'passwd: files' 'group: files' 'hosts: files dns' >"$root/etc/nsswitch.conf"
  # This machine's own bundle may hold private authorities.
  awk 1 /usr/share/ca-certificates/mozilla/*.crt >"$root/etc/ssl/certs/ca-certificates.crt"
  dpkg-query --listfiles ncurses-base | grep '/terminfo/./.' | while read -r file; do
    install -D -m 644 "$file" "$root/usr/share/terminfo/${file#*/terminfo/}"
  done
}

# add_anchor ROOT
add_anchor() {
  install -t "$1/usr/bin" "$programs"/bin/{anchor,anchorctl,anchor-sim}
  mkdir -p "$1/etc/anchor"
  [[ ! -d $programs/share/anchor ]] || cp -r "$programs/share/anchor" "$1/usr/share/"
}

# add_licences ROOT
add_licences() {
  local doc=$1/usr/share/doc package
  install -D -m 644 -t "$doc/anchor" "$programs/LICENSE" "$programs/LIBRARIES.txt"
  [[ ! -d $programs/share/doc/anchor/libraries ]] ||
    cp -r "$programs/share/doc/anchor/libraries" "$doc/anchor/"
  for package in ca-certificates ncurses-base; do
    install -D -m 644 -t "$doc/$package" "/usr/share/doc/$package/copyright"
  done
  install -D -m 644 -t "$1/usr/share/common-licenses" /usr/share/common-licenses/{GPL-2,MPL-2.0}
  # These files of Debian's package name busybox's licence and the version of its sources.
  install -D -m 644 -t "$doc/busybox" \
    "${busybox%/*}"/../share/doc/busybox-static/{copyright,changelog.Debian.gz}
}

# Prints the licences of anchor, BusyBox, the CAs and the libraries, as an expression of SPDX.
licence_expression() {
  {
    printf '%s\n' MIT GPL-2.0-only MPL-2.0
    awk '!/^#/ { print $2 }' "$repository/server/deploy/release/libraries.txt"
  } | awk '!seen[$0]++' | paste -sd ' ' | sed 's/ / AND /g; s/+/ WITH /g'
}

# make_image NAME DESCRIPTION SETTINGS...: packs the shared layer and $work/NAME.tar. The settings
# are options of umoci config.
make_image() {
  local name=$1 layout=$work/$1.oci layer
  local image=(--image "$layout:image") label=--config.label=org.opencontainers.image
  umoci init --layout "$layout"
  umoci new "${image[@]}"
  for layer in shared "$name"; do
    umoci raw add-layer "${image[@]}" --history.created "$created" \
      --history.created_by "images.sh: $layer" "$work/$layer.tar"
  done
  umoci config "${image[@]}" --no-history --created "$created" --os linux \
    --architecture "$architecture" "$label.title=$name" "$label.description=$2" \
    "$label.version=$version" "$label.revision=$revision" "$label.created=$created" \
    "$label.licenses=$(licence_expression)" \
    --config.env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "${@:3}"
  umoci gc --layout "$layout"
  name_image "$layout" "$name:$version"
  save_image "$layout" "$output/$name-$version-image-$architecture.tar"
}

# name_image LAYOUT NAME: containerd and podman read index.json, and Docker reads manifest.json.
name_image() {
  local manifest
  manifest=$(jq --raw-output '.manifests[0].digest | sub(":"; "/")' "$1/index.json")
  jq --compact-output --arg name "$2" 'def file: "blobs/" + (.digest | sub(":"; "/"));
    [{Config: (.config | file), RepoTags: [$name], Layers: (.layers | map(file))}]' \
    "$1/blobs/$manifest" >"$1/manifest.json"
  jq --compact-output --arg name "docker.io/library/$2" --arg architecture "$architecture" '
    .manifests[0] += {
      platform: {os: "linux", architecture: $architecture},
      annotations: {"io.containerd.image.name": $name, "org.opencontainers.image.ref.name": $name}
    }' "$1/index.json" >"$work/index.json"
  mv "$work/index.json" "$1/"
}

# save_image LAYOUT FILE
save_image() {
  local bytes
  pack --mode=u=rwX,go=rX -C "$1" -cf "$work/image.tar" blobs index.json manifest.json oci-layout
  bytes=$(stat --format %s "$work/image.tar")
  if ((bytes > largest_image)); then
    echo "${2##*/} would have $bytes bytes; the limit is $largest_image" >&2
    exit 1
  fi
  mv "$work/image.tar" "$2"
  echo "$2"
}

mkdir -p "$output"
add_system "$work/shared"
add_anchor "$work/shared"
add_licences "$work/shared"
pack -C "$work/shared" -cf "$work/shared.tar" .

mkdir -p "$work/anchor$data"
pack -C "$work/anchor" --no-recursion -cf "$work/anchor.tar" ./var ./var/lib
pack -C "$work/anchor" --owner=$user --group=$user --mode=700 -rf "$work/anchor.tar" ".$data"
make_image anchor "A distributed key-value store for configuration and coordination" \
  --config.env ANCHOR_DIR=$data --config.env ANCHOR_HTTP_PORT=8001 --config.user $user:$user \
  --config.volume $data --config.exposedports 8001/tcp --config.exposedports 9001/tcp \
  --config.entrypoint anchor

mkdir -p "$work/anchor-etcd/usr/local/bin"
ln -s /usr/bin/anchor "$work/anchor-etcd/usr/local/bin/etcd"
pack -C "$work/anchor-etcd" -cf "$work/anchor-etcd.tar" ./usr
# Only root may read kubeadm's keys and its data directory.
make_image anchor-etcd "anchor with etcd's command line" --config.user 0:0 \
  --config.exposedports 2379/tcp --config.exposedports 2380/tcp --config.cmd etcd
