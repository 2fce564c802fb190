# shellcheck shell=bash
# Formatters and linters.

# sources PATTERN...: prints the matching files that git does not ignore, committed or not.
sources() {
  local file
  git -c core.quotePath=false ls-files --cached --others --exclude-standard "$@" | sort -u |
    while read -r file; do [[ ! -f $file ]] || echo "$file"; done
}

linted_sources() { sources "$@" | { grep -vxFf .dev/not_linted.txt || (($? == 1)); }; }

# Runs the command with the lines of standard input as further arguments, if there are any.
with_files() { xargs --delimiter '\n' --no-run-if-empty "$@"; }

# Debian's Python has the modules of Debian's packages.
readonly python=/usr/bin/python3

cmd_format() {
  local clang=(-i) black=() go=-w differences
  case "$*" in
    '') ;;
    --check) clang=(--dry-run -Werror) black=(--check --diff) go=-d ;;
    *) fail_usage "format: the only option is --check" ;;
  esac
  install_missing black clang-format-22 git golang-go
  sources '*.h' '*.cc' | with_files -P "$(nproc)" -n 200 clang-format-22 "${clang[@]}"
  linted_sources '*.py' | with_files $python -m black --quiet --line-length 100 "${black[@]}"
  differences=$(linted_sources '*.go' | with_files gofmt "$go")
  [[ -z $differences ]] || fail "$differences"
}

lint_python() {
  # mypy reads the types of MkDocs.
  install_missing flake8 mkdocs mypy
  # black's style conflicts with E203.
  linted_sources '*.py' | with_files $python -m flake8 --max-line-length 100 --extend-ignore E203
  linted_sources '*.py' ':!tests/' | with_files $python -m mypy --strict --cache-dir build-tidy/mypy
}

# Go's linters read whole folders. Only findings in files that are not linted are ignored.
lint_go() {
  local folder folders linter output
  local -x GO111MODULE=off GOPATH=/usr/share/gocode CGO_ENABLED=0
  folders=$(linted_sources '*.go' | with_files dirname | sort -u)
  for folder in $folders; do
    install_missing go-staticcheck golang-etcd-server-dev
    for linter in 'go vet' go-staticcheck; do
      output=$($linter "./$folder" 2>&1) && continue
      awk -F : 'NR == FNR { exempt[$0]; next }
        /^#/ || ($1 in exempt && !/\(compile\)$/) { next }
        { print; found = 1 }
        END { exit found }' .dev/not_linted.txt - <<<"$output" || fail "$linter failed in $folder"
    done
  done
}

lint_scripts() {
  local folder
  install_missing shellcheck
  sources '*.sh' dev .ci/run |
    with_files -P "$(nproc)" -n 16 \
      shellcheck --severity=warning --external-sources --source-path=SCRIPTDIR
  install_npm_packages
  for folder in tests/console tests/kubernetes; do
    "$folder/node_modules/.bin/tsc" --project "$folder"
  done
}

cmd_lint() {
  [[ $* =~ ^(|--all)$ ]] || fail_usage "lint: the only option is --all"
  cmd_format --check
  lint_python
  lint_go
  lint_scripts
  install_missing clang-tidy-22
  # Generates the headers that the sources include.
  build tidy proto/all
  sources '*.h' '*.cc' |
    $python .dev/clang_tidy.py build-tidy .dev/clang_tidy_passed.txt --jobs "$(.dev/jobs.sh)" "$@"
}
