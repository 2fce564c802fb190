"""An imitated kubelet: runs the pods of rendered manifests without Kubernetes. Needs root.

Each pod has a network namespace, and a root directory with the machine's libraries. It gets the
user, command, variables, volumes and probes of its manifest. dnsmasq serves the records.
"""

import contextlib
import http.client
import itertools
import os
import re
import shutil
import signal
import ssl
import subprocess
import sys
import time
from pathlib import Path

NAMESPACE = "store"
DOMAIN = f"{NAMESPACE}.svc.cluster.local"
IMAGE = Path("/run/bin")  # all programs in a pod's PATH
PATIENCE = 90  # seconds


def run(*words, **environment):
    """Returns the output of a command. Raises RuntimeError if the command fails."""
    done = subprocess.run(
        words, capture_output=True, text=True, timeout=300, env=os.environ | environment
    )
    if done.returncode != 0:
        raise RuntimeError(done.stdout + done.stderr)
    return done.stdout


def shell(script):
    return run("sh", "-ec", script)


def eventually(what, function):
    """Returns the first true result of the function. Ignores its failures until then."""
    deadline, error = time.monotonic() + PATIENCE, None
    while time.monotonic() < deadline:
        try:
            if result := function():
                return result
        except (AssertionError, OSError, RuntimeError) as caught:
            error = caught
        time.sleep(0.2)
    raise AssertionError(f"timed out waiting until {what}; last error: {error}")


def isolate(programs):
    """Restarts this script in namespaces, with which all its processes, mounts and networks end."""
    if os.getpid() != 1:
        os.environ["PATH"] += ":/usr/sbin"
        unshare = "unshare --net --mount --pid --mount-proc --kill-child".split()
        os.execvp("unshare", [*unshare, sys.executable, "-B", *sys.argv])
    signal.signal(signal.SIGINT, lambda *_: os._exit(130))
    os.umask(0o022)
    shell("mount -t tmpfs -o mode=755 tmpfs /run; ip link set lo up")
    run("install", "-D", "-t", IMAGE, f"{programs}/anchor", f"{programs}/anchorctl")
    for name in "grep", "sleep":
        (IMAGE / name).symlink_to(shutil.which(name))


class Daemon:
    """A process in the background."""

    def __init__(self, command, log_file):
        self.log_file = log_file
        with log_file.open("w") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)

    def log(self):
        return self.log_file.read_text()

    def await_log(self, text):
        eventually(f"{self.log_file} has '{text}'", lambda: text in self.log())

    def stop(self, how=signal.SIGKILL):
        """Returns the exit code."""
        self.process.send_signal(how)
        return self.process.wait(PATIENCE)


class Namespace(contextlib.AbstractContextManager):
    """A Kubernetes namespace, with a network, a DNS server, Secrets and claims of its own."""

    numbers = itertools.count(1)

    def __init__(self, ipv6=False):
        self.number, self.ipv6 = next(self.numbers), ipv6
        self.bridge = f"ns{self.number}"
        self.prefix = "/64 nodad" if ipv6 else "/24"
        self.gateway = self.address(1)
        self.directory = Path("/run", self.bridge)
        self.secrets = {}  # the files of each Secret, by their names
        self.pods = []  # all that it has ever had
        self.dns = None
        # Without an address of its own, a bridge changes its MAC address as pods come and go.
        shell(
            f"""mkdir {self.directory}
            ip link add name {self.bridge} address 02:00:00:00:00:01 up type bridge
            ip address add {self.gateway}{self.prefix} dev {self.bridge}"""
        )

    def __exit__(self, *_):
        for daemon in filter(None, [self.dns, *(pod.daemon for pod in self.pods)]):
            daemon.stop()

    def address(self, host):
        return f"fd00:{self.number}::{host}" if self.ipv6 else f"10.0.{self.number}.{host}"

    def serve_dns(self, options):
        """Replaces all records by those of these options of dnsmasq."""
        if self.dns:
            self.dns.stop()
        command = ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts"]
        command += ["--local=/#/", "--bind-interfaces", f"--listen-address={self.gateway}"]
        self.dns = Daemon(command + options, self.directory / "dns.log")
        self.dns.await_log("started")

    def publish(self, service, listed, named=None):
        """Serves the records of a headless Service.

        The Service's name stands for the pods `listed`. The pods `named`, by default the same,
        have records of their own names.
        """
        spec, name = service["spec"], f"{service['metadata']['name']}.{DOMAIN}"
        assert spec["clusterIP"] == "None" and spec["publishNotReadyAddresses"]
        records = [f"--host-record={pod.name}.{name},{pod.address}" for pod in named or listed]
        for pod in listed:
            records.append(f"--host-record={name},{pod.address}")
            for port in spec["ports"]:
                target = f"{pod.name}.{name},{port['port']}"
                records.append(f"--srv-host=_{port['name']}._tcp.{name},{target}")
        self.serve_dns(records)

    def claim(self, name, group):
        """Returns the directory of a claim, which it creates if necessary."""
        path = self.directory / name
        if not path.exists():
            shell(f"mount --mkdir -t tmpfs -o size=128m,mode=2775,gid={group} tmpfs {path}")
            (path / "lost+found").mkdir()
        return path

    def delete_claim(self, name):
        shell(f"cd {self.directory}; umount {name}; rmdir {name}")

    def logs(self):
        started = [pod for pod in self.pods if pod.daemon]
        return "".join(f"--- {pod.root} {pod.name}\n{pod.daemon.log()[-3000:]}" for pod in started)


class Pod:
    def __init__(self, namespace, workload, name="pod"):
        """Creates the network and the files of a pod of the workload, and starts nothing."""
        spec = workload["spec"]
        self.claims = [each["metadata"]["name"] for each in spec.get("volumeClaimTemplates", [])]
        self.spec = spec.get("jobTemplate", workload)["spec"]["template"]["spec"]
        self.container = self.spec["containers"][0]
        self.group = self.spec["securityContext"].get("fsGroup", 0)
        self.namespace, self.name, self.daemon = namespace, name, None
        namespace.pods.append(self)
        serial = 1 + len(namespace.pods)
        self.address, self.network = namespace.address(serial), f"{namespace.bridge}p{serial}"
        self.root = namespace.directory / f"root{serial}"
        self.create_network()
        self.create_root()
        self.update_secrets()
        fields = {"metadata.name": name, "metadata.namespace": NAMESPACE}
        fields["status.podIP"] = self.address
        self.env = {"PATH": "/usr/local/bin"}
        for each in self.container["env"]:
            field = each.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath")
            self.env[each["name"]] = fields[field] if field else self.expand(each["value"])
        words = self.container["command"] + self.container.get("args", [])
        self.command = [self.expand(word) for word in words]

    def expand(self, text):
        return re.sub(r"\$\((\w+)\)", lambda match: self.env.get(match[1], match[0]), text)

    def create_network(self):
        shell(
            f"""ip netns add {self.network}
            ip link add name {self.network} type veth peer name eth0 netns {self.network}
            ip link set dev {self.network} master {self.namespace.bridge} up
            ip -n {self.network} address add {self.address}{self.namespace.prefix} dev eth0
            ip -n {self.network} link set eth0 up
            ip -n {self.network} link set lo up"""
        )

    def create_root(self):
        shell(
            f"""mount --mkdir -t tmpfs -o mode=755 tmpfs {self.root}
            cd {self.root}
            for each in bin lib lib64 opt usr dev proc; do
              [ ! -e /$each ] || mount --mkdir --bind -o ro /$each $each
            done
            mount --bind -o ro {IMAGE} usr/local/bin
            mkdir etc
            [ ! -e /etc/ld.so.cache ] || cp /etc/ld.so.cache etc
            printf '127.0.0.1 localhost\n::1 localhost\n' >etc/hosts
            echo 'hosts: files dns' >etc/nsswitch.conf
            echo 'nameserver {self.namespace.gateway}' >etc/resolv.conf
            echo 'search {DOMAIN} svc.cluster.local cluster.local' >>etc/resolv.conf
            echo 'options ndots:5' >>etc/resolv.conf"""
        )
        for mount in self.container["volumeMounts"]:
            mode = "ro" if mount.get("readOnly") else "rw"
            source = self.volume(mount["name"])
            shell(f"mount --mkdir --bind -o {mode} {source} {self.root}{mount['mountPath']}")
        if self.container["securityContext"].get("readOnlyRootFilesystem"):
            shell(f"mount -o remount,bind,ro {self.root}")

    def volume(self, name):
        """Returns the directory of a volume, which it creates if necessary."""
        if name in self.claims:
            return self.namespace.claim(f"{name}-{self.name}", self.group)
        assert any(each["name"] == name for each in self.spec["volumes"]), f"no volume {name}"
        path = Path(f"{self.root}.{name}")
        run("install", "--directory", "--mode=2775", f"--group={self.group}", path)
        return path

    def update_secrets(self):
        """Writes the namespace's present Secrets into the volumes."""
        secrets = self.namespace.secrets
        for volume in self.spec["volumes"]:
            folder = self.volume(volume["name"])
            settings = volume.get("projected") or volume.get("secret", {})
            for source in settings.get("sources", [volume]):
                if not (secret := source.get("secret")):
                    continue
                name = secret.get("name") or secret["secretName"]
                if name not in secrets and secret.get("optional"):
                    continue
                everything = [{"key": key, "path": key} for key in secrets[name]]
                for item in secret.get("items", everything):
                    file = folder / item["path"]
                    file.parent.mkdir(exist_ok=True)
                    file.write_text(secrets[name][item["key"]])
                    file.chmod(settings.get("defaultMode", 0o644))

    def inside(self, command, **variables):
        user = "+{runAsUser}:+{runAsGroup}".format(**self.spec["securityContext"])
        words = ["nsenter", f"--net=/run/netns/{self.network}"]
        words += ["chroot", f"--userspec={user}", "--groups=", self.root]
        words += ["/usr/bin/env", "-i", *map("=".join, (self.env | variables).items())]
        return [*words, *command]

    def start(self):
        self.daemon = Daemon(self.inside(self.command), Path(f"{self.root}.log"))

    def run(self, *command, **variables):
        """Runs a command in the pod, or else the pod's own. Returns the output."""
        return run(*self.inside(command or self.command, **variables))

    def request(self, method, path, headers={}, target=None, timeout=30):
        """Returns the HTTP status. `target` is an httpGet, by default the readiness probe's."""
        target = target or self.container["readinessProbe"]["httpGet"]
        ports = {each["name"]: each["containerPort"] for each in self.container["ports"]}
        options = {"host": self.address, "port": ports[target["port"]], "timeout": timeout}
        if target.get("scheme") == "HTTPS":
            # A kubelet does not verify certificates.
            context = ssl._create_unverified_context()
            connection = http.client.HTTPSConnection(**options, context=context)
        else:
            connection = http.client.HTTPConnection(**options)
        with contextlib.closing(connection):
            connection.request(method, path, headers=headers)
            return connection.getresponse().status

    def probe(self, kind):
        """Returns False if the server answers with 503. Raises an error for any other failure."""
        probe = self.container[f"{kind}Probe"]
        if target := probe.get("httpGet"):
            status = self.request("GET", target["path"], target=target)
            assert status in (200, 503), status
            return status == 200
        try:
            self.run(*probe["exec"]["command"])
            return True
        except RuntimeError as error:
            if "503" in str(error):
                return False
            raise

    def await_alive(self):
        eventually(f"{self.name} has started", lambda: self.probe("startup"))
        assert self.probe("liveness"), f"{self.name} fails its liveness probe"

    def await_ready(self):
        self.await_alive()
        eventually(f"{self.name} is ready", lambda: self.probe("readiness"))

    def pre_stop(self):
        return self.run(*self.container["lifecycle"]["preStop"]["exec"]["command"])

    def terminate(self):
        """Ends the pod as `kubectl delete pod` does."""
        self.pre_stop()
        assert self.daemon.stop(signal.SIGTERM) == 0
        self.vanish()

    def vanish(self):
        """Ends the pod as the failure of its node does: no connection is closed."""
        # The link is not deleted. dnsmasq exits if a link vanishes while it lists them at its
        # start, and other namespaces start it at any time.
        run("ip", "link", "set", "dev", self.network, "down")
        self.daemon.stop()
