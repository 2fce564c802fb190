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
      - run: ./dev test
      - run: ./dev sim --profiles 1000

  release:
    if: startsWith(github.ref, 'refs/tags/')
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      # This image has git, without which the checkout would be no clone.
      image: buildpack-deps:trixie-scm
      options: --privileged --init
    env:
      GIT_CONFIG_COUNT: '1'
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: '*'
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: ./dev release
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: build/release/
