# shellcheck shell=bash
# The packages that commands need, and their installation.

# Debian 12 has llhttp only as C source.
llhttp_package=libllhttp-dev
! grep -qs '^12\.' /etc/debian_version || llhttp_package=node-llhttp
readonly build_packages=(
  ca-certificates capnproto ccache curl git libcapnp-dev libcli11-dev libcrypt-dev
  libcurl4-openssl-dev libgtest-dev libjemalloc-dev liblmdb-dev libncurses-dev libnghttp2-dev
  libprotobuf-dev libprotozero-dev libpugixml-dev librapidcheck-dev libsimdjson-dev libsodium-dev
  libspdlog-dev libssl-dev libtomlplusplus-dev libunistring-dev libuv1-dev libyaml-cpp-dev
  libzstd-dev "$llhttp_package" make ninja-build nlohmann-json3-dev patch pkg-config
  prometheus-cpp-dev protobuf-compiler zlib1g-dev
)
readonly test_packages=(
  fish golang-go iproute2 jq nftables openssl python3 strace tmux xz-utils zsh zstd
)
readonly etcd_packages=(
  etcd-client etcd-server golang-etcd-server-dev golang-go jq python3-etcd3gw python3-oslotest
  python3-requests
)
readonly site_packages=(mkdocs mkdocs-material python3-cmarkgfm python3-pygments)
readonly other_programs=(
  caddy chromium clang-22 clang-tidy-22 debhelper dnsmasq-base haproxy lintian man-db nginx
  prometheus python3-yaml systemd
)
# Debian enables these services when it installs their packages.
declare -rA service_of=(
  [caddy]=caddy [etcd-server]=etcd [haproxy]=haproxy [nginx]=nginx [prometheus]=prometheus
)

as_root() {
  if ((EUID == 0)); then
    "$@"
  else
    sudo "$@"
  fi
}

install_missing() {
  local -A installed=()
  local package status missing=() services=()
  if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
    .dev/without_apt.sh "$@" || exit
    return
  fi
  while read -r package status; do
    [[ $status != installed ]] || installed[$package]=1
  done < <(dpkg-query --show --showformat '${Package} ${db:Status-Status}\n' "$@" 2>/dev/null)
  for package in "$@"; do
    [[ ! -v installed[$package] ]] || continue
    missing+=("$package")
    # A service whose program was installed in another way belongs to the user.
    if [[ -v service_of[$package] ]] &&
      ! PATH=$PATH:/usr/sbin command -v "${service_of[$package]}" >/dev/null; then
      services+=("${service_of[$package]}")
    fi
  done
  ((${#missing[@]} > 0)) || return 0

  if ((EUID != 0)) && ! command -v sudo >/dev/null; then
    fail "packages are missing; install them as root: apt-get install ${missing[*]}"
  fi
  echo "installing ${missing[*]}"
  as_root .dev/apt_install.sh "${services[*]}" "${missing[@]}"
}

# require_version NAME OLDEST PROGRAM: for the tools of which Debian's packages are too old.
require_version() {
  local version
  # In a pipe, the program would be ended when grep has its line.
  version=$(grep -m 1 -oE '[0-9]+(\.[0-9]+)+' <<<"$("$3" --version 2>/dev/null)") ||
    fail "$3 is missing; install $1 $2 or later"
  printf '%s\n' "$2" "$version" | sort --version-sort --check=quiet ||
    fail "$3 is version $version; install $1 $2 or later, and put it first in PATH"
}

require_node() { require_version Node.js 26 node; }

# Earlier releases are built with Debian's compiler. Those before 0.4.0 build only on Debian 12.
install_for_earlier_releases() {
  install_missing "${build_packages[@]}" g++ libsystemd-dev
}

install_npm_packages() {
  local folder
  require_node
  for folder in tests/console tests/docs/recipes tests/kubernetes; do
    [[ $folder/node_modules/.package-lock.json -nt $folder/package-lock.json ]] ||
      npm ci --prefix "$folder" --ignore-scripts --no-audit --no-fund
  done
}

install_other_programs() {
  install_missing "${test_packages[@]}" "${etcd_packages[@]}" "${site_packages[@]}" \
    "${other_programs[@]}"
  # Debian's package would conflict with that of kubectl's makers.
  command -v kubectl >/dev/null || install_missing kubernetes-client
  install_npm_packages
}

# Sets KUBE_BIN to the directory with Kubernetes' programs, unless it is set.
find_kubernetes() {
  local prefix=$PWD/build/kubernetes-server
  [[ -z ${KUBE_BIN:-} ]] || return 0
  export KUBE_BIN=$prefix/bin
  [[ ! -x $KUBE_BIN/kube-apiserver || ! -x $KUBE_BIN/kubectl ]] || return 0
  command -v micromamba >/dev/null ||
    skip "Kubernetes' programs are missing: set KUBE_BIN to their directory, or install micromamba"
  micromamba create -y -p "$prefix" --override-channels -c conda-forge \
    kubernetes-server kubernetes-client
}

# find_conda_program VARIABLE PACKAGE PROGRAM: sets the variable to the path of the program from
# conda-forge, unless it is set.
find_conda_program() {
  local variable=$1 package=$2 program=$3 prefix=$PWD/build/$2
  if [[ -n ${!variable:-} ]]; then
    [[ -x ${!variable} ]] || fail "$variable is '${!variable}', which is no program"
    return
  fi
  export "$variable=$prefix/bin/$program"
  [[ ! -x ${!variable} ]] || return 0
  command -v micromamba >/dev/null ||
    skip "$program of $package is missing: set $variable to its path, or install micromamba"
  micromamba create -y -p "$prefix" --override-channels -c conda-forge "$package"
}

find_minio() {
  find_conda_program MINIO minio-server minio
}
