#!/usr/bin/env bash
# fetch_etcd_3_5.sh DIRECTORY: unpacks Debian 13's etcd, etcdctl and etcdutl, which have version
# 3.5, into DIRECTORY/usr/bin. apt fetches them from this machine's mirror, and verifies them with
# Debian's keys. Installs nothing, and needs no root. Exit code 77: something is missing for that.
set -euo pipefail
readonly keyring=/usr/share/keyrings/debian-archive-keyring.gpg
target=$(realpath --canonicalize-missing "$1")
[[ ! -x $target/usr/bin/etcd ]] || exit 0

skip() {
  echo "skipped: the comparisons with etcd 3.5: $1" >&2
  exit 77
}

# shellcheck disable=SC2016
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' 'Origin: Debian' | sed -n 1p)
[[ -n $mirror ]] || skip "apt knows no mirror of Debian; run apt-get update"
[[ -r $keyring ]] || skip "Debian's keys are missing; install debian-archive-keyring"

work=$target.part
rm -rf "$work"
mkdir -p "$work"/{lists/partial,sources.d}
trap 'rm -rf "$work"' EXIT
cd "$work"
echo "deb [signed-by=$keyring] $mirror trixie main" >sources.list
touch status
# This apt shares only its configuration, such as a proxy, with that of the machine.
apt=(apt-get -qq -o Dir::Etc::SourceList="$work/sources.list"
  -o Dir::Etc::SourceParts="$work/sources.d" -o Dir::State::Lists="$work/lists"
  -o Dir::State::Status="$work/status" -o Dir::Cache="$work" -o Acquire::Languages=none)

echo "downloading etcd 3.5 of Debian 13 into $target"
# apt would run the machine's hooks after an update, and those maintain the machine's own lists.
echo '#clear APT::Update;' >apt.conf
"${apt[@]}" -c apt.conf --error-on=any update ||
  skip "apt cannot fetch or verify the list of Debian 13's packages; its messages are above"
"${apt[@]}" download etcd-server etcd-client ||
  skip "apt cannot fetch or verify etcd-server and etcd-client; its messages are above"
for package in ./*.deb; do dpkg-deb --extract "$package" root; done
root/usr/bin/etcd --version | grep '^etcd Version: 3\.5\.' ||
  skip "Debian 13's etcd does not run on this system, or has another version"
rm -rf "$target"
mv root "$target"
