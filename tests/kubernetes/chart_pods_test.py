"""Runs the chart's rendered commands with real servers, in namespaces that end with the test.

Needs root, busybox, openssl, helm in the variable HELM, and the directory of anchor in PROGRAMS.
"""

import json
import os
import shutil
import signal
import socket
import ssl
import sys
import threading
import unittest
from pathlib import Path

from imitation import DOMAIN, IMAGE, Namespace, Pod, eventually, isolate, run
from rendering import ROOT, render, servers

sys.path.append(str(ROOT / "tests/backup"))
from failing_s3 import FailingS3  # noqa: E402

PEERS = f"anchor-peers.{DOMAIN}"
EC_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-config", os.devnull)


def setUpModule():
    for name in "nslookup", "wget":
        (IMAGE / name).symlink_to(shutil.which("busybox"))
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


def answer_with_servfail(listener):
    while True:
        query, sender = listener.recvfrom(4096)
        listener.sendto(query[:2] + b"\x81\x82" + query[4:], sender)


class HookWithoutMemberList(unittest.TestCase):
    """anchorctl fails without waiting, because the Secret with the CA does not exist yet."""

    def hook(self, pods, domain="cluster.local", cluster=None, dns_options=(), **values):
        namespace = self.enterContext(Namespace())
        names = ["kubernetes.default", *(f"anchor-{each}.anchor-peers.store" for each in pods)]
        records = [f"--host-record={name}.svc.{domain},{namespace.gateway}" for name in names]
        namespace.serve_dns([*records, *dns_options])
        objects = render({"tls": {"enabled": True}} | values, upgrade=True, cluster=cluster)
        return Pod(namespace, objects["Job/anchor-resize"])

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
        self.refuses(self.hook([], cluster=servers(5)), "ca.crt")

    def test_refuses_with_a_wrong_domain(self):
        self.refuses(self.hook(range(5), "corp.test"), "set clusterDomain")

    def test_refuses_if_one_lookup_fails(self):
        listener = socket.socket(type=socket.SOCK_DGRAM)
        listener.bind(("127.0.0.1", 5353))
        threading.Thread(target=answer_with_servfail, args=[listener], daemon=True).start()
        hook = self.hook(range(3), dns_options=[f"--server=/anchor-4.{PEERS}/127.0.0.1#5353"])
        self.refuses(hook, "cannot look up anchor-4")

    def test_refuses_without_dns(self):
        hook = self.hook(range(3))
        hook.namespace.dns.stop()
        self.refuses(hook, "cannot look up")

    def test_refuses_without_nslookup(self):
        aside = (IMAGE / "nslookup").rename("/run/nslookup")
        self.addCleanup(aside.rename, IMAGE / "nslookup")
        self.refuses(self.hook(range(3)), "cannot look up.*not found")


class PrivateS3(FailingS3):
    def __init__(self, host):
        self.host = host
        super().__init__()

    def server_bind(self):
        secret = issue(commonName="s3", ipAddresses=[self.host], usages=["server auth"])
        Path("/run/s3.pem").write_text(secret["tls.crt"] + secret["tls.key"])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("/run/s3.pem")
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.server_address = (self.host, 0)
        super().server_bind()


class CertManager(unittest.TestCase):
    """Servers that require client certificates, with access control."""

    def setUp(self):
        self.namespace = self.enterContext(Namespace())
        s3 = self.enterContext(PrivateS3(self.namespace.gateway))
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
            "extraVolumes": [
                {"name": "root", "secret": {"secretName": "root"}},
                {"name": "scratch", "emptyDir": {}},
            ],
            "extraVolumeMounts": [
                {"name": "root", "mountPath": "/etc/root"},
                {"name": "scratch", "mountPath": "/scratch"},
            ],
            "resize": {"tlsSecretName": "operate"},
            "backup": {
                "target": "s3",
                "s3": {"url": f"s3://bucket/anchor?endpoint=https://{s3.host}:{s3.server_port}"},
                "tlsSecretName": "backup",
                "extraEnv": [{"name": name, "value": value} for name, value in variables.items()],
                "extraVolumes": [{"name": "s3", "secret": {"secretName": "s3"}}],
                "extraVolumeMounts": [{"name": "s3", "mountPath": "/etc/s3"}],
            },
        }
        self.objects = render(values)
        self.secrets = self.namespace.secrets
        for user in "root", "operate", "backup":
            self.secrets[user] = issue(commonName=user, usages=["client auth"])
        self.secrets["s3"] = {"ca.crt": self.secrets["root"]["ca.crt"]}
        self.secrets["anchor-backup-key"] = {"key": os.urandom(32).hex()}
        self.servers = []

    def run(self, result):
        problems = len(result.errors + result.failures)
        super().run(result)
        if len(result.errors + result.failures) > problems:
            print(self.namespace.logs())

    def certify(self, numbers):
        for number in numbers:
            spec = self.objects[f"Certificate/anchor-{number}"]["spec"]
            self.secrets[spec["secretName"]] = issue(**spec)

    def pod_of(self, workload, name="pod"):
        return Pod(self.namespace, self.objects[workload], name)

    def start_servers(self, numbers):
        pods = [self.pod_of("StatefulSet/anchor", f"anchor-{number}") for number in numbers]
        self.servers += pods
        self.namespace.publish(self.objects["Service/anchor-peers"], self.servers)
        for pod in pods:
            pod.start()

    def ctl(self, *words):
        files = ("--tls-cert=/etc/root/tls.crt", "--tls-key=/etc/root/tls.key")
        return self.servers[0].run("anchorctl", *files, *words)

    def voters(self):
        members = json.loads(self.ctl("member", "list", "--output=json"))["members"]
        return sum(not each["learner"] for each in members)

    def await_voters(self, count):
        eventually(f"there are {count} voters", lambda: self.voters() == count)

    def create_cluster(self):
        self.certify(range(3))
        self.start_servers([0])
        self.servers[0].await_alive()
        self.assertFalse(self.servers[0].probe("readiness"))
        self.start_servers([1, 2])
        for pod in self.servers:
            pod.await_ready()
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
        agent = self.pod_of("Deployment/anchor-backup")
        agent.start()
        eventually("the backup is verified", self.pod_of("CronJob/anchor-backup-verify").run)
        files = (agent.root / "etc/anchor/tls").rglob("*.*")
        self.assertEqual({each.read_text() for each in files}, {self.secrets["s3"]["ca.crt"]})

    def renew(self):
        self.certify([0])
        pod, renewed = self.servers[0], self.secrets["anchor-0-tls"]["tls.crt"]
        pod.update_secrets()
        pod.daemon.process.send_signal(signal.SIGHUP)
        port = pod.address, 8001
        eventually("the certificate is new", lambda: ssl.get_server_certificate(port) == renewed)

    def grow_and_shrink(self):
        self.certify([3, 4])
        self.start_servers([3, 4])
        self.await_voters(5)
        allowed = self.secrets["operate"]
        stranger = issue(commonName="stranger", usages=["client auth"])
        for secret, reason in (stranger, "would be deleted"), (self.secrets["backup"], "operate"):
            self.secrets["operate"] = secret
            self.assertRaisesRegex(RuntimeError, reason, self.pod_of("Job/anchor-resize").run)
        self.assertEqual(self.voters(), 5)
        self.secrets["operate"] = allowed
        self.pod_of("Job/anchor-resize").run()
        self.await_voters(3)

    def lose_quorum(self):
        survivor, *others = self.servers
        survivor.await_ready()
        for pod in others:
            pod.daemon.stop()
        eventually("a pod without quorum is unready", lambda: not survivor.probe("readiness"))
        self.assertTrue(survivor.probe("liveness"))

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
        self.ctl("snapshot", "save", "/scratch/snapshot")
        self.ctl("put", "greeting", "later")
        first, *others = self.servers

        def empty(pod):
            pod.daemon.stop()
            run("find", pod.volume("data"), "-mindepth", "1", "-delete")

        empty(first)
        member = ("--id=anchor-0", f"--advertise=anchor-0.{PEERS}:9001")
        self.ctl("snapshot", "restore", "/scratch/snapshot", "--dir=/var/lib/anchor", *member)
        first.start()
        self.assertEqual(first.daemon.process.wait(60), 11)
        for pod in others:
            pod.await_ready()
        for pod in others:
            empty(pod)
        for pod in self.servers:
            pod.start()
        self.await_voters(3)
        self.assertEqual(self.ctl("get", "greeting").strip(), "saved")

    def test_servers_and_hook_work_while_only_one_secret_has_the_new_key_of_the_ca(self):
        self.certify([1, 2])
        create_ca()
        self.certify([0])
        self.start_servers(range(3))
        for pod in self.servers:
            pod.await_ready()
        hook = self.pod_of("Job/anchor-resize")
        for number in range(3):
            hook.run("anchorctl", f"--endpoints=anchor-{number}.{PEERS}:8001", "member", "list")


if __name__ == "__main__":
    isolate(os.environ["PROGRAMS"])
    unittest.main()
