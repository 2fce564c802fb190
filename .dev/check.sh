# shellcheck shell=bash
# ./dev check: the checks that take too long for CI.

cmd_check() {
  local results=build/check
  step asan ./dev test --all --strict --sanitize address,undefined
  step tsan ./dev test --all --strict --sanitize thread
  step fuzz ./dev fuzz
  step seeds ./dev sim --budget 600s
  step profiles ./dev sim --profiles "$SRANDOM"
  step compilers ./dev compilers
  step properties env "RC_PARAMS=seed=$SRANDOM" \
    ./dev test --strict '^(core|sim|io|server|cli)\.'
  step crash ./dev crash 2
  step disks ./dev disks
  step chaos ./dev chaos 5
  step etcd ./dev etcd
  step proxies ./dev proxies
  step kube ./dev kube
  step apiserver ./dev apiserver
  step s3 ./dev s3
  step openapi ./dev openapi
  step package ./dev package --test
  step platforms ./dev platforms
  step release ./dev release --test
  step kubelet ./dev kubelet
  step compat-b692051 ./dev compat b692051
  step compat-1642853 ./dev compat 1642853
  step compat-1ac75ca ./dev compat 1ac75ca
  step dev-build ./dev build dev
  step benchmarks ./dev bench build
  step lint ./dev lint --all

  case $* in
    --list) print_steps "$results" ;;
    --fresh) rm -rf "$results" && run_steps "$results" ;;
    -*) fail_usage "check: expected --list, --fresh, or the names of parts" ;;
    *) run_steps "$results" "$@" ;;
  esac
}
