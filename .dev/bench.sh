# shellcheck shell=bash
# ./dev bench: the measurements of docs/reference/performance.md.

readonly bench_packages=(etcd-client etcd-server golang-etcd-server-dev golang-go)

bench_usage() {
  cat <<'END'
  bench [ARGUMENTS]        compare anchor's speed with etcd's
  bench etcd [OPTIONS]     compare anchor's etcd API with etcd, through the same client
  bench objects [OPTIONS]  compare anchor with etcd on gigabytes of Kubernetes' objects
  bench backup [--s3] [MEGABYTES [SECONDS]]
                           measure a continuous backup of such objects; default: 2000 MB, into a
                           directory. --s3: into MinIO, as for s3
  bench cpu [OPTIONS]      measure CPU time and system calls per operation, for each thread
  bench overload           measure a cluster under up to ten times the load that it can handle
  bench listing            measure how listing a million keys delays writes
  bench stalls [OPTIONS]   measure how long commands on a million keys stall the loop
  bench metrics            measure the cost of scraping /metrics every second
  bench failover [OPTIONS] measure the time without writes after the leader is killed
  bench build              only build the programs build/bench_*
END
}

cmd_bench() {
  case ${1:-} in
    help)
      bench_usage
      return
      ;;
    build)
      install_missing libbenchmark-dev
      configure release
      # Finds that library if it is new.
      cmake --preset release >/dev/null
      build release bench_{cluster,history,watch_load}
      return
      ;;
    failover)
      build release bench_cluster
      exec build/bench_cluster "$@"
      ;;
    cpu)
      install_missing linux-perf time
      build release anchor anchorctl
      exec tests/bench/cpu.sh "${@:2}"
      ;;
    etcd)
      install_missing "${bench_packages[@]}"
      build release anchor anchorctl
      exec tests/bench/etcd_api.sh "${@:2}"
      ;;
    objects | backup)
      [[ ${2:-} != --s3 ]] || find_minio
      install_missing "${bench_packages[@]}" time
      build release anchor anchorctl
      exec "tests/bench/$1.sh" "${@:2}"
      ;;
    overload | listing | stalls | metrics)
      install_missing time
      local script=tests/bench/$1.sh
      shift
      build release all
      exec "$script" "$@"
      ;;
  esac
  install_missing "${bench_packages[@]}"
  build release all bench_watch_load
  exec tests/bench/run.sh "$@"
}
