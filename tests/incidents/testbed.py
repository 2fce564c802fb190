"""Three real servers, each with its own network, disk, clock and control group.

Requires network and mount namespaces that belong to this process alone.
"""

import contextlib
import os
import shlex
import struct
import subprocess
import threading
from pathlib import Path

MEMBERS = (1, 2, 3)
NETWORK = "10.77.0"  # that of the relay's hosts
ROUTER = f"{NETWORK}.254"  # also the address of anchorctl
ENDS_WITH_PARENT = ["setpriv", "--pdeathsig", "KILL"]


def address_of(member):
    return f"{NETWORK}.{member}"


def client_address_of(member):
    return f"{NETWORK}.{100 + member}"


def ip(*commands, prefix=()):
    subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(commands).encode(), check=True)


@contextlib.contextmanager
def repeating(step):
    """Calls the function again and again in another thread."""
    done = threading.Event()

    def repeat():
        while not done.is_set():
            step()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


class Detour:
    """The relay, whose hosts are the members' networks. It carries only disturbed packets."""

    def __init__(self, programs, cleanup):
        command = [programs / "relay", str(len(MEMBERS))]
        self.relay = cleanup.enter_context(
            subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        )
        # The commands that enter the members' networks.
        self.enter = {
            member: ["nsenter", f"--net={self.relay.stdout.readline().split()[1]}"]
            for member in MEMBERS
        }

    @contextlib.contextmanager
    def taken(self, member, peers, link):
        """Gives both directions between the member and its peers these properties of the relay."""
        ways = [way for peer in peers for way in ((member, peer), (peer, member))]
        for source, target in ways:
            print("link", source - 1, target - 1, link, file=self.relay.stdin, flush=True)
            assert self.relay.stdout.readline() == "ok\n"
            ip(f"route add {address_of(target)} dev wire0", prefix=self.enter[source])
        yield
        for source, target in ways:
            ip(f"route del {address_of(target)} dev wire0", prefix=self.enter[source])


def new_control_group(name):
    """Returns a child of this process's group for processors, or None without cgroup v1 or root."""
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, own = line.split(":", 2)
        parent = Path(f"/sys/fs/cgroup/cpu{own}")
        if "cpu" in controllers.split(",") and os.access(parent / "cpu.cfs_quota_us", os.W_OK):
            (parent / name).mkdir(exist_ok=True)
            return parent / name
    return None


class Testbed:
    def __init__(self, programs, directory, cleanup):
        self.programs, self.directory = programs, directory
        self.groups = {m: new_control_group(f"anchor-test-{os.getpid()}-{m}") for m in MEMBERS}
        for group in filter(None, self.groups.values()):
            cleanup.callback(group.rmdir)
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        ip("link set lo up")
        self.detour = Detour(programs, cleanup)
        command = [programs / "launcher", directory, "--network", NETWORK, "--slow-disk"]
        command += ["--", "--disk-reserve", "16MiB"]
        self.launcher = cleanup.enter_context(
            subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        )
        self.endpoints = self.tell("endpoints")
        for member in MEMBERS:
            self.prepare(member)

    def tell(self, *words):
        print(*words, sep="\t", file=self.launcher.stdin, flush=True)
        answer = self.launcher.stdout.readline()
        assert answer.startswith("ok "), f"{words}: {answer}"
        return answer[3:-1]

    def path(self, member, suffix=""):
        return self.directory / f"node{member}{suffix}"

    def prepare(self, member):
        # In memory, the machine's disk adds no fault of its own.
        disk = self.path(member, ".volume")
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", disk], check=True)
        self.resize_disk(member)
        (disk / "data").mkdir(0o700)
        self.path(member).symlink_to(disk / "data")
        self.path(member, ".clock").touch()
        self.shift_clock(member, 0)
        self.tell("env", member, f"TEST_CLOCK_FILE={self.path(member, '.clock')}")
        library = shlex.quote(str(self.programs / "tests/libtest_clock.so"))
        lines = ["#!/bin/sh -e", f"export LD_PRELOAD=$LD_PRELOAD:{library}"]
        if group := self.groups[member]:
            lines.append(f"echo $$ >{shlex.quote(str(group / 'cgroup.procs'))}")
        command = shlex.join([*self.connect(member), str(self.programs / "anchor")])
        script = self.path(member, ".sh")
        script.write_text("\n".join([*lines, f'exec {command} "$@"\n']))
        script.chmod(0o700)
        self.tell("program", member, script)

    def connect(self, member):
        """Connects the member's network to the router, and returns the command that enters it."""
        enter = self.detour.enter[member]
        # A packet can arrive through the relay while the route back leads through the router.
        script = "for file in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 >$file; done"
        subprocess.run([*enter, "sh", "-ec", script], check=True)
        ip(
            f"route del {NETWORK}.0/24",
            "link set wire0 mtu 1500",
            f"link add out type veth peer name to{member} netns {os.getpid()}",
            f"address add {address_of(member)} peer {ROUTER} dev out",
            "link set out up",
            f"route add default via {ROUTER}",
            prefix=enter,
        )
        ip(
            f"address add {ROUTER} peer {address_of(member)} dev to{member}",
            f"address add {client_address_of(member)} dev lo",
            f"link set to{member} up",
        )
        return enter

    def resize_disk(self, member, size=1 << 30):
        command = ["mount", "--options-mode", "ignore", "-o", f"remount,size={size}"]
        subprocess.run([*command, self.path(member, ".volume")], check=True)

    def shift_clock(self, member, seconds):
        """Writes the member's TestClockState."""
        with self.path(member, ".clock").open("r+b") as state:
            state.write(struct.pack("5q", 0, 2**63 - 1, 0, 0, seconds))

    def stop_all(self):
        for member in MEMBERS:
            assert self.tell("stop", member) == "0"
