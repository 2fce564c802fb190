#!/usr/bin/env bash
# hardening.sh RELEASE_DIRECTORY: the programs are hardened and stripped, and their debug files fit.
set -euo pipefail
# shellcheck source=release_files.sh
source "$(dirname "${BASH_SOURCE[0]}")/release_files.sh"
work=$(mktemp -d "$repository/build/hardening.XXXXXX")
trap 'rm -rf "$work"' EXIT

# lacks PATTERN COMMAND...: no line of the output may match the regular expression.
lacks() {
  local output
  output=$("${@:2}")
  ! grep --extended-regexp "$1" <<<"$output" || fail "unexpected '$1' from: ${*:2}"
}

# check_headers PROGRAM
check_headers() {
  prints '*FLAGS_1*PIE*' readelf --dynamic "$1"
  prints '*FLAGS*NOW*' readelf --dynamic "$1"
  lacks 'TEXTREL|RPATH' readelf --dynamic "$1"
  prints '*GNU_STACK*' readelf --segments "$1"
  prints '*GNU_RELRO*' readelf --segments "$1"
  lacks ' RWE ' readelf --segments --wide "$1"
  lacks '\.symtab|\.debug_' readelf --sections --wide "$1"
}

build_id() {
  readelf --notes "$1" 2>/dev/null | sed -n 's/.*Build ID: //p' | grep .
}

# check_debug_file PROGRAM: requires PROGRAM.debug.
check_debug_file() {
  local id address
  id=$(build_id "$1") || fail "$1 has no build id"
  prints "$id" build_id "$1.debug"
  address=$("$tools-nm" "$1.debug" | awk '$3 == "main" { print $1 }')
  prints 'main at *.cc:[1-9]*' "$tools-addr2line" -f --pretty-print -e "$1.debug" "$address"
}

# Prints which checks anchor's own functions call. The symbols alone would prove nothing, because
# the libraries in a static program call these functions too.
checks_in_own_code() {
  local disassemble=("$tools-objdump" --disassemble --no-show-raw-insn --dwarf=follow-links)
  awk '/^[0-9a-f]+ </ { own = /<_ZN?K?6anchor/; next }
    own && /<__stack_chk_fail/ { protector = "protector" }
    own && /<_+[a-z0-9]+_chk[>@]/ { fortified = "fortified" }
    protector && fortified { exit }
    END { print protector, fortified }' <("${disassemble[@]}" "$1")
}

for architecture in "${architectures[@]}"; do
  tools=${machine_of[$architecture]}-linux-gnu
  unpack "$architecture" "$work/$architecture"
  tar -xf "$release/$(top_directory "$architecture")-debug.tar.xz" -C "$work/$architecture" \
    --strip-components 1
  for name in "${programs[@]}"; do
    step "$name for $architecture"
    program=$work/$architecture/bin/$name
    check_headers "$program"
    lacks 'INTERP|NEEDED|RUNPATH' readelf --segments --dynamic "$program"
    check_debug_file "$program"
    prints 'protector fortified' checks_in_own_code "$program"
  done
done

for debian in 12 13; do
  step "the programs of the package for Debian $debian"
  dpkg-deb --extract "$(package_file $debian)" "$work/$debian"
  dpkg-deb --extract "$(package_file $debian | sed -E 's|(.*/anchor)|\1-dbgsym|')" "$work/$debian"
  for name in "${programs[@]}"; do
    program=$work/$debian/usr/bin/$name
    check_headers "$program"
    # shellcheck disable=SC2016
    prints '*runpath: \[$ORIGIN/../lib/anchor\]*' readelf --dynamic "$program"
    prints '*__stack_chk_fail*' readelf --dyn-syms --wide "$program"
    prints '*_chk@*' readelf --dyn-syms --wide "$program"
    id=$(build_id "$program")
    prints "$id" build_id "$work/$debian/usr/lib/debug/.build-id/${id:0:2}/${id:2}.debug"
  done
done
