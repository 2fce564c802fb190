#!/usr/bin/env bash
# Checks the manifests in server/deploy/kubernetes against Kubernetes' schemas, then plays the life
# of their pods on real servers. Exits with 77 after the first part without root or namespaces.
#
#   tests/kubernetes/run.sh build [PATTERN]    PATTERN selects scenarios by description
set -euo pipefail

programs=$(realpath "${1:?usage: $0 DIRECTORY_WITH_PROGRAMS [PATTERN]}")
export PATH=$PATH:/usr/sbin KUBECONFIG=/dev/null
cd "$(dirname "$0")"

for tool in kubectl:kubernetes-client dnsmasq:dnsmasq-base ip:iproute2; do
  command -v "${tool%:*}" >/dev/null ||
    { echo "${tool%:*} is missing: install the package ${tool#*:}" >&2; exit 1; }
done
command -v node >/dev/null || { echo "node is missing: install Node.js 26" >&2; exit 1; }
[[ -d node_modules ]] ||
  { echo "npm's packages are missing; ./dev check manifests installs them" >&2; exit 1; }

isolated=(unshare --net --mount --pid --mount-proc --kill-child)
if ! "${isolated[@]}" true 2>/dev/null; then
  node manifests_test.js
  echo "skipped: the life of pods needs root and namespaces" >&2
  exit 77
fi
"${isolated[@]}" node manifests_test.js
# Debian's Python has the module of python3-yaml.
exec timeout --foreground --signal KILL 600 \
  /usr/bin/python3 -B pod_life_test.py "$programs" "${2:-}"
