# shellcheck shell=bash disable=SC2154  # packages.sh has the lists of packages
# The longer tests with real servers: under faults, with other programs, and as a package.

cmd_chaos() {
  build release chaos
  exec build/chaos "$@"
}

cmd_crash() {
  build release crash
  exec build/crash "$@"
}

cmd_disks() {
  local rounds=${1:-200}
  [[ $# -le 1 && $rounds =~ ^[1-9][0-9]*$ ]] || fail_usage "disks: expected a number of rounds"
  build release tests_cluster
  export ANCHOR_DISK_ROUNDS=$rounds SEED=${SEED:-$SRANDOM}
  echo "SEED=$SEED repeats the choice of damage"
  exec build/tests_cluster --gtest_filter='DamagedDirectories.*:DiskErrors.*'
}

cmd_compat() {
  install_missing python3
  install_for_earlier_releases
  build release compat anchorctl launcher
  exec tests/compat/run.sh "$@"
}

cmd_package() {
  [[ $# == 0 || ($1 == --test && $# -le 2) ]] || fail_usage "package: the only option is --test"
  install_missing debhelper
  build release anchor_manuals
  server/deploy/build_deb.sh build
  (($# > 0)) || return 0
  install_missing debootstrap iproute2 jq procps systemd-container
  install_for_earlier_releases
  build release anchor_client launcher
  local released
  released=$(tests/compat/released.sh "${@:2}")
  as_root tests/package/run.sh build "$released"
  as_root tests/client/run.sh build --clean-root "$released"
}

cmd_kubernetes() {
  install_other_programs
  build release anchor anchorctl
  exec tests/kubernetes/run.sh build "$@"
}

cmd_proxies() {
  no_arguments proxies "$@"
  install_other_programs
  build release anchorctl launcher
  exec tests/proxies/run.sh build --long
}

readonly etcd_35=build/etcd-3.5/usr/bin

fetch_etcd_35() {
  .dev/fetch_debian_13.sh "${etcd_35%/usr/bin}" etcd-server etcd-client
  [[ $("$etcd_35/etcd" --version) == 'etcd Version: 3.5.'* ]] ||
    skip "Debian 13's etcd does not run on this system, or has another version"
}

cmd_etcd() {
  no_arguments etcd "$@"
  install_missing "${etcd_packages[@]}"
  build release anchorctl launcher
  tests/etcd/etcdctl.sh build --long
  tests/etcd/gateway.sh build
  tests/etcd/in_place.sh build
  tests/etcd/deployers.sh build
  tests/etcd/takeover.sh build
  tests/etcd/tls.sh build
  tests/etcd/go_clients.sh build --long
  fetch_etcd_35
  echo "With etcd 3.5"
  PATH=$PWD/$etcd_35:$PATH
  tests/etcd/etcdctl.sh build
  tests/etcd/gateway.sh build
  tests/etcd/in_place.sh build
  tests/etcd/takeover.sh build
  tests/etcd/go_clients.sh build --long --only-comparison
}

cmd_apiserver() {
  local megabytes=${1:-1000}
  [[ $# -le 1 && $megabytes =~ ^[1-9][0-9]*$ ]] || fail_usage "apiserver: expected megabytes"
  find_kubernetes
  install_missing golang-go openssl
  build release anchorctl launcher
  PATH=$KUBE_BIN:$PATH exec tests/etcd/apiserver.sh build "$megabytes"
}

cmd_kube() {
  no_arguments kube "$@"
  find_kubernetes
  install_missing etcd-client etcd-server iproute2 jq yq
  build release anchor anchorctl
  exec tests/etcd/kube.sh build
}

cmd_s3() {
  no_arguments s3 "$@"
  find_minio
  find_conda_program MINIO_CLIENT minio-client mc
  find_conda_program SEAWEEDFS seaweedfs weed
  find_conda_program RCLONE rclone rclone
  install_missing python3
  build release anchorctl launcher
  exec tests/backup/run.sh build real_s3_test faults_test.Faults.test_real_s3
}

cmd_openapi() {
  no_arguments openapi "$@"
  install_node
  build release launcher
  exec tests/docs/openapi.sh
}
