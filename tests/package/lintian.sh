#!/usr/bin/env bash
# lintian.sh BUILD_DIRECTORY: builds the Debian package, and checks it against Debian's policy.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# The package's usual compression takes as long as the rest of its build.
export DPKG_DEB_COMPRESSOR_TYPE=gzip DPKG_DEB_COMPRESSOR_LEVEL=1
package=$("$(dirname "${BASH_SOURCE[0]}")/../../server/deploy/build_deb.sh" "$1" "$work")
TMPDIR=$work lintian --no-cfg --allow-root --no-override --fail-on error,warning "$package"
