# shellcheck shell=bash disable=SC2154  # dev and packages.sh set these variables
# Searches for bugs with the simulator, the property tests and the fuzzers.

# simulate_profiles FIRST_SEED: gives each profile other seeds, since a seed also selects the
# cluster's size and options.
simulate_profiles() {
  local profile profiles count first=$1
  [[ $first =~ ^[1-9][0-9]*$ ]] || fail_usage "sim: --profiles needs the first seed"
  # The profiles "skew" and "skew-harm" break promises on purpose.
  profiles=$(build/anchor-sim profiles | cut -f 1 | grep -v ^skew)
  for profile in $profiles; do
    count=20
    [[ $profile != default ]] || count=100
    echo "profile $profile"
    build/anchor-sim swarm --profile "$profile" --seeds "$first..$((first + count - 1))" |
      grep -vE '^(operations|faults|access|etcd|excuses):'
    first=$((first + 1000))
  done
}

# The seeds on which the ceilings of the excuses and the branches that are never taken are checked.
# While branches are counted, they take about ten minutes of processor time.
readonly fixed_seeds=1000 fixed_runs=(swarm --profile all --events 20000)

# count_branches NAME ARGUMENT...: runs the simulator, and adds a file to build-branches/counts/.
# Jobs that share a file lose some counts. Other counts are differences, so a branch that is never
# taken would then seem taken.
count_branches() {
  # With %c the counters live in the file, so those of the swarm's child processes are kept too.
  LLVM_PROFILE_FILE=build-branches/counts/simulator-$1.%craw \
    build-branches/anchor-sim "${@:2}" --jobs 1 >&2
}

# report_branches [ARGUMENTS]: prints the branches that a search with these arguments rarely takes.
report_branches() {
  build branches anchor-sim >&2
  local command
  command=$(search_command "$@")
  [[ $command == swarm || $* == *--traces* ]] || set -- "$@" --traces build/findings
  rm -rf build-branches/counts
  count_branches search "$command" "$@"
  $python .dev/rare_branches.py build-branches
}

check_branches() {
  build branches anchor-sim tests_core
  rm -rf build-branches/counts
  local parts part seeds pids=() pid failed=0
  parts=$(nproc)
  for ((part = 0; part < parts; part++)); do
    seeds=$((fixed_seeds * part / parts + 1))..$((fixed_seeds * (part + 1) / parts))
    count_branches "$part" "${fixed_runs[@]}" --seeds "$seeds" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid" || failed=$?; done
  ((failed == 0)) || return "$failed"
  $python .dev/untaken_branches.py build-branches tests/sim/untaken_branches.txt
}

check_excuses() {
  cmd_sim "${fixed_runs[@]}" --seeds "1..$fixed_seeds" --ceilings
}

# search_command [ARGUMENT...]: given seeds are only run, and new ones are also explored.
search_command() {
  if [[ " $*" == *' --seeds'* ]]; then echo swarm; else echo explore; fi
}

# run_simulator COMMAND [ARGUMENT...]: relative paths start where ./dev was called.
run_simulator() {
  local build=$PWD/build
  case $* in
    help) set -- --help ;;
    lessons) set -- lessons "$build/lessons" ;;
    explore*--traces*) ;;
    explore*) set -- "$@" --traces "$build/findings" ;;
  esac
  cd "$users_directory" || exit
  exec "$build/anchor-sim" "$@"
}

cmd_sim() {
  if [[ ${1:-} == --branches ]]; then
    report_branches "${@:2}"
    return
  fi
  # Standard output belongs to the simulator, which may print a trace or JSON.
  build release anchor-sim >&2
  case $* in
    --profiles*) simulate_profiles "${*:2}" ;;
    '' | -*) run_simulator "$(search_command "$@")" "$@" ;;
    *) run_simulator "$@" ;;
  esac
}

# run_seeds BUILD_DIRECTORY COUNT: prints a hash of the events of each seed from 1 to COUNT.
run_seeds() {
  seq "$2" | xargs -P "$(nproc)" -I{} "$1/anchor-sim" run --time 20s --seed {} | sort
}

check_compilers() {
  local seeds=${1:-100}
  [[ $# -le 1 && $seeds =~ ^[1-9][0-9]*$ ]] || fail_usage "compilers: expected a number of seeds"
  build release anchor-sim
  build asan anchor-sim
  run_seeds build "$seeds" >build/seeds.txt
  run_seeds build-asan "$seeds" >build-asan/seeds.txt
  diff build/seeds.txt build-asan/seeds.txt || fail "the results of g++ and clang differ"
  echo "$seeds seeds give the same results with g++ and clang"
}

check_properties() {
  [[ $* =~ ^[0-9]+$ ]] || fail_usage "properties: expected a seed"
  export RC_PARAMS=seed=$1
  cmd_test --strict '^(core|sim|io|server|cli)\.'
}

check_fuzz() {
  local targets=() seconds=60 argument source
  for argument in "$@"; do
    if [[ $argument =~ ^[1-9][0-9]*$ ]]; then
      seconds=$argument
    elif [[ -f fuzz/${argument}_fuzz.cc ]]; then
      targets+=("$argument")
    else
      fail_usage "unknown fuzz target '$argument'; the targets are fuzz/*_fuzz.cc"
    fi
  done
  if ((${#targets[@]} == 0)); then
    for source in fuzz/*_fuzz.cc; do
      targets+=("$(basename "$source" _fuzz.cc)")
    done
  fi
  build fuzz "${targets[@]/#/fuzz_}"
  printf '%s\n' "${targets[@]}" |
    xargs -P "$(.dev/jobs.sh)" -I{} fuzz/run.sh build-fuzz {} "$seconds" ||
    fail "a fuzz target has failed; its input is in build-fuzz/artifacts/"
}

check_mutants() {
  install_missing "${build_packages[@]}"
  [[ " $* " != *' --fuzz '* ]] || install_missing clang-22 libclang-rt-22-dev
  exec tests/mutants/run.sh "$@"
}
