#!/usr/bin/env bash
# Tests the alerts with promtool, and checks that each has a test and a runbook.
set -euo pipefail
cd "$(dirname "$0")"
readonly deploy=../../server/deploy/monitoring

alerts=$(sed -n 's/^ *- alert: //p' $deploy/anchor-rules.yml)

# same WHAT EXPECTED: the standard input must be EXPECTED.
same() {
  diff <(echo "$2") - || { echo "FAILED: the alerts (<) differ from $1 (>)" >&2; exit 1; }
}

promtool check config $deploy/prometheus.yml
promtool test rules rules_test.yml

grep -B1 '[*&]cleared' rules_test.yml | grep -oP 'alertname="\K\w+' | sort -u |
  same 'those that fire and clear in rules_test.yml' "$(sort <<<"$alerts")"
sed -n 's|^ *runbook: docs/operate/runbooks.md#||p' $deploy/anchor-rules.yml |
  same 'their links to runbooks' "${alerts,,}"
awk '/^## / { name = $2; confirms = 0 } /^\*\*Confirm/ { confirms = 1 }
  /^\*\*Fix/ && confirms { print name }' ../../docs/operate/runbooks.md |
  same 'the complete sections of docs/operate/runbooks.md' "$alerts"
