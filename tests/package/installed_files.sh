#!/usr/bin/env bash
# installed_files.sh BUILD_DIRECTORY: checks what cmake --install puts under a prefix.
set -euo pipefail
# shellcheck source=checks.sh
source "$(dirname "${BASH_SOURCE[0]}")/checks.sh"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
prefix="$work/a prefix"
quietly cmake --install "$1" --prefix "$prefix" --component runtime
export PATH=$prefix/bin:$PATH MANPATH=$prefix/share/man LC_ALL=C.UTF-8 HOME=$work

step "the programs load the compiler's libraries from the prefix"
for program in "$prefix"/bin/*; do
  for library in libgcc_s.so.1 libstdc++.so.6; do
    prints "*$library => $prefix/bin/../lib/anchor/*" env -u LD_LIBRARY_PATH ldd "$program"
  done
done

step "the unit"
unit=$prefix/lib/systemd/system/anchor.service
quietly grep -F "ExecStart=\"$prefix/bin/anchor\"" "$unit"
prints '' systemd-analyze verify --recursive-errors=no "$unit"
quietly systemd-analyze security --offline=true --threshold=15 "$unit"
for unit in "$prefix"/lib/systemd/system/anchor-backup*.service; do
  quietly grep -F "ExecStart=\"$prefix/bin/anchorctl\"" "$unit"
  quietly systemd-analyze security --offline=true --threshold=20 "$unit"
done
prints '' systemd-analyze verify --recursive-errors=no "$prefix"/lib/systemd/system/anchor-backup*

step "the example configuration, also with the options that are commented out"
example=$prefix/share/anchor/anchor.toml
prints '*dir = "/var/lib/anchor"*' anchor --config "$example" --print-config
prints '*tls-key = *' anchor --config <(sed -E 's/^#([a-z])/\1/' "$example") --print-config

step "each verb has a man page with all words of its help"
words() {
  tr -s ' ,;:.' '\n' | sort --unique
}
check_page() {
  local command=$* help text verb
  local name=${command// /-}
  help=$("$@" --help)
  text=$(groff -man -ww -Tutf8 -P-cbou -rLL=500n "$MANPATH/man1/$name.1" 2>"$work/warnings") ||
    fail "$command has no man page"
  prints '' cat "$work/warnings"
  prints '' comm -23 <(sed -E 's/^(Usage|Exit codes|[A-Z].*:$)//' <<<"$help" | words) \
    <(sed -E "s/$name-([a-z]+)\(1\)/\1/" <<<"$text" | cat <(echo) - | words)
  [[ $help == *'] VERB'* ]] || return 0
  for verb in $(anchorctl completion bash -- "${@:2}" '' | cut -f1); do
    check_page "$@" "$verb"
  done
}
check_page anchor
check_page anchorctl
check_page anchor-sim
for verb in run swarm profiles replay shrink explain report lessons try; do
  check_page anchor-sim "$verb"
done
prints '*EXAMPLES*--learner*EXIT STATUS*' man anchorctl-member-add

step "completions"
cd "$prefix/share"
prints '*-F _anchorctl*' bash -c 'source bash-completion/completions/anchorctl && complete -p'
prints _anchorctl zsh -fc 'fpath+=zsh/site-functions; autoload compinit; compinit -uD
  echo $_comps[anchorctl]'
prints 'member*' fish --no-config -c 'set fish_complete_path $PWD/fish/vendor_completions.d
  complete --do-complete "anchorctl mem"'
