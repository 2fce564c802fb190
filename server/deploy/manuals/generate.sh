#!/usr/bin/env bash
# generate.sh PROGRAMS OUTPUT [EMULATOR...]: writes man pages and completions, as the programs print
# them. The emulator runs programs of another architecture.
set -euo pipefail
readonly programs=$1 output=$2 emulator=("${@:3}")
here=$(dirname "${BASH_SOURCE[0]}")
version=$("${emulator[@]}" "$programs/anchor" --version | sed -n 1p)
seconds=${SOURCE_DATE_EPOCH:-$(git -C "$here" log -1 --format=%ct 2>/dev/null || date +%s)}
date=$(date --utc --date "@$seconds" +%F)

# write_pages PROGRAM [VERB...]: writes the page of this command, and those of its verbs.
write_pages() {
  local command=$* verbs verb
  local name=${command// /-}
  verbs=$("${emulator[@]}" "$programs/$1" "${@:2}" --help | awk -f "$here/help_to_man.awk" \
    -v name="$name" -v version="$version" -v date="$date" -v page="$output/man1/$name.1")
  for verb in $verbs; do
    write_pages "$@" "$verb"
  done
}

rm -rf "$output/man1"
mkdir -p "$output/man1"
write_pages anchor
cat "$here/anchor.roff" >>"$output/man1/anchor.1"
write_pages anchorctl
write_pages anchor-sim
for shell in bash zsh fish; do
  "${emulator[@]}" "$programs/anchorctl" completion "$shell" >"$output/anchorctl.$shell"
done
