# shellcheck shell=bash disable=SC2154  # packages.sh has the lists of packages
# The longer tests with real servers: under faults, and with other programs.

check_chaos() {
  build release chaos
  exec build/chaos "$@"
}

check_incidents() {
  install_missing iproute2 python3
  build release anchorctl launcher relay
  exec python3 -B tests/incidents/trial.py build "$@"
}

check_power_loss() {
  build release crash
  exec build/crash "$@"
}

check_disk_damage() {
  local rounds=${1:-200}
  [[ $# -le 1 && $rounds =~ ^[1-9][0-9]*$ ]] || fail_usage "disk-damage: expected a number"
  build release tests_cluster
  export ANCHOR_DISK_ROUNDS=$rounds SEED=${SEED:-$SRANDOM}
  echo "SEED=$SEED repeats the choice of damage"
  exec build/tests_cluster --gtest_filter='DamagedDirectories.*:DiskErrors.*'
}

check_compat() {
  install_missing python3 etcd-client jq
  install_for_earlier_releases
  build release compat anchorctl launcher
  exec tests/compat/run.sh "$@"
}

check_manifests() {
  install_other_programs
  build release anchor anchorctl
  exec tests/kubernetes/run.sh build "$@"
}

check_moving_data() {
  install_other_programs
  build release anchorctl launcher
  exec tests/docs/moving_data.sh build 100
}

check_proxies() {
  install_other_programs
  build release anchorctl launcher
  exec tests/proxies/run.sh build --long
}

check_traefik() {
  find_conda_program TRAEFIK traefik traefik
  install_missing python3
  build release anchorctl launcher
  exec tests/config/run.sh build real_traefik
}

readonly etcd_35=build/etcd-3.5/usr/bin

fetch_etcd_35() {
  .dev/fetch_debian_13.sh "${etcd_35%/usr/bin}" etcd-server etcd-client
  [[ $("$etcd_35/etcd" --version) == 'etcd Version: 3.5.'* ]] ||
    skip "Debian 13's etcd does not run on this system, or has another version"
}

check_etcd() {
  install_missing "${etcd_packages[@]}"
  build release anchorctl launcher
  tests/etcd/etcdctl.sh build --long
  tests/etcd/gateway.sh build
  tests/etcd/in_place.sh build
  tests/etcd/deployers.sh build
  tests/etcd/takeover.sh build
  tests/etcd/tls.sh build
  tests/etcd/go_clients.sh build --long
  tests/etcd/go_clients.sh build --long --only-fleet
  fetch_etcd_35
  echo "With etcd 3.5"
  PATH=$PWD/$etcd_35:$PATH
  tests/etcd/etcdctl.sh build
  tests/etcd/gateway.sh build
  tests/etcd/in_place.sh build
  tests/etcd/takeover.sh build
  tests/etcd/go_clients.sh build --long --only-comparison
}

check_apiserver_load() {
  local megabytes=${1:-1000}
  [[ $# -le 1 && $megabytes =~ ^[1-9][0-9]*$ ]] || fail_usage "apiserver-load: expected megabytes"
  find_kubernetes
  install_missing golang-go openssl
  build release anchorctl launcher
  PATH=$KUBE_BIN:$PATH exec tests/etcd/apiserver.sh build "$megabytes"
}

check_kubeadm() {
  find_kubernetes
  install_missing etcd-client etcd-server iproute2 jq yq
  build release anchor anchorctl
  exec tests/etcd/kube.sh build
}

check_s3() {
  find_minio
  find_conda_program MINIO_CLIENT minio-client mc
  find_conda_program SEAWEEDFS seaweedfs weed
  find_conda_program RCLONE rclone rclone
  install_missing python3
  build release anchorctl launcher
  exec tests/backup/run.sh build real_s3_test faults_test.Faults.test_real_s3
}

check_openapi() {
  require_node
  build release launcher
  exec tests/docs/openapi.sh
}
