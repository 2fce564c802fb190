"""anchor's images on a real kubelet. Start with run.sh."""

import os
import re
import unittest
from pathlib import Path

import images
import kube
import node
from failing_s3 import FailingS3
from host import ADDRESS, STAGE, VERSION, CommandFailed, eventually, say
from kube import helm, kubectl
from release import Release
from writer import Writer


def create_secret(name, **files):
    kube.create(apiVersion="v1", kind="Secret", metadata={"name": name}, stringData=files)


class StaticPod(unittest.TestCase):
    """kubeadm's manifest for etcd, of which only the image's name is configured."""

    def etcd(self):
        return kube.pod("etcd-node", "kube-system")

    def container(self):
        return self.etcd()["status"]["containerStatuses"][0]

    def await_control_plane(self):
        for name in ("etcd", *node.CONTROL_PLANE):
            eventually(
                f"{name} is ready", lambda: kube.is_ready(kube.pod(f"{name}-node", "kube-system"))
            )

    def passed_probes(self):
        metrics = kubectl("get", "--raw=/api/v1/nodes/node/proxy/metrics/probes")
        pattern = r'^prober_probe_total{container="etcd".*probe_type="(\w+)",result="successful"'
        return set(re.findall(pattern, metrics, re.MULTILINE))

    def keys(self):
        """Asks anchor itself, because the API server has a cache."""
        pki = "/etc/kubernetes/pki/etcd"
        return kubectl(
            *("exec", "-n=kube-system", "etcd-node", "--", "anchorctl", "ls"),
            *("--endpoints=https://127.0.0.1:2379", f"--tls-ca={pki}/ca.crt"),
            f"--tls-cert={pki}/healthcheck-client.crt",
            f"--tls-key={pki}/healthcheck-client.key",
        ).splitlines()

    def test_passes_its_probes(self):
        self.await_control_plane()
        kinds = {"Startup", "Liveness", "Readiness"}
        eventually("the kubelet has sent each probe", lambda: self.passed_probes() == kinds)
        self.assertEqual(self.etcd()["spec"]["containers"][0]["image"], node.ETCD_IMAGE)
        self.assertEqual(self.container()["restartCount"], 0)
        version = kubectl("exec", "-n=kube-system", "etcd-node", "--", "anchor", "--version")
        say(f"the static pod has passed its three probes with {version.splitlines()[0]}")

    def test_restart_keeps_the_objects(self):
        self.await_control_plane()
        kubectl("create", "configmap", "before", "--from-literal=key=value")
        before = kubectl("get", "configmap", "before", "--output=json")
        container = self.container()["containerID"].split("/")[-1]

        manifest = Path("/etc/kubernetes/manifests/etcd.yaml")
        aside = manifest.rename("/etc/kubernetes/etcd.yaml")
        eventually("the pod has stopped", lambda: container not in images.ctr("tasks", "list"))
        aside.rename(manifest)

        eventually("a new pod runs", lambda: container not in self.container()["containerID"])
        self.await_control_plane()
        eventually("writes work", lambda: kubectl("annotate", "node", "node", "a=b", "--overwrite"))
        # The API server may still be restarted for the probes that it has failed meanwhile.
        self.assertIn("/registry/configmaps/store/before", eventually("keys are listed", self.keys))
        after = eventually(
            "reads work", lambda: kubectl("get", "configmap/before", "--output=json")
        )
        self.assertEqual(after, before)
        say("the static pod has restarted with its data")


class ChartCase(unittest.TestCase):
    def install(self, release, backup):
        self.release = release
        self.writer = Writer(release)
        release.install(backup)
        self.writer.start()

    def settle(self, size, text, restarted=None):
        """Waits for a healthy cluster that takes writes, and checks that it has lost none."""
        self.release.await_size(size)
        self.writer.await_more()
        for name, pod in self.release.pods().items():
            if name != restarted:
                self.assertEqual(pod["status"]["containerStatuses"][0]["restartCount"], 0, name)
        self.check_servers(size, self.writer.acknowledged())
        say(text)

    def check_servers(self, size, written):
        for number in range(size):
            lost = written.items() - self.release.read_copy(number).items()
            self.assertFalse(lost, f"server {number} lacks acknowledged writes")

    def finish(self):
        self.writer.stop()
        written = self.writer.acknowledged()
        self.check_servers(3, written)
        eventually(
            "the backup has all writes",
            lambda: written.items() <= self.release.export_backup().items(),
        )
        say(self.release.verify_backup().strip())
        for message in self.writer.failures():
            say(f"not acknowledged: {message}")
        say(f"each server and the backup have all {len(written)} acknowledged writes")


class Chart(ChartCase):
    def delete_leader(self):
        leader = self.release.leader()
        kubectl("delete", "pod", leader)
        self.settle(3, f"the pod of the leader {leader} was deleted, and has returned")

    def scale_to_five_and_back(self):
        founders = self.release.uids()
        self.release.upgrade("size=5")
        self.settle(5, "helm has scaled to five")
        self.release.ctl("cluster", "transfer", "anchor-4")
        notes = self.release.upgrade("size=3")
        self.settle(3, "helm has scaled back to three, and removed the leader on the way")
        self.assertEqual(self.release.uids(), founders, "scaling has replaced pods")

        with self.assertRaisesRegex(CommandFailed, "the claim data-anchor-3 is left"):
            self.release.upgrade("size=5")
        kubectl(*re.search(r"delete pvc .*", notes)[0].split())

    def replace_volume(self):
        """Follows "A lost volume" in the manual."""
        kubectl("delete", "pvc", "data-anchor-1", "--wait=false")
        kubectl("delete", "pod", "anchor-1")

        def is_refused():
            status = kube.pod("anchor-1")["status"]
            if any("persistentvolumeclaim " in each for each in map(str, status["conditions"])):
                kubectl("delete", "pod", "anchor-1")
            return status["containerStatuses"][0]["lastState"]["terminated"]["exitCode"] == 11

        eventually("the empty server exits with code 11", is_refused)
        self.release.ctl("member", "remove", "anchor-1", "--yes")
        self.settle(3, "anchor-1 has joined again with an empty volume", restarted="anchor-1")

    def roll_upgrade(self):
        images.tag(f"docker.io/library/anchor:{VERSION}", "docker.io/library/anchor:next")
        old = self.release.uids()
        self.release.upgrade("image.tag=next")
        self.settle(3, "helm has rolled an upgrade")
        self.assertFalse(old & self.release.uids())
        for pod in self.release.pods().values():
            self.assertEqual(pod["spec"]["containers"][0]["image"], "anchor:next")

    def test_keeps_acknowledged_writes(self):
        create_secret("anchor-backup-key", key=os.urandom(32).hex())
        self.install(Release("anchor", "anchor"), backup={"target": "volume"})
        self.settle(3, "helm has installed three servers, with a backup on a volume")
        self.delete_leader()
        self.scale_to_five_and_back()
        self.replace_volume()
        self.roll_upgrade()
        self.finish()


class S3(FailingS3):
    def server_bind(self):
        self.server_address = (ADDRESS, 0)
        super().server_bind()


class SecuredChart(ChartCase):
    """A second release in the namespace."""

    def create_certificates(self):
        """Runs the manual's commands in a server's pod, which has anchorctl."""
        commands = re.search(r"```sh\n([^`]*)```", (STAGE / "kubernetes.md").read_text())[1]
        script = f"""cd /dev/shm; NAMESPACE={kube.NAMESPACE} NAME={self.release.name}
            ({commands}) >&2; cd tls; tail -n +1 *"""
        output = kubectl("exec", f"{self.release.name}-0", "--", "sh", "-ec", script)
        files = dict(re.findall(r"==> (\S+) <==\n(.*?)(?===> |\Z)", output, re.DOTALL))
        create_secret(f"{self.release.name}-tls", **files)
        for pod in (f"{self.release.name}-{number}" for number in range(5)):
            own = {f"tls.{kind}": files[f"{pod}.{kind}"] for kind in ("crt", "key")}
            create_secret(f"{pod}-tls", **own, **{"ca.crt": files["ca.crt"]})

    def change_to_tls(self):
        self.create_certificates()
        self.release.upgrade("tls.enabled=true", "tls.transition=true")
        self.settle(3, "the servers accept TLS")
        self.writer.start("anchor-2nd-tls")
        self.release.upgrade("tls.transition=false", "tls.secretPerPod=true")
        self.settle(3, "the servers require TLS, and each has its own Secret")

    def add_user(self, right):
        """Returns the token of a new user who has only this right."""
        self.release.ctl("role", "set", right, f"--{right}")
        return self.release.ctl("user", "add", right, "--role", right).strip()

    def enable_access_control(self):
        self.release.token = self.release.ctl("user", "add", "root", "--role=root").strip()
        self.writer.start("anchor-2nd-tls")
        self.release.ctl("auth", "enable")

    def add_backup(self):
        s3 = S3()
        s3.page = 1000
        url = f"s3://bucket/anchor?endpoint=http://{ADDRESS}:{s3.server_port}"
        credentials = {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
        create_secret("anchor-2nd-backup", ANCHOR_TOKEN=self.add_user("backup"), **credentials)
        create_secret("anchor-2nd-backup-key", key=os.urandom(32).hex())
        self.release.upgrade("backup.target=s3", f"backup.s3.url={url}")
        self.settle(3, "the cluster has access control, and a backup in S3")

    def scale_and_roll_back(self):
        revision = self.release.revision()
        self.release.upgrade("size=5")
        self.settle(5, "helm has scaled to five")
        with self.assertRaisesRegex(CommandFailed, "pre-upgrade hooks failed"):
            self.release.upgrade("size=3")
        self.settle(5, "without the operator's token, helm has refused to shrink the cluster")
        with self.assertRaisesRegex(CommandFailed, "anchor-2nd-resize"):
            helm("rollback", self.release.release, revision, "--wait")
        self.assertIn("anchor-2nd-3 would be deleted", kubectl("logs", "job/anchor-2nd-resize"))
        self.settle(5, "helm has refused a rollback too")
        create_secret("anchor-2nd-operator", token=self.add_user("operate"))
        helm("rollback", self.release.release, revision, "--wait")
        self.settle(3, "a rollback has removed the surplus members")

    def test_works_with_tls_access_control_and_s3(self):
        self.install(Release("2nd", "anchor-2nd"), backup={})
        self.settle(3, "helm has installed a second release")
        self.change_to_tls()
        self.enable_access_control()
        self.add_backup()
        self.scale_and_roll_back()
        self.finish()
        self.release.uninstall()
        kubectl("get", "pvc", "data-anchor-2nd-0")
        with self.assertRaisesRegex(CommandFailed, "data-anchor-2nd-3 is left from a larger"):
            self.release.install(backup={})


def load_tests(loader, tests, pattern):
    """The restart of the static pod comes last, when it has stored the work of the others."""
    return unittest.TestSuite(map(loader.loadTestsFromTestCase, (Chart, SecuredChart, StaticPod)))


if __name__ == "__main__":
    passed = False
    try:
        node.create()
        passed = unittest.main(exit=False, warnings="ignore").result.wasSuccessful()
    finally:
        if not passed and Path("/var/log/containerd.log").exists():
            node.print_logs()
    raise SystemExit(0 if passed else 1)
