#!/usr/bin/env bash
# Checks the references to the manual, as a test and for ./dev docs:
#   - every relative link in a Markdown file resolves, including its #anchor;
#   - every path under docs/ that any text file names exists, including its #anchor;
#   - the index lists every page, and the index of decisions every decision.
#
#   tests/docs/links.sh
set -euo pipefail
export LC_ALL=C.UTF-8
cd "$(dirname "$0")/../.."

ignored=(-name .git -o -name .cache -o -name node_modules -o -path './build*' -o -path ./data)
mapfile -t files < <(find . \( "${ignored[@]}" \) -prune -o -type f ! -name '*.log' -printf '%P\n')
mapfile -t pages < <(printf '%s\n' "${files[@]}" | grep '\.md$')

# Prints "FILE<tab>LINE<tab>TEXT" for each line of Markdown outside code blocks.
prose() {
  awk 'FNR == 1 { code = 0 }
    /^ *```/ { code = !code; next }
    !code { print FILENAME "\t" FNR "\t" $0 }' "${pages[@]}"
}

# Prints "FILE#ANCHOR" for each heading, by GitHub's rules: lower case, no punctuation, hyphens for
# spaces, and a number after a repeated heading.
anchors() {
  prose | awk -F '\t' '$3 ~ /^#+ / {
    text = tolower($3)
    sub(/^#+ +/, "", text)
    gsub(/\]\([^)]*\)/, "", text)
    gsub(/[^a-z0-9 _-]/, "", text)
    gsub(/ /, "-", text)
    repeats = seen[$1, text]++
    print $1 "#" text (repeats ? "-" repeats : "")
  }'
}

# Prints "FILE LINE TARGET" for each relative link, picture and link definition.
links() {
  prose | awk -F '\t' '
    function found(target) { if (target !~ /^[a-z]+:/) print $1, $2, target }
    {
      text = $0
      gsub(/`[^`]*`/, "", text)
      if (match($3, /^\[[^]]+\]: /) && split(substr($3, RLENGTH), words, " ")) found(words[1])
      while (match(text, /(\]\(|(src|href)=")[^)" ]+/)) {
        target = substr(text, RSTART, RLENGTH)
        text = substr(text, RSTART + RLENGTH)
        sub(/^[^("]*[("]/, "", target)
        found(target)
      }
    }'
}

# Prints "FILE LINE PATH" for each path under docs/ or tests/docs/. A URL counts only if it names a
# Markdown file; the others are taken for other projects' manuals.
named_paths() {
  grep -IHnoE '[[:alnum:]_.:/-]*\bdocs/[[:alnum:]_./*#-]*' "${files[@]}" | awk -F : '
    /:\/\// && $NF !~ /\.md/ { next }
    # A new clone lacks what npm installs.
    /node_modules/ { next }
    {
      match($NF, /(tests\/)?docs\/.*/)
      path = substr($NF, RSTART)
      sub(/\.+$/, "", path)
      print $1, $2, path
    }'
}

declare -A is_anchor=() is_linked=()
while read -r anchor; do is_anchor[$anchor]=1; done < <(anchors)

failure_count=0
report() {
  echo "$*"
  ((++failure_count))
}

# normalize PATH: sets `path` to PATH without "." and "..", and without starting a process.
normalize() {
  path=/$1
  while [[ $path =~ ^(.*)/\.(/.*)$ || $path =~ ^(.*)/[^/.][^/]*/\.\.(/.*)$ ]]; do
    path=${BASH_REMATCH[1]}${BASH_REMATCH[2]}
  done
  path=${path#/}
}

# resolves PATH[#ANCHOR]: PATH is relative to the repository, and may be a pattern.
resolves() {
  [[ $1 != ../* ]] && compgen -G "${1%%#*}" >/dev/null || return 1
  [[ $1 != *.md#?* || -n ${is_anchor[$1]:-} ]]
}

link_count=0
while read -r file line target; do
  ((++link_count))
  if [[ $target == '#'* ]]; then
    path=$file$target
  else
    normalize "${file%"${file##*/}"}$target"
  fi
  is_linked[$file ${path%%#*}]=1
  resolves "$path" || report "$file:$line: the link to $target does not resolve"
done < <(links)

path_count=0
while read -r file line path; do
  ((++path_count))
  # Comments name a decision by its number, and tests/CMakeLists.txt names scripts in tests/docs/.
  [[ $path != */decisions/[0-9][0-9][0-9][0-9] ]] || path+='-*.md'
  resolves "$path" || resolves "${file%/*}/$path" || report "$file:$line: $path does not exist"
done < <(named_paths)

for page in "${pages[@]}"; do
  case $page in
    docs/README.md) index=README.md ;;
    docs/internals/decisions/[0-9]*) index=docs/internals/decisions/README.md ;;
    docs/*) index=docs/README.md ;;
    *) continue ;;
  esac
  [[ -n ${is_linked[$index $page]:-} ]] || report "$index does not list $page"
done

((link_count > 0 && path_count > 0)) || report "found no links or no paths"
echo "$link_count links in ${#pages[@]} pages, $path_count named paths: $failure_count failures"
((failure_count == 0))
