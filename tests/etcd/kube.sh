#!/usr/bin/env bash
# Runs anchor in place of etcd under the real kubeadm and kube-apiserver. This script plays the
# kubelet: it starts the commands of kubeadm's manifests, and sends their probes.
#
#   KUBE_BIN=DIRECTORY tests/etcd/kube.sh BUILD_DIRECTORY
#
# Machine N is "cpN" at 10.77.0.N. It has a network namespace and a root directory of its own, in
# which etcd is anchor, as in the image. Nothing outside the script's namespaces can be reached.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
if (($$ != 1)); then
  as_root=()
  ((EUID == 0)) || as_root=(--map-root-user)
  unshare "${as_root[@]}" --net --mount --pid --fork --mount-proc true 2>/dev/null ||
    { echo "skipped: this test needs root or a user namespace" >&2; exit 77; }
  exec unshare "${as_root[@]}" --net --mount --pid --fork --kill-child --mount-proc "$0" "$@"
fi
KUBE_BIN=$(realpath "${KUBE_BIN:?must name the directory with kubeadm, kubectl and kube-apiserver}")
# shellcheck source=../cluster/harness/script_setup.sh
source "$here/../cluster/harness/script_setup.sh"
readonly image=$here/../../server/deploy/Dockerfile.etcd pki=/etc/kubernetes/pki
readonly manifests=/etc/kubernetes/manifests
declare -A pod_pids=()

# --- Machines -----------------------------------------------------------------------------------

create_network() {
  mount -t tmpfs tmpfs /run
  ip link set lo up
  ip link add switch type bridge
  ip address add 10.77.0.254/24 dev switch
  ip link set switch up
}

create_machine() {
  local n=$1 name
  ip netns add "cp$n"
  ip link add "port$n" type veth peer name eth0 netns "cp$n"
  ip link set "port$n" master switch up
  ip -n "cp$n" address add "10.77.0.$n/24" dev eth0
  for name in lo eth0; do ip -n "cp$n" link set "$name" up; done
  ip -n "cp$n" route add default via 10.77.0.254
  mkdir -p "cp$n"/{usr,dev,proc,sys,tmp,var/lib,opt/{kube,anchor,local},etc/kubernetes/pki/etcd}
  for name in bin sbin lib lib64; do ln -s "usr/$name" "cp$n/$name"; done
  ln -s /opt/anchor/anchor "cp$n/opt/local/etcd"
  # The compiler's runtime, where the program looks for it.
  ldd "$programs/anchor" | awk '$1 ~ /^lib(stdc\+\+|gcc_s)\./ { print $3 }' |
    xargs install -D --target-directory "cp$n/opt/lib/anchor"
  echo "127.0.0.1 localhost" >"cp$n/etc/hosts"
}

# become N COMMAND...: replaces this shell by the command on machine N, with the image's user and
# environment. The mounts exist only for that command.
become() {
  local variables user
  read -ra variables < <(sed -n 's/^ENV //p' "$image")
  user=$(sed -n 's/^USER //p' "$image")
  # shellcheck disable=SC2016
  exec ip netns exec "cp$1" unshare --uts sh -ec '
    hostname "$1"
    for name in usr dev proc sys; do mount --rbind "/$name" "$1/$name"; done
    mount --bind "$2" "$1/opt/kube"
    mount --bind "$3" "$1/opt/anchor"
    mount --bind "$1/opt/local" "$1/usr/local/bin"
    root=$1 && shift 3 && exec chroot "$root" "$@"' sh "cp$1" "$KUBE_BIN" "$programs" \
    setpriv --reuid "${user%:*}" --regid "${user#*:}" --keep-groups \
    env -i "${variables[@]}" "${@:2}"
}
on() { (become "$@"); }

kubeadm() {
  on "$1" timeout 100 /opt/kube/kubeadm "${@:2}" &>>"kubeadm$1.log" || fail "kubeadm ${*:2}"
}
kubectl() { on 1 /opt/kube/kubectl --kubeconfig /etc/kubernetes/super-admin.conf "$@"; }
etcdctl() {
  on 1 etcdctl --cacert $pki/etcd/ca.crt --cert $pki/etcd/healthcheck-client.crt \
    --key $pki/etcd/healthcheck-client.key --endpoints "https://${endpoint:-127.0.0.1}:2379" "$@"
}

# --- The kubelet's part -------------------------------------------------------------------------

container() { yq -r ".spec.containers[0] | $3" "cp$1$manifests/$2.yaml"; }

# start_pod N NAME [SED_SCRIPT]: runs the manifest's command, with the script's changes.
start_pod() {
  local words
  mapfile -t words < <(container "$1" "$2" '.command[]' |
    sed -e 's,^kube-,/opt/kube/&,' -e "${3:-}")
  become "$1" "${words[@]}" &>>"$2$1.log" &
  pod_pids[$2$1]=$!
}

# stop_pod N NAME SIGNAL
stop_pod() { { kill "-$3" "${pod_pids[$2$1]}" && wait "${pod_pids[$2$1]}"; } 2>/dev/null || true; }

# probe N KIND: prints the status of etcd's startupProbe, livenessProbe or readinessProbe.
probe() {
  local url
  # shellcheck disable=SC2016
  url=$(container "$1" etcd ".ports as \$ports | .$2.httpGet"' | .port as $port |
    ($ports // [] | map(select(.name == $port))[0].containerPort // $port) as $number |
    "\(.scheme)://\(.host):\($number)\(.path)"')
  ip netns exec "cp$1" curl -sS --max-time 15 -o /dev/null -w '%{http_code}' "$url"
}

await_probes() {
  local kind
  for kind in startup liveness readiness; do await 200 probe "$1" "${kind}Probe"; done
}

# kubeadm finds the members of etcd through the annotations of their pods, and needs their nodes.
publish_pod() {
  jq -n --arg name "cp$1" '{apiVersion: "v1", kind: "Node", metadata: {$name,
    annotations: {"kubeadm.alpha.kubernetes.io/cri-socket": "unix:///absent.sock"}}}' |
    kubectl create -f - >/dev/null
  yq ".metadata.name = \"etcd-cp$1\" | .spec.nodeName = \"cp$1\" |
    .metadata.annotations[\"kubernetes.io/config.mirror\"] = \"1\"" "cp$1$manifests/etcd.yaml" |
    kubectl create -f - >/dev/null
}

start_apiserver() {
  start_pod 1 kube-apiserver
  await ok kubectl get --raw /readyz
}

# --- Growing, failing and shrinking -------------------------------------------------------------

configuration_of() {
  local kind=$2 endpoint=$3
  cat <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: $kind
nodeRegistration: {name: cp$1, criSocket: "unix:///absent.sock"}
$endpoint
END
}

initialize() {
  local phase
  {
    configuration_of 1 InitConfiguration 'localAPIEndpoint: {advertiseAddress: 10.77.0.1}'
    printf '%s\n' --- 'apiVersion: kubeadm.k8s.io/v1beta4' 'kind: ClusterConfiguration' \
      "kubernetesVersion: $("$KUBE_BIN/kubeadm" version -o short)" 'controlPlaneEndpoint: 10.77.0.1'
  } >cp1/kubeadm.yaml
  for phase in certs/all kubeconfig/all etcd/local control-plane/apiserver; do
    kubeadm 1 init phase "${phase%/*}" "${phase#*/}" --config /kubeadm.yaml
  done
  start_pod 1 etcd
  await_probes 1
  start_apiserver
  kubeadm 1 init phase upload-config all --config /kubeadm.yaml
  kubeadm 1 init phase bootstrap-token --config /kubeadm.yaml
  publish_pod 1
}

# Prints the members' names, and marks learners.
members() {
  etcdctl member list -w json |
    jq -r '[.members[] | .name + if .isLearner then "?" else "" end] | sort | join(" ")'
}

# kubeadm adds a learner, writes the manifest, waits for the member, and promotes it.
join() {
  local n=$1 file joiner id
  for file in {ca,front-proxy-ca,etcd/ca}.{crt,key} sa.{key,pub} ../admin.conf; do
    cp "cp1$pki/$file" "cp$n$pki/$file"
  done
  configuration_of "$n" JoinConfiguration \
    "controlPlane: {localAPIEndpoint: {advertiseAddress: 10.77.0.$n}}
discovery: {file: {kubeConfigPath: /etc/kubernetes/admin.conf}}" >"cp$n/kubeadm.yaml"
  kubeadm "$n" join phase control-plane-prepare certs --config /kubeadm.yaml
  kubeadm "$n" join phase "${join_phase[@]}" --config /kubeadm.yaml &
  joiner=$!
  await .+ container "$n" etcd '.command[0]'
  id=$(etcdctl member list | awk -F', ' '$2 == "unstarted" && $6 == "true" { print $1 }')
  start_pod "$n" etcd
  wait "$joiner" || exit
  await_probes "$n"
  expect "$id, started, cp$n, https://10.77.0.$n:2380, https://10.77.0.$n:2379, false" \
    grep "cp$n" <(etcdctl member list)
  publish_pod "$n"
}

leave() {
  kubeadm "$1" reset phase remove-etcd-member
  stop_pod "$1" etcd TERM
  kubectl -n kube-system delete pod "etcd-cp$1" --force &>/dev/null
}

# Creates ConfigMaps one after another, and notes those that the API server has acknowledged.
write_until_stopped() {
  local number=0
  while [[ ! -e stop ]]; do
    ! kubectl create configmap "map$((++number))" --from-literal "number=$number" &>/dev/null ||
      echo "configmap/map$number" >>acknowledged
  done
}

await_more_writes() {
  local count=$(($(wc -l <acknowledged) + 3))
  await 1 awk "END { print (NR >= $count) }" acknowledged
}

grow_fail_and_shrink() {
  local writer
  touch acknowledged
  write_until_stopped &
  writer=$!
  join 2
  join 3
  expect 'cp1 cp2 cp3' members
  echo "kubeadm has grown the cluster to three members"

  etcdctl move-leader "$(etcdctl member list | awk -F', ' '$3 == "cp3" { print $1 }')" >/dev/null
  stop_pod 3 etcd KILL
  await_more_writes
  start_pod 3 etcd
  await_probes 3
  echo "the API server has outlived the leader"

  stop_pod 2 etcd KILL
  stop_pod 3 etcd KILL
  await 503 probe 1 readinessProbe
  expect 200 probe 1 livenessProbe
  start_pod 2 etcd
  start_pod 3 etcd
  await_probes 2
  await_probes 3
  await_more_writes
  echo "without a quorum, the survivor was alive but not ready"

  leave 3
  leave 2
  expect cp1 members
  await_more_writes
  touch stop
  wait "$writer"
  expect '' comm -23 <(sort acknowledged) <(kubectl get configmaps -o name | sort)
  echo "kubeadm has shrunk the cluster to one member, which has all $(wc -l <acknowledged) writes"
}

# --- There and back, with three members ---------------------------------------------------------

all_members=$(for n in 1 2 3; do echo "cp$n=https://10.77.0.$n:2380"; done | paste -sd,)

# Debian's etcd 3.4 knows two of kubeadm's flags under other names.
start_real_etcd() {
  local n
  for n in 1 2 3; do
    start_pod "$n" etcd 's,^etcd$,/usr/bin/etcd,; /--feature-gates/d
      s/--watch-prog/--experimental-watch-prog/; /^--initial-cluster-state/d
      s|^--initial-cluster=.*|--initial-cluster='"$all_members"'|'
  done
  for n in 1 2 3; do endpoint=10.77.0.$n await '.*is healthy.*' health; done
}
health() { etcdctl endpoint health 2>&1; }

# The manifests are those of kubeadm, each with the members of its time.
start_anchor() {
  local n
  for n in 1 2 3; do start_pod "$n" etcd; done
  for n in 1 2 3; do await 200 probe "$n" readinessProbe; done
}

stop_members() {
  local n
  for n in 1 2 3; do kill "-$1" "${pod_pids[etcd$n]}" || true; done 2>/dev/null
  for n in 1 2 3; do wait "${pod_pids[etcd$n]}" || true; done 2>/dev/null
}

stored() {
  etcdctl get '' --prefix -w json | jq -cS '.header.revision, .kvs[]'
  [[ $1 == *restore* ]] || etcdctl member list | sort
}

# Prints each object with its resourceVersion, except for those that change by themselves.
objects() {
  local kinds
  kinds=$(kubectl api-resources --verbs list -o name |
    grep -vE '^(leases|events|componentst)' | paste -sd,)
  kubectl get "$kinds" --all-namespaces -o json 2>/dev/null | jq -cS '.items[]' | sort
}

write_objects() {
  kubectl create namespace "$1"
  kubectl -n "$1" create secret generic key --from-literal "name=$1"
  kubectl -n "$1" create deployment web --image web
  kubectl -n "$1" create configmap brief
  kubectl label namespace default "last=$1" --overwrite
  kubectl -n "$1" delete configmap brief
} >/dev/null

# The step of the manual that makes etcd 3.4 store its consistent index.
flush() { etcdctl put flush 1 && etcdctl del flush; } >/dev/null

# move PREPARE_FUNCTION START_FUNCTION: the API server is the only writer, so it is stopped. A new
# one has no cache.
move() {
  local began without_store without_api
  objects >objects.before
  began=$EPOCHREALTIME
  stop_pod 1 kube-apiserver KILL
  flush
  etcdctl snapshot save /tmp/etcd.db &>>etcdctl.log
  stored "$1" >stored.before
  without_store=$EPOCHREALTIME
  stop_members TERM
  "$1" &>>etcdctl.log
  "$2"
  without_store=$(seconds_since "$without_store")
  diff stored.before <(stored "$1") >&2 || fail "$1 and $2 have changed the store"
  start_apiserver
  without_api=$(seconds_since "$began")
  diff objects.before <(objects) >&2 || fail "$1 and $2 have changed the objects"
  echo "$1, $2: $(wc -l <objects.before) objects kept their resourceVersions;" \
    "$without_store s without the store, $without_api s without the API"
}
seconds_since() { awk "BEGIN { printf \"%.1f\", $EPOCHREALTIME - $1 }"; }

keep_directories() { :; }
restore_directories() {
  local n
  for n in 1 2 3; do
    rm -r "cp$n/var/lib/etcd"
    ((n == 1)) || cp cp1/tmp/etcd.db "cp$n/tmp"
    on "$n" etcdctl snapshot restore /tmp/etcd.db --data-dir /var/lib/etcd --name "cp$n" \
      --initial-cluster "$all_members" --initial-advertise-peer-urls "https://10.77.0.$n:2380"
  done
}

# Prints "serves" or "refuses" once anchor on machine 1 does one of them.
verdict() {
  if [[ $(probe 1 readinessProbe) == 200 ]]; then echo serves; fi
  kill -0 "${pod_pids[etcd1]}" || echo refuses
}

# The API server acknowledges a write, and etcd is killed a moment later.
kill_under_load() {
  local n writer
  rm stop && : >acknowledged
  write_until_stopped &
  writer=$!
  await_more_writes
  kubectl create configmap last >/dev/null
  stop_members KILL
  echo configmap/last >>acknowledged
  touch stop
  stop_pod 1 kube-apiserver KILL
  wait "$writer"
  for n in 1 2 3; do start_pod "$n" etcd; done
  await 'serves|refuses' verdict
  echo "after etcd was killed under load, anchor $printed"
  if [[ $printed == refuses ]]; then
    expect '.*cannot take over from etcd.*Start etcd again.*' tail -n 1 etcd1.log
    stop_members TERM
    start_real_etcd
    flush
    stop_members TERM
    start_anchor
  fi
  start_apiserver
  expect '' comm -23 <(sort acknowledged) <(kubectl get configmaps -o name | sort)
  echo "anchor has all $(wc -l <acknowledged) acknowledged writes"
}

there_and_back() {
  stop_pod 1 kube-apiserver KILL
  stop_pod 1 etcd KILL
  rm -rf cp?/var/lib/etcd
  start_real_etcd
  start_apiserver
  write_objects on-etcd
  move keep_directories start_anchor
  write_objects on-anchor
  move restore_directories start_anchor
  write_objects after-restore
  move restore_directories start_real_etcd
  write_objects on-etcd-again
  kill_under_load
}

require ip jq yq etcd etcdctl "$KUBE_BIN"/{kubeadm,kubectl,kube-apiserver}
# The phase got a name of its own in kubeadm 1.33.
join_phase=(control-plane-join etcd)
! "$KUBE_BIN/kubeadm" join phase --help | grep -q etcd-join || join_phase=(etcd-join)
create_network
for n in 1 2 3; do create_machine "$n"; done
initialize
echo "$("$KUBE_BIN/kube-apiserver" --version) serves on anchor, started with kubeadm's manifest"
grow_fail_and_shrink
there_and_back
echo "passed in $SECONDS s"
