"""A release of the chart."""

import json
from pathlib import Path

import kube
from host import PATIENCE, STAGE, eventually, run
from kube import helm, kubectl

# All pods must fit on a small node.
SMALL = {"requests": {"cpu": "10m", "memory": "64Mi"}}


class Release:
    def __init__(self, release, name):
        """The chart derives the objects' name from the release's."""
        self.release = release
        self.name = name
        self.token = ""
        self.cluster_id = None

    def install(self, backup):
        file = Path(f"/run/{self.release}.json")
        backup = backup | {"resources": SMALL}
        file.write_text(json.dumps({"resources": SMALL, "backup": backup}))
        helm("install", self.release, STAGE / "chart.tgz", "--values", file, "--wait")

    def upgrade(self, *settings):
        """Returns the chart's notes."""
        options = ["--reuse-values", "--wait", *(f"--set={each}" for each in settings)]
        return helm("upgrade", self.release, STAGE / "chart.tgz", *options)

    def revision(self):
        status = run("helm", "status", self.release, "--namespace", kube.NAMESPACE, "--output=json")
        return json.loads(status)["version"]

    def uninstall(self):
        helm("uninstall", self.release, "--wait")

    def ctl(self, *words, number=0):
        """Runs anchorctl in a server's pod."""
        token = ["env", f"ANCHOR_TOKEN={self.token}"] if self.token else []
        command = [*token, "anchorctl", "--timeout=60s", *words]
        return kubectl("exec", f"{self.name}-{number}", "--", *command)

    def membership(self):
        return json.loads(self.ctl("member", "list", "--output=json"))

    def leader(self):
        return eventually(
            "there is a leader",
            lambda: [each["id"] for each in self.membership()["members"] if each["leader"]],
        )[0]

    def pods(self):
        selector = f"app.kubernetes.io/name=anchor,app.kubernetes.io/instance={self.release}"
        pods = kube.get(f"/api/v1/namespaces/{kube.NAMESPACE}/pods?labelSelector={selector}")
        return {each["metadata"]["name"]: each for each in pods["items"]}

    def uids(self):
        return {each["metadata"]["uid"] for each in self.pods().values()}

    def await_size(self, size):
        """Waits until this many pods are ready, and are the only members of the first cluster."""
        names = [f"{self.name}-{number}" for number in range(size)]
        kubectl("rollout", "status", f"statefulset/{self.name}", f"--timeout={PATIENCE}s")

        def has_settled():
            pods = self.pods()
            if sorted(pods) != names or not all(map(kube.is_ready, pods.values())):
                return False
            membership = self.membership()
            self.cluster_id = self.cluster_id or membership["cluster_id"]
            assert membership["cluster_id"] == self.cluster_id, "the pods have a new cluster"
            members = sorted((each["id"], each["learner"]) for each in membership["members"])
            return members == [(name, False) for name in names] and self.ctl("cluster", "health")

        eventually(f"{self.name} has {size} healthy voters", has_settled)

    def verify_backup(self):
        """Runs the chart's CronJob now, and returns its log."""
        job = f"{self.name}-verify-now"
        kubectl("create", "job", job, f"--from=cronjob/{self.name}-backup-verify")
        find = (
            "get",
            "pods",
            f"--selector=job-name={job}",
            "-o=jsonpath={.items[0].metadata.name}",
        )
        log = kube.await_completion(eventually("the job has a pod", lambda: kubectl(*find)))
        kubectl("delete", "job", job)
        return log

    def export_backup(self):
        """Returns the keys and values that the backup would restore."""
        script = 'anchorctl export k/ --from "$BACKUP_URL" --key-file /etc/anchor/backup/key'
        text = kubectl("exec", f"deployment/{self.name}-backup", "--", "sh", "-c", script)
        return {each["key"]: each["value"] for each in map(json.loads, text.splitlines())}

    def read_copy(self, number):
        """Returns the keys and values that this server itself has."""
        revision = self.ctl("put", "mark", "1").strip()
        options = ("--consistency=stale", f"--min-revision={revision}", "--output=json")
        answer = json.loads(self.ctl("get", "k/", "--prefix", *options, number=number))
        return {each["key"]: each["value"] for each in answer["kvs"]}
