# shellcheck shell=bash
# Debian roots that build the current commit. Source this file as root.
#
#   prepare_builder trixie arm64
#   in_builder "$builder" ninja -C build
#
# A builder stays in build/roots/ with its packages. All share one compiler cache.

repository=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../..")
# shellcheck source=../../../tests/package/clean_root.sh
source "$repository/tests/package/clean_root.sh"
require_root
mkdir -p "$roots"
exec {builders_lock}>"$roots/builders.lock"
if ! flock --nonblock "$builders_lock"; then
  echo "waiting for another ./dev release or ./dev check platforms"
  flock "$builders_lock"
fi
# All builders get this commit, even if the clone moves on meanwhile.
git -c safe.directory='*' -C "$repository" bundle create --quiet "$roots/commit.bundle" HEAD

# in_builder ROOT COMMAND...: runs the command in the root's clone, /anchor.
in_builder() {
  mkdir -p "$roots/ccache" "$1/root/.cache/ccache"
  # shellcheck disable=SC2016
  isolated sh -ec '
    mount --bind "$1" "$1"
    mount -t proc proc "$1/proc"
    mount --rbind /dev "$1/dev"
    mount --rbind /sys "$1/sys"
    mount --bind "$2" "$1/root/.cache/ccache"
    root=$1
    shift 2
    exec chroot "$root" "$@"' sh "$1" "$roots/ccache" \
    "${clean_environment[@]}" env --chdir /anchor "${@:2}"
}

# check_out ROOT: makes /anchor a clone at the current commit.
check_out() {
  local git=(git -c safe.directory='*' -C "$1/anchor")
  [[ -d $1/anchor ]] || git init --quiet --initial-branch main "$1/anchor"
  "${git[@]}" fetch --quiet "$roots/commit.bundle" HEAD
  "${git[@]}" checkout --quiet --force --detach FETCH_HEAD
}

# new_updated_root SUITE ROOT: like new_root, but apt also knows the security updates and sources.
new_updated_root() {
  local mirror security
  mirror=$(debian_mirror)
  # shellcheck disable=SC2016
  security=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian-Security' | sed -n 1p)
  new_root "$1" "$2"
  printf '%s\n' {deb,deb-src}" $mirror $1 main" \
    {deb,deb-src}" ${security:-${mirror%/}-security} $1-security main" \
    >"$2/etc/apt/sources.list"
}

# prepare_builder SUITE ARCHITECTURE: sets $builder to a root with the current commit, and with the
# toolchain and the newest packages of the suite that build it for this architecture.
prepare_builder() {
  builder=$roots/builder-$1-$2
  if [[ ! -d $builder ]]; then
    rm -rf "$builder.part"
    new_updated_root "$1" "$builder.part"
    mv "$builder.part" "$builder"
  fi
  check_out "$builder"
  # An updated package's files may be older than the last build, so Ninja would not notice them.
  rm -rf "$builder/anchor/build"
  "$builder/anchor/server/deploy/release/install_toolchain.sh" "$2" "$builder"
  in_builder "$builder" server/deploy/release/install_packages.sh "$2"
}
