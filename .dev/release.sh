# shellcheck shell=bash
# Packages, releases, and the tests on other systems. The last two build the current commit in clean
# Debian roots.

# require_micromamba fail|skip
require_micromamba() {
  MAMBA_EXE=$(type -P micromamba) ||
    "$1" "GCC and CMake for the clean roots come from conda-forge: install micromamba"
}

# sudo would hide the user's CMake and micromamba.
as_root_with_tools() { as_root env PATH="$PATH:/usr/sbin:/sbin" MAMBA_EXE="$MAMBA_EXE" "$@"; }

build_package() {
  install_missing debhelper
  build release anchor_manuals
  server/deploy/build_deb.sh build
}

cmd_package() {
  [[ $* != --chart ]] || exec server/deploy/helm/package.sh build
  (($# == 0)) || fail_usage "package: the only option is --chart"
  build_package
}

check_package() {
  (($# <= 1)) || fail_usage "package: the only argument is the earlier release"
  require_micromamba skip
  build_package
  install_missing debootstrap iproute2 jq procps systemd-container
  install_for_earlier_releases
  build release anchor_client launcher
  local released
  released=$(tests/compat/released.sh "$@")
  as_root_with_tools tests/package/run.sh build "$released"
  as_root_with_tools tests/client/run.sh build --clean-root "$released"
}

require_clean_commit() {
  local changes
  # ./dev lint may have rewritten its record, which nothing is built from.
  changes=$(git status --porcelain -- ':!.dev/clang_tidy_passed.txt') ||
    fail "$1 needs a clone of the repository"
  [[ -z $changes ]] || fail "$1 builds a commit; commit or remove these first:"$'\n'"$changes"
  # Otherwise root would own the directory.
  mkdir -p build
}

release_archive() { echo "build/release/anchor-$(.dev/version.sh)-linux-amd64.tar.gz"; }

# Fails unless ./dev release has built build/release from the current commit.
require_current_release() {
  local archive commit
  archive=$(release_archive)
  [[ -f $archive ]] || fail "$archive is missing; ./dev release builds it"
  commit=$(git rev-parse HEAD)
  grep -qF "${commit:0:12}" <(tar -xOf "$archive" --wildcards '*/bin/anchor') ||
    fail "build/release is of another commit; run ./dev release"
}

build_release() {
  require_clean_commit release
  require_micromamba fail
  install_missing debootstrap git
  as_root_with_tools server/deploy/release/make.sh
}

cmd_release() {
  no_arguments release "$@"
  build_release
}

check_release() {
  build_release
  install_missing binutils{,-aarch64-linux-gnu} debhelper dnsmasq-base iproute2 jq procps python3 \
    runc skopeo systemd-container umoci xz-utils
  install_for_earlier_releases
  local released
  released=$(tests/compat/released.sh)
  as_root_with_tools tests/release/run.sh build/release "$released"
}

check_platforms() {
  local part parts=("$@")
  (($# > 0)) || parts=(debian-13 arm64 newest-libraries)
  for part in "${parts[@]}"; do
    [[ $part =~ ^(debian-13|arm64|newest-libraries)$ ]] ||
      fail_usage "platforms: expected debian-13, arm64 or newest-libraries"
  done
  require_clean_commit platforms
  require_micromamba skip
  install_missing debootstrap git
  for part in "${parts[@]}"; do
    case $part in
      debian-13) as_root_with_tools tests/platforms/debian_13.sh ;;
      arm64)
        build release launcher
        as_root_with_tools tests/platforms/arm64.sh
        ;;
      newest-libraries)
        build release anchor anchorctl anchor-sim launcher
        tests/platforms/newest_libraries.sh build/newest
        ;;
    esac
  done
}
