# shellcheck shell=bash
# Assertions for the tests in this folder. Source this file.

repository=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")

fail() {
  echo "FAILED: $1" >&2
  exit 1
}

step() {
  echo "[$SECONDS s] $1"
}

# quietly COMMAND...: the command must succeed. Its output is shown only if it fails.
quietly() {
  prints '*' "$@"
}

# matches PATTERN COMMAND...: returns whether the command succeeds, with output that fits the glob.
matches() {
  local output
  # shellcheck disable=SC2053
  output=$("${@:2}" 2>&1) && [[ $output == $1 ]] && return
  echo "$output" >&2
  return 1
}

prints() {
  matches "$@" || fail "expected success and '$1' from: ${*:2}"
}

# eventually COMMAND...: repeats the command until it succeeds.
eventually() {
  local deadline=$((SECONDS + 180)) output
  until output=$("$@" 2>&1); do
    ((SECONDS < deadline)) || fail "gave up waiting for: $*"$'\n'"$output"
    sleep 0.5
  done
}

# documented HEADING: prints the first block of code after this heading of docs/operate/install.md.
documented() {
  awk -v heading="$1" '$0 ~ "^#+ " heading "$" { found = 1 }
    found && /^```/ { if (inside++) exit; next }
    inside' "$repository/docs/operate/install.md" | grep . ||
    fail "docs/operate/install.md has no section '$1'"
}
