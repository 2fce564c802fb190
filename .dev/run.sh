# shellcheck shell=bash
# ./dev run: three servers on this machine.

run_directory=build/run
scheme=http
readonly node_count=3
declare -A node_of=()  # the number of the node that runs as this process

require_free_ports() {
  local number port
  for ((number = 1; number <= node_count; ++number)); do
    for port in $((9000 + number)) $((8000 + number)); do
      if (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then
        fail "port $port is in use; stop the other cluster or program first"
      fi
    done
  done
}

# Starts the node in a session of its own, so that Ctrl-C does not reach it: stop_nodes() sends it
# SIGTERM. The node also gets SIGTERM if this script dies.
start_node() {
  local number=$1 tls=()
  [[ $scheme == http ]] || tls=(--tls-ca "$run_directory/ca.crt" --tls-client-auth request
    --tls-cert "$run_directory/node$number.crt" --tls-key "$run_directory/node$number.key")
  setsid setpriv --pdeathsig TERM build/anchor "${tls[@]}" \
    --id "node$number" --port $((9000 + number)) --http-port $((8000 + number)) \
    --dir "$run_directory/node$number" --bootstrap-expect "$node_count" \
    --peers localhost:9001,localhost:9002,localhost:9003 \
    </dev/null >>"$run_directory/node$number.log" 2>&1 &
  node_of[$!]=$number
}

stop_nodes() {
  trap '' INT TERM HUP
  local process deadline=$((SECONDS + 10))
  for process in "${!node_of[@]}"; do
    kill -TERM "$process" 2>/dev/null || true
  done
  for process in "${!node_of[@]}"; do
    while kill -0 "$process" 2>/dev/null && ((SECONDS < deadline)); do
      sleep 0.05
    done
    kill -KILL "$process" 2>/dev/null || true
  done
  wait "${!node_of[@]}" || true
}

report_end_of_node() {
  local number=$1 status=$2
  echo "node$number has stopped unexpectedly with exit code $status; the end of its log:"
  tail -n 5 "$run_directory/node$number.log" | sed 's/^/  /'
}

every_node_is_ready() {
  local number url
  for number in "${node_of[@]}"; do
    url=$scheme://127.0.0.1:$((8000 + number))/readyz
    curl --silent --fail --max-time 1 --cacert "$run_directory/ca.crt" --output /dev/null "$url" ||
      return 1
  done
}

# The servers get new certificates at each start, so that those never expire.
create_certificates() {
  local number
  [[ -f $run_directory/ca.crt ]] || build/anchorctl cert ca --dir "$run_directory"
  for ((number = 1; number <= node_count; ++number)); do
    build/anchorctl cert server "node$number" --host localhost,127.0.0.1 \
      --dir "$run_directory" --force
  done
}

readonly tls_endpoints=https://127.0.0.1:8001,https://127.0.0.1:8002,https://127.0.0.1:8003

# Fails until all servers are connected to each other. Ignores the user's configuration file.
enable_access_control() {
  local token=$run_directory/root.token
  local -x ANCHOR_ENDPOINTS=$tls_endpoints ANCHOR_TLS_CA=$run_directory/ca.crt
  local -x XDG_CONFIG_HOME=$PWD/$run_directory
  [[ -s $token ]] || (umask 077 && build/anchorctl user add root --role root >"$token") || return 1
  ANCHOR_TOKEN=$(<"$token") build/anchorctl auth enable
}

announce_ready_with_tls() {
  local attempts=0 problem
  until problem=$(enable_access_control 2>&1); do
    ((++attempts < 20)) || fail "cannot enable access control (--fresh starts over): $problem"
    sleep 0.2
  done
  cat <<END
cluster ready, with TLS and access control
export ANCHOR_ENDPOINTS=$tls_endpoints
export ANCHOR_TLS_CA=$run_directory/ca.crt ANCHOR_TOKEN=\$(cat $run_directory/root.token)
build/anchorctl role set app --read app/ --write app/
shop=\$(build/anchorctl user add shop --role app)
ANCHOR_TOKEN=\$shop build/anchorctl put app/greeting hello
ANCHOR_TOKEN=\$shop build/anchorctl put other hello    # forbidden
curl --cacert \$ANCHOR_TLS_CA --oauth2-bearer \$shop https://127.0.0.1:8002/kv/app/greeting
build/anchorctl user remove shop
END
}

announce_ready() {
  [[ $scheme == http ]] || { announce_ready_with_tls; return; }
  echo "cluster ready"
  echo "curl -X PUT --data-binary 'hello' http://127.0.0.1:8001/kv/greeting"
  echo "curl http://127.0.0.1:8002/kv/greeting"
  echo "# in a browser: http://127.0.0.1:8001/console"
}

report_ended_nodes() {
  local process status
  for process in "${!node_of[@]}"; do
    kill -0 "$process" 2>/dev/null && continue
    status=0
    wait "$process" 2>/dev/null || status=$?
    report_end_of_node "${node_of[$process]}" "$status"
    unset "node_of[$process]"
  done
}

# Reports nodes that end, until a signal arrives or no node is left.
watch_nodes() {
  local ready=false
  while
    report_ended_nodes
    ((${#node_of[@]} > 0))
  do
    if [[ $ready == false ]] && every_node_is_ready; then
      ready=true
      announce_ready
    fi
    # In the background, so that traps run immediately and bash does not report killed nodes.
    sleep 0.2 &
    wait $! 2>/dev/null
  done
  fail "all nodes have stopped"
}

cmd_run() {
  # A script that was started in the background ignores SIGINT and cannot trap it.
  if [[ $(trap -p INT) == "trap -- '' SIGINT" ]]; then
    exec env --default-signal=INT ./dev run "$@"
  fi
  local fresh=false number option
  for option in "$@"; do
    case $option in
      --fresh) fresh=true ;;
      --tls) scheme=https run_directory=build/run-tls ;;
      *) fail_usage "run: the options are --fresh and --tls" ;;
    esac
  done
  require_free_ports
  [[ -x build/anchor && -x build/anchorctl ]] ||
    echo "The first build takes some minutes. The cluster then starts by itself."
  # Users also need anchorctl to try the cluster.
  build release anchor anchorctl
  [[ $fresh == false ]] || rm -rf "$run_directory"
  mkdir -p "$run_directory"
  [[ $scheme == http ]] || create_certificates >/dev/null
  trap 'stop_nodes; exit 0' INT TERM HUP
  for ((number = 1; number <= node_count; ++number)); do
    start_node "$number"
  done
  echo "logs: $run_directory/node1.log to node$node_count.log; press Ctrl-C to stop the cluster"
  watch_nodes
}
