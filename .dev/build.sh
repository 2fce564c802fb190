# shellcheck shell=bash disable=SC2154  # packages.sh has the lists of packages
# Building with the presets of CMakePresets.json.

directory_of() {
  if [[ $1 == release || $1 == ci ]]; then echo build; else echo "build-$1"; fi
}

# configure PRESET: options that were set by hand stay until CMakePresets.json changes.
configure() {
  local directory presets tools=()
  directory=$(directory_of "$1")
  case $1 in
    release) ;;
    dev) tools=(clang-22 mold) ;;
    tidy) tools=(clang-22 libbenchmark-dev mold) ;;
    # llvm-22 has the program that puts names into a sanitizer's report.
    *) tools=(clang-22 libclang-rt-22-dev llvm-22 mold) ;;
  esac
  require_version CMake 4.4 cmake
  install_missing "${build_packages[@]}" "${tools[@]}"
  presets=ANCHOR_PRESETS_HASH:INTERNAL=$(sha256sum <CMakePresets.json | cut -c1-16)
  if grep -qsx "$presets" "$directory/CMakeCache.txt"; then
    # Runs CMake only if its inputs have changed. The second command shows its errors.
    ninja -C "$directory" build.ninja &>/dev/null || cmake --preset "$1" >/dev/null
  else
    cmake --preset "$1" --fresh -Wno-unused-cli "-D$presets" >/dev/null
  fi
}

# compile PRESET TARGET...: requires that the preset is configured.
compile() {
  build_with_progress "$(directory_of "$1")/build.log" cmake --build --preset "$1" --target "${@:2}"
}

# build PRESET TARGET...
build() {
  configure "$1"
  compile "$@"
}

cmd_build() {
  case $* in
    '' | release | dev | asan | tsan) build "${1:-release}" all ;;
    ci)
      # Warnings stay errors in build/ afterwards, so that other commands compile nothing again.
      configure release
      cmake --preset ci >/dev/null
      compile ci all
      ;;
    --list-packages) echo "${build_packages[@]}" "${test_packages[@]}" ;;
    *) fail_usage "build: expected release, ci, dev, asan, tsan or --list-packages" ;;
  esac
}

cmd_clean() {
  no_arguments clean "$@"
  local directory
  for directory in build/{roots,release.part}; do
    [[ ! -d $directory ]] || as_root rm -rf "$directory"
  done
  rm -rf build build-{asan,branches,clang,dev,fuzz,mutants,tidy,tsan}
}
