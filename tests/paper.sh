#!/usr/bin/env bash
# Checks that docs/internals/paper.md names only tests that exist, and counts its statements
# correctly.
set -euo pipefail
cd "$(dirname "$0")/.."

missing=0
while IFS=. read -r suite name; do
  grep -rqE "^TEST(_F|_P)?\($suite, $name\)" tests --include='*_test.cc' && continue
  grep -rqzE "TEST(_F|_P)?\($suite,\s+$name\)" tests --include='*_test.cc' && continue
  echo "docs/internals/paper.md names $suite.$name, but that test does not exist"
  missing=1
done < <(grep -oE '`[A-Z][A-Za-z]+\.[A-Z][A-Za-z0-9]+`' docs/internals/paper.md |
  tr -d '`' | sort -u)

rows=$(grep -E '^\| ' docs/internals/paper.md | grep -vc '^| the paper')
without=$(grep -c '| none:' docs/internals/paper.md || true)
counts="$rows statements, $((rows - without)) with a test, $without without"
echo "$counts"
if ! grep -qF "$counts" docs/internals/paper.md; then
  echo "docs/internals/paper.md has different counts; update them"
  missing=1
fi
exit "$missing"
