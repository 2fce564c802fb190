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
  bench sim [SEEDS]        measure the speed of the simulator
  bench overload           measure a cluster under up to ten times the load that it can handle
  bench listing            measure how listing a million keys delays writes
  bench stalls [OPTIONS]   measure how long commands on a million keys stall the loop
  bench metrics            measure the cost of scraping /metrics every second
  bench moving             measure import, export and restore of a million keys
  bench security           measure the cost of TLS and tokens
  bench WHAT [OPTIONS]     measure a cluster; WHAT is failover, transfer, snapshot, growth, join,
                           replace, watchers or leases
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
      build release bench_{cluster,history,snapshot,tree,watch_load}
      return
      ;;
    failover | transfer | snapshot | growth | join | replace | watchers | leases)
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
    sim | overload | listing | stalls | metrics | moving | security)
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
