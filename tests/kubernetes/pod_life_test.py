"""pod_life_test.py PROGRAMS [PATTERN]: what a pod's life does to its member, with kustomize.

PATTERN selects scenarios by their descriptions.
"""

import contextlib
import http.client
import itertools
import json
import re
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

from imitation import DOMAIN, IMAGE, NAMESPACE, Namespace, Pod, eventually, isolate, shell
from rendering import ROOT, kustomize

MANUAL = (ROOT / "docs/operate/kubernetes.md").read_text()


def names(*numbers):
    """Takes the arguments of range()."""
    return [f"anchor-{number}" for number in range(*numbers)]


class Cluster(Namespace):
    """The objects of an overlay, and a client that writes all the time."""

    def __init__(self, overlay, ipv6=False):
        super().__init__(ipv6)
        objects = kustomize(f"overlays/{overlay}")
        self.set = objects["StatefulSet/anchor"]
        self.service = objects[f"Service/{self.set['spec']['serviceName']}"]
        self.container = self.set["spec"]["template"]["spec"]["containers"][0]
        self.servers = {}  # the pods that exist now, by name
        self.token = ""  # the client's, once access control is on
        self.cluster_id = None
        self.acknowledged = []
        self.over = threading.Event()

    def write(self):
        for number in itertools.count():
            if self.over.wait(0.05):
                return
            if pods := list(self.servers.values()):
                pod, key = pods[number % len(pods)], f"k{number}"
                headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
                with contextlib.suppress(OSError, http.client.HTTPException):
                    if pod.request("PUT", f"/kv/{key}", headers, timeout=2) == 200:
                        self.acknowledged.append(key)

    def replace_argument(self, flag, argument):
        """Replaces an argument of future pods."""
        arguments = self.container["args"]
        arguments[[each.split("=")[0] for each in arguments].index(flag)] = argument

    def start(self, pod_names):
        """Starts pods together, at new addresses and without DNS records."""
        pods = [Pod(self, self.set, name) for name in pod_names]
        for pod in pods:
            pod.start()
            self.servers[pod.name] = pod
        return pods

    def show(self, listed=None, named=None):
        """Publishes these pods in DNS, by default all."""
        self.publish(self.service, self.servers.values() if listed is None else listed, named)

    def reconcile(self, replicas=None):
        """Starts the missing pods and publishes all, as Kubernetes does. Returns the new pods."""
        wanted = names(replicas or self.set["spec"]["replicas"])
        started = self.start([name for name in wanted if name not in self.servers])
        self.show()
        return started

    def terminate(self, name):
        self.servers[name].terminate()
        del self.servers[name]

    def vanish(self, *pod_names):
        for name in pod_names:
            self.servers.pop(name).vanish()

    def ctl(self, line, name="anchor-0"):
        token = {"ANCHOR_TOKEN": self.token} if self.token else {}
        return self.servers[name].run("anchorctl", "--timeout=60s", *line.split(), **token)

    def membership(self, name="anchor-0"):
        return json.loads(self.ctl("member list -o json", name))

    def leader(self):
        def leaders():
            return [each["id"] for each in self.membership()["members"] if each["leader"]]

        return self.servers[eventually("there is a leader", leaders)[0]]

    def knows_voters(self, name, count):
        membership = self.membership(name)
        self.cluster_id = self.cluster_id or membership["cluster_id"]
        assert membership["cluster_id"] == self.cluster_id, "the pods have a new cluster"
        members = sorted((each["id"], each["learner"]) for each in membership["members"])
        assert members == [(each, False) for each in names(count)], members
        return not membership.get("change")

    def verify(self, count):
        """Waits until `count` pods are the voters of the original cluster, and accept writes.

        Checks that each pod has all acknowledged writes.
        """
        for name in names(count):
            self.servers[name].await_ready()
            eventually(f"{name} knows {count} voters", lambda: self.knows_voters(name, count))
        before = len(self.acknowledged)
        eventually("a write succeeds", lambda: len(self.acknowledged) > before)
        acknowledged = set(self.acknowledged)
        for name in names(count):
            lost = acknowledged - set(self.ctl("ls", name).split())
            assert not lost, f"{name} lacks the acknowledged writes {lost}"


def expect_waiting(pods):
    """Checks that pods find each other in DNS, but create no cluster."""
    for pod in pods:
        pod.daemon.await_log("stands for")
    time.sleep(2)  # ten rounds of the bootstrap protocol
    for pod in pods:
        pod.await_alive()
        assert not pod.probe("readiness")
        assert "member of a cluster" not in pod.daemon.log()


def expect_pre_stop_transfers_only_from_leader(cluster):
    """preStop prints the new leader if it has transferred leadership."""
    leader = cluster.leader()
    follower = next(pod for pod in cluster.servers.values() if pod != leader)
    assert follower.pre_stop() == ""
    assert re.match(r"anchor-\d", leader.pre_stop())
    assert cluster.leader() != leader


def move_all_with_stale_names(cluster):
    """Moves all pods. At first their own names keep the old addresses."""
    old = list(cluster.servers.values())
    cluster.vanish(*names(3))
    cluster.show(cluster.start(names(3)), old)
    cluster.servers["anchor-0"].await_alive()
    cluster.show()
    cluster.verify(3)


def create_tls_secret(cluster):
    """Runs the commands of the manual."""
    commands = re.search(r"```sh\n([^`]*)```", MANUAL)[1]
    variables = f"PATH={IMAGE}:$PATH NAME=anchor NAMESPACE={NAMESPACE}"
    shell(f"cd {cluster.directory}; {variables}\n{commands}")
    files = (cluster.directory / "tls").iterdir()
    cluster.secrets["anchor-tls"] = {file.name: file.read_text() for file in files}


def expect_service_names_accepted(cluster, scheme):
    for name in "anchor", f"anchor.{NAMESPACE}.svc", f"anchor.{DOMAIN}":
        headers = {"Host": f"{name}:8001", "Origin": f"{scheme}://{name}:8001"}
        assert cluster.servers["anchor-0"].request("PUT", "/kv/page", headers) == 200, name


def expect_rollout_refused_while_pod_is_down(cluster):
    """Runs the manual's check before a rollout."""
    found = re.search(r"^kubectl exec (\S+) -- (.*) && kubectl rollout", MANUAL, re.MULTILINE)
    pod, command = cluster.servers[found[1]], found[2].split()
    eventually("the check allows a rollout", lambda: pod.run(*command))
    cluster.vanish("anchor-2")
    try:
        raise AssertionError(f"the check allows a rollout: {pod.run(*command)}")
    except RuntimeError as error:
        assert "anchor-2" in str(error), error
    cluster.reconcile()
    cluster.verify(3)


def restarts(cluster):
    """start before their DNS records exist, and survive a rolling restart"""
    cluster.show([])
    for pod in cluster.start(names(3)):
        pod.daemon.await_log("cannot resolve")
    cluster.show()
    cluster.verify(3)
    expect_service_names_accepted(cluster, "http")
    expect_pre_stop_transfers_only_from_leader(cluster)
    for name in reversed(names(3)):
        cluster.terminate(name)
        cluster.reconcile()
        cluster.servers[name].await_ready()
    cluster.verify(3)


def failures(cluster):
    """survive new addresses and a lost volume"""
    cluster.reconcile()
    cluster.verify(3)
    expect_rollout_refused_while_pod_is_down(cluster)
    cluster.vanish(cluster.leader().name)
    cluster.reconcile()
    cluster.verify(3)
    move_all_with_stale_names(cluster)

    cluster.vanish("anchor-1")
    cluster.delete_claim("data-anchor-1")
    (empty,) = cluster.reconcile()
    empty.daemon.await_log("anchorctl member remove anchor-1")
    eventually("the pod exits with code 11", lambda: empty.daemon.process.poll() == 11)
    cluster.ctl("member remove anchor-1 --yes")
    empty.start()
    cluster.verify(3)


def scaling(cluster):
    """scale up and down as one cluster"""
    first = cluster.reconcile()
    cluster.verify(3)
    # DNS shows three new pods only each other.
    cluster.show([], first)
    added = cluster.start(names(3, 6))
    cluster.show(added, first + added)
    expect_waiting(added)
    cluster.reconcile(7)
    cluster.verify(7)
    for name in reversed(names(3, 7)):
        cluster.ctl(f"member remove {name} --yes")
        cluster.terminate(name)
        cluster.delete_claim(f"data-{name}")
    cluster.verify(3)
    cluster.reconcile(5)
    cluster.verify(5)


def lost_founders(cluster):
    """start as five, and create no second cluster when all founders lose their volumes"""
    cluster.reconcile()
    cluster.verify(5)
    for name in names(3):
        cluster.vanish(name)
        cluster.delete_claim(f"data-{name}")
    expect_waiting(cluster.reconcile())
    survivor = cluster.servers["anchor-4"]
    eventually("a pod without quorum is unready", lambda: not survivor.probe("readiness"))
    survivor.await_alive()


def secured(cluster):
    """work with TLS and access control"""
    create_tls_secret(cluster)
    cluster.reconcile()
    cluster.verify(3)
    expect_service_names_accepted(cluster, "https")
    cluster.token = cluster.ctl("user add root --role root").strip()
    cluster.ctl("auth enable")

    without_token = cluster.leader()
    cluster.terminate(without_token.name)
    assert "handed leadership over" in without_token.daemon.log()
    cluster.reconcile(5)
    cluster.verify(5)

    cluster.ctl("role set operator --operate")
    cluster.secrets["anchor-operator"] = {"token": cluster.ctl("user add pre-stop --role operator")}
    for pod in cluster.servers.values():
        pod.update_secrets()
    expect_pre_stop_transfers_only_from_leader(cluster)
    cluster.ctl("cluster health")


def srv_records(cluster):
    """create and join a cluster through SRV records"""
    create_tls_secret(cluster)
    cluster.replace_argument("--peers", "--peers=_peer._tcp.anchor-peers")
    cluster.show([])
    for pod in cluster.start(names(4)):
        pod.daemon.await_log("no SRV records")
    cluster.show()
    cluster.verify(4)


def advertised_ips(cluster):
    """find moved members through AAAA records"""
    # Only --peers can lead to members that advertise IP addresses.
    env = cluster.container["env"]
    next(each for each in env if each["name"] == "ANCHOR_LISTEN")["value"] = "::"
    env.append({"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}})
    cluster.replace_argument("--advertise", "--advertise=[$(POD_IP)]:9001")
    cluster.reconcile()
    cluster.verify(3)
    move_all_with_stale_names(cluster)


def counted_bootstrap(cluster):
    """wait while DNS lists more servers than --bootstrap-expect"""
    cluster.replace_argument("--founders", "--bootstrap-expect=3")
    pods = cluster.start(names(6))
    # To the first three pods, this looks like a partition from the others.
    cluster.vanish(*names(3, 6))
    cluster.show(pods)
    expect_waiting(pods[:3])
    pods[0].daemon.await_log("use --founders")
    cluster.show()
    cluster.verify(3)


OVERLAYS = {
    restarts: "three",
    failures: "three",
    scaling: "three",
    lost_founders: "five",
    secured: "tls",
    srv_records: "tls",
    advertised_ips: "three",
    counted_bootstrap: "three",
}


def passes(scenario):
    with Cluster(OVERLAYS[scenario], ipv6=scenario is advertised_ips) as cluster:
        threading.Thread(target=cluster.write).start()
        try:
            scenario(cluster)
            print(f"ok: pods {scenario.__doc__}", flush=True)
            return True
        except Exception:
            print(f"{cluster.logs()}FAILED: pods {scenario.__doc__}\n{traceback.format_exc()}")
            return False
        finally:
            cluster.over.set()


def main(programs, pattern=""):
    isolate(programs)
    scenarios = [each for each in OVERLAYS if re.search(pattern, each.__doc__)]
    if not scenarios:
        sys.exit(f"no scenario matches '{pattern}'")
    with ThreadPoolExecutor(len(scenarios)) as pool:
        sys.exit(0 if all(pool.map(passes, scenarios)) else 1)


if __name__ == "__main__":
    main(*sys.argv[1:])
