#!/usr/bin/env bash
# run.sh BUILD_DIRECTORY RELEASED_SERVER: tests each way to install anchor in clean Debian roots.
set -euo pipefail
if (($# != 2)) || [[ ! -x $2 ]]; then
  echo "usage: $0 BUILD_DIRECTORY RELEASED_SERVER; ./dev check package builds both" >&2
  exit 2
fi
here=$(dirname "${BASH_SOURCE[0]}")
"$here/cluster.sh" "$1" "$2" deb
"$here/cluster.sh" "$1" "$2" cmake
"$here/image.sh" "$1"
