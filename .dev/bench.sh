# shellcheck shell=bash disable=SC2154  # server_tests.sh has etcd_35
# ./dev bench: the measurements of docs/reference/performance.md.

bench_usage() {
  cat <<'END'
  bench [ARGUMENTS]        compare anchor's speed with etcd's
  bench etcd [OPTIONS]     compare anchor's etcd API with etcd, through the same client
  bench kubernetes [OPTIONS] [RECORDING]
                           compare anchor with etcd on the recorded writes of a control plane;
                           default: record Kubernetes' real programs, from conda-forge
  bench objects [OPTIONS]  compare anchor with etcd on gigabytes of Kubernetes' objects
  bench backup [--s3] [MEGABYTES [SECONDS]]
                           measure a continuous backup of such objects; default: 2000 MB, into a
                           directory. --s3: into MinIO, as for check s3
  bench bucket [MINUTES]   count idle agents' requests to S3 for this time (default: 80), and time a
                           restore at 40 ms a request
  bench cpu [OPTIONS]      measure CPU time and system calls per operation, for each thread
  bench instructions [OPTIONS] [DIRECTORY...]
                           count the instructions of a put, also for other versions
  bench idle [OPTIONS] [DIRECTORY...]
                           measure the CPU time of idle servers, also for other versions
  bench growth [OPTIONS]   find requests and commands whose cost grows with the data
  bench overload           measure a cluster under up to ten times the load that it can handle
  bench neighbours [OPTIONS]
                           measure a quiet client beside greedy ones, on anchor and on etcd
  bench listing            measure how listing a million keys delays writes
  bench stalls [OPTIONS]   measure how long commands on a million keys stall the loop
  bench metrics            measure the cost of scraping /metrics every second
  bench failover [OPTIONS] measure the time without writes after the leader is killed
  bench conditions [OPTIONS] [ROW...]
                           run anchor and etcd on slow links, disks and processors, and compare
                           anchor with the simulator's prediction; needs root
  bench history            measure the memory and time that a long history costs
  bench report             measure three days of records of five busy members, and their report
  bench build              only build the programs build/bench_*

--help after a measurement explains it. For those with servers, anchor's options follow "--",
BENCH_PROGRAMS names another directory with anchor and anchorctl, and BENCH_LEVEL a feature level.
etcd is Debian 13's version 3.5, unless BENCH_ETCD names a directory with etcd and etcdctl.
END
}

# Puts the etcd to compare with first in PATH.
choose_bench_etcd() {
  [[ -n ${BENCH_ETCD:-} ]] || fetch_etcd_35
  local directory=${BENCH_ETCD:-$etcd_35}
  [[ -x $directory/etcd && -x $directory/etcdctl ]] || fail "$directory lacks etcd or etcdctl"
  PATH=$(realpath "$directory"):$PATH
}

# Succeeds if these arguments of "bench kubernetes" name no recording. An option's value is neither
# an option nor a file.
records_control_plane() {
  while [[ ${1:-} == --?* && $1 != --help ]]; do
    shift
    [[ $# == 0 || $1 == --* || -f $1 ]] || shift
  done
  [[ $# == 0 || $1 == -- ]]
}

# Builds the measurements in Go, with Debian's sources of etcd's client.
build_bench_measure() {
  install_missing golang-etcd-server-dev golang-go
  GO111MODULE=off GOPATH=/usr/share/gocode CGO_ENABLED=0 \
    go build -o build/bench_measure ./tests/bench/measure
}

bench_report() {
  local records=build/bench-records TIMEFORMAT='the report took %R s'
  build release anchorctl bench_write_records
  rm -rf "$records"
  build/bench_write_records "$records"
  du -sh "$records"/*
  time build/anchorctl report "$records"/node? --html "$records/report.html" >"$records/report.txt"
  rm -r "$records"/node?
}

cmd_bench() {
  local targets=(anchor anchorctl launcher)
  [[ ${1:--} != -* ]] || set -- compare "$@"
  [[ ! $* =~ ^(bucket|report|build)\ --help$ ]] || set -- help
  case $1 in
    help) bench_usage && return ;;
    build | history)
      install_missing libbenchmark-dev
      configure release
      # Finds that library if it is new.
      cmake --preset release >/dev/null
      build release bench_{failover,history,watch_load}
      if [[ $1 == build ]]; then build_bench_measure; else build/bench_history "${@:2}"; fi
      return
      ;;
    report)
      bench_report
      return
      ;;
    bucket)
      [[ $* =~ ^bucket( [1-9][0-9]*)?$ ]] || fail "bench bucket takes only whole minutes, as in 80"
      [[ -z ${BENCH_PROGRAMS:-} ]] || fail "bench bucket measures only build/: unset BENCH_PROGRAMS"
      install_missing python3
      build release "${targets[@]}"
      MINUTES=${2:-80} exec tests/backup/run.sh build bucket_bench.Bench
      ;;
    instructions) install_missing valgrind ;;
    compare | etcd | objects | neighbours)
      [[ $1 != compare ]] || targets+=(bench_watch_load)
      choose_bench_etcd
      ;;
    backup)
      [[ " $* " != *' --s3 '* ]] || find_minio
      install_missing time
      ;;
    kubernetes)
      install_missing iproute2 openssl xz-utils
      choose_bench_etcd
      ! records_control_plane "${@:2}" || find_kubernetes
      ;;
    conditions)
      install_missing iproute2
      targets=(anchor anchor-sim relay)
      choose_bench_etcd
      ;;
    cpu) install_missing linux-perf time ;;
    failover) targets=(anchor bench_failover) ;;
    growth | idle | overload | listing | stalls | metrics) ;;
    *) fail "bench: unknown measurement '$1'; see ./dev bench help" ;;
  esac
  build release "${targets[@]}"
  build_bench_measure
  exec build/bench_measure "$@"
}
