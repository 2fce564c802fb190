#!/usr/bin/env bash
# Runs Kubernetes' API server, controller manager and scheduler on one anchor server, and records
# their writes while the program in this folder deploys manifests/ and plays the kubelets.
#
#   KUBE_BIN=DIRECTORY record.sh BUILD_DIRECTORY DEPLOYMENTS OUTPUT.xz
#
# All programs run in namespaces of their own. The network has only a loopback interface and no
# route out, and all processes end with this script. No container runs, and no image is pulled.
set -euo pipefail

if [[ $# != 3 || ! $2 =~ ^[1-9][0-9]*$ ]]; then
  echo "usage: record.sh BUILD_DIRECTORY DEPLOYMENTS OUTPUT.xz" >&2
  exit 2
fi
readonly deployments=$2 limit=$((180 + 5 * $2))
if (($$ != 1)); then
  isolated=(unshare --net --mount --pid --fork --kill-child --mount-proc)
  ((EUID == 0)) || isolated+=(--map-root-user)
  "${isolated[@]}" true 2>/dev/null ||
    { echo "skipped: recording a control plane needs root or a user namespace" >&2; exit 77; }
  # The recorder has its own limit. This one covers the rest of the script.
  exec timeout --foreground --signal KILL $((limit + 600)) "${isolated[@]}" "$0" "$@"
fi
here=$(cd "$(dirname "$0")" && pwd)
output=$(realpath "$3")
KUBE_BIN=$(realpath -m "${KUBE_BIN:?must name the directory with the programs of Kubernetes}")
for program in "$KUBE_BIN"/kube-{apiserver,controller-manager,scheduler} ip openssl xz; do
  PATH=$PATH:/usr/sbin type -P "$program" >/dev/null ||
    { echo "skipped: $program is missing; ./dev bench kubernetes installs it" >&2; exit 77; }
done
# shellcheck source=../../../cluster/harness/script_setup.sh
source "$here/../../../cluster/harness/script_setup.sh"
# The API server refuses to advertise an address of 127.0.0.0/8.
readonly api_host=10.77.0.1 certificate=$scratch/certificates/apiserver.crt
readonly api=https://$api_host:6443

create_network() {
  ip link set lo up
  ip address add "$api_host/32" dev lo
  [[ $(ip -oneline link show up | wc -l) == 1 && -z $(ip route) ]] ||
    fail "the network is not isolated"
}

start_apiserver() {
  openssl ecparam -name prime256v1 -genkey -noout -out accounts.key
  echo "$token,admin,admin,system:masters" >tokens.csv
  "$KUBE_BIN/kube-apiserver" --etcd-servers "http://$ANCHOR_ENDPOINTS" --cert-dir certificates \
    --bind-address "$api_host" --advertise-address "$api_host" --allow-privileged \
    --service-cluster-ip-range 10.96.0.0/12 --token-auth-file tokens.csv \
    --authorization-mode RBAC --service-account-issuer https://kubernetes.default.svc \
    --service-account-{key,signing-key}-file=accounts.key &>apiserver.log &
  await ok curl -sS --max-time 10 --cacert "$certificate" -H "Authorization: Bearer $token" \
    "$api/readyz"
}

start_controllers() {
  cat >kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{name: bench, cluster: {server: "$api", certificate-authority: "$certificate"}}]
users: [{name: bench, user: {token: "$token"}}]
contexts: [{name: bench, context: {cluster: bench, user: bench}}]
current-context: bench
END
  # On a busy machine, the default deadlines would end a program that renews its lease late.
  local options=(--kubeconfig kubeconfig --secure-port 0 --kube-api-qps 100 --kube-api-burst 200
    --leader-elect-lease-duration 120s --leader-elect-renew-deadline 100s)
  "$KUBE_BIN/kube-controller-manager" "${options[@]}" --root-ca-file "$certificate" \
    --service-account-private-key-file accounts.key --node-monitor-grace-period 10m \
    --allocate-node-cidrs --cluster-cidr 10.128.0.0/9 --flex-volume-plugin-dir plugins \
    &>controller-manager.log &
  "$KUBE_BIN/kube-scheduler" "${options[@]}" &>scheduler.log &
}

create_network
GO111MODULE=off GOPATH=/usr/share/gocode go build -o recorder "$here"/*.go
token=$(openssl rand -hex 16)
# The recorder begins at the first revision, which must still be in the history.
open_cluster "$scratch" --size 1 -- --disk-reserve 0 --history-bytes 256MiB
cluster up
start_apiserver
start_controllers
echo "recording $("$KUBE_BIN/kube-apiserver" --version), for at most $limit seconds" >&2
./recorder --store "$ANCHOR_ENDPOINTS" --api "$api" --ca "$certificate" --token "$token" \
  --deployments "$deployments" --limit "${limit}s" >recording
xz -3 --stdout recording >"$output.new"
mv "$output.new" "$output"
