# shellcheck shell=bash
# Runs the released archive for a long time under Kubernetes' load, with faults and a backup.

check_soak() {
  local minutes=${1:-90}
  [[ $# -le 1 && $minutes =~ ^[1-9][0-9]*$ && $minutes -ge 3 ]] ||
    fail_usage "soak: expected at least 3 minutes"
  require_current_release
  find_kubernetes
  install_missing iproute2 openssl python3
  build release launcher
  exec tests/soak/run.sh "$(release_archive)" "$minutes" build/soak.tsv
}
