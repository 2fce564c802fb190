"""Runs the chart's rendered commands with real servers, in namespaces that end with the test.

Needs busybox, openssl, helm in the variable HELM, and the directory of anchor in PROGRAMS.
"""

import json
import os
import shutil
import signal
import socket
import ssl
import sys
import time
import unittest
from pathlib import Path

import chart_test
from chart_test import ROOT, find, render, run
from rendered_pods import HOST, PROGRAMS, SERVFAIL, Dns, Pod, prepare_host

sys.path.append(str(ROOT / "tests/backup"))
from failing_s3 import FailingS3  # noqa: E402

PEERS = "anchor-peers.store.svc.cluster.local"
EC_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-config", os.devnull)


def setUpModule():
    global dns
    chart_test.setUpModule()
    prepare_host(os.environ["PROGRAMS"])
    dns = Dns()
    create_ca()


def create_ca():
    run(
        *("openssl", "req", "-x509", *EC_KEY, "-subj=/CN=ca", "-days=365", "-keyout=/run/ca.key"),
        *("-out=/run/ca.crt", "-addext=basicConstraints=critical,CA:TRUE"),
        "-addext=keyUsage=critical,digitalSignature,keyEncipherment,keyCertSign",
    )


def issue(**spec):
    """Returns the Secret that a CA issuer of cert-manager makes for a Certificate's spec."""
    kinds = {"dnsNames": "DNS", "uris": "URI", "ipAddresses": "IP"}
    names = ",".join(f"{kinds[field]}:{name}" for field in kinds for name in spec.get(field, []))
    usages = [f"{side}Auth" for side in ("server", "client") if f"{side} auth" in spec["usages"]]
    certificate = run(
        *("openssl", "req", "-x509", *EC_KEY, f"-subj=/CN={spec['commonName']}", "-days=90"),
        *("-CA=/run/ca.crt", "-CAkey=/run/ca.key", "-keyout=/run/new.key"),
        *("-addext=basicConstraints=critical,CA:FALSE", "-addext=subjectKeyIdentifier=none"),
        "-addext=keyUsage=critical,digitalSignature",
        f"-addext=extendedKeyUsage={','.join(usages)}",
        *([f"-addext=subjectAltName={names}"] if names else []),
    )
    key = run("openssl", "pkey", "-in=/run/new.key", "-traditional")
    return {"tls.crt": certificate, "tls.key": key, "ca.crt": Path("/run/ca.crt").read_text()}


def pod_of(workload, secrets, name="pod"):
    return Pod(next(find(workload, "template"))["spec"], name, secrets)


def eventually(function):
    deadline, error = time.monotonic() + 60, None
    while time.monotonic() < deadline:
        try:
            if function():
                return
        except RuntimeError as caught:
            error = caught
        time.sleep(0.3)
    logs = "\n".join(log.read_text()[-1500:] for log in Path("/run").glob("*/log"))
    raise AssertionError(f"timed out; last error: {error}\n{logs}")


class HookWithoutMemberList(unittest.TestCase):
    """anchorctl fails without waiting, because the Secret with the CA does not exist yet."""

    def hook(self, pods, domain="cluster.local", cluster=None, **values):
        names = ["kubernetes.default", *(f"anchor-{each}.anchor-peers.store" for each in pods)]
        dns.names = {f"{name}.svc.{domain}": [HOST] for name in names}
        objects = render({"tls": {"enabled": True}} | values, upgrade=True, cluster=cluster)
        return pod_of(objects["Job/anchor-resize"], {})

    def refuses(self, hook, reason):
        self.assertRaisesRegex(RuntimeError, reason, hook.run)

    def test_passes_if_no_pod_would_be_deleted(self):
        for size in (3, 5, 7):
            self.hook(range(size), size=size).run()
        self.hook(range(3), "corp.test", clusterDomain="corp.test").run()

    def test_passes_before_the_cluster_exists(self):
        self.hook([]).run()

    def test_refuses_to_delete_a_pod(self):
        self.refuses(self.hook(range(5)), "anchor-3 would be deleted")
        self.refuses(self.hook([4]), "anchor-4 would be deleted")
        self.refuses(self.hook(range(7), size=5), "anchor-5 would be deleted")
        self.refuses(self.hook([3], "corp.test", clusterDomain="corp.test"), "would be deleted")

    def test_refuses_whatever_dns_says_if_helm_sees_a_larger_cluster(self):
        self.refuses(self.hook([], cluster=chart_test.servers(5)), "ca.crt")

    def test_refuses_with_a_wrong_domain(self):
        self.refuses(self.hook(range(5), "corp.test"), "set clusterDomain")

    def test_refuses_if_one_lookup_fails(self):
        hook = self.hook(range(3))
        dns.names[f"anchor-4.{PEERS}"] = SERVFAIL
        self.refuses(hook, "cannot look up anchor-4")

    def test_refuses_without_dns(self):
        hook = self.hook(range(3))
        (hook.root / "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
        self.refuses(hook, "cannot look up")

    def test_refuses_without_nslookup(self):
        aside = (PROGRAMS / "nslookup").rename("/run/nslookup")
        self.addCleanup(aside.rename, PROGRAMS / "nslookup")
        self.refuses(self.hook(range(3)), "cannot look up.*not found")


class PrivateS3(FailingS3):
    def server_bind(self):
        secret = issue(commonName="s3", ipAddresses=[HOST], usages=["server auth"])
        Path("/run/s3.pem").write_text(secret["tls.crt"] + secret["tls.key"])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("/run/s3.pem")
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.server_address = (HOST, 0)
        super().server_bind()


class CertManager(unittest.TestCase):
    """Servers that require client certificates, with access control."""

    def setUp(self):
        s3 = self.enterContext(PrivateS3())
        variables = dict.fromkeys(("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"), "test")
        variables["AWS_CA_BUNDLE"] = "/etc/s3/ca.crt"
        values = {
            "tls": {
                "enabled": True,
                "secretPerPod": True,
                "issuerRef": {"name": "ca"},
                "probeOnLoopback": True,
            },
            "extraArgs": ["--tls-client-auth=require"],
            "extraEnv": [{"name": "ANCHOR_LISTEN_METRICS_URLS", "value": "https://0.0.0.0:2381"}],
            "extraVolumes": [{"name": "root", "secret": {"secretName": "root"}}],
            "extraVolumeMounts": [{"name": "root", "mountPath": "/etc/root"}],
            "resize": {"tlsSecretName": "operate"},
            "backup": {
                "target": "s3",
                "s3": {"url": f"s3://bucket/anchor?endpoint=https://{HOST}:{s3.server_port}"},
                "tlsSecretName": "backup",
                "extraEnv": [{"name": name, "value": value} for name, value in variables.items()],
                "extraVolumes": [{"name": "s3", "secret": {"secretName": "s3"}}],
                "extraVolumeMounts": [{"name": "s3", "mountPath": "/etc/s3"}],
            },
        }
        self.objects = render(values)
        users = ("root", "operate", "backup")
        self.secrets = {user: issue(commonName=user, usages=["client auth"]) for user in users}
        self.secrets["s3"] = {"ca.crt": self.secrets["root"]["ca.crt"]}
        self.secrets["anchor-backup-key"] = {"key": os.urandom(32).hex()}
        self.servers = []
        dns.names = {PEERS: []}

    def certify(self, numbers):
        for number in numbers:
            spec = self.objects[f"Certificate/anchor-{number}"]["spec"]
            self.secrets[spec["secretName"]] = issue(**spec)

    def start(self, workload, name):
        pod = pod_of(self.objects[workload], self.secrets, name)
        pod.start()
        self.addCleanup(pod.stop)
        return pod

    def start_servers(self, numbers):
        for number in numbers:
            pod = self.start("StatefulSet/anchor", f"anchor-{number}")
            dns.names[f"anchor-{number}.{PEERS}"] = [pod.address]
            dns.names[PEERS].append(pod.address)
            self.servers.append(pod)

    def ctl(self, *words):
        files = ("--tls-cert=/etc/root/tls.crt", "--tls-key=/etc/root/tls.key")
        return self.servers[0].run("anchorctl", *files, *words)

    def voters(self):
        members = json.loads(self.ctl("member", "list", "--output=json"))["members"]
        return sum(not each["learner"] for each in members)

    def create_cluster(self):
        self.certify(range(3))
        self.start_servers([0])
        eventually(lambda: self.servers[0].probe("startup"))
        self.assertRaisesRegex(RuntimeError, "503", self.servers[0].probe, "readiness")
        self.start_servers([1, 2])
        for pod in self.servers:
            eventually(lambda: pod.probe("readiness"))
        self.ctl("user", "add", "root", "--role=root")
        for right in ("operate", "backup"):
            self.ctl("role", "set", right, f"--{right}")
            self.ctl("user", "add", right, "--role", right)
        self.ctl("auth", "enable")

    def check_ports(self):
        """The user's port for metrics is open to the network, and that of the probes is not."""
        address = self.servers[0].address
        socket.create_connection((address, 2381)).close()
        self.assertRaises(ConnectionRefusedError, socket.create_connection, (address, 8019))

    def back_up(self):
        self.ctl("put", "greeting", "hello")
        agent = self.start("Deployment/anchor-backup", "agent")
        eventually(pod_of(self.objects["CronJob/anchor-backup-verify"], self.secrets).run)
        files = (agent.root / "etc/anchor/tls").rglob("*.*")
        self.assertEqual({each.read_text() for each in files}, {self.secrets["s3"]["ca.crt"]})

    def renew(self):
        self.certify([0])
        pod, renewed = self.servers[0], self.secrets["anchor-0-tls"]["tls.crt"]
        pod.update_volumes(self.secrets)
        pod.process.send_signal(signal.SIGHUP)
        eventually(lambda: ssl.get_server_certificate((pod.address, 8001)) == renewed)

    def grow_and_shrink(self):
        self.certify([3, 4])
        self.start_servers([3, 4])
        eventually(lambda: self.voters() == 5)
        job = self.objects["Job/anchor-resize"]
        stranger = issue(commonName="stranger", usages=["client auth"])
        for secret, reason in (stranger, "would be deleted"), (self.secrets["backup"], "operate"):
            hook = pod_of(job, self.secrets | {"operate": secret})
            self.assertRaisesRegex(RuntimeError, reason, hook.run)
        self.assertEqual(self.voters(), 5)
        pod_of(job, self.secrets).run()
        eventually(lambda: self.voters() == 3)

    def lose_quorum(self):
        survivor, *others = self.servers
        eventually(lambda: survivor.probe("readiness"))
        for pod in others:
            pod.stop()

        def is_unready():
            try:
                return not survivor.probe("readiness")
            except RuntimeError as error:
                return "503" in str(error)

        eventually(is_unready)
        survivor.probe("liveness")

    def test_cluster_is_probed_backed_up_and_resized(self):
        self.create_cluster()
        self.check_ports()
        self.back_up()
        self.renew()
        self.grow_and_shrink()
        self.lose_quorum()

    def test_restore_in_place_serves_only_when_the_old_servers_have_stopped(self):
        self.create_cluster()
        self.ctl("put", "greeting", "saved")
        self.ctl("snapshot", "save", "/run/snapshot")
        self.ctl("put", "greeting", "later")
        first, *others = self.servers

        def empty(pod):
            pod.stop()
            shutil.rmtree(pod.root / "var/lib/anchor")

        empty(first)
        member = ("--id=anchor-0", f"--advertise=anchor-0.{PEERS}:9001")
        self.ctl("snapshot", "restore", "/run/snapshot", "--dir=/var/lib/anchor", *member)
        first.start()
        self.assertEqual(first.process.wait(60), 11)
        for pod in others:
            eventually(lambda: pod.probe("readiness"))
        for pod in others:
            empty(pod)
        for pod in self.servers:
            pod.start()
        eventually(lambda: self.voters() == 3)
        self.assertEqual(self.ctl("get", "greeting").strip(), "saved")

    def test_servers_and_hook_work_while_only_one_secret_has_the_new_key_of_the_ca(self):
        self.certify([1, 2])
        create_ca()
        self.certify([0])
        self.start_servers(range(3))
        for pod in self.servers:
            eventually(lambda: pod.probe("readiness"))
        hook = pod_of(self.objects["Job/anchor-resize"], self.secrets)
        for number in range(3):
            hook.run("anchorctl", f"--endpoints=anchor-{number}.{PEERS}:8001", "member", "list")


if __name__ == "__main__":
    if os.getpid() != 1:
        os.environ["PATH"] += ":/usr/sbin"
        isolate = "unshare --map-root-user --net --mount --pid --mount-proc --kill-child".split()
        os.execvp("unshare", [*isolate, sys.executable, "-B", *sys.argv])
    unittest.main()
