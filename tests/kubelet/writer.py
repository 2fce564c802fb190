"""A client that keeps writing to a release, from a pod of its own."""

import re
from string import Template

import yaml

import kube
from host import STAGE, VERSION, eventually
from kube import kubectl


class Writer:
    def __init__(self, release):
        self.release = release
        self.pod = None
        self.starts = 0
        self.earlier_logs = ""

    def start(self, tls_secret=None):
        """Replaces the pod, if there is one. The new one has the release's present token."""
        if self.pod:
            self.stop()
        self.starts += 1
        text = Template((STAGE / "config/writer.yaml").read_text()).safe_substitute(
            name=self.release.name, version=VERSION, start=self.starts
        )
        pod = yaml.safe_load(text)
        container = pod["spec"]["containers"][0]
        if self.release.token:
            container["env"].append({"name": "ANCHOR_TOKEN", "value": self.release.token})
        if tls_secret:
            container["env"].append({"name": "ANCHOR_TLS_CA", "value": "/tls/ca.crt"})
            container["volumeMounts"] = [{"name": "tls", "mountPath": "/tls"}]
            pod["spec"]["volumes"] = [{"name": "tls", "secret": {"secretName": tls_secret}}]
        kube.create(**pod)
        self.pod = pod["metadata"]["name"]
        eventually("the client runs", lambda: kube.is_ready(kube.pod(self.pod)))

    def stop(self):
        # The delay lets this command end before the container does.
        kubectl("exec", self.pod, "--", "sh", "-c", "(sleep 3; touch /tmp/stop) >&- 2>&- &")
        self.earlier_logs += kube.await_completion(self.pod)
        kubectl("delete", "pod", self.pod)
        self.pod = None

    def log(self):
        return self.earlier_logs + (kubectl("logs", self.pod) if self.pod else "")

    def acknowledged(self):
        keys = re.findall(r"^acknowledged (\S+)\n", self.log(), re.MULTILINE)
        return {key: f"value of {key}" for key in keys}

    def failures(self):
        """Returns the messages of the writes that were not acknowledged."""
        return re.findall(r"^failed: (.*)", self.log(), re.MULTILINE)

    def await_more(self):
        count = len(self.acknowledged())
        eventually("the client writes", lambda: len(self.acknowledged()) >= count + 10)
