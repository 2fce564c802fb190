#!/usr/bin/env bash
# list_libraries.sh ARCHITECTURE LICENCE_DIRECTORY: prints the libraries in the static programs of
# build/, and copies their copyright notices into the directory. Fails if the linker has read an
# archive that libraries.txt lacks, or another glibc than the listed one.
set -euo pipefail
readonly architecture=$1 licences=$2
triplet=$(dpkg-architecture --host-arch "$architecture" --query DEB_HOST_GNU_TYPE 2>/dev/null)
table=$(grep -v '^#' "$(dirname "$0")/libraries.txt")

archives=$(ninja -C build -t deps anchor anchorctl anchor-sim | sed -nE 's|^ *(/.*\.a)$|\1|p')
linked=$(sed -nE 's|.*/lib([^/]+)\.a$|\1|p' <<<"$archives" | grep -v '^anchor_' | sort -u)
unknown=$(comm -23 <(echo "$linked") \
  <(awk '{ for (i = 3; i <= NF; i++) print $i }' <<<"$table" | sort))
if [[ -n $unknown ]]; then
  echo "add these archives to server/deploy/release/libraries.txt: ${unknown//$'\n'/ }" >&2
  exit 1
fi
glibc=$(grep '/libc\.a$' <<<"$archives" | xargs realpath | sort -u)
if [[ $glibc != "$(dpkg-query --listfiles "libc6-dev:$architecture" | grep '/libc\.a$')" ]]; then
  echo "the linker has read $glibc, which is not from libc6-dev:$architecture" >&2
  exit 1
fi

cat <<END
The programs of anchor $(.dev/version.sh) in the archives and images contain these libraries.
A line has the library, its source package in Debian 13, the version and the licence. Only libgcc
and libstdc++ are not Debian's, but from conda-forge's GCC. The copyright notices and licences are
in share/doc/anchor/libraries. To link a program with a changed library, build anchor's sources as
the manual's page "Making a release" describes.

END
mkdir -p "$licences"
while read -r package licence _; do
  if [[ $package == libgcc || $package == libstdc++ ]]; then
    # Debian's own libstdc++ has the notices of GCC.
    installed=libstdc++6 name=gcc version=$("$triplet-g++" -dumpfullversion)
  else
    # Packages of headers are installed for no particular architecture.
    installed=$package:$architecture
    status=$(dpkg-query --show --showformat '${db:Status-Status}' "$installed" 2>/dev/null) || true
    [[ $status == installed ]] || installed=$package
    read -r name version < <(dpkg-query --show \
      --showformat '${source:Package} ${source:Version}\n' "$installed")
  fi
  cp "/usr/share/doc/${installed%:*}/copyright" "$licences/$name"
  printf '%-21s %-15s %-33s %s\n' "${package%-dev}" "$name" "$version" "${licence/+/ WITH }"
done <<<"$table"
version=$(dpkg-query --show --showformat '${source:Version}' "busybox-static:$architecture")
cat <<END

The images also contain BusyBox $version, under GPL-2.0-only. Its copyright notice is in
/usr/share/doc/busybox there. The source code of BusyBox and of the libraries under the LGPL is
published with this release, as anchor-$(.dev/version.sh)-gpl-sources.tar.
END
# The notices refer to these texts.
cp /usr/share/common-licenses/{Apache-2.0,GPL-2,GPL-3,LGPL-2.1,LGPL-3} "$licences"
