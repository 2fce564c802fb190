# Only calls ./dev, so that everything here can be repeated on any machine.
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
      image: debian:${{ matrix.debian }}
      # The tests create network namespaces, and leave it to process 1 to reap orphans.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
      - run: ./dev docs
      - run: ./dev test
      - run: ./dev sim --profiles 1000

  release:
    if: startsWith(github.ref, 'refs/tags/')
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container:
      # This image has git, without which the checkout would be no clone. It is Debian 12, because
      # the tests build the last release here, and then run it on that system.
      image: buildpack-deps:bookworm-scm
      options: --privileged --init
    env:
      GIT_CONFIG_COUNT: '1'
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: '*'
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: ./dev check release --
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: build/release/
