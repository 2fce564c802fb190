# shellcheck shell=bash
# The tests of the Helm chart and the images on a real kubelet.

# Unpacks Debian's container runtime into the directory. Installed, it would run as a service.
unpack_container_runtime() {
  local target=$1 package
  [[ ! -x $target/usr/bin/containerd ]] || return 0
  command -v apt-get >/dev/null ||
    skip "containerd, runc and the CNI plugins are missing: unpack Debian's packages into $target"
  rm -rf "$target" "$target.part"
  mkdir -p "$target.part"
  (cd "$target.part" && apt-get -qq download containerd containernetworking-plugins runc) ||
    fail "apt cannot download containerd, runc and the CNI plugins; run apt-get update"
  for package in "$target.part"/*.deb; do dpkg-deb --extract "$package" "$target.part/root"; done
  mv "$target.part/root" "$target"
  rm -r "$target.part"
}

check_helm_chart() {
  (($# <= 1)) || fail_usage "helm-chart: the only argument is the directory with the images"
  local images=${1:-build/release} runtime=build/container-runtime image architecture
  (($# == 1)) || require_current_release
  architecture=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
  for image in "$images"/anchor{,-etcd}-"$(.dev/version.sh)-image-$architecture.tar"; do
    [[ -f $image ]] || fail "$image is missing; run ./dev release"
  done
  find_kubernetes
  find_conda_program HELM kubernetes-helm helm
  command -v busybox >/dev/null || install_missing busybox
  install_missing dnsmasq-base iproute2 libseccomp2 openssl python3 python3-yaml
  PATH=$KUBE_BIN:$PATH /usr/bin/python3 -B tests/kubernetes/chart_test.py
  build release anchor anchorctl
  unshare --map-root-user --net true || skip "this machine allows no user namespaces"
  as_root env HELM="$HELM" PROGRAMS=build /usr/bin/python3 -B tests/kubernetes/chart_pods_test.py
  unpack_container_runtime "$runtime"
  as_root env KUBE_BIN="$KUBE_BIN" HELM="$HELM" tests/kubelet/run.sh "$runtime" \
    "$images"/anchor{,-etcd}-"$(.dev/version.sh)-image-$architecture.tar"
}
