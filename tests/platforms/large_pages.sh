#!/usr/bin/env bash
# large_pages.sh STATIC_PROGRAMS TEST_PROGRAMS FILTER: boots Debian's arm64 kernel with pages of
# 16 KiB in qemu, without a network. Runs the tests of storage there, and those of tests_io and
# tests_cli that match the filter. Moves data directories between it and pages of 4 KiB. arm64.sh
# calls this script in its builder.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
programs=$(realpath "$1") tests=$(realpath "$2") filter=$3
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

kernel=$(apt-cache depends linux-image-arm64-16k:arm64 | awk '$1 == "Depends:" { print $2; exit }')
apt-get -qq -o APT::Sandbox::User=root download "$kernel"
dpkg-deb --fsys-tarfile ./*.deb | tar --extract --wildcards --to-stdout '*/vmlinuz-*' >kernel

mkdir -p emulated data root/{bin,data,dev,proc,sys,tmp}
"$here/wrap_in_qemu.sh" qemu-aarch64 emulated "$programs"/anchor{,ctl}

with_small_pages() {
  PATH=$work/emulated:$PATH unshare --net sh -c 'ip link set lo up && exec "$@"' sh \
    "$here/use_directory.sh" "$@"
}

with_small_pages root/data/small 0

for program in "$programs"/anchor{,ctl} "$tests"/tests_{io,cli}; do
  aarch64-linux-gnu-strip -o "root/bin/${program##*/}" "$program"
done
for program in root/bin/tests_*; do
  qemu-aarch64 -E LD_TRACE_LOADED_OBJECTS=1 "$program" | grep -o '/[^ ]*' |
    xargs cp --dereference --parents -t root
done
echo "$filter" >root/filter
cp /usr/bin/busybox "$here/use_directory.sh" root/bin
install /dev/stdin root/init <<'END'
#!/bin/busybox sh
/bin/busybox --install -s /bin
export PATH=/bin
trap 'poweroff -f' EXIT
set -e
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
ip link set lo up
grep -m 1 'KernelPageSize: *16 kB' /proc/self/smaps
storage='*Lmdb*:*LogStore*:*WriteAhead*:*Reserve*:*SnapshotFiles*'
too_slow='*IsRefusedOrHarmless:*.MatchesModel*'
tests_io --gtest_color=no --gtest_filter="$(cat /filter):$storage-$too_slow"
tests_cli --gtest_color=no --gtest_filter="$(cat /filter)"
cd /data
use_directory.sh small 10
use_directory.sh large 0
use_directory.sh large 10
tar -cz small large | base64 | sed 's/^/data: /'
END
(cd root && find . | cpio --create --format newc --quiet) >initramfs

timeout 30m qemu-system-aarch64 -machine virt -cpu max,pauth-impdef=on -smp 2 -m 4G -nic none \
  -display none -monitor none -serial file:console -no-reboot \
  -kernel kernel -initrd initramfs -append 'console=ttyAMA0 quiet panic=-1'
grep -vE '^(data: |\[ RUN|\[  *OK|\[---|.$)' console
[[ $(grep -c 'PASSED.* [1-9]' console) == 2 ]] && grep -q '^data: ' console || exit 1
! grep -q SKIPPED console || exit 1
sed -n 's/^data: //p' console | tr -d '\r' | base64 --decode | tar -xz -C data

with_small_pages data/small 20
with_small_pages data/large 20
echo "directories move between pages of 4 KiB and of 16 KiB"
