"""Runs rendered pods without Kubernetes, each with a network and an /etc of its own."""

import os
import re
import shutil
import socket
import subprocess
import tempfile
import threading
from pathlib import Path

from chart_test import run

HOST = "192.0.2.1"
PROGRAMS = Path("/run/bin")
SERVFAIL, NXDOMAIN = 2, 3


def prepare_host(programs):
    assert os.getpid() == 1, "this test needs namespaces of its own"
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "pods", "address", "02:00:00:00:00:01", "up", "type", "bridge")
    run("ip", "address", "add", f"{HOST}/24", "dev", "pods")
    PROGRAMS.mkdir()
    for name in ("anchor", "anchorctl"):
        (PROGRAMS / name).symlink_to(Path(programs, name).resolve())
    for name in ("nslookup", "wget"):
        (PROGRAMS / name).symlink_to(shutil.which("busybox"))


class Dns:
    def __init__(self):
        self.names = {}  # a list of addresses, or an error code
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((HOST, 53))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            query, sender = self.socket.recvfrom(512)
            labels, end = [], 12
            while length := query[end]:
                labels.append(query[end + 1 : end + 1 + length].decode())
                end += 1 + length
            found = self.names.get(".".join(labels), NXDOMAIN)
            code = found if isinstance(found, int) else 0
            addresses = found if code == 0 and query[end + 2] == 1 else []
            answer = query[:2] + bytes([0x85, 0x80 | code, 0, 1, 0, len(addresses), 0, 0, 0, 0])
            answer += query[12 : end + 5]
            for address in addresses:
                answer += bytes.fromhex("c00c 0001 0001 00000001 0004") + socket.inet_aton(address)
            self.socket.sendto(answer, sender)


class Pod:
    count = 0

    def __init__(self, spec, name, secrets):
        """`secrets` has the files of each Secret, by their names."""
        Pod.count += 1
        self.spec, self.container = spec, spec["containers"][0]
        self.address, self.network = f"192.0.2.{1 + Pod.count}", f"pod{Pod.count}"
        script = """ip netns add $0
            ip link add $0 up master pods type veth peer name eth0 netns $0
            ip -n $0 address add $1/24 dev eth0
            ip -n $0 link set eth0 up
            ip -n $0 link set lo up"""
        run("sh", "-ec", script, self.network, self.address)
        self.root = Path(tempfile.mkdtemp(dir="/run"))
        (self.root / "var/lib").mkdir(parents=True)
        (self.root / "etc").mkdir()
        (self.root / "etc/hosts").write_text("127.0.0.1 localhost\n")
        (self.root / "etc/resolv.conf").write_text(f"nameserver {HOST}\nsearch cluster.local\n")
        self.update_volumes(secrets)
        fields = {"metadata.name": name, "metadata.namespace": "store"}
        self.env = {"PATH": str(PROGRAMS)}
        for each in self.container["env"]:
            field = each.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath")
            self.env[each["name"]] = fields[field] if field else self.expand(each["value"])
        self.command = [
            *map(self.expand, self.container["command"] + self.container.get("args", []))
        ]

    def expand(self, text):
        return re.sub(r"\$\((\w+)\)", lambda match: self.env.get(match[1], match[0]), text)

    def update_volumes(self, secrets):
        volumes = {"data": {}} | {each["name"]: each for each in self.spec["volumes"]}
        for mount in self.container["volumeMounts"]:
            folder, volume = self.root / mount["mountPath"][1:], volumes[mount["name"]]
            folder.mkdir(parents=True, exist_ok=True)
            sources = volume.get("projected", {}).get("sources", [volume])
            for secret in (each["secret"] for each in sources if "secret" in each):
                name = secret.get("name") or secret["secretName"]
                if name not in secrets and secret.get("optional"):
                    continue
                everything = [{"key": key, "path": key} for key in secrets[name]]
                for item in secret.get("items", everything):
                    (folder / item["path"]).parent.mkdir(exist_ok=True)
                    (folder / item["path"]).write_text(secrets[name][item["key"]])

    def inside(self, command):
        script = 'mount --bind $0/var/lib /var/lib; mount --bind $0/etc /etc; exec env -i "$@"'
        enter = ["nsenter", f"--net=/run/netns/{self.network}", "unshare", "--mount"]
        return [*enter, "sh", "-ec", script, self.root, *map("=".join, self.env.items()), *command]

    def run(self, *command):
        """Runs a command in the pod, or else the pod's own. Returns the output."""
        return run(*self.inside(command or self.command))

    def probe(self, kind):
        return self.run(*self.container[f"{kind}Probe"]["exec"]["command"])

    def start(self):
        with open(self.root / "log", "w") as log:
            self.process = subprocess.Popen(self.inside(self.command), stdout=log, stderr=log)

    def stop(self):
        self.process.kill()
        self.process.wait()
