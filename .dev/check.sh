# shellcheck shell=bash disable=SC2034  # dev reads usage_of_command
# ./dev check: the checks that take too long for CI.

declare -A part_command=() part_synopsis=() part_description=()

# part 'NAME [ARGUMENTS]' COMMAND DEFAULTS DESCRIPTION: adds a part. COMMAND is a function, perhaps
# with options. It gets the user's arguments, or else the DEFAULTS. A part takes arguments only if
# they are named here.
part() {
  local name=${1%% *}
  part_command[$name]=$2
  part_synopsis[$name]=$1
  part_description[$name]=$4
  step "$name" ./dev check "$name" -- $3
}

# The parts of a whole run, in their order.
define_regular_parts() {
  local commit
  part 'asan [PATTERN]' 'cmd_test --all --strict --sanitize address,undefined' '--except ^whole' \
    'all tests with AddressSanitizer and UndefinedBehaviorSanitizer (R)'
  part 'tsan [PATTERN]' 'cmd_test --all --strict --sanitize thread' '' \
    'all tests with ThreadSanitizer (R)'
  part 'fuzz [TARGET] [SECONDS]' check_fuzz '' 'fuzz each target for a minute'
  part 'seeds [ARGUMENTS]' cmd_sim '--budget 600s' 'search for bugs for ten minutes, as sim does'
  part excuses check_excuses '' "the rates at which the simulator's checks do not apply"
  part branches check_branches '' 'each branch of core/ is simulated, tested or explained'
  part 'profiles [SEED]' 'cmd_sim --profiles' $SRANDOM 'simulate new seeds in each profile'
  part 'compilers [SEEDS]' check_compilers '' 'compare 100 simulations built with g++ and clang'
  part 'properties [SEED]' check_properties $SRANDOM 'the property tests with new cases'
  part 'power-loss [MINUTES]' check_power_loss 2 \
    'open what a power loss could leave on disk, for two minutes'
  part 'disk-damage [ROUNDS]' check_disk_damage '' \
    'damage 200 data directories; let file operations fail and stall'
  part 'chaos [MINUTES]' check_chaos 5 \
    'crashes, pauses, partitions and slow disks, for five minutes (N)'
  part 'incidents [OPTIONS]' check_incidents '' \
    '30 hidden faults, which anchorctl report must name (N)'
  part etcd check_etcd '' "etcd's API with etcd's clients, compared with 3.4 and 3.5"
  part moving-data check_moving_data '' "the manual's ways to move data, with 100,000 keys"
  part proxies check_proxies '' 'nginx, HAProxy and Caddy, including their timeouts'
  part traefik check_traefik '' 'Traefik follows the files of anchorctl mirror (T)'
  part 'manifests [PATTERN]' check_manifests '' \
    "the kustomize manifests: schemas, and pods' lives in namespaces (R)"
  part kubeadm check_kubeadm '' "anchor in etcd's place under kubeadm and kube-apiserver (N, K)"
  part 'apiserver-load [MEGABYTES]' check_apiserver_load '' \
    "1000 MB of objects through Kubernetes' API server (K)"
  part s3 check_s3 '' 'backups into MinIO, SeaweedFS and rclone (S)'
  part openapi check_openapi '' 'validate openapi.yaml, and run a generated client (needs npm)'
  part 'package [RELEASED]' check_package '' \
    'install, upgrade and remove the package in clean systems (R; needs micromamba)'
  part 'platforms [PLATFORM...]' check_platforms '' \
    'debian-13, arm64 and newest-libraries (R, C; needs micromamba)'
  part release check_release '' \
    'build a release; install and run each of its files (R, C; needs micromamba)'
  part 'helm-chart [DIRECTORY]' check_helm_chart '' \
    "the chart and the release's images on a real kubelet (R, K, B)"
  part compat-refusal 'check_compat 904213af' '' 'a server of 0.4.0 is refused (needs Debian 12)'
  part dev-build 'cmd_build dev' '' 'compile the preset dev'
  part benchmarks 'cmd_bench build' '' 'compile the benchmarks'
  part lint 'cmd_lint --all' '' 'the linters, with clang-tidy on all files'
}

# These run only if they are named.
define_optional_parts() {
  part 'compat [RELEASED]' check_compat '' \
    "upgrade from the last release, a commit or a server's path"
  part 'mutants [OPTIONS]' check_mutants '' 'insert known bugs, which the simulator must find'
  part 'soak [MINUTES]' check_soak '' \
    "90 minutes of Kubernetes' load and faults on the release (N, K, B)"
}

describe_parts() {
  local name step_names=()
  "$1"
  for name in "${step_names[@]}"; do
    printf '  %-27s %s\n' "${part_synopsis[$name]}" "${part_description[$name]}"
  done
}

check_usage() {
  cat <<END
usage: ./dev check [--fresh]         run the parts that have not passed yet; --fresh: all again
       ./dev check PART...           run these parts, and record their results
       ./dev check PART ARGUMENT...  run one part with these arguments, and record nothing
       ./dev check --list            show the results

$(describe_parts define_regular_parts)

Only if they are named:
$(describe_parts define_optional_parts)

What the parts need:
  R  root
  N  root or a user namespace; chaos and incidents also /dev/net/tun
  K  Kubernetes' programs in KUBE_BIN, and for helm-chart the path HELM; or else micromamba
  S  the paths MINIO, MINIO_CLIENT, SEAWEEDFS and RCLONE; or else micromamba
  T  the path TRAEFIK; or else micromamba
  C  a clone without changes
  B  build/release/ of this commit, which ./dev release builds
END
}

# run_part NAME [ARGUMENT...]
run_part() {
  [[ $# == 1 || ${part_synopsis[$1]} != "$1" ]] ||
    fail_usage "check: '$2' is not a part, and $1 takes no arguments"
  ${part_command[$1]} "${@:2}"
}

cmd_check() {
  local results=build/check word names=()
  usage_of_command=check_usage
  define_regular_parts
  [[ $* =~ ^(|--fresh)$ ]] || define_optional_parts
  case $* in
    help | --help | -h) check_usage ;;
    --list) print_steps "$results" ;;
    '') run_steps "$results" ;;
    --fresh) rm -rf "$results" && run_steps "$results" ;;
    *)
      for word; do
        [[ -n $word && -n ${part_command[$word]:-} ]] || break
        names+=("$word")
      done
      if ((${#names[@]} == $#)); then
        run_steps "$results" "${names[@]}"
      elif ((${#names[@]} != 1)); then
        fail_usage "check: '$word' is not a part, and only a single part takes arguments"
      elif [[ $2 == -- ]]; then  # arguments follow, even none or names of parts
        run_part "${names[0]}" "${@:3}"
      else
        run_part "${names[0]}" "${@:2}"
      fi
      ;;
  esac
}
