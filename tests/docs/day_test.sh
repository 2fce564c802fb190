#!/usr/bin/env bash
# day_test.sh BUILD_DIRECTORY: runs day.sh, and compares its output with the page of the manual.
set -euo pipefail
here=$(dirname "$0")

# Keeps the text, the commands and their exit codes. In the output of commands, masks what differs
# between runs: numbers, which server leads, and the attempts that come before an answer.
mask() {
  sed -E '/^```$/,/^```$/ {
    /^(\$ |\[exit code)/b
    /^note: /d
    s/^(anchorctl: (n|127\.0\.0\.1:800)[0-9]): .*/\1/
    s/ +/ /g
    s/\+[0-9a-f]{7}(-dirty)?//
    s/ (Leader|Follower|Candidate) (yes|no) (.*) (n[0-9]|-) / ROLE READY \3 LEADER /
    s/ (Leader|Voter)$/ ROLE/
    s/\b[0-9a-f]{16}\b|[0-9][0-9.,]*/N/g
  }'
}

page=$("$here/day.sh" "$1") || { status=$?; tail -n 20 <<<"$page"; exit $status; }
diff -u <(mask <"$here/../../docs/operate/operators-day.md") <(mask <<<"$page") || {
  echo "the page is outdated: run tests/docs/day.sh build >docs/operate/operators-day.md" >&2
  exit 1
}
