"""A cluster of one node, which `kubeadm init` creates with anchor's image in etcd's place."""

import os
import shutil
import socket
from pathlib import Path
from string import Template

import addons
import images
import kube
from host import ADDRESS, PATIENCE, STAGE, VERSION, CommandFailed, eventually, run, say, start

CONTROL_PLANE = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
ETCD_IMAGE = f"anchor.test/etcd:{VERSION}"
CONFIG = STAGE / "config"


def require_isolation():
    outside_id = Path("/proc/self/uid_map").read_text().split()[1]
    interfaces = run("ip", "-brief", "link", "show", "up")
    assert outside_id != "0" and not interfaces, "start this test with run.sh, which isolates it"


def create_file_systems():
    """Everything that the node writes is in memory, and vanishes with the namespaces."""
    for directory in ("/run", "/var/lib", "/var/log", "/opt"):
        run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", directory)
    shutil.copytree(STAGE / "cni", "/opt/cni")
    etc = Path("/run/etc")
    (etc / "cni").mkdir(parents=True)
    shutil.copy(CONFIG / "pods.conflist", etc / "cni")
    for name in ("passwd", "group", "ld.so.cache", "os-release"):
        shutil.copy(f"/etc/{name}", etc)
    (etc / "hosts").write_text(f"127.0.0.1 localhost\n{ADDRESS} node\n")
    (etc / "resolv.conf").write_text(f"nameserver {ADDRESS}\n")
    (etc / "machine-id").write_text(os.urandom(16).hex())
    run("mount", "--bind", etc, "/etc")
    os.environ["TMPDIR"] = "/run"


def create_network():
    socket.sethostname("node")
    run("ip", "link", "set", "lo", "up")
    # Without an address of its own, a bridge changes its MAC address as pods come and go.
    run("ip", "link", "add", "pods", "address", "02:00:00:00:00:01", "up", "type", "bridge")
    run("ip", "address", "add", f"{ADDRESS}/24", "dev", "pods")


def start_runtime(kubernetes):
    start("containerd", "--config", CONFIG / "containerd.toml")
    eventually("containerd answers", lambda: images.ctr("version"))
    images.load(STAGE / "anchor.tar")
    images.load(STAGE / "anchor-etcd.tar")
    images.tag(f"docker.io/library/anchor-etcd:{VERSION}", ETCD_IMAGE)
    images.load_program("anchor.test/pause:test", "sleep", "infinity")
    for program in CONTROL_PLANE:
        images.load_program(f"anchor.test/{program}:{kubernetes}", program)


def initialize(kubernetes):
    template = Template((CONFIG / "kubeadm.yaml").read_text())
    Path("/run/kubeadm.yaml").write_text(template.substitute(kubernetes=kubernetes, anchor=VERSION))
    kubeadm = start("kubeadm", "init", "--config=/run/kubeadm.yaml")
    last_manifest = Path("/etc/kubernetes/manifests/kube-scheduler.yaml")
    eventually("kubeadm has written", lambda: last_manifest.exists() or kubeadm.poll())
    start(
        *("kubelet", "--config", CONFIG / "kubelet.yaml", "--node-ip", ADDRESS),
        "--kubeconfig=/etc/kubernetes/kubelet.conf",
    )
    assert kubeadm.wait(2 * PATIENCE) == 0, "kubeadm init has failed"
    os.environ["KUBECONFIG"] = "/etc/kubernetes/admin.conf"


def create():
    require_isolation()
    create_file_systems()
    create_network()
    kubernetes = run("kubeadm", "version", "--output=short").strip()
    start_runtime(kubernetes)
    initialize(kubernetes)
    kube.start_proxy()
    addons.serve_dns()
    addons.supply_volumes()
    eventually("the node is ready", lambda: kube.is_ready(kube.get("/api/v1/nodes/node")))
    labels = {"pod-security.kubernetes.io/enforce": "restricted"}
    kube.create(
        apiVersion="v1", kind="Namespace", metadata={"name": kube.NAMESPACE, "labels": labels}
    )
    eventually("pods can be created", lambda: kube.kubectl("get", "serviceaccount", "default"))
    say(f"kubeadm has created a cluster of Kubernetes {kubernetes} on anchor {VERSION}")


def print_logs():
    """For a failed test. The logs vanish with the namespaces."""
    for log in sorted(Path("/var/log").glob("*.log")) + sorted(Path("/var/log/pods").glob("*/*/*")):
        print(f"--- {log}")
        for line in log.read_text(errors="replace").splitlines()[-15:]:
            print(line[:400])
    try:
        print(kube.kubectl("get", "pods,pvc", "--all-namespaces"))
        print(kube.kubectl("get", "events", "--field-selector=type=Warning"))
    except CommandFailed as error:
        print(error)
