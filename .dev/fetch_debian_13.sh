#!/usr/bin/env bash
# fetch_debian_13.sh DIRECTORY PACKAGE...: unpacks these packages of Debian 13, without their
# dependencies, unless the directory exists. apt fetches them from this machine's mirror, and
# verifies them with Debian's keys. Installs nothing, and needs no root. Exit code 77: something is
# missing for that.
set -euo pipefail
readonly keyring=/usr/share/keyrings/debian-archive-keyring.gpg packages=("${@:2}")
target=$(realpath --canonicalize-missing "$1")
[[ ! -d $target ]] || exit 0

skip() {
  echo "skipped: cannot get ${packages[*]} of Debian 13: $1" >&2
  exit 77
}

command -v apt-get >/dev/null || skip "this system has no apt"
# shellcheck disable=SC2016
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' 'Origin: Debian' | sed -n 1p)
[[ -n $mirror ]] || skip "apt knows no mirror of Debian; run apt-get update"
[[ -r $keyring ]] || skip "Debian's keys are missing; install debian-archive-keyring"

mkdir -p "$(dirname "$target")"
work=$(mktemp -d "$target.XXXXXX")
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/{lists/partial,sources.d}
cd "$work"
echo "deb [signed-by=$keyring] $mirror trixie main" >sources.list
touch status
# This apt shares only its configuration, such as a proxy, with that of the machine.
apt=(apt-get -qq -o Dir::Etc::SourceList="$work/sources.list"
  -o Dir::Etc::SourceParts="$work/sources.d" -o Dir::State::Lists="$work/lists"
  -o Dir::State::Status="$work/status" -o Dir::Cache="$work" -o Acquire::Languages=none
  -o APT::Sandbox::User="$(id -un)")

echo "downloading ${packages[*]} of Debian 13 into $target"
# apt would run the machine's hooks after an update, and those maintain the machine's own lists.
echo '#clear APT::Update;' >apt.conf
"${apt[@]}" -c apt.conf --error-on=any update ||
  skip "apt cannot fetch or verify the list of packages; its messages are above"
"${apt[@]}" download "${packages[@]}" ||
  skip "apt cannot fetch or verify them; its messages are above"
for package in ./*.deb; do dpkg-deb --extract "$package" root; done
mv root "$target"
