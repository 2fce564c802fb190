#!/usr/bin/env bash
# Runs anchor's images on a real kubelet: in etcd's place under kubeadm, and from the Helm chart.
#
#   KUBE_BIN=DIRECTORY HELM=PROGRAM tests/kubelet/run.sh RUNTIME ANCHOR_IMAGE ETCD_IMAGE [TEST...]
#
# RUNTIME has Debian's containerd, runc and CNI plugins, unpacked. TEST is a class of
# kubelet_test.py. Exit code 77: this machine does not allow the namespaces of isolate.sh.
set -euo pipefail
umask 022

(($# >= 3)) || { echo "usage: $0 RUNTIME ANCHOR_IMAGE ETCD_IMAGE [TEST...]" >&2; exit 2; }
here=$(cd "$(dirname "$0")" && pwd)
root=$here/../..
programs=("${KUBE_BIN:?}"/kube{adm,ctl,let,-apiserver,-controller-manager,-scheduler}
  "$1"/usr/bin/{containerd,containerd-shim-runc-v2,ctr} "$1/usr/sbin/runc")
for program in "${programs[@]}" "${HELM:?}"; do
  [[ -x $program ]] || { echo "$program is missing" >&2; exit 1; }
done

# The test's user may be unable to read the repository, so it gets copies.
stage=$(mktemp -d /tmp/anchor-kubelet.XXXXXX)
trap 'rm -rf "$stage"' EXIT
trap 'jobs -p | xargs -r kill; wait; exit 130' INT TERM HUP
install -D -t "$stage/bin" "${programs[@]}"
install "$HELM" "$stage/bin/helm"
install -D -t "$stage/cni" "$1"/usr/lib/cni/{bridge,host-local,loopback}
cp -r "$here"/*.py "$here/config" "$root/tests/backup/failing_s3.py" \
  "$root/docs/operate/kubernetes.md" "$stage"
cp "$2" "$stage/anchor.tar"
cp "$3" "$stage/anchor-etcd.tar"
mv "$("$root/server/deploy/helm/package.sh" "$stage")" "$stage/chart.tgz"
"$root/.dev/version.sh" >"$stage/version"
chmod -R a+rX "$stage"

cd "$stage"
"$here/isolate.sh" env PATH="$stage/bin:/usr/sbin:/usr/bin:/sbin:/bin" \
  /usr/bin/python3 -B kubelet_test.py --quiet --failfast "${@:4}" &
wait $!
