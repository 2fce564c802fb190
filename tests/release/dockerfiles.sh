#!/usr/bin/env bash
# dockerfiles.sh RELEASE_DIRECTORY: the Dockerfiles work with a release as their build context.
exec "$(dirname "${BASH_SOURCE[0]}")/../package/image.sh" "$1"
