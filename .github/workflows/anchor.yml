# Only calls the repository's scripts, so that everything here can be repeated on any machine.
name: anchor

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        debian: ['12', '13']
    container:
      image: mambaorg/micromamba:debian${{ matrix.debian }}
      # The tests create network namespaces, and leave it to process 1 to reap orphans.
      options: --privileged --init --user root
    steps:
      - uses: actions/checkout@v7
      - run: .dev/apt_install.sh '' binutils libc6-dev
      - run: server/deploy/release/install_toolchain.sh amd64
      - run: ./dev docs
      - run: ./dev test
      - run: ./dev sim --profiles 1000

  release:
    if: startsWith(github.ref, 'refs/tags/')
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container:
      # Debian 12, because the tests build the last release here, and then run it on that system.
      image: mambaorg/micromamba:debian12
      options: --privileged --init --user root
    env:
      GIT_CONFIG_COUNT: '1'
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: '*'
    steps:
      # Without git, the checkout would be no clone.
      - run: apt-get update && apt-get install -y --no-install-recommends git
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - run: server/deploy/release/install_toolchain.sh amd64
      - run: ./dev check release --
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: build/release/
